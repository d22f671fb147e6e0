# SPDX-License-Identifier: Apache-2.0
"""Takes a matrix through random edits, and kills some of its runs. Whatever came before, the table
is the one that the file describes, and no recorded training runs again. The expected table comes
from a ledger that the training script writes.

WINNOW_HISTORIES=FIRST..LAST chooses the seeds."""

import contextlib
import itertools
import json
import math
import os
import random
import sqlite3
import statistics
import time

from lab import TIMEOUT_S, Lab, equal, main

STEPS = 12
FIXED_RATE = "0.9"  # outside the range
RECORDED_RUNS = "SELECT run_id FROM v_attempts WHERE end = 'exited'"
# Scores differ with each `winnow run`, so that a table with outdated results is wrong.
TRAIN = """val=$(echo "$LEDGER $*" | cksum)
val=${val% *}
echo "$WINNOW_RUN_ID $val $((val % 9973)) $*" >>"$LEDGER"
echo "val_acc=$val test_acc=$((val % 9973))"
"""


class Paper:
    def __init__(self, lab: Lab, seed: int):
        self.lab, self.random = lab, random.Random(seed)
        self.sampler = ("random", "tpe", "qmc")[seed % 3]
        self.methods = {"base": {"model": "gcn"}, "new": {"model": "ours"}}
        self.datasets, self.seeds, self.sizes = ["a", "b"], [1, 2], []
        self.epochs, self.trials, self.top_rate, self.names_decay = 10, 2, 0.2, False
        self.runs = 0
        self.scores = {}  # by the cell's arguments, the rate and the seed
        self.recorded = set()  # keys of `scores`
        lab.write("p/train.sh", TRAIN)

    def write(self) -> str:
        command = ["sh train.sh {lr} {seed} {model} {dataset} {epochs}",
                   "{decay}" if self.names_decay else "5", "{size}" if self.sizes else "8"]
        if any("heads" in params for params in self.methods.values()):
            command.append("[ {heads} ]")
        methods = {label: {"params": params} for label, params in self.methods.items()}
        sizes = {"size": self.sizes} if self.sizes else {}
        keys = {"sweep": 1, "name": "paper", "command": " ".join(command),
                "matrix": {"method": methods, "dataset": self.datasets, **sizes},
                "params": {"epochs": self.epochs} | ({"decay": 5} if self.names_decay else {}),
                "space": {"lr": {"float": [0.1, self.top_rate]}},
                "search": {"sampler": self.sampler}, "budget": {"trials": self.trials},
                "repeats": {"seeds": self.seeds}, "objective": {"metric": "val_acc", "goal": "max"}}
        text = "".join(f"{key}: {json.dumps(value)}\n" for key, value in keys.items())
        return self.lab.write("p/paper.yaml", text)

    def cells(self) -> dict[tuple, str]:
        """The fixed arguments of each cell, by its labels and in the file's order."""
        return {(label, dataset, size):
                f"{own['model']} {dataset} {self.epochs} 5 {size} {own.get('heads', '')}".strip()
                for (label, own), dataset, size
                in itertools.product(self.methods.items(), self.datasets, self.sizes or [8])}

    def kill(self, process, ledger: str) -> set[str]:
        """Kills while cells are submitted or trained. Returns the runs that have their result."""
        trainings, delay_s = self.random.choice([0, 0, 1, 3, 6]), self.random.uniform(0, 0.08)
        deadline = time.monotonic() + TIMEOUT_S
        while process.alive() and len(self.lab.lines(ledger)) < trainings:
            assert time.monotonic() < deadline, "nothing is trained"
            time.sleep(0.002)
        time.sleep(0 if trainings else delay_s)
        process.kill()
        with contextlib.closing(sqlite3.connect(self.lab.path("home/store.db"), TIMEOUT_S)) as db:
            return {run for run, in db.execute(RECORDED_RUNS)}

    def run(self, *options: str, may_be_killed=True) -> bool:
        """Returns whether it completed."""
        self.runs += 1
        ledger = f"ledger-{self.runs}"
        is_killed = may_be_killed and self.random.random() < 0.35
        print("  run", *options, "(killed)" * is_killed)
        process = self.lab.start("run", self.write(), "--http", "none", "-q", "--slots", "2",
                                 *options, env={"LEDGER": self.lab.path(ledger)})
        finished = self.kill(process, ledger) if is_killed else set()
        assert process.wait() in (0, -9 * is_killed), process.err()
        for line in self.lab.lines(ledger):
            run, val, test, rate, seed, cell = line.split(" ", 5)
            training = (cell, rate, int(seed))
            assert training not in self.recorded, f"trained twice: {training}"
            self.scores[training] = (int(val), int(test))
            if not is_killed or run in finished:
                self.recorded.add(training)
        return not is_killed

    def expected_score(self, cell: str) -> float:
        rates = {rate for trained, rate, _ in self.scores if trained == cell} - {FIXED_RATE}
        equal(len(rates), self.trials, f"configurations of {cell}")
        best = max(([self.scores[cell, rate, seed] for seed in self.seeds] for rate in rates),
                   key=lambda runs: sum(val for val, _ in runs))
        return statistics.mean(test for _, test in best)

    def check_table(self):
        rows, cells = self.lab.json("table", "paper"), self.cells()
        shown = [(params["method"], params["dataset"], int(params.get("size", 8)))
                 for params in (row["params"] for row in rows)]
        equal(sorted(shown), sorted(cells), "cells")
        for got, wanted in zip(zip(*shown), zip(*cells)):
            equal(list(dict.fromkeys(got)), list(dict.fromkeys(wanted)), "order")
        for row, cell in zip(rows, map(cells.get, shown)):
            score, expected = row["metrics"]["test_acc"], self.expected_score(cell)
            equal(score["runs"], len(self.seeds), f"seeds of {cell}")
            assert math.isclose(score["mean"], expected), f"{cell}: {row}, expected {expected}"

    def toggle(self, values: list, choices):
        value = self.random.choice([choice for choice in choices if [choice] != values])
        if value in values:
            values.remove(value)
        else:
            values.insert(self.random.randint(0, len(values)), value)

    # Most edits undo themselves when they are drawn again.

    def edit_datasets(self):
        self.toggle(self.datasets, "abc")

    def edit_seeds(self):
        self.toggle(self.seeds, [1, 2, 3])

    def edit_first_seed(self):
        self.seeds = self.seeds[1:] or [self.seeds[0] % 3 + 1]

    def edit_methods(self):
        plain = {label: params for label, params in self.methods.items() if "heads" not in params}
        added = {f"gat{self.runs}": {"model": "gat", "heads": 4}}
        self.methods = plain | added if plain == self.methods else plain

    def edit_axes(self):
        self.sizes = [] if self.sizes else [8, 16]

    def edit_epochs(self):
        self.epochs = 20 if self.epochs == 10 else 10

    def edit_search(self):
        self.trials, self.top_rate = 3, self.top_rate + 0.05

    def edit_name_of_constant(self):
        self.names_decay = not self.names_decay

    def edit_labels(self):
        self.methods = {label.swapcase(): params for label, params in self.methods.items()}

    def edit_swap_labels(self):
        self.methods = dict(zip(self.methods, reversed(self.methods.values())))

    def edit_order(self):
        self.datasets.reverse()
        self.methods = dict(reversed(self.methods.items()))

    def edit_for_one_run(self):
        self.run("--set", self.random.choice(["params.epochs=1", f"space.lr={FIXED_RATE}"]))

    def edit_select_row(self):
        self.run("--set", f"matrix.method=[{self.random.choice(list(self.methods))}]")

    def edit_rerun_row(self):
        self.run(may_be_killed=False)
        label = self.random.choice(list(self.methods))
        row = {cell for labels, cell in self.cells().items() if labels[0] == label}
        self.scores = {(cell, rate, seed): score
                       for (cell, rate, seed), score in self.scores.items()
                       if cell not in row or rate == FIXED_RATE}
        self.recorded &= set(self.scores)
        self.run("--new", "--set", f"matrix.method=[{label}]", may_be_killed=False)
        self.check_table()


def history(seed: int):
    def random_history(lab: Lab):
        print(f"WINNOW_HISTORIES={seed}..{seed}")
        paper = Paper(lab, seed)
        paper.run(may_be_killed=False)
        edits = [name for name in dir(paper) if name.startswith("edit_")]
        for step, edit in enumerate(paper.random.sample(2 * edits, STEPS), 1):
            print(edit)
            getattr(paper, edit)()
            if paper.run(may_be_killed=step < STEPS):
                paper.check_table()
    return random_history


FIRST, LAST = map(int, os.environ.get("WINNOW_HISTORIES", "1..3").split(".."))
main(*map(history, range(FIRST, LAST + 1)))

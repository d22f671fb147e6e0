#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Compares methods of selecting the best point from noisy results, including Optuna's best trial.

usage: bench/quality/noise.py BUILD [--seeds N] [--first SEED] [--runs N] [--confirm]

Every method gets the same number of runs. The standard deviation of the noise is a tenth of the
function's range. Needs Optuna, except with --confirm, which compares `winnow best` before and after
`winnow confirm`.
"""
import argparse
import json
import math
import os
import random
import statistics
import subprocess
import tempfile
from typing import Callable

# Values from 0, the best, to about 1; the same formulas stand in PROGRAM.
PROGRAM = """
function bowl(a, b, c) { return ((a-.3)^2 + (b-.6)^2 + (c-.8)^2) / 1.49 }
function hills(a, b, c) { return bowl(a, b, c) * .6 + .4 * (1 - cos(9*(a-.3)) * cos(9*(b-.6))) / 2 }
function steps(a, b, c) { return bowl(int(a*5)/5+.1, int(b*5)/5+.2, int(c*5)/5) }
BEGIN {
  srand(seed); u = rand(); u = rand(); v = rand()
  noise = .1 * sqrt(-2 * log(1 - u)) * cos(6.283185307 * v)
  f = name == "bowl" ? bowl(a,b,c) : name == "hills" ? hills(a,b,c) : steps(a,b,c)
  printf "loss=%.9f\\n", f + noise
}
"""
CONFIRMED = 25  # runs of `winnow confirm` as it comes
SPACES = {"bowl": "{float: [0, 1]}", "hills": "{float: [0, 1]}",
          "steps": "{float: [0, 0.8], step: 0.2}"}


def bowl(a: float, b: float, c: float) -> float:
    return ((a - .3) ** 2 + (b - .6) ** 2 + (c - .8) ** 2) / 1.49


def hills(a: float, b: float, c: float) -> float:
    waves = (1 - math.cos(9 * (a - .3)) * math.cos(9 * (b - .6))) / 2
    return bowl(a, b, c) * .6 + .4 * waves


def steps(a: float, b: float, c: float) -> float:
    x, y, z = (int(v * 5 + 1e-9) / 5 for v in (a, b, c))
    return bowl(x + .1, y + .2, z)


TRUE: dict[str, Callable[[float, float, float], float]] = {
    "bowl": bowl, "hills": hills, "steps": steps}


class Sweep:
    """A winnow sweep in its own directory."""

    def __init__(self, program: str, name: str, seed: int, trials: int,
                 repeats: str = "1") -> None:
        self.name = name
        self.program = program
        self.trials = trials
        self.folder = tempfile.TemporaryDirectory()
        place = self.folder.name
        with open(f"{place}/f.awk", "w", encoding="utf-8") as file:
            file.write(PROGRAM)
        space = ", ".join(f"{p}: {SPACES[name]}" for p in "abc")
        with open(f"{place}/sweep.yaml", "w", encoding="utf-8") as file:
            file.write(f"sweep: 1\nname: noise\ncommand: awk -v name={name} -v a={{a}} "
                       "-v b={b} -v c={c} -v seed={seed} -f f.awk\n"
                       "objective: {metric: loss, goal: min}\n"
                       f"space: {{{space}}}\nsearch: {{seed: {seed}}}\n"
                       f"repeats: {repeats}\nbudget: {{trials: {trials}}}\n")
        self.ask("run", f"{place}/sweep.yaml", "-q", "--http", "none")

    def ask(self, *words: str) -> str:
        return subprocess.run([self.program, *words, "--home", f"{self.folder.name}/home"],
                              check=True, text=True, stdout=subprocess.PIPE,
                              stderr=subprocess.DEVNULL).stdout

    def use_up(self, runs: int, most: int) -> "Sweep":
        """Adds trials until the given number of runs has finished."""
        while True:
            rows = json.loads(self.ask("trials", "last", "-q", "-o", "json"))
            left = runs - sum(row.get("runs", 1) for row in rows)
            if left <= 0:
                return self
            self.trials += max(1, left // most)
            self.ask("edit", "last", "--resume", "--set", f"budget.trials={self.trials}")
            self.ask("resume", "last", "-q")

    def choice(self, *words: str) -> float:
        """Returns the true value of the point that the given command selects."""
        answer = json.loads(self.ask(words[0], "last", *words[1:], "-q", "-o", "json"))
        params = (answer[0] if isinstance(answer, list) else answer)["params"]
        return TRUE[self.name](params["a"], params["b"], params["c"])


def optuna_best(name: str, seed: int, runs: int) -> float:
    import optuna
    optuna.logging.set_verbosity(optuna.logging.ERROR)
    noise = random.Random(seed)
    step = 0.2 if name == "steps" else None

    def point(trial: "optuna.Trial") -> float:
        x = [trial.suggest_float(p, 0, 0.8 if step else 1, step=step) for p in "abc"]
        return TRUE[name](*x) + noise.gauss(0, .1)
    study = optuna.create_study(sampler=optuna.samplers.TPESampler(seed=seed))
    study.optimize(point, n_trials=runs)
    return TRUE[name](*(study.best_params[p] for p in "abc"))


def ways(program: str, name: str, seed: int, runs: int) -> dict[str, float]:
    """Returns the true value of the point that each method selects."""
    plain = Sweep(program, name, seed, runs)
    again = Sweep(program, name, seed, runs - CONFIRMED)
    always = Sweep(program, name, seed, runs // 4, "4")
    clear = Sweep(program, name, seed, runs // 4, "{max: 4, stop: clear}").use_up(runs, 4)
    return {
        "Optuna, best trial": optuna_best(name, seed, runs),
        "`winnow best`": plain.choice("best"),
        "`winnow best --expected`": plain.choice("best", "--expected"),
        f"{runs - CONFIRMED} trials, then `winnow confirm`": again.choice("confirm"),
        "`repeats: 4`": always.choice("best"),
        "`repeats: {max: 4, stop: clear}`": clear.choice("best"),
    }


def compare_confirm(program: str, seeds: range, trials: int) -> None:
    """Runs one sweep per seed, on each function in turn."""
    before, after, agreed = [], [], 0
    for seed in seeds:
        sweep = Sweep(program, list(SPACES)[seed % len(SPACES)], seed, trials)
        before.append(sweep.choice("best"))
        leader = json.loads(sweep.ask("confirm", "last", "-q", "--http", "none", "-o", "json"))[0]
        best = json.loads(sweep.ask("best", "last", "-o", "json"))
        after.append(TRUE[sweep.name](*(best["params"][p] for p in "abc")))
        agreed += best["number"] == leader["trial"]
    print(f"mean regret {statistics.mean(before):.4f} before confirm, "
          f"{statistics.mean(after):.4f} after, ratio {sum(after) / sum(before):.2f}; "
          f"best agrees with confirm in {agreed} of {len(seeds)} sweeps")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build")
    parser.add_argument("--seeds", type=int, default=20)
    parser.add_argument("--first", type=int, default=0, help="the first seed")
    parser.add_argument("--runs", type=int, default=100)
    parser.add_argument("--confirm", action="store_true")
    args = parser.parse_args()
    program = os.path.abspath(f"{args.build}/winnow")
    if args.confirm:
        compare_confirm(program, range(args.first, args.first + args.seeds), args.runs - CONFIRMED)
        return
    found = {name: [ways(program, name, seed, args.runs)
                    for seed in range(args.first, args.first + args.seeds)]
             for name in SPACES}
    print("| true value, median and mean | " + " | ".join(SPACES) + " |")
    print("| --- |" + " --- |" * len(SPACES))
    for way in found["bowl"][0]:
        cells = []
        for name in SPACES:
            values = [one[way] for one in found[name]]
            cells.append(f"{statistics.median(values):.3f}, {statistics.mean(values):.3f}")
        print(f"| {way} | " + " | ".join(cells) + " |")


if __name__ == "__main__":
    main()

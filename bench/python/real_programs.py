#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Times whole sweeps of unchanged scripts beside Optuna, which calls them in one process.

Run it with a Python that has Optuna and the scripts' libraries. winnow uses the file that
`winnow init --try` writes. Optuna then evaluates the same points, and the values must agree.
"""
from __future__ import annotations

import argparse
import json
import math
import os
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Any

PROGRAMS = Path(__file__).parent / "programs"
QUICK = ["svc", "lightgbm", "xgboost", "torch", "lightning", "keras"]
STUDY = """
import importlib, json, sys
import optuna
train = importlib.import_module(sys.argv[1]).train
points = json.load(open("points.json"))
study = optuna.create_study()
study.optimize(lambda trial: train(**points[trial.number]), n_trials=len(points))
json.dump([trial.value for trial in study.trials], open("values.json", "w"))
"""


class Project:
    def __init__(self, winnow: str, name: str, directory: Path) -> None:
        self.winnow = winnow
        self.module = f"{name}_digits"
        self.directory = directory / name
        if not (self.directory / "sweep.yaml").exists():
            shutil.copytree(PROGRAMS, self.directory, dirs_exist_ok=True)
            self.call(winnow, "init", "--try", sys.executable, f"{self.module}.py")

    def call(self, *words: str) -> tuple[float, str]:
        start = time.monotonic()
        done = subprocess.run(words, cwd=self.directory, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True)
        if done.returncode != 0:
            sys.exit(f"{' '.join(words)} failed:\n{done.stderr}")
        return time.monotonic() - start, done.stdout

    def sweep(self, trials: int, slots: int, *options: str) -> tuple[float, list[Any]]:
        shutil.rmtree(self.directory / ".winnow", ignore_errors=True)
        seconds, _ = self.call(self.winnow, "run", "sweep.yaml", "--quiet", f"--slots={slots}",
                               "--http=none", f"--set=budget.trials={trials}",
                               "--set=search.seed=1", *options)
        return seconds, json.loads(self.call(self.winnow, "trials", "last", "-o", "json")[1])

    def study(self, trials: list[Any], compares: bool) -> float:
        (self.directory / "points.json").write_text(json.dumps([t["params"] for t in trials]))
        seconds, _ = self.call(sys.executable, "-c", STUDY, self.module)
        values = json.loads((self.directory / "values.json").read_text())
        if compares and not all(math.isclose(t["value"], v) for t, v in zip(trials, values)):
            sys.exit(f"{self.module}: the results differ")
        return seconds


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("winnow")
    parser.add_argument("programs", nargs="*", default=QUICK, help=f"{', '.join(QUICK)} or long")
    parser.add_argument("--trials", type=int, default=20)
    parser.add_argument("--slots", type=int, default=1)
    parser.add_argument("--without", action="store_true", help="also time `preload: false`")
    parser.add_argument("--keep", type=Path, help="a directory that keeps the sweep files")
    args = parser.parse_intermixed_args()
    with tempfile.TemporaryDirectory() as temporary:
        for name in args.programs:
            project = Project(os.path.abspath(args.winnow), name, args.keep or Path(temporary))
            ours, trials = project.sweep(args.trials, args.slots)
            # Slots share the cores, and the number of threads changes the order of sums.
            theirs = project.study(trials, compares=args.slots == 1)
            line = f"{name:10} winnow {ours:5.1f} s, Optuna {theirs:5.1f} s: {ours / theirs:.2f}"
            if args.without:
                plain, _ = project.sweep(args.trials, args.slots, "--set=run.preload=false")
                line += f"; without preload {plain:5.1f} s: {plain / theirs:.2f}"
            print(line, flush=True)


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Compares the output, files and time of scripts under Optuna and `winnow optuna`.

    PYTHON bench/python/optuna_scripts.py WINNOW [--seconds 10] [--repeats 5] SCRIPT...

Optuna samples the points, and they are enqueued for winnow, whose sampler still runs. With
--seconds, each call of optimize takes that long under Optuna. A second run under Optuna shows how
much the machine's speed varies. That affects the time outside the objective far less.
"""
from __future__ import annotations

import argparse
import os
import re
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import NamedTuple

# Random names, and the times and bookkeeping in a printed trial.
VARYING = re.compile(r"\w{8}(-\w{4}){3}-\w{12}|datetime\(.*?\)|system_attrs=.*?, intermediate")
OBJECTIVE_TIME = re.compile(r"seconds in the objective: (\d\S*)\n")
SAME_POINTS = """
import itertools, os, pickle, random, time, numpy, optuna
random.seed(0)
numpy.random.seed(0)
original, calls = optuna.Study.optimize, itertools.count()
def optimize(study, objective, n_trials=None, timeout=None, **options):
    def function(trial):
        start = time.monotonic()
        try:
            return objective(trial)
        finally:
            print(f"seconds in the objective: {time.monotonic() - start}\\n", end="")
    path, known = f"../points-{next(calls)}", len(study.trials)
    waiting = sum(trial.state.name == "WAITING" for trial in study.trials)
    if os.path.exists(path):
        points = pickle.load(open(path, "rb"))
        for point in points:
            study.enqueue_trial(point)
        return original(study, function, waiting + len(points), **options)
    original(study, function, None if SECONDS else n_trials, SECONDS or timeout, **options)
    pickle.dump([trial.params for trial in study.trials[known:]], open(path, "wb"))
optuna.Study.optimize = optimize
"""


class Run(NamedTuple):
    seconds: float
    outside_objective: float
    output: str
    files: list[str]


def run(directory: Path, source: str, words: list[str]) -> Run:
    directory.mkdir()
    (directory / "tune.py").write_text(source)
    start = time.monotonic()
    done = subprocess.run([*words, sys.executable, "tune.py"], cwd=directory, text=True,
                          capture_output=True, env={**os.environ, "OMP_NUM_THREADS": "1"})
    seconds = time.monotonic() - start
    if done.returncode != 0:
        print(done.stderr[-1000:], file=sys.stderr)
    files = sorted(VARYING.sub("", str(path.relative_to(directory)))
                   for path in directory.rglob("*"))
    return Run(seconds, seconds - sum(map(float, OBJECTIVE_TIME.findall(done.stdout))),
               VARYING.sub("", f"{OBJECTIVE_TIME.sub('', done.stdout)}{done.returncode}"), files)


def compare(script: Path, winnow: Path, seconds: float) -> dict[str, float]:
    """Returns ratios to Optuna's time."""
    head, future, rest = script.read_text().rpartition("from __future__ import annotations\n")
    source = f"{head}{future}exec({SAME_POINTS!r}, {{'SECONDS': {seconds}}})\n{rest}"
    with tempfile.TemporaryDirectory() as top:
        words = [str(winnow), "optuna", f"--home={top}/home", "--http=none"]
        base = run(Path(top, "optuna"), source, [])
        one = run(Path(top, "1"), source, words)
        again = run(Path(top, "again"), source, [])
        two = run(Path(top, "2"), source, [*words, "--slots=2"])
    # With several slots, each trial has its own random numbers.
    print(f"{script.name:32} {base.seconds:5.1f} s, same output: {one.output == base.output}, "
          f"same files: {one.files == base.files}", flush=True)
    added = one.outside_objective - base.outside_objective
    return {"Optuna again": again.seconds / base.seconds, "default": one.seconds / base.seconds,
            "added outside the objective": added / base.seconds,
            "2 slots": two.seconds / base.seconds}


def report(script: Path, rounds: list[dict[str, float]]) -> None:
    for name in rounds[0]:
        ratios = [one[name] for one in rounds]
        print(f"{script.name:32} {name}: median {statistics.median(ratios):.2f}, "
              f"from {min(ratios):.2f} to {max(ratios):.2f}", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser()
    parser.add_argument("winnow", type=Path)
    parser.add_argument("--seconds", type=float, default=0)
    parser.add_argument("--repeats", type=int, default=1)
    parser.add_argument("scripts", type=Path, nargs="+")
    options = parser.parse_args()
    for script in options.scripts:
        report(script, [compare(script, options.winnow.resolve(), options.seconds)
                        for _ in range(options.repeats)])


if __name__ == "__main__":
    main()

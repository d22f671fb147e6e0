#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Compares the output, files and time of scripts under Optuna and `winnow optuna`.

    PYTHON bench/python/optuna_scripts.py WINNOW [--seconds 10] SCRIPT...

Optuna samples the points, and they are enqueued for winnow, whose sampler still runs. With
--seconds, each call of optimize takes that long under Optuna.
"""
from __future__ import annotations

import argparse
import os
import re
import subprocess
import sys
import tempfile
import time
from pathlib import Path

# Random names, and the times and bookkeeping in a printed trial.
VARYING = re.compile(r"\w{8}(-\w{4}){3}-\w{12}|datetime\(.*?\)|system_attrs=.*?, intermediate")
SAME_POINTS = """
import itertools, os, pickle, random, numpy, optuna
random.seed(0)
numpy.random.seed(0)
original, calls = optuna.Study.optimize, itertools.count()
def optimize(study, function, n_trials=None, timeout=None, **options):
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


def run(directory: Path, source: str, words: list[str]) -> tuple[float, str, list[str]]:
    directory.mkdir()
    (directory / "tune.py").write_text(source)
    start = time.monotonic()
    done = subprocess.run([*words, sys.executable, "tune.py"], cwd=directory, text=True,
                          capture_output=True, env={**os.environ, "OMP_NUM_THREADS": "1"})
    if done.returncode != 0:
        print(done.stderr[-1000:], file=sys.stderr)
    files = sorted(VARYING.sub("", str(path.relative_to(directory)))
                   for path in directory.rglob("*"))
    return time.monotonic() - start, VARYING.sub("", f"{done.stdout}{done.returncode}"), files


def compare(script: Path, winnow: Path, seconds: float, top: Path) -> None:
    head, future, rest = script.read_text().rpartition("from __future__ import annotations\n")
    source = f"{head}{future}exec({SAME_POINTS!r}, {{'SECONDS': {seconds}}})\n{rest}"
    base, output, files = run(top / "optuna", source, [])
    line = f"{script.name:32} {base:5.1f} s"
    for slots in "12":
        took, *ours = run(top / slots, source, [str(winnow), "optuna", f"--slots={slots}",
                                                f"--home={top}/home", "--http=none"])
        line += f"   {slots} slot(s): {took / base:.2f}"
        if slots == "1":  # With several, each trial has its own random numbers.
            line += f", same output: {ours[0] == output}, same files: {ours[1] == files}"
    print(line, flush=True)


def main() -> None:
    parser = argparse.ArgumentParser()
    parser.add_argument("winnow", type=Path)
    parser.add_argument("--seconds", type=float, default=0)
    parser.add_argument("scripts", type=Path, nargs="+")
    options = parser.parse_args()
    for script in options.scripts:
        with tempfile.TemporaryDirectory() as top:
            compare(script, options.winnow.resolve(), options.seconds, Path(top))


if __name__ == "__main__":
    main()

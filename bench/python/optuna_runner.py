#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Compares `winnow optuna --slots 2` with Optuna's `n_jobs=2` on a CPU-bound objective.

    PYTHON bench/python/optuna_runner.py WINNOW [--trials 20] [--seconds 1] [--rounds 3]

PYTHON needs Optuna. Times are those of the whole commands. The objective is a pure-Python loop
that uses a fixed amount of CPU time. Exits with 1 if winnow is not 1.5 times faster.
"""
from __future__ import annotations

import argparse
import os
import statistics
import subprocess
import sys
import tempfile
import time

SLOTS = 2
SPEEDUP_MIN = 1.5
SCRIPT = """\
import sys
import time
import optuna

trials, seconds, jobs = int(sys.argv[1]), float(sys.argv[2]), int(sys.argv[3])

def objective(trial):
    x = trial.suggest_float("x", -10, 10)
    y = trial.suggest_int("y", 0, 100)
    end = time.thread_time() + seconds
    while time.thread_time() < end:
        sum(i * i for i in range(10000))
    return x * x + y

study = optuna.create_study()
study.optimize(objective, n_trials=trials, n_jobs=jobs)
assert [trial.state.name for trial in study.trials] == ["COMPLETE"] * trials
"""


def elapsed(launcher: list[str], trials: int, seconds: float, jobs: int = SLOTS) -> float:
    with tempfile.TemporaryDirectory() as directory:
        with open(os.path.join(directory, "tune.py"), "w", encoding="utf-8") as file:
            file.write(SCRIPT)
        start = time.monotonic()
        done = subprocess.run([*launcher, sys.executable, "tune.py", str(trials), str(seconds),
                               str(jobs)], cwd=directory, capture_output=True, text=True,
                              check=False)
        if done.returncode != 0:
            sys.exit(done.stderr)
        return time.monotonic() - start


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("winnow")
    parser.add_argument("--trials", type=int, default=20)
    parser.add_argument("--seconds", type=float, default=1.0)
    parser.add_argument("--rounds", type=int, default=3)
    args = parser.parse_args()
    winnow = [os.path.abspath(args.winnow), "optuna", "--home=home", "--http=none"]
    elapsed(winnow, 1, 0)  # Unpacks and compiles the Python code.
    threads, processes = [], []
    for _ in range(args.rounds):
        threads.append(elapsed([], args.trials, args.seconds))
        processes.append(elapsed([*winnow, f"--slots={SLOTS}"], args.trials, args.seconds))
    one, many = (elapsed([*winnow, "--slots=1"], count, 0) for count in (1, args.trials + 1))
    per_trial = (many - one) / args.trials
    bare = statistics.median(elapsed([], 0, 0, 1) for _ in range(5))
    speedup = statistics.median(threads) / statistics.median(processes)
    print(f"{args.trials} trials of {args.seconds:g} s, median of {args.rounds} rounds")
    print(f"Optuna, n_jobs={SLOTS}:         {statistics.median(threads):6.2f} s")
    print(f"winnow optuna --slots {SLOTS}:  {statistics.median(processes):6.2f} s")
    print(f"speed-up:                 {speedup:6.2f} (target {SPEEDUP_MIN})")
    print(f"overhead per trial:       {per_trial:6.3f} s")
    print(f"overhead per script:      {one - per_trial:6.3f} s")
    print(f"the script without trials:{bare:6.3f} s (Python and Optuna alone)")
    return 0 if speedup >= SPEEDUP_MIN else 1


if __name__ == "__main__":
    sys.exit(main())

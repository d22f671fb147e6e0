#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Compares the CPU time and the writes of Optuna and `winnow optuna`, for an objective that adds
a column to a 1 GB DataFrame.

    PYTHON bench/python/large_variable.py WINNOW
"""
from __future__ import annotations

import os
import resource
import subprocess
import sys
import tempfile
from pathlib import Path

ROUNDS = 5
TUNE = """import numpy, optuna, pandas
table = pandas.DataFrame(numpy.random.default_rng(0).random((50, 2_500_000)).T, copy=False)
def objective(trial):
    table["feature"] = table[0] ** trial.suggest_float("power", 0.5, 2)
    return sum(abs(table["feature"].corr(table[column])) for column in range(1, 6))
optuna.create_study().optimize(objective, n_trials=20)
"""


def totals() -> tuple[float, int]:
    """The CPU seconds and written bytes so far. Both include the children that have exited."""
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    counters = dict(line.split(": ") for line in Path("/proc/self/io").read_text().splitlines())
    return usage.ru_utime + usage.ru_stime, int(counters["wchar"])


def measure(*launcher: str) -> tuple[float, int]:
    with tempfile.TemporaryDirectory() as directory:
        Path(directory, "tune.py").write_text(TUNE)
        before = totals()
        subprocess.run([*launcher, sys.executable, "tune.py"], cwd=directory, check=True,
                       capture_output=True, env={**os.environ, "OMP_NUM_THREADS": "1"})
        after = totals()
    return after[0] - before[0], after[1] - before[1]


def main() -> None:
    launcher = os.path.abspath(sys.argv[1]), "optuna", "--http=none"
    # The kernel's time for a gigabyte of new memory varies by seconds, so the best round counts.
    rounds = [(measure(), measure(*launcher)) for _ in range(ROUNDS)]
    theirs = min(plain[0] for plain, _ in rounds)
    ours, written = min(launched for _, launched in rounds)
    print(f"CPU time: winnow {ours:.1f} s, Optuna {theirs:.1f} s: {ours / theirs:.2f}; "
          f"winnow wrote {written / 1e6:.1f} MB")


if __name__ == "__main__":
    main()

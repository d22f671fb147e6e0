#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Times 20 trials on a 55 MB table under Optuna, `winnow optuna` and `winnow run`, on one slot.

    PYTHON bench/python/with_data.py WINNOW
"""
from __future__ import annotations

import json
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

MAKE = """import numpy, pandas
table = pandas.DataFrame(numpy.random.default_rng(0).normal(size=(70_000, 40)))
table.to_csv("table.csv", index=False)
"""
TRAIN = """import sys, pandas
from sklearn.linear_model import Ridge
from sklearn.preprocessing import StandardScaler
x = StandardScaler().fit_transform(pandas.read_csv("table.csv").drop_duplicates())
y = x[:, :5].sum(axis=1) + x[:, 5] * x[:, 6]
def train(alpha):
    return Ridge(alpha, solver="svd").fit(x[:50_000], y[:50_000]).score(x[50_000:], y[50_000:])
"""
STUDY = """import optuna
study = optuna.create_study(direction="maximize")
study.optimize(lambda trial: train(trial.suggest_float("alpha", 1e-2, 1e5, log=True)), n_trials=20)
"""
SWEEP = {
    "sweep": 1, "name": "ridge", "command": [sys.executable, "train.py", "{alpha}"],
    "space": {"alpha": {"float": [1e-2, 1e5], "scale": "log"}},
    "objective": {"metric": "score", "goal": "maximize"},
    "project": {"env": "system", "package": False}, "budget": {"trials": 20},
    "run": {"preload": True},
}


def elapsed(*words: str) -> float:
    start = time.monotonic()
    done = subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True, text=True)
    if done.returncode != 0:
        sys.exit(done.stderr)
    return time.monotonic() - start


def main() -> None:
    winnow = os.path.abspath(sys.argv[1])
    with tempfile.TemporaryDirectory() as directory:
        os.chdir(directory)
        Path("tune.py").write_text(TRAIN + STUDY)
        Path("train.py").write_text(TRAIN + 'print(f"score={train(float(sys.argv[1]))}")\n')
        Path("sweep.yaml").write_text(json.dumps(SWEEP))
        elapsed(sys.executable, "-c", MAKE)
        theirs = elapsed(sys.executable, "tune.py")
        for verb, *words in ["optuna", sys.executable, "tune.py"], ["run", "sweep.yaml"]:
            ours = elapsed(winnow, verb, "--slots=1", "--http=none", *words)
            print(f"winnow {verb:6} {ours:5.1f} s, Optuna {theirs:5.1f} s: {ours / theirs:.2f}")


if __name__ == "__main__":
    main()

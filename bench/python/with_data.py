#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""CPU time of 20 trials on a 55 MB table under Optuna, `winnow optuna` and `winnow run`.

`winnow run` is measured twice: as the script is, and with `joblib.Memory` on its loading."""
import argparse
import contextlib
import ctypes
import json
import os
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path

PR_SET_CHILD_SUBREAPER = 36
MAKE = """import numpy, pandas
table = pandas.DataFrame(numpy.random.default_rng(0).normal(size=(70_000, 40)))
table.to_csv("table.csv", index=False)
"""
LOAD = """import os, sys, joblib, pandas
from sklearn.linear_model import Ridge
from sklearn.preprocessing import StandardScaler
def load(path, version=None):
    return StandardScaler().fit_transform(pandas.read_csv(path).drop_duplicates())
"""
PLAIN = 'x = load("table.csv")\n'
CACHED = """memory = joblib.Memory(os.path.expanduser("~/.cache/ridge"), verbose=0)
stat = os.stat("table.csv")
x = memory.cache(load)("table.csv", (stat.st_size, stat.st_mtime_ns))
"""
TRAIN = """y = x[:, :5].sum(axis=1) + x[:, 5] * x[:, 6]
def train(alpha):
    return Ridge(alpha, solver="svd").fit(x[:50_000], y[:50_000]).score(x[50_000:], y[50_000:])
"""
STUDY = """import optuna
study = optuna.create_study(direction="maximize")
study.optimize(lambda trial: train(trial.suggest_float("alpha", 1e-2, 1e5, log=True)), n_trials=20)
"""
TRIAL = 'print(f"score={train(float(sys.argv[1]))}")\n'
SWEEP = {
    "sweep": 1, "name": "ridge", "command": [sys.executable, "train.py", "{alpha}"],
    "space": {"alpha": {"float": [1e-2, 1e5], "scale": "log"}},
    "objective": {"metric": "score", "goal": "maximize"},
    "project": {"env": "system", "package": False}, "budget": {"trials": 20},
    "run": {"preload": True},
}


def cpu_seconds(table: Path, script: str, command: list[str]) -> float:
    """Runs the command in a new project with empty caches. All its descendants count."""
    with tempfile.TemporaryDirectory() as home:
        project = Path(home, "project")
        project.mkdir()
        os.link(table, project / table.name)
        (project / "train.py").write_text(script)
        (project / "sweep.yaml").write_text(json.dumps(SWEEP))
        env = os.environ | {"HOME": home, "XDG_CACHE_HOME": f"{home}/.cache",
                            "OMP_NUM_THREADS": "1", "OPENBLAS_NUM_THREADS": "1"}
        before = os.times()
        done = subprocess.run(command, cwd=project, env=env, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True)
        if done.returncode != 0:
            sys.exit(done.stderr)
        with contextlib.suppress(ChildProcessError):
            while True:
                os.wait()
        after = os.times()
    return (after.children_user + after.children_system
            - before.children_user - before.children_system)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("winnow")
    parser.add_argument("--rounds", type=int, default=5)
    args = parser.parse_args()
    # Adopt orphans, whose time would otherwise be missing.
    if ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, ctypes.c_ulong(1)) != 0:
        sys.exit("cannot become a subreaper")
    study, python = LOAD + PLAIN + TRAIN + STUDY, [sys.executable, "train.py"]
    winnow, options = os.path.abspath(args.winnow), ["--slots=1", "--http=none"]
    run = [winnow, "run", *options, "sweep.yaml"]
    variants = {"Optuna": (study, python),
                "`winnow optuna`": (study, [winnow, "optuna", *options, *python]),
                "`winnow run`": (LOAD + PLAIN + TRAIN + TRIAL, run),
                "`winnow run` with `joblib.Memory`": (LOAD + CACHED + TRAIN + TRIAL, run)}
    with tempfile.TemporaryDirectory() as directory:
        subprocess.run([sys.executable, "-c", MAKE], cwd=directory, check=True)
        rounds = [{name: cpu_seconds(Path(directory, "table.csv"), *variant)
                   for name, variant in variants.items()} for _ in range(args.rounds)]
    print("| Command | CPU time | Ratio |\n| --- | --- | --- |")
    for name in variants:
        ratios = [seconds[name] / seconds["Optuna"] for seconds in rounds]
        print(f"| {name} | {statistics.median(seconds[name] for seconds in rounds):.1f} s",
              f"| {statistics.median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f}) |")


if __name__ == "__main__":
    main()

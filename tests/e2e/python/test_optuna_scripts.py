# SPDX-License-Identifier: Apache-2.0
"""Runs a few scenarios of tests/peers/optuna_runner.py with the system's Optuna."""
import os
import subprocess
import sys

from lab import main, repo

PYTHON = sys.executable
FIND = "import importlib.util, sys; sys.exit(importlib.util.find_spec('optuna') is None)"
RELOADS = """import optuna, pathlib
def objective(trial):
    pathlib.Path("best.pt").write_text(str(trial.suggest_float("x", 0, 1)))
    return trial.number
optuna.create_study().optimize(objective, n_trials=4)
"""


def shared_file(lab):
    said = lab.winnow("optuna", "--http", "none", "--slots", "2", PYTHON,
                      lab.write("tune.py", RELOADS)).err
    assert "'best.pt' was overwritten" in said and "--slots 1" in said, said


if subprocess.run([PYTHON, "-c", FIND], check=False).returncode:
    print("skipped: python3-optuna is not installed")
else:
    os.environ["OPTUNA_PYTHON"] = PYTHON
    sys.path.insert(0, repo("tests", "peers"))
    import optuna_runner
    main(optuna_runner.basics, optuna_runner.storages_are_untouched, shared_file)

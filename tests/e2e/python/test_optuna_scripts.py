# SPDX-License-Identifier: Apache-2.0
"""Runs a few scenarios of tests/peers/optuna_runner.py with the system's Optuna."""
import os
import subprocess
import sys

from lab import equal, main, repo

PYTHON = sys.executable
FIND = "import importlib.util, sys; sys.exit(importlib.util.find_spec('optuna') is None)"
RELOADS = """import optuna, pathlib
def objective(trial):
    pathlib.Path("best.pt").write_text(str(trial.suggest_float("x", 0, 1)))
    return trial.number
optuna.create_study().optimize(objective, n_trials=4)
"""
# As SciPy, NumPy and rich do while they are imported.
LIBRARY = "import numpy.random\nnumpy.random.default_rng()\nfrom builtins import open\n"
RICH = "import random\nrandom.getrandbits(24)\n"
PRELOADS = """import numpy.random, optuna, lib, random, rich.style
drawn = [numpy.random.default_rng().random(), numpy.random.rand(), random.random()]
with lib.open("started", "a") as file:
    file.write("once\\n")
def objective(trial):
    trial.set_user_attr("drawn", drawn)
    return trial.suggest_float("x", 0, 1) + numpy.random.rand()
study = optuna.create_study()
study.optimize(objective, n_trials=3)
assert all(trial.user_attrs["drawn"] == drawn for trial in study.trials)
assert len({trial.value - trial.params["x"] for trial in study.trials}) == 3
"""


def preloaded_trials(lab):
    """They get the driver's random numbers, and do not repeat its writes."""
    lab.write("site-packages/lib.py", LIBRARY)
    lab.write("site-packages/rich/__init__.py", "")
    lab.write("site-packages/rich/style.py", RICH)
    lab.env["PYTHONPATH"] = lab.path("site-packages")
    for options, start in ([], "preloaded"), (["--new", "--set", "run.preload=false"], None):
        lab.write("started", "")
        lab.winnow("optuna", "--http", "none", "--slots", "1", *options, PYTHON,
                   lab.write("tune.py", PRELOADS))
        equal(lab.lines("started"), ["once"])
        equal([lab.json("show", f"last/{n}")["tags"].get("winnow.preload") for n in (1, 2)],
              [start] * 2)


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
    main(optuna_runner.basics, optuna_runner.storages_are_untouched, shared_file,
         preloaded_trials)

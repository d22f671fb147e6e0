# SPDX-License-Identifier: Apache-2.0
"""examples/first-sweep: from somebody's own script through `winnow init` to the best trial,
whose place is known. PyTorch, Keras and R are played by play.py where they are missing."""

import importlib.util
import os
import shutil
import subprocess
import sys

from lab import DEADLINE_S, equal, main, repo


def has_module(name):
    return subprocess.run(["python", "-c", f"import {name}"], capture_output=True,
                          check=False).returncode == 0 if shutil.which("python") else False


def play(lab, name, is_there):
    """Puts an interpreter of that name in front of the others, unless the real one will do."""
    folder = lab.path("bin")
    os.makedirs(folder)
    if not is_there:
        os.symlink(repo("tests", "e2e", "examples", "play.py"), os.path.join(folder, name))
    lab.env["PATH"] = folder + os.pathsep + lab.env["PATH"]


def sweep(lab, example, *command, trials=30, guesses=0, options=()):
    """Writes the sweep file, leaves it as it is but for its budget and seed, and runs it."""
    shutil.copytree(repo("examples", example), lab.folder, dirs_exist_ok=True)
    if "cpp" in example:
        compiler = next(filter(shutil.which, ("c++", "g++", "clang++")), None)
        if compiler is None:
            print("skipped: no C++ compiler")
            sys.exit(0)
        subprocess.run([compiler, "train.cpp", "-o", "train"], check=True, cwd=lab.folder)
    lab.winnow("init", "--force", *command)  # xgboost-digits has a sweep.yaml of its own
    text = lab.read("sweep.yaml")
    assert text.count("CHECK") == guesses, text
    lab.winnow("plan", "sweep.yaml")
    lab.write("sweep.yaml", text.replace("trials: 60", f"trials: {trials}"))
    run = lab.start("run", "sweep.yaml", "--quiet", "--set", "search.seed=1", *options)
    # On a busy machine, 50 real trainings take over a minute.
    equal(run.wait(5 * DEADLINE_S), 0, run.err())
    return lab.json("best", "last")


def pytorch(lab):
    play(lab, "python", has_module("torch"))
    best = sweep(lab, "first-sweep/pytorch", "python", "train.py")
    assert 0.4 < best["params"]["lr"] < 0.6, best


def keras(lab):
    play(lab, "python", has_module("keras"))
    best = sweep(lab, "first-sweep/keras", "python", "train.py")
    assert 0.4 < best["params"]["learning_rate"] < 0.6, best


def r(lab):
    play(lab, "Rscript", shutil.which("Rscript"))
    best = sweep(lab, "first-sweep/r", "Rscript", "train.R", "2", guesses=1)  # its meaning
    assert best["params"] == {"arg1": 3}, best


def cpp(lab):
    best = sweep(lab, "first-sweep/cpp", "./train")
    assert 0.4 < best["params"]["lr"] < 0.6, best


def xgboost(lab):
    """Trial 0 has the script's defaults, whose result depends on XGBoost's version."""
    if importlib.util.find_spec("xgboost") is None:
        print("skipped: python3-xgboost is not installed")
        sys.exit(0)
    # The gain varies widely between searches, and a seed repeats only a search without overlap.
    best = sweep(lab, "xgboost-digits", sys.executable, "train.py", trials=50,
                 options=("--set", "run.parallel=1"))
    assert best["value"] < 0.88 * lab.json("show", "last/0")["value"], best


main({"pytorch": pytorch, "keras": keras, "r": r, "cpp": cpp, "xgboost": xgboost}[sys.argv[1]])

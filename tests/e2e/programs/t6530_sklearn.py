# SPDX-License-Identifier: Apache-2.0
"""examples/sklearn-digits: metrics after each iteration of an unmodified script, and early
stopping acting on them. examples/compare-models: its table has what the script prints."""

import shutil
import subprocess
import sys

from lab import Lab, equal, main, repo

if subprocess.run(["python3", "-c", "import sklearn"], capture_output=True).returncode:
    print("skipped: python3-sklearn is not installed")
    sys.exit(0)


def example(lab):
    for folder in ("sklearn-digits", "xgboost-digits"):
        shutil.copytree(repo("examples", folder), lab.path(folder))
    text = lab.read("sklearn-digits/sweep.yaml")
    file = lab.write("sklearn-digits/sweep.yaml", text.replace("trials: 30", "trials: 9"))
    lab.winnow("run", file)
    trials = lab.json("trials", "last")
    equal(len(trials), 9)
    states = [t["state"] for t in trials]
    assert "pruned" in states and "finished" in states, states
    for trial in trials:
        for metric in ("loss", "validation_score"):
            steps = [p["step"] for p in lab.json("metrics", f"last/{trial['number']}", metric)]
            equal(steps, list(range(1, len(steps) + 1)))
        assert trial["state"] != "finished" or len(steps) == 60, trial


def comparison(lab: Lab) -> None:
    shutil.copytree(repo("examples", "compare-models"), lab.path("compare"))
    file = lab.path("compare/matrix.yaml")
    plan = lab.json("plan", file)
    equal((len(plan["cells"]), plan["trials"], plan["runs"]), (9, 72, 216))
    lab.winnow("run", file, "--set", "matrix.dataset=wine", "--set", "budget.trials=1",
               "--set", "repeats.seeds=[1]")
    rows = lab.json("table", "models")
    equal([row["params"]["model"] for row in rows], ["svm", "knn", "tree"])
    printed = subprocess.check_output(plan["cells"][0]["samples"][0]["argv"],
                                      cwd=lab.path("compare"), text=True)
    equal(rows[0]["metrics"]["test_acc"]["mean"], float(printed.rpartition("=")[2]))


main(example, comparison)

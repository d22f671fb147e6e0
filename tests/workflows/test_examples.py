# SPDX-License-Identifier: Apache-2.0
"""examples/workflow-digits, and the examples whose data is outside their project."""

import json
import shutil
import subprocess

from lab import equal, main, repo


def copy(lab, *names):
    for name in names:
        shutil.copytree(repo("examples", name), lab.path(name))


def workflow(lab):
    if not shutil.which("xgboost"):
        return print("skipped: xgboost is not installed")
    copy(lab, "workflow-digits")
    run = ("run", "workflow-digits/workflow.yaml", "--http", "none", "--set",
           "steps.search.budget.trials=1")
    steps = lab.json(*run)["steps"]
    equal({name: step["state"] for name, step in steps.items()},
          dict.fromkeys(("prepare", "baseline", "search", "refit", "promote"), "finished"))
    equal(steps["promote"]["check"]["metrics"]["rows"], 355)
    equal(lab.json("models", "show", "digits")["aliases"], {"champion": 1})
    assert 0.05 < lab.json("show", "digits.baseline/0")["metrics"]["val-merror"] < 0.2
    again = lab.json(*run)["steps"]
    assert all(step["reused"] for step in again.values()), json.dumps(again)


def submitted(lab):
    """An agent has only the project's package and the inputs."""
    changes = {}
    if shutil.which("liblinear-train"):
        changes["mlproject-digits"] = ["budget.trials=1"]
        changes["liblinear-digits"] = ["budget.trials=1"]
    if not subprocess.run(["/usr/bin/python3", "-c", "import importlib.util as u, sys; "
                           "sys.exit(not u.find_spec('sklearn'))"]).returncode:
        changes["sklearn-digits"] = ["budget.trials=1", "space.batch=[128]", "space.layers=[1]"]
    copy(lab, "xgboost-digits", *changes)
    _, endpoint = lab.coordinator()
    lab.agent(endpoint, "far")
    for name, items in changes.items():
        lab.winnow("submit", f"{name}/sweep.yaml", "--connect", endpoint, "--follow",
                   *(f"--set={item}" for item in items))
        equal([trial["state"] for trial in lab.json("trials", name)], ["finished"], name)


main(workflow, submitted)

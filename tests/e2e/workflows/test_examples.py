# SPDX-License-Identifier: Apache-2.0
"""examples/workflow-digits, and the examples whose data is outside their project."""

import importlib.util
import json
import os
import shutil

from lab import equal, main, repo


def copy(lab, *names):
    for name in names:
        shutil.copytree(repo("examples", name), lab.path(name))


def workflow(lab):
    if importlib.util.find_spec("xgboost") is None:
        return print("skipped: python3-xgboost is not installed")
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
    # In place of liblinear, a script reports the number of rows in its last argument.
    script = lab.write("bin/liblinear-train", """#!/bin/sh
for data; do :; done
echo "Cross Validation Accuracy = $(wc -l <"$data")%"
""")
    os.chmod(script, 0o755)
    lab.env["PATH"] = lab.path("bin") + os.pathsep + lab.env["PATH"]
    names = ("mlproject-digits", "liblinear-digits")
    copy(lab, "xgboost-digits", *names)
    _, endpoint = lab.coordinator()
    lab.agent(endpoint, "far")
    for name in names:
        lab.winnow("submit", f"{name}/sweep.yaml", "--connect", endpoint, "--follow", "--set",
                   "budget.trials=1")
        equal([round(trial["value"] * 100) for trial in lab.json("trials", name)], [1078], name)


main(workflow, submitted)

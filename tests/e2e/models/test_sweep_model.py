# SPDX-License-Identifier: Apache-2.0
"""`model` of a sweep file: the best trial's model becomes a version, once, whoever is
killed meanwhile."""

import sys
import time

from lab import equal, main, wait_for

SWEEP = """sweep: 1
name: net
command: [sh, -c, "mkdir -p out/m && echo flavors: >out/m/MLmodel && echo acc={n} size={n}"]
objective: {metric: acc, goal: max}
space: {n: {int: [1, 5]}}
search: {sampler: grid}
model: out/m
"""
COMMAND = SWEEP.splitlines()[2]
LOGS = """import os, sys
from mlflow_http import Client
Client(os.environ["MLFLOW_TRACKING_URI"],
       os.environ["MLFLOW_TRACKING_TOKEN"]).post("logged-models", experiment_id="0", name="net")
print("acc=" + sys.argv[1])
"""


def sweep(lab, name, *changes):
    text = SWEEP.replace("name: net", f"name: {name}")
    for old, new in changes:
        assert old in text, old
        text = text.replace(old, new)
    return lab.write(f"{name}/sweep.yaml", text)


def reason(lab, name):
    """What `explain` says of the model."""
    return [r["text"] for r in lab.json("explain", name)["now"]["reasons"]
            if r["code"] == "model"][0]


def registers(lab):
    result = lab.winnow("run", sweep(lab, "net", ("model:", "keep_files: {best: 1}\nmodel:")))
    assert "the model of its best trial 4 is net/1" in result.err, result.err
    version = lab.json("models", "show", "net/1")
    equal((version["run"], version["path"]), ("net/4", "out/m"))
    tags = version["tags"]
    equal((tags["params.n"], tags["metrics.acc"], tags["winnow.trial"]), ("5", "5", "net/4"))
    equal([f["trial"] for f in lab.json("artifacts", "net")], [4])
    equal(reason(lab, "net"), "the model of its best trial 4 is net/1")
    lab.winnow("run", lab.path("net/sweep.yaml"), "--quiet")
    equal(len(lab.json("models", "versions")), 1)
    lab.winnow("reproduce", "net/4", "--quiet", status=None)
    equal(len(lab.json("models", "versions")), 1)


def what_is_expected(lab):
    """Without a good trial or its files there is no version, and it is said why."""
    lab.winnow("run", sweep(lab, "bad", ("goal: max}", "goal: max}\nconstraints: [acc > 9]")),
               "--quiet")
    equal(reason(lab, "bad"), "'bad' got no version: no trial keeps to the constraints")
    lab.winnow("run", sweep(lab, "gone", ("model: out/m", "model: {path: m, register: x}")),
               "--quiet")
    equal(reason(lab, "gone"), "'x' got no version of trial 4, the best: it left no file at 'm'")
    equal(lab.json("models"), [])
    both = "objectives: [{metric: size}, {metric: acc, goal: max}]"
    lab.winnow("run", sweep(lab, "two", ("objective: {metric: acc, goal: max}", both)), "--quiet")
    equal(lab.json("models", "show", "two/1")["run"], "two/0")
    equal(len(lab.json("artifacts", "two")), 5)  # people may choose another one
    lab.fails("plan", sweep(lab, "up", ("model: out/m", "model: ../m")), says=["working directory"])


def logged(lab):
    """A model that the program logs with MLflow, before anything else, is found by its name."""
    lab.write("log/train.py", LOGS)
    lab.winnow("run", sweep(lab, "log", (COMMAND, f"command: {sys.executable} train.py {{n}}"),
                            ("model: out/m", "model: net")), "--quiet")
    made = lab.json("models", "show", "log/1")
    equal(made["run"], "log/4")
    assert made["source"].startswith("models:/m-"), made


def killed(lab):
    """The coordinator is killed again and again while sweeps end."""
    coordinator, endpoint = lab.coordinator()
    lab.agent(endpoint, "a", "--slots", "2")
    names = [f"s{i}" for i in range(8)]
    for i, name in enumerate(names):
        lab.winnow("submit", sweep(lab, name), "--connect", endpoint)
        time.sleep(0.02 * i)  # not for a condition: to be anywhere
        coordinator.kill()
        coordinator, _ = lab.coordinator(endpoint)
    wait_for("all versions", lambda: len(lab.json("models", "versions")) == len(names))
    wait_for("all ends", lambda: all(lab.state(name) == "finished" for name in names))
    coordinator.kill()
    coordinator, _ = lab.coordinator(endpoint)
    for name in names:
        equal([v["version"] for v in lab.json("models", "versions", name)], [1])
        equal(lab.json("models", "show", f"{name}/1")["run"], f"{name}/4")
    equal(coordinator.end(), 0)


main(registers, what_is_expected, logged, killed)

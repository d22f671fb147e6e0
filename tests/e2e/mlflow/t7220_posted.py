# SPDX-License-Identifier: Apache-2.0
"""Metrics that somebody posts to the coordinator for a running trial count as those that it
prints: for the objective, for early stopping, and when the sweep is replayed. A coordinator
that is killed and comes back loses neither them nor what the trial says afterwards."""

import os

from lab import Lab, equal, wait_for
from mlflow_http import Client

SWEEP = """sweep: 1
name: posted
command: [sh, -c, 'touch on-$WINNOW_TRIAL; until [ -e go-$WINNOW_TRIAL ]; do sleep 0.1; done; echo extra=1']
project: {package: false}
objective: {metric: acc, goal: max}
space: {x: {int: [1, 9]}}
stop: {pruner: threshold, lower: 0.5}
run: {grace: 1s, parallel: 1}
budget: {trials: 3}
"""


def run_of(lab, number):
    wait_for(f"trial {number}", lambda: os.path.exists(lab.path(f"on-{number}")))
    return wait_for("its start", lambda: next(
        (t["run_id"] for t in lab.json("trials", "posted", "--state", "running")
         if t["number"] == number and not t.get("phase")), None))


def points(lab, number, name="acc"):
    return [(p["step"], p["value"]) for p in lab.json("metrics", f"posted/{number}", name)]


def main():
    lab = Lab()
    sweep = lab.write("sweep.yaml", SWEEP)
    coordinator, url = lab.tracking()
    endpoint = coordinator.wait_out(r"ready: (tcp://[0-9.:]+)").group(1)
    lab.agent(endpoint, "a")
    lab.winnow("submit", sweep)

    # the objective, over a kill of the coordinator
    run, client = run_of(lab, 0), Client(url)
    client.post("runs/log-metric", run_id=run, key="acc", value=0.8, timestamp=5, step=1)
    client.post("runs/log-batch", run_id=run, params=[{"key": "note", "value": "a"}], metrics=[
        {"key": "acc", "value": v, "timestamp": 6, "step": s} for s, v in ((2, 0.7), (3, 0.9))])
    client.refused("POST", "runs/log-batch", "INVALID_PARAMETER_VALUE", run_id=run,
                   params=[{"key": "note", "value": "b"}],
                   metrics=[{"key": "acc", "value": 0.1, "timestamp": 6, "step": 4}])
    coordinator.kill()
    coordinator, _ = lab.coordinator(endpoint, "--http", "127.0.0.1:0")
    client = Client(coordinator.wait_out(r"(http://[0-9.:]+)").group(1))
    lab.write("go-0", "")
    wait_for("its end", lambda: lab.json("show", "posted/0")["state"] == "finished")
    equal(lab.json("show", "posted/0")["value"], 0.9)
    equal(points(lab, 0), [(1, 0.8), (2, 0.7), (3, 0.9)])
    equal(points(lab, 0, "extra"), [(0, 1.0)])

    # early stopping
    run = run_of(lab, 1)
    client.post("runs/log-metric", run_id=run, key="acc", value=0.2, timestamp=5, step=1)
    wait_for("the stop", lambda: lab.json("show", "posted/1")["state"] == "pruned")

    # what comes when it has ended is stored, and changes nothing
    client.post("runs/log-metric", run_id=run, key="acc", value=0.99, timestamp=9, step=2)
    equal(points(lab, 1), [(1, 0.2), (2, 0.99)])
    equal(lab.json("show", "posted/1")["value"], 0.2)

    run = run_of(lab, 2)
    client.post("runs/log-metric", run_id=run, key="acc", value=0.6, timestamp=5, step=1)
    lab.write("go-2", "")
    wait_for("the sweep", lambda: lab.state() == "finished")
    equal(lab.json("best", "posted")["value"], 0.9)
    lab.check_replay()
    equal(coordinator.end(), 0)


main()

# SPDX-License-Identifier: Apache-2.0
"""Files that a trial logs with an MLflow client: to its run, to runs below it, to a logged
model and to somebody else's run, and what it reads back, also while the coordinator is
away. Everything is there once in the end."""

import os
import sys

from lab import Lab, equal, repo, wait_for
from mlflow_http import Client

TRIAL = """
import json, os, sys, time
sys.path.insert(0, {here!r})
os.environ.setdefault("WINNOW_UNDER_TEST", "")
from lab import equal
from mlflow_http import Client
client = Client(os.environ["MLFLOW_TRACKING_URI"], os.environ["MLFLOW_TRACKING_TOKEN"])
own = os.environ["MLFLOW_RUN_ID"]
other, large = {other!r}, {large!r}.encode() * 100000
TOP = "/api/2.0/mlflow-artifacts/artifacts"

def at(run, path):
    return f"{{TOP}}/0/{{run}}/artifacts/{{path}}"

def put(run, path, data, status=200):
    equal(client.raw("PUT", at(run, path), data)[0], status, path)

def get(run, path, status=200):
    got, data, _ = client.raw("GET", at(run, path))
    equal(got, status, path)
    return data

def names(run, folder=""):
    status, body, _ = client.raw("GET", f"{{TOP}}?path=0/{{run}}/artifacts/{{folder}}")
    equal(status, 200, folder)
    return [f["path"] for f in json.loads(body).get("files", [])]

def below(run):
    return client.new_run(tags=[{{"key": "mlflow.parentRunId", "value": run}}])

# What others have is read through the coordinator, however large it is.
equal(get(other, "data/large"), large)
status, body, head = client.raw("HEAD", at(other, "data/large"))
equal((status, body, head["Content-Length"], head["Content-Disposition"]),
      (200, b"", str(len(large)), "attachment; filename=large"))
equal(client.raw("GET", f"/get-artifact?run_id={{other}}&path=data/small")[1], b"small")
equal(names(other), ["data"])
equal(names(other, "data"), ["large", "small"])
get(other, "data/none", 404)

# Others' runs can be given files; runs that are not there cannot.
put(other, "from/trial", b"given")
put("0" * 32, "x", b"x", 404)
put({deleted!r}, "x", b"x", 400)
for path in ("..%2Fout", "a%2F..%2F..%2Fb", "%0A"):
    put(own, path, b"x", 400)
    put(other, path, b"x", 400)

# An experiment that the program sets is where it finds the trial's run.
made = client.post("experiments/create", name="mine")["experiment_id"]
client.get("experiments/get", experiment_id=made)
equal(client.get("runs/get", run_id=own)["run"]["info"]["experiment_id"], made)
beside = client.new_run(experiment_id=made)
equal({{t["key"]: t["value"] for t in client.get("runs/get", run_id=beside)["run"]["data"]["tags"]}}
      ["mlflow.parentRunId"], own)
found = client.post("runs/search", experiment_ids=[made])["runs"]
equal([r["info"]["run_id"] for r in found], [beside])

open({ready!r}, "w").close()
while not os.path.exists({away!r}):
    time.sleep(0.01)

# The coordinator is away.
chain = [own]
for depth in range(3):
    chain.append(below(chain[-1]))
    put(chain[-1], "deep/file", b"depth %d" % depth)
    equal(get(chain[-1], "deep/file"), b"depth %d" % depth)
model = client.post("logged-models", experiment_id="0", name="model", source_run_id=own)
model = model["model"]["info"]["model_id"]
put(model, "MLmodel", b"flavors")
client.ask("PATCH", "logged-models/" + model, model_id=model, status="LOGGED_MODEL_READY")
equal(names(model, "."), ["MLmodel"])
client.post("runs/log-metric", run_id=own, key="acc", value=0.5, timestamp=9, model_id=model)
put(own, "same", b"depth 0")
put(own, "late", b"early")
put(own, "late", b"late")
put(own, "gone", b"gone")
equal(client.raw("DELETE", at(own, "gone"))[0], 200)
equal(sorted(names(own)), ["late", "same"])
equal(get(own, "late"), b"late")
put(other, "known", b"known")  # it was there when it was asked for
open({offline!r}, "w").close()

# This waits for it.
equal(get(other, "data/small"), b"small")
equal(get(other, "from/trial"), b"given")
equal(sorted(names(own)), ["late", "same"])
found = client.post("runs/search", experiment_ids=["0"],
                    filter="tags.mlflow.parentRunId = '" + own + "'")["runs"]
equal([r["info"]["run_id"] for r in found], [chain[1]])
print("loss: 1")
print("model:", model)
"""
SWEEP = """sweep: 1
name: files
command: [{python}, trial.py]
objective: {{metric: loss}}
space: {{x: {{int: [1, 9]}}}}
budget: {{trials: 1}}
"""
LARGE = "0123456789abcdef"  # … so often that it comes in several pieces


def bytes_of(client, run, path):
    status, data, _ = client.raw(
        "GET", f"/api/2.0/mlflow-artifacts/artifacts/0/{run}/artifacts/{path}")
    return data if status == 200 else None


def check_past_the_agent(url, run):
    """A program that sets the coordinator's address itself finds its run where it looks."""
    program = Client(url, run + "-1.secret")
    made = program.post("experiments/create", name="quickstart")["experiment_id"]
    equal(program.get("runs/get", run_id=run)["run"]["info"]["experiment_id"], "0")
    program.get("experiments/get-by-name", experiment_name="quickstart")
    equal(program.get("runs/get", run_id=run)["run"]["info"]["experiment_id"], made)
    for other in (None, "f" * 32 + "-1.secret", run + "-1.secret"):
        client = Client(url, other)
        shown = made if other and other.startswith(run) else "0"
        equal(client.get("runs/get", run_id=run)["run"]["info"]["experiment_id"], shown)


def kept(lab):
    """Files in the home's artifacts, whole ones."""
    found = []
    for folder, _, files in os.walk(os.path.join(lab.home, "artifacts")):
        found += [name for name in files if len(name) == 64]
    return found


def main():
    lab = Lab()
    coordinator, endpoint = lab.coordinator("tcp://127.0.0.1:*", "--http", "127.0.0.1:0")
    client = Client(coordinator.wait_out(r"(http://[0-9.:]+)").group(1))
    other = client.new_run(run_name="other")
    deleted = client.new_run(run_name="deleted")
    client.post("runs/delete", run_id=deleted)
    top = f"/api/2.0/mlflow-artifacts/artifacts/0/{other}/artifacts/data/"
    equal(client.raw("PUT", top + "large", LARGE.encode() * 100000)[0], 200)
    equal(client.raw("PUT", top + "small", b"small")[0], 200)

    flags = {name: lab.path(name) for name in ("ready", "away", "offline")}
    lab.write("trial.py", TRIAL.format(here=repo("tests/lib"),
                                       other=other, deleted=deleted, large=LARGE, **flags))
    sweep = lab.write("sweep.yaml", SWEEP.format(python=sys.executable))
    lab.agent(endpoint, "a")
    lab.winnow("submit", sweep, "--connect", endpoint)

    def reached(name):
        assert lab.state() not in ("failed", "finished"), lab.winnow("logs", "files/0").out
        return os.path.exists(flags[name])

    wait_for("the trial's first part", lambda: reached("ready"))
    coordinator.kill()
    lab.write("away", "")
    wait_for("its second part", lambda: os.path.exists(flags["offline"]))
    coordinator, _ = lab.coordinator(endpoint, "--http", "127.0.0.1:0")
    url = coordinator.wait_out(r"(http://[0-9.:]+)").group(1)
    client = Client(url)
    wait_for("the sweep", lambda: lab.state() in ("finished", "failed"))
    trial = lab.json("show", "files/0")
    equal(trial["state"], "finished", lab.winnow("logs", "files/0").out)
    equal(trial["attempts"], 1)

    check_past_the_agent(url, trial["run_id"])
    wait_for("the logged model", lambda: len(lab.json("artifacts", "files/0")) > 2)
    own = [(f["path"], f["size"]) for f in lab.json("artifacts", "files/0")]
    equal(own, [("late", 4), ("same", 7), ("model/MLmodel", 7)])
    run = trial["run_id"]
    for depth in range(3):
        found = client.post("runs/search", experiment_ids=["0"],
                            filter=f"tags.mlflow.parentRunId = '{run}'")["runs"]
        run = found[0]["info"]["run_id"]
        wait_for("its file", lambda: bytes_of(client, run, "deep/file") == b"depth %d" % depth)
    model = lab.winnow("logs", "files/0").out.split("model: ")[1].strip()
    made = client.get("logged-models/" + model)["model"]
    equal(made["info"]["status"], "LOGGED_MODEL_READY")
    equal([(m["key"], m["value"]) for m in made["data"]["metrics"]], [("acc", 0.5)])
    for holder, path, data in ((model, "MLmodel", b"flavors"), (other, "from/trial", b"given"),
                               (other, "known", b"known")):
        wait_for(path, lambda: bytes_of(client, holder, path) == data)
    # "same" has the bytes of the first "deep/file".
    wait_for("files that nobody has to go", lambda: len(kept(lab)) == 9)
    equal(coordinator.end(), 0)


main()

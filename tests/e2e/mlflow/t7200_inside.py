# SPDX-License-Identifier: Apache-2.0
"""A trial logs with an MLflow client: to its own run and to one below it, while the
coordinator is killed and comes back. The program sees no error, and every point is stored
once."""

import json
import os
import sys

from lab import equal, grid, main, repo, wait_for
from mlflow_http import Client

POINTS = 2000
TRIAL = """
import os, sys, time
sys.path.insert(0, {here!r})
os.environ.setdefault("WINNOW_UNDER_TEST", "")
from mlflow_http import Client
url = os.environ["MLFLOW_TRACKING_URI"]
for wrong in (None, "x", os.environ["MLFLOW_TRACKING_TOKEN"] + "0"):
    assert Client(url, wrong).raw("GET", "/api/2.0/mlflow/experiments/get?experiment_id=0")[0] == 401
client = Client(url, os.environ["MLFLOW_TRACKING_TOKEN"])
run = os.environ["MLFLOW_RUN_ID"]
assert client.get("runs/get", run_id=run)["run"]["info"]["status"] == "RUNNING"
child = client.new_run(run_name="inner", tags=[{{"key": "mlflow.parentRunId", "value": run}}])
for i in range({points}):
    client.post("runs/log-metric", run_id=run, key="loss", value=1 / (i + 1), timestamp=i + 1, step=i)
    client.post("runs/log-metric", run_id=child, key="fold", value=i, timestamp=i + 1, step=i)
    if i == {points} // 4:
        open({half!r}, "w").close()
        while not os.path.exists({go!r}):
            time.sleep(0.01)
    if i == {points} * 3 // 4:
        open({most!r}, "w").close()
for i in range(5):  # as clients do that have not heard the answer
    client.post("runs/log-metric", run_id=run, key="loss", value=1 / (i + 1), timestamp=i + 1, step=i)
    client.post("runs/log-metric", run_id=child, key="fold", value=i, timestamp=i + 1, step=i)
client.post("runs/log-parameter", run_id=run, key="x", value=os.environ["WINNOW_PARAM_X"] + ".0")
files = "/api/2.0/mlflow-artifacts/artifacts/0/" + run + "/artifacts/"
assert client.raw("PUT", files + "model/weights", b"w" * 100000)[0] == 200
assert client.raw("PUT", files + "empty", b"")[0] == 200
assert client.raw("PUT", files + "..%2Fout", b"x")[0] == 400
assert client.raw("PUT", files.replace(run, child) + "x", b"x")[0] == 200
client.post("runs/update", run_id=child, status="FINISHED", end_time=7)
client.post("runs/update", run_id=run, status="FINISHED")
"""
SWEEP = """sweep: 1
name: inside
command: [{python}, trial.py]
objective: {{metric: loss}}
space: {{x: {{int: [1, 9]}}}}
budget: {{trials: 1}}
"""


def sees(client, run, model):
    """Each thing once, under the name that the program gave its run."""
    got = client.get("runs/get", run_id=run)["run"]
    equal([m["model_id"] for m in got["inputs"]["model_inputs"]], [model])
    equal([d["dataset"]["name"] for d in got["inputs"]["dataset_inputs"]], ["digits"])
    equal(got["outputs"]["model_outputs"], [{"model_id": model, "step": 1}])
    names = [tag["value"] for tag in got["data"]["tags"] if tag["key"] == "mlflow.runName"]
    equal([got["info"]["run_name"], *names], ["mine", "mine"])
    points = client.get("logged-models/" + model)["model"]["data"]["metrics"]
    equal([point["step"] for point in points], [0, 1, 2])


def files_inside(client, run):
    place = f"0/{run}/artifacts"
    files = "/api/2.0/mlflow-artifacts/"
    equal(client.raw("PUT", f"{files}artifacts/{place}/a%20b.txt", b"hello")[0], 200)
    for method, body in (("GET", b"hello"), ("HEAD", b"")):
        status, got, head = client.raw(method, f"{files}artifacts/{place}/a%20b.txt")
        equal((status, got, head["Content-Length"], head["Content-Type"],
               head["Content-Disposition"]),
              (200, body, "5", "text/plain", 'attachment; filename="a b.txt"'))
    listed = client.raw("GET", files + "artifacts", json.dumps({"path": place}))[1]
    equal([file["path"] for file in json.loads(listed)["files"]], ["a b.txt"])
    status, said, _ = client.raw("POST", f"{files}mpu/create/{place}", "{}")
    equal((status, json.loads(said)["message"]),
          (501, "Multipart upload is not supported for the current artifact repository"))


def program():
    """The trial of reads_back()."""
    url, run = os.environ["MLFLOW_TRACKING_URI"], os.environ["MLFLOW_RUN_ID"]
    for method in "GET", "HEAD":
        equal(Client(url).raw(method, "/health")[:2], (200, b"OK" if method == "GET" else b""))
    equal(Client(url).raw("GET", "/version")[1][:2], b"3.")
    client = Client(url, os.environ["MLFLOW_TRACKING_TOKEN"])
    client.post("runs/update", run_id=run, run_name="mine")
    client.post("runs/log-parameter", run_id=run, key="n_jobs", value="None")
    made = client.post("logged-models", experiment_id="0", name="m", source_run_id=run)
    model = made["model"]["info"]["model_id"]
    for step in range(3):
        client.post("runs/log-metric", run_id=run, key="loss", value=1 / (step + 1),
                    timestamp=step + 1, step=step, model_id=model)
    data = {"dataset": {"name": "digits", "digest": "1", "source_type": "local", "source": "x"}}
    for step in range(2):
        client.post("runs/log-inputs", run_id=run, datasets=[data], models=[{"model_id": model}])
        client.post("runs/outputs", run_id=run, models=[{"model_id": model, "step": step}])
    sees(client, run, model)
    files_inside(client, run)
    print("model:", model)


def reads_back(lab):
    """A client finds its server and its run as at MLflow's, in the trial and afterwards; what
    the sweep chose stays apart from what the program logs."""
    here = repo("tests/e2e/mlflow")
    lab.write("trial.py", f"import os, sys\nsys.path.insert(0, {here!r})\n"
              "os.environ.setdefault('WINNOW_UNDER_TEST', '')\n"
              "import t7200_inside\nt7200_inside.program()\n")
    lab.winnow("run", lab.write("sweep.yaml", SWEEP.format(python=sys.executable)), "--quiet")
    trial = lab.json("show", "last/0")
    equal((trial["params"]["n_jobs"], trial["logged_params"]), ("None", ["n_jobs"]))
    for chosen in lab.json("best", "last"), *lab.json("trials", "last"):
        equal(chosen["params"], {"x": trial["params"]["x"]})
    coordinator, url = lab.tracking()
    model = lab.winnow("logs", "last/0").out.split("model: ")[1].split()[0]
    sees(Client(url), trial["run_id"], model)
    equal(coordinator.end(), 0)
    lab.winnow("reproduce", "inside/0")


def goes_on_alone(lab):
    half, go = lab.path("half"), lab.path("go")
    here = repo("tests/lib")
    lab.write("trial.py", TRIAL.format(here=here, points=POINTS, half=half, go=go,
                                        most=lab.path("most")))
    sweep = lab.write("sweep.yaml", SWEEP.format(python=sys.executable))
    coordinator, endpoint = lab.coordinator()
    lab.agent(endpoint, "a")
    lab.winnow("submit", sweep, "--connect", endpoint)
    wait_for("half of the points", lambda: os.path.exists(half))
    coordinator.kill()
    lab.write("go", "")
    wait_for("points that nobody takes", lambda: os.path.exists(lab.path("most")))
    coordinator, _ = lab.coordinator(endpoint, "--http", "127.0.0.1:0")
    url = coordinator.wait_out(r"(http://[0-9.:]+)").group(1)
    wait_for("the sweep", lambda: lab.state() == "finished")

    trial = lab.json("show", "inside/0")
    equal(trial["value"], 1 / POINTS)
    equal(trial["attempts"], 1)
    points = lab.json("metrics", "inside/0", "loss")
    equal([p["step"] for p in points], list(range(POINTS)))
    client = Client(url)
    runs = lab.json("runs")
    child = [r for r in runs if r.get("parent_id") == trial["run_id"]]
    equal([(r["name"], r["status"]) for r in child], [("inner", "FINISHED")])
    history = client.get("metrics/get-history", run_id=child[0]["run_id"], metric_key="fold")
    equal([m["value"] for m in history["metrics"]], list(range(POINTS)))

    files = lab.json("artifacts", "inside/0")
    equal([(f["path"], f["size"]) for f in files], [("empty", 0), ("model/weights", 100000)])

    equal(coordinator.end(), 0)


def ended_as_failed(lab):
    """R's client does so after an error that it catches, and Python's even at sys.exit(0)."""
    lab.write("end.sh", """echo loss=1
for status; do
    curl -sf -H "Authorization: Bearer $MLFLOW_TRACKING_TOKEN" --json \\
        '{"run_id": "'$MLFLOW_RUN_ID'", "status": "'$status'"}' \\
        $MLFLOW_TRACKING_URI/api/2.0/mlflow/runs/update
done
""")
    lab.winnow("run", lab.write("s.yaml", """sweep: 1
name: s
command: sh end.sh {first} {last}
objective: {metric: loss}
space: {first: [RUNNING, FAILED], last: [FINISHED, FAILED]}
search: {sampler: grid}
"""), "--http", "none")
    equal([(t["params"], t["state"]) for t in lab.json("trials", "s") if t["state"] != "finished"],
          [({"first": "FAILED", "last": "FAILED"}, "failed")])


def not_through_a_proxy(lab):
    """The user's own exceptions stay, under both names."""
    script = "echo $no_proxy/$NO_PROXY; echo value=1"
    lab.env = {k: v for k, v in lab.env.items() if not k.lower().endswith("_proxy")}
    proxy = {"http_proxy": "http://proxy.invalid"}
    for variables, expected in (
            ({}, "/"),
            ({"NO_PROXY": "a"}, "/a"),
            (proxy, "127.0.0.1/127.0.0.1"),
            ({"ALL_PROXY": "socks5://proxy.invalid", "NO_PROXY": "a"}, "a,127.0.0.1/a,127.0.0.1"),
            ({**proxy, "no_proxy": "a", "NO_PROXY": "b"}, "a,127.0.0.1/b,127.0.0.1"),
            ({**proxy, "no_proxy": "*"}, "*/*")):
        path = lab.write("s.yaml", grid("s", 1, 1, "set -f; " + script))
        lab.winnow("run", "--new", path, "--http", "none", env=variables)
        equal(lab.winnow("logs", "last/0").out.splitlines()[0], expected, str(variables))


if __name__ == "__main__":
    main(goes_on_alone, reads_back, ended_as_failed, not_through_a_proxy)

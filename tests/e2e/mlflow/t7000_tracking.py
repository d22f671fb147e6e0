# SPDX-License-Identifier: Apache-2.0
"""MLflow's REST interface: experiments, runs and what is logged to them, with wrong
requests, over real connections."""

import json
import os
import pwd
import re

from lab import Lab, equal, grid
from mlflow_http import Client


def experiments(client):
    made = client.post("experiments/create", name="svm", tags=[{"key": "a", "value": "b"}])
    equal(made, {"experiment_id": "1"})
    found = client.get("experiments/get-by-name", experiment_name="svm")["experiment"]
    equal(found["experiment_id"], "1")
    equal(found["tags"], [{"key": "a", "value": "b"}])
    client.refused("POST", "experiments/create", "RESOURCE_ALREADY_EXISTS", name="svm")
    client.refused("GET", "experiments/get", "RESOURCE_DOES_NOT_EXIST", experiment_id="99")
    client.refused("POST", "experiments/set-experiment-tag", "INVALID_PARAMETER_VALUE",
                   experiment_id="1", key="a", value="x" * 5001)
    first = client.post("experiments/search", max_results=5, filter="creation_time > 0",
                        order_by=["creation_time"])["experiments"][0]
    equal(first["name"], "Default")  # as old as the store
    said = client.refused("POST", "experiments/create", "INVALID_PARAMETER_VALUE")
    assert "Missing value for required parameter 'name'" in said, said


def deleting_a_tag_leaves_the_others(client):
    tags = [{"key": "gone", "value": "1"}, {"key": "kept", "value": "2"}]
    experiments = [client.post("experiments/create", name=name, tags=tags) for name in "ab"]
    runs = [{"run_id": client.new_run(**experiments[0], tags=tags)} for _ in range(2)]

    def names(ids):
        owner = (client.get("runs/get", **ids)["run"]["data"] if "run_id" in ids
                 else client.get("experiments/get", **ids)["experiment"])
        return sorted(tag["key"] for tag in owner["tags"] if not tag["key"].startswith("mlflow."))

    for route, owners in (("runs/delete-tag", runs),
                          ("experiments/delete-experiment-tag", experiments)):
        client.post(route, key="gone", **owners[0])
        equal([names(ids) for ids in owners], [["kept"], ["gone", "kept"]])
        client.refused("POST", route, "RESOURCE_DOES_NOT_EXIST", key="gone", **owners[0])


def runs(client):
    run = client.new_run(experiment_id="1", run_name="first", start_time=1234,
                         tags=[{"key": "//any key", "value": "x" * 9000}])
    tags = client.get("runs/get", run_id=run)["run"]["data"]["tags"]
    assert {"key": "//any key", "value": "x" * 9000} in tags, tags
    client.refused("POST", "runs/set-tag", "INVALID_PARAMETER_VALUE", run_id=run, key="//any key")
    client.post("runs/log-batch", run_id=run,
                metrics=[{"key": "loss", "value": v, "timestamp": 10 + v, "step": v}
                         for v in range(5)] + [{"key": "bad", "value": "NaN", "timestamp": 1}],
                params=[{"key": "lr", "value": "0.1"}], tags=[{"key": "team", "value": "x"}])
    client.post("runs/log-parameter", run_uuid=run, key="deep", value="yes")
    client.post("runs/update", run_id=run, status="FINISHED", end_time=5678)
    got = client.get("runs/get", run_id=run)["run"]
    equal(got["info"]["status"], "FINISHED")
    equal(got["info"]["end_time"], 5678)
    equal({m["key"]: m["value"] for m in got["data"]["metrics"]}, {"loss": 4, "bad": "NaN"})
    equal({p["key"]: p["value"] for p in got["data"]["params"]}, {"lr": "0.1", "deep": "yes"})
    history = client.get("metrics/get-history", run_id=run, metric_key="loss")["metrics"]
    equal([(m["step"], m["value"]) for m in history], [(i, i) for i in range(5)])
    said = client.refused("POST", "runs/log-parameter", "INVALID_PARAMETER_VALUE", run_id=run,
                          key="lr", value="0.2")
    assert "Changing param values is not allowed" in said, said


def large_batches(client):
    """As many entries as are allowed, in forms that are read quickly and not."""
    run = client.new_run()
    points = [{"key": "ab"[i % 2], "value": i / 8, "timestamp": i, "step": i // 2}
              for i in range(1000)]
    for metrics in (points, points[:999] + [{**points[999], "timestamp": "999"}]):
        client.post("runs/log-batch", run_id=run, metrics=metrics)
        for key in "ab":
            got = client.get("metrics/get-history", run_id=run, metric_key=key)["metrics"]
            equal(got, [point for point in points if point["key"] == key])
        said = client.refused("POST", "runs/log-batch", "INVALID_PARAMETER_VALUE", run_id=run,
                              metrics=metrics, params=[{"key": "p", "value": "1"}])
        assert "at most 1000 metrics, params, and tags. Got 1001." in said, said
        said = client.refused("POST", "runs/log-batch", "INVALID_PARAMETER_VALUE",
                              metrics=metrics)
        assert "Missing value for required parameter 'run_id'" in said, said
    said = client.refused("POST", "runs/log-batch", "INVALID_PARAMETER_VALUE", run_id=run,
                          metrics=points[:7] + [{"key": "b", "value": 1}])
    assert "'metrics[7].timestamp'" in said, said
    equal(client.get("runs/get", run_id=run)["run"]["data"].get("params"), None)


def strange_requests(client):
    post = "/api/2.0/mlflow/runs/create"
    equal(client.raw("PUT", post)[0], 405)
    equal(client.raw("GET", "/api/2.0/mlflow/nothing")[0], 404)
    equal(client.raw("POST", post, "a=b", {"Content-Type": "text/plain"})[0], 400)
    equal(client.raw("POST", post)[0], 200)  # everything is optional here
    for body in ("{", "{} x", "[]", "null", '{"run_name": "a", "run_name": "b"}', "[" * 100000,
                 b"\xff\x00" * 100):
        equal(client.raw("POST", post, body)[0], 400, body[:40])
    equal(client.raw("POST", post, json.dumps(json.dumps({"run_name": "twice"})))[0], 200)
    equal(client.raw("POST", post, b" " * (9 << 20))[0], 413)
    equal(client.raw("GET", "/health")[:2], (200, b"OK"))
    assert re.fullmatch(rb"3(\.\d+)+", client.raw("GET", "/version")[1])


def bodies_of_gets(client):
    """Some clients ask so, also with a body that was encoded twice."""
    get, fields = "/api/2.0/mlflow/experiments/get", json.dumps({"experiment_id": "1"})
    for body in fields, json.dumps(fields):
        for kind in "application/json", "application/x-www-form-urlencoded":
            status, got, _ = client.raw("GET", get, body, {"Content-Type": kind})
            equal((status, json.loads(got)["experiment"]["name"]), (200, "svm"))
    got = client.raw("GET", get + "?experiment_id=0", fields)[1]
    equal(json.loads(got)["experiment"]["name"], "Default")
    equal(client.raw("GET", get, fields[:-1])[0], 400)
    said = client.refused("GET", "metrics/get-history-bulk", "INVALID_PARAMETER_VALUE",
                          run_id=["a" * 8] * 1000, metric_key="m")
    assert "cannot specify more than 100 run_ids" in said, said


def sweeps_are_runs(lab, client, coordinator):
    """A trial's id answers like any run's, also while the home is served."""
    client.post("runs/set-tag", run_id=lab.json("show", "grid")["id"], key="mlflow.note.content",
                value="of the sweep alone")
    trial = lab.json("show", "grid/3")
    run = client.get("runs/get", run_id=trial["run_id"])["run"]
    equal(run["info"]["run_name"], "grid/3")
    equal(run["info"]["status"], "FINISHED")
    equal({p["key"]: p["value"] for p in run["data"]["params"]},
          {k: str(v) for k, v in trial["params"].items()})
    tags = {t["key"]: t["value"] for t in run["data"]["tags"]}
    equal(tags["mlflow.parentRunId"], lab.json("show", "grid")["id"])
    equal(tags["winnow.state"], "finished")
    # What its sweep knows, a trial knows, too: in what is shown as in what is searched.
    user = pwd.getpwuid(os.getuid()).pw_name
    equal((run["info"]["user_id"], tags["mlflow.user"], tags["mlflow.source.type"]),
          (user, user, "PROJECT"))
    assert "mlflow.note.content" not in tags, tags
    found = client.post("runs/search", experiment_ids=["0"], filter=f"user_id = '{user}' AND"
                        " tags.mlflow.source.type = 'PROJECT' AND run_name = 'grid/3'")
    equal([r["info"]["run_id"] for r in found["runs"]], [trial["run_id"]])
    for name, step in (("mine", "runs/set-tag"), ("grid/3", "runs/delete-tag")):
        client.post(step, run_id=trial["run_id"], key="mlflow.runName", value="mine")
        run = client.get("runs/get", run_id=trial["run_id"])["run"]
        tags = [t["value"] for t in run["data"]["tags"] if t["key"] == "mlflow.runName"]
        equal([run["info"]["run_name"], *tags], [name, name])
    deleting_a_tag_leaves_the_others(client)
    assert coordinator.alive()


def tokens(lab):
    """Off loopback only with a token, which is then asked for."""
    lab.fails("coordinator", "--http", "0.0.0.0:0", "--home", lab.path("other"),
              status=1, says=["requires a token"])
    token = lab.write("token", "# for colleagues\n\nsecret\n")
    os.chmod(token, 0o644)
    lab.fails("coordinator", "--http", "127.0.0.1:0", "--http-token-file", token, "--home",
              lab.path("other"), status=1, says=["token", "chmod 600"])
    os.chmod(token, 0o600)
    process, url = lab.tracking("--http-token-file", token, "--home", lab.path("other"))
    equal(Client(url).raw("GET", "/api/2.0/mlflow/experiments/get?experiment_id=0")[0], 401)
    equal(Client(url, "wrong").raw("GET", "/version")[0], 401)
    equal(Client(url).raw("GET", "/health")[0], 200)
    equal(Client(url, "secret").get("experiments/get", experiment_id="0")["experiment"]["name"],
          "Default")
    # As a reverse proxy passes it on.
    equal(Client(url, "secret").raw("GET", "/version", headers={
        "Host": "lab.example", "Origin": "https://lab.example",
        "Sec-Fetch-Site": "cross-site"})[0], 200)
    equal(process.end(), 0)


def main():
    lab = Lab()
    lab.winnow("run", lab.write("sweep.yaml", grid("grid", 2, 2)), "--quiet")
    coordinator, url = lab.tracking()
    client = Client(url)
    experiments(client)
    runs(client)
    large_batches(client)
    strange_requests(client)
    bodies_of_gets(client)
    sweeps_are_runs(lab, client, coordinator)
    equal(coordinator.end(), 0)
    tokens(lab)


main()

# SPDX-License-Identifier: Apache-2.0
"""Logged models of MLflow 3: what is measured of them, searching, and registering."""

from lab import equal, main
from mlflow_http import Client


def point(key, value, stamp, model, dataset="", **more):
    return {"key": key, "value": value, "timestamp": stamp, "model_id": model,
            "dataset_name": dataset, **more}


def make(client, names="abc", **more):
    """One model for each name, with the param k and tag t: its name."""
    made = [client.post("logged-models", experiment_id="0", name=name, **more,
                        params=[{"key": "k", "value": name}], tags=[{"key": "t", "value": name}])
            for name in names]
    return [model["model"]["info"]["model_id"] for model in made]


def search(client, **request):
    found = client.post("logged-models/search", experiment_ids=["0"], **request)
    return "".join(model["info"]["name"] for model in found.get("models", [])), found


def measured(lab):
    """Points that name a model belong to it and to their run."""
    _, url = lab.tracking()
    client = Client(url)
    run = client.new_run()
    a, b, _ = make(client, source_run_id="")
    client.post("runs/log-metric", run_id=run, step=7, dataset_digest="d1",
                **point("f1", 0.5, 1000, a, "iris"))
    client.post("runs/log-batch", run_id=run, metrics=[
        point("f1", 0.75, 2000, a, "iris"), point("f1", "NaN", 2000, b), point("loss", 1, 1, "")])
    model = client.get(f"logged-models/{a}")["model"]
    assert "source_run_id" not in model["info"], model
    equal(model["data"]["metrics"], [
        {"key": "f1", "value": 0.5, "timestamp": 1000, "step": 7, "model_id": a,
         "dataset_name": "iris", "dataset_digest": "d1", "run_id": run},
        {"key": "f1", "value": 0.75, "timestamp": 2000, "step": 0, "model_id": a,
         "dataset_name": "iris", "run_id": run}])
    metrics = client.get("runs/get", run_id=run)["run"]["data"]["metrics"]
    equal({m["key"]: m["value"] for m in metrics}, {"f1": 0.5, "loss": 1})
    # One that is not there: nothing of the batch is stored.
    client.refused("POST", "runs/log-batch", "RESOURCE_DOES_NOT_EXIST", run_id=run,
                   metrics=[point("new", 1, 1, a), point("new", 1, 1, "m-" + "0" * 32)])
    equal(client.get("metrics/get-history", run_id=run, metric_key="new"), {})
    equal(len(client.get(f"logged-models/{a}")["model"]["data"]["metrics"]), 2)


def found(lab):
    _, url = lab.tracking()
    client = Client(url)
    run = client.new_run()
    a, b, c, _ = make(client, "abcd", source_run_id=run)
    client.post("runs/log-batch", run_id=run, metrics=[
        point("f1", 0.9, 1, a, "iris"), point("f1", 0.2, 2, a, "wine"), point("f1", 0.5, 1, b, "iris"),
        point("f1", "NaN", 1, c)])
    client.ask("PATCH", f"logged-models/{b}", status="LOGGED_MODEL_READY")
    for expected, filter in (
            ("dcba", ""), ("c", "name = 'c'"), ("db", "name IN ('b', 'd')"), ("b", "status = 'READY'"),
            ("a", "params.k = 'a'"), ("dcb", "tags.t != 'a'"), ("ba", "metrics.f1 > 0.4"),
            ("a", "metrics.f1 > 0.4 AND params.k LIKE 'a%'"), ("dcba", f"source_run_id = '{run}'"),
            ("", "creation_timestamp < 5"), ("d", f"model_id NOT IN ('{a}', '{b}', '{c}')")):
        equal(search(client, filter=filter)[0], expected, filter)
    iris = [{"dataset_name": "iris"}]
    equal(search(client, datasets=iris)[0], "ba")
    equal(search(client, datasets=iris, filter="metrics.f1 < 0.4")[0], "")
    best = {"field_name": "metrics.f1", "ascending": False}  # of each model the newest point
    equal(search(client, order_by=[best])[0], "bacd")
    equal(search(client, order_by=[{**best, "dataset_name": "iris"}])[0], "abdc")
    equal(search(client, order_by=[{"field_name": "name"}])[0], "abcd")
    names, token = "", None
    for _ in range(4):
        page, answer = search(client, order_by=[best], max_results=1, page_token=token)
        make(client, "x")  # moves nothing
        names, token = names + page, answer.get("next_page_token")
    equal(names, "bacx")
    for wrong in ({"filter": "nothing = 'a'"}, {"order_by": [{"field_name": "params.k"}]},
                  {"datasets": [{"dataset_digest": "d"}]}, {"max_results": 0},
                  {"page_token": token, "filter": "name = 'a'"}):
        client.refused("POST", "logged-models/search", "INVALID_PARAMETER_VALUE",
                       experiment_ids=["0"], **wrong)


def registered(lab):
    """A version knows the model it was made of, and the model its versions."""
    _, url = lab.tracking()
    client = Client(url)
    run = client.new_run()
    (model,) = make(client, "a", source_run_id=run)
    client.post("registered-models/create", name="net")
    client.refused("POST", "registered-models/set-tag", "INVALID_PARAMETER_VALUE", name="net",
                   key="k", value="x" * 100_001)
    for source in (f"models:/{model}", f"mlflow-artifacts:/0/models/{model}/artifacts"):
        version = client.post("model-versions/create", name="net", source=source,
                              model_id=model)["model_version"]
        equal((version["source"], version["run_id"]), (source, run))
        place = client.get("model-versions/get-download-uri", name="net", version=version["version"])
        equal(place["artifact_uri"], f"mlflow-artifacts:/0/models/{model}/artifacts")
    tags = client.get(f"logged-models/{model}")["model"]["info"]["tags"]
    equal({t["key"]: t["value"] for t in tags}["mlflow.modelVersions"],
          '[{"name": "net", "version": 1}, {"name": "net", "version": 2}]')
    client.post("runs/log-inputs", run_id=run, models=[{"model_id": model}])
    client.post("runs/outputs", run_id=run, models=[{"model_id": model, "step": 3}])
    got = client.get("runs/get", run_id=run)["run"]
    equal(got["inputs"]["model_inputs"], [{"model_id": model}])
    equal(got["outputs"]["model_outputs"], [{"model_id": model, "step": 3}])
    client.refused("DELETE", f"logged-models/{model}/tags/none", "RESOURCE_DOES_NOT_EXIST")


def local_sources(lab):
    """Files of this machine can be a version only where the run itself keeps its own."""
    _, url = lab.tracking()
    client = Client(url)
    client.post("registered-models/create", name="net")
    made = client.post("experiments/create", name="here", artifact_location="files")
    place = client.get("experiments/get", **made)["experiment"]["artifact_location"]
    assert place.startswith("/") and place.endswith("/files"), place
    run = client.post("runs/create", **made)["run"]["info"]
    equal(run["artifact_uri"], f"{place}/{run['run_id']}/artifacts")
    for scheme in ("", "file://"):
        client.post("model-versions/create", name="net", run_id=run["run_id"],
                    source=f"{scheme}{run['artifact_uri']}/model")
    for source in ("/etc", f"{place}/{'0' * 32}/artifacts/m", f"{run['artifact_uri']}x",
                   f"{run['artifact_uri']}/../x", f"{run['artifact_uri']}/%252e%252e/x"):
        client.refused("POST", "model-versions/create", "INVALID_PARAMETER_VALUE", name="net",
                       run_id=run["run_id"], source=source)
    client.refused("POST", "model-versions/create", "INVALID_PARAMETER_VALUE", name="net",
                   source=run["artifact_uri"])


main(measured, found, registered, local_sources)

# SPDX-License-Identifier: Apache-2.0
"""The SQL views of the model registry and of datasets agree with the REST API."""

import json
import sqlite3

from lab import equal, main
from mlflow_http import Client


def rows(lab, query):
    with sqlite3.connect(f"file:{lab.home}/store.db?mode=ro", uri=True) as store:
        return set(store.execute(query))


def fill_registry(client, run):
    for name in ("digits", "it's empty", "gone"):
        client.post("registered-models/create", name=name, description=f"about {name}",
                    tags=[{"key": "team", "value": name}])
    for name, run_id in (("digits", run), ("digits", ""), ("digits", run), ("gone", run)):
        client.post("model-versions/create", name=name, source="s3://bucket/model", run_id=run_id,
                    tags=[{"key": "checked", "value": "yes"}])
    for alias, version in (("live", "1"), ("champion", "1"), ("next", "3")):
        client.post("registered-models/alias", name="digits", alias=alias, version=version)
    client.post("model-versions/transition-stage", name="digits", version="1", stage="Production")
    client.ask("DELETE", "model-versions/delete", name="digits", version="3")
    client.ask("DELETE", "registered-models/delete", name="gone")


def check_registry(lab, client):
    models = client.get("registered-models/search")["registered_models"]
    versions = client.get("model-versions/search")["model_versions"]
    equal(rows(lab, "SELECT name, description, created_ms, updated_ms FROM v_models"),
          {(m["name"], m["description"], m["creation_timestamp"], m["last_updated_timestamp"])
           for m in models})
    equal(rows(lab, "SELECT name, versions, latest_version FROM v_models"),
          {("digits", 2, 2), ("it's empty", 0, None)})
    equal(rows(lab, "SELECT name, version, stage, aliases, source, run_id, created_ms, updated_ms"
                    " FROM v_model_versions"),
          {(v["name"], int(v["version"]), v["current_stage"],
            ",".join(v.get("aliases", [])) or None, v["source"], v["run_id"] or None,
            v["creation_timestamp"], v["last_updated_timestamp"]) for v in versions})
    equal(rows(lab, "SELECT name, alias, version FROM v_model_aliases"),
          {("digits", "champion", 1), ("digits", "live", 1)})
    equal(rows(lab, "SELECT name, version, key, value FROM v_model_tags"),
          {(item["name"], int(item.get("version", 0)) or None, tag["key"], tag["value"])
           for item in models + versions for tag in item["tags"]})


def check_datasets(lab, client, runs):
    for run, name, context in ((0, "train", "training"), (0, "test", "eval"), (1, "train", "eval")):
        dataset = {"name": name, "digest": "d1", "source_type": "local", "source": f"{name}.csv",
                   "schema": "{}"}
        client.post("runs/log-inputs", run_id=runs[run], datasets=[
            {"dataset": dataset, "tags": [{"key": "mlflow.data.context", "value": context}]}])
    inputs = [(run, item["dataset"], item["tags"]) for run in runs for item in
              client.get("runs/get", run_id=run)["run"]["inputs"]["dataset_inputs"]]
    equal(rows(lab, "SELECT experiment, name, digest, source_type, source, schema FROM v_datasets"),
          {("Default", d["name"], d["digest"], d["source_type"], d["source"], d["schema"])
           for _, d, _ in inputs})
    joined = rows(lab, "SELECT r.run_id, r.name, d.source, r.context, r.tags"
                       " FROM v_run_datasets r JOIN v_datasets d USING (dataset)")
    equal(sorted((*row[:4], json.loads(row[4])) for row in joined),
          sorted((run, d["name"], d["source"], tags[0]["value"], tags) for run, d, tags in inputs))
    equal(len(joined), 3)


def views(lab):
    client = Client(lab.tracking()[1])
    runs = [client.new_run(experiment_id="0") for _ in range(2)]
    fill_registry(client, runs[0])
    check_registry(lab, client)
    check_datasets(lab, client, runs)


main(views)

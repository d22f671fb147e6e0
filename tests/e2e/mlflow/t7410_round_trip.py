# SPDX-License-Identifier: Apache-2.0
"""What `winnow export --mlflow` wrote, `winnow import --mlflow` brings into another home as
it was: sweeps, runs of clients, their points and files, the model registry."""

from lab import equal, grid, main
from mlflow_http import Client
from mlflow_store import database


def pairs(entries):
    return {entry["key"]: entry["value"] for entry in entries or ()}


def run_of(client, run):
    """All that is known of a run, whatever the order."""
    info, data = run["info"], run["data"]
    latest = {metric["key"]: metric for metric in data.get("metrics", ())}
    histories = {key: client.get("metrics/get-history", run_id=info["run_id"],
                                 metric_key=key)["metrics"] for key in latest}
    files = client.get("artifacts/list", run_id=info["run_id"], path="model").get("files", [])
    return {"info": {name: info.get(name) for name in
                     ("run_name", "status", "start_time", "end_time", "lifecycle_stage",
                      "user_id", "experiment_id")},
            "params": pairs(data.get("params")), "tags": pairs(data.get("tags")),
            "latest": latest, "histories": histories, "files": files,
            "inputs": run.get("inputs"), "outputs": run.get("outputs")}


def everything(lab):
    """Of the home at hand, as MLflow's clients see it."""
    coordinator, url = lab.tracking()
    client = Client(url)
    found = {}
    experiments = client.post("experiments/search", max_results=100, view_type="ALL")
    for experiment in experiments["experiments"]:
        runs = client.post("runs/search", experiment_ids=[experiment["experiment_id"]],
                           run_view_type="ALL").get("runs", ())
        found[experiment["name"]] = {run["info"]["run_id"]: run_of(client, run) for run in runs}
    for model in client.get("registered-models/search")["registered_models"]:
        versions = client.get("model-versions/search", filter=f"name = '{model['name']}'")
        found["model " + model["name"]] = (
            model["description"], pairs(model.get("tags")), model.get("aliases"),
            {version["version"]: (version["current_stage"], version["source"],
                                  version["description"], pairs(version.get("tags")),
                                  version["creation_timestamp"])
             for version in versions["model_versions"]})
    equal(coordinator.end(), 0)
    return found


def round_trip(lab):
    lab.winnow("run", lab.write("sweep.yaml", grid("grid", 2, 2)), "--quiet")
    lab.winnow("import", "--mlflow", database(lab.path("mlflow"), 3))
    before = everything(lab)
    equal(sorted(len(runs) for name, runs in before.items() if not name.startswith("model ")),
          [0, 3, 6])
    lab.winnow("export", "--mlflow", lab.path("out"))
    lab.spoiled = True  # the new home has the sweep's runs, not the sweep
    lab.home = lab.env["WINNOW_HOME"] = lab.path("other home")
    lab.winnow("import", "--mlflow", lab.path("out"))
    after = everything(lab)
    equal(sorted(after), sorted(before))
    for name, held in before.items():
        for part in held if isinstance(held, dict) else ():
            equal(after[name].get(part), held[part], f"{name}: {part}")
        equal(after[name], held, name)


main(round_trip)

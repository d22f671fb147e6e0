# SPDX-License-Identifier: Apache-2.0
"""A trial's program that logs as MLflow's client does, in the experiment that its variables
name: two folds with a run below each, a dataset, a model and a file. It fails if x is 3."""

import json
import os
import sys

from mlflow_http import Client


def log_child(client, experiment, parent, name, score):
    run = client.new_run(experiment_id=experiment, run_name=name, start_time=1,
                         tags=[{"key": "mlflow.parentRunId", "value": parent}])
    client.post("runs/log-batch", run_id=run, params=[{"key": "part", "value": name}],
                metrics=[{"key": "score", "value": score, "timestamp": 1, "step": 0}])
    return run


def main():
    client = Client(os.environ["MLFLOW_TRACKING_URI"], os.environ["MLFLOW_TRACKING_TOKEN"])
    run, x = os.environ["MLFLOW_RUN_ID"], int(os.environ["WINNOW_PARAM_X"])
    experiment = os.environ.get("LOG_TO", os.environ["MLFLOW_EXPERIMENT_ID"])
    info = client.get("runs/get", run_id=run)["run"]["info"]
    for i in range(2):
        fold = log_child(client, experiment, run, f"fold{i}", 10 * x + i)
        log_child(client, experiment, fold, "inner", -1)
    client.post("runs/log-inputs", run_id=run, datasets=[
        {"dataset": {"name": "digits", "digest": "1", "source_type": "file", "source": "d"}}])
    client.post("logged-models", experiment_id=experiment, name="m", source_run_id=run)
    with open(os.path.join(os.environ["WINNOW_ARTIFACTS"], "MLmodel"), "w") as f:
        f.write("flavors: {command: {run: cat}}\n")
    seen = {"variables": {k: v for k, v in os.environ.items() if k.startswith("MLFLOW_EXP")},
            "experiment_id": info["experiment_id"], "artifact_uri": info["artifact_uri"],
            "fold_uri": client.get("runs/get", run_id=fold)["run"]["info"]["artifact_uri"]}
    client.post("runs/set-tag", run_id=run, key="seen", value=json.dumps(seen))
    print(f"loss={x}")
    sys.exit(x == 3)


def sweep(name, values="[1]", more=""):
    """A sweep file that runs this program."""
    return f"""sweep: 1
name: {name}
command: [{sys.executable}, -S, {json.dumps(os.path.abspath(__file__))}]
project: {{package: false}}
objective: {{metric: loss}}
space: {{x: {{choice: {values}}}}}
search: {{sampler: grid}}
{more}"""


if __name__ == "__main__":
    main()

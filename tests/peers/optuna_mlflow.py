# SPDX-License-Identifier: Apache-2.0
"""A script with the real Optuna and MLflow logs the same runs with and without `winnow optuna`."""
import json
import sys

from lab import equal

SCRIPT = """\
import json, os, sys, time
os.environ["MLFLOW_DISABLE_TELEMETRY"] = "true"
import mlflow, optuna
experiment = mlflow.create_experiment(sys.argv[1])
mlflow.set_experiment(sys.argv[1])
with mlflow.start_run(run_name="baseline"):
    mlflow.log_metric("loss", 9)
    mlflow.create_external_model(name="baseline")
def objective(trial):
    x = trial.suggest_int("x", 1, 2)
    with mlflow.start_run(run_name=f"x={x}", nested=True):
        mlflow.log_param("x", x)
        mlflow.log_metric("loss", x * x)
    mlflow.log_metric("tried", x)
    return x * x
with mlflow.start_run(run_name="project"), mlflow.start_run(run_name="search", nested=True):
    mlflow.log_param("started", time.time())
    mlflow.log_metric("rows", 100, synchronous=False).wait()
    study = optuna.create_study(sampler=optuna.samplers.GridSampler({"x": [1, 2]}))
    study.optimize(objective, n_trials=2)
    assert mlflow.get_run(mlflow.active_run().info.run_id).info.status == "RUNNING"
    mlflow.log_metric("best", study.best_value)
client = mlflow.MlflowClient()
assert len(client.search_logged_models([experiment])) == 1
runs = {run.info.run_id: run for run in client.search_runs([experiment])}
def path(run):
    parent = run.data.tags.get("mlflow.parentRunId")
    return (path(runs[parent]) + "/" if parent else "") + run.info.run_name
print(json.dumps(sorted(
    [path(run), run.info.status, sorted(run.data.params),
     sorted([key, one.value] for key in run.data.metrics
            for one in client.get_metric_history(id, key))] for id, run in runs.items())))
"""


def check(lab):
    """The script sets no tracking URI, and winnow's own server is on."""
    lab.write("tune.py", SCRIPT)
    direct = lab.winnow("with-python", sys.executable, "tune.py", "direct")
    swept = lab.winnow("optuna", "--http", "127.0.0.1:0", "--slots", "2", sys.executable,
                       "tune.py", "swept")
    expected, found = (json.loads(one.out.splitlines()[-1]) for one in (direct, swept))
    equal([run[0] for run in expected],
          ["baseline", "project", "project/search", "project/search/x=1", "project/search/x=2"])
    equal(found, expected)
    return f"the same {len(found)} runs"

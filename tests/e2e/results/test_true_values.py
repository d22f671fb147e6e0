# SPDX-License-Identifier: Apache-2.0
"""Results in SQL and in the terminal, of running trials, and of reports that arrive late."""

import sqlite3
from contextlib import closing

from lab import equal, main, wait_for
from mlflow_http import Client

# The best step is the second, where test is 100 * x + seed.
SEEDS = """sweep: 1
name: s
command: [sh, -c, 'echo step=1 val=1 test=7; echo step=2 val={x}{seed} test={x}0{seed};
  echo step=3 val=2 test=8']
objective: {metric: val, goal: max, read: best}
space: {x: [1, 2, 3]}
search: {sampler: grid}
repeats: {seeds: [1, 2, 6]}
"""


def query(lab, sql):
    with closing(sqlite3.connect(f"file:{lab.home}/store.db?mode=ro", uri=True)) as db:
        return db.execute(sql).fetchall()


def test_sql(lab):
    lab.winnow("run", lab.write("s.yaml", SEEDS), "--http", "none")
    lab.winnow("exclude", "s/1")
    means = [("1", 103, 3), ("3", 303, 3)]
    equal(query(lab, "SELECT p.value, avg(r.value), count(*) FROM v_run_results r JOIN v_params p"
                     " ON p.run = r.run AND p.key = 'x' WHERE r.key = 'test' GROUP BY 1"), means)
    equal([(str(row["params"]["x"]), row["metrics"]["test"]["mean"], row["metrics"]["test"]["runs"])
           for row in lab.json("table", "s") if "test" in row["metrics"]], means)
    equal(query(lab, "SELECT DISTINCT value FROM v_params WHERE key = 'x' AND trial = 2"), [("3",)])
    for view in "v_attempts", "v_metrics", "v_latest":
        equal(query(lab, f"SELECT trial, count(DISTINCT run) FROM {view} GROUP BY 1"),
              [(0, 3), (1, 3), (2, 3)], view)
    equal(query(lab, "SELECT max(trial) FROM v_events"), [(2,)])
    equal(query(lab, "SELECT DISTINCT key, step, value FROM v_latest WHERE key IN ('val', 'test')"
                     " ORDER BY 1"), [("test", 3, 8), ("val", 3, 2)])
    equal([line.split() for line in lab.winnow("best", "s").out.splitlines()[:5]],
          [["val", "33"], ["spread", "2.64575"], ["runs", "3"], ["params.x", "3"],
           ["metrics.test", "303"]])


ASYNCHRONOUS = """import json, os, sys, time, urllib.request
start = int(time.time() * 1000)
for epoch in 1, 5, 2, 4, 3:
    step = epoch * int(sys.argv[1])
    metrics = [{"key": key, "value": value, "step": step, "timestamp": start + epoch}
               for key, value in (("loss", 6 - epoch), ("epoch", epoch))]
    urllib.request.urlopen(urllib.request.Request(
        os.environ["MLFLOW_TRACKING_URI"] + "/api/2.0/mlflow/runs/log-batch",
        json.dumps({"run_id": os.environ["MLFLOW_RUN_ID"], "metrics": metrics}).encode(),
        {"Content-Type": "application/json",
         "Authorization": "Bearer " + os.environ["MLFLOW_TRACKING_TOKEN"]}))
"""


def test_reports_that_overtake_each_other(lab):
    lab.write("project/train.py", ASYNCHRONOUS)
    for read, loss, epoch in ("last", 1, 5), ("mean2", 1.5, 4.5):
        for checkpoint in "none", "auto":
            name = f"{read}-{checkpoint}"
            lab.winnow("run", "--http", "none", lab.write("project/s.yaml", f"""sweep: 1
name: {name}
command: python3 train.py {{has_steps}}
objective: {{metric: loss, read: {read}}}
space: {{has_steps: {{choice: [0, 1]}}}}
search: {{sampler: grid}}
run: {{checkpoint: {checkpoint}}}
"""))
            equal([(row["value"], row["metrics"]["epoch"])
                   for row in lab.json("trials", name, "--all-metrics")], [(loss, epoch)] * 2, name)


def test_running_trials_come_first(lab):
    lab.start("run", "--http", "none", "--slots", "1", lab.write("s.yaml", """sweep: 1
name: s
command: [sh, -c, 'echo step=6 val=9; echo step=7 val=0.{x}; [ {x} = 1 ] || sleep 600']
objective: {metric: val, goal: max, read: best}
space: {x: {choice: [1, 2]}}
search: {sampler: grid}
"""))
    wait_for("its value", lambda: "0.2 at step 7" in lab.winnow("trials", status=None).out)
    equal([line.split()[:2] for line in lab.winnow("trials").out.splitlines()[-2:]],
          [["1", "running"], ["0", "finished"]])
    equal([(row["number"], row.get("value"), row.get("latest")) for row in lab.json("trials")],
          [(0, 9, None), (1, None, {"value": 0.2, "step": 7})])
    header = lab.winnow("trials", "-o", "csv").out.splitlines()[0]
    assert header.endswith(",latest.value,latest.step"), header


def log(client, name, params, metrics, parent=None):
    tags = [{"key": "mlflow.parentRunId", "value": parent}] if parent else []
    run = client.new_run(experiment_id="0", run_name=name, tags=tags)
    client.post("runs/log-batch", run_id=run,
                params=[{"key": key, "value": str(value)} for key, value in params.items()],
                metrics=[{"key": key, "value": value, "timestamp": 1}
                         for key, value in metrics.items()])
    client.post("runs/update", run_id=run, status="FINISHED")
    return run


def test_a_change_of_code_is_no_noise(lab):
    client = Client(lab.tracking()[1])
    for name, lr, loss in ("warmup", 1, 3.4), ("swiglu", 1, 2.8), ("low", 2, 3), ("high", 3, 4):
        log(client, name, {"lr": lr}, {"val_loss": loss})
    best = lab.winnow("best", "experiment:0")
    assert "swiglu" in best.out and "equal param" not in best.err and "within" not in best.err, best
    equal(sorted(row["metrics"]["val_loss"]["mean"] for row in lab.json("table", "experiment:0")),
          [2.8, 3, 3.4, 4])


def test_folds_have_the_parameters_of_their_parent(lab):
    client = Client(lab.tracking()[1])
    for depth in 2, 6:
        parent = log(client, f"depth-{depth}", {"depth": depth}, {})
        for fold in 0, 1:
            log(client, f"{depth}-fold{fold}", {"fold": fold}, {"auc": depth + fold}, parent)
    for text, names in (("params.depth = 2 and metrics.auc > 2", ["2-fold1"]),
                        ("params.depth = 2", ["depth-2"])):
        equal([run["name"] for run in lab.json("runs", "--filter", text)], names)


if __name__ == "__main__":
    main(test_sql, test_reports_that_overtake_each_other, test_running_trials_come_first,
         test_a_change_of_code_is_no_noise, test_folds_have_the_parameters_of_their_parent)

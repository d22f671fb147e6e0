# SPDX-License-Identifier: Apache-2.0
"""Reads an export with the guide's lines for pandas, DuckDB and Spark, and logs from R."""
import math
import os
import re
import subprocess

from lab import equal, repo
from mlflow_http import Client

NOTE = 'first, "quoted" \\ line\nsecond line'
LOSSES = ["0.5", "NaN", "Infinity", "-Infinity"]
R_PROGRAM = """library(mlflow)
rate <- as.numeric(commandArgs(TRUE)[1])
with(mlflow_start_run(), {
  mlflow_log_param("rate", rate)
  mlflow_log_metric("rmse", rate, step = 100000)
  mlflow_log_batch(metrics = data.frame(key = "mae", value = 2, step = 1e5, timestamp = 1e12))
  if (rate == 0) stop("crashed")
  mlflow_set_tag("language", "R")
})
"""


def check_exports(lab):
    import duckdb
    import pandas
    from pyspark.sql import SparkSession

    client = Client(lab.tracking()[1])
    for i, loss in enumerate(LOSSES):
        client.post("runs/log-batch", run_id=client.new_run(experiment_id="0", start_time=9 - i),
                    tags=[{"key": "note", "value": NOTE}],
                    metrics=[{"key": "loss", "value": loss, "timestamp": 1, "step": 0}])
    path = lab.write("runs.csv", lab.winnow("export", "--experiment", "Default").out)
    with open(repo("docs/guides/importing-results.md")) as guide:
        lines = re.search(r"```python\n(frame = pandas.*?)```", guide.read(), re.S)[1]
    os.environ["SPARK_LOCAL_IP"] = "127.0.0.1"
    with SparkSession.builder.master("local[1]").config("spark.ui.enabled", False) \
            .getOrCreate() as spark:
        names = {"pandas": pandas, "duckdb": duckdb, "spark": spark}
        exec(lines.replace("runs.csv", path), names)
        for rows in (names["frame"].to_dict("records"), names["table"].df().to_dict("records"),
                     names["runs"].collect()):
            equal([row["tags.note"] for row in rows], [NOTE] * len(LOSSES))
            equal([repr(row["metrics.loss"]) for row in rows], [repr(float(x)) for x in LOSSES])
    return "pandas, DuckDB and Spark read notes, NaN and infinities"


def check_r(lab):
    program = lab.write("train.R", R_PROGRAM)
    lab.winnow("run", lab.write("r.yaml", """sweep: 1
name: r
command: [Rscript, train.R, "{rate}"]
space: {rate: {float: [0, 1]}}
objective: {metric: rmse}
budget: {trials: 2}
enqueue: [{rate: 0}]
"""), "--http", "none")
    crashed, *others = lab.json("trials", "r")
    equal(crashed["state"], "failed")
    for trial in others:
        equal((trial["state"], trial["step"]), ("finished", 100000))
        assert math.isclose(trial["value"], trial["params"]["rate"], abs_tol=1e-4), trial
    subprocess.run(["Rscript", program, "0.25"], check=True,
                   env={**lab.env, "MLFLOW_TRACKING_URI": lab.tracking()[1]})
    equal(len(lab.json("runs", "--filter", "tags.language = 'R' and metrics.mae = 2")), 3)
    return "logs inside and outside trials"

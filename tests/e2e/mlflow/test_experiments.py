# SPDX-License-Identifier: Apache-2.0
"""`experiment` in a sweep file: everything of the sweep is in that experiment, and stays
there through restarts, renames and deletions."""

import json
import os
import sqlite3
import subprocess

from lab import WINNOW, equal, grid, main, wait_for
from mlflow_http import Client
from nested_trial import sweep

LOCAL = ("-q", "--http", "none")


def sql(lab, statement):
    db = sqlite3.connect(f"file:{lab.home}/store.db?mode=ro", uri=True)
    try:
        return db.execute(statement).fetchall()
    finally:
        db.close()


def experiments_used(lab):
    return {table: [row[0] for row in sql(lab, f"SELECT DISTINCT experiment FROM {table}")]
            for table in ("runs", "latest", "logged_models", "datasets")}


def seen_by(lab, trial):
    return json.loads(lab.json("show", trial)["tags"]["seen"])


def everything_is_in_it(lab):
    name = "Müller's \"digits\": a/b"
    key = f"experiment: {json.dumps(name)}\nrepeats: 2\n"
    inherited = {"MLFLOW_EXPERIMENT_NAME": "other", "MLFLOW_EXPERIMENT_ID": "9"}
    lab.winnow("run", lab.write("s.yaml", sweep("s", more=key)), *LOCAL, env=inherited)
    trial = lab.json("show", "s/0")["run_id"]
    seen = seen_by(lab, "s/0")
    equal(seen["variables"], {"MLFLOW_EXPERIMENT_ID": "1"})
    equal((seen["experiment_id"], seen["artifact_uri"]),
          ("1", f"mlflow-artifacts:/1/{trial}/artifacts"))

    # Another process continues the sweep, and reads the experiment from the store.
    lab.winnow("confirm", "s", "--repeats", "2", *LOCAL)
    equal(seen_by(lab, "s/0.3")["variables"], {"MLFLOW_EXPERIMENT_ID": "1"})
    lab.winnow("reproduce", "s/0", *LOCAL)
    equal(experiments_used(lab), dict.fromkeys(experiments_used(lab), [1]))
    equal(sql(lab, "SELECT count(*) FROM logged_models"), [(5,)])
    equal({(s["experiment_id"], s["experiment"]) for s in lab.json("ls")}, {("1", name)})
    lab.winnow("doctor")

    for change in (("--set", "experiment=other"), ("--unset", "experiment")):
        lab.fails("edit", "s", *change, status=1, says="'experiment' cannot be edited")
    lab.winnow("run", lab.write("plain.yaml", sweep("plain")), *LOCAL)
    equal(seen_by(lab, "plain/0")["variables"], {"MLFLOW_EXPERIMENT_ID": "0"})
    table = lab.winnow("ls").out
    assert name in table and "Default" in table, table
    assert lab.winnow("ls", "-o", "csv").out.split("\n")[0].endswith(",experiment_id,experiment")


def default_and_invalid_names(lab):
    path = lab.write("s.yaml", grid("s", 1, 1))
    lab.winnow("run", path, *LOCAL)
    assert "Default" not in lab.winnow("ls").out
    lab.write("s.yaml", grid("s", 1, 1, more="experiment: Default\n"))
    lab.winnow("run", path, *LOCAL)
    equal([s["experiment_id"] for s in lab.json("ls")], ["0"], "the same sweep")
    for name in ('" "', '"a\\nb"', "x" * 501, "[a]"):
        lab.write("s.yaml", grid("s", 1, 1, more=f"experiment: {name}\n"))
        lab.fails("plan", path, says="'experiment'")


def external_server_and_ask_tell(lab):
    script = 'echo "$MLFLOW_EXPERIMENT_NAME,$MLFLOW_EXPERIMENT_ID"; echo value=1'
    path = lab.write("s.yaml", grid("s", 1, 1, script, "experiment: digits\n"))
    lab.winnow("run", path, *LOCAL, env={"MLFLOW_TRACKING_URI": "file:" + lab.path("mlruns"),
                                         "MLFLOW_EXPERIMENT_ID": "9"})
    equal(lab.winnow("logs", "s/0").out.splitlines()[0], "digits,")
    subprocess.run([WINNOW, "ask-tell", path, "--home", lab.home, "--new"], check=True, text=True,
                   input='{"ask":true}\n{"tell":0,"value":1}\n', capture_output=True, env=lab.env)
    equal(sql(lab, "SELECT experiment, count(*) FROM v_runs GROUP BY 1"), [("digits", 4)])


def renamed_and_deleted(lab):
    server, url = lab.tracking()
    client = Client(url)
    location = "file://" + lab.path("elsewhere")
    client.post("experiments/create", name="unrelated")
    ours = client.post("experiments/create", name="digits", artifact_location=location)
    path = lab.write("s.yaml", sweep("s", "[1, 3]", "experiment: digits\n"))
    lab.winnow("submit", path)
    refusal = client.refused("POST", "experiments/delete", "INVALID_PARAMETER_VALUE", **ours)
    assert "sweep 's' has not ended" in refusal, refusal
    client.post("experiments/update", new_name="renamed", **ours)
    lab.agent(server.wait_out(r"ready: (tcp://[0-9.:]+)").group(1), "a")
    lab.winnow("submit", path, "--follow", "-q")
    lab.winnow("reproduce", "s/0", "-q")
    equal([s["experiment"] for s in lab.json("ls")], ["renamed"] * 2)

    # The agent and the store agree on where the artifacts are.
    seen = seen_by(lab, "s/0")
    found = client.post("runs/search", experiment_ids=["2"], filter="metrics.loss = 1")["runs"]
    equal(len(found), 2)
    assert seen["artifact_uri"] in [run["info"]["artifact_uri"] for run in found], (seen, found)
    assert seen["artifact_uri"].startswith("mlflow-artifacts:/2/"), seen
    fold = client.get("runs/get", run_id=seen["fold_uri"].split("/")[-2])["run"]["info"]
    equal(fold["artifact_uri"], seen["fold_uri"])
    assert fold["artifact_uri"].startswith(location), fold

    client.post("experiments/delete", **ours)
    equal(lab.json("runs"), [])
    other = lab.write("t.yaml", grid("t", 1, 1, more="experiment: renamed\n"))
    lab.fails("submit", other, status=1, says="experiment 'renamed' is deleted")
    lab.winnow("retry", "s/1")
    wait_for("the retry", lambda: lab.state("s") == "finished")
    equal(sql(lab, "SELECT DISTINCT lifecycle_stage FROM v_runs"), [("active",)])
    assert "winnow.refused" not in lab.json("show", "s/1")["tags"]

    lab.winnow("backup", lab.path("copy"))
    equal(lab.json("show", "s", "--home", lab.path("copy"))["experiment"], "renamed")
    lab.winnow("export", "s", "--mlflow", lab.path("mlruns"), "-q")
    assert os.path.isdir(lab.path("mlruns", "2", lab.json("show", "s/0")["run_id"]))
    client.post("experiments/delete", **ours)
    wait_for("the purge", lambda: "removed experiment renamed"
             in lab.winnow("gc", "--deleted", "1ms").out)
    equal(lab.json("ls"), [])
    lab.winnow("submit", other, "--follow", "-q")
    equal(lab.json("show", "t")["experiment"], "renamed")


def export_of_one(lab):
    client = Client(lab.tracking()[1])
    for name in "churn", "fraud":
        run = client.new_run(**client.post("experiments/create", name=name))
        client.post("runs/log-parameter", run_id=run, key=name + "_depth", value="3")
    header, _ = lab.winnow("export", "--experiment", "churn").out.splitlines()
    assert "params.churn_depth" in header and "fraud" not in header, header
    refused = lab.winnow("export", "--home", "postgresql://lab:hidden@127.0.0.1/runs", status=2)
    assert "not a URL" in refused.err and "hidden" not in refused.err, refused


main(export_of_one, everything_is_in_it, default_and_invalid_names, external_server_and_ask_tell,
     renamed_and_deleted)

# SPDX-License-Identifier: Apache-2.0
"""Runs below trials and logged parents: `show` and `export` include them on request, and
every command that takes a run accepts SWEEP/N."""

import csv
import glob
import io
import json
import re

from lab import equal, main
from mlflow_http import Client
from nested_trial import sweep

LOCAL = ("-q", "--http", "none")


def below(trial, depth):
    """(name, parent, depth) of the runs that nested_trial.py logs."""
    return [row for fold in ("fold0", "fold1")
            for row in ((fold, trial, depth + 1), ("inner", fold, depth + 2))]


def read_csv(lab, *args, delimiter=","):
    return list(csv.DictReader(io.StringIO(lab.winnow(*args).out), delimiter=delimiter))


def outline(rows):
    return [(row["name"], row.get("parent_name", ""), int(row["depth"])) for row in rows]


def descendants_of_a_sweep(lab):
    lab.winnow("run", lab.write("s.yaml", sweep("s", "[1, 2]", "repeats: 2\n")), *LOCAL)
    expected = [row for t in ("s/0", "s/1")
                for row in [(t, "s", 1), *below(t, 1), (t + ".2", t, 2), *below(t + ".2", 2)]]
    rows = read_csv(lab, "export", "s", "--descendants")
    equal(outline(rows), expected)
    equal((rows[0]["state"], rows[1]["params.part"], rows[1]["parent_id"]),
          ("finished", "fold0", rows[0]["run_id"]))
    equal(float(rows[1]["metrics.score"]), 10)
    lines = lab.winnow("export", "s", "--descendants", "--format", "jsonl").out.splitlines()
    equal(outline(map(json.loads, lines)), expected)
    equal(len(lab.json("runs", "s")), len(expected) + 1)

    equal(outline(read_csv(lab, "export", "s", "--depth", "2")),
          [row for row in expected if row[2] <= 2])
    equal(outline(read_csv(lab, "export", "s", "--descendants", "--filter", "metrics.score > 20")),
          [("fold1", "s/1", 2), ("fold1", "s/1.2", 3)])
    points = read_csv(lab, "export", "s/1.2", "--points", "--depth", "1")
    equal([(p["name"], p["parent_name"], float(p["value"])) for p in points if p["key"] == "score"],
          [("fold0", "s/1.2", 20), ("fold1", "s/1.2", 21)])
    plain = read_csv(lab, "export", "s")
    equal([row["name"] for row in plain], ["s/0", "s/1"])
    assert "depth" not in plain[0] and "metrics.score" not in plain[0], plain[0]

    shown = lab.json("show", "s", "--descendants")
    equal((shown["state"], outline(shown["descendants"])), ("finished", expected))
    equal(outline(read_csv(lab, "show", "s/0.2", "--descendants", "-o", "tsv", delimiter="\t")),
          [("s/0.2", "s/0", 0), *below("s/0.2", 0)])
    table = lab.winnow("show", "s/0", "--descendants").out
    assert "\nfold0 " in table and "\n    inner " in table, table
    equal(lab.json("show", "s/0")["children"], 3)
    lab.fails("export", "--descendants", says="need a sweep or run")
    lab.fails("export", "s", "--depth", "1", "--order-by", "name", says="--order-by")
    lab.fails("rm", "s/0.2", says="cannot be removed alone")


def descendants_of_a_logged_run(lab):
    client = Client(lab.tracking()[1])

    def log(name, parent):
        return client.new_run(run_name=name, tags=[{"key": "mlflow.parentRunId", "value": parent}])

    study = client.new_run(run_name="study")
    client.post("runs/delete", run_id=log("deleted", study))
    # The first page of the table ends inside the chain.
    chain = [study]
    for i in range(205):
        chain.append(log(f"=c{i}", chain[-1]))
    last = log("last-child", study)
    for run, loss in ((chain[1], 2), (last, 1)):
        client.post("runs/log-metric", run_id=run, key="loss", value=loss, timestamp=1)
        client.post("runs/log-parameter", run_id=run, key="depth", value=str(loss))
        client.post("runs/update", run_id=run, status="FINISHED")
    shown = lab.json("show", "study")
    equal((shown["children"], shown["best"], shown["best_child"]),
          (2, 1, {"run_id": last, "name": "last-child", "metric": "loss", "goal": "min",
                  "guessed": True}))
    assert re.search(r"study .* 1  loss", lab.winnow("runs", "--tree").out)
    client.post("runs/set-tag", run_id=study, key="winnow.objective.metric", value="gone")
    equal(lab.json("show", "study")["children"], 2)
    lab.fails("runs", "--tree", study, "-o", "json", status=1, says="too deep")
    client.post("runs/set-tag", run_id=study, key="mlflow.parentRunId", value=chain[3])
    rows = read_csv(lab, "export", study, "--descendants")
    equal([row["run_id"] for row in rows], [*chain, last])
    equal([row["parent_name"] for row in rows[1:3]], ["study", "'=c0"])
    table = lab.winnow("show", study, "--descendants").out
    equal([table.count(f"  {run[:8]}  ") for run in [*chain[1:], last]], [1] * 206)
    alone = lab.winnow("export", study)
    equal(len(alone.out.splitlines()), 2)
    assert "--descendants includes them" in alone.err, alone


def trials_by_number(lab):
    lab.winnow("run", lab.write("s.yaml", sweep("s", "[1, 2, 3]")), *LOCAL)
    run = lab.json("show", "s/1")["run_id"]
    for before, after in [(["show"], []), (["runs"], []), (["runs", "--tree"], []),
                          (["runs", "--tree", "-o", "json"], []), (["export"], []),
                          (["export", "--points"], []), (["export", "--descendants"], []),
                          (["metrics"], ["loss"]), (["logs"], []), (["artifacts"], []),
                          (["compare", "s/0"], []), (["explain", "-o", "json"], []),
                          (["runs", "--parent"], []), (["runs", "--descendants", "--parent"], [])]:
        out = lab.winnow(*before, "s/1", *after).out
        assert out, before
        if before[0] != "explain":  # its output depends on the time
            equal(out, lab.winnow(*before, run, *after).out, before)
    # Only a trial that runs long enough to be sampled has system metrics.
    compared = {row["name"]: row["s/1"] for row in lab.json("compare", "s/0", "s/1")
                if not row["name"].startswith("system/")}
    equal((compared["x"], compared["loss"]), (2, 2), "the trials, not their best folds")
    tree = lab.json("runs", "--tree", "last/1")
    equal([(r["name"], [c["name"] for c in r["children"]]) for r in tree],
          [("s/1", ["fold0", "fold1"])])
    lab.winnow("export", "s/1", "--mlflow", lab.path("mlruns"), "-q")
    equal(len(glob.glob(lab.path("mlruns", "0", "*", "metrics"))), 5)
    lab.winnow("models", "add", "m", "s/1")
    equal(lab.json("models", "show", "m/1")["run_id"], run)
    equal(lab.json("retry", "s/2", "--dry-run")["trials"], [2])
    lab.winnow("reproduce", "s/1", *LOCAL)
    lab.fails("rm", "s/1", says="'s/1' is a trial")
    lab.fails("runs", "--tree", "s/9", says="no trial 9")


main(descendants_of_a_sweep, descendants_of_a_logged_run, trials_by_number)

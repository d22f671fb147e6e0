# SPDX-License-Identifier: Apache-2.0
"""`models check` leaves a reference profile, and `models drift` compares scored files with it."""

import json
import random

from lab import equal, main

MLMODEL = """flavors:
  command: {run: sh model.sh, rows: csv}
signature:
  inputs: '[{"type": "double", "name": "x"}, {"type": "string", "name": "city"}]'
"""
MODEL = 'read -r header; while read -r row; do case $row in -*) echo 0;; *) echo 1;; esac; done\n'
QUICK = ("--batch=on", "--http", "none", "--quiet")


def write_rows(lab, name, count, shift=0.0, cities=("Oslo", "Rome")):
    rng = random.Random(38)
    rows = [{"order": i, "x": round(rng.gauss(shift, 1), 3), "city": rng.choice(cities),
             "y": i % 2} for i in range(count)]
    lab.write(name + ".csv", "order,x,city,y\n" + "".join(
        ",".join(map(str, row.values())) + "\n" for row in rows))
    lab.write(name + ".jsonl", "".join(json.dumps(row) + "\n" for row in rows))


def check(lab, version, data, *options, status=0):
    lab.winnow("models", "check", version, "--data", data, "--label", "y", *QUICK, *options,
               status=status)


def score(lab, file, *options):
    lab.winnow("score", "m/1", file, "--watch", "--replicas", "1", *QUICK, *options)


def drift(lab, *args, status):
    report = json.loads(lab.winnow("models", "drift", *args, "-o", "json", status=status).out)
    return report, {column["name"]: column for column in report["columns"]}


def scored_files(lab):
    lab.write("model/MLmodel", MLMODEL)
    lab.write("model/model.sh", MODEL)
    write_rows(lab, "same", 400)
    write_rows(lab, "moved", 400, 1.0, ("Oslo", "Rome") * 10 + ("Bern",))
    write_rows(lab, "tiny", 3)
    for _ in range(2):
        lab.winnow("models", "add", "m", "./model")
    lab.fails("models", "drift", "m", says=["no monitoring windows", "--watch"])
    score(lab, "same.jsonl")
    lab.fails("models", "drift", "m", says=["winnow models check m/1 --data"])

    # A failed check leaves a reference too. The same rows in another format have no gap.
    check(lab, "m/1", "same.csv", "--require", "accuracy > 0.99", status=1)
    same, columns = drift(lab, "m", status=0)
    equal({name: (column["type"], column["gap"]) for name, column in columns.items()},
          {"x": ("number", 0), "city": ("category", 0), "prediction": ("category", 0)})
    equal((same["version"], same["rows"], same["window"]["open"]), (1, 400, False))

    # Being the baseline on drifted data does not change the reference.
    score(lab, "moved.csv")
    check(lab, "m/2", "moved.csv", "--against", "1")
    moved, columns = drift(lab, "m/1", status=1)
    equal([column["verdict"] for column in columns.values()], ["drift", "drift", "no_drift"])
    equal(columns["city"]["unseen"], lab.read("moved.csv").count("Bern") / 400)
    table = lab.winnow("models", "drift", "m/1", "--require", "unseen < 0.01", status=1).out
    assert "a scored file" in table and "fails unseen < 0.01" in table, table
    lab.fails("models", "drift", "m/1", "--require", "accuracy > 0", says=["accuracy"])

    score(lab, "tiny.csv")
    equal(drift(lab, "m/1", status=3)[0]["verdict"], "too_few_rows")
    equal([report["verdict"] for report in lab.json("models", "drift", "m/1", "-n", "9")],
          ["too_few_rows", "drift", "no_drift"])

    # A file that is scored again keeps its window, which is the latest one again.
    again = lab.winnow("score", "m/1", "moved.csv", "--watch", "--replicas", "1", *QUICK).err
    assert "models drift m/1 " + moved["window"]["run_id"][:8] in again, again
    equal(drift(lab, "m/1", status=1)[0]["window"], moved["window"])

    # Only a check that promotes replaces the reference, also for earlier windows.
    check(lab, "m/1", "moved.jsonl")
    drift(lab, "m/1", same["window"]["run_id"], status=0)
    check(lab, "m/1", "moved.jsonl", "--require", "accuracy >= 0", "--alias", "champion")
    drift(lab, "m/1", moved["window"]["run_id"][:8], status=0)
    drift(lab, "m/1", same["window"]["run_id"], status=1)


def unread_columns(lab):
    """An XGBoost file has no signature, but names its features."""
    lab.write("model.json", json.dumps({"version": [1, 7, 0], "learner": {
        "attributes": {}, "feature_names": ["x"], "feature_types": ["float"],
        "gradient_booster": {"name": "gblinear", "model": {"weights": [2.0, 0.0]}},
        "learner_model_param": {"base_score": "0", "num_class": "0", "num_feature": "1"},
        "objective": {"name": "reg:squarederror", "reg_loss_param": {"scale_pos_weight": "1"}}}}))
    write_rows(lab, "rows", 400)
    lab.winnow("models", "add", "m", "./model.json")
    check(lab, "m/1", "rows.csv", "--env", "system")
    score(lab, "rows.csv", "--env", "system")
    report, columns = drift(lab, "m", status=0)
    equal({name: column["type"] for name, column in columns.items()},
          {"x": "number", "prediction": "number"})
    equal(report["warnings"], [])


def unlabelled_rows(lab):
    lab.write("model/MLmodel", "flavors:\n  command: {run: sh model.sh, rows: json}\n")
    lab.write("model/model.sh",
              "while read -r row; do case $row in *-*) exit 1;; *) echo 1;; esac; done\n")
    lab.write("rows.csv", "x,y\n1,0\n-1,1\n2,1\n")
    lab.winnow("models", "add", "m", "./model")
    err = lab.winnow("models", "check", "m/1", "--data", "rows.csv", "--label", "none", *QUICK).err
    assert "lacks 1 of 3 rows" in err and "line 3: " in err and '["x","y"]' in err, err
    score(lab, lab.write("new.csv", "x\n1\n"))
    lab.winnow("models", "tag", "m", "drift.ignore=Y,y,y")
    equal(drift(lab, "m", status=3)[0]["warnings"],
          ["'Y' in the model's tag drift.ignore matches no column of this version"])


main(scored_files, unread_columns, unlabelled_rows)

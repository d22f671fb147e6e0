# SPDX-License-Identifier: Apache-2.0
"""References without labels, columns of times, and rows that lack the reference's columns."""

import json

from lab import equal, main

MLMODEL = "flavors:\n  command: {run: sh model.sh, rows: json}\n"
MODEL = "while read -r row; do echo '{\"label\": \"a\", \"scores\": [1, 2]}'; done\n"
QUICK = ("--batch=on", "--http", "none", "--quiet")


def drift(lab, rows, status, *options):
    if rows:
        lab.write("rows.jsonl", "".join(json.dumps(row) + "\n" for row in rows))
        lab.winnow("score", "m/1", "rows.jsonl", "--watch", "--replicas", "1", *QUICK, *options)
    report = json.loads(lab.winnow("models", "drift", "m", "-o", "json", status=status).out)
    return report, {column["name"]: column for column in report["columns"]}


def unlabelled_rows(lab):
    lab.write("model/MLmodel", MLMODEL)
    lab.write("model/model.sh", MODEL)
    lab.write("rows.csv", "x,at\n?,2024-01-01\n" + "".join(
        f"{i % 3}.0,2024-01-{i % 28 + 1:02}\n" for i in range(400)))
    lab.winnow("models", "add", "m", "./model")
    check = ("models", "check", "m/1", "--data", "rows.csv", "--label", "none", *QUICK)
    lab.fails(*check, "--require", "rows > 0", says=["need labels"])
    equal(json.loads(lab.winnow(*check, "-o", "json").out)["metrics"],
          {"rows": 401, "rejected": 0})

    report, columns = drift(
        lab, [{"x": i % 3, "at": "2025-01-01T12:00:00Z"} for i in range(400)], status=1)
    equal((columns["x"]["verdict"], columns["at"]["gap"]), ("no_drift", 1))
    assert "drift.ignore" in report["warnings"][0], report["warnings"]

    lab.winnow("models", "tag", "m", "drift.ignore=at, prediction.scores")
    report, columns = drift(lab, None, status=0)
    equal((sorted(columns), report["warnings"]), (["prediction.label", "x"], []))

    report, columns = drift(lab, [{"X": 1}] * 400, status=1)
    equal((report["rows"], columns["x"]["missing"]), (400, 1))


def booster_without_names(lab):
    lab.write("model.json", json.dumps({"version": [1, 7, 0], "learner": {
        "attributes": {}, "feature_names": [], "feature_types": [],
        "gradient_booster": {"name": "gblinear", "model": {"weights": [2.0, 0.0]}},
        "learner_model_param": {"base_score": "0", "num_class": "0", "num_feature": "1"},
        "objective": {"name": "reg:squarederror", "reg_loss_param": {"scale_pos_weight": "1"}}}}))
    lab.write("rows.csv", "x\n" + "".join(f"{i}\n" for i in range(400)))
    lab.winnow("models", "add", "m", "./model.json")
    lab.winnow("models", "check", "m/1", "--data", "rows.csv", "--label", "none",
               "--env", "system", *QUICK)
    rows = [{"other": i} for i in range(400)]
    equal(drift(lab, rows, 0, "--env", "system")[1]["x"]["gap"], 0)


main(unlabelled_rows, booster_without_names)

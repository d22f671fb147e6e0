# SPDX-License-Identifier: Apache-2.0
"""`winnow models importance` on command models whose importances are known."""

import json
import math
import random
import re
import statistics

from lab import equal, main

SIGNATURE = json.dumps([{"type": "long", "name": name} for name in "abck"])
MLMODEL = f"""flavors:
  command: {{run: sh model.sh, rows: csv}}
signature:
  inputs: '{SIGNATURE}'
"""
LINEAR = "echo $((3 * a + b + k))"
COMMAND = ("models", "importance", "m/1", "--data", "rows.csv", "--http", "none")


def write_model(lab, line, directory="."):
    lab.write(f"{directory}/MLmodel", MLMODEL)
    lab.write(f"{directory}/model.sh",
              f"read -r header; while IFS=, read -r a b c k; do {line}; done\n")


def write_rows(lab, rows, header="a,b,c,k,y"):
    lab.write("rows.csv", "".join(f"{line}\n" for line in
                                  [header, *(",".join(map(str, row)) for row in rows)]))


def linear_rows(count):
    rng = random.Random(38)
    inputs = [[rng.randint(-20, 20) for _ in "abc"] for _ in range(count)]
    return [[a, b, c, 1, 3 * a + b + 1] for a, b, c in inputs]


def by_name(result):
    return {column["name"]: column for column in result["columns"]}


def trial(lab, *options):
    """Runs only the trial's command, which is quicker."""
    lab.winnow("evaluate", "--to", ".", "--repeats=5", "--batch=on", *options, "rows.csv", "y")
    return json.loads(lab.read("importance.json"))


def expected_rmse(values):
    """Of the differences between independently drawn values."""
    return math.sqrt(2 * statistics.pvariance(values))


def command(lab):
    rows = linear_rows(300)
    write_model(lab, LINEAR, "model")
    write_rows(lab, [[*row, "not read"] for row in rows], "a,b,c,k,y,comment")
    lab.winnow("models", "add", "m", "./model")
    result = lab.json(*COMMAND, "--label", "y", "--metric", "rmse")
    equal([column["name"] for column in result["columns"]], ["a", "b", "c", "k"])
    a, b, c, k = result["columns"]
    for column, values in (a, [3 * row[0] for row in rows]), (b, [row[1] for row in rows]):
        assert math.isclose(column["importance"], expected_rmse(values), rel_tol=0.05), column
        assert 0 < column["standard_error"] < 0.03 * column["importance"], column
    equal((c["importance"], c["standard_error"]), (0, 0))
    equal((k["importance"], k["note"]), (None, "constant in these rows"))
    equal([result[key] for key in ("baseline", "rows", "repeats", "sampled")], [0, 300, 5, False])

    copy = lab.json("models", "show", "m/1")["tags"]["winnow.importance.run"]
    equal(json.loads(lab.winnow("artifacts", copy, "importance.json", "--to", "-").out), result)
    stored = lab.winnow("artifacts", result["run_id"], "importance.json", "--to", "-").out
    equal(json.loads(stored)["columns"], result["columns"])

    out = lab.winnow(*COMMAND, "--label", "y", "--metric", "r2", "--repeats", "2", "--seed", "1",
                     "--max-rows", "50", "--group", "both=a,b").out
    assert re.search(r"\nboth +[12]\.\d+ +0\.\d+\nc +0 +0\nk .*constant", out), out
    assert "decrease of r2 (1 unshuffled) in 2 shuffles" in out, out
    assert "rows: 50 of 300 (a random sample" in out, out

    lab.fails(*COMMAND, "--metric", "rows", says="expected one of accuracy")
    lab.fails(*COMMAND, "--metric", "f1", "--task", "regression", says="one of rmse, mae, r2")
    lab.fails(*COMMAND, "--group", "a,b", says="expected NAME=COLUMN")
    lab.fails(*COMMAND, says="label column")


def seeds_and_groups(lab):
    write_model(lab, "echo $((a - b))")
    write_rows(lab, [[i, i, i % 2, 1, 0] for i in range(30)])
    alone = by_name(trial(lab, "--metric=mae"))
    assert alone["a"]["importance"] > 5, alone
    assert by_name(trial(lab, "--metric=mae", "--seed=1"))["a"] != alone["a"]
    grouped = by_name(trial(lab, "--metric=mae", "--group=pair=a,b*", "--group=a=a"))
    equal((grouped["pair"]["importance"], grouped["pair"]["members"]), (0, ["a", "b"]))
    equal((grouped["a"], sorted(grouped)), (alone["a"], ["a", "c", "k", "pair"]))
    failed = lab.winnow("evaluate", "--repeats=1", "--group=g=a,y", "rows.csv", "y", status=2)
    assert "'y' is not among" in failed.err, failed
    failed = lab.winnow("evaluate", "--repeats=1", "--group=c=a,b", "rows.csv", "y", status=2)
    assert "another group or column has this name" in failed.err, failed


def rejected_rows(lab):
    # Shuffling a or b gives rows that the model rejects, and changes no other prediction.
    write_model(lab, 'if [ "$a" = "$b" ]; then echo "$k"; else echo null; fi')
    rows = [[i % 2, i % 2, i, 1, 1 + i * i] for i in range(20)]
    write_rows(lab, rows + [[0, 0, 0, 1, ""], [0, 1, 0, 1, 1], [0, 0, "", 1, 1]])
    result = trial(lab, "--metric=mae")
    equal((result["rows"], result["file_rows"]), (20, 23))
    a, c = by_name(result)["a"], by_name(result)["c"]
    equal((a["importance"], a["note"]), (0, "without the rejected rows"))
    assert a["rejected"] > 0 == c["rejected"], result
    for text in "missing in 1 of 23", "rejected 2 of 22", "with 'a' shuffled, the model rejects":
        assert any(text in warning for warning in result["warnings"]), (text, result)


def undefined_metric(lab):
    # Only rows of one class remain when `a` is shuffled.
    write_model(lab, 'if [ "$k" = 0 ] || [ "$a" = "$b" ]; then echo 0.25; else echo null; fi')
    write_rows(lab, [[i, i, 0, int(i == 0), int(i == 0)] for i in range(20)])
    a = by_name(trial(lab, "--metric=roc_auc"))["a"]
    equal((a["importance"], a["note"]), (None, "not measurable when shuffled"))
    equal(trial(lab)["metric"], "log_loss")

    write_model(lab, "echo $((a % 2))")
    write_rows(lab, [[i, 0, 0, 0, i % 2] for i in range(40)])
    result = trial(lab)
    equal((result["metric"], result["baseline"]), ("accuracy", 1))
    assert 0.35 < by_name(result)["a"]["importance"] < 0.65, result
    failed = lab.winnow("evaluate", "--repeats=1", "--metric=log_loss", "rows.csv", "y", status=2)
    assert "log_loss cannot be measured: it needs scores" in failed.err, failed


main(command, seeds_and_groups, rejected_rows, undefined_metric)

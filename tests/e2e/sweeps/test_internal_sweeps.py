# SPDX-License-Identifier: Apache-2.0
"""The sweeps of `score` and `models check` are hidden from tables and never become `last`.
A user's sweeps with the same names are not mistaken for them."""

import csv
import io

from lab import equal, grid, main

LOCAL = ("-q", "--http", "none")
MLMODEL = """flavors:
  command: {run: sed -u 1d, rows: csv}
signature:
  inputs: '[{"type": "long", "name": "x", "required": true}]'
"""


def use_a_model(lab):
    lab.write("model/MLmodel", MLMODEL)
    rows = lab.write("rows.csv", "x,y\n1,1\n2,2\n")
    lab.winnow("models", "add", "m", lab.path("model"))
    lab.winnow("score", "m/1", rows, "-o", lab.path("out.csv"), *LOCAL)
    lab.winnow("models", "check", "m/1", "--data", rows, *LOCAL)


def listed(text, ids):
    return [run for run in ids if run[:8] in text]


def hidden_from_tables(lab):
    check = lab.write("check.yaml", grid("check", 1, 1))
    lab.winnow("run", check, *LOCAL)
    lab.winnow("run", lab.write("serve.yaml", grid("serve-mine", 1, 1)), *LOCAL)
    use_a_model(lab)
    sweeps = lab.json("ls")
    equal([(s["name"], s.get("internal")) for s in sweeps],
          [("check", True), ("serve-m", True), ("serve-mine", None), ("check", None)])
    ids = [s["id"] for s in sweeps]
    rows = list(csv.DictReader(io.StringIO(lab.winnow("ls", "-o", "csv").out)))
    equal([row["internal"] for row in rows], ["true", "true", "", ""])
    equal(list(rows[0])[-1], "internal")

    runs = lab.json("runs")
    mine = [run["run_id"] for run in runs if not run.get("internal")]
    equal(len(mine), 4)
    for command in (["ls"], ["runs"], ["runs", "--tree"]):
        result = lab.winnow(*command)
        equal(listed(result.out, ids), ids[2:], command)
        assert "--internal" in result.err, result
        equal(listed(lab.winnow(*command, "--internal").out, ids), ids, command)
    equal(listed(lab.winnow("runs", "-n", "2").out, [run["run_id"] for run in runs]), mine[:2])
    equal(listed(lab.winnow("runs", "serve-m").out, ids), [ids[1]])
    assert "serve-m " not in lab.winnow("top").out
    assert "serve-m " in lab.winnow("top", "serve-m").out
    completed = lab.winnow("complete", "show", "serve").out
    equal([line.split("\t")[0] for line in completed.splitlines()], ["serve-mine"])

    # The store and the engine each resolve names.
    for ref, expected in (("last", ids[2]), ("check", ids[3]), ("serve-m", ids[1])):
        equal(lab.json("show", ref)["id"], expected, ref)
        equal(lab.json("retry", ref, "--dry-run")["id"], expected, ref)
    lab.winnow("run", check, *LOCAL)
    equal(len(lab.json("ls")), 4, "the same file is the same sweep")
    lab.winnow("rm", ids[2], ids[3])
    lab.fails("show", "last", says="no sweep or run 'last'")


main(hidden_from_tables)

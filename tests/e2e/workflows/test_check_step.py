# SPDX-License-Identifier: Apache-2.0
"""The `check` step: its verdicts, repetitions, rollbacks and concurrent callers."""

import hashlib
import json
import os

from lab import equal, main, wait_for
from mlflow_http import Client

# The model calls x big from LIMIT on. Of 20 rows, it gets abs(LIMIT - 10) wrong. It logs each
# start, and waits while a file hold-LIMIT exists.
TRAIN = """mkdir model
cat >model/MLmodel <<END
flavors: {command: {run: sh predict.sh}}
signature: {inputs: '[{"type": "long", "name": "x", "required": true}]'}
END
cat >model/predict.sh <<END
echo $1 >>LAB/started
while [ -e LAB/hold-$1 ]; do sleep 0.05; done
while read -r row; do
    x=\\${row#*:}
    if [ \\${x%?} -ge $1 ]; then echo big; else echo small; fi
done
END
"""
WORKFLOW = """sweep: 1
name: sizes
inputs: {data: rows.csv}
steps:
  split: {command: "cp {data} test.csv", outputs: [test.csv], code: [train.sh]}
  train:
    command: sh train.sh %(limit)d
    code: [train.sh]
    model: {path: model, register: sizes}
  promote:
    check: %(check)s
"""
CHECK = {"model": "train", "data": "split/test.csv", "against": "champion",
         "require": ["accuracy > 0.7", "accuracy > champion"]}
ROWS = "x,size\n" + "".join(f"{x},{'big' if x >= 10 else 'small'}\n" for x in range(20))


def prepare(lab):
    lab.write("project/train.sh", TRAIN.replace("LAB", lab.folder))
    lab.write("project/rows.csv", ROWS)


def write(lab, limit, **keys):
    return lab.write(f"project/{limit}.yaml",
                     WORKFLOW % {"limit": limit, "check": json.dumps({**CHECK, **keys})})


def run(lab, limit, *args, status=0, **keys):
    result = lab.winnow("run", write(lab, limit, **keys), "--http", "none", "-o", "json", *args,
                        status=status)
    return json.loads(result.out)["steps"]["promote"]


def champion(lab):
    return lab.json("models", "show", "sizes").get("aliases", {}).get("champion")


def has_latest_reference(lab, version):
    """Whether the reference profile is that of the version's latest evaluation."""
    tags = lab.json("models", "show", f"sizes/{version}")["tags"]
    kept, latest = (
        json.loads(lab.winnow("artifacts", tags[key], "evaluation.json", "--to", "-").out)
        for key in ("winnow.check.reference", "winnow.check.run"))
    return kept["reference"] == latest["reference"]


def verdicts(lab):
    prepare(lab)
    # Without a champion, absolute requirements still apply.
    equal((run(lab, 17, status=99)["state"], champion(lab)), ("refused", None))
    step = run(lab, 13)
    equal((step["check"]["metrics"]["accuracy"], step["check"]["label"]), (0.85, "size"))
    equal([row.get("waived") for row in step["check"]["required"]], [None, True, None])
    assert "without a comparison" in step["check"]["warnings"][0], step
    step = run(lab, 11)
    equal((step["check"]["against"]["metrics"]["accuracy"], champion(lab)), (0.85, 3))
    equal((run(lab, 12, status=99)["state"], champion(lab)), ("refused", 3))
    equal(lab.lines("started"), ["17", "13", "11", "12"])

    # Repetitions start nothing and leave the registry alone.
    log = lab.json("models", "log")
    equal((run(lab, 12, status=99)["reused"], run(lab, 11)["reused"]), (True, True))
    equal(lab.json("models", "log"), log)
    run(lab, 11, require="accuracy > 0.99", status=99)
    assert "did you mean 'champion'" in run(lab, 12, against="champoin", alias="champion",
                                            require="f1 > champoin", status=1)["reason"]

    # A rollback stands until somebody overrides it.
    lab.winnow("models", "alias", "sizes/2", "champion")
    assert "moved it to version 2" in run(lab, 11, status=99)["reason"]
    equal((champion(lab), len(lab.lines("started"))), (2, 4))
    # Version 4 was refused against 3. This is also the state after a crash before the move.
    equal((run(lab, 12)["state"], champion(lab), len(lab.lines("started"))), ("finished", 4, 4))
    run(lab, 11, "--again", "promote")
    equal(champion(lab), 3)

    # Other data, now as an input: version 4 is right on every row.
    rows = ROWS.replace("10,big\n11,big", "10,small\n11,?") + "25,big\n"
    lab.write("project/rows.csv", rows.replace(",", ";"))
    step = run(lab, 12, data="data", na="?", delimiter=";", classes=["small", "big"],
               column_type={"size": "string"}, require=["f1 == 1", "rejected == 1"])
    equal((step["check"]["metrics"]["rejected"], champion(lab)), (1, 4))
    # Version 1 was refused, and 3 was only the baseline on the other data.
    equal([has_latest_reference(lab, version) for version in (1, 3, 4)], [True] * 3)
    shown = lab.json("models", "show", "sizes/3")
    equal(shown["check"]["metrics"]["rejected"], 0)
    assert shown["tags"]["winnow.check.baseline"] != shown["check"]["run_id"], shown


def rejected_rows(lab):
    """The champion rejects the one row that its successor gets wrong."""
    prepare(lab)
    lab.write("project/train.sh", lab.read("project/train.sh").replace(
        "    if [", "    [ $1,\\$((\\${x%?})) != 13,10 ] || exit 1\n    if ["))
    run(lab, 13, require="rejected == 1")
    for require in ("accuracy == 1", "accuracy == 1 or accuracy < champion"):
        check = run(lab, 11, require=require, status=99)["check"]
        equal((check["metrics"]["accuracy"], check["all_rows"]["accuracy"]), (1, 0.95))
    # On the shared rows, it has 19 of 19 right, and the champion 17.
    run(lab, 11, require="accuracy == 0.95 and accuracy > champion + 0.1")
    equal(champion(lab), 2)
    # A check on a slice keeps the reference of the check that promoted.
    lab.winnow("models", "check", "sizes/2", "--http", "none", "--data",
               lab.write("slice.csv", "x,size\n1,small\n15,big\n"))
    assert not has_latest_reference(lab, 2)
    run(lab, 11, require="accuracy > 0.99", status=99)


def wrong(lab):
    prepare(lab)
    for keys, says in [({"require": "acuracy > 1"}, "did you mean 'accuracy'"),
                       ({"requires": "f1 > 0"}, "did you mean 'require'"),
                       ({"require": "f1 > 0 and rmse < 1"}, "check.require names"),
                       ({"alias": "latest"}, "reserved"),
                       ({"label": ["a"]}, "check.label: expected a string"),
                       ({"require": [], "alias": "best"}, "check.alias needs check.require")]:
        lab.fails("run", write(lab, 10, **keys), "--http", "none", says=says)


def two_callers(lab):
    """The slower caller compared with a version that is no longer the champion."""
    prepare(lab)
    run(lab, 13)
    coordinator, url = lab.tracking()
    endpoint = coordinator.wait_out(r"ready: (tcp://[0-9.:]+)").group(1)
    lab.agent(endpoint, "far", "--slots", "2")
    hold = lab.write("hold-12", "")
    slow = lab.start("submit", write(lab, 12), "--connect", endpoint, "-o", "json")
    wait_for("the evaluation", lambda: "12" in lab.lines("started"))
    step = lab.json("submit", write(lab, 11), "--connect", endpoint)["steps"]["promote"]
    os.remove(hold)
    equal(slow.wait(), 99)
    refused = json.loads(slow.out())["steps"]["promote"]["check"]
    equal((refused["version"], refused["against"]["version"], champion(lab)), (2, 3, 3))

    client = Client(url)
    found = client.get("runs/get", run_id=step["check"]["run_id"])["run"]
    dataset = found["inputs"]["dataset_inputs"][0]["dataset"]
    equal((dataset["name"], dataset["digest"]),
          ("split/test.csv", hashlib.sha256(ROWS.encode()).hexdigest()[:32]))
    # The registry itself refuses a move that is based on an earlier holder.
    client.refused("POST", "registered-models/alias", "INVALID_STATE", name="sizes",
                   alias="champion", version="2", replaces=1)
    equal(champion(lab), 3)


main(verdicts, rejected_rows, wrong, two_callers)

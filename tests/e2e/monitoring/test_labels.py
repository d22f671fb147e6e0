# SPDX-License-Identifier: Apache-2.0
"""`models check --served` measures monitored predictions with labels that arrive later."""

import http.client
import json
import math
import sys

from lab import TIMEOUT_S, equal, main, repo

sys.path.append(repo("tests", "e2e", "teams"))
from team_clients import Team  # noqa: E402

# The prediction is x plus an offset, so the labels decide the errors.
MLMODEL = """flavors: {command: {run: sh predict.sh, rows: csv}}
signature: {inputs: '[{"type": "long", "name": "%s", "required": true}]'}
"""
PREDICT = "read -r header; while read -r x; do echo $((x + %d)); done\n"
MAE = ("--task", "regression")


def add(lab, offset, column="x"):
    lab.write("model/MLmodel", MLMODEL % column)
    lab.write("model/predict.sh", PREDICT % offset)
    lab.winnow("models", "add", "m", lab.path("model"))


def table(lab, name, header, rows):
    return lab.write(name, header + "\n" + "".join(f"{a},{b}\n" for a, b in rows))


def score(lab, ids, *args, version="m/1"):
    rows = table(lab, "rows.csv", "order,x", ((one, 10) for one in ids))
    lab.winnow("score", version, rows, "--watch", "--http", "none", "--batch", "on", "-q", *args)


def serve(lab, ids, *args):
    server = lab.start("serve", "m/1", "--http", "127.0.0.1:0", "--web", "none",
                       "--watch", "36500d", "--id", "order", *args)
    port = int(server.wait_out(r"serving \S+ at http://127.0.0.1:(\d+)").group(1))
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=TIMEOUT_S)
    body = json.dumps({"dataframe_records": [{"order": one, "x": 10} for one in ids]})
    connection.request("POST", "/invocations", body, {"Content-Type": "application/json"})
    equal(connection.getresponse().status, 200)
    server.end()


def served(labels, *args, version="m/1"):
    return ("models", "check", version, "--served", "30d", "--labels", labels, *MAE,
            "--http", "none", *args)


def warns(found, text):
    assert any(text in warning for warning in found["warnings"]), (text, found["warnings"])


def weights(lab):
    """The large window has the error 1 and the small one 101, so the true mean is 2."""
    add(lab, 0)
    add(lab, 1)
    lab.winnow("models", "alias", "m/2", "challenger")
    score(lab, range(11880), "--id", "order")
    score(lab, range(11880, 12000), "--id", "order")
    labels = table(lab, "labels.csv", "order,y",
                   ((i, 11 if i < 11880 else 111) for i in range(12100)))
    found = lab.json(*served(labels))
    large, small = found["served"]["windows"]
    equal((large["rows_labelled"], small["rows_labelled"], small["sampling_rate"]), (10000, 120, 1))
    rows = 10000 / large["sampling_rate"]
    assert math.isclose(found["metrics"]["mae"], (rows + 120 * 101) / (rows + 120)), found
    assert abs(found["metrics"]["mae"] - 2) < 0.02, found
    equal((found["metrics"]["label_coverage"], found.get("warnings")), (1, None))
    equal(found["served"]["labels"]["unknown"], 12100 - 10120)

    early = table(lab, "early.csv", "order,y", [(i, 11) for i in range(300)] + [(11999, 111)])
    sweeps = lab.json("ls", "--internal")
    gate = ("--require", "challenger < mae", "--require", "label_coverage < 0.1")
    found = lab.json(*served(early, "--against", "challenger", *gate))
    assert math.isclose(found["against"]["metrics"]["mae"], found["metrics"]["mae"] - 1), found
    equal([window["label_coverage"] for window in found["served"]["windows"]],
          [(found["measured_rows"] - 1) / 10000, 1 / 120])
    warns(found, "may not be typical")

    # Nothing but its own tag has changed, and no sweep keeps the rows.
    after = lab.json("models", "show", "m/1")
    run = after["tags"].pop("winnow.served.run")
    equal((after["tags"], after.get("check")), ({}, None))
    equal(lab.json("ls", "--internal"), sweeps)
    equal(lab.json("models", "show", "m")["aliases"], {"challenger": 2})
    lab.winnow("artifacts", run, "--to", lab.path("stored"))
    equal(json.loads(lab.read("stored/labels.json"))["passed"], True)
    lab.fails(*served(early, "--require", "mae < 9", "--alias", "best"), says="moves no alias")


def ids_and_labels(lab):
    add(lab, 0)
    add(lab, 0, column="z")
    labels = lab.write("labels.csv", "note,y,order\n,11,1\n,11.0,1\n,12,2.0\n,13,\"3\"\n,,3\n"
                       ",14,4\n,15,4\n,,5\n,16,7\n,17,99\n,18,\n")
    score(lab, ["a", "b"])
    serve(lab, ["c", "d", "e"], "--keep", "profile")
    assert "has an id" in lab.winnow(*served(labels), status=1).err
    score(lab, [1, 2, 3, 4, 5, "007", 1], "--id", "order")
    lab.winnow("score", "m/2", lab.write("z.csv", "z\n1\n"), "--watch", "--http", "none")

    found = lab.json(*served(labels, "--label", "y"))
    equal((found["metrics"]["mae"], found["metrics"]["label_coverage"]), (6 / 3, 3 / 11))
    equal(found["served"]["labels"],
          {"rows": 11, "empty": 3, "unknown": 2, "duplicate": 1, "conflicting": 1})
    for text in ["such as '4', have conflicting", "'007', which is '7'", "about 5 of 11",
                 "such as m/2"]:
        warns(found, text)

    lines = lab.write("labels.jsonl", '{"y": 12, "key": 1.0}\n{"key": "007", "y": 14}\n')
    assert "pass the ids' column to --id" in lab.winnow(*served(lines), status=2).err
    done = lab.winnow(*served(lines, "--id", "key", "--require", "mae < 3", "-o", "json"), status=1)
    equal(json.loads(done.out)["metrics"]["mae"], 3)
    other = lab.winnow(*served(lab.write("other.csv", "order,y\nA-1,3\n")), status=1).err
    assert "('A-1')" in other and "no sampled prediction of m/1 has a label" in other, other
    changed = lab.winnow(*served(labels, "--label", "y", "--against", "2"), status=1).err
    assert "m/2 has the input 'z'" in changed and "m/2 cannot be evaluated" in changed, changed


def columns_by_position(lab):
    """Version 2 has no signature, and predicts its second column."""
    add(lab, 0)
    lab.write("model/MLmodel", "flavors: {command: {run: sh predict.sh}}\n")
    lab.write("model/predict.sh", "while IFS=':,}' read -r k a k b rest; do echo $b; done\n")
    lab.winnow("models", "add", "m", lab.path("model"))
    lab.winnow("models", "add", "m", lab.path("model"))
    full = '{"a": 1, "b": 2, "c": 3, "y": 2}\n'
    lacks_a = '{"b": 5, "c": 3, "y": 5}\n'
    data = ("models", "check", "m/2", *MAE, "--http", "none", "--label", "y", "--data")
    found = lab.json(*data, lab.write("sparse.jsonl", full + lacks_a))
    equal((found["metrics"]["mae"], found.get("warnings")), (0, None))
    # A later row must not change the order for the earlier ones.
    found = lab.json(*data, lab.write("late.jsonl", full + '{"z": 9, ' + full[1:]))
    equal(found["metrics"]["mae"], 0)
    warns(found, "fields in different orders")
    warns(lab.json(*data, lab.write("first.jsonl", lacks_a + full)), "fields in different orders")

    rows = lab.write("rows.csv", "order,b,a\n1,2,3\n")
    lab.winnow("score", "m/2", rows, "--watch", "--id", "order", "--http", "none")
    labels = table(lab, "labels.csv", "order,y", [(1, 3)])
    warns(lab.json(*served(labels, "--against", "3", version="m/2")), "order of the data: b, a;")


def permissions(lab):
    """A server's rows reach only those who may read the monitoring experiment."""
    add(lab, 0)
    add(lab, 1)
    team = Team(lab)
    for name in ("editor", "reader", "outsider"):
        team.add_user(name)
    team.grant("editor", "EDIT", "model:m")
    team.grant("outsider", "MANAGE", "experiment:*")
    team.grant("everybody", "RUN")
    lab.agent(team.endpoint, "node", "--key", team.hand_made_key, "--slots", "2")
    serve(lab, [1])
    team.grant("reader", "READ", "experiment:winnow-monitoring/m")
    labels = table(lab, "labels.csv", "order,y", [(1, 13)])

    def check(name, *args, status=0):
        return lab.winnow(*served(labels, *args), "-o", "json", "--connect", team.endpoint,
                          "--key", team.keys[name], status=status,
                          env={"WINNOW_HOME": lab.path("unused")})

    assert "ask for READ" in check("outsider", status=2).err
    warns(json.loads(check("reader").out), "not stored")
    assert "winnow-monitoring/m" in check("reader", "--against", "2", status=1).err
    found = json.loads(check("editor", "--against", "2").out)
    equal((found["metrics"]["mae"], found["against"]["metrics"]["mae"]), (3, 2))


def intervals(lab):
    """Newcombe (1998) gives Wilson's interval of 81 in 263 as 0.2553 to 0.3662."""
    add(lab, -9)
    score(lab, range(263), "--id", "order")
    labels = table(lab, "labels.csv", "order,y", [(i, int(i < 81)) for i in range(263)])

    def check(requirement, status):
        return json.loads(lab.winnow("models", "check", "m/1", "--served", "1d", "--labels", labels,
                                     "--require", requirement, "-o", "json", status=status).out)

    found = check("precision > 0.3", 0)  # every served row has a label
    for metric in "accuracy", "precision":
        equal([round(end, 4) for end in found["intervals"][metric]], [0.2553, 0.3662])
    score(lab, range(300, 600), "--id", "order")
    for bound, status in (0.25, 0), (0.3, 3), (0.35, 3), (0.37, 1):
        found = check(f"precision > {bound}", status)
        equal((found["passed"], "inconclusive" in found["required"][0]), (status == 0, status == 3))


main(weights, intervals, ids_and_labels, columns_by_position, permissions)

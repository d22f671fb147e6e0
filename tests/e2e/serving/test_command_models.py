# SPDX-License-Identifier: Apache-2.0
"""Stray lines of command models, and models whose predictions depend on their batch."""

import http.client
import json
import os
from concurrent.futures import ThreadPoolExecutor

from lab import TIMEOUT_S, equal, main, wait_for

MLMODEL = """flavors:
  command: {run: sh model.sh, rows: ROWS}
signature:
  inputs: '[{"name": "x", "type": "long"}]'
"""
DOUBLE = "read -r header; while read -r x; do BEFORE; echo $((2 * x)); done"
WARNS = DOUBLE.replace("BEFORE", "[ $x != 13 ] || { echo unlucky row; sleep 0.02; }")
FAREWELL = DOUBLE.replace("BEFORE", ":") + "; echo all done"
SURPLUS = FAREWELL + "; echo 123"
CHATTY = """echo hello; read -r header
while IFS=, read -r id x; do echo 0; echo "$id $((2 * x))"; done; echo bye"""
# Subtracts the smallest x of the rows that arrive together.
SHIFTED = """exec python3 -S -c '
import os, time
while data := os.read(0, 65536):
    xs = [int(word) for word in data.split() if word != b"x"]
    time.sleep(0.002)
    os.write(1, b"".join(b"%d\\n" % (x - min(xs)) for x in xs))'"""
SCORE = ("score", "./m", "rows.csv", "-o", "out.csv", "--replicas", "1", "--http", "none")
CHECK = ("models", "check", "m/1", "--data", "rows.csv", "--label", "y", "--http", "none")


def prepare(lab, script, rows="csv"):
    lab.write("m/MLmodel", MLMODEL.replace("ROWS", rows))
    lab.write("m/model.sh", script + "\n")
    lab.write("rows.csv", "x,y\n" + "".join(f"{x},{2 * x}\n" for x in range(40)))


def predictions(lab):
    return [int(line.split(",")[-1]) for line in lab.lines("out.csv")[1:]]


def score_fails(lab, says):
    result = lab.winnow(*SCORE, "--keep-going", status=None)
    assert result.status != 0 and says in result.err, str(result)
    equal([name for name in os.listdir(lab.folder) if name.startswith("out")], [])


def check_fails(lab, says):
    lab.winnow("models", "add", "m", lab.path("m"))
    result = lab.winnow(*CHECK, status=None)
    assert result.status != 0 and says in result.err, str(result)


def serve(lab, *args, **fields):
    process = lab.start("serve", "./m", "--http", "127.0.0.1:0", "--web", "none", *args)
    port = int(process.wait_out(r"serving \S+ at http://127.0.0.1:(\d+)").group(1))

    def predict(x):
        connection = http.client.HTTPConnection("127.0.0.1", port, timeout=TIMEOUT_S)
        connection.request("POST", "/invocations", json.dumps({"inputs": {"x": [x]}, **fields}),
                           {"Content-Type": "application/json"})
        response = connection.getresponse()
        return json.load(response).get("predictions", response.status)

    def predict_all(xs):
        with ThreadPoolExecutor(8) as pool:
            return list(pool.map(predict, xs))

    return process, predict_all


def stray_lines_fail_score_and_check(lab):
    for script, line in (WARNS, "'unlucky row'"), (SURPLUS, "'123'"):
        prepare(lab, script)
        score_fails(lab, line)
    check_fails(lab, "'123'")


def closing_message_is_allowed(lab):
    prepare(lab, FAREWELL)
    lab.winnow(*SCORE)
    equal(predictions(lab), list(range(0, 80, 2)))
    lab.winnow("models", "add", "m", lab.path("m"))
    lab.winnow(*CHECK)


def params_are_ignored_if_none_are_declared(lab):
    prepare(lab, FAREWELL)
    for params, warnings in ({}, 0), ({"verbose": False}, 1):
        process, predict_all = serve(lab, params=params)
        equal(predict_all([1, 2, 3]), [[2], [4], [6]])
        process.end()
        equal(process.err().count("declares no params"), warnings)


def stray_line_fails_only_its_request(lab):
    prepare(lab, WARNS)
    process, predict_all = serve(lab)
    equal(predict_all(range(40)), [500 if x == 13 else [2 * x] for x in range(40)])
    process.wait_err("'unlucky row'")


def row_ids(lab):
    prepare(lab, CHATTY, "id+csv")
    lab.winnow(*SCORE)
    equal(predictions(lab), list(range(0, 80, 2)))
    os.remove(lab.path("out.csv"))
    prepare(lab, CHATTY.replace("echo 0", "[ $x != 0 ] || printf ."), "id+csv")
    score_fails(lab, "other text before a row id")


def dependent_rows_fail_score_and_check(lab):
    prepare(lab, SHIFTED)
    score_fails(lab, "--batch off")
    check_fails(lab, "--batch off")
    lab.winnow(*SCORE, "--batch", "off")
    equal(predictions(lab), [0] * 40)


def dependent_rows_are_served_alone(lab):
    prepare(lab, SHIFTED)
    process, predict_all = serve(lab)

    def is_noticed():
        equal(predict_all(range(40)), [[0]] * 40)
        return "batching is now off" in process.err()

    wait_for("a batch of several requests", is_noticed)


main(stray_lines_fail_score_and_check, stray_line_fails_only_its_request, row_ids,
     closing_message_is_allowed, params_are_ignored_if_none_are_declared,
     dependent_rows_fail_score_and_check, dependent_rows_are_served_alone)

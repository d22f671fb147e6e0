# SPDX-License-Identifier: Apache-2.0
"""`winnow score`: each row of a file once and in order, whatever is killed meanwhile."""

import os
import signal

from lab import equal, main, wait_for

MLMODEL = """flavors:
  command: {run: python3 score.py}
signature:
  inputs: '[{"name": "x", "type": "double"}, {"name": "name", "type": "string"}]'
"""
# Twice x, after a moment; it refuses to answer for one name.
SCORE = """import json, sys, time
for line in sys.stdin:
    row = json.loads(line)
    time.sleep(PAUSE)
    if row["name"] == "bad":
        sys.exit("no answer for bad")
    print(json.dumps(2 * row["x"]), flush=True)
"""


def make_model(lab, pause=0.0):
    lab.write("model/MLmodel", MLMODEL)
    lab.write("model/score.py", SCORE.replace("PAUSE", str(pause)))


def make_rows(lab, count, bad=()):
    names = ["bad" if i in bad else f"=n{i}" for i in range(count)]
    lab.write("rows.csv", "name,x\n" + "".join(f"{n},{i}\n" for i, n in enumerate(names)))


def expected(count):
    return "name,x,prediction\n" + "".join(f"'=n{i},{i},{2 * i}\n" for i in range(count))


def rows_written(lab):
    return len(lab.lines("out.csv.part"))


def agents_killed(lab):
    """Half of the agents are killed half-way, and others come."""
    make_model(lab, 0.0005)
    make_rows(lab, 8000)
    _, endpoint = lab.coordinator()
    agents = [lab.agent(endpoint, f"a{i}", "--slots", "2") for i in range(2)]
    scoring = lab.start("score", "./model", "rows.csv", "-o", "out.csv", "--replicas", "4")
    wait_for("some rows", lambda: rows_written(lab) > 500)
    agents[0].kill()
    lab.agent(endpoint, "b", "--slots", "2")
    equal(scoring.wait(), 0, scoring.err())
    equal(lab.read("out.csv"), expected(8000))


def goes_on(lab):
    """After kill -9, and after Ctrl-C."""
    make_model(lab, 0.0005)
    make_rows(lab, 8000)
    command = ("score", "./model", "rows.csv", "-o", "out.csv", "--slots", "2")
    done = 0
    for number, status in ((signal.SIGKILL, -9), (signal.SIGINT, 130)):
        scoring = lab.start(*command)
        wait_for("more rows", lambda: os.path.exists(lab.path("out.csv.journal"))
                 and len(lab.lines("out.csv.journal")) > 1 and rows_written(lab) > done + 500)
        scoring.signal(number)
        equal(scoring.wait(), status, scoring.err())
        assert not os.path.exists(lab.path("out.csv"))
        done = rows_written(lab)
    assert "resuming after row" in lab.winnow(*command).err
    equal(lab.read("out.csv"), expected(8000))
    equal(sorted(f for f in os.listdir(lab.folder) if f.startswith("out")), ["out.csv"])


def refused(lab):
    """One bad row ends it, or gets an error."""
    make_model(lab)
    make_rows(lab, 300, bad=(200,))
    command = ("score", "./model", "rows.csv", "-o", "out.jsonl")
    result = lab.winnow(*command, status=2)
    assert "row 201, line 202: " in result.err, str(result)
    lab.winnow(*command, "--keep-going")
    lines = lab.lines("out.jsonl")
    equal(len(lines), 300)
    equal(lines[199], '{"name":"=n199","x":199,"prediction":398,"error":null}')
    assert lines[200].startswith('{"name":"bad","x":200,"prediction":null,"error":"'), lines[200]


def wrong(lab):
    make_model(lab)
    lab.write("rows.csv", "name,y\na,1\n")
    lab.fails("score", "./model", "none.csv", says="none.csv")
    lab.fails("score", "./none", "rows.csv", says="none")
    lab.fails("score", "./model", "rows.csv", "--format", "xml", says="csv, tsv or jsonl")
    assert "x" in lab.winnow("score", "./model", "rows.csv", status=2).err


main(agents_killed, goes_on, refused, wrong)

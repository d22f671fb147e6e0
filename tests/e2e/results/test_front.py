# SPDX-License-Identifier: Apache-2.0
"""Several objectives and constraints, from the sweep file to each answer."""

import json
import os
import sqlite3
import subprocess
import urllib.request

from lab import Lab, equal

# Each step of n costs 10 ms and takes 1 off the error; m only harms.
SWEEP = """sweep: 1
name: front
command: [sh, -c, 'echo ms=$(({n} * 10)) err=$((9 - {n} + {m})) kb={m}']
objectives: [{metric: err, goal: min}, {metric: ms, goal: min, limit: 50}]
constraints: [kb <= 1]
space: {n: {int: [1, 8]}, m: {int: [0, 2]}}
search: {sampler: grid}
"""


def front(trials):
    return [(trial["value"], trial["values"]["ms"]) for trial in trials]


def best(lab):
    found = lab.json("best", "front")
    equal(front(found), [(4, 50), (5, 40), (6, 30), (7, 20), (8, 10)])
    assert all(trial["front"] and trial["params"]["m"] == 0 for trial in found), found
    chosen = lab.json("best", "front", "--prefer", "ms < 40, kb < 1")
    equal((chosen["value"], chosen["values"]["ms"]), (6, 30))
    text = lab.winnow("best", "front").out
    assert "err" not in text.split("\n")[0] and "ms" in text, text
    lab.fails("best", "front", "--prefer", "ms < 5",
              says=["no trial on the Pareto front with ms < 5"])
    lab.fails("best", "front", "--prefer", "size < 5",
              says=["'size' is neither an objective nor a constraint"])
    equal(len(lab.json("best", "front", "-k", "7")), 7)
    sweep = lab.json("show", "front")
    equal((sweep["best"], sweep["front"]), (4, 5))
    equal([one["metric"] for one in sweep["objectives"]], ["err", "ms"])


def plots(lab):
    text = lab.winnow("plot", "front", "front").out
    assert text.startswith("err by ms\n") and "* Pareto front (5 trials)" in text, text
    rows = lab.json("plot", "front", "front")
    equal(sum(row["front"] for row in rows), 5)
    equal(len(rows), 24)
    text = lab.winnow("plot", "history", "front").out
    assert "best err 4 " in text, text


def edited(lab):
    """A limit may change later: old trials are judged by the new one."""
    lab.winnow("edit", "front", "--set",
               "objectives=[{metric: err, goal: min}, {metric: ms, goal: min, limit: 30}]")
    equal(front(lab.json("best", "front")), [(6, 30), (7, 20), (8, 10)])
    equal(lab.json("explain", "front")["now"]["sweep"]["best"], 6)
    lab.fails("edit", "front", "--set", "constraints=[size < 3]", status=1,
              says=["'constraints' cannot use a new metric"])
    lab.winnow("edit", "front", "--set", "constraints=[kb < 0]")
    found = lab.winnow("best", "front")
    assert "no trial meets all constraints" in found.err, found.err
    equal(lab.json("best", "front")[0]["missed"], ["kb < 0"])


def stored(lab):
    store = sqlite3.connect(f"file:{lab.home}/store.db?mode=ro", uri=True)
    rows = store.execute("SELECT count(*), max(value) FROM v_results WHERE key = 'ms'").fetchone()
    equal(rows, (24, 80.0))
    store.close()


def asked(lab):
    """ask-tell takes results by name."""
    study = lab.write("study.yaml", """sweep: 1
name: study
objectives: [{metric: err}, {metric: ms}]
space: {n: {int: [1, 9]}}
search: {sampler: random}
""")
    requests = [{"ask": True}, {"tell": 0, "value": 1}, {"tell": 0, "values": {"err": 1, "ms": 9}},
                {"ask": True}, {"report": 1, "metric": "ms", "value": 3}, {"tell": 1, "value": 2},
                {"ask": True}, {"tell": 2, "values": {"err": 3, "ms": 4}}, {"best": True}]
    lines = "".join(json.dumps(request) + "\n" for request in requests)
    done = subprocess.run([os.environ["WINNOW_UNDER_TEST"], "ask-tell", study], input=lines,
                          text=True, capture_output=True, check=True, cwd=lab.path())
    answers = [json.loads(line) for line in done.stdout.splitlines()]
    assert "tell also requires 'ms'" in answers[1]["error"], answers
    equal(answers[-1], {"trial": 0, "value": 1, "front": [0, 1]})


def over_http(lab):
    _, url = lab.tracking()

    def get(path):
        with urllib.request.urlopen(f"{url}/api/winnow/v1/sweeps/front/{path}") as answer:
            return json.load(answer)

    found = get("results")
    equal((len(found["numbers"]), len(found["values"]), found["front"]), (24, 2, 0))
    equal(get("summary")["front"], 0)
    lab.winnow("edit", "front", "--set", "constraints=[kb <= 1]")
    equal(get("summary")["front"], 3)
    tables(get)


def tables(get):
    """What the web page shows: the front first, then the others, then those that miss a
    constraint."""
    equal(get("summary")["constraints"], ["ms <= 30", "kb <= 1"])
    found = get("order?best=1&limit=24")
    equal(len(found["number"]), 24)
    equal(front(found["rows"][:3]), [(6, 30), (7, 20), (8, 10)])
    equal([row.get("front", False) for row in found["rows"]], [True] * 3 + [False] * 21)
    equal(["missed" in row for row in found["rows"]], [False] * 6 + [True] * 18)
    equal(get("order?best=1&max_results=2")["number"], found["number"][:2])
    chosen = get("order?best=1&filter=params.n%20%3E%202")["number"]
    equal(chosen, [row["number"] for row in found["rows"] if row["params"]["n"] > 2])
    equal(get(f"rows?numbers={found['number'][-1]}")[0]["missed"], ["ms <= 30", "kb <= 1"])
    for limit in 24, 5:
        columns = get(f"columns?limit={limit}")
        shown = dict(zip(columns["number"], zip(columns["front"], columns["missed"])))
        equal([shown[number] for number in found["number"][:3]], [(True, False)] * 3)
        assert all(number in found["number"][6:] for number in shown if shown[number][1]), shown


def main():
    lab = Lab()
    lab.winnow("run", lab.write("sweep.yaml", SWEEP))
    lab.check_replay()
    for check in best, plots, stored, edited, asked, over_http:
        check(lab)
    lab.close()


main()

# SPDX-License-Identifier: Apache-2.0
"""`importance`, its effects and `failures`: as commands and over HTTP, on a sweep whose objective
is known, and on sweeps that have little to tell."""

import json
import urllib.error
import urllib.request

from lab import Lab, equal

# 0.1 for each step of n; trials with b == bad and n >= 4 fail; m moves only those that have it.
SWEEP = """sweep: 1
name: known
command: [sh, -c, "if [ {b} = bad ] && [ {n} -ge 4 ]; then echo step {n}: no room >&2; exit 3; fi;
  echo loss={n}"]
objective: {metric: loss}  # reads WINNOW_PARAMS
space:
  n: {int: [1, 6]}
  b: {choice: [good, bad, other]}
  m: {float: [0, 1], when: b == good}
  fixed: {choice: [one]}
search: {sampler: random, seed: 3}
budget: {trials: 80, failures: {first: 0, max: 100%}}
"""


def importance(lab):
    rows = lab.json("importance", "known")
    equal([row["parameter"] for row in rows][0], "n")
    assert rows[0]["importance"] > 0.9, rows
    by_name = {row["parameter"]: row for row in rows}
    equal(by_name["fixed"]["importance"], 0)
    equal(by_name["fixed"]["reason"], "one value only")
    equal(by_name["m"]["when"], "b == good")
    assert by_name["m"]["trials"] < by_name["n"]["trials"]
    equal(rows, lab.json("importance", "known"), "again")
    text = lab.winnow("importance").out
    assert "based on 80 of" in text, text
    equal(lab.json("importance", "known", "--fast")[0]["parameter"], "n")
    assert "fewer than 200 trials" in lab.winnow("importance", "known", "--fast").err


def effects(lab):
    rows = lab.json("importance", "known", "n")
    equal([row["params"]["n"] for row in rows], [1, 2, 3, 4, 5, 6])
    assert rows[5]["mean"] - rows[0]["mean"] > 4, rows
    equal(len(lab.json("importance", "known", "n", "b")), 18)
    lab.fails("importance", "known", "nn", says=["no parameter 'nn'", "did you mean 'n'?"])


def failures(lab):
    causes = lab.json("failures", "known")
    equal(len(causes), 1)
    failed = [trial["number"] for trial in lab.json("trials", "known", "--state", "failed")]
    equal(causes[0]["trials"], failed[:20])
    equal(causes[0]["rule"]["text"], "n >= 4 and b == bad")
    equal(causes[0]["rule"]["others_failed"], 0)
    assert "no room" in causes[0]["words"], causes


def little(lab):
    """One trial; only failures, after which a sweep pauses; equal results."""
    for name, command, trials, reason in (
            ("single", "echo loss=1", 1, "too few trials"),
            ("failing", "exit 1", 8, "too few trials"),
            ("equal", "echo loss=1", 12, "all results are equal")):
        text = f"""sweep: 1
name: {name}
command: [sh, -c, "{command}; : {{a}}"]
objective: {{metric: loss}}
space: {{a: {{float: [0, 1]}}}}
search: {{sampler: random}}
budget: {{trials: {trials}}}
"""
        lab.winnow("run", lab.write(f"{name}.yaml", text), status=None)
        for more in ([], ["--fast"]):
            rows = lab.json("importance", name, *more)
            equal([(row["importance"], row["reason"]) for row in rows], [(None, reason)], name)
        equal(lab.json("importance", name, "a"), [])
        assert "rule" not in str(lab.json("failures", name))


def routes(lab):
    _, url = lab.tracking()
    url += "/api/winnow/v1/sweeps/known/"

    def get(path):
        with urllib.request.urlopen(url + path) as answer:
            return json.load(answer)

    equal(get("importance")["parameters"], lab.json("importance", "known"))
    equal(get("importance?method=fast")["method"], "fast")
    equal(get("failures")["causes"], lab.json("failures", "known"))
    found = get("effects?parameter=n&with=b")
    equal([axis["parameter"] for axis in found["axes"]], ["n", "b"])
    equal(len(found["mean"]), 18)
    equal(sum(found["count"]), found["trials"])
    equal(len(found["points"]["x"]), 2)
    for path in "importance?method=slow", "effects":
        try:
            get(path)
            raise AssertionError(path)
        except urllib.error.HTTPError as error:
            equal(error.code, 400, path)


def main():
    lab = Lab()
    lab.winnow("run", lab.write("sweep.yaml", SWEEP), status=None)
    for check in (importance, effects, failures, little, routes):
        check(lab)


main()

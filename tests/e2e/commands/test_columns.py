# SPDX-License-Identifier: Apache-2.0
"""All trials as arrays (`columns`), over HTTP, also after the space was edited: parameters by
their names in the newest file, choices by their value."""

import json
import urllib.request

from lab import Lab, equal

SWEEP = """sweep: 1
name: s
command: [sh, -c, "echo loss={a}; test {n} -lt 5"]
objective: {metric: loss}  # reads WINNOW_PARAMS
space:
  a: {float: [0, 1]}
  n: {int: [1, 5]}
  opt: [sgd, adam, [64, 32], null, true]
  m: {float: [0, 1], when: opt == sgd}
search: {sampler: random, seed: 3}
budget: {trials: 12, failures: {first: 0, max: 100%}}
"""


def typed(value):
    """As a table of trials has it: what is no number, text or boolean is a text there."""
    texts = {"[64,32]": [64, 32], "null": None}
    return texts.get(value, value) if isinstance(value, str) else value


def main():
    lab = Lab()
    lab.winnow("run", lab.write("sweep.yaml", SWEEP), status=None)
    edited = SWEEP.replace("[sgd, adam, ", "[adam, lion, sgd, ").replace("a: {float: [0, 1]}",
                                                                         "a: {float: [0, 2]}")
    lab.winnow("edit", "s", lab.write("edited.yaml", edited.replace("trials: 12", "trials: 20")))
    lab.winnow("resume", "s", status=None)
    _, url = lab.tracking()
    url += "/api/winnow/v1/sweeps/s/columns"
    with urllib.request.urlopen(url) as answer:
        columns = json.load(answer)
    trials = lab.json("trials", "s")
    equal(columns["rows"], len(trials))
    equal(columns["params"], ["a", "n", "opt", "m"])
    for i, trial in enumerate(trials):
        equal(columns["number"][i], trial["number"])
        equal(columns["state"][i], trial["state"])
        equal(columns["value"][i], trial.get("value"))
        equal([columns["x"][k][i] for k in range(4)],
              [typed(trial["params"].get(name)) for name in columns["params"]], f"trial {i}")


main()

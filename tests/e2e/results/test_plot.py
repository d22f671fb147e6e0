# SPDX-License-Identifier: Apache-2.0
"""`winnow plot`: each kind, with and without a coordinator, and what has little to draw: one
trial, only failures, equal values, a constant parameter, an edited space, narrow terminals,
names in any script."""

import json
import urllib.request

from lab import WINNOW, Lab, equal
from terminal import Terminal

SWEEP = """sweep: 1
name: {name}
command: [sh, -c, "for i in 1 2 3; do echo step=$i loss={{a}} other=$i; done;
  test {{n}} -lt {fail}"]
objective: {{metric: loss}}  # reads WINNOW_PARAMS
space:
  a: {{float: [0.001, 1], scale: log}}
  n: {{int: [1, 5]}}
  opt: [sgd, 学習]
  m: {{float: [0, 1], when: opt == sgd}}
  same: [7]
search: {{sampler: random, seed: 3}}
budget: {{trials: {trials}, failures: {{first: 0, max: 100%}}}}
"""
KINDS = ("history", "slice", "contour", "curves", "rungs", "timeline")


def run(lab, name, trials, fail=5, change=("", "")):
    text = SWEEP.format(name=name, trials=trials, fail=fail).replace(*change)
    lab.winnow("run", lab.write(name + ".yaml", text), status=None)


def on_terminal(lab, columns, *args, **env):
    """What a terminal of that width gets."""
    return Terminal([WINNOW, *args], (24, columns), stderr=None, cwd=lab.folder,
                    env={**lab.env, "TERM": "xterm", "LC_ALL": "C.UTF-8", **env}).finish()


def plain(text, width):
    for line in text.splitlines():
        assert "\033" not in line, line
        assert len(line) <= width, line


def every_kind(lab, sweep, *more):
    """All give a picture or a sentence, and the data."""
    for kind in KINDS:
        out = lab.winnow("plot", kind, sweep, *more).out
        assert sweep in out.splitlines()[0], out
        plain(out, 80)
        assert isinstance(lab.json("plot", kind, sweep, *more), list)


def data(lab):
    trials = lab.json("trials", "many")
    rows = lab.json("plot", "history", "many")
    equal([r["trial"] for r in rows], [t["number"] for t in trials])
    best = min(t["value"] for t in trials if t["state"] == "finished")
    equal(rows[-1]["best"], best)
    rows = lab.json("plot", "slice", "many", "m")
    equal(len(rows), len([t for t in trials if "m" in t["params"]]))
    rows = lab.json("plot", "curves", "many", "--metric", "other")
    equal(sorted({r["value"] for r in rows}), [1, 2, 3])
    equal(len(lab.json("plot", "timeline", "many")), len(trials))


def usage(lab):
    lab.fails("plot", says="expected KIND")
    lab.fails("plot", "histroy", says="did you mean 'history'?")
    lab.fails("plot", "slice", "many", "opd", says="did you mean 'opt'?")
    lab.fails("plot", "contour", "many", "a", says="two parameters")
    lab.fails("plot", "curves", "many", "one", says="takes one sweep")
    lab.fails("plot", "history", "nothing", says="nothing")


def terminals(lab):
    for kind in KINDS:
        text = on_terminal(lab, 40, "plot", kind, "many", NO_COLOR="1")
        plain(text.replace("\r\n", "\n"), 40)
    assert "\033[" in on_terminal(lab, 100, "plot", "history", "many")
    assert "┤" in on_terminal(lab, 100, "plot", "history", "many")
    assert on_terminal(lab, 80, "plot", "history", "many", LC_ALL="C").isascii()
    assert "学習" in lab.winnow("plot", "slice", "many", "opt").out


def get(url):
    with urllib.request.urlopen(url) as answer:
        return json.load(answer)


def coordinator(lab):
    alone = {kind: lab.json("plot", kind, "many") for kind in KINDS}
    process, url = lab.tracking()
    endpoint = process.wait_out(r"ready: (tcp://[0-9.:]+)").group(1)
    for kind in KINDS:
        equal(lab.json("plot", kind, "many", "--connect", endpoint), alone[kind], kind)
    url += "/api/winnow/v1/sweeps/many/"
    columns = get(url + "columns?limit=10&points=0")
    assert columns["rows"] <= 10, columns
    equal([columns["trials"], columns["params"]], [len(lab.json("trials", "many")), []])
    equal(len(get(url + "curves?limit=4")["curves"]), 4)
    equal(len(get(url + "timeline?buckets=7")["agents"][0]["busy"]), 7)
    process.end()


def main():
    lab = Lab()
    run(lab, "many", 30)
    every_kind(lab, "many")
    data(lab)
    usage(lab)
    terminals(lab)
    coordinator(lab)
    run(lab, "one", 1)
    run(lab, "bad", 4, fail=0, change=(", failures: {first: 0, max: 100%}", ""))
    run(lab, "equal", 4, fail=9, change=("loss={a}", "loss=1"))
    for sweep in ("one", "bad", "equal"):
        every_kind(lab, sweep)
    assert "no finished trial among" in lab.winnow("plot", "history", "bad").out
    assert "* many" not in lab.winnow("plot", "history", "many", "one").out
    text = SWEEP.format(name="many", trials=40, fail=5).replace("[sgd, ", "[adam, sgd, ")
    lab.winnow("edit", "many", lab.write("edited.yaml", text))
    lab.winnow("resume", "many", status=None)
    every_kind(lab, "many")
    assert "adam" in lab.winnow("plot", "slice", "many", "opt").out


main()

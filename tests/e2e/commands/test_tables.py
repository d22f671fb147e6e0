# SPDX-License-Identifier: Apache-2.0
"""Tables of trials, runs and sweeps: they end where the screen does, begin with what differs, and
come a page at a time."""

import os
import unicodedata

from lab import WINNOW, equal, grid, main
from terminal import Terminal

SWEEP = """sweep: 1
name: s
command: [sh, -c, "test {n} -lt 4 && echo loss={lr}"]
objective: {metric: loss}  # reads WINNOW_PARAMS
space:
  lr: {float: [1e-4, 1], scale: log}
  n: {int: [1, 4]}
  a-rather-long-name-of-a-parameter: {float: [0, 1]}
  opt: [学習率, "e\\u0301\\u001b[2J", sgd]
  batch: [64]
  m: {float: [0, 1], when: n == 3}
search: {sampler: random, seed: 3}
project: {package: false}
budget: {trials: 40, failures: {first: 0, max: 100%}}
"""


def screen(lab, width, height, *args, status=0, **env):
    """What a terminal of that size shows."""
    terminal = Terminal([WINNOW, *args], (height, width), cwd=lab.folder,
                        env={**lab.env, "TERM": "xterm", "PAGER": "", **env})
    return terminal.finish(status).replace("\r\n", "\n").splitlines()


def columns(text):
    return sum(0 if unicodedata.category(c) in ("Mn", "Me") else
               2 if unicodedata.east_asian_width(c) in "WF" else 1 for c in text)


def widths(lab):
    lab.winnow("run", lab.write("sweep.yaml", SWEEP))
    for width in (40, 60, 80, 200):
        for args in (["trials"], ["runs"], ["ls"], ["runs", "--tree", "s"], ["best", "-k", "5"],
                     ["compare", "s/0", "s/1", "s/2", "s/3"]):
            lines = screen(lab, width, 24, *args)
            assert max(map(columns, lines)) <= width, (width, args, lines)
    lines = screen(lab, 40, 24, "trials")
    assert lines[0].startswith("batch = 64") and " in all " in lines[0], lines[0]
    equal(lines[1].split(), ["trial", "state", "cause", "value"])
    text = "\n".join(lines[-8:])
    assert "--columns shows more: lr, n" in text and "a-rather-long-name-of-a" in text, text


def choosing(lab):
    lab.winnow("run", lab.write("sweep.yaml", SWEEP))
    lines = lab.winnow("trials", "--columns", "lr,value, cause", "--state",
                       "failed").out.splitlines()
    equal(lines[0].split(), ["lr", "value", "cause"])
    assert lines[1].endswith("exit status 1"), lines[1]
    heads = lab.winnow("trials", "--columns", "params.lr,cpu_ms").out.split()[:3]
    equal(heads, ["lr", "cpu", "time"])
    # `m` is there, though the first trials do not have it.
    equal(lab.winnow("trials", "-n", "1", "--columns", "m,n").out.split()[:2], ["m", "n"])
    # Metrics too …
    by_number = {t["number"]: t["value"] for t in lab.json("trials", "--state", "finished")}
    lines = lab.winnow("trials", "--columns", "trial,loss", "--state", "finished").out.splitlines()
    for line in lines[1:]:
        number, loss = line.split()
        assert abs(float(loss) / by_number[int(number)] - 1) < 1e-5, line
    # … and what none of the shown trials has.
    failed = lab.winnow("trials", "--state", "failed", "--columns", "n,loss").out.splitlines()
    equal(failed[0].split(), ["n", "loss"])
    assert "metrics" not in lab.json("trials")[0]
    lab.fails("trials", "--columns", "lr,valeu", says=["'valeu'", "did you mean 'value'?"])
    lab.fails("runs", "--columns", "los", says="did you mean 'loss'?")
    lab.fails("compare", "s/0", "s/1", "--columns", "los", says="did you mean 'loss'?")
    lab.fails("trials", "--columns", "lr", "-o", "json", says="JSON always has all fields")
    lab.fails("best", "--columns", "lr", says="-k")
    # The best trials have their metrics, too.
    lines = lab.winnow("best", "-k", "3", "--columns", "value,loss").out.splitlines()
    equal(lines[0].split(), ["value", "loss"])
    equal(len(lines), 4)
    assert all(len(set(line.split())) == 1 for line in lines[1:]), lines
    assert "metrics" not in lab.json("best", "-k", "3")[0]


def best(lab):
    lab.winnow("run", lab.write("sweep.yaml", SWEEP))
    found = lab.json("best", "-k", "5")
    values = sorted(t["value"] for t in lab.json("trials", "--state", "finished"))
    equal([t["value"] for t in found], values[:5])
    equal([t["distance"] for t in found], [v - values[0] for v in values[:5]])
    one = lab.json("best")
    equal({k: v for k, v in found[0].items() if k != "distance"}, one)
    equal(len(lab.json("best", "-k", "1000")), len(values))


def tree(lab):
    for name in ("a", "b"):
        lab.winnow("run", lab.write("sweep.yaml", grid(name, 2, 2)))
    lines = lab.winnow("runs", "--tree").out.splitlines()
    equal([line.split()[0] for line in lines[-2:]], ["b", "a"])
    equal([line.split()[2:4] for line in lines[-2:]], [["4", "22"]] * 2)
    lines = lab.winnow("runs", "--tree", "--depth", "1").out.splitlines()
    equal([line[:5].rstrip() for line in lines[-10:]],
          ["b", "  b/0", "  b/1", "  b/2", "  b/3", "a", "  a/0", "  a/1", "  a/2", "  a/3"])
    equal(len(lab.winnow("runs", "--tree", "a", "--depth", "0", "-q").out.splitlines()), 2)
    lab.fails("runs", "--depth", "1", says="--tree")


def pager(lab):
    lab.winnow("run", lab.write("sweep.yaml", grid("g", 10, 30, "echo value=1")))
    said = lab.path("said")
    lab.write("pager.sh", f"touch {said}; sed -n 1,3p\n")
    page = {"PAGER": f"sh {lab.path('pager.sh')}"}
    # More rows than it reads: it ends, and so does the table.
    equal(len(screen(lab, 80, 24, "trials", **page)), 3)
    assert os.path.exists(said)
    os.remove(said)
    for args, env in ((["trials", "-n", "5"], page), (["trials", "-q"], page),
                      (["trials"], {**page, "TERM": "dumb"})):
        assert len(screen(lab, 80, 24, *args, **env)) > 5, args
        assert not os.path.exists(said), args
    equal(lab.winnow("trials", env=page).out.count("\n"), len(screen(lab, 999, 24, "trials")))
    assert not os.path.exists(said)


def few(lab):
    """One trial, none, only failures, equal values."""
    lab.winnow("run", lab.write("one.yaml", grid("one", 1, 1)))
    equal(lab.winnow("trials").out.split()[:5], ["trial", "state", "value", "x", "y"])
    equal(len(lab.winnow("trials", "--state", "failed").out.splitlines()), 1)
    lab.winnow("run", lab.write("bad.yaml", grid("bad", 2, 1, "exit 3")), status=1)
    first = lab.winnow("trials", "bad").out.splitlines()[0]
    assert "state = failed, cause = exit status 3" in first, first
    lab.fails("best", "bad", "-k", "3", says="no finished trial")
    lab.winnow("run", lab.write("same.yaml", grid("same", 2, 2, "echo value=1")))
    equal([t["distance"] for t in lab.json("best", "-k", "3")], [0, 0, 0])


def ending(lab):
    path = lab.write("sweep.yaml", grid("g", 2, 2))
    result = lab.winnow("run", path)
    lines = result.out.splitlines()
    equal(lines[0], "best trial 3: 22")
    equal(lines[1].split(), ["trial", "3", "trial", "2"])
    equal([line.split() for line in lines[2:4]], [["value", "22", "21"], ["y", "2", "1"]])
    equal(lines[4], "x = 2 in both")
    commands = [line.split("#")[0].split()[1:] for line in result.err.splitlines()
                if line.startswith("  winnow ")]
    equal(commands.pop(), ["ui", "g"])
    equal(len(commands), 3)
    for command in commands:
        lab.winnow(*command)
    equal(lab.winnow("run", path, "-q").err, "")
    bad = lab.write("bad.yaml", grid("bad", 2, 2, "echo oh; exit 3"))
    failed = lab.winnow("run", bad, status=1)
    assert "  winnow logs bad/" in failed.err and "  winnow resume bad" in failed.err, failed.err


main(widths, choosing, best, tree, pager, few, ending)

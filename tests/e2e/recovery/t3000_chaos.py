# SPDX-License-Identifier: Apache-2.0
"""winnow chaos: clean where winnow keeps its promises, and it sees what is not so."""

import json
import os
import shutil
import sys

from lab import equal, grid, main

# The recorder's own file of this execution; a trial that writes to it lies.
RECORD = '"$WINNOW_CHAOS_RECORD/$WINNOW_TRIAL.$WINNOW_ATTEMPT.$PPID"'


def chaos(lab, text, *args, status=0):
    result = lab.winnow("chaos", lab.write("sweep.yaml", text), "--home", lab.path("c"),
                        "--lease", "1s", "-q", "-o", "json", *args, status=status)
    return json.loads(result.out)


def clean(lab):
    """Everything is killed; the result is as if nothing had been."""
    script = "echo value={x}{y}; echo loss=0.5 step=7 >&2; sleep 0.1; echo value={x}"
    got = chaos(lab, grid("g", 4, 6, script), "--seed", "1", "--kills", "5",
                "--partitions", "2")
    equal(got["violations"], [])
    equal((got["verdict"], got["trials"]), ("clean", 24))
    # So short a sweep may be over before the last of them is due.
    assert got["kills"] >= 3, got
    # Whatever else superseded attempts said, each trial has its three points.
    assert got["points"] >= 24 * 3, got
    assert got["attempts"] >= 24, got
    equal(lab.json("show", "last", "--home", lab.path("c"))["trials"]["finished"], 24)


def partitions(lab):
    """Nothing dies, but connections do."""
    script = "echo value={x}{y}; sleep 0.1; echo value={x}"
    got = chaos(lab, grid("g", 4, 6, script), "--seed", "3", "--kills", "0",
                "--partitions", "6")
    equal((got["verdict"], got["violations"], got["kills"], got["stops"]),
          ("clean", [], 0, 0))
    assert got["partitions"] >= 4, got
    equal(got["trials"], 24)
    said = "".join(lab.read(f"c/chaos/agent-{i}.err") for i in (1, 2, 3))
    assert "connection lost" in said, said


def direct(lab):
    """Without partitions agents connect to the coordinator itself."""
    got = chaos(lab, grid("g", 1, 2, "echo value=1"), "--kills", "0", "--partitions", "0")
    equal((got["verdict"], got["partitions"]), ("clean", 0))
    listens = lab.read("c/chaos/coordinator.out").split(",")[0].removeprefix("ready: ")
    assert f"connected to {listens} " in lab.read("c/chaos/agent-1.err")


def sees(lab, script, *expected):
    got = chaos(lab, grid("g", 1, 1, script), "--kills", "0", "--partitions", "0",
                "--agents", "1", status=1)  # with two, a failed trial may run on both
    equal(got["verdict"], "violated")
    equal(len(got["violations"]), len(expected), got["violations"])
    for text in expected:
        assert any(text in line for line in got["violations"]), (text, got["violations"])


def lost_point(lab):
    """The record says it was printed; the store has no such point."""
    sees(lab, f"echo value=1 step=0; echo 'O value=2 step=9' >>{RECORD}",
         "trial 0 attempt 1: value step 9 = 2 was printed and is not stored")


def invented_point(lab):
    """It came to the store by another way than the output."""
    # The recorder may delay the line, so an implicit step would depend on who is first.
    sees(lab, "echo value=1 step=0; winnow log metric other 5; winnow log metric value 3 --step 2",
         "trial 0 attempt 1: value step 2 = 3 is stored once too often")


def as_the_agent_reads(lab):
    """What the sweep file says of metrics and parameters counts for the record too."""
    text = """sweep: 1
name: p
command: [sh, -c, 'echo "loss=0.5"; echo "the loss was {a}"; echo "{b}"']
objective: {metric: loss}
space:
  a: {float: [1, 3], step: 1}
  b: {choice: [1.0, 2, x]}
search: {sampler: grid}
metrics: [%s]
"""
    for source in "output", "{pattern: 'loss was (?<loss>[0-9.]+)'}":
        got = chaos(lab, text % source, "--kills", "0", "--partitions", "0")
        equal((got["verdict"], got["violations"], got["trials"]), ("clean", [], 9))
        shutil.rmtree(lab.path("c"))


def ran_twice(lab):
    sees(lab, f"echo value=1; echo 'S ' >>{RECORD}", "trial 0 attempt 1: started 2 times")


def project(lab):
    """As `winnow run`: an MLproject's command, in its environment and its own folder."""
    lab.write("lab/MLproject", """
name: p
python_env: python_env.yaml
entry_points:
  main: {parameters: {x: float}, command: "python train.py --x {x}"}
""")
    lab.write("lab/python_env.yaml", f"python: '{sys.version_info[0]}'\n")
    lab.write("lab/train.py", "import os, sys\n"
              "assert os.environ['VIRTUAL_ENV'] == sys.prefix\n"
              "print(f\"value={sys.argv[2]}{open('../data').read()}\")\n")
    lab.write("data", "5")
    got = chaos(lab, """sweep: 1
name: p
project: {path: lab, env: {offline: true}}
objective: {metric: value}
space: {x: {int: [1, 6]}}
search: {sampler: grid}
""", "--kills", "2", "--partitions", "1")
    equal((got["verdict"], got["violations"], got["trials"]), ("clean", [], 6))
    assert got["points"] >= 6, got
    equal(lab.json("best", "last", "--home", lab.path("c"))["value"], 15)


def as_it_speaks(lab):
    """The recorder gets each line when it is printed, also of who writes in blocks."""
    script = "perl -e 'print qq(value=1 step=0\\n); sleep 600'"  # longer than the deadline
    text = grid("g", 1, 1, script, "stop: {pruner: threshold, upper: 0}\n")
    got = chaos(lab, text, "--kills", "0", "--partitions", "0")
    equal((got["verdict"], got["trials"]), ("clean", 1))


def failing_program(lab):
    """It would fail anyway: that is said, and nobody is accused."""
    text = grid("g", 2, 2, "echo no such module; exit 3")
    got = chaos(lab, text, "--kills", "0", "--partitions", "0", status=1)
    equal((got["verdict"], got["violations"]), ("undecided", []))
    assert "no such module (exit status 3)" in got["failure"], got
    shutil.rmtree(lab.path("c"))
    said = lab.winnow("chaos", lab.path("sweep.yaml"), "--kills", "0", status=1).out
    equal(len(said.splitlines()), 1, said)
    assert "its trials fail regardless" in said, said


def blamed_program(lab):
    """The store says that it failed, and its own record that it did not."""
    sees(lab, f"echo 'O value=1' >>{RECORD}", "the sweep is paused: trial 0 ended without",
         "value step 0 = 1 was printed and is not stored")


def bad_input(lab):
    lab.fails("chaos", lab.path("none.yaml"), says="none.yaml")
    os.mkdir(lab.path("there"))
    lab.fails("chaos", lab.write("s.yaml", grid("g")), "--home", lab.path("there"),
              says=["there", "exists"])
    equal(os.listdir(lab.path("there")), [])
    lab.fails("chaos", lab.path("s.yaml"), "--agents", "0", says="--agents")
    lab.fails("chaos", lab.path("s.yaml"), "--full-disk", "9 apples", says="--full-disk")
    lab.fails("chaos", lab.path("s.yaml"), "--full-disk", "64MiB", says="with a --home")
    lab.fails("chaos", lab.path("s.yaml"), "--full-disk", "9999TiB", "--home",
              lab.path("full"), says=["file system of", "expected a dedicated one"])
    assert not os.path.exists(lab.path("full"))
    lab.fails("chaos-trial", "--", "true", says="command of `winnow chaos`")


main(clean, partitions, direct, lost_point, invented_point,
     as_the_agent_reads, project, as_it_speaks, ran_twice, failing_program, blamed_program,
     bad_input)

# SPDX-License-Identifier: Apache-2.0
"""Sweeps that go wrong say why, pause, and can be resumed."""

from lab import equal, grid, main

import os


def no_such_program(lab):
    text = grid("g", 3, 4).replace("command: [sh,", "command: [no-such-program,")
    result = lab.winnow("run", lab.write("sweep.yaml", text), status=1)
    assert "paused: the first 3 trials all failed" in result.err, result
    assert "winnow resume g" in result.err, result
    assert "failed: cannot execute 'no-such-program': No such file" in result.err, result
    trial = lab.json("trials", "--state", "failed")[0]
    assert "no-such-program" in trial["cause"], trial
    equal(lab.state(), "paused")


def broken_after_the_end(lab):
    path = lab.write("sweep.yaml", grid("g", 9, 9, "test ! -e broken && echo value={x}",
                                        "budget: {trials: 20}\n"))
    lab.winnow("run", path)
    lab.write("broken", "")
    result = lab.winnow("resume", "g", "--trials", "40", "--slots", "1", status=1)
    assert "paused: the last 3 trials all failed" in result.err, result


# What a trial does, and what is said of the first one.
REASONS = [
    ("import torchvisionaire", "No module named 'torchvisionaire' (exit status 1)"),
    ("import sys; sys.exit('\\033[31mno data in here\\033[0m\\n\\n  ')",
     "no data in here (exit status 1)"),
    ("import os; print('epoch 1', flush=True); os.kill(os.getpid(), 9)",
     "Killed (exit status 137)"),
    ("print('Error ' + 'x' * 9000); raise SystemExit(3)", "xxx… (exit status 3)"),
]


def first_reason(lab):
    """`run`, `ls` and `explain` tell what the first trial died of, since the sweep went on last."""
    for program, reason in REASONS:
        lab.write("train.py", program + "\n")
        path = lab.write("sweep.yaml", grid("g", 3, 1, "python3 train.py {x}"))
        result = lab.winnow("run", "--new", path, "--slots", "1", status=1)
        assert "g/0 failed: " in result.err and reason in result.err, result
        assert reason in lab.winnow("explain").out, lab.winnow("explain")
        assert reason in lab.json("ls")[0]["failure"]["reason"]
    lab.write("train.py", "raise SystemExit('something else')\n")
    path = lab.write("sweep.yaml", grid("g", 3, 2, "python3 train.py {x} {y}"))
    lab.winnow("run", "--new", path, "--slots", "1", status=1)
    lab.write("train.py", "raise SystemExit('and now this')\n")
    result = lab.winnow("resume", "last", "--slots", "1", status=1)
    assert "g/3 failed: and now this" in result.err, result
    lab.winnow("pause", "last", status=None)


def quoted_output(lab):
    """What a program printed may stand in the cause and decides nothing."""
    text = grid("g", 3, 1, "echo ran without \'x\'; echo no data in here; exit 3",
                "on_log: [{match: without, do: no-retry}]")
    lab.winnow("run", lab.write("sweep.yaml", text), "--slots", "1", status=1)
    reason = lab.json("ls")[0]["failure"]["reason"]
    assert reason.startswith("no data in here (exit status 3; it printed: ran without"), reason


def not_executable(lab):
    lab.write("tool", "not a program")
    text = grid("g", 3, 4).replace("command: [sh,", "command: [./tool,")
    lab.winnow("run", lab.write("sweep.yaml", text), status=1)
    trial = lab.json("trials", "--state", "failed")[0]
    assert "tool" in trial["cause"] and "ermission denied" in trial["cause"], trial


def objective_never_seen(lab):
    path = lab.write("sweep.yaml", grid("g", 3, 4, "echo valeu={x} loss=2"))
    result = lab.winnow("run", path, "--slots", "1", status=1)
    assert "value" in result.err and "valeu" in result.err and "loss" in result.err, result
    counts = lab.counts()
    equal((counts["finished"], counts["failed"]), (0, 1), "it pauses at once")


def some_fail(lab):
    """Failed trials do not fail a sweep; a failed cell has run."""
    path = lab.write("sweep.yaml", grid("g", 3, 4, "echo value={x}{y}; [ {x}{y} != 23 ]"))
    result = lab.winnow("run", path)
    assert "1 failed" in result.err, result
    counts = lab.counts()
    equal((counts["finished"], counts["failed"]), (11, 1))
    failed = lab.json("trials", "--state", "failed")
    equal(failed[0]["params"], {"x": 2, "y": 3})
    assert "exit status 1" in failed[0]["cause"], failed
    assert "value" not in failed[0] or failed[0]["state"] == "failed"


def time_limit(lab):
    text = grid("g", 1, 1, "trap '' TERM; echo value=1; sleep 600").replace(
        "grace: 1s", "grace: 100ms, time_limit: 300ms")
    lab.winnow("run", lab.write("sweep.yaml", text), status=None)
    trial = lab.json("show", "last/0")
    equal((trial["state"], trial["attempts_list"][0]["end"]), ("failed", "timeout"))


def broken_store(lab):
    lab.winnow("run", lab.write("sweep.yaml", grid("g", 1, 1)))
    lab.spoiled = True
    with open(os.path.join(lab.home, "store.db"), "wb") as f:
        f.write(b"not a database" * 1000)
    lab.fails("run", lab.path("sweep.yaml"), status=1, says="store.db")


main(no_such_program, first_reason, quoted_output, not_executable, objective_never_seen,
     some_fail, time_limit, broken_store, broken_after_the_end)

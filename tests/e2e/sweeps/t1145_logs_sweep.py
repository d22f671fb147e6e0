# SPDX-License-Identifier: Apache-2.0
"""winnow logs of a whole sweep: prefixed, followed to the end, searched, by its tail."""

from lab import equal, grid, main, wait_for

SCRIPT = ("echo begin {x}; for i in 1 2 3 4 5 6 7 8 9; do echo line $i of {x}; done; "
          "echo value={x}")


def sweep(lab):
    once = lab.path("once")
    script = SCRIPT + f"; [ {{x}} != 2 ] || [ -e {once} ] || {{{{ : >{once}; exit 3; }}}}"
    lab.winnow("run", lab.write("sweep.yaml", grid("g", 3, 1, script).replace(
        "run: {grace: 1s}", "run: {grace: 1s, retry: {failed: 1}, parallel: 1}")))


def whole(lab):
    sweep(lab)
    trials = {t["params"]["x"]: t["number"] for t in lab.json("trials", "last")}
    lines = lab.winnow("logs", "last").out.splitlines()
    equal(len(lines), 33)
    for x, number in trials.items():
        prefix = f"{number}.2: " if x == 2 else f"{number}: "
        equal([i for i in lines if i.startswith(prefix)],
              [prefix + "begin %d" % x]
              + [prefix + f"line {i} of {x}" for i in range(1, 10)]
              + [prefix + f"value={x}"])
    equal(len(lab.winnow("logs", "last", "--tail", "2").out.splitlines()), 6)
    equal(lab.winnow("logs", f"last/{trials[1]}", "--tail", "2").out,
          "line 9 of 1\nvalue=1\n")
    equal(lab.winnow("logs", f"last/{trials[1]}", "--tail", "99").out.count("\n"), 11)


def search(lab):
    sweep(lab)
    trials = {t["params"]["x"]: t["number"] for t in lab.json("trials", "last")}
    two = trials[2]
    # Of all attempts.
    equal(lab.winnow("logs", "last", "--grep", "line [37] of 2").out,
          f"{two}: line 3 of 2\n{two}: line 7 of 2\n"
          f"{two}.2: line 3 of 2\n{two}.2: line 7 of 2\n")
    equal(lab.winnow("logs", f"last/{two}", "--grep", "line 3").out,
          "attempt 1: line 3 of 2\nline 3 of 2\n")
    equal(lab.winnow("logs", f"last/{trials[1]}", "--grep", "line [37]", "-C", "1").out,
          "line 2 of 1\nline 3 of 1\nline 4 of 1\n--\n"
          "line 6 of 1\nline 7 of 1\nline 8 of 1\n")
    none = lab.winnow("logs", "last", "--grep", "nowhere", status=1)
    equal((none.out, none.err), ("", ""))
    lab.winnow("logs", "last", "--grep", "(", status=2)
    lab.winnow("logs", "last", "-C", "1", status=2)
    lab.winnow("logs", "last", "--attempt", "1", status=2)


def follow(lab):
    """Ends when the sweep ends, and has shown all of it."""
    go = lab.path("go")
    script = f"echo first {{x}}; while [ ! -e {go} ]; do sleep 0.1; done; echo value={{x}}"
    run = lab.start("run", lab.write("sweep.yaml", grid("g", 4, 1, script).replace(
        "run: {grace: 1s}", "run: {grace: 1s, parallel: 2}")))
    wait_for("two trials", lambda: lab.executing() == 2)
    logs = lab.start("logs", "last", "-f")
    wait_for("their lines", lambda: logs.out().count("first") == 2)
    assert logs.alive()
    lab.write("go", "")
    equal(run.wait(), 0)
    equal(logs.wait(), 0)
    equal(sorted(i.split(": ")[1] for i in logs.out().splitlines()),
          [f"first {x}" for x in range(1, 5)] + [f"value={x}" for x in range(1, 5)])


def interrupted(lab):
    """Nobody runs it any more: following ends, says so, and has shown all there is."""
    # One that paused itself, and its process ended.
    lab.winnow("run", lab.write("bad.yaml", grid("bad", 2, 2, "echo no; exit 3")), status=1)
    said = lab.winnow("logs", "bad", "-f", status=1)
    assert said.out.count("no\n") >= 3 and "winnow resume bad" in said.err, said
    run = lab.start("run", lab.write("sweep.yaml", grid("g", 2, 1, "echo first {x}; sleep 600")))
    wait_for("a trial", lambda: lab.executing() > 0)
    follows = [lab.start("logs", ref, "-f") for ref in ("last", "last/0")]
    for logs in follows:
        logs.wait_out("first")
    run.kill()
    for logs in follows:
        equal(logs.wait(), 1)
        assert "no command is running this sweep" in logs.err(), logs.err()
        assert "winnow resume last\n" in logs.err(), logs.err()


def long(lab):
    """The middle goes, and that is said where it was."""
    script = ("i=0; while [ $i -lt 100000 ]; do echo line $i; i=$((i+1)); done;"
              " echo value={x}")
    lab.winnow("run", lab.write("sweep.yaml", grid("g", 1, 1, script)),
               "--log-limit", "256KiB")
    lines = lab.winnow("logs", "last/0").out.splitlines()
    at = [i for i, line in enumerate(lines) if line.startswith("[winnow: ")]
    equal(len(at), 1)
    assert lines[at[0]].endswith(" of output were removed here to save space]")
    assert lines[:10000] == [f"line {i}" for i in range(10000)]
    assert lines[-5000:] == [f"line {i}" for i in range(95001, 100000)] + ["value=1"]
    for tail in (3, 9000, 15000):
        shown = lab.winnow("logs", "last/0", "--tail", str(tail)).out.splitlines()
        assert shown == lines[-tail:], (tail, len(shown), len(lines), at)


main(whole, long, search, follow, interrupted)

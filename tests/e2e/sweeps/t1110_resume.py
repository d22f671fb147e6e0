# SPDX-License-Identifier: Apache-2.0
"""`winnow run` killed by kill -9 and started again comes to the same sweep."""

import os
import re

from lab import all_cells, cells, equal, grid, main, process_alive, wait_for


def kill_and_run_again(lab):
    # Each trial leaves its mark when it has ended; in the first life they are slow.
    slow = lab.write("slow", "")
    script = (f"echo pid $$; echo value={{x}}{{y}}; "
              f"while [ -e {slow} ] && [ {{x}}{{y}} -gt 15 ]; do sleep 0.1; done; "
              f"echo {{x}}{{y}} >>{lab.path('ended')}")
    path = lab.write("sweep.yaml", grid("g", 6, 5, script))
    first = lab.start("run", path, "--slots", "2")
    wait_for("the first trials to end", lambda: len(lab.lines("ended")) >= 5)
    wait_for("two more to run", lambda: lab.executing() == 2
             and lab.counts()["finished"] == 5)
    pids = []
    for number in (5, 6):
        text = wait_for("the log", lambda n=number: lab.winnow(
            "logs", f"last/{n}", status=None).out)
        pids.append(int(text.split()[1]))
    before = lab.json("show", "last")
    first.kill()
    wait_for("the trials' processes to end", lambda: not any(map(process_alive, pids)))
    equal(lab.state(), "running", "a killed sweep stays resumable")
    equal((before.get("interrupted"), lab.json("show")["interrupted"]), (None, True))
    for look in ("ls", "show", "explain"):
        assert "interrupted" in lab.winnow(look).out, look
    os.remove(slow)
    result = lab.winnow("run", path, "--slots", "2")
    assert "resuming sweep g" in result.err, result
    after = lab.json("show", "last")
    equal((after["id"], after["state"]), (before["id"], "finished"))
    trials = lab.json("trials")
    equal(cells(trials), all_cells(6, 5), "cells")
    equal([t["number"] for t in trials], list(range(30)))
    equal([t["state"] for t in trials], ["finished"] * 30)
    equal(len(lab.json("ls")), 1)
    # What had ended did not run again.
    equal(sorted(lab.lines("ended")), sorted(f"{x}{y}" for x, y in all_cells(6, 5)))
    equal([t["attempts"] for t in trials[:7]], [1] * 5 + [2] * 2)


def interrupted_in_every_table(lab):
    path = lab.write("sweep.yaml", grid("g", 2, 3, "[ {x}{y} = 11 ] || exec sleep 600; echo value=1"))
    first = lab.start("run", path, "--slots", "2")
    wait_for("trials to run", lambda: lab.counts().get("finished") and lab.executing() == 2)
    lists = (["trials"], ["runs"], ["runs", "--tree"], ["show", "g/1"])

    def headers():
        return [lab.winnow(*words, "-o", "csv").out.splitlines()[0] for words in lists]

    assert not any("interrupted" in row for row in lab.json("trials") + lab.json("runs"))
    wait_for("the project's tags", lambda: lab.json("show", "g/1")["tags"])
    before = headers()
    first.kill()
    wait_for("the sweep to be interrupted", lambda: lab.json("show").get("interrupted"))
    for words in (*lists, ["runs", "--tree", "g"], ["show", "g", "--descendants"], ["ls"],
                  ["compare", "g/0", "g/1"], ["explain", "g"], ["explain", "g/1"],
                  ["lineage", "g/1"]):
        out = lab.winnow(*words).out
        assert "interrupted" in out, (words, out)
        assert not re.search(r"RUNNING|  running  |\d running|state +running", out), (words, out)
    # Programs see the released states, columns and filters.
    equal([(t["number"], t["state"]) for t in lab.json("trials") if t.get("interrupted")],
          [(t["number"], "running") for t in lab.json("trials", "--state", "running")])
    equal({(r["kind"], r["status"]) for r in lab.json("runs") if r.get("interrupted")},
          {("sweep", "RUNNING"), ("trial", "RUNNING")})
    equal(headers(), before)


def resume_verb(lab):
    hold = lab.write("hold", "")
    script = f"echo value={{x}}{{y}}; while [ -e {hold} ]; do sleep 0.1; done"
    path = lab.write("sweep.yaml", grid("g", 2, 3, script))
    first = lab.start("run", path, "--slots", "2")
    wait_for("trials to run", lambda: lab.executing() == 2)
    first.kill()
    os.remove(hold)
    result = lab.winnow("resume", "last")
    assert "best trial 5: 23" in result.out, result
    equal(cells(lab.json("trials", "--state", "finished")), all_cells(2, 3))
    lab.fails("resume", "last", status=1, says="finished")


def another_run_reports_the_interrupted_sweep(lab):
    def sweep(name, trials):
        return lab.write(f"{name}.yaml", grid(name, trials, 1, "sh train.sh {x}",
                                              "project: {path: project}\n"))

    lab.write("project/train.sh", "echo value=$1; [ $1 = 1 ] || exec sleep 600\n")
    same_place = ("--slots", "2", "--cpus", "2", "--http", "none")
    first = lab.start("run", sweep("a", 5000), *same_place)
    wait_for("a result and the package", lambda: lab.counts().get("finished")
             and "winnow.project.hash" in lab.json("show", "a")["tags"])
    first.end()
    lab.write("project/train.sh", "echo value=-$1\n")
    err = lab.winnow("run", sweep("b", 1), *same_place).err
    assert "sweep a does not continue" in err and "'train.sh'" in err, err
    equal(lab.counts("a")["finished"], 1)
    lab.write("project/train.sh", "echo value=$1; [ $1 = 1 ] || exec sleep 600\n")
    err = lab.winnow("run", sweep("b2", 1), *same_place).err
    lab.winnow("pause", err.split("winnow pause ")[1].split()[0])
    assert "also continues" not in lab.winnow("run", sweep("c", 1), *same_place).err


main(kill_and_run_again, interrupted_in_every_table,
     resume_verb, another_run_reports_the_interrupted_sweep)

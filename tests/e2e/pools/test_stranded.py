# SPDX-License-Identifier: Apache-2.0
"""Results that an agent could not deliver reach the next coordinator, and agents follow
a coordinator that moved."""

import glob
import json
import os
import pathlib
import shutil
import signal

from lab import equal, main, wait_for

TRAIN = """echo begun >> {here}/begun
echo loss=3
until [ -e {here}/go ]; do sleep 0.1; done
sleep 0.15 # long enough for its usage to be reported with its end
echo loss=2
echo loss=1
echo last words
echo "access: $WINNOW_ACCESS."
head -c 2500000 /dev/zero | tr '\\0' w > "$WINNOW_ARTIFACTS/model"
echo whole >> {here}/whole
"""

SWEEP = """sweep: 1
name: s
command: [sh, train.sh]
project: {package: false}
objective: {metric: loss}  # reads WINNOW_PARAMS
space: {x: {float: [0, 1]}}
budget: {trials: 1}
run: {checkpoint: {path: saved}}
"""


def write_project(lab):
    lab.write("train.sh", TRAIN.format(here=lab.folder))
    os.mkdir(lab.path("saved"))


def coordinator(lab, *args):
    process, endpoint = lab.coordinator("tcp://127.0.0.1:*", "--share", ".", *args)
    assert endpoint in lab.read(".winnow/access")
    return process, endpoint


def begin(lab, *args, env=None, lease="30s"):
    """A coordinator, and an agent that runs the only trial."""
    write_project(lab)
    first, _ = coordinator(lab, "--lease", lease)
    lab.winnow("submit", lab.write("s.yaml", SWEEP))
    agent = lab.start("agent", "--slots", "1", *args, env=env)
    wait_for("the trial", lambda: lab.lines("begun"))
    return first, agent


def left(lab, pattern="*"):
    return sorted(glob.glob(lab.path(".winnow/undelivered/*", pattern)))


def finish_alone(lab, agent):
    """The trial ends without a coordinator, and its agent publishes that."""
    agent.wait_err("connection lost")
    lab.write("go", "")
    wait_for("the report with its end", lambda: any(
        b"wall_seconds" in pathlib.Path(p).read_bytes() for p in left(lab, "*.bundle")))


def leave_results(lab, idle=None):
    """The agent exits, as idle or on TERM, and its work-dir goes with its job."""
    first, agent = begin(lab, "--work-dir", "node", *(["--idle-exit", idle] if idle else []))
    first.kill()
    finish_alone(lab, agent)
    equal(agent.wait() if idle else agent.end(), 0)
    assert "the next coordinator collects them" in agent.err(), agent.err()
    shutil.rmtree(lab.path("node"))


def check_whole(lab):
    """It ran once, and everything of it is there once."""
    wait_for("the sweep's end", lambda: lab.state() == "finished")
    equal(lab.lines("begun"), ["begun"])
    equal([(t["state"], t["value"]) for t in lab.json("trials")], [("finished", 1)])
    equal(lab.winnow("logs", "s/0").out, "loss=3\nloss=2\nloss=1\nlast words\naccess: .\n")
    points = map(json.loads, lab.winnow("export", "--points", "--format", "jsonl").out
                 .splitlines())
    equal([p["value"] for p in points if p["key"] == "loss"], [3, 2, 1])
    wait_for("the file", lambda: [f["state"] for f in lab.json("artifacts", "s/0")] == ["here"])
    lab.winnow("artifacts", "s/0", "model", "--to", "got")
    equal(lab.read("got/model"), "w" * 2500000)


def idle_agent_leaves_results_to_run(lab):
    """`run` has a free agent of its own from the start, and closes with the sweep."""
    leave_results(lab, idle="3s")
    assert "winnow resume collects" in lab.winnow("backup", "before").err
    assert "winnow resume collects" in lab.winnow("doctor", "-o", "json").out
    lab.winnow("run", "s.yaml", "--http", "none")
    assert "undelivered" not in lab.winnow("backup", "after").err
    check_whole(lab)
    equal(left(lab), [])
    equal(glob.glob(lab.path("saved/*/*")), [])


def collecting_twice_changes_nothing(lab):
    """As after a coordinator that was killed before it removed what it had stored."""
    leave_results(lab)
    shutil.copytree(lab.path(".winnow/undelivered"), lab.path("again"))
    for _ in range(2):
        shutil.copytree(lab.path("again"), lab.path(".winnow/undelivered"), dirs_exist_ok=True)
        process, _ = coordinator(lab)
        wait_for("the collection", lambda: not left(lab))
        process.kill()
    coordinator(lab)  # has nothing to collect, but may have to hash the file
    check_whole(lab)


def killed_agent_of_a_requeued_trial(lab):
    """The trial is queued again already, and another agent is free for it at once."""
    first, agent = begin(lab, "--work-dir", "node", lease="1s")
    agent.signal(signal.SIGSTOP)
    wait_for("the lease's end", lambda: lab.counts().get("queued") == 1)
    first.kill()
    agent.signal(signal.SIGCONT)
    finish_alone(lab, agent)
    wait_for("its file", lambda: left(lab, "*." + "?" * 64))
    agent.kill()
    lab.winnow("resume", "s")
    check_whole(lab)


def damaged_and_foreign_files(lab):
    leave_results(lab)
    good = left(lab, "*.bundle")[-1]
    there = os.path.dirname(good)
    with open(good, "rb") as f:
        data = f.read()
    for name, content in [("a.bundle", b""), ("b.bundle", data[:60]),
                          ("c.bundle", data[:16] + b"0" * 32 + data[48:]),
                          ("d.bundle", data[:70] + b"\xff" + data[71:]), ("notes.txt", b"")]:
        with open(os.path.join(there, name), "wb") as f:
            f.write(content)
    os.mkdir(os.path.join(there, "e.bundle"))
    os.mkfifo(os.path.join(there, "f.bundle"))
    result = lab.winnow("run", "s.yaml", "--http", "none")
    check_whole(lab)
    equal(result.err.count("results_not_collected"), 4)
    equal([os.path.basename(p) for p in left(lab)],
          [f"{c}.bundle.damaged" for c in "abcd"] + ["e.bundle", "f.bundle", "notes.txt"])


def agent_without_a_shared_directory(lab):
    """It stays though it is idle; after TERM the next process delivers."""
    write_project(lab)
    first, endpoint = lab.coordinator()
    lab.winnow("submit", lab.write("s.yaml", SWEEP))
    agent = lab.agent(endpoint, "a", "--slots", "1", "--idle-exit", "3s")
    wait_for("the trial", lambda: lab.lines("begun"))
    first.kill()
    lab.write("go", "")
    agent.wait_err("staying until a coordinator")
    equal(agent.end(), 0)
    assert f"undelivered results are in '{lab.path('agents', 'a')}'" in agent.err(), agent.err()
    lab.agent(lab.coordinator()[1], "a")
    check_whole(lab)


def agent_leaves_a_frozen_coordinator(lab):
    """… for its successor, and not for one with other keys. The variable names the access file."""
    env = {"WINNOW_ACCESS": lab.path(".winnow/access")}
    first, agent = begin(lab, "--work-dir", "node", env=env, lease="3s")
    first.signal(signal.SIGSTOP)
    other = lab.start("coordinator", "--home", "other", "--share", ".", "--http", "none",
                      "--listen", "tcp://127.0.0.1:*")
    agent.wait_err("keys of another coordinator")
    other.end()
    # A copy stands for the same home on another host, where its lock does not count. With
    # place.json it would become an independent home.
    shutil.copytree(lab.home, lab.path("moved"),
                    ignore=shutil.ignore_patterns("*.sock", "place.json"))
    lab.home = lab.env["WINNOW_HOME"] = lab.path("moved")
    _, endpoint = coordinator(lab)
    agent.wait_err(f"connected to {endpoint}")
    equal(agent.err().count("has moved"), 1)
    assert "connection lost" not in agent.err(), agent.err()
    lab.write("go", "")
    check_whole(lab)
    lab.env["WINNOW_ACCESS"] = lab.path("none")
    lab.fails("agent", says="WINNOW_ACCESS: cannot use")


def jobs_leave_no_work_dirs(lab):
    """… and are one agent to the coordinator all the same."""
    coordinator(lab)
    names = set()
    for job in "123":
        agent = lab.start("agent", env={"SLURM_JOB_ID": job})
        names.add(agent.wait_err(r"connected to \S+ as (\S+),").group(1))
        equal(len(glob.glob(lab.path(".winnow-agent*"))), 1)
        equal(agent.end(), 0)
        equal(glob.glob(lab.path(".winnow-agent*")), [])
    equal(len(names), 1)


main(idle_agent_leaves_results_to_run, collecting_twice_changes_nothing,
     killed_agent_of_a_requeued_trial, damaged_and_foreign_files,
     agent_without_a_shared_directory, agent_leaves_a_frozen_coordinator,
     jobs_leave_no_work_dirs)

# SPDX-License-Identifier: Apache-2.0
"""Sweeps of a directory on a network file system without locks, used from several nodes."""

import json
import os
import shutil
import re
import signal
import sys
import urllib.request

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.join(HERE, "..", "lib")]
from lab import TIMEOUT_S, equal, main, wait_for  # noqa: E402
from nodes import PretendedNodes  # noqa: E402

SWEEP = """sweep: 1
name: s
command: [sh, -c, "echo {x} >>starts; until [ {x} != 3 -o -e go ]; do sleep 0.05; done;
  echo model {x} >$WINNOW_ARTIFACTS/model; echo loss={x}"]
objective: {metric: loss}
space: {x: {int: [1, 4]}}
search: {sampler: grid}
project: {package: false}
run: {grace: 1s}
"""
RUN = ("run", "s.yaml", "--http", "none", "--slots", "1")


def on_nodes(test):
    def wrapped(lab):
        nodes = PretendedNodes(lab.folder, 2)
        lab.write("s.yaml", SWEEP)
        lab.env.update(WINNOW_HOME="", WINNOW_HOME_LEASE="1s")
        try:
            test(lab, *({**nodes.env(n), "XDG_STATE_HOME": f"{nodes.local}/{n}/state"}
                        for n in range(2)))
        finally:
            nodes.close()
    wrapped.__name__ = test.__name__
    return wrapped


def values(lab, env):
    return sorted(t["value"] for t in lab.json("trials", env=env) if t["state"] == "finished")


def blocked_run(lab, env):
    run = lab.start(*RUN, env=env)
    wait_for("the trial that waits", lambda: "3" in lab.lines("starts"))
    done = len(lab.lines("starts")) - 1
    wait_for("the results before it", lambda: len(values(lab, env)) == done)
    return run, values(lab, env)


@on_nodes
def a_command_on_another_node_serves_its_page(lab, first, second):
    """The nodes share their ports, so only a page that outlives the coordinator is its own."""
    coordinator = lab.start("coordinator", "--http", "127.0.0.1:0", env=first)
    coordinator.wait_out("ready")
    run = lab.start("run", "s.yaml", "--slots", "1", "--http", "127.0.0.1:0", env=second)
    run.wait_err("watch it at")
    api = re.search(r"watch it at (http://[^/]+)", run.err())[1] + "/api/winnow/v1/"
    wait_for("the trial that waits", lambda: "3" in lab.lines("starts"))

    def steer(action):
        request = urllib.request.Request(f"{api}sweeps/s/{action}", b"{}",
                                         {"Content-Type": "application/json"})
        urllib.request.urlopen(request, timeout=TIMEOUT_S).close()

    with urllib.request.urlopen(api + "events", timeout=TIMEOUT_S) as events:
        events.readline()
        steer("pause")
        assert any(line.startswith(b"data:") and b"paused" in line for line in events)
    steer("resume")
    equal(coordinator.end(), 0)

    def state():
        try:
            with urllib.request.urlopen(api + "sweeps/s", timeout=TIMEOUT_S) as response:
                return json.load(response)["state"]
        except urllib.error.HTTPError:  # the coordinator is being replaced
            return None
    wait_for("the next coordinator", lambda: state() == "running")
    lab.write("go", "")
    equal(run.wait(), 0, run.err())


@on_nodes
def standby_replaces_a_frozen_coordinator(lab, first, second):
    words = ("coordinator", "--standby", "--share", ".", "--listen", "tcp://127.0.0.1:*",
             "--http", "none")
    primary = lab.start(*words, env=first)
    primary.wait_out("ready")
    standby, spare = (lab.start(*words, env=second) for _ in range(2))
    for process in standby, spare:
        process.wait_err("standing by")
    equal(spare.end(), 0)
    lab.winnow("submit", "s.yaml", env=first)
    lab.start("agent", "--slots", "1", "--work-dir", lab.path("agent"), env=second)
    wait_for("the trial that waits", lambda: "3" in lab.lines("starts"))
    equal(standby.out(), "")
    primary.signal(signal.SIGSTOP)
    standby.wait_out("ready")
    primary.kill()
    lab.write("go", "")
    wait_for("the sweep", lambda: len(values(lab, second)) == 4)
    equal(sorted(lab.lines("starts")), ["1", "2", "3", "4"])
    equal(standby.end(), 0)


@on_nodes
def another_node_continues(lab, first, second):
    run, finished = blocked_run(lab, first)
    equal(values(lab, second), finished, "through the coordinator")
    equal(len(lab.json("agents", env=second)), 1)
    run.kill()
    equal(values(lab, second), finished, "from the journal")
    lab.write("go", "")
    lab.winnow(*RUN, env=second)
    equal(len(lab.json("ls", env=first)), 1)
    equal(values(lab, first), [1, 2, 3, 4])
    equal(sorted(lab.lines("starts")), ["1", "2", "3", "3", "4"])
    best = lab.json("best", env=first)["number"]
    equal(lab.winnow("artifacts", f"s/{best}", "model", "--to", "-", env=first).out, "model 1\n")
    lab.winnow("replay", "s", "--check", env=first)
    lab.winnow("doctor", env=first)
    assert not lab.read(".winnow/store.db").startswith("SQLite"), "SQLite on the mount"


@on_nodes
def attached_and_stopped_from_another_node(lab, first, second):
    del lab.env["WINNOW_HOME_LEASE"]  # nothing dies here, so no lease should expire
    run, _ = blocked_run(lab, first)
    attached = lab.start(*RUN, env=second)
    attached.wait_err("has been started already")
    lab.winnow("stop", "s", env=second)
    equal((run.wait(), attached.wait()), (1, 1))
    assert "sweep s stopped" in attached.err(), attached.err()


@on_nodes
def a_frozen_coordinator_hides_nothing(lab, first, second):
    run, finished = blocked_run(lab, first)
    coordinator = int(re.search(r"process (\d+)", lab.winnow("doctor", env=first).out).group(1))
    os.kill(coordinator, signal.SIGSTOP)
    run.signal(signal.SIGSTOP)
    equal(values(lab, second), finished)
    wait_for("the lease to expire", lambda: lab.json("ls", env=second)[0].get("interrupted"))
    lab.winnow("stop", "s", env=second)
    os.kill(coordinator, signal.SIGCONT)
    run.signal(signal.SIGCONT)
    equal(run.wait(), 1)
    assert "sweep s stopped" in run.err(), run.err()
    equal(lab.json("ls", env=first)[0]["state"], "stopped")


def make_old_home(lab, env):
    """Where releases without shared homes put it."""
    home = f"{env['XDG_STATE_HOME']}/winnow/homes{lab.folder}"
    lab.write("go", "")
    lab.winnow(*RUN, "--home", home)
    return home


@on_nodes
def an_old_home_is_found_and_moved(lab, first, second):
    home = make_old_home(lab, first)
    before = lab.json("trials", "--home", home, env=first)
    # As `--pool` left it. Commands must not take it for a coordinator to connect to.
    os.chmod(lab.write(".winnow/access", "# winnow coordinator at tcp://127.0.0.1:1\n"), 0o600)
    for words in (RUN, ("coordinator", "--http", "none"), ("ls",)):
        refused = lab.winnow(*words, status=1, env=first)
        assert "run winnow move-home" in refused.err, refused
    lab.winnow("move-home", env=first)
    assert not os.path.exists(home)
    equal(lab.json("trials", env=second), before)
    lab.winnow("doctor", env=second)
    lab.winnow(*RUN, env=second)
    equal(len(lab.lines("starts")), 4, "starts")


@on_nodes
def a_backup_continues_but_an_exported_home_does_not(lab, first, second):
    home = make_old_home(lab, {"XDG_STATE_HOME": first["TMPDIR"]})
    lab.winnow("backup", "copy", "--home", home)
    lab.winnow(*RUN, "--home", "copy", env=second)
    shutil.copytree(home, lab.path("exported"), symlinks=True)
    assert "winnow move-home" in lab.winnow(*RUN, "--home", "exported", status=2, env=second).err
    lab.winnow("move-home", "--home", "exported", env=second)
    lab.winnow(*RUN, "--home", "exported", env=second)
    equal(len(lab.lines("starts")), 4, "starts")
    equal(len(json.loads(lab.winnow("trials", "--home", "exported", "-o", "json").out)), 4)


@on_nodes
def a_damaged_journal_is_an_error(lab, first, second):
    lab.write("go", "")
    lab.winnow(*RUN, env=first)
    os.remove(lab.path(".winnow/journal/segment-1-1"))
    assert "segment-1-1' is missing" in lab.winnow(*RUN, status=1, env=second).err


main(standby_replaces_a_frozen_coordinator,
     a_command_on_another_node_serves_its_page,
     another_node_continues, attached_and_stopped_from_another_node,
     a_frozen_coordinator_hides_nothing, an_old_home_is_found_and_moved,
     a_backup_continues_but_an_exported_home_does_not,
     a_damaged_journal_is_an_error)

# SPDX-License-Identifier: Apache-2.0
"""Signals that end an agent: its trials end, are reported, and wait for another agent."""

import contextlib
import glob
import os
import signal
import subprocess

from lab import WINNOW, equal, grid, main, process_alive, wait_for

# Saves at TERM, and prints while it does.
SAVES = """trap 'for i in 1 2 3; do echo saving $i; sleep 0.02; done
    echo $WINNOW_TRIAL >>{saved}; exit 0' TERM
for step in {{1..20}}; do
    [ $step = 5 ] && while [ -e {hold} ]; do sleep 0.01 & wait $!; done
    echo step=$step value=$step
done
"""


def saving(lab, n):
    """A sweep of trials that wait at step 5 as long as `hold` is there; the value of a
    whole one is 20."""
    lab.write("hold", "")
    program = lab.write("train.sh", SAVES.format(saved=lab.path("saved"),
                                                 hold=lab.path("hold")))
    text = grid("s", n, 1, f"exec bash {program}")
    return lab.write("s.yaml", text.replace("grace: 1s", "grace: 20s"))


def reach_hold(lab, n):
    wait_for("the middle of the trials", lambda: sum(
        "step=4" in lab.winnow("logs", f"last/{i}", status=None).out
        for i in range(n)) == n)


def tree(pid):
    """All processes below this one, children first."""
    found = []
    for path in glob.glob(f"/proc/{pid}/task/*/children"):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError), open(path) as f:
            for child in f.read().split():
                found += tree(int(child)) + [int(child)]
    return found


def goodbye(lab):
    """An orderly end leaves nobody either, and its trials are queued at once."""
    path = lab.write("sweep.yaml", grid("g", 2, 1, f"echo $$ >>{lab.path('pids')}; "
                                        "echo value={x}; exec sleep 600"))
    coordinator, endpoint = lab.coordinator()
    agent = lab.agent(endpoint, "a", "--slots", "2")
    lab.winnow("submit", path, "--connect", endpoint)
    wait_for("two trials", lambda: len(lab.lines("pids")) == 2)
    equal(agent.end(), 0)
    equal([p for p in map(int, lab.lines("pids")) if process_alive(p)], [])
    trials = lab.json("trials")
    equal([t["state"] for t in trials], ["queued", "queued"])
    equal([len(lab.json("show", f"last/{n}")["attempts_list"]) for n in (0, 1)], [1, 1])
    equal(coordinator.end(), 0)


def ended_with_its_job(lab):
    """A batch system signals the programs a moment before their agent."""
    coordinator, endpoint = lab.coordinator()
    agent = lab.agent(endpoint, "a", "--slots", "2")
    lab.winnow("submit", saving(lab, 2), "--connect", endpoint)
    reach_hold(lab, 2)
    for pid in tree(agent.pid):
        with contextlib.suppress(ProcessLookupError):  # a short `sleep` of the trial's
            os.kill(pid, signal.SIGTERM)
    # The agent would restart the first if the second took much longer to save.
    wait_for("the first to end", lambda: lab.lines("saved"))
    equal(agent.end(), 0)
    equal(set(lab.lines("saved")), {"0", "1"}, "trials that saved")
    equal([t["state"] for t in lab.json("trials")], ["queued", "queued"])
    os.unlink(lab.path("hold"))
    agent = lab.agent(endpoint, "b", "--slots", "2")
    wait_for("the sweep", lambda: lab.state() == "finished")
    for trial in lab.json("trials"):
        shown = lab.json("show", f"last/{trial['number']}")
        equal(([a["end"] for a in shown["attempts_list"]], trial["value"]),
              (["preempted", "exited"], 20))
    equal(agent.end(), 0)
    equal(coordinator.end(), 0)


def signals_of_batch_systems(lab):
    """Each lets the trial save, and it is read meanwhile; also when the agent dies."""
    coordinator, endpoint = lab.coordinator()
    path = saving(lab, 1)
    numbers = [signal.SIGHUP, signal.SIGUSR1, signal.SIGUSR2, signal.SIGXCPU, signal.SIGKILL]
    for n, number in enumerate(numbers):
        agent = lab.agent(endpoint, "a", "--slots", "1")
        if n == 0:
            lab.winnow("submit", path, "--connect", endpoint)
        wait_for(f"attempt {n + 1}", lambda: "step=4" in lab.winnow(
            "logs", "last/0", "--attempt", str(n + 1), status=None).out)
        agent.signal(number)
        wait_for(f"saving at {number}", lambda: os.path.exists(lab.path("saved"))
                 and len(lab.lines("saved")) == n + 1)
        equal(agent.wait(), -signal.SIGKILL if number == signal.SIGKILL else 0)
    equal(coordinator.end(), 0)


def hup_at_a_run(lab):
    """`winnow run` lets its trials save; under nohup it goes on."""
    path = saving(lab, 1)
    run = lab.start("run", path, "--slots", "1")
    reach_hold(lab, 1)
    run.signal(signal.SIGHUP)
    equal(run.wait(), 130)
    equal(len(lab.lines("saved")), 1)
    with open(lab.path("nohup.err"), "w") as err:
        run = subprocess.Popen(["nohup", WINNOW, "run", path, "--slots", "1"], env=lab.env,
                               stdin=subprocess.DEVNULL, stdout=err, stderr=err)
    wait_for("its second attempt", lambda: "step=4" in lab.winnow(
        "logs", "last/0", "--attempt", "2", status=None).out)
    run.send_signal(signal.SIGHUP)
    os.unlink(lab.path("hold"))
    equal(run.wait(60), 0)
    equal(lab.json("show", "last/0")["value"], 20)


main(goodbye, ended_with_its_job, signals_of_batch_systems, hup_at_a_run)

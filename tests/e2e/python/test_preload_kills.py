# SPDX-License-Identifier: Apache-2.0
"""kill -9 of any process of run.preload leaves no process behind, and loses no finished trial."""
import contextlib
import os
import signal
import sys

from lab import equal, main, process_alive, wait_for

# Shorter than the time after which an idle waiting process ends anyway.
GONE_S = 15
LIBRARY = """import os, time
def pause(name):
    with open(f"{os.environ['LAB']}/{name}.pids", "a") as file:
        file.write(f"{os.getpid()}\\n")
    while os.path.exists(f"{os.environ['LAB']}/{name}.hold"):
        time.sleep(0.01)
pause("importing" if os.path.exists(f"{os.environ['LAB']}/0.pids") else "recording")
"""
SCRIPT = "import os, lib\nlib.pause(os.environ['WINNOW_TRIAL'])\nprint('value=1')\n"
# The trials that have finished when the process is killed, and what the next one waits for.
PHASES = {"importing": (1, "importing"), "running": (2, "2"), "idle": (3, None)}


def write_sweep(lab):
    lab.env.update(LAB=lab.folder, PYTHONPATH=lab.path("site-packages"))
    lab.write("site-packages/lib.py", LIBRARY)
    lab.write("project/train.py", SCRIPT)
    return lab.write("project/sweep.yaml", f"""sweep: 1
name: s
command: {sys.executable} train.py {{x}}
objective: {{metric: value}}
space: {{x: {{float: [0, 1]}}}}
search: {{sampler: random}}
budget: {{trials: 3}}
run: {{preload: true, grace: 1s, retry: {{failed: 1, oom: 1, backoff: 0s}}}}
""")


def processes(lab):
    """Each process that the test has started, also indirectly, with its parent."""
    found = {}
    for pid in map(int, filter(str.isdigit, os.listdir("/proc"))):
        with contextlib.suppress(OSError), open(f"/proc/{pid}/environ", "rb") as variables:
            if f"LAB={lab.folder}".encode() in variables.read().split(b"\0"):
                with open(f"/proc/{pid}/stat") as stat:
                    found[pid] = int(stat.read().rpartition(")")[2].split()[1])
    return found


def parent(pid):
    with open(f"/proc/{pid}/stat") as stat:
        return int(stat.read().rpartition(")")[2].split()[1])


def kill(lab, victim, phase):
    finished, pause = PHASES[phase]
    hold = lab.write(f"{pause}.hold", "")
    path = write_sweep(lab)
    coordinator, endpoint = lab.coordinator()
    agent = lab.agent(endpoint, "a", "--slots", "1")
    lab.winnow("submit", path)
    wait_for(phase, lambda: (not pause or lab.lines(f"{pause}.pids"))
             and lab.counts().get("finished") == finished)
    waiting = int(lab.lines("importing.pids")[0])
    subreaper = parent(waiting)
    server = parent(subreaper)
    equal(parent(server), agent.pid)
    # The launcher or the trial.
    others = [pid for pid, of in processes(lab).items() if of == subreaper and pid != waiting]
    equal(len(others), 0 if phase == "idle" else 1)
    pid, doomed = {"agent": (agent.pid, [server, subreaper, waiting, *others]),
                   "server": (server, []),  # attempts continue without it
                   "subreaper": (subreaper, [waiting, *others]),
                   "waiting": (waiting, []),
                   "launcher": (others and others[0], [waiting])}[victim]
    os.kill(pid, signal.SIGKILL)
    wait_for("their end", lambda: not any(map(process_alive, [pid, *doomed])), GONE_S)
    os.remove(hold)
    if victim == "agent":
        agent.wait()
        agent = lab.agent(endpoint, "a", "--slots", "1")
    lab.winnow("edit", "s", "--set", "budget.trials=5")
    wait_for("all trials", lambda: lab.counts().get("finished") == 5)
    attempts = [trial["attempts"] for trial in lab.json("trials", "s")]
    is_interrupted = victim not in ("waiting", "server") and phase != "idle"
    equal(attempts[:finished + 1], [1] * finished + [2 if is_interrupted else 1], "attempts")
    equal([len(lab.lines(f"{number}.pids")) for number in range(finished)], [1] * finished)
    equal(lab.json("show", "s/4")["tags"]["winnow.preload"], "preloaded")
    helpers = [server, subreaper, parent(int(lab.lines("importing.pids")[-1]))]
    agent.end()
    coordinator.end()
    wait_for("no process", lambda: not processes(lab) and not any(map(process_alive, helpers)),
             GONE_S)


def case(victim, phase):
    def test(lab):
        kill(lab, victim, phase)
    test.__name__ = f"{victim}_{phase}"
    return test


def waiting_process_ends_with_the_command(lab):
    lab.winnow("run", write_sweep(lab), "--slots", "1", "--http", "none")
    equal([process_alive(pid) for pid in lab.lines("importing.pids")], [False])


def interrupt_while_importing(lab):
    lab.write("importing.hold", "")
    run = lab.start("run", write_sweep(lab), "--slots", "1", "--http", "none")
    waiting, = wait_for("the import", lambda: lab.lines("importing.pids"))
    run.end(GONE_S)
    assert not process_alive(waiting)
    os.remove(lab.path("importing.hold"))
    lab.winnow("run", "project/sweep.yaml", "--slots", "1", "--http", "none")
    equal(lab.counts()["finished"], 3)


TESTS = [waiting_process_ends_with_the_command, interrupt_while_importing,
         case("launcher", "importing"),
         *(case(victim, phase) for victim in ("waiting", "subreaper", "server", "agent")
           for phase in PHASES)]
main(*(test for test in TESTS if sys.argv[1:] in ([], [test.__name__])))

# SPDX-License-Identifier: Apache-2.0
"""Commands for a detached sweep whose coordinator job is still running, or is exiting."""

import glob
import json
import os

from lab import equal, grid, main, process_alive, wait_for
from mock_pool import pool_program

# A batch system whose jobs are processes of this machine. An ended job stays listed while
# the file hold-agent or hold-coordinator exists. One `look` runs the commands in `fault`.
SITE = pool_program(
    look="mv fault fault.used 2>/dev/null && . ./fault.used", cancel="touch cancelled; kill $pid",
    status="[[ $name = *coordinator* ]] && hold=hold-coordinator || hold=hold-agent; "
           '[ -e $hold ] && state=runs; reason=$(tail -n 1 "$name.log")')
WAITS = "echo {x} >>starts; until [ -e go{x} ]; do sleep 0.05; done; echo value={x}"
DETACH = ("--detach", "--coordinator", "job")
RUN = ("run", "s.yaml", "--http", "none", "--listen", "tcp://127.0.0.1:*", "--pool", "./site",
       "--max-jobs", "1", "--time", "1h", *DETACH)
RESUME = ("resume", "s", *DETACH)


def start(lab, trials, *options):
    os.chmod(lab.write("site", SITE), 0o755)
    lab.write("s.yaml", grid("s", trials, 1, WAITS))
    lab.winnow(*RUN, *options)


def await_no_jobs(lab):
    wait_for("the end of all jobs", lambda: not any(
        process_alive(int(lab.read(path) or os.getpid())) for path in glob.glob(lab.path("*.pid"))))


def finish(lab, trials):
    lab.write(f"go{trials}", "")
    wait_for("the sweep's end", lambda: lab.state("s") == "finished")
    equal(lab.lines("starts"), [str(x + 1) for x in range(trials)])
    await_no_jobs(lab)


def pause_after(lab, x):
    wait_for(f"trial {x}", lambda: str(x) in lab.lines("starts"))
    lab.winnow("pause", "s")
    # Or the agent may start a prefetched trial, which would wait for its own file.
    wait_for("the recall", lambda: all(
        attempt.get("end") for trial in lab.json("trials", "s") if trial["state"] == "queued"
        for attempt in lab.json("show", trial["run_id"]).get("attempts_list", [])))
    lab.write(f"go{x}", "")


def resuming_while_the_coordinator_exits(lab):
    start(lab, 4)
    lab.write("hold-coordinator", "")
    for x, command in enumerate((RESUME, RUN), 1):
        lab.write("hold-agent", "")
        pause_after(lab, x)
        wait_for("the job to be cancelled", lambda: os.path.exists(lab.path("cancelled")))
        os.remove(lab.path("cancelled"))
        again = lab.start(*command)
        again.wait_err("previous command to exit")
        os.remove(lab.path("hold-agent"))
        equal(again.wait(), 0, again.err())
    pause_after(lab, 3)  # this job is not held, so it may end before it is cancelled
    await_no_jobs(lab)
    lab.winnow(*RESUME)
    finish(lab, 4)


def correcting_the_setup(lab):
    error = "no such environment " * 6 + "at all"
    lab.write("setup", f"echo {error} >&2; exit 1")
    start(lab, 1, "--before", "sh setup")
    wait_for("the whole error", lambda: error in lab.winnow("pool").err)
    assert error in lab.winnow("ls").err
    assert "changed options" in lab.winnow(*RUN, "--before", "echo corrected").err
    same = lab.winnow(*RUN, "--before", "echo corrected").err
    assert "no effect" not in same and "options" not in same, same
    finish(lab, 1)
    assert "corrected" in json.loads(lab.read(glob.glob(lab.path("home/launch.d/*"))[0]))["pool"]


def silent_failures_of_the_pool_program(lab):
    start(lab, 1)
    lab.write("fault", "kill $$")
    wait_for("the terminated call", lambda: not os.path.exists(lab.path("fault")))
    lab.write("fault", "exit 3")
    finish(lab, 1)
    [warning] = [line for line in lab.lines("home/coordinator.log") if "pool '" in line]
    assert "look' ended with exit status 3" in warning, warning


main(resuming_while_the_coordinator_exits, correcting_the_setup,
     silent_failures_of_the_pool_program)

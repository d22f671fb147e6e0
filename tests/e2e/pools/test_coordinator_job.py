# SPDX-License-Identifier: Apache-2.0
"""`winnow run --pool slurm --detach` on a real Slurm: the coordinator is a job."""

import json
import os
import re
import signal
import sys

from lab import equal, grid, main, wait_for
from slurm_site import Slurm, missing

WAITS = "echo {x} >>starts; until [ -e go ]; do sleep 0.05; done; echo value={x}"
RUN = ("run", "s.yaml", "--http", "none", "--pool", "slurm", "--max-jobs", "1", "--detach",
       "--set", "space.x.int=[1, 2]", "--", "--cpus-per-task", "2", "--comment=lab")


def coordinator_jobs(slurm, column="%i"):
    listed = slurm.ask("squeue", "-h", "-t", "pending,running", "-o", f"%j {column}")
    return [line.split(None, 1)[1] for line in listed.splitlines() if "coordinator" in line]


def coordinator_pids(lab):
    return [int(pid) for pid in re.findall(r'process="process (\d+)',
                                           lab.read("home/coordinator.log"))]


def await_coordinator(lab, count):
    wait_for(f"coordinator {count}", lambda: len(coordinator_pids(lab)) == count
             and lab.winnow("agents", status=None).status == 0)


def check_arrays_are_refused(lab, slurm):
    assert "set --max-jobs" in lab.winnow(*RUN, "--array=1-2", status=1).err
    equal(slurm.jobs(), [])


def check_start_and_attach(lab, slurm):
    assert "winnow stop s" in lab.winnow(*RUN).err
    equal(coordinator_jobs(slurm, "%C %k"), ["1 lab"], "CPUs and comment")
    wait_for("the trial", lambda: lab.executing())
    assert "has been started already" in lab.winnow(*RUN).err
    equal(len(coordinator_jobs(slurm)), 1)


def check_crash(lab, slurm):
    before = coordinator_jobs(slurm)
    os.kill(coordinator_pids(lab)[-1], signal.SIGKILL)
    await_coordinator(lab, 2)
    assert coordinator_jobs(slurm) != before


def check_scancel(lab, slurm):
    slurm.ask("scancel", *coordinator_jobs(slurm))
    wait_for("only the agent's job", lambda: len(slurm.jobs()) == 1)
    listed = lab.winnow("ls")
    assert "resume s --detach" in listed.out, listed
    lab.write("go", "")
    lab.winnow("resume", "s", "--detach")
    wait_for("the end of all jobs", lambda: not slurm.jobs())
    equal(lab.state("s"), "finished")
    equal(sorted(lab.lines("starts")), ["1", "2"])


def check_crash_loop_is_bounded(lab, slurm):
    os.remove(lab.path("go"))
    earlier = len(coordinator_pids(lab))  # a pool's job may have taken over in place of one
    lab.winnow(*RUN[:2], "--new", *RUN[2:])
    await_coordinator(lab, earlier + 1)
    # A pool's job that starts just after the crash would take over, and reset the count.
    wait_for("the trial", lambda: len(lab.lines("starts")) == 3)
    state = "home/launch.d/" + lab.json("show", "s")["id"]
    launch = json.loads(lab.read(state))
    equal(launch["job_starts"], 1)
    lab.write(state, json.dumps({**launch, "job_starts": 10}))
    os.kill(coordinator_pids(lab)[-1], signal.SIGKILL)
    wait_for("no coordinator job", lambda: not coordinator_jobs(slurm))
    assert "failed 10 times in a row" in lab.read("home/coordinator.log")
    lab.winnow("stop", "s")
    wait_for("the end of all jobs", lambda: not slurm.jobs())


def check_one_running_job_is_enough(lab, slurm):
    slurm.ask("scontrol", "update", "PartitionName=usual", "Nodes=n1")
    lab.write("one.yaml", grid("one", 2, 1))
    lab.winnow("run", "one.yaml", "--http", "none", "--pool", "slurm", "--max-jobs", "1",
               "--detach", "--coordinator-args=--exclusive")
    wait_for("the sweep", lambda: lab.state("one") == "finished")
    assert "taking over in a job of the pool" in lab.read("home/coordinator.log")
    wait_for("the end of all jobs", lambda: not slurm.jobs())


def test_jobs(lab):
    slurm = Slurm(lab.path("slurm"))
    lab.env.update(slurm.env)
    lab.write("s.yaml", grid("s", 5, 1, WAITS))
    try:
        check_start_and_attach(lab, slurm)
        check_crash(lab, slurm)
        check_scancel(lab, slurm)
        check_crash_loop_is_bounded(lab, slurm)
        check_one_running_job_is_enough(lab, slurm)
        check_arrays_are_refused(lab, slurm)
    except BaseException:
        print(*lab.lines("home/coordinator.log"), sep="\n")
        raise
    finally:
        slurm.close()


if __name__ == "__main__":
    why = missing()
    if why is not None:
        print("skipped:", why)
        sys.exit(0)
    main(test_jobs)

# SPDX-License-Identifier: Apache-2.0
"""A detached workflow on a real Slurm: each coordinator job runs the command again."""

import json
import os
import signal
import sys

from lab import equal, main, wait_for
from slurm_site import Slurm, missing

WORKFLOW = """sweep: 1
name: w
steps:
  fetch:
    command: sh -c 'echo fetch >>{starts}; echo 1 >data'
    code: [code.txt]
    cache: false
    outputs: [data]
  fit:
    command: sh -c 'cat {{fetch/data}}; echo fit >>{starts}; until [ -e {go} ]; do sleep 0.1; done'
    code: [code.txt]
"""
RUN = ("run", "w.yaml", "--http", "none", "--pool", "slurm", "--max-jobs", "1", "--again", "fit",
       "--detach", "-o", "json")


def command_pids(lab):
    home = os.fsencode("--home=" + os.path.realpath(lab.home))
    pids = []
    for pid in filter(str.isdigit, os.listdir("/proc")):
        try:
            with open(f"/proc/{pid}/cmdline", "rb") as file:
                pids += [int(pid)] if file.read().split(b"\0")[1:3] == [b"run", home] else []
        except OSError:
            pass
    return pids


def check_crash(lab, slurm):
    first = json.loads(lab.winnow(*RUN).out)
    equal((first["state"], sorted(first["steps"])), ("running", ["fetch", "fit"]))
    wait_for("the second step", lambda: "fit" in lab.lines("starts"))
    again = lab.winnow(*RUN)
    assert "has been started already" in again.err
    equal(json.loads(again.out)["run"], first["run"])
    [killed] = command_pids(lab)
    os.kill(killed, signal.SIGKILL)
    wait_for("the next command", lambda: set(command_pids(lab)) - {killed})
    lab.write("go", "")
    wait_for("the end of all jobs", lambda: not slurm.jobs())
    equal(lab.lines("starts"), ["fetch", "fit"])
    equal(json.loads(lab.winnow("show", first["run"], "-o", "json").out)["status"], "FINISHED")


def check_stop(lab, slurm):
    os.remove(lab.path("go"))
    lab.winnow(*RUN)
    wait_for("both steps again", lambda: len(lab.lines("starts")) == 4)
    lab.winnow("stop", "w")
    wait_for("the end of all jobs", lambda: not slurm.jobs())
    equal(lab.state("w.fit"), "stopped")


def test_workflow(lab):
    slurm = Slurm(lab.path("slurm"))
    lab.env.update(slurm.env)
    lab.write("code.txt", "")
    lab.write("w.yaml", WORKFLOW.format(starts=lab.path("starts"), go=lab.path("go")))
    try:
        check_crash(lab, slurm)
        check_stop(lab, slurm)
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
    main(test_workflow)

# SPDX-License-Identifier: Apache-2.0
"""The working copies of a killed agent are removed, and only those."""
import glob
import os
import signal

from lab import Lab, Process, equal, grid, main, process_alive, wait_for

OPTIONS = ("--slots", "1", "--http", "none")


def copies(lab: Lab) -> "list[str]":
    return glob.glob(f"{lab.home}/agent*/attempts/project.*")


def start(lab: Lab, checkpoint: str = "none") -> "tuple[Process, int]":
    """Returns the command and its helper's pid, once the trial runs."""
    lab.write("neighbour/data", "kept")
    script = (f"[ -e {lab.path('started')} ] || (echo 1 >model; echo >{lab.path('started')}; "
              "sleep 600); echo value=1")
    sweep = grid("s", 1, 1, script, "project: {copy: true}\nartifacts: [model]\n")
    lab.write("p/s.yaml", sweep.replace("run: {", f"run: {{checkpoint: {checkpoint}, "))
    run = lab.start("run", "p/s.yaml", *OPTIONS)
    wait_for("the trial", lambda: os.path.exists(lab.path("started")) and lab.executing())
    return run, int(lab.read(f"{lab.home}/agent/helper").split()[0])


def the_helper_removes_them(lab: Lab) -> None:
    run, helper = start(lab)
    lab.winnow("gc")
    equal(len(copies(lab)), 1, "those of a running agent")
    run.kill()
    wait_for("the helper's exit", lambda: not process_alive(helper))
    equal((copies(lab), lab.read("neighbour/data")), ([], "kept"))


def recovery_keeps_its_files(lab: Lab) -> None:
    run, helper = start(lab, "local")
    run.kill()
    wait_for("the helper's exit", lambda: not process_alive(helper))
    copy, = glob.glob(f"{lab.home}/agent/checkpoints/*/0.files/project")
    equal([name for top, directories, files in os.walk(copy)
           for name in directories + files if os.path.islink(f"{top}/{name}")], [])
    lab.winnow("run", "p/s.yaml", *OPTIONS)
    assert "model" in lab.winnow("artifacts", "s/0").out


def gc_removes_them(lab: Lab) -> None:
    run, helper = start(lab)
    run.signal(signal.SIGSTOP)  # or it starts another helper
    os.waitid(os.P_PID, run.popen.pid, os.WSTOPPED)
    os.kill(helper, signal.SIGKILL)
    wait_for("the helper's exit", lambda: not process_alive(helper))
    run.kill()
    lab.winnow("gc", "--dry-run")
    equal(len(copies(lab)), 1)
    lab.winnow("gc")
    equal((copies(lab), lab.read("neighbour/data")), ([], "kept"))


def run_removes_those_of_jobs(lab: Lab) -> None:
    dead, live = (lab.write(f".winnow-agent-{host}/attempts/project.abcdef/file", "")
                  for host in ("a", "b"))
    lab.write(".winnow-agent-b/owner", "another-machine 1 1\n")
    lab.winnow("run", lab.write("s.yaml", grid("s", 1, 1)), *OPTIONS)
    equal((os.path.exists(dead), os.path.exists(live)), (False, True))


main(the_helper_removes_them, recovery_keeps_its_files, gc_removes_them, run_removes_those_of_jobs)

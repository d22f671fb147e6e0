# SPDX-License-Identifier: Apache-2.0
"""`winnow run --detach` on this machine, and a pool's jobs when the terminal is lost."""

import os
import re
import signal
import tempfile

from lab import equal, grid, main, process_alive, wait_for
from mock_pool import pool_program

WAITS = "echo {x} >>starts; until [ -e go ]; do sleep 0.05; done; echo value={x}"


def detach(lab, *words):
    started = lab.winnow("run", "s.yaml", "--http", "none", "--detach", *words)
    return int(re.search(r"in the background as process (\d+)", started.err).group(1)), started


def returns_attaches_and_finishes(lab):
    lab.write("s.yaml", grid("s", 2, 1, WAITS))
    pid, started = detach(lab, "--slots", "1")
    assert "winnow top s\n" in started.err and "winnow stop s\n" in started.err, started
    equal(os.getsid(pid), pid, "its session")
    again = lab.winnow("run", "s.yaml", "--detach")
    assert "has been started already" in again.err, again
    lab.write("other.yaml", grid("s", 3, 1, WAITS))
    lab.fails("run", "other.yaml", "--detach", says="its file differs in space")
    following = lab.start("run", "s.yaml")
    following.wait_err("following it")
    lab.write("go", "")
    equal(following.wait(), 0)
    assert "best trial" in following.out(), following.out()
    wait_for("the coordinator to exit", lambda: not process_alive(pid))
    equal(sorted(lab.lines("starts")), ["1", "2"])
    assert "best trial" in lab.read("home/coordinator.log")
    assert "best trial" in lab.winnow("run", "s.yaml", "--http", "none", "--detach").out


def an_old_launch_file_is_converted(lab):
    lab.write("s.yaml", grid("s", 2, 1, WAITS))
    pid, _ = detach(lab, "--slots", "1")
    os.kill(pid, signal.SIGTERM)
    wait_for("the command to exit", lambda: not process_alive(pid))
    sweep = lab.json("show", "s")["id"]
    state, old = lab.path(f"home/launch.d/{sweep}"), lab.path("home/launch.json")
    os.rename(state, old)
    os.unlink(lab.path(f"home/launches/{sweep}"))
    lab.write("go", "")
    pid, _ = detach(lab)
    wait_for("the command to exit", lambda: not process_alive(pid))
    equal((lab.state("s"), os.path.exists(old), os.path.exists(state)), ("finished", False, True))
    assert '"--slots"' in lab.read(f"home/launch.d/{sweep}"), "the place is kept"


def stays_for_a_later_sweep(lab):
    lab.write("s.yaml", grid("s", 1, 1, WAITS))
    pid, _ = detach(lab)
    lab.winnow("submit", lab.write("t.yaml", grid("t", 2, 1, WAITS)))
    lab.winnow("stop", "s")
    wait_for("the first sweep's trial to end", lambda: lab.counts("s")["running"] == 0)
    lab.write("go", "")
    wait_for("the coordinator to exit", lambda: not process_alive(pid))
    equal(lab.state("t"), "finished")


def errors_reach_the_terminal(lab):
    lab.write("s.yaml", grid("s", 1, 1))
    failed = lab.winnow("run", "s.yaml", "--detach", "--http", "nonsense", status=2)
    assert "nonsense" in failed.err, failed
    lab.fails("run", "s.yaml", "--coordinator", "job", says="need --detach")
    lab.fails("run", "s.yaml", "--detach", "--coordinator", "job", says="needs a pool")
    lab.fails("run", "s.yaml", "--set", "queue=short", says="needs --pool")
    for kind, key in [("slurm", "secrets"), ("kubernetes", ".secrets")]:
        lab.fails("run", "s.yaml", "--pool", kind, "--set", f"{key}=[a-b]",
                  says="must list names of environment variables")
    lab.fails("run", "s.yaml", "--detach", "--pool", "pbs", says="pass --time")
    os.chmod(lab.write("site", '#!/bin/sh\n[ "$1" != check ] || { echo "$# $3" >&2; exit 1; }\n'
                       'echo features check\n'), 0o755)
    lab.fails("run", "s.yaml", "--detach", "--pool", "./site", "--set", "args=-A 'my lab'",
              says="3 my lab", status=1)


def refused_job(lab):
    os.chmod(lab.write("down", '#!/bin/sh\n[ "$1" != ask ]\n'), 0o755)
    return ["--detach", "--coordinator", "job", "--pool", lab.path("down"), "--time", "1h"]


def local_home_is_converted_for_a_job(lab):
    run = ["run", lab.write("s.yaml", grid("s", 2, 1)), "--http", "none"]
    lab.winnow(*run)
    before = lab.json("trials", "s")
    lab.write("s.yaml", grid("t", 1, 1))
    for notices in (1, 0):
        err = lab.winnow(*run, *refused_job(lab), status=1).err
        assert "refused the coordinator's job" in err, err
        equal(err.count("to a shared home"), notices)
    equal(lab.json("trials", "s"), before)
    parent = "/var/tmp" if lab.folder.startswith("/dev/shm") else "/dev/shm"
    with tempfile.TemporaryDirectory(dir=parent) as other:
        if os.stat(other).st_dev != os.stat(lab.folder).st_dev:
            lab.winnow(*run, "--home", other)
            lab.fails(*run, "--home", other, *refused_job(lab), status=1, says="winnow move-home")


def home_is_readable_before_a_script_starts(lab):
    lab.env["WINNOW_PYTHON"] = "true"
    assert "refused" in lab.winnow("optuna", *refused_job(lab), "tune.py", status=1).err
    equal(lab.json("ls"), [])


def start_with_pool(lab):
    """The only job is busy, so that further sweeps cannot start before the test lets them."""
    site = lab.write("site", pool_program())
    os.chmod(site, 0o755)
    lab.write("s.yaml", grid("s", 1, 1, WAITS))
    run = lab.start("run", "s.yaml", "--http", "none", "--listen", "tcp://127.0.0.1:*",
                    "--pool", site, "--max-jobs", "1")
    wait_for("the trial", lambda: lab.executing())
    return run, int(lab.read([name for name in os.listdir(lab.folder) if ".pid" in name][0]))


def jobs_outlive_the_terminal(lab):
    run, agent = start_with_pool(lab)
    for number in (signal.SIGHUP, signal.SIGTERM):
        run.signal(number)
        equal(run.wait(), 130)
        assert process_alive(agent), f"signal {number} cancelled the job"
        run = lab.start("resume", "s")
        run.wait_err(r"sweep s \(")
    lab.write("go", "")
    equal(run.wait(), 0)
    equal(lab.lines("starts"), ["1"])
    wait_for("the job to be cancelled", lambda: not process_alive(agent))


def stop_cancels_jobs_without_a_coordinator(lab):
    run, agent = start_with_pool(lab)
    run.kill()
    lab.winnow("stop", "s")
    wait_for("the job to be cancelled", lambda: not process_alive(agent))
    equal((lab.state("s"), lab.counts("s")["running"]), ("stopped", 0))


def each_sweep_remembers_its_pool(lab):
    run, _ = start_with_pool(lab)
    lab.winnow("submit", lab.write("t.yaml", grid("t", 1, 1)))
    wait_for("the submitted sweep", lambda: lab.state("t") == "finished")
    assert lab.json("trials", "t")[0]["agent"].startswith("agents"), lab.json("trials", "t")
    run.end()
    lab.winnow("pause", "s")
    lab.winnow("run", lab.write("u.yaml", grid("u", 1, 1)), "--http", "none")
    lab.write("go", "")
    assert "continuing in the sweep's pool" in lab.winnow("resume", "s").err


def a_backup_remembers_the_pool(lab):
    run, _ = start_with_pool(lab)
    lab.write("go", "")
    equal(run.wait(), 0)
    lab.winnow("enqueue", "s", "x=1", "y=1")
    lab.winnow("backup", "copy")
    assert "continuing in the sweep's pool" in lab.winnow("resume", "s", "--home", "copy").err
    trial = lab.json("trials", "s", "--home", "copy")[1]
    equal((trial["state"], trial["agent"][:6]), ("finished", "agents"))


def running_locally_cancels_the_jobs(lab):
    run, agent = start_with_pool(lab)
    run.end()
    local = lab.start("run", "s.yaml", "--http", "none", "--slots", "1")
    wait_for("the job to be cancelled", lambda: not process_alive(agent))
    lab.write("go", "")
    equal(local.wait(), 0)


main(each_sweep_remembers_its_pool, running_locally_cancels_the_jobs,
     returns_attaches_and_finishes, stays_for_a_later_sweep, errors_reach_the_terminal,
     jobs_outlive_the_terminal, stop_cancels_jobs_without_a_coordinator,
     a_backup_remembers_the_pool, an_old_launch_file_is_converted,
     local_home_is_converted_for_a_job, home_is_readable_before_a_script_starts)

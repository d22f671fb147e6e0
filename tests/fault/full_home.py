# SPDX-License-Identifier: Apache-2.0
"""A home whose disk is full or over quota: results are kept, the cause is named, and the
commands that make space work."""

import glob
import os
import re
import signal
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "lib"))
import small_disk  # noqa: E402
from faulty import FULL, HomeDisk, faulty_env  # noqa: E402
from lab import equal, grid, main, wait_for  # noqa: E402

MIB = 1 << 20
RUN = ("run", "s.yaml", "--slots", "2", "--http", "none")
WAITING = "no new trials start in the home '.*home', because the disk is full or over quota.*rm"
MODEL = "head -c 2000000 /dev/urandom >$WINNOW_ARTIFACTS/model; "
# Storing this log needs space, however much the WAL has left.
LONG_LOG = "seq 20000; "


def variants(test):
    """Calls test(lab, disk, error) with both errors, and with a shared home."""
    def variant(error, is_shared):
        def wrapped(lab):
            disk = HomeDisk(lab, "32M")
            if is_shared:
                lab.winnow("run", lab.write("first.yaml", grid("first", 1, 1)), "--http", "none")
                lab.winnow("move-home", lab.home)
            test(lab, disk, error)
        wrapped.__name__ = f"{test.__name__} {error} shared={is_shared}"
        return wrapped
    return [variant("ENOSPC", False), variant("EDQUOT", False), variant("EDQUOT", True)]


def gated(lab, before="", after="", trials=4, more=""):
    """A sweep whose trials wait for the file `gate` between the two shell lines."""
    lab.write("s.yaml", grid("s", trials, 1, f"{before}echo {{x}} >>started; "
                             f"until [ -e gate ]; do sleep 0.05; done; {after}echo value=1", more))


def start_two(lab, env=None):
    run = lab.start(*RUN, env=env)
    wait_for("two trials", lambda: len(lab.lines("started")) == 2 and lab.executing() == 2)
    return run


def use_up(lab, disk, error, left=2 * MIB):
    """As after many writes to a full disk."""
    os.truncate(os.path.join(lab.home, "reserve"), left)
    disk.fill(error)


def check_each_ran_once(lab, trials):
    equal(sorted(lab.lines("started")), [str(x + 1) for x in range(trials)])
    equal([trial["state"] for trial in lab.json("trials", "s")], ["finished"] * trials)


def keeps_results_and_continues(lab, disk, error):
    gated(lab)
    run = start_two(lab)
    disk.fill(error)
    lab.winnow("pause", "s")
    lab.winnow("resume", "s")
    run.wait_err(WAITING)
    lab.write("gate", "")
    wait_for("their results", lambda: lab.counts()["finished"] == 2)
    equal(lab.json("show", "s")["cause"], "disk full")
    equal(len(lab.lines("started")), 2)
    disk.make_space()
    equal(run.wait(), 0, run.err())
    equal(len(re.findall(WAITING, run.err())), 1, run.err())
    assert "free space again" in run.err() and "lost" not in run.err(), run.err()
    check_each_ran_once(lab, 4)


def commands_without_a_coordinator(lab, disk, error):
    lab.winnow("run", lab.write("old.yaml", grid("old", 4, 1, MODEL + "echo value=1")), "-q",
               "--http", "none")
    gated(lab)
    equal(start_two(lab).end(), 130)
    for words in ["ls"], ["best", "old"], ["pause", "s"], ["stop", "s"], ["gc"]:
        disk.fill(error)
        lab.winnow(*words)
    use_up(lab, disk, error)
    lab.fails("resume", "s", "--http", "none", status=1, says=[lab.home, "winnow rm"])
    lab.winnow("rm", "old")
    equal(os.path.getsize(os.path.join(lab.home, "reserve")), 6 * MIB)
    equal((lab.state("s"), lab.state("old")), ("stopped", None))


def removal_behind_a_waiting_write(lab):
    disk = HomeDisk(lab, "40M")
    lab.winnow("run", lab.write("old.yaml", grid("old", 5, 1, MODEL + "echo value=1")), "-q",
               "--http", "none")
    gated(lab, after=LONG_LOG, trials=1)
    coordinator, endpoint = lab.coordinator()
    lab.agent(endpoint, "a")
    lab.winnow("submit", "s.yaml")
    wait_for("the trial", lambda: lab.lines("started"))
    coordinator.signal(signal.SIGSTOP)  # it would restore the reserve
    use_up(lab, disk, "EDQUOT")
    coordinator.signal(signal.SIGCONT)
    lab.write("gate", "")
    coordinator.wait_err("disk_full.*Disk quota exceeded")
    lab.winnow("rm", "old")
    coordinator.wait_err("disk_ok")
    wait_for("the sweep", lambda: lab.state("s") == "finished")
    check_each_ran_once(lab, 1)


def lost_results_are_reported(lab):
    """Neither the store nor the spool can be written when the user ends the command."""
    gated(lab, trials=2)
    lab.write("space", "")
    run = start_two(lab, env=faulty_env(lab, WINNOW_FAULT="write:1:EDQUOT:always",
                                        WINNOW_FAULT_UNTIL=lab.path("space")))
    os.remove(lab.path("space"))
    lab.write("gate", "")
    run.wait_err(WAITING)
    equal(run.end(), 130)
    assert "the results of 2 trials are lost" in run.err(), run.err()


def pending_files_arrive_later(lab, again=RUN):
    disk = HomeDisk(lab, "32M")
    # A larger file would be renamed into the store, which needs no space.
    gated(lab, before=MODEL.replace("2000000", "1000000"), trials=2)
    run = start_two(lab)
    disk.fill()
    os.truncate(os.path.join(disk.path, "ballast"),
                os.path.getsize(os.path.join(disk.path, "ballast")) - MIB)
    lab.write("gate", "")
    equal(run.wait(), 0, run.err())
    assert re.search("some files are not stored yet.*same command again", run.err()), run.err()
    for marker in glob.glob(os.path.join(lab.home, "artifacts", "*", "*.refused")):
        os.remove(marker)  # on a disk with even less space, it cannot be written
    assert "may still deliver" in lab.winnow("backup", "copy").err
    assert "winnow resume" in lab.winnow("artifacts", "s/best").err
    disk.make_space()
    err = lab.winnow(*again).err
    assert "not stored" not in err and (again == RUN or "storing the files" in err), err
    equal(lab.winnow("artifacts", "s/best").err, "")
    lab.winnow("artifacts", "s/best", "--to", "out")
    equal(os.path.getsize(lab.path("out", "model")), 1000000)
    check_each_ran_once(lab, 2)


def resume_delivers_pending_files(lab):
    pending_files_arrive_later(lab, ("resume", "s", "--http", "none"))
    lab.fails("resume", "s", "--http", "none", status=1, says=["finished"])


def failed_saves_run_again(lab, disk, error):
    gated(lab, after="head -c 6000000 /dev/zero >$WINNOW_ARTIFACTS/model-$$ || exit 1; ", trials=2)
    run = start_two(lab)
    disk.fill(error)
    run.wait_err(WAITING)
    lab.write("gate", "")
    wait_for("both failures", lambda: lab.counts()["queued"] == 2)
    disk.make_space()
    equal(run.wait(), 0, run.err())
    equal(run.err().count("a trial failed while the disk was full"), 1, run.err())
    equal(lab.counts()["finished"], 2)
    equal([file["size"] for file in lab.json("artifacts", "s")], [6000000] * 2)


# Only the first trial fails on a file that follows it.
FAILS_LATE = """import os, sys, time
def wait(name):
    while not os.path.exists(f"{sys.argv[1]}/{name}"):
        time.sleep(0.05)
x = sys.argv[2]
if os.environ["WINNOW_ATTEMPT"] == "1":
    print(x, file=open(sys.argv[1] + "/started", "a"), flush=True)
    wait("gate")
    path = os.environ["WINNOW_TMP" if x == "2" else "WINNOW_CHECKPOINT_DIR"] + "/last.pt"
    try:
        with open(path, "wb") as file:
            file.write(bytes(6000000))
    except OSError:
        os.remove(path)
        print(x, file=open(sys.argv[1] + "/failed", "a"), flush=True)
        wait("exit" + x)
        raise
print("value=1")
"""


def space_returns_before_the_exit(lab):
    disk = HomeDisk(lab, "32M")
    lab.write("p/t.py", FAILS_LATE)
    lab.write("p/s.yaml", f"""sweep: 1
name: s
command: python3 t.py {lab.folder} {{x}}
objective: {{metric: value}}
space: {{x: {{choice: [1, 2]}}}}
search: {{sampler: grid}}
run: {{checkpoint: auto, resources: {{cpus: 0}}}}
""")
    run = lab.start("run", "p/s.yaml", *RUN[2:])
    wait_for("two trials", lambda: len(lab.lines("started")) == 2)
    disk.fill("ENOSPC")
    lab.write("gate", "")
    wait_for("both failures", lambda: len(lab.lines("failed")) == 2)
    disk.make_space()
    lab.write("exit1", "")
    run.wait_err("a trial failed while the disk was full")
    lab.write("exit2", "")
    equal(run.wait(), 0, run.err())
    equal(lab.counts()["finished"], 2)


def interrupted_while_waiting(lab):
    disk = HomeDisk(lab, "32M")
    gated(lab, before=MODEL)
    run = start_two(lab)
    disk.fill()
    run.wait_err(WAITING)
    lab.write("gate", "")
    wait_for("their results", lambda: lab.counts()["finished"] == 2)
    run.signal(signal.SIGINT)
    equal(run.wait(), 130)
    assert not re.search("waiting for 0|artifact_refused", run.err()), run.err()


def stopped_while_starting(lab, trials=4):
    """The command has found an unfinished sweep, and must not start a second one."""
    script = "[ {x} -lt 3 ] || until [ -e gate ]; do sleep 0.05; done; echo {x} >>started; "
    lab.write("s.yaml", grid("s", 4, 1, script + "echo value=1"))
    run = lab.start(*RUN)
    wait_for("two results", lambda: lab.lines("started") and lab.counts()["finished"] == 2)
    run.end()
    lab.write("gate", "")
    lab.write("s.yaml", grid("s", trials, 1, script + "echo value=1"))
    run = lab.start(*RUN, env=faulty_env(
        lab, WINNOW_FAULT="write:1:ENOSPC:always", WINNOW_FAULT_UNTIL=lab.path("has-space"),
        WINNOW_FAULT_UNDER=os.path.join(lab.home, "agent", "identity")))
    run.wait_err("identity.waits")
    lab.winnow("stop", "s")
    lab.write("has-space", "")
    equal(run.wait(), 0, run.err())
    equal(sorted(lab.lines("started")), [str(x + 1) for x in range(trials)])
    equal([sweep["trials"]["finished"] for sweep in lab.json("ls")], [trials])


def stopped_while_starting_an_edit(lab):
    stopped_while_starting(lab, trials=5)


def lost_files_are_reported(lab):
    disk = HomeDisk(lab, "32M")
    gated(lab, after="seq 1000000; seq 1000000 >model; ", trials=2, more="artifacts: [model]\n")
    run = start_two(lab)
    disk.fill()
    lab.write("gate", "")
    run.wait_err(r"log.write_failed.*output is lost")
    run.wait_err(r"trial \d: artifact 'model' is not stored")
    wait_for("their results", lambda: lab.counts()["finished"] == 2)
    disk.make_space()
    equal(run.wait(), 0, run.err())


def every_call_names_a_quota(lab):
    lab.write("s.yaml", grid("s", 1, 1))
    lab.winnow(*RUN)
    for call, file in ("write", "shm"), ("write", "wal"), ("sync", "wal"), ("open", "shm"), \
            ("open", "wal"):
        env = faulty_env(lab, WINNOW_FAULT=f"{call}:1:EDQUOT:always",
                         WINNOW_FAULT_UNDER=os.path.join(lab.home, f"store.db-{file}"))
        result = lab.winnow("exclude", "s/0", status=1, env=env)
        assert re.search(f"{lab.home}.*({FULL}).*winnow rm", result.err), f"{call} {file} {result}"


small_disk.enter()
main(*variants(keeps_results_and_continues), *variants(commands_without_a_coordinator),
     removal_behind_a_waiting_write, lost_results_are_reported, pending_files_arrive_later,
     lost_files_are_reported, every_call_names_a_quota, resume_delivers_pending_files,
     *variants(failed_saves_run_again)[:2], interrupted_while_waiting, stopped_while_starting,
     stopped_while_starting_an_edit, space_returns_before_the_exit)

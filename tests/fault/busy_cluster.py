# SPDX-License-Identifier: Apache-2.0
"""A detached sweep on a real Slurm that is busy or broken. Each scenario has its own Slurm, and
all run at the same time, for about a quarter of an hour. Needs root.

usage: busy_cluster.py [SCENARIO…]
"""

import os
import shutil
import sys
import time
from concurrent.futures import ThreadPoolExecutor

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.join(HERE, "..", "lib")]
from lab import Lab, equal, grid, wait_for  # noqa: E402
from slurm_site import Slurm, missing  # noqa: E402

TRIALS = 24  # two jobs of one minute are not enough
SCRIPT = "sleep 5; echo {x} >>finished; echo value={x}"
OUTAGE_S = 600
DEADLINE_S = 1800
SLOWDOWN_MAX = 1.5
SBATCH = """#!/bin/sh
if [ -e {outage} ]; then
    echo 'sbatch: error: Unable to contact slurm controller (connect failure)' >&2
    exit 1
fi
exec {sbatch} {options} "$@"
"""

# name: where the coordinator runs, options for every job, seconds for which sbatch fails
SCENARIOS = {
    "queue-here": ("here", "--begin=now+70", 0),
    "queue-job": ("job", "--begin=now+70", 0),
    "one-running-job": ("job", "--exclusive", 0),
    "outage": ("job", "", OUTAGE_S),
}


def wrap_sbatch(lab, options):
    script = SBATCH.format(outage=lab.path("outage"), sbatch=shutil.which("sbatch"),
                           options=options)
    os.chmod(lab.write("bin/sbatch", script), 0o755)
    lab.env["PATH"] = lab.path("bin") + os.pathsep + lab.env["PATH"]


def break_sbatch(lab, seconds):
    wait_for("a trial", lambda: lab.lines("finished"))
    lab.write("outage", "")
    time.sleep(seconds)
    assert len(lab.lines("finished")) < TRIALS, "the sweep did not need sbatch"
    print(lab.winnow("ls").out, flush=True)
    os.remove(lab.path("outage"))


def sweep(lab, place, outage_s):
    """Returns the seconds until the sweep has finished."""
    lab.write("s.yaml", grid("s", TRIALS, 1, SCRIPT))
    begun = time.monotonic()
    command = lab.start("run", "s.yaml", "--http", "none", "--pool", "slurm", "--max-jobs", "1",
                        "--slots", "1", "--time", "1m", "--detach", "--coordinator", place)
    equal(command.wait(DEADLINE_S), 0, command.err())
    if outage_s:
        break_sbatch(lab, outage_s)
    wait_for("the sweep", lambda: lab.state("s") == "finished", DEADLINE_S)
    return time.monotonic() - begun


def run(name):
    place, options, outage_s = SCENARIOS[name]
    lab = Lab()
    slurm = Slurm(lab.path("slurm"), nodes=1)
    lab.env.update(slurm.env)
    wrap_sbatch(lab, options)
    try:
        seconds = sweep(lab, place, outage_s)
        equal(sorted(map(int, lab.lines("finished"))), list(range(1, TRIALS + 1)), name)
        wait_for("the end of all jobs", lambda: not slurm.jobs(), 180)
    except BaseException:
        print(name, *lab.lines("home/coordinator.log")[-60:], sep="\n")
        lab.winnow("stop", "s", status=None)
        raise
    finally:
        slurm.close()
    print(f"{name}: {TRIALS} trials, each once, in {seconds:.0f} s", flush=True)
    return seconds


def main():
    names = sys.argv[1:] or list(SCENARIOS)
    with ThreadPoolExecutor(len(names)) as threads:
        seconds = dict(zip(names, threads.map(run, names)))
    if {"queue-job", "queue-here"} <= seconds.keys():
        ratio = seconds["queue-job"] / seconds["queue-here"]
        print(f"a coordinator in a job takes {ratio:.2f} times as long")
        assert ratio <= SLOWDOWN_MAX


if __name__ == "__main__":
    sys.exit(missing() or main())

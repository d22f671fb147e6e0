#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Tests `winnow run FILE --pool slurm` while jobs are cancelled, requeued and preempted, and
compares its overhead with a job array; see README.md.

usage: bench/cluster/pools.py [BUILD_DIR] [--trials N] [--jobs N] [--short-trials N]
                      [--partition NAME] [--urgent NAME] [--lose COMMAND] [--folder DIR]

bench/cluster/slurm.py lists the cluster requirements. --lose is an optional shell command that
makes a node fail, such as `pkill -9 -f 'slurmd -N n2'`.

Exits with status 1 unless every trial finishes exactly once with the value of an uninterrupted
run, and no job remains a minute after the sweep.
"""
import argparse
import json
import os
import random
import subprocess
import sys
import time
from typing import Any

from slurm import SWEEP, TRIAL, slurm, wait_for, whole
from spine import Bench

Json = dict[str, Any]

SHORT = """sweep: 1
name: short
command: [sh, -c, "sleep {seconds}; echo done=1"]
objective: {{metric: done, goal: min}}  # reads WINNOW_PARAMS
space: {{n: {{int: [1, {trials}]}}}}
search: {{sampler: grid}}
"""


class Pools(Bench):
    def __init__(self, args: argparse.Namespace) -> None:
        super().__init__(args.build, 1, args.folder)
        self.args = args
        self.home = self.new("home")
        self.chance = random.Random(1)

    def jobs(self, *words: str) -> list[str]:
        """Returns the ids of the Slurm jobs that pools submitted."""
        listed = slurm("squeue", "-h", "-o", "%i %j", *words).splitlines()
        return [line.split()[0] for line in listed if " winnow-" in line]

    def sweep(self, text: str, *words: str) -> subprocess.Popen[str]:
        project = self.new("project")
        os.mkdir(project)
        for name, content in (("sweep.yaml", text), ("trial.py", TRIAL)):
            with open(os.path.join(project, name), "w") as out:
                out.write(content)
        proc: subprocess.Popen[str] = self.start(
            "run", "sweep.yaml", "--home", self.home, "--http", "none", "--pool", "slurm",
            "--partition", self.args.partition, "--max-jobs", str(self.args.jobs), *words,
            cwd=project, stdout=subprocess.DEVNULL)
        return proc

    def listed(self, sweep: str) -> list[Json]:
        listed: list[Json] = json.loads(self.winnow("trials", sweep, "--home", self.home,
                                                    "-o", "json"))
        return listed

    # ---- jobs that are taken away ----

    def preempt(self, job: str) -> None:
        """Preempts the job by requesting its whole node."""
        node = slurm("squeue", "-h", "-j", job, "-o", "%N")
        slurm("sbatch", "--parsable", "--exclusive", "--partition", self.args.urgent,
              "--nodelist", node, "--output", "/dev/null", "--wrap", "sleep 3")

    def disturb(self) -> None:
        """Disrupts one running job each time another tenth of the trials has finished."""
        def ended() -> int:
            return sum(trial["state"] == "finished" for trial in self.listed("slurm"))
        acts = [("cancel", lambda job: slurm("scancel", job)),
                ("requeue", lambda job: slurm("scontrol", "requeue", job)),
                ("preempt", self.preempt),
                ("lose a node", lambda job: subprocess.run(self.args.lose, shell=True))]
        for number, (name, act) in enumerate(acts[:4 if self.args.lose else 3], 1):
            wait_for("ended trials", lambda: ended() >= number * int(self.args.trials) // 10)
            job = self.chance.choice(self.jobs("-t", "R"))
            print(f"{name}: job {job} at {ended()} trials", flush=True)
            act(job)

    def audit(self) -> list[str]:
        trials = self.listed("slurm")
        cells = sorted(trial["params"]["n"] for trial in trials)
        wrong = [] if cells == list(range(self.args.trials)) else [f"{len(cells)} trials"]
        for trial in trials:
            shown = json.loads(self.winnow("show", f"slurm/{trial['number']}", "--home",
                                           self.home, "-o", "json"))
            ends = [attempt.get("end") for attempt in shown["attempts_list"]]
            if trial.get("value") != whole(trial["params"]["n"]) or ends.count("exited") != 1:
                wrong.append(f"trial {trial['number']}: {trial.get('value')}, attempts {ends}")
        return wrong

    def taken_away(self) -> list[str]:
        kept = self.new("checkpoints")
        os.mkdir(kept)
        began = time.monotonic()
        run = self.sweep(SWEEP.format(last=self.args.trials - 1, checkpoint=f"{{path: {kept}}}"))
        wait_for("a first job", lambda: bool(self.jobs()))
        self.disturb()
        status = run.wait()
        self.live.remove(run)
        left = time.monotonic()
        wait_for("jobs to end", lambda: not self.jobs())
        took = time.monotonic() - left
        wrong = self.audit() + [f"jobs were left for {took:.0f} s"] * (took > 60)
        wrong += [f"exit status {status}"] * (status != 0)
        print(f"{self.args.trials} trials in {left - began:.0f} s; the last job was gone "
              f"{took:.0f} s after the end; {len(wrong)} wrong", flush=True)
        return wrong

    # ---- beside a job array ----

    def overhead(self) -> None:
        """Slot time not spent on the work, per trial or array task."""
        trials, seconds, jobs = int(self.args.short_trials), 1.0, int(self.args.jobs)

        def spent(took: float) -> float:
            return took * jobs / trials - seconds
        began = time.monotonic()
        array = slurm("sbatch", "--parsable", "--partition", self.args.partition, "--output",
                      "/dev/null", f"--array=1-{trials}%{jobs}", "--wrap", f"sleep {seconds}")
        wait_for("the array", lambda: not slurm("squeue", "-h", "-j", array))
        peer = spent(time.monotonic() - began)
        began = time.monotonic()
        run = self.sweep(SHORT.format(seconds=seconds, trials=trials))
        run.wait()
        self.live.remove(run)
        whole_run = spent(time.monotonic() - began)
        shown = json.loads(self.winnow("trials", "short", "--home", self.home, "-o", "json",
                                       "--limit", str(trials)))
        first = min(trial["start_time"] for trial in shown)
        last = max(trial["end_time"] for trial in shown)
        print(f"{trials} trials of {seconds} s, {jobs} at a time, overhead: array "
              f"{1000 * peer:.0f} ms; winnow {1000 * whole_run:.0f} ms with submission and end, "
              f"{1000 * spent((last - first) / 1000):.0f} ms from first to last")


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n\n")[0])
    parser.add_argument("build", nargs="?", default="build")
    parser.add_argument("--trials", type=int, default=200)
    parser.add_argument("--jobs", type=int, default=8)
    parser.add_argument("--short-trials", type=int, default=400)
    parser.add_argument("--partition", default="low")
    parser.add_argument("--urgent", default="high", help="partition that preempts the agents")
    parser.add_argument("--lose", default="", help="shell command that makes a node fail")
    parser.add_argument("--folder", help="shared with the nodes (default: TMPDIR)")
    bench = Pools(parser.parse_args())
    try:
        wrong = bench.taken_away()
        bench.overhead()
    finally:
        bench.close()
    for line in wrong:
        print("wrong:", line)
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())

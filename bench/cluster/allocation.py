#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures how much of a Slurm pool's allocation goes to repeated work, for trials of several
lengths, and compares winnow's account with Slurm's own job times; see README.md.

usage: bench/cluster/allocation.py [PROGRAM] [--jobs N] [--rounds N] [--folder DIR]

Jobs last one minute, and trials sleep. All eight sweeps run at once, so the cluster needs eight
times --jobs CPUs. It must list ended jobs for some minutes (MinJobAge), and its nodes must mount
PROGRAM and --folder.
"""
import argparse
import concurrent.futures
import datetime
import json
import os
import subprocess
import tempfile

JOB_S = 60
LENGTHS = (0.1, 0.3, 0.55, 0.9)
SWEEP = """sweep: 1
name: s
command: bash trial.sh {{seconds}} {log}
objective: {{metric: loss}}
space: {{seconds: {{float: [{low}, {high}]}}}}
search: {{sampler: random, seed: 1}}
budget: {{trials: {trials}}}
pools: [{{kind: slurm, time: 1m, lead_time: 2s, max_jobs: {jobs}}}]
"""
# Each attempt logs its job and its start, and whether it was cut off, independently of winnow.
TRIAL = """start=$(date +%s.%N)
trap 'echo "$SLURM_JOB_ID $start $(date +%s.%N) cut" >>$2; exit 143' TERM
sleep $1 & wait $!
echo "$SLURM_JOB_ID $start $(date +%s.%N) whole" >>$2
echo loss=$1
"""


def output(*words: str, folder: str = ".") -> str:
    return subprocess.run(words, cwd=folder, check=True, stdout=subprocess.PIPE,
                          stderr=subprocess.DEVNULL, text=True).stdout


def job_times(folder: str) -> dict[str, tuple[float, float]]:
    """Start and end of the jobs that were submitted there and ran."""
    rows = [line.split("|") for line in
            output("squeue", "-h", "--states=all", "-o", "%i|%S|%e|%Z|%N").splitlines()]
    return {job: (datetime.datetime.fromisoformat(start).timestamp(),
                  datetime.datetime.fromisoformat(end).timestamp())
            for job, start, end, directory, nodes in rows if directory == folder and nodes}


def measure(args: argparse.Namespace, top: str, length: float, spread: float) -> str:
    folder = os.path.join(top, f"{length}-{spread}")
    log = folder + ".log"
    os.mkdir(folder)
    seconds = length * JOB_S
    # A trial that is longer than a job cannot finish anywhere.
    high = min(seconds * (1 + spread), 0.93 * JOB_S)
    with open(os.path.join(folder, "s.yaml"), "w") as file:
        file.write(SWEEP.format(log=log, low=seconds * (1 - spread), high=high, jobs=args.jobs,
                                trials=args.rounds * args.jobs * int(0.95 / length)))
    with open(os.path.join(folder, "trial.sh"), "w") as file:
        file.write(TRIAL)
    output(args.program, "run", "s.yaml", "--http", "none", folder=folder)
    jobs = job_times(folder)
    later = sorted(jobs, key=lambda job: jobs[job][0])[args.jobs:]
    with open(log) as file:
        repeated = sum(float(end) - float(start) for job, start, end, how in map(str.split, file)
                       if how == "cut" and job in later)
    total = sum(end - start for start, end in jobs.values())
    after = sum(jobs[job][1] - jobs[job][0] for job in later)
    shown = json.loads(output(args.program, "show", "s", "-o", "json", folder=folder))
    account = f"{shown['allocation']['job_ms'] / 1000 / total:.3f}" if "allocation" in shown else ""
    return (f"| {length} | ±{spread:.0%} | {len(jobs)} | {total:.0f} | {repeated / after:.1%} "
            f"| {account} |")


def main() -> None:
    parser = argparse.ArgumentParser()
    parser.add_argument("program", nargs="?", default="build/winnow")
    parser.add_argument("--jobs", type=int, default=3)
    parser.add_argument("--rounds", type=int, default=4)
    parser.add_argument("--folder")
    args = parser.parse_args()
    args.program = os.path.abspath(args.program)
    print("| Trial / job | Spread | Jobs | Job seconds | Repeated after the first round "
          "| Account / Slurm |\n| --- | --- | --- | --- | --- | --- |")
    with tempfile.TemporaryDirectory(dir=args.folder) as top, \
            concurrent.futures.ThreadPoolExecutor(2 * len(LENGTHS)) as threads:
        rows = [threads.submit(measure, args, os.path.realpath(top), length, spread)
                for length in LENGTHS for spread in (0.001, 0.5)]
        for row in rows:
            print(row.result(), flush=True)


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Simulates a long, unattended sweep on an HPC cluster in compressed time; see README.md.

usage: bench/faults/three_days.py [BUILD_DIR] [--trials N] [--long-steps N] [--kills N] [--keep]

Starts a private Slurm with one-minute jobs and a limit on submitted jobs. The login node and each
compute node mount the project with sshfs. The coordinator is killed repeatedly, and once its next
job stays queued for longer than the agents wait. Needs root and the packages sshfs,
openssh-server, slurmctld, slurmd and slurm-client.

Exits with status 1 unless every trial finished once with the value of an uninterrupted run, every
step ran once, and no job remains.
"""
import argparse
import collections
import json
import os
import random
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from typing import Any

TESTS = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../tests")
sys.path[:0] = [os.path.join(TESTS, "lib")]
os.environ.setdefault("WINNOW_UNDER_TEST", "")
from nodes import MountedNodes  # type: ignore[import]  # noqa: E402
from slurm_site import Slurm  # type: ignore[import]  # noqa: E402

COMPUTE_NODES = 5
SUBMIT_LIMIT = 9
LONG_TRIALS = 3
AWAY_S = 100  # agents exit after 30 s without a trial
DEADLINE_S = 3600

SWEEP = """sweep: 1
name: days
command: [python3, trial.py, "{{n}}"]
objective: {{metric: total, goal: max, read: best}}
space: {{n: {{int: [1, {trials}]}}}}
search: {{sampler: grid}}
run: {{checkpoint: {{path: {shared}/checkpoints}}}}
"""

# Each step adds its number, so a step that is left out or done twice changes the total.
TRIAL = """import os, signal, sys, time

n, number = int(sys.argv[1]), int(os.environ["WINNOW_TRIAL"])
steps = {long_steps} if number < {long_trials} else 5 + n % 40
stopping = []
signal.signal(signal.SIGTERM, lambda *_: stopping.append(True))
path = os.path.join(os.environ["WINNOW_CHECKPOINT_DIR"], "state")
step, total = map(int, open(path).read().split()) if os.path.exists(path) else (0, 1000000 * n)
while step < steps:
    time.sleep(1)
    step += 1
    total += step
    with open("{audit}", "a") as out:
        out.write(f"{{number}} {{step}}\\n")
    print(f"step={{step}} total={{total}}", flush=True)
    with open(path + ".new", "w") as out:
        out.write(f"{{step}} {{total}}")
    os.rename(path + ".new", path)
    if stopping and step < steps:
        sys.exit(143)
with open(os.path.join(os.environ["WINNOW_ARTIFACTS"], "model"), "w") as out:
    out.write(str(total))
"""

# A real submit limit needs Slurm's accounting database. A busy queue is played by --begin.
SBATCH = """#!/bin/bash
script=$(cat)
if [ "$(squeue --noheader | wc -l)" -ge {limit} ]; then
    echo "sbatch: error: QOSMaxSubmitJobPerUserLimit" >&2
    exit 1
fi
[[ $script != *coordinator-job* ]] || ! rm {busy} 2>/dev/null || set -- "$@" --begin=now+{away}
exec {sbatch} "$@" <<<"$script"
"""
SCONTROL = """#!/bin/bash
[ "$1" = requeue ] && rm {busy} 2>/dev/null || exec {scontrol} "$@"
setsid -f sh -c 'sleep {away}; {scontrol} release "$0"' "$2" </dev/null >/dev/null 2>&1
exec {scontrol} requeuehold "$2"
"""


def write(path: str, text: str, mode: int = 0o644) -> None:
    with open(path, "w") as out:
        out.write(text)
    os.chmod(path, mode)


class Site:
    def __init__(self, args: argparse.Namespace, folder: str) -> None:
        self.args, self.folder = args, folder
        self.winnow = os.path.abspath(os.path.join(args.build, "winnow"))
        self.busy, self.audit = os.path.join(folder, "busy"), os.path.join(folder, "steps")
        self.nodes = MountedNodes(folder, os.path.join(folder, "project"), COMPUTE_NODES + 1)
        self.slurm = Slurm(os.path.join(folder, "slurm"), COMPUTE_NODES, self.nodes.enter,
                           "AuthInfo=cred_expire=5\n")
        tools = os.path.join(folder, "bin")
        os.mkdir(tools)
        for name, text in (("sbatch", SBATCH), ("scontrol", SCONTROL)):
            write(os.path.join(tools, name), text.format(
                limit=SUBMIT_LIMIT, busy=self.busy, away=AWAY_S, **{name: shutil.which(name)}),
                0o755)
        self.env = {**os.environ, **self.slurm.env, "PATH": f"{tools}:{os.environ['PATH']}",
                    "XDG_CACHE_HOME": f"{self.nodes.shared}/.cache"}

    def close(self) -> None:
        self.slurm.close()
        self.nodes.close()

    def login(self, *words: str) -> str:
        return subprocess.run([*self.nodes.within(0), self.winnow, *words], env=self.env,
                              check=True, stdout=subprocess.PIPE, text=True).stdout

    def query(self, *words: str) -> Any:
        return json.loads(self.login(*words, "-o", "json"))

    def start(self) -> None:
        project = self.nodes.exported
        os.mkdir(os.path.join(project, "checkpoints"))
        write(os.path.join(project, ".winnowignore"), "checkpoints\n.cache\n")
        write(os.path.join(project, "sweep.yaml"),
              SWEEP.format(trials=self.args.trials, shared=self.nodes.shared))
        write(os.path.join(project, "trial.py"), TRIAL.format(
            long_steps=self.args.long_steps, long_trials=LONG_TRIALS, audit=self.audit))
        self.login("run", "sweep.yaml", "--pool", "slurm", "--time", "1min", "--max-waiting", "2",
                   "--http", "none", "--detach")

    def coordinators(self) -> list[tuple[str, str]]:
        """Process id and node of each coordinator so far."""
        with open(os.path.join(self.nodes.exported, ".winnow", "coordinator.log")) as log:
            return re.findall(r'process="process (\d+) on (\w+)"', log.read())

    def kill_coordinator(self) -> bool:
        pid = int(self.coordinators()[-1][0])
        try:
            with open(f"/proc/{pid}/cmdline") as words:
                if self.folder not in words.read():
                    return False
            os.kill(pid, signal.SIGKILL)
        except (FileNotFoundError, ProcessLookupError):
            return False
        return True

    def disturb(self) -> int:
        """Runs until no job remains, and returns the number of kills."""
        chance = random.Random(1)
        kills, due, end = 0, time.monotonic() + 30, time.monotonic() + DEADLINE_S
        while self.slurm.jobs() and time.monotonic() < end:
            time.sleep(1)
            if kills < self.args.kills and time.monotonic() > due:
                if kills == 2:
                    write(self.busy, "")
                if self.kill_coordinator():
                    kills += 1
                    due = time.monotonic() + chance.uniform(25, 60)
        return kills

    def check_trial(self, trial: Any, ran: collections.Counter[str]) -> list[str]:
        number, n = trial["number"], trial["params"]["n"]
        steps = self.args.long_steps if number < LONG_TRIALS else 5 + n % 40
        whole = 1000000 * n + steps * (steps + 1) // 2
        ends = [each.get("end") for each in self.query("show", f"days/{number}")["attempts_list"]]
        if (trial["state"], trial.get("value"), ends.count("exited")) != ("finished", whole, 1):
            return [f"trial {number}: {trial['state']} {trial.get('value')}, attempts {ends}, "
                    f"cause: {trial.get('cause')}"]
        wrong = [f"trial {number}: step {step} ran {ran[f'{number} {step}']} times"
                 for step in range(1, steps + 1) if ran[f"{number} {step}"] != 1]
        model = self.login("artifacts", f"days/{number}", "model", "--to", "-")
        return wrong[:3] + [f"trial {number}: its model is '{model}'"] * (model != str(whole))

    def check(self, kills: int, seconds: float) -> list[str]:
        with open(self.audit) as lines:
            ran = collections.Counter(lines.read().splitlines())
        trials = self.query("trials", "days", "-n", "10000")
        wrong = [line for trial in trials for line in self.check_trial(trial, ran)]
        self.login("doctor")
        self.login("replay", "days", "--check")
        nodes = [node for _, node in self.coordinators()]
        moves = sum(before != after for before, after in zip(nodes, nodes[1:]))
        longest = max(trial["attempts"] for trial in trials)
        print(f"{len(trials)} trials and {sum(ran.values())} steps in {seconds:.0f} s, the longest "
              f"in {longest} attempts; {len(nodes)} coordinators, {kills} of them killed, "
              f"{moves} moves among {len(set(nodes))} nodes")
        wrong += [f"{len(trials)} trials"] * (len(trials) != self.args.trials)
        wrong += [f"only {kills} kills"] * (kills < self.args.kills)
        wrong += ["the coordinator was never away"] * (kills > 2 and os.path.exists(self.busy))
        return wrong + [f"job {job} is left" for job in self.slurm.jobs()]


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n\n")[0])
    parser.add_argument("build", nargs="?", default="build")
    parser.add_argument("--trials", type=int, default=100)
    parser.add_argument("--long-steps", type=int, default=620, help="steps of one second each")
    parser.add_argument("--kills", type=int, default=12)
    parser.add_argument("--keep", action="store_true", help="leave the directory for inspection")
    args = parser.parse_args()
    folder = tempfile.mkdtemp(prefix="winnow-bench-")
    site = Site(args, folder)
    try:
        began = time.monotonic()
        site.start()
        kills = site.disturb()
        wrong = site.check(kills, time.monotonic() - began)
    finally:
        site.close()
        if args.keep:
            print("kept", folder)
        else:
            shutil.rmtree(folder, ignore_errors=True)
    for line in wrong:
        print("wrong:", line)
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())

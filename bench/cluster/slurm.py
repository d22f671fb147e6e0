#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs sweeps on a Slurm cluster that cancels, requeues and preempts the agents' jobs, and
audits every trial; see README.md.

usage: bench/cluster/slurm.py [BUILD_DIR] [--rounds N] [--trials N] [--agents N] [--slots N]
                      [--checkpoint shared|local] [--partition NAME] [--urgent NAME]
                      [--listen ADDRESS] [--folder DIR]

Cluster requirements:
- sbatch, squeue, scancel and scontrol on PATH, and permission to requeue your own jobs;
- a partition for the agents (--partition, `low`) and one whose jobs preempt them
  (--urgent, `high`) with PreemptMode=REQUEUE; `--urgent ''` skips preemption;
- one otherwise unused node per agent;
- a directory shared by this machine and the nodes (--folder), BUILD_DIR and python3 on the
  nodes, and an address of this machine that they can reach (--listen).
The defaults suit a cluster whose nodes all run on this machine.

Exits with status 1 unless every trial finishes exactly once with the value of an uninterrupted
run, and every job is disrupted as planned.
"""
import argparse
import collections
import json
import os
import random
import re
import shlex
import shutil
import subprocess
import sys
import time
from collections.abc import Callable
from typing import Any

from spine import Bench

Json = dict[str, Any]

SWEEP = """sweep: 1
name: slurm
command: [python3, trial.py, "{{n}}"]
objective: {{metric: total, goal: max}}
space:
  n: {{int: [0, {last}]}}
search: {{sampler: grid}}
run: {{checkpoint: {checkpoint}, resources: {{cpus: 0}}}}
"""

# Each step adds its number. A trial that left one out, did one twice or went on from the
# files of another ends with a different total.
TRIAL = """import os
import sys
import time

n = int(sys.argv[1])
path = os.path.join(os.environ["WINNOW_CHECKPOINT_DIR"], "state")
step, total = 0, 100 * n
if os.path.exists(path):
    with open(path) as saved:
        step, total = map(int, saved.read().split())
while step < 3 + n % 4:
    time.sleep(1)
    step += 1
    total += step
    with open(path + ".new", "w") as out:
        out.write(f"{step} {total}")
    os.rename(path + ".new", path)
    print(f"step={step} total={total}", flush=True)
"""

JOB = """#!/bin/sh
exec {winnow} agent --connect {endpoint} --key {key} --slots {slots} --cache {cache}
"""

DEADLINE_S = 600  # of a round, and of whatever the site is asked for
COUNTED = {"whole": "correct trials", "attempts": "attempts", "interrupted": "interrupted",
           "resumed": "resumed", "repeated": "repeated steps"}


def whole(n: int) -> int:
    """The total of a trial that did all its steps once."""
    steps = 3 + n % 4
    return 100 * n + steps * (steps + 1) // 2


def slurm(*words: str) -> str:
    return subprocess.run(words, check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


def wait_for(what: str, done: Callable[[], bool]) -> None:
    end = time.monotonic() + DEADLINE_S
    while not done():
        if time.monotonic() > end:
            raise TimeoutError(what)
        time.sleep(0.5)


class Agents:
    """A job array; each task is an agent on its own node."""

    def __init__(self, script: str, folder: str, args: argparse.Namespace) -> None:
        self.folder, self.args = folder, args
        self.jobs = [self.submit(args.partition, script, "--requeue",
                                 f"--array=1-{args.agents}")]

    def submit(self, partition: str, script: str, *words: str) -> str:
        return slurm("sbatch", "--parsable", "--exclusive", "--nodes=1", "--partition",
                     partition, "--chdir", self.folder, *words, script).split(";")[0]

    def task(self, number: int) -> str:
        return f"{self.jobs[0]}_{number}"

    def running(self) -> int:
        return len(slurm("squeue", "-h", "-t", "R", "-j", self.jobs[0], "-o", "%i").splitlines())

    def restarts(self, number: int) -> int:
        shown = slurm("scontrol", "-o", "show", "job", self.task(number))
        found = re.search(r"\bRestarts=(\d+)", shown)
        return int(found.group(1)) if found else 0

    def cancel(self, number: int) -> None:
        slurm("scancel", self.task(number))

    def requeue(self, number: int) -> None:
        slurm("scontrol", "requeue", self.task(number))

    def preempt(self, number: int) -> None:
        """Requests the task's own node, because another node may be free."""
        node = slurm("squeue", "-h", "-j", self.task(number), "-o", "%N")
        script = os.path.join(self.folder, "urgent.sh")
        with open(script, "w") as out:
            out.write("#!/bin/sh\nsleep 3\n")
        self.jobs.append(self.submit(self.args.urgent, script, "--nodelist", node))

    def close(self) -> None:
        """Waits until the nodes are free for the next round."""
        slurm("scancel", *self.jobs)
        wait_for("the end of the jobs",
                 lambda: not slurm("squeue", "-h", "-j", ",".join(self.jobs)))


class Round(Bench):
    def __init__(self, args: argparse.Namespace, number: int) -> None:
        super().__init__(args.build, 1, args.folder)
        self.args = args
        self.chance = random.Random(number)
        self.home = self.new("home")
        self.counts: collections.Counter[str] = collections.Counter()
        self.wrong: list[str] = []

    def sub(self, name: str) -> str:
        path = os.path.join(self.folder, name)
        os.mkdir(path)
        return path

    def serve(self) -> str:
        """A coordinator that requires a key, as it would on a real network."""
        self.key = subprocess.run(
            [self.program("winnow"), "keygen", "nodes", "--home", self.home], check=True,
            stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True).stdout.strip()
        proc = self.start("coordinator", "--home", self.home, "--listen",
                          f"tcp://{self.args.listen}:*", stdout=subprocess.PIPE)
        found = re.search(r"tcp://[^\s,]+", proc.stdout.readline())
        assert found, "no address of the coordinator"
        return found.group(0)

    def submit(self) -> None:
        project = self.sub("project")
        kept = f"{{path: {self.sub('checkpoints')}}}"
        with open(os.path.join(project, "trial.py"), "w") as out:
            out.write(TRIAL)
        sweep = os.path.join(project, "sweep.yaml")
        with open(sweep, "w") as out:
            out.write(SWEEP.format(last=self.args.trials - 1, checkpoint=(
                kept if self.args.checkpoint == "shared" else "local")))
        self.winnow("submit", "--home", self.home, sweep)

    def agents(self, endpoint: str) -> Agents:
        folder = self.sub("agents")
        script = os.path.join(folder, "agent.sh")
        words = {"winnow": self.program("winnow"), "endpoint": endpoint, "key": self.key,
                 "slots": self.args.slots, "cache": os.path.join(self.folder, "cache")}
        with open(script, "w") as out:
            out.write(JOB.format(**{name: shlex.quote(str(word)) for name, word in words.items()}))
        return Agents(script, folder, self.args)

    def trials(self) -> list[Json]:
        listed: list[Json] = json.loads(self.winnow("trials", "--home", self.home, "-o", "json"))
        return listed

    def ended(self) -> int:
        return sum(t["state"] not in ("queued", "running") for t in self.trials())

    def over(self) -> bool:
        state: str = json.loads(self.winnow("ls", "--home", self.home, "-o", "json"))[0]["state"]
        return state != "running"

    # ---- what happens to the jobs ----

    def disturb(self, agents: Agents) -> None:
        """Disrupts one job within a second of each further tenth of the trials finishing."""
        count: int = self.args.agents
        tenth: int = self.args.trials // 10
        wait_for("agents that run", lambda: agents.running() == count)
        plan = [agents.cancel, agents.requeue] + [agents.preempt] * bool(self.args.urgent)
        tasks = self.chance.sample(range(1, count + 1), len(plan))
        order = self.chance.sample(list(zip(plan, tasks)), len(plan))
        for i, (act, task) in enumerate(order, 1):
            wait_for("ended trials", lambda: self.ended() >= i * tenth)
            time.sleep(self.chance.random())
            act(task)
        self.restarted = [(agents, task) for act, task in order if act != agents.cancel]

    def audit_jobs(self) -> None:
        for agents, task in self.restarted:
            if agents.restarts(task) != 1:
                self.wrong.append(f"job {agents.task(task)} was not requeued once")

    # ---- the audit ----

    def audit_steps(self, number: int) -> None:
        """A step is reported after its checkpoint is saved, so none should be repeated."""
        points = json.loads(self.winnow("metrics", f"slurm/{number}", "total", "--attempt", "all",
                                        "--home", self.home, "-o", "json"))
        repeated = len(points) - len({point["step"] for point in points})
        self.counts["repeated"] += repeated
        if repeated and self.args.checkpoint == "shared":
            self.wrong.append(f"trial {number} did {repeated} steps again")

    def audit_trial(self, trial: Json) -> None:
        """Counts a trial's attempts and records any difference from an uninterrupted run."""
        shown = json.loads(self.winnow("show", f"slurm/{trial['number']}", "--home", self.home,
                                       "-o", "json"))
        attempts = shown["attempts_list"]
        ends = [attempt.get("end", "none") for attempt in attempts]
        self.counts["attempts"] += len(attempts)
        # others were given to an agent in advance, and never started
        self.counts["interrupted"] += sum(
            attempt.get("end") != "exited" and "start_time" in attempt for attempt in attempts)
        self.counts["resumed"] += sum(attempt.get("resumed", False) for attempt in attempts)
        if len(attempts) > 1:
            self.audit_steps(trial["number"])
        expected = whole(trial["params"]["n"])
        good = (trial["state"] == "finished" and trial.get("value") == expected
                and ends.count("exited") == 1)
        self.counts["whole"] += good
        if not good:
            self.wrong.append(f"trial {trial['number']}: {trial['state']} with "
                              f"{trial.get('value')} instead of {expected}, attempts {ends}")

    def audit(self) -> None:
        trials = self.trials()
        cells = sorted(trial["params"]["n"] for trial in trials)
        if cells != list(range(self.args.trials)):
            self.wrong.append(f"{len(cells)} trials, {len(set(cells))} different ones")
        for trial in trials:
            self.audit_trial(trial)
        self.audit_jobs()

    def run(self) -> None:
        endpoint = self.serve()
        self.submit()
        agents = self.agents(endpoint)
        began = time.monotonic()
        try:
            self.disturb(agents)
            wait_for("the end of the sweep", self.over)
            self.counts["seconds"] = round(time.monotonic() - began)
            self.audit()
        except TimeoutError as late:
            self.wrong.append(f"waited {DEADLINE_S} s for {late}")
        finally:
            agents.close()
            self.stop(*self.live)


def row(*cells: object) -> None:
    print("| " + " | ".join(map(str, cells)) + " |", flush=True)


def show(name: object, counts: collections.Counter[str], wrong: int) -> None:
    row(name, f"{counts['seconds']} s", *(counts[key] for key in COUNTED), wrong)


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n\n")[0])
    parser.add_argument("build", nargs="?", default="build")
    parser.add_argument("--rounds", type=int, default=10)
    parser.add_argument("--trials", type=int, default=60)
    parser.add_argument("--agents", type=int, default=4, help="one per node, at least 3")
    parser.add_argument("--slots", type=int, default=2, help="slots per agent")
    parser.add_argument("--checkpoint", choices=("shared", "local"), default="shared")
    parser.add_argument("--partition", default="low", help="partition for the agents")
    parser.add_argument("--urgent", default="high", help="preempting partition; '' for none")
    parser.add_argument("--listen", default="127.0.0.1", help="address that nodes reach")
    parser.add_argument("--folder", help="shared with the nodes (default: TMPDIR)")
    args = parser.parse_args()
    if args.agents < 3:
        parser.error("--agents must be at least 3: each disturbance takes another job")
    if shutil.which("sbatch") is None:
        parser.error("no Slurm: sbatch is not on PATH")
    row("round", "time", *COUNTED.values(), "wrong")
    row(*["---"] * (len(COUNTED) + 3))
    sums: collections.Counter[str] = collections.Counter()
    wrong: list[str] = []
    for number in range(1, args.rounds + 1):
        bench = Round(args, number)
        try:
            bench.run()
        finally:
            bench.close()
        show(number, bench.counts, len(bench.wrong))
        sums += bench.counts
        wrong += [f"round {number}: {line}" for line in bench.wrong]
    show("all", sums, len(wrong))
    for line in wrong:
        print("wrong:", line)
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Counts how often each node of a Slurm cluster fetches a sweep's inputs; see README.md.

usage: bench/cluster/slurm_inputs.py [BUILD_DIR] [--trials N] [--nodes N] [--listen ADDRESS]
       [--folder DIR]

It needs sbatch, squeue and scancel, free nodes with two CPUs each, a directory shared with them
(--folder), BUILD_DIR on them, and an address of this machine that they can reach (--listen).
Each node runs two agents, which share a cache directory named after the node.

Exits with status 1 unless every trial read the right bytes, and every node fetched each input
exactly once.
"""
import argparse
import collections
import hashlib
import json
import os
import random
import re
import shlex
import subprocess
import sys
from pathlib import Path

from slurm import slurm, wait_for
from spine import Bench

SWEEP = """sweep: 1
name: inputs
inputs: {{table: table.bin, images: images}}
command: [sh, trial.sh, "{{table}}", "{{images}}", "{{n}}"]
objective: {{metric: n, goal: max}}
space:
  n: {{int: [1, {trials}]}}
search: {{sampler: grid}}
run: {{resources: {{cpus: 0}}}}
"""

# Trials wait until every agent has one, so that all agents need the inputs.
TRIAL = """touch "$STARTED/$AGENT"
until [ "$(ls "$STARTED" | wc -l)" -eq "$AGENTS" ]; do sleep 0.2; done
echo "read on $SLURMD_NODENAME $(cat "$1" "$2"/* | sha256sum)"
winnow log metric n "$3"
"""

# Trials do not inherit Slurm's task variables.
AGENT = """export AGENT=$SLURM_PROCID AGENTS=$SLURM_NTASKS
exec {winnow} agent --connect {endpoint} --key {key} --slots 1 \\
    --cache cache-"$SLURMD_NODENAME" --work-dir agent-"$SLURM_PROCID"
"""
INPUTS = ("table", "images")


def write_project(project: Path, trials: int) -> str:
    """Returns the SHA-256 of all data, in the order in which trials read it."""
    chance = random.Random(1)
    files = {"table.bin": chance.randbytes(8 << 20)}
    files.update({f"images/{i:04}": chance.randbytes(1024) for i in range(1000)})
    (project / "images").mkdir(parents=True)
    for name, content in files.items():
        (project / name).write_bytes(content)
    (project / "trial.sh").write_text(TRIAL)
    (project / "sweep.yaml").write_text(SWEEP.format(trials=trials))
    return hashlib.sha256(b"".join(files.values())).hexdigest()


def start_agents(bench: Bench, home: str, args: argparse.Namespace) -> str:
    """Starts a coordinator and a job with two agents per node, and returns the job's id."""
    key = bench.winnow("keygen", "nodes", "--home", home).strip()
    coordinator = bench.start("coordinator", "--home", home, "--http", "none", "--listen",
                              f"tcp://{args.listen}:*", stdout=subprocess.PIPE)
    endpoint = re.findall(r"tcp://[^\s,]+", coordinator.stdout.readline())[0]
    words = {"winnow": bench.program("winnow"), "endpoint": endpoint, "key": key}
    Path(bench.folder, "agent.sh").write_text(
        AGENT.format(**{name: shlex.quote(word) for name, word in words.items()}))
    os.environ["STARTED"] = os.path.join(bench.folder, "started")
    os.mkdir(os.environ["STARTED"])
    return slurm("sbatch", "--parsable", f"--nodes={args.nodes}", "--ntasks-per-node=2",
                 "--chdir", bench.folder, "--wrap", "srun sh agent.sh").split(";")[0]


def audit(logs: list[str], digest: str, nodes: int) -> bool:
    counts: dict[str, collections.Counter[str]] = collections.defaultdict(collections.Counter)
    for log in logs:
        for node, read in re.findall(r"read on (\S+) (\w+)", log):
            counts[node]["trials"] += read == digest
            counts[node].update(re.findall(r"winnow: fetching input '(\w+)'", log))
    print("| Node | Trials that read the right bytes | Fetches of the file | Of the directory |")
    print("| --- | --- | --- | --- |")
    for node, count in sorted(counts.items()):
        print(f"| {node} | {count['trials']} | {count['table']} | {count['images']} |")
    return (len(counts) == nodes and sum(c["trials"] for c in counts.values()) == len(logs)
            and all(c[name] == 1 for c in counts.values() for name in INPUTS))


def sweep_state(bench: Bench, home: str) -> str:
    return str(json.loads(bench.winnow("ls", "--home", home, "-o", "json"))[0]["state"])


def run(bench: Bench, args: argparse.Namespace) -> bool:
    home = bench.new("home")
    project = Path(bench.folder, "project")
    digest = write_project(project, args.trials)
    job = start_agents(bench, home, args)
    try:
        bench.winnow("submit", "--home", home, str(project / "sweep.yaml"))
        wait_for("the end of the sweep", lambda: sweep_state(bench, home) != "running")
        logs = [bench.winnow("logs", f"inputs/{n}", "--home", home) for n in range(args.trials)]
    finally:
        slurm("scancel", job)
        wait_for("the end of the job", lambda: not slurm("squeue", "-h", "-j", job))
        bench.stop(*bench.live)
    return audit(logs, digest, args.nodes)


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n\n")[0])
    parser.add_argument("build", nargs="?", default="build")
    parser.add_argument("--trials", type=int, default=100)
    parser.add_argument("--nodes", type=int, default=4)
    parser.add_argument("--listen", default="127.0.0.1", help="address that nodes reach")
    parser.add_argument("--folder", help="shared with the nodes (default: TMPDIR)")
    args = parser.parse_args()
    bench = Bench(args.build, 1, args.folder)
    try:
        return 0 if run(bench, args) else 1
    finally:
        subprocess.run(["chmod", "-R", "u+w", bench.folder], check=False)  # caches are read-only
        bench.close()


if __name__ == "__main__":
    sys.exit(main())

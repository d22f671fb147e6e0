#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Coordinator CPU per agent, for agents that connect with one key, as those of a large job array
do, 100 at a time, and then run ten trials each; see README.md.

usage: bench/cluster/many_agents.py [BUILD_DIR] [--agents N,…] [--processes N] [--rounds N]
                            [--perf FILE] [--folder DIR]

The last line is the ratio of the highest CPU time per agent to the lowest; the exit status is 1
if it exceeds 1.5. --perf profiles the coordinator in the last round (perf record -g -o FILE).
"""
import argparse
import json
import os
import re
import signal
import statistics
import subprocess
import sys
import time
from typing import NamedTuple

from spine import GRID, Bench, cpu_ns, memory_kib

TRIALS_PER_AGENT = 10
RATIO_MAX = 1.5


class Result(NamedTuple):
    """Results of one round; all but the first are per agent."""

    connect_s: float
    connect_cpu_ms: float
    trials_cpu_ms: float
    memory_kib: float


class Crowd(Bench):
    """A coordinator with a sweep that has trials for every agent."""

    def serve(self, trials: int) -> None:
        self.home = self.new("home")
        self.key = subprocess.run(
            [self.program("winnow"), "keygen", "nodes", "--home", self.home], check=True,
            stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True).stdout.strip()
        self.server = self.start(
            "coordinator", "--home", self.home, "--listen", "tcp://127.0.0.1:*", "--http", "none",
            stdout=subprocess.PIPE)
        found = re.search(r"tcp://[^\s,]+", self.server.stdout.readline())
        assert found, "no address of the coordinator"
        self.endpoint = found.group(0)
        path = os.path.join(self.folder, "sweep.yaml")
        with open(path, "w") as out:
            out.write(GRID.format(command="true {n}", last=trials - 1))
        self.winnow("submit", "--home", self.home, path)

    def connect(self, count: int, processes: int) -> float:
        """Seconds from the first connection to the last agent's trial."""
        each = -(-count // processes)
        crowds = [subprocess.Popen(
            [self.program("bench_many_agents"), self.endpoint, self.key, str(first),
             str(min(each, count - first))], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            text=True) for first in range(0, count, each)]
        for crowd in crowds:
            assert crowd.stdout and crowd.stdout.readline() == "0\n"
        self.crowds = crowds
        began = time.monotonic()
        self.send_line()
        for crowd in crowds:
            assert crowd.stdout and crowd.stdout.readline()
        return time.monotonic() - began

    def send_line(self) -> None:
        for crowd in self.crowds:
            assert crowd.stdin
            crowd.stdin.write("\n")
            crowd.stdin.flush()

    def finish(self) -> None:
        """Runs all trials of the sweep."""
        self.send_line()
        while json.loads(self.winnow("ls", "--home", self.home, "-o", "json")
                         )[0]["state"] == "running":
            time.sleep(0.5)


def measure(args: argparse.Namespace, count: int) -> Result:
    bench = Crowd(args.build, 1, args.folder)
    try:
        bench.serve(count * TRIALS_PER_AGENT)
        pid = bench.server.pid
        before_ns, before_kib = cpu_ns(pid), memory_kib(pid)[0]
        perf = subprocess.Popen(["perf", "record", "-q", "-g", "-p", str(pid), "-o", args.perf]
                                ) if args.perf else None
        seconds = bench.connect(count, args.processes)
        connected_ns, kib = cpu_ns(pid), memory_kib(pid)[0] - before_kib
        bench.finish()
        finished_ns = cpu_ns(pid)
        if perf:
            perf.send_signal(signal.SIGINT)
            perf.wait()
        for crowd in bench.crowds:
            crowd.communicate()
        return Result(seconds, (connected_ns - before_ns) / 1e6 / count,
                      (finished_ns - connected_ns) / 1e6 / count, kib / count)
    finally:
        bench.close()


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n\n")[0])
    parser.add_argument("build", nargs="?", default="build")
    parser.add_argument("--agents", default="100,1000,10000", help="counts, comma-separated")
    parser.add_argument("--processes", type=int, default=10, help="processes that simulate agents")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--perf", help="file for the coordinator's profile")
    parser.add_argument("--folder", help="directory for homes (default: TMPDIR)")
    args = parser.parse_args()
    totals = []
    print(f"| agents | all connected after | CPU per agent: connecting | {TRIALS_PER_AGENT} trials "
          "| total | memory per agent |")
    print("| --- | --- | --- | --- | --- | --- |")
    for count in map(int, args.agents.split(",")):
        rounds = [measure(args, count) for _ in range(args.rounds)]
        median = Result(*(statistics.median(column) for column in zip(*rounds)))
        totals.append(median.connect_cpu_ms + median.trials_cpu_ms)
        print(f"| {count:,} | {median.connect_s:.2f} s | {median.connect_cpu_ms:.2f} ms "
              f"| {median.trials_cpu_ms:.2f} ms | {totals[-1]:.2f} ms "
              f"| {median.memory_kib:.0f} KiB |", flush=True)
    ratio = max(totals) / min(totals)
    print(f"\nCPU per agent, highest / lowest: {ratio:.2f} (limit: {RATIO_MAX})")
    return 0 if ratio <= RATIO_MAX else 1


if __name__ == "__main__":
    sys.exit(main())

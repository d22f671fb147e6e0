#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures CPU time and memory at 1, 10 and 100 times the size; see README.md.

usage: bench/cluster/scale.py [BUILD_DIR] [--only NAME,...] [--folder DIR]
"""
import argparse
import concurrent.futures
import json
import os
import re
import subprocess
import time
import urllib.request

from spine import Bench, cpu_ns, memory_kib

Process = subprocess.Popen[str]

SWEEP = """sweep: 1
name: {name}
command: ["true", "{{x}}"]
objective: {{metric: acc, goal: max}}
space: {{x: {{float: [0, 1]}}}}
search: {{sampler: {sampler}}}
run: {{resources: {{cpus: {cpus}}}}}
budget: {{trials: 1000000}}
"""

ASKED = """sweep: 1
name: s
objective: {metric: x}
space: {a: {float: [0, 1]}}
search: {sampler: random}
"""


class Scale(Bench):
    def served(self, home: str | None = None) -> tuple[Process, str, str, str]:
        """Starts a coordinator with HTTP. Returns its process, home, agent endpoint and base
        URL."""
        home = home or self.new("home")
        proc = self.start("coordinator", "--home", home, "--listen", "tcp://127.0.0.1:*",
                          "--http", "127.0.0.1:0", stdout=subprocess.PIPE)
        ready = proc.stdout.readline()
        url, endpoint = (re.findall(scheme + r"://[^\s,]+", ready)[0] for scheme in ("http", "tcp"))
        return proc, home, endpoint, url.rstrip("/")

    @staticmethod
    def ask(url: str, path: str, body: dict[str, str] | None = None) -> bytes:
        data = json.dumps(body).encode() if body is not None else None
        request = urllib.request.Request(url + "/api/winnow/v1/" + path, data,
                                         {"Content-Type": "application/json"})
        with urllib.request.urlopen(request) as answer:
            answered: bytes = answer.read()
            return answered

    def sweeps(self) -> None:
        """Coordinator CPU per trial when the same load is spread over many sweeps. With
        `mixed`, every second sweep requires a CPU per trial."""
        for kind, total in (("random", 20000), ("mixed", 20000), ("tpe", 1000)):
            for count in (1, 10, 100, 1000):
                proc, _, endpoint, url = self.served()
                for i in range(count):
                    text = SWEEP.format(name="s%d" % i, cpus=i % 2 if kind == "mixed" else 0,
                                        sampler="tpe" if kind == "tpe" else "random")
                    self.ask(url, "sweeps", {"text": text, "directory": "/"})
                before = cpu_ns(proc.pid)
                self.peer("bench_generator", endpoint, 64, 1, 1, 1, total)
                used = cpu_ns(proc.pid) - before
                self.row("CPU per trial, %s, sweeps running" % kind, count,
                         "%.1f us" % (used / 1e3 / total))
                self.stop(proc)

    def used(self, *words: str) -> tuple[float, float]:
        """CPU seconds and peak memory in MiB of one command."""
        pid = os.posix_spawn(self.program("winnow"), ["winnow", *words], os.environ,
                             file_actions=[(os.POSIX_SPAWN_OPEN, 1, os.devnull,
                                            os.O_WRONLY, 0)])
        _, status, usage = os.wait4(pid, 0)
        assert status == 0, words
        return usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1024

    def answers(self) -> None:
        """Eight clients concurrently request all runs."""
        for count in (1000, 10000, 100000):
            home = self.new("runs")
            self.peer("bench_runs", home, count, 1000)
            proc, _, _, url = self.served(home)
            before = most = memory_kib(proc.pid)[0]
            with concurrent.futures.ThreadPoolExecutor(8) as pool:
                asked = [pool.submit(self.ask, url, "runs") for _ in range(8)]
                while not all(answer.done() for answer in asked):
                    most = max(most, memory_kib(proc.pid)[0])
                    time.sleep(0.02)
            self.row("memory during 8 × GET runs, runs", count, "%.0f MiB more, 8 × %.1f MiB" % (
                (most - before) / 1024, len(asked[0].result()) / 2 ** 20))
            self.stop(proc)

    def points(self) -> None:
        """Reads all points of one metric, directly and through the coordinator."""
        for count in (10000, 100000, 1000000):
            proc, home, endpoint, url = self.served()
            text = SWEEP.format(name="s", cpus=0, sampler="random")
            self.ask(url, "sweeps", {"text": text, "directory": "/"})
            self.peer("bench_generator", endpoint, 1, count, 500, 16, 1)
            for place in (("--home", home), ("--connect", endpoint)):
                self.row("metrics RUN KEY %s, points" % place[0], count, "%.2f s, %.0f MiB" % (
                    self.used("metrics", "s/0", "acc", "-o", "csv", *place)))
            self.stop(proc)

    def trial(self) -> None:
        """Explains one trial of a large sweep, without a coordinator."""
        for count in (300, 3000, 30000):
            home = self.new("told")
            sweep = self.write_sweep(ASKED)
            lines = "".join('{"ask": true}\n{"tell": %d, "value": %d}\n' % (i, i)
                            for i in range(count))
            subprocess.run([self.program("winnow"), "ask-tell", sweep, "--home", home],
                           input=lines, text=True, check=True, stdout=subprocess.DEVNULL)
            seconds, memory = self.used("explain", "s/17", "--home", home)
            self.row("explain one trial, trials", count,
                     "%.0f ms, %.0f MiB" % (1000 * seconds, memory))
            subprocess.run([self.program("winnow"), "enqueue", "s", "a=0.5", "--home", home],
                           check=True, stdout=subprocess.DEVNULL)
            seconds, memory = self.used("explain", "s/%d" % count, "--home", home)
            self.row("explain one queued trial, trials", count,
                     "%.0f ms, %.0f MiB" % (1000 * seconds, memory))


# A child's peak memory starts at that of this process, which `answers` inflates.
MEASUREMENTS = ("sweeps", "points", "trial", "answers")


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    parser.add_argument("build", nargs="?", default="build")
    parser.add_argument("--only", default=",".join(MEASUREMENTS))
    parser.add_argument("--folder", help="directory for homes (default: TMPDIR)")
    args = parser.parse_args()
    bench = Scale(args.build, 1, args.folder)
    try:
        for name in args.only.split(","):
            getattr(bench, name)()
    finally:
        bench.close()


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Trials per second with the home on a local disk and on an sshfs mount; see README.md.
Needs root and sshfs.

usage: bench/cluster/homes.py [BUILD_DIR] [--trials N] [--rounds N]
"""
import argparse
import itertools
import json
import os
import shutil
import statistics
import subprocess
import sys
import tempfile
import time

TESTS = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../tests")
sys.path[:0] = [os.path.join(TESTS, "lib")]
os.environ.setdefault("WINNOW_UNDER_TEST", "")
from nodes import MountedNodes  # type: ignore[import]  # noqa: E402

SLOTS = "8"
SWEEP = """sweep: 1
name: bench
command: [echo, "loss={{n}}"]
objective: {{metric: loss}}
space: {{n: {{int: [1, {trials}]}}}}
search: {{sampler: grid}}
run: {{resources: {{cpus: 0}}}}
"""


class Homes:
    def __init__(self, folder: str, trials: int) -> None:
        self.folder, self.trials, self.count = folder, trials, 0
        self.nodes = MountedNodes(folder, os.path.join(folder, "mount"), 1)
        self.project = os.path.join(folder, "project")
        os.mkdir(self.project)
        with open(os.path.join(self.project, "sweep.yaml"), "w") as out:
            out.write(SWEEP.format(trials=trials))

    def start(self, build: str, *words: str) -> subprocess.Popen[str]:
        return subprocess.Popen(
            [*self.nodes.enter(0), "env", "--chdir", self.project,
             f"XDG_CACHE_HOME={self.folder}/cache", os.path.abspath(f"{build}/winnow"), *words],
            stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)

    def new_home(self, mounted: bool) -> str:
        self.count += 1
        return os.path.join(self.nodes.shared if mounted else self.folder, f"home{self.count}")

    def output(self, build: str, *words: str) -> str:
        process = self.start(build, *words)
        text = process.communicate()[0]
        assert process.returncode == 0, words
        return text

    def run(self, build: str, mounted: bool) -> float:
        began = time.monotonic()
        self.output(build, "run", "sweep.yaml", "--home", self.new_home(mounted), "--http", "none",
                    "--slots", SLOTS, "-q")
        return self.trials / (time.monotonic() - began)

    def coordinator(self, build: str, mounted: bool) -> float:
        """The agent's work-dir is local, so only the store is on the mount. The times are the
        sweep's own, because `--follow` polls only five times a second."""
        home = self.new_home(mounted)
        server = self.start(build, "coordinator", "--home", home, "--http", "none",
                            "--listen", "tcp://127.0.0.1:*")
        assert server.stdout is not None
        agent = self.start(build, "agent", "--slots", SLOTS, "--work-dir", self.new_home(False),
                           "--connect", server.stdout.readline().split()[1].rstrip(","))
        try:
            self.output(build, "submit", "sweep.yaml", "--home", home, "--follow", "-q")
            sweep = json.loads(self.output(build, "ls", "--home", home, "-o", "json"))[0]
            return self.trials * 1000 / float(sweep["end_time"] - sweep["start_time"])
        finally:
            for process in (agent, server):
                process.terminate()
                process.communicate()


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n\n")[0])
    parser.add_argument("build", nargs="?", default="build")
    parser.add_argument("--trials", type=int, default=2000)
    parser.add_argument("--rounds", type=int, default=12)
    args = parser.parse_args()
    cases = [("local", False), ("mount", True)]
    folder = tempfile.mkdtemp(prefix="winnow-bench-")
    homes = Homes(folder, args.trials)
    try:
        for measure in (homes.run, homes.coordinator):
            # A run leaves the disk busy for the next one, so every order gets its turn.
            orders = itertools.islice(itertools.cycle(itertools.permutations(cases)), args.rounds)
            rounds = [{name: measure(args.build, mounted) for name, mounted in order}
                      for order in orders]
            for name, _ in cases:
                ratios = sorted(row[name] / row[cases[0][0]] for row in rounds)
                print(f"| {measure.__name__} | {name} | "
                      f"{statistics.median(row[name] for row in rounds):.0f} trials/s | "
                      f"{statistics.median(ratios):.2f} ({ratios[0]:.2f} to {ratios[-1]:.2f}) |",
                      flush=True)
    finally:
        homes.nodes.close()
        subprocess.run(["chmod", "-R", "u+w", folder], check=False)
        shutil.rmtree(folder, ignore_errors=True)


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Compares the CPU time of two builds' views of a million runs and of long curves."""

import argparse
import os
import resource
import statistics
import subprocess
import tempfile
from pathlib import Path

from growth import TRAIN, with_points

MANY_RUNS = [
    "runs -n 100 -o json",
    "runs -n 100 -o json --order-by metrics.m0",
    "runs -n 100 -o json --order-by params.lr --filter metrics.m0>0.9",
    "runs --tree --order-by metrics.m0",
    "runs --tree -n 100 --filter metrics.m0>0.9999",
    "ls",
    "best last",
    "export last",
]
LONG_CURVES = [
    "plot curves s -o csv",
    "trials s --all-metrics -o json",
    "trials s --order-by metrics.m1",
    "compare s/0 s/1",
    "table s",
    "export s",
]


def cpu_s(winnow: Path, command: str, home: Path) -> float:
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    subprocess.run([str(winnow), *command.split(), "--home", str(home)], check=True,
                   stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def compare(programs: list[Path], commands: list[str], home: Path, rounds: int) -> None:
    for command in commands:
        times = [[cpu_s(winnow, command, home) for winnow in programs] for _ in range(rounds)]
        new, old = (1000 * statistics.median(column) for column in zip(*times))
        print(f"| `{command}` | {new:,.0f} | {old:,.0f} | {new / old:.2f} |", flush=True)


def make_homes(build: Path, folder: Path, runs: int) -> None:
    if not (folder / "runs").exists():
        subprocess.run([str(build / "bench_runs"), str(folder / "runs"), str(runs)], check=True,
                       stdout=subprocess.DEVNULL)
    if not (folder / "curves").exists():
        project = folder / "project"
        project.mkdir(exist_ok=True)
        (project / "s.yaml").write_text(with_points(10_000_000))
        (project / "train.awk").write_text(TRAIN)
        subprocess.run([str(build / "winnow"), "run", "s.yaml", "--http", "none", "--home",
                        str(folder / "curves")], cwd=project, check=True, capture_output=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path)
    parser.add_argument("other", type=Path, help="the build to compare it with")
    parser.add_argument("--runs", type=int, default=1_000_000)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--folder", type=Path, help="keeps the homes for the next call")
    args = parser.parse_args()
    programs = [build.resolve() / "winnow" for build in (args.build, args.other)]
    with tempfile.TemporaryDirectory() as scratch:
        folder = (args.folder or Path(scratch)).resolve()
        os.environ["XDG_CACHE_HOME"] = scratch
        make_homes(args.build.resolve(), folder, args.runs)
        print("| Command | CPU, ms | Other build | Ratio |\n| --- | --- | --- | --- |")
        compare(programs, MANY_RUNS, folder / "runs", args.rounds)
        compare(programs, LONG_CURVES, folder / "curves", args.rounds)


if __name__ == "__main__":
    main()

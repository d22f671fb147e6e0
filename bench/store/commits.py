#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures commit latency, alternating between builds; see README.md.

usage: bench/store/commits.py BUILD_DIR... [--seconds N] [--rounds N] [--points N...] [--folder DIR]
"""
import argparse
import json
import os
import statistics
import subprocess
import tempfile

COLUMNS = ("points_per_s", "p50", "p99", "p999", "max")


def measure(build: str, points: int, seconds: int, folder: str | None) -> dict[str, float]:
    with tempfile.TemporaryDirectory(dir=folder) as place:
        program = os.path.join(build, "bench_commits")
        result: dict[str, float] = json.loads(subprocess.check_output(
            [program, os.path.join(place, "home"), str(seconds), str(points)]))
        return result


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    parser.add_argument("builds", nargs="+", metavar="BUILD_DIR")
    parser.add_argument("--seconds", type=int, default=5, help="duration of each measurement")
    parser.add_argument("--rounds", type=int, default=5, help="the median round is shown")
    parser.add_argument("--folder", help="directory for homes (default: TMPDIR)")
    parser.add_argument("--points", type=int, nargs="+", default=[1, 100, 10000], help="a commit")
    args = parser.parse_args()
    print("| build | points per commit | points/s | p50 ms | p99 | p99.9 | max |\n"
          "| --- | --- | --- | --- | --- | --- | --- |")
    for points in args.points:
        found: dict[str, list[dict[str, float]]] = {build: [] for build in args.builds}
        for turn in range(args.rounds):
            for build in args.builds if turn % 2 == 0 else reversed(args.builds):
                found[build].append(measure(build, points, args.seconds, args.folder))
        for build, results in found.items():
            medians = [statistics.median(r[column] for r in results) for column in COLUMNS]
            print("| %s | %d | %.0f | %.3f | %.3f | %.3f | %.1f |" % (build, points, *medians),
                  flush=True)


main()

#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Compares `winnow table` with `winnow export` followed by pandas; see README.md.

usage: bench/store/table.py [BUILD_DIR] [--runs N...]
"""
import argparse
import json
import math
import os
import random
import subprocess
import sys
import tempfile
from pathlib import Path

RUNS_PER_RATE = 500
SWEEP = """sweep: 1
name: grid
objective: {metric: val_acc, goal: max}
constraints: [test_acc >= 0]  # so that ask-tell accepts this metric
space: {method: {int: [1, 10]}, dataset: {int: [1, 10]}, lr: {int: [1, %d]}, seed: [0, 1, 2, 3, 4]}
search: {sampler: grid}
"""
PANDAS = """import sys, pandas
cell = ["params.method", "params.dataset"]
groups = pandas.read_csv(sys.stdin).groupby([*cell, "params.lr"])
best = groups["metrics.val_acc"].mean().groupby(cell).idxmax()
table = groups["metrics.test_acc"].agg(["mean", "std", "count"]).loc[list(best)]
print(table.reset_index().to_json(orient="values", double_precision=15))
"""


def fill(winnow: str, home: str, runs: int) -> None:
    sweep = Path(home).with_name("grid.yaml")
    sweep.write_text(SWEEP % (runs // RUNS_PER_RATE))
    draw = random.Random(0).random
    requests = "".join(
        '{"ask":true}\n'
        + json.dumps({"tell": trial, "values": {"val_acc": draw(), "test_acc": draw()}}) + "\n"
        for trial in range(runs))
    done = subprocess.run([winnow, "ask-tell", sweep, "--home", home], input=requests, text=True,
                          stdout=subprocess.PIPE, check=True)
    assert done.stdout.count('"ok"') == runs, done.stdout[:500]


def measure(words: list[str], stdin: str = "") -> tuple[str, str]:
    """The output and its cost. A direct child's peak memory would include this process's."""
    done = subprocess.run(["/usr/bin/time", "-f", "%U %S %M", *words], input=stdin, text=True,
                          capture_output=True, check=False)
    assert done.returncode == 0, done.stderr
    user, system, kib = map(float, done.stderr.split()[-3:])
    return done.stdout, f"{user + system:.2f} s, {kib / 1024:.0f} MiB"


def check(table: str, expected: str) -> None:
    cells, rows = json.loads(table), json.loads(expected)
    assert len(cells) == len(rows) > 0
    for cell, row in zip(cells, rows):
        ours = [*(cell["params"][name] for name in ("method", "dataset", "lr")),
                *(cell["metrics"]["test_acc"][key] for key in ("mean", "std", "runs"))]
        assert all(map(math.isclose, ours, row)), (ours, row)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("build", nargs="?", default="build")
    parser.add_argument("--runs", type=int, nargs="+", default=[10_000, 100_000],
                        help=f"multiples of {RUNS_PER_RATE}")
    args = parser.parse_args()
    winnow = os.path.join(args.build, "winnow")
    print("| runs | `winnow table` | `winnow export` | then pandas |\n| --- | --- | --- | --- |")
    for runs in args.runs:
        with tempfile.TemporaryDirectory(prefix="winnow-bench-") as folder:
            home = os.path.join(folder, "home")
            fill(winnow, home, runs)
            table, table_cost = measure(
                [winnow, "table", "grid", "--home", home, "--by", "method,dataset", "-o", "json"])
            csv, export_cost = measure([winnow, "export", "grid", "--home", home])
        expected, pandas_cost = measure([sys.executable, "-c", PANDAS], csv)
        check(table, expected)
        print(f"| {runs:,} | {table_cost} | {export_cost} | {pandas_cost} |", flush=True)


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Compares a matrix of `echo` trials with one sweep of as many trials; see README.md."""
import argparse
import ctypes
import json
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Any, Dict, NamedTuple

PR_SET_CHILD_SUBREAPER = 36


class Cost(NamedTuple):
    seconds: float
    cpu_seconds: float  # of the command, its coordinator and the trials
    megabytes: float  # peak resident memory of the largest process


def measure(winnow: Path, keys: Dict[str, Any], trials: int) -> Cost:
    sweep = {"sweep": 1, "name": "bench", "command": "echo loss={x} {cell}",
             "objective": {"metric": "loss"}, "space": {"x": {"float": [0, 1]}},
             "search": {"sampler": "random"}, **keys}
    with tempfile.TemporaryDirectory() as root:
        project = Path(root, "project")
        project.mkdir()
        (project / "sweep.yaml").write_text(json.dumps(sweep))
        env = {key: value for key, value in os.environ.items() if not key.startswith("WINNOW_")}
        env.update(WINNOW_HOME=f"{root}/home", XDG_CACHE_HOME=f"{root}/cache")
        begin = time.perf_counter()
        usages = []
        with subprocess.Popen([winnow, "run", "sweep.yaml", "--http", "none", "--slots", "2",
                               "--quiet"], cwd=project, env=env, stdout=subprocess.DEVNULL):
            try:
                while True:
                    usages.append(os.wait3(0)[2])
            except ChildProcessError:
                seconds = time.perf_counter() - begin
        shown = json.loads(subprocess.check_output([winnow, "show", "bench", "-o", "json"],
                                                   env=env))
        if shown["trials"]["finished"] != trials:
            sys.exit(f"expected {trials} finished trials, but found {shown['trials']}")
    return Cost(seconds, sum(usage.ru_utime + usage.ru_stime for usage in usages),
                max(usage.ru_maxrss for usage in usages) / 1024)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path)
    parser.add_argument("--cells", type=int, nargs="+", default=[100, 1000])
    parser.add_argument("--trials", type=int, default=5, help="in each cell")
    args = parser.parse_args()
    winnow = args.build.resolve() / "winnow"
    # The coordinator detaches from the command, but its usage must count.
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    print("| Trials | Run as | Time | CPU per trial | Memory |\n| --- | --- | --- | --- | --- |")
    for cells in args.cells:
        total = cells * args.trials
        layouts = {"one sweep": {"params": {"cell": 0}, "budget": {"trials": total}},
                   f"{cells:,} cells": {"matrix": {"cell": list(range(cells))},
                                        "budget": {"trials": args.trials}}}
        for label, keys in layouts.items():
            cost = measure(winnow, keys, total)
            print(f"| {total:,} | {label} | {cost.seconds:.1f} s "
                  f"| {1000 * cost.cpu_seconds / total:.1f} ms | {cost.megabytes:.0f} MiB |",
                  flush=True)


if __name__ == "__main__":
    main()

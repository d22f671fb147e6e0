#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Makes a home of many runs and measures how long searches in it take; see README.md.

usage: bench/store/search.py [BUILD_DIR] [--runs N] [--rounds N] [--folder DIR] [--keep]
"""
import argparse
import json
import os
import shutil
import sqlite3
import subprocess
import sys
import tempfile


def sizes(home, made):
    """Bytes of the tables that grow with runs and with points, each with its indexes."""
    with sqlite3.connect("file:%s/store.db?mode=ro" % home, uri=True) as store:
        rows = dict(store.execute(
            "SELECT s.tbl_name, sum(d.pgsize) FROM dbstat('main', 1) d JOIN"
            " sqlite_schema s ON s.name = d.name GROUP BY 1"))
    total = sum(rows.values())
    print("%d runs, %d points in %.0f s: %.0f MB, %.0f bytes a run" % (
        made["runs"], made["points"], made["seconds"], total / 1e6, total / made["runs"]))
    print("  a point (table metrics): %.1f bytes; a metric of a run (latest): %.1f" % (
        rows["metrics"] / made["points"], rows["latest"] / made["points"]))
    print("  a run without its metrics: %.0f bytes\n" % (
        (total - rows["metrics"] - rows["latest"]) / made["runs"]), flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("build", nargs="?", default="build")
    parser.add_argument("--runs", type=int, default=1000000)
    parser.add_argument("--rounds", type=int, default=100)
    parser.add_argument("--folder", help="where the home is made (default: TMPDIR)")
    parser.add_argument("--keep", action="store_true", help="do not remove the home")
    args = parser.parse_args()
    folder = tempfile.mkdtemp(prefix="winnow-bench-", dir=args.folder)
    home = os.path.join(folder, "home")
    try:
        made = json.loads(subprocess.run(
            [os.path.join(args.build, "bench_runs"), home, str(args.runs)], check=True,
            stdout=subprocess.PIPE).stdout)
        sizes(home, made)
        subprocess.run([os.path.join(args.build, "bench_searches"), home, str(args.rounds)],
                       check=True)
    finally:
        if args.keep:
            print("kept", home)
        else:
            shutil.rmtree(folder)


if __name__ == "__main__":
    sys.exit(main())

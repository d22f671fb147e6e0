#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures the cost of `winnow serve --watch`: the request rate with monitoring on and off, in
alternating rounds, and the server's memory after 1 and 10 million rows.
Needs wrk and a C compiler:

bench/serving/monitoring.py build
"""

import argparse
import contextlib
import json
import os
import random
import re
import secrets
import statistics
import subprocess
import sys
import tempfile
import time
from typing import Iterator

import score
import servers

# Each request gets new ids: a prefix for the run of wrk, a counter, and the row's number.
SCRIPT = """
wrk.headers["Content-Type"] = "application/json"
local parts, count = {%s}, 0
request = function()
    count = count + 1
    return wrk.format("POST", nil, nil, table.concat(parts, "%s" .. count))
end
done = function(summary)
    local bad = summary.errors
    io.write(string.format("found %%d %%d %%d\\n", summary.requests, summary.duration,
        bad.connect + bad.read + bad.write + bad.status + bad.timeout))
end
"""
BATCH_ROWS = 100
Server = tuple[servers.Program, int]


def rows(count: int, with_ids: bool) -> list[list[object]]:
    rng = random.Random(1)
    return [[i, round(rng.random(), 6), round(rng.gauss(0, 30), 4), i % 13]
            + ([f"@-{i}"] if with_ids else []) for i in range(count)]


def load(port: int, count: int, with_ids: bool, seconds: int) -> float:
    """Requests per second, of `count` rows each."""
    body = json.dumps({"dataframe_split": {
        "columns": ["n", "a", "b", "c"] + (["order"] if with_ids else []),
        "data": rows(count, with_ids)}})
    with open("load.lua", "w", encoding="ascii") as file:
        file.write(SCRIPT % (",".join(f"[==[{part}]==]" for part in body.split("@")),
                             secrets.token_hex(4)))
    out = subprocess.run(["wrk", "-t1", "-c16", f"-d{seconds}s", "-s", "load.lua",
                          f"http://127.0.0.1:{port}/invocations"],
                         check=True, capture_output=True, text=True).stdout
    found = re.search(r"^found (\d+) (\d+) 0$", out, re.M)
    assert found, f"requests failed: {out}"
    return int(found.group(1)) / int(found.group(2)) * 1e6


def counter(port: int, name: str) -> float:
    text = servers.ask(port, "GET", "/metrics").body.decode()
    return sum(map(float, re.findall(rf"^winnow_serve_{name}\{{.*\}} (\S+)$", text, re.M)))


@contextlib.contextmanager
def serve(build: str, *options: str) -> Iterator[Server]:
    """A server with a new home, in which the model has a reference."""
    home = tempfile.mkdtemp(dir=".")
    for words in (["add", "bench", "./model"],
                  ["check", "bench/1", "--data", "held-out.csv", "--label", "y", "--http", "none"]):
        subprocess.run([f"{build}/winnow", "models", *words, "--home", home], check=True,
                       capture_output=True)
    with servers.winnow_serve(build, sys.executable, "bench/1", f"{home}.log", home,
                              ("--web", "none", *options)) as (program, port):
        yield program, port
        if options:
            assert counter(port, "monitored_rows_total") > 0, "no row was monitored"
            assert counter(port, "monitoring_failed_saves_total") == 0, "a save failed"


def watch_options(with_ids: bool) -> tuple[str, ...]:
    return ("--watch", "1d") + (("--id", "order") if with_ids else ())


def compare(args: argparse.Namespace, count: int, with_ids: bool) -> None:
    with serve(args.build, *watch_options(with_ids)) as on, serve(args.build) as off:
        pairs = []
        for number in range(args.rounds):
            rates = {port: load(port, count, with_ids, args.seconds)
                     for _, port in (on, off)[::-1 if number % 2 else 1]}
            pairs.append((rates[on[1]], rates[off[1]]))
    rate_on, rate_off = map(statistics.median, zip(*pairs))
    # Within a round, because the machine's speed changes by more than monitoring costs.
    low, ratio, high = statistics.quantiles(first / second for first, second in pairs)
    print(f"| {count} | {'yes' if with_ids else 'no'} | {rate_on:.0f} | {rate_off:.0f} | "
          f"{ratio:.2f} ({low:.2f} to {high:.2f}) |", flush=True)


def memory(args: argparse.Namespace) -> None:
    with serve(args.build, *watch_options(True)) as (program, port):
        for target in args.rows, 10 * args.rows:
            while counter(port, "monitored_rows_total") < target:
                load(port, BATCH_ROWS, True, 1)
            # A save allocates buffers once, so each measurement follows one.
            seen = counter(port, "monitored_rows_total")
            wait_for_save(args.build, program, seen)
            with open(f"/proc/{program.process.pid}/status", encoding="ascii") as file:
                size = int(re.findall(r"RssAnon:\s*(\d+)", file.read())[0]) / 1024
            print(f"memory after {seen:,.0f} rows: {size:.1f} MiB", flush=True)


def wait_for_save(build: str, program: servers.Program, seen: float) -> None:
    home = program.log.removesuffix(".log")
    for _ in range(180):
        time.sleep(1)
        out = subprocess.run([f"{build}/winnow", "runs", "--experiment", "winnow-monitoring/bench",
                              "--filter", f"metrics.rows_seen >= {seen:.0f}", "--home", home,
                              "-o", "json"], capture_output=True, text=True, check=False).stdout
        if "rows_seen" in out:
            time.sleep(2)  # the window's drift is computed next
            return
    raise SystemExit(f"the window was not saved, see {program.log}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", help="directory of the program")
    parser.add_argument("--rounds", type=int, default=30, help="0: measure only memory")
    parser.add_argument("--seconds", type=int, default=1, help="of each round")
    parser.add_argument("--rows", type=int, default=1_000_000, help="before memory is first read")
    args = parser.parse_args()
    args.build = os.path.abspath(args.build)
    with tempfile.TemporaryDirectory(prefix="winnow-monitoring-") as directory:
        os.chdir(directory)
        os.mkdir("model")
        with open("model/MLmodel", "w", encoding="ascii") as file:
            file.write(score.MLMODEL)
        subprocess.run(["cc", "-O2", "-xc", "-", "-o", "model/model"], input=score.MODEL, text=True,
                       check=True)
        with open("held-out.csv", "w", encoding="ascii") as file:
            file.write("n,a,b,c,y\n")
            file.writelines(",".join(map(str, [*row, row[1]])) + "\n"
                            for row in rows(BATCH_ROWS, False) * 100)
        print("| Rows per request | Ids | Requests/s, on | Off | Ratio (quartiles) |")
        print("| --- " * 5 + "|")
        for count in (1, BATCH_ROWS) if args.rounds > 0 else ():
            for with_ids in False, True:
                compare(args, count, with_ids)
        memory(args)


if __name__ == "__main__":
    main()

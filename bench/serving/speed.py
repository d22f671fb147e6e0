#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Compares the throughput, latency, CPU time and memory of `mlflow models serve` and `winnow
serve` on the same model, alternating between them. Also compares a C model with the bare HTTP
server. Needs wrk and gcc:

bench/serving/speed.py build --python ENV/bin/python --model DIR/iris-sklearn
"""

import argparse
import contextlib
import json
import os
import re
import shutil
import statistics
import subprocess
import tempfile
import time
from typing import Iterator, Mapping, NamedTuple

import servers

EXAMPLE = os.path.join(os.path.dirname(__file__), "../../examples/serve-command")
IRIS = {"dataframe_split": {"columns": ["sl", "sw", "pl", "pw"], "data": [[5.1, 3.5, 1.4, 0.2]]}}
CURVE = {"dataframe_split": {"columns": ["x"], "data": [[0.5]]}}
SCRIPT = """
wrk.method = "%s"
wrk.headers["Content-Type"] = "application/json"
wrk.body = %s
done = function(summary, latency)
    local bad = summary.errors
    io.write(string.format("found %%d %%d %%f %%f %%d\\n", summary.requests, summary.duration,
        latency:percentile(50), latency:percentile(99),
        bad.connect + bad.read + bad.write + bad.status + bad.timeout))
end
"""


class Load(NamedTuple):
    """Results of one wrk run. Times are in milliseconds."""

    rate: float
    p50: float
    p99: float
    cpu: float


class Subject(NamedTuple):
    """A running server and the request to send to it."""

    program: servers.Program
    port: int
    path: str
    body: Mapping[str, object] | None
    start_s: float


def load(subject: Subject, connections: int, seconds: int) -> Load:
    body = f"[==[{json.dumps(subject.body)}]==]" if subject.body else "nil"
    with tempfile.NamedTemporaryFile("w", suffix=".lua") as script:
        script.write(SCRIPT % ("POST" if subject.body else "GET", body))
        script.flush()
        before = subject.program.cpu_s()
        told = subprocess.run(
            ["wrk", "-t1", f"-c{connections}", f"-d{seconds}s", "-s", script.name,
             f"http://127.0.0.1:{subject.port}{subject.path}"],
            check=True, capture_output=True, text=True).stdout
        used = subject.program.cpu_s() - before
    found = re.search(r"^found (\d+) (\d+) (\S+) (\S+) (\d+)$", told, re.M)
    assert found, told
    count, duration, p50, p99, bad = map(float, found.groups())
    assert not bad and count, f"{bad:.0f} of {count:.0f} requests failed: {told}"
    return Load(count / duration * 1e6, p50 / 1e3, p99 / 1e3, used / count * 1e3)


@contextlib.contextmanager
def subjects(args: argparse.Namespace, folder: str) -> Iterator[dict[str, Subject]]:
    """Starts all servers, one at a time."""
    def log(name: str) -> str:
        return os.path.join(folder, name + ".log")

    example = os.path.join(folder, "curve")
    shutil.copytree(EXAMPLE, example)
    subprocess.run(["sh", "train.sh", "0.1", "4"], cwd=example, check=True, capture_output=True)
    with contextlib.ExitStack() as stack:
        found = {}
        if not args.no_mlflow:
            began = time.monotonic()
            program, port = stack.enter_context(
                servers.mlflow_serve(args.python, args.model, log("mlflow")))
            found["mlflow"] = Subject(program, port, "/invocations", IRIS,
                                      time.monotonic() - began)
        began = time.monotonic()
        program, port = stack.enter_context(servers.winnow_serve(
            args.build, args.python, args.model, log("python"), os.path.join(folder, "python"),
            ("--replicas", str(args.replicas))))
        found["winnow"] = Subject(program, port, "/invocations", IRIS, time.monotonic() - began)
        began = time.monotonic()
        program, port = stack.enter_context(servers.winnow_serve(
            args.build, args.python, os.path.join(example, "model"), log("c"),
            os.path.join(folder, "c")))
        found["winnow, C"] = Subject(program, port, "/invocations", CURVE,
                                     time.monotonic() - began)
        found["bare /ping"] = found["winnow, C"]._replace(path="/ping", body=None)
        yield found


def middle(loads: list[Load]) -> Load:
    return Load(*(statistics.median(column) for column in zip(*loads)))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build")
    parser.add_argument("--python", required=True, help="a Python that has mlflow")
    parser.add_argument("--model", required=True, help="directory of the model iris-sklearn")
    parser.add_argument("--replicas", type=int, default=1, help="Python workers (default 1)")
    parser.add_argument("--seconds", type=int, default=4, help="duration of a round (default 4)")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--no-mlflow", action="store_true", help="only winnow")
    args = parser.parse_args()

    with tempfile.TemporaryDirectory(prefix="winnow-speed-") as folder, \
            subjects(args, folder) as found:
        print("| server | start | memory |\n| --- | --- | --- |")
        for name, subject in found.items():
            load(subject, 1, 1)  # every thread and buffer is there
            print(f"| {name} | {subject.start_s:.2f} s | {subject.program.memory_mib():.0f} MiB |")
        print("\n| connections | server | requests/s | p50 | p99 | CPU per request |\n"
              "| --- | --- | --- | --- | --- | --- |")
        for connections in (1, 4, 16, 64):
            loads: dict[str, list[Load]] = {name: [] for name in found}
            for _ in range(args.rounds):
                for name, subject in found.items():
                    loads[name].append(load(subject, connections, args.seconds))
            for name, all_of_it in loads.items():
                one = middle(all_of_it)
                print(f"| {connections} | {name} | {one.rate:.0f} | {one.p50:.2f} ms | "
                      f"{one.p99:.2f} ms | {one.cpu:.3f} ms |", flush=True)


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures the start time and memory of `winnow ui`, and of `mlflow ui` on an export of the same
runs. Times count from the start of the process."""

import argparse
import subprocess
import tempfile
import time

from tracking import Server


def measure(name: str, command: list[str], directory: str) -> None:
    server = Server(name, command, directory)
    began = time.monotonic()
    try:
        ready = server.start()
        client = server.connect()
        found = client.post("experiments/search", max_results=1000)["experiments"]
        ids = [experiment["experiment_id"] for experiment in found]
        runs = client.post("runs/search", experiment_ids=ids, max_results=100)["runs"]
        listed = time.monotonic() - began
        assert len(runs) == 100
        print(f"| {name} ui | {ready:.3f} s | {listed:.3f} s | {server.memory_mib():.0f} MiB |",
              flush=True)
    finally:
        server.stop()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", help="the build directory, with winnow and bench_runs")
    parser.add_argument("--runs", type=int, default=100_000, help="at least 100")
    parser.add_argument("--mlflow", help="the mlflow program")
    args = parser.parse_args()
    winnow = f"{args.build}/winnow"
    with tempfile.TemporaryDirectory() as directory:
        home, mlruns = f"{directory}/home", f"{directory}/mlruns"
        subprocess.run([f"{args.build}/bench_runs", home, str(args.runs)],
                       check=True, stdout=subprocess.DEVNULL)
        print("| | first response | first 100 runs | memory |\n| --- | --- | --- | --- |")
        measure("winnow", [winnow, "ui", "--home", home, "--http", "127.0.0.1:{port}"], directory)
        if args.mlflow:
            subprocess.run([winnow, "export", "--home", home, "--mlflow", mlruns],
                           check=True, stdout=subprocess.DEVNULL)
            measure("mlflow", ["env", "MLFLOW_DISABLE_TELEMETRY=true", args.mlflow, "ui",
                               "--backend-store-uri", mlruns, "--port", "{port}"], directory)


if __name__ == "__main__":
    main()

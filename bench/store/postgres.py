#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures `winnow export --to` with a large home and a private server; see README.md."""
import argparse
import os
import sqlite3
import subprocess
import sys
import tempfile
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests" / "lib"))
from postgres_server import Postgres  # type: ignore[import]  # noqa: E402

IDLE_S = 21


def measure(what: str, command: list[str]) -> None:
    start = time.monotonic()
    _, status, usage = os.wait4(os.posix_spawn(command[0], command, os.environ), 0)
    assert status == 0
    print(f"{what}: {time.monotonic() - start:.2f} s, {usage.ru_utime + usage.ru_stime:.2f} s "
          f"of the exporter's CPU, {usage.ru_maxrss / 1024:.0f} MB", flush=True)


def cpu_seconds(pid: int) -> float:
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def measure_idle(command: list[str]) -> None:
    with subprocess.Popen([*command, "--follow"], stderr=subprocess.PIPE) as exporter:
        assert exporter.stderr and b"up to date" in exporter.stderr.readline()
        before = cpu_seconds(exporter.pid)
        time.sleep(IDLE_S)
        print(f"idle: {(cpu_seconds(exporter.pid) - before) / IDLE_S:.2%} of a core")
        exporter.terminate()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", nargs="?", default="build")
    parser.add_argument("--runs", type=int, default=100000)
    parser.add_argument("--points", action="store_true")
    args = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder, Postgres() as server:
        home = f"{folder}/home"
        subprocess.run([f"{args.build}/bench_runs", home, str(args.runs)], check=True)
        command = [f"{args.build}/winnow", "export", "--home", home, "--to", server.url]
        command += ["--points"] if args.points else []
        measure("first copy", command)
        for value in "abc":
            with sqlite3.connect(f"{home}/store.db") as db:
                db.execute("UPDATE tags SET value = ? WHERE run = (SELECT min(run) FROM tags)",
                           (value,))
            measure("after one change", command)
            assert server.sql(f"SELECT count(*) FROM winnow.v_tags WHERE value = '{value}'") != "0"
        measure_idle(command)


if __name__ == "__main__":
    main()

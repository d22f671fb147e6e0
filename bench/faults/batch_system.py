#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A detached matrix on a real batch system whose nodes are this machine.

    bench/faults/batch_system.py WINNOW POOL CANCEL_COMMAND

Run it in an empty directory. It cancels a worker's job, kills the coordinator, lets jobs reach
their time limit, and then stops a second run.
"""
from __future__ import annotations

import contextlib
import json
import os
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

WINNOW, POOL, CANCEL = sys.argv[1:]
SWEEP = """sweep: 1
name: m
command: sh train.sh {method} {x}
matrix: {method: [a, b]}
space: {x: {int: [1, 12]}}
search: {sampler: grid}
objective: {metric: loss}
keep_files: true
"""
TRAIN = """set -e
echo $1$2 >>{0}/started; sleep 6; echo $1$2 >model; echo loss=$2; echo $1$2 >>{0}/ended
"""


def winnow(*words: str) -> str:
    return subprocess.run([WINNOW, *words], stdout=subprocess.PIPE, text=True, check=True).stdout


def query(*words: str) -> Any:
    return json.loads(winnow(*words, "-o", "json"))


def wait_for(what: str, condition: Callable[[], object]) -> None:
    end = time.monotonic() + 240
    while not condition():
        assert time.monotonic() < end, what
        time.sleep(1)


def lines(name: str) -> list[str]:
    return Path("..", name).read_text().split()


def kill_coordinator() -> None:
    killed = 0
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            words = (process / "cmdline").read_text().split("\0")
            if "coordinator" in "".join(words[:2]) and "standby" not in words and any(
                    word.endswith(os.path.abspath(".winnow")) for word in words):
                os.kill(int(process.name), signal.SIGKILL)
                killed += 1
    assert killed


def active_jobs(names: list[str]) -> list[str]:
    program = POOL if "/" in POOL else str(Path(WINNOW).parent / "pools" / POOL)
    listed = subprocess.check_output([program, "look", *names], text=True).splitlines()
    return [line for line in listed if line.split("\t")[1] != "ended"]


def main() -> None:
    Path("started").touch()
    Path("ended").touch()
    os.mkdir("project")
    Path("project/train.sh").write_text(TRAIN.format(os.getcwd()))
    os.chdir("project")
    Path("m.yaml").write_text(SWEEP)
    run = ["run", "m.yaml", "--pool", POOL, "--time", "1m", "--max-jobs", "2", "--detach",
           "--http", "none", "--listen", "tcp://127.0.0.1:*"]
    winnow(*run)
    wait_for("three trials", lambda: len(lines("started")) >= 3)
    job = next(job for pool in query("pool") for job in pool["jobs"] if job["agent"])
    subprocess.run([CANCEL, job["id"]], check=True)
    wait_for("four results", lambda: len(lines("ended")) >= 4)
    kill_coordinator()
    wait_for("the end", lambda: query("show", "m")["state"] == "finished")
    assert [trial["state"] for trial in query("trials", "m")] == ["finished"] * 24
    assert len(lines("ended")) == 24, sorted(lines("ended"))
    winnow("artifacts", "m/best", "--to", "../best")
    assert sorted(path.read_text() for path in Path("../best").rglob("model")) == ["a1\n", "b1\n"]
    started = len(lines("started"))
    winnow(*run, "--new")
    wait_for("a trial", lambda: len(lines("started")) > started)
    names = sorted({path.stem for path in Path(".winnow/jobs").iterdir() if path.suffix})
    winnow("stop", "m")
    wait_for("no job", lambda: not active_jobs(names))
    print(f"{POOL}: 24 trials finished once each, in {started} starts; stop left no job")


main()

# SPDX-License-Identifier: Apache-2.0
"""Measures a shell command, including the processes that outlive it."""

import contextlib
import ctypes
import os
import resource
import subprocess
import time
from pathlib import Path
from typing import NamedTuple

PR_SET_CHILD_SUBREAPER = 36
BLOCKS_PER_MIB = 2048


class Cost(NamedTuple):
    cpu_s: float
    wall_s: float
    written_mib: float


def cost_of(command: str, directory: Path) -> Cost:
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    before, start = resource.getrusage(resource.RUSAGE_CHILDREN), time.monotonic()
    subprocess.run(["sh", "-ec", command], cwd=directory, check=True, stdin=subprocess.DEVNULL,
                   capture_output=True)
    with contextlib.suppress(ChildProcessError):
        while True:
            os.wait()
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return Cost(after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime,
                time.monotonic() - start, (after.ru_oublock - before.ru_oublock) / BLOCKS_PER_MIB)

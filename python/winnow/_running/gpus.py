# SPDX-License-Identifier: Apache-2.0
"""Assigns GPUs to worker processes."""
from __future__ import annotations

from winnow._program import run
from winnow._warn import warn


def worker_environments(gpus: float, jobs: int) -> list[dict[str, str]]:
    """The variables of up to `jobs` workers that need `gpus` each."""
    if not gpus:
        return [{}] * jobs
    lines = run(["gpu-slots", str(gpus)])[0].splitlines()
    slots = [dict(entry.split("=", 1) for entry in line.split("\0") if entry) for line in lines]
    if not slots:
        warn(f"run.resources.gpus is {gpus:g}, but this machine has too few GPUs; none is assigned")
        return [{}] * jobs
    slots *= max(1, int(1 / gpus))
    if len(slots) < jobs:
        warn(f"using jobs={len(slots)} instead of {jobs}, because no more GPUs are free; to share "
             "them, lower run.resources.gpus, which can be a fraction")
    return slots[:jobs]

# SPDX-License-Identifier: Apache-2.0
"""Functions for programs that winnow runs as trials."""
from __future__ import annotations

import json
import os
import subprocess
import sys
from typing import Any

from winnow._program import error_from, program


def params() -> dict[str, Any]:
    """Returns the current trial's parameters, or an empty dict outside a trial."""
    path = os.environ.get("WINNOW_PARAMS")
    if not path:
        return {}
    with open(path, encoding="utf-8") as file:
        found: dict[str, Any] = json.load(file)
        return found


def report(step: int | None = None, **metrics: float) -> None:
    """Logs metrics, as in report(loss=0.3, step=4). Outside a trial, prints them."""
    for name, value in metrics.items():
        number = float(value)
        if "WINNOW_SOCKET" not in os.environ:
            print(f"{name}={number!r}" + ("" if step is None else f" step={step}"), flush=True)
            continue
        words = ["log", "metric", name, repr(number)]
        words += [] if step is None else ["--step", str(step)]
        done = subprocess.run([_program(), *words], stderr=subprocess.PIPE, text=True, check=False)
        if done.returncode != 0:
            raise error_from(done.stderr)


def should_stop() -> bool:
    """Returns whether this trial should stop early. Such a trial also receives a signal."""
    if "WINNOW_SOCKET" not in os.environ:
        return False
    done = subprocess.run([_program(), "should-stop"], stdout=subprocess.DEVNULL,
                          stderr=sys.stderr, check=False)
    return done.returncode == 0


def _program() -> str:
    """Prefers the agent's executable, so that the versions match."""
    return os.environ.get("WINNOW_EXE") or program()

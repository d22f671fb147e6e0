# SPDX-License-Identifier: Apache-2.0
"""Reads a Hydra multirun with this Python's Hydra, for client/convert/hydra_multirun.c."""

from __future__ import annotations

import json
import sys
from pathlib import Path
from typing import Any


def main(_: list[str]) -> dict[str, Any]:
    """The request is JSON on standard input."""
    # The application is not run, so our plugin may take the place of an installed one.
    sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
    try:
        from .hydra_overrides import Refusal, read_multirun
    except ImportError as error:
        return {"refusal": ["command", f"{sys.executable} has no Hydra 1.1 or later ({error}); "
                            "install hydra-core, or start the command with a Python that has it"]}
    try:
        return read_multirun(json.load(sys.stdin.buffer))
    except Refusal as refusal:
        return {"refusal": refusal.args}

# SPDX-License-Identifier: Apache-2.0
"""Global state that both scripts and libraries change, so that their order matters."""
from __future__ import annotations

import os
import random
import signal
import sys
from collections.abc import Callable
from typing import Any

RANDOM = "Python's random numbers"
DIRECTORY = "the working directory"
# They are created by an import, so a script's seed cannot be told from their first state.
LIBRARY_GENERATORS = {"NumPy's random numbers", "PyTorch's random numbers"}

# For each part: the module that has it, how it is read, and its value without that module.
_PARTS: dict[str, tuple[str, Callable[[Any], object], object]] = {
    RANDOM: ("random", lambda _: random.getstate(), None),
    "NumPy's random numbers": (
        "numpy.random", lambda numpy: (numpy.get_state()[1].tobytes(), numpy.get_state()[2]), None),
    "PyTorch's random numbers": (
        "torch", lambda torch: torch.default_generator.get_state().tolist(), None),
    "the root logger": ("logging", lambda logging: (logging.root.handlers[:], logging.root.level),
                        ([], 30)),
    "the start method of multiprocessing": (
        "multiprocessing", lambda module: module.get_start_method(allow_none=True), None),
    "the signal handlers": ("signal", lambda _: list(map(signal.getsignal, signal.Signals)), None),
    "sys.stdout or sys.stderr": ("sys", lambda _: (sys.stdout, sys.stderr), None),
    DIRECTORY: ("os", lambda _: os.getcwd(), None),
}


def snapshot() -> dict[str, object]:
    values = {}
    for name, (module, read, default) in _PARTS.items():
        try:
            values[name] = read(sys.modules[module])
        except Exception:  # it is not imported, or not completely
            values[name] = default
    return values


def changed_since(before: dict[str, object]) -> set[str]:
    return {name for name, value in snapshot().items() if value != before[name]
            and not (name in LIBRARY_GENERATORS and before[name] is None)}


def reseed() -> None:
    """Python reseeds `random` itself after a fork."""
    if (numpy := sys.modules.get("numpy.random")) is not None:
        numpy.seed()
    if (torch := sys.modules.get("torch")) is not None:
        torch.default_generator.seed()

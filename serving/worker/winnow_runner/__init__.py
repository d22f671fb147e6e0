# SPDX-License-Identifier: Apache-2.0
"""Runs a model in its own Python environment; runner.py loads this package from memory.

Needs Python 3.8, numpy and pandas. Nothing here is installed next to winnow, so third-party
modules are imported by name and have no static types.
"""
from __future__ import annotations

import importlib
import re
from typing import Any

numpy: Any = importlib.import_module("numpy")
pandas: Any = importlib.import_module("pandas")

Json = Any


def version_of(text: str) -> tuple[int, ...]:
    """The major and minor version."""
    return tuple(int(part) for part in re.findall(r"\d+", text)[:2])


class Refusal(Exception):
    """The model's own prediction cannot be computed; the message is for the user."""

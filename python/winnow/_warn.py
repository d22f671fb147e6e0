# SPDX-License-Identifier: Apache-2.0
"""Issues warnings that point at the user's code."""
from __future__ import annotations

import inspect
import warnings


def warn(message: str) -> None:
    level, frame = 1, inspect.currentframe()
    while frame is not None and str(frame.f_globals.get("__package__")).split(".")[0] == "winnow":
        level, frame = level + 1, frame.f_back
    warnings.warn(message, stacklevel=level)

# SPDX-License-Identifier: Apache-2.0
"""Observes the random names that the script draws, as in `runs/3f2a9c1b`. Like its start time,
they differ in every run without being an edit."""
from __future__ import annotations

import collections
import os
from collections.abc import Callable
from typing import Any

from winnow._wrapping import wrap_function
from winnow.optuna_runner.script import after_import

NAMES_MAX = 1000
# Scripts often keep only the start of one.
CHARS_MIN = 6

_drawn: collections.deque[str] = collections.deque(maxlen=NAMES_MAX)


def observe(is_in_trial: Callable[[], bool]) -> None:
    """Those of `uuid4` and of `tempfile`."""
    def draw(original: Any, *args: Any) -> Any:
        value = original(*args)
        if not is_in_trial():
            _drawn.extend({str(value), getattr(value, "hex", value)})
        return value

    def patch_tempfile(module: Any) -> None:
        original = module._RandomNameSequence.__next__
        module._RandomNameSequence.__next__ = lambda names: draw(original, names)

    after_import("uuid", lambda module: wrap_function(module, "uuid4", draw))
    after_import("tempfile", patch_tempfile)


def positions(text: str) -> set[int]:
    """Those of the characters that come from random names."""
    found: set[int] = set()
    for name in list(_drawn):
        if (start := text.find(name[:CHARS_MIN])) >= 0:
            found.update(range(start, start + len(os.path.commonprefix([text[start:], name]))))
    return found


def with_earlier_names(earlier: str, text: str) -> str:
    """Replaces the random characters, unless a temporary directory has been deleted since."""
    if len(earlier) != len(text) or (os.path.exists(text) and not os.path.exists(earlier)):
        return text
    drawn = positions(text)
    return "".join(earlier[index] if index in drawn else one for index, one in enumerate(text))

# SPDX-License-Identifier: Apache-2.0
"""Leads a resumed script to its original study, if the name or the storage has a timestamp."""
from __future__ import annotations

import functools
import inspect
import os
import time
from collections.abc import Callable
from typing import Any

from winnow._digest import text_hash
from winnow._run_times import GAP, STARTED, split_times
from winnow.optuna_runner.state import Run

# Their first argument is a path or a URL.
_CLASSES = ("RDBStorage", "JournalFileStorage", "JournalFileBackend", "JournalFileOpenLock",
            "JournalFileSymlinkLock")


def _fill(pattern: str, times: list[str]) -> str:
    return functools.reduce(lambda text, one: text.replace(GAP, one, 1), times, pattern)


def _can_open(storage: str) -> bool:
    """The user may have deleted the first run's directory."""
    path = storage.removeprefix("sqlite:///")
    return "://" in path or os.path.isdir(os.path.dirname(path) or ".")


class StudyNames:
    """`position` gives the number of calls of optimize that have returned, or None within one."""

    def __init__(self, run: Run, position: Callable[[], int | None], is_exact: bool) -> None:
        self._run = run
        self._position = position
        end = len(run.record["calls"]) if is_exact else 0
        # For each use: the position, a hash of the rest (it may have a password), and the times.
        self._ahead = [use for use in run.record.get("study_times", []) if use[0] < end]
        self._uses = run.record["study_times"] = list(self._ahead)
        self._times: dict[str, list[str]] = {}  # By the texts of this process.
        self.has_replaced = False

    def original(self, text: str) -> str:
        """Uses count in their order, since each round of a loop may have its own time."""
        pattern, times = split_times(text, STARTED, int(time.time()))
        if not times:
            return text
        key = [self._position(), text_hash(self._run.record["secret"] + pattern)]
        if use := next((one for one in self._ahead if one[:2] == key), None):
            self._ahead.remove(use)
            self._times[text] = use[2]
        elif key[0] is not None:
            self._uses.append([*key, self._times.get(text, times)])
        earlier = _fill(pattern, self._times.get(text, times))
        self.has_replaced |= earlier != text
        return earlier

    def _patch_constructor(self, kind: Any) -> None:
        construct = kind.__init__
        keyword = list(inspect.signature(construct).parameters)[1]

        @functools.wraps(construct)
        def construct_original(instance: Any, *args: Any, **kwargs: Any) -> None:
            args = (kwargs.pop(keyword), *args) if keyword in kwargs else args
            if args and isinstance(args[0], str) and _can_open(path := self.original(args[0])):
                args = path, *args[1:]
            construct(instance, *args, **kwargs)

        kind.__init__ = construct_original

    def patch(self, optuna: Any) -> None:
        modules = optuna.storages, getattr(optuna.storages, "journal", None)
        for kind in {getattr(module, name, None) for module in modules for name in _CLASSES}:
            if kind is not None:
                self._patch_constructor(kind)

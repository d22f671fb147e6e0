# SPDX-License-Identifier: Apache-2.0
"""Leads a resumed script to its original study, if the name or the storage has a timestamp."""
from __future__ import annotations

import functools
import inspect
import os
from collections.abc import Callable
from typing import Any

from winnow._changes.digest import text_hash
from winnow._changes.run_times import GAP, join_times, split_run_times
from winnow.optuna_runner.state import Run
from winnow.optuna_runner.variables import call_site

# Their first argument is a path or a URL.
_CLASSES = ("RDBStorage", "JournalFileStorage", "JournalFileBackend", "JournalFileOpenLock",
            "JournalFileSymlinkLock")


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
        self._first_uses: dict[str, tuple[list[str], int | None]] = {}  # Likewise.
        self.has_replaced = False

    def _hash(self, text: str, times: list[str]) -> str:
        for one in times:
            text = text.replace(one, GAP)
        return text_hash(self._run.record["secret"] + text)

    def _next_use(self, text: str, times: list[str]) -> list[str]:
        """Returns its recorded times. The text may have those already."""
        for use in self._ahead:
            if use[0] == self._position() and use[1] == self._hash(text, times or use[2]):
                self._ahead.remove(use)
                return list(use[2])
        return []

    def original(self, text: str) -> str:
        """Uses count in their order, since each round of a loop may have its own time."""
        pattern, times = split_run_times(text)
        recorded = self._next_use(text, times)
        if not times:
            return text
        position, site = self._position(), call_site()
        if recorded:
            self._times[text] = recorded
            self._first_uses.setdefault(text, (site, position))
        elif position is not None:
            first_site, first_position = self._first_uses.get(text, (None, None))
            if site == first_site and position != first_position:  # A new round, in the same time.
                self._times.pop(text, None)
            self._uses.append([position, self._hash(text, times), self._times.get(text, times)])
        earlier = join_times(pattern, self._times.get(text, times))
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

# SPDX-License-Identifier: Apache-2.0
"""Decides whether the trials of `n_jobs` may overlap.

Unless the objective uses only constants, the first trial runs alone. If it changes a variable,
the next one does too, and shows how: a collection of results gains an item, whereas a shared
estimator gets other parameters. Trials that overlap would then get each other's results, so they
take turns.
"""
from __future__ import annotations

import collections
import math
import time
from collections.abc import Callable, Iterable
from typing import Any

from winnow._changes.dependencies import Dependencies
from winnow._changes.digest import Digester, attributes
from winnow._changes.inspection import guarded
from winnow.optuna_runner.resuming.resume import CallRecord
from winnow.optuna_runner.resuming.snapshot import CONSTANTS
from winnow.optuna_runner.script import is_user_file, quoted

# A collection that is nested more deeply or is longer counts as one value.
DEPTH_MAX = 3
ITEMS_MAX = 10_000
# Variables are checked at this share of the time since the first check, so a long trial has few.
WATCH_SHARE = 0.1
WATCH_S_MIN = 0.004


def readable(names: Iterable[str]) -> str:
    """Without the parts of variables, and what makes their names unique."""
    return quoted(sorted({name.partition(" in ")[0].partition("[")[0] for name in names}))


def _content(value: Any, digest: Callable[[Any], str], depth: int = 0) -> Any:
    """A copy of nested collections, with digests in place of other values."""
    if depth < DEPTH_MAX and isinstance(value, (dict, set, list, collections.deque)) and (
            len(value) <= ITEMS_MAX):
        if isinstance(value, dict):
            return {digest(key): _content(one, digest, depth + 1) for key, one in value.items()}
        if isinstance(value, set):
            return dict.fromkeys(map(digest, value))
        return [_content(one, digest, depth + 1) for one in value]
    return digest(value)


def _extends(new: Any, old: Any) -> bool:
    """A trial that appends several items to a list may read them back, as in `scores[-5:]`."""
    if isinstance(old, dict) and isinstance(new, dict):
        return all(key in new and _extends(new[key], one) for key, one in old.items())
    if isinstance(old, list) and isinstance(new, list):
        return 0 <= len(new) - len(old) <= 1 and all(map(_extends, new, old))
    return bool(new == old)


def _uses_only_constants(used: Dependencies) -> bool:
    """The user's own modules, classes and objects have attributes that a trial may set."""
    return not (used.assigned or used.owners or used.locations.keys() - used.values.keys()) and all(
        issubclass(type(value), CONSTANTS) and "." not in name
        for name, value in used.values.items())


class Conflicts:
    """For one call of optimize. `on_conflict` gets the variables because of which all further
    trials run one at a time. Without it, they always overlap."""

    def __init__(self, call: CallRecord, warn_once: Callable[[str, str], None],
                 on_conflict: Callable[[list[str]], None] | None) -> None:
        self._snapshot = call.snapshot
        self._used = call.objective_uses
        self._warn_once = warn_once
        self._on_conflict = on_conflict
        self._growing: set[str] = set()
        self._contents: dict[str, Any] = {}  # Of the other changed variables, after the last trial.
        self._has_conflict = False
        self._watched_since = 0.0
        self.allows_overlap = on_conflict is None or _uses_only_constants(self._used)
        self.running: set[int] = set()  # The indexes of trials, until they have a result.

    def _changed(self) -> set[str]:
        """The objective's variables that any trial has changed."""
        return self._snapshot.changed_names() & {*self._used.values, *self._used.locations}

    def in_use(self, ending: int | None) -> list[str]:
        """The variables that a trial without a result may have changed. `ending` gets one next."""
        return sorted(self._changed()) if self.running - {ending} else []

    def _read(self, name: str) -> Any:
        used = self._used
        value = (used.locations[name].get() if name in used.locations
                 else used.owners.get(name, used.values[name]))
        if name in used.owners and value is used.owners[name]:
            value = attributes(value)
        return guarded(_content, value, Digester(is_user_file).digest, default=None)

    def watch(self) -> float:
        """A trial may undo a change before it ends, as with `self.model = None`. Returns the
        seconds until the next check."""
        if self.allows_overlap or self._has_conflict or not self.running:
            return math.inf
        self._snapshot.check()
        self._watched_since = self._watched_since or time.monotonic()
        return max(WATCH_S_MIN, WATCH_SHARE * (time.monotonic() - self._watched_since))

    def assess(self, has_overlapped: bool, is_typical: bool) -> None:
        """After the snapshot that follows a trial. One that is not typical, for example because
        it failed early, may lack the changes of the others."""
        if self._on_conflict is None or self._has_conflict:
            return
        unknown = self._changed() - self._growing
        if unknown and has_overlapped:
            self.allows_overlap = False
            self._warn_once("overlap", f"{readable(unknown)} changed while several trials were "
                            "running, so they may have each other's results, as under Optuna. To "
                            "avoid that, use local variables or --slots 1")
        if self.running:
            return
        before, self._contents = self._contents, {name: self._read(name) for name in unknown}
        if not is_typical:
            return
        self._growing |= {name for name, new in self._contents.items() if name in before
                          and new != before[name] and _extends(new, before[name])}
        self.allows_overlap = unknown <= self._growing
        if reused := before.keys() - self._growing:
            self._has_conflict = True
            self._on_conflict(sorted(reused))

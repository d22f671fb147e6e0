# SPDX-License-Identifier: Apache-2.0
"""Keeps what a trial in a thread leaves for the callbacks, as in `self.last_model = model`.

Optuna calls them as soon as the objective returns. The driver first stores the result, and other
trials may end meanwhile.
"""
from __future__ import annotations

import contextlib
from collections.abc import Iterator, Sequence
from typing import Any

from winnow._collected import CollectedResults
from winnow._dependencies import MISSING, Location
from winnow._inspection import guarded
from winnow.optuna_runner import variables


class CallbackInputs:
    def __init__(self, function: Any, callbacks: Sequence[Any]) -> None:
        self._function = function
        self._callbacks = callbacks
        self._has_result = False
        self._locations: dict[str, Location] = guarded(self._find, default={})
        self._left: dict[int, dict[Location, Any]] = {}  # By the indexes of returned trials.
        self._latest: dict[Location, Any] = {}

    def _find(self) -> dict[str, Location]:
        if not self._callbacks:
            return {}
        results = CollectedResults(variables.dependencies(self._function))
        return {name: location for one in self._callbacks
                for name, location in results.left_for(variables.dependencies(one)).items()}

    def names(self) -> list[str]:
        """After a complete trial, which may have created the variables."""
        if not self._has_result:
            self._has_result = True
            self._locations = {**guarded(self._find, default={}), **self._locations}
        return list(self._locations)

    def note_return(self, index: int) -> None:
        """In the trial's thread."""
        self._left[index] = self._latest = {one: one.get() for one in self._locations.values()}

    @contextlib.contextmanager
    def as_left_by(self, index: int) -> Iterator[None]:
        """A value that a running trial has assigned stays, because that may still need it."""
        with contextlib.ExitStack() as stack:
            for location, own in self._left.pop(index, {}).items():
                if own is not MISSING and location in (latest := self._latest):
                    _replace(location, latest[location], own)
                    stack.callback(_replace, location, own, latest[location])
            yield


def _replace(location: Location, old: Any, new: Any) -> None:
    if location.get() is old and old is not new:
        location.set(new)

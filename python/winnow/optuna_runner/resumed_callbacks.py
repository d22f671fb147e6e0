# SPDX-License-Identifier: Apache-2.0
"""Brings the objective and the callbacks back to their state before an interruption.

A study in memory gets its trials again, and callbacks are called for them, since they may have
changed the study. The files are those of later trials by now, so callbacks must not change them.
"""
from __future__ import annotations

import functools
from collections.abc import Iterator
from typing import Any

from winnow.optuna_runner.saved_state import SavedState, dependent_callbacks
from winnow.optuna_runner.script_files import OpenFiles, installed_files
from winnow.optuna_runner.state import SweepDirectory


class ResumedCallbacks:
    def __init__(self, objective: Any, callbacks: list[Any], files: SweepDirectory,
                 is_in_memory: bool) -> None:
        """`objective` is None if it runs elsewhere."""
        dependent = dependent_callbacks(objective, callbacks)
        self._files = files
        self._called = [one for one in callbacks if one not in dependent]
        self._state = SavedState([objective, *(dependent if is_in_memory else callbacks)],
                                 files.path("variables"))
        self._fallback = SavedState(self._called if is_in_memory else [], files.path("callbacks"))
        self._has_failed = False

    def save(self, handled: int | None = None) -> None:
        """`handled` is the index of the trial whose callbacks have just returned."""
        self._state.save()
        self._fallback.save()
        if handled is not None and self._called:
            self._files.note_handled(handled)

    def _repeat(self, script: OpenFiles, callback: Any, study: Any, trial: Any) -> None:
        try:
            with installed_files().repeating(self._files.directory, script):
                callback(study, trial)
        except OSError:  # Its first call has moved or deleted the trial's files.
            self._has_failed = True

    def _repair(self) -> None:
        if self._has_failed:
            self._fallback.restore()
        self._has_failed = False

    def earlier_trials(self, script: OpenFiles) -> Iterator[tuple[dict[str, Any], list[Any]]]:
        """Yields each stored result with the callbacks to call for it."""
        repeated = [functools.partial(self._repeat, script, one) for one in self._called]
        unhandled = self._files.unhandled_result() if repeated else None
        for count, entry in enumerate(self._files.results()):
            if count == 0:
                self._state.restore()
            if entry["index"] != unhandled:
                yield entry, repeated
                continue
            self._repair()
            yield entry, self._called
            self.save(unhandled)
        self._repair()

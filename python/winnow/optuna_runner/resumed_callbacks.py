# SPDX-License-Identifier: Apache-2.0
"""Brings the objective and the callbacks back to their state before an interruption.

A study in memory gets its trials again, and callbacks are called for them, since they may have
changed the study. The files are those of later trials by now, so callbacks must not change them.
"""
from __future__ import annotations

import collections
import functools
import sys
from collections.abc import Callable, Iterator
from typing import Any

from winnow.optuna_runner.saved_state import SavedState, dependent_callbacks
from winnow.optuna_runner.script import notify
from winnow.optuna_runner.script_files import OpenFiles, installed_files
from winnow.optuna_runner.state import SweepDirectory


@functools.cache
def _forbidden_events() -> set[str]:
    """An audit hook cannot be removed, so there is one for the process."""
    events: set[str] = set()

    def check(event: str, _: Any) -> None:
        if event in events:
            raise PermissionError("winnow does not repeat this for a trial of the interrupted run")

    sys.addaudithook(check)
    return events


class ResumedCallbacks:
    def __init__(self, objective: Any, callbacks: list[Any], files: SweepDirectory,
                 is_in_memory: bool) -> None:
        """`objective` is None if it runs elsewhere."""
        dependent = dependent_callbacks(objective, callbacks)
        self._files = files
        self._called = [one for one in callbacks if one not in dependent]
        self._state = SavedState([objective, *(dependent if is_in_memory else callbacks)],
                                 files.path("variables"))
        self._repeated = SavedState(self._called if is_in_memory else [], files.path("callbacks"))
        self._has_failed = False
        self._has_callbacks = bool(callbacks)
        self._calls_all = is_in_memory and not dependent

    def save(self, handled: int | None = None) -> None:
        """`handled` is the index of the trial whose callbacks have just returned."""
        self._state.save()
        self._repeated.save()
        if handled is not None and self._has_callbacks:
            self._files.note_handled(handled)

    def _repeat(self, script: OpenFiles, callback: Any, study: Any, trial: Any) -> None:
        _forbidden_events().update(("os.system", "subprocess.Popen"))  # Their writes are real.
        try:
            with installed_files().repeating(self._files.directory, script):
                callback(study, trial)
        except OSError:  # Usually, its first call has moved or deleted the trial's files.
            self._has_failed = True
        finally:
            _forbidden_events().clear()

    def earlier_trials(self, script: OpenFiles, restore_study: Callable[[], None]
                       ) -> Iterator[tuple[dict[str, Any], list[Any]]]:
        """Yields each stored result with the callbacks to call for it."""
        repeated = [functools.partial(self._repeat, script, one) for one in self._called]
        last = next(iter(collections.deque(self._files.results(), maxlen=1)), None)
        if last is None:
            return
        self._state.restore()
        is_handled = not self._has_callbacks or self._files.last_handled() == last["index"]
        for entry in self._files.results():
            if is_handled or entry["index"] != last["index"]:
                yield entry, repeated
        # With other files than at first, callbacks may have taken another course.
        self._repeated.restore(warns=self._has_failed)
        restore_study()
        if not is_handled:
            if last["result"] and not self._calls_all and self._files.has("handled"):
                notify(f"the callbacks of trial {self._files.name}/{last['index']} were "
                       "interrupted, so what they save may be missing")
            yield last, self._called
            self.save(last["index"])

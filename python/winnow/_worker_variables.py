# SPDX-License-Identifier: Apache-2.0
"""Warns if trials in forked processes change a variable that others need, such as a best score."""
from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from winnow._collected import RECORD_ITEMS_MAX, CollectedResults, listed, variables
from winnow._dependencies import Dependencies
from winnow._trial import Trial
from winnow._warn import warn

# A list that gets more items per trial holds data, not results.
RESULTS_PER_TRIAL_MAX = 2


def _is_number(value: Any) -> bool:
    kind = type(value)
    return kind is not bool and hasattr(kind, "__float__") and getattr(value, "ndim", 0) == 0


class WorkerVariables:
    """For one call of optimize."""

    def __init__(self, used: Dependencies, jobs: int) -> None:
        self._used = used
        self._jobs = jobs
        self._collected = CollectedResults(used)
        self._trials = 0  # Of this worker.
        self._checked: set[str] = set()

    def _may_be_result(self, value: Any, trial: Trial) -> bool:
        """A parameter, a flag, or data that is loaded once works in any process."""
        if type(value) is list:
            return len(value) <= RESULTS_PER_TRIAL_MAX * self._trials
        parts = value[:RECORD_ITEMS_MAX] if type(value) is tuple else [value]
        return any(_is_number(one) and all(one is not param for param in trial.params.values())
                   for one in parts)

    def changes(self, trial: Trial) -> dict[str, bool]:
        """In a worker, after a trial: whether each changed variable may hold a result."""
        self._trials += 1
        values = variables(self._used)
        return {name: self._may_be_result(values.get(name), trial)
                for name in self._collected.changed()}

    def check(self, changes: Mapping[str, bool]) -> None:
        """In the script's process."""
        new = [name for name in changes if name not in self._checked]
        self._checked.update(new)
        carried = list(filter(self._collected.is_carried_over, new))
        results = [name for name in new if changes[name] or name not in carried]
        needed = self._collected.needed_later(results)
        if names := [name for name in results
                     if name in needed or (name in carried and self._jobs > 1)]:
            warn(f"trials change {listed(names)}, but with processes=True, the script and the "
                 "other processes do not see that. Save a model for each trial instead of keeping "
                 "a best one, and return results with trial.set_user_attr")

# SPDX-License-Identifier: Apache-2.0
"""Warns if trials in forked processes change a variable that others need, such as a best score."""
from __future__ import annotations

from collections.abc import Mapping

from winnow._changes.collected import CollectedResults, listed
from winnow._changes.dependencies import Dependencies
from winnow._trial import Trial
from winnow._warn import warn


class WorkerVariables:
    """For one call of optimize."""

    def __init__(self, used: Dependencies, jobs: int) -> None:
        self._jobs = jobs
        self._collected = CollectedResults(used)
        self._checked: set[str] = set()

    def changes(self, trial: Trial) -> dict[str, bool]:
        """In a worker, after a trial: whether each changed variable may hold a score."""
        return self._collected.changed_scores(trial.params)

    def check(self, changes: Mapping[str, bool]) -> None:
        """In the script's process."""
        new = [name for name in changes if name not in self._checked]
        self._checked.update(new)
        carried = list(filter(self._collected.is_carried_over, new))
        caches = [name for name in carried if not changes[name]]
        needed = self._collected.needed_later(new, caches)
        if names := [name for name in new
                     if name in needed or (name in carried and changes[name] and self._jobs > 1)]:
            warn(f"trials change {listed(names)}, but with processes=True, the script and the "
                 "other processes do not see that. Save a model for each trial instead of keeping "
                 "a best one, and return results with trial.set_user_attr")

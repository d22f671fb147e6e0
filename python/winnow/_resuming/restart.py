# SPDX-License-Identifier: Apache-2.0
"""A study is resumed, but its script starts again, without the variables that the earlier trials
had set, and perhaps with a new directory. This reports the effects and protects the files."""
from __future__ import annotations

import contextlib
import functools
import json
import os
import sys
import time
from collections.abc import Callable, Mapping
from typing import Any

from winnow._changes.collected import CollectedResults, current_values, listed
from winnow._changes.data_files import FILES_MAX, file_time, starts_with
from winnow._changes.fingerprint import Fingerprint
from winnow._changes.run_times import NewTime
from winnow._program import WinnowError
from winnow._resuming.best_so_far import BestSoFar
from winnow._resuming.trial_files import TrialFiles, backup_path, backup_prefix, copy_file, summary
from winnow._study import Study
from winnow._trial import Trial
from winnow._warn import warn

VARIABLES_TAG = "python.changed_variables"  # With their initial values.
OUTPUTS_TAG = "python.first_outputs"  # With their sizes.

# The function's variables after its last trial in this process, by the study's id.
_last_values: dict[str, dict[str, str]] = {}


def _notify(message: str) -> None:
    print(f"winnow: {message}", file=sys.stderr)


def _not_restored(names: list[str]) -> str:
    return f"what the earlier trials put into {listed(names)} is not restored"


class Restart:
    """For one call of optimize on a study with a home. `stored` gives a tag's newest values.
    `has_state`: earlier trials may have changed a variable."""

    def __init__(self, study: Study, fingerprint: Fingerprint, new_times: list[NewTime],
                 has_state: bool, stored: Callable[[str, int], list[str]]) -> None:
        self._study = study
        self._used = fingerprint.used
        self._since = file_time()
        self._files = TrialFiles(study, fingerprint.strings, new_times)
        self._variables = CollectedResults(self._used)
        self._is_first_call = self._variables.initial != _last_values.get(study._info["id"])
        self._changed: dict[str, str] = {}
        self._first_outputs: dict[str, int] = {}
        self._best: BestSoFar | None = None
        # A best score may also be in a file of the run's directory.
        if self._is_first_call and (has_state or new_times):
            self._changed, self._first_outputs = (json.loads("".join(stored(tag, 1)) or "{}")
                                                  for tag in (VARIABLES_TAG, OUTPUTS_TAG))
            self._best = BestSoFar(study)
        self._reset = self._variables.reset_since(self._changed)
        self._tables: dict[str, str] = {}  # Their backups.
        self._results = 0
        self._started_ms = 1000 * time.time()
        self._own_trials: set[int] = set()
        self._last_params: Mapping[str, Any] = {}

    def _back_up(self, paths: list[str]) -> dict[str, str]:
        """Without new trials, a later version can only be the damaged one."""
        backups = {path: backup_path(
            f"{backup_prefix(self._study, 'output')}{self._files.trial_count()}", path)
            for path in paths[:FILES_MAX] if self._files.path_in_this_run(path) == path}
        return {path: backup for path, backup in backups.items()
                if os.path.exists(backup) or copy_file(path, backup)}

    def check_variables(self) -> None:
        """The script may be about to save `None` over its best model."""
        if not (names := self._variables.needed_later(self._reset)):
            return
        has_objects = not all(map(self._variables.is_number, names))
        files = TrialFiles(self._study, self._variables.later_strings(), [])
        backups = list(self._back_up(files.after_trials()).values()) if has_objects else []
        remark = f". Its earlier outputs have a backup: {summary(backups)}" if backups else ""
        _notify(f"{_not_restored(names)}; the script can take results from the best trial or "
                f"study.trials{remark}")

    def before_first_trial(self) -> None:
        if self._best is not None:
            self._best.back_up(self._files, self._first_outputs)
        if self._variables.lists_read_by_trials(self._reset):
            self._tables = self._back_up(self._files.grown_texts(self._first_outputs))

    def _check_tables(self) -> None:
        """A file that trials write from their list of results starts again with that."""
        tables, self._tables = self._tables, {}
        for path, backup in tables.items():
            with contextlib.suppress(OSError):
                if starts_with(path, backup) or os.path.getsize(path) > os.path.getsize(backup):
                    os.unlink(backup)
                    os.removedirs(os.path.dirname(backup))
                else:
                    _notify(f"{_not_restored(self._variables.lists_read_by_trials(self._reset))}, "
                            f"and {summary([path])} has lost content; the earlier version is "
                            f"{summary([backup])}")

    def after_trial(self, trial: Trial) -> None:
        self._own_trials.add(trial.number)
        self._last_params = trial.params
        if self._best is not None and trial.state == "finished" and trial.value is not None:
            self._best.note_result(float(trial.value))
            self._check_tables()

    def tags(self, is_new_with_state: bool) -> dict[str, Mapping[str, Any]]:
        """For a result. `is_new_with_state`: it is the first of a function that has state."""
        tags: dict[str, Mapping[str, Any]] = {}
        self._results += 1
        if not self._is_first_call or self._results & (self._results - 1):  # Powers of two.
            return tags
        if (changed := {**self._variables.changed(), **self._changed}) != self._changed:
            self._changed = tags[VARIABLES_TAG] = changed
        if is_new_with_state:
            tags[OUTPUTS_TAG] = self._files.sizes_since(self._since)
        return tags

    @functools.cached_property
    def _was_shared(self) -> bool:
        """Whether other processes have finished trials meanwhile. Without a coordinator to tell,
        they may have."""
        with contextlib.suppress(WinnowError):
            return any(row["state"] == "finished" and row["number"] not in self._own_trials
                       and (row.get("end_time") or 0) > self._started_ms
                       for row in self._study._all_rows())
        return True

    def check_other_processes(self) -> None:
        """After the trials. Each process has its own best score, but they share the files."""
        changed = self._variables.changed_scores(self._last_params) if self._is_first_call else {}
        names = [name for name in changed
                 if changed[name] and self._variables.is_carried_over(name)
                 and not self._variables.counts_trials(name, len(self._own_trials))]
        if names and self._was_shared and self._files.sizes_since(self._since):
            warn("other processes have run trials of this study, each with its own "
                 f"{listed(names)}. If that decides which model is saved, a worse one may have "
                 "replaced the best: save a model for each trial")

    def end(self) -> None:
        if self._results:
            _last_values[self._study._info["id"]] = current_values(self._used)
        self._check_tables()
        if self._best is not None and (message := self._best.check_files(lambda: self._was_shared)):
            warn(message)

    def copy_earlier_files(self) -> None:
        if message := self._files.copy_to_this_run():
            _notify(message)

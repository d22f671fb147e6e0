# SPDX-License-Identifier: Apache-2.0
"""Notices when a function that does `if loss < best: save(model)` loses its best model. In a new
process, `best` starts again, so the next trial replaces that model with its own."""
from __future__ import annotations

import contextlib
import glob
import os
import shutil
from collections.abc import Callable, Iterable, Iterator

from winnow._changes.data_files import FILES_MAX, modified_time
from winnow._resuming.shared_directory import if_unused, use
from winnow._resuming.trial_files import (PARENT, TrialFiles, backup_path, backup_prefix, best_of,
                                          copy_file, is_intact, summary)
from winnow._study import Study


class BestSoFar:
    """For one call of optimize, on a study with a home. Backups outlast a killed process, and are
    shared with the other processes of the study."""

    def __init__(self, study: Study) -> None:
        self._study = study
        self._best = best_of(study)
        self._prefix = backup_prefix(study, "model")
        self._directory = f"{self._prefix}{self._best.get('trial')}"
        self._using = contextlib.ExitStack()
        self._backups: dict[str, str] = {}  # By the paths that they stand for.
        self._unsaved: dict[str, float | None] = {}  # Modification times.
        self._always_written: dict[str, float | None] = {}  # Likewise.
        self._values: list[float] = []  # Of this call's trials.

    def _stored_backups(self) -> Iterator[tuple[str, str]]:
        for backup in glob.glob(f"{glob.escape(self._directory)}/**", recursive=True):
            if os.path.isfile(backup):
                name = os.path.relpath(backup, self._directory)
                yield os.path.abspath(name.replace(PARENT, "..")), backup

    def back_up(self, files: TrialFiles, first_outputs: Iterable[str]) -> None:
        """Before the first trial. The function may choose by another score than the study does,
        so the files that it writes only sometimes count too."""
        with contextlib.suppress(OSError):  # The copies then fail too.
            self._using.callback(os.close, use(self._directory))
        paths = files.of_trial(self._best.get("trial"))[:FILES_MAX]
        latest = map(files.path_in_this_run, set(paths).difference(files.skipped_by_a_trial(paths)))
        self._always_written = {path: modified_time(path) for path in latest}
        for path in *paths, *files.skipped_by_a_trial(map(os.path.realpath, first_outputs)):
            backup = backup_path(self._directory, path)
            if (renamed := files.path_in_this_run(path)) != path:
                if not os.path.exists(renamed):  # Otherwise the script's setup writes it.
                    self._backups.setdefault(renamed, path)
            elif os.path.exists(backup) or (files.is_unchanged(path) and copy_file(path, backup)):
                self._backups[path] = backup
            else:
                self._unsaved[path] = modified_time(path)

    def note_result(self, value: float) -> None:
        self._values.append(value)
        self._always_written = {path: now for path, before in self._always_written.items()
                                if (now := modified_time(path)) != before}

    def _distance(self, value: float) -> float:
        return abs(value - float(self._best["value"]))

    def _lost_files(self, was_shared: Callable[[], bool]) -> list[str]:
        """One that worse trials write too, such as a checkpoint, never held the best model.
        That cannot be told while other processes write it."""
        lost = [path for path, backup in self._backups.items() if not is_intact(path, backup)
                and (os.path.exists(path) or backup.startswith(self._prefix))]
        lost += [path for path, before in self._unsaved.items() if modified_time(path) != before]
        all_improved = self._values == sorted(self._values, key=self._distance, reverse=True)
        return sorted({path for path in lost
                       if all_improved or path not in self._always_written or was_shared()})

    def _remove_backups(self, needed: list[str]) -> None:
        for path, backup in self._stored_backups():
            if path not in needed:
                with contextlib.suppress(OSError):
                    os.unlink(backup)
        if not needed:
            shutil.rmtree(self._directory, ignore_errors=True)

    def _remove_outdated(self, best: int | None) -> None:
        for directory in glob.glob(f"{glob.escape(self._prefix)}*"):
            if directory == f"{self._prefix}{best}":
                continue
            with if_unused(directory) as is_unused:
                if is_unused:
                    shutil.rmtree(directory, ignore_errors=True)

    def check_files(self, was_shared: Callable[[], bool]) -> str | None:
        """After the trials, also if they were interrupted. Returns a warning."""
        self._using.close()
        with if_unused(self._directory) as is_unused:
            best = best_of(self._study).get("trial", self._best.get("trial"))
            self._backups.update(self._stored_backups())
            is_unbeaten = self._best and best == self._best["trial"]
            lost = self._lost_files(was_shared) if is_unbeaten else []
            if is_unused:
                self._remove_backups(lost)
        self._remove_outdated(best)
        if not lost:
            return None
        backup = self._backups.get(lost[0])
        remedy = (f"the earlier version is '{os.path.relpath(backup)}'" if backup
                  else "a backup was not possible")
        return (f"trial {self._best['trial']} is still the best, but a later one has replaced "
                f"{summary(lost)}; {remedy}. Variables are not restored, so a best score starts "
                "again: restore it before the search, or save a model for each trial")

# SPDX-License-Identifier: Apache-2.0
"""Backs up the trials' files while a resumed script catches up, because the writes of SQLite, HDF5
and subprocesses cannot be held back."""
from __future__ import annotations

import collections
import contextlib
import glob
import io
import math
import os
import pathlib
import shutil
import sys
from collections.abc import Callable, Iterable

from winnow._changes.data_files import file_time, modified_time
from winnow._changes.walk import walk
from winnow._resuming.trial_files import COPIED_BYTES_MAX, backup_path, copy_file, during, is_intact
from winnow.optuna_runner.script import notify, quoted
from winnow.optuna_runner.state import Run

# Of those that were written after the script's exit.
LATE_FILES_MAX = 1000
# Such a file probably belongs to a running program, if it is no older than this.
IN_USE_S = 60
# After its last trial, a script may still close its files.
CLOSING_S = 60
# The same for libraries, after the script's exit handlers.
EXIT_S = 3
_SQLITE_COMPANIONS = "-wal", "-shm", "-journal"


def _has_lost_rows(path: str, backup: str) -> bool | None:
    """None unless the script may have it open in SQLite, whose bytes say little about its rows."""
    if (sqlite3 := sys.modules.get("sqlite3")) is None:
        return None
    with io.FileIO(backup) as file:
        if file.read(15) != b"SQLite format 3":
            return None
    with contextlib.suppress(sqlite3.Error), contextlib.closing(
            sqlite3.connect(pathlib.Path(backup).absolute().as_uri(), timeout=0, uri=True)) as db:
        tables = [name.replace('"', '""') for name, in db.execute(
            "select name from sqlite_master where type = 'table' and name not like 'sqlite%'")]
        db.execute("attach ? as now", [f"{pathlib.Path(path).as_uri()}?mode=rw"])
        db.execute("begin immediate")  # It fails if the script has uncommitted changes.
        return any(db.execute(f'select * from main."{name}" except select * from now."{name}"'
                              ).fetchone() for name in tables)
    return True


def _end_of_writes(run: Run) -> float:
    """What was written later is probably another program's file, or the user has touched it."""
    sweeps = [os.path.join(run.directory, name) for name in run.unfinished_sweeps]
    was_aborted = any(glob.glob(glob.escape(one) + "/appends-[0-9a-f]*") for one in sweeps)
    last = math.inf if was_aborted else CLOSING_S + max(map(os.path.getmtime, sweeps),
                                                        default=math.inf)
    return min(last, float(run.record.get("exit", math.inf)) + EXIT_S)


def _time_filter(run: Run) -> Callable[[float], bool]:
    """Whether a file with that time may have results of trials."""
    in_call = during((call.get("start", math.inf), call.get("end", math.inf))
                     for call in run.record["calls"])
    return lambda when: in_call(when) and not any(
        start <= when < end for start, end in run.record.get("setups", []))


class Backups:
    """Of the files below the working directory that were last written during a recorded call,
    or since an unfinished one."""

    def __init__(self, run: Run, home: str) -> None:
        self._run, self._top, self._started = run, os.getcwd(), file_time()
        self._directory = os.path.join(run.directory, f"backup-{os.urandom(3).hex()}")
        self._files: dict[str, os.stat_result] = {}
        self._end = _end_of_writes(run)
        self._is_of_trials = _time_filter(run)
        self._outputs = {path for call in run.record["calls"] for path in call.get("outputs", [])}
        found = [one.path for one in walk(self._top, home) if one.is_file(follow_symlinks=False)]
        for path in *self._outputs, *found:
            self._add(path)
        self._limit_late_files()
        self._copy()

    def _add(self, path: str) -> None:
        with contextlib.suppress(OSError):
            if self._is_of_trials((status := os.stat(path)).st_mtime):
                self._files[path] = status
                if (database := path.removesuffix("-wal")) != path:
                    self._files[database] = os.stat(database)

    def _backup_of(self, path: str) -> str:
        return backup_path(self._directory, path, self._top)

    def _is_late(self, path: str) -> bool:
        return self._files[path].st_mtime > self._end and path not in self._outputs

    def _is_in_use(self, path: str) -> bool:
        return (self._is_late(path) and self._files[path].st_mtime > self._started - IN_USE_S
                and os.path.exists(path))

    def _limit_late_files(self) -> None:
        """Those in the fullest directories are most likely a new dataset."""
        late = list(filter(self._is_late, self._files))
        counts = collections.Counter(os.path.dirname(path) for path in late)
        for path in sorted(late, key=lambda one: counts[os.path.dirname(one)])[LATE_FILES_MAX:]:
            del self._files[path]

    def _copy(self) -> None:
        """The remaining files get hard links, which survive only their deletion or replacement."""
        total = 0
        for path, status in sorted(self._files.items(),
                                   key=lambda item: (self._is_late(item[0]), item[1].st_size)):
            total += status.st_size
            backup = self._backup_of(path)
            if total > COPIED_BYTES_MAX or not copy_file(path, backup):
                with contextlib.suppress(OSError):
                    os.makedirs(os.path.dirname(backup), exist_ok=True)
                    os.link(path, backup)

    def _has_backup(self, path: str) -> bool:
        backup = self._backup_of(path)
        return os.path.exists(backup) and not (
            os.path.exists(path) and os.path.samefile(path, backup))

    def _has_changed(self, path: str) -> bool:
        return modified_time(path) != self._files[path].st_mtime

    def _has_lost_content(self, path: str) -> bool:
        with contextlib.suppress(OSError):
            has_grown = os.path.getsize(path) > self._files[path].st_size
            is_rewritten = self._has_changed(path)
            if not self._has_backup(path):
                return is_rewritten and not has_grown
            if (has_lost := _has_lost_rows(path, backup := self._backup_of(path))) is not None:
                return has_lost
            return is_rewritten and not is_intact(path, backup)
        return True

    def discard(self, path: str) -> None:
        if self._files.pop(path, None):
            with contextlib.suppress(OSError):
                os.unlink(self._backup_of(path))

    def _report(self, paths: Iterable[str], remedy: str) -> None:
        if names := sorted(os.path.relpath(path, self._top) for path in paths):
            notify("while the script ran again up to optimize, a library or another process "
                   f"changed or removed {quoted(names)}; the content that the earlier trials "
                   f"left {remedy}")

    def close(self, stores: tuple[str, ...]) -> None:
        """Keeps only the backups that are needed. The paths that start with one of `stores` belong
        to Optuna or MLflow."""
        own = [path for path in self._files
               if not path.startswith(stores) and not path.endswith(_SQLITE_COMPANIONS)]
        lost = set(filter(self._has_lost_content, own))
        saved = set(filter(self._has_backup, lost))
        for path in self._files.keys() - saved - {f"{one}-wal" for one in saved}:
            with contextlib.suppress(OSError):
                os.unlink(self._backup_of(path))
        if any(map(self._has_changed, own)):  # The next resume must not miss those.
            self._run.record.pop("exit", None)
        else:
            self._run.record.setdefault("setups", []).append((self._started, file_time()))
        self._run.save()
        if not saved:
            shutil.rmtree(self._directory, ignore_errors=True)
        reported = {path for path in lost if not self._is_in_use(path)}
        self._report(reported & saved, f"is in '{os.path.relpath(self._directory, self._top)}'")
        self._report(reported - saved, "was too large for a backup")

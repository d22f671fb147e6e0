# SPDX-License-Identifier: Apache-2.0
"""Backs up the trials' files while a resumed script catches up, because the writes of SQLite, HDF5
and subprocesses cannot be held back."""
from __future__ import annotations

import collections
import contextlib
import io
import itertools
import math
import os
import shutil
from collections.abc import Iterator

from winnow._data_files import BLOCK_BYTES
from winnow.optuna_runner.script import notify, quoted
from winnow.optuna_runner.state import Run

ENTRIES_MAX = 50_000
DIRECTORY_ENTRIES_MAX = 5000  # So that a dataset leaves room for other directories.
# The remaining files get hard links, which survive only their deletion or replacement.
COPIED_BYTES_MAX = 1 << 28


def _entries(top: str, home: str) -> Iterator[os.DirEntry[str]]:
    """Breadth first, without hidden ones."""
    directories = collections.deque([top])
    while directories:
        with contextlib.suppress(OSError), os.scandir(directories.popleft()) as entries:
            for entry in itertools.islice(entries, DIRECTORY_ENTRIES_MAX):
                if not entry.name.startswith((".", "__pycache__")) and entry.path != home:
                    if entry.is_dir(follow_symlinks=False):
                        directories.append(entry.path)
                    yield entry


def _starts_with(path: str, other: str) -> bool:
    with io.FileIO(path) as file, io.FileIO(other) as start:
        while block := start.read(BLOCK_BYTES):
            if file.read(len(block)) != block:
                return False
    return True


class Backups:
    """Of the files below the working directory that were last written during a recorded call."""

    def __init__(self, run: Run, home: str) -> None:
        self._top = os.getcwd()
        self._directory = os.path.join(run.directory, f"backup-{os.urandom(3).hex()}")
        self._files: dict[str, os.stat_result] = {}
        periods = [(call.get("start", math.inf), call.get("end", math.inf))
                   for call in run.record["calls"]]
        for entry in itertools.islice(_entries(self._top, os.path.realpath(home)), ENTRIES_MAX):
            with contextlib.suppress(OSError):
                if entry.is_file(follow_symlinks=False) and any(
                        start <= entry.stat().st_mtime <= end for start, end in periods):
                    self._files[entry.path] = entry.stat()
        self._copy()

    def _backup_of(self, path: str) -> str:
        return os.path.join(self._directory, os.path.relpath(path, self._top))

    def _copy(self) -> None:
        total = 0
        for path, status in sorted(self._files.items(), key=lambda item: item[1].st_size):
            total += status.st_size
            with contextlib.suppress(OSError):
                os.makedirs(os.path.dirname(backup := self._backup_of(path)), exist_ok=True)
                if total <= COPIED_BYTES_MAX:
                    shutil.copyfile(path, backup)
                else:
                    os.link(path, backup)

    def _has_backup(self, path: str) -> bool:
        backup = self._backup_of(path)
        return os.path.exists(backup) and not (
            os.path.exists(path) and os.path.samefile(path, backup))

    def _has_lost_content(self, path: str) -> bool:
        try:
            now, before = os.stat(path), self._files[path]
            if (now.st_mtime_ns, now.st_size) == (before.st_mtime_ns, before.st_size):
                return False
            if self._has_backup(path):
                return not _starts_with(path, self._backup_of(path))
            return now.st_size <= before.st_size
        except OSError:
            return True

    def close(self, stores: tuple[str, ...]) -> None:
        """Keeps only the backups that are needed. The paths that start with one of `stores` belong
        to Optuna or MLflow."""
        lost = {path for path in self._files
                if not path.startswith(stores) and self._has_lost_content(path)}
        saved = set(filter(self._has_backup, lost))
        for path in self._files.keys() - saved:
            with contextlib.suppress(OSError):
                os.unlink(self._backup_of(path))
        if not saved:
            shutil.rmtree(self._directory, ignore_errors=True)
        for paths, remedy in ((saved, f"is in '{os.path.relpath(self._directory, self._top)}'"),
                              (lost - saved, "was too large for a backup")):
            if names := sorted(os.path.relpath(path, self._top) for path in paths):
                notify("while the script ran again up to optimize, a library or another process "
                       f"changed or removed {quoted(names)}; the content that the earlier trials "
                       f"left {remedy}")

# SPDX-License-Identifier: Apache-2.0
"""Finds the files that a study's earlier trials wrote, by their modification times."""
from __future__ import annotations

import bisect
import contextlib
import filecmp
import functools
import itertools
import math
import os
import shutil
from collections.abc import Callable, Iterable, Mapping

from winnow._changes.data_files import FILES_MAX, SAMPLE_BYTES, modified_time, starts_with
from winnow._changes.reads import MODULE_ENDINGS, named_files
from winnow._changes.run_times import NewTime
from winnow._changes.walk import walk
from winnow._ledger import Message
from winnow._program import WinnowError
from winnow._study import Study

# Of one backup, apart from the best trial's files.
COPIED_BYTES_MAX = 1 << 28
# The clock that dates files advances once per tick of the kernel.
FILE_CLOCK_LAG_MS = 10
# A script saves its results within this time after its last trial, unless it trains again.
SAVING_S = 60
# Stands for `..` in the path of a backup.
PARENT = "%parent"


def best_of(study: Study) -> Message:
    """Has its number as `trial`, and its `value`. Empty if there is none."""
    try:
        return study._best()
    except WinnowError:
        return {}


def backup_prefix(study: Study, kind: str) -> str:
    home = str(study._home)  # It may be the address of a coordinator.
    return os.path.join(home if os.path.isdir(home) else os.getcwd(),
                        f"{kind}-backup-{study._info['id'][:8]}-")


def backup_path(directory: str, path: str, top: str = os.curdir) -> str:
    return os.path.join(directory, os.path.relpath(path, top).replace("..", PARENT))


def copy_file(source: str, target: str) -> bool:
    """With its modification time. Leaves no partial file, and room on the disk for trials."""
    directory, name = os.path.split(target)
    partial = os.path.join(directory, f".{name}.{os.urandom(4).hex()}.partial")
    try:
        os.makedirs(directory, exist_ok=True)
        before = os.stat(source)
        if 2 * before.st_size > shutil.disk_usage(directory).free:
            return False
        shutil.copy2(source, partial)
        if modified_time(source) != before.st_mtime:  # Another process is replacing it.
            return False
        os.replace(partial, target)
    except OSError:
        return False
    finally:
        with contextlib.suppress(OSError):
            os.unlink(partial)
    return True


def is_intact(path: str, backup: str) -> bool:
    """A log may have grown."""
    with contextlib.suppress(OSError):
        return filecmp.cmp(path, backup) or starts_with(path, backup)
    return False


def during(periods: Iterable[tuple[float, float]]) -> Callable[[float], bool]:
    """Whether a time is in one of these periods, which may overlap."""
    ordered = sorted(periods)
    starts = [start for start, _ in ordered]
    # The latest among the first 0, 1, 2… periods.
    ends = list(itertools.accumulate((end for _, end in ordered), max, initial=-math.inf))
    return lambda when: when <= ends[bisect.bisect(starts, when)]


class TrialFiles:
    """For one call of optimize. `strings` are the function's, and may name files or directories."""

    def __init__(self, study: Study, strings: set[str], new_times: list[NewTime]) -> None:
        self._study = study
        self._times = sorted({(one.old, one.new) for one in new_times},
                             key=lambda pair: (-len(pair[0]), pair))
        self._strings = strings | {text.replace(new, old) for text in strings
                                   for old, new in self._times}
        self._new_names = {name for text in strings for name in text.split(os.sep)
                           if any(new in name for _, new in self._times)}

    def _scan(self) -> dict[str, float]:
        """Modification times by real paths, the newest first."""
        tops = sorted(text for text in self._strings if text.strip("./") and os.path.isdir(text))
        paths = {entry.path for top in (*tops[:FILES_MAX], ".")
                 for entry in walk(top, str(self._study._home)) if not entry.is_symlink()}
        paths.update(map(os.path.realpath, named_files(self._strings)))
        found = [(when, path) for path in paths if (when := modified_time(path))]
        return {path: when for when, path in sorted(found, reverse=True)}

    @functools.cached_property
    def _files(self) -> dict[str, float]:
        return self._scan()

    @functools.cached_property
    def _trials(self) -> list[Message]:
        return [row for row in self._study._all_rows()
                if row.get("start_time") and row.get("end_time")]

    def _written_by(self, rows: Iterable[Message]) -> list[str]:
        is_theirs = during((row["start_time"] - FILE_CLOCK_LAG_MS, row["end_time"] + 1)
                           for row in rows)
        return [path for path, when in self._files.items() if is_theirs(1000 * when)]

    def of_trial(self, number: int | None) -> list[str]:
        return self._written_by(row for row in self._trials if row["number"] == number)

    def skipped_by_a_trial(self, paths: Iterable[str]) -> list[str]:
        """Those that the last finished trial did not write."""
        start = max((row["start_time"] for row in self._trials if row["state"] == "finished"),
                    default=0) - FILE_CLOCK_LAG_MS
        return [path for path in paths if 0 < 1000 * self._files.get(path, 0) < start]

    def is_unchanged(self, path: str) -> bool:
        return modified_time(path) == self._files.get(path)

    def trial_count(self) -> int:
        return len(self._trials)

    def after_trials(self) -> list[str]:
        """The script's own outputs, the oldest first. The strings may end their paths."""
        end = max((row["end_time"] / 1000 for row in self._trials), default=0)
        names = [os.path.basename(text) for text in self._strings]
        endings = tuple(name for name in names if "." in name)
        return [path for path, when in reversed(self._files.items())
                if when > end - FILE_CLOCK_LAG_MS / 1000 and not path.endswith(MODULE_ENDINGS)
                and (when < end + SAVING_S or path.endswith(endings))]

    def sizes_since(self, since: float) -> dict[str, int]:
        """Of the newest files, by their relative paths."""
        sizes = {}
        for path in [path for path, when in self._scan().items() if when >= since][:FILES_MAX]:
            with contextlib.suppress(OSError):
                sizes[os.path.relpath(path)] = os.path.getsize(path)
        return sizes

    def grown_texts(self, sizes: Mapping[str, int]) -> list[str]:
        """Those that are a quarter larger now. The digits of numbers vary by less."""
        grown = []
        for path, size in sizes.items():
            with contextlib.suppress(OSError), open(path, "rb") as file:
                if 4 * os.path.getsize(path) > 5 * size and b"\0" not in file.read(SAMPLE_BYTES):
                    grown.append(os.path.realpath(path))
        return grown

    def path_in_this_run(self, path: str) -> str:
        """Another script may have started at the same time, but has other names."""
        renamed = functools.reduce(lambda text, pair: text.replace(*pair), self._times, path)
        is_own = not self._new_names or any(name in renamed for name in self._new_names)
        return renamed if is_own else path

    def copy_to_this_run(self) -> str | None:
        """A script that names its outputs by the time of its start looks for all models there.
        Never replaces a file. Returns a notice."""
        if not self._times:
            return None
        best = self.of_trial(best_of(self._study).get("trial"))
        copied, taken, large, room, unlimited = [], [], [], COPIED_BYTES_MAX, set(best)
        for path in dict.fromkeys([*best, *self._written_by(self._trials)]):
            if modified_time(path) in (None, modified_time(target := self.path_in_this_run(path))):
                continue
            size = 0 if path in unlimited else os.path.getsize(path)
            if os.path.lexists(target):
                taken.append(path)
            elif size <= room and copy_file(path, target):
                copied.append(target)
                room -= size
            else:
                large.append(path)
        parts = {"copied the earlier trials' files to {}": copied,
                 "the content of {} stays there, since this run has a file of that name": taken,
                 "did not copy {}, to save space": large}
        return "; ".join(text.format(summary(paths)) for text, paths in parts.items() if paths)


def summary(paths: list[str]) -> str:
    others = f" and {len(paths) - 1} more" if len(paths) > 1 else ""
    return f"'{os.path.relpath(paths[0])}'{others}"

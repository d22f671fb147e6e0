# SPDX-License-Identifier: Apache-2.0
"""The data files that an objective reads, which identify its results as its code does.

Python's own reads are observed. Those of native code are not, so a file that one of the objective's
strings names counts too. A file that changes during the search is an output.
"""
from __future__ import annotations

import contextlib
import os
import stat
import sys
import time
import zlib
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

FILES_MAX = 50
OPENED_MAX = 2000
BLOCK_BYTES = 1 << 18
# A file with more blocks is sampled.
BLOCKS_MAX = 128
# CLOCK_REALTIME_COARSE, which dates files.
_FILE_CLOCK = 5

_SYSTEM = ("/etc/", "/proc/", "/sys/", "/usr/lib/", "/usr/share/",
           os.path.dirname(os.__file__) + os.sep)


def file_time() -> float:
    """No file that is written from now on has an earlier time."""
    return time.clock_gettime(_FILE_CLOCK)


class _Reads:
    """Passes the files that this process opens for reading to its watchers."""

    def __init__(self) -> None:
        self.watchers: dict[int, set[str]] = {}
        self.is_observed = False  # Something calls `note`.

    def note(self, name: Any) -> None:
        for paths in list(self.watchers.values()):
            with contextlib.suppress(OSError, TypeError):  # It may be a descriptor.
                path = os.path.abspath(os.fsdecode(name))
                if len(paths) < OPENED_MAX and "-packages/" not in path:
                    paths.add(path)

    def observe(self) -> None:
        """An audit hook cannot be removed, so there is one for the process."""
        def hook(event: str, args: Any) -> None:
            if event == "open" and not args[2] & os.O_ACCMODE:
                self.note(args[0])

        if not self.is_observed:
            self.is_observed = True
            sys.addaudithook(hook)


READS = _Reads()


def may_be_data(path: str, relative: str) -> bool:
    """Hidden directories hold the settings and caches of tools."""
    return not (path.startswith(_SYSTEM) or path.endswith((".py", ".pyc")) or any(
        part.startswith(".") and part != ".." for part in relative.split(os.sep)))


@contextlib.contextmanager
def opened_files() -> Iterator[list[str]]:
    """Afterwards, the list has the data files that were opened for reading, as relative paths."""
    found: list[str] = []
    directory = os.getcwd()
    READS.observe()
    paths = READS.watchers[id(found)] = set()
    try:
        yield found
    finally:
        del READS.watchers[id(found)]
        found += [relative for path in sorted(paths)
                  if may_be_data(path, relative := os.path.relpath(path, directory))][:FILES_MAX]


def modified_time(path: str) -> float | None:
    """None unless it is a regular file."""
    try:
        status = os.stat(path)
    except (OSError, ValueError):
        return None
    return status.st_mtime if stat.S_ISREG(status.st_mode) else None


def _digest(path: str) -> str | None:
    try:
        with open(path, "rb") as file:
            size, checksum = os.fstat(file.fileno()).st_size, 0
            for offset in range(0, size, max(BLOCK_BYTES, size // BLOCKS_MAX)):
                checksum = zlib.crc32(os.pread(file.fileno(), BLOCK_BYTES, offset), checksum)
    except OSError:
        return None
    return f"{size} {checksum:x}"


def changed_data(digests: Mapping[str, str]) -> list[str]:
    """A file that is gone cannot give other results."""
    return [path for path, known in digests.items()
            if modified_time(path) is not None and _digest(path) not in (known, None)]


class DataFiles:
    """Collects `digests`, by path, for a search that began at the file time `since`."""

    def __init__(self, named: Iterable[str], since: float,
                 digests: Mapping[str, str] | None = None) -> None:
        self.digests = dict(digests or {})
        self._since = since
        self._directory = os.getcwd()
        self._unseen = sorted(name for name in named if modified_time(name) is not None
                              and may_be_data(os.path.abspath(name), os.path.relpath(name)))
        self._times = {path: modified_time(path) for path in self.digests}

    @property
    def candidates(self) -> set[str]:
        """The data files so far. Until a trial has ended, all that the objective names."""
        return {*self.digests, *self._unseen}

    def update(self, opened: Iterable[str]) -> bool:
        """After each trial. Returns whether the digests have changed."""
        before = list(self.digests)
        for path in before:
            if modified_time(os.path.join(self._directory, path)) != self._times[path]:
                del self.digests[path]
        for path in (*self._unseen, *opened):
            if path not in self._times and len(self.digests) < FILES_MAX:
                full = os.path.join(self._directory, path)
                modified = self._times[path] = modified_time(full)
                if modified is not None and modified < self._since and (digest := _digest(full)):
                    self.digests[path] = digest
        self._unseen = []
        return list(self.digests) != before

# SPDX-License-Identifier: Apache-2.0
"""The data files that an objective reads, which identify its results as its code does.

A file that changes during the search is an output. A group, such as `data/*/*.png`, stands for
files that were listed or are too many.
"""
from __future__ import annotations

import contextlib
import fnmatch
import glob
import io
import itertools
import math
import os
import stat
import time
import zlib
from collections.abc import Iterable, Mapping
from typing import Any

from winnow._changes.run_times import GAP, PROCESS_START, STARTED, NewTime, join_times, split_times

FILES_MAX = 50
BLOCK_BYTES = 1 << 18
# A file with more blocks is sampled.
BLOCKS_MAX = 128
# The files of a group whose names, sizes and content count, and how much of that content.
MEMBERS_MAX = 2_000_000
SIZES_MAX = 20_000
SAMPLES_MAX = 256
SAMPLE_BYTES = 1 << 14
# CLOCK_REALTIME_COARSE, which dates files.
_FILE_CLOCK = 5
# Starts the digest of a group whose content does not count.
NAMES_ONLY = "names "
_GZIP_MAGIC = b"\x1f\x8b\x08"


def file_time() -> float:
    """No file that is written from now on has an earlier time."""
    return time.clock_gettime(_FILE_CLOCK)


def modified_time(path: str) -> float | None:
    """None unless it is a regular file."""
    try:
        status = os.stat(path)
    except (OSError, ValueError):
        return None
    return status.st_mtime if stat.S_ISREG(status.st_mode) else None


def starts_with(path: str, other: str) -> bool:
    with io.FileIO(path) as file, io.FileIO(other) as start:
        while block := start.read(BLOCK_BYTES):
            if file.read(len(block)) != block:
                return False
    return True


def _is_group(path: str) -> bool:
    return "*" in path and not os.path.exists(path)


def _without_gzip_time(block: bytes) -> bytes:
    return block[:4] + block[8:] if block.startswith(_GZIP_MAGIC) else block


def _split_content(content: bytes, modified: float) -> tuple[str, list[str]]:
    """A time before this process began is data, such as the name of the latest dataset."""
    if modified < PROCESS_START:
        return "", []
    return split_times(content.decode("latin-1"), STARTED, int(time.time()))


def _file_digest(path: str, opener: Any = None) -> str:
    """A small file that contains the time of this run gets a second one without that, as in
    `DIGEST|SECOND@TIME@TIME`. The first still matches if a later run leaves the file alone."""
    with (opener or open)(path, "rb") as file:
        status, checksum, block = os.fstat(file.fileno()), 0, b""
        for offset in range(0, size := status.st_size, max(BLOCK_BYTES, size // BLOCKS_MAX)):
            block = os.pread(file.fileno(), BLOCK_BYTES, offset)
            checksum = zlib.crc32(_without_gzip_time(block), checksum)
    rest, times = _split_content(block if size <= SAMPLE_BYTES else b"", status.st_mtime)
    second = f"|{zlib.crc32(rest.replace(GAP, '').encode('latin-1')):x}" if times else ""
    return "@".join([f"{size} {checksum:x}{second}", *times])


def _alternatives(digest: str) -> set[str]:
    return set(digest.partition("@")[0].split("|"))


def _times(digest: str) -> list[str]:
    return digest.split("@")[1:]


def _members(group: str) -> list[str]:
    found = glob.iglob(glob.escape(group).replace("[*]", "*"))
    paths = sorted(itertools.islice(found, MEMBERS_MAX + 1))
    extension = os.path.splitext(group)[1]
    return [path for path in paths
            if len(paths) <= MEMBERS_MAX and os.path.splitext(path)[1] == extension]


def _group_digest(group: str, since: float) -> str | None:
    """Covers all names, the sizes of many files, and the beginnings of some. A second one covers
    only the names."""
    paths, start = _members(group), group.index("*")
    checksum = names = zlib.crc32(os.fsencode("\0".join(path[start:] for path in paths)))
    paths = paths[::1 + len(paths) // SIZES_MAX]
    stride = 1 + len(paths) // SAMPLES_MAX
    for position, path in enumerate(paths):
        status = os.stat(path)
        if not stat.S_ISREG(status.st_mode):
            continue
        if status.st_mtime >= since:
            return None
        checksum = zlib.crc32(b"%d " % status.st_size, checksum)
        if position % stride == 0:
            with open(path, "rb") as file:
                checksum = zlib.crc32(_without_gzip_time(file.read(SAMPLE_BYTES)), checksum)
    return f"{checksum:x}|{NAMES_ONLY}{names:x}" if paths else None


def _digest(path: str, since: float = math.inf) -> str | None:
    """None if it is gone, or was written since that time."""
    with contextlib.suppress(OSError):
        if _is_group(path):
            return _group_digest(path, since)
        if (modified := modified_time(path)) is not None and modified < since:
            return _file_digest(path)
    return None


def _change_time(path: str) -> float | None:
    if _is_group(path):
        path = os.path.dirname(path.partition("*")[0]) or "."
    with contextlib.suppress(OSError):
        return os.path.getmtime(path)
    return None


def _has_changed(path: str, known: str) -> bool:
    """A file that is gone cannot give other results."""
    now = _digest(path)
    return now is not None and _alternatives(now).isdisjoint(_alternatives(known))


def new_times(digests: Mapping[str, str]) -> list[NewTime]:
    """In the files that have not changed otherwise."""
    return [NewTime(path, old, new) for path, known in digests.items()
            if _times(known) and not _has_changed(path, known)
            for old, new in zip(_times(known), _times(_digest(path) or "")) if old != new]


def timestamped(paths: Iterable[str]) -> dict[str, str]:
    """The digests of those that contain the time of this run."""
    digests = {}
    for path in filter(modified_time, paths):
        with contextlib.suppress(OSError):  # With `open`, it would count as a read of the script.
            digests[path] = _file_digest(path, io.FileIO)
    return {path: digest for path, digest in digests.items() if _times(digest)}


def earlier_contents(digests: Mapping[str, str]) -> dict[str, bytes]:
    """Of the files that were generated again, and differ only in their times."""
    contents = {}
    for path, known in digests.items():
        if _times(known) and (modified := modified_time(path)):
            with io.FileIO(path) as file:  # Not the private copy that `open` may give.
                text, times = _split_content(file.read(2 * SAMPLE_BYTES), modified)
            content = join_times(text, _times(known)).encode("latin-1", "replace")
            if times != _times(known) and f"{len(content)} {zlib.crc32(content):x}" in (
                    _alternatives(known)):
                contents[path] = content
    return contents


def changed_data(digests: Mapping[str, str], renewed: Iterable[NewTime] = ()) -> list[str]:
    """A file with a time in its path is also compared with the one that has the new time, which
    comes from `renewed` or from another of the files."""
    pairs = set(digests.items())
    for old, new in {(one.old, one.new) for one in (*renewed, *new_times(digests))}:
        pairs.update([(os.path.relpath(full.replace(old, new)), known) for path, known in pairs
                      if old in (full := os.path.abspath(path))])
    changed = sorted({path for path, known in pairs if _has_changed(path, known)})
    files = [path for path in changed if not _is_group(path)]
    return files + [group for group in filter(_is_group, changed)
                    if not fnmatch.filter(files, group)]


class DataFiles:
    """Collects `digests`, by path, for a search that began at the file time `since`."""

    def __init__(self, since: float, digests: Mapping[str, str] | None = None) -> None:
        self.digests = dict(digests or {})
        self._since = since
        self._directory = os.getcwd()
        self._times = {path: _change_time(path) for path in self.digests}

    def _choose_digest(self, group: str, digest: str, opened: list[str]) -> str:
        """If a trial has read most of a group, those files have their own digests, and it has
        skipped the others."""
        files = [path for path in opened if not _is_group(path)]
        has_room = len(files) < FILES_MAX and len(self.digests) + len(opened) <= 2 * FILES_MAX
        content, names = digest.split("|")
        return names if has_room and 2 * len(fnmatch.filter(files, group)) >= len(
            _members(os.path.join(self._directory, group))) else content

    def update(self, opened: list[str]) -> bool:
        """After each trial. Returns whether the digests have changed."""
        before = list(self.digests)
        for path in before:
            full = os.path.join(self._directory, path)
            if (changed := _change_time(full)) != self._times[path]:
                self._times[path] = changed
                # Trials may write other files to the directory of a group.
                now = _is_group(path) and _digest(full, self._since)
                if not now or self.digests[path] not in _alternatives(now):
                    del self.digests[path]
        for path in opened:
            if path not in self._times and len(self.digests) < 2 * FILES_MAX:
                full = os.path.join(self._directory, path)
                self._times[path] = _change_time(full)
                if digest := _digest(full, self._since):
                    self.digests[path] = (self._choose_digest(path, digest, opened)
                                          if _is_group(full) else digest)
        return list(self.digests) != before

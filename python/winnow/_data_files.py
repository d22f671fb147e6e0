# SPDX-License-Identifier: Apache-2.0
"""The data files that an objective reads, which identify its results as its code does.

Python's own reads are observed. Those of native code and subprocesses are not, so a file that the
objective's strings or commands name counts too. A file that changes during the search is an output.

A group, written as DIRECTORY/*.EXTENSION, stands for files that were listed or are too many.
"""
from __future__ import annotations

import contextlib
import math
import os
import re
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
# The files of a group whose content counts, and how much of it.
SAMPLES_MAX = 256
SAMPLE_BYTES = 1 << 14
# These count as code, unless a subprocess runs them.
MODULE_ENDINGS = ".py", ".pyc"
# CLOCK_REALTIME_COARSE, which dates files.
_FILE_CLOCK = 5

_SYSTEM = ("/etc/", "/proc/", "/sys/", "/usr/lib/", "/usr/share/",
           os.path.dirname(os.__file__) + os.sep)
_EVENTS = {"open", "os.listdir", "os.scandir", "os.system", "subprocess.Popen"}
_WORD = r"[\w./+-]+"
_WORDS_IN_SCRIPTS = {".sh": _WORD, ".py": f"""["']({_WORD})["']"""}


def file_time() -> float:
    """No file that is written from now on has an earlier time."""
    return time.clock_gettime(_FILE_CLOCK)


class _Uses:
    """The absolute paths that a block of code has used."""

    def __init__(self) -> None:
        self.opened: set[str] = set()
        self.listed: set[str] = set()
        self.passed: set[str] = set()  # To subprocesses; most of them do not exist.


def _add_path(paths: set[str], name: Any) -> None:
    if len(paths) < OPENED_MAX:
        with contextlib.suppress(OSError, TypeError):  # It may be a descriptor.
            if "-packages/" not in (path := os.path.abspath(os.fsdecode(name))):
                paths.add(path)


class _Reads:
    """Passes the files that this process reads to its watchers."""

    def __init__(self) -> None:
        self.watchers: list[_Uses] = []
        self.is_observed = False  # Something calls the `note` methods.

    def note(self, name: Any) -> None:
        for uses in self.watchers.copy():
            _add_path(uses.opened, name)

    def note_listing(self, directory: Any) -> None:
        for uses in self.watchers.copy():
            _add_path(uses.listed, directory or ".")

    def note_command(self, command: Any, directory: Any = None) -> None:
        for uses in self.watchers.copy():
            with contextlib.suppress(TypeError):  # The call itself will raise a better one.
                for path in _command_paths(command, os.fsdecode(directory or ".")):
                    _add_path(uses.passed, path)

    def observe(self) -> None:
        """An audit hook cannot be removed, so there is one for the process."""
        def hook(event: str, args: Any) -> None:
            if event not in _EVENTS:
                return
            if event == "open" and not args[2] & os.O_ACCMODE:
                self.note(args[0])
            elif event == "subprocess.Popen":
                self.note_command(args[1], args[2])
            elif event == "os.system":
                self.note_command(args[0])
            elif event != "open" and "importlib" not in sys._getframe(1).f_code.co_filename:
                self.note_listing(args[0])

        if not self.is_observed:
            self.is_observed = True
            sys.addaudithook(hook)


READS = _Reads()


def may_be_data(path: str, relative: str) -> bool:
    """Hidden directories hold the settings and caches of tools."""
    return not (path.startswith(_SYSTEM) or any(
        part.startswith(".") and part != ".." for part in relative.split(os.sep)))


def _data_names(paths: Iterable[str], directory: str) -> list[str]:
    return [name for path in sorted(paths)
            if may_be_data(path, name := os.path.relpath(path, directory))]


def _command_paths(command: Any, directory: str) -> Iterator[str]:
    """Its words, and those in the scripts among them."""
    parts = list(map(os.fsdecode, command if isinstance(command, (list, tuple)) else [command]))
    for word in {*parts, *re.findall(_WORD, " ".join(parts))}:
        yield (path := os.path.join(directory, word))
        if (pattern := _WORDS_IN_SCRIPTS.get(os.path.splitext(word)[1])) and os.path.isfile(path):
            with contextlib.suppress(OSError), open(path, errors="replace") as script:
                text = re.sub(r"(?m)^\s*#.*", "", script.read(BLOCK_BYTES))
                yield from (os.path.join(directory, name) for name in re.findall(pattern, text))


def _is_input_of_command(path: str, directory: str, since: float) -> bool:
    """Programs outside the directory belong to the environment."""
    modified = modified_time(path)
    return modified is not None and modified < since and (
        path.startswith(directory + os.sep) or not os.access(path, os.X_OK))


def _group_of(name: str) -> str:
    return os.path.join(os.path.dirname(name), "*" + os.path.splitext(name)[1])


def _used_names(uses: _Uses, directory: str, since: float) -> list[str]:
    paths = {path for path in uses.opened if not path.endswith(MODULE_ENDINGS)}
    paths.update(path for path in uses.passed if _is_input_of_command(path, directory, since))
    names = _data_names(paths, directory)
    listed = set(_data_names(uses.listed, directory))
    groups = {_group_of(name) for position, name in enumerate(names)
              if position >= FILES_MAX or (os.path.dirname(name) or ".") in listed}
    return sorted(groups)[:FILES_MAX] + names[:FILES_MAX]


@contextlib.contextmanager
def opened_files() -> Iterator[list[str]]:
    """Afterwards, the list has the data files and groups that were read, as relative paths."""
    found: list[str] = []
    uses, directory, since = _Uses(), os.getcwd(), file_time()
    READS.observe()
    READS.watchers.append(uses)
    try:
        yield found
    finally:
        READS.watchers.remove(uses)
        found += _used_names(uses, directory, since)


def modified_time(path: str) -> float | None:
    """None unless it is a regular file."""
    try:
        status = os.stat(path)
    except (OSError, ValueError):
        return None
    return status.st_mtime if stat.S_ISREG(status.st_mode) else None


def _is_group(path: str) -> bool:
    return os.path.basename(path).startswith("*")


def _file_digest(path: str) -> str:
    with open(path, "rb") as file:
        size, checksum = os.fstat(file.fileno()).st_size, 0
        for offset in range(0, size, max(BLOCK_BYTES, size // BLOCKS_MAX)):
            checksum = zlib.crc32(os.pread(file.fileno(), BLOCK_BYTES, offset), checksum)
    return f"{size} {checksum:x}"


def _group_digest(group: str, since: float) -> str | None:
    """Covers all names and sizes, and the beginnings of some files."""
    directory, pattern = os.path.split(group)
    names = sorted(name for name in os.listdir(directory or ".")
                   if os.path.splitext(name)[1] == pattern[1:] and not name.startswith("."))
    checksum, stride = 0, 1 + len(names) // SAMPLES_MAX
    for position, name in enumerate(names):
        status = os.stat(path := os.path.join(directory, name))
        if not stat.S_ISREG(status.st_mode):
            continue
        if status.st_mtime >= since:
            return None
        checksum = zlib.crc32(b"%s %d" % (os.fsencode(name), status.st_size), checksum)
        if position % stride == 0:
            with open(path, "rb") as file:
                checksum = zlib.crc32(file.read(SAMPLE_BYTES), checksum)
    return f"{checksum:x}" if names else None


def _digest(path: str, since: float = math.inf) -> str | None:
    """None if it is gone, or was written since that time."""
    with contextlib.suppress(OSError):
        if _is_group(path):
            return _group_digest(path, since)
        if (modified := modified_time(path)) is not None and modified < since:
            return _file_digest(path)
    return None


def _change_time(path: str) -> float | None:
    with contextlib.suppress(OSError):
        return os.path.getmtime(os.path.dirname(path) or "." if _is_group(path) else path)
    return None


def changed_data(digests: Mapping[str, str]) -> list[str]:
    """A file that is gone cannot give other results."""
    changed = [path for path, known in digests.items() if _digest(path) not in (known, None)]
    explained = {_group_of(path) for path in changed if not _is_group(path)}
    return [path for path in changed if path not in explained]


def _named_files(strings: Iterable[str]) -> list[str]:
    """Also those in a named directory, as in `DATA / "train.h5"` or f"{DATA}/train.csv?format"."""
    names = {text.partition("?")[0] for text in strings if not text.endswith(MODULE_ENDINGS)}
    directories = sorted(name for name in names if name.strip("/") and os.path.isdir(name))
    names.update([os.path.join(directory, name.lstrip("/"))
                  for directory in directories[:FILES_MAX] for name in names if "." in name])
    return _data_names({os.path.abspath(name) for name in names if os.path.isfile(name)}, ".")


class DataFiles:
    """Collects `digests`, by path, for a search that began at the file time `since`."""

    def __init__(self, named: Iterable[str], since: float,
                 digests: Mapping[str, str] | None = None) -> None:
        self.digests = dict(digests or {})
        self._since = since
        self._directory = os.getcwd()
        self._unseen = _named_files(named)
        self._times = {path: _change_time(path) for path in self.digests}

    @property
    def candidates(self) -> set[str]:
        """The data files so far. Until a trial has ended, all that the objective names."""
        return {*self.digests, *self._unseen}

    def update(self, opened: Iterable[str]) -> bool:
        """After each trial. Returns whether the digests have changed."""
        before = list(self.digests)
        for path in before:
            full = os.path.join(self._directory, path)
            if (changed := _change_time(full)) != self._times[path]:
                self._times[path] = changed
                # Trials may write other files to the directory of a group.
                if not _is_group(path) or _digest(full, self._since) != self.digests[path]:
                    del self.digests[path]
        for path in (*self._unseen, *opened):
            if path not in self._times and len(self.digests) < 2 * FILES_MAX:
                full = os.path.join(self._directory, path)
                self._times[path] = _change_time(full)
                if digest := _digest(full, self._since):
                    self.digests[path] = digest
        self._unseen = []
        return list(self.digests) != before

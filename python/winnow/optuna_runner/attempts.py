# SPDX-License-Identifier: Apache-2.0
"""Lets an interrupted trial run again as if its earlier attempt had not made directories or
appended to files. Both are written to journals as they happen, because the process may be killed.
"""
from __future__ import annotations

import contextlib
import dataclasses
import functools
import io
import json
import os
import zlib
from collections.abc import Iterator
from typing import Any

from winnow.optuna_runner.script_files import OpenFiles, is_log, wrap_function


def _read_journal(journal: str) -> list[bytes]:
    with contextlib.suppress(OSError), io.FileIO(journal) as file:
        return file.readall().split(b"\0")[:-1]
    return []


def _add_to_journal(journal: str, entry: bytes) -> None:
    with contextlib.suppress(OSError), io.FileIO(journal, "a") as file:
        file.write(entry + b"\0")


@contextlib.contextmanager
def reusing_directories(journal: str) -> Iterator[None]:
    """The trial may make the directories that its earlier attempt left."""
    left = set(_read_journal(journal))

    def mkdir(original: Any, path: Any, *args: Any, **kwargs: Any) -> None:
        name = os.fsencode(path)
        if name in left and os.path.isdir(path):
            left.remove(name)
            return
        original(path, *args, **kwargs)
        _add_to_journal(journal, name)

    previous = os.mkdir
    wrap_function(os, "mkdir", mkdir)
    try:
        yield
    finally:
        os.mkdir = previous


@dataclasses.dataclass
class _Addition:
    """What an attempt was seen to append to a file."""
    path: str
    start: int
    is_new_file: bool
    length: int = 0
    checksum: int = 0
    is_rewritten: bool = False  # It read the file and then overwrote it, which cannot be undone.

    def has_written(self) -> bool:
        """Subprocesses and binary files are not counted in `length`."""
        return self.is_rewritten or self.length > 0 or (
            os.path.isfile(self.path) and os.path.getsize(self.path) > self.start)

    def remove(self, backup: str) -> bool:
        """Only if it is still the end of the file, so nobody else's lines are lost."""
        with contextlib.suppress(OSError), open(self.path, "r+b") as file:
            file.seek(self.start)
            data = file.read(self.length + 1)
            if self.is_rewritten or (len(data), zlib.crc32(data)) != (self.length, self.checksum):
                return False
            if data:
                with open(backup, "ab") as copy:
                    copy.write(b"==> %s <==\n%s\n" % (os.fsencode(self.path), data))
                file.truncate(self.start)
            if self.is_new_file:  # Scripts write a header unless the file exists.
                os.unlink(self.path)
            return True
        return False


class Appends:
    """One trial's additions to files. `ignored` is the file of the study's storage, if any."""

    def __init__(self, journal: str, ignored: str | None = None) -> None:
        self._journal = journal
        self._ignored = ignored and os.path.realpath(ignored)
        self._earlier: dict[str, _Addition] = {}
        self._current: dict[str, _Addition] = {}
        self._first_modes: dict[str, str] = {}
        self._is_running = False
        self.repeated: list[str] = []
        for entry in _read_journal(journal):
            with contextlib.suppress(ValueError):  # A full disk may have cut it short.
                addition = _Addition(**json.loads(entry))
                self._earlier[addition.path] = addition

    def remove_earlier(self, backup: str) -> list[str]:
        """No other trial may be running. Returns the files from which it moved text to `backup`."""
        removed = [addition for addition in self._earlier.values() if addition.remove(backup)]
        for addition in removed:
            del self._earlier[addition.path]
        return [os.path.relpath(addition.path) for addition in removed if addition.length]

    def _is_repeated(self, addition: _Addition) -> bool:
        earlier = self._earlier.get(addition.path)
        return earlier is not None and (earlier.is_rewritten or addition.start > earlier.start)

    def _save(self, addition: _Addition) -> None:
        if not self._is_repeated(addition):  # A third attempt must know of the first.
            _add_to_journal(self._journal, json.dumps(vars(addition)).encode())

    def _addition_to(self, file: Any, is_new_file: bool = False) -> _Addition | None:
        with contextlib.suppress(OSError):
            path = os.readlink(f"/proc/self/fd/{file.fileno()}")
            if (self._is_running and path not in self._current and path != self._ignored
                    and os.path.isfile(path)):
                self._current[path] = _Addition(path, os.path.getsize(path), is_new_file)
                self._save(self._current[path])
            return self._current.get(path)
        return None

    def _write(self, raw: io.FileIO, data: Any) -> int:
        addition = self._addition_to(raw)
        count = io.FileIO.write(raw, data)
        if addition is not None:
            addition.length += count
            addition.checksum = zlib.crc32(data[:count], addition.checksum)
            self._save(addition)
        return count

    def _observe(self, file: Any, is_new_file: bool = False) -> None:
        """Binary files are never cut, because their formats may have offsets elsewhere."""
        if self._addition_to(file, is_new_file) and isinstance(file, io.TextIOWrapper):
            raw = getattr(file.buffer, "raw")
            raw.write = functools.partial(self._write, raw)

    def _on_open(self, file: Any, is_new_file: bool) -> None:
        if "a" in file.mode:
            self._observe(file, is_new_file)
        elif self._is_running and isinstance(file, io.TextIOWrapper):
            first_mode = self._first_modes.setdefault(os.path.abspath(file.name), file.mode)
            if "r" in first_mode and file.writable() and (addition := self._addition_to(file)):
                addition.is_rewritten = True
                self._save(addition)

    @contextlib.contextmanager
    def recording(self, files: OpenFiles) -> Iterator[None]:
        """Afterwards, `repeated` has the files in which this attempt's additions follow those of an
        earlier one. An exception leaves the journal for the next attempt, and what the script's
        handlers then add to the same files is recorded too."""
        files.observers["appends"], self._is_running = self._on_open, True
        for file in filter(is_log, files.flush()):
            self._observe(file)
        try:
            yield
        finally:
            files.flush()
            self._is_running = False
        ended, self._current = self._current, {}
        self.repeated = [os.path.relpath(addition.path) for addition in ended.values()
                         if self._is_repeated(addition) and addition.has_written()]
        with contextlib.suppress(OSError):
            os.unlink(self._journal)

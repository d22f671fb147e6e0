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
import logging
import os
import resource
import signal
import weakref
import zlib
from collections.abc import Iterator
from typing import Any

from winnow._changes.wrapping import wrap_function
from winnow.optuna_runner.script import notify, quoted
from winnow.optuna_runner.script_files import OpenFiles, is_log
from winnow.optuna_runner.trials import agent


def _read_journal(journal: str) -> list[bytes]:
    with contextlib.suppress(OSError), io.FileIO(journal) as file:
        return file.readall().split(b"\0")[:-1]
    return []


def _add_to_journal(journal: str, entry: bytes) -> None:
    with contextlib.suppress(OSError), io.FileIO(journal, "a") as file:
        file.write(entry + b"\0")


# For each running trial, by its run id: its journal, and the directories of its earlier attempt.
_directories: dict[str | None, tuple[str, set[bytes]]] = {}


def _mkdir(original: Any, path: Any, *args: Any, **kwargs: Any) -> None:
    journal, left = _directories.get(agent.run_id(), ("", set()))
    name = os.fsencode(path)
    if name in left and os.path.isdir(path):
        left.remove(name)
        return
    original(path, *args, **kwargs)
    if journal:
        _add_to_journal(journal, name)


@functools.cache
def _wrap_mkdir() -> None:
    wrap_function(os, "mkdir", _mkdir)


@contextlib.contextmanager
def reusing_directories(journal: str) -> Iterator[None]:
    """The trial may make the directories that its earlier attempt left."""
    _wrap_mkdir()
    _directories[agent.run_id()] = journal, set(_read_journal(journal))
    try:
        yield
    finally:
        del _directories[agent.run_id()]


def kill_subprocesses(of_earlier_attempts: bool) -> None:
    """The current trial's. They outlive a driver that was killed."""
    mark = f"WINNOW_RUN_ID={agent.run_id()}".encode()
    current = f"WINNOW_ATTEMPT={agent.environment()['WINNOW_ATTEMPT']}".encode()
    for pid in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError), io.FileIO(f"/proc/{pid}/environ") as file:
            variables = file.readall().split(b"\0")
            if mark in variables and (current not in variables) == of_earlier_attempts:
                os.kill(int(pid), signal.SIGKILL)


def _delayed_logs() -> list[Any]:
    """The open files for which a MemoryHandler still has records of earlier trials."""
    handlers = [reference() for reference in getattr(logging, "_handlerList")]
    return [getattr(handler.target, "stream", None) for handler in handlers
            if hasattr(handler, "target") and getattr(handler, "buffer", None)]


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
    """The additions to files of one trial, or of a script after it was interrupted. The file of
    Optuna's `storage` is left alone. Unless `is_alone`, other trials write to the same file
    objects, so the additions are only noticed, and cannot be removed."""

    def __init__(self, journal: str, storage: Any = None, is_alone: bool = True) -> None:
        ignored = getattr(getattr(storage, "_backend", None), "_file_path", None)
        self._journal = journal
        self._run_id = agent.run_id()
        self._is_alone = is_alone
        self._ignored = ignored and os.path.realpath(ignored)
        self._earlier: dict[str, _Addition] = {}
        self._current: dict[str, _Addition] = {}
        self._first_modes: dict[str, str] = {}
        self._observed: weakref.WeakSet[Any] = weakref.WeakSet()
        self._delayed = _delayed_logs()
        self.is_rerun = os.path.exists(journal)
        self._reaped = resource.getrusage(resource.RUSAGE_CHILDREN)
        for entry in _read_journal(journal):
            with contextlib.suppress(ValueError):  # It is empty, or a full disk cut it short.
                addition = _Addition(**json.loads(entry))
                self._earlier[addition.path] = addition

    def remove_earlier(self, writer: str, files: OpenFiles) -> None:
        """No trial may be running. `writer` says what runs again."""
        backup = os.path.join(os.path.dirname(self._journal), "removed-lines")
        removed = [addition for addition in self._earlier.values() if addition.remove(backup)]
        for addition in removed:
            del self._earlier[addition.path]
        if paths := [os.path.relpath(addition.path) for addition in removed if addition.length]:
            files.seek_logs_to_end()
            notify(f"{writer} runs again, so the lines that it had added to {quoted(paths)} were "
                   f"moved to '{os.path.relpath(backup)}'")

    def left_over(self) -> list[str]:
        """The files that keep what an earlier attempt has appended."""
        return [os.path.relpath(addition.path) for addition in self._earlier.values()
                if addition.has_written() and not addition.is_rewritten]

    def _is_repeated(self, addition: _Addition) -> bool:
        earlier = self._earlier.get(addition.path)
        return earlier is not None and (earlier.is_rewritten or addition.start > earlier.start)

    def _save(self, addition: _Addition) -> None:
        if not self._is_repeated(addition):  # A third attempt must know of the first.
            _add_to_journal(self._journal, json.dumps(vars(addition)).encode())

    def _addition_to(self, file: Any, is_new_file: bool = False) -> _Addition | None:
        with contextlib.suppress(OSError, ValueError):  # Another thread may close it.
            path = os.readlink(f"/proc/self/fd/{file.fileno()}")
            if path not in self._current and path != self._ignored and os.path.isfile(path):
                self._current[path] = _Addition(path, os.path.getsize(path), is_new_file)
                self._save(self._current[path])
            return self._current.get(path)
        return None

    def _write(self, raw: io.FileIO, addition: _Addition, data: Any) -> int:
        count = io.FileIO.write(raw, data)
        addition.length += count
        addition.checksum = zlib.crc32(data[:count], addition.checksum)
        self._save(addition)
        return count

    def _observe(self, file: Any, is_new_file: bool = False) -> None:
        """Binary files are never cut, because their formats may have offsets elsewhere."""
        addition = self._addition_to(file, is_new_file)
        is_removable = self._is_alone and isinstance(file, io.TextIOWrapper)
        if addition and is_removable and file not in self._delayed:
            raw = getattr(file.buffer, "raw")
            raw.write = functools.partial(self._write, raw, addition)
            self._observed.add(raw)

    def _on_open(self, file: Any, is_new_file: bool) -> None:
        if agent.run_id() != self._run_id:
            return
        if "a" in file.mode:
            self._observe(file, is_new_file)
        elif isinstance(file, io.TextIOWrapper):
            first_mode = self._first_modes.setdefault(os.path.abspath(file.name), file.mode)
            if "r" in first_mode and file.writable() and (addition := self._addition_to(file)):
                addition.is_rewritten = True
                self._save(addition)

    @contextlib.contextmanager
    def recording(self, files: OpenFiles) -> Iterator[None]:
        _add_to_journal(self._journal, b"")
        files.observers[self._journal] = self._on_open
        for file in filter(is_log, files.flush()):
            self._observe(file)
        try:
            yield
        finally:
            files.flush()
            del files.observers[self._journal]
            for raw in list(self._observed):
                del raw.write

    def may_have_unseen_repeats(self) -> bool:
        """Subprocesses open their files themselves."""
        return self.is_rerun and resource.getrusage(resource.RUSAGE_CHILDREN) != self._reaped

    def finish(self) -> list[str]:
        """No further attempt follows. Returns the files in which this one's additions come after
        those of an earlier one."""
        with contextlib.suppress(OSError):
            os.unlink(self._journal)
        return [os.path.relpath(addition.path) for addition in self._current.values()
                if self._is_repeated(addition) and addition.has_written()]

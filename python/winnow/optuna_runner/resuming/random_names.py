# SPDX-License-Identifier: Apache-2.0
"""Gives a resumed script the names from `uuid4` and `tempfile` that its earlier run had drawn.
With new ones, it would not find the studies and files of the trials that are kept.

Each stretch of the script between calls of optimize has a random seed in the run's record. A name
derives from that, the text of the calling line and a counter, so that edits elsewhere keep it.
Libraries, trials and callbacks draw as usual.
"""
from __future__ import annotations

import collections
import functools
import hashlib
import itertools
import linecache
import os
import sys
import uuid
from collections.abc import Callable, Iterable, Iterator
from typing import Any

from winnow._changes.wrapping import wrap_function
from winnow.optuna_runner.resuming.temporary_files import TemporaryFiles
from winnow.optuna_runner.script import PACKAGE_DIR, after_import, is_user_file
from winnow.optuna_runner.state import Run

# Scripts often keep only the start of a name.
PREFIX_CHARS = 6
TEMPFILE_CHARS = 8

_is_user_file = functools.cache(is_user_file)


def _calling_line() -> str | None:
    """None unless the user's code has called."""
    frame = sys._getframe()
    while frame.f_back and (frame.f_globals.get("__name__") == "tempfile" or (
            frame.f_code.co_filename.startswith(os.path.dirname(PACKAGE_DIR) + os.sep))):
        frame = frame.f_back
    path = frame.f_code.co_filename
    return linecache.getline(path, frame.f_lineno).strip() if _is_user_file(path) else None


class RandomNames:
    """`position` gives the number of calls of optimize that have returned, or None within one."""

    def __init__(self, run: Run, position: Callable[[], int | None], is_exact: bool) -> None:
        calls = list(run.record["calls"]) if is_exact else []
        self.files = TemporaryFiles(run, calls)
        self._position = position
        self._pid = os.getpid()
        self._seeds = run.record["name_seeds"] = {
            key: seed for key, seed in run.record.get("name_seeds", {}).items()
            if int(key) < len(calls)}
        self._counters: dict[str, Iterator[int]] = collections.defaultdict(itertools.count)
        self._prefixes: set[str] = set()
        self._file_paths: list[str] = []

    def _draw(self) -> bytes | None:
        """None for a call that gets a new name in every run."""
        if (position := self._position()) is None or os.getpid() != self._pid or (
                line := _calling_line()) is None:
            return None
        key = f"{self._seeds.setdefault(str(position), os.urandom(16).hex())} {line}"
        digest = hashlib.sha256(f"{key} {next(self._counters[key])}".encode()).digest()
        self._prefixes.add(digest.hex()[:PREFIX_CHARS])
        return digest

    def _has_drawn_name(self, path: str) -> bool:
        name = os.path.basename(path)
        return any(name[start:start + PREFIX_CHARS] in self._prefixes for start in range(len(name)))

    def paths(self, directories: Iterable[str]) -> list[str]:
        """The temporary files, which trials may yet create, and those of the directories."""
        return self._file_paths + [path for path in directories
                                   if self._has_drawn_name(path) and os.path.isdir(path)]

    def _uuid4(self, original: Any) -> Any:
        digest = self._draw()
        return original() if digest is None else uuid.UUID(bytes=digest[:16], version=4)

    def _note_file(self, original: Any, *args: Any, **kwargs: Any) -> Any:
        made = original(*args, **kwargs)
        if self._has_drawn_name(path := os.fsdecode(made[1] if type(made) is tuple else made)):
            self._file_paths.append(os.path.realpath(path))
        return made

    def _patch_tempfile(self, module: Any) -> None:
        original = module._RandomNameSequence.__next__

        def next_name(names: Any) -> Any:
            name = (self._draw() or b"").hex()[:TEMPFILE_CHARS]
            return name if name and self.files.prepare(name) else original(names)

        module._RandomNameSequence.__next__ = next_name
        for function in "_mkstemp_inner", "mktemp":
            wrap_function(module, function, self._note_file)

    def install(self) -> None:
        wrap_function(uuid, "uuid4", self._uuid4)
        after_import("tempfile", self._patch_tempfile)

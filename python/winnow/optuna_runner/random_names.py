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

from winnow._data_files import modified_time
from winnow._wrapping import wrap_function
from winnow.optuna_runner.script import PACKAGE_DIR, after_import, is_user_file
from winnow.optuna_runner.state import Run

# Scripts often keep only the start of a name.
PREFIX_CHARS = 6
TEMPFILE_CHARS = 8
FILES_CHECKED_MAX = 5000

_is_user_file = functools.cache(is_user_file)


def _calling_line() -> str | None:
    """None unless the user's code has called."""
    frame = sys._getframe()
    while frame.f_back and (frame.f_globals.get("__name__") == "tempfile" or (
            frame.f_code.co_filename.startswith(os.path.dirname(PACKAGE_DIR) + os.sep))):
        frame = frame.f_back
    path = frame.f_code.co_filename
    return linecache.getline(path, frame.f_lineno).strip() if _is_user_file(path) else None


def _has_files_since(directory: str, start: float) -> bool:
    paths = (os.path.join(top, name) for top, _, names in os.walk(directory) for name in names)
    return any((modified_time(path) or 0) >= start
               for path in itertools.islice(paths, FILES_CHECKED_MAX))


class RandomNames:
    """`position` gives the number of calls of optimize that have returned, or None within one.

    A call's record lists the directories with such a name: `random_directories` existed during
    it, its trials left files in `filled`, and `lost` are those of them that were deleted since.
    """

    def __init__(self, run: Run, position: Callable[[], int | None], is_exact: bool) -> None:
        calls = run.record["calls"] if is_exact else []
        self._run = run
        self._position = position
        self._pid = os.getpid()
        self._seeds = run.record["name_seeds"] = {
            key: seed for key, seed in run.record.get("name_seeds", {}).items()
            if int(key) < len(calls)}
        self._counters: dict[str, Iterator[int]] = collections.defaultdict(itertools.count)
        self._prefixes: set[str] = set()
        self._unused = self._unused_directories(calls)
        for call in calls:  # Before the script makes them again.
            if lost := [path for path in call.get("filled", []) if not os.path.isdir(path)]:
                call["lost"] = lost
                run.save()

    @staticmethod
    def _unused_directories(calls: list[dict[str, Any]]) -> list[str]:
        """Those that only the setup needs. It expects a temporary directory to be empty."""
        used = {path for call in calls for path, is_named in call.get(
            "random_directories", {}).items() if is_named or path in call["filled"]}
        read = [os.path.realpath(path) for call in calls for path in call.get("data", {})]
        return [path for call in calls for path in call.get("random_directories", {})
                if path not in used and os.path.isdir(path)
                and not any(one.startswith(path + os.sep) for one in read)]

    def _draw(self) -> bytes | None:
        if (position := self._position()) is None or os.getpid() != self._pid or (
                line := _calling_line()) is None:
            return None
        key = f"{self._seeds.setdefault(str(position), os.urandom(16).hex())} {line}"
        digest = hashlib.sha256(f"{key} {next(self._counters[key])}".encode()).digest()
        self._prefixes.add(digest.hex()[:PREFIX_CHARS])
        return digest

    def _uuid4(self, original: Any) -> Any:
        digest = self._draw()
        return original() if digest is None else uuid.UUID(bytes=digest[:16], version=4)

    def _patch_tempfile(self, module: Any) -> None:
        original = module._RandomNameSequence.__next__

        def next_name(names: Any) -> Any:
            name = (self._draw() or b"").hex()[:TEMPFILE_CHARS]
            is_new = not name or any(name in os.path.basename(path) for path in self._unused)
            return original(names) if is_new else name

        module._RandomNameSequence.__next__ = next_name

    def install(self) -> None:
        wrap_function(uuid, "uuid4", self._uuid4)
        after_import("tempfile", self._patch_tempfile)

    def _has_drawn_name(self, path: str) -> bool:
        name = os.path.basename(path)
        return any(name[start:start + PREFIX_CHARS] in self._prefixes for start in range(len(name)))

    def note_directories(self, call: dict[str, Any], made: Iterable[str],
                         strings: Iterable[str]) -> None:
        """`strings` are those of the objective and the callbacks."""
        paths = [path for path in {*made, *call.get("random_directories", ())}
                 if self._has_drawn_name(path) and os.path.isdir(path)]
        if not paths:
            return
        text = "\0".join(strings)
        call["random_directories"] = {path: os.path.basename(path) in text for path in paths}
        call["filled"] = [path for path in paths if _has_files_since(path, call["start"])]
        self._run.save()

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
import math
import os
import sys
import time
import uuid
from collections.abc import Callable, Iterable, Iterator
from typing import Any

from winnow._data_files import modified_time
from winnow._wrapping import wrap_function
from winnow.optuna_runner.script import PACKAGE_DIR, after_import, is_user_file
from winnow.optuna_runner.script_files import installed_files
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


def _is_written_since(path: str, start: float) -> bool:
    """For a directory, any file in it. The targets of links are elsewhere."""
    files: Iterable[str] = [path] if os.path.isfile(path) else (
        os.path.join(top, name) for top, _, names in os.walk(path) for name in names)
    return any((modified_time(one) or 0) >= start and not os.path.islink(one) for one in files)


class RandomNames:
    """`position` gives the number of calls of optimize that have returned, or None within one.

    A call's record has the directories and temporary files with such a name. `random_paths` gives
    the time from which writes to each count as the trials', `filled` are those with such writes,
    and `lost` are those of them that were deleted since.
    """

    def __init__(self, run: Run, position: Callable[[], int | None], is_exact: bool) -> None:
        self._run = run
        self._position = position
        self._pid = os.getpid()
        self._calls = list(run.record["calls"]) if is_exact else []
        self._seeds = run.record["name_seeds"] = {
            key: seed for key, seed in run.record.get("name_seeds", {}).items()
            if int(key) < len(self._calls)}
        self._counters: dict[str, Iterator[int]] = collections.defaultdict(itertools.count)
        self._prefixes: set[str] = set()
        self._files: list[str] = []
        self._recorded = {path for call in self._calls for path in call.get("random_paths", ())}
        for call in self._calls:  # Before the script makes them again.
            if lost := [path for path in call.get("filled", []) if not os.path.exists(path)]:
                call["lost"] = lost
                run.save()

    # ---- drawing ----

    def _line(self) -> str | None:
        """None for a call that gets a new name in every run."""
        return None if self._position() is None or os.getpid() != self._pid else _calling_line()

    def _draw(self) -> bytes | None:
        if (line := self._line()) is None:
            return None
        key = f"{self._seeds.setdefault(str(self._position()), os.urandom(16).hex())} {line}"
        digest = hashlib.sha256(f"{key} {next(self._counters[key])}".encode()).digest()
        self._prefixes.add(digest.hex()[:PREFIX_CHARS])
        return digest

    def _uuid4(self, original: Any) -> Any:
        digest = self._draw()
        return original() if digest is None else uuid.UUID(bytes=digest[:16], version=4)

    def _make_room(self, path: str) -> None:
        """The setup expects an empty directory or file, so it gets one unless trials have written
        to the earlier one. That is only renamed, since the setup may have moved data into it."""
        calls = [call for call in self._calls if path in call.get("random_paths", {})]
        if any(path in call["filled"] for call in calls):
            return
        if written := [call for call in calls
                       if _is_written_since(path, call["random_paths"][path])]:
            written[-1]["filled"].append(path)  # Just before a kill, or by the code after it.
        else:
            with installed_files().paused():
                os.rename(path, f"{path}-{os.urandom(4).hex()}")

    def _can_reuse(self, name: str) -> bool:
        """Not if another user has taken the name since."""
        for path in [path for path in self._recorded if name in os.path.basename(path)]:
            if os.path.lexists(path) and os.lstat(path).st_uid != os.geteuid():
                return False
            if os.path.lexists(path):
                self._make_room(path)
            for call in self._calls:
                if path in call.get("random_paths", ()):
                    call["random_paths"][path] = math.inf  # The setup writes it again.
            self._run.save()
        return True

    def _make_file(self, original: Any, directory: Any, prefix: Any, suffix: Any, flags: int,
                   *args: Any) -> Any:
        if self._line() is None:
            return original(directory, prefix, suffix, flags, *args)
        if any(map(os.path.isfile, self._recorded)):
            flags &= ~os.O_EXCL  # It may be one that `_make_room` leaves in place.
        descriptor, path = original(directory, prefix, suffix, flags, *args)
        self._files.append(os.path.realpath(os.fsdecode(path)))
        return descriptor, path

    def _patch_tempfile(self, module: Any) -> None:
        original = module._RandomNameSequence.__next__

        def next_name(names: Any) -> Any:
            name = (self._draw() or b"").hex()[:TEMPFILE_CHARS]
            return name if name and self._can_reuse(name) else original(names)

        module._RandomNameSequence.__next__ = next_name
        wrap_function(module, "_mkstemp_inner", self._make_file)

    def install(self) -> None:
        wrap_function(uuid, "uuid4", self._uuid4)
        after_import("tempfile", self._patch_tempfile)

    # ---- during a call ----

    def _has_drawn_name(self, path: str) -> bool:
        name = os.path.basename(path)
        return any(name[start:start + PREFIX_CHARS] in self._prefixes for start in range(len(name)))

    def note_start(self, call: dict[str, Any], directories: Iterable[str]) -> None:
        """Before the first trial of this process."""
        if paths := [path for path in (*directories, *self._files)
                     if self._has_drawn_name(path) and os.path.exists(path)]:
            call["random_paths"] = dict.fromkeys(paths, time.time())
            call.setdefault("filled", [])
            self._run.save()

    def note_writes(self, call: dict[str, Any]) -> None:
        """Also when trials stop running, since the script may then delete temporary files."""
        if written := [path for path, start in call.get("random_paths", {}).items()
                       if path not in call["filled"] and _is_written_since(path, start)]:
            call["filled"] += written
            self._run.save()

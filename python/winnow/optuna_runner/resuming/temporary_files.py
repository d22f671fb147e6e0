# SPDX-License-Identifier: Apache-2.0
"""The files and directories with a random name, when a resumed script makes them again.

Its setup expects them to be empty, whereas the rest of it needs what the trials have written
there. Nothing is deleted, since the setup may have moved data into them.

In a call's record, `random_paths` gives the time from which writes to each count as the trials',
`filled` are those with such writes, and `lost` are those of them that were deleted since.
"""
from __future__ import annotations

import contextlib
import math
import os
import shutil
import time
from collections.abc import Iterable, Iterator
from typing import Any

from winnow.optuna_runner.script_files import installed_files
from winnow.optuna_runner.state import Run

# Ends the name of a file that the trials wrote, while the setup has an empty one.
_SET_ASIDE = "-earlier"


def _files(path: str) -> Iterator[str]:
    """Links count as files."""
    if not os.path.isdir(path):
        yield path
    for top, directories, names in os.walk(path):
        yield from (os.path.join(top, name) for name in names)
        yield from filter(os.path.islink, (os.path.join(top, name) for name in directories))


def _written_since(path: str, start: float) -> Iterator[str]:
    """By their change time, which a copy does not preserve."""
    for file in _files(path):
        with contextlib.suppress(OSError):
            if os.lstat(file).st_ctime >= start:
                yield file


class TemporaryFiles:
    """`calls` are the recorded ones that the script repeats."""

    def __init__(self, run: Run, calls: list[dict[str, Any]]) -> None:
        self._run = run
        self._calls = calls
        self._recorded = {path for call in calls for path in call.get("random_paths", ())}
        self._set_aside: list[str] = []
        for call in calls:  # Before the script makes them again.
            if lost := [path for path in call.get("filled", [])
                        if not os.path.exists(path) and not os.path.exists(path + _SET_ASIDE)]:
                call["lost"] = lost
                run.save()

    def _trials_files(self, path: str) -> set[str]:
        """They are recorded, because the setup's next files are newer."""
        known = self._run.record.setdefault("trials_files", {})
        calls = [call for call in self._calls if path in call.get("random_paths", ())]
        start = min(call["random_paths"][path] for call in calls)
        known[path] = sorted({*known.get(path, ()), *_written_since(path, start)})
        for call in calls:
            call["random_paths"][path] = math.inf
        self._run.save()
        return set(known[path])

    def _clear(self, path: str) -> None:
        kept, other = self._trials_files(path), f"{path}-{os.urandom(4).hex()}"
        if path in kept:
            if os.path.lexists(path):  # After a kill, it may be the setup's.
                os.rename(path, other if os.path.exists(path + _SET_ASIDE) else path + _SET_ASIDE)
            self._set_aside.append(path)
        elif kept:  # They stay in place, since the setup may open one, such as a storage.
            for file in [file for file in _files(path) if file not in kept]:
                with contextlib.suppress(FileNotFoundError):
                    os.renames(file, other + file.removeprefix(path))
        elif os.path.lexists(path):
            os.rename(path, other)

    def prepare(self, name: str) -> bool:
        """Before the setup uses that name. Returns False if another user has taken it since."""
        for path in [path for path in self._recorded if name in os.path.basename(path)]:
            if any(os.path.lexists(one) and os.lstat(one).st_uid != os.geteuid()
                   for one in (path, path + _SET_ASIDE)):
                return False
            with installed_files().paused():
                self._clear(path)
        return True

    def put_back(self) -> None:
        """After the setup. A file that it has made stays the same one, since it may be open."""
        while self._set_aside:
            path = self._set_aside.pop()
            with installed_files().paused(), contextlib.suppress(FileNotFoundError):
                if os.path.exists(path):
                    shutil.copy2(path + _SET_ASIDE, path)
                    os.unlink(path + _SET_ASIDE)
                else:
                    os.rename(path + _SET_ASIDE, path)

    @contextlib.contextmanager
    def during_call(self, call: dict[str, Any], paths: Iterable[str]) -> Iterator[None]:
        """Afterwards, the script may delete them."""
        if starts := dict.fromkeys(paths, time.time()):
            call["random_paths"] = starts
            call.setdefault("filled", [])
            self._run.save()
        try:
            yield
        finally:
            self.note_writes(call)

    def note_writes(self, call: dict[str, Any]) -> None:
        if written := [path for path, start in call.get("random_paths", {}).items()
                       if path not in call["filled"] and any(_written_since(path, start))]:
            call["filled"] += written
            self._run.save()

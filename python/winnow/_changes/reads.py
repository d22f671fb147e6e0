# SPDX-License-Identifier: Apache-2.0
"""Observes which data files an objective reads.

`ReadObserver` collects them. Python's own reads reach it through `report`, as audit events. For
those of native code and subprocesses, inotify watches the files that the objective's strings and
commands name. Counting all such files instead would take outputs for changed data.
"""
from __future__ import annotations

import collections
import contextlib
import ctypes
import fnmatch
import os
import re
import struct
import sys
import time
from collections.abc import Callable, Iterable, Iterator
from typing import Any

from winnow._changes.data_files import BLOCK_BYTES, FILES_MAX, file_time, modified_time
from winnow._changes.inspection import is_installed

# After this many opens of a trial, they are sampled.
OPENED_MAX = 2000
OPENED_STRIDE = 97
# With more subdirectories in use, the others belong to the dataset too.
SIBLINGS_MAX = 10
GROUP_DEPTH_MAX = 3
# Closing inotify takes 15 ms, so after the first trials it is used only at this interval.
WATCHED_TRIALS = 3
WATCH_INTERVAL_S = 1.0
# These count as code, unless a subprocess runs them.
MODULE_ENDINGS = ".py", ".pyc"

_SYSTEM = ("/etc/", "/proc/", "/sys/", "/usr/lib/", "/usr/share/",
           os.path.dirname(os.__file__) + os.sep)
_LISTINGS = {"os.listdir", "os.scandir"}
_EVENTS = {"open", "os.system", "subprocess.Popen", "glob.glob", "pathlib.Path.glob", *_LISTINGS}
_WORD = r"[\w./+-]+"
_WORDS_IN_SCRIPTS = {".sh": _WORD, ".py": f"""["']({_WORD})["']"""}
_IN_OPEN_ONCE = 0x80000020  # IN_OPEN | IN_ONESHOT
_INOTIFY_EVENT = struct.Struct("iIII")


class _OpenWatch:
    """Finds out whether any process on this machine opens certain files."""

    def __init__(self) -> None:
        self._descriptor = -1
        self.watches: dict[str, int] = {}

    def add(self, path: str) -> None:
        if self._descriptor < 0:
            self._descriptor = ctypes.pythonapi.inotify_init1(os.O_NONBLOCK | os.O_CLOEXEC)
        self.watches[path] = ctypes.pythonapi.inotify_add_watch(
            self._descriptor, os.fsencode(path), ctypes.c_uint32(_IN_OPEN_ONCE))

    def close(self) -> list[str]:
        """Returns the files that were opened, or could not be watched."""
        fired = {-1}
        if self._descriptor >= 0:
            with contextlib.suppress(BlockingIOError):
                events = os.read(self._descriptor, BLOCK_BYTES)
                fired.update(event[0] for event in _INOTIFY_EVENT.iter_unpack(events))
            os.close(self._descriptor)
        return [path for path, watch in self.watches.items() if watch in fired]


def _add_path(paths: set[str], name: Any) -> None:
    if len(paths) < 2 * OPENED_MAX:
        with contextlib.suppress(OSError, TypeError):  # It may be a descriptor.
            if not is_installed(path := os.path.abspath(os.fsdecode(name))):
                paths.add(path)


class _Uses:
    """The absolute paths that one trial uses."""

    def __init__(self, should_watch: Callable[[str], bool]) -> None:
        self._should_watch = should_watch
        self._directory, self._since = os.getcwd(), file_time()
        self._watch = _OpenWatch()
        self._opened: set[str] = set()
        self._count = 0
        self._pid = os.getpid()
        self._listed: set[str] = set()
        self._globs: set[str] = set()  # Their last parts.

    def add_event(self, event: str, args: tuple[Any, ...]) -> None:
        if event == "open":
            self._count += 1
            if len(self._opened) < OPENED_MAX or self._count % OPENED_STRIDE == 0:
                _add_path(self._opened, args[0])
        elif event in _LISTINGS:
            _add_path(self._listed, args[0] or ".")
        elif event.endswith(".glob"):
            self._add_glob(args[0] if event == "glob.glob" else args[1])
        else:
            command, directory = args[1:3] if event == "subprocess.Popen" else (args[0], None)
            with contextlib.suppress(OSError, TypeError):  # The call itself reports those.
                self.add_named(list(_command_paths(command, os.fsdecode(directory or "."))))

    def _add_glob(self, pattern: Any) -> None:
        """A group has no wildcard but `*`."""
        name = re.sub(r"\[.+?\]|\?", "*", os.path.basename(os.fsdecode(pattern)))
        if "*" in name and len(self._globs) < FILES_MAX:
            self._globs.add(name)

    def _may_be_input(self, path: str) -> bool:
        """Programs outside the directory belong to the environment."""
        modified = modified_time(path)
        return modified is not None and modified < self._since and not is_installed(path) and (
            path.startswith(self._directory + os.sep) or not os.access(path, os.X_OK))

    def add_named(self, names: Iterable[str]) -> None:
        for path in {os.path.abspath(name) for name in names} - self._watch.watches.keys():
            if os.getpid() == self._pid and self._may_be_input(path) and self._should_watch(path):
                self._watch.add(path)

    def close(self) -> list[str]:
        paths = {path for path in self._opened.copy() if not path.endswith(MODULE_ENDINGS)}
        paths.update(filter(self._may_be_input, self._watch.close()))
        names = _data_names(paths, self._directory)
        groups = _groups(names, set(_data_names(self._listed, self._directory)), self._globs)
        return groups[:FILES_MAX] + names[:FILES_MAX]


_running: list[_Uses] = []
_is_reported = False


def report(event: str, args: tuple[Any, ...]) -> None:
    """Takes Python's audit events. It ignores writes, and the listings of imports."""
    if event not in _EVENTS or (event == "open" and args[2] & os.O_ACCMODE) or (
            event in _LISTINGS and "importlib" in sys._getframe(1).f_code.co_filename):
        return
    for uses in _running.copy():
        uses.add_event(event, args)


def start_reports(install: Callable[[], None] = lambda: sys.addaudithook(report)) -> None:
    """`install` arranges the calls of `report`. That cannot be undone, so it happens once."""
    global _is_reported
    if not _is_reported:
        _is_reported = True
        install()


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


def named_files(strings: Iterable[str]) -> list[str]:
    """Also those in a named directory, as in `DATA / "train.h5"` or f"{DATA}/train.csv?format"."""
    names = {text.partition("?")[0] for text in strings if not text.endswith(MODULE_ENDINGS)}
    directories = sorted(name for name in names if name.strip("/") and os.path.isdir(name))
    names.update([os.path.join(directory, name.lstrip("/"))
                  for directory in directories[:FILES_MAX] for name in names if "." in name])
    return _data_names({os.path.abspath(name) for name in names if os.path.isfile(name)}, ".")


def _file_pattern(names: list[str], globs: set[str]) -> str:
    """The objective's own, such as `train*.csv`, keeps other files out of the group."""
    extension = os.path.splitext(names[0])[1]
    fitting = [one for one in sorted(globs) if one.endswith(extension) and all(
        fnmatch.fnmatch(os.path.basename(name), one) for name in names)]
    return min(fitting, key=len, default=f"*{extension}")


def _groups(names: list[str], listed: set[str], globs: set[str]) -> list[str]:
    members = collections.defaultdict(list)
    for name in names:
        members[os.path.dirname(name), os.path.splitext(name)[1]].append(name)
    left_out = set(names[FILES_MAX:])
    level = {(directory, f"*{extension}"): _file_pattern(own, globs)
             for (directory, extension), own in members.items()
             if (directory or ".") in listed or own[-1] in left_out}
    for _ in range(GROUP_DEPTH_MAX):
        siblings = collections.Counter((os.path.dirname(one), tail) for one, tail in level)
        for directory, tail in list(level):
            parent = os.path.dirname(directory)
            if parent.strip("./") and (parent in listed or siblings[parent, tail] > SIBLINGS_MAX):
                del level[directory, tail]
                level[parent, f"*/{tail}"] = f"*/{tail}"
    return sorted(os.path.join(directory, pattern) for (directory, _), pattern in level.items())


class ReadObserver:
    """For the trials of one objective in one process. `named` comes from `named_files`."""

    def __init__(self, named: Iterable[str] = ()) -> None:
        self._named = list(named)
        self._watched: dict[str, tuple[int, float]] = {}  # How often, and when last.

    def _should_watch(self, path: str) -> bool:
        count, last = self._watched.get(path, (0, 0))
        if is_due := count < WATCHED_TRIALS or time.monotonic() - last > WATCH_INTERVAL_S:
            self._watched[path] = count + 1, time.monotonic()
        return is_due

    @contextlib.contextmanager
    def opened_files(self) -> Iterator[list[str]]:
        """Afterwards, the list has the data files and groups that were read, as relative paths."""
        found: list[str] = []
        uses = _Uses(self._should_watch)
        uses.add_named(self._named)
        start_reports()
        _running.append(uses)
        try:
            yield found
        finally:
            _running.remove(uses)
            found += uses.close()

# SPDX-License-Identifier: Apache-2.0
"""Imports a plan's libraries, and finds out whether a trial could tell that this happened early."""
from __future__ import annotations

import builtins
import contextlib
import importlib
import mmap
import os
import random
import sys
import threading
import warnings
from collections.abc import Iterator
from typing import Any

from . import state
from .plan import Plan, project_modules
from .recorder import Libraries
from .request import Request

# They have no position that trials would share.
SHARED_DEVICES = {"/dev/null", "/dev/random", "/dev/urandom"}
# jemalloc starts its thread again after a fork.
HARMLESS_THREADS = {"jemalloc_bg_thd"}
# These work as intended with the first trial's directory, or are corrected after the fork.
DIRECTORY_HOLDERS = {"multiprocessing.process", "rich"}
WORDS_OF_RANDOM_STATE = 624  # its position after seeding


class Conflict(Exception):
    """The step's import must be left to the trials."""

    def __init__(self, step: int, reason: str) -> None:
        self.step = step
        self.reason = reason


def open_files() -> set[tuple[str, str]]:
    files = set()
    for number in os.listdir("/proc/self/fd"):
        with contextlib.suppress(OSError):
            files.add((number, os.readlink(f"/proc/self/fd/{number}")))
    return {file for file in files if file[1] not in SHARED_DEVICES}


def native_libraries() -> set[str]:
    with open("/proc/self/maps", errors="surrogateescape") as maps:
        return {line[line.index(" /") + 1:-1] for line in maps if " r-xp " in line and " /" in line}


def mentions(path: str, name: str) -> bool:
    """Calls of getenv cannot be observed, but they need the variable's name."""
    with contextlib.suppress(OSError, ValueError), open(path, "rb") as file:
        with mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ) as content:
            return content.find(os.fsencode(name) + b"\0") >= 0
    return False


def other_threads() -> set[str]:
    names = set()
    for thread in set(os.listdir("/proc/self/task")) - {str(os.getpid())}:
        with contextlib.suppress(OSError), open(f"/proc/self/task/{thread}/comm") as file:
            names.add(file.read().strip())
    return names - HARMLESS_THREADS


def threads_survive_fork() -> bool:
    """Libraries that are prepared for a fork, such as OpenBLAS, stop their threads first."""
    if threading.active_count() == 1 and other_threads():
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            if (pid := os.fork()) == 0:
                os._exit(0)
        os.waitpid(pid, 0)
    return bool(other_threads())


def has_children() -> bool:
    try:
        return os.waitpid(-1, os.WNOHANG)[0] == 0
    except ChildProcessError:
        return False


def holds_directory(name: str, directory: str) -> bool:
    values = getattr(sys.modules[name], "__dict__", {}).values()
    return name not in DIRECTORY_HOLDERS and any(
        str(value) == directory for value in list(values)
        if type(value) is str or type(value).__name__ == "PosixPath")


@contextlib.contextmanager
def ignoring(categories: list[str]) -> Iterator[None]:
    """Keeps the filters that the import adds, which warnings.catch_warnings would not."""
    filters: Any = warnings.filters
    added = [("ignore", None, getattr(builtins, name), None, 0) for name in categories
             if hasattr(builtins, name)]
    filters[:0] = added
    yield
    filters[:] = [entry for entry in filters if not any(entry is ours for ours in added)]


class Imports:
    """Each dictionary has the first step that depends on its key."""

    def __init__(self, plan: Plan, request: Request) -> None:
        self.plan = plan
        self.libraries = Libraries(request)
        self.directory = request.directory
        self.step = 0
        self.variables: dict[str, int] = {}  # read through os.environ
        self.names: dict[str, int] = {}  # top-level modules that were looked for
        self.native: dict[str, int] = {}  # shared libraries
        self.needs_directory: int | None = None

    def find_spec(self, name: str, *_: object) -> None:
        self.names.setdefault(name.partition(".")[0], self.step)

    @contextlib.contextmanager
    def observing(self) -> Iterator[None]:
        original: Any = type(os.environ)

        def read(environment: object, name: str) -> Any:
            # Copies of the whole environment are mostly made for child processes.
            if sys._getframe(1).f_code.co_name in ("get", "__contains__", "setdefault", "pop") \
                    or name not in copied:
                self.variables.setdefault(name, self.step)
            copied.discard(name)
            return original.__getitem__(environment, name)

        def iterate(environment: object) -> Iterator[str]:
            names = list(original.__iter__(environment))
            copied.update(names)
            return iter(names)

        copied: set[str] = set()
        os.environ.__class__ = type("_Environ", (original,), {"__getitem__": read,
                                                              "__iter__": iterate})
        sys.meta_path.insert(0, self)
        yield
        sys.meta_path.remove(self)
        os.environ.__class__ = original

    def first_reader(self, variable: str) -> int | None:
        steps = [step for path, step in self.native.items() if mentions(path, variable)]
        if variable in self.variables:
            steps.append(self.variables[variable])
        return min(steps, default=None)

    def load(self, index: int) -> None:
        """Raises Conflict. The process is then useless, because an import cannot be undone."""
        self.step = index
        step = self.plan.steps[index]
        for method, name, value in step["constants"]:
            if method == "set" or name not in os.environ:
                os.environ[name] = value
        if step["module"] in sys.modules:
            return
        modules, files, native = set(sys.modules), open_files(), native_libraries()
        before = state.snapshot()
        outer, self.variables = self.variables, {}
        try:
            with ignoring(step["ignored_warnings"]):
                importlib.import_module(step["module"])
        except BaseException as error:
            raise Conflict(index, f"before the script fails with {type(error).__name__}") from None
        read, self.variables = self.variables, {**self.variables, **outer}
        loaded = sys.modules.keys() - modules
        native = native_libraries() - native
        self.native.update(dict.fromkeys(native, index))
        if self.needs_directory is None and any(holds_directory(name, self.directory)
                                                for name in loaded):
            self.needs_directory = index
        changed = set(step["changed"])
        reason = (self.why_not_forkable(loaded, files) or self.why_too_early(changed, before)
                  or next((f"reads {name}, which the script sets first" for name in changed
                           if name in read or any(mentions(path, name) for path in native)), ""))
        if reason:
            raise Conflict(index, reason)

    def why_not_forkable(self, loaded: set[str], files: set[tuple[str, str]]) -> str:
        for name in loaded:
            spec = getattr(sys.modules[name], "__dict__", {}).get("__spec__")
            if spec is not None and spec.has_location and not self.libraries.has_spec(spec):
                return f"imports the project's module '{name}'"
        for _, path in open_files() - files:  # a GPU's device is one of them
            return f"keeps '{path}' open"
        if threads_survive_fork():
            return "starts a thread"
        return "starts a process" if has_children() else ""

    def why_too_early(self, by_script: set[str], before: dict[str, object]) -> str:
        by_import = state.changed_since(before)
        if self.needs_directory == self.step:
            by_import.add(state.DIRECTORY)
        for name in by_import & by_script:
            return f"uses {name}, which the script changes first"
        # Each trial gets new random numbers.
        is_seeded = state.RANDOM in by_import and random.getstate()[1][-1] == WORDS_OF_RANDOM_STATE
        for name in by_import & state.LIBRARY_GENERATORS | ({state.RANDOM} if is_seeded else set()):
            return f"changes {name}"
        return ""

    def check_trial(self, request: Request) -> None:
        """Raises Conflict if the imports would have gone another way in this trial."""
        found = [(self.variables[name], f"reads {name}, which differs between trials")
                 for name in request.variables if name in self.variables]
        found += [(self.names[name], f"looks for '{name}', which is also a module of the project")
                  for name in project_modules(request, self.plan.directories) & self.names.keys()]
        if self.needs_directory is not None and request.directory != self.directory:
            found.append((self.needs_directory, f"keeps {state.DIRECTORY}"))
        if found:
            raise Conflict(*min(found))

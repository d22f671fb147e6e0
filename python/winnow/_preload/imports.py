# SPDX-License-Identifier: Apache-2.0
"""Imports a plan's libraries, and notes what a trial must check and repeat for each."""
from __future__ import annotations

import builtins
import contextlib
import importlib
import os
import sys
import threading
import warnings
from collections.abc import Iterator
from typing import Any

from . import state
from .generators import Generators, is_seeded
from .observer import Observer, Step
from .plan import Plan
from .recorder import Libraries, is_in_packages
from .request import Request

# They have no position that trials would share.
SHARED_DEVICES = {"/dev/null", "/dev/random", "/dev/urandom"}
# jemalloc starts its thread again after a fork. The other is in optuna_runner/lock.py.
HARMLESS_THREADS = {"jemalloc_bg_thd", "winnow-lock"}
# These work as intended with the first trial's directory, or are corrected after the fork.
DIRECTORY_HOLDERS = {"multiprocessing.process", "multiprocess.process", "rich"}


class Conflict(Exception):
    """The step's import must be left to the trials."""


def open_files() -> set[tuple[str, str]]:
    files = set()
    for number in os.listdir("/proc/self/fd"):
        with contextlib.suppress(OSError):
            files.add((number, os.readlink(f"/proc/self/fd/{number}")))
    return {file for file in files if file[1] not in SHARED_DEVICES}


def native_libraries() -> set[str]:
    with open("/proc/self/maps", errors="surrogateescape") as maps:
        return {line[line.index(" /") + 1:-1] for line in maps if " r-xp " in line and " /" in line}


def other_threads() -> set[str]:
    names = set()
    for thread in set(os.listdir("/proc/self/task")) - {str(os.getpid())}:
        with contextlib.suppress(OSError), open(f"/proc/self/task/{thread}/comm") as file:
            names.add(file.read().strip())
    return names - HARMLESS_THREADS


def threads_survive_fork() -> bool:
    """Libraries that are prepared for a fork, such as OpenBLAS, stop their threads first."""
    of_python = [one for one in threading.enumerate() if one.name not in HARMLESS_THREADS]
    if len(of_python) == 1 and other_threads():
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            if (pid := os.fork()) == 0:
                os._exit(0)
        os.waitpid(pid, 0)
    return bool(other_threads())


def has_children() -> bool:
    try:
        os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOHANG | os.WNOWAIT)
    except ChildProcessError:
        return False
    return True


def is_standard(name: str) -> bool:
    file = getattr(sys.modules[name], "__dict__", {}).get("__file__")
    return name in sys.builtin_module_names or (file is not None and not is_in_packages(file))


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


def take_output() -> list[bytes]:
    """From the files that stand in for stdout and stderr."""
    sys.stdout.flush()
    sys.stderr.flush()
    output = [os.pread(fd, os.fstat(fd).st_size, 0) for fd in (1, 2)]
    for fd in 1, 2:
        os.ftruncate(fd, os.lseek(fd, 0, os.SEEK_SET))
    return output


class Imports:
    def __init__(self, plan: Plan, request: Request) -> None:
        self.plan = plan
        self.request = request
        self.libraries = Libraries(request, plan)
        self.observer = Observer(request.directory)
        self.generators = Generators()
        self.steps: list[Step] = []
        self.step_of: dict[str, Step] = {}  # for each module
        self.attributes: set[str] = set()  # modules that their parent imports on first use
        self.initial: dict[state.Key, object] = {}  # of what has been changed

    @contextlib.contextmanager
    def observing(self) -> Iterator[None]:
        """Undoes the imports' effects afterwards: a trial gets them when it reaches each one."""
        with self.observer.installed(), self.generators.observing():
            yield
        state.apply(self.initial)
        for name in self.attributes:
            parent, _, child = name.rpartition(".")
            vars(sys.modules[parent]).pop(child, None)

    def load(self, index: int) -> None:
        """Raises Conflict. The process is then useless, because an import cannot be undone."""
        planned = self.plan.steps[index]
        for method, name, value in planned["constants"]:
            if method == "set" or name not in os.environ:
                self.initial.setdefault((state.VARIABLE, name), os.environ.get(name))
                os.environ[name] = value
        if planned["module"] in sys.modules:
            return
        modules, files, native = set(sys.modules), open_files(), native_libraries()
        before = state.snapshot()
        step = self.run(planned)
        loaded = sys.modules.keys() - modules
        step.native = native_libraries() - native
        if any(holds_directory(name, self.request.directory) for name in loaded):
            step.reads[state.DIRECTORY, None] = self.request.directory
        self.note_changes(step, before)
        if reason := self.why_not_forkable(loaded, files) or step.conflict:
            raise Conflict(reason)
        self.steps.append(step)
        # Importing argparse does not mean that a trial has reached the library that loaded it.
        self.step_of.update({name: step for name in loaded
                             if name == step.module or not is_standard(name)})
        if planned["is_attribute"]:
            self.attributes.add(step.module)

    def run(self, planned: dict[str, Any]) -> Step:
        step = Step(planned["module"])
        self.observer.step = step
        try:
            with ignoring(planned["ignored_warnings"]):
                importlib.import_module(step.module)
        except BaseException as error:
            raise Conflict(f"before the script fails with {type(error).__name__}") from None
        self.observer.step = None
        step.output = take_output()
        return step

    def note_changes(self, step: Step, before: dict[state.Key, object]) -> None:
        step.reads.update({key: before[key] for key in state.STREAMS})  # any import may look
        if step.uses_logger or any(step.output):
            step.reads[state.LOGGER, None] = before[state.LOGGER, None]
        for key in step.writes:
            self.initial.setdefault(key, step.variables.get(key[1]))
        for key, value in state.snapshot().items():
            kind, old = key[0], before[key]
            if value == old or (old is None and kind.set is None
                                and not is_seeded(state.GENERATORS.get(kind))):
                continue
            step.reads[key] = old
            if kind.set is not None:
                step.writes[key] = value
                self.initial.setdefault(key, old)
            elif kind is not state.RANDOM or self.generators.is_global_seeded:
                step.conflict = f"changes {state.describe(key)}"
        for name in self.request.variables:
            if (state.VARIABLE, name) in step.reads:
                step.conflict = f"reads {name}, which differs between trials"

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

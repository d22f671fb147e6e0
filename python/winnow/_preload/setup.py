# SPDX-License-Identifier: Apache-2.0
"""An Optuna script's code before `optimize`. The launcher runs it before it forks the waiting
process, so that trials inherit its data."""
from __future__ import annotations

import contextlib
import ctypes
import fcntl
import functools
import gc
import os
import re
import sys
import tempfile
from collections.abc import Iterator
from typing import Any

from . import state
from .generators import Generators
from .imports import has_children, open_files, threads_survive_fork
from .observer import Observer, Step
from .plan import Plan
from .recorder import Recorder
from .request import Request

COMMAND = ["-m", "winnow.optuna_runner"]


class Setup:
    def __init__(self, plan: Plan, request: Request) -> None:
        self.plan = plan
        self.request = request
        self.step = Step("__main__")
        self.generators = Generators()
        self.output: list[tuple[int, bytes]] = []
        self.inherited = open_files()
        self.positions: dict[tuple[str, str], int] = {}  # of the files that are open for reading
        self.recorder = Recorder(plan, request)
        self.recorder.install()

    def write(self, file: Any, data: Any) -> Any:
        count = type(file).write(file, data)
        self.output.append((file.fileno(), bytes(data)[:count]))
        return count

    @contextlib.contextmanager
    def observing(self) -> Iterator[None]:
        """Output is not redirected, since a crash would lose it."""
        observer, environment = Observer(self.request.directory), type(os.environ)
        observer.step = self.step
        setattr(os.environ, "__class__", observer.observed_environment(environment))
        streams = [sys.stdout, sys.stderr]
        files: list[Any] = [getattr(stream.buffer, "raw", stream.buffer) for stream in streams]
        for file in files:
            file.write = functools.partial(self.write, file)
        with self.generators.observing():
            yield
            gc.unfreeze()  # or generators could not be found
        for stream in sys.stdout, sys.stderr, *streams:
            with contextlib.suppress(AttributeError, ValueError):
                stream.flush()
        for file in files:
            del file.write
        os.environ.__class__ = environment

    @contextlib.contextmanager
    def ignoring_reads(self) -> Iterator[None]:
        reads = dict(self.step.reads)
        yield
        self.step.reads = reads

    def why_not_forkable(self) -> str:
        for number, path in sorted(open_files() - self.inherited):
            descriptor = int(number)
            mode = fcntl.fcntl(descriptor, fcntl.F_GETFL) & (os.O_ACCMODE | os.O_APPEND)
            if not os.path.isfile(path) or mode not in (os.O_RDONLY, os.O_WRONLY | os.O_APPEND):
                return f"keeps '{path}' open"
            if mode == os.O_RDONLY:
                self.positions[number, path] = os.lseek(descriptor, 0, os.SEEK_CUR)
        if has_children():
            return "starts a process"
        with open("/proc/self/maps", "rb") as maps:
            if re.search(rb"^\S+ rw.s ", maps.read(), re.MULTILINE):
                return "uses shared memory"
        return "starts a thread" if threads_survive_fork() else ""

    def difference(self, request: Request) -> str:
        """Why it might have gone another way in that trial."""
        if (request.directory, request.path) != (self.request.directory, self.request.path):
            return "uses a directory that differs between trials"
        for name, _ in sorted(request.variables.items() ^ self.request.variables.items()):
            if (state.VARIABLE, name) in self.step.reads:
                return f"reads {name}, which differs between trials"
        return ""

    def give_up(self, reason: str) -> None:
        self.plan.repeats_setup = f"the code before optimize {reason}, so each trial runs it"
        self.plan.save()

    @contextlib.contextmanager
    def preserved(self) -> Iterator[None]:
        """Restores what a forked trial resets in order to run a script from its beginning."""
        path, argv = sys.path[:], sys.argv[:]
        directory, temporary = os.getcwd(), tempfile.tempdir
        sys.meta_path.remove(self.recorder)
        self.plan.is_new = False
        gc.freeze()
        if trim := getattr(ctypes.CDLL(None), "malloc_trim", None):
            trim(0)  # or trials would copy the freed pages that they reuse
        yield
        sys.path[:] = path + [new for new in sys.path if new not in path + self.request.path]
        sys.argv[:], tempfile.tempdir = argv, temporary
        os.chdir(directory)
        state.apply(self.step.writes)

    def enter(self, request: Request) -> None:
        """Gives a forked trial its own random numbers, file positions and copy of the output."""
        self.generators.reseed()
        for file in open_files() & self.positions.keys():  # Matplotlib closes its fonts at a fork
            descriptor, position = int(file[0]), self.positions[file]
            own = os.open(f"/proc/self/fd/{descriptor}", os.O_RDONLY)
            os.lseek(own, position, os.SEEK_SET)
            os.dup2(own, descriptor, os.get_inheritable(descriptor))
            os.close(own)
        for descriptor, data in self.output if request is not self.request else ():
            os.write(descriptor, data)

# SPDX-License-Identifier: Apache-2.0
"""An Optuna script's code before `optimize`. The launcher runs it before it forks the waiting
process, so that trials inherit its data."""
from __future__ import annotations

import contextlib
import ctypes
import functools
import gc
import os
import sys
import tempfile
from collections.abc import Iterator
from typing import Any

from . import state
from .forking import ForkCheck
from .generators import Generators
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
        self.fork_check = ForkCheck()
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
        self.fork_check.reopen_files()
        for descriptor, data in self.output if request is not self.request else ():
            os.write(descriptor, data)

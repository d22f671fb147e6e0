# SPDX-License-Identifier: Apache-2.0
"""When a trial reaches a preloaded import, checks that the import would have gone the same way,
and applies its effects. If it would not, the attempt ends and the trial starts again."""
from __future__ import annotations

import atexit
import builtins
import contextlib
import importlib
import mmap
import os
import signal
import sys
from collections.abc import Callable
from typing import Any, NoReturn

from . import state
from .imports import Imports
from .observer import Step
from .plan import modules_in, write_file
from .request import TRIAL_VARIABLES, Request, is_library_directory

RESTART_FILE = "winnow-restart"  # agent/trial_preload.c
# Set by the agent and `winnow optuna`. They count only if an import asks for one by name.
OWN_VARIABLES = (*TRIAL_VARIABLES, "MLFLOW_")
BOOTSTRAP: Any = getattr(importlib, "_bootstrap")


def mentions(path: str, name: str) -> bool:
    """Calls of getenv cannot be observed, but they need the variable's name."""
    with contextlib.suppress(OSError, ValueError), open(path, "rb") as file:
        with mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ) as content:
            return content.find(os.fsencode(name) + b"\0") >= 0
    return False


def names_of_statement(name: str, globals: Any = None, locals: Any = None, fromlist: Any = (),
                       level: int = 0) -> list[str]:
    """Takes the arguments of __import__."""
    names = names_of_call(name, globals.get("__package__") if level > 0 else None, level)
    return names + [f"{names[-1]}.{child}" for child in fromlist or ()]


def names_of_call(name: str, package: str | None = None, level: int = 0) -> list[str]:
    """The module's parents, and then the module."""
    if level > 0 and package:
        name = BOOTSTRAP._resolve_name(name, package, level)
    parts = name.split(".")
    return [".".join(parts[:end + 1]) for end in range(len(parts))]


class Checker:
    def __init__(self, imports: Imports, request: Request) -> None:
        self.imports = imports
        self.request = request
        self.pid = os.getpid()
        self.pending = dict.fromkeys(imports.steps)  # in order
        self.random = state.RANDOM.get(None)  # what an import drew is as good, until it is seeded
        self.path: list[str] = []
        self.project_modules: set[str] = set()  # on that path
        self.hooks: list[tuple[object, str, object, object]] = []

    def install(self) -> None:
        self.hook(builtins, "__import__", names_of_statement)
        self.hook(BOOTSTRAP, "_gcd_import", names_of_call)  # behind importlib.import_module
        atexit.register(self.uninstall)  # the exit handlers of unused libraries run too

    def hook(self, owner: object, attribute: str, names_of: Callable[..., list[str]]) -> None:
        original = getattr(owner, attribute)

        def call(*arguments: Any, **options: Any) -> object:
            try:
                for name in names_of(*arguments, **options):
                    if (step := self.imports.step_of.get(name)) in self.pending:
                        self.reach(step, name)
                return original(*arguments, **options)
            except BaseException as error:
                error.__traceback__ = error.__traceback__ and error.__traceback__.tb_next
                raise

        # Warnings and logging skip the frames of this file.
        call.__code__ = call.__code__.replace(co_filename="<frozen importlib._bootstrap>")
        setattr(owner, attribute, call)
        self.hooks.append((owner, attribute, call, original))

    def uninstall(self) -> None:
        for owner, attribute, call, original in self.hooks:
            if getattr(owner, attribute) is call:
                setattr(owner, attribute, original)

    def reach(self, step: Step, name: str) -> None:
        """The import may use any earlier one that this trial has left out."""
        for other in list(self.pending):
            if difference := self.difference(other):
                self.restart(other, f"uses {difference}, which trials change")
            if other.module != name and (other.writes or any(other.output)):
                self.restart(other, "has effects, and trials differ in when they import it")
            if other is step:
                break
        if name == step.module:
            self.pending.pop(step, None)
            self.apply(step)
        if not self.pending:
            self.uninstall()

    def apply(self, step: Step) -> None:
        try:
            state.apply(step.writes)
        except ValueError:
            self.restart(step, "sets a signal handler, but not in the main thread")
        if step.module in self.imports.attributes:
            parent, _, child = step.module.rpartition(".")
            setattr(sys.modules[parent], child, sys.modules[step.module])
        for stream, output in zip((sys.__stdout__, sys.__stderr__), step.output):
            if output and stream is not None:
                stream.flush()
                stream.buffer.write(output)
                stream.flush()

    def difference(self, step: Step) -> str:
        for key, value in step.reads.items():
            if state.get(key) != (self.random if key[0] is state.RANDOM else value):
                return state.describe(key)
        if step.lists_variables or step.native:
            changed = {name for name, _ in os.environ.items() ^ step.variables.items()}
            for name in sorted(name for name in changed if not name.startswith(OWN_VARIABLES)):
                if step.lists_variables or any(mentions(path, name) for path in step.native):
                    return name
        if sys.path != self.path:
            self.path = sys.path[:]
            self.project_modules = modules_in(
                [path for path in map(str, self.path) if not is_library_directory(path)])
        return next((f"the module '{name}'" for name in step.names & self.project_modules), "")

    def restart(self, step: Step, reason: str) -> NoReturn:
        """No handler of the script may run, as it would save or report a partial result."""
        try:
            self.imports.plan.save_cut(step.module, reason, self.request.variables["WINNOW_RUN_ID"])
            write_file(os.path.join(self.request.variables["WINNOW_TMP"], RESTART_FILE),
                       f"importing '{step.module}' {reason}")
        finally:
            os.kill(self.pid, signal.SIGKILL)
            os._exit(1)  # in one of its workers

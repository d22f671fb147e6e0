# SPDX-License-Identifier: Apache-2.0
"""Adds to a plan what a running script imports, and what it had changed by then."""
from __future__ import annotations

import linecache
import os
import sys
import warnings
from collections.abc import Callable
from importlib.machinery import ModuleSpec
from types import FrameType
from typing import Any

from . import state
from .plan import Plan, checksum
from .request import Request, is_library_directory

# A trial may be killed at any time, so the plan is saved as it grows.
SAVE_EVERY_MODULES = 100


class Libraries:
    """Tells installed libraries from the project's modules, which each trial imports itself."""

    def __init__(self, request: Request) -> None:
        self.directories = list(filter(is_library_directory, request.path))
        self._prefixes = tuple(f"{path}/" for path in self.directories)
        # winnow's module reads the trial's variables, and `-m` names the user's own program.
        self._own = {"__main__", "winnow", "hydra_plugins"}
        if request.words[0] == "-m":
            self._own.add(request.words[1].partition(".")[0])

    def has(self, name: str, file: str | None) -> bool:
        return (name.partition(".")[0] not in self._own
                and (file is None or file.startswith(self._prefixes)))

    def has_spec(self, spec: ModuleSpec) -> bool:
        file = spec.origin if spec.has_location else None
        return self.has(spec.name, file or next(iter(spec.submodule_search_locations or []), None))

    def has_frame(self, frame: FrameType) -> bool:
        return self.has(str(frame.f_globals.get("__name__")), frame.f_globals.get("__file__"))

    def is_importing(self, frame: FrameType | None) -> bool:
        """Whether the innermost module that is being executed is a library's."""
        while frame is not None:
            if frame.f_code.co_name == "<module>" and "__file__" in frame.f_globals:
                return self.has_frame(frame)
            frame = frame.f_back
        return False


def constant_assignment(frame: FrameType, name: str, value: str) -> str | None:
    """How the line always sets this value, as in `os.environ["KERAS_BACKEND"] = "jax"`."""
    line = linecache.getline(frame.f_code.co_filename, frame.f_lineno).partition("#")[0]
    plain = line.replace("'", '"').replace(" ", "").rstrip() if line.startswith("os.") else ""
    return {f'os.environ["{name}"]="{value}"': "set",
            f'os.environ.setdefault("{name}","{value}")': "default"}.get(plain)


def script_line() -> int:
    """How far the top level of the script has come."""
    frame = sys._getframe()
    while frame.f_back and (frame.f_code.co_name != "<module>"
                            or frame.f_globals.get("__name__") != "__main__"):
        frame = frame.f_back
    return frame.f_lineno


def is_being_imported(name: str, frame: FrameType | None) -> bool:
    """False if importlib.util.find_spec only looks for it."""
    while frame is not None and frame.f_code.co_name != "_find_and_load_unlocked":
        frame = frame.f_back
    return frame is not None and frame.f_locals.get("name") == name


class Recorder:
    """A finder that changes nothing. It is not on the stack while a module is executed."""

    def __init__(self, plan: Plan, request: Request,
                 on_new_variable: Callable[[str, int], None] | None = None) -> None:
        self.plan = plan
        self.request = request
        self.on_new_variable = on_new_variable
        self.libraries = Libraries(request)
        self.pid = os.getpid()
        self.state = state.snapshot()
        self.known = {step["module"] for step in plan.steps}
        self.constants: list[tuple[str, str, str]] = []  # set since the previous step
        self.variables: set[str] = set()  # set to anything else

    def install(self) -> None:
        if self.plan.is_new:
            self.plan.checksums = {path: checksum(path) for path in self.libraries.directories}
            self.save()
        sys.meta_path.insert(0, self)
        for name in "putenv", "unsetenv":  # os.environ calls them
            setattr(os, name, self.watched(getattr(os, name)))

    def save(self) -> None:
        if os.getpid() == self.pid:
            self.plan.size = max(self.plan.size, len(sys.modules))
            self.plan.save()

    def watched(self, function: Callable[..., None]) -> Callable[..., None]:
        def call(name: Any, *value: Any) -> None:
            function(name, *value)
            self.add_variable(os.fsdecode(name), os.fsdecode(value[0]) if value else None)
        return call

    def add_variable(self, name: str, value: str | None) -> None:
        frame = sys._getframe(2)
        while frame.f_back and frame.f_globals.get("__name__") in ("os", "collections.abc"):
            frame = frame.f_back
        if self.libraries.is_importing(frame):
            return
        if value is not None and (method := constant_assignment(frame, name, value)):
            self.constants.append((method, name, value))
        else:
            self.variables.add(name)
        if name not in self.plan.variables and not self.libraries.has_frame(frame):
            self.plan.variables.append(name)
            if self.on_new_variable and value != os.environ.get(name):
                self.on_new_variable(name, script_line())
            self.save()

    def find_spec(self, name: str, path: Any = None, target: Any = None) -> ModuleSpec | None:
        caller = sys._getframe(1)
        if self.libraries.is_importing(caller):
            if len(sys.modules) >= self.plan.size + SAVE_EVERY_MODULES:
                self.save()
            return None
        if not is_being_imported(name, caller):
            return None
        for finder in sys.meta_path[sys.meta_path.index(self) + 1:]:
            if not hasattr(finder, "find_spec"):
                break
            if (spec := finder.find_spec(name, path, target)) is not None:
                if self.libraries.has_spec(spec):
                    self.add_step(name)
                elif spec.has_location and spec.origin is not None:
                    self.add_project_file(spec.origin)
                return spec
        return None

    def relative(self, path: str) -> str:
        return os.path.relpath(path, self.request.directory)

    def add_project_file(self, path: str) -> None:
        if self.relative(path) not in self.plan.checksums:
            self.plan.checksums[self.relative(path)] = checksum(path)
            self.save()

    def add_step(self, name: str) -> None:
        if name in self.known or self.plan.reason:
            return
        self.known.add(name)
        added = {self.relative(os.path.join(path, "x"))[:-1] for path in map(str, sys.path)
                 if not is_library_directory(path)}
        self.plan.directories = sorted(added.union(self.plan.directories))
        self.plan.steps.append({
            "module": name,
            "line": script_line(),
            "constants": self.constants,
            "changed": sorted(self.variables | state.changed_since(self.state)),
            "ignored_warnings": [category.__name__
                                 for action, text, category, module, _ in warnings.filters
                                 if action == "ignore" and not text and not module],
        })
        self.constants = []
        self.save()

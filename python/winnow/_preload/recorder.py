# SPDX-License-Identifier: Apache-2.0
"""Adds to a plan what a running script imports, and the constant variables that it sets first."""
from __future__ import annotations

import functools
import linecache
import os
import sys
import time
import warnings
from collections.abc import Callable
from importlib.machinery import ModuleSpec
from types import FrameType
from typing import Any

from .plan import Plan, checksum
from .request import LIBRARY_DIRECTORIES, Request, is_library_directory

# A trial may be killed at any time, so the plan is saved as it grows.
SAVE_EVERY_MODULES = 100
# After this long without an import, preloading would gain little, and a restart lose much.
LATE_SECONDS = 30
HARMLESS_WRITERS = "tempfile", "sitecustomize"  # the agent's hooks have that name
OWN_CODE = os.path.dirname(os.path.dirname(__file__))


def add_audit_hook(function: Callable[[str, Any], None]) -> Callable[[], None]:
    """Returns a function that ends it. A hook cannot be removed, but it can be made trivial."""
    hook: Any = functools.partial(function)
    sys.addaudithook(hook)
    return functools.partial(hook.__setstate__, (slice, (), None, None))


def is_in_packages(file: object) -> bool:
    return not LIBRARY_DIRECTORIES.isdisjoint(str(file).split("/"))


class Libraries:
    """Tells installed libraries from the project's modules, which each trial imports itself."""

    def __init__(self, request: Request, plan: Plan) -> None:
        self._prefixes = tuple(f"{path}/" for path in filter(is_library_directory, request.path))
        # winnow's module reads the trial's variables, and `-m` names the user's own program.
        self._own = {"__main__", "winnow", "hydra_plugins", *plan.local_packages}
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


def is_attribute_access(name: str, frame: FrameType | None) -> bool:
    """Whether the module's parent imports it on first use, as NumPy does."""
    while frame is not None and "importlib" in frame.f_code.co_filename:
        frame = frame.f_back
    return frame is not None and frame.f_code.co_name == "__getattr__" and any(
        name == f"{frame.f_globals.get('__name__')}.{value}"
        for value in frame.f_locals.values() if isinstance(value, str))


def is_being_imported(name: str, frame: FrameType | None) -> bool:
    """False if importlib.util.find_spec only looks for it."""
    while frame is not None and frame.f_code.co_name != "_find_and_load_unlocked":
        frame = frame.f_back
    return frame is not None and frame.f_locals.get("name") == name


class Recorder:
    """A finder that changes nothing. It is not on the stack while a module is executed."""

    def __init__(self, plan: Plan, request: Request) -> None:
        if plan.is_new:
            plan.begin(list(filter(is_library_directory, request.path)))
        self.plan = plan
        self.request = request
        self.libraries = Libraries(request, plan)
        self.pid = os.getpid()
        self.known = {step["module"] for step in plan.steps}
        self.constants: list[tuple[str, str, str]] = []  # set since the previous step
        self.last_import = time.monotonic()
        self.has_written = False

    def install(self) -> None:
        if self.plan.is_new:
            self.save()
        sys.meta_path.insert(0, self)
        setattr(os, "putenv", self.watched(os.putenv))  # os.environ calls it

    def watch_writes(self) -> Recorder:
        """A restarted trial would find what it had written, and might fail or resume. So no later
        import may be preloaded, unless the file ends with the attempt."""
        names = "WINNOW_TMP", "WINNOW_COPY"
        private = (os.devnull, *(f"{os.environ[name]}/" for name in names if name in os.environ))

        def audit(event: str, arguments: Any) -> None:
            if event == "os.mkdir" or (event == "open" and arguments[2] & os.O_ACCMODE):
                path = arguments[0]
                if not isinstance(path, int) and self.is_by_project(sys._getframe().f_back):
                    self.has_written |= not os.path.realpath(os.fsdecode(path)).startswith(private)
            if self.has_written or time.monotonic() > self.last_import + LATE_SECONDS:
                stop()

        stop = add_audit_hook(audit)
        return self

    def is_by_project(self, frame: FrameType | None) -> bool:
        """Directly, or through the standard library."""
        while frame is not None:
            name, file = str(frame.f_globals.get("__name__")), frame.f_code.co_filename
            if name != "winnow.optuna_runner.script_files":  # it wraps `open`
                if file.startswith(OWN_CODE) or "importlib" in name or name in HARMLESS_WRITERS:
                    return False
                if not self.libraries.has_frame(frame) or is_in_packages(file):
                    return not self.libraries.has_frame(frame)
            frame = frame.f_back
        return False

    def save(self) -> None:
        if os.getpid() == self.pid:
            self.plan.size = max(self.plan.size, len(sys.modules))
            self.plan.save()

    def watched(self, function: Callable[..., None]) -> Callable[..., None]:
        def call(name: Any, value: Any) -> None:
            function(name, value)
            self.add_variable(os.fsdecode(name), os.fsdecode(value))
        return call

    def add_variable(self, name: str, value: str) -> None:
        frame = sys._getframe(2)
        while frame.f_back and frame.f_globals.get("__name__") in ("os", "collections.abc"):
            frame = frame.f_back
        if self.libraries.is_importing(frame):
            return
        if method := constant_assignment(frame, name, value):
            self.constants.append((method, name, value))

    def find_spec(self, name: str, path: Any = None, target: Any = None) -> ModuleSpec | None:
        caller = sys._getframe(1)
        if time.monotonic() > self.last_import + LATE_SECONDS:
            return None
        self.last_import = time.monotonic()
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
                    self.add_step(name, spec, caller)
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

    def add_step(self, name: str, spec: ModuleSpec, caller: FrameType) -> None:
        if name in self.known or self.plan.reason:
            return
        if self.has_written:
            if is_in_packages(spec.origin):
                self.plan.reason = f"the script creates files before it imports '{name}'"
                self.save()
            return
        self.known.add(name)
        self.plan.steps.append({
            "module": name,
            "is_attribute": is_attribute_access(name, caller),
            "constants": self.constants,
            "ignored_warnings": [category.__name__
                                 for action, text, category, module, _ in warnings.filters
                                 if action == "ignore" and not text and not module],
        })
        self.constants = []
        self.save()

# SPDX-License-Identifier: Apache-2.0
"""Notes what an import reads and changes."""
from __future__ import annotations

import contextlib
import functools
import logging
import os
import sys
from collections.abc import Callable, Iterator
from typing import Any

from . import state
from .recorder import add_audit_hook
from .request import is_library_directory

LIST_READERS = """__contains__ __getitem__ __len__ __iter__ __reversed__ __add__ __eq__ __repr__
    copy count index pop remove""".split()


class Step:
    """One preloaded import, with those that are nested in it."""

    def __init__(self, module: str) -> None:
        self.module = module
        self.reads: dict[state.Key, object] = {}
        self.writes: dict[state.Key, object] = {}
        self.variables = dict(os.environ)  # at its start
        self.lists_variables = False
        self.uses_logger = False
        self.native: set[str] = set()  # shared libraries
        self.names: set[str] = set()  # top-level modules that were looked for
        self.output = [b"", b""]
        self.conflict = ""  # why no trial can use it


class Observer:
    def __init__(self, directory: str) -> None:
        self.directory = directory
        self.step: Step | None = None
        self.argv = self.observed_arguments()

    def read(self, kind: state.Kind, name: object) -> None:
        step, key = self.step, (kind, name)
        if step and isinstance(name, str) and key not in step.reads and key not in step.writes:
            step.reads[key] = None  # getting the value leads here again
            step.reads[key] = state.get(key)

    def refuse(self, reason: str) -> None:
        if self.step is not None:
            self.step.conflict = reason

    def find_spec(self, name: str, *_: object) -> None:
        if self.step is not None:
            self.step.names.add(name.partition(".")[0])

    def project_path(self, path: object) -> str | None:
        if self.step is None or not isinstance(path, (str, bytes, os.PathLike)):
            return None
        name = os.fsdecode(path)
        if is_library_directory(name) or name.startswith(f"{sys.prefix}/") or "\0" in name:
            return None
        name = name.removeprefix(f"{self.directory}/")
        return None if os.path.isabs(name) else name

    def audit(self, event: str, arguments: tuple[Any, ...]) -> None:
        if event == "open" and (path := self.project_path(arguments[0])):
            if sys._getframe(1).f_globals.get("__name__") == "sitecustomize":
                return  # the agent's hook
            if arguments[2] & os.O_ACCMODE != os.O_RDONLY and not os.path.isabs(arguments[0]):
                self.refuse(f"writes '{path}'")
            self.read(state.FILE, path)
        elif event in ("os.listdir", "os.scandir") and arguments[0] not in sys.path:
            self.read(state.FILE, self.project_path(arguments[0] or "."))

    def stat(self, original: Callable[..., object], path: object, **options: object) -> object:
        if name := self.project_path(path):
            self.read(state.PATH, name)
        return original(path, **options)

    def observed_arguments(self) -> list[str]:
        def reader(method: str) -> Callable[..., object]:
            def call(words: list[str], *arguments: object) -> object:
                if method == "__contains__":
                    self.read(state.ARGUMENT, arguments[0])
                elif method == "__len__":
                    self.read(state.ARGUMENT_COUNT, "")
                elif method != "__getitem__" or arguments != (0,):
                    self.refuse("reads the command line")
                return getattr(list, method)(words, *arguments)
            return call

        methods = {name: reader(name) for name in LIST_READERS}
        methods["__bool__"] = lambda _: True
        words: list[str] = type("list", (list,), methods)(sys.argv)
        return words

    def observed_environment(self, original: Any) -> type:
        listed: set[str] = set()

        def read(environment: object, name: str) -> Any:
            if sys._getframe(1).f_code.co_name in ("get", "__contains__", "setdefault", "pop") \
                    or name not in listed:
                self.read(state.VARIABLE, name)
            listed.discard(name)
            return original.__getitem__(environment, name)

        def write(environment: object, name: str, *value: str) -> None:
            (original.__setitem__ if value else original.__delitem__)(environment, name, *value)
            if self.step is not None:
                self.step.writes[state.VARIABLE, name] = value[0] if value else None

        def iterate(environment: object) -> Iterator[str]:
            names = list(original.__iter__(environment))
            listed.update(names)
            if self.step is not None:
                self.step.lists_variables = True
            return iter(names)

        return type("_Environ", (original,), {"__getitem__": read, "__iter__": iterate,
                                              "__setitem__": write, "__delitem__": write})

    @contextlib.contextmanager
    def observing_loggers(self) -> Iterator[None]:
        is_enabled, set_level = logging.Logger.isEnabledFor, logging.Logger.setLevel

        def check(logger: logging.Logger, level: int) -> bool:
            deciding = logger
            while not deciding.level and deciding.parent:
                deciding = deciding.parent
            if self.step is not None and deciding is logging.root:
                self.read(state.LOG_LEVEL, str(level))
                self.step.uses_logger |= is_enabled(logger, level)
            return is_enabled(logger, level)

        def change(logger: logging.Logger, level: Any) -> None:
            if self.step is not None and logger is logging.root:
                self.step.uses_logger = True
            set_level(logger, level)

        setattr(logging.Logger, "isEnabledFor", check)
        setattr(logging.Logger, "setLevel", change)
        yield
        setattr(logging.Logger, "isEnabledFor", is_enabled)
        setattr(logging.Logger, "setLevel", set_level)

    @contextlib.contextmanager
    def installed(self) -> Iterator[None]:
        environment, argv, stat = type(os.environ), sys.argv, os.stat
        stop_auditing = add_audit_hook(self.audit)
        setattr(os.environ, "__class__", self.observed_environment(environment))
        vars(os)["stat"] = functools.wraps(stat)(functools.partial(self.stat, stat))
        sys.argv = self.argv
        sys.meta_path.insert(0, self)
        with self.observing_loggers():
            yield
        sys.meta_path.remove(self)
        os.environ.__class__, sys.argv, os.stat = environment, argv, stat
        stop_auditing()

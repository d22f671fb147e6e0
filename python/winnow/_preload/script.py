# SPDX-License-Identifier: Apache-2.0
"""Runs `SCRIPT ARGS...` or `-m MODULE ARGS...` as the interpreter itself does."""
from __future__ import annotations

import builtins
import contextlib
import os
import runpy
import sys
import types
from importlib.machinery import BuiltinImporter, SourceFileLoader
from typing import Any

from .request import Request

# The places of arg_start and arg_end in /proc/PID/stat, counted from the state.
ARGUMENT_FIELDS = slice(45, 47)
_launcher_main = sys.modules["__main__"]  # it is still running
exit_status: int | None = None  # once the script has ended, unless a signal ends the process


def create_main(request: Request) -> None:
    """Before any library is imported, since some keep a reference to it."""
    main = sys.modules["__main__"] = types.ModuleType("__main__")
    vars(main).update(__builtins__=builtins, __loader__=BuiltinImporter)
    if "__annotations__" in vars(_launcher_main):
        main.__annotations__ = {}
    describe_main(request)


def show_command(words: list[str]) -> None:
    """`ps` would show the arguments of the trial that started the waiting process."""
    with contextlib.suppress(OSError, ValueError):
        with open("/proc/self/stat", "rb") as stat:
            start, end = map(int, stat.read().rpartition(b")")[2].split()[ARGUMENT_FIELDS])
        with open("/proc/self/mem", "r+b", buffering=0) as memory:
            memory.seek(start)
            text = b"\0".join(map(os.fsencode, words))[:end - start - 1]
            memory.write(text.ljust(end - start, b"\0"))


def describe_main(request: Request) -> None:
    words = request.words
    if hasattr(sys, "orig_argv"):
        sys.orig_argv[:] = request.interpreter + words
    show_command(request.interpreter + words)
    if words[0] == "-m":
        sys.argv[:] = ["-m", *words[2:]]
        return
    sys.argv[:] = words
    path = os.path.join(request.directory, words[0])
    vars(sys.modules["__main__"]).update(__file__=path, __cached__=None,
                                         __loader__=SourceFileLoader("__main__", path))


def hide_launcher(traceback: types.TracebackType | None) -> None:
    """The exception is left to the interpreter, which also chooses the exit status."""
    hook = sys.excepthook

    def report(kind: Any, error: BaseException, _: object) -> None:
        hook(kind, error.with_traceback(traceback), traceback)

    sys.excepthook = report


def status_of(error: BaseException) -> int | None:
    if not isinstance(error, SystemExit):
        return None if isinstance(error, KeyboardInterrupt) else 1
    return error.code & 255 if isinstance(error.code, int) else int(error.code is not None)


def run(request: Request) -> None:
    global exit_status
    main = vars(sys.modules["__main__"])
    is_module = request.words[0] == "-m"
    if not (sys.flags.isolated or getattr(sys.flags, "safe_path", False)):
        sys.path.insert(0, request.directory if is_module
                        else os.path.dirname(os.path.realpath(main["__file__"])))
    try:
        if is_module:
            getattr(runpy, "_run_module_as_main")(request.words[1])
        else:
            with open(main["__file__"], "rb") as file:
                source = file.read()
            exec(compile(source, main["__file__"], "exec", dont_inherit=True), main)
        exit_status = 0
    except BaseException as error:
        exit_status = status_of(error)
        if not isinstance(error, SystemExit):
            hide_launcher(error.__traceback__ and error.__traceback__.tb_next)
        raise

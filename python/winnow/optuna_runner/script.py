# SPDX-License-Identifier: Apache-2.0
"""Runs a script as `python SCRIPT` would, and patches modules when it imports them."""
from __future__ import annotations

import builtins
import gc
import importlib.machinery
import importlib.util
import inspect
import os
import sys
import types
from collections.abc import Callable, Iterable, Sequence
from typing import Any

from winnow._changes.inspection import is_users

QUOTED_MAX = 5
PACKAGE_DIR = os.path.dirname(os.path.abspath(__file__))
# The functions of optuna.study that use a storage. Trials get the driver's results.
STORAGE_FUNCTIONS = ("create_study", "load_study", "delete_study", "copy_study",
                     "get_all_study_names", "get_all_study_summaries")


class Refused(SystemExit):
    """Ends the script with a message. Like any exit, it passes `except Exception`."""

    def __init__(self, message: str) -> None:
        super().__init__(2)
        self.message = message


class CannotResume(Refused):
    def __init__(self, reason: str) -> None:
        super().__init__(f"cannot resume: {reason}. Pass --new to start over, or --study-only to "
                         "keep just the study's trials, as Optuna with a storage would")


class TrialTraceback(Exception):
    """Carries the traceback of an exception in a trial."""


def _line_start() -> str:
    """A progress bar of tqdm leaves its line unfinished, and draws it again when it advances."""
    bars = getattr(sys.modules.get("tqdm.std"), "tqdm", None)
    if not getattr(bars, "_instances", None):
        return ""
    return "\r\x1b[K" if os.isatty(2) else "\n"


def notify(message: str) -> None:
    print(f"{_line_start()}winnow: {message}\n", end="", file=sys.stderr, flush=True)


class _ImportHook:
    """A finder that calls a function after the first import of one module."""

    def __init__(self, name: str, action: Callable[[Any], None]) -> None:
        self._name = name
        self._action = action
        self._searching = False

    def find_spec(self, name: str, path: Sequence[str] | None = None,
                  target: Any = None) -> importlib.machinery.ModuleSpec | None:
        if name != self._name or self._searching:
            return None
        self._searching = True
        try:
            spec = importlib.util.find_spec(name)
        finally:
            self._searching = False
        if spec is None or spec.loader is None:
            return spec
        loader: Any = spec.loader
        execute = loader.exec_module

        def execute_and_patch(module: types.ModuleType) -> None:
            # Importing creates many objects and little garbage, and every trial waits for it.
            collects = gc.isenabled()
            gc.disable()
            try:
                execute(module)
            finally:
                gc.freeze()
                if collects:
                    gc.enable()
            if module.__name__ == name and self in sys.meta_path:
                sys.meta_path.remove(self)
                self._action(module)

        loader.exec_module = execute_and_patch
        return spec


def after_import(name: str, action: Callable[[Any], None]) -> None:
    """Importing the module here would defeat scripts that set variables such as
    OMP_NUM_THREADS before their imports."""
    if name in sys.modules:
        action(sys.modules[name])
    else:
        sys.meta_path.insert(0, _ImportHook(name, action))


def cancel_after_import(action: Callable[[Any], None]) -> None:
    sys.meta_path[:] = [finder for finder in sys.meta_path
                        if not isinstance(finder, _ImportHook) or finder._action is not action]


def find_module(name: str) -> tuple[str, str]:
    """The file that `python -m NAME` runs, and its package. Nothing is imported yet, since that
    would precede the changes to Optuna."""
    parts, search = name.split("."), None
    for count, part in enumerate([*parts, "__main__"]):
        spec = importlib.machinery.PathFinder.find_spec(part, search)
        if spec is None:
            break
        search = list(spec.submodule_search_locations or ())
        if not search and spec.origin and count + 1 >= len(parts):
            return os.path.relpath(spec.origin), ".".join(parts[:count])
    raise Refused(f"'{sys.executable}' has no module '{name}' that it can run")


def run_script(source: bytes, argv: list[str], package: str | None) -> None:
    """`package` is None unless the script was named with -m."""
    path = os.path.abspath(argv[0])
    module = types.ModuleType("__main__")
    vars(module).update(__file__=path, __builtins__=builtins, __cached__=None, __package__=package,
                        __loader__=importlib.machinery.SourceFileLoader("__main__", path))
    sys.modules["__main__"] = module
    sys.argv = list(argv)
    if not getattr(sys.flags, "safe_path", False):
        sys.path[0] = os.path.dirname(os.path.realpath(path)) if package is None else os.getcwd()
    if package:
        importlib.import_module(package)
    exec(compile(source, path, "exec", dont_inherit=True), vars(module))


def user_traceback(error: BaseException) -> types.TracebackType | None:
    """The error's traceback without the frames that started the user's code."""
    entry = error.__traceback__
    while entry is not None and entry.tb_frame.f_code.co_filename.startswith(PACKAGE_DIR):
        entry = entry.tb_next
    return entry


def is_user_file(path: str | None) -> bool:
    """Whether it is the script or a module alongside it, rather than a library."""
    main = sys.modules["__main__"]
    script = getattr(main, "__file__", "")
    if not path or not is_users(os.path.normpath(path)):
        return bool(path) and path == script
    directory = os.path.dirname(os.path.realpath(script))
    for _ in filter(None, (getattr(main, "__package__", None) or "").split(".")):
        directory = os.path.dirname(directory)
    return path == script or path.startswith(os.path.join(directory, ""))


def replace_function(optuna: Any, name: str, wrap: Callable[[Any], Any]) -> None:
    """Replaces a function of optuna.study under all the names that it is exported as."""
    original = getattr(optuna.study, name, None)
    if original is None:  # Older versions lack some.
        return
    replacement = wrap(original)
    for module in (optuna, optuna.study, optuna.study.study):
        if getattr(module, name, None) is original:
            setattr(module, name, replacement)


def optimize_arguments(optimize: Any, study: Any, args: tuple[Any, ...],
                       kwargs: dict[str, Any]) -> dict[str, Any]:
    """The arguments of Study.optimize by name, with `catch` as a tuple."""
    bound = inspect.signature(optimize).bind(study, *args, **kwargs)
    bound.apply_defaults()
    catch = bound.arguments["catch"]
    return {**bound.arguments, "catch": tuple(catch) if isinstance(catch, Iterable) else (catch,)}


def quoted(names: list[str]) -> str:
    rest = f" and {len(names) - QUOTED_MAX} more" if len(names) > QUOTED_MAX else ""
    return ", ".join(f"'{name}'" for name in names[:QUOTED_MAX]) + rest

# SPDX-License-Identifier: Apache-2.0
"""Reports the driver's reads without an audit hook, which Python also calls for every `id()`:
100,000 times while scikit-learn fits a small forest."""
from __future__ import annotations

import functools
import glob
import os
import pathlib
import subprocess
import sys
from collections.abc import Callable
from typing import Any

from winnow._changes.reads import report, start_reports
from winnow._changes.wrapping import wrap_function
from winnow.optuna_runner.script_files import OpenFiles


def _on_open(file: Any, _is_new: bool) -> None:
    if not file.writable():
        report("open", (file.name, None, os.O_RDONLY))


def _open_descriptor(original: Any, path: Any, flags: int, *args: Any, **kwargs: Any) -> Any:
    report("open", (path, None, flags))
    return original(path, flags, *args, **kwargs)


def _list_directory(original: Any, path: Any = None) -> Any:
    report("os.listdir", (path,))
    return original(path)


def _system(original: Any, command: Any) -> Any:
    report("os.system", (command,))
    return original(command)


def _call_before(owner: Any, name: str, note: Callable[..., None]) -> None:
    """For functions and methods that are written in Python."""
    @functools.wraps(original := getattr(owner, name))
    def noting(*args: Any, **kwargs: Any) -> Any:
        note(*args, **kwargs)
        return original(*args, **kwargs)

    setattr(owner, name, noting)


def _install(files: OpenFiles) -> None:
    files.observers["reads"] = _on_open
    for name, function in (("open", _open_descriptor), ("system", _system),
                           ("listdir", _list_directory), ("scandir", _list_directory)):
        wrap_function(os, name, function)
    _call_before(subprocess.Popen, "__init__", lambda self, args, *_, cwd=None, **__: report(
        "subprocess.Popen", (None, args, cwd)))
    _call_before(glob, "iglob", lambda pathname, **_: report("glob.glob", (pathname,)))
    _call_before(pathlib.Path, "glob", lambda self, pattern, **_: report("glob.glob", (pattern,)))
    # These have kept the original for pathlib, until Python 3.10 and in 3.13.
    for owner in getattr(pathlib, "_NormalAccessor", None), getattr(glob, "_StringGlobber", None):
        if owner is not None:
            wrap_function(owner, "scandir", _list_directory)
    if "bz2" in sys.modules:  # It has kept the original too.
        setattr(sys.modules["bz2"], "_builtin_open", open)


def observe_reads(files: OpenFiles) -> None:
    start_reports(functools.partial(_install, files))

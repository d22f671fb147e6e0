# SPDX-License-Identifier: Apache-2.0
"""Turns a fork of the waiting process into what a new interpreter would have been."""
from __future__ import annotations

import atexit
import contextlib
import ctypes
import gc
import io
import os
import sys
from typing import NamedTuple

from . import script
from .checker import Checker
from .imports import Imports
from .recorder import Recorder
from .request import Request

FILE_TYPES = (io.TextIOWrapper, io.BufferedWriter, io.BufferedRandom)
# The preloaded modules of a trial that is exiting. The cycle is frozen, so it is never freed.
_immortal: list[object] = []
_immortal.append(_immortal)
_preloaded_names: list[str] = []


class Preloaded(NamedTuple):
    imports: Imports
    paths: list[str]  # that they added to sys.path


class _QuickExit:
    """Is deleted with the attributes of `sys`, after all other modules. The rest of the
    interpreter's finalisation would only free memory, and copy each shared page to do so."""

    def __init__(self, status: int) -> None:
        self.status = status
        self.streams = sys.stdout, sys.stderr, sys.__stdout__, sys.__stderr__
        self.exit = ctypes.pythonapi.exit  # C's, which runs the trial's own handlers

    def __del__(self) -> None:
        for stream in self.streams:
            if stream is not None and not getattr(stream, "closed", False):
                stream.flush()
        self.exit(self.status)


def remove_openmp_file() -> None:
    """LLVM's OpenMP creates it in each process, and leaves it to a destructor that is skipped."""
    with contextlib.suppress(OSError):
        os.unlink(f"/dev/shm/__KMP_REGISTERED_LIB_{os.getpid()}_{os.getuid()}")


@atexit.register  # before any library's handler, so it runs after them
def _skip_library_teardown() -> None:
    """Freeing PyTorch's objects takes longer than a short trial. The script's own objects are
    finalised as usual, but a library may hold one of its files."""
    if not _preloaded_names:
        return
    remove_openmp_file()
    for item in gc.get_objects():
        if type(item) in FILE_TYPES:
            with contextlib.suppress(OSError, ValueError):
                item.flush()
    _immortal.extend(sys.modules.pop(name, None) for name in _preloaded_names)
    # The script's module was frozen too, and must be collected. If a library holds one of its
    # functions, the interpreter clears it instead, but only while the module object exists.
    main = sys.modules["__main__"]
    vars(main)["__main__"] = main
    for reference in ctypes.py_object(main), ctypes.py_object(vars(main)):
        ctypes.pythonapi.PyObject_GC_UnTrack(reference)
        ctypes.pythonapi.PyObject_GC_Track(reference)
    if script.exit_status is not None:
        setattr(sys, "_winnow_exit", _QuickExit(script.exit_status))


def _skip_native_destructors() -> None:
    """PyTorch's would take a third of a second. C runs exit handlers in reverse order, so this
    skips only those of the preloaded libraries."""
    libc = ctypes.CDLL(None)
    if hasattr(libc, "on_exit"):
        libc.on_exit(libc["_exit"], None)
        libc["__cxa_atexit"](libc.fflush, None, None)


def become(request: Request, preloaded: Preloaded, outputs: list[int]) -> None:
    """Has no effect outside this process."""
    for number, descriptor in enumerate(outputs, 1):
        os.dup2(descriptor, number)
        os.close(descriptor)
    os.chdir(request.directory)
    os.environ.update(request.variables)
    sys.path[:] = request.path + preloaded.paths
    for package in "multiprocessing", "multiprocess":  # `datasets` imports the second
        if (process := sys.modules.get(f"{package}.process")) is not None:
            setattr(process, "ORIGINAL_DIR", request.directory)
    script.describe_main(request)
    preloaded.imports.observer.argv[:] = sys.argv  # a library may have kept it
    preloaded.imports.generators.reseed()


def begin(request: Request, preloaded: Preloaded) -> None:
    _skip_native_destructors()
    for finder in sys.meta_path:  # the agent's hook, which has recorded the preloaded libraries
        with contextlib.suppress(AttributeError, OSError):
            getattr(finder, "begin_trial")()
    _preloaded_names.extend(sys.modules.keys() - {"__main__", "__mp_main__", "builtins", "sys"})
    Recorder(preloaded.imports.plan, request).watch_writes().install()
    Checker(preloaded.imports, request).install()

# SPDX-License-Identifier: Apache-2.0
"""Makes forked workers independent of their parent's thread pools, and ends their subprocesses."""
from __future__ import annotations

import contextlib
import ctypes
import glob
import os
import re
import signal
import sys
import threading

OMP_PAUSE_HARD = 2
PR_SET_PDEATHSIG = 1
_OPENMP = re.compile(r"/.*/lib(?:gomp|omp|iomp5)[-.][^/\n]*$", re.MULTILINE)
_BLAS = re.compile(r"/.*/lib\w*(?:blas|mkl_rt)[^/\n]*$", re.MULTILINE)
_THREAD_SETTERS = {
    "OMP_NUM_THREADS": (_OPENMP, ["omp_set_num_threads"]),
    "MKL_NUM_THREADS": (_BLAS, ["MKL_Set_Num_Threads"]),
    "OPENBLAS_NUM_THREADS": (_BLAS, [f"{prefix}openblas_set_num_threads{suffix}"
                                     for prefix in ("", "scipy_") for suffix in ("", "64_")]),
}
_LOKY_MODULES = ("joblib.externals.loky.reusable_executor", "loky.reusable_executor")


def _loaded(pattern: re.Pattern[str]) -> list[ctypes.CDLL]:
    """The copies that are loaded; many wheels bring their own."""
    libraries = []
    with contextlib.suppress(OSError), open("/proc/self/maps", errors="surrogateescape") as maps:
        for path in set(pattern.findall(maps.read())):
            with contextlib.suppress(OSError):
                libraries.append(ctypes.CDLL(path, os.RTLD_NOLOAD))
    return libraries


def before_fork() -> None:
    """Stops OpenMP's threads, or the child would hang or crash. They restart on demand."""
    for library in _loaded(_OPENMP):
        if hasattr(library, "omp_pause_resource_all"):
            threads = library.omp_get_max_threads()
            library.omp_pause_resource_all(OMP_PAUSE_HARD)
            library.omp_set_num_threads(threads)


def detach_tqdm() -> None:
    """Any progress bar leaves a thread, which restarts on demand, and a lock between processes,
    which one that is killed would never release."""
    if (module := sys.modules.get("tqdm.std")) is None:
        return
    for thread in threading.enumerate():
        if isinstance(thread, module.TMonitor):
            thread.exit()
    module.TqdmDefaultWriteLock.mp_lock = None
    for bar in (classes := [module.tqdm]):
        classes += bar.__subclasses__()
        if isinstance(vars(bar).get("_lock"), module.TqdmDefaultWriteLock):
            bar.set_lock(module.TqdmDefaultWriteLock())


def after_fork() -> None:
    """Keeps the child from using pools whose threads exist only in the parent."""
    for library in _loaded(_OPENMP):
        if not hasattr(library, "omp_pause_resource_all"):  # before OpenMP 5
            library.omp_set_num_threads(1)
    for name in _LOKY_MODULES:
        if name in sys.modules:
            vars(sys.modules[name])["_executor"] = None


def limit_threads(variables: dict[str, str]) -> None:
    """Applies those that the user has not set, also to libraries that have read them already."""
    for name in variables.keys() - os.environ.keys():
        os.environ[name] = variables[name]
        if name not in _THREAD_SETTERS:
            continue
        pattern, setters = _THREAD_SETTERS[name]
        for library in _loaded(pattern):
            for setter in setters:
                if hasattr(library, setter):
                    library[setter](int(variables[name]))
        if pattern is _OPENMP and "torch" in sys.modules:
            sys.modules["torch"].set_num_threads(int(variables[name]))


def uses_gpu() -> bool:
    return any(os.path.realpath(link).startswith(("/dev/nvidia", "/dev/kfd"))
               for link in glob.glob("/proc/self/fd/*"))


def die_with_parent() -> None:
    ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGKILL)


def before_exit() -> None:
    """Ends joblib's idle workers, which would delay the exit or outlive the process."""
    for name in _LOKY_MODULES:
        if (executor := getattr(sys.modules.get(name), "_executor", None)) is not None:
            # Only joblib's has terminate(), which also removes its temporary files.
            getattr(executor, "terminate", executor.shutdown)(kill_workers=True)


def _children(parents: list[int]) -> list[int]:
    children = []
    for path in glob.glob("/proc/[0-9]*/stat"):
        with contextlib.suppress(OSError, IndexError), open(path, "rb") as stat:
            if int(stat.read().rpartition(b")")[2].split()[1]) in parents:
                children.append(int(path.split("/")[2]))
    return children


def _signal(pids: list[int], number: int) -> None:
    for pid in pids:
        with contextlib.suppress(OSError):
            os.kill(pid, number)


def signal_trees(roots: list[int], number: int) -> None:
    """Signals processes and their descendants. A process group per worker would be simpler, but
    would take the workers out of the terminal's job control."""
    found: list[int] = []
    try:
        while roots:
            found += roots
            _signal(roots, signal.SIGSTOP)  # so that they neither fork nor exit meanwhile
            roots = _children(roots)
        _signal(found, number)
    finally:
        _signal(found[::-1], signal.SIGCONT)


def terminate_self() -> None:
    signal_trees(_children([os.getpid()]), signal.SIGTERM)
    os.kill(os.getpid(), signal.SIGTERM)

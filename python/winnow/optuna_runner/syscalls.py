# SPDX-License-Identifier: Apache-2.0
"""System calls that keep the interpreter's lock, for the time between an objective and its
callbacks. Python's own would let another thread run, which might replace the trial's model."""
from __future__ import annotations

import ctypes
import os

_SIGINFO_BYTES = 128
_libc = ctypes.PyDLL(None, use_errno=True)


def _checked(result: int, path: str) -> int:
    if result < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()), path)
    return result


def append(path: str, line: bytes) -> None:
    flags = os.O_WRONLY | os.O_CREAT | os.O_APPEND | os.O_CLOEXEC
    descriptor = _checked(_libc.open(os.fsencode(path), flags, 0o666), path)
    try:
        _checked(_libc.write(descriptor, line, ctypes.c_size_t(len(line))), path)
    finally:
        _libc.close(descriptor)


def has_children() -> bool:
    """In this process group, all of which gets the terminal's signals."""
    return not _libc.waitid(os.P_PGID, os.getpgrp(), ctypes.create_string_buffer(_SIGINFO_BYTES),
                            os.WEXITED | os.WNOHANG | os.WNOWAIT)

# SPDX-License-Identifier: Apache-2.0
"""Keeps a process from cleaning up a directory that another one still uses."""
from __future__ import annotations

import contextlib
import errno
import fcntl
import os
from collections.abc import Iterator


def _lock(directory: str, operation: int) -> int | None:
    """Returns a descriptor, or None if the lock is taken or the directory is gone."""
    path = os.path.join(directory, ".lock")
    with contextlib.suppress(FileNotFoundError):
        descriptor = os.open(path, os.O_RDWR | os.O_CREAT, 0o666)
        try:
            fcntl.lockf(descriptor, operation)  # Unlike flock, it does not pass to forked workers.
            if os.path.samestat(os.fstat(descriptor), os.stat(path)):
                return descriptor
        except OSError as error:
            if error.errno not in (errno.EAGAIN, errno.ENOENT, errno.ESTALE):
                return descriptor  # Some cluster file systems have no locks.
        os.close(descriptor)
    return None


def use(directory: str) -> int:
    """Makes it, and uses it until the returned descriptor is closed."""
    while True:
        os.makedirs(directory, exist_ok=True)
        if (descriptor := _lock(directory, fcntl.LOCK_SH)) is not None:
            return descriptor


@contextlib.contextmanager
def if_unused(directory: str) -> Iterator[bool]:
    """Gives whether it is unused, and keeps it so."""
    descriptor = None
    with contextlib.suppress(OSError):  # It may belong to another user.
        descriptor = _lock(directory, fcntl.LOCK_EX | fcntl.LOCK_NB)
    try:
        yield descriptor is not None
    finally:
        if descriptor is not None:
            os.close(descriptor)

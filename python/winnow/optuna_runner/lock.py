# SPDX-License-Identifier: Apache-2.0
"""Keeps a script from running twice. NFS 3 never releases a dead machine's lock, so on NFS
its holder refreshes the file, as base/sys/claim.h describes."""
from __future__ import annotations

import contextlib
import fcntl
import os
import threading
import time
from typing import IO

REFRESH_S = 3
STALE_S = 10


def _refresh(file: IO[str]) -> None:
    while True:
        time.sleep(REFRESH_S)
        with contextlib.suppress(OSError):
            os.utime(file.fileno())


def _try_lock(file: IO[str]) -> bool:
    try:
        # Unlike flock, this lock is not inherited by processes that the script forks.
        fcntl.lockf(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except (BlockingIOError, PermissionError):
        return False
    except OSError:
        pass  # Some cluster file systems have no locks; the home has its own.
    return True


def _has_expired(file: IO[str]) -> bool:
    file.seek(0)
    return (file.read() not in ("", os.uname().nodename)
            and time.time() - os.fstat(file.fileno()).st_mtime > STALE_S)


def _is_on_nfs(file: IO[str]) -> bool:
    device = os.fstat(file.fileno()).st_dev
    with open("/proc/self/mountinfo", errors="replace") as mounts:
        return any(f" {os.major(device)}:{os.minor(device)} " in line and " - nfs" in line
                   for line in mounts)


def acquire(path: str) -> IO[str] | None:
    """The lock lasts while the returned file is open. None: another process holds it."""
    while not _try_lock(file := open(path, "a+")):
        with file:
            if not _has_expired(file):
                return None
        with contextlib.suppress(FileNotFoundError):
            os.unlink(path)
    file.truncate(0)
    if _is_on_nfs(file):
        print(os.uname().nodename, end="", file=file, flush=True)
        os.fsync(file.fileno())
        threading.Thread(target=_refresh, args=(file,), name="winnow", daemon=True).start()
    return file

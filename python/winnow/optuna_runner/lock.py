# SPDX-License-Identifier: Apache-2.0
"""Keeps a script from running twice. NFS 3 never releases a dead machine's lock, so on NFS
its holder refreshes the file, as base/sys/claim.h describes."""
from __future__ import annotations

import contextlib
import fcntl
import io
import os
import threading
import time
from collections.abc import Iterator
from typing import IO, Any

REFRESH_S = 3
STALE_S = 10
POLL_S = 0.02


def _refresh(file: IO[str]) -> None:
    with contextlib.suppress(OSError), open("/proc/thread-self/comm", "w") as name:
        name.write(threading.current_thread().name)
    while True:
        time.sleep(REFRESH_S)
        with contextlib.suppress(OSError):
            os.utime(file.fileno())


def _try_lock(file: IO[Any]) -> bool:
    try:
        # Unlike flock, this lock is not inherited by processes that the script forks.
        fcntl.lockf(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except (BlockingIOError, PermissionError):
        return False
    except OSError:
        pass  # Some cluster file systems have no locks; the home has its own.
    return True


@contextlib.contextmanager
def holding(path: str, wait_s: float = 0) -> Iterator[bool]:
    """Yields whether it has got the lock, which is not refreshed."""
    end = time.monotonic() + wait_s
    with io.FileIO(path, "a") as file:
        while not (is_held := _try_lock(file)) and time.monotonic() < end:
            time.sleep(POLL_S)
        yield is_held


def _remove_expired(path: str) -> bool:
    """Without the guard, the second of two processes would remove the first one's new lock."""
    with open(path + ".takeover", "a") as guard:
        if not _try_lock(guard):
            return False
        with contextlib.suppress(FileNotFoundError):
            with open(path) as file:
                if (file.read() in ("", os.uname().nodename)
                        or time.time() - os.fstat(file.fileno()).st_mtime <= STALE_S):
                    return False
            os.unlink(path)
    return True


def _is_on_nfs(file: IO[str]) -> bool:
    device = os.fstat(file.fileno()).st_dev
    with open("/proc/self/mountinfo", errors="replace") as mounts:
        return any(f" {os.major(device)}:{os.minor(device)} " in line and " - nfs" in line
                   for line in mounts)


def acquire(path: str) -> IO[str] | None:
    """The lock lasts while the returned file is open. None: another process holds it."""
    while not _try_lock(file := open(path, "a+")):
        file.close()
        if not _remove_expired(path):
            return None
    file.truncate(0)
    if _is_on_nfs(file):
        print(os.uname().nodename, end="", file=file, flush=True)
        os.fsync(file.fileno())
        threading.Thread(target=_refresh, args=(file,), name="winnow-lock", daemon=True).start()
    return file

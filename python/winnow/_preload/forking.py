# SPDX-License-Identifier: Apache-2.0
"""Whether a running script can be forked."""
from __future__ import annotations

import fcntl
import os
import re

from .imports import has_children, open_files, threads_survive_fork


def _identity(descriptor: int) -> tuple[int, ...]:
    """Unlike its path, this stays when the file is deleted or replaced."""
    try:
        status = os.fstat(descriptor)
    except OSError:
        return ()
    return descriptor, status.st_dev, status.st_ino


class ForkCheck:
    """Create it before the script starts."""

    def __init__(self) -> None:
        self._inherited = open_files()
        self._positions: dict[tuple[int, ...], int] = {}  # of the files that are open for reading

    def obstacle(self, own_descriptor: int = -1) -> str:
        """What the script does that its forks must not share, if anything."""
        for number, path in sorted(open_files() - self._inherited):
            if (descriptor := int(number)) == own_descriptor:
                continue
            mode = fcntl.fcntl(descriptor, fcntl.F_GETFL) & (os.O_ACCMODE | os.O_APPEND)
            if not os.path.isfile(path) or mode not in (os.O_RDONLY, os.O_WRONLY | os.O_APPEND):
                return f"keeps '{path}' open"
            if mode == os.O_RDONLY:
                self._positions[_identity(descriptor)] = os.lseek(descriptor, 0, os.SEEK_CUR)
        if has_children():
            return "starts a process"
        with open("/proc/self/maps", "rb") as maps:
            if re.search(rb"^\S+ rw.s ", maps.read(), re.MULTILINE):
                return "uses shared memory"
        return "starts a thread" if threads_survive_fork() else ""

    def reopen_files(self) -> None:
        """Gives a fork its own file positions."""
        for file, position in self._positions.items():
            if _identity(descriptor := file[0]) != file:  # Matplotlib closes its fonts at a fork
                continue
            own = os.open(f"/proc/self/fd/{descriptor}", os.O_RDONLY)
            os.lseek(own, position, os.SEEK_SET)
            os.dup2(own, descriptor, os.get_inheritable(descriptor))
            os.close(own)

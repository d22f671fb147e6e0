# SPDX-License-Identifier: Apache-2.0
"""What makes a process this trial's, and how that reaches the waiting process."""
from __future__ import annotations

import marshal
import os
import sys

# Importing typing, socket or signal would take much of the launcher's time.
TYPE_CHECKING = False
if TYPE_CHECKING:
    import socket
    from typing import Any
else:
    import _socket as socket

# The agent gives these another value in each trial. A difference in any other variable needs
# another waiting process.
TRIAL_VARIABLES = ("WINNOW_", "MLFLOW_RUN_ID", "MLFLOW_TRACKING_TOKEN", "WANDB_", "PWD",
                   "MASTER_PORT", "PET_MASTER_PORT")
LIBRARY_DIRECTORIES = {"site-packages", "dist-packages"}


def is_library_directory(path: str) -> bool:
    standard = os.path.dirname(os.__file__)
    return (not LIBRARY_DIRECTORIES.isdisjoint(path.split("/")) or path == standard
            or os.path.basename(path) == "lib-dynload")


class Request:
    def __init__(self, words: list[str]) -> None:
        with open("/proc/self/cmdline", "rb") as file:
            given = [os.fsdecode(word) for word in file.read().split(b"\0")[:-1]]
        self.words = words  # SCRIPT ARGS... or -m MODULE ARGS...
        self.interpreter = given[:-len(words) - 1]  # with its options
        self.directory = os.getcwd()
        self.path = list(sys.path)
        self.variables = {name: value for name, value in os.environ.items()
                          if name.startswith(TRIAL_VARIABLES)}
        shared = {name: value for name, value in os.environ.items() if name not in self.variables}
        self.settings = [sys.executable, self.interpreter, shared, os.sched_getaffinity(0),
                         list(filter(is_library_directory, sys.path))]


class Channel:
    """A launcher's conversation with the waiting process, and then with the forked trial."""

    def __init__(self, connection: socket.socket) -> None:
        self.connection = connection
        self._input = open(connection.fileno(), "rb", closefd=False)

    def send(self, message: Any) -> bool:
        try:
            self.connection.sendall(marshal.dumps(message), socket.MSG_NOSIGNAL)
        except OSError:
            return False
        return True

    def receive(self) -> Any:
        """None if the other side is gone."""
        try:
            return marshal.load(self._input)
        except (EOFError, OSError, ValueError):
            return None

    def close(self) -> None:
        self._input.close()
        self.connection.close()

# SPDX-License-Identifier: Apache-2.0
"""Takes over trials from the processes that the agent starts (agent/helper/delegate.h)."""
from __future__ import annotations

import contextlib
import fcntl
import os
import resource
import signal
import socket
import struct
import subprocess
import sys
from collections.abc import Iterator
from multiprocessing.connection import wait

from winnow._channel import socket_path
from winnow._program import WinnowError
from winnow.optuna_runner.state import SweepDirectory
from winnow.optuna_runner.trials import agent


class TrialStopped(KeyboardInterrupt):
    """The agent has ended the trial while its objective was running."""


@contextlib.contextmanager
def listening(files: SweepDirectory) -> Iterator[socket.socket]:
    path = socket_path(None)
    with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as listener:
        listener.bind(path)
        listener.listen(socket.SOMAXCONN)
        files.unmark("server")
        os.symlink(path, files.path("server"))
        try:
            yield listener
        finally:
            files.unmark("server")
            with contextlib.suppress(FileNotFoundError):
                os.unlink(path)


def _cpu_times(sources: tuple[int, ...]) -> tuple[float, float]:
    usages = list(map(resource.getrusage, sources))
    return sum(one.ru_utime for one in usages), sum(one.ru_stime for one in usages)


@contextlib.contextmanager
def logging_usage(*sources: int) -> Iterator[None]:
    """The agent can measure only the trial's own process, which merely waits."""
    def log() -> None:
        times = [str(round(1000 * (now - then))) for now, then in zip(_cpu_times(sources), start)]
        peak = 1024 * resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
        with contextlib.suppress(WinnowError):  # The trial was stopped.
            agent.log("usage", *times, str(peak))

    start = _cpu_times(sources)
    log()
    yield
    log()


def _hide_variable(name: str) -> None:
    """It stays in the C library's list, but empty. If that list changes its length while another
    thread starts a program, as joblib's does, the start fails with EFAULT."""
    os.putenv(name, "")
    getattr(os.environ, "_data").pop(os.fsencode(name), None)


class DelegatedTrial:
    def __init__(self, connection: socket.socket) -> None:
        connection.settimeout(None)  # The script may have set a default.
        self.connection = connection
        self.environment: dict[str, str] = {}
        pid, = struct.unpack("i", connection.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 4))
        with contextlib.suppress(OSError), open(f"/proc/{pid}/environ", "rb") as file:
            self.environment = dict(os.fsdecode(entry).partition("=")[::2]
                                    for entry in file.read().split(b"\0"))

    @property
    def index(self) -> int:
        return int(self.environment["WINNOW_TRIAL"])

    def variables(self, *endings: str) -> dict[str, str]:
        return {name: value for name, value in self.environment.items() if name.endswith(endings)}

    def is_stopped(self) -> bool:
        return bool(wait([self.connection], 0))

    def send_status(self, status: int) -> None:
        with contextlib.suppress(OSError):
            self.connection.send(b"%d" % status, socket.MSG_NOSIGNAL)

    def send_output(self, descriptors: list[int]) -> None:
        with contextlib.suppress(OSError):
            socket.send_fds(self.connection, [b"+"], descriptors)

    def own_variables(self) -> dict[str, str]:
        """Only winnow's, so MLflow and other libraries behave as in the script."""
        return {name: value for name, value in self.environment.items()
                if name.startswith("WINNOW_")}

    @contextlib.contextmanager
    def entered(self) -> Iterator[None]:
        own = self.own_variables()
        before = {name: os.environ[name] for name in own if name in os.environ}
        os.environ.update(own)
        agent.ENVIRONMENT.update(own)
        try:
            with logging_usage(resource.RUSAGE_SELF, resource.RUSAGE_CHILDREN):
                yield
        finally:
            for name in own.keys() - before:
                _hide_variable(name)
            os.environ.update(before)


def accept(listener: socket.socket, sweep_id: str) -> DelegatedTrial | None:
    """Runs of `confirm` and `reproduce` are declined, and start the script themselves."""
    trial = DelegatedTrial(listener.accept()[0])
    if trial.environment.get("WINNOW_SWEEP") == sweep_id and (
            trial.environment.get("WINNOW_REPEAT", "1") == "1"):
        return trial
    trial.connection.close()
    return None


class Output:
    """Sends this process's output to the log of its current trial. The pipes last for all trials,
    because processes that one of them starts, such as joblib's, keep them."""

    def __init__(self, echoes: bool) -> None:
        self._original = [os.dup(1), os.dup(2)]
        self._readers, self._writers = zip(os.pipe(), os.pipe())
        self._echoes = echoes

    def _switch(self, output: int, errors: int) -> None:
        os.dup2(output, 1)
        os.dup2(errors, 2)

    @contextlib.contextmanager
    def logged(self, trial: DelegatedTrial) -> Iterator[None]:
        trial.send_output([*self._readers, *self._original * self._echoes])
        with contextlib.suppress(AttributeError, ValueError):
            getattr(sys.stdout, "reconfigure")(line_buffering=True)
        agent.flush_output()
        # One pipe keeps the order of lines in a terminal.
        is_merged = self._echoes and os.path.sameopenfile(*self._original)
        self._switch(self._writers[0], self._writers[not is_merged])
        try:
            yield
        finally:
            agent.flush_output()
            self._switch(*self._original)

    @contextlib.contextmanager
    def interruptible(self, trial: DelegatedTrial) -> Iterator[None]:
        """Raises TrialStopped as soon as the trial's own process is gone."""
        def check(*_: object) -> None:
            if trial.is_stopped():
                self._switch(*self._original)  # Nothing reads the pipes any more.
                raise TrialStopped

        signal.signal(signal.SIGIO, check)
        try:
            fcntl.fcntl(trial.connection, fcntl.F_SETOWN, os.getpid())
            fcntl.fcntl(trial.connection, fcntl.F_SETFL, os.O_ASYNC)
            check()
            yield
        finally:
            signal.signal(signal.SIGIO, signal.SIG_IGN)

    def close(self) -> None:
        """Processes that outlive the trials still get their output through."""
        for reader, writer, original in zip(self._readers, self._writers, self._original):
            os.close(writer)
            subprocess.run("exec 3<&0; command -p cat <&3 &", shell=True, stdin=reader,
                           stdout=original, stderr=subprocess.DEVNULL, check=False)
            os.close(reader)
            os.close(original)

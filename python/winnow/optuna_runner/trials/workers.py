# SPDX-License-Identifier: Apache-2.0
"""Forks of the driver that run one trial after another.

A manager is forked at `optimize` and forks the workers, so that a replacement starts from the same
state, whatever callbacks have done to the driver since.
"""
from __future__ import annotations

import contextlib
import dataclasses
import gc
import math
import os
import signal
import socket
import time
import traceback
import warnings
from collections.abc import Callable, Iterator
from multiprocessing.connection import wait

from winnow._running import fork as _fork
from winnow.optuna_runner.trials import agent, server

POLL_S = 0.1
GRACE_S = 10.0
_GPU_VARIABLES = ("_VISIBLE_DEVICES", "CUDA_DEVICE_ORDER")

# It lasts as long as a worker, and provides the function that runs a trial and returns its status.
Session = Callable[[], contextlib.AbstractContextManager[Callable[[], int]]]


def _start_process(main: Callable[[socket.socket], int]) -> tuple[int, socket.socket]:
    """Returns its id and a connection to it. Ctrl-C does not reach it."""
    ours, theirs = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    theirs.settimeout(None)
    agent.flush_output()
    with warnings.catch_warnings():  # about threads that were found to be harmless
        warnings.simplefilter("ignore")
        pid = os.fork()
    if pid == 0:
        try:
            ours.close()
            os.setsid()
            agent.exit_now(main(theirs))
        except BaseException:
            traceback.print_exc()
        finally:
            os._exit(1)
    theirs.close()
    return pid, ours


@dataclasses.dataclass
class _Worker:
    pid: int
    link: socket.socket
    gpus: dict[str, str]
    trial: server.DelegatedTrial | None = None  # until all its output is logged
    is_running: bool = False
    kill_at: float = math.inf  # finite once it was told to end

    def send_signal(self, number: int) -> None:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.pid, number)

    def end(self) -> None:
        self.kill_at = min(self.kill_at, time.monotonic() + GRACE_S)
        self.link.close()
        if self.is_running:
            self.send_signal(signal.SIGTERM)

    def follow_trial(self) -> None:
        if self.trial is None:
            return
        with contextlib.suppress(OSError, ValueError):  # It has died, and is about to be reaped.
            if wait([self.link], 0):
                self.trial.send_status(int(self.link.recv(16)))
                self.is_running = False
        if self.trial.is_stopped():
            self.trial.connection.close()
            self.trial = None
            if self.is_running:
                self.end()

    def has_exited(self) -> bool:
        pid, status = os.waitpid(self.pid, os.WNOHANG)
        if pid or time.monotonic() > self.kill_at:
            self.send_signal(signal.SIGKILL)
        if pid and self.trial is not None:
            self.trial.send_status(os.waitstatus_to_exitcode(status))
        return pid != 0


class _Manager:
    def __init__(self, listener: socket.socket, sweep_id: str, session: Session) -> None:
        self._listener = listener
        self._sweep_id = sweep_id
        self._session = session
        self._workers: list[_Worker] = []

    def _work(self, link: socket.socket, first: server.DelegatedTrial) -> int:
        _fork.die_with_parent()
        for inherited in self._listener, first.connection, *(one.link for one in self._workers):
            inherited.close()
        os.environ.update(first.variables(*_GPU_VARIABLES))
        _fork.limit_threads(first.variables("_NUM_THREADS", "LOKY_MAX_CPU_COUNT"))
        ports = first.variables("MASTER_PORT").keys() - os.environ.keys()
        output = server.Output(echoes=False)
        with self._session() as run_trial:
            while descriptors := socket.recv_fds(link, 1, 1)[1]:
                trial = server.DelegatedTrial(socket.socket(fileno=descriptors[0]))
                os.environ.update({name: trial.environment[name] for name in ports})
                with trial.connection, trial.entered(), output.logged(trial):
                    status = run_trial()
                if _fork.uses_gpu():  # Its memory would make the device look busy to the agent.
                    return status
                link.send(b"%d" % status)
        return 0

    def _assign(self, trial: server.DelegatedTrial) -> None:
        gpus = trial.variables(*_GPU_VARIABLES)
        idle = [one for one in self._workers if one.trial is None and one.kill_at == math.inf]
        worker = next((one for one in idle if one.gpus == gpus), None)
        if worker is None:
            for unsuitable in idle[:1]:
                unsuitable.end()
            worker = _Worker(*_start_process(lambda link: self._work(link, trial)), gpus)
            self._workers.append(worker)
        worker.trial, worker.is_running = trial, True
        with contextlib.suppress(OSError):
            socket.send_fds(worker.link, [b"+"], [trial.connection.fileno()])

    def _follow(self, others: list[socket.socket], timeout: float) -> list[object]:
        """Returns the sockets that are readable."""
        ready = wait(others + [end for one in self._workers if one.trial is not None
                               for end in (one.link, one.trial.connection)], timeout)
        for worker in self._workers:
            worker.follow_trial()
        self._workers = [one for one in self._workers if not one.has_exited()]
        return list(ready)

    def run(self, driver: socket.socket) -> int:
        gc.freeze()  # or each worker's collector would copy all pages
        os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
        signal.signal(signal.SIGINT, signal.default_int_handler)
        signal.signal(signal.SIGCHLD, signal.SIG_DFL)
        while driver not in (ready := self._follow([driver, self._listener], POLL_S)):
            if self._listener in ready and (trial := server.accept(self._listener, self._sweep_id)):
                self._assign(trial)
        for worker in self._workers:
            worker.trial = None  # It is interrupted, and has not failed.
            worker.end()
        while self._workers:
            self._follow([], POLL_S / 10)
        return 0


@contextlib.contextmanager
def serving(listener: socket.socket, sweep_id: str, session: Session) -> Iterator[None]:
    pid, link = _start_process(_Manager(listener, sweep_id, session).run)
    listener.close()
    try:
        yield
    finally:
        link.shutdown(socket.SHUT_RDWR)
        link.close()
        os.waitpid(pid, 0)

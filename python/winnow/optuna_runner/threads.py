# SPDX-License-Identifier: Apache-2.0
"""Runs trials in threads of the driver, as Optuna does for `n_jobs`.

Only the objective runs there. The main thread begins and ends the trials and calls the callbacks,
so results are stored in the order in which they are handled.
"""
from __future__ import annotations

import concurrent.futures
import contextlib
import ctypes
import math
import multiprocessing
import os
import resource
import socket
import threading
import time
from collections.abc import Iterator
from multiprocessing.connection import wait

from winnow._sweep_driver import SweepDriver
from winnow.optuna_runner import agent, server
from winnow.optuna_runner.attempts import kill_subprocesses
from winnow.optuna_runner.callback_inputs import CallbackInputs
from winnow.optuna_runner.driver_trials import DriverTrial, DriverTrials, Entries, on_interrupt
from winnow.optuna_runner.script import notify
from winnow.optuna_runner.separate import FILES_MAX
from winnow.optuna_runner.thread_context import ThreadContext

GRACE_S = 2.0
# The agent needs five file descriptors for each, and usually may have 1,024.
THREADS_MAX = 128


def thread_count(n_jobs: int) -> int:
    return min(int(n_jobs) if n_jobs > 0 else len(os.sched_getaffinity(0)), THREADS_MAX)


class _ThreadTrial(DriverTrial):
    future: concurrent.futures.Future[None]

    def __init__(self, shared: DriverTrials, delegate: server.DelegatedTrial) -> None:
        super().__init__(shared, delegate)
        self.context = ThreadContext(delegate)
        self.was_stopped = False
        self.returned_at = math.inf
        self._thread: int | None = None
        self._lock = threading.Lock()

    @contextlib.contextmanager
    def _stoppable(self) -> Iterator[None]:
        with self._lock:
            if self.was_stopped:
                raise server.TrialStopped
            self._thread = threading.get_ident()
        try:
            yield
        finally:
            with self._lock:
                self._thread = None

    def run_in_thread(self, inputs: CallbackInputs) -> None:
        def note_return() -> None:
            self.returned_at = time.monotonic()
            inputs.note_return(self.index)

        with self.context.entered(), server.logging_usage(resource.RUSAGE_THREAD):
            with self._stoppable():
                self.run(note_return)

    def abort(self) -> None:
        """Raises TrialStopped in the thread, once that is back in Python code."""
        with self._lock:
            if self._thread is not None:
                ctypes.pythonapi.PyThreadState_SetAsyncExc(ctypes.c_ulong(self._thread),
                                                           ctypes.py_object(server.TrialStopped))
            self._thread, self.was_stopped = None, True
        with self.context.entered():
            kill_subprocesses(of_earlier_attempts=False)

    def close(self) -> None:
        self.context.close()
        self.delegate.connection.close()


class _Threads:
    def __init__(self, shared: DriverTrials, listener: socket.socket, sweep: SweepDriver,
                 inputs: CallbackInputs) -> None:
        self._inputs = inputs
        self._shared = shared
        self._listener = listener
        self._sweep = sweep
        self._pool = concurrent.futures.ThreadPoolExecutor(thread_count(shared.arguments["n_jobs"]))
        self._running: list[_ThreadTrial] = []
        self._alarm, self._waker = socket.socketpair()

    def _wake(self, *_: object) -> None:
        with contextlib.suppress(OSError):  # A stopped trial may outlast the sweep.
            self._waker.send(b"+")

    def note_interrupt(self) -> None:
        for trial in self._running:
            trial.note_interrupt()
        self._wake()

    def _start(self, trial: _ThreadTrial) -> Entries:
        with trial.context.entered(), trial.unless_stopped():
            if (status := trial.skip()) is None:
                trial.begin(is_alone=False)
                self._shared.busy.add(trial.index)
                trial.future = self._pool.submit(trial.run_in_thread, self._inputs)
                trial.future.add_done_callback(self._wake)
                self._running.append(trial)
                return
            trial.delegate.send_status(status)
        trial.close()
        if trial.entry["result"]:
            yield trial.entry

    def _finish(self, trial: _ThreadTrial) -> Entries:
        with trial.context.entered(), trial.unless_stopped():
            trial.future.result()
            self._shared.files.add_checked_files(trial.context.uses.written)
            read_back = sorted(trial.context.uses.read_back)[:FILES_MAX]
            status = trial.finish(read_back=read_back)
            trial.context.close()  # The log may lack an unfinished line.
            trial.delegate.send_status(status)
        self._running.remove(trial)
        # Otherwise it runs again, so no snapshot may have its changes.
        if trial.entry["result"] or not self._sweep.interrupted:
            self._shared.busy.discard(trial.index)
        trial.close()
        agent.flush_output()
        if trial.entry["result"]:
            yield trial.entry

    def _wait(self) -> bool:
        """False once the sweep has ended."""
        connections = [one.delegate.connection for one in self._running if not one.was_stopped]
        is_running = self._sweep.wait_for(
            *(one.fileno() for one in (self._listener, self._alarm, *connections)))
        if wait([self._alarm], 0):
            self._alarm.recv(1)
        return is_running

    def _check_stops(self) -> None:
        for trial in self._running:
            if trial.is_cut_short:
                raise KeyboardInterrupt
            if not trial.was_stopped and trial.delegate.is_stopped():
                trial.was_stopped = True
                # An exception makes joblib kill its workers, which all threads share.
                if not multiprocessing.active_children():
                    trial.abort()

    def entries(self) -> Entries:
        """In the order in which the trials have returned."""
        while self._wait():
            if ended := [one for one in self._running
                         if one.returned_at < math.inf or one.future.done()]:
                yield from self._finish(min(ended, key=lambda one: one.returned_at))
            else:
                self._check_stops()
            if wait([self._listener], 0) and (new := server.accept(self._listener, self._sweep.id)):
                yield from self._start(_ThreadTrial(self._shared, new))

    def close(self) -> None:
        """Trials that are still running do so again when the sweep is resumed."""
        for trial in self._running:
            trial.explain_interrupt()
            trial.abort()
        for trial in self._running:
            self._sweep.stop_trials()
            # The trial would count as failed if its own process ended first.
            self._sweep.wait_for(trial.delegate.connection.fileno())
        if concurrent.futures.wait([one.future for one in self._running], GRACE_S).not_done:
            notify("a stopped trial's thread is still in native code; the script waits for it "
                   "before it exits, unless you press Ctrl-C")
        for trial in self._running:
            if trial.future.done():
                trial.close()
        self._shared.busy &= {one.index for one in self._running if not one.future.done()}
        self._pool.shutdown(wait=not self._running)
        self._alarm.close()
        self._waker.close()


def in_threads(shared: DriverTrials, listener: socket.socket, sweep: SweepDriver,
               inputs: CallbackInputs) -> Entries:
    with contextlib.closing(_Threads(shared, listener, sweep, inputs)) as threads:
        with on_interrupt(sweep, threads.note_interrupt):
            yield from threads.entries()

# SPDX-License-Identifier: Apache-2.0
"""Runs trials in threads of the driver, as Optuna does for `n_jobs`.

The callbacks follow the objective at once in its thread, because they often take its model from a
variable that the next trial replaces. The main thread begins the trials and stores their results.
"""
from __future__ import annotations

import concurrent.futures
import contextlib
import contextvars
import ctypes
import multiprocessing
import os
import resource
import socket
import threading
from collections.abc import Callable, Iterator
from multiprocessing.connection import wait
from typing import Any

from winnow._sweep_driver import SweepDriver
from winnow.optuna_runner import termination
from winnow.optuna_runner.script import notify
from winnow.optuna_runner.trials import agent, server
from winnow.optuna_runner.trials.attempts import kill_subprocesses
from winnow.optuna_runner.trials.conflicts import Conflicts
from winnow.optuna_runner.trials.driver_trials import (DriverTrial, DriverTrials, Entries,
                                                       on_interrupt)
from winnow.optuna_runner.trials.separate import FILES_MAX
from winnow.optuna_runner.trials.thread_context import ThreadContext

GRACE_S = 2.0
ABORT_POLL_S = 0.1
ORDER_WAIT_S = 0.5
# The agent needs five file descriptors for each, and usually may have 1,024.
THREADS_MAX = 128

# Gets a trial's index, the ended trial, and its message and error.
CallBack = Callable[[int, Any, dict[str, Any]], None]


def thread_count(n_jobs: int) -> int:
    return min(int(n_jobs) if n_jobs > 0 else len(os.sched_getaffinity(0)), THREADS_MAX)


class _ThreadTrial(DriverTrial):
    future: concurrent.futures.Future[None]

    def __init__(self, shared: DriverTrials, delegate: server.DelegatedTrial) -> None:
        super().__init__(shared, delegate)
        self.context = ThreadContext(delegate)
        self.was_stopped = self.has_overlapped = False
        self._thread: int | None = None
        self._lock = threading.Lock()

    @property
    def has_failed(self) -> bool:
        return self._call.has_raised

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

    def _call_back(self, call_back: CallBack, handle_signals: Callable[[], None]) -> None:
        if self._has_subprocesses():  # Ctrl-C may have ended one before the main thread knows.
            handle_signals()
        if self.was_stopped or self.is_cut_short or not self._call.has_returned:
            self._check_result()  # That lets other threads run.
        # Without the trial's environment and log.
        contextvars.Context().run(call_back, self.index, *self._call.tell())

    def run_in_thread(self, call_back: CallBack | None, handle_signals: Callable[[], None]) -> None:
        with self.context.entered(), server.logging_usage(resource.RUSAGE_THREAD):
            with self._stoppable():
                self.run(lambda: self._call_back(call_back, handle_signals) if call_back else None)

    def abort(self) -> None:
        """Raises TrialStopped in the thread, once that is back in Python code."""
        with self._lock:
            if self._thread is not None:
                ctypes.pythonapi.PyThreadState_SetAsyncExc(ctypes.c_ulong(self._thread),
                                                           ctypes.py_object(server.TrialStopped))
            self._thread, self.was_stopped = None, True

    def kill_subprocesses(self) -> None:
        """Only after the agent has stopped the trial, since its own process is among them."""
        with self.context.entered():
            kill_subprocesses(of_earlier_attempts=False)

    def close(self) -> None:
        self.context.close()
        self.delegate.connection.close()


class _Threads:
    def __init__(self, shared: DriverTrials, listener: socket.socket, sweep: SweepDriver,
                 conflicts: Conflicts, call_back: CallBack | None) -> None:
        self._conflicts = conflicts
        self._call_back = call_back
        self._shared = shared
        self._listener = listener
        self._sweep = sweep
        self._pool = concurrent.futures.ThreadPoolExecutor(thread_count(shared.arguments["n_jobs"]))
        self._running: list[_ThreadTrial] = []
        self._queued: list[server.DelegatedTrial] = []
        self._taken: set[int] = set()  # The indexes of those that have left the queue.
        self._waiting: list[threading.Event] = []
        self._alarm, self._waker = socket.socketpair()

    @property
    def _is_interrupted(self) -> bool:
        return self._sweep.interrupted or termination.is_requested()

    def _wake(self, *_: object) -> None:
        with contextlib.suppress(OSError):  # A stopped trial may outlast the sweep.
            self._waker.send(b"+")

    def note_interrupt(self) -> bool:
        """Returns whether it cuts all running trials short."""
        cut_short = [trial.note_interrupt() and not trial.is_told for trial in self._running]
        self._wake()
        return bool(cut_short) and all(cut_short)

    def _start(self, trial: _ThreadTrial) -> Entries:
        with trial.context.entered(), trial.unless_stopped():
            if (status := trial.skip()) is None:
                trial.begin(is_alone=not self._conflicts.allows_overlap)
                self._conflicts.running.add(trial.index)
                trial.future = self._pool.submit(trial.run_in_thread, self._call_back,
                                                 self._handle_signals)
                trial.future.add_done_callback(self._wake)
                self._running.append(trial)
                for one in self._running:
                    one.has_overlapped |= len(self._running) > 1
                return
            trial.delegate.send_status(status)
        trial.close()
        if trial.entry["result"]:
            yield trial.entry

    def _finish(self, trial: _ThreadTrial) -> Entries:
        if trial.is_told and trial.delegate.is_stopped() and not self._is_interrupted:
            notify(f"trial {self._shared.files.name}/{trial.index} was stopped during its "
                   "callbacks, so only the study has its result")
        with trial.context.entered(), trial.unless_stopped():
            trial.future.result()
            self._shared.files.add_checked_files(trial.context.uses.written)
            read_back = sorted(trial.context.uses.read_back)[:FILES_MAX]
            status = trial.finish(read_back=read_back if trial.has_overlapped else [])
            trial.context.close()  # The log may lack an unfinished line.
            trial.delegate.send_status(status)
        self._running.remove(trial)
        if trial.entry["result"] or not self._is_interrupted:  # Otherwise it runs again.
            self._conflicts.running.remove(trial.index)
        trial.close()
        agent.flush_output()
        if trial.entry["result"]:
            yield trial.entry
            # The first enqueued trial often has the defaults, so it changes no estimator.
            has_defaults = trial.index == 0 and bool(self._shared.job["waiting"])
            self._conflicts.assess(trial.has_overlapped, not (trial.has_failed or has_defaults))

    def _lacks_earlier_trial(self) -> bool:
        """One that is overtaken must run even after a timeout, since numbers have no gaps."""
        if self._running or not self._queued or self._conflicts.allows_overlap:
            return False
        earlier = self._queued[0].index - 1
        return earlier >= 0 and earlier not in self._shared.seen and earlier not in self._taken

    def _start_queued(self) -> Entries:
        while wait([self._listener], ORDER_WAIT_S if self._lacks_earlier_trial() else 0):
            self._queued += filter(None, [server.accept(self._listener, self._sweep.id)])
            self._queued.sort(key=lambda one: one.index)
        if self._queued and self._sweep.interrupted:  # Ctrl-C waits only for those that have begun.
            if not self._running:
                notify("the remaining trials had not begun, and run when you resume")
                raise KeyboardInterrupt
            return
        while self._queued and (self._conflicts.allows_overlap or not self._running):
            delegate = self._queued.pop(0)
            self._taken.add(delegate.index)
            if delegate.is_stopped():
                delegate.connection.close()
            else:
                yield from self._start(_ThreadTrial(self._shared, delegate))

    def _wait(self) -> bool:
        """False once the sweep has ended."""
        connections = [one.delegate.connection for one in self._running if not one.was_stopped]
        is_running = self._sweep.wait_for(
            *(one.fileno() for one in (self._listener, self._alarm, *connections)),
            seconds=self._conflicts.watch())
        if wait([self._alarm], 0):
            self._alarm.recv(1)
        return is_running

    def _handle_signals(self) -> None:
        """In a trial's thread. Returns once the main thread has run its signal handlers."""
        self._waiting.append(event := threading.Event())
        self._wake()
        while not event.wait(ABORT_POLL_S):
            pass

    def _check_stops(self) -> None:
        for trial in self._running:
            if not trial.was_stopped and trial.delegate.is_stopped():
                trial.was_stopped = True
                # An exception makes joblib kill its workers, which all threads share.
                if not trial.is_told and not multiprocessing.active_children():
                    trial.abort()
                    trial.kill_subprocesses()
        # Callbacks cannot run again, so they may finish first.
        if any(one.is_cut_short for one in self._running) and not any(
                one.is_told for one in self._running):
            raise KeyboardInterrupt

    def _finish_callbacks(self) -> Entries:
        """Those that have outlasted a stopped sweep may be saving the best model."""
        for trial in [one for one in self._running if one.is_told]:
            while not trial.future.done() and not self._sweep.interrupted:
                concurrent.futures.wait([trial.future], ABORT_POLL_S)
            if trial.future.done():
                yield from self._finish(trial)

    def entries(self) -> Entries:
        while self._wait():
            while self._waiting:
                self._waiting.pop().set()
            for trial in list(self._running):
                trial.forget_ended_subprocesses()
                if trial.future.done() and (trial.is_told or not trial.is_cut_short):
                    yield from self._finish(trial)
            self._check_stops()
            if not termination.is_requested():
                yield from self._start_queued()
            elif not any(one.is_told for one in self._running):  # Callbacks cannot run again.
                return
        yield from self._finish_callbacks()

    def _wait_for_stop(self, delegate: server.DelegatedTrial) -> None:
        """The trial would count as failed if its own process ended first."""
        self._sweep.stop_trials()
        self._sweep.wait_for(delegate.connection.fileno())

    def close(self) -> None:
        """Trials that are still running do so again when the sweep is resumed."""
        for trial in self._running:
            trial.explain_interrupt()
            trial.abort()
        for delegate in self._queued:
            self._wait_for_stop(delegate)
            delegate.connection.close()
        for trial in self._running:
            self._wait_for_stop(trial.delegate)
            trial.kill_subprocesses()
        if concurrent.futures.wait([one.future for one in self._running], GRACE_S).not_done:
            notify("a stopped trial's thread is still in native code; the script waits for it "
                   "before it exits, unless you press Ctrl-C")
        for trial in self._running:
            if trial.future.done():
                trial.close()
        self._conflicts.running.clear()
        self._pool.shutdown(wait=not self._running)
        self._alarm.close()
        self._waker.close()


def in_threads(shared: DriverTrials, listener: socket.socket, sweep: SweepDriver,
               conflicts: Conflicts, call_back: CallBack | None) -> Entries:
    with contextlib.closing(_Threads(shared, listener, sweep, conflicts, call_back)) as threads:
        with on_interrupt(sweep, threads.note_interrupt):
            with termination.delayed(threads.note_interrupt):
                yield from threads.entries()

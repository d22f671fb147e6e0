# SPDX-License-Identifier: Apache-2.0
"""Calls the function for a trial: in the calling thread, in threads or in forked processes.

Workers only evaluate. The caller asks and tells, so it knows which trial a dead worker had.
"""
from __future__ import annotations

import contextlib
import dataclasses
import multiprocessing
import multiprocessing.connection
import os
import pickle
import queue
import signal
import threading
import time
import traceback
from collections.abc import Mapping, Sequence
from typing import Any, Protocol

from winnow._changes.inspection import guarded
from winnow._changes.reads import ReadObserver
from winnow._interrupts import restore_handlers
from winnow._preload.generators import reseed_worker
from winnow._program import WinnowError
from winnow._running.fork import after_fork, before_exit, before_fork, signal_trees, terminate_self
from winnow._running.worker_variables import WorkerVariables
from winnow._space import Param
from winnow._study import Study
from winnow._trial import Catch, Objective, Pruning, Trial, is_pruning
from winnow._values import NoResult

# How often parent and worker check that the other is alive.
POLL_S = 0.2
# Time between SIGTERM and SIGKILL for the workers of an interrupted search.
GRACE_S = 2.0


@dataclasses.dataclass
class Outcome:
    """How a call ended. `state` is None if it was interrupted."""

    state: str | None
    results: dict[str, float] = dataclasses.field(default_factory=dict)
    cause: str | None = None
    warn: bool = False  # about the cause
    error: BaseException | None = None  # ends the search
    raised: bool = False
    tags: dict[str, str] = dataclasses.field(default_factory=dict)
    ranges: dict[str, Param] = dataclasses.field(default_factory=dict)  # as suggested, in order
    opened: list[str] = dataclasses.field(default_factory=list)  # data files
    changes: dict[str, bool] = dataclasses.field(default_factory=dict)  # see WorkerVariables


@dataclasses.dataclass
class Task:
    study: Study
    function: Objective
    catch: Catch
    pruning: Pruning
    reads: ReadObserver
    variables: WorkerVariables | None

    def evaluate(self, trial: Trial) -> Outcome:
        trial._pruning = self.pruning
        opened: list[str] = []
        try:
            with (self.reads.opened_files() if self.study._home
                  else contextlib.nullcontext(opened)) as opened:
                value = self.function(trial)
        except BaseException as error:
            outcome = self._raised(error)
        else:
            outcome = self._returned(trial, value)
        trial._restore_choices()
        outcome.tags, outcome.ranges = self.study._choice_tags(trial), trial._ranges
        outcome.opened = opened
        return outcome

    def _raised(self, error: BaseException) -> Outcome:
        caught = isinstance(error, self.catch)
        if is_pruning(error):
            return Outcome("pruned")
        if isinstance(error, KeyboardInterrupt) or (isinstance(error, SystemExit) and not caught):
            return Outcome(None, error=error)
        cause = traceback.format_exception_only(type(error), error)[-1].strip()
        return Outcome("failed", cause=cause, error=None if caught else error, raised=True)

    def _returned(self, trial: Trial, value: Any) -> Outcome:
        # A function that returns once it is told to stop has only a partial result, if any.
        state = "pruned" if trial._stop_seen else "finished"
        try:
            return Outcome(state, self.study._read_results(value, complete=state == "finished"))
        except NoResult as error:
            if state == "pruned":
                return Outcome(state)
            return Outcome("failed", cause=f"the function returned {error}", warn=True)
        except WinnowError as error:
            return Outcome("failed", cause=str(error), error=error)


class Workers(Protocol):
    def start(self, trial: Trial) -> None:
        """Starts to evaluate a trial."""

    def collect(self, timeout: float) -> tuple[Trial, Outcome] | None:
        """Returns a trial that has ended, or None after the timeout."""

    def close(self) -> None:
        """Ends the workers, without waiting for their trials."""


class CallingThread:
    def __init__(self, task: Task) -> None:
        self._task = task
        self._trial: Trial | None = None

    def start(self, trial: Trial) -> None:
        self._trial = trial

    def collect(self, timeout: float) -> tuple[Trial, Outcome] | None:
        trial, self._trial = self._trial, None
        if trial is None:
            time.sleep(timeout)
            return None
        return trial, self._task.evaluate(trial)

    def close(self) -> None:
        self._trial = None


class Threads:
    """A thread cannot be killed. After an interruption, its next report() ends its call."""

    def __init__(self, task: Task) -> None:
        self._task = task
        self._trials: queue.SimpleQueue[Trial | None] = queue.SimpleQueue()
        self._done: queue.SimpleQueue[tuple[Trial, Outcome]] = queue.SimpleQueue()
        self._threads: list[threading.Thread] = []
        self._busy = 0

    def _work(self) -> None:
        while (trial := self._trials.get()) is not None:
            try:
                outcome = self._task.evaluate(trial)
            except BaseException as error:  # the caller must not wait forever
                outcome = Outcome(None, error=error)
            self._done.put((trial, outcome))

    def start(self, trial: Trial) -> None:
        self._busy += 1
        if self._busy > len(self._threads):
            self._threads.append(threading.Thread(target=self._work, name="winnow", daemon=True))
            self._threads[-1].start()
        self._trials.put(trial)

    def collect(self, timeout: float) -> tuple[Trial, Outcome] | None:
        try:
            done = self._done.get(timeout=timeout)
        except queue.Empty:
            return None
        self._busy -= 1
        return done

    def close(self) -> None:
        for _ in self._threads:
            self._trials.put(None)
        for thread in self._threads if self._busy == 0 else ():
            thread.join()


def _pickled(values: Mapping[str, Any]) -> dict[str, bytes]:
    """Skips what cannot be pickled; the study then uses the stored form."""
    pickled = {}
    for name, value in values.items():
        with contextlib.suppress(Exception):
            pickled[name] = pickle.dumps(value)
    return pickled


def _unpickled(pickled: Mapping[str, bytes]) -> dict[str, Any]:
    values = {}
    for name, data in pickled.items():
        with contextlib.suppress(Exception):
            values[name] = pickle.loads(data)
    return values


def _portable(error: BaseException | None, trial: Trial) -> BaseException | None:
    """An exception that survives pickling, with the worker's traceback in its message."""
    if isinstance(error, SystemExit):
        return SystemExit(error.code if isinstance(error.code, (int, type(None))) else
                          str(error.code))
    if error is None or isinstance(error, KeyboardInterrupt):
        return error and KeyboardInterrupt()
    lines = traceback.format_exception(type(error), error, error.__traceback__)
    return WinnowError(f"trial {trial.number} failed in a worker process:\n{''.join(lines)}")


def _exit_with(parent: int) -> None:
    while os.getppid() == parent:
        time.sleep(POLL_S)
    terminate_self()
    time.sleep(GRACE_S)
    os._exit(1)


def _work(task: Task, pipe: multiprocessing.connection.Connection, parent: int,
          first: int, environment: Mapping[str, str]) -> None:
    os.environ.update(environment)
    restore_handlers()
    after_fork()
    reseed_worker(first)
    threading.Thread(target=_exit_with, args=(parent,), daemon=True).start()
    with contextlib.suppress(KeyboardInterrupt, EOFError, ConnectionError):
        while (point := pipe.recv()) is not None:
            trial = task.study._running_trial(*point)
            declared = set(trial.params)
            outcome = task.evaluate(trial)
            outcome.error = _portable(outcome.error, trial)
            if task.variables is not None:
                outcome.changes = guarded(task.variables.changes, trial, default={})
            suggested = {name: trial.params[name] for name in trial if name not in declared}
            pipe.send((outcome, _pickled(suggested), _pickled(trial.user_attrs),
                       task.study._stopped))
            if outcome.raised:
                break
    before_exit()


def _died(status: int) -> Outcome:
    if status in (-signal.SIGTERM, -signal.SIGINT, -signal.SIGHUP):
        return Outcome(None, error=WinnowError(
            f"a worker process was terminated by {signal.Signals(-status).name}; its trial "
            "runs again when the search resumes"))
    how = f"exited with status {status}" if status >= 0 else (
        f"was killed by signal {-status} ({signal.strsignal(-status)})")
    hint = ", possibly for lack of memory" if status == -signal.SIGKILL else ""
    return Outcome("failed", cause=f"its worker process {how}{hint}", warn=True)


class _Process:
    def __init__(self, task: Task, first: int, slot: int, environment: Mapping[str, str]) -> None:
        self.slot = slot
        context = multiprocessing.get_context("fork")  # so the function need not be picklable
        self.pipe, theirs = context.Pipe()
        self.process = context.Process(target=_work,
                                       args=(task, theirs, os.getpid(), first, environment))
        before_fork()
        self.process.start()
        theirs.close()
        self.trial: Trial | None = None

    def signal(self, number: int) -> None:
        if self.process.pid is not None and self.process.is_alive():
            signal_trees([self.process.pid], number)


class Processes:
    """A worker that dies fails its trial, and is replaced. So is one whose trial raised an
    exception, because a CUDA error, for example, would fail all later trials in that process."""

    def __init__(self, task: Task, environments: Sequence[Mapping[str, str]]) -> None:
        self._task = task
        self._environments = environments  # by slot
        self._workers: list[_Process] = []

    def start(self, trial: Trial) -> None:
        worker = next((one for one in self._workers
                       if one.trial is None and one.process.is_alive()), None)
        if worker is None:
            taken = {one.slot for one in self._workers if one.trial is not None}
            slot = min(set(range(len(self._environments))) - taken)
            worker = _Process(self._task, trial.number, slot, self._environments[slot])
            self._workers.append(worker)
        worker.trial = trial
        with contextlib.suppress(ConnectionError):  # collect() notices
            worker.pipe.send((trial.number, trial._stored))

    def collect(self, timeout: float) -> tuple[Trial, Outcome] | None:
        busy = [(worker, worker.trial) for worker in self._workers if worker.trial is not None]
        multiprocessing.connection.wait([worker.pipe for worker, _ in busy], timeout)
        for worker, trial in busy:
            # The children of a dead worker may keep its pipe open.
            if not worker.process.is_alive() or worker.pipe.poll():
                self._workers.remove(worker)
                self._workers.append(worker)  # the others come first next time
                worker.trial = None
                return trial, self._receive(worker, trial)
        return None

    def _receive(self, worker: _Process, trial: Trial) -> Outcome:
        with contextlib.suppress(EOFError, OSError):
            if worker.pipe.poll():
                outcome: Outcome
                outcome, params, attrs, stopped = worker.pipe.recv()
                trial.params.update(_unpickled(params))
                trial.user_attrs.update(_unpickled(attrs))
                if stopped:
                    self._task.study.stop()
                if outcome.raised:
                    self._workers.remove(worker)
                    self._reap(worker, time.monotonic() + GRACE_S)
                return outcome
        self._workers.remove(worker)
        return _died(self._reap(worker, time.monotonic() + GRACE_S))

    def _reap(self, worker: _Process, deadline: float) -> int:
        while worker.process.is_alive() and time.monotonic() < deadline:
            worker.process.join(POLL_S)
        worker.signal(signal.SIGKILL)
        worker.process.join()
        worker.pipe.close()
        return worker.process.exitcode or 0

    def close(self) -> None:
        for worker in self._workers:
            with contextlib.suppress(ConnectionError):
                worker.pipe.send(None)
            if worker.trial is not None:
                worker.signal(signal.SIGTERM)
        deadline = time.monotonic() + GRACE_S
        while self._workers:
            self._reap(self._workers.pop(), deadline)

# SPDX-License-Identifier: Apache-2.0
"""The optimization loop: minimize, maximize and Study.optimize."""
from __future__ import annotations

import math
import multiprocessing
import threading
import time
import warnings
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from winnow._progress import Progress
from winnow._space import Space
from winnow._study import (Catch, Objective, Study, StudyEnded, StudyWaiting, Trial,
                           TrialPruned)

Callbacks = Sequence[Callable[[Study, Trial], object]]

# Polling interval while other workers run the last trials.
WAIT_S = 0.01


class _Run:
    """One call of optimize, shared by its threads."""

    def __init__(self, study: Study, function: Objective, trials: int | None,
                 timeout: float | None, catch: Catch, callbacks: Callbacks,
                 progress: Progress) -> None:
        self._study = study
        self._function = function
        self._left = trials
        self._deadline = math.inf if timeout is None else time.monotonic() + timeout
        self._catch = catch
        self._callbacks = callbacks
        self._progress = progress
        self._lock = threading.Lock()

    def _take(self) -> Trial | None:
        """Returns the next trial, or None when the run is over."""
        with self._lock:
            if self._left == 0:
                return None
            self._left = None if self._left is None else self._left - 1
        while time.monotonic() < self._deadline and not self._study._stopped:
            try:
                return self._study.ask()
            except StudyWaiting:
                time.sleep(WAIT_S)
            except StudyEnded:
                return None
        return None

    def _evaluate(self, trial: Trial) -> None:
        """Calls the function and records the outcome, even if it raises."""
        trial._raises = True
        try:
            value = self._function(trial)
        except TrialPruned:
            self._study.tell(trial, state="pruned")
        except BaseException as error:
            self._study.tell(trial, state="failed")
            if not isinstance(error, self._catch):
                self._study._stopped = True  # also stops the other threads
                raise
        else:
            self._tell(trial, value)

    def _tell(self, trial: Trial, value: Any) -> None:
        if isinstance(value, Mapping):
            self._study.tell(trial, value)
            return
        try:
            number = float(value)
        except (TypeError, ValueError):
            number = math.nan
        if math.isnan(number):
            warnings.warn(f"trial {trial.number} failed: the function returned {value!r}, "
                          "expected a number", stacklevel=2)
        self._study.tell(trial, number)

    def work(self) -> None:
        while (trial := self._take()) is not None:
            self._evaluate(trial)
            with self._lock:
                self._progress.update(self._study)
            for callback in self._callbacks:
                callback(self._study, trial)


def _in_processes(run: _Run, jobs: int) -> None:
    """Forks, so that the function need not be picklable."""
    context = multiprocessing.get_context("fork")
    workers = [context.Process(target=run.work) for _ in range(jobs)]
    for worker in workers:
        worker.start()
    for worker in workers:
        worker.join()
    failed = [worker.exitcode for worker in workers if worker.exitcode != 0]
    if failed:
        raise RuntimeError(f"{len(failed)} of {jobs} processes failed, the first with exit "
                           f"status {failed[0]}")


def _in_threads(run: _Run, jobs: int) -> None:
    if jobs == 1:
        run.work()
        return
    with ThreadPoolExecutor(jobs) as pool:
        for done in [pool.submit(run.work) for _ in range(jobs)]:
            done.result()


def run(study: Study, function: Objective, *, n_trials: int | None, timeout: float | None,
        jobs: int, processes: bool, catch: Catch, callbacks: Callbacks,
        progress: bool | None, total: int | None = None) -> None:
    """Runs trials until the study ends, or n_trials or the timeout is reached."""
    if jobs < 1:
        raise ValueError("jobs must be at least 1")
    study._stopped = False
    shown = Progress(n_trials if total is None else total, progress)
    one = _Run(study, function, n_trials, timeout, tuple(catch), callbacks, shown)
    (_in_processes if processes else _in_threads)(one, jobs)
    shown.finish(study)


def _search(goal: str, function: Objective, space: Space, trials: int, options: dict[str, Any],
            jobs: int, processes: bool, timeout: float | None, catch: Catch,
            progress: bool | None) -> Trial:
    """Makes `trials` the study's budget, so that it is shared by all processes and by calls with
    the same home."""
    if trials < 1:
        raise ValueError("trials must be at least 1")
    chosen: dict[str, Any] = {"goal": goal, "budget": {"trials": trials}, **options}
    with Study(space, **chosen) as study:
        run(study, function, n_trials=None, timeout=timeout, jobs=jobs, processes=processes,
            catch=catch, callbacks=(), progress=progress, total=trials)
        return study.best_trial


def minimize(function: Objective, space: Space, trials: int = 100, *, jobs: int = 1,
             processes: bool = False, timeout: float | None = None, catch: Catch = (),
             progress: bool | None = None, **options: Any) -> Trial:
    """Minimizes function(trial) over the space and returns the best trial.

    `jobs` trials run concurrently, in threads or, with `processes=True`, in forked processes. No
    trial starts after `timeout` seconds. If the function returns None or NaN, or raises one of the
    exceptions in `catch`, the trial fails and the search continues. Other exceptions end it.

    Other keyword arguments are passed to Study. With home="lab", results are stored, and calling
    again resumes until there are `trials` in total. Sections of a sweep file are accepted too,
    such as search={"sampler": "tpe", "seed": 7} or stop={"pruner": "asha"}.
    """
    return _search("min", function, space, trials, options, jobs, processes, timeout, catch,
                   progress)


def maximize(function: Objective, space: Space, trials: int = 100, *, jobs: int = 1,
             processes: bool = False, timeout: float | None = None, catch: Catch = (),
             progress: bool | None = None, **options: Any) -> Trial:
    """Like minimize, but returns the trial with the highest value."""
    return _search("max", function, space, trials, options, jobs, processes, timeout, catch,
                   progress)

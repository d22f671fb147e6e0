# SPDX-License-Identifier: Apache-2.0
"""The optimization loop: minimize, maximize and Study.optimize."""
from __future__ import annotations

import contextlib
import dataclasses
import gc
import math
import os
import sys
import time
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from winnow._changes.dependencies import knows_bytecode
from winnow._changes.inspection import guarded
from winnow._changes.reads import ReadObserver, named_files
from winnow._definition import Goal, Items, Section, StrPath, accepts_any_section, given
from winnow._interrupts import uninterrupted
from winnow._program import WinnowError
from winnow._ranges import allows, describe
from winnow._resuming.function_check import FunctionCheck
from winnow._resuming.study_choice import open_study
from winnow._running.gpus import worker_environments
from winnow._running.progress import Progress
from winnow._running.worker_variables import WorkerVariables
from winnow._running.workers import (POLL_S, CallingThread, Outcome, Processes, Task, Threads,
                                     Workers)
from winnow._space import Param, Space
from winnow._study import NAME_DEFAULT, Study, StudyEnded, StudyWaiting
from winnow._trial import Exceptions, FinishedTrial, Objective, Pruning, Trial
from winnow._warn import warn

# Polling interval while other processes run the last trials.
WAIT_S = 0.01
# Failed trials do not count towards a budget, so a broken function needs a limit of its own.
FAILURES_IN_A_ROW_MAX = 50
TRIALS_DEFAULT = 100
# A range may depend on earlier parameters, unless this many trials agree on it.
SAME_RANGES_MIN = 3


@dataclasses.dataclass
class Options:
    n_trials: int | None = None  # of this call, failed ones included
    budget: int | None = None  # of the study, for the progress display
    timeout: float | None = None
    jobs: int = 1
    processes: bool = False
    catch: Exceptions = ()
    callbacks: Sequence[Callable[[Study, Trial], object]] = ()
    progress: bool | None = None
    collect_garbage: bool = False
    check_function: bool = True

    def __post_init__(self) -> None:
        self.check_function = self.check_function and guarded(knows_bytecode, default=False)


class _Run:
    """One call of optimize. It asks and tells, and its workers call the function."""

    def __init__(self, task: Task, options: Options, check: FunctionCheck) -> None:
        self._study = task.study
        self._workers = _workers(task, options)
        self._variables = task.variables
        self._options = options
        self._check = check
        self._progress = Progress(options.budget, options.n_trials, options.progress)
        self._deadline = time.monotonic() + (
            math.inf if options.timeout is None else options.timeout)
        self._running: dict[int, Trial] = {}
        self._error: BaseException | None = None
        self._failures = 0  # in a row
        self._last_cause: str | None = None
        self._gave_up = False
        # By name: the range and the number of trials that asked for it; None if they disagree.
        self._ranges: dict[str, tuple[Param, int] | None] = {}
        self.started = 0

    def _wants_trial(self) -> bool:
        limit = self._options.n_trials
        return (len(self._running) < self._options.jobs and (limit is None or self.started < limit)
                and self._error is None and not self._gave_up and not self._study._stopped
                and time.monotonic() < self._deadline)

    def _start_trials(self) -> bool:
        """Returns whether a worker stays idle until a running trial ends."""
        while self._wants_trial():
            try:
                with uninterrupted():
                    trial = self._study.ask()
                    self._running[trial.number] = trial
                    if self._check.restart and not self.started:
                        self._check.restart.before_first_trial()
                    self._workers.start(trial)
            except StudyEnded:
                break
            except StudyWaiting as waiting:
                if waiting.own and not self._running:
                    raise StudyWaiting("the remaining trials were returned by ask() and are still "
                                       "running: call tell() for them first") from None
                return True
            self.started += 1
        return False

    def _record(self, trial: Trial, outcome: Outcome) -> None:
        if outcome.state is None:
            raise outcome.error or KeyboardInterrupt
        failed = outcome.state == "failed"
        tags = {**outcome.tags, **({} if failed else self._check.tags(outcome.opened))}
        with uninterrupted():
            self._study._end(trial, outcome.state, outcome.results, outcome.cause, tags)
            del self._running[trial.number]
        if self._check.restart:
            self._check.restart.after_trial(trial)
        self._error = self._error or outcome.error
        self._failures = self._failures + 1 if failed else 0
        if self._failures >= FAILURES_IN_A_ROW_MAX and self._options.n_trials is None:
            self._gave_up, self._last_cause = True, outcome.cause
        self._count_ranges(trial, outcome.ranges)
        self._study._warn_of_modified_choices(trial, isinstance(self._workers, Threads))
        if self._variables is not None:
            self._variables.check(outcome.changes)
        if outcome.warn:
            warn(f"trial {trial.number} failed: {outcome.cause}")
        if self._options.collect_garbage:
            gc.collect()
        if not failed or self._options.budget is None:
            self._progress.update(self._study)
        for callback in self._options.callbacks if outcome.error is None else ():
            callback(self._study, trial)

    def _count_ranges(self, trial: Trial, ranges: Mapping[str, Param]) -> None:
        for name, param in ranges.items():
            known = self._ranges.get(name, (param, 0))
            weight = SAME_RANGES_MIN if name == next(iter(trial), None) else 1
            self._ranges[name] = (param, known[1] + weight) if known and known[0] == param else None

    def _warn_of_best_outside(self) -> None:
        """An open space only widens, so the study itself does not know of a narrowed range."""
        if not self._ranges or not self._study._has_best():
            return
        row = self._study._best_row()
        for key, value in row["params"].items():
            name = self._study._space.name(key)
            param, count = self._ranges.get(name) or ({}, 0)
            if count >= SAME_RANGES_MIN and not allows(param, value) and (
                    self._study._first_warning(key)):
                warn(f"the best trial, {row['number']}, has {name}={value}, but the function now "
                     f"asks for {describe(param)}. Earlier trials still count; pass new=True to "
                     "start from scratch")

    def _give_up(self) -> None:
        message = (f"the search stopped after {FAILURES_IN_A_ROW_MAX} failed trials in a row, the "
                   f"last one: {self._last_cause}")
        if not self._study._has_best():
            raise WinnowError(message)
        warn(message)

    def run(self) -> None:
        try:
            while (waiting := self._start_trials()) or self._running:
                done = self._workers.collect(WAIT_S if waiting else POLL_S)
                if done is not None:
                    self._record(*done)
        finally:
            with uninterrupted():
                self._workers.close()
                for trial in self._running.values():
                    with contextlib.suppress(WinnowError):  # do not hide the first error
                        self._study._release(trial)
        self._progress.finish(self._study)
        if self._error is not None:
            raise self._error
        if self._gave_up:
            self._give_up()
        self._warn_of_best_outside()


def _workers(task: Task, options: Options) -> Workers:
    gpus = task.study._info.get("gpus", 0)
    if options.processes:
        environments = worker_environments(gpus, options.jobs)
        options.jobs = len(environments)
        return Processes(task, environments)
    if options.jobs > 1:
        if gpus >= 1:
            warn("all threads see the same GPUs; pass processes=True to give each trial its own")
        return Threads(task)
    return CallingThread(task)


def optimize(study: Study, function: Objective, options: Options) -> None:
    """Runs trials until the study ends, or n_trials or the timeout is reached."""
    if not callable(function):
        raise TypeError(f"the function is {function!r}, expected a callable that takes a trial")
    if options.jobs == -1:
        options.jobs = len(os.sched_getaffinity(0))
    if options.jobs < 1:
        raise ValueError("jobs must be at least 1, or -1 for one per CPU")
    check = FunctionCheck(study, function)
    if options.check_function and (message := check.before()):
        warn(message)
    if options.check_function and (message := check.time_notice()):
        print(f"winnow: {message}", file=sys.stderr)
    catch = (options.catch,) if isinstance(options.catch, type) else tuple(options.catch)
    variables = (WorkerVariables(check.fingerprint.used, options.jobs)
                 if options.processes and options.check_function else None)
    task = Task(study, function, catch, Pruning("should_prune" in check.fingerprint.words),
                ReadObserver(named_files(check.fingerprint.strings)), variables)
    study._stopped = False
    run = _Run(task, options, check)
    check.around_trials(run.run, checks_variables=options.check_function)
    if options.check_function and (message := check.after(called=run.started > 0)):
        warn(message)


def _attach_trials(error: BaseException, study: Study) -> None:
    """Without a home, the trials would be lost with the study."""
    trials = [trial for trial in study.trials if trial.state == "finished"]
    if vars(error).setdefault("trials", trials) is trials and trials:
        print(f"winnow: the finished trials ({len(trials)}) are only in the exception's `trials` "
              'attribute; pass home="DIRECTORY" to store and resume a search', file=sys.stderr)


def _with_budget(arguments: dict[str, Any], trials: int | None, options: Options) -> dict[str, Any]:
    """Makes `trials` the study's budget, so that it is shared by all processes and by calls with
    the same home."""
    if trials is not None and trials < 1:
        raise ValueError("trials must be at least 1")
    budget = arguments.get("budget", {"trials": TRIALS_DEFAULT} if options.n_trials is None else {})
    if isinstance(budget, Mapping):
        budget = dict(budget) if trials is None else {**budget, "trials": trials}
        options.budget = budget.get("trials")
    return {**arguments, "budget": budget}


def _search(function: Objective, space: Space | None, trials: int | None, n_trials: int | None,
            jobs: int | None, n_jobs: int | None, processes: bool, timeout: float | None,
            catch: Exceptions, progress: bool | None, check_function: bool, goal: Goal,
            **of_study: Any) -> FinishedTrial:
    if trials is not None and n_trials is not None:
        raise TypeError("pass either trials (in the whole study) or n_trials (in this call)")
    if jobs is not None and n_jobs is not None:
        raise TypeError("pass either jobs or n_jobs, which mean the same")
    jobs = n_jobs if jobs is None else jobs
    options = Options(n_trials=n_trials, timeout=timeout, jobs=1 if jobs is None else jobs,
                      processes=processes, catch=catch, progress=progress,
                      check_function=check_function)
    arguments = _with_budget({"goal": goal, **given(**of_study)}, trials, options)
    with open_study(function, space, arguments, options.check_function) as study:
        try:
            optimize(study, function, options)
        except BaseException as error:
            if arguments.get("home") is None and arguments.get("connect") is None:
                with contextlib.suppress(Exception):  # do not hide the first error
                    _attach_trials(error, study)
            raise
        return study.best_trial


@accepts_any_section
def minimize(function: Objective, space: Space | None = None, trials: int | None = None, *,
             n_trials: int | None = None, jobs: int | None = None, n_jobs: int | None = None,
             processes: bool = False, timeout: float | None = None, catch: Exceptions = (),
             progress: bool | None = None, check_function: bool = True, home: StrPath | None = None,
             name: str = NAME_DEFAULT, goal: Goal = "min", new: bool = False,
             connect: str | None = None, key: StrPath | None = None, seed: int | None = None,
             search: Section | None = None, stop: Section | None = None,
             budget: Section | None = None, constraints: Items | None = None,
             enqueue: Items | None = None, repeats: int | Section | None = None,
             open: bool | None = None, forbid: Items | None = None, order: Items | None = None,
             sum: Items | None = None, run: Section | None = None, experiment: str | None = None,
             tags: Mapping[str, str] | None = None,
             sections: Section | None = None) -> FinishedTrial:
    """Minimizes a function and returns the best trial, whose `study` has all trials.

    `home` and the arguments after it are those of Study.

    Args:
        function: Takes a Trial and returns its value. If that is None or NaN, the trial fails.
        space: The parameters by name. Omit it if the function calls trial.suggest_float() etc.
        trials: Number of finished or pruned trials in the study, 100 by default. With `home`, a
            later call resumes until it is reached.
        n_trials: Instead of `trials`, as in Optuna: the trials of this call, failed ones too.
        jobs, n_jobs: Number of concurrent trials, 1 by default; -1 is one per CPU.
        processes: Run them in forked processes instead of threads, for CPU-bound functions.
        timeout: Start no trial after this many seconds.
        catch: One or several exception types that fail only the trial. Others end the search.
        progress: Show the progress. By default, terminals and notebooks do.
        check_function: Ask, or start another study, if the stored results are of another function.
    """
    return _search(**locals())


@accepts_any_section
def maximize(function: Objective, space: Space | None = None, trials: int | None = None, *,
             n_trials: int | None = None, jobs: int | None = None, n_jobs: int | None = None,
             processes: bool = False, timeout: float | None = None, catch: Exceptions = (),
             progress: bool | None = None, check_function: bool = True, home: StrPath | None = None,
             name: str = NAME_DEFAULT, goal: Goal = "max", new: bool = False,
             connect: str | None = None, key: StrPath | None = None, seed: int | None = None,
             search: Section | None = None, stop: Section | None = None,
             budget: Section | None = None, constraints: Items | None = None,
             enqueue: Items | None = None, repeats: int | Section | None = None,
             open: bool | None = None, forbid: Items | None = None, order: Items | None = None,
             sum: Items | None = None, run: Section | None = None, experiment: str | None = None,
             tags: Mapping[str, str] | None = None,
             sections: Section | None = None) -> FinishedTrial:
    """Like minimize(), but returns the trial with the highest value."""
    return _search(**locals())

# SPDX-License-Identifier: Apache-2.0
"""Chooses where the trials of a local sweep run, and runs them in the driver or its forks."""
from __future__ import annotations

import contextlib
import enum
import functools
import os
import resource
import signal
import socket
import time
from collections.abc import Callable, Iterator
from typing import TYPE_CHECKING, Any

from winnow import _fork
from winnow._program import WinnowError
from winnow._reads import ReadObserver
from winnow._sweep_driver import SweepDriver
from winnow.optuna_runner import agent, codec, objective, seeds, server, variables, workers
from winnow.optuna_runner.attempts import Appends, kill_orphans, reusing_directories
from winnow.optuna_runner.script import notify
from winnow.optuna_runner.script_files import installed_files
from winnow.optuna_runner.separate import FILES_MAX, SeparateTrials
from winnow.optuna_runner.state import SweepDirectory
from winnow.optuna_runner.storages import close_connections
from winnow.optuna_runner.study_writer import StudyWriter

if TYPE_CHECKING:
    from winnow.optuna_runner.driver import Driver


class Place(enum.Enum):
    DRIVER = enum.auto()
    WORKERS = enum.auto()
    REPLAY = enum.auto()


def explain_options(driver: Driver, n_jobs: int) -> None:
    options = driver.options
    if options.is_default(n_jobs) and not options.quiet:
        driver.warn_once("slots", "trials run one at a time, as under Optuna; --slots N runs them "
                         "in parallel")
    if options.keeps_files and not options.quiet:
        driver.warn_once("copies", "with keep_files, trials run in copies of this directory, so "
                         "the script cannot load the files that they save. Only those of the best "
                         "trials are kept, as artifacts; keep_files.best sets their number")


def choose_place(driver: Driver, n_jobs: int) -> Place:
    options = driver.options
    if not options.can_delegate:
        return Place.REPLAY
    if options.can_use_driver and options.is_sequential(n_jobs):
        return Place.DRIVER
    close_connections()
    _fork.detach_tqdm()
    _fork.before_fork()
    obstacle = driver.fork_check.obstacle(driver.run.lock_descriptor)
    if obstacle and not driver.options.quiet:
        driver.warn_once("fork", f"the script {obstacle}, so it cannot be forked, and its code "
                         "before optimize runs again for trials; --slots 1 avoids that")
    return Place.REPLAY if obstacle else Place.WORKERS


def _modified_times(names: set[str]) -> set[tuple[str, int]]:
    times = set()
    for name in filter(os.path.isfile, names):
        with contextlib.suppress(OSError):
            times.add((os.path.abspath(name), os.stat(name).st_mtime_ns))
    return times


def _has_children() -> bool:
    """In this process group, all of which gets the terminal's signals."""
    with contextlib.suppress(ChildProcessError):
        os.waitid(os.P_PGID, os.getpgrp(), os.WEXITED | os.WNOHANG | os.WNOWAIT)
        return True
    return False


@contextlib.contextmanager
def _watching_interrupts(sweep: SweepDriver,
                         trial: server.DelegatedTrial) -> Iterator[Callable[[bool], None]]:
    """Ctrl-C lets a trial finish, unless it may have killed the trial's subprocesses too. Yields a
    function that raises if the result cannot be trusted, given whether the trial has failed."""
    previous: Any = signal.getsignal(signal.SIGINT)
    reaped = resource.getrusage(resource.RUSAGE_CHILDREN)
    is_affected = False

    def check(has_failed: bool) -> None:
        if trial.is_stopped():
            raise server.TrialStopped
        if is_affected or (sweep.interrupted and has_failed):
            raise KeyboardInterrupt

    def handle(number: int, frame: Any) -> None:
        nonlocal is_affected
        previous(number, frame)
        # A child may be reaped just before this runs.
        is_affected = _has_children() or resource.getrusage(resource.RUSAGE_CHILDREN) != reaped
        if is_affected:
            raise KeyboardInterrupt

    if sweep.handles_interrupts:
        signal.signal(signal.SIGINT, handle)
    try:
        yield check
    finally:
        if is_affected:
            notify("the trial has used subprocesses, which Ctrl-C may have killed, so it stops now "
                   "and runs again when you resume")
        if signal.getsignal(signal.SIGINT) is handle:
            signal.signal(signal.SIGINT, previous)


class LocalTrials:
    """The trials of one sweep."""

    def __init__(self, driver: Driver, study: Any, arguments: dict[str, Any], job: dict[str, Any],
                 files: SweepDirectory, writer: StudyWriter) -> None:
        self._driver = driver
        self._study = study
        self._arguments = arguments
        self._job = job
        self._files = files
        self._writer = writer
        self._codec = codec.Codec(arguments["func"])
        self._reads = ReadObserver(job.get("named", ()))
        self.started: set[int] = set()  # The indexes of those that ran in the driver.

    def _run_in_worker(self, trials: SeparateTrials, names: set[str]) -> int:
        """The agent does not see a worker's writes. `names` reveal most of native code's."""
        before = _modified_times(names)

        def add_written(result: dict[str, Any]) -> None:
            tracked = installed_files()
            native = {path for path, _ in _modified_times(names) - before} - tracked.appended
            native -= set(map(os.path.abspath, result["opened"]))  # The user may have edited them.
            result["written"] = sorted(filter(os.path.isfile, tracked.written | native))[:FILES_MAX]

        self._restore_generators()
        return trials.run(self._driver.open_files, add_written)

    @contextlib.contextmanager
    def _worker(self) -> Iterator[Callable[[], int]]:
        _fork.after_fork()
        self._driver.fork_check.reopen_files()
        function = self._arguments["func"]
        trials = SeparateTrials(self._study, self._arguments, self._job, self._files,
                                variables.digests(variables.variables(function)))
        yield functools.partial(self._run_in_worker, trials,
                                variables.dependencies(function).strings())
        trials.close()

    def in_workers(self, listener: socket.socket,
                   sweep: SweepDriver) -> contextlib.AbstractContextManager[None]:
        self._restore_generators = seeds.save_state()
        self._driver.open_files.flush()
        return workers.serving(listener, sweep.id, self._worker)

    def _report_again(self, index: int) -> int:
        """For a result that the driver stored just before it was interrupted, or for its crash."""
        entry = next(entry for entry in self._files.results() if entry["index"] == index)
        result = codec.decode_result(entry["result"], self._job["secret"])
        if result is None:
            return int(entry.get("status", 1))
        ended = self._codec.unpack_trial(result["trial"])
        for name, value in ended.params.items():
            objective.log_param(name, ended.distributions[name], value)
        return objective.report(result, ended, entry["result"])

    def _evaluate(self, index: int, check: Callable[[bool], None]) -> tuple[dict[str, Any], Any]:
        """In the script's own study, where an interrupted trial stays running until it resumes."""
        study, job = self._study, self._job
        if self._writer.has(index):  # The driver was killed before it could store the result.
            ended = self._writer.get(index)
            return objective.describe(study, ended, job, self._codec), ended
        template = objective.running_template(study, job, index, self._codec)
        trial_id = self._writer.write(index, template)
        appends = Appends(self._files.append_journal(), study._storage)
        if appends.is_rerun:
            kill_orphans()
        appends.remove_earlier(f"trial {self._files.name}/{index}", self._driver.open_files)
        with reusing_directories(self._files.directory_journal(index)):
            with appends.recording(self._driver.open_files):
                result, ended = objective.call(study, trial_id, self._arguments, job, self._codec,
                                               self._reads, check)
        return {**result, "warnings": {"appended": appends.finish()},
                "reran_subprocesses": appends.may_have_unseen_repeats()}, ended

    def _call(self, trial: server.DelegatedTrial, entry: dict[str, Any],
              sweep: SweepDriver) -> int:
        """Completes and stores the entry, and returns the exit status."""
        if objective.cancel_if_stopped(entry["index"], self._files):
            return 0
        self.started.add(entry["index"])
        entry["params"] = agent.proposed_values()
        with self._driver.supervisor.running(self._files, entry), self._output.interruptible(trial):
            with _watching_interrupts(sweep, trial) as check:
                result, ended = self._evaluate(entry["index"], check)
        entry["result"] = codec.encode_result(result, self._job["secret"])
        entry["elapsed"] += time.time() - entry["start"]
        self._files.add_result(entry)
        return objective.report(result, ended, entry["result"])

    def _serve(self, trial: server.DelegatedTrial, entry: dict[str, Any], sweep: SweepDriver,
               is_known: bool) -> None:
        try:
            with trial.entered(), self._output.logged(trial):
                status = (self._report_again(entry["index"]) if is_known
                          else self._call(trial, entry, sweep))
        except (server.TrialStopped, WinnowError, OSError):
            if not trial.is_stopped():
                raise
        except KeyboardInterrupt:
            # The trial would count as failed if its connection closed first.
            sweep.stop_trials()
            sweep.wait_for(trial.connection.fileno())
            raise
        else:
            trial.send_status(status)
            sweep.wait_for(trial.connection.fileno())  # until it has relayed all output

    def in_driver(self, listener: socket.socket, sweep: SweepDriver, seen: set[int],
                  started: float) -> Iterator[dict[str, Any]]:
        """Yields the entries of the trials, which it has added to the sweep's results."""
        self._output = server.Output(echoes=True)
        with contextlib.closing(self._output):
            while sweep.wait_for(listener.fileno()):
                if (trial := server.accept(listener, sweep.id)) is None:
                    continue
                index = int(trial.environment["WINNOW_TRIAL"])
                entry = {"index": index, "result": "", "start": time.time(),
                         "elapsed": time.monotonic() - started}
                with trial.connection:
                    self._serve(trial, entry, sweep, index in seen)
                if entry["result"]:
                    yield entry

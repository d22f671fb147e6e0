# SPDX-License-Identifier: Apache-2.0
"""Chooses where the trials of a local sweep run, and runs them in forks of the driver."""
from __future__ import annotations

import contextlib
import enum
import functools
import os
import socket
from collections.abc import Callable, Iterator
from typing import TYPE_CHECKING, Any

from winnow._running import fork as _fork
from winnow._sweep_driver import SweepDriver
from winnow.optuna_runner import seeds, variables
from winnow.optuna_runner.script_files import installed_files
from winnow.optuna_runner.state import SweepDirectory
from winnow.optuna_runner.trials import workers
from winnow.optuna_runner.trials.separate import FILES_MAX, SeparateTrials
from winnow.optuna_runner.trials.storages import close_connections

if TYPE_CHECKING:
    from winnow.optuna_runner.driver import Driver


class Place(enum.Enum):
    DRIVER = enum.auto()
    WORKERS = enum.auto()
    REPLAY = enum.auto()


def explain_options(driver: Driver, n_jobs: int) -> None:
    options = driver.options
    gives_tips = options.is_default and not options.quiet and not driver.is_resumed
    if gives_tips and n_jobs == 1:
        driver.warn_once("slots", "trials run one at a time, as under Optuna; --slots N runs them "
                         "in parallel")
    elif gives_tips and options.uses_driver and not options.forces_threads:
        driver.warn_once("threads", "n_jobs runs trials in threads, as under Optuna; --slots N "
                         "uses processes, which is faster for Python code")
    if options.keeps_files and not options.quiet:
        driver.warn_once("copies", "with keep_files, trials run in copies of this directory, so "
                         "the script cannot load the files that they save. Only those of the best "
                         "trials are kept, as artifacts; keep_files.best sets their number")


def choose_place(driver: Driver) -> Place:
    options = driver.options
    if not options.can_delegate:
        return Place.REPLAY
    if options.uses_driver:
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


class ForkedTrials:
    """The trials of one sweep."""

    def __init__(self, driver: Driver, study: Any, arguments: dict[str, Any], job: dict[str, Any],
                 files: SweepDirectory) -> None:
        self._driver = driver
        self._study = study
        self._arguments = arguments
        self._job = job
        self._files = files

    def _run_in_worker(self, trials: SeparateTrials, names: set[str]) -> int:
        """The agent does not see a worker's writes. `names` reveal most of native code's."""
        before = _modified_times(names)

        def add_written(result: dict[str, Any]) -> None:
            tracked = installed_files().uses
            native = {path for path, _ in _modified_times(names) - before} - tracked.appended
            native -= set(map(os.path.abspath, result["opened"]))  # The user may have edited them.
            result["written"] = sorted(filter(os.path.isfile, tracked.written | native))[:FILES_MAX]
            self._files.add_checked_files(result["written"])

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

    def serving(self, listener: socket.socket,
                sweep: SweepDriver) -> contextlib.AbstractContextManager[None]:
        self._restore_generators = seeds.save_state()
        self._driver.open_files.flush()
        return workers.serving(listener, sweep.id, self._worker)

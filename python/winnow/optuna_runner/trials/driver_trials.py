# SPDX-License-Identifier: Apache-2.0
"""Runs trials in the driver, in the script's own study. An interrupted trial stays running there
until it resumes."""
from __future__ import annotations

import contextlib
import resource
import signal
import socket
import time
from collections.abc import Callable, Generator, Iterator
from typing import TYPE_CHECKING, Any

from winnow._changes.reads import ReadObserver
from winnow._program import WinnowError
from winnow._sweep_driver import SweepDriver
from winnow.optuna_runner import codec, termination
from winnow.optuna_runner.script import notify
from winnow.optuna_runner.state import SweepDirectory
from winnow.optuna_runner.study_writer import StudyWriter
from winnow.optuna_runner.syscalls import has_children
from winnow.optuna_runner.trials import agent, objective, server
from winnow.optuna_runner.trials.attempts import Appends, kill_subprocesses, reusing_directories

if TYPE_CHECKING:
    from winnow.optuna_runner.driver import Driver

# Those of trials that have ended, and that were added to the sweep's results.
Entries = Generator[dict[str, Any], None, None]


class DriverTrials:
    """What the trials of one sweep share. `seen` has the indexes of those that have a result, and
    `origin` is the monotonic time at which the call of optimize began. `before_result` gets the
    index of a trial that the study is about to be told of."""

    def __init__(self, driver: Driver, study: Any, arguments: dict[str, Any], job: dict[str, Any],
                 files: SweepDirectory, writer: StudyWriter, seen: set[int], origin: float,
                 before_result: Callable[[int], None]) -> None:
        self.driver = driver
        self.study = study
        self.arguments = arguments
        self.job = job
        self.files = files
        self.writer = writer
        self.seen = seen
        self.origin = origin
        self.before_result = before_result
        self.codec = codec.Codec(arguments["func"])
        self.reads = ReadObserver(job.get("named", ()))
        self.started: set[int] = set()


class DriverTrial:
    """Unless `skip` ends it, its steps are `begin`, `run` and `finish`. All need the trial's
    environment, and all but `run` belong in the main thread."""

    def __init__(self, shared: DriverTrials, delegate: server.DelegatedTrial) -> None:
        self._shared = shared
        self._reaped = resource.getrusage(resource.RUSAGE_CHILDREN)
        self.delegate = delegate
        self.index = delegate.index
        self.entry: dict[str, Any] = {"index": self.index, "result": "", "start": time.time(),
                                      "elapsed": time.monotonic() - shared.origin}
        self.is_cut_short = False

    def _report_again(self) -> int:
        """For a result that the driver stored just before it was interrupted, or for its crash."""
        shared = self._shared
        entry = next(entry for entry in shared.files.results() if entry["index"] == self.index)
        result = codec.decode_result(entry["result"], shared.job["secret"])
        if result is None:
            return int(entry.get("status", 1))
        ended = shared.codec.unpack_trial(result["trial"])
        for name, value in ended.params.items():
            objective.log_param(name, ended.distributions[name], value)
        return objective.report(result, ended, entry["result"])

    def _store(self, result: dict[str, Any], ended: Any) -> int:
        entry = self.entry
        entry["result"] = codec.encode_result(result, self._shared.job["secret"])
        entry["elapsed"] += time.time() - entry["start"]
        self._shared.files.add_result(entry)
        return objective.report(result, ended, entry["result"])

    def skip(self) -> int | None:
        """Returns the exit status, or None if the objective must be called."""
        shared = self._shared
        if self.index in shared.seen:
            return self._report_again()
        if objective.cancel_if_stopped(self.index, shared.files):
            return 0
        shared.started.add(self.index)
        self.entry["params"] = agent.proposed_values()
        if not shared.writer.has(self.index):
            return None
        ended = shared.writer.get(self.index)  # The driver was killed before it could store that.
        return self._store(objective.describe(shared.study, ended, shared.job, shared.codec), ended)

    def begin(self, is_alone: bool) -> None:
        shared, study = self._shared, self._shared.study
        template = objective.running_template(study, shared.job, self.index, shared.codec)
        trial_id = shared.writer.write(self.index, template)
        self._appends = Appends(shared.files.append_journal(), study._storage, is_alone)
        if self._appends.is_rerun:
            kill_subprocesses(of_earlier_attempts=True)
        if is_alone:
            self._appends.remove_earlier(f"trial {shared.files.name}/{self.index}",
                                         shared.driver.open_files)
        self._call = objective.Call(study, trial_id, shared.arguments, shared.job, shared.codec)

    def run(self, on_return: Callable[[], None] = lambda: None) -> None:
        def note_return() -> None:
            """Later, winnow's own subprocesses may have ended too."""
            self._reran_subprocesses = self._appends.may_have_unseen_repeats()
            on_return()

        shared = self._shared
        with shared.driver.supervisor.running(shared.files, self.entry):
            with reusing_directories(shared.files.directory_journal(self.index)):
                with self._appends.recording(shared.driver.open_files):
                    self._call.run(shared.reads, note_return)

    @property
    def is_told(self) -> bool:
        """Then the study has its result, and it must not run again."""
        return self._call.is_told

    def _has_subprocesses(self) -> bool:
        """A child may have been reaped just before this."""
        return has_children() or resource.getrusage(resource.RUSAGE_CHILDREN) != self._reaped

    def forget_ended_subprocesses(self) -> None:
        """In the main thread, which has by then handled any Ctrl-C that killed one."""
        self._reaped = resource.getrusage(resource.RUSAGE_CHILDREN)

    def note_interrupt(self) -> bool:
        """Ctrl-C lets a trial finish, unless it may have killed the trial's subprocesses too."""
        self.is_cut_short |= self._has_subprocesses()
        return self.is_cut_short

    def explain_interrupt(self) -> None:
        if self.is_cut_short:
            notify(f"trial {self._shared.files.name}/{self.index} stops now and runs again when "
                   "you resume, because Ctrl-C may have killed subprocesses that it needs")

    def _check_result(self, got_signal: bool = False) -> None:
        if self.delegate.is_stopped():
            raise server.TrialStopped
        if self.is_cut_short or (got_signal and self._call.has_raised):
            raise KeyboardInterrupt

    def finish(self, got_signal: bool = False, **details: Any) -> int:
        """Returns the exit status, or raises if the result cannot be trusted. `got_signal`: Ctrl-C
        has reached the objective's thread, and may be the cause of an exception."""
        if not self.is_told:
            self._check_result(got_signal)
            self._shared.before_result(self.index)
        result, ended = self._call.finish()
        result.update(details, warnings={"appended": self._appends.finish()},
                      reran_subprocesses=self._reran_subprocesses)
        return self._store(result, ended)

    @contextlib.contextmanager
    def unless_stopped(self) -> Iterator[None]:
        """Ignores the errors of a trial that the agent has ended."""
        try:
            yield
        except (server.TrialStopped, WinnowError, OSError):
            if not self.delegate.is_stopped():
                raise
            # The stop is raised at any point, also within the supervisor's own cleanup.
            self._shared.driver.supervisor.forget(self.entry)


@contextlib.contextmanager
def on_interrupt(sweep: SweepDriver, note: Callable[[], bool],
                 raises: bool = False) -> Iterator[None]:
    """Calls `note` at Ctrl-C. It returns whether no running trial can finish."""
    previous: Any = signal.getsignal(signal.SIGINT)

    def handle(number: int, frame: Any) -> None:
        sweep.lets_trials_finish = not note()
        previous(number, frame)
        if raises and not sweep.lets_trials_finish:
            raise KeyboardInterrupt

    if sweep.handles_interrupts:
        signal.signal(signal.SIGINT, handle)
    try:
        yield
    finally:
        if signal.getsignal(signal.SIGINT) is handle:
            signal.signal(signal.SIGINT, previous)


def _call(trial: DriverTrial, output: server.Output, sweep: SweepDriver,
          on_end: Callable[[], object]) -> int:
    if (status := trial.skip()) is not None:
        return status
    with output.interruptible(trial.delegate):
        with on_interrupt(sweep, trial.note_interrupt, raises=True):
            trial.begin(is_alone=True)
            trial.run()
    on_end()
    return trial.finish(got_signal=sweep.interrupted)


def _serve(trial: DriverTrial, output: server.Output, sweep: SweepDriver,
           on_end: Callable[[], object]) -> None:
    delegate = trial.delegate
    try:
        with trial.unless_stopped():
            with delegate.entered(), output.logged(delegate):
                status = _call(trial, output, sweep, on_end)
            delegate.send_status(status)
    except KeyboardInterrupt:
        trial.explain_interrupt()
        # The trial would count as failed if its connection closed first.
        sweep.stop_trials()
        sweep.wait_for(delegate.connection.fileno())
        raise
    sweep.wait_for(delegate.connection.fileno())  # until it has relayed all output


def in_sequence(shared: DriverTrials, listener: socket.socket, sweep: SweepDriver) -> Entries:
    with contextlib.closing(server.Output(echoes=True)) as output:
        while sweep.wait_for(listener.fileno()):
            if (delegate := server.accept(listener, sweep.id)) is None:
                continue
            with contextlib.ExitStack() as until_accepted:
                with delegate.connection:
                    _serve(trial := DriverTrial(shared, delegate), output, sweep,
                           lambda: until_accepted.enter_context(termination.delayed()))
                if trial.entry["result"]:
                    yield trial.entry

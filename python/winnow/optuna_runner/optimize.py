# SPDX-License-Identifier: Apache-2.0
"""One call of Study.optimize in the driver."""
from __future__ import annotations

import compileall
import contextlib
import copy
import dataclasses
import functools
import json
import math
import os
import pickle
import shutil
import socket
import subprocess
import sys
import time
from collections.abc import Iterator
from typing import TYPE_CHECKING, Any

import optuna
from optuna.progress_bar import _ProgressBar
from optuna.trial import TrialState

from winnow._interrupts import uninterrupted
from winnow._program import WinnowError, program
from winnow._sweep_driver import EndedTrial, SweepDriver, query_home
from winnow.optuna_runner import codec, seeds, sweep_file, syscalls, termination, variables
from winnow.optuna_runner.inputs import SweepInputs
from winnow.optuna_runner.resuming.differences import REPEATED, UNPICKLED
from winnow.optuna_runner.resuming.resume import CallRecord
from winnow.optuna_runner.resuming.setup_attributes import reachable_keys, recorded_attributes
from winnow.optuna_runner.script import PACKAGE_DIR, Refused, notify, quoted
from winnow.optuna_runner.state import (CALLED_BACK, EXIT_FILE, SweepDirectory, all_trials,
                                        read_pickle, user_modules, write_file)
from winnow.optuna_runner.study_writer import StudyWriter, blank_trial, next_trial_id
from winnow.optuna_runner.trials import objective, server
from winnow.optuna_runner.trials.attempts import Appends
from winnow.optuna_runner.trials.conflicts import Conflicts, readable
from winnow.optuna_runner.trials.driver_trials import DriverTrials, Entries, in_sequence
from winnow.optuna_runner.trials.local import ForkedTrials, Place, choose_place, explain_options
from winnow.optuna_runner.trials.pruning import EQUIVALENT_PRUNERS
from winnow.optuna_runner.trials.threads import in_threads, thread_count
from winnow.optuna_runner.trials.trial_warnings import TrialWarnings

if TYPE_CHECKING:
    from winnow.optuna_runner.driver import Driver

# Where the job's files are in a packaged project, which excludes the home.
PACKAGED_DIRECTORY = ".winnow-optuna"
ARTIFACT_WAIT_S = 600.0

_logger = optuna.logging.get_logger("optuna.study._optimize")


@functools.cache
def _compile_package() -> None:
    """Otherwise each run and each separate trial would compile winnow's own code again."""
    if sys.dont_write_bytecode and os.access(PACKAGE_DIR, os.W_OK):
        compileall.compile_dir(os.path.dirname(PACKAGE_DIR), quiet=2)


def _limit_trials(sweep: SweepDriver, count: int | str) -> None:
    with contextlib.suppress(WinnowError):  # It has been stopped.
        sweep.query("edit", f"--set=run.parallel={count}")


@dataclasses.dataclass
class _Sweep:
    files: SweepDirectory
    job: dict[str, Any]
    writer: StudyWriter
    seen: set[int] = dataclasses.field(default_factory=set)  # the indexes of accepted trials
    unhandled: list[dict[str, Any]] = dataclasses.field(default_factory=list)  # stored results


class OptimizeCall:
    """Usually one sweep. When a callback or the objective adds trials to the study, the sweep
    drains and another continues, because the numbers of running trials are already in use."""

    def __init__(self, driver: Driver, study: Any, arguments: dict[str, Any]) -> None:
        self._driver = driver
        self._run = driver.run
        self._options = driver.options
        self._study = study
        self._arguments = arguments
        self._callbacks = list(arguments["callbacks"] or ())
        self._codec = codec.Codec(arguments["func"],
                                  driver.distributions.setdefault(study.study_name, {}))
        self._check_support()
        self._call = CallRecord(driver, study, arguments)
        self._signature, self._record = self._call.signature, self._call.stored
        self._is_sequential = self._options.is_sequential(arguments["n_jobs"])
        self._thread_errors: dict[int, BaseException | None] = {}  # Of callbacks, by index.
        self._is_in_memory = isinstance(study._storage, optuna.storages.InMemoryStorage)
        self._deferred: list[Any] = []
        self.error: BaseException | None = None
        self._count = 0
        self._started = time.monotonic()
        self._progress: Any = None
        self._process: SweepDriver | None = None
        self._conflicts: Conflicts | None = None
        self._latest: _Sweep | None = None
        self._attrs = self._codec.pack_study(study)
        self._changed_keys: set[str] = set()  # Of the study's user attributes.
        self._warnings = TrialWarnings(driver, study, arguments["func"], self._call)
        self._place = Place.REPLAY
        self._keeps_generators = False
        self._quickly_saved: int | None = None  # The count, if the snapshot may lack variables.

    def is_in_objective(self) -> bool:
        return objective.is_running()

    def current_trial(self) -> str | None:
        """The name of the one whose objective this thread is running."""
        index = os.environ.get("WINNOW_TRIAL")
        return f"{self._latest.files.name}/{index}" if index and self._latest else None

    def owns(self, study: Any) -> bool:
        """Elsewhere than in the driver, a trial has a storage of its own."""
        return bool(study.study_name == self._study.study_name) and (
            self._place is Place.DRIVER or not self.is_in_objective())

    def defer(self, study: Any, trial: Any) -> bool:
        if self.owns(study):
            trial._validate()
            self._deferred.append(copy.deepcopy(trial))
        return self.owns(study)

    # ---- the call ----

    def _check_support(self) -> None:
        unused = sweep_file.search_section(self._study, self._options)[1]
        sweep_file.stop_section(self._study, self._options)
        if unused:
            name = type(sweep_file.base_sampler(self._study.sampler)[0]).__name__
            self._driver.warn_once(f"{name} {unused}", f"{name}: winnow's sampler has no "
                                   f"equivalent of {quoted(unused)}, and runs without")

    def _choose_place(self) -> None:
        self._place = choose_place(self._driver)
        self._keeps_generators = self._place is Place.DRIVER
        if self._place is Place.DRIVER and not self._is_sequential and (
                not self._options.forces_threads and (names := self._call.known_conflicts())):
            self._explain_conflicts(names)
            self._is_sequential = True
        _compile_package()

    def _remaining(self) -> int | None:
        total = self._record["n_trials"]
        return None if total is None else max(0, total - self._count)

    def _seconds_left(self) -> float:
        timeout = self._arguments["timeout"]
        return math.inf if timeout is None else float(self._started + timeout - time.monotonic())

    def _is_over(self) -> bool:
        """Like Optuna, it runs one trial however short the timeout is."""
        timed_out = self._seconds_left() <= 0 and (
            self._count > 0 or self._arguments["timeout"] <= 0)
        return bool(timed_out or self._study._stop_flag or self.error is not None)

    def _is_interrupted(self) -> bool:
        return termination.is_requested() or (
            self._process is not None and self._process.interrupted)

    def _stop_reason(self) -> str:
        if self.error is not None:
            return f"{type(self.error).__name__} was raised"
        if self._seconds_left() <= 0 and not self._study._stop_flag:
            return "the timeout has passed"
        if self._deferred and not self._study._stop_flag:
            return "trials were added to the study; a new sweep continues with them"
        return "study.stop was called"

    def run(self) -> None:
        restore_generators = seeds.save_state()
        self._study._stop_flag = False
        self._study._thread_local.in_optimize_loop = True
        explain_options(self._driver, self._arguments["n_jobs"])
        self._progress = _ProgressBar(self._arguments["show_progress_bar"],
                                      self._record["n_trials"], self._arguments["timeout"])
        try:
            self._run_sweeps()
        except KeyboardInterrupt as interrupt:  # The script may catch it and continue.
            self._note_interrupt()
            self._add_to_replay(interrupt)
            raise
        finally:
            self._study._thread_local.in_optimize_loop = False
            self._progress.close()
            if not self._keeps_generators:  # Replays do not draw what callbacks do.
                restore_generators()
        self._call.finish()
        self._add_to_replay(self.error)
        if self.error is not None:
            raise self.error

    def _note_interrupt(self) -> None:
        """Optuna fails the running trials. In a storage, that must wait until the script has gone
        on without them, because a finished trial cannot run again."""
        if (sweep := self._latest) is None:
            return
        aborted = {index: self._codec.pack_trial(one)
                   for index, one in sweep.writer.running().items()}
        self._call.note_interrupt({**self._state(), "aborted": aborted})
        self._driver.on_abandon = sweep.writer.fail_running
        if self._is_in_memory:
            sweep.writer.fail_running()
        self._driver.after_interrupt.enter_context(
            self._script_appends(sweep).recording(self._driver.open_files))

    def _script_appends(self, sweep: _Sweep) -> Appends:
        return Appends(sweep.files.path("appends-script"), self._study._storage)

    def _undo_script_appends(self, sweep: _Sweep) -> None:
        """Its handlers may have saved the results so far, and will save them again."""
        appends = self._script_appends(sweep)
        appends.remove_earlier("the code after optimize", self._driver.open_files)
        if paths := appends.left_over():
            notify(f"what the script added to {quoted(paths)} after the interruption stays there")
        appends.finish()

    def _undo_study_attrs(self, sweep: _Sweep) -> None:
        """Those of the trials that run again."""
        indexes = sweep.writer.running().keys() - {entry["index"] for entry in sweep.unhandled}
        kept = self._driver.study_attributes.undo(
            self._study, {f"{sweep.files.name}/{index}" for index in indexes})
        if kept and "user_attrs" in self._call.words:
            notify(f"an interrupted trial had set {quoted(kept)} in study.user_attrs, which "
                   "cannot be undone, so it finds that value when it runs again")

    def _add_to_replay(self, error: BaseException | None) -> None:
        self._driver.replayed.append({
            **self._signature, "study": self._driver.snapshot(self._study, self._codec),
            "error": None if error is None else self._codec.pack(error),
            "cause": str(getattr(error, "__cause__", None) or "")})

    def _run_sweeps(self) -> None:
        sweep, is_exact = self._resume(), self._driver.is_exact
        self._driver.leave_recorded_calls()
        self._call.repeat_interrupt()
        if sweep is not None and is_exact:
            self._undo_script_appends(sweep)
            self._undo_study_attrs(sweep)
        if not self._record["done"]:
            self._driver.study_attributes.settle()
        with self._driver.open_files.shared_with_trials(), contextlib.ExitStack() as stack:
            if not self._record["done"]:
                names = self._driver.random_names
                paths = names.paths(list(self._driver.open_files.directories))
                stack.enter_context(names.files.during_call(self._record, paths))
            continues = sweep is None or self._run_sweep(sweep)
            while (continues and not self._record["done"] and not self._is_over()
                   and self._remaining() != 0):
                self._choose_place()
                continues = self._run_sweep(self._open_sweep(self._create_sweep()))

    def _state(self, ending: int | None = None) -> dict[str, Any]:
        error = self.error and (self._codec.pack(self.error), str(self.error.__cause__ or ""))
        return {
            "count": self._count, "stop": self._study._stop_flag, "error": error,
            "deferred": list(map(self._codec.pack_trial, self._deferred)),
            "in_use": self._conflicts.in_use(ending) if self._conflicts else [],
            "generators": seeds.get_state() if self._keeps_generators else None}

    def _prepare_snapshot(self, files: SweepDirectory, index: int) -> None:
        """Callbacks would change the variables again."""
        if not self._callbacks:
            attrs = self._codec.pack_study(self._study) if self._is_in_memory else self._attrs
            self._call.prepare(f"{files.name}/{index}",
                               {**self._state(index), "attrs": attrs != self._attrs and attrs})

    def _save(self, is_last: bool) -> None:
        with uninterrupted() if is_last else contextlib.nullcontext():
            self._call.save(self._state(), is_last)
        self._quickly_saved = None if is_last else self._count

    @contextlib.contextmanager
    def _completing_snapshot(self, local: DriverTrials, sweep: _Sweep) -> Iterator[None]:
        """Also after an interruption, unless that has cut a trial or its callbacks short."""
        try:
            yield
        except BaseException:
            if self._count and self._quickly_saved == self._count and local.started <= sweep.seen:
                self._save(is_last=True)
            raise
        self._share_attrs(sweep.files)
        self._call.snapshot.has_finished = not self._is_interrupted()
        self._save(is_last=True)

    # ---- resuming ----

    def _restore_attrs(self, packed: dict[str, Any]) -> None:
        """Those that trials have changed in a study in memory. The others may have been edited."""
        setup = recorded_attributes(self._run, self._record)
        changed = {key: value for key, value in packed["user_attrs"].items()
                   if value != setup.get(key)}
        self._codec.set_study_attrs(self._study._storage, self._study._study_id,
                                    {**packed, "user_attrs": changed})

    def _load_results(self, sweep: _Sweep) -> None:
        for entry in sweep.files.results():
            self._started = time.monotonic() - entry["elapsed"]
            if self._count < self._call.progress["count"]:
                self._warnings.check_stored(self._store(entry, sweep),
                                            f"{sweep.files.name}/{entry['index']}")
                self._progress.update(entry["elapsed"], self._study)
            else:
                sweep.unhandled.append(entry)
        if self._is_in_memory and sweep.files.has("study"):
            self._restore_attrs(read_pickle(sweep.files.path("study")))

    def _add_earlier_trials(self, sweep: _Sweep) -> None:
        """Those that callbacks had added before the sweep began."""
        name, study = sweep.job["calls"][-1]["study"]["trials"], self._study
        earlier = read_pickle(os.path.join(self._run.directory, name)) if name else []
        for packed in earlier[len(all_trials(study)):]:
            study._storage.create_new_trial(study._study_id, self._codec.unpack_trial(packed))

    def _resume(self) -> _Sweep | None:
        """Gives the study its recorded trials, and returns their last sweep."""
        sweep, progress = None, self._call.progress
        for name in self._record["sweeps"]:
            if sweep is not None:
                sweep.writer.fail_running()
                self._add_earlier_trials(self._open_sweep(name))
            self._load_results(sweep := self._open_sweep(name))
        for index, packed in progress.get("aborted", {}).items():
            if sweep is not None and not sweep.writer.has(index):
                sweep.writer.write(index, self._codec.unpack_trial(packed))
        self._deferred = list(map(self._codec.unpack_trial, progress.get("deferred", [])))
        self._driver.differences.add(REPEATED, progress.get("in_use", ()))
        self._study._stop_flag |= progress.get("stop", False)
        if attrs := progress.get("attrs"):
            self._restore_attrs(attrs)
        if progress.get("error") and self.error is None:
            self.error = self._codec.unpack_error(*progress["error"])
        if progress.get("generators"):
            seeds.set_state(progress["generators"])
            self._keeps_generators = True
        self._driver.differences.add(UNPICKLED, [text[:80] for text in self._codec.lost])
        self._codec.lost.clear()
        return sweep

    # ---- creating a sweep ----

    def _mlflow_snapshot(self) -> dict[str, Any]:
        if self._options.shares_directory or not self._driver.mlflow.uses_local_store():
            return self._driver.mlflow.snapshot(self._options.pool is None)
        self._driver.warn_once("mlflow", "trials on other hosts cannot reach the script's MLflow "
                               "runs, and start their own; pass a server to set_tracking_uri")
        return {}

    def _job(self) -> dict[str, Any]:
        """Everything that a trial needs apart from its parameters."""
        driver, study = self._driver, self._study
        waiting = study.get_trials(deepcopy=False, states=(TrialState.WAITING,))
        first_number = len(all_trials(study))
        ids = {trial.number: trial._trial_id for trial in waiting}
        ids[first_number] = next_trial_id(study._storage)
        sampler = sweep_file.base_sampler(study.sampler)[0]
        cells = None
        if sweep_file.optuna_class(sampler) == "GridSampler" and (
                "search.sampler" not in self._options.settings):
            # Like Optuna, repeat one cell of an exhausted grid.
            cells = sorted(sampler._get_unvisited_grid_ids(study)) or [0]
        self._run.note_modules(user_modules())
        return {
            "argv": driver.argv, "package": driver.package, "source": driver.source,
            "seed": self._run.record["seed"], "secret": self._run.record["secret"],
            "events": driver.events,
            "calls": [*driver.replayed,
                      {**self._signature, "study": driver.snapshot(study, self._codec)}],
            "files": self._run.modules, "named": self._call.named_files, "avoids_bounds": True,
            "delegates": self._place is not Place.REPLAY,
            "shares_directory": self._options.shares_directory,
            "host": os.uname().nodename, "first_number": first_number, "ids": ids,
            "metrics": sweep_file.objective_metrics(study),
            "is_constrained": sweep_file.constraints_function(study) is not None
            or "set_constraint" in variables.dependencies(self._arguments["func"]).words,
            "waiting": [(trial.number, self._codec.pack_trial(trial)) for trial in waiting],
            "cells": cells, "mlflow": self._mlflow_snapshot(),
            "directories": set(filter(os.path.isdir, list(driver.open_files.directories))),
        }

    def _create_sweep(self) -> str:
        name = self._run.next_sweep_name()
        files = SweepDirectory(os.path.join(self._run.directory, name))
        job = self._job()
        limits = [self._remaining()]
        if job["cells"] is not None:
            limits.append(len(job["waiting"]) + len(job["cells"]))
        location = (files.directory if self._options.shares_directory
                    else os.path.join(PACKAGED_DIRECTORY, name))
        document = sweep_file.sweep_document(self._study, self._options, name, location,
                                             min(filter(None, limits), default=None), job)
        if self._arguments["n_jobs"] > 1:
            document["run"]["parallel"] = int(self._arguments["n_jobs"])
        os.makedirs(files.directory, mode=0o700, exist_ok=True)
        os.makedirs(files.path("directories"), exist_ok=True)
        sweep_file.add_warm_start(document, self._study, self._options, files.path("history.json"))
        write_file(files.path("job"), pickle.dumps(job, codec.PROTOCOL))
        files.mark("results")  # The first trials may ask for them.
        write_file(files.path("sweep.yaml"), sweep_file.as_yaml(document))
        self._record["sweeps"].append(name)
        self._save(is_last=False)
        self._run.save()
        return name

    # ---- running a sweep ----

    def _open_sweep(self, name: str) -> _Sweep:
        files = SweepDirectory(os.path.join(self._run.directory, name))
        job = read_pickle(files.path("job"))
        waiting = [number for number, _ in job["waiting"]]
        writer = StudyWriter(self._study, name, waiting, files.start_times)
        self._latest = _Sweep(files, job, writer)
        return self._latest

    def _list_inputs(self, sweep: _Sweep) -> None:
        inputs = self._driver.inputs[sweep.files.name] = SweepInputs(
            self._driver.loaded, self._run, sweep.files, self._call.named_files,
            loads_once=bool(sweep.job.get("delegates")))
        if data := self._record.get("data"):  # No further trial may follow.
            inputs.add_trial(data, {})
        inputs.save()

    def _run_sweep(self, sweep: _Sweep) -> bool:
        """Returns whether trials were added to the study meanwhile."""
        files = sweep.files
        if sweep.unhandled or not files.has("ended"):
            self._list_inputs(sweep)
        for entry in sweep.unhandled:
            self._accept(entry, sweep)
        if not files.has("ended") and not self._was_stopped(files):
            self._choose_place()
            if not sweep.job.get("delegates"):
                self._place, self._keeps_generators = Place.REPLAY, False
            local = DriverTrials(self._driver, self._study, self._arguments, sweep.job, files,
                                 sweep.writer, sweep.seen, self._started,
                                 functools.partial(self._prepare_snapshot, files))
            with self._completing_snapshot(local, sweep):
                self._check_end(self._launch(sweep, local), files.name)
        sweep.writer.fail_running()
        files.mark("ended")
        files.unmark("stop")  # `winnow reproduce` must be able to run a trial.
        added, self._deferred = self._deferred, []
        for trial in added if self._is_in_memory or not files.has("added") else ():
            self._study._storage.create_new_trial(self._study._study_id, template_trial=trial)
        files.mark("added")
        return bool(added)

    def _choose_pruner(self, sweep: _Sweep) -> None:
        """winnow's pruners see only their sweep, whereas the script's sees the whole study."""
        earlier = [trial for trial in all_trials(self._study) if not sweep.writer.owns(trial)]
        pruner = sweep_file.stop_section(self._study, self._options).get("pruner")
        is_set = any(key.startswith("stop.") for key in self._options.settings)
        sweep.job["batches_reports"] = (
            self._place is Place.DRIVER and pruner in EQUIVALENT_PRUNERS and not is_set)
        if pruner in ("none", "threshold") or not any(one.intermediate_values for one in earlier):
            return
        if self._place is Place.REPLAY or is_set:
            self._driver.warn_once("pruner", f"the pruner of sweep {sweep.files.name} does not "
                                   "compare with the study's earlier trials, so it may prune less "
                                   "than Optuna")
        else:  # Not in the stored job, because `confirm` and `reproduce` must not prune.
            sweep.job["uses_script_pruner"] = True

    def _explain_conflicts(self, names: list[str]) -> None:
        self._driver.warn_once(f"conflicts {readable(names)}", (
            f"trials change {readable(names)}, so they run one at a time despite n_jobs. --slots N "
            "runs them concurrently, in processes with their own variables. --threads does so as "
            "under Optuna, where they can get each other's results"))

    def _note_conflicts(self, names: list[str]) -> None:
        self._record["conflicts"] = names
        self._run.save()
        if self._process is not None and self._remaining() != 0:
            self._explain_conflicts(names)
            _limit_trials(self._process, 1)

    def _in_threads(self, local: DriverTrials, listener: socket.socket,
                    process: SweepDriver) -> Entries:
        self._conflicts = self._conflicts or Conflicts(
            self._call, self._driver.warn_once,
            None if self._options.forces_threads else self._note_conflicts)
        call_back = functools.partial(self._call_back_in_thread, local.files)
        return in_threads(local, listener, process, self._conflicts,
                          call_back if self._callbacks else None)

    def _launch(self, sweep: _Sweep, local: DriverTrials) -> SweepDriver:
        files = sweep.files
        self._choose_pruner(sweep)
        if self._place is not Place.DRIVER:  # Trials may have changed them in the driver before.
            self._write_attrs(files, self._codec.pack_study(self._study))
        with contextlib.ExitStack() as stack:
            # Otherwise quick trials would run ahead of a callback or an error that ends the study.
            if self._options.pool is None:
                stack.enter_context(files.handling_callbacks())
            if self._place is not Place.REPLAY:
                listener = stack.enter_context(server.listening(files))
            process = self._process = stack.enter_context(self._start(files))
            self._is_stopping = False
            if self._record.get("conflicts") and not self._is_sequential:  # with other options
                n_jobs = self._arguments["n_jobs"]
                _limit_trials(process, self._options.settings.get("run.parallel")
                              or (n_jobs if n_jobs > 1 else "all"))
            self._stop_if_over(process, files)
            if self._place is Place.WORKERS:
                forked = ForkedTrials(self._driver, self._study, self._arguments, sweep.job, files)
                stack.enter_context(forked.serving(listener, process))
            elif self._place is Place.DRIVER:
                run = in_sequence if self._is_sequential else self._in_threads
                entries = run(local, listener, process)
                for entry in stack.enter_context(contextlib.closing(entries)):
                    self._accept(entry, sweep)
                    self._stop_if_over(process, files)
            self._follow(process, sweep)
        return process

    def _was_stopped(self, files: SweepDirectory) -> bool:
        """`winnow run` would start such a sweep again from its first trial."""
        if not files.has("launched"):
            return False
        state = query_home(self._options.home, "show", files.name)["state"]
        if state in ("stopped", "failed") and not files.has("stop"):
            notify(f"sweep {files.name} has {state}, so optimize returns without more trials")
        return state in ("stopped", "failed")

    def _capacity_options(self) -> list[str]:
        if self._is_sequential:
            edited = ["--set=run.parallel=1"] if self._record.get("conflicts") else []
            # The sweep would otherwise keep the CPUs of its threads.
            own = ["--slots=1", "--cpus=1"] if edited else ["--slots=1"]
            return own + edited if self._options.is_default else edited
        # Threads that wait for a GPU or a server may outnumber the CPUs.
        count = thread_count(self._arguments["n_jobs"])
        return [f"--slots={count}", f"--cpus={count}"] if self._place is Place.DRIVER else []

    @contextlib.contextmanager
    def _start(self, files: SweepDirectory) -> Iterator[SweepDriver]:
        options = self._options
        for name in self._run.abandoned_sweeps():
            with contextlib.suppress(WinnowError):  # Their scripts are not here to stop them.
                query_home(options.home, "pause", name)
        with contextlib.ExitStack() as stack:
            stack.enter_context(self._run.running_sweep())
            current = os.getcwd()
            os.chdir(options.directory)  # Options may have relative paths.
            try:
                if not options.shares_directory:
                    packaged = os.path.abspath(PACKAGED_DIRECTORY)
                    stack.callback(shutil.rmtree, packaged, ignore_errors=True)
                    shutil.copytree(self._run.directory, packaged, dirs_exist_ok=True,
                                    ignore=shutil.ignore_patterns("results", "history.json"))
                in_driver = self._place is Place.DRIVER
                words = self._capacity_options()
                is_in_loop = self._record["n_trials"] == 1 and self._driver.replayed
                if (is_in_loop or self._arguments["show_progress_bar"]) and not options.quiet:
                    words.append("--quiet")
                sweep = stack.enter_context(SweepDriver(
                    files.path("sweep.yaml"), words + options.run_words, options.home,
                    {"WINNOW_SHARES_TERMINAL": "1", "WINNOW_OPTUNA_SCRIPT": ""} if in_driver
                    else {"WINNOW_OPTUNA_SCRIPT": self._driver.argv[0]}, subprocess.DEVNULL))
            except WinnowError as error:
                if not files.has("launched"):  # The next run may correct the options.
                    self._record["sweeps"].pop()
                    if not self._record["sweeps"]:
                        self._run.record["calls"].remove(self._record)
                    self._run.save()
                raise Refused(str(error)) from None
            finally:
                os.chdir(current)
            files.mark("launched", sweep.id)
            yield sweep

    def _stop_if_over(self, sweep: SweepDriver, files: SweepDirectory) -> None:
        if not self._is_stopping and self._remaining() != 0 and (
                self._is_over() or self._deferred or files.has("stop")):
            self._is_stopping = True
            files.mark("stop")
            sweep.stop(drain=True, cause=self._stop_reason())
            files.mark("stopped")

    def _follow(self, process: SweepDriver, sweep: _Sweep) -> None:
        def watch_timeout() -> float:
            """By the end of a trial, its agent has already started the next one."""
            if (left := self._seconds_left()) > 0:
                return left
            self._stop_if_over(process, sweep.files)
            return math.inf

        known = sweep.seen if self._place is Place.DRIVER else ()
        is_urgent = bool(self._callbacks or self._is_sequential)
        for trial in process.trials(known, is_urgent, watch_timeout):
            entry = None if trial.number in sweep.seen else self._entry(trial)
            if entry is not None:
                with termination.delayed():
                    sweep.files.add_result(entry)
                    self._accept(entry, sweep)
            self._stop_if_over(process, sweep.files)
            sweep.files.finish_callbacks(trial.number)

    def _check_end(self, sweep: SweepDriver, name: str) -> None:
        shown = sweep.query("show")
        if EXIT_FILE and shown["state"] == "running" and (
                sweep.status == 130 or (sweep.status or 0) < 0):
            os._exit(130)  # Its coordinator was killed. The script must not see that as its end.
        if shown["state"] not in ("finished", "stopped"):
            state = "was interrupted" if shown["state"] == "running" else f"has {shown['state']}"
            cause = f": {shown['cause']}" if shown.get("cause") else ""
            raise WinnowError(f"sweep {name} {state}{cause}; run the same command again to "
                              "resume, or with --new to start again")

    # ---- a trial that has ended ----

    def _download_result(self, trial: EndedTrial) -> str:
        words = [program(), "artifacts", trial.run_id, codec.RESULT_ARTIFACT, "--to=-",
                 f"--home={self._options.home}"]
        end = time.monotonic() + ARTIFACT_WAIT_S
        while True:
            listed = query_home(self._options.home, "artifacts", trial.run_id)
            states = [item["state"] for item in listed if item["path"] == codec.RESULT_ARTIFACT]
            if states != ["coming"] or time.monotonic() > end:
                return subprocess.run(words, stdout=subprocess.PIPE, text=True, check=False).stdout
            time.sleep(0.2)

    def _entry(self, trial: EndedTrial) -> dict[str, Any] | None:
        """None if the objective was never called. Earlier releases tag such a trial as skipped."""
        head = trial.tags.get(codec.RESULT_TAG, "")
        if head == "skipped" or (trial.state == "cancelled" and not head):
            return None
        text = (self._download_result(trial) if head == "artifact"
                else codec.result_in_tags(trial.tags))
        return {"index": trial.number, "result": text, "params": trial.params,
                "start": trial.start_time and trial.start_time / 1000,
                "cause": "its result did not arrive" if head else trial.cause or trial.state,
                "elapsed": time.monotonic() - self._started}

    def _crash_result(self, entry: dict[str, Any], reference: str) -> dict[str, Any]:
        """For a process that was killed or exited. `catch=Exception` lets the study continue."""
        error = WinnowError(f"trial {reference} ended without a result: {entry['cause']}; its "
                            f"parameters were {json.dumps(entry['params'])}")
        trial = blank_trial(TrialState.FAIL, entry["start"])
        trial.system_attrs["fail_reason"] = entry["cause"]
        return {"trial": self._codec.pack_trial(trial), "message": str(error),
                "error": self._codec.pack(error), "traceback": "",
                "caught": isinstance(error, self._arguments["catch"])}

    def _set_study_attrs(self, packed: dict[str, Any]) -> None:
        """Those that a trial has set in another process."""
        if not self._is_in_memory:
            for key, value in self._codec.unpack_map(packed["user_attrs"]).items():
                self._driver.study_attributes.note(self._study, key, value)
        self._codec.set_study_attrs(self._study._storage, self._study._study_id, packed)

    def _store(self, entry: dict[str, Any], sweep: _Sweep) -> dict[str, Any]:
        """Puts the trial into the study unless it is there, and returns its result."""
        study, reference = self._study, f"{sweep.files.name}/{entry['index']}"
        result = (codec.decode_result(entry["result"], self._run.record["secret"])
                  or self._crash_result(entry, reference))
        self._count += 1
        sweep.seen.add(entry["index"])
        study._stop_flag = study._stop_flag or result.get("stop", False)
        if "error" in result and not result["caught"] and self.error is None:
            self.error = self._codec.unpack_error(result["error"], (
                f"winnow logs {reference} prints the trial's output\n{result['traceback']}"))
        if not sweep.writer.has(entry["index"]):
            if "study" in result:
                self._set_study_attrs(result["study"])
            sweep.writer.write(entry["index"], self._codec.unpack_trial(result["trial"]))
            study._thread_local.cached_all_trials = None
        return result

    def _accept(self, entry: dict[str, Any], sweep: _Sweep) -> None:
        """For a trial that no earlier execution of the script has handled."""
        files, reference = sweep.files, f"{sweep.files.name}/{entry['index']}"
        result, trial = self._store(entry, sweep), sweep.writer.get(entry["index"])
        self._deferred += map(self._codec.unpack_trial, result.get("added", []))
        was_called_back = files.has(mark := f"{CALLED_BACK}{entry['index']}")
        if not was_called_back:
            self._log(trial, result)
        self._warnings.check_result(trial, result, self._codec.lost, reference)
        self._call.note_reads(result.get("opened", []))
        self._call.note_outputs(result.get("written", []))
        if self._options.shares_directory:
            self._check_modules(result.get("modules", {}), reference)
        self._driver.inputs[files.name].add_trial(self._record.get("data", {}), result)
        if not self._is_sequential:
            self._warnings.check_shared_files(result, reference)
        if sweep.job.get("is_constrained") is False and sweep_file.worst_constraint(trial):
            self._warnings.warn("constraint", ["set_constraint"], reference)
        if was_called_back:
            self._handle_callback_error(self._thread_errors.pop(entry["index"], None), files, mark)
        elif self._callbacks and self.error is None:
            self._handle_callback_error(self._call_back(files, entry["index"], trial), files, mark)
        if self._is_in_memory or self._place is not Place.DRIVER:
            self._share_attrs(files)
        if result.get("reads_attrs") and not self._is_sequential and self._reads_changed_keys():
            self._warnings.warn("attrs", ["study.user_attrs"], reference)
        self._save(is_last=self._is_interrupted())
        files.unmark(mark)
        self._progress.update(time.monotonic() - self._started, self._study)

    def _check_modules(self, hashes: dict[str, str | None], reference: str) -> None:
        """Only the objective imports these."""
        known = self._run.record["files"]
        if hashes.keys() - known:
            self._run.note_modules(hashes)
            self._run.save()
        changed = [path for path in hashes if hashes[path] != known[path]]
        self._warnings.warn("files", changed, reference)

    def _write_attrs(self, files: SweepDirectory, attrs: dict[str, Any]) -> None:
        self._attrs = attrs
        write_file(files.path("study"), pickle.dumps(attrs, codec.PROTOCOL))

    def _share_attrs(self, files: SweepDirectory) -> None:
        if (attrs := self._codec.pack_study(self._study)) != self._attrs:
            self._changed_keys.update(key for key, value in attrs["user_attrs"].items()
                                      if value != self._attrs["user_attrs"].get(key))
            self._write_attrs(files, attrs)

    def _reads_changed_keys(self) -> bool:
        """For an objective that has read attributes, perhaps within a library."""
        used = self._call.objective_uses
        return bool(reachable_keys(used, self._changed_keys) if "user_attrs" in used.words
                    else self._changed_keys)

    def _call_back(self, files: SweepDirectory, index: int, trial: Any) -> BaseException | None:
        with self._warnings.watching_callbacks(self._place is Place.DRIVER,
                                               f"{files.name}/{index}"), files.timing_callbacks():
            try:
                for callback in self._callbacks:
                    callback(self._study, copy.deepcopy(trial))
            except BaseException as error:
                return error
        return None

    def _call_back_in_thread(self, files: SweepDirectory, index: int, trial: Any,
                             outcome: dict[str, Any]) -> None:
        """Before `_accept`."""
        syscalls.append(files.path(f"{CALLED_BACK}{index}"), b"")
        self._log(trial, outcome)
        if outcome.get("caught", True):
            self._thread_errors[index] = self._call_back(files, index, trial)

    def _handle_callback_error(self, error: BaseException | None, files: SweepDirectory,
                               mark: str) -> None:
        # The signal also reaches the programs that a callback has started.
        if error is not None and self._is_interrupted():
            raise KeyboardInterrupt from error
        if isinstance(error, KeyboardInterrupt):  # The callback's own way to end the script.
            self._save(is_last=True)
            files.unmark(mark)
            raise error
        if self.error is None:
            self.error = error

    def _log(self, trial: Any, result: dict[str, Any]) -> None:
        """Prints Optuna's usual lines."""
        if sys.stderr.isatty() and not self._options.quiet:
            sys.stderr.write("\r\x1b[K")  # The progress line of `winnow run`.
        if trial.state == TrialState.COMPLETE and "values" in (
                self._study._log_completed_trial.__code__.co_varnames[1:2]):
            self._study._log_completed_trial(trial.values, trial.number, trial.params)
        elif trial.state == TrialState.COMPLETE:
            self._study._log_completed_trial(trial)
        elif trial.state == TrialState.PRUNED:
            _logger.info(f"Trial {trial.number} pruned. {result['message']}")
        else:
            is_unseen = result.get("caught") and self._place is not Place.DRIVER
            details = result.get("traceback", "") if is_unseen else ""
            _logger.warning(f"Trial {trial.number} failed with parameters: {trial.params} because "
                            f"of the following error: {result['message']}.\n{details}".rstrip())

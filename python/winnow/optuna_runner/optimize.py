# SPDX-License-Identifier: Apache-2.0
"""One call of Study.optimize in the driver."""
from __future__ import annotations

import compileall
import contextlib
import copy
import json
import os
import pickle
import shutil
import subprocess
import sys
import time
from collections.abc import Iterator
from typing import TYPE_CHECKING, Any

import optuna
from optuna.progress_bar import _ProgressBar
from optuna.trial import TrialState

from winnow._program import WinnowError, program
from winnow._sweep_driver import EndedTrial, SweepDriver, query_home
from winnow.optuna_runner import codec, seeds, server, sweep_file, timestamps, variables
from winnow.optuna_runner.local import LocalTrials, Place, choose_place
from winnow.optuna_runner.resumed_callbacks import ResumedCallbacks
from winnow.optuna_runner.script import PACKAGE_DIR, Refused, TrialTraceback, notify, quoted
from winnow.optuna_runner.state import (EXIT_FILE, SweepDirectory, read_pickle, user_modules,
                                        write_file)
from winnow.optuna_runner.storages import TrialStorage
from winnow.optuna_runner.study_writer import ORIGIN, StudyWriter, blank_trial

if TYPE_CHECKING:
    from winnow.optuna_runner.driver import Driver

# Where the job's files are in a packaged project, which excludes the home.
PACKAGED_DIRECTORY = ".winnow-optuna"
ARTIFACT_WAIT_S = 600.0
# The share of the time that may be spent looking for variables that callbacks change.
CHECK_SHARE_MAX = 0.05

_logger = optuna.logging.get_logger("optuna.study._optimize")

_WARNINGS = {
    "inputs": "the value of {} differs between the script and trial {}. Code before optimize runs "
              "again for trials, without callbacks, and must give the same values: seed it, and "
              "pass what varies, such as a timestamp, as an argument of the script",
    "writes": "the objective writes to {}, which the script opened before optimize, so trial {} "
              "has only a private copy. Open the file in the objective",
    "callbacks": "a callback changed {} after trial {}, but trials run in their own processes, so "
                 "the objective does not see that. Pass values with study.set_user_attr",
    "replaced": "a callback replaced {} after trial {}, which has no effect until the next call "
                "of optimize. Call study.stop, and then optimize again",
    "attrs": "the objective reads {}, which changes while trials run, so trial {} and others may "
             "see old values. Use --slots 1 on this machine",
    "outputs": "the objective changes {}, but trial {} runs in another process, so the script does "
               "not see that. Use --slots 1 on this machine, or trial.set_user_attr for results",
    "overwritten": "{} was overwritten by trial {}; put trial.number in its name, or pass "
                   "--slots 1",
    "shared": "the objective writes {} and reads it back, so trial {} and others that run at the "
              "same time may get each other's results. Put trial.number in the name, or use "
              "--slots 1",
    "files": "{} changed while the study was running, and trial {} uses the new version",
    "history": "the objective reads {}, but trial {} could not get all results of this call of "
               "optimize. Use a callback instead",
}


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
        self._signature = variables.call_signature(study, arguments["func"])
        self._stamps = timestamps.find(driver.started, {**variables.callers_variables(), **{
            name: value for function in (*self._callbacks, arguments["func"])
            for name, value in variables.variables(function).items()}})
        self._is_stamped_apart = False  # The next call had another time before the interruption.
        self._record: dict[str, Any] = {}
        self._deferred: list[Any] = []
        self._error: BaseException | None = None
        self._count = 0
        self._started = time.monotonic()
        self._progress: Any = None
        self._sweep: SweepDriver | None = None
        self._attrs = self._codec.pack_study(study)
        self._attrs_changed = False
        self._checking_s = 0.0
        self._used_files: dict[str, set[str]] = {"shared": set(), "overwritten": set()}
        self._place = Place.REPLAY

    def is_in_objective(self) -> bool:
        return isinstance(self._study._storage, TrialStorage)

    def _is_sequential(self) -> bool:
        return self._options.is_sequential or self._place is Place.DRIVER

    def owns(self, study: Any) -> bool:
        return bool(study.study_name == self._study.study_name) and not self.is_in_objective()

    def defer(self, study: Any, trial: Any) -> bool:
        if self.owns(study):
            trial._validate()
            self._deferred.append(copy.deepcopy(trial))
        return self.owns(study)

    # ---- the call ----

    def _is_same_call(self, earlier: dict[str, Any]) -> bool:
        """A finished call is reused only with evidence that its results belong here."""
        stamps = timestamps.renewed(earlier.get("stamps", {}), self._stamps)
        if (not earlier["done"] or self._driver.supervisor.crashed is not None
                or variables.distance(earlier, self._signature, stamps) == 0):
            return True
        return any(trial.system_attrs.get(ORIGIN, "").partition("/")[0] in earlier["sweeps"]
                   for trial in self._study.get_trials(deepcopy=False))

    def _settings(self) -> dict[str, Any]:
        """What a sweep takes from the study, and keeps when it is resumed."""
        search = sweep_file.search_section(self._study, self._options)[0]
        return {"direction": [direction.name for direction in self._study.directions],
                "sampler": {key: value for key, value in search.items() if key != "seed"},
                "pruner": sweep_file.stop_section(self._study, self._options),
                "n_trials": str(self._arguments["n_trials"])}

    def _check_resumed(self, earlier: dict[str, Any]) -> None:
        settings = self._settings()
        changed = [key for key, value in earlier["settings"].items() if settings[key] != value]
        if "direction" in changed:
            raise Refused("the study's direction differs from the interrupted run; restore it to "
                          "resume, or start again with --new")
        trials = self._study.get_trials(deepcopy=False)
        if any(ORIGIN in trial.system_attrs for trial in trials[earlier["trials_before"]:]):
            # Scripts with a storage often subtract its trials from n_trials.
            changed = [key for key in changed if key != "n_trials"]
        elif len(trials) > earlier["trials_before"]:
            notify(f"the study has {len(trials)} trials before optimize, but had "
                   f"{earlier['trials_before']} in the interrupted run, whose trials are now "
                   "added too; if the script restores them itself, use --new to avoid duplicates")
        if changed:
            notify(f"{quoted(changed)} changed since the interrupted run, which continues with "
                   "its own settings; use --new to apply the change")

    def _link_earlier_files(self, earlier: dict[str, str]) -> set[str]:
        """Returns the variables that name them."""
        paths = {name: timestamps.new_paths(earlier[name], self._stamps[name])
                 for name in timestamps.renewed(earlier, self._stamps)}
        for old, new in sorted(pair for found in paths.values() for pair in found.items()):
            timestamps.link_missing(old, new)
            self._driver.warn_once("stamps", f"the interrupted run's files, such as '{old}', now "
                                   f"also have the script's new names, such as '{new}'")
        return {name for name, found in paths.items() if found}

    def _open_record(self) -> None:
        driver, calls = self._driver, self._run.record["calls"]
        index = variables.closest_call(self._signature, calls, driver.next_call)
        if index is not None and self._is_same_call(calls[index]):
            self._check_resumed(calls[index])
            stamps = calls[index].get("stamps", {})
            renamed = self._link_earlier_files(stamps)
            self._is_stamped_apart = bool(renamed) and any(
                call.get("stamps", stamps) != stamps for call in calls[index + 1:index + 2])
            changed = [name for name in variables.differences(
                calls[index]["inputs"], self._signature["inputs"]) if name not in renamed]
            if changed:
                notify(f"the value of {quoted(changed)} has changed since the interrupted run, "
                       "whose trials are kept; if that affects their results, use --new")
            if self._options.n_trials not in (None, calls[index]["n_trials"]):
                raise Refused("--set budget.trials differs from the interrupted run; leave it out "
                              "to resume, or start again with --new")
        else:
            if driver.next_call < len(calls):
                notify("this call of optimize differs from the interrupted run's, and starts again")
            driver.abandon_sweeps()
            index = driver.next_call
            calls[index:] = [{**self._signature, "done": False, "sweeps": [],
                              "settings": self._settings(),
                              "trials_before": len(self._study.get_trials(deepcopy=False)),
                              "n_trials": self._options.n_trials or self._arguments["n_trials"]}]
            if calls[index]["n_trials"] is not None:
                calls[index]["n_trials"] = int(calls[index]["n_trials"])
        self._record = calls[index]
        if self._stamps:
            self._record["stamps"] = self._stamps
            self._run.save()
        driver.next_call = index + 1

    def _check_support(self) -> None:
        unused = sweep_file.search_section(self._study, self._options)[1]
        sweep_file.stop_section(self._study, self._options)
        if unused:
            name = type(sweep_file.base_sampler(self._study.sampler)[0]).__name__
            self._driver.warn_once(f"{name} {unused}", f"{name}: winnow's sampler has no "
                                   f"equivalent of {quoted(unused)}, and runs without")

    def _choose_place(self) -> None:
        self._place = choose_place(self._driver, self._study, self._arguments)
        requests_gpus = any(key.startswith("run.resources") for key in self._options.settings)
        if self._options.pool is None and self._place is not Place.DRIVER and (
                not requests_gpus and os.path.exists("/dev/nvidia0")):
            self._driver.warn_once("gpus", "trials get no GPU unless you pass --slots 1, or "
                                   "request one with --set run.resources.gpus=1")
        # Each trial would compile winnow's own code again.
        if self._place is Place.REPLAY and sys.dont_write_bytecode:
            compileall.compile_dir(os.path.dirname(PACKAGE_DIR), quiet=2)

    def _remaining(self) -> int | None:
        total = self._record["n_trials"]
        return None if total is None else max(0, total - self._count)

    def _is_over(self) -> bool:
        """Like Optuna, it runs one trial however short the timeout is."""
        timeout = self._arguments["timeout"]
        timed_out = timeout is not None and (
            timeout <= 0 or (self._count > 0 and time.monotonic() - self._started >= timeout))
        return bool(timed_out or self._study._stop_flag or self._error is not None)

    def _stop_reason(self) -> str:
        if self._error is not None:
            return f"{type(self._error).__name__} was raised"
        if self._is_over() and not self._study._stop_flag:
            return "the timeout has passed"
        if self._deferred and not self._study._stop_flag:
            return "trials were added to the study; a new sweep continues with them"
        return "study.stop was called"

    def run(self) -> None:
        self._check_support()
        self._open_record()
        restore_generators = seeds.save_state()
        self._study._stop_flag = False
        self._study._thread_local.in_optimize_loop = True
        self._progress = _ProgressBar(self._arguments["show_progress_bar"],
                                      self._record["n_trials"], self._arguments["timeout"])
        try:
            self._run_sweeps()
        except KeyboardInterrupt as interrupt:  # The script may catch it and continue.
            self._add_to_replay(interrupt)
            raise
        finally:
            self._study._thread_local.in_optimize_loop = False
            self._progress.close()
            if self._place is not Place.DRIVER:  # Replays do not draw what callbacks do.
                restore_generators()
        self._record["done"] = True
        self._run.save()
        if self._is_stamped_apart:
            timestamps.wait_for_change(self._driver.started, self._stamps.values())
        self._add_to_replay(self._error)
        if self._error is not None:
            raise self._error

    def _add_to_replay(self, error: BaseException | None) -> None:
        self._driver.replayed.append({
            **self._signature, "study": self._driver.snapshot(self._study, self._codec),
            "error": None if error is None else self._codec.pack(error),
            "cause": str(getattr(error, "__cause__", None) or "")})

    def _run_sweeps(self) -> None:
        names = self._record["sweeps"]
        position, continues = 0, True
        while position < len(names) or (continues and not self._record["done"]
                                        and not self._is_over() and self._remaining() != 0):
            self._choose_place()
            if position == len(names):
                self._create_sweep()
            self._run_sweep(SweepDirectory(os.path.join(self._run.directory, names[position])))
            position += 1
            continues = bool(self._deferred)
            while self._deferred:
                self._study._storage.create_new_trial(self._study._study_id,
                                                      template_trial=self._deferred.pop(0))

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
        trials = study.get_trials(deepcopy=False)
        waiting = [trial for trial in trials if trial.state == TrialState.WAITING]
        sampler = sweep_file.base_sampler(study.sampler)[0]
        cells = None
        if sweep_file.optuna_class(sampler) == "GridSampler" and (
                "search.sampler" not in self._options.settings):
            # Like Optuna, repeat one cell of an exhausted grid.
            cells = sorted(sampler._get_unvisited_grid_ids(study)) or [0]
        self._run.note_modules(user_modules())
        return {
            "argv": driver.argv, "source": driver.source, "seed": self._run.record["seed"],
            "secret": self._run.record["secret"], "events": driver.events,
            "calls": [*driver.replayed,
                      {**self._signature, "study": driver.snapshot(study, self._codec)}],
            "files": self._run.modules, "avoids_bounds": True,
            "delegates": self._place is not Place.REPLAY,
            "shares_directory": self._options.shares_directory,
            "host": os.uname().nodename, "first_number": len(trials),
            "waiting": [(trial.number, self._codec.pack_trial(trial)) for trial in waiting],
            "cells": cells, "mlflow": self._mlflow_snapshot(),
            "directories": set(filter(os.path.isdir, list(driver.open_files.directories))),
        }

    def _write_modules(self, files: SweepDirectory) -> None:
        """For client/project/project_changes.c."""
        modules = {os.path.relpath(path, self._options.directory): digest
                   for path, digest in self._run.modules.items()}
        write_file(files.path("modules.json"), json.dumps(modules).encode())

    def _create_sweep(self) -> None:
        name = self._run.next_sweep_name()
        files = SweepDirectory(os.path.join(self._run.directory, name))
        job = self._job()
        limits = [self._remaining()]
        if job["cells"] is not None:
            limits.append(len(job["waiting"]) + len(job["cells"]))
        location = (files.directory if self._options.shares_directory
                    else os.path.join(PACKAGED_DIRECTORY, name))
        document = sweep_file.sweep_document(self._study, self._options, name, location,
                                             min(filter(None, limits), default=None),
                                             job["delegates"])
        if document["stop"].get("pruner") not in ("none", "threshold") and any(
                trial.intermediate_values for trial in self._study.get_trials(deepcopy=False)):
            self._driver.warn_once("pruner", f"the pruner of sweep {name} does not compare with "
                                   "the study's earlier trials, so it may prune less than Optuna")
        if self._arguments["n_jobs"] > 1:
            document["run"]["parallel"] = int(self._arguments["n_jobs"])
        os.makedirs(files.directory, mode=0o700, exist_ok=True)
        sweep_file.add_warm_start(document, self._study, self._options, files.path("history.json"))
        write_file(files.path("job"), pickle.dumps(job, codec.PROTOCOL))
        self._write_modules(files)
        write_file(files.path("sweep.yaml"), sweep_file.as_yaml(document))
        self._record["sweeps"].append(name)
        self._run.save()

    # ---- running a sweep ----

    def _run_sweep(self, files: SweepDirectory) -> None:
        job = read_pickle(files.path("job"))
        writer = StudyWriter(self._study, files.name, [number for number, _ in job["waiting"]],
                             files.start_times)
        if not job.get("delegates"):
            self._place = Place.REPLAY
        self._driver.note_sweep(files)
        seen = self._accept_stored(files, writer)
        if not files.has("ended") and not self._was_stopped(files):
            self._check_end(self._launch(job, files, writer, seen), files.name)
        writer.fail_running()
        files.mark("ended")
        files.unmark("stop")  # `winnow reproduce` must be able to run a trial.

    def _accept_stored(self, files: SweepDirectory, writer: StudyWriter) -> set[int]:
        """Returns the indexes of the trials from before an interruption."""
        callbacks, seen = self._callbacks, set[int]()
        study = self._study
        is_in_memory = isinstance(study._storage, optuna.storages.InMemoryStorage)
        self._state = ResumedCallbacks(
            self._arguments["func"] if self._place is Place.DRIVER else None, callbacks, files,
            is_in_memory)
        attrs = read_pickle(files.path("study")) if files.has("study") else None

        def restore_attrs() -> None:
            if attrs is not None and is_in_memory and callbacks:
                self._codec.set_study_attrs(study._storage, study._study_id, attrs)
                self._share_attrs(files)

        for entry, called in self._state.earlier_trials(self._driver.open_files, restore_attrs):
            self._callbacks = called
            seen.add(entry["index"])
            self._started = time.monotonic() - entry["elapsed"]
            self._accept(entry, writer, files)
        self._callbacks = callbacks
        return seen

    def _launch(self, job: dict[str, Any], files: SweepDirectory, writer: StudyWriter,
                seen: set[int]) -> SweepDriver:
        local = LocalTrials(self._driver, self._study, self._arguments, job, files)
        with contextlib.ExitStack() as stack:
            if self._options.is_sequential:
                stack.enter_context(files.in_sequence())
            if self._place is not Place.REPLAY:
                listener = stack.enter_context(server.listening(files))
            sweep = self._sweep = stack.enter_context(self._start(files))
            self._state.save()
            self._is_stopping = False
            self._stop_if_over(sweep, files)
            if self._place is Place.WORKERS:
                stack.enter_context(local.in_workers(listener, sweep))
            elif self._place is Place.DRIVER:
                for entry in local.in_driver(listener, sweep, seen, self._started):
                    seen.add(entry["index"])
                    self._accept(entry, writer, files)
                    self._state.save(entry["index"])
                    self._stop_if_over(sweep, files)
            self._follow(sweep, files, writer, seen)
        return sweep

    def _was_stopped(self, files: SweepDirectory) -> bool:
        """`winnow run` would start such a sweep again from its first trial."""
        if not files.has("launched"):
            return False
        state = query_home(self._options.home, "show", files.name)["state"]
        if state in ("stopped", "failed") and not files.has("stop"):
            notify(f"sweep {files.name} has {state}, so optimize returns without more trials")
        return state in ("stopped", "failed")

    @contextlib.contextmanager
    def _start(self, files: SweepDirectory) -> Iterator[SweepDriver]:
        options = self._options
        for name in self._run.other_unfinished_sweeps():
            with contextlib.suppress(WinnowError):  # Their scripts are not here to stop them.
                query_home(options.home, "pause", name)
        with contextlib.ExitStack() as stack:
            current = os.getcwd()
            os.chdir(options.directory)  # Options may have relative paths.
            try:
                if not options.shares_directory:
                    packaged = os.path.abspath(PACKAGED_DIRECTORY)
                    stack.callback(shutil.rmtree, packaged, ignore_errors=True)
                    shutil.copytree(self._run.directory, packaged, dirs_exist_ok=True,
                                    ignore=shutil.ignore_patterns("results", "history.json"))
                in_driver = self._place is Place.DRIVER
                limit = ["--slots=1"] if in_driver and not options.is_sequential else []
                sweep = stack.enter_context(SweepDriver(
                    files.path("sweep.yaml"), limit + options.run_words, options.home,
                    {"WINNOW_SHARES_TERMINAL": "1"} if in_driver else {}, subprocess.DEVNULL))
            except WinnowError as error:
                if not files.has("launched"):  # The next run may correct the options.
                    self._record["sweeps"].pop()
                    self._run.save()
                raise Refused(str(error)) from None
            finally:
                os.chdir(current)
            files.mark("launched")
            yield sweep

    def _stop_if_over(self, sweep: SweepDriver, files: SweepDirectory) -> None:
        if not self._is_stopping and self._remaining() != 0 and (
                self._is_over() or self._deferred or files.has("stop")):
            self._is_stopping = True
            files.mark("stop")
            os.environ["WINNOW_STOP_CAUSE"] = self._stop_reason()
            try:
                sweep.stop(drain=True)
            finally:
                del os.environ["WINNOW_STOP_CAUSE"]

    def _follow(self, sweep: SweepDriver, files: SweepDirectory, writer: StudyWriter,
                seen: set[int]) -> None:
        is_urgent = bool(self._callbacks or self._arguments["timeout"] is not None
                         or self._is_sequential())
        for trial in sweep.trials(seen if self._place is Place.DRIVER else (), is_urgent):
            entry = None if trial.number in seen else self._entry(sweep, trial)
            if entry is not None:
                files.add_result(entry)
                self._accept(entry, writer, files)
                self._state.save(trial.number)
            self._stop_if_over(sweep, files)
            files.finish_callbacks(trial.number)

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

    def _entry(self, sweep: SweepDriver, trial: EndedTrial) -> dict[str, Any] | None:
        """None if the objective was never called."""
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

    def _accept(self, entry: dict[str, Any], writer: StudyWriter, files: SweepDirectory) -> None:
        study, reference = self._study, f"{files.name}/{entry['index']}"
        result = (codec.decode_result(entry["result"], self._run.record["secret"])
                  or self._crash_result(entry, reference))
        self._count += 1
        study._stop_flag = study._stop_flag or result.get("stop", False)
        is_fatal = "error" in result and not result["caught"]
        if is_fatal and self._error is None:
            self._error = self._exception(result, reference)
        if not writer.has(entry["index"]):
            if "study" in result:
                self._codec.set_study_attrs(study._storage, study._study_id, result["study"])
            self._deferred += map(self._codec.unpack_trial, result.get("added", []))
            if "user_attrs" in entry:
                result["trial"]["user_attrs"] = {}
            trial = self._codec.unpack_trial(result["trial"])
            trial.user_attrs.update(entry.get("user_attrs", {}))
            trial = writer.write(entry["index"], trial)
            study._thread_local.cached_all_trials = None
            self._log(trial, result, reference)
            if self._options.shares_directory:
                self._check_modules(result.get("modules", {}), files, reference)
            self._check_files("shared", result.get("read_back", []), reference)
            self._check_files("overwritten", result.get("written", []), reference)
            if not is_fatal and self._callbacks:
                with self._watching_changes(reference):
                    self._call_back(trial)
            self._share_attrs(files)
            if result.get("reads_attrs") and self._attrs_changed and not self._is_sequential():
                self._warn("attrs", ["study.user_attrs"], reference)
        self._progress.update(time.monotonic() - self._started, study)

    def _check_modules(self, hashes: dict[str, str | None], files: SweepDirectory,
                       reference: str) -> None:
        """Only the objective imports these."""
        known = self._run.record["files"]
        if hashes.keys() - known:
            self._run.note_modules(hashes)
            self._run.save()
            self._write_modules(files)
        self._warn("files", [path for path in hashes if hashes[path] != known[path]], reference)

    def _check_files(self, kind: str, paths: list[str], reference: str) -> None:
        if not self._is_sequential():
            self._warn(kind, [os.path.relpath(path) for path in paths
                              if path in self._used_files[kind]], reference)
        self._used_files[kind].update(paths)

    def _share_attrs(self, files: SweepDirectory) -> None:
        attrs = self._codec.pack_study(self._study)
        if attrs != self._attrs:
            self._attrs, self._attrs_changed = attrs, True
            write_file(files.path("study"), pickle.dumps(attrs, codec.PROTOCOL))

    def _digests(self) -> dict[str, str]:
        start = time.monotonic()
        digests = variables.digests(variables.variables(self._arguments["func"]))
        self._checking_s += time.monotonic() - start
        return digests

    @contextlib.contextmanager
    def _watching_changes(self, reference: str) -> Iterator[None]:
        """Warns of changes that do not reach the trials."""
        parts = {name: getattr(self._study, name) for name in ("sampler", "pruner")}
        checks = self._checking_s <= CHECK_SHARE_MAX * (time.monotonic() - self._started)
        before = self._digests() if checks and self._place is not Place.DRIVER else None
        yield
        if before is not None:
            self._warn("callbacks", variables.differences(before, self._digests()), reference)
        self._warn("replaced", [f"study.{name}" for name, part in parts.items()
                                if getattr(self._study, name) is not part], reference)

    def _warn(self, kind: str, names: list[str], reference: str) -> None:
        if names:
            self._driver.warn_once(f"{kind} {self._signature['site']}",
                                   _WARNINGS[kind].format(quoted(names), reference))

    def _call_back(self, trial: Any) -> None:
        try:
            for callback in self._callbacks if self._error is None else ():
                callback(self._study, copy.deepcopy(trial))
        except (Exception, SystemExit) as error:
            # Ctrl-C also reaches the programs that a callback has started.
            if self._sweep is not None and self._sweep.interrupted:
                raise KeyboardInterrupt from error
            self._error = error

    def _exception(self, result: dict[str, Any], reference: str) -> BaseException:
        unpacked = codec.Codec().unpack(result["error"])
        error: BaseException = (unpacked if isinstance(unpacked, BaseException)
                                else WinnowError(f"trial {reference} raised {unpacked}"))
        error.__cause__ = TrialTraceback(
            f"winnow logs {reference} prints the trial's output\n{result['traceback']}".rstrip())
        return error

    def _log(self, trial: Any, result: dict[str, Any], reference: str) -> None:
        """Prints Optuna's usual lines, and winnow's warnings."""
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
        warn_once = self._driver.warn_once
        for kind, names in result.get("warnings", {}).items():
            self._warn(kind, names, reference)
        if self._codec.lost:
            warn_once("lost", f"{self._codec.lost[0][:80]} cannot be pickled, so the study has "
                      "this string instead; define it outside the objective")
        if result.get("number", trial.number) != trial.number:
            warn_once("number", f"trial.number was {result['number']} in the objective, but is "
                      f"{trial.number} in the study, to which other trials were added")

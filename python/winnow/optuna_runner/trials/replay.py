# SPDX-License-Identifier: Apache-2.0
"""Runs the script in a trial, up to the call of optimize that the trial belongs to.

Storages are replaced by ones in memory. Functions that would have used them, and earlier calls of
optimize, return what they returned in the driver.
"""
from __future__ import annotations

import contextlib
import functools
import inspect
import os
import sys
import traceback
from typing import Any, NoReturn

from winnow._running import fork as _fork
from winnow.optuna_runner import seeds, variables
from winnow.optuna_runner.codec import Codec, encode_result
from winnow.optuna_runner.mlflow_runs import RunReplay
from winnow.optuna_runner.script import (STORAGE_FUNCTIONS, after_import, optimize_arguments,
                                         replace_function, run_script, user_traceback)
from winnow.optuna_runner.script_files import installed_files
from winnow.optuna_runner.state import SweepDirectory, changed_files, read_pickle
from winnow.optuna_runner.trials import agent
from winnow.optuna_runner.trials.reruns import Rerun


class Replay:
    def __init__(self, files: SweepDirectory) -> None:
        self.files = files
        self.job = read_pickle(files.path("job"))
        self._script_files = installed_files()
        self._script_files.directories = self.job.get("directories", set())
        self._mlflow = RunReplay(self.job.get("mlflow", {}))
        self._rerun = Rerun(files)
        self._copy = os.environ.get("WINNOW_COPY")  # The one in which the setup runs.
        self._next_event = 0
        self._next_call = 0
        self._in_objective = False
        self._pid = os.getpid()
        self._launcher: Any = sys.modules.get("_winnow_preload.start")
        self._setup = getattr(self._launcher, "setup", None)  # If trials are forked at optimize.
        self._observing = contextlib.ExitStack()

    def restore(self, study: Any, snapshot: dict[str, Any], codec: Codec) -> None:
        from winnow.optuna_runner.trials.storages import SnapshotStorage
        directory = os.path.dirname(self.files.directory)
        study._storage = SnapshotStorage(snapshot, directory, codec)
        study._study_id = 0
        study.study_name = snapshot["name"]

    def _open_study(self, snapshot: dict[str, Any], arguments: dict[str, Any]) -> Any:
        import optuna
        from winnow.optuna_runner.trials.storages import empty_storage
        sampler = arguments.get("sampler")
        if sampler is None and len(snapshot["directions"]) > 1:
            sampler = optuna.samplers.NSGAIISampler()
        study = optuna.Study(snapshot["name"], empty_storage(snapshot), sampler,
                             arguments.get("pruner"))
        self.restore(study, snapshot, Codec())
        return study

    def _find_event(self, function: str, name: str | None) -> dict[str, Any] | None:
        """Prefers the same study name, which may however contain a time."""
        events = self.job["events"]
        found = [(events[index]["name"] != name, index)
                 for index in range(self._next_event, len(events))
                 if events[index]["function"] == function]
        if not found:
            return None
        index = min(found)[1]
        self._next_event = index + 1
        event: dict[str, Any] = events[index]
        return event

    def _replaying(self, name: str, original: Any) -> Any:
        @functools.wraps(original)
        def replay(*args: Any, **kwargs: Any) -> Any:
            event = None if self._in_objective else self._find_event(name, kwargs.get("study_name"))
            if event is None:
                return original(*args, **kwargs)
            if "error" in event:
                raise Codec().unpack_error(event["error"])
            if "study" not in event:
                return Codec().unpack(event["result"])
            positions = ["storage", "sampler", "pruner"]
            positions[:0] = ["study_name"] if name == "load_study" else []
            return self._open_study(event["study"], {**dict(zip(positions, args)), **kwargs})
        return replay

    def _unobserved(self) -> Any:
        return self._setup.ignoring_reads() if self._setup else contextlib.nullcontext()

    def _fork_trials(self, digests: dict[str, str]) -> None:
        """Returns in each trial of the slot."""
        self._observing.close()
        _fork.detach_tqdm()
        with seeds.across_fork():
            _fork.before_fork()
            agent.ENVIRONMENT.update(self._launcher.fork_after_setup())
        self._pid = os.getpid()
        self._rerun.restore_texts()  # Each trial has its own copy of the directory.
        digests.update(variables.digests(
            {name: os.environ.get(name[1:]) for name in digests if name.startswith("$")}))

    def _differing(self, function: Any, digests: dict[str, str]) -> dict[str, Any]:
        """The variables that had other values in the driver, apart from paths in a working copy."""
        names = variables.differences(self.job["calls"][-1]["inputs"], digests)
        values = variables.variables(function) if names else {}
        return {name: values.get(name) for name in names if not (
            self._copy and isinstance(values.get(name), (str, os.PathLike))
            and os.fsdecode(values[name]).startswith(self._copy))}

    def _check_result(self, notes: dict[str, list[str]], result: dict[str, Any]) -> None:
        result["warnings"].update(notes)
        self._rerun.report_data(result.get("opened", []))

    def _optimize(self, study: Any, arguments: dict[str, Any]) -> None:
        calls = self.job["calls"]
        with self._unobserved():
            signature = variables.call_signature(study, arguments["func"])
        index = variables.closest_call(signature, calls, self._next_call)
        if index is None:
            self.fail(f"the script called optimize at {' from '.join(signature['site'])} in the "
                      "trial, but not in the driver")
        self._next_call = index + 1
        codec = Codec(arguments["func"])
        self.restore(study, calls[index]["study"], codec)
        if index == len(calls) - 1:
            from winnow.optuna_runner.trials.separate import SeparateTrials
            self._in_objective = True
            self._mlflow.release()
            self._script_files.release()
            digests = signature["inputs"]
            if self._setup:
                self._fork_trials(digests)
            differing = self._differing(arguments["func"], digests)
            self._rerun.check_data(differing, is_first_call=index == 0)
            notes = {"inputs": list(differing), "files": changed_files(self.job["files"])}
            trials = SeparateTrials(study, arguments, self.job, self.files, digests)
            status = trials.run(self._script_files, functools.partial(self._check_result, notes))
            trials.close()
            agent.exit_now(status)
        if calls[index]["error"] is not None:
            raise codec.unpack_error(calls[index]["error"], calls[index]["cause"])

    def patch(self, optuna: Any) -> None:
        from winnow.optuna_runner.trials.storages import replace_storages
        optimize = optuna.Study.optimize

        @functools.wraps(optimize)
        def optimize_once(study: Any, *args: Any, **kwargs: Any) -> None:
            if not self._in_objective:
                self._optimize(study, optimize_arguments(optimize, study, args, kwargs))
            elif inspect.getattr_static(study._storage, "history", None) is None:
                optimize(study, *args, **kwargs)  # An inner study runs within the trial.
            else:
                raise RuntimeError("Nested invocation of `Study.optimize` method isn't allowed.")

        optuna.Study.optimize = optimize_once
        replace_storages()
        for name in STORAGE_FUNCTIONS:
            replace_function(optuna, name, functools.partial(self._replaying, name))

    def fail(self, reason: str, details: str = "") -> NoReturn:
        """No `catch` applies, because every trial would fail in the same way."""
        import optuna
        from winnow._program import WinnowError
        from winnow.optuna_runner.study_writer import blank_trial
        if self._script_files.kept:
            reason += f", where '{min(self._script_files.kept)}' is not deleted again"
        error = WinnowError(f"{reason}. Code before optimize runs again for trials, and must "
                            "be repeatable")
        print(f"{details}winnow: {error}", file=sys.stderr)
        codec = Codec()
        result = {"trial": codec.pack_trial(blank_trial(optuna.trial.TrialState.FAIL)),
                  "message": reason, "error": codec.pack(error), "traceback": details,
                  "caught": False}
        agent.send_result(encode_result(result, self.job["secret"]))
        agent.exit_now(1)

    def run(self) -> NoReturn:
        self._rerun.restore_texts()
        seeds.seed_libraries(self.job["seed"])
        self._script_files.protect(os.environ["WINNOW_TMP"],
                                   self.job["host"] == os.uname().nodename)
        self._rerun.restore_for_setup()
        if self._setup:
            self._observing.enter_context(self._setup.observing())
        with self._unobserved():
            self._mlflow.install()
        after_import("optuna", self.patch)
        try:
            run_script(self.job["source"], self.job["argv"], self.job.get("package"))
        except SystemExit:
            if os.getpid() != self._pid:
                raise
        except Exception as error:
            lines = traceback.format_exception(type(error), error, user_traceback(error))
            self.fail(f"the script raised {error!r} before it reached optimize in a trial",
                      "".join(lines))
        self.fail("the script ended before it reached optimize in a trial")


def run_trial(directory: str) -> NoReturn:
    Replay(SweepDirectory(os.path.abspath(directory))).run()

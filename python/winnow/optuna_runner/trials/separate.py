# SPDX-License-Identifier: Apache-2.0
"""Runs trials outside the driver, and finds what they cannot share with it or with each other."""
from __future__ import annotations

import atexit
import logging
import math
import os
import traceback
from collections.abc import Callable
from typing import Any

from winnow._changes.reads import ReadObserver
from winnow._running import fork as _fork
from winnow.optuna_runner import seeds, variables
from winnow.optuna_runner.codec import Codec, encode_result
from winnow.optuna_runner.script import user_traceback
from winnow.optuna_runner.script_files import FileUses, OpenFiles, installed_files
from winnow.optuna_runner.state import SweepDirectory, read_pickle
from winnow.optuna_runner.trials import agent, objective
from winnow.optuna_runner.trials.attempts import Appends, reusing_directories
from winnow.optuna_runner.trials.history import History
from winnow.optuna_runner.trials.reruns import is_rerun
from winnow.optuna_runner.trials.storages import SnapshotStorage, TrialStorage

FILES_MAX = 20


class SeparateTrials:
    """`digests` are those of the objective's variables in this process."""

    def __init__(self, study: Any, arguments: dict[str, Any], job: dict[str, Any],
                 files: SweepDirectory, digests: dict[str, str]) -> None:
        self._study = study
        self._arguments = arguments
        self._job = job
        self._files = files
        self._digests = digests
        self._script_files = installed_files()
        self._snapshot = job["calls"][-1]["study"]
        codec = self._codec = Codec(arguments["func"])
        earlier = SnapshotStorage(self._snapshot, os.path.dirname(files.directory), codec)
        self._history = History(earlier, job, files, codec)
        self._reads = ReadObserver(job.get("named", ()))
        self._count = 0
        atexit._clear()  # The script's handlers run in the driver.

    def _warnings(self) -> dict[str, list[str]]:
        self._count += 1
        is_due = self._count & (self._count - 1) == 0  # Hashing can take longer than a trial.
        after = (variables.digests(variables.variables(self._arguments["func"])) if is_due
                 else self._digests)
        return {"outputs": variables.differences(self._digests, after),
                "history": ["study.trials"] if self._history.is_incomplete else [],
                "writes": self._script_files.lost_writes()}

    def _call_in_own_storage(self, index: int, attrs: dict[str, Any]) -> tuple[dict[str, Any], Any]:
        """Changes the study itself, because the objective may use the script's variable for it."""
        study, job, codec = self._study, self._job, self._codec
        storage = TrialStorage(self._history, attrs, codec)
        number = objective.number_of(job, index)
        ids = job.get("ids", {})
        trial_id = storage.add_running(
            objective.running_template(study, job, index, codec), number,
            ids.get(number, ids.get(job["first_number"], 0) + number - job["first_number"]))
        study._storage, study._study_id, study._stop_flag = storage, 0, False
        before, reads = codec.pack_study(study), storage.attribute_reads
        call = objective.Call(study, trial_id, self._arguments, job, codec)
        call.run(self._reads)
        result, ended = call.finish()
        result.update(reads_attrs=storage.attribute_reads > reads,
                      added=[codec.pack_trial(other) for other in storage.own_trials()[1:]])
        after = codec.pack_study(study)
        result["study"] = {kind: {key: value for key, value in after[kind].items()
                                  if before[kind].get(key, math.nan) != value}
                           for kind in ("user_attrs", "system_attrs")}
        return result, ended

    def _call(self, index: int) -> tuple[dict[str, Any], Any]:
        files, repeat, pid = self._files, int(os.environ.get("WINNOW_REPEAT", 1)), os.getpid()
        attrs = read_pickle(files.path("study")) if files.has("study") else self._snapshot
        seeds.diverge(objective.number_of(self._job, index), repeat)
        try:
            with reusing_directories(files.directory_journal(index)):
                return self._call_in_own_storage(index, attrs)
        except (KeyboardInterrupt, SystemExit) as error:
            if os.getpid() != pid:
                raise
            traceback.print_exception(type(error), error, user_traceback(error))
            agent.exit_now(1)

    def _may_affect_next_trial(self, result: dict[str, Any]) -> bool:
        """The first result lets a timeout apply."""
        return bool(self._arguments["callbacks"] or not result.get("caught", True)
                    or result["added"] or any(result["study"].values())
                    or (self._arguments["timeout"] is not None and not self._files.has_results()))

    def run(self, open_files: OpenFiles, check: Callable[[dict[str, Any]], object]) -> int:
        """Returns the exit status. `check` may add to the result."""
        files, index = self._files, int(os.environ["WINNOW_TRIAL"])
        files.wait_for_callbacks(index)
        if objective.cancel_if_stopped(index, files):
            return 0
        tracked = self._script_files.uses = FileUses()
        appends = Appends(files.append_journal())
        with appends.recording(open_files):
            result, ended = self._call(index)
        if result["stop"] and not is_rerun(files):
            files.mark("stop")
        result.update(warnings={**self._warnings(), "appended": appends.finish()},
                      reran_subprocesses=appends.may_have_unseen_repeats(),
                      read_back=sorted(tracked.read_back)[:FILES_MAX],
                      updated=sorted(tracked.written | tracked.appended)[:FILES_MAX],
                      modules={path: digest for path, digest in result["modules"].items()
                               if path not in tracked.written})
        check(result)
        text = encode_result(result, self._job["secret"])
        status = objective.report(result, ended, text)
        if is_rerun(files):  # The study and its driver never get this result.
            return status
        if not files.has("ended"):
            files.publish(index, text)
        if self._may_affect_next_trial(result):
            files.request_callbacks(index)
        return status

    def close(self) -> None:
        """Does for the objective what the interpreter's exit would do."""
        _fork.before_exit()
        atexit._run_exitfuncs()
        logging.shutdown()
        self._script_files.flush()

# SPDX-License-Identifier: Apache-2.0
"""Runs trials outside the driver, and finds what they cannot share with it or with each other."""
from __future__ import annotations

import atexit
import logging
import os
import traceback
from collections.abc import Callable
from typing import Any

from winnow import _fork
from winnow.optuna_runner import agent, objective, seeds, variables
from winnow.optuna_runner.codec import Codec, encode_result
from winnow.optuna_runner.history import History
from winnow.optuna_runner.script import user_traceback
from winnow.optuna_runner.script_files import installed_files
from winnow.optuna_runner.state import SweepDirectory, read_pickle
from winnow.optuna_runner.storages import SnapshotStorage

FILES_MAX = 20


class SeparateTrials:
    """`digests` are those of the objective's variables in this process."""

    def __init__(self, study: Any, arguments: dict[str, Any], job: dict[str, Any],
                 files: SweepDirectory, digests: dict[str, str]) -> None:
        self._arguments = arguments
        self._job = job
        self._files = files
        self._digests = digests
        self._script_files = installed_files()
        self._snapshot = job["calls"][-1]["study"]
        codec = Codec(arguments["func"])
        earlier = SnapshotStorage(self._snapshot, os.path.dirname(files.directory), codec)
        self._history = History(earlier, job, files, codec)
        self._objective = objective.Objective(study, arguments, job, self._history)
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

    def _call(self, index: int) -> tuple[dict[str, Any], Any]:
        files, repeat, pid = self._files, int(os.environ.get("WINNOW_REPEAT", 1)), os.getpid()
        attrs = read_pickle(files.path("study")) if files.has("study") else self._snapshot
        seeds.diverge(objective.number_of(self._job, index), repeat)
        try:
            return self._objective.call(index, attrs)
        except (KeyboardInterrupt, SystemExit) as error:
            if os.getpid() != pid:
                raise
            traceback.print_exception(type(error), error, user_traceback(error))
            agent.exit_now(1)

    def run(self, check: Callable[[dict[str, Any]], object]) -> int:
        """Returns the exit status. `check` may add to the result."""
        files, tracked, index = self._files, self._script_files, int(os.environ["WINNOW_TRIAL"])
        files.wait_for_callbacks(index)
        if objective.is_skipped(index, files):
            return 0
        tracked.written, tracked.read_back = set(), set()
        result, ended = self._call(index)
        if result["stop"]:
            files.mark("stop")
        result.update(warnings=self._warnings(), read_back=sorted(tracked.read_back)[:FILES_MAX],
                      modules={path: digest for path, digest in result["modules"].items()
                               if path not in tracked.written})
        check(result)
        text = encode_result(result, self._job["secret"])
        status = objective.report(result, ended, text)
        if not files.has("ended"):
            files.publish(index, text)
        if (self._arguments["callbacks"] or self._arguments["timeout"] is not None or status
                or result["added"] or any(result["study"].values())):
            files.request_callbacks(index)  # Otherwise the driver cannot affect the next trial.
        return status

    def close(self) -> None:
        """Does for the objective what the interpreter's exit would do."""
        _fork.before_exit()
        atexit._run_exitfuncs()
        logging.shutdown()
        self._script_files.flush()

# SPDX-License-Identifier: Apache-2.0
"""Compares the trials that had ended when a script was killed with those that its snapshot has."""
from __future__ import annotations

import os
from typing import Any

from optuna.trial import TrialState

from winnow._changes.inspection import guarded
from winnow.optuna_runner.resuming.snapshot import read_snapshot
from winnow.optuna_runner.state import ORIGIN, Run, SweepDirectory, all_trials


class EndedTrials:
    """Those of a recorded call of optimize, by their names in winnow."""

    def __init__(self, run: Run, call: dict[str, Any], study: Any) -> None:
        self._study = study
        self.sweeps = [SweepDirectory(os.path.join(run.directory, name)) for name in call["sweeps"]]

    def _results(self) -> list[tuple[str, bool]]:
        """In their order, and whether each has crashed."""
        return [(f"{files.name}/{entry['index']}", "status" in entry)
                for files in self.sweeps for entry in files.results()]

    def _in_study(self) -> set[str]:
        """A storage gets a trial's result before winnow does. Others may fail an abandoned one."""
        sweeps = {files.name for files in self.sweeps}
        names = {trial.system_attrs.get(ORIGIN, "") for trial in all_trials(self._study)
                 if trial.state in (TrialState.COMPLETE, TrialState.PRUNED)}
        return {name for name in names if name.partition("/")[0] in sweeps}

    def settle_snapshot(self, prepared: str, path: str) -> None:
        """One from just before a trial's result counts if the trial has got that."""
        if not os.path.exists(prepared):
            return
        ended = {None, *dict(self._results()), *self._in_study()}
        if guarded(lambda: read_snapshot(prepared).get("ending") in ended, default=False):
            os.replace(prepared, path)
        else:
            os.unlink(prepared)

    def unsaved(self, progress: dict[str, Any]) -> list[str]:
        """Those whose changes to variables, or whose callbacks' effects, the snapshot may lack."""
        results = self._results()
        names = [name for position, (name, has_crashed) in enumerate(results)
                 if position >= progress["count"] and not has_crashed]
        names += [f"{files.name}/{index}" for files in self.sweeps for index in files.called_back()]
        if progress["variables"]:
            names += sorted(self._in_study().difference(dict(results)))
        return [name for name in names if name != progress.get("ending")]

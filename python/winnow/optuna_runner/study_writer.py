# SPDX-License-Identifier: Apache-2.0
"""Copies the trials of a sweep into the script's study, each once and under its own number."""
from __future__ import annotations

import datetime
from collections.abc import Callable
from typing import Any

from optuna.trial import FrozenTrial, TrialState

from winnow.optuna_runner.state import ORIGIN, all_trials


def blank_trial(state: Any, start: float | None = None) -> Any:
    now = datetime.datetime.now()
    return FrozenTrial(
        number=-1, trial_id=-1, state=state, value=None, params={}, distributions={},
        datetime_start=now if start is None else datetime.datetime.fromtimestamp(start),
        datetime_complete=now if state.is_finished() else None, user_attrs={}, system_attrs={},
        intermediate_values={})


def next_trial_id(storage: Any) -> int:
    """Ids count the trials of all studies in a storage."""
    engine = getattr(getattr(storage, "_backend", storage), "engine", None)
    if engine is not None:
        with engine.connect() as connection:
            last = connection.exec_driver_sql("SELECT max(trial_id) FROM trials").scalar()
        return 1 + int(last or 0)
    return 1 + max((trial._trial_id for study in storage.get_all_studies()
                    for trial in storage.get_all_trials(study._study_id, deepcopy=False)[-1:]),
                   default=-1)


class StudyWriter:
    """Scripts name files after `trial.number`, so the study must have the number that the
    objective saw. If a trial ends before earlier ones, those are added as running."""

    def __init__(self, study: Any, sweep: str, waiting: list[int],
                 start_times: Callable[[], dict[int, float]]) -> None:
        """`waiting` has the numbers of the enqueued trials, which the sweep runs first."""
        self._study = study
        self._storage = study._storage
        self._study_id = study._study_id
        self._prefix = sweep + "/"
        self._start_times = start_times
        self._next_index = len(waiting)
        self._ids: dict[int, int] = {}
        trials = all_trials(study)
        for index, number in enumerate(waiting):
            if number < len(trials) and trials[number].state == TrialState.WAITING:
                self._ids[index] = trials[number]._trial_id
        for trial in filter(self.owns, trials):
            self._ids[self._index_of(trial)] = trial._trial_id

    def _index_of(self, trial: Any) -> int:
        return int(trial.system_attrs[ORIGIN].removeprefix(self._prefix))

    def owns(self, trial: Any) -> bool:
        return bool(trial.system_attrs.get(ORIGIN, "").startswith(self._prefix))

    def get(self, index: int) -> Any:
        return self._storage.get_trial(self._ids[index])

    def has(self, index: int) -> bool:
        return index in self._ids and self.get(index).state.is_finished()

    def _create(self, index: int, trial: Any) -> None:
        trial.system_attrs[ORIGIN] = f"{self._prefix}{index}"
        self._ids[index] = self._storage.create_new_trial(self._study_id, template_trial=trial)

    def _update(self, index: int, trial: Any) -> None:
        """Can be repeated after a crash, because the state is set last."""
        storage, trial_id = self._storage, self._ids[index]
        storage.set_trial_system_attr(trial_id, ORIGIN, f"{self._prefix}{index}")
        stored = storage.get_trial(trial_id)
        if stored.state == TrialState.WAITING:
            storage.set_trial_state_values(trial_id, TrialState.RUNNING)
        for name, distribution in trial.distributions.items():
            if name not in stored.params:
                value = distribution.to_internal_repr(trial.params[name])
                storage.set_trial_param(trial_id, name, value, distribution)
        for step, value in trial.intermediate_values.items():
            storage.set_trial_intermediate_value(trial_id, step, value)
        for key, value in trial.user_attrs.items():
            storage.set_trial_user_attr(trial_id, key, value)
        for key, value in trial.system_attrs.items():
            storage.set_trial_system_attr(trial_id, key, value)
        if trial.state.is_finished():
            storage.set_trial_state_values(trial_id, trial.state, trial.values)

    def write(self, index: int, trial: Any) -> int:
        """The trial may be running. Returns its id."""
        missing = [other for other in range(self._next_index, index) if other not in self._ids]
        times = self._start_times() if missing else {}
        for other in missing:
            self._create(other, blank_trial(TrialState.RUNNING, times.get(other)))
        self._next_index = max(self._next_index, index + 1)
        if index in self._ids:
            self._update(index, trial)
        else:
            self._create(index, trial)
        return self._ids[index]

    def running(self) -> dict[int, Any]:
        """By their indexes."""
        trials = self._study.get_trials(deepcopy=False, states=(TrialState.RUNNING,))
        return {self._index_of(trial): trial for trial in filter(self.owns, trials)}

    def fail_running(self) -> None:
        """For trials that were cancelled when the sweep ended."""
        for trial in self.running().values():
            self._storage.set_trial_system_attr(trial._trial_id, "fail_reason",
                                                "cancelled when the sweep stopped")
            self._storage.set_trial_state_values(trial._trial_id, TrialState.FAIL)

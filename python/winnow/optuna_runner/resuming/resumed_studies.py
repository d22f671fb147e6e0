# SPDX-License-Identifier: Apache-2.0
"""Gives a resumed script the studies of its persistent storage as they were at the same point of
the first run. That has created them already, and has added trials since."""
from __future__ import annotations

import functools
import math
import weakref
from collections.abc import Callable
from typing import Any

from winnow.optuna_runner.resuming.timestamps import kept_attribute
from winnow.optuna_runner.state import ADDED, ORIGIN, Run, all_trials


class ResumedStudies:
    def __init__(self, run: Run, is_catching_up: Callable[[], bool]) -> None:
        self._run = run
        self._is_catching_up = is_catching_up
        self._created_before: list[str] = list(run.record["created"])
        self._reopened: weakref.WeakSet[Any] = weakref.WeakSet()
        self._next_call = 0
        self._added: dict[str, int] = {}  # Since the previous call, by the study's name.
        self._present: dict[str, set[str]] = {}

    def create(self, original: Any, args: tuple[Any, ...], kwargs: dict[str, Any]) -> Any:
        from optuna.storages import InMemoryStorage
        name, storage = kwargs.get("study_name"), kwargs.get("storage", args[0] if args else None)
        if storage is None or isinstance(storage, InMemoryStorage) or len(args) > 3:
            return original(*args, **kwargs)
        earlier = next((created for created in self._created_before if created == name
                        or (name is None and created.startswith("no-name-"))), None)
        if earlier is None:
            study = original(*args, **kwargs)
            self._run.record["created"].append(study.study_name)
            self._run.save()
        else:
            self._created_before.remove(earlier)
            study = original(*args, **{**kwargs, "study_name": earlier, "load_if_exists": True})
            self._reopened.add(study)
        return study

    def is_added_already(self, study: Any, trial: Any) -> bool:
        """Marks the trial, so that a resumed run does not add it to the storage again."""
        name = study.study_name
        self._added[name] = self._added.get(name, 0) + 1
        mark = f"{self._run.record['id']}/{self._next_call}/{self._added[name]}"
        trial.system_attrs = {**trial.system_attrs, ADDED: mark}
        if name not in self._present:
            self._present[name] = {known.system_attrs.get(ADDED) for known in all_trials(study)}
        return mark in self._present[name]

    def pass_call(self, next_call: int) -> None:
        self._next_call = next_call
        self._added.clear()
        self._present.clear()

    def is_past(self, study: Any) -> bool:
        """Whether the script must see it as it was. One that it loads on purpose, as with
        load_study, keeps all its trials."""
        return study in self._reopened and self._is_catching_up()

    def _first_later_number(self, study: Any) -> float:
        if not self.is_past(study):
            return math.inf
        later = {name for call in self._run.record["calls"][self._next_call:]
                 for name in call["sweeps"]}
        now = self._next_call, self._added.get(study.study_name, 0)
        for trial in all_trials(study):
            run, *position = trial.system_attrs.get(ADDED, "").split("/")
            if (tuple(map(int, position)) > now if run == self._run.record["id"]
                    else trial.system_attrs.get(ORIGIN, "").partition("/")[0] in later):
                return int(trial.number)
        return math.inf

    def keep_timestamped_attrs(self, optuna: Any) -> None:
        """Such as the directory of the models, to which the setup has given a new name."""
        set_user_attr = optuna.Study.set_user_attr

        @functools.wraps(set_user_attr)
        def set_unless_renewed(study: Any, key: str, value: Any) -> None:
            if self.is_past(study):
                stored = study._storage.get_study_user_attrs(study._study_id)
                value = kept_attribute(stored.get(key, value), value)
            set_user_attr(study, key, value)

        if self._is_catching_up():
            optuna.Study.set_user_attr = set_unless_renewed

    def hide_later_trials(self, optuna: Any) -> None:
        get_trials, best_trial = optuna.Study.get_trials, optuna.Study.best_trial

        @functools.wraps(get_trials)
        def get_earlier_trials(study: Any, *args: Any, **kwargs: Any) -> Any:
            trials, end = get_trials(study, *args, **kwargs), self._first_later_number(study)
            return trials if end == math.inf else [one for one in trials if one.number < end]

        def best_earlier_trial(study: Any) -> Any:
            """Without one, the script asks only because it knows that it is resumed."""
            best = best_trial.fget(study)
            is_later = best.number >= self._first_later_number(study)
            return next(iter(study.best_trials), best) if is_later else best

        if self._is_catching_up():
            optuna.Study.get_trials = get_earlier_trials
            optuna.Study.best_trial = best_trial.getter(best_earlier_trial)

# SPDX-License-Identifier: Apache-2.0
"""Notices variables through which threads use each other's parameters."""
from __future__ import annotations

import collections
import re
from collections.abc import Mapping
from typing import Any

from winnow._digest import attributes
from winnow._inspection import guarded
from winnow.optuna_runner import objective
from winnow.optuna_runner.state import all_trials

CHECKS_MAX = 20
# A trial may be seen just after it has stored its result as the best.
SIGHTINGS_MIN = 3
SETTINGS_MAX = 200


def _settings(name: str, value: Any) -> dict[Any, Any]:
    if isinstance(value, (int, float, str)):
        return {re.findall(r"\w+", name)[-1]: value}
    if hasattr(type(value), "get_params"):
        value = value.get_params()
    found = value if isinstance(value, dict) else attributes(value)
    return {key: one for key, one in list(found.items())[:SETTINGS_MAX]
            if isinstance(one, (int, float, str))}


def _params_in(settings: dict[Any, Any], trial: Any) -> dict[str, Any]:
    """A float is recognised under any name."""
    return {name: value for name, value in list(trial._cached_frozen_trial.params.items())
            if (type(value) is float and not value.is_integer() and value in settings.values())
            or (type(value) in (int, str) and settings.get(name) == value)}


class RaceCheck:
    """Finds those with another running trial's parameters, such as one estimator on which each
    calls `set_params`. A best model, in contrast, has those of a trial that has ended."""

    def __init__(self, study: Any) -> None:
        self._study = study
        self._checks = 0
        self._sightings: dict[str, set[int]] = collections.defaultdict(set)

    def _is_result(self, params: dict[str, Any]) -> bool:
        return any(trial.state.is_finished() and params.items() <= trial.params.items()
                   for trial in all_trials(self._study))

    def check(self, changed: Mapping[str, Any]) -> list[str]:
        """When a trial has ended. `changed` has the variables that trials have changed."""
        self._checks += 1
        running = objective.running_trials() if self._checks <= CHECKS_MAX else []
        for name, value in changed.items() if running else ():
            settings: dict[Any, Any] = guarded(_settings, name, value, default={})
            self._sightings[name].update(
                trial.number for trial in running
                if (params := _params_in(settings, trial)) and not self._is_result(params))
        return [name for name, trials in self._sightings.items() if len(trials) >= SIGHTINGS_MIN]

# SPDX-License-Identifier: Apache-2.0
"""Finds and hashes the variables that an objective uses, to compare them between processes."""
from __future__ import annotations

import itertools
import os
import types
from collections.abc import Mapping
from typing import Any

from winnow._changes.dependencies import VARIABLES_MAX, Dependencies, Location
from winnow._changes.digest import Digester
from winnow._changes.inspection import guarded, user_frames
from winnow.optuna_runner.script import is_user_file

ITEMS_MAX = 256
DEPTH_MAX = 3

Signature = dict[str, Any]


def dependencies(*functions: Any) -> Dependencies:
    found = Dependencies(is_user_file)
    for function in functions:
        found.add_function(function)
    return found


def variables(objective: Any) -> dict[str, Any]:
    """What the objective and the user's code that it refers to can read. The names are the same
    in every process."""
    name = objective.__qualname__ if issubclass(type(objective), types.FunctionType) else None
    return {**dependencies(objective).values, "objective": name}


def _items(value: Any) -> list[Any]:
    if not isinstance(value, (list, tuple, dict)) or len(value) > ITEMS_MAX:
        return []
    return [*value, *value.values()] if isinstance(value, dict) else list(value)


def references(objective: Any) -> dict[str, Any]:
    """The objective's variables and the items in them, for objects that cannot be pickled."""
    used = dependencies(objective)
    found = {**used.values, **used.owners, "objective": objective,
             **{f"def {name}": function for name, function in used.functions.items()},
             **{f"type({name})": type(owner) for name, owner in used.owners.items()}}
    level = found
    for _ in range(DEPTH_MAX):
        level = {f"{name}[{index}]": item
                 for name, value in itertools.islice(level.items(), VARIABLES_MAX)
                 for index, item in enumerate(guarded(_items, value, default=[]))}
        found.update(level)
    return found


def digests(values: Mapping[str, Any]) -> dict[str, str]:
    digester = Digester(is_user_file)
    return {name: digester.digest(value) for name, value in values.items()}


def differences(first: Mapping[str, str], second: Mapping[str, str]) -> list[str]:
    return sorted(name for name in {*first, *second} if first.get(name) != second.get(name))


def call_site() -> list[str]:
    """The lines of the user's code that are running, innermost first."""
    return [f"{os.path.basename(frame.f_code.co_filename)}:{frame.f_lineno}"
            for frame in user_frames(is_user_file)]


def callers_locations() -> dict[str, Location]:
    """Their names start with a digit, unlike those of a function's variables."""
    return {f"{depth} {name}": Location(frame, name)
            for depth, frame in enumerate(user_frames(is_user_file), 1)
            for name in list(frame.f_locals) if not name.startswith("__")}


def call_signature(study: Any, objective: Any) -> Signature:
    """Identifies a call of optimize: where it is, what its objective uses (`inputs`), and the
    study's name and the callers' simple variables, such as those of loops (`context`)."""
    site = call_site()
    context = {} if study.study_name.startswith("no-name-") else {"study": study.study_name}
    context.update((name, value) for name, location in callers_locations().items()
                   if type(value := location.get()) in (str, int, bool))
    return {"site": site, "inputs": digests(variables(objective)), "context": digests(context)}


def closest_call(signature: Signature, calls: list[Signature], start: int,
                 any_site: bool = False) -> int | None:
    """Finds a call among those from `start` on. Counting calls is not enough, because a script
    that runs again may skip those whose results it has saved."""
    def distance(call: Signature) -> int:
        return sum(len(differences(signature[part], call[part])) for part in ("inputs", "context"))

    candidates = [(distance(call), call["site"] != signature["site"], index)
                  for index, call in enumerate(calls)
                  if index >= start and (any_site or call["site"] == signature["site"])]
    return min(candidates)[2] if candidates else None

# SPDX-License-Identifier: Apache-2.0
"""Finds and hashes the variables that an objective uses, to compare them between processes."""
from __future__ import annotations

import itertools
import os
import sys
import types
from collections.abc import Container, Iterator, Mapping
from typing import Any

from winnow._dependencies import VARIABLES_MAX, Dependencies
from winnow._digest import Digester
from winnow._inspection import guarded
from winnow.optuna_runner.script import is_user_file

ITEMS_MAX = 256
DEPTH_MAX = 3

Signature = dict[str, Any]


def dependencies(objective: Any) -> Dependencies:
    found = Dependencies(is_user_file)
    found.add_function(objective)
    return found


def variables(objective: Any) -> dict[str, Any]:
    """What the objective and the user's code that it refers to can read. The names are the same
    in every process."""
    name = objective.__qualname__ if issubclass(type(objective), types.FunctionType) else None
    return {**dependencies(objective).values, "objective": name}


def strings(objective: Any) -> set[str]:
    """Those in the objective's code and variables. Some are the names of its files."""
    used = dependencies(objective)
    constants = [one for function in used.functions.values() for one in function.__code__.co_consts]
    return {str(one) for one in (*constants, *used.values.values())
            if guarded(isinstance, one, (str, os.PathLike), default=False)}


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


def _user_frames() -> Iterator[types.FrameType]:
    frame: types.FrameType | None = sys._getframe()
    while frame is not None:
        if is_user_file(frame.f_code.co_filename):
            yield frame
        frame = frame.f_back


def call_site() -> list[str]:
    """The lines of the user's code that are running, innermost first."""
    return [f"{os.path.basename(frame.f_code.co_filename)}:{frame.f_lineno}"
            for frame in _user_frames()]


def callers_variables() -> dict[str, Any]:
    return {f"{depth} {name}": value for depth, frame in enumerate(_user_frames(), 1)
            for name, value in frame.f_locals.items() if not name.startswith("__")}


def call_signature(study: Any, objective: Any) -> Signature:
    """Identifies a call of optimize: where it is, what its objective uses (`inputs`), and the
    study's name and the callers' simple variables, such as those of loops (`context`)."""
    site = call_site()
    context = {} if study.study_name.startswith("no-name-") else {"study": study.study_name}
    context.update((name, value) for name, value in callers_variables().items()
                   if type(value) in (str, int, bool))
    return {"site": site, "inputs": digests(variables(objective)), "context": digests(context)}


def distance(first: Signature, second: Signature, ignored: Container[str] = ()) -> int:
    return sum(name not in ignored for part in ("inputs", "context")
               for name in differences(first[part], second[part]))


def closest_call(signature: Signature, calls: list[Signature], start: int) -> int | None:
    """Finds a call among those from `start` on. Counting calls is not enough, because a script
    that runs again may skip those whose results it has saved."""
    candidates = [(distance(signature, calls[index]), index) for index in range(start, len(calls))
                  if calls[index]["site"] == signature["site"]]
    return min(candidates)[1] if candidates else None

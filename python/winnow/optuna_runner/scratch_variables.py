# SPDX-License-Identifier: Apache-2.0
"""Finds the global objects that only an objective uses, and that it sets before it reads them, as
with `set_params` on an estimator. Nothing is lost if each process changes its own copy."""
from __future__ import annotations

import gc
import inspect
import sys
import types
from typing import Any

from winnow._dependencies import GLOBAL_LOADS, instructions
from winnow._inspection import guarded, module_files, user_frames
from winnow.optuna_runner import variables
from winnow.optuna_runner.code_positions import ObjectiveCode
from winnow.optuna_runner.script import is_user_file
from winnow.optuna_runner.snapshot import CONSTANTS, outline

PARTS_MAX = 10_000


def _load_count(code: types.CodeType, name: str) -> int:
    """With the loads of nested functions."""
    return sum(one.opname in GLOBAL_LOADS and one.argval == name for one in instructions(code)[0])


def _part_ids(value: Any) -> set[int] | None:
    """None if it has too many parts."""
    parts, ids = [value], {id(value)}
    for part in parts:
        new = {id(one): one for one in gc.get_referents(part)
               if id(one) not in ids and not issubclass(type(one), CONSTANTS)}
        ids.update(new)
        parts += new.values()
        if len(parts) > PARTS_MAX:
            return None
    return ids


def _has_other_names(value: Any) -> bool:
    """Also for a part of it, such as a step of a pipeline."""
    ids = _part_ids(value)
    scopes = [vars(sys.modules[name]) for name, path in module_files().items()
              if is_user_file(path)]
    scopes += [frame.f_locals for frame in user_frames(is_user_file)]
    return ids is None or sum(id(one) in ids for scope in {id(one): one for one in scopes}.values()
                              for one in scope.values()) > 1


def _candidates(objective: Any) -> dict[str, Any]:
    script = user_frames(is_user_file)[-1]
    if not inspect.isfunction(objective) or objective.__globals__ is not script.f_globals:
        return {}
    used = variables.dependencies(objective)
    own = {name: value for name, value in used.values.items()
           if name not in used.assigned and not issubclass(type(value), CONSTANTS)
           and 0 < _load_count(objective.__code__, name) == _load_count(script.f_code, name)}
    if not own:
        return {}
    code = ObjectiveCode(objective, used)
    return {name: value for name, value in own.items()
            if code.overwrites({name}) and not _has_other_names(value)}


class ScratchVariables:
    """Create it in the call of optimize, before any trial."""

    def __init__(self, objective: Any) -> None:
        self._values = guarded(_candidates, objective, default={})
        self._lengths = {name: outline(value)[1] for name, value in self._values.items()}

    def names(self) -> set[str]:
        """Without those that have grown, which may collect the results of trials."""
        return {name for name, value in self._values.items()
                if outline(value)[1] == self._lengths[name]}

# SPDX-License-Identifier: Apache-2.0
"""Finds the objects that an objective sets before it reads them, as with `set_params` on a global
estimator. Trials lose nothing if each process changes its own copy, and neither does the script,
unless it uses that object too."""
from __future__ import annotations

import gc
import inspect
import sys
import types
from collections.abc import Iterable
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


def _is_private(objective: Any, name: str, value: Any) -> bool:
    script = user_frames(is_user_file)[-1]
    return (inspect.isfunction(objective) and objective.__globals__ is script.f_globals
            and 0 < _load_count(objective.__code__, name) == _load_count(script.f_code, name)
            and not _has_other_names(value))


class ScratchVariables:
    """Create it in the call of optimize, before any trial."""

    def __init__(self, objective: Any, callbacks: Iterable[Any]) -> None:
        self._objective = objective
        self._callbacks = callbacks
        self._used = used = variables.dependencies(objective)
        self._lengths = {name: outline(value)[1] for name, value in used.values.items()
                         if name not in used.assigned and not issubclass(type(value), CONSTANTS)}

    def _among(self, changed: list[str]) -> list[str]:
        """One that has grown may collect results, and a callback may need the trial's values."""
        names = [name for name in changed
                 if outline(self._used.values.get(name))[1] == self._lengths.get(name)]
        if not names:
            return []
        code = ObjectiveCode(self._objective, self._used)
        seen = variables.dependencies(*self._callbacks).values
        return [name for name in names
                if name not in seen and code.overwrites(code.symbols_of(name))]

    def warnings(self, changed: list[str]) -> dict[str, list[str]]:
        """The variables for each kind of warning."""
        scratch: list[str] = guarded(self._among, changed, default=[])
        return {"outputs": [name for name in changed if name not in scratch],
                "scratch": [name for name in scratch
                            if not _is_private(self._objective, name, self._used.values[name])]}

# SPDX-License-Identifier: Apache-2.0
"""Saves the variables that trials change in the driver. A resumed script that forgot its best score
so far would overwrite its best model with a worse one."""
from __future__ import annotations

import os
import pickle
from typing import Any

from winnow._inspection import guarded
from winnow.optuna_runner.script import notify, quoted
from winnow.optuna_runner.sharing import changed_variables, root_of
from winnow.optuna_runner.state import read_pickle
from winnow.optuna_runner.variables import dependencies

BYTES_MAX = 64 << 20


class _Variable:
    def __init__(self, function: Any, name: str) -> None:
        used = dependencies(function)
        self.name = name
        self.is_saved = True
        self._cell = next((cell for one in used.functions.values() for free, cell
                           in zip(one.__code__.co_freevars, one.__closure__ or ())
                           if free == name), None)
        self._scope = next((one.__globals__ for one in used.functions.values()
                            if name in one.__code__.co_names), {**used.values, **used.owners})
        self._is_assigned = name in used.assigned or name not in map(root_of, used.values)

    def _get(self) -> Any:
        return self._scope[self.name] if self._cell is None else self._cell.cell_contents

    def dump(self) -> bytes:
        data = guarded(lambda: pickle.dumps(self._get()), default=b"") if self.is_saved else b""
        self.is_saved &= len(data) <= BYTES_MAX
        return data if self.is_saved else b""

    def load(self, data: bytes) -> bool:
        value = pickle.loads(data)
        if self._is_assigned and self._cell is not None:
            self._cell.cell_contents = value
        elif self._is_assigned:
            self._scope[self.name] = value
        elif isinstance(value, (dict, set)):  # In place, since the script may have other names.
            self._get().clear()
            self._get().update(value)
        elif isinstance(value, list):
            self._get()[:] = value
        elif hasattr(value, "__setstate__"):
            self._get().__setstate__(value.__reduce_ex__(2)[2])
        else:
            vars(self._get()).update(vars(value))
        return True


def dependent_callbacks(objective: Any, callbacks: list[Any]) -> list[Any]:
    """Called again for earlier trials, these would not find what the objective left for them.
    `objective` is None if it runs elsewhere."""
    changed = [] if objective is None else changed_variables(objective)
    return [one for one in callbacks if (set(changed) - {"self"}) & {
        *dependencies(one).words, *map(root_of, dependencies(one).values)}
        or (changed and hasattr(one, "__self__"))]


class SavedState:
    def __init__(self, functions: list[Any], path: str) -> None:
        self._path = path
        self._variables = [_Variable(function, name) for function in functions
                           if function is not None for name in changed_variables(function)]

    def save(self) -> None:
        if self._variables:
            with open(self._path + ".new", "wb") as file:
                pickle.dump([variable.dump() for variable in self._variables], file)
            os.replace(file.name, self._path)

    def restore(self, warns: bool = True) -> None:
        saved = guarded(read_pickle, self._path, default=[])
        if len(saved) != len(self._variables):
            saved = [b""] * len(self._variables)
        lost = [variable.name for variable, data in zip(self._variables, saved)
                if not guarded(variable.load, data, default=False)]
        if lost and warns:
            notify("trials from before the interruption are in the study, but their changes "
                   f"to {quoted(lost)} are lost")

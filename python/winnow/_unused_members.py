# SPDX-License-Identifier: Apache-2.0
"""An objective is often part of a tuner class, whose other methods and attributes, such as
`report` and `n_trials`, do not affect its results."""
from __future__ import annotations

import functools
import inspect
import re
import types
from collections.abc import Callable
from typing import Any

from winnow._dependencies import Dependencies, instructions
from winnow._inspection import guarded

_IGNORED_OPS = "COPY", "DUP_TOP", "MAKE_CELL", "LOAD_CLOSURE"
_ATTRIBUTE_OPS = "LOAD_ATTR", "LOAD_METHOD", "STORE_ATTR"


def _attributes_of_self(function: types.FunctionType) -> set[str] | None:
    """None if it may use any, because it passes `self` on."""
    code = function.__code__
    if not code.co_argcount or "__class__" in code.co_freevars:  # A decorator, or `super`.
        return None
    own = "self" if "self" in code.co_freevars else code.co_varnames[0]
    every = [one for one in instructions(code)[0] if one.opname not in _IGNORED_OPS]
    found = set()
    for one, after in zip(every, every[1:]):
        names = one.argval if type(one.argval) is tuple else (one.argval,)  # One may load two.
        if own in names:
            if own in names[:-1] or after.opname not in _ATTRIBUTE_OPS:
                return None
            found.add(after.argval)
    return found


def _owner_and_function(objective: Any) -> tuple[Any, Any]:
    if isinstance(objective, types.MethodType):
        return objective.__self__, objective.__func__
    if isinstance(objective, types.FunctionType):
        cells = dict(zip(objective.__code__.co_freevars, objective.__closure__ or ()))
        return cells["self"].cell_contents if "self" in cells else None, objective
    return objective, inspect.getattr_static(objective, "__call__")


def _add_used_members(used: Dependencies, owner: Any, root: Any) -> bool:
    """False if they cannot be told from the others."""
    methods = [root]
    for method in methods:
        if not inspect.isfunction(method) or (names := _attributes_of_self(method)) is None:
            return False
        used.add_function(method)
        for name in sorted(names):
            member = inspect.getattr_static(owner, name, None)
            if name in vars(owner) or type(member) is staticmethod or not (
                    hasattr(type(member), "__get__")):
                used.add_value(f"self.{name}", member)
            elif (called := getattr(member, "fget", member)) not in methods:
                methods.append(called)
    return not hasattr(type(owner), "__getattr__")


def _variable(name: str) -> str:
    """`config` for `config[rate]`, and `self.data` for `self.data.train`."""
    return "".join(re.findall(r"^(?:self\.)?[^.\[ ]*", name))


def _find(objective: Any, every: Dependencies, is_user_file: Callable[[Any], bool]) -> set[str]:
    bound: dict[str, Any] = {}
    if type(objective) is functools.partial and not objective.args:
        objective, bound = objective.func, objective.keywords
    owner, root = _owner_and_function(objective)
    used = Dependencies(is_user_file, skipped_self=owner)
    if owner is None or not _add_used_members(used, owner, root):
        return set()
    for name, value in bound.items():
        used.add_value(name, value)
    # Class attributes are named after their class.
    kept = {"self", *map(_variable, used.values), *(one.__name__ for one in type(owner).__mro__)}
    called = set(used.functions.values())
    return {*(name for name in every.values if _variable(name) not in kept),
            *(name for name, one in every.functions.items() if one not in called)}


def unused_members(objective: Any, every: Dependencies,
                   is_user_file: Callable[[Any], bool]) -> set[str]:
    """The names of the functions and values in `every` that only those other members lead to."""
    return guarded(_find, objective, every, is_user_file, default=set())

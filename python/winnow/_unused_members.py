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

from winnow._dependencies import Dependencies, Location, instructions
from winnow._digest import Digester
from winnow._inspection import guarded

OBJECTS_MAX = 10

_IGNORED_OPS = "COPY", "DUP_TOP", "MAKE_CELL", "LOAD_CLOSURE"
_ATTRIBUTE_OPS = "LOAD_ATTR", "LOAD_METHOD", "STORE_ATTR"


def _class_of(owner: Any) -> type:
    """A config may be a class itself."""
    kind: type = owner if issubclass(type(owner), type) else type(owner)
    return kind


def _attributes_used(function: types.FunctionType, owner: Any, is_method: bool) -> set[str] | None:
    """None if it may use any, because it passes the object on."""
    code, scope = function.__code__, function.__globals__
    if is_method and not code.co_argcount:  # A decorator.
        return None
    own = id(owner), id(_class_of(owner))
    every = [one for one in instructions(code)[0] if one.opname not in _IGNORED_OPS]
    aliases = [one.argval for one in every
               if one.opname == "LOAD_GLOBAL" and id(scope.get(one.argval)) in own]
    aliases += [name for name, cell in zip(code.co_freevars, function.__closure__ or ())
                if id(Location(cell).get()) in own and name != "__class__"]
    aliases += code.co_varnames[:1] if is_method else ()
    calls_super = is_method and "__class__" in code.co_freevars
    found = set(code.co_names if calls_super else ())
    for one, after in zip(every, every[1:]):
        names = one.argval if type(one.argval) is tuple else (one.argval,)  # One may load two.
        if "CONST" in one.opname or after.opname == "LOAD_SUPER_ATTR":
            continue
        if any(name in aliases for name in names):
            if any(name in aliases for name in names[:-1]) or after.opname not in _ATTRIBUTE_OPS:
                return None
            found.add(after.argval)
    return found


def _functions_of(member: Any) -> list[Any]:
    if isinstance(member, property):
        return [one for one in (member.fget, member.fset) if one]
    if isinstance(member, functools.cached_property):
        return [member.func]
    return [member.__func__ if isinstance(member, classmethod) else member]


class _Usage:
    """What an objective uses of one object, which is the variable `name`."""

    def __init__(self, name: str, owner: Any, is_user_file: Callable[[Any], bool]) -> None:
        self._name = name
        self._owner = owner
        # Class attributes are named after their class.
        self._prefixes = [name, *(one.__name__ for one in _class_of(owner).__mro__)]
        self._used = Dependencies(is_user_file, skipped=(owner, _class_of(owner)))
        self._methods: set[Any] = set()

    def _add_method(self, member: Any) -> None:
        for function in _functions_of(member):
            self._methods.add(function)
            self._used.add_function(function)

    def _add_member(self, name: str) -> None:
        """With those that it overrides, which `super` leads to."""
        if name in vars(self._owner):
            self._used.add_value(f"{self._name}.{name}", vars(self._owner)[name])
        for kind in _class_of(self._owner).__mro__:
            member = vars(kind).get(name)
            if hasattr(type(member), "__get__") and type(member) is not staticmethod:
                self._add_method(member)
            elif name in vars(kind):
                self._used.add_value(f"{kind.__name__}.{name}", member)

    def _add_objective(self, objective: Any) -> None:
        if type(objective) is functools.partial and not objective.args:
            for name, value in objective.keywords.items():
                self._used.add_value(name, value)
            objective = objective.func
        if objective is self._owner:
            self._add_member("__call__")
        elif isinstance(objective, types.MethodType) and objective.__self__ is self._owner:
            self._add_method(objective.__func__)
        else:
            self._used.add_function(objective)

    def _follow(self) -> bool:
        """False if the used members cannot be told from the others."""
        done: set[tuple[Any, bool]] = set()
        while pending := {(one, one in self._methods)
                          for one in (*self._methods, *self._used.functions.values())} - done:
            done |= pending
            for function, is_method in pending:
                if not inspect.isfunction(function) or (
                        names := _attributes_used(function, self._owner, is_method)) is None:
                    return False
                for name in names:
                    self._add_member(name)
        return not hasattr(type(self._owner), "__getattr__") and all(
            one is not self._owner for one in self._used.owners.values())

    def _variable(self, name: str) -> str:
        """`config` for `config[rate]`, and `self.data` for `self.data.train`."""
        prefix = "|".join(map(re.escape, self._prefixes))
        return "".join(re.findall(rf"^(?:(?:{prefix})\.)?[^.\[ ]*", name))

    def unused(self, objective: Any, every: Dependencies) -> set[str]:
        self._add_objective(objective)
        if not self._follow():
            return set()
        kept = {*self._prefixes, *map(self._variable, self._used.values)}
        called = set(self._used.functions.values())
        values = {name for place, name in every.places.items()
                  if place not in self._used.places and self._variable(name) not in kept}
        return values | {name for name, one in every.functions.items() if one not in called}


def unused_members(objective: Any, every: Dependencies,
                   is_user_file: Callable[[Any], bool]) -> set[str]:
    """The names of the functions and values in `every` that only those other members lead to."""
    is_user_class = Digester(is_user_file).is_user_class
    objects = [(name, one) for name, one in {**every.values, **every.owners}.items()
               if name.isidentifier() and guarded(is_user_class, _class_of(one), default=False)]
    found: set[str] = set()
    for name, one in objects[:OBJECTS_MAX]:
        found |= guarded(_Usage(name, one, is_user_file).unused, objective, every, default=found)
    return found

# SPDX-License-Identifier: Apache-2.0
"""Finds the variables in which trials collect results for the script, such as `best_model = None`
or `rows = []`. A new process does not have what the earlier trials put there."""
from __future__ import annotations

import argparse
import collections
import dis
import itertools
import math
import pathlib
import re
import sys
import types
from collections.abc import Container, Iterator, Mapping
from typing import Any

from winnow._changes.dependencies import (MISSING, Dependencies, Instructions, instructions,
                                          is_subscript)
from winnow._changes.fingerprint import PARTS_MAX
from winnow._changes.inspection import guarded, is_users, user_frames

# Of a list or a tuple such as `best = [loss, model]`.
RECORD_ITEMS_MAX = 3
SHOWN_MAX = 5

# Scripts need these only to add to a variable, or to set it again.
_WRITING_METHODS = "append", "extend", "add", "update", "clear"
_SCOPES = "NAME", "GLOBAL", "DEREF", "ATTR", "FAST", "CHECK", "BORROW"


def _nested_code(code: types.CodeType) -> Iterator[types.CodeType]:
    for one in code.co_consts:
        if isinstance(one, types.CodeType):
            yield one
            yield from _nested_code(one)


def _is_empty(value: Any) -> bool:
    """Also a table without rows, and a list or an array that starts with None, zeros or NaN."""
    kind = type(value)
    if kind is dict and len(value) <= PARTS_MAX:
        return all(type(column) is list and not column for column in value.values())
    if kind is list and len(value) > RECORD_ITEMS_MAX:
        return all(one is None or (type(one) in (int, float) and not one)
                   for one in value[:PARTS_MAX])
    if issubclass(kind, (list, dict, set, str, collections.deque)):
        return not value
    if kind.__name__ == "ndarray":
        return value.dtype.kind in "fiu" and not any(
            one and math.isfinite(one) for one in value.flat[:PARTS_MAX].tolist())
    return kind.__name__ in ("DataFrame", "Series") and value.shape[0] == 0


def _describe(value: Any) -> str:
    """Equal in all processes for the values that such variables start with, and for others as
    long as they are the same object."""
    kind = type(value)
    if value is MISSING:
        return "missing"
    if kind is tuple and len(value) <= PARTS_MAX and tuple not in map(type, value):
        return f"({' '.join(map(_describe, value))})"
    if issubclass(kind, (int, float, type(None))):
        return repr(value)
    if _is_empty(value):
        return f"empty {kind.__name__}"
    return f"{kind.__name__} at {id(value)}"


def _variables(used: Dependencies) -> dict[str, Any]:
    values = {**used.values, **{name: one.get() for name, one in used.locations.items()}}
    for name, value in list(values.items()):
        if type(value) is dict and len(value) <= PARTS_MAX:
            values.update((f"{name}[{key}]", one) for key, one in list(value.items())
                          if type(key) is str)
        elif type(value) is list and len(value) <= RECORD_ITEMS_MAX:
            values.update((f"{name}[{index}]", one) for index, one in enumerate(value))
    return values


def current_values(used: Dependencies) -> dict[str, str]:
    return {name: guarded(_describe, one, default="") for name, one in _variables(used).items()}


def _has_score(value: Any, params: Mapping[str, Any]) -> bool:
    """A parameter, a flag, or data that is loaded once is the same in any process."""
    parts = value[:RECORD_ITEMS_MAX] if type(value) is tuple else [value]
    if issubclass(type(value), dict):
        parts = [one for key, one in itertools.islice(value.items(), PARTS_MAX)
                 if type(key) is str and type(one) is not int]
    return any(type(one) is not bool and hasattr(type(one), "__float__")
               and getattr(one, "ndim", 0) == 0
               and all(one is not param for param in params.values()) for one in parts)


def listed(names: list[str]) -> str:
    return ", ".join(f"'{name}'" for name in names[:SHOWN_MAX])


def _scopes() -> list[Mapping[str, Any]]:
    return [scope for frame in user_frames(is_users) for scope in (frame.f_globals, frame.f_locals)]


def _called_code(used: Dependencies) -> list[types.CodeType]:
    """Without the methods that only a library might call, since the script may call them too."""
    codes = [one.__code__ for one in used.functions.values()]
    called = codes[:1] + [one.__code__ for name, one in used.functions.items()
                          if "." not in name or one.__name__ == "__call__"]
    for code in called:  # It grows by the methods that these name.
        words = {word for one in (code, *_nested_code(code)) for word in one.co_names}
        called += [one for one in codes if one.co_name in words and one not in called]
    return called


def _later_code(used: Dependencies) -> Iterator[Instructions]:
    """The rest of the callers, and their functions that the trials do not call."""
    codes = [one.__code__ for one in used.functions.values()]
    skipped = {one for code in _called_code(used) for one in (code, *_nested_code(code))}
    for frame in user_frames(is_users):
        yield [one for one in dis.get_instructions(frame.f_code) if one.offset > frame.f_lasti]
        skipped.add(frame.f_code)
        codes += _nested_code(frame.f_code)
    for code in set(codes) - skipped:  # Their local variables are others.
        yield [one._replace(argval=None) if "FAST" in one.opname else one
               for one in dis.get_instructions(code)]


def _uses(name: str, code: Instructions, counts_dict: bool = False) -> Iterator[bool]:
    """For each mention of the variable, whether it needs the content. `counts_dict`: of an entry,
    uses of its whole dict count too."""
    variable, _, key = re.sub(r"]$| \(\d+\)$| in \w+$", "", name).partition("[")
    for before, one, after, last in zip(code[-1:] + code, code, code[1:], code[2:] + code[-1:]):
        if not one.opname.endswith(_SCOPES):
            continue
        names = one.argval if type(one.argval) is tuple else (one.argval,)  # One may load two.
        has_key = not key or str(after.argval) == key or (counts_dict and not is_subscript(last))
        if variable.rpartition(".")[2] in names and has_key:
            yield ("LOAD" in one.opname and after.argval not in _WRITING_METHODS
                   and last.opname != "STORE_SUBSCR" and before.argval != "len")


def _until(code: Instructions, wanted: set[str], others: set[str]) -> Instructions | None:
    """The code up to a `wanted` name, if that is certain to be reached, and before the `others`."""
    for position, one in enumerate(code):
        if one.opcode in dis.hasname and one.argval in wanted:
            may_skip = any(jump.opcode in (*dis.hasjrel, *dis.hasjabs) and jump.argval > one.offset
                           for jump in code[:position])
            return None if may_skip else code[:position + 1]
        if one.opname.startswith("RETURN") or (one.opcode in dis.hasname and one.argval in others):
            break
    return None


def _resets_first(name: str, function: types.CodeType) -> bool:
    """Whether it always assigns or clears the variable before any other use."""
    code = list(dis.get_instructions(function))
    start = _until(code, {name.rpartition(".")[2]}, set())
    return start is not None and (
        start[-1].opname.startswith("STORE") or code[len(start)].argval == "clear")


class CollectedResults:
    """For one call of optimize."""

    def __init__(self, used: Dependencies) -> None:
        self._used = used
        self.initial = current_values(used)

    def changed(self) -> dict[str, str]:
        """The initial values of those that trials have changed."""
        now = current_values(self._used)
        return {name: value for name, value in self.initial.items()
                if now.get(name) != value and " at " not in value}

    def changed_scores(self, params: Mapping[str, Any]) -> dict[str, bool]:
        """For each changed variable, whether it may hold scores. `params` are the last trial's."""
        values = _variables(self._used)
        return {name: initial == "empty list"
                or guarded(_has_score, values.get(name), params, default=False)
                for name, initial in self.changed().items()}

    def reset_since(self, changed: Mapping[str, str]) -> list[str]:
        """Given the result of `changed` in an earlier run. The script may have restored some."""
        return [name for name, value in changed.items() if self.initial.get(name) == value]

    def is_number(self, name: str) -> bool:
        """It may be a counter or a parameter, whereas infinity starts a best score."""
        return re.fullmatch(r"[-+.e\d]+|True|False", self.initial[name]) is not None

    def later_strings(self) -> set[str]:
        """The constants, variables and settings that the rest of the script uses."""
        words = {one.argval for code in _later_code(self._used) for one in code
                 if type(one.argval) is str}
        values = [scope[word] for scope in _scopes() for word in words if word in scope]
        settings = [vars(one) if type(one) is argparse.Namespace else one for one in values]
        values += [one.get(word) for one in settings if type(one) is dict for word in words]
        return words | {str(one) for one in values
                        if issubclass(type(one), (str, pathlib.PurePath))}

    def _aliases(self, name: str) -> set[str]:
        """The script may have passed its collection to `partial`, or to a factory."""
        base, bracket, key = name.partition("[")
        value = self._used.values.get(base)
        if value is None and name in self._used.locations and key:
            value = self._used.locations[name].holder
        if value is None or issubclass(type(value), (int, float, str, tuple)):
            return set()
        return {f"{alias}{bracket}{key}" for scope in _scopes()
                for alias, one in list(scope.items()) if one is value}

    def _setters(self, name: str, later: list[Instructions]) -> set[str]:
        """The functions that always assign it, and those that always call one of them. Another
        search names the objective without calling it."""
        searches_again = any(one.argval in ("minimize", "maximize", "optimize")
                             for code in later for one in code)
        codes = {one.__name__: list(dis.get_instructions(one))
                 for one in list(self._used.functions.values())[int(searches_again):]}
        direct = {function for function, code in codes.items()
                  if (start := _until(code, {name.rpartition(".")[2]}, set()))
                  and start[-1].opname.startswith("STORE")}
        return direct | {function for function, code in codes.items()
                         if _until(code, direct, set(codes))}

    def _is_read(self, name: str, later: list[Instructions]) -> bool:
        """A final training may set it first."""
        setters = self._setters(name, rest := later[:len(user_frames(is_users))])
        others = {one.__name__ for one in self._used.functions.values()} | {
            one.co_name for frame in user_frames(is_users) for one in _nested_code(frame.f_code)}
        before: Instructions = []
        for code in rest:
            if start := _until(code, setters, others):
                later = [before + start]
            if start or any(one.argval in others for one in code if one.opcode in dis.hasname):
                break
            before += code
        # A dict in which only ordinary numbers change is a config.
        counts_dict = not self.is_number(name)
        return any(next(_uses(alias, code, counts_dict), False)
                   for alias in {name, *self._aliases(name)} for code in later)

    def needed_later(self, names: list[str], caches: Container[str] = ()) -> list[str]:
        """A notebook's next cell may need any, though a number alone is hardly a result."""
        later = list(_later_code(self._used)) if names else []
        is_interactive = hasattr(sys, "ps1")
        return [name for name in names if self._is_read(name, later)
                or (is_interactive and name not in caches and not self.is_number(name))]

    def lists_read_by_trials(self, names: list[str]) -> list[str]:
        return [name for name in names if self.initial[name].startswith("empty") and any(
            any(_uses(name, instructions(one.__code__)[0]))
            for one in self._used.functions.values())]

    def counts_trials(self, name: str, count: int) -> bool:
        value = _variables(self._used).get(name)
        return type(value) is int and repr(value - count) == self.initial[name]

    def is_carried_over(self, name: str) -> bool:
        """Whether trials read what earlier ones have left, and do not just assign it first."""
        codes = [code for code in _called_code(self._used)
                 if list(_uses(name, instructions(code)[0]))]
        uses = [list(_uses(name, instructions(code)[0])) for code in codes]
        if self.initial[name].startswith("empty"):
            return any(map(any, uses)) and not _resets_first(name, codes[0])
        return bool(uses) and all(found[0] for found in uses)

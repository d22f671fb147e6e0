# SPDX-License-Identifier: Apache-2.0
"""Finds the variables in which trials collect results for the script, such as `best_model = None`
or `rows = []`. A new process does not have what the earlier trials put there."""
from __future__ import annotations

import argparse
import dis
import pathlib
import re
import sys
import traceback
import types
from collections.abc import Iterator, Mapping
from typing import Any

from winnow._dependencies import MISSING, Dependencies, Instructions, instructions
from winnow._fingerprint import PARTS_MAX, is_users
from winnow._inspection import guarded

# Scripts need these only to add to a variable, or to set it again.
_WRITING_METHODS = "append", "extend", "add", "update", "clear"
_SCOPES = "NAME", "GLOBAL", "DEREF", "ATTR"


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
    if issubclass(kind, (list, dict, set, str)) and not value:
        return f"empty {kind.__name__}"
    return f"{kind.__name__} at {id(value)}"


def current_values(used: Dependencies) -> dict[str, str]:
    values = {**used.values, **{name: one.get() for name, one in used.locations.items()}}
    for name, value in list(values.items()):
        if type(value) is dict and len(value) <= PARTS_MAX:
            values.update((f"{name}[{key}]", one) for key, one in list(value.items())
                          if type(key) is str)
    return {name: guarded(_describe, value, default="") for name, value in values.items()}


def _nested(code: types.CodeType) -> Iterator[types.CodeType]:
    for one in code.co_consts:
        if isinstance(one, types.CodeType):
            yield one
            yield from _nested(one)


def _callers() -> list[types.FrameType]:
    return [frame for frame, _ in traceback.walk_stack(sys._getframe())
            if is_users(frame.f_code.co_filename)]


def _later_code(used: Dependencies) -> Iterator[Instructions]:
    """The rest of the callers, and their functions that the trials do not call."""
    codes = [one.__code__ for one in used.functions.values()]
    called = codes[:1] + [one for one in codes if one.co_name in (*used.words, "__call__")]
    skipped = {*called, *(one for code in called for one in _nested(code))}
    skipped.update(one.__code__ for name, one in used.functions.items() if "." not in name)
    for frame in _callers():
        yield [one for one in dis.get_instructions(frame.f_code) if one.offset > frame.f_lasti]
        skipped.add(frame.f_code)
        codes += _nested(frame.f_code)
    yield from (list(dis.get_instructions(code)) for code in set(codes) - skipped)


def _uses(name: str, code: Instructions) -> Iterator[bool]:
    """For each mention of the variable, whether it needs the content."""
    variable, _, key = re.sub(r"]$| \(\d+\)$| in \w+$", "", name).partition("[")
    for before, one, after, last in zip(code[-1:] + code, code, code[1:], code[2:] + code[-1:]):
        if one.argval != variable.rpartition(".")[2] or not one.opname.endswith(_SCOPES):
            continue
        if not key or after.argval == key:
            yield (one.opname.startswith("LOAD") and after.argval not in _WRITING_METHODS
                   and last.opname != "STORE_SUBSCR" and before.argval != "len")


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

    def reset_since(self, changed: Mapping[str, str]) -> list[str]:
        """Given the result of `changed` in an earlier run. The script may have restored some."""
        return [name for name, value in changed.items() if self.initial.get(name) == value]

    def is_number(self, name: str) -> bool:
        return re.fullmatch(r"[-+.e\d]+|-?inf|nan|True|False", self.initial[name]) is not None

    def later_strings(self) -> set[str]:
        """The constants, variables and settings that the rest of the script uses."""
        words = {one.argval for code in _later_code(self._used) for one in code
                 if type(one.argval) is str}
        scopes = [scope for frame in _callers() for scope in (frame.f_globals, frame.f_locals)]
        values = [scope[word] for scope in scopes for word in words if word in scope]
        settings = [vars(one) if type(one) is argparse.Namespace else one for one in values]
        values += [one.get(word) for one in settings if type(one) is dict for word in words]
        return words | {str(one) for one in values
                        if issubclass(type(one), (str, pathlib.PurePath))}

    def needed_later(self, names: list[str]) -> list[str]:
        """A notebook's next cell may need any, though a number alone is hardly a result."""
        later = list(_later_code(self._used)) if names else []
        is_interactive = hasattr(sys, "ps1")
        # A dict with a best score is a result, whereas one with parameters is a config.
        dicts = {name.partition("[")[0] for name in names if self.initial[name].endswith("inf")}
        return [name for name in dict.fromkeys([*names, *sorted(dicts & self.initial.keys())])
                if any(next(_uses(name, code), False) for code in later)
                or (is_interactive and not self.is_number(name))]

    def lists_read_by_trials(self, names: list[str]) -> list[str]:
        return [name for name in names if self.initial[name].startswith("empty") and any(
            any(_uses(name, instructions(one.__code__)[0]))
            for one in self._used.functions.values())]

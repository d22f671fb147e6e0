# SPDX-License-Identifier: Apache-2.0
"""Observes when the variables of an objective change while its trials run in threads."""
from __future__ import annotations

import numbers
import time
import types
from collections.abc import Iterator
from typing import Any

from winnow._dependencies import MISSING, Dependencies, Location
from winnow._digest import Digester, attributes, is_built_lazily, is_service
from winnow._inspection import guarded
from winnow.optuna_runner.code_positions import ObjectiveCode
from winnow.optuna_runner.script import is_user_file
from winnow.optuna_runner.snapshot import CHECK_S_MAX, TIME_SHARE_MAX, Snapshot, outline

# After a change that its outline does not show, a value is read this often at any cost.
CONTENT_CHECKS = 20


def _is_scalar(value: Any) -> bool:
    return issubclass(type(value), (numbers.Number, str))


def _is_data(value: Any) -> bool:
    is_code = issubclass(type(value), (type, types.ModuleType, types.FunctionType))
    return value is None or not (is_code or is_service(value))


class SharedVariable:
    """`saved_as` is its name in snapshots, which for a new attribute is that of its object.
    Changes within `owner` do not count, because its attributes are variables of their own."""

    def __init__(self, saved_as: str, location: Location, symbols: set[str],
                 initial: Any = MISSING, owner: Any = MISSING) -> None:
        self._owner = owner
        self.saved_as = saved_as
        self.symbols = symbols
        self._location = location
        self.was_unset = initial is None or initial is MISSING
        self._has_grown = False
        self._outline = self._outline_of(initial)
        self._digest: str | None = None
        self._digest_due = 0.0
        self._checks_left = CONTENT_CHECKS

    @staticmethod
    def _outline_of(value: Any) -> tuple[list[int], list[int]]:
        if _is_scalar(value):  # Ids are reused.
            return [hash(repr(value))], []
        ids, lengths = outline(value)
        # Other tables, such as Dask's, would compute their length.
        is_table = str(type(value).__module__).startswith(("numpy", "pandas"))
        return ids, [guarded(len, value, default=0)] if is_table else lengths

    def _has_other_content(self, value: Any) -> bool:
        """A large value is read only now and then, unless its content has changed lately."""
        if (start := time.monotonic()) < self._digest_due and not self._checks_left:
            return False
        earlier, self._digest = self._digest, Digester(is_user_file).digest(value)
        self._digest_due = start + (time.monotonic() - start - CHECK_S_MAX) / TIME_SHARE_MAX
        differs = earlier != self._digest if earlier else self._checks_left > 0
        self._checks_left = CONTENT_CHECKS if differs else max(0, self._checks_left - 1)
        return differs

    def has_changed_again(self) -> bool:
        """Since the last call."""
        value = self._location.get()
        before, self._outline = self._outline, self._outline_of(value)
        if before == self._outline:
            return value is not self._owner and self._has_other_content(value)
        self._has_grown = sum(self._outline[1]) > sum(before[1])
        self._digest, self._checks_left = None, 0
        return True

    def may_be_changed_by(self, symbols: set[str]) -> bool:
        return any(f"{symbol}=" in symbols for symbol in self.symbols) or (
            not _is_scalar(self._location.get()) and not self.symbols.isdisjoint(symbols))

    def is_reused(self) -> bool:
        """Whether changes replace its content, unlike those of counters and lists of results."""
        return not (self._has_grown or _is_scalar(self._location.get()))


class SharedVariables:
    """`overwritten` names those that the objective's code sets and then reads, and `unbuilt`
    those that two threads cannot begin to use at once."""

    def __init__(self, used: Dependencies, code: ObjectiveCode, snapshot: Snapshot) -> None:
        self._used = used
        self._code = code
        self._snapshot = snapshot
        self._variables: dict[str, SharedVariable] = {}
        for name in {**used.values, **used.locations}:
            location = used.locations.get(name) or Location({**used.values, **used.owners}, name)
            self._variables[name] = SharedVariable(name, location, code.symbols_of(name),
                                                   location.get(), used.owners.get(name, MISSING))
        for name, owner in used.owners.items():
            self._add_attributes(name, [key for key in _names_in_methods(owner)
                                        if code.overwrites({f".{key}"})])
        changeable = {name: one for name, one in self._variables.items()
                      if one.may_be_changed_by(code.symbols)
                      and (name in used.assigned or _is_data(used.values.get(name, MISSING)))}
        self.may_change = bool(changeable)
        self.overwritten = {name for name, one in changeable.items()
                            if code.overwrites(one.symbols)}
        self.unbuilt = {name for name, value in used.values.items() if is_built_lazily(value)}
        self.changed()  # A resume may have restored some.

    def __getitem__(self, name: str) -> SharedVariable:
        return self._variables[name]

    def _add_attributes(self, owner: str, keys: list[str]) -> None:
        for key in keys:
            if (name := f"{owner}.{key}") not in self._variables and name not in self._used.values:
                self._variables[name] = SharedVariable(
                    owner, Location(self._used.owners[owner], key), self._code.symbols_of(name))

    def changed(self) -> set[str]:
        """Since the last call, among those that the snapshot has ever found changed."""
        saved = self._snapshot.changed_names()
        for name in saved.intersection(self._used.owners):
            self._add_attributes(name, list(attributes(self._used.owners[name])))
        return {name for name, one in self._variables.items()
                if one.saved_as in saved and one.has_changed_again()}


def _names_in_methods(owner: Any) -> Iterator[str]:
    """They include the attributes that it does not have yet."""
    for kind in type(owner).__mro__:
        for member in vars(kind).values():
            if issubclass(type(member), types.FunctionType):
                yield from member.__code__.co_names

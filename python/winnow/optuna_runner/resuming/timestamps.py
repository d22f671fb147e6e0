# SPDX-License-Identifier: Apache-2.0
"""Gives a resumed script the names that it had made from the time of its start. With new ones,
it would not find the files of the trials that are kept."""
from __future__ import annotations

import functools
import itertools
import os
import types
from collections.abc import Iterator, Mapping
from typing import Any

from winnow._changes.dependencies import Location
from winnow._changes.digest import Digester
from winnow._changes.inspection import guarded
from winnow._changes.run_times import differ_in_digits, run_time_filter, split_run_times
from winnow.optuna_runner.script import is_user_file

MEMBERS_MAX = 4096
NESTED_MAX = 2000


class _Default(Location):
    """An argument of a function, by its position among the defaults."""

    def get(self) -> Any:
        return self.holder.__defaults__[int(self.key)]

    def set(self, value: Any) -> None:
        self.holder.__defaults__ = tuple(value if index == int(self.key) else one
                                         for index, one in enumerate(self.holder.__defaults__))


class _EnvironmentVariable(Location):
    def get(self) -> Any:
        return self.holder.get(self.key)

    def set(self, value: Any) -> None:
        self.holder[self.key] = value


def _members(value: Any, digester: Digester) -> list[Location]:
    kind = type(value)
    if issubclass(kind, types.FunctionType):
        return [*(_Default(value, str(index)) for index in range(len(value.__defaults__ or ()))),
                *_members(value.__kwdefaults__, digester)]
    if kind is functools.partial:
        return _members(value.keywords, digester)
    if issubclass(kind, type):
        return [Location(value, key) for key in vars(value) if digester.is_user_class(value)]
    members = vars(value) if digester.is_plain_class(kind) else value
    if type(members) is dict and len(members) < MEMBERS_MAX:
        return [Location(members, key) for key in members if type(key) is str]
    return []


def _with_settings(locations: Mapping[str, Location]) -> Iterator[tuple[str, Location]]:
    """The names of environment variables start with a digit, as those of the callers' do."""
    yield from ((f"0 ${name}", _EnvironmentVariable(os.environ, name)) for name in os.environ)
    digester = Digester(is_user_file)

    def inner(level: list[tuple[str, Location]]) -> Iterator[tuple[str, Location]]:
        return ((f"{name}.{one.key}", one) for name, location in level
                for one in guarded(_members, location.get(), digester, default=[]))

    yield from (outer := list(locations.items()))
    yield from (members := list(inner(outer)))
    yield from itertools.islice(inner(members), NESTED_MAX)


def find(locations: Mapping[str, Location]) -> dict[str, Location]:
    """The variables, and the settings in them, whose text has the current time."""
    has_time = run_time_filter()
    return {name: one for name, one in _with_settings(locations) if has_time(one.get())}


def renewed(earlier: Mapping[str, str], now: Mapping[str, Location]) -> dict[str, str]:
    """The new texts that differ from the earlier ones, but only in digits."""
    texts = {name: str(now[name].get()) for name in earlier.keys() & now.keys()}
    return {name: text for name, text in texts.items() if differ_in_digits(earlier[name], text)}


def kept_attribute(earlier: Any, value: Any) -> Any:
    """The value for a study's attribute that a resumed script sets again."""
    if type(value) is dict and type(earlier) is dict:
        return {key: kept_attribute(earlier.get(key, one), one) for key, one in value.items()}
    has_time = split_run_times(text := str(value))[1]
    return earlier if has_time and differ_in_digits(str(earlier), text) else value

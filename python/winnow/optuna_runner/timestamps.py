# SPDX-License-Identifier: Apache-2.0
"""Gives a resumed script the names that it had made from the time of its start. With new ones,
it would not find the files of the trials that are kept."""
from __future__ import annotations

import functools
import itertools
import os
import re
import time
import types
from collections.abc import Iterator, Mapping
from pathlib import PurePath
from typing import Any

from winnow._dependencies import Location
from winnow._digest import Digester
from winnow._inspection import guarded
from winnow._run_times import STARTED, split_times
from winnow.optuna_runner.script import is_user_file

DIGITS_MIN = 6
TEXT_MAX = 4096
NESTED_MAX = 2000
_FORMATS = ("%H%M", "%y%m%d", "%d%m%Y", "%m%d%Y")


def _recent_times(started: int) -> set[str]:
    """The digits of the times since the script started."""
    seconds = [*range(started, int(time.time()), 60), int(time.time())]
    return {str(second // 100) for second in seconds} | {
        time.strftime(form, zone(second)) for second in seconds for form in _FORMATS
        for zone in (time.localtime, time.gmtime)}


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
    if type(members) is dict and len(members) < TEXT_MAX:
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


def find(started: int, locations: Mapping[str, Location]) -> dict[str, Location]:
    """The variables, and the settings in them, whose text has the current time."""
    times = _recent_times(started)

    def has_time(value: Any) -> bool:
        if type(value) is int:
            return started <= value <= time.time()
        text = str(value) if issubclass(type(value), (str, PurePath)) else ""
        digits = re.sub(r"\D", "", text) if len(text) < TEXT_MAX else ""
        return len(digits) >= DIGITS_MIN and any(one in digits for one in times)

    return {name: one for name, one in _with_settings(locations) if has_time(one.get())}


def _differ_in_digits(old: str, new: str) -> bool:
    return old != new and re.sub(r"\d", "", old) == re.sub(r"\d", "", new)


def renewed(earlier: Mapping[str, str], now: Mapping[str, Location]) -> dict[str, str]:
    """The new texts that differ from the earlier ones, but only in digits."""
    texts = {name: str(now[name].get()) for name in earlier.keys() & now.keys()}
    return {name: text for name, text in texts.items() if _differ_in_digits(earlier[name], text)}


def kept_attribute(earlier: Any, value: Any) -> Any:
    """The value for a study's attribute that a resumed script sets again."""
    if type(value) is dict and type(earlier) is dict:
        return {key: kept_attribute(earlier.get(key, one), one) for key, one in value.items()}
    has_time = split_times(text := str(value), STARTED, int(time.time()))[1]
    return earlier if has_time and _differ_in_digits(str(earlier), text) else value

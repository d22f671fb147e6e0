# SPDX-License-Identifier: Apache-2.0
"""Gives a resumed script the names that it had made from the time of its start. With new ones,
it would not find the files of the trials that are kept."""
from __future__ import annotations

import argparse
import re
import time
from collections.abc import Iterator, Mapping
from pathlib import PurePath
from typing import Any

from winnow._dependencies import Location

DIGITS_MIN = 6
TEXT_MAX = 4096
_FORMATS = ("%H%M", "%y%m%d", "%d%m%Y", "%m%d%Y")


def _recent_times(started: int) -> set[str]:
    """The digits of the times since the script started."""
    seconds = [*range(started, int(time.time()), 60), int(time.time())]
    return {str(second // 100) for second in seconds} | {
        time.strftime(form, zone(second)) for second in seconds for form in _FORMATS
        for zone in (time.localtime, time.gmtime)}


def _with_settings(locations: Mapping[str, Location]) -> Iterator[tuple[str, Location]]:
    for name, location in locations.items():
        yield name, location
        value = location.get()
        members = vars(value) if type(value) is argparse.Namespace else value
        if type(members) is dict and len(members) < TEXT_MAX:
            yield from ((f"{name}.{key}", Location(members, key)) for key in members
                        if type(key) is str)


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


def renewed(earlier: Mapping[str, str], now: Mapping[str, Location]) -> dict[str, str]:
    """The new texts that differ from the earlier ones, but only in digits."""
    texts = {name: str(now[name].get()) for name in earlier.keys() & now.keys()}
    return {name: text for name, text in texts.items() if text != earlier[name]
            and re.sub(r"\d", "", text) == re.sub(r"\d", "", earlier[name])}

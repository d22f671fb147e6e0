# SPDX-License-Identifier: Apache-2.0
"""Gives a resumed script the files that it had named after the time of its start. It has other
names for them now, and would not find the best model of the trials that are kept."""
from __future__ import annotations

import argparse
import glob
import os
import re
import shutil
import time
from collections.abc import Iterable, Mapping
from pathlib import PurePath
from typing import Any

DIGITS_MIN = 6
TEXT_MAX = 4096
DEPTH_MAX = 3
CLOCK_TICK_S = 0.02  # time.strftime reads a coarser clock.
_FORMATS = ("%H%M", "%y%m%d", "%d%m%Y", "%m%d%Y")


def _recent_times(started: int) -> set[str]:
    """The digits of the times since the script started."""
    seconds = [*range(started, int(time.time()), 60), int(time.time())]
    return {str(second // 100) for second in seconds} | {
        time.strftime(form, zone(second)) for second in seconds for form in _FORMATS
        for zone in (time.localtime, time.gmtime)}


def _texts(started: int, name: str, value: Any) -> dict[str, str]:
    members = vars(value) if type(value) is argparse.Namespace else value
    named = {name: value}
    if type(members) is dict and len(members) < TEXT_MAX:
        named = {f"{name}.{key}": item for key, item in members.items() if type(key) is str}
    return {key: str(item) for key, item in named.items()
            if issubclass(type(item), (str, PurePath))
            or (type(item) is int and started <= item <= time.time())}


def find(started: int, values: Mapping[str, Any]) -> dict[str, str]:
    """The variables, and the settings in them, whose text has the current time."""
    times = _recent_times(started)
    return {key: text for name, value in values.items()
            for key, text in _texts(started, name, value).items()
            if len(digits := re.sub(r"\D", "", text[:TEXT_MAX])) >= DIGITS_MIN
            and len(text) < TEXT_MAX and any(one in digits for one in times)}


def renewed(earlier: Mapping[str, str], now: Mapping[str, str]) -> set[str]:
    """The names whose texts differ, but only in digits."""
    return {name for name in earlier.keys() & now.keys() if earlier[name] != now[name]
            and re.sub(r"\d", "", earlier[name]) == re.sub(r"\d", "", now[name])}


def wait_for_change(started: int, texts: Iterable[str]) -> None:
    """A finished call returns at once, and the next study must not get the same directory."""
    now = int(time.time())
    ends_in_minutes = tuple(time.strftime("%d%H%M", time.localtime(second))
                            for second in (*range(started, now, 60), now))
    unit = 60 if any(re.sub(r"\D", "", text).endswith(ends_in_minutes) for text in texts) else 1
    time.sleep(unit - time.time() % unit + CLOCK_TICK_S)


def new_paths(old: str, new: str) -> dict[str, str]:
    """By existing path. The text may be only a part of a name, as in f"runs/exp_{stamp}"."""
    prefixes = [""] if os.sep in old else ["*/" * depth + "*" for depth in range(DEPTH_MAX)]
    return {path: path.replace(old, new) for prefix in prefixes
            for path in glob.glob(f"{prefix}{glob.escape(old.rstrip(os.sep))}*"
                                  + os.sep * old.endswith(os.sep))}


def link_missing(source: str, target: str) -> None:
    """Hard links take no time or space, and both names stay valid."""
    if os.path.isdir(source) and not os.path.islink(source):
        for name in os.listdir(source):
            link_missing(os.path.join(source, name), os.path.join(target, name))
    elif not os.path.lexists(target):
        os.makedirs(os.path.dirname(target) or ".", exist_ok=True)
        try:
            os.link(source, target, follow_symlinks=False)
        except OSError:
            shutil.copy2(source, target, follow_symlinks=False)

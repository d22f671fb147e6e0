# SPDX-License-Identifier: Apache-2.0
"""Finds the time of this run in a script's variables and in the files that it generates, as in
`runs/20260131-0900`. It differs in every run, and so does not identify a search."""
from __future__ import annotations

import datetime
import functools
import io
import os
import re
import time
from collections.abc import Callable, Iterator
from pathlib import PurePath
from typing import Any, NamedTuple

# A text with more times is data.
TIMES_MAX = 20
# The same for a longer one.
TEXT_MAX = 4096
# Stands for a time that was taken out of a text.
GAP = "\uffff"
# A shell may put the time into a script's arguments this long before it starts.
LAUNCH_S = 5
_DAY_S = 86400
# A space stands for any separator, or none.
_DATE_FORMATS = ("%Y %m %d", "%y %m %d", "%d %m %Y", "%m %d %Y", "%d %m %y", "%m %d %y", "%m %d",
                 "%a %b %-d", "%Y %b %d", "%d %b %Y", "%b %d %Y", "%b %d")
# Without separators. A name may have only a date, or only the time of day.
_PARTIAL_FORMATS = ("%H%M", "%y%m%d", "%d%m%Y", "%m%d%Y")
_DIGITS_MIN = 6
_SEPARATOR = "[-_/.,:T ]{0,2}"
# Seconds follow the same separator as minutes, unlike the fold in `0900_01`.
_CLOCK = (r"(?P<hour>[01]\d|2[0-3])(?P<mark>[-_:.h]?)(?P<minute>[0-5]\d)"
          r"(?:(?:(?P=mark)|m)(?P<second>[0-5]\d)(?:\.\d{3,9}|[-_]?\d{6})?)?(?!\d)")
_SINCE_1970 = re.compile(r"(?<!\d)(?<!\d\.)\d{10}(?:\.\d+|\d{3}|\d{6}|\d{9})?(?!\d)")
_START_FIELD = 19  # Of /proc/PID/stat, after the command's name.


class NewTime(NamedTuple):
    source: str  # The name of a variable or a file.
    old: str
    new: str


def _process_start() -> float:
    try:
        with io.FileIO("/proc/self/stat") as file:
            ticks = int(file.readall().rpartition(b")")[2].split()[_START_FIELD])
    except OSError:
        return time.time()
    return time.time() - time.clock_gettime(time.CLOCK_BOOTTIME) + ticks / os.sysconf("SC_CLK_TCK")


PROCESS_START = _process_start()  # Forked trials keep it.
STARTED = int(PROCESS_START)


@functools.cache
def _pattern(day: datetime.date) -> re.Pattern[str]:
    dates = "|".join(day.strftime(form).replace(" ", _SEPARATOR) for form in _DATE_FORMATS)
    return re.compile(rf"(?<!\d)(?:{dates}){_SEPARATOR}{_CLOCK}")


def _matches(text: str, first: int, last: int) -> Iterator[re.Match[str]]:
    yield from (one for one in _SINCE_1970.finditer(text) if first <= int(one[0][:10]) <= last)
    days = {(datetime.datetime.fromtimestamp(second, zone).date(), zone)
            for second in (*range(first, last, _DAY_S), last)
            for zone in (None, datetime.timezone.utc)}
    for day, zone in days:
        for one in _pattern(day).finditer(text):
            clock = datetime.time(int(one["hour"]), int(one["minute"]), int(one["second"] or 0))
            earliest = first if one["second"] else first - first % 60
            if earliest <= datetime.datetime.combine(day, clock, zone).timestamp() <= last:
                yield one


def split_times(text: str, first: int, last: int) -> tuple[str, list[str]]:
    """Returns the text with gaps for the times between two seconds, and those times. A date alone
    stays, because it often selects the data."""
    parts, times, end = [], [], 0
    for match in sorted(_matches(text, first, last), key=lambda one: one.span()):
        if match.start() >= end:
            parts.append(text[end:match.start()])
            times.append(match[0])
            end = match.end()
    return (GAP.join([*parts, text[end:]]), times) if len(times) <= TIMES_MAX else (text, [])


def split_run_times(text: str) -> tuple[str, list[str]]:
    """For the times since this process started."""
    return split_times(text, STARTED, int(time.time()))


def run_time_filter() -> Callable[[Any], bool]:
    """Whether a value may have the date or the time of this run. It accepts more than
    `split_times`, so the caller must confirm that with the value of another run."""
    seconds = [*range(STARTED, now := int(time.time()), 60), now]
    times = {str(second // 100) for second in seconds} | {
        time.strftime(form, zone(second)) for second in seconds for form in _PARTIAL_FORMATS
        for zone in (time.localtime, time.gmtime)}

    def has_time(value: Any) -> bool:
        if type(value) is int:
            return STARTED <= value <= now
        text = str(value) if issubclass(type(value), (str, PurePath)) else ""
        digits = re.sub(r"\D", "", text) if len(text) < TEXT_MAX else ""
        return len(digits) >= _DIGITS_MIN and any(one in digits for one in times)
    return has_time


def differ_in_digits(old: str, new: str) -> bool:
    return old != new and re.sub(r"\d", "", old) == re.sub(r"\d", "", new)


def join_times(text: str, times: list[str]) -> str:
    """Fills the gaps that `split_times` has left."""
    return functools.reduce(lambda filled, one: filled.replace(GAP, one, 1), times, text)


def is_clock_reading(started: int, value: Any) -> bool:
    """Objectives use these to print how long they have run. An integer is a setting."""
    if type(value) is datetime.datetime:
        return started <= value.timestamp() <= time.time()
    return type(value) is float and not value.is_integer() and any(
        0 <= now - value <= time.time() - started for now in (time.time(), time.monotonic()))

# SPDX-License-Identifier: Apache-2.0
"""Removes the time of writing from a file that a script generates anew in each run."""
from __future__ import annotations

import functools
import io
import os
import re
import time

# A script may take the time that it writes into a file this long before.
WRITE_DELAY_S_MAX = 600
_TIME = re.compile(rb"""(?<![\d.]) (
    \d{10,19}                                                             # since 1970
  | (?: \d{4} (?:[-_/]?\d\d){2} | (?:\d\d[-_/.]){2} \d{4} ) (?:[-_:T ]?\d\d){2,3}
  | \w{3}[ ]\w{3} [ ]+\d+[ ] \d\d:\d\d:\d\d [ ]\d{4}                      # ctime
) (?:\.\d+)?""", re.VERBOSE)
# The digits of such dates.
_DATE_FORMATS = "%Y%m%d%H%M", "%Y%m%d%H%M%S", "%d%m%Y%H%M%S", "%m%d%Y%H%M%S", "%-d%H%M%S%Y"
_GZIP_MAGIC = b"\x1f\x8b\x08"
_START_FIELD = 19  # Of /proc/PID/stat, after the command's name.


def _process_start() -> float:
    try:
        with io.FileIO("/proc/self/stat") as file:
            ticks = int(file.readall().rpartition(b")")[2].split()[_START_FIELD])
    except OSError:
        return time.time()
    return time.time() - time.clock_gettime(time.CLOCK_BOOTTIME) + ticks / os.sysconf("SC_CLK_TCK")


_STARTED = int(_process_start())  # Forked trials keep it.


def without_gzip_time(block: bytes) -> bytes:
    return block[:4] + block[8:] if block.startswith(_GZIP_MAGIC) else block


@functools.lru_cache(maxsize=1)
def _dates(seconds: range) -> set[bytes]:
    return {time.strftime(form, zone(second)).encode() for second in seconds
            for form in _DATE_FORMATS for zone in (time.localtime, time.gmtime)}


def without_write_time(text: bytes, modified: float) -> bytes:
    """A time before this process began is content, such as the name of the latest dataset."""
    seconds = range(max(_STARTED, int(modified) - WRITE_DELAY_S_MAX), int(modified) + 2)

    def replace(match: re.Match[bytes]) -> bytes:
        digits = re.sub(rb"\D", b"", match[1])
        is_since_1970 = digits == match[1] and int(digits[:10]) in seconds
        return b"" if is_since_1970 or digits in _dates(seconds) else match[0]

    return _TIME.sub(replace, text)

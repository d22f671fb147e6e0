# SPDX-License-Identifier: Apache-2.0
"""Protects the model of a function that does `if loss < best: save(model)`. In a new process,
`best` starts again, so the next trial would replace the best model with its own."""
from __future__ import annotations

import itertools
import json
import math
import operator
import os
import re
import shutil
import tempfile
from collections.abc import Callable, Collection, Iterator
from typing import Any

from winnow._data_files import file_time, modified_time
from winnow._dependencies import Dependencies, Instructions, instructions
from winnow._digest import text_hash
from winnow._inspection import guarded
from winnow._reads import named_files
from winnow._run_times import STARTED, is_clock_reading
from winnow._walk import walk

# The instructions before a comparison that may load its operands.
OPERANDS_LENGTH = 16
STORED_MAX = 20
DEPTH_MAX = 2
SHOWN_MAX = 3
FILE_CLOCK_LAG_S = 0.02


def _may_compare_scores(sign: str, operands: Instructions) -> bool:
    """A constant is a limit, except in `best - loss > 0.01`."""
    if sign == "==":
        return any(one.argval in ("min", "max", "argmin", "argmax") for one in operands)
    return sign != "!=" and (type(operands[-1].argval) not in (int, float)
                             or not operands[-1].opname.startswith("LOAD_")
                             or any(one.argrepr == "-" for one in operands))


def _compared_words(used: Dependencies) -> Iterator[str]:
    for function in used.functions.values():
        code, start = instructions(function.__code__)[0], 0
        for index, one in enumerate(code):
            operands = code[max(start, index - OPERANDS_LENGTH):index]
            if one.opname.startswith(("STORE_", "POP_")):  # A statement or a condition ends.
                start = index
            if one.opname == "COMPARE_OP" and _may_compare_scores(one.argval, operands):
                yield from (str(load.argval) for before, load in zip([one, *operands], operands)
                            if load.opname.startswith("LOAD_") and before.argval != "len")


def _floats(value: Any, words: set[str], depth: int = 0) -> list[float]:
    """The first ones in a value. Of a dict with keys among `words`, only those count."""
    if hasattr(type(value), "shape"):  # NumPy or PyTorch
        value = guarded(operator.methodcaller("item"), value, default=None)
    if issubclass(type(value), dict):
        value = [value[key] for key in sorted(words) if key in value] or list(
            itertools.islice(value.values(), STORED_MAX))
    if issubclass(type(value), (list, tuple)) and depth < DEPTH_MAX:
        return [one for item in value[:STORED_MAX] for one in _floats(item, words, depth + 1)]
    return [value] if type(value) is float and not math.isnan(value) else []


class BestSoFar:
    """The variables that the function compares by size, with their values before its trials."""

    def __init__(self, used: Dependencies, strings: set[str]) -> None:
        self._strings = strings
        self._used = used
        self._words: set[str] = guarded(lambda: set(_compared_words(used)), default=set())
        self._names = [name for name in used.values if not self._words.isdisjoint(
            re.findall(r"[^\W\d]\w*", name)[-1:])]
        self._since = file_time()
        self._initial = {name: self._scores(name) for name in self._names}

    def _scores(self, name: str) -> list[float]:
        location = self._used.locations.get(name)
        value = location.get() if location else self._used.values[name]
        return guarded(_floats, value, self._words, default=[])

    def _has_score(self, name: str, params: Collection[Any]) -> bool:
        """Not a counter, the time or a parameter. An integer may replace infinity."""
        initial, now = self._initial[name], self._scores(name)
        new = set(now).difference(initial)
        return bool(initial and not now) or any(
            not is_clock_reading(STARTED, one) and all(one not in _floats(param, set())
                                                       for param in params) for one in new)

    def _written(self, start: float, end: float, home: str) -> list[str]:
        tops = sorted(text for text in self._strings if text.strip("./") and os.path.isdir(text))
        paths = {entry.path for top in (*tops[:STORED_MAX], ".") for entry in walk(top, home)}
        found = [os.path.relpath(one) for one in paths if start <= (modified_time(one) or 0) <= end]
        return sorted(found)[:STORED_MAX]

    def tag(self, params: Collection[Any], home: str) -> str | None:
        """The text to store, once a trial has put a score into one. It lists the files that were
        written until then."""
        names = [name for name in self._names if self._has_score(name, params)][:STORED_MAX]
        if not names:
            return None
        return json.dumps({"since": self._since,
                           "initial": {name: text_hash(str(self._initial[name])) for name in names},
                           "files": self._written(self._since, math.inf, home)})

    def protect(self, tag: str, best: tuple[float, float], is_at_risk: Callable[[str], bool],
                home: str) -> str | None:
        """If one has its first value again, backs up the trials' files and returns a warning.
        `best` has the start and the end of the best trial."""
        stored = json.loads(tag)
        names = [name for name, digest in stored["initial"].items()
                 if text_hash(str(self._initial.get(name))) == digest]
        if not names:
            return None
        paths = {*named_files(self._strings), *stored["files"],
                 *self._written(best[0] - FILE_CLOCK_LAG_S, best[1] + FILE_CLOCK_LAG_S, home)}
        outputs = sorted(path for path in paths
                         if (modified_time(path) or 0) >= stored["since"] and is_at_risk(path))
        return (f"earlier trials changed '{names[0]}', which is not restored, so the function may "
                f"take a worse trial for the best{_back_up(outputs, home) if outputs else ''}. "
                "Restore it before the search, or use the best trial that the search returns")


def _back_up(paths: list[str], home: str) -> str:
    """Returns a remark for the warning. The home may be the address of a coordinator."""
    shown = ", ".join(f"'{path}'" for path in paths[:SHOWN_MAX])
    shown += " and others" if len(paths) > SHOWN_MAX else ""
    try:
        top = tempfile.mkdtemp(prefix="model-backup-", dir=home if os.path.isdir(home) else ".")
        for path in paths:
            copy = os.path.join(top, path.replace("../", ""))
            os.makedirs(os.path.dirname(copy), exist_ok=True)
            shutil.copyfile(path, copy)
    except OSError as error:
        return f" (the backup of {shown} failed: {error.strerror})"
    return f" ('{top}' has a backup of {shown})"

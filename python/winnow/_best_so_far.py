# SPDX-License-Identifier: Apache-2.0
"""Protects the model of a function that does `if loss < best: save(model)`. In a new process,
`best` starts again, so the next trial would replace the best model with its own."""
from __future__ import annotations

import json
import operator
import os
import re
import shutil
import tempfile
from collections.abc import Callable, Collection, Iterable, Iterator
from typing import Any

from winnow._data_files import file_time, modified_time
from winnow._dependencies import Dependencies, Instructions, instructions
from winnow._inspection import guarded
from winnow._reads import named_files
from winnow._run_times import STARTED, is_clock_reading
from winnow._walk import walk

# The instructions before a comparison that may load its operands.
OPERANDS_LENGTH = 8
STORED_MAX = 20


def _may_compare_scores(sign: str, operands: Instructions) -> bool:
    """A constant is a limit, except in `best - loss > 0.01`."""
    if sign == "==":
        return any(one.argval in ("min", "max") for one in operands)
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


def _number(value: Any) -> Any:
    """Also from NumPy and PyTorch; None for anything else."""
    if hasattr(type(value), "shape"):
        value = guarded(operator.methodcaller("item"), value, default=None)
    return value if type(value) in (int, float) else None


class BestSoFar:
    """The variables that the function compares by size, with their values before its trials."""

    def __init__(self, used: Dependencies, strings: set[str]) -> None:
        self._strings = strings
        self._used = used
        self._words: set[str] = guarded(lambda: set(_compared_words(used)), default=set())
        self._names = [name for name in used.values
                       if not self._words.isdisjoint(re.findall(r"\w+", name)[-1:])
                       or type(used.values[name]) is dict]
        self._since = file_time()
        self._initial = self._numbers()

    def _numbers(self) -> dict[str, Any]:
        found = {}
        for name in self._names:
            location = self._used.locations.get(name)
            value = location.get() if location else self._used.values[name]
            if type(value) is dict:
                found.update({f"{name}[{key}]": value.get(key) for key in self._words})
            else:  # A list may have all scores, or only the best.
                found[name] = value[0] if type(value) is list and value else value
        return {name: _number(value) for name, value in found.items()}

    def _outputs(self, since: float, others: Iterable[str]) -> list[str]:
        """A name may be known before another thread has written the file."""
        paths = dict.fromkeys([*named_files(self._strings), *others])
        return [os.path.relpath(path) for path in paths if (modified_time(path) or 0) >= since]

    def tag(self, params: Collection[Any], home: str) -> str | None:
        """The text to store, once a trial has put a score into one: not a counter, the time or one
        of its own `params`. It lists the files that were written until then."""
        names = [name for name, now in self._numbers().items()
                 if type(now) is float and now != self._initial.get(name)
                 and not is_clock_reading(STARTED, now) and now not in map(_number, params)]
        if not names:
            return None
        tops = sorted(text for text in self._strings if text.strip("./") and os.path.isdir(text))
        found = (entry.path for top in (*tops[:STORED_MAX], ".") for entry in walk(top, home))
        files = list(dict.fromkeys(self._outputs(self._since, found)))
        initial = {name: self._initial.get(name) for name in names[:STORED_MAX]}
        return json.dumps({"since": self._since, "initial": initial, "files": files[:STORED_MAX]})

    def protect(self, tag: str, is_at_risk: Callable[[str], bool], home: str) -> str | None:
        """If one has its first value again, backs up the trials' files and returns a warning."""
        stored = json.loads(tag)
        names = [name for name, value in stored["initial"].items()
                 if name in self._initial and self._initial[name] == value]
        if not names:
            return None
        outputs = list(filter(is_at_risk, self._outputs(stored["since"], stored["files"])))
        return (f"earlier trials changed '{names[0]}', which is not restored, so the function may "
                f"take a worse trial for the best{_back_up(outputs, home) if outputs else ''}. "
                "Restore it before the search, or use the best trial that the search returns")


def _back_up(paths: list[str], home: str) -> str:
    """Returns a remark for the warning. The home may be the address of a coordinator."""
    shown = ", ".join(f"'{path}'" for path in paths)
    try:
        top = tempfile.mkdtemp(prefix="model-backup-", dir=home if os.path.isdir(home) else ".")
        for path in paths:
            copy = os.path.join(top, path.replace("../", ""))
            os.makedirs(os.path.dirname(copy), exist_ok=True)
            shutil.copyfile(path, copy)
    except OSError as error:
        return f" (the backup of {shown} failed: {error.strerror})"
    return f" ('{top}' has a backup of {shown})"

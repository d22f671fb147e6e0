# SPDX-License-Identifier: Apache-2.0
"""Protects the model of a function that does `if loss < best: save(model)`. In a new process,
`best` starts again, so the next trial would replace the best model with its own."""
from __future__ import annotations

import json
import os
import re
import shutil
import tempfile
from collections.abc import Collection, Iterator
from typing import Any

from winnow._data_files import file_time, modified_time
from winnow._dependencies import ATTRIBUTES_MAX, Dependencies, instructions
from winnow._inspection import guarded
from winnow._run_times import STARTED, is_clock_reading

# The instructions before a comparison that may load its operands.
OPERANDS_LENGTH = 8
STORED_MAX = 10


def _compared_words(used: Dependencies) -> Iterator[str]:
    for function in used.functions.values():
        code = instructions(function.__code__)[0]
        for index, one in enumerate(code):
            if one.opname == "COMPARE_OP" and one.argval in ("<", "<=", ">", ">="):
                for operand in code[max(0, index - OPERANDS_LENGTH):index]:
                    if operand.opname.startswith("LOAD_"):
                        yield str(operand.argval)


def _number(value: Any) -> Any:
    """Also from NumPy and PyTorch; None for anything else."""
    if hasattr(type(value), "shape"):
        value = guarded(lambda: value.item(), default=None)
    return value if type(value) in (int, float) else None


class BestSoFar:
    """The variables that the function compares by size, with their values before its trials."""

    def __init__(self, used: Dependencies) -> None:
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
            if type(value) not in (dict, list):
                found[name] = value
            elif len(value) <= ATTRIBUTES_MAX:
                items = value.copy().items() if type(value) is dict else enumerate(value)
                found.update({f"{name}[{key}]": one for key, one in items
                              if type(key) in (str, int) and str(key) in self._words})
        return {name: _number(value) for name, value in found.items()}

    def tag(self, params: Collection[Any]) -> str | None:
        """The text to store, once a trial has put a score into one: not a counter, the time or one
        of its own `params`."""
        names = [name for name, now in self._numbers().items()
                 if type(now) is float and now != self._initial.get(name)
                 and not is_clock_reading(STARTED, now) and now not in map(_number, params)]
        initial = {name: self._initial.get(name) for name in names[:STORED_MAX]}
        return json.dumps({"since": self._since, "initial": initial}) if initial else None

    def protect(self, tag: str, files: list[str], home: str) -> str | None:
        """If one has its first value again, backs up those of `files` that trials have written, and
        returns a warning."""
        stored = json.loads(tag)
        names = [name for name, value in stored["initial"].items()
                 if self._initial.get(name) == value
                 and (name in self._initial or name.rpartition("[")[0] in self._names)]
        if not names:
            return None
        outputs = [path for path in files if (modified_time(path) or 0) >= stored["since"]]
        return (f"earlier trials changed '{names[0]}', which starts again at "
                f"{stored['initial'][names[0]]}, so a worse trial may replace their best model"
                f"{_back_up(outputs, home) if outputs else ''}. Save a file for each trial, or "
                f"restore '{names[0]}' before the search")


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

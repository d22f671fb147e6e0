# SPDX-License-Identifier: Apache-2.0
"""Represents the values of Hydra's sweeps as parameters of a sweep file, and back.

A parameter's value is a number, a boolean, null, or a string in Hydra's override grammar. The
ranges have the same values as those of `winnow convert`.
"""
from __future__ import annotations

import math
import re
from collections.abc import Iterable
from decimal import Decimal
from typing import Any

from winnow._names import choice_key

from ._settings import SettingsError

GRID_VALUES = 10
# Larger integers are not exact in a sweep, and larger floats are printed without a decimal point.
NUMBER_MAX = 2 ** 53
_QUOTED_WORD = re.compile(r"(['\"])(?!(?i:null|true|false|inf|nan)\1)([A-Za-z_][\w./-]*)\1", re.A)


def choices(values: Iterable[tuple[Any, str]]) -> dict[str, Any]:
    """`values` has each choice as Hydra parsed it and as Hydra spells it."""
    encoded: dict[str, Any] = {}
    taken = set()
    for value, text in values:
        word = _QUOTED_WORD.fullmatch(text)
        text = word[2] if word else text
        is_native = value is None or (isinstance(value, (int, float)) and abs(value) < NUMBER_MAX)
        # 1 and 1.0 would be one choice for winnow.
        encoded.setdefault(text, value if is_native and choice_key(value) not in taken else text)
        taken.add(choice_key(encoded[text]))
    if not encoded:
        raise SettingsError("it has no values")
    return {"choice": list(encoded.values())}


def _check_finite(*numbers: float) -> None:
    if not all(map(math.isfinite, numbers)):
        raise SettingsError("its bounds must be finite")


def interval(start: float, end: float, log: bool, grid: bool) -> dict[str, Any]:
    _check_finite(start, end)
    if start > end or (log and start <= 0):
        raise SettingsError("its lower bound must be " +
                            ("below the upper one" if start > end else "positive on a log scale"))
    if start == end:
        return {"choice": [start]}
    kind = "int" if isinstance(start, int) and isinstance(end, int) else "float"
    return {kind: [start, end], **({"scale": "log"} if log else {}),
            **({"grid": GRID_VALUES} if grid and kind == "float" else {})}


def steps(start: float, stop: float, step: float, inclusive: bool) -> dict[str, Any]:
    _check_finite(start, stop, step)
    if step == 0:
        raise SettingsError("its step is 0")
    kind = int if all(isinstance(number, int) for number in (start, stop, step)) else float
    first, end, stride = (Decimal(repr(number)) for number in (start, stop, step))
    count = math.floor((end - first) / stride) if inclusive \
        else math.ceil((end - first) / stride) - 1
    if count < 0:
        raise SettingsError("it has no values")
    if count == 0:
        return {"choice": [kind(first)]}
    return {kind.__name__: sorted([kind(first), kind(first + count * stride)]),
            "step": kind(abs(stride))}


def first_value(parameter: dict[str, Any]) -> Any:
    return (parameter.get("choice") or parameter.get("int") or parameter["float"])[0]


def value_text(value: Any) -> str:
    """A parameter's value in Hydra's override grammar."""
    return "null" if value is None else str(value)


def job_overrides(template: list[Any], params: dict[str, Any]) -> list[str]:
    """`template` has fixed overrides, and [KEY, PARAMETER] for the swept ones. An inactive
    parameter keeps the config's value."""
    return [entry if isinstance(entry, str) else f"{entry[0]}={value_text(params[entry[1]])}"
            for entry in template if isinstance(entry, str) or entry[1] in params]


def objective_names(count: int) -> list[str]:
    """No printed name matches these, so a rounded value cannot replace the returned one."""
    name = "hydra.return_value"
    return [name] if count == 1 else [f"{name}.{index}" for index in range(count)]


def objective_values(returned: Any, count: int) -> dict[str, float]:
    """The metrics for a return value. Raises ValueError if it is no valid result."""
    try:
        is_sequence = isinstance(returned, (list, tuple)) or count > 1
        if is_sequence and (isinstance(returned, (str, bytes, set)) or hasattr(returned, "keys")):
            raise TypeError
        numbers = [float(item) for item in (returned if is_sequence else [returned])]
    except (TypeError, ValueError, OverflowError, RuntimeError):
        numbers = []
    if len(numbers) != count or any(map(math.isnan, numbers)):
        expected = "a number" if count == 1 else f"{count} numbers, one for each direction"
        raise ValueError(f"the main function returned {' '.join(repr(returned).split()):.200}, "
                         f"but must return {expected}")
    return dict(zip(objective_names(count), numbers))

# SPDX-License-Identifier: Apache-2.0
"""Search spaces as Python writes them, turned into those of a sweep file."""
from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

Param = dict[str, Any]
# Values are Param, Sequence or range; a type that says so would refuse dicts that mix them.
Space = Mapping[str, Any]


def log(low: float, high: float, *, when: str | None = None, guess: float | None = None) -> Param:
    """A number between two positive ones, as likely in each order of magnitude; a whole
    number if both bounds are."""
    return _numeric(low, high, None, when, "log", guess)


def uniform(low: float, high: float, *, step: float | None = None,
            when: str | None = None, guess: float | None = None) -> Param:
    """A floating-point number from low to high. `when` is a condition on other
    parameters, as "opt == sgd". The first trial is at `guess`."""
    return _numeric(float(low), float(high), step, when, None, guess)


def integers(low: int, high: int, *, step: int | None = None, when: str | None = None,
             guess: int | None = None) -> Param:
    """A whole number from low to high, both included."""
    return _numeric(int(low), int(high), step, when, None, guess)


def _numeric(low: float, high: float, step: float | None, when: str | None,
             scale: str | None, guess: float | None) -> Param:
    kind = "int" if isinstance(low, int) and isinstance(high, int) else "float"
    param: Param = {kind: [low, high], "step": step, "scale": scale, "when": when, "guess": guess}
    return {key: value for key, value in param.items() if value is not None}


def _param(name: str, value: Param | Sequence[Any] | range) -> Any:
    if isinstance(value, Mapping):
        return dict(value)
    if isinstance(value, range):
        if len(value) == 0:
            raise ValueError(f"the range of '{name}' is empty")
        ends = sorted((value[0], value[-1]))
        return integers(ends[0], ends[1], step=abs(value.step)) if len(value) > 1 else [value[0]]
    if isinstance(value, str) or not isinstance(value, Sequence):
        raise TypeError(f"'{name}' is {value!r}, expected a list of choices, a range, or what "
                        "winnow.uniform, winnow.integers and winnow.log give")
    return list(value)


def space_of(space: Space) -> dict[str, Any]:
    """The section `space` of a sweep file. Lists are choices, ranges whole numbers."""
    if not space:
        raise ValueError("the space has no parameter")
    return {str(name): _param(str(name), value) for name, value in space.items()}

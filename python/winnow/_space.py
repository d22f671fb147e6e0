# SPDX-License-Identifier: Apache-2.0
"""Converts Python search spaces to the `space` section of a sweep file."""
from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

Param = dict[str, Any]
# Values are Param, Sequence or range; a union type would reject dicts that mix them.
Space = Mapping[str, Any]


def log(low: float, high: float, *, when: str | None = None, guess: float | None = None) -> Param:
    """A log-uniform parameter with positive bounds. It is an integer if both bounds are."""
    return _numeric(low, high, None, when, "log", guess)


def uniform(low: float, high: float, *, step: float | None = None,
            when: str | None = None, guess: float | None = None) -> Param:
    """A uniform float parameter. `when` makes it conditional on other parameters, as in
    "opt == sgd". The first trial uses `guess`."""
    return _numeric(float(low), float(high), step, when, None, guess)


def integers(low: int, high: int, *, step: int | None = None, when: str | None = None,
             guess: int | None = None) -> Param:
    """An integer parameter from low to high, inclusive."""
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
        raise TypeError(f"'{name}' is {value!r}, expected a list of choices, a range, or "
                        "winnow.uniform(), winnow.integers() or winnow.log()")
    return list(value)


def space_of(space: Space) -> dict[str, Any]:
    """Returns the `space` section. Lists become choices, and ranges become integers."""
    if not space:
        raise ValueError("the space has no parameter")
    return {str(name): _param(str(name), value) for name, value in space.items()}

# SPDX-License-Identifier: Apache-2.0
"""Converts Python search spaces to the `space` section of a sweep file."""
from __future__ import annotations

import ast
import contextlib
import math
import re
from collections.abc import Mapping, Sequence
from typing import Any

from winnow._choices import Choices, is_choice_list
from winnow._names import builtin_value, encode_choice, escape_name, unescape_name
from winnow._warn import warn

Param = dict[str, Any]
# Values are Param, Sequence or range; a union type would reject dicts that mix them.
Space = Mapping[str, Any]

# The parts of a condition that may be Python: strings, tuples and words.
_TOKEN = re.compile(r"""'[^']*'|"[^"]*"|\([^()]*,[^()]*\)|-inf\b|\w[\w./-]*""")
_WORDS = {"None": "null", "True": "true", "False": "false", "inf": "'Infinity'",
          "-inf": "'-Infinity'"}


def log(low: float, high: float, *, when: str | None = None, guess: float | None = None,
        fidelity: bool = False) -> Param:
    """Like uniform(), on a log scale. The bounds are positive; two integers make it an integer."""
    return _numeric(builtin_value(low), builtin_value(high), None, when, "log", guess, fidelity)


def uniform(low: float, high: float, *, step: float | None = None,
            when: str | None = None, guess: float | None = None, fidelity: bool = False) -> Param:
    """A uniform float parameter from `low` to `high`, optionally in steps of `step`.

    `when` is a condition, such as `opt == sgd`; test for the parameter with `"momentum" in trial`.
    The first trial uses `guess`. A `fidelity` starts low, for cheap trials: the study needs a
    budget, and only a trial at `high` can be its best."""
    return _numeric(float(low), float(high), step, when, None, guess, fidelity)


def integers(low: int, high: int, *, step: int | None = None, when: str | None = None,
             guess: int | None = None, fidelity: bool = False) -> Param:
    """Like uniform(), for an integer. Both bounds are included."""
    return _numeric(*integer_bounds(low, high), step, when, None, guess, fidelity)


def computed(expression: str, *, when: str | None = None) -> Param:
    """A number that follows from other parameters by an `expression` such as `2 * rank`, and is
    stored with them. `when` is as in uniform()."""
    return {"value": expression} | ({} if when is None else {"when": when})


def normal(values: Param, center: float, sigma: float) -> Param:
    """Gives `values`, a range from uniform(), integers() or log(), a normal prior. With log(),
    `center` is the median, and `sigma` the standard deviation of the natural logarithm."""
    return values | {"normal": [float(center), float(sigma)]}


def weighted(choices: Sequence[Any], weights: Sequence[float]) -> Param:
    """A list of `choices` whose prior probabilities are proportional to `weights`."""
    return {"choice": choices, "weights": [float(weight) for weight in weights]}


def integer_bounds(low: float, high: float) -> tuple[int, int]:
    """The first and the last integer of a range. Rounding errors, as in 0.1 * 30, are ignored."""
    low, high = builtin_value(low), builtin_value(high)
    return (math.ceil(round(low, 9)) if isinstance(low, float) else int(low),
            math.floor(round(high, 9)) if isinstance(high, float) else int(high))


def _numeric(low: float, high: float, step: float | None, when: str | None,
             scale: str | None, guess: float | None, fidelity: bool) -> Param:
    kind = "int" if isinstance(low, int) and isinstance(high, int) else "float"
    param: Param = {kind: [low, high], "step": step, "scale": scale, "when": when, "guess": guess,
                    "fidelity": fidelity or None}
    return {key: value for key, value in param.items() if value is not None}


def _tuple_label(token: str) -> str | None:
    with contextlib.suppress(SyntaxError, TypeError, ValueError):
        if token.startswith("("):
            return str(encode_choice(ast.literal_eval(token)))
    return None


def _listed(value: Any) -> list[Any]:
    return list(value) if isinstance(value, (list, tuple)) else [value]


def _as_param(name: str, value: Any) -> Param:
    if isinstance(value, Mapping):
        return dict(value)
    if isinstance(value, range):
        if len(value) == 0:
            raise ValueError(f"the range of '{name}' is empty")
        if len(value) > 1:
            ends = sorted((value[0], value[-1]))
            return integers(ends[0], ends[1], step=abs(value.step))
    if not is_choice_list(value):
        raise TypeError(f"'{name}' is {value!r}, expected a list of choices, a range, or "
                        "winnow.uniform(), winnow.integers() or winnow.log()")
    if isinstance(value, tuple) and len(value) == 2 and all(
            type(builtin_value(end)) in (int, float) for end in value):
        warn(f"'{name}' has the two choices {value[0]} and {value[1]}; for a range, "
             "use winnow.uniform(), winnow.integers() or winnow.log(), and for choices "
             "a list")
    return {"choice": value}


def _check_bounds(name: str, param: Param) -> None:
    for bound in _listed(param.get("float", param.get("int"))):
        if isinstance(bound, float) and not math.isfinite(bound):
            raise ValueError(f"the bounds of '{name}' must be finite, but one is {bound}")


class SearchSpace:
    """The parameters that a study declares: `params` is the `space` section of its sweep file.
    Keys are the names in that file. `choices` also learns from the calls of suggest_categorical."""

    def __init__(self, space: Space, forbid: Any = ()) -> None:
        self.params: dict[str, Param] = {}
        self.choices: dict[str, Choices] = {}
        self.names: dict[str, str] = {}
        for name, value in space.items():
            key = self.key(str(name))
            self.params[key] = _as_param(str(name), value)
            _check_bounds(str(name), self.params[key])
        conditions = [param.get("when") for param in self.params.values()] + _listed(forbid)
        compared = {_tuple_label(token) for condition in conditions if isinstance(condition, str)
                    for token in _TOKEN.findall(condition)} - {None}
        for key, param in self.params.items():
            if is_choice_list(param.get("choice")):
                self._encode_choices(key, param, compared)
        for param in self.params.values():
            for key in param.keys() & {"when", "value"}:
                param[key] = self._condition(param[key])

    def _encode_choices(self, key: str, param: Param, compared: set[str | None]) -> None:
        objects = list(param["choice"])
        # Conditions can compare labels, but not lists.
        lists = not compared or compared.isdisjoint(map(encode_choice, objects))
        self.choices[key] = choices = Choices(self.names[key], objects, lists)
        param["choice"] = choices.encoded
        if "guess" in param:
            param["guess"] = choices.encode(param["guess"])

    def _condition(self, condition: Any) -> Any:
        """Translates Python's None, True, False, inf and tuples."""
        def translate(match: re.Match[str]) -> str:
            token = match[0]
            if token in self.names.values():
                return escape_name(token)
            label = _tuple_label(token)
            if any((label or token) in choices for choices in self.choices.values()):
                return token if label is None else repr(label)
            return _WORDS.get(token, token)

        return _TOKEN.sub(translate, condition) if isinstance(condition, str) else condition

    def encode_point(self, point: Any) -> Any:
        if not isinstance(point, Mapping):
            return point
        return {key: self.choices[key].encode(value) if key in self.choices else value
                for key, value in zip(map(escape_name, point), point.values())}

    def encode_sections(self, sections: Mapping[str, Any]) -> dict[str, Any]:
        """Translates the choices in the other sections of the sweep file."""
        encoded = dict(sections)
        for name, translate in (("forbid", self._condition), ("enqueue", self.encode_point)):
            if name in encoded:
                encoded[name] = [translate(item) for item in _listed(encoded[name])]
        return encoded

    def key(self, name: str) -> str:
        """The name of a parameter in the sweep file."""
        key = escape_name(name)
        self.names[key] = name
        return key

    def name(self, key: str) -> str:
        return self.names.get(key) or unescape_name(key)

    def decode(self, key: str, value: Any) -> Any:
        return self.choices[key].decode(value) if key in self.choices else value

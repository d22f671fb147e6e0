# SPDX-License-Identifier: Apache-2.0
"""Maps the stored values of a categorical parameter back to Python's objects."""
from __future__ import annotations

import ast
import contextlib
import copy
import enum
import functools
import json
import sys
from collections.abc import Iterable, Mapping, Set
from typing import Any

from winnow._names import (STRING_CHARS_MAX, builtin_value, choice_key, encode_choice,
                           encode_choices, is_storable)

LITERAL_CHARS_MAX = 1000


def is_choice_list(value: Any) -> bool:
    """Lists, tuples, arrays, enums and keys of a dict qualify. Sets have no stable order."""
    if isinstance(value, (str, bytes, Mapping, set, frozenset)):
        return False
    return isinstance(value, Iterable) and getattr(value, "ndim", 1) > 0


def _as_list(choice: Any) -> list[Any] | None:
    """A flat list or tuple as a list of a sweep file, or None for anything else."""
    if not isinstance(choice, (list, tuple)):
        return None
    items = [builtin_value(item) for item in choice]
    if not all(isinstance(item, float) or is_storable(item) for item in items):
        return None
    items = [encode_choice(item) for item in items]
    return items if len(json.dumps(items)) <= STRING_CHARS_MAX else None


def _copied(choice: Any) -> Any:
    """Copies containers and estimators. Other objects in them, such as data, are shared."""
    if type(choice) in (list, tuple, set):
        return type(choice)(map(_copied, choice))
    if isinstance(choice, dict):
        copied = copy.copy(choice)
        copied.update({key: _copied(value) for key, value in choice.items()})
        return copied
    return copy.deepcopy(choice) if _is_estimator(choice) else choice


def _is_estimator(choice: Any) -> bool:
    return hasattr(type(choice), "set_params") and hasattr(choice, "__dict__")


class Choices:
    """The objects of one parameter and their stored values. With `lists`, flat tuples and lists
    are stored as lists rather than labels, so that they keep their type in JSON output."""

    def __init__(self, name: str, choices: Iterable[Any], lists: bool = False) -> None:
        if isinstance(choices, Set) and not is_choice_list(choices):
            choices = sorted(choices, key=lambda choice: str(encode_choice(choice)))
        self.objects = list(choices)
        if not self.objects:
            raise ValueError(f"'{name}' has no choices")
        self.encoded = encode_choices(self.objects)
        # By index: the label and a copy of an object from before a trial first got it.
        self._originals: dict[int, tuple[Any, Any]] = {}
        self._index = {choice_key(value): index for index, value in enumerate(self.encoded)}
        for index, items in enumerate(map(_as_list, self.objects) if lists else ()):
            if items is not None and choice_key(items) not in self._index:
                self.encoded[index] = items
                self._index[choice_key(items)] = index

    def __contains__(self, value: Any) -> bool:
        return choice_key(value) in self._index

    def decode(self, value: Any) -> Any:
        """The object for a stored value, or a copy of its original if a trial has modified it.
        The value of a removed choice is returned as it is."""
        if value not in self:
            return value
        index = self._index[choice_key(value)]
        return _copied(self._originals[index][1]) if self.modified(value) else self.objects[index]

    def lend(self, value: Any) -> Any:
        """Like decode, for a running trial."""
        index = self._index.get(choice_key(value))
        if index is not None and index not in self._originals:
            choice = self.objects[index]
            if isinstance(choice, (list, tuple, set, dict)) or hasattr(choice, "__dict__"):
                original = choice
                with contextlib.suppress(Exception):  # not everything can be copied
                    original = _copied(choice)
                if original is not choice:
                    self._originals[index] = (encode_choice(choice), original)
        return self.decode(value)

    def modified(self, value: Any) -> bool:
        index = self._index.get(choice_key(value), -1)
        return index in self._originals and (
            encode_choice(self.objects[index]) != self._originals[index][0])

    def fitted(self, value: Any) -> bool:
        """Returns whether an estimator has gained attributes since it was lent."""
        index = self._index.get(choice_key(value), -1)
        return index in self._originals and _is_estimator(self.objects[index]) and (
            len(vars(self.objects[index])) > len(vars(self._originals[index][1])))

    def encode(self, choice: Any) -> Any:
        for known, value in zip(self.objects, self.encoded):
            if known is choice:
                return value
        items = _as_list(choice)
        value = items if items is not None and items in self else encode_choice(choice)
        return self.encoded[self._index[choice_key(value)]] if value in self else value


def reference_to(choice: Any, stored: Any) -> dict[str, str] | None:
    """Describes how a later process finds a choice without calling the function: as a literal or
    by name. The result is empty if there is no way, and None if the stored value is the choice."""
    value = builtin_value(choice)
    if isinstance(choice, enum.Enum):
        return {"module": type(choice).__module__,
                "name": f"{type(choice).__qualname__}.{choice.name}"}
    if is_storable(value) and choice_key(value) == choice_key(stored):
        return None
    if isinstance(value, float):
        return {"float": repr(value)}
    for reference in ({"module": str(getattr(choice, "__module__", "")),
                       "name": str(getattr(choice, "__qualname__", ""))},
                      {"literal": repr(choice)[:LITERAL_CHARS_MAX]}):
        with contextlib.suppress(LookupError, TypeError, ValueError):
            found = resolve(reference)
            if type(found) is type(choice) and found == choice:
                return reference
    return {}


def resolve(reference: Mapping[str, str]) -> Any:
    """Reverses reference_to, or raises LookupError. It imports nothing and runs no stored code."""
    try:
        if "float" in reference:
            return float(reference["float"])
        if "literal" in reference:
            return ast.literal_eval(reference["literal"])
        return functools.reduce(getattr, reference["name"].split("."),
                                sys.modules[reference["module"]])
    except (AttributeError, SyntaxError, TypeError, ValueError) as error:
        raise LookupError(reference) from error

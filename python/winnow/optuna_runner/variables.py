# SPDX-License-Identifier: Apache-2.0
"""Finds and hashes the variables that an objective uses, to compare them between processes."""
from __future__ import annotations

import contextlib
import functools
import hashlib
import itertools
import math
import os
import sys
import types
from collections.abc import Iterator, Mapping
from typing import Any

from winnow.optuna_runner.script import is_user_file

VARIABLES_MAX = 2000
ITEMS_MAX = 256
DEPTH_MAX = 3

Signature = dict[str, Any]


def _names(code: types.CodeType) -> Iterator[str]:
    yield from code.co_names
    for constant in code.co_consts:
        if isinstance(constant, types.CodeType):
            yield from _names(constant)


def _is_user_class(value: Any) -> bool:
    return isinstance(value, type) and is_user_file(
        getattr(sys.modules.get(value.__module__), "__file__", None))


def _function_variables(function: types.FunctionType) -> Iterator[tuple[str, Any]]:
    is_user = is_user_file(function.__code__.co_filename)
    for name, cell in zip(function.__code__.co_freevars, function.__closure__ or ()):
        with contextlib.suppress(ValueError):  # The cell is empty.
            if is_user or isinstance(cell.cell_contents, types.FunctionType):
                yield name, cell.cell_contents
    if is_user:
        scope = function.__globals__
        yield from ((name, scope[name]) for name in _names(function.__code__) if name in scope)
        for index, value in enumerate(function.__defaults__ or ()):
            yield f"default {index + 1} of {function.__name__}", value


def _used_by(name: str, value: Any) -> Iterator[tuple[str, Any]]:
    kind = type(value)
    if issubclass(kind, types.FunctionType):
        yield from _function_variables(value)
    elif issubclass(kind, types.MethodType):
        yield from ((value.__name__, value.__func__), ("self", value.__self__))
    elif kind is functools.partial:
        yield f"{name}.func", value.func
        yield from ((f"argument {i + 1} of {name}", item) for i, item in enumerate(value.args))
        yield from value.keywords.items()
    elif _is_user_class(value) or _is_user_class(kind) or kind.__name__.endswith("Namespace"):
        if _is_user_class(kind):
            yield kind.__name__, kind
        for key, item in list(getattr(value, "__dict__", {}).items()):
            if not key.startswith("__") or key in ("__call__", "__init__"):
                yield f"{name}.{key}", item


def variables(objective: Any) -> dict[str, Any]:
    """The globals, closure variables and attributes of the objective and the user's functions
    that it refers to. They have the same names in every process."""
    found = {"objective": objective}
    pending = [("objective", objective)]
    visited = set()
    while pending and len(found) < VARIABLES_MAX:
        owner, value = pending.pop()
        if id(value) in visited:
            continue
        visited.add(id(value))
        for name, item in _used_by(owner, value):
            if name not in found:
                found[name] = item
                pending.append((name, item))
    return found


def references(objective: Any) -> dict[str, Any]:
    """The objective's variables and the items in them, for objects that cannot be pickled."""
    found = variables(objective)
    level = found
    for _ in range(DEPTH_MAX):
        level = {f"{name}[{index}]": item
                 for name, value in itertools.islice(level.items(), VARIABLES_MAX)
                 if isinstance(value, (list, tuple, dict)) and len(value) <= ITEMS_MAX
                 for index, item in enumerate(
                     [*value, *value.values()] if isinstance(value, dict) else value)}
        found.update(level)
    return found


def _array_sample(value: Any) -> list[Any] | None:
    """The shape and evenly spaced items of an array, a data frame or a tensor."""
    library = type(value).__module__.partition(".")[0]
    if library not in ("numpy", "pandas", "torch"):
        return None
    with contextlib.suppress(Exception):  # Other objects of these libraries have no items.
        if library == "pandas":
            value = value.iloc[::len(value) // ITEMS_MAX + 1].to_numpy()
        items = value.flatten() if library == "torch" else value.flat
        return [tuple(value.shape), items[::math.prod(value.shape) // ITEMS_MAX + 1].tolist()]
    return None


def _describe(value: Any, depth: int) -> str:
    if value is None or isinstance(value, (bool, float, str, bytes, os.PathLike)):
        return repr(value)
    if isinstance(value, int):
        return hex(value)
    if depth < DEPTH_MAX and isinstance(value, (list, tuple, set, frozenset, dict)):
        items = itertools.islice(value.items() if isinstance(value, dict) else value,
                                 ITEMS_MAX >> (2 * depth))
        if isinstance(value, (set, frozenset)):  # The order may depend on addresses.
            return f"set of {len(value)}"
        return f"{len(value)} {[_describe(item, depth + 1) for item in items]}"
    sample = _array_sample(value)
    if sample is not None:
        return f"{sample[0]} {[_describe(item, DEPTH_MAX) for item in sample[1]]}"
    if isinstance(value, (type, types.FunctionType)):
        return value.__qualname__
    return type(value).__name__


def digests(values: Mapping[str, Any]) -> dict[str, str]:
    return {name: hashlib.sha256(_describe(value, 0).encode()).hexdigest()[:16]
            for name, value in values.items()}


def differences(first: Mapping[str, str], second: Mapping[str, str]) -> list[str]:
    return sorted(name for name in {*first, *second} if first.get(name) != second.get(name))


def call_signature(study: Any, objective: Any) -> Signature:
    """Identifies a call of optimize: where it is, what its objective uses (`inputs`), and the
    study's name and the callers' simple variables, such as those of loops (`context`)."""
    site = []
    context = {} if study.study_name.startswith("no-name-") else {"study": study.study_name}
    frame: types.FrameType | None = sys._getframe(1)
    while frame is not None:
        if is_user_file(frame.f_code.co_filename):
            site.append(f"{os.path.basename(frame.f_code.co_filename)}:{frame.f_lineno}")
            context.update((f"{len(site)} {name}", value) for name, value in frame.f_locals.items()
                           if type(value) in (str, int, bool) and not name.startswith("__"))
        frame = frame.f_back
    return {"site": site, "inputs": digests(variables(objective)), "context": digests(context)}


def distance(first: Signature, second: Signature) -> int:
    return sum(len(differences(first[part], second[part])) for part in ("inputs", "context"))


def closest_call(signature: Signature, calls: list[Signature], start: int) -> int | None:
    """Finds a call among those from `start` on. Counting calls is not enough, because a script
    that runs again may skip those whose results it has saved."""
    candidates = [(distance(signature, calls[index]), index) for index in range(start, len(calls))
                  if calls[index]["site"] == signature["site"]]
    return min(candidates)[1] if candidates else None

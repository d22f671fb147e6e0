# SPDX-License-Identifier: Apache-2.0
"""Finds the data in a cached loader that the script has called before the search. Trials depend on
that without opening its files."""
from __future__ import annotations

import functools
import gc
import itertools
import pathlib
from collections.abc import Iterator
from typing import Any

from winnow._changes.dependencies import Dependencies, unique_name
from winnow._changes.inspection import guarded

ENTRIES_MAX = 20

_LRU_CACHE: Any = type(functools.lru_cache(len))


def _label(argument: Any) -> str:
    is_simple = issubclass(type(argument), (str, int, float, pathlib.PurePath))
    return str(argument) if is_simple else type(argument).__name__


def _lru_entries(cache: Any) -> Iterator[tuple[str, Any]]:
    """Only the garbage collector can show them. With a size limit, a result follows its key."""
    parts = gc.get_referents(cache)
    entries = next(one for one in parts if type(one) is dict and one is not vars(cache)
                   and len(one) == cache.cache_info().currsize and _has_links(cache, one))
    for key, value in itertools.islice(entries.items(), ENTRIES_MAX):
        if cache.cache_info().maxsize is not None:
            value = next(after for one, after in zip(parts, parts[1:]) if one is key)
        arguments = ", ".join(_label(one) for one in (key if type(key) is tuple else (key,))
                              if type(one) is not object)  # That precedes the keywords.
        yield f"{cache.__name__}({arguments})", value


def _has_links(cache: Any, entries: dict[Any, Any]) -> bool:
    """Tells the dict of a limited cache from its results, which may be dicts too."""
    return cache.cache_info().maxsize is None or (
        type(next(iter(entries.values()))).__name__ == "_lru_list_elem")


def _function_of(member: Any) -> Any:
    if type(member) is property:
        return member.fget
    return member.__func__ if type(member) in (staticmethod, classmethod) else member


def _entries(used: Dependencies) -> Iterator[tuple[str, Any]]:
    values = {**used.values, **used.owners}
    members = [(kind, name, member) for kind in used.classes()
               for name, member in vars(kind).items() if name in used.words]
    for one in *values.values(), *(_function_of(member) for _, _, member in members):
        if type(one) is _LRU_CACHE and one.cache_info().currsize:
            yield from _lru_entries(one)
    for kind, name, member in members:
        if type(member) is functools.cached_property:
            yield from ((f"{variable}.{name}", vars(one)[name]) for variable, one in values.items()
                        if issubclass(type(one), kind) and name in vars(one))


def _is_data(kind: type, used: Dependencies) -> bool:
    """Caches also hold connections and temporary paths, which differ in each run."""
    return (hasattr(kind, "shape") or kind in used.classes() or kind.__name__.endswith("Namespace")
            or issubclass(kind, (list, tuple, dict, set, int, float)))


def cached_data(used: Dependencies) -> dict[str, Any]:
    """By names that are the same in every process. Another run may have other entries."""
    found: dict[str, Any] = {}
    entries: list[tuple[str, Any]] = guarded(lambda: list(_entries(used)), default=[])
    for name, one in entries:
        if guarded(_is_data, type(one), used, default=False):
            found[unique_name(name, found)] = one
    return found

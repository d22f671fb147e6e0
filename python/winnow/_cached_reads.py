# SPDX-License-Identifier: Apache-2.0
"""Finds the data files of a cached loader that the script has called before the search. Trials
depend on those without opening them."""
from __future__ import annotations

import functools
import gc
import itertools
import pathlib
from collections.abc import Iterator
from typing import Any

from winnow._data_files import FILES_MAX
from winnow._dependencies import Dependencies
from winnow._inspection import guarded
from winnow._reads import named_files

_LRU_CACHE: Any = type(functools.lru_cache(len))


def _arguments(cache: Any) -> Iterator[Any]:
    """Only the garbage collector can show the dict of an `lru_cache`."""
    for entries in gc.get_referents(cache):
        for key in itertools.islice(entries, FILES_MAX) if type(entries) is dict else ():
            yield from key if type(key) is tuple else (key,)


def _filled_caches(used: Dependencies) -> Iterator[tuple[Any, list[Any]]]:
    """Their functions, and the arguments that these got."""
    values = [*used.values.values(), *used.owners.values()]
    members = [(kind, name, member) for kind in used.classes()
               for name, member in vars(kind).items() if name in used.words]
    for one in *values, *(member for _, _, member in members):
        if type(one) is _LRU_CACHE and one.cache_info().currsize:
            yield one.__wrapped__, list(_arguments(one))
    for kind, name, member in members:
        if type(member) is functools.cached_property and any(
                issubclass(type(one), kind) and name in vars(one) for one in values):
            yield member.func, []


def _strings(used: Dependencies) -> set[str]:
    found = []
    for function, arguments in _filled_caches(used):
        code = function.__code__
        found += [*arguments, *code.co_consts, *(function.__defaults__ or ())]
        found += [value for name, value in used.values.items() if name.partition("[")[0].rpartition(
            ".")[2] in (*code.co_names, *code.co_freevars)]
    return {str(one) for one in found if issubclass(type(one), (str, pathlib.PurePath))}


def cached_reads(used: Dependencies) -> list[str]:
    """The files that such loaders name."""
    return named_files(guarded(_strings, used, default=set()))

# SPDX-License-Identifier: Apache-2.0
"""Finds the state that an objective shares with its script, before any trial has run."""
from __future__ import annotations

import ast
import functools
import linecache
import random
import re
import types
from collections.abc import Iterator
from typing import Any

import numpy.random

from winnow._dependencies import Dependencies
from winnow._inspection import guarded
from winnow.optuna_runner.variables import dependencies

_MUTATORS = frozenset("""add append appendleft clear discard extend insert pop popleft put remove
    setdefault update""".split())
_RESULTS = frozenset("""best_params best_trial best_trials best_value get_trials trials
    trials_dataframe""".split())
_GENERATORS = (random.Random, numpy.random.Generator, numpy.random.RandomState)


@functools.cache
def _definitions(path: str) -> list[tuple[int, ast.AST]]:
    """With their first lines, as code objects count them."""
    return [(min(one.lineno for one in (node, *getattr(node, "decorator_list", ()))), node)
            for node in ast.walk(ast.parse("".join(linecache.getlines(path))))
            if isinstance(node, (ast.FunctionDef, ast.Lambda))]


def _nodes(function: types.FunctionType) -> list[ast.AST]:
    code = function.__code__
    return [node for line, definition in guarded(_definitions, code.co_filename, default=[])
            if line == code.co_firstlineno for node in ast.walk(definition)]


def _root(name: str) -> str:
    return re.split(r"[.\[ ]", name)[0]


def _outer_names(function: types.FunctionType, used: Dependencies) -> set[str]:
    """The names in the function that may stand for objects of the script. An argument is taken for
    the variable of the same name."""
    names = {_root(name) for name, value in used.values.items()
             if not issubclass(type(value), types.ModuleType)} - {"self"}
    classes = {base.__qualname__ for value in (*used.values.values(), *used.owners.values())
               for base in type(value).__mro__}
    owner, _, name = function.__qualname__.rpartition(".")
    if owner in classes and name != "__init__":
        names.add("self")
    return names - {node.id for node in _nodes(function)
                    if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store)}


def _changed(used: Dependencies) -> Iterator[str]:
    yield from used.assigned
    for function in used.functions.values():
        outer = _outer_names(function, used)
        for node in _nodes(function):
            if isinstance(node, ast.Global):  # Those that exist are in `assigned`.
                yield from (name for name in node.names if name not in function.__globals__)
            elif isinstance(node, (ast.Attribute, ast.Subscript)) and (
                    not isinstance(node.ctx, ast.Load) or getattr(node, "attr", "") in _MUTATORS):
                yield from outer & {_root(ast.unparse(node))}


def _results_read(used: Dependencies, study: Any) -> Iterator[str]:
    for function in used.functions.values():
        for node in _nodes(function):
            if isinstance(node, ast.Attribute) and node.attr in _RESULTS:
                owner = ast.unparse(node.value)
                if used.values.get(owner, study if owner.endswith("study") else None) is study:
                    yield f"study.{node.attr}"


def changed_variables(objective: Any) -> list[str]:
    return sorted(set(_changed(dependencies(objective))))


def shared_state(objective: Any, callbacks: list[Any], study: Any) -> list[str]:
    used = dependencies(objective)
    by_callbacks = {name for callback in callbacks for name in changed_variables(callback)}
    generators = [name for name, value in used.values.items()
                  if issubclass(type(value), _GENERATORS)]
    return sorted({*_changed(used), *_results_read(used, study), *generators,
                   *(by_callbacks - {"self"}) & set(map(_root, used.values))})

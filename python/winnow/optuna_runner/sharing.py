# SPDX-License-Identifier: Apache-2.0
"""Finds the state that an objective shares with its script, before any trial has run."""
from __future__ import annotations

import ast
import functools
import itertools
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
_GENERATORS = (random.Random, numpy.random.Generator, numpy.random.RandomState, itertools.count,
               itertools.cycle, types.GeneratorType)
CALL_DEPTH_MAX = 4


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


def root_of(name: str) -> str:
    return re.split(r"[.\[ ]", name)[0]


def _outer_names(function: types.FunctionType, used: Dependencies) -> dict[str, str]:
    """The script's variables by the names that they have in the function."""
    names = {root_of(name): root_of(name) for name, value in used.values.items()
             if not issubclass(type(value), types.ModuleType) and root_of(name) != "self"}
    owner, _, method = function.__qualname__.rpartition(".")
    for name, value in {**used.values, **used.owners}.items():
        if method != "__init__" and any(base.__qualname__ == owner for base in type(value).__mro__):
            names.update(dict.fromkeys(function.__code__.co_varnames[:1], root_of(name)))
    return names


def _pass_arguments(call: ast.Call, given: dict[str, str],
                    names: dict[types.FunctionType, dict[str, str]]) -> None:
    called = getattr(call.func, "attr", getattr(call.func, "id", None))
    for function in (one for one in names if one.__name__ == called):
        parameters = [name for name in function.__code__.co_varnames if name != "self"]
        pairs = [*zip(parameters, call.args),
                 *((one.arg or "", one.value) for one in call.keywords)]
        names[function].update({name: given[value.id] for name, value in pairs
                                if isinstance(value, ast.Name) and value.id in given})


def _changed(used: Dependencies) -> Iterator[str]:
    yield from used.assigned
    names = {function: _outer_names(function, used) for function in used.functions.values()}
    nodes = [(function, node) for function in names for node in _nodes(function)]
    for _ in range(CALL_DEPTH_MAX):
        for function, node in nodes:
            if isinstance(node, ast.Call):
                _pass_arguments(node, names[function], names)
            elif isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store):
                names[function].pop(node.id, None)
    for function, node in nodes:
        if isinstance(node, ast.Global):  # Those that exist are in `assigned`.
            yield from (name for name in node.names if name not in function.__globals__)
        elif isinstance(node, (ast.Attribute, ast.Subscript)) and (
                not isinstance(node.ctx, ast.Load) or getattr(node, "attr", "") in _MUTATORS):
            if (name := root_of(ast.unparse(node))) in names[function]:
                yield names[function][name]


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
                   *(by_callbacks - {"self"}) & set(map(root_of, used.values))})

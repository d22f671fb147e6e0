# SPDX-License-Identifier: Apache-2.0
"""Finds the syntax tree of a function, in its file or its notebook cell."""
from __future__ import annotations

import ast
import functools
import linecache
import types
import warnings
from collections.abc import Hashable, Iterator
from typing import Union

Definition = Union[ast.FunctionDef, ast.Lambda]


def nested_code(code: types.CodeType) -> Iterator[types.CodeType]:
    for one in code.co_consts:
        if isinstance(one, types.CodeType):
            yield one
            yield from nested_code(one)


def _summary(code: types.CodeType) -> Hashable:
    """A notebook compiles each statement alone, which gives other instructions."""
    return tuple((one.co_firstlineno, one.co_names, one.co_varnames,
                  tuple(text for text in one.co_consts if type(text) is str))
                 for one in (code, *nested_code(code)))


@functools.lru_cache(maxsize=100)
def _parse(source: str) -> tuple[dict[tuple[str, int], Definition | None], set[Hashable]]:
    """Returns the definitions by name and line, and the summaries of their code."""
    try:
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")  # Python has shown them already.
            code = compile(tree := ast.parse(source), "", "exec", dont_inherit=True)
    except (SyntaxError, ValueError):
        return {}, set()
    found: dict[tuple[str, int], Definition | None] = {}
    for node in ast.walk(tree):
        if isinstance(node, ast.FunctionDef):
            first_line = min((one.lineno for one in node.decorator_list), default=node.lineno)
            found[node.name, first_line] = node
        elif isinstance(node, ast.Lambda):
            key = "<lambda>", node.lineno
            found[key] = None if key in found else node
    return found, set(map(_summary, nested_code(code)))


def definition(code: types.CodeType) -> Definition | None:
    """None if its source is missing or was edited, or if its line has several lambdas."""
    linecache.checkcache(code.co_filename)
    definitions, summaries = _parse("".join(linecache.getlines(code.co_filename)))
    is_current = _summary(code) in summaries
    return definitions.get((code.co_name, code.co_firstlineno)) if is_current else None

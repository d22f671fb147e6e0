# SPDX-License-Identifier: Apache-2.0
"""Recognises a function again, so that a study does not silently mix the results of two.

A fingerprint has a hash of the function's bytecode, and one for each value that it depends on:
defaults, arguments of a partial, attributes of a callable object, closures and globals, and the
same for the user's functions among these. Bytecode, unlike source, is available in every REPL
and ignores comments and layout.
"""
from __future__ import annotations

import contextlib
import dataclasses
import dis
import functools
import hashlib
import inspect
import itertools
import json
import os
import sys
import sysconfig
import types
from collections.abc import Iterator, Mapping
from typing import Any

from winnow._names import builtin_value, encode_choice

TAG_CHARS_MAX = 8000
FUNCTIONS_MAX = 100
# Large values are sampled.
ITEMS_MAX = 200
NODES_MAX = 5000
DEPTH_MAX = 6

_LIBRARIES = tuple(sysconfig.get_path(name) + os.sep for name in ("stdlib", "purelib", "platlib"))
_IGNORED_OPS = frozenset({"NOP", "EXTENDED_ARG"})
_STATEMENT_ENDS = ("STORE_", "RETURN_", "POP_TOP")
_JUMPS = frozenset(dis.hasjrel + dis.hasjabs)


def _hash(text: str) -> str:
    return hashlib.sha256(text.encode("utf-8", "surrogatepass")).hexdigest()[:8]


def _is_users(path: object) -> bool:
    return (isinstance(path, str) and not path.startswith((*_LIBRARIES, "<frozen"))
            and "site-packages" not in path and "dist-packages" not in path
            and os.path.dirname(path) != os.path.dirname(__file__))


def _instructions(code: types.CodeType, ranges: bool) -> Iterator[dis.Instruction]:
    """Includes nested functions, and with `ranges` the arguments of suggest calls."""
    depth = None  # of the stack, within the arguments
    for instruction in dis.get_instructions(code):
        if depth is not None:
            depth += dis.stack_effect(instruction.opcode, instruction.arg, jump=False)
            # Both branches of a conditional argument are counted, so the call may be missed.
            if instruction.opname.startswith(_STATEMENT_ENDS) or (
                    instruction.opname.startswith("CALL") and depth <= 0):
                depth = None
        elif isinstance(instruction.argval, types.CodeType):
            yield from _instructions(instruction.argval, ranges)
        elif instruction.opname not in _IGNORED_OPS:
            yield instruction
            if not ranges and instruction.opname in ("LOAD_METHOD", "LOAD_ATTR") and (
                    instruction.argval.startswith("suggest_")):
                depth = 0


def _is_settings(value: Any) -> bool:
    """Other objects have state that differs between runs, such as times and handles."""
    return (dataclasses.is_dataclass(value) or hasattr(type(value), "get_params")
            or type(value).__name__ in ("Namespace", "SimpleNamespace"))


def _attributes(value: Any) -> dict[str, Any]:
    """Without those that scikit-learn sets in fit()."""
    with contextlib.suppress(TypeError):
        return {name: one for name, one in vars(value).items() if not name.endswith("_")}
    return {}


def _parts_used(name: str, value: Any, instructions: list[dis.Instruction]) -> dict[str, Any]:
    """Narrows a variable to the attributes or keys that the code reads, if it does nothing else
    with it. A function that reads `args.data` does not depend on `args.trials`."""
    parts = {}
    padded = instructions + instructions[-1:]  # so that the last load has two successors
    for load, first, second in zip(padded, padded[1:], padded[2:]):
        if load.opname not in ("LOAD_GLOBAL", "LOAD_DEREF") or load.argval != name:
            continue
        key = first.argval
        if first.opname == "LOAD_ATTR" and _is_settings(value) and key in _attributes(value):
            parts[f"{name}.{key}"] = _attributes(value)[key]
        elif (first.opname, second.opname) == ("LOAD_CONST", "BINARY_SUBSCR") and (
                type(value) is dict and isinstance(key, str) and key in value):
            parts[f"{name}[{key}]"] = value[key]
        else:
            return {name: value}
    return parts or {name: value}


class Fingerprint:
    """`code` and `values` have hashes by name. `words` has the attribute names in the code."""

    def __init__(self, function: Any, choices: Mapping[str, list[Any]], ranges: bool) -> None:
        self._ranges = ranges
        self.code: dict[str, str] = {}
        self.values: dict[str, str] = {}
        self.words: set[str] = set()
        self._pending: list[types.FunctionType] = []
        self._nodes = 0
        self.name, root, bound = self._unwrap(function)
        seen = {root}
        self.root = "" if root is None else self._add_function(root, "")
        for name, value in bound.items():
            self._add_value(name, value)
        for name, objects in choices.items():
            self._add_choices(name, objects)
        while self._pending and len(seen) < FUNCTIONS_MAX:
            helper = self._pending.pop(0)
            if helper not in seen:
                seen.add(helper)
                name = helper.__code__.co_name
                digest = self._add_function(helper, f"{name}.")
                self.code[name] = _hash(self.code.get(name, "") + digest)

    def _unwrap(self, function: Any) -> tuple[str, types.FunctionType | None, dict[str, Any]]:
        """Returns the name, the underlying function, and the values that are bound to it."""
        bound: dict[str, Any] = {}
        while isinstance(function, functools.partial):
            bound = {**{f"argument {index + 1}": one for index, one in enumerate(function.args)},
                     **function.keywords, **bound}
            function = function.func
        if isinstance(function, types.FunctionType):
            return function.__name__, function, bound
        owner = function.__self__ if inspect.ismethod(function) else function
        bound.update((f"self.{name}", one) for name, one in _attributes(owner).items())
        self._follow_class(type(owner))
        method = getattr(function, "__func__", None) or inspect.getattr_static(
            function, "__call__", None)
        name = getattr(function, "__qualname__", type(function).__name__)
        return name.rpartition("<locals>.")[2], (
            method if isinstance(method, types.FunctionType) else None), bound

    def _add_function(self, function: types.FunctionType, prefix: str) -> str:
        """Adds the function's variables, and returns the hash of its code."""
        code = function.__code__
        instructions = list(_instructions(code, self._ranges))
        names = [one.argval for one in instructions if one.opcode in dis.hasname]
        used = {one.argval for one in instructions if one.opcode in dis.hasfree}
        assigned = {one.argval for one in instructions
                    if one.opname in ("STORE_GLOBAL", "STORE_DEREF")}
        self.words.update(names)
        variables = dict(zip(reversed(code.co_varnames[:code.co_argcount]),
                             reversed(function.__defaults__ or ())))
        variables.update(function.__kwdefaults__ or {})
        for name, cell in zip(code.co_freevars, function.__closure__ or ()):
            with contextlib.suppress(ValueError):  # not assigned yet
                if name in used:
                    variables[name] = cell.cell_contents
        variables.update((one.argval, function.__globals__[one.argval]) for one in instructions
                         if one.opname == "LOAD_GLOBAL" and one.argval in function.__globals__)
        for name, value in variables.items():
            if inspect.ismodule(value) and _is_users(vars(value).get("__file__")):
                for word in filter(vars(value).__contains__, names):
                    self._add_value(f"{name}.{word}", vars(value)[word])
            elif name not in assigned:
                for part, one in _parts_used(name, value, instructions).items():
                    self._add_value(prefix + part, one)
        return _hash(repr([
            (one.opname.replace("LOAD_METHOD", "LOAD_ATTR"),
             None if one.opcode in _JUMPS else self._describe_safely(one.argval))
            for one in instructions if one.opname != "PUSH_NULL"]))

    def _add_value(self, name: str, value: Any) -> None:
        if type(value) not in (list, dict, set) or value:  # an empty one collects results
            self.values[name] = _hash(self._describe_safely(value))

    def _add_choices(self, name: str, objects: list[Any]) -> None:
        """Choices with the same label are stored by position, which an edit can change."""
        counts: dict[Any, int] = {}
        for choice in objects:
            label = encode_choice(choice)
            if isinstance(choice, types.FunctionType) and label == "<lambda>":
                content: Any = [choice.__code__.co_names, choice.__code__.co_consts,
                                choice.__defaults__]
            elif label == type(choice).__name__:
                content = _attributes(choice)
            else:
                continue
            counts[label] = counts.get(label, 0) + 1
            self._add_value(f"{name} ({label} {counts[label]})", content)

    def _follow_class(self, kind: type) -> None:
        for base in kind.__mro__:
            for member in vars(base).values():
                if isinstance(member, types.FunctionType) and _is_users(
                        member.__code__.co_filename):
                    self._pending.append(member)

    def _describe_safely(self, value: Any) -> str:
        self._nodes = 0
        try:
            return self._describe(value, 0)
        except Exception:  # the user's objects may raise anything, which must not end the search
            return type(value).__name__

    def _describe(self, value: Any, depth: int) -> str:
        def each(items: Any) -> list[str]:
            return [self._describe(item, depth + 1) for item in itertools.islice(items, ITEMS_MAX)]

        self._nodes += 1
        value = builtin_value(value)
        kind = type(value)
        if value is None or kind in (bool, int, float, complex, str, bytes, range):
            return repr(value)
        if depth > DEPTH_MAX or self._nodes > NODES_MAX:
            return kind.__name__
        if isinstance(value, (list, tuple)):
            return f"{len(value)}{each(value)}"
        if isinstance(value, (set, frozenset)):
            return f"{len(value)}{sorted(each(value)) if len(value) <= ITEMS_MAX else ''}"
        if isinstance(value, dict):
            return f"{len(value)}{sorted(each(value.items()))}"
        if isinstance(value, functools.partial):
            return f"partial{each([value.func, value.args, value.keywords])}"
        if kind.__module__.startswith("pandas") and hasattr(value, "iloc"):
            return f"{value.shape}{each(value.iloc[:ITEMS_MAX].to_numpy().tolist())}"
        if kind.__module__ == "numpy" and hasattr(value, "flat"):
            return f"{value.shape}{each(value.flat[::value.size // ITEMS_MAX + 1])}"
        if isinstance(value, types.FunctionType) and _is_users(value.__code__.co_filename):
            self._pending.append(value)
        self._follow_class(value if inspect.isclass(value) else kind)
        if inspect.isclass(value) or inspect.isroutine(value) or inspect.ismodule(value):
            return str(encode_choice(value))
        if isinstance(value, os.PathLike) or hasattr(kind, "__members__"):
            return str(value)
        return kind.__name__ + (f"{each([_attributes(value)])}" if _is_settings(value) else "")

    def tag(self, later: Fingerprint) -> str:
        """The text to store. Values that a trial has changed are state, such as counters."""
        values = {name: digest for name, digest in self.values.items()
                  if later.values.get(name) == digest}
        code = dict(self.code)
        while True:
            text = json.dumps({"name": self.name[:100], "python": sys.implementation.cache_tag,
                               "root": self.root, "code": code, "values": values})
            if len(text) <= TAG_CHARS_MAX:
                return text
            max(values, code, key=len).popitem()

    def compare(self, tag: str) -> tuple[str | None, list[str]]:
        """Returns the name of the stored function if it is another one, and what has changed."""
        stored = json.loads(tag)
        same_python = stored["python"] == sys.implementation.cache_tag
        same_code = same_python and stored["root"] == self.root
        code = [name for name, digest in self.code.items()
                if same_python and stored["code"].get(name, digest) != digest]
        changes = ["its code"] if same_python and not same_code else []
        changes += [f"the code of '{name}'" for name in code]
        changes += [f"the value of '{name}'" for name, digest in self.values.items()
                    if stored["values"].get(name, digest) != digest]
        other = stored["name"] != self.name[:100] and (bool(changes) or not same_python)
        return stored["name"] if other else None, changes

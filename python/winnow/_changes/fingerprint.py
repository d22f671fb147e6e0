# SPDX-License-Identifier: Apache-2.0
"""Recognises a function again, so that a study does not silently mix the results of two.

A fingerprint has a hash of the function's bytecode, and one for each function and value that it
depends on. Bytecode, unlike source, is available in every REPL and ignores comments and layout.
"""
from __future__ import annotations

import contextlib
import dis
import functools
import importlib.machinery
import inspect
import json
import sys
import types
from collections.abc import Mapping, Set
from typing import Any

from winnow._changes.caches import cached_data
from winnow._changes.dependencies import (Dependencies, imported_names, instructions, is_setting,
                                          module_at_first_sight)
from winnow._changes.digest import Digester, TimelessDigester, attributes, text_hash
from winnow._changes.inspection import guarded, is_users
from winnow._changes.native_datasets import dataset_digests
from winnow._changes.run_times import TIMES_MAX, NewTime
from winnow._names import builtin_value, encode_choice, is_storable

TAG_CHARS_MAX = 8000
MODULES_MAX = 50
PARTS_MAX = 100
PART_DEPTH_MAX = 3
TUPLE_PARTS_MAX = 10
COLUMN_ROWS_MAX = 10_000
HASH_CHARS = 8

_JUMPS = frozenset(dis.hasjrel + dis.hasjabs)

# The names and ids of the collections that were empty until trials of this process filled them.
# A rerun that skips those trials has them empty in its later searches.
_filled: set[tuple[str, int]] = set()
# Likewise, the names of the attributes and entries that they have added.
_added: set[str] = set()


@functools.lru_cache(maxsize=1000)
def _code_hash(code: types.CodeType, ranges: bool) -> str:
    digester = Digester(is_users)
    return text_hash(repr([
        (one.opname.replace("LOAD_METHOD", "LOAD_ATTR"),
         None if one.opcode in _JUMPS else digester.digest(one.argval))
        for one in instructions(code)[0 if ranges else 1]]))[:HASH_CHARS]


def _code_hashes(used: Dependencies, ranges: bool) -> dict[str, str]:
    return {name: _code_hash(one.__code__, ranges) for name, one in used.functions.items()}


def _inheritance_hash(kind: type) -> str:
    """A new override changes which code runs, although all earlier code stays the same."""
    bases = kind.__mro__[1:-1]
    overrides = [name for name, member in vars(kind).items()
                 if (inspect.isfunction(member) or not name.startswith("_"))
                 and any(name in vars(base) for base in bases)]
    return text_hash(repr([[one.__name__ for one in kind.__bases__],
                           sorted(overrides)]))[:HASH_CHARS]


def _module_code(name: str) -> tuple[types.CodeType, str | None] | None:
    """Compiles one of the user's modules without importing it. Also returns its package."""
    spec, path = None, None
    with contextlib.suppress(Exception):  # The function reports that when it imports the module.
        for part in name.split("."):
            spec = importlib.machinery.PathFinder.find_spec(part, path)
            if spec is None:
                return None
            path = list(spec.submodule_search_locations or ())
        if spec is not None and spec.origin is not None and is_users(spec.origin):
            with open(spec.origin, "rb") as file:
                return (compile(file.read(), spec.origin, "exec", dont_inherit=True),
                        name if path else name.rpartition(".")[0])
    return None


def _import_hashes(names: list[str], ranges: bool) -> dict[str, str]:
    """Modules that functions import are hashed whole, since they may not be loaded yet."""
    pending = list(names)
    hashes: dict[str, str] = {}
    for name in pending:
        module = _module_code(name) if len(hashes) < MODULES_MAX else None
        if module is not None:
            hashes[f"import {name}"] = _code_hash(module[0], ranges)
            imported = imported_names(instructions(module[0])[0], module[1])
            pending += [one for one in dict.fromkeys(imported) if one not in pending]
    return hashes


def hashes_by_kind(used: Dependencies, digester: Digester) -> dict[str, dict[str, str]]:
    """What identifies an objective besides its variables, as `winnow optuna` records it."""
    unloaded = [name for name in used.imports if module_at_first_sight(name) is None]
    return {"code": _code_hashes(used, ranges=True),
            "imports": _import_hashes(unloaded, ranges=True),
            "caches": {name: digester.digest(one) for name, one in cached_data(used).items()},
            "datasets": dataset_digests(used)}


def edited_names(earlier: Mapping[str, str], now: Mapping[str, str]) -> list[str]:
    """Among the names that both have, since another release may find more dependencies."""
    return [name for name, digest in now.items() if earlier.get(name, digest) != digest]


def _holders(used: Dependencies) -> dict[str, tuple[Any, list[str]]]:
    """The objects, classes and dicts whose members are values, each with all its keys."""
    found = {**{name.rpartition(".")[0]: one.holder for name, one in used.locations.items()},
             **used.values, **used.owners}
    is_plain = Digester(is_users).is_plain_class
    holders = {name: (one, list(attributes(one))) for name, one in found.items()
               if is_plain(type(one))}
    holders.update((kind.__name__, (kind, [key for key, one in vars(kind).items()
                                           if is_setting(key, one)])) for kind in used.classes())
    holders.update((name, (one, [key for key in one if type(key) is str]))
                   for name, one in used.values.items()
                   if type(one) is dict and len(one) <= PARTS_MAX)
    return holders


def _member_name(name: str, holder: Any, key: str) -> str:
    return f"{name}[{key}]" if type(holder) is dict else f"{name}.{key}"


def _unwrap(function: Any) -> tuple[str, Any]:
    """Returns the name and the underlying function."""
    while isinstance(function, functools.partial):
        function = function.func
    if isinstance(function, types.FunctionType):
        return function.__name__, function
    method = getattr(function, "__func__", None) or inspect.getattr_static(
        function, "__call__", None)
    name = getattr(function, "__qualname__", type(function).__name__)
    return name.rpartition("<locals>.")[2], method


def _add_choices(used: Dependencies, name: str, objects: Any) -> None:
    """A choice is stored as a label, or by position among equal labels. An edit can change what
    that stands for."""
    counts: dict[Any, int] = {}
    for choice in objects:
        with contextlib.suppress(Exception):  # It may not be a choice, and have no label.
            if not is_storable(builtin_value(choice)):
                label = encode_choice(choice)
                counts[label] = counts.get(label, 0) + 1
                used.add_value(f"{name} ({label} {counts[label]})", choice)


class Fingerprint:
    """`code` and `values` have hashes by name. `words` has the attribute names in the code."""

    def __init__(self, function: Any, choices: Mapping[str, list[Any]], ranges: bool) -> None:
        used = self.used = Dependencies(is_users, ranges, choices.values())
        used.add_function(function)
        for name, value in list(used.suggested.items()):
            if type(value) in (list, tuple, dict):
                _add_choices(used, name, list(value)[:PARTS_MAX])
            elif callable(value):
                used.add_value(name, value)
        for name, objects in choices.items():
            _add_choices(used, name, objects)
        self.words = used.words
        self.strings: set[str] = guarded(used.strings, default=set())
        self.name, root = guarded(_unwrap, function, default=("function", None))
        is_function = type(root) is types.FunctionType  # noqa: E721
        self.root = _code_hash(root.__code__, ranges) if is_function else ""
        self.code = {name: digest for name, digest in _code_hashes(used, ranges).items()
                     if used.functions[name] is not root}
        self.code.update((f"class {one.__name__}", guarded(_inheritance_hash, one, default=""))
                         for one in used.classes())
        self.code.update(_import_hashes(used.imports, ranges))
        self._digester = TimelessDigester(is_users)
        self.values: dict[str, str] = {}
        # For the values with the time of this run: a hash without it, and then the times.
        self._timeless: dict[str, list[str]] = {}
        self._parts: dict[str, list[str]] = {}
        values = {**used.values, **cached_data(used), **dataset_digests(used)}
        self._variables = [name for name in values if name not in used.assigned]
        self._empty = {name for name, one in used.values.items()
                       if type(one) in (list, dict, set) and not one}
        self._holders: dict[str, tuple[Any, list[str]]] = guarded(_holders, used, default={})
        for name in self._variables:
            if (name, id(values[name])) not in _filled:
                self._add_value(name, values[name], 0)

    def _add_value(self, name: str, value: Any, depth: int) -> None:
        """Also hashes the parts of containers and estimators, since trials often set some."""
        parts = {}
        with contextlib.suppress(Exception):
            if isinstance(value, dict) and len(value) <= PARTS_MAX:
                parts = {f"{name}[{key}]": one for key, one in value.items() if type(key) is str}
            elif type(value).__name__ == "DataFrame":
                sample = value.iloc[::1 + len(value) // COLUMN_ROWS_MAX, :PARTS_MAX]
                parts = {f"{name}[{key}]": column for key, column in sample.items()}
            elif hasattr(type(value), "get_params"):
                parts = {f"{name}.{key}": one for key, one in value.get_params().items()}
            elif type(value) is tuple and len(value) <= TUPLE_PARTS_MAX:
                parts = {f"{name}[{index}]": one for index, one in enumerate(value)}
            else:
                parts = {f"{name}.{key}": one for key, one in self.used.fields_of(value).items()}
            kind = value if isinstance(value, type) else type(value)
            if hasattr(kind, "fit") or hasattr(kind, "forward"):
                parts[f"type({name})"] = kind.__qualname__  # Training changes the rest.
        self.values[name] = self._digester.digest(value)[:HASH_CHARS]
        if times := self._digester.times:
            self._timeless[name] = [self.values[name], *times[:TIMES_MAX]]
            self.values[name] = Digester(is_users).digest(value)[:HASH_CHARS]
        if depth < PART_DEPTH_MAX and len(self.values) < PARTS_MAX * 10:
            self._parts[name] = list(parts)
            for part, one in parts.items():
                self._add_value(part, one, depth + 1)

    def state(self, later: Fingerprint) -> set[str]:
        """The values that trials have changed, such as counters."""
        _added.update(later.values.keys() - self.values.keys())
        _filled.update((name, id(later.used.values.get(name)))
                       for name in self._empty - later._empty)
        return {name for name in {*self.values, *later.values}
                if later.values.get(name) != self.values.get(name)}

    def _members(self, state: Set[str]) -> dict[str, Any]:
        """For each holder: its keys, the members that trials have added, and the initial hashes of
        the entries that they change. The hash of an unchanged dict covers its keys."""
        found = {}
        for name, (holder, keys) in self._holders.items():
            added = [one for one in sorted(_added) if one.startswith((f"{name}.", f"{name}["))]
            initial = {one: self.values.get(one) for one in state if one.startswith(f"{name}[")}
            if initial or type(holder) is not dict:
                found[name] = keys, added, initial
        return found

    def tag(self, state: Set[str]) -> str:
        """The text to store. Of a value that is state, it has only the other parts."""
        values, names = {}, list(self._variables)
        for name in names:
            if name in state:
                names += self._parts.get(name, ())
            elif name in self.values:
                values[name] = self.values[name]
        code = dict(self.code)
        members = self._members(state)
        while True:
            timeless = {name: one for name, one in self._timeless.items() if name in values}
            text = json.dumps({"name": self.name[:100], "python": sys.implementation.cache_tag,
                               "root": self.root, "code": code, "values": values,
                               "timeless": timeless, "members": members})
            if len(text) <= TAG_CHARS_MAX:
                return text
            (members or max(values, code, key=len)).popitem()

    def has_state(self, tag: str) -> bool:
        """Whether the trials of the stored function may have changed a variable."""
        return bool(self._empty or self.used.values.keys() - json.loads(tag)["values"].keys())

    def _earlier_times(self, stored: dict[str, Any]) -> dict[str, list[str]]:
        """Of the values that are the same apart from those."""
        return {name: times for name, (digest, *times) in stored.get("timeless", {}).items()
                if name in self._timeless and self._timeless[name][0] == digest}

    def new_times(self, tags: list[str]) -> list[NewTime]:
        return [NewTime(name, old, new) for tag in tags
                for name, times in self._earlier_times(json.loads(tag)).items()
                for old, new in zip(times, self._timeless[name][1:]) if old and old != new]

    def _changed_members(self, stored: dict[str, Any], is_reloaded: bool) -> list[str]:
        """Those that were added or removed. A dict is reloaded if the entries that trials change
        start with other values than before."""
        names, known = [], {*self.values, *stored["values"]} - _added
        for name, (holder, keys) in self._holders.items():
            earlier, added, initial = stored.get("members", {}).get(name, (keys, (), {}))
            if is_reloaded == any(self.values.get(one) != old for one, old in initial.items()):
                names += [member for key in sorted({*keys} ^ {*earlier})
                          if (member := _member_name(name, holder, key)) in known
                          and member not in added]
        return names

    def ambiguous_entries(self, tag: str) -> list[str]:
        """They may be edits, or results that the script has saved and loaded again."""
        return self._changed_members(json.loads(tag), is_reloaded=True)

    def _changed_values(self, stored: dict[str, Any]) -> list[str]:
        names = edited_names(stored["values"], self.values)
        if "members" not in stored:  # Its release stored collections that trials had filled.
            return [name for name in names if name not in self._empty]
        return names + self._changed_members(stored, is_reloaded=False)

    def compare(self, tag: str, state: Set[str] = frozenset()) -> tuple[str | None, list[str]]:
        """Returns the name of the stored function if it is another one, and what has changed."""
        stored = json.loads(tag)
        ignored = {*state, *self._earlier_times(stored)}
        same_python = stored["python"] == sys.implementation.cache_tag
        same_code = same_python and stored["root"] == self.root
        code = edited_names(stored["code"], self.code) if same_python else []
        changes = ["its code"] if same_python and not same_code else []
        changes += [f"the code of '{name}'" for name in code]
        changes += [f"the value of '{name}'" for name in self._changed_values(stored)
                    if name not in ignored]
        other = stored["name"] != self.name[:100] and (bool(changes) or not same_python)
        return stored["name"] if other else None, changes

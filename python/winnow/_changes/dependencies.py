# SPDX-License-Identifier: Apache-2.0
"""Finds the user's functions and the variables that a function depends on, without running it."""
from __future__ import annotations

import contextlib
import ctypes
import dis
import functools
import importlib.util
import os
import pathlib
import re
import sys
import types
from collections.abc import Callable, Hashable, Iterable, Iterator
from typing import Any

from winnow._changes.digest import Digester, attributes
from winnow._changes.inspection import guarded
from winnow._changes.lookups import module_names, spelled, strings_in

FUNCTIONS_MAX = 300
VARIABLES_MAX = 2000
ATTRIBUTES_MAX = 100
ATTRIBUTE_DEPTH_MAX = 3

_IGNORED_OPS = frozenset({"NOP", "EXTENDED_ARG", "PUSH_NULL"})
_STATEMENT_ENDS = ("STORE_", "RETURN_", "POP_TOP")
GLOBAL_LOADS = ("LOAD_GLOBAL", "LOAD_NAME")  # The body of a class has the second.
_LOADS = (*GLOBAL_LOADS, "LOAD_DEREF", "LOAD_CLASSDEREF", "LOAD_FROM_DICT_OR_DEREF")
_ATTRIBUTE_LOADS = ("LOAD_ATTR", "LOAD_METHOD")
_FIELD_TABLES = "__dataclass_fields__", "__pydantic_fields__", "model_fields", "__fields__"
# These describe where a process runs, or are credentials.
_IGNORED_ENVIRONMENT = re.compile(
    r"(WINNOW|SLURM|PBS|MLFLOW|WANDB)_.*|TMPDIR|HOSTNAME|HOME|PATH|PWD|USER"
    r"|.*(_VISIBLE_DEVICES|_NUM_THREADS|_KEY|TOKEN|SECRET|PASSWORD)")

Instructions = list[dis.Instruction]
# The value of a variable that is not assigned.
MISSING = object()


class Location:
    """A variable in a dict, a closure's cell or a frame, or an attribute of any other object."""

    def __init__(self, holder: Any, key: str = "cell_contents") -> None:
        self.holder = holder
        self.key = key
        self._is_frame = issubclass(type(holder), types.FrameType)

    def get(self) -> Any:
        holder = self.holder
        if self._is_frame or type(holder) is dict:
            return (holder.f_locals if self._is_frame else holder).get(self.key, MISSING)
        if issubclass(type(holder), type):
            return vars(holder).get(self.key, MISSING)
        return guarded(getattr, holder, self.key, default=MISSING)

    def set(self, value: Any) -> None:
        if type(self.holder) is dict:
            self.holder[self.key] = value
        elif self._is_frame:
            self.holder.f_locals[self.key] = value
            if sys.version_info < (3, 13):  # Until then, f_locals is a copy.
                ctypes.pythonapi.PyFrame_LocalsToFast(ctypes.py_object(self.holder), 0)
        else:
            setattr(self.holder, self.key, value)


@functools.lru_cache(maxsize=4 * FUNCTIONS_MAX)
def instructions(code: types.CodeType) -> tuple[Instructions, Instructions]:
    """All of them, with those of nested functions, and those outside the arguments of suggest
    calls. A lambda among the arguments is in both."""
    every: Instructions = []
    outside: Instructions = []
    depth = None  # of the stack, within the arguments
    for one in dis.get_instructions(code):
        if isinstance(one.argval, types.CodeType):
            nested = instructions(one.argval)
            every += nested[0]
            outside += nested[1] if depth is None or one.argval.co_name == "<lambda>" else []
        elif one.opname not in _IGNORED_OPS:
            every.append(one)
            outside += [one] if depth is None else []
        if depth is not None:
            depth += dis.stack_effect(one.opcode, one.arg, jump=False)
            # Both branches of a conditional argument are counted, so the call may be missed.
            if one.opname.startswith(_STATEMENT_ENDS) or (
                    one.opname.startswith("CALL") and depth <= 0):
                depth = None
        elif one.opname in _ATTRIBUTE_LOADS and one.argval.startswith("suggest_"):
            depth = 0
    return every, outside


def imported_names(code: Instructions, package: str | None) -> Iterator[str]:
    """For `from a import b`, both a and a.b, which may be a module."""
    for level, names, one in zip(code, code[1:], code[2:]):
        if one.opname == "IMPORT_NAME":
            with contextlib.suppress(ImportError, TypeError, ValueError):
                module = importlib.util.resolve_name("." * level.argval + one.argval, package)
                yield from (module, *(f"{module}.{name}" for name in names.argval or ()))


@functools.lru_cache(maxsize=None)
def module_at_first_sight(name: str) -> Any:
    """A module that the function imports later is not a change of its variables."""
    return sys.modules.get(name)


def _environment_names(code: Instructions, scope: dict[str, Any]) -> Iterator[str]:
    for index, one in enumerate(code):
        if one.opcode not in dis.hasname or one.argval not in ("environ", "getenv"):
            continue
        rest = [next_one for next_one in code[index + 1:index + 4]
                if not (next_one.opname in _ATTRIBUTE_LOADS and next_one.argval == "get")]
        if len(rest) > 1 and rest[0].opname in ("LOAD_CONST", "LOAD_GLOBAL") and (
                rest[1].opname != "STORE_SUBSCR"):
            name = rest[0].argval if rest[0].opname == "LOAD_CONST" else scope.get(rest[0].argval)
            if type(name) is str and not _IGNORED_ENVIRONMENT.fullmatch(name):
                yield name


def _defaults_of(function: types.FunctionType) -> dict[str, Any]:
    names = function.__code__.co_varnames[:function.__code__.co_argcount]
    return {**dict(zip(reversed(names), reversed(function.__defaults__ or ()))),
            **(function.__kwdefaults__ or {})}


def is_setting(name: str, member: Any) -> bool:
    """Whether a member of a class is a value, such as `scaler = StandardScaler`, not a method."""
    if (name.startswith("_") and name.endswith("_")) or name == "_abc_impl":
        return False
    member = member.__func__ if type(member) is staticmethod else member
    return not hasattr(type(member), "__get__") or (
        callable(member) and not getattr(member, "__qualname__", "").endswith(f".{name}"))


def _field_defaults(kind: type) -> dict[str, Any]:
    """Those that dataclasses and pydantic do not leave among the attributes of the class."""
    members = vars(kind)
    return {name: (field.default, field.default_factory)
            for table in map(members.get, _FIELD_TABLES) if type(table) is dict
            for name, field in table.items() if hasattr(field, "default_factory")
            and not (name in members and is_setting(name, members[name]))}


def is_subscript(one: dis.Instruction) -> bool:
    return one.opname == "BINARY_SUBSCR" or (one.opname, one.argrepr) == ("BINARY_OP", "[]")


def _parts_used(value: Any, fields: dict[str, Any], uses: list[Instructions]) -> dict[str, Any]:
    """Narrows a variable to the attributes or keys that the code reads, if it does nothing else
    with it. A function that reads `args.data` does not depend on `args.trials`."""
    parts = {}
    for first, second in uses:
        key = first.argval
        if first.opname == "LOAD_ATTR" and key in fields:
            parts[f".{key}"] = fields[key]
        elif first.opname == "LOAD_CONST" and is_subscript(second) and (
                type(value) is dict and type(key) is str and key in value):
            parts[f"[{key}]"] = value[key]
        else:
            return {"": value}
    return parts or {"": value}


class Dependencies:
    """Names are the same in every process. Without `ranges`, the variables that only the arguments
    of suggest calls use are in `suggested` instead of `values`."""

    def __init__(self, is_user_file: Callable[[Any], bool], ranges: bool = True,
                 choices: Iterable[Any] = ()) -> None:
        self.values: dict[str, Any] = {}
        self.owners: dict[str, Any] = {}  # objects whose attributes are in `values`
        # Of the values that can be assigned, and of variables that do not exist yet.
        self.locations: dict[str, Location] = {}
        self.suggested: dict[str, Any] = {}
        self.assigned: set[str] = set()  # names in `values` that a function assigns to
        self.functions: dict[str, types.FunctionType] = {}
        self.datasets: list[tuple[str, Any]] = []  # native ones, with the names of their values
        self.imports: list[str] = []  # within functions
        self.words: set[str] = set()  # the global and attribute names in the code
        self._ranges = ranges
        self._choices = list(choices)
        self._digester = Digester(is_user_file, read_data=False)
        self._places: dict[Hashable, str] = {}  # names, by where the variable is stored
        self._visited: dict[int, Any] = {}
        self._modules: list[types.ModuleType] = []

    def add_function(self, function: Any) -> None:
        """Adds any callable, with the values that are bound to it."""
        keywords: dict[str, Location] = {}
        while type(function) is functools.partial:
            for index, value in enumerate(function.args):
                self._add(f"argument {index + 1}", value, (id(function), index))
            keywords = {**{name: Location(function.keywords, name) for name in function.keywords},
                        **keywords}
            function = function.func
        for name, location in keywords.items():  # They take the place of the defaults.
            self._add(name, location.get(), (id(function), name), location)
        if type(function) is types.MethodType:  # noqa: E721
            self._digester.digest(function.__func__)
            function = function.__self__
        if type(function) is types.FunctionType:  # noqa: E721
            self._digester.digest(function)
        else:
            self._add("self", function, id(function))
            self._add_hidden_attributes(function)
        self._follow()

    def _add_hidden_attributes(self, value: Any) -> None:
        """An objective's own attributes count even if it belongs to a library, as that of
        LightGBMTuner does, which keeps the best model there."""
        name = self._places.get(id(value))
        if name is not None and name not in self.owners and self._digester.is_opaque(value):
            self._add_attributes(name, value, attributes(value), 0)

    def add_value(self, name: str, value: Any) -> None:
        self._add(name, value, name)
        self._follow()

    def classes(self) -> list[type]:
        return [one for one in self._visited.values() if isinstance(one, type)]

    def strings(self) -> set[str]:
        """Those in the code and the variables. Some are the names of files."""
        constants = [one for function in self.functions.values()
                     for one in function.__code__.co_consts]
        return {str(one) for one in (*constants, *self.values.values())
                if issubclass(type(one), (str, pathlib.PurePath))}

    def fields_of(self, value: Any) -> dict[str, Any]:
        return attributes(value) if self._digester.is_plain_class(type(value)) else {}

    def _add(self, name: str, value: Any, place: Hashable, location: Location | None = None,
             depth: int = 0) -> None:
        if place in self._places or len(self._places) >= VARIABLES_MAX:
            return
        name = self._places[place] = unique_name(name, self.values)
        if location is not None:
            self.locations[name] = location
        kind = type(value)
        fields = guarded(self.fields_of, value, default={}) if depth < ATTRIBUTE_DEPTH_MAX else {}
        if not 0 < len(fields) <= ATTRIBUTES_MAX:
            self.values[name] = value
            self._digester.datasets.clear()
            self._digester.digest(value)
            self.datasets += [(name, one) for one in self._digester.datasets]
            return
        self.values[name] = kind
        self._digester.digest(kind)
        self._add_attributes(name, value, fields, depth)

    def _add_attributes(self, name: str, value: Any, fields: dict[str, Any], depth: int) -> None:
        self.owners[name] = value
        for key, one in fields.items():
            self._add(f"{name}.{key}", one, (id(value), f".{key}"), Location(value, key), depth + 1)

    def _follow(self) -> None:
        found = self._digester.found
        while found:
            batch, found[:] = list(found), []
            for one in batch:
                if id(one) not in self._visited:
                    self._visited[id(one)] = one
                    guarded(self._visit, one, default=None)
            # A module can be passed around, so any name in the code may be its attribute.
            for module in self._modules:
                guarded(self._add_module_variables, module, default=None)
            if not found:
                guarded(self._add_lookups, default=None)

    def _add_lookups(self) -> None:
        code = [(function, one) for function in self.functions.values()
                for one in instructions(function.__code__)[0]]
        scopes = [function.__globals__ for function, one in code
                  if one.opname == "LOAD_GLOBAL" and one.argval in ("globals", "eval")]
        if self.words & {"getattr", "vars", "__dict__"}:
            scopes += map(vars, self._modules)
        if not scopes and "import_module" not in self.words:
            return
        strings = strings_in([*self._choices, *self.suggested.values(), *self.values.values(),
                              *(one.argval for _, one in code if one.opcode in dis.hasconst)])
        for name in module_names(strings) if "import_module" in self.words else ():
            self._add_import(name)
        for scope in scopes:
            for name in spelled(scope, strings):
                self._add_global(scope, name)

    def _add_import(self, name: str) -> None:
        if name not in self.imports:
            self.imports.append(name)
            if self._digester.is_user_module(module_at_first_sight(name)):
                self._digester.found.append(module_at_first_sight(name))

    def _add_global(self, scope: dict[str, Any], name: str) -> None:
        self._add(f"{scope.get('__name__')}.{name}", scope[name], (id(scope), name, ""),
                  Location(scope, name))

    def _add_module_variables(self, module: types.ModuleType) -> None:
        scope = vars(module)
        for word in sorted(self.words.intersection(scope)):
            if not word.startswith("__"):
                self._add_global(scope, word)

    def _visit(self, one: Any) -> None:
        if isinstance(one, types.ModuleType):
            self._modules.append(one)
        elif isinstance(one, type):
            self._visit_class(one)
        elif len(self.functions) < FUNCTIONS_MAX:
            name = one.__qualname__.rpartition("<locals>.")[2]
            self.functions[unique_name(name, self.functions)] = one
            self._visit_function(one)

    def _visit_class(self, kind: type) -> None:
        self._digester.digest(kind.__bases__)
        for name, member in list(vars(kind).items()):
            if is_setting(name, member):
                self._add(f"{kind.__name__}.{name}", member, (id(kind), name), Location(kind, name))
            elif callable(member) or hasattr(type(member), "__get__"):
                self._digester.digest(member)
        for name, default in _field_defaults(kind).items():
            self._add(f"{kind.__name__}.{name}", default, (id(kind), name))

    def _visit_function(self, function: types.FunctionType) -> None:
        code, scope = function.__code__, function.__globals__
        every, outside = instructions(code)
        self.words.update(one.argval for one in every if one.opcode in dis.hasname)
        for name, value in _defaults_of(function).items():
            self._add(name, value, (id(function), name))
        for name, value in attributes(function).items():
            self._add(f"{function.__name__}.{name}", value, (id(function), f".{name}"),
                      Location(function, name))
        self._add_variables(function, every, every if self._ranges else outside)
        for name in _environment_names(every if self._ranges else outside, scope):
            self._add(f"${name}", os.environ.get(name), f"${name}")
        for name in imported_names(every, scope.get("__package__")):
            self._add_import(name)

    def _add_variables(self, function: types.FunctionType, every: Instructions,
                       counted: Instructions) -> None:
        scope = function.__globals__
        variables = {one.argval: (id(scope), Location(scope, one.argval)) for one in every
                     if one.opname == "STORE_GLOBAL"
                     or (one.opname in GLOBAL_LOADS and one.argval in scope
                         and (one.opname, one.argval) != ("LOAD_NAME", "__name__"))}
        for name, cell in zip(function.__code__.co_freevars, function.__closure__ or ()):
            variables[name] = (id(cell), Location(cell))
        assigned = {one.argval for one in every if one.opname in ("STORE_GLOBAL", "STORE_DEREF")}
        uses: dict[str, list[Instructions]] = {}
        padded = counted + counted[-1:] * 2  # so that every load has two successors
        for index, one in enumerate(counted):
            if one.opname in _LOADS:
                uses.setdefault(one.argval, []).append(padded[index + 1:index + 3])
        for name, (holder, location) in variables.items():
            if (value := location.get()) is MISSING:
                self.locations[f"{name} in {function.__name__}"] = location
            elif name in assigned:
                self._add(name, value, (holder, name, ""), location)
                self.assigned.add(self._places.get((holder, name, ""), name))
            elif name in uses or self._ranges:
                fields = guarded(self.fields_of, value, default={})
                parts = _parts_used(value, fields, uses.get(name, []))
                for part, one in parts.items():
                    key = part[1:-1] if part.startswith("[") else part[1:]
                    self._add(name + part, one, (holder, name, part),
                              Location(value, key) if part else location)
            else:
                self.suggested.setdefault(name, value)


_SAMPLE = """
import types
table, options, bound = {"read": 1, "unread": 2}, types.SimpleNamespace(read=1, unread=2), 3
def sample(trial):
    return table["read"] + options.read + trial.suggest_float("x", 0, bound)
"""


@functools.lru_cache(maxsize=None)
def knows_bytecode() -> bool:
    """Every Python version changes its bytecode. With one that the analysis misreads, variables
    that a function does not use would count as its own."""
    scope: dict[str, Any] = {}
    exec(compile(_SAMPLE, "<sample>", "exec"), scope)
    used = Dependencies(lambda path: str(path) == "<sample>", ranges=False)
    used.add_function(scope["sample"])
    return set(used.values) == {"table[read]", "options.read"} and set(used.suggested) == {"bound"}


def unique_name(name: str, taken: dict[str, Any]) -> str:
    unused, count = name, 1
    while unused in taken:
        count += 1
        unused = f"{name} ({count})"
    return unused

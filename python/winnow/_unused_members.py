# SPDX-License-Identifier: Apache-2.0
"""An objective often uses a tuner or a config whose other members, such as `report` and
`n_trials`, do not affect its results."""
from __future__ import annotations

import sys
import types
from collections.abc import Callable, Iterable, Mapping
from typing import Any

from winnow._code_flow import CodeFlow
from winnow._dependencies import (Dependencies, defaults_of, environment_names, imported_names,
                                  instructions)
from winnow._digest import Digester
from winnow._inspection import guarded
from winnow._object_flow import ANY_ARGUMENTS, ObjectFlow

ENTRIES_MAX = 1000
DEPTH_MAX = 5


def _follow(objective: Any, flow: ObjectFlow) -> None:
    """Arguments flow to the functions that are found later, and results to earlier ones."""
    codes: list[CodeFlow] = []
    growth = None
    while growth != (growth := flow.growth()):
        flow.escape(flow.call(objective, ANY_ARGUMENTS))
        done = 0
        while done < len(flow.functions):
            codes += [CodeFlow(one, flow) for one in list(flow.functions)[len(codes):]]
            for code in codes[done:]:
                code.evaluate()
            done = len(codes)
        for code in reversed(codes) if growth != flow.growth() else ():
            code.evaluate()


def _imports_of(functions: Iterable[types.FunctionType]) -> set[str]:
    return {name for one in functions for name in imported_names(
        instructions(one.__code__)[0], one.__globals__.get("__package__"))}


class UnusedMembers:
    """`names` are those of the functions and values in `every` that the objective cannot reach.
    For each dict of which it reads only some entries, `digests` has a hash of those."""

    def __init__(self, objective: Any, every: Dependencies, is_user_file: Callable[[Any], bool],
                 choices: Iterable[Any] = ()) -> None:
        self._every = every
        self._flow = ObjectFlow(every, is_user_file)
        self._digester = Digester(is_user_file)
        self.names: set[str] = set()
        self.needed_imports = every.imports
        self.digests: dict[str, str] = {}
        guarded(self._find, objective, choices, default=None)

    def _find(self, objective: Any, choices: Iterable[Any]) -> None:
        every, flow = self._every, self._flow
        flow.escape([*choices, *map(sys.modules.get, every.imports)])
        for one in every.looked_up:
            flow.escape(flow.load(one.holder, one.key, one.holder))
        _follow(objective, flow)
        reached = {name for name, one in every.functions.items()
                   if one in flow.functions or self._is_read(one, "__code__")}
        if skipped := _imports_of(one for one in every.functions.values()
                                  if one not in flow.functions):
            skipped -= _imports_of(flow.functions)
            self.needed_imports = [name for name in every.imports if name not in skipped]
        unread = {name for name, one in every.locations.items()
                  if not self._is_read(one.holder, one.key)}
        unread |= self._settings_of(every.functions.values()) - self._settings_of(flow.functions)
        # A function and a value may have the same name.
        self.names = ({*every.functions, *unread} - reached) - (every.values.keys() - unread)
        for name in every.values.keys() - unread:
            self._read_part(name, every.values[name], 0)

    def _is_read(self, holder: Any, key: Any) -> bool:
        return id(holder) in self._flow.escaped or (id(holder), key) in self._flow.read

    def is_input(self, holder: Any, key: str) -> bool:
        """Whether the objective may read that member, and does not make it itself."""
        if type(holder) is dict:
            return self._is_read(holder, key) and id(holder) not in self._flow.growing
        return self._is_read(holder, key) and not any(
            (one.opname, one.argval) == ("STORE_ATTR", key) for function in self._flow.functions
            for one in instructions(function.__code__)[0])

    def _settings_of(self, functions: Iterable[types.FunctionType]) -> set[str]:
        """Their environment variables and default arguments."""
        places: list[Any] = []
        for one in functions:
            code = instructions(one.__code__)[0]
            places += [f"${name}" for name in environment_names(code, one.__globals__)]
            places += [(id(one), name) for name in defaults_of(one)]
        return {self._every.places[place] for place in places if place in self._every.places}

    def _read_part(self, name: str, value: Any, depth: int) -> Any:
        if (type(value) is not dict or id(value) in self._flow.escaped
                or len(value) > ENTRIES_MAX or depth > DEPTH_MAX):
            return value
        part = {key: self._read_part(f"{name}[{key}]", one, depth + 1)
                for key, one in list(value.items()) if self._is_read(value, key)}
        self.names.update(f"{name}[{key}]" for key in value.keys() - part.keys())
        self.digests[name] = self._digester.digest(part)
        return part

    def harmless(self, earlier: Mapping[str, str]) -> set[str]:
        """The names whose changes do not count, given the `digests` of an earlier run."""
        return self.names | {name for name, _ in self.digests.items() & earlier.items()}

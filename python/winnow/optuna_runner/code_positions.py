# SPDX-License-Identifier: Apache-2.0
"""Tells from a thread's stack which variables its trial may have used so far, and may still use.

Python does not record which thread has changed an object. But a thread that has not yet come to any
line with a variable's name has not changed it. In doubt, a line counts as executed.

Code is reduced to symbols: `name` for a variable, `.name` for an attribute, `name.*` for all
attributes of an object, and `name()` for a call. A symbol ends with `=` where the code assigns to
it or to a part of it.
"""
from __future__ import annotations

import ast
import collections
import dataclasses
import functools
import inspect
import re
from collections.abc import Iterable, Iterator
from types import CodeType, FrameType, FunctionType, MethodType
from typing import Any

from winnow._dependencies import Dependencies
from winnow._digest import Digester
from winnow._inspection import guarded, user_frames
from winnow._source import definition, nested_code
from winnow.optuna_runner.script import is_user_file

# The user's functions on a stack, outermost first, with their current lines.
Position = tuple[tuple[CodeType, int], ...]
# Stands for the line of a function that a library has called, perhaps not for the first time.
ANY_LINE = 0
# All code counts as using this symbol. It is that of values whose name in the code is unknown.
UNNAMED = "?"

_SETTERS = "update", "set_params", "load_state_dict", "clear"
_LOOPS = ast.For, ast.While, ast.ListComp, ast.SetComp, ast.DictComp, ast.GeneratorExp


@dataclasses.dataclass(frozen=True)
class _Use:
    symbol: str
    line: int
    is_target: bool = False  # The statement assigns to it after everything else.
    argument: tuple[str, int | str | None] = ("", None)  # The callee, and a position or keyword.


def _last_name(node: ast.AST) -> str:
    return str(getattr(node, "attr", getattr(node, "id", "")))


def _assigned(node: ast.AST) -> Iterator[ast.AST]:
    """The expressions that the node sets, wholly or in part."""
    if isinstance(getattr(node, "ctx", None), (ast.Store, ast.Del)) or (
            getattr(node, "attr", "") in _SETTERS):
        while isinstance(node, (ast.Attribute, ast.Subscript)):
            yield node
            node = node.value
        yield node
    elif isinstance(node, ast.Call) and _last_name(node.func) == "setattr":
        yield from (node, *node.args[:1])


def _symbol(node: ast.AST, local_names: set[str]) -> str | None:
    if isinstance(node, ast.Name):
        return None if node.id in local_names else node.id
    if isinstance(node, ast.Attribute):
        return f"{_last_name(node.value)}.*" if node.attr == "__dict__" else f".{node.attr}"
    if isinstance(node, ast.Call) and _last_name(node.func) in ("setattr", "vars") and node.args:
        return f"{_last_name(node.args[0])}.*"
    return f"{_last_name(node.func)}()" if isinstance(node, ast.Call) else None


def _arguments(node: ast.AST) -> Iterator[tuple[ast.AST, tuple[str, int | str | None]]]:
    if isinstance(node, ast.Call) and not any(isinstance(one, ast.Starred) for one in node.args):
        callee = _last_name(node.func)
        yield from ((one, (callee, index)) for index, one in enumerate(node.args))
        yield from ((one.value, (callee, one.arg)) for one in node.keywords)


def _aliases(nodes: list[Any], local_names: set[str]) -> dict[str, ast.AST]:
    """What local variables stand for, after `model = models[kind]` or `params = self.params`."""
    found: dict[str, ast.AST] = {}
    for node in nodes:
        if isinstance(node, ast.Assign) and getattr(node.targets[0], "id", "") in local_names:
            source = node.value.value if isinstance(node.value, ast.Subscript) else node.value
            if _symbol(source, local_names) and not isinstance(source, ast.Call):
                found[_last_name(node.targets[0])] = source
    return found


def _in_order(node: ast.AST) -> Iterator[ast.AST]:
    """As they are evaluated, so a value comes before the targets that it is assigned to."""
    for child in sorted(ast.iter_child_nodes(node),
                        key=lambda child: child is not getattr(node, "value", None)):
        yield from _in_order(child)
    yield node


def _is_with_at(node: ast.AST, line: int) -> bool:
    """The end of a `with` block has the line of its start."""
    return isinstance(node, ast.With) and node.lineno <= line < node.body[0].lineno


class _Function:
    """Without source, all of its names count as used on any line."""

    def __init__(self, code: CodeType) -> None:
        self._name = code.co_name
        self._parameters = inspect.getargs(code).args
        tree = definition(code)
        self._nodes: list[Any] = guarded(list, _in_order(tree), default=[]) if tree else []
        self.uses = list(self._find_uses(code)) if self._nodes else [
            _Use(form.format(name), ANY_LINE) for one in (code, *nested_code(code))
            for name in one.co_names + one.co_freevars for form in ("{}", "{}=", ".{}", ".{}=")]

    def _find_uses(self, code: CodeType) -> Iterator[_Use]:
        local_names = {*code.co_varnames, *code.co_cellvars}.difference(self._parameters)
        aliases = _aliases(self._nodes, local_names)
        assigned = {one for node in self._nodes for one in _assigned(node)}
        augmented = {one for node in self._nodes if isinstance(node, ast.AugAssign)
                     for one in _assigned(node.target)}
        arguments = dict(pair for node in self._nodes for pair in _arguments(node))
        for node in self._nodes:
            is_target = isinstance(getattr(node, "ctx", None), (ast.Store, ast.Del))
            meant = node if is_target else aliases.get(getattr(node, "id", ""), node)
            symbol = _symbol(meant, local_names)
            if symbol is None or (meant is node and node in aliases.values()):
                continue
            if node in augmented or node not in assigned:
                yield _Use(symbol, node.lineno, argument=arguments.get(node, _Use.argument))
            if node in assigned:
                yield _Use(f"{symbol}=", node.lineno, is_target)

    def running_lines(self, line: int) -> tuple[int, float, bool]:
        """The first and last line of the code that may be running at `line`, and whether that is
        one statement that runs once."""
        if line == ANY_LINE or not self._nodes:
            return ANY_LINE, float("inf"), False
        around = [node for node in self._nodes
                  if hasattr(node, "lineno") and node.lineno <= line <= node.end_lineno]
        blocks = [node for node in around if isinstance(node, _LOOPS) or _is_with_at(node, line)]
        statements = [node for node in around
                      if isinstance(node, ast.stmt) and not hasattr(node, "body")]
        expressions: list[Any] = [node for node in around if isinstance(node, ast.expr)]
        running: list[Any] = [*blocks, *statements] or expressions
        return (min((node.lineno for node in running), default=line),
                max((node.end_lineno for node in running), default=line),
                not blocks and len(statements) <= 1)

    def skipped_lines(self, line: int) -> set[int]:
        """Those of other branches that leave the function, as for a pruned trial."""
        tried = {one for node in self._nodes if isinstance(node, ast.Try)
                 for one in ast.walk(node)}
        branches = [range(node.body[0].lineno, (node.body[-1].end_lineno or 0) + 1)
                    for node in self._nodes if isinstance(node, ast.If) and node not in tried
                    and isinstance(node.body[-1], (ast.Raise, ast.Return))
                    and node.body[0].lineno != node.test.end_lineno]
        is_leaving = line == ANY_LINE or any(_is_with_at(node, line) for node in self._nodes)
        return {one for lines in branches if line not in lines and not is_leaving for one in lines}

    def parameter_for(self, use: _Use) -> str | None:
        """If the use is an argument in a call of this function."""
        callee, key = use.argument
        names = [name for name in self._parameters if name not in ("self", "cls")]
        return next((name for index, name in enumerate(names)
                     if callee == self._name and key in (index, name)), None)

    def assigned_first(self) -> set[str]:
        """The symbols that it assigns to before it reads them."""
        first: dict[str, str] = {}
        for use in self.uses:
            first.setdefault(use.symbol.removesuffix("="), use.symbol)
        return {symbol for symbol, used in first.items() if used != symbol}


class ObjectiveCode:
    """Create it in the thread that has called optimize."""

    def __init__(self, objective: Any, used: Dependencies) -> None:
        self._used = used
        self._digester = Digester(is_user_file, read_data=False)
        self._function = functools.cache(_Function)
        self.symbols_at = functools.cache(self._symbols_at)
        # Otherwise `model.fit` would count as a call of the user's `fit` that runs the study.
        self._callers = {frame.f_code for frame in user_frames(is_user_file)}
        self._callees = self._find_callees()
        while type(objective) in (functools.partial, MethodType):
            objective = objective.__func__ if type(objective) is MethodType else objective.func
        functions = self._reachable(self._code_in(objective), set())
        self.symbols = {use.symbol for function in functions for use in function.uses}
        self._assigned_first = {one for function in functions for one in function.assigned_first()}

    def symbols_of(self, name: str) -> set[str]:
        """Those by which code may refer to a variable of `Dependencies`."""
        *parents, last = re.sub(r"\[.*\]| \(\d+\)| in .*", "", name).split(".")
        location = self._used.locations.get(name)
        if location is not None and type(location.holder) is dict:  # perhaps that of a module
            return {last, f".{last}"}
        if parents:
            last = re.sub(r"^_[A-Z]\w*?(?=__)", "", last)  # Python renames private attributes.
            return {f".{last}", f"{parents[-1]}.*"}
        return {last if last.isidentifier() else UNNAMED}

    def _code_in(self, value: Any) -> set[CodeType]:
        """The user's functions that may run if code uses the value, without being named there."""
        if self._digester.is_plain_class(type(value)):
            value = inspect.getattr_static(type(value), "__call__", None)
        self._digester.found.clear()
        self._digester.digest(value)
        members = [member for kind in self._digester.found if isinstance(kind, type)
                   for base in filter(self._digester.is_user_class, kind.__mro__)
                   for name, member in vars(base).items()
                   if name.startswith("__") or name not in self._used.words
                   or not self._digester.is_plain_class(kind)]
        self._digester.digest(members)
        return {one.__code__ for one in self._digester.found if isinstance(one, FunctionType)}

    def _find_callees(self) -> dict[str, set[CodeType]]:
        callees = collections.defaultdict(set)
        for function in self._used.functions.values():
            if not function.__name__.endswith("__"):
                callees[f".{function.__name__}"].add(function.__code__)
        for name, value in {**self._used.values, **self._used.owners}.items():
            found = self._code_in(value) if name != "self" else set()
            for symbol in self.symbols_of(name):
                callees[symbol] |= found
        return callees

    def _called_by(self, symbols: Iterable[str]) -> set[CodeType]:
        return {code for symbol in symbols
                for code in self._callees.get(symbol.removesuffix("="), ())}

    def _reachable(self, pending: set[CodeType], excluded: set[CodeType]) -> list[_Function]:
        found: set[CodeType] = set()
        while pending := pending - found - excluded - self._callers:
            found |= pending
            pending = self._called_by(use.symbol for code in pending
                                      for use in self._function(code).uses)
        return list(map(self._function, found))

    def _with_callees(self, uses: Iterable[_Use], excluded: Position) -> set[str]:
        symbols = {use.symbol for use in uses}
        callees = self._reachable(self._called_by(symbols), {code for code, _ in excluded})
        return symbols | {use.symbol for function in callees for use in function.uses}

    def overwrites(self, symbols: set[str]) -> bool:
        """Whether a function assigns to a variable before it reads it, and some code reads it."""
        return bool(symbols & self._assigned_first and symbols & self.symbols)

    def position(self, frame: FrameType | None) -> Position:
        frames: list[FrameType] = []
        while frame is not None:
            frames.append(frame)
            frame = frame.f_back
        found: list[tuple[CodeType, int]] = []
        is_direct = True
        for one in reversed(frames):
            if self._digester.is_user_file(one.f_code.co_filename):
                found.append((one.f_code, (one.f_lineno or ANY_LINE) if is_direct else ANY_LINE))
            elif found:
                is_direct = False
        return tuple(found)

    def _symbols_at(self, position: Position) -> tuple[set[str], set[str]]:
        """Those that the thread may have used, and those that it may be using or use later."""
        behind, ahead = {UNNAMED}, {UNNAMED}
        callee = None
        for depth, (code, line) in reversed(list(enumerate(position, 1))):
            function, outer = self._function(code), position[:depth]
            first, last, runs_once = function.running_lines(line)
            skipped = function.skipped_lines(line)
            uses = [use for use in function.uses if use.line not in skipped]
            current = [use for use in uses if first <= use.line <= last
                       and not (runs_once and _is_pending(use, callee, behind))]
            now = self._with_callees(current, position if runs_once else outer)
            behind |= now | self._with_callees((use for use in uses if use.line < first), outer)
            ahead |= now | self._with_callees((use for use in uses if use.line > last), outer)
            callee = function
        return behind, ahead


def _is_pending(use: _Use, callee: _Function | None, used_by_callee: set[str]) -> bool:
    """Whether the running statement has yet to come to this part of it."""
    parameter = callee and callee.parameter_for(use)
    return used_by_callee.isdisjoint({parameter, f"{parameter}="}) if parameter else use.is_target

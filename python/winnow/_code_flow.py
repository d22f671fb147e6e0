# SPDX-License-Identifier: Apache-2.0
"""Applies the statements of a function to an ObjectFlow."""
from __future__ import annotations

import ast
import contextlib
import inspect
import re
import types
from typing import Any

from winnow._dependencies import GLOBAL_LOADS, instructions
from winnow._object_flow import RESULT, STARRED, UNKNOWN, Arguments, ObjectFlow, Values
from winnow._source import definition

# These reach a function's variables without naming them. Lightning has the last one.
_INTROSPECTION = frozenset({"eval", "exec", "globals", "locals", "currentframe", "_getframe",
                            "save_hyperparameters"})
_GLOBAL_OPS = *GLOBAL_LOADS, "STORE_GLOBAL"


def _text(node: ast.AST) -> str | None:
    return node.value if isinstance(node, ast.Constant) and isinstance(node.value, str) else None


def _is_name(node: ast.AST, *names: str | None) -> bool:
    return isinstance(node, ast.Name) and node.id in names


class CodeFlow(ast.NodeVisitor):
    """A visit returns the values of an expression. Nested functions share the variables of the
    outer one, and their arguments and results escape."""

    def __init__(self, function: types.FunctionType, flow: ObjectFlow) -> None:
        self._function, self._flow = function, flow
        code = function.__code__
        every = instructions(code)[0]
        self._globals = {one.argval for one in every if one.opname in _GLOBAL_OPS}
        self._cells = dict(zip(code.co_freevars, function.__closure__ or ()))
        _, self._starred, keywords = inspect.getargs(code)
        if keywords:
            flow.store(function, keywords, [UNKNOWN])
        self._depth = 0
        names = self._globals | {*code.co_names} - {"eval"}  # That is also a method of models.
        self._tree = None if names & _INTROSPECTION else definition(code)

    def evaluate(self) -> None:
        function, flow = self._function, self._flow
        if self._tree is None:
            self._escape_variables()
        elif isinstance(self._tree, ast.Lambda):
            flow.store(function, RESULT, self.visit(self._tree.body))
        else:
            for statement in self._tree.body:
                self.visit(statement)
        if self._tree is None or flow.functions[function] or inspect.isgeneratorfunction(function):
            flow.store(function, RESULT, flow.escape(flow.stored(function, RESULT)))

    def _escape_variables(self) -> None:
        code = self._function.__code__
        for name in *code.co_varnames, *code.co_cellvars, *self._cells, *self._globals:
            self._flow.escape(self._variable(name))

    def visit(self, node: ast.AST) -> Values:
        return list({id(one): one for one in super().visit(node) or ()}.values())

    def generic_visit(self, node: ast.AST) -> Values:
        is_nested = isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef, ast.Lambda))
        self._depth += is_nested
        for _, name in ast.iter_fields(node):
            if isinstance(name, str):  # It is defined by `def`, `import`, `except` or the like.
                self._flow.store(self._function, name.partition(".")[0], [UNKNOWN])
        for child in ast.iter_child_nodes(node):
            self._flow.escape(self.visit(child))
        self._depth -= is_nested
        return [UNKNOWN]

    # ---- statements ----

    def _assign(self, target: ast.AST, values: Values) -> None:
        flow = self._flow
        if isinstance(target, ast.Name):
            if target.id in self._globals:
                flow.store(self._function.__globals__, target.id, values)
            if target.id in self._cells:
                flow.store(self._cells[target.id], "cell_contents", values)
            flow.store(self._function, target.id, values)
        elif isinstance(target, ast.Attribute):
            for owner in self.visit(target.value):
                flow.set_attribute(owner, target.attr, values)
        else:
            self.visit(target)
            flow.escape(values)

    def visit_Assign(self, node: ast.Assign) -> None:
        for target in node.targets:
            pairs = [(target, node.value)]
            if isinstance(target, ast.Tuple) and isinstance(node.value, ast.Tuple) and not any(
                    isinstance(one, ast.Starred) for one in target.elts + node.value.elts):
                pairs = list(zip(target.elts, node.value.elts))
            for left, right in pairs:
                self._assign(left, self.visit(right))

    def visit_AnnAssign(self, node: ast.AnnAssign) -> None:
        self._assign(node.target, self.visit(node.value) if node.value else [])

    def visit_For(self, node: ast.For) -> None:
        for collection in self.visit(node.iter):
            self._assign(node.target, self._flow.items(collection))
        for statement in *node.body, *node.orelse:
            self.visit(statement)

    def visit_ClassDef(self, node: ast.ClassDef) -> None:
        """Its variables become attributes."""
        self.generic_visit(node)
        for one in ast.walk(node):
            if isinstance(one, ast.Name) and isinstance(one.ctx, ast.Store):
                self._flow.escape(self._variable(one.id))

    def visit_Expr(self, node: ast.Expr) -> None:
        self.visit(node.value)

    def visit_Return(self, node: ast.Return) -> None:
        values = self.visit(node.value) if node.value else []
        if self._depth:
            self._flow.escape(values)
        else:
            self._flow.store(self._function, RESULT, values)

    # ---- expressions; in `with` and `+=` they are assigned too ----

    def _variable(self, name: str) -> Values:
        flow, scope = self._flow, self._function.__globals__
        values = flow.stored(self._function, name)
        if name in self._globals:
            values += flow.load(scope, name, scope) if name in scope else [
                *flow.stored(scope, name), UNKNOWN]
        if name in self._cells:
            contents = {}
            with contextlib.suppress(ValueError):  # It is not assigned yet.
                contents["cell_contents"] = self._cells[name].cell_contents
            values += flow.load(self._cells[name], "cell_contents", contents)
        if name == self._starred:
            values += flow.escape(one for key in STARRED for one in self._variable(key))
        return values

    def visit_Name(self, node: ast.Name) -> Values:
        if isinstance(node.ctx, ast.Store):
            self._assign(node, [UNKNOWN])
        return self._variable(node.id)

    def visit_Constant(self, node: ast.Constant) -> Values:
        for name in re.findall(r"@(\w+)", _text(node) or ""):  # A query of pandas.
            self._flow.escape(self._variable(name))
        return [] if node.value is None else [UNKNOWN]

    def visit_Attribute(self, node: ast.Attribute) -> Values:
        if not isinstance(node.ctx, ast.Load):
            self._assign(node, [UNKNOWN])
        owner = node.value
        if isinstance(owner, ast.Call) and self._is_own_super(owner):
            return [one for value in self._self() for one in self._flow.attribute(
                value, node.attr, after=self._cells["__class__"].cell_contents)]
        return self._attribute(owner, node.attr)

    def _self(self) -> Values:
        return self._variable("".join(self._function.__code__.co_varnames[:1]))

    def _is_own_super(self, node: ast.Call) -> bool:
        if not _is_name(node.func, "super") or self._depth or "__class__" not in self._cells:
            return False
        own = [self._cells["__class__"].cell_contents.__name__,
               *self._function.__code__.co_varnames[:1]]
        return list(map(ast.unparse, node.args)) in ([], own)

    def _attribute(self, owner: ast.AST, name: str) -> Values:
        return [one for value in self.visit(owner) for one in self._flow.attribute(value, name)]

    def visit_Subscript(self, node: ast.Subscript) -> Values:
        self._flow.escape(self.visit(node.slice))
        owners = self.visit(node.value)
        for owner in owners if isinstance(node.ctx, ast.Store) else ():
            self._flow.set_entry(owner, _text(node.slice) is None)
        return [one for owner in owners for one in self._flow.entries(owner, _text(node.slice))]

    def visit_Compare(self, node: ast.Compare) -> Values:
        if [type(one) for one in node.ops] in ([ast.In], [ast.NotIn]) and (key := _text(node.left)):
            for value in self.visit(node.comparators[0]):
                self._flow.entries(value, key)
            return [UNKNOWN]
        if not all(isinstance(one, (ast.Is, ast.IsNot)) for one in node.ops):
            return self.generic_visit(node)
        for operand in node.left, *node.comparators:
            self.visit(operand)
        return [UNKNOWN]

    def visit_BoolOp(self, node: ast.BoolOp) -> Values:
        tested = [one for operand in node.values[:-1] for one in self.visit(operand)]
        self._flow.escape(one for one in tested if not (type(one) is dict and one)
                          and (hasattr(type(one), "__bool__") or hasattr(type(one), "__len__")))
        return tested + self.visit(node.values[-1])

    def visit_IfExp(self, node: ast.IfExp) -> Values:
        self._flow.escape(self.visit(node.test))
        return [*self.visit(node.body), *self.visit(node.orelse)]

    def _arguments(self, node: ast.Call) -> Arguments:
        """A decorator passes its `*args` on. After any other star, positions are unknown."""
        positional, keywords, has_others = [], {}, False
        for one in node.args:
            if isinstance(one, ast.Starred) and _is_name(one.value, self._starred) and (
                    one is node.args[-1] and not has_others and not self._depth):
                positional += list(map(self._variable, STARRED))
            elif has_others := has_others or isinstance(one, ast.Starred):
                self._flow.escape(self.visit(one))
            else:
                positional.append(self.visit(one))
        for keyword in node.keywords:
            if keyword.arg is None:
                has_others = True
                self.generic_visit(keyword)
            else:
                keywords[keyword.arg] = self.visit(keyword.value)
        return Arguments(positional, keywords, has_others)

    def _call_method(self, owner: Any, name: str, key: str | None, arguments: Arguments) -> Values:
        flow = self._flow
        if type(owner) is not dict:
            return flow.call_any(flow.attribute(owner, name), arguments)
        if name != "get":
            flow.set_entry(owner, name == "setdefault" and key is None)
        found = [] if name == "update" else flow.entries(owner, key)
        return found + flow.call(UNKNOWN, arguments)

    def visit_Call(self, node: ast.Call) -> Values:
        flow, callee, arguments = self._flow, node.func, self._arguments(node)
        first, second, *_ = *map(_text, node.args), None, None
        if self._is_own_super(node) or (_is_name(callee, "vars") and not node.args):
            self._escape_variables()
        if _is_name(callee, "getattr", "hasattr") and second is not None:
            return sum(arguments.positional[2:], self._attribute(node.args[0], second))
        if isinstance(callee, ast.Attribute) and callee.attr in ("get", "setdefault", "update"):
            return [one for owner in self.visit(callee.value)
                    for one in self._call_method(owner, callee.attr, first, arguments)]
        return flow.call_any(self.visit(callee), arguments)

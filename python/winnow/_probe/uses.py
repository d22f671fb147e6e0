# SPDX-License-Identifier: Apache-2.0
"""Finds which settings a program reads, also from wandb.config, and which it overwrites."""

from __future__ import annotations

import ast
import re
from typing import Any

from .declarations import Option, option
from .source import Source, argument, dotted, entries, is_call, key_of, leaf, string

# The usual names of the object that holds the settings.
NAMESPACE = re.compile(r"\w*args|opts?|options|cfg|conf|config|hparams|params|FLAGS")
# Functions that get all settings without acting on them.
REPORTS = (r"p?print|pformat|vars|str|repr|format|info|debug|warning|write|init|update|\w*dumps?|"
           r"save|log|log_\w*params|add_text|(as)?dict|deepcopy|parse_\w*args|\w+attr|isinstance")


def reads_unnamed(source: Source, call: ast.Call) -> bool:
    """Whether a call may read settings without naming them."""
    values = [*call.args, *(keyword.value for keyword in call.keywords)]
    if not any(NAMESPACE.fullmatch(dotted(value)) for value in values):
        return is_call(call, r"(__dict__|globals|locals)\.update")
    if leaf(call) == "getattr":
        return not string(argument(call, "", 1))
    return not is_call(call, REPORTS) and leaf(call) not in source.definitions


def unpacks(source: Source) -> bool:
    return (any(k.arg is None and "kw" not in dotted(k.value) for k in source.nodes(ast.keyword))
            or any(None in node.keys for node in source.nodes(ast.Dict)))


def describe_uses(source: Source) -> dict[str, Any]:
    def is_number(node: ast.AST) -> bool:
        return not isinstance(node, ast.Name) and type(source.literal(node)) in (int, float)

    declarations = {node for call in source.calls(r"add_argument|DEFINE_\w+")
                    for node in ast.walk(call)}
    accessed = {word.replace("-", "_") for node in source.nodes(ast.Attribute, ast.Constant)
                if node not in declarations
                for word in re.findall(r"(?:^|[.{])([\w-]+)", leaf(node) or string(node))}
    variables = {node.id for node in source.nodes(ast.Name) if isinstance(node.ctx, ast.Load)}
    updated = source.nodes(ast.Dict, ast.Call) if source.calls(r"(vars|__dict__)\.update") else []
    return {
        "accessed": sorted(accessed), "variables": sorted(variables),
        "all_named": not (unpacks(source)
                          or any(reads_unnamed(source, call) for call in source.nodes(ast.Call))),
        "overwritten": [leaf(node.targets[0]) for node in source.nodes(ast.Assign)
                        if NAMESPACE.fullmatch(dotted(node.targets[0]).rpartition(".")[0])
                        and is_number(node.value) and not source.conditions(node)],
        "preset": [key for node in updated for key, value in entries(node).items()
                   if is_number(value)]}


def is_wandb_config(node: Any) -> bool:
    node = argument(node, "", 0) if is_call(node, "dict") else node
    return bool(re.search(r"\b(wandb|\w*run|wandb\.init)\.config$", dotted(node)))


def wandb_keys(source: Source) -> list[Option] | None:
    """The keys of wandb.config; None if the program does not read it."""
    starts = source.calls(r"wandb\.init")
    if not starts:
        return None
    given = source.resolve(argument(starts[0], "config"))
    # `def train(config=None)` leaves the values to W&B's agent.
    defaults = {} if given is None or is_wandb_config(given) else entries(given)
    aliases = {dotted(node.targets[0]) for node in source.nodes(ast.Assign)
               if is_wandb_config(node.value)}
    read, is_used, is_passed = [], False, False
    for node in source.nodes(ast.Name, ast.Attribute):
        if not (is_wandb_config(node) or dotted(node) in aliases) or type(node.ctx) is ast.Store:
            continue
        access = source.parent[node]
        outer = source.parent[access]
        if not isinstance(access, (ast.Attribute, ast.Subscript)):
            call = outer if isinstance(access, ast.keyword) else access
            is_used = True
            is_passed |= isinstance(call, ast.Call) and not is_call(call, REPORTS)
        elif isinstance(access.ctx, ast.Store):
            defaults.setdefault(key_of(access), getattr(outer, "value", None))
        elif getattr(outer, "func", None) is not access:
            read.append(key_of(access))
        elif leaf(access) == "get":
            read.append(string(argument(outer, "", 0)))
            defaults.setdefault(read[-1], argument(outer, "", 1))
        elif leaf(access) in ("update", "setdefaults"):
            defaults[""] = outer
        else:
            is_used = True
    elsewhere = set(map(key_of, source.nodes(ast.Attribute, ast.Subscript) if is_passed else []))
    keys = []
    for name in filter(None, dict.fromkeys([*defaults, *([] if "" in defaults else read)])):
        key = option([name], "", source.literal(defaults.get(name)), required=name not in defaults)
        if read and name not in {*read, *elsewhere} and not unpacks(source):
            key["excluded"] = "the source never reads it from wandb.config"
        elif name in defaults and key["default"] is None:
            key["excluded"] = "its default is computed by the program"
        keys.append(key)
    return keys if read or is_used else None

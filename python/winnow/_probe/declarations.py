# SPDX-License-Identifier: Apache-2.0
"""Reads a program's options from its source. An option has the fields of `struct setting`."""

from __future__ import annotations

import ast
import re
from typing import Any, Dict, Iterator

from .source import Source, argument, dotted, is_call, leaf, string, subscript

Option = Dict[str, Any]
TYPES = {"bool": r"\w*bool\w*", "float": "float( range)?", "int": "int|integer( range)?",
         "path": r"\w*path|file\w*|directory", "text": "str|string|text"}
# The options of transformers.TrainingArguments that a sweep needs, with types and defaults.
TRAINING_ARGUMENTS = [
    ("learning_rate", "float", 5e-05), ("weight_decay", "float", 0.0),
    ("per_device_train_batch_size", "int", 8), ("num_train_epochs", "float", 3.0),
    ("output_dir", "str", None), ("eval_strategy", "str", "no"), ("eval_steps", "float", None),
    ("do_train", "bool", False), ("do_eval", "bool", False),
    ("resume_from_checkpoint", "str", None)]


def option(flags: list[str], kind: str, default: Any, choices: Any = None, **more: Any) -> Option:
    """`kind` is the name of its type in any library."""
    if isinstance(default, bool) and not more.get("switch"):
        kind = "bool"
    return {"flag": next((flag for flag in flags if flag.startswith("--")), flags[0]),
            "aliases": ", ".join(f'"{flag}"' for flag in flags),
            "type": next((t for t in TYPES if re.search(rf"(?i)\b({TYPES[t]})\b", kind)), None),
            "default": None if default is None else str(default),
            "choices": [str(choice) for choice in choices or []], **more}


def from_keywords(source: Source, flags: list[str], given: dict[str, Any],
                  is_argparse: bool = True) -> Option:
    """For the keywords of add_argument() and its like, with `type` and `action` as names."""
    kind, default, count = given.get("type") or "", given.get("default"), given.get("nargs")
    action = (given.get("action") or "store").replace("_", "").lower()
    found = option(
        flags, kind, default, given.get("choices"), description=given.get("help"),
        switch=bool(count == 0 or given.get("is_flag")
                    or re.search("true|false|const|count|booleanoptional", action)),
        many=count in ("+", "*") or (isinstance(count, int) and count > 1),
        appends=bool(re.search("append|extend", action) or given.get("multiple")),
        no_effect=isinstance(default, bool) and f"store{default}".lower() in action,
        takes_rest=count == "...", required=given.get("required"))
    if "booleanoptional" in action:
        found["off"] = "--no-" + found["flag"][2:]
    if not is_argparse:
        return found
    found["dest"] = dest = given["dest"].rpartition(".")[2]
    # argparse passes a value on as a string unless `type` converts it, and "False" is true.
    stores = action in ("store", "storeaction")
    if kind == "bool" or (stores and not kind and isinstance(default, bool)):
        found["always_true"] = True
    elif stores and not kind and isinstance(default, (int, float)):
        if not any(leaf(argument(call, "", 0)) == dest for call in source.calls("float|int|eval")):
            found["excluded"] = "declared without type=, so a value would arrive as a string"
    elif stores and isinstance(default, list) and count is None:
        found["excluded"] = "declared without nargs=, so it cannot be given a list"
    return found


class Declarations:
    def __init__(self, source: Source, words: list[str]) -> None:
        self.source, self.words = source, words
        self.positionals: list[str] = []
        self.has_commands = bool(source.calls(r"add_subparsers|click\.group"))

    def keywords(self, call: ast.Call, flags: list[str]) -> dict[str, Any]:
        given = {k.arg or "": self.source.literal(k.value) for k in call.keywords}
        for name in ("type", "action"):
            if (node := argument(call, name)) or "" in given:
                given[name] = string(node) or leaf(node) or "unknown"
        if is_call(argument(call, "type"), "Choice"):
            given["choices"] = self.source.literal(argument(argument(call, "type"), "choices", 0))
        if leaf(argument(call, "nargs")) == "REMAINDER":
            given["nargs"] = "..."
        name = option(flags, "", None)["flag"].lstrip("-").replace("-", "_")
        return {**given, "dest": given.get("dest") or name}

    def calls(self) -> Iterator[Option]:
        source = self.source
        chosen = {name: string(argument(value, "name", 0)) in self.words
                  for name, value in source.assigned.items() if is_call(value, "add_parser")}
        outer = {dotted(call).rpartition(".")[0] for call in source.calls("add_subparsers")}
        abbreviates = not re.search("allow_abbrev=False|SUPPRESS", source.text)
        declared, defaults = [], {}
        for call in source.calls(r"add_argument|(add_|make_|click\.)option|Option|set_defaults"):
            owner = dotted(call).rpartition(".")[0]
            names = [name for name in map(string, call.args) if name]
            if not chosen.get(owner, True):
                continue
            if leaf(call) == "set_defaults":
                defaults.update({k.arg: source.literal(k.value) for k in call.keywords})
            elif flags := [name for name in names if re.fullmatch(r"-[\w.-]+", name)]:
                given = self.keywords(call, flags)
                if "default" in given:  # the later one counts
                    defaults.pop(given["dest"], None)
                declared.append((flags, given, leaf(call) == "add_argument", owner))
            elif (names and leaf(call) == "add_argument"
                  and self.keywords(call, names).get("nargs") not in ("?", "*", "...")):
                self.positionals.append(names[0])
        for flags, given, is_argparse, owner in declared:
            given["default"] = defaults.get(given["dest"], given.get("default"))
            yield dict(from_keywords(source, flags, given, is_argparse),
                       abbreviates=abbreviates and is_argparse, commands_after=int(owner in outer))

    def field(self, name: str, annotation: Any, value: Any) -> Option:
        parts = list(ast.walk(annotation)) if annotation else []
        kind = " ".join(map(leaf, parts))
        many = bool(re.search(r"(?i)\b(list|tuple|sequence)\b", kind))
        choices = [self.source.literal(subscript(part)) for part in parts
                   if isinstance(part, ast.Subscript) and leaf(part.value) == "Literal"]
        if is_call(value, "field"):
            value = argument(value, "default default_factory")
        return option([f"--{name}"], "" if many else kind, self.source.literal(value),
                      next((c for c in choices if isinstance(c, tuple)), None),
                      many=many, required=value is None)

    def fields(self, definition: Any) -> Iterator[Option]:
        """The attributes of a dataclass, or the parameters of a function."""
        if isinstance(definition, ast.ClassDef):
            for node in definition.body:
                if isinstance(node, ast.AnnAssign):
                    name = dotted(node.target)
                    yield dict(self.field(name, node.annotation, node.value), dest=name)
        elif definition:
            a = definition.args
            values = [None] * (len(a.args) - len(a.defaults)) + a.defaults + a.kw_defaults
            for parameter, value in zip(a.args + a.kwonlyargs, values):
                if parameter.arg != "self":
                    yield self.field(parameter.arg, parameter.annotation, value)

    def libraries(self) -> Iterator[Option]:
        source = self.source
        for call in source.calls("HfArgumentParser"):
            classes = argument(call, "dataclass_types", 0)
            for node in getattr(classes, "elts", [classes]):
                definition = source.definition(leaf(node))
                yield from self.fields(definition)
                if "TrainingArguments" in leaf(node) + source.line.get(definition, ""):
                    yield from (option([f"--{n}"], t, v) for n, t, v in TRAINING_ARGUMENTS)
        for call in source.calls("DEFINE_(float|integer|bool|boolean|string|enum)"):
            kind = leaf(call).partition("_")[2]
            choices = argument(call, "enum_values", 2) if kind == "enum" else None
            if name := string(argument(call, "name", 0)):
                yield option([f"--{name}"], kind, source.literal(argument(call, "default", 1)),
                             source.literal(choices), dest=name,
                             description=string(argument(call, "help", 3 if choices else 2)))
        for call in source.calls(r"tyro\.cli"):
            for found in self.fields(source.definition(leaf(argument(call, "f", 0)))):
                found["flag"] = found["flag"].replace("_", "-")
                if found["type"] == "bool":
                    found.update(switch=True, off="--no-" + found["flag"][2:])
                yield found

    def fire(self) -> Iterator[Option]:
        source = self.source
        target = source.definition(leaf(argument(source.calls("Fire")[0], "component", 0)))
        if not isinstance(target, ast.FunctionDef):
            self.has_commands = True
            scope = target.body if target else source.nodes(ast.FunctionDef)[::-1]
            functions = {getattr(node, "name", None): node for node in scope}
            yield from self.fields(target and functions.get("__init__"))
            target = functions.get(self.words[0]) if self.words else None
        named = {word.partition("=")[0].replace("-", "_") for word in self.words}
        for found in self.fields(target):
            if found["required"] and found["flag"].replace("-", "_") not in named:
                self.positionals.append(found["flag"][2:])
            else:
                yield dict(found, many=False)

    def parser(self, is_fire: bool) -> dict[str, Any]:
        options = list(self.fire()) if is_fire else [*self.calls(), *self.libraries()]
        return {"options": options, "positionals": self.positionals,
                "needs_command": self.has_commands}

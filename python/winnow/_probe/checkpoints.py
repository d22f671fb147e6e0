# SPDX-License-Identifier: Apache-2.0
"""Finds the checkpoints that a program loads if they exist, for client/init/resume.c."""

from __future__ import annotations

import ast
import re
from typing import Any, Iterator

from .paths import path_of
from .source import Source, argument, dotted, is_call, key_of, string

SEARCHES = r"exists|is_?file|is_?dir|[ir]?glob|listdir"
LOADS = r"_?(load|restore|resume)\w*"
FINDS_LATEST = r"\w*(last|latest)_(checkpoint|ckpt|step)\w*|restore_checkpoint|BackupAndRestore"
CHECKPOINT = r"(?i)checkpoint|ckpt|snapshot|resum|last|latest|state|epoch"
MODEL_FILE = r"[\w./-]+\.(pth?|ckpt|tar)"
OTHER_FILE = r"(?i)pretrain|best|cache|vocab|token|dataset"


def calls_in(nodes: list[Any], pattern: str) -> list[Any]:
    return [call for node in nodes for call in ast.walk(node) if is_call(call, pattern)]


def path_in(source: Source, call: Any) -> str:
    """The path that a call tests, searches or loads; empty if only its caller knows that."""
    first, owner = argument(call, "backup_dir", 0), getattr(call.func, "value", None)
    path = path_of(source, argument(first, "", 0) if is_call(first, "open") else first or owner)
    if owner and is_call(call, "r?glob") and not is_call(call, r"glob\.glob"):
        path = f"{path_of(source, owner)}/{path}"
    if is_call(call, "get_last_checkpoint"):
        return path + "/checkpoint-*"
    if is_call(call, f"listdir|is_?dir|{FINDS_LATEST}"):
        return path + "/*"
    is_setting = isinstance(first, (ast.Attribute, ast.Subscript)) and "self" not in dotted(first)
    return path if is_setting or not re.fullmatch(r"\{\w*\}|\*", path) else ""


def guarded_loads(source: Source) -> Iterator[tuple[Any, list[Any]]]:
    """Each call that finds out whether a file exists, and the loads that depend on it."""
    for node in source.nodes(ast.If, ast.IfExp):
        returns = isinstance(node, ast.If) and ast.Return in map(type, node.body)
        for search in calls_in([source.resolve(part) for part in ast.walk(node.test)], SEARCHES):
            yield search, calls_in([source.parent[node] if returns else node], LOADS)
    for node in source.nodes(ast.Try):
        for load in calls_in(node.body[:1] if node.handlers else [], "load"):
            yield load, calls_in(node.body, LOADS)
    for call in source.calls("fit|train"):
        value = source.resolve(argument(call, "ckpt_path resume_from_checkpoint"))
        for search in calls_in([value] if value else [], SEARCHES):
            yield search, [call]


def checkpoints(source: Source) -> Iterator[tuple[Any, str]]:
    for search, loads in guarded_loads(source):
        path = path_in(source, search)
        text = " ".join([path, *(source.line[load] for load in loads)])
        if loads and re.search(CHECKPOINT, text) and not re.search(OTHER_FILE, path or text):
            yield loads[0], path
            for name in map(string, [] if path else source.nodes(ast.Constant)):
                if re.fullmatch(MODEL_FILE, name) and not re.search(OTHER_FILE, name):
                    yield loads[0], name  # the caller may pass this one
    for call in source.calls(FINDS_LATEST):
        yield call, path_in(source, call)
    for call in source.calls("fit"):
        if string(source.resolve(argument(call, "ckpt_path"))) == "last":
            for saver in source.calls("ModelCheckpoint"):
                yield call, path_of(source, argument(saver, "dirpath", 0)) + "/last*.ckpt"


def loaded_variables(source: Source) -> set[str]:
    """Those that can get their value from a loaded file, also through other variables."""
    found = {"checkpoint", "ckpt"}
    for node in source.nodes(ast.Assign):
        if any(is_call(part, LOADS) or dotted(part) in found for part in ast.walk(node.value)):
            found.update(dotted(name) for target in node.targets
                         for name in getattr(target, "elts", [target]) if dotted(name))
    return found


def summands(node: Any) -> list[Any]:
    is_sum = isinstance(node, ast.BinOp) and isinstance(node.op, ast.Add)
    return summands(node.left) + summands(node.right) if is_sum else [node]


def repeated_epochs(source: Source) -> Iterator[dict[str, str]]:
    """The N of `for epoch in range(start, start + N)`, if `start` comes from a checkpoint."""
    loaded = loaded_variables(source)
    for loop in source.nodes(ast.For):
        # An inner loop of this form is over the rows of a batch.
        is_inner = isinstance(source.parent[loop], ast.For) and "epoch" not in source.line[loop]
        for call in [] if is_inner else calls_in([loop.iter], "t?range"):
            first, end = map(summands, call.args) if len(call.args) == 2 else ([], [])
            added = [term for term in end if ast.dump(term) not in map(ast.dump, first)]
            if len(added) == len(end) - len(first) == 1 and loaded & set(map(dotted, first)):
                value = source.literal(added[0])
                name = key_of(source.resolve(added[0])) if value is None else dotted(added[0])
                yield {"name": name, "value": str(value)}


def describe_checkpoints(source: Source) -> dict[str, Any]:
    found: dict[str, list[str]] = {"resumed": [], "resumed_on_request": []}
    for call, path in checkpoints(source):
        conditions = re.sub(r"not [\w.]+", "", source.conditions(call))
        if not re.search(r"pretrain|\.(eval|test)", conditions):
            is_requested = re.search(r"(?i)resume|restore|continue", conditions)
            found["resumed_on_request" if is_requested else "resumed"].append(path)
    return {**found, "repeated_epochs": next(repeated_epochs(source), None)}

# SPDX-License-Identifier: Apache-2.0
"""Finds the files that a program reads and writes.

In a path, `{name}` stands for the value of a setting, and `*` for an unknown part.
"""

from __future__ import annotations

import ast
import re
from typing import Any, Iterator

from .source import Source, argument, dotted, is_call, key_of, leaf, string

DEPTH_MAX = 10  # variables may refer to each other
WRITES = r"\.save|save_weights|save_model|joblib\.dump|\w*Checkpoint|\.write_(text|bytes)"
READS = r"\.load|load_weights|load_model|load_from_checkpoint|\.read_(text|bytes)"


def path_of(source: Source, node: Any, depth: int = 0) -> str:
    def join(separator: str, *parts: Any) -> str:
        return separator.join(path_of(source, part, depth + 1) for part in parts)

    if node is None or depth > DEPTH_MAX:
        return "*"
    if isinstance(node, ast.Constant):
        return re.sub(r"\{[^}]*\}?|%[^A-Za-z]*.?", "*", string(node) or "*")
    if isinstance(node, ast.JoinedStr):
        return join("", *node.values)
    if isinstance(node, ast.FormattedValue):
        return join("", node.value)
    if isinstance(node, ast.BinOp):
        if isinstance(node.op, ast.Mod):
            return join("", node.left)
        return join("/" if isinstance(node.op, ast.Div) else "", node.left, node.right)
    if isinstance(node, ast.Call):
        if isinstance(node.func, ast.Attribute) and node.func.attr == "format":
            return join("", node.func.value)
        return join("/", *node.args) if is_call(node, "str|join|Path") else "*"
    if dotted(node) in source.assigned and not re.search(r"(args|opt|cfg)\.", dotted(node)):
        return join("", source.assigned[dotted(node)])
    return f"{{{key_of(node)}}}"


def accesses(source: Source) -> Iterator[tuple[str, bool]]:
    """Each path, and whether it is written."""
    for call in source.nodes(ast.Call):
        writes = bool(re.search(f"({WRITES})$", dotted(call)))
        if leaf(call) == "open":
            writes = bool(re.search("[wa]", string(argument(call, "mode", 1))))
        elif not writes and not re.search(f"({READS})$", dotted(call)):
            continue
        file = argument(call, "file filepath", int(is_call(call, r"torch\.save|joblib\.dump")))
        if leaf(call).endswith(("_text", "_bytes")):
            file = call.func.value
        # Loading that an option requests is off by default; a test for the file is not.
        conditions = source.conditions(call)
        optional = (re.search(r"resume|pretrain|\.(eval|test|load)", conditions)
                    and not re.search("not |exist|isfile", conditions))
        if file and (writes or not optional) and not re.search("cache|vocab|token|data",
                                                               ast.dump(file)):
            yield path_of(source, file), writes
    for call in source.calls(r"\w*TrainingArguments"):
        if source.literal(argument(call, "load_best_model_at_end")):
            directory = path_of(source, argument(call, "output_dir", 0))
            yield from ((directory, True), (directory, False))


def describe_paths(source: Source) -> dict[str, Any]:
    def directory(pattern: str, names: str, otherwise: str) -> str | None:
        nodes = (argument(call, names, 0) for call in source.calls(pattern))
        return next((path_of(source, node) if node else otherwise for node in nodes), None)

    found = list(accesses(source))
    built = [*(node.value for node in source.nodes(ast.Assign)),
             *(argument(call, "file", 0) for call in source.calls("open")), *source.calls("join")]
    has_logger = any(argument(call, "logger") for call in source.calls("Trainer"))
    return {
        "written": [path for path, writes in found if writes],
        "read": [path for path, writes in found if not writes],
        "configs": {source.line[node]: path_of(source, node) for node in built
                    if node and re.search(r"\.(ya?ml|json)", source.line[node])},
        "tensorboard": directory("SummaryWriter|create_file_writer", "log_dir logdir", "runs"),
        "lightning_csv": directory("CSVLogger", "save_dir", ""),
        "lightning_tensorboard": directory("TensorBoardLogger", "save_dir", ""),
        "lightning_root": directory("Trainer", "default_root_dir", ".") or ".",
        "lightning": None if has_logger else directory("Trainer", "default_root_dir", "") or ""}

# SPDX-License-Identifier: Apache-2.0
"""Finds out whether a script's libraries take longer to import than a given time."""

from __future__ import annotations

import ast
import contextlib
import importlib
import importlib.util
import os
import threading

from .source import Source


def libraries(source: Source) -> list[str]:
    """The modules that the script and its local modules always import."""
    names = []
    for node in (node for tree in source.trees.values() for node in tree.body):
        if isinstance(node, ast.Import):
            names += [alias.name for alias in node.names]
        elif isinstance(node, ast.ImportFrom) and node.module and node.level == 0:
            names.append(node.module)
    return names


def import_installed(names: list[str]) -> None:
    """The project's code must not run outside a trial."""
    for name in names:
        with contextlib.suppress(BaseException):
            spec = importlib.util.find_spec(name.partition(".")[0])
            if spec is not None and "-packages/" in (spec.origin or ""):
                importlib.import_module(name)


def main(arguments: list[str]) -> None:
    """`MILLISECONDS DIRECTORY SCRIPT`, or `-m MODULE` for the script. Exits with 0 if they do."""
    os.chdir(arguments[1])
    is_module = arguments[2] == "-m"
    source = Source("", [arguments[3]]) if is_module else Source(arguments[2], [])
    threading.Timer(int(arguments[0]) / 1000, os._exit, [0]).start()
    import_installed(libraries(source))
    os._exit(1)

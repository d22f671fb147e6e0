# SPDX-License-Identifier: Apache-2.0
"""Runs a script or notebook with new values for its constants (`winnow script`)."""

from __future__ import annotations

import ast
import builtins
import json
import os
import sys
import types
from importlib.machinery import SourceFileLoader
from importlib.util import find_spec
from multiprocessing import spawn
from typing import Any

from . import constants, notebook

VARIABLE = "WINNOW_SCRIPT"  # the path, package and values, for child processes


def redirect_children() -> None:
    """Children that are not forked would import the script with its original values."""
    original = spawn.get_preparation_data
    child = os.path.join(os.path.dirname(__file__), "script_child.py")
    setattr(spawn, "get_preparation_data",
            lambda name: {**original(name), "init_main_from_path": child})


def set_in_modules(path: str, tree: ast.AST, values: dict[str, str]) -> dict[str, str]:
    """Returns the other values. Changed modules neither read nor write cached bytecode."""
    rest, texts = constants.split_values(path, tree, values)
    original = SourceFileLoader.get_code

    def get_code(loader: SourceFileLoader, name: str) -> Any:
        text = texts.get(os.path.realpath(loader.path))
        if text is None:
            return original(loader, name)
        return compile(text, loader.path, "exec", dont_inherit=True)

    if texts:
        setattr(SourceFileLoader, "get_code", get_code)
    return rest


def execute(namespace: dict[str, Any]) -> None:
    sys.argv[0], path, package, values = json.loads(os.environ[VARIABLE])
    text = constants.read_code(path)
    tree = ast.parse(text, path)
    text = constants.replace(text, tree, set_in_modules(path, tree, values))
    namespace.update(__file__=path, __package__=package, __cached__=None, __builtins__=builtins)
    redirect_children()
    exec(compile(text, path, "exec", dont_inherit=True), namespace)


def find_module(name: str) -> tuple[str, str]:
    """The file and the package of `python -m NAME`."""
    try:
        spec = find_spec(name)
    except ModuleNotFoundError:
        spec = None
    if spec is not None and spec.submodule_search_locations is not None:
        return find_module(name + ".__main__")
    if spec is None or spec.origin is None:
        sys.exit(f"winnow: there is no module named {name}")
    return spec.origin, spec.parent or ""


def run(path: str, values: dict[str, str]) -> None:
    package = None
    sys.path.insert(0, os.getcwd() if path == "-m" else os.path.dirname(os.path.realpath(path)))
    if path == "-m":
        path, package = find_module(sys.argv.pop(1))
    if path.endswith(notebook.SUFFIX):
        cells = notebook.read_cells(path)
        tree = ast.parse(notebook.plain_code(cells))
        text = constants.replace("\n".join(cells), tree, set_in_modules(path, tree, values))
        os.chdir(os.path.dirname(os.path.abspath(path)))  # as Jupyter does
        notebook.run(cells, text)
        return
    os.environ[VARIABLE] = json.dumps([path, os.path.abspath(path), package, values])
    module = sys.modules["__main__"] = sys.modules["__mp_main__"] = types.ModuleType("__main__")
    execute(vars(module))


def main(arguments: list[str]) -> None:
    """`NAME=VALUE… -- FILE ARGS…`, or `-m MODULE` in place of FILE."""
    end = arguments.index("--")
    sys.argv[:] = arguments[end + 1:]
    try:
        run(sys.argv[0], dict(word.split("=", 1) for word in arguments[:end]))
    except constants.BadName as error:
        sys.exit(f"winnow: {sys.argv[0]}: {error}")

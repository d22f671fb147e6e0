# SPDX-License-Identifier: Apache-2.0
"""Reads notebooks with the standard library, and runs them with IPython."""

from __future__ import annotations

import ast
import importlib
import json
import os
import re
import sys
from typing import Any

SUFFIX = ".ipynb"
FOREIGN_CELL = re.compile(r"\s*%%(?!time\b|capture\b|prun\b)")
MAGIC_LINE = re.compile(r"^([ \t]*)(?:(?:\w+ *= *)?(?:%%?[a-z]|!(?!=)).*|[\w.]+\?+)$", re.M)


def read_cells(path: str) -> list[str]:
    with open(path, encoding="utf-8-sig") as file:
        document = json.load(file)
    try:
        return ["".join(cell["source"]) for cell in document["cells"]
                if cell["cell_type"] == "code"]
    except (KeyError, TypeError):
        raise ValueError("not a notebook of format 4") from None


def plain_cell(cell: str) -> str:
    if not FOREIGN_CELL.match(cell):
        for code in (cell, MAGIC_LINE.sub(r"\1pass", cell)):
            try:
                ast.parse(code)
                return code
            except SyntaxError:
                continue
    return "\n" * cell.count("\n")


def plain_code(cells: list[str]) -> str:
    """The joined cells without IPython's syntax. All other code keeps its position."""
    return "\n".join(map(plain_cell, cells))


def make_shell() -> Any:
    try:
        shell_class = importlib.import_module("IPython.core.interactiveshell").InteractiveShell
    except ImportError:
        sys.exit(f"winnow: notebooks need IPython: run `{sys.executable} -m pip install ipython`")
    config = importlib.import_module("traitlets.config").Config()
    config.HistoryManager.enabled = False  # concurrent trials would share its database
    shell = shell_class.instance(config=config, colors="nocolor", xmode="Plain")
    shell.displayhook.write_output_prompt = lambda: None
    shell.register_magic_function(lambda line: None, magic_name="matplotlib")
    shell._showtraceback = lambda kind, error, lines: print(*lines, sep="\n", file=sys.stderr)
    return shell


def name_result(code: str, value: object) -> None:
    """A cell that ends in `model.score(…)` shows a bare number, which is no metric yet."""
    statements = ast.parse(plain_cell(code)).body
    if isinstance(value, float) and statements and isinstance(statements[-1], ast.Expr):
        node = getattr(statements[-1].value, "func", statements[-1].value)
        if name := getattr(node, "attr", None) or getattr(node, "id", None):
            print(f"{name}={value}")


def run(cells: list[str], text: str) -> None:
    """Runs `text`, the joined cells with new values, cell by cell until one fails."""
    os.environ["MPLBACKEND"] = "Agg"
    shell = make_shell()
    lines = iter(text.split("\n"))
    for cell in cells:
        code = "\n".join(next(lines) for _ in cell.split("\n"))
        result = shell.run_cell(code, store_history=True)
        if isinstance(result.error_in_exec, SystemExit):
            raise result.error_in_exec
        if not result.success:
            sys.exit(1)
        name_result(code, result.result)

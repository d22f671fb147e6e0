#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Prints the part of docs/reference/python.md that comes from the docstrings, or with --write puts
it there: scripts/python-doc.py [--write]. Fails if a name or a parameter is not documented."""
from __future__ import annotations

import importlib
import inspect
import pathlib
import re
import sys
import textwrap
from collections.abc import Iterator
from typing import Any
from unittest import mock

ROOT = pathlib.Path(__file__).resolve().parent.parent
MARK = "<!-- from here on written by scripts/python-doc.py -->\n"
HEADING = """## Functions and classes

`Param` and `Row` are dicts, `Json` is any JSON value, and `Choice` is the type of your own objects.
"""
RAY_MODULES = ("ray", "ray.tune.result", "ray.tune.schedulers", "ray.tune.search",
               "ray.tune.search.variant_generator", "ray.tune.utils")
TABLE = re.compile(r"\n\n(Arg|Attribute)s:\n")
COLUMNS = {"Arg": "Argument", "Attribute": "Attribute"}
# A docstring may leave parameters to that of another function or class.
REFERENCE = re.compile(r"(?:Like|As in|those of|name for) ([\w.]+(?=\(\))|[A-Z]\w+)")
# Code that is in backticks already, or a list or dict that Markdown would not show as code.
CODE = re.compile(r"`[^`]*`|[\w.]+\([^()]*\)|\w+\[.*?\]|\[.*?\]|\{.*?\}+|\$\w+")


def members(prefix: str, kind: type) -> Iterator[tuple[str, Any]]:
    return ((f"{prefix}.{name}", one) for name, one in vars(kind).items()
            if name[0] != "_" and (callable(one) or isinstance(one, property)))


def public_objects() -> dict[str, Any]:
    """By name, in the order of the page."""
    sys.path.insert(0, str(ROOT / "python"))
    ray = mock.Mock(Searcher=object, FIFOScheduler=object)  # so that Ray need not be installed
    sys.modules.update(dict.fromkeys(RAY_MODULES, ray))
    winnow, tune = map(importlib.import_module, ("winnow", "winnow.tune"))
    found = {}
    for name in winnow.__all__:
        one = found[f"winnow.{name}"] = getattr(winnow, name)
        if inspect.isclass(one) and one.__name__ == name:
            found.update(members(name, one))
    return {**found, "winnow.tune.WinnowSearch": tune.WinnowSearch,
            "WinnowSearch.study": tune.WinnowSearch.study,
            "winnow.tune.WinnowScheduler": tune.WinnowScheduler}


def docstring(name: str, one: Any) -> str:
    if inspect.isclass(one) and not name.endswith(f".{one.__name__}"):
        return f"`{one.__name__}` at run time. For type checkers, its `value` is never None."
    if not one.__doc__:
        sys.exit(f"{name} has no docstring")
    return inspect.cleandoc(one.__doc__)


def parameters(one: Any) -> list[inspect.Parameter] | None:
    """None for what users do not call: properties, and classes whose docstring has no arguments."""
    if isinstance(one, property) or (inspect.isclass(one) and "Args:" not in str(one.__doc__)):
        return None
    return [param.replace(annotation=param.empty)
            for param in inspect.signature(one).parameters.values() if param.name != "self"]


def documented(name: str, objects: dict[str, Any]) -> set[str]:
    """The names in backticks and in the tables of a docstring, and of those that it refers to."""
    text = docstring(name, objects[name])
    found = {*re.findall(r"`(\w+)", text),
             *", ".join(re.findall(r"^    (\w[\w, ]*):", text, re.M)).split(", ")}
    for other in REFERENCE.findall(text):
        known = [key for key in (f"{name.rpartition('.')[0]}.{other}", f"winnow.{other}", other)
                 if key in objects]
        found |= documented(known[0], objects)
    return found


def signature(name: str, one: Any, params: list[inspect.Parameter]) -> str:
    text = re.sub(r"<object .*?>", "...", f"{name}{inspect.Signature(params)}")
    if not inspect.isclass(one):
        text += f" -> {one.__annotations__['return']}"
    return "```text\n" + textwrap.fill(text, 100, subsequent_indent="    ") + "\n```"


def markdown(text: str) -> str:
    return CODE.sub(lambda match: f"`{match[0].strip('`')}`", " ".join(text.split()))


def table(column: str, text: str) -> str:
    rows = [entry.partition(": ") for entry in re.split(r"^    (?=\w)", text, flags=re.M)[1:]]
    return f"| {column} | Description |\n| --- | --- |\n" + "\n".join(
        f"| `{names.replace(', ', '`, `')}` | {markdown(about)} |" for names, _, about in rows)


def entry(name: str, objects: dict[str, Any]) -> str:
    one = objects[name]
    blocks = [f"{'###' if name.startswith('winnow.') else '####'} `{name}`"]
    if (params := parameters(one)) is not None:
        if missing := {param.name for param in params} - documented(name, objects):
            sys.exit(f"the docstring of {name} does not describe {', '.join(sorted(missing))}")
        blocks.append(signature(name, one, params))
    prose, *tables = TABLE.split(docstring(name, one))
    blocks += [textwrap.fill(markdown(paragraph), 120, break_on_hyphens=False)
               for paragraph in prose.split("\n\n")]
    blocks += [table(COLUMNS[kind], text) for kind, text in zip(tables[::2], tables[1::2])]
    return "\n\n".join(blocks) + "\n"


def main() -> None:
    objects = public_objects()
    text = "\n".join([MARK, HEADING, *(entry(name, objects) for name in objects)])
    if sys.argv[1:] != ["--write"]:
        sys.stdout.write(text)
        return
    page = ROOT / "docs" / "reference" / "python.md"
    page.write_text(page.read_text(encoding="utf-8").split(MARK)[0] + text, encoding="utf-8")


main()

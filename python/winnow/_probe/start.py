# SPDX-License-Identifier: Apache-2.0
"""Decides whether `--help` would print a script's help or start its work.

Follows the order of execution. Calls are resolved by name, and all branches count as taken.
"""

from __future__ import annotations

import ast
import re
from typing import Any, Iterator, NamedTuple

from .source import DEFINITIONS, Source, argument, dotted, is_call, is_main_guard, leaf, string

ARGPARSE = r"parse_(known_|intermixed_)?args\w*"
FRAMEWORKS = (r"hydra\.main|\w*CLI|auto_cli|click\.(group|option)|\.command|typer\.(run|Typer)|"
              r"tyro\.(cli|extras\.\w+)|docopt|simple_parsing\.parse|(draccus|pyrallis)\.\w+|"
              r"automain|run_commandline")
WORK = (r"(?<=\.)(backward|fit|step|learn|train_on_batch|save|write_text|write_bytes)|rmtree|"
        r"unlink|os\.(remove|rename|replace)|shutil\.(move|copy\w*)|to_csv|"
        r"(\w*trainer|xgb|lgb)\.train|MlflowClient|mlflow\.(set_experiment|start_run)")


class Event(NamedTuple):
    kind: str
    node: Any
    certain: bool  # it is in no branch or loop


class Walk:
    def __init__(self, source: Source) -> None:
        self.source = source
        self.visited: set[ast.AST] = set()
        self.has_absl = bool(re.search("absl|DEFINE_", source.text))
        parsers = source.calls(r"\w*ArgumentParser")
        self.has_help = not parsers or any(
            source.literal(argument(call, "add_help")) is not False for call in parsers)

    def kind(self, node: ast.AST) -> str:
        if is_call(node, ARGPARSE) and dotted(node) not in self.source.definitions:
            words = argument(node, "args", 0)
            if dotted(words) == ".split":
                words = words.func.value
            if ((isinstance(words, (ast.List, ast.Tuple)) and "argv" not in ast.dump(words))
                    or isinstance(getattr(words, "value", None), str)):
                return "fixed"
            return "help" if self.has_help else ""
        if is_call(node, "Fire"):
            return "fire"
        if (is_call(node, FRAMEWORKS) or string(node) == "--help"
                or (self.has_absl and is_call(node, r"app\.run"))):
            return "help"
        writes = (is_call(node, "open|FileHandler|basicConfig")
                  and "w" in string(argument(node, "mode filemode", 1))
                  and "devnull" not in ast.dump(node))
        loops = dotted(node) == "epoch" and isinstance(self.source.parent[node], ast.For)
        return "works_first" if writes or loops or is_call(node, WORK) else ""

    def run(self, node: ast.AST, certain: bool) -> Iterator[Event]:
        if isinstance(node, DEFINITIONS):
            if "automain" in map(leaf, node.decorator_list):  # Sacred runs it at once
                yield Event("help", node, certain)
            return
        if hasattr(node, "orelse") or isinstance(node, (ast.Lambda, ast.BoolOp)):
            certain = certain and is_main_guard(node)
        for child in ast.iter_child_nodes(node):
            yield from self.run(child, certain)
        if isinstance(node, ast.Call):
            for definition in self.source.definitions.get(leaf(node), []):
                is_method = isinstance(self.source.parent[definition], ast.ClassDef)
                if definition not in self.visited and ("." in dotted(node) or not is_method):
                    yield from self.call(definition, certain)
        if kind := self.kind(node):
            yield Event(kind, node, certain)

    def call(self, definition: Any, certain: bool) -> Iterator[Event]:
        self.visited.add(definition)
        for node in definition.decorator_list + getattr(definition, "bases", []):
            if re.search(rf"\b({FRAMEWORKS})$", dotted(node)):
                yield Event("help", node, certain)
        for node in definition.body:
            if not isinstance(definition, ast.ClassDef):
                yield from self.run(node, certain)
                certain = certain and not any(isinstance(n, ast.Return) for n in ast.walk(node))
            elif getattr(node, "name", "") == "__init__":
                yield from self.call(node, certain)

    def events(self) -> list[Event]:
        """The order of imports is unknown, so those that begin with work come first."""
        script, *modules = self.source.trees.values()
        imports = [found for tree in modules if (found := list(self.run(tree, True)))]
        imports.sort(key=lambda found: found[0].kind != "works_first")
        return [event for found in imports for event in found] + list(self.run(script, True))


def early_stages(source: Source) -> list[ast.Call]:
    """The parse_known_args() calls that another parser is sure to follow before any work."""
    seen: list[ast.Call] = []
    early: list[ast.Call] = []
    for event in Walk(source).events():
        if event.kind != "help" or not is_call(event.node, ARGPARSE):
            break
        if leaf(event.node) in source.definitions and not is_call(event.node, r"\w*parser\.\w+"):
            continue  # may be the program's own wrapper of the previous call
        early = list(seen) if event.certain else early
        if leaf(event.node) != "parse_known_args":
            break
        seen.append(event.node)
    return early


def judge(source: Source) -> tuple[str, str]:
    """How the script starts (`enum start_kind`), and the statement that shows it."""
    walk = Walk(source)
    events = walk.events()
    first = next((event for event in events if event.kind != "fixed"), None)
    if first and first.kind != "works_first":
        return first.kind, ""
    for event in events:
        if event.kind == "fixed":
            return event.kind, source.line[event.node]
    has_parser = any(walk.kind(node) in ("help", "fire")
                     for node in source.nodes(ast.Call, ast.Constant))
    if first and has_parser:
        return first.kind, source.line[first.node]
    # A script that does nothing visible leaves everything to an installed package.
    delegates = not (first or source.calls("print|info|log") or source.nodes(ast.For))
    may_read = has_parser or delegates or re.search(f"argv|FLAGS|{ARGPARSE}", source.text)
    return "no_help" if may_read else "no_arguments", ""

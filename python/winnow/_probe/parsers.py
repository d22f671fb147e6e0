# SPDX-License-Identifier: Apache-2.0
"""Runs a script with `--help`, and describes its parser objects instead of printing the help.

A parser that is not recognised therefore still stops the script.
"""

from __future__ import annotations

import argparse
import importlib
import json
import os
import re
import runpy
import sys
from typing import Any, NoReturn

from .__main__ import MARKER
from .declarations import Declarations, Option, from_keywords, option
from .source import Source
from .start import early_stages


def finish(options: list[Option], positionals: list[str], commands: list[str],
           needs_command: bool) -> NoReturn:
    result = {"options": list({found["flag"]: found for found in options}.values()),
              "positionals": positionals, "commands": " ".join(commands),
              "needs_command": needs_command}
    print(f"\n{MARKER}{json.dumps(result, default=str)}", file=sys.__stdout__, flush=True)
    os._exit(0)  # the script could catch an exception and go on to train


class Argparse:
    def __init__(self, source: Source) -> None:
        self.source = source
        self.early = {row for call in early_stages(source)
                      for row in range(call.lineno, (call.end_lineno or 0) + 1)}
        self.earlier: list[Any] = []  # parsers of finished stages
        self.active: list[Any] = []  # the current parser and those of its subcommands
        parser: Any = argparse.ArgumentParser
        self.real = parser.parse_known_args
        parser.parse_known_args = lambda *args, **keywords: self.parse(*args, **keywords)
        parser.print_help = lambda *_args, **_keywords: self.report()

    def parse(self, parser: Any, args: Any = None, namespace: Any = None) -> Any:
        words = list(sys.argv[1:] if args is None else args)
        if "--help" not in words:
            return self.real(parser, args, namespace)
        caller = sys._getframe(2)
        is_early = (caller.f_lineno in self.early
                    and os.path.realpath(caller.f_code.co_filename) in self.source.trees)
        self.active.append(parser)
        if is_early:
            parser.error = lambda _message: self.stop_early()  # a required option is missing
            values, rest = self.real(parser, [w for w in words if w != "--help"], namespace)
            rest.append("--help")
            sys.addaudithook(self.stop_before_changes)
        else:
            values, rest = self.real(parser, words, namespace)
        if "--help" not in rest:  # taken for a value, so nothing else would stop the script
            self.report()
        self.earlier.append(self.active.pop())
        return values, rest

    def stop_before_changes(self, event: str, details: tuple[Any, ...]) -> None:
        """Between two stages, the script runs further than `--help` would take it."""
        changes = (details[2] & (os.O_WRONLY | os.O_RDWR) if event == "open"
                   else event in ("os.mkdir", "os.remove", "os.rename", "shutil.rmtree"))
        if event == "os.system" or (changes and details[0] != os.devnull):
            self.stop_early()

    def stop_early(self) -> NoReturn:
        """The source has to show the options of the later stages."""
        self.active = self.active or [self.earlier.pop()]
        self.report(*Declarations(self.source, sys.argv[1:]).calls())

    def option(self, parser: Any, action: Any) -> Option:
        kind = action.type and getattr(action.type, "__name__", type(action.type).__name__)
        text = re.sub(r"%\((\w+)\)[\d.]*\w", lambda m: str(getattr(action, m[1], "")),
                      " ".join((action.help or "").split())).replace("%%", "%")
        given = dict(vars(action), type=kind, action=type(action).__name__, help=text)
        if action.default is argparse.SUPPRESS:
            given["default"] = None
        found = from_keywords(self.source, action.option_strings, given)
        if action.help is argparse.SUPPRESS:
            found["excluded"] = "hidden from the program's help"
        depth = self.active.index(parser) if parser in self.active else 0
        return dict(found, abbreviates=parser.allow_abbrev, metavar=action.metavar,
                    commands_after=len(self.active) - 1 - depth)

    def report(self, *declared: Option) -> NoReturn:
        options = [self.option(parser, action) for parser in self.earlier + self.active
                   for action in parser._actions if action.option_strings and action.dest != "help"]
        plain = [a for parser in self.active for a in parser._actions if not a.option_strings]
        groups = [action for action in plain if action.nargs == argparse.PARSER]
        finish([*declared, *options],
               [a.dest for a in plain if a.nargs not in ("?", "*", "...", "A...")],
               [name for g in groups for name, sub in g.choices.items() if sub in self.active],
               len(groups) == len(self.active))


def click_option(context: Any, parameter: Any, commands_after: int) -> Option:
    kind = parameter.type
    default = (context.default_map or {}).get(parameter.name, parameter.default)
    is_plain = isinstance(default, (int, float, str, list, tuple, os.PathLike))
    return option(parameter.opts, kind.name, default if is_plain else None,
                  [getattr(choice, "name", choice) for choice in getattr(kind, "choices", [])],
                  description=parameter.help, switch=parameter.is_flag or parameter.count,
                  off=next(iter(parameter.secondary_opts), None), many=parameter.nargs > 1,
                  appends=parameter.multiple, required=parameter.required,
                  low=getattr(kind, "min", None), high=getattr(kind, "max", None),
                  commands_after=commands_after)


def report_click(context: Any) -> NoReturn:
    chain = [context]
    while chain[0].parent:
        chain.insert(0, chain[0].parent)
    finish([click_option(c, p, len(chain) - 1 - depth) for depth, c in enumerate(chain)
            for p in c.command.params if p.param_type_name == "option"],
           [p.name for c in chain for p in c.command.params
            if p.param_type_name == "argument" and p.required],
           [c.info_name for c in chain[1:]], hasattr(context.command, "list_commands"))


def main(arguments: list[str]) -> None:
    """The arguments are the script's path, its module name (empty: none), and its arguments."""
    script, module, *words = arguments
    source = Source(script, [])
    sys.argv = [script, *words, "--help"]
    sys.path.insert(0, os.getcwd() if module else os.path.dirname(os.path.realpath(script)))
    Argparse(source)
    if source.calls(r"click\.\w+"):
        importlib.import_module("click").Context.get_help = report_click
    if module:
        runpy.run_module(module, run_name="__main__", alter_sys=True)
    else:
        runpy.run_path(script, run_name="__main__")

# SPDX-License-Identifier: Apache-2.0
"""Describes a script from its source alone, for client/init/facts.c."""

from __future__ import annotations

import re
from typing import Any

from .checkpoints import describe_checkpoints
from .declarations import Declarations
from .metrics import describe_metrics
from .paths import describe_paths
from .source import Source, argument, string
from .start import judge
from .uses import describe_uses, wandb_keys

# Their help says more than the argparse or click objects that they build.
OWN_HELP = (r"hydra\.main|CLI\b|HfArgumentParser|"
            r"\b(jsonargparse|tyro|typer|simple_parsing|draccus|pyrallis)\b")
LOGGING_OPTION = r"\.track|[._](wandb|tensorboard)|wandb_log|\.save_model"


def main(arguments: list[str]) -> dict[str, Any]:
    """The arguments are the script, further modules separated by spaces, and its arguments."""
    script, modules, *words = arguments
    try:
        source = Source(script, modules.split())
    except (SyntaxError, ValueError, OSError) as error:
        return {"start": "unreadable", "start_line": str(error)}
    start, line = judge(source)
    experiments = [string(source.resolve(argument(call, "experiment_name", 0)))
                   for call in source.calls("set_experiment")]
    return {
        "source": source.text, "start": start, "start_line": line,
        "has_live_parser": bool(source.calls(r"add_argument|ArgumentParser|click\.\w+"))
        and not re.search(OWN_HELP, source.text),
        "parser": Declarations(source, words).parser(start == "fire"),
        "optional_logging": [source.line[call] for call in source.calls(r"\w+")
                             if re.search(LOGGING_OPTION, source.conditions(call))],
        "experiments": experiments,  # "" for a computed name
        "wandb": wandb_keys(source), **describe_uses(source), **describe_paths(source),
        **describe_metrics(source), **describe_checkpoints(source)}

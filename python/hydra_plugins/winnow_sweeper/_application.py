# SPDX-License-Identifier: Apache-2.0
"""How the running application was started, and which of the user's source files it uses."""
from __future__ import annotations

import os
import sys
from collections.abc import Iterator, Sequence
from typing import Any

from winnow._changes.inspection import module_files

from ._settings import SettingsError

INSTALL_DIRECTORIES = {"site-packages", "dist-packages"}


def command_line() -> list[str]:
    """The interpreter with its options, the script and its arguments, as they were given."""
    if sys.argv[0] in ("", "-") or "ipykernel" in sys.argv[0]:
        raise SettingsError("each trial starts the application again, so it must be a script or "
                            "a module; in a notebook, use winnow.minimize")
    words = getattr(sys, "orig_argv", None)
    if words is None:  # Python 3.9
        with open("/proc/self/cmdline", "rb") as file:
            words = [os.fsdecode(word) for word in file.read().split(b"\0")[:-1]]
    return [sys.executable, *words[1:]]


def start_directory() -> str:
    """The script may have changed directory since it was started by a relative path."""
    path = getattr(sys.modules["__main__"], "__file__", None) or ""
    if not os.path.isabs(sys.argv[0]) and path.endswith(os.sep + sys.argv[0]):
        return path[:-len(sys.argv[0]) - 1] or os.sep
    return os.getcwd()


def trial_words(words: Sequence[str], overrides: Sequence[str], added: Sequence[str]) -> list[str]:
    """The command line with the `added` overrides, and without the sweeper's settings, which may
    change while a sweep is unfinished. argparse needs all overrides next to each other."""
    places = [index for index, word in enumerate(words) if word in overrides]
    end = places[-1] + 1 if places else len(words)
    return [word for word in [*words[:end], *added, *words[end:]]
            if not (word in overrides and word.lstrip("+~").startswith("hydra.sweeper."))]


def _targets(config: Any) -> Iterator[str]:
    if isinstance(config, dict) and isinstance(config.get("_target_"), str):
        yield config["_target_"]
    if isinstance(config, (dict, list)):
        for item in config.values() if isinstance(config, dict) else config:
            yield from _targets(item)


def source_files(configs: Any, directory: str) -> list[str]:
    """The user's modules that are imported by now, or that a `_target_` in `configs` names."""
    script = getattr(sys.modules["__main__"], "__file__", None) or directory + os.sep
    roots = {os.path.realpath(directory), os.path.realpath(os.path.dirname(script))}
    paths = [path for name, path in module_files().items()
             if name.partition(".")[0] not in ("winnow", "hydra_plugins")]
    for parts in (target.split(".") for target in set(_targets(configs))):
        paths += [os.path.join(root, *parts[:count]) + ending
                  for root in {*roots, *sys.path} for count in range(1, len(parts))
                  for ending in (".py", "/__init__.py")]
    library = os.path.realpath(os.path.dirname(os.__file__)) + os.sep
    files = {os.path.realpath(path) for path in paths
             if path.endswith(".py") and INSTALL_DIRECTORIES.isdisjoint(path.split(os.sep))}
    inside = tuple(os.path.join(root, "") for root in roots)
    return sorted(path for path in files
                  if path.startswith(inside) and not path.startswith(library)
                  and os.path.isfile(path))

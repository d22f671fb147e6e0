# SPDX-License-Identifier: Apache-2.0
"""Records which argparse options a tried program reads.

It is loaded through a link named sitecustomize.py, and appends to `events` next to that link.
Events are written at once, because forked workers run no exit handlers.
"""

import argparse
import contextlib
import importlib
import os
import sys
from typing import Any, Set

DIRECTORY = os.path.dirname(__file__)
recorded: Set[str] = set()
real_parse = argparse.ArgumentParser.parse_known_args


def record(event: str) -> None:
    if event not in recorded:
        recorded.add(event)
        with contextlib.suppress(OSError), open(os.path.join(DIRECTORY, "events"), "ab") as file:
            file.write(f"\n{event}\n".encode(errors="replace"))


def parse(self: argparse.ArgumentParser, *args: Any, **kwargs: Any) -> Any:
    result = real_parse(self, *args, **kwargs)
    if type(result[0]) is not argparse.Namespace:
        record("escaped")
    for action in self._actions:
        # A custom action may use the value itself.
        if type(action).__module__ == "argparse":
            record(f"option {action.dest}")
    return result


def read(self: argparse.Namespace, name: str) -> Any:
    # Parsing and printing are not uses.
    if sys._getframe(1).f_globals is not vars(argparse):
        escapes = name in ("__dict__", "__reduce_ex__", "_get_kwargs")
        record("escaped" if escapes else f"read {name}")
    return object.__getattribute__(self, name)


def load_next_sitecustomize() -> None:
    sys.path[:] = [path for path in sys.path if path != DIRECTORY]
    own = sys.modules.pop(__name__)
    try:
        importlib.import_module(__name__)
    except ModuleNotFoundError as error:
        if error.name != __name__:
            raise
    finally:
        sys.modules.setdefault(__name__, own)


if __name__ == "sitecustomize":
    setattr(argparse.ArgumentParser, "parse_known_args", parse)
    setattr(argparse.Namespace, "__getattribute__", read)
    load_next_sitecustomize()

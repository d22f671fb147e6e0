# SPDX-License-Identifier: Apache-2.0
"""What both scripts and imports can read or change, so that their order matters."""
from __future__ import annotations

import logging
import os
import signal
import sys
from collections.abc import Callable
from typing import Any, NamedTuple

from .generators import GLOBAL_GENERATORS
from .plan import checksum


class Kind(NamedTuple):
    """The functions take the name of one variable, file or the like."""
    text: str
    get: Callable[[Any], object]
    set: Callable[[Any, Any], object] | None = None


def _set_variable(name: str, value: str | None) -> None:
    if value is None:
        os.environ.pop(name, None)
    else:
        os.environ[name] = value


def _of_module(name: str, read: Callable[[Any], object], default: object) -> Callable[..., object]:
    def get(_: None) -> object:
        try:
            return read(sys.modules[name])
        except (KeyError, AttributeError):
            return default
    return get


def _set_logger(_: None, value: tuple[list[logging.Handler], int]) -> None:
    logging.root.handlers[:] = value[0]
    logging.root.setLevel(value[1])


VARIABLE = Kind("{}", lambda name: os.environ.get(name), _set_variable)
ARGUMENT = Kind("the argument {}", lambda word: word in sys.argv)
ARGUMENT_COUNT = Kind("the number of arguments", lambda _: len(sys.argv))
FILE = Kind("'{}'", checksum)
PATH = Kind("'{}'", lambda path: os.access(path, os.F_OK))
DIRECTORY = Kind("the working directory", lambda _: os.getcwd())
STREAM = Kind("sys.{}", lambda name: getattr(sys, name),
              lambda name, stream: setattr(sys, name, stream))
SIGNAL = Kind("the handler of {.name}", signal.getsignal, signal.signal)
LOGGER = Kind("the root logger", lambda _: (logging.root.handlers[:], logging.root.level),
              _set_logger)
LOG_LEVEL = Kind("the log level", lambda level: logging.root.level <= int(level))
START_METHOD = Kind("the start method of multiprocessing", _of_module(
    "multiprocessing", lambda module: module.get_start_method(allow_none=True), None),
    lambda _, method: sys.modules["multiprocessing"].set_start_method(method, force=True))
GENERATORS = {Kind(f"{name}'s random numbers", _of_module(one.module, one.get_state, None)): one
              for name, one in zip(("Python", "NumPy", "PyTorch"), GLOBAL_GENERATORS)}
RANDOM = next(iter(GENERATORS))

Key = tuple[Kind, Any]
STREAMS: list[Key] = [(STREAM, "stdout"), (STREAM, "stderr")]
# Their uses cannot be observed, so they are compared before and after an import.
_COMPARED: list[Key] = STREAMS + [(SIGNAL, number) for number in signal.Signals] + [
    (kind, None) for kind in (DIRECTORY, LOGGER, START_METHOD, *GENERATORS)]


def get(key: Key) -> object:
    return key[0].get(key[1])


def describe(key: Key) -> str:
    return key[0].text.format(key[1])


def snapshot() -> dict[Key, object]:
    return {key: get(key) for key in _COMPARED}


def apply(values: dict[Key, object]) -> None:
    for (kind, name), value in values.items():
        assert kind.set is not None
        kind.set(name, value)

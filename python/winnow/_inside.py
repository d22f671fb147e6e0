# SPDX-License-Identifier: Apache-2.0
"""Functions for programs that winnow runs as trials."""
from __future__ import annotations

import contextlib
import json
import os
import socket
import subprocess
import sys
from collections.abc import Iterable, Mapping
from typing import Any, TypeVar, Union, cast

from winnow._choices import Choices
from winnow._definition import json_value
from winnow._names import escape_name
from winnow._program import WinnowError, error_from, program
from winnow._ranges import float_range, int_range

Choice = TypeVar("Choice")
Json = Union[None, bool, int, float, str, list[Any], dict[str, Any]]

REPLY_BYTES_MAX = 65536
_UNSET: Any = object()


def params() -> dict[str, Any]:
    """Returns the parameters of the current trial of `winnow run`, or an empty dict outside one."""
    path = os.environ.get("WINNOW_PARAMS")
    if not path:
        return {}
    with open(path, encoding="utf-8") as file:
        found: dict[str, Any] = json.load(file)
        return found


def ask_agent(environment: Mapping[str, str], verb: str, kind: str = "", name: str = "",
              value: str = "", step: str = "") -> str:
    """Saves starting a command such as `winnow log` (see agent/helper/protocol.h)."""
    fields = [verb, kind, environment.get("WINNOW_RUN_ID", ""),
              environment.get("WINNOW_ATTEMPT", ""), name, value, step]
    try:
        with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as agent:
            agent.settimeout(None)
            agent.connect(environment["WINNOW_SOCKET"])
            agent.send("\0".join(fields).encode())
            reply = agent.recv(REPLY_BYTES_MAX).decode(errors="replace")
    except OSError as error:
        raise WinnowError(f"cannot reach the agent: {error.strerror}") from None
    if not reply or reply.startswith("error: "):
        raise WinnowError(reply.removeprefix("error: ") or "the agent did not respond")
    return reply


def report(step: int | None = None, **metrics: float) -> None:
    """Logs `metrics` at a `step`, as in report(loss=0.3, step=4). Outside a trial, prints them."""
    for name, value in metrics.items():
        number = float(value)
        if not os.environ.get("WINNOW_SOCKET"):
            print(f"{name}={number!r}" + ("" if step is None else f" step={step}"), flush=True)
            continue
        with contextlib.suppress(WinnowError):  # The command explains what is wrong.
            ask_agent(os.environ, "log", "metric", name, repr(number),
                      "" if step is None else str(step))
            continue
        words = ["log", "metric", name, repr(number)]
        words += [] if step is None else ["--step", str(step)]
        done = subprocess.run([_program(), *words], stderr=subprocess.PIPE, text=True, check=False)
        if done.returncode != 0:
            raise error_from(done.stderr)


def should_stop() -> bool:
    """Returns whether this trial should stop early. Such a trial also receives a signal."""
    if not os.environ.get("WINNOW_SOCKET"):
        return False
    with contextlib.suppress(WinnowError):  # The command explains what is wrong.
        return ask_agent(os.environ, "should-stop") == "stop"
    done = subprocess.run([_program(), "should-stop"], stdout=subprocess.DEVNULL,
                          stderr=sys.stderr, check=False)
    return done.returncode == 0


def suggest(name: str, spec: Mapping[str, Any], value: Choice = _UNSET, *,
            default: Choice = _UNSET) -> Json | Choice:
    """Returns the trial's value for the parameter `name`, whose `spec` is written as in a sweep
    file, such as {"float": [0, 1]}. `value` records a value that the program chose itself. Outside
    a trial, the result is `value` or `default`."""
    return cast(Json, _suggest(name, spec, value, default))


def _suggest(name: str, spec: Mapping[str, Any], value: Any = _UNSET, default: Any = _UNSET) -> Any:
    if not os.environ.get("WINNOW_SOCKET"):
        if value is _UNSET and default is _UNSET:
            raise WinnowError(f"cannot suggest '{name}' outside a trial: start the program with "
                              "`winnow run` and `space: open`, or pass default=")
        return default if value is _UNSET else value
    words = ["suggest", name, _json(dict(spec)), "-o", "json"]
    words += [] if value is _UNSET else [f"--value={_json(value)}"]
    done = subprocess.run([_program(), *words], capture_output=True, encoding="utf-8", check=False)
    if done.returncode != 0:
        raise error_from(done.stderr)
    return json.loads(done.stdout)


def suggest_float(name: str, low: float, high: float, *, step: float | None = None,
                  log: bool = False, default: float = _UNSET) -> float:
    """Like Trial.suggest_float(). Outside a trial, returns `default`."""
    return float(_suggest(escape_name(name), float_range(name, low, high, step, log),
                          default=default))


def suggest_int(name: str, low: int, high: int, step: int = 1, log: bool = False, *,
                default: int = _UNSET) -> int:
    """Like Trial.suggest_int(). Outside a trial, returns `default`."""
    return int(_suggest(escape_name(name), int_range(name, low, high, step, log), default=default))


def suggest_categorical(name: str, choices: Iterable[Choice], *,
                        default: Choice = _UNSET) -> Choice:
    """Like Trial.suggest_categorical(). Outside a trial, returns `default`."""
    known = Choices(name, choices)
    value = _suggest(escape_name(name), {"choice": known.encoded}, default=default)
    # A sweep file that declares the parameter has lists where Python has tuples.
    return default if value is default else (
        cast(Choice, Choices(name, known.objects, lists=True).decode(value)))


def _json(value: Any) -> str:
    return json.dumps(value, ensure_ascii=False, default=json_value)


def _program() -> str:
    """Prefers the agent's executable, so that the versions match."""
    return os.environ.get("WINNOW_EXE") or program()

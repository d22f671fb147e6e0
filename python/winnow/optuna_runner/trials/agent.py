# SPDX-License-Identifier: Apache-2.0
"""A trial's requests to its agent."""
from __future__ import annotations

import contextlib
import contextvars
import ctypes
import json
import os
import sys
from typing import Any, NoReturn

from winnow._inside import ask_agent
from winnow.optuna_runner import codec

ENVIRONMENT = dict(os.environ)
# That of the current trial, if the process runs several at a time.
THREAD_ENVIRONMENT: contextvars.ContextVar[dict[str, str]] = contextvars.ContextVar("environment")


def environment() -> dict[str, str]:
    return THREAD_ENVIRONMENT.get(ENVIRONMENT)


def run_id() -> str | None:
    return environment().get("WINNOW_RUN_ID")


def proposed_values() -> dict[str, Any]:
    """What `suggest` would return for the parameters that the sweep knows."""
    with open(environment()["WINNOW_PARAMS"], encoding="utf-8") as file:
        return dict(json.load(file))


def suggest(name: str, spec: dict[str, Any], *fixed: Any) -> Any:
    """Returns a parameter's value, or records the one that is given."""
    texts = [json.dumps(one, ensure_ascii=False) for one in (spec, *fixed)]
    reply = ask_agent(environment(), "suggest", "json", name, *texts)
    return json.loads(reply.removeprefix("value: "))


def log(kind: str, *words: str) -> None:
    ask_agent(environment(), "log", kind, *words)


def log_metric(name: str, value: float, step: int = 0) -> None:
    log("metric", name, repr(float(value)), str(step))


def should_stop() -> bool:
    return ask_agent(environment(), "should-stop") == "stop"


def send_result(text: str) -> None:
    starts = range(0, len(text), codec.TAG_CHARS_MAX)
    if len(starts) > codec.RESULT_TAGS_MAX:
        path = os.path.join(environment()["WINNOW_ARTIFACTS"], codec.RESULT_ARTIFACT)
        with open(path, "w", encoding="ascii") as file:
            file.write(text)
        log("tag", codec.RESULT_TAG, "artifact")
        return
    for index, start in enumerate(starts):
        log("tag", f"{codec.RESULT_TAG}.{index}", text[start:start + codec.TAG_CHARS_MAX])
    log("tag", codec.RESULT_TAG, str(len(starts)))


def flush_output() -> None:
    for stream in sys.stdout, sys.stderr:
        with contextlib.suppress(Exception):
            stream.flush()
    ctypes.pythonapi.fflush(None)


def exit_now(status: int) -> NoReturn:
    """Skips the script's `finally` blocks, which would overwrite the driver's results."""
    flush_output()
    os._exit(status)

# SPDX-License-Identifier: Apache-2.0
"""A trial's requests to its agent."""
from __future__ import annotations

import contextlib
import json
import os
import shutil
import subprocess
import sys
from typing import Any, NoReturn

from winnow._program import error_from
from winnow.optuna_runner import codec

# The agent's small helper is first in PATH until the script changes that. It starts several
# times faster than the program.
_HELPER = shutil.which("winnow") or "winnow"
ENVIRONMENT = dict(os.environ)


def _call(*words: str, accepted: tuple[int, ...] = (0,)) -> subprocess.CompletedProcess[str]:
    done = subprocess.run([_HELPER, *words], stdin=subprocess.DEVNULL, capture_output=True,
                          encoding="utf-8", env=ENVIRONMENT, check=False)
    if done.returncode not in accepted:
        raise error_from(done.stderr)
    return done


def proposed_values() -> dict[str, Any]:
    """What `suggest` would return for the parameters that the sweep knows."""
    with open(ENVIRONMENT["WINNOW_PARAMS"], encoding="utf-8") as file:
        return dict(json.load(file))


def suggest(name: str, spec: dict[str, Any], *fixed: Any) -> Any:
    """Returns a parameter's value, or records the one that is given."""
    values = [f"--value={json.dumps(value, ensure_ascii=False)}" for value in fixed]
    return json.loads(_call("suggest", name, json.dumps(spec, ensure_ascii=False), "-o", "json",
                            *values).stdout)


def log(kind: str, *words: str) -> None:
    _call("log", kind, "--", *words)


def log_metric(name: str, value: float, step: int = 0) -> None:
    _call("log", "metric", f"--step={step}", "--", name, repr(float(value)))


def should_stop() -> bool:
    return _call("should-stop", accepted=(0, 1)).returncode == 0


def send_result(result: dict[str, Any], secret: str) -> None:
    text = codec.encode_result(result, secret)
    starts = range(0, len(text), codec.TAG_CHARS_MAX)
    if len(starts) > codec.RESULT_TAGS_MAX:
        path = os.path.join(ENVIRONMENT["WINNOW_ARTIFACTS"], codec.RESULT_ARTIFACT)
        with open(path, "w", encoding="ascii") as file:
            file.write(text)
        log("tag", codec.RESULT_TAG, "artifact")
        return
    for index, start in enumerate(starts):
        log("tag", f"{codec.RESULT_TAG}.{index}", text[start:start + codec.TAG_CHARS_MAX])
    log("tag", codec.RESULT_TAG, str(len(starts)))


def exit_now(status: int) -> NoReturn:
    """Skips the script's `finally` blocks, which would overwrite the driver's results."""
    for stream in sys.stdout, sys.stderr:
        with contextlib.suppress(Exception):
            stream.flush()
    os._exit(status)

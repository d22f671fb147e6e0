# SPDX-License-Identifier: Apache-2.0
"""The user attributes that a study has before a call of optimize, and which of them code reads."""
from __future__ import annotations

import os
from collections.abc import Iterable, Iterator
from typing import Any

from winnow._changes.dependencies import Dependencies, instructions, is_subscript
from winnow.optuna_runner.state import Run, read_pickle


def _key_prefixes(used: Dependencies) -> Iterator[str]:
    """How the key starts in each read of `user_attrs`, as far as the code spells that out."""
    for function in used.functions.values():
        code = instructions(function.__code__)[0]
        for one, first, second in zip(code, code[1:], code[2:] + code[-1:]):
            if one.argval != "user_attrs" or first.opname == "CONTAINS_OP":
                continue
            key = second if first.argval == "get" else first if is_subscript(second) else one
            yield key.argval if key.opname == "LOAD_CONST" and type(key.argval) is str else ""


def named_keys(used: Dependencies, keys: Iterable[str]) -> set[str]:
    return used.strings().intersection(keys) if "user_attrs" in used.words else set()


def reachable_keys(used: Dependencies, keys: Iterable[str]) -> set[str]:
    """Also those that it may read without naming them, as with `**study.user_attrs`."""
    prefixes = tuple(_key_prefixes(used))
    return named_keys(used, keys) | {key for key in keys if str(key).startswith(prefixes)}


def recorded_attributes(run: Run, call: dict[str, Any]) -> dict[str, Any]:
    """Their packed values when this call was first made."""
    if not call["sweeps"]:
        return {}
    job = read_pickle(os.path.join(run.directory, call["sweeps"][0], "job"))
    return dict(job["calls"][-1]["study"]["user_attrs"])

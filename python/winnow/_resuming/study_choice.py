# SPDX-License-Identifier: Apache-2.0
"""Chooses the stored study for a call of minimize.

Only the newest study of a name can be resumed, so each further version of a function gets a name
of its own, NAME-function-N. A loop over datasets then finds all its studies again.
"""
from __future__ import annotations

import contextlib
import os
import re
import sys
from collections.abc import Mapping
from typing import Any

from winnow._interrupts import uninterrupted
from winnow._program import WinnowError, ask, where_options
from winnow._resuming.function_check import FunctionCheck, has_results_of, take_fingerprint
from winnow._space import SearchSpace, Space
from winnow._study import NAME_DEFAULT, Study, StudyEnded, StudyWaiting
from winnow._trial import Objective

SUFFIX = "-function-"


def _stored_ids(name: str, where: list[str]) -> dict[str, str]:
    """The resumable studies of all versions, by name, the newest first."""
    try:
        rows = ask("ls", *where)
    except WinnowError:  # Study creates a missing home, and reports any other error.
        return {}
    ids: dict[str, str] = {}
    for row in rows:
        if re.fullmatch(rf"{re.escape(name)}({SUFFIX}\d+)?", row["name"]):
            ids.setdefault(row["name"], row["id"])
    return ids


def _has_ended(study: Study) -> bool:
    """Only the sampler can tell whether a point is left."""
    try:
        with uninterrupted():
            study._release(study.ask())
    except (StudyEnded, StudyWaiting) as error:
        return isinstance(error, StudyEnded)
    return False


def _user_continues(name: str, difference: str) -> bool:
    """Whether to keep the results of another function. Without a terminal, the call must say."""
    problem = f"the study '{name}' has results of {difference}"
    if sys.stdin is not None and sys.stdin.isatty() and os.isatty(2):
        print(f"winnow: {problem}\nContinue it and keep its results, or start a new study? [c/N] ",
              end="", file=sys.stderr, flush=True)
        if answer := sys.stdin.readline():
            return answer.strip().lower() in ("c", "continue")
    raise WinnowError(f"{problem}; pass check_function=False to keep them, or new=True to start "
                      "over")


def open_study(function: Objective, space: Space | None, arguments: Mapping[str, Any],
               check_function: bool) -> Study:
    """Opens the study with results of this function, or else the newest. If that could only
    return another function's result, starts the next one, and if it would mix results, asks."""
    where = where_options(arguments.get("home"), arguments.get("connect"), arguments.get("key"))
    name = str(arguments.get("name", NAME_DEFAULT))
    ids = _stored_ids(name, where) if where and not arguments.get("new") else {}
    is_valid = callable(function) and (space is None or (isinstance(space, Mapping) and space))
    if not ids or not is_valid:
        return Study(space, **arguments)
    # Read once, because choices may come from an iterator.
    declared = SearchSpace(space or {}, arguments.get("forbid", ()))
    chosen = next(iter(ids))
    if len(ids) > 1:
        fingerprint = take_fingerprint(function, declared, ranges=False)
        chosen = next((one for one in ids if has_results_of(fingerprint, ids[one], where)), chosen)
    others = {key: value for key, value in arguments.items() if key != "name"}
    study = Study(declared, name=chosen, **others)
    if arguments.get("home") and study._info["id"] != ids[chosen]:
        print(f"winnow: the finished study '{chosen}' had other arguments, so a new one starts; "
              "pass name= to keep each resumable", file=sys.stderr)
    difference = FunctionCheck(study, function).only_other_results() if check_function else None
    if difference is None:
        return study
    with contextlib.ExitStack() as stack:
        stack.callback(study.close)
        has_ended = _has_ended(study)
        if not has_ended and _user_continues(chosen, difference):
            stack.pop_all()
            return study
    number = 2
    while (unused := f"{name}{SUFFIX}{number}") in ids:
        number += 1
    if has_ended:
        print(f"winnow: starting the study '{unused}', because the finished study '{chosen}' has "
              f"results of {difference}", file=sys.stderr)
    return Study(declared, name=unused, **others)

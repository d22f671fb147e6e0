# SPDX-License-Identifier: Apache-2.0
"""Reads a trial's results from what a function returned or tell() was given."""
from __future__ import annotations

import math
import reprlib
import sys
from collections.abc import Mapping, Sequence
from typing import Any

from winnow._choices import is_choice_list
from winnow._program import WinnowError

STATES = {"finished": "finished", "complete": "finished", "pruned": "pruned", "failed": "failed",
          "fail": "failed"}


class NoResult(Exception):
    """The value makes the trial fail. The message describes the value."""


def state_named(state: Any) -> str:
    """Also accepts the members of Optuna's TrialState."""
    name = str(getattr(state, "name", state)).lower()
    if name not in STATES:
        raise WinnowError(f"state is {state!r}, expected 'finished', 'pruned' or 'failed'")
    return STATES[name]


def _number(value: Any) -> float:
    if "numpy.ma" in sys.modules and sys.modules["numpy.ma"].is_masked(value):
        return math.nan  # item() would be 0.0
    try:
        # float() warns about arrays with one element, and about tensors that have a gradient.
        return float(value.item() if callable(getattr(value, "item", None)) else value)
    except (OverflowError, RuntimeError, TypeError, ValueError):
        return math.nan


def _by_name(value: Any, objectives: Sequence[str], constraints: Sequence[str]) -> dict[str, Any]:
    if isinstance(value, Mapping):
        return dict(value)
    if not is_choice_list(value):
        return {objectives[0]: value}
    items = list(value)
    if len(items) == len(objectives):
        return dict(zip(objectives, items))
    if len(objectives) == 1 and not constraints:
        raise NoResult(f"{reprlib.repr(value)}, expected a number; for several objectives, pass "
                       "goal={'error': 'min', 'size': 'min'}")
    return {}


def read_results(value: Any, objectives: Sequence[str], constraints: Sequence[str],
                 complete: bool = True) -> dict[str, float]:
    """Returns the results by metric. Raises NoResult for None, NaN and other values that are no
    numbers, and WinnowError if the value does not match the study's metrics."""
    given = _by_name(value, objectives, constraints)
    results = {name: _number(one) for name, one in given.items()}
    metrics = list(dict.fromkeys([*objectives, *constraints]))
    unknown = [name for name in given if name not in metrics]
    if not unknown and any(map(math.isnan, results.values())):
        several = isinstance(value, Mapping) or len(given) > 1
        raise NoResult(f"{reprlib.repr(value)}, expected {'numbers' if several else 'a number'}")
    if unknown or not given or (complete and len(given) < len(metrics)):
        expected = f"a dict with the keys {', '.join(map(repr, metrics))}"
        if len(metrics) == len(objectives):
            expected += ", or a tuple in that order" if len(metrics) > 1 else ", or a number"
        advice = f"; store {unknown[0]!r} with trial.set_user_attr()" if unknown else ""
        raise WinnowError(f"the result is {reprlib.repr(value)}, expected {expected}{advice}")
    return results

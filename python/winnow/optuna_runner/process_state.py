# SPDX-License-Identifier: Apache-2.0
"""Warns if trials in threads disturb each other through what a process has only once."""
from __future__ import annotations

import os
import random
import sys
from collections.abc import Callable
from typing import Any, NamedTuple

from winnow._inspection import guarded


class _State(NamedTuple):
    name: str
    setters: set[str]  # as symbols of `code_positions`
    read: Callable[[], Any]  # It raises if there is none.


def _numpy_state() -> tuple[int, int]:
    _, key, position, *_ = sys.modules["numpy.random"].get_state()
    return int(key[1]), position


_SEEDERS = {"seed()", "manual_seed()", "set_seed()", "seed_everything()", "set_random_seed()"}
_STATES = (
    _State("the seed of 'random'", _SEEDERS, random.getstate),
    _State("the seed of 'numpy.random'", _SEEDERS, _numpy_state),
    _State("the seed of 'torch'", _SEEDERS,
           lambda: sys.modules["torch"].get_rng_state().numpy().tobytes()),
    _State("the working directory", {"chdir()"}, os.getcwd),
    _State("pyplot's current figure", {"figure()", "subplots()"},
           lambda: sys.modules["matplotlib._pylab_helpers"].Gcf.get_active().num),
)


class ProcessState:
    """`symbols` are all that the objective's code has."""

    def __init__(self, symbols: set[str], warn_once: Callable[[str, str], None]) -> None:
        self.watched = [state for state in _STATES if state.setters & symbols]
        self._warn_once = warn_once
        self._values: dict[str, Any] = {}

    def check(self, used: list[set[str]]) -> None:
        """Gets the symbols that each running trial may have used so far."""
        for state in list(self.watched):
            users = sum(not state.setters.isdisjoint(symbols) for symbols in used)
            before = self._values.get(state.name)
            now = self._values[state.name] = guarded(state.read, default=None) if users else None
            if users > 1 and None not in (before, now) and before != now:
                self.watched.remove(state)
                self._warn_once(state.name, f"the objective sets {state.name}, which the threads "
                                "of n_jobs share, so trials may disturb each other, as under "
                                "Optuna. --slots N gives each its own process")

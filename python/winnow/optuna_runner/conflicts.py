# SPDX-License-Identifier: Apache-2.0
"""Decides whether the trials of `n_jobs` may overlap, and which variables they are using.

Trials that store their results at their end may. A trial conflicts with others if it changes a
variable earlier: they may read its parameters there, and no snapshot has only finished work.
"""
from __future__ import annotations

import collections
import math
import sys
import threading
import time
from collections.abc import Callable
from typing import Any

from winnow._dependencies import Dependencies
from winnow._inspection import guarded
from winnow.optuna_runner import objective
from winnow.optuna_runner.code_positions import ObjectiveCode, Position
from winnow.optuna_runner.script import notify, quoted
from winnow.optuna_runner.shared_variables import SharedVariables
from winnow.optuna_runner.snapshot import Snapshot

# Stacks are sampled at this share of a trial's age, but not more often than these seconds.
SAMPLE_SHARE = 0.02
SAMPLE_S_MIN = 0.004
SAMPLES_MIN = 3
# The share of a trial's time that may follow its first use of a changing variable,
TAIL_SHARE_MAX = 0.5
# and that may lie between its overwriting a variable and reading it.
RACE_SHARE_MAX = 0.05
# So many trials run alone while none of them changes a suspected variable.
IDLE_CHECKS_MAX = 2
SILENT_WAIT_S = 10.0


class TrialProfile:
    """Where a trial has spent its time, and which variables have changed meanwhile."""

    def __init__(self, call: objective.Call) -> None:
        self.call = call
        self.began = self._sampled = time.monotonic()
        self.changed: set[str] = set()
        self.has_overlapped = False
        self.samples: collections.Counter[Position] = collections.Counter()
        self._seconds: dict[Position, float] = collections.defaultdict(float)

    def add_sample(self, position: Position) -> None:
        before, self._sampled = self._sampled, time.monotonic()
        if position:
            self.samples[position] += 1
            self._seconds[position] += self._sampled - before

    def share(self, counts: Callable[[Position], bool]) -> float:
        found = list(filter(counts, self.samples))
        if sum(self.samples[one] for one in found) < SAMPLES_MIN:
            return 0.0
        return sum(self._seconds[one] for one in found) / sum(self._seconds.values())


def readable(names: list[str]) -> str:
    """Without the parts of variables, and what makes their names unique."""
    return quoted(sorted({name.partition(" in ")[0].partition("[")[0] for name in names}))


class Conflicts:
    """For one call of optimize. `on_conflict` gets the variables because of which all further
    trials run one at a time. Without it, they always overlap."""

    def __init__(self, study: Any, function: Any, used: Dependencies, snapshot: Snapshot,
                 on_conflict: Callable[[list[str]], None] | None) -> None:
        self._study = study
        self._code = ObjectiveCode(function, used)
        self._variables = SharedVariables(used, self._code, snapshot)
        self._on_conflict = on_conflict
        self.running: set[TrialProfile] = set()  # Until they have a result.
        self._profiles: set[TrialProfile] = set()  # Until they are assessed.
        self._suspected = set(self._variables.overwritten) if on_conflict else set()
        self._idle_checks = 0
        self._last_conflict = math.inf
        self._is_confirmed = self._has_explained = False
        self._raced: dict[int, set[str]] = {}  # By the trial's number.

    @property
    def allows_overlap(self) -> bool:
        return not self._suspected and not self._is_confirmed

    def begin(self, call: objective.Call) -> TrialProfile:
        self.running.add(profile := TrialProfile(call))
        self._profiles.add(profile)
        for one in self.running if len(self.running) > 1 else ():
            one.has_overlapped = True
        return profile

    def _positions(self) -> dict[TrialProfile, Position]:
        """Those of trials whose objective has been called. They are empty once it has returned."""
        frames = sys._current_frames()
        del frames[threading.get_ident()]  # In a cycle, the frames would keep their models alive.
        return {one: () if one.call.is_told else self._code.position(frames.get(one.call.thread))
                for one in self.running if one.call.thread is not None}

    def sample(self) -> float:
        """Returns the seconds until the next sample is due."""
        if not self.running or self._on_conflict is None:
            return math.inf
        for profile, position in self._positions().items():
            profile.add_sample(position)
        age = time.monotonic() - max(one.began for one in self.running)
        if age > SILENT_WAIT_S and self._suspected and not self._has_explained:
            self._has_explained = True
            notify("further trials wait until a trial has shown whether threads can share "
                   f"{readable(list(self._suspected))}; --threads starts them at once")
        return max(SAMPLE_S_MIN * math.sqrt(len(self.running)), SAMPLE_SHARE * age)

    def _has_used(self, name: str, position: Position) -> bool:
        return self._variables[name].may_be_changed_by(self._code.symbols_at(position)[0])

    def in_use(self) -> set[str]:
        """The variables of the snapshot that a trial without a result may have changed."""
        changed = self._variables.changed()
        for profile in self._profiles:
            profile.changed |= changed
        return {self._variables[name].saved_as for profile, position in self._positions().items()
                for name in profile.changed if not position or self._has_used(name, position)}

    def _is_used_early(self, name: str, profile: TrialProfile) -> bool:
        return profile.share(lambda position: self._has_used(name, position)) > TAIL_SHARE_MAX

    def _is_read_back(self, name: str, profile: TrialProfile) -> bool:
        symbols = self._variables[name].symbols
        return profile.share(lambda position: self._has_used(name, position) and bool(
            symbols & self._code.symbols_at(position)[1])) > RACE_SHARE_MAX

    def _reused(self, names: set[str]) -> set[str]:
        """Those that may hold a trial's parameters. One that was unset may be a cache instead."""
        return {name for name in names if name in self._variables.overwritten or (
            self._variables[name].is_reused()
            and (self._is_confirmed or not self._variables[name].was_unset))}

    def assess(self, profile: TrialProfile) -> None:
        """After the snapshot that follows the trial."""
        self._profiles.remove(profile)
        if sum(profile.samples.values()) < SAMPLES_MIN:
            return
        early = {name for name in profile.changed if self._is_used_early(name, profile)}
        names = early | {name for name in self._reused(profile.changed)
                         if self._is_read_back(name, profile)}
        if not names:
            self._note_harmless(profile)
        elif early or not self._is_best(profile):  # Otherwise it may have saved the best model.
            self._note_conflict(profile, names)

    def _is_best(self, profile: TrialProfile) -> bool:
        return guarded(lambda: bool(self._study.best_trial.number == profile.call.number),
                       default=False)

    def _note_harmless(self, profile: TrialProfile) -> None:
        if self._suspected and not profile.has_overlapped:
            self._idle_checks += 1
            if self._suspected & profile.changed or self._idle_checks >= IDLE_CHECKS_MAX:
                self._suspected, self._idle_checks = set(), 0
        if profile.began > self._last_conflict and self.allows_overlap:
            self._last_conflict = math.inf
            self._raced.clear()

    def _note_conflict(self, profile: TrialProfile, names: set[str]) -> None:
        """One round of trials proves little, since it may have filled a cache."""
        if profile.has_overlapped:
            self._raced[profile.call.number] = names
        is_proven = profile.began > self._last_conflict or names & self._variables.overwritten
        if is_proven and not self._is_confirmed and self._on_conflict:
            self._is_confirmed = self._has_explained = True
            self._on_conflict(sorted(names))
        self._suspected |= self._reused(names)
        self._last_conflict = min(self._last_conflict, time.monotonic())
        if self._is_confirmed and not self.running:
            self.warn_of_races()

    def warn_of_races(self) -> None:
        raced = {number: reused for number, names in self._raced.items()
                 if (reused := self._reused(names))}
        self._raced.clear()
        if raced:
            names = readable([name for one in raced.values() for name in one])
            notify(f"{names} changed while several trials were using it, so these may have each "
                   f"other's results, as under Optuna: {', '.join(map(str, sorted(raced)))}. To "
                   "avoid that, use local variables or --slots 1")

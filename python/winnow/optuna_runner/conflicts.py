# SPDX-License-Identifier: Apache-2.0
"""Decides whether the trials of `n_jobs` may overlap, and which variables they are using.

Trials that store their results at their end may. A trial conflicts with others if it changes a
variable earlier: they may read its parameters there, and no snapshot has only finished work.
"""
from __future__ import annotations

import collections
import functools
import math
import sys
import threading
import time
from collections.abc import Callable, Iterable
from typing import Any

from winnow._inspection import guarded
from winnow.optuna_runner import objective
from winnow.optuna_runner.code_positions import ObjectiveCode, Position
from winnow.optuna_runner.process_state import ProcessState
from winnow.optuna_runner.resume import CallRecord
from winnow.optuna_runner.script import notify, quoted
from winnow.optuna_runner.shared_variables import SharedVariables

# Stacks are sampled at this share of a trial's age, but not more often than these seconds.
SAMPLE_SHARE = 0.003
SAMPLE_S_MIN = 0.004
SETTLED_SAMPLE_S_MIN = 0.05
SAMPLES_MIN = 3
# The other trials wait this long to see whether the first one changes a variable.
HEAD_START_S = 0.1
# The share of a trial's time that may lie between its overwriting a variable and reading it,
RACE_SHARE_MAX = 0.01
# that may follow its first use of a changing variable,
TAIL_SHARE_MAX = 0.1
# and that it may spend on a new best model.
BEST_SHARE_MAX = 0.5
# So many trials run alone while none of them overwrites a suspected variable.
IDLE_CHECKS_MAX = 2
# A cache is full after fewer rounds of trials.
ROUNDS_MAX = 10
SILENT_WAIT_S = 5.0
ALTERNATIVES = ("--slots N runs them at once, in processes with their own variables. --threads "
                "does so as under Optuna, where they can get each other's results")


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


def readable(names: Iterable[str]) -> str:
    """Without the parts of variables, and what makes their names unique."""
    return quoted(sorted({name.partition(" in ")[0].partition("[")[0] for name in names}))


class Conflicts:
    """For one call of optimize. `on_conflict` gets the variables because of which all further
    trials run one at a time. Without it, they always overlap."""

    def __init__(self, study: Any, function: Any, call: CallRecord,
                 warn_once: Callable[[str, str], None],
                 on_conflict: Callable[[list[str]], None] | None) -> None:
        self._study = study
        self._call = call
        self._snapshot = call.snapshot
        self._code = ObjectiveCode(function, call.objective_uses)
        self._variables = SharedVariables(call.objective_uses, self._code, call.snapshot)
        self._process = ProcessState(self._code.symbols, warn_once)
        self._warn_once = warn_once
        self._on_conflict = on_conflict
        self.running: set[TrialProfile] = set()  # Until they have a result.
        self._profiles: set[TrialProfile] = set()  # Until they are assessed.
        self._suspected = self._variables.overwritten | self._variables.unbuilt
        self._has_head_start = self._variables.may_change
        self._is_confirmed = self._has_assessed = False
        self._idle_checks = 0
        self._rounds = 0  # Successive ones with a conflict.
        self._round_began = -math.inf
        self._raced: dict[int, set[str]] = {}  # By the trial's number.
        if on_conflict is None and (names := readable(self._variables.overwritten)):
            warn_once(f"forced {names}", f"the objective sets and then reads {names}, so with "
                      "--threads, trials can get each other's results. --slots N avoids that")

    @property
    def is_taking_turns(self) -> bool:
        return self._on_conflict is not None and (self._is_confirmed or bool(self._suspected))

    @property
    def allows_overlap(self) -> bool:
        return self._on_conflict is None or not (self.is_taking_turns or self._has_head_start)

    @property
    def is_saved(self) -> bool:
        """Whether no trial was using a variable during the last snapshot."""
        return not self._call.stored.get("in_use")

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
        return {one: () if one.call.has_ended else self._code.position(frames.get(one.call.thread))
                for one in self.running if one.call.thread is not None}

    def _end_head_start(self) -> None:
        self._has_head_start = False
        self._snapshot.check()
        self._suspected |= {name for name in self._note_changes()
                            if not self._variables[name].was_unset}

    def _explain_wait(self, age: float) -> None:
        """A short check goes without saying."""
        if self._suspected and not self._is_confirmed and (self._rounds > 1 or age > SILENT_WAIT_S):
            self._warn_once("turns", "trials run one at a time until one shows that threads can "
                            f"share {readable(self._suspected)}. {ALTERNATIVES}")

    def sample(self) -> float:
        """Returns the seconds until the next sample is due."""
        is_settled = (self._has_assessed and self.allows_overlap and not self._rounds
                      and not self._process.watched and not self._variables.overwritten)
        if not self.running or self._on_conflict is None or (
                is_settled and not self._snapshot.changed_names()):
            return math.inf
        positions = self._positions()
        for profile, position in positions.items():
            profile.add_sample(position)
        if self._process.watched:
            self._process.check([self._code.symbols_at(one)[0] for one in positions.values()])
        age = time.monotonic() - max(one.began for one in self.running)
        if self._has_head_start and age > HEAD_START_S:
            self._end_head_start()
        self._explain_wait(age)
        shortest = SETTLED_SAMPLE_S_MIN if is_settled else SAMPLE_S_MIN
        return max(shortest * math.sqrt(len(self.running)), SAMPLE_SHARE * age)

    def _note_changes(self) -> set[str]:
        changed = self._variables.changed()
        for profile in self._profiles:
            profile.changed |= changed
        return changed

    def _has_used(self, name: str, position: Position) -> bool:
        return self._variables[name].may_be_changed_by(self._code.symbols_at(position)[0])

    def in_use(self, ending: objective.Call | None) -> set[str]:
        """The variables of the snapshot that a trial without a result may have changed. `ending`
        is about to get one."""
        self._note_changes()
        return {self._variables[name].saved_as for profile, position in self._positions().items()
                if profile.call is not ending
                for name in profile.changed if not position or self._has_used(name, position)}

    def _is_read_back(self, name: str, profile: TrialProfile) -> bool:
        symbols = self._variables[name].symbols
        return profile.share(lambda position: self._has_used(name, position) and bool(
            symbols & self._code.symbols_at(position)[1])) > RACE_SHARE_MAX

    def _reused(self, names: set[str]) -> set[str]:
        """Those that may hold a trial's parameters. One that was unset may be a cache instead."""
        return {name for name in names if name in self._variables.overwritten or (
            self._variables[name].is_reused()
            and (self._rounds > 1 or not self._variables[name].was_unset))}

    def assess(self, profile: TrialProfile) -> None:
        """After the snapshot that follows the trial."""
        self._profiles.remove(profile)
        self._has_assessed = True
        if self._on_conflict is None or (
                profile.changed and sum(profile.samples.values()) < SAMPLES_MIN):
            return
        tails = {name: profile.share(functools.partial(self._has_used, name))
                 for name in profile.changed}
        names = {name for name, share in tails.items() if share > TAIL_SHARE_MAX}
        names |= {name for name in self._reused(profile.changed)
                  if self._is_read_back(name, profile)}
        if names and profile.has_overlapped:
            self._raced[profile.call.number] = names
        if not names:
            self._note_harmless(profile)
        elif max(tails.values()) > BEST_SHARE_MAX or not self._is_best(profile):
            if self._note_conflict(profile, names) and not self._is_confirmed:
                self._is_confirmed = True
                self._on_conflict(sorted(names))
        if self._is_confirmed and not self.running:
            self.warn_of_races()

    def _is_best(self, profile: TrialProfile) -> bool:
        return guarded(lambda: bool(self._study.best_trial.number == profile.call.number),
                       default=False)

    def _note_harmless(self, profile: TrialProfile) -> None:
        self._has_head_start = False
        if self._suspected and not profile.has_overlapped:
            self._idle_checks += 1
            unseen = self._reused(self._suspected - self._variables.unbuilt) - profile.changed
            if not unseen or self._idle_checks >= IDLE_CHECKS_MAX:
                self._suspected, self._idle_checks = set(), 0
        if profile.began > self._round_began and self.allows_overlap:
            self._rounds = 0
            self._raced.clear()

    def _note_conflict(self, profile: TrialProfile, names: set[str]) -> bool:
        """Returns whether it will last. One round of trials may just have filled a cache."""
        if profile.began > self._round_began:
            self._rounds, self._round_began = self._rounds + 1, time.monotonic()
        self._suspected |= names if self._rounds > 1 else self._reused(names)
        if profile.has_overlapped:
            return False
        return bool(names & self._variables.overwritten) or (
            self._rounds >= (2 if self._reused(names) else ROUNDS_MAX))

    def warn_of_races(self) -> None:
        raced = {number: reused for number, names in self._raced.items()
                 if (reused := self._reused(names))}
        self._raced.clear()
        if raced and self._rounds:
            names = readable([name for one in raced.values() for name in one])
            notify(f"{names} changed while several trials were using it, so these may have each "
                   f"other's results, as under Optuna: {', '.join(map(str, sorted(raced)))}. To "
                   "avoid that, use local variables or --slots 1")

# SPDX-License-Identifier: Apache-2.0
"""Passes a trial's intermediate values to winnow's pruner, and asks for its decision."""
from __future__ import annotations

import math
import time
from typing import Any

import optuna

from winnow.optuna_runner import sweep_file
from winnow.optuna_runner.trials import agent

# winnow's pruners that decide like Optuna's for finite values. Theirs change nothing when asked.
EQUIVALENT_PRUNERS = "none", "median", "percentile", "threshold"
BATCH_S = 0.1


class AgentPruner(optuna.pruners.BasePruner):
    """Waking the agent and the coordinator takes about 2 ms from a step. With an `equivalent`
    pruner of the script, quicker steps than BATCH_S are sent together until that one prunes."""

    def __init__(self, equivalent: Any = None) -> None:
        self._equivalent = equivalent
        self._unsent: list[tuple[float, int]] = []
        self._sent_at = -math.inf

    def report(self, value: float, step: int) -> None:
        self._unsent.append((value, step))
        if self._equivalent is None or not math.isfinite(value) or (
                time.monotonic() - self._sent_at >= BATCH_S):
            self.send()

    def send(self) -> None:
        unsent, self._unsent, self._sent_at = self._unsent, [], time.monotonic()
        for value, step in unsent:
            agent.log_metric(sweep_file.STEP_METRIC, value, step)

    def prune(self, study: Any, trial: Any) -> bool:
        if self._unsent and not self._equivalent.prune(study, trial):
            return False
        self.send()
        return agent.should_stop()

# SPDX-License-Identifier: Apache-2.0
"""Runs the objective for one trial, wherever `local` or the pool has put it.

| Where | Modules |
| --- | --- |
| Anywhere | objective, pruning, storages, agent, attempts, trial_warnings |
| Delegated by the agent's process | local, server |
| In the driver | driver_trials |
| In its threads, for `n_jobs` | threads, thread_context, conflicts |
| In a fork of it | workers, separate, history |
| In a new run of the script | replay, reruns, separate, history |
"""

__all__ = ["agent", "attempts", "conflicts", "driver_trials", "local", "objective", "pruning",
           "replay", "server", "threads", "trial_warnings"]

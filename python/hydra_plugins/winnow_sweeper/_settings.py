# SPDX-License-Identifier: Apache-2.0
"""The keys of `hydra.sweeper`. Those that Hydra's Optuna sweeper also has keep their meaning."""
from dataclasses import dataclass, field
from typing import Any, Optional

# Set for trials, which start the application with the same arguments as the search.
TRIAL_VARIABLE = "WINNOW_HYDRA_TRIAL"
SAMPLERS = ("auto", "tpe", "random", "grid", "cmaes", "qmc", "gp")


class SettingsError(ValueError):
    """The sweeper's settings or overrides cannot be used."""


def _empty_map() -> Optional[dict[str, Any]]:
    """Not None, because an override cannot add keys to None."""
    return {}


@dataclass
class Settings:
    params: Optional[dict[str, Any]] = field(default_factory=_empty_map)
    direction: Any = "minimize"
    n_trials: Optional[int] = None
    n_jobs: Optional[int] = None
    # Missing, so that the default of the config group `hydra/sweeper/sampler` applies.
    sampler: Any = "???"
    study_name: Optional[str] = None
    max_failure_rate: Optional[float] = None
    search_space: Optional[dict[str, Any]] = field(default_factory=_empty_map)
    storage: Any = None
    custom_search_space: Optional[str] = None

    seed: Optional[int] = None
    pruner: Any = None
    metric: Optional[str] = None
    home: Optional[str] = None
    pool: Any = None
    new: bool = False
    options: list[Any] = field(default_factory=list)
    sweep: dict[str, Any] = field(default_factory=dict)

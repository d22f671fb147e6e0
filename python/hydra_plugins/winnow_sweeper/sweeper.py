# SPDX-License-Identifier: Apache-2.0
"""Registers the sweeper and its configs with Hydra."""
# No `from __future__ import annotations`: Hydra executes this module before it is in sys.modules,
# where dataclasses would look it up to evaluate annotations.
import os
from dataclasses import dataclass, field
from typing import Any

from hydra.core.config_store import ConfigStore
from hydra.errors import CompactHydraException
from hydra.plugins.sweeper import Sweeper

from ._settings import SAMPLERS, TRIAL_VARIABLE, Settings, SettingsError


class WinnowSweeper(Sweeper):
    def __init__(self, **settings: Any) -> None:
        self._settings = Settings(**settings)

    def setup(self, *, hydra_context: Any, task_function: Any, config: Any) -> None:
        self.hydra_context = hydra_context
        self.config = config
        self._task_function = task_function

    def sweep(self, arguments: list[str]) -> None:
        if TRIAL_VARIABLE in os.environ:
            from ._trial import run_trial
            run_trial(self.hydra_context.config_loader, self.config, self._task_function)
        from winnow import WinnowError

        from ._search import run_search
        try:
            run_search(self.hydra_context.config_loader, self.config, self._settings, arguments)
        except (SettingsError, WinnowError) as error:
            raise CompactHydraException(f"winnow: {error}") from None


@dataclass
class WinnowSweeperConf(Settings):
    _target_: str = f"{__name__}.WinnowSweeper"
    # A sampler's `_target_` only names it; Optuna need not be installed.
    _recursive_: bool = False
    _convert_: str = "all"
    defaults: list[Any] = field(default_factory=lambda: [{"sampler": "auto"}])


def _register() -> None:
    store = ConfigStore.instance()
    store.store(group="hydra/sweeper", name="winnow", node=WinnowSweeperConf, provider="winnow")
    # The Optuna sweeper has the same group and needs its own configs, which work here too.
    taken = store.repo["hydra"]["sweeper"].get("sampler", {})
    for name in SAMPLERS:
        if f"{name}.yaml" not in taken:
            store.store(group="hydra/sweeper/sampler", name=name, provider="winnow",
                        node={"name": name, "seed": None})


_register()

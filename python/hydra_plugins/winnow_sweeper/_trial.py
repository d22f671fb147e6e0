# SPDX-License-Identifier: Apache-2.0
"""A trial: runs one job of the multirun as Hydra's basic launcher would, and reports its result."""
from __future__ import annotations

import json
import os
import sys
import traceback
from typing import Any, NoReturn

from hydra._internal.callbacks import Callbacks
from hydra.core.utils import run_job
from hydra.types import HydraContext
from omegaconf import OmegaConf, open_dict

import winnow

from ._settings import TRIAL_VARIABLE
from ._values import job_overrides, objective_values

# Lightning starts the same command again for each further GPU. Only the first process reports.
PID_VARIABLE = "WINNOW_HYDRA_PID"


def cached_values(config: Any) -> list[Any]:
    """The results of cached resolvers, which all jobs of a multirun share."""
    return [[resolver, list(arguments), value]
            for resolver, results in OmegaConf.get_cache(config).items()
            for arguments, value in results.items() if isinstance(value, (str, int, float))]


def restore_cached_values(config: Any, values: list[Any]) -> None:
    for resolver, arguments, value in values:
        OmegaConf.get_cache(config)[resolver][tuple(arguments)] = value


def _job_config(loader: Any, master: Any, plan: dict[str, Any]) -> Any:
    restore_cached_values(master, plan["cache"])
    given = OmegaConf.to_container(master.hydra.overrides.hydra)
    master.hydra.overrides.hydra = [line for line in given if line not in plan["added"]]
    config = loader.load_sweep_config(master, job_overrides(plan["template"], winnow.params()))
    with open_dict(config):
        config.hydra.job.id = config.hydra.job.num = int(os.environ["WINNOW_TRIAL"])
    repeat = os.environ.get("WINNOW_REPEAT", "1")
    if repeat != "1":
        subdir = OmegaConf.to_container(config.hydra.sweep)["subdir"]
        config.hydra.sweep.subdir = f"{subdir}.{repeat}"
    return config


def run_trial(loader: Any, master: Any, task_function: Any) -> NoReturn:
    """Exits, so that code after the multirun runs only in the process that the user started."""
    plan = json.loads(os.environ[TRIAL_VARIABLE])
    reports = os.environ.setdefault(PID_VARIABLE, str(os.getpid())) == str(os.getpid())
    # Hydra's own error report ends with a hint, but a failure is shown by its last line.
    try:
        config = _job_config(loader, master, plan)
        context = HydraContext(config_loader=loader, callbacks=Callbacks(config))
        returned = run_job(hydra_context=context, task_function=task_function, config=config,
                           job_dir_key="hydra.sweep.dir",
                           job_subdir_key="hydra.sweep.subdir").return_value
    except Exception:
        traceback.print_exc()
        sys.exit(1)
    if reports:
        try:
            metrics = objective_values(returned, plan["objectives"])
        except ValueError as error:
            sys.exit(f"ValueError: {error}")
        winnow.report(None, **metrics)
    sys.exit(0)

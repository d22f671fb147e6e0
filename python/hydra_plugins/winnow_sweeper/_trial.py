# SPDX-License-Identifier: Apache-2.0
"""A trial: runs one job of the multirun as Hydra's basic launcher would, and reports its result."""
from __future__ import annotations

import contextlib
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

from . import _application, _used_files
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


def _subdir_suffix(plan: dict[str, Any]) -> str:
    """Repeats, and other sweeps with this command such as that of `winnow reproduce`, must not
    overwrite the files of the trial with the same number."""
    repeat, sweep, owner = os.environ.get("WINNOW_REPEAT", "1"), os.environ["WINNOW_SWEEP"], ""
    with contextlib.suppress(FileNotFoundError), open(plan["id_file"], encoding="ascii") as file:
        owner = file.read()
    return ("" if repeat == "1" else f".{repeat}") + \
        ("" if owner in ("", sweep) else f".again-{sweep[:8]}")


def _job_config(loader: Any, master: Any, plan: dict[str, Any]) -> Any:
    restore_cached_values(master, plan["cache"])
    given = OmegaConf.to_container(master.hydra.overrides.hydra)
    master.hydra.overrides.hydra = [line for line in given if line not in plan["added"]]
    config = loader.load_sweep_config(master, job_overrides(plan["template"], winnow.params()))
    with open_dict(config):
        config.hydra.job.id = config.hydra.job.num = int(os.environ["WINNOW_TRIAL"])
    if suffix := _subdir_suffix(plan):
        subdir = OmegaConf.to_container(config.hydra.sweep)["subdir"]
        config.hydra.sweep.subdir = f"{subdir}{suffix}"
    return config


def run_trial(loader: Any, master: Any, task_function: Any) -> NoReturn:
    """Exits, so that code after the multirun runs only in the process that the user started."""
    plan = json.loads(os.environ[TRIAL_VARIABLE])
    reports = os.environ.setdefault(PID_VARIABLE, str(os.getpid())) == str(os.getpid())
    directory = plan["directory"]
    used: set[str] = set()

    def record_files(stage: str, configs: set[str]) -> None:
        paths = {*configs, *_application.source_files(None, directory)} - used
        used.update(paths)
        if reports:
            _used_files.record(stage, paths, directory)

    # Hydra's own error report ends with a hint, but a failure is shown by its last line.
    try:
        with _used_files.opened_configs() as configs:
            config = _job_config(loader, master, plan)
        record_files("start", configs)
        context = HydraContext(config_loader=loader, callbacks=Callbacks(config))
        returned = run_job(hydra_context=context, task_function=task_function, config=config,
                           job_dir_key="hydra.sweep.dir",
                           job_subdir_key="hydra.sweep.subdir").return_value
    except Exception as error:
        traceback.print_exc()
        first, *more = str(error).strip().splitlines() or [""]
        sys.exit(f"{type(error).__name__}: {first}" if more else 1)
    finally:
        record_files("end", set())
    if reports:
        try:
            metrics = objective_values(returned, plan["objectives"])
        except ValueError as error:
            sys.exit(f"ValueError: {error}")
        # An unfinished line would be read when the process ends, and so after the result.
        for descriptor, stream in (1, sys.stdout), (2, sys.stderr):
            with contextlib.suppress(AttributeError, OSError, ValueError):
                stream.flush()
                os.write(descriptor, b"\n")
        winnow.report(None, **metrics)
    sys.exit(0)

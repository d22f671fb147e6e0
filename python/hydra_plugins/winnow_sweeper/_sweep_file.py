# SPDX-License-Identifier: Apache-2.0
"""Converts the sweeper's settings to a sweep file and the options of `winnow run`."""
from __future__ import annotations

import contextlib
import json
import logging
import math
import os
import re
from typing import Any

from ._settings import SAMPLERS, Settings, SettingsError
from ._values import objective_names

log = logging.getLogger("winnow")

# The default of Hydra's Optuna sweeper.
TRIALS_DEFAULT = 20
GOALS = {"minimize": "min", "maximize": "max", "min": "min", "max": "max"}
SAMPLER_ALIASES = {"motpe": "tpe", "nsgaii": "auto", "nsgaiii": "auto"}
OPTUNA_OPTIONS = {
    "tpe": {"n_startup_trials": "startup_trials", "n_ei_candidates": "candidates",
            "multivariate": "multivariate", "prior_weight": "prior_weight"},
    "cmaes": {"n_startup_trials": "startup_trials", "popsize": "population"},
}
# Keys of a sweep file that follow from the application, with what to use instead.
RESERVED_KEYS = {
    "sweep": "remove it", "command": "remove it", "config": "remove it", "open": "remove it",
    "name": "use hydra.sweeper.study_name", "objectives": "use hydra.sweeper.direction",
    "pools": "use hydra.sweeper.pool", "matrix": "use a sweep file and `winnow run`",
    "objective.metric": "return the objective from the main function",
    "objective.goal": "use hydra.sweeper.direction",
}


def merged(base: dict[str, Any], extra: dict[str, Any]) -> dict[str, Any]:
    result = dict(base)
    for key, value in extra.items():
        both = isinstance(value, dict) and isinstance(base.get(key), dict)
        result[key] = merged(base[key], value) if both else value
    return result


def _given(values: dict[str, Any]) -> dict[str, Any]:
    return {key: value for key, value in values.items() if value is not None}


def _section(settings: Settings, key: str) -> dict[str, Any]:
    section = settings.sweep.get(key, {})
    if not isinstance(section, dict):
        raise SettingsError(f"hydra.sweeper.sweep.{key} must be a map")
    return section


def search_section(settings: Settings) -> dict[str, Any]:
    sampler = settings.sampler
    options = _given(sampler if isinstance(sampler, dict) else {"name": sampler})
    target = options.pop("_target_", None)
    options.pop("_partial_", None)
    given = str(options.pop("name", "auto"))
    given = str(target).rpartition(".")[2] if target else given
    name = given.lower().removesuffix("sampler")
    # Optuna's default is TPE, so its users need not name the sampler to set its options.
    if name == "auto" and options.keys() & OPTUNA_OPTIONS["tpe"].keys():
        name = "tpe"
    name = SAMPLER_ALIASES.get(name, name)
    if name not in SAMPLERS:
        raise SettingsError(f"the sampler '{given}' is not supported; choose from "
                            f"{', '.join(SAMPLERS)}")
    known = {"seed": "seed", **OPTUNA_OPTIONS.get(name, {})}
    ignored = sorted(options.keys() - known.keys()) if target else []
    if ignored:
        log.warning(f"ignoring these options of {given}: {', '.join(ignored)}")
    search = {known.get(key, key): value for key, value in options.items() if key not in ignored}
    if name == "tpe" and search.get("startup_trials") == 0:
        search["startup_trials"] = 1
    return {"sampler": name, **search, **_given({"seed": settings.seed}),
            **_section(settings, "search")}


def goals(settings: Settings) -> list[str]:
    direction = settings.direction
    names = [str(name).lower() for name in
             (direction if isinstance(direction, list) else [direction])]
    if not names or any(name not in GOALS for name in names):
        raise SettingsError(f"hydra.sweeper.direction is {direction!r}; expected minimize, "
                            "maximize or a list of these")
    return [GOALS[name] for name in names]


def _stop_section(settings: Settings) -> dict[str, Any]:
    pruner = settings.pruner
    stop = _given({"metric": settings.metric,
                   **(pruner if isinstance(pruner, dict) else {"pruner": pruner}),
                   **_section(settings, "stop")})
    if stop.get("pruner", "none") == "none":
        if stop.keys() - {"metric", "pruner"}:
            raise SettingsError("hydra.sweeper.pruner has options, but no key 'pruner'")
        if stop.keys() == {"metric"}:
            log.warning("hydra.sweeper.metric has no effect without hydra.sweeper.pruner; the "
                        "objective is the return value")
        return {}
    if "metric" not in stop:
        raise SettingsError("a pruner needs a learning curve: set hydra.sweeper.metric to a "
                            "metric that the application prints or passes to winnow.report")
    return stop


def _budget_section(settings: Settings, grid: bool) -> dict[str, Any]:
    extra = _section(settings, "budget")
    if settings.n_trials is not None and settings.n_trials < 1:
        raise SettingsError(f"hydra.sweeper.n_trials is {settings.n_trials}; expected at least 1")
    is_bounded = grid or extra.keys() & {"trials", "time", "patience", "gain"}
    trials = settings.n_trials or (None if is_bounded else TRIALS_DEFAULT)
    # As in Optuna, failed trials count.
    budget: dict[str, Any] = {} if trials is None else {"trials": trials, "count": "all"}
    if settings.max_failure_rate is not None:
        if not 0 <= settings.max_failure_rate <= 1:
            raise SettingsError("hydra.sweeper.max_failure_rate must be between 0 and 1")
        budget["failures"] = {"max": settings.max_failure_rate}
    return merged(budget, extra)


def _parallel(settings: Settings) -> int | None:
    if settings.n_jobs is not None and settings.n_jobs < 1 and settings.n_jobs != -1:
        raise SettingsError(f"hydra.sweeper.n_jobs is {settings.n_jobs}; expected at least 1, or "
                            "-1 for no limit")
    # As in a multirun, trials share the directory, so they overlap only on request.
    return None if settings.n_jobs == -1 else settings.n_jobs or 1


def _check_extra_keys(settings: Settings, parameters: dict[str, Any]) -> None:
    keys = [*settings.sweep, *(f"objective.{key}" for key in _section(settings, "objective"))]
    for key in keys:
        if key in RESERVED_KEYS:
            raise SettingsError(f"hydra.sweeper.sweep.{key} cannot be set: {RESERVED_KEYS[key]}")
    for name in _section(settings, "space"):
        if name not in parameters:
            raise SettingsError(f"hydra.sweeper.sweep.space has '{name}', which is not searched; "
                                f"the parameters are {', '.join(parameters)}")
    if settings.custom_search_space:
        raise SettingsError("hydra.sweeper.custom_search_space is not supported; for conditional "
                            "parameters, set `when` in hydra.sweeper.sweep.space")
    if settings.storage is not None:
        log.warning("ignoring hydra.sweeper.storage: the results are stored in winnow's home")


def sweep_name(settings: Settings, job_name: str) -> str:
    name = re.sub(r"[^A-Za-z0-9._-]", "-", settings.study_name or job_name)[:120]
    return name if name[:1].isalnum() and name != "last" else f"hydra-{name}"


def _located(source: Any, directory: str) -> Any:
    """Makes the paths of `import` absolute, because the user does not choose where the sweep file
    is written."""
    if isinstance(source, list):
        return [_located(item, directory) for item in source]
    if not isinstance(source, dict) or not isinstance(source.get("file"), str):
        return source
    path = re.sub(r"^sqlite(?:\+\w+)?:///(?:file:)?([^?]*).*", r"\1", source["file"])
    return source if "://" in path else {**source, "file": os.path.join(directory, path)}


def sweep_file(settings: Settings, parameters: dict[str, Any], search: dict[str, Any],
               directory: str) -> dict[str, Any]:
    """All keys but `name` and `command`."""
    _check_extra_keys(settings, parameters)
    directions = goals(settings)
    objectives = [{"metric": metric, "goal": goal}
                  for metric, goal in zip(objective_names(len(directions)), directions)]
    is_single = len(objectives) == 1
    file = merged({
        "sweep": 1,
        # Like a multirun, trials use the files and the interpreter where they are.
        "project": {"path": directory, "package": False, "env": "system"},
        "objective" if is_single else "objectives": objectives[0] if is_single else objectives,
        "space": parameters,
        "run": _given({"parallel": _parallel(settings), "preload": True}),
        **_given({"pools": settings.pool}),
    }, settings.sweep)
    if "import" in file:
        file["import"] = _located(file["import"], directory)
    file.update(search=search, stop=_stop_section(settings),
                budget=_budget_section(settings, search["sampler"] == "grid"))
    return {key: value for key, value in file.items() if value != {}}


def _count_values(parameter: Any) -> int:
    """0 for an interval or a conditional parameter."""
    if not isinstance(parameter, dict) or "when" in parameter:
        return 0
    if "step" in parameter:
        with contextlib.suppress(TypeError, ValueError, KeyError, ZeroDivisionError):
            low, high = parameter.get("int") or parameter["float"]
            return int(round((high - low) / parameter["step"])) + 1
    return len(parameter.get("choice", ()))


def partial_grid_note(file: dict[str, Any]) -> str | None:
    """Hydra's own sweeper runs every combination, so users may expect that here too."""
    points = math.prod(map(_count_values, file.get("space", {}).values()))
    trials = file.get("budget", {}).get("trials")
    if not isinstance(trials, int) or trials >= points or file.keys() & {"forbid", "order", "sum"}:
        return None
    return (f"only {trials} of the {points} combinations will run; set hydra.sweeper.n_trials="
            f"{points} for all of them, or use `matrix` in a sweep file to tune each method or "
            "dataset separately")


def run_options(settings: Settings) -> list[str]:
    options = [str(word) for word in settings.options]
    own = options[:options.index("--")] if "--" in options else options
    names = {word.partition("=")[0] for word in own}
    for option, key in (("--set", "sweep"), ("--new", "new")):
        if option in names:
            raise SettingsError(f"hydra.sweeper.options has {option}; use hydra.sweeper.{key}")
    words = [] if settings.home is None else [f"--home={settings.home}"]
    has_pool = settings.pool is not None or "--pool" in names
    if settings.n_jobs and _parallel(settings) and not has_pool and "--slots" not in names:
        words.append(f"--slots={settings.n_jobs}")
    return words + options


def file_text(file: dict[str, Any]) -> str:
    lines = [f"{key}: {json.dumps(value, ensure_ascii=False)}\n" for key, value in file.items()]
    return "".join(["# Written by the Hydra sweeper. Trials read their overrides from "
                    "WINNOW_PARAMS.\n", *lines])

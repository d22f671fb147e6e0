# SPDX-License-Identifier: Apache-2.0
"""Translates a study's objectives, sampler and pruner into a sweep file."""
from __future__ import annotations

import copy
import functools
import hashlib
import inspect
import json
import math
import os
import re
import sys
import weakref
from typing import Any

from winnow._optuna_import import named_constraints, write_study
from winnow.optuna_runner.script import Refused
from winnow.optuna_runner.state import ORIGIN, all_trials

TRIALS_MAX = 100_000_000
# An import is limited to 5 MiB.
HISTORY_VALUES_MAX = 40_000
STEP_METRIC = "intermediate"
CONSTRAINT_METRIC = "constraint"
# See core/optuna_tags.h.
NUMBER_TAG = "optuna.number"
EARLIER_TAG = "optuna.earlier"

# Keys that the script determines.
_RESERVED_KEYS = {"command", "config", "constraints", "enqueue", "forbid", "metrics", "objective",
                  "objectives", "open", "order", "repeats", "space", "sum", "wandb"}

# Keys that work without a process for each trial.
_DELEGATED_KEYS = ("budget.", "experiment", "notify", "run.parallel", "run.priority", "run.weight",
                   "run.resources.cpus", "run.resources.gpus", "search.", "stop.", "table", "tags")

# Optuna's sampler: winnow's, and the constructor arguments that become its options. The cells of
# a grid are assigned by the driver.
_SAMPLERS: dict[str, tuple[str, dict[str, str]]] = {
    "TPESampler": ("auto", {"n_startup_trials": "startup_trials", "n_ei_candidates": "candidates",
                            "prior_weight": "prior_weight"}),
    "NSGAIISampler": ("auto", {}),
    "NSGAIIISampler": ("auto", {}),
    "GPSampler": ("gp", {"n_startup_trials": "startup_trials"}),
    "CmaEsSampler": ("cmaes", {"n_startup_trials": "startup_trials", "popsize": "population",
                               "sigma0": "sigma", "restart_strategy": "restarts"}),
    "QMCSampler": ("qmc", {"qmc_type": "sequence", "scramble": "scramble"}),
    "RandomSampler": ("random", {}),
    "GridSampler": ("random", {}),
}
# Arguments that are applied elsewhere, or that request what winnow's samplers always do.
_HANDLED_ARGUMENTS = {"self", "seed", "constraints_func", "search_space", "multivariate", "group",
                      "constant_liar", "warn_independent_sampling", "warn_asynchronous_seeding"}
_OPTION_RANGES = {("tpe", "startup_trials"): (1, 10**6), ("gp", "startup_trials"): (2, 10**6),
                  ("cmaes", "population"): (4, 10**4), ("cmaes", "sigma"): (1e-6, 1)}
_FLOAT_OPTIONS = {"percentile", "min_delta", "lower", "upper", "p"}
_STEP_OPTIONS = {"warmup", "interval", "min", "max"}

_PERCENTILE = {"_n_startup_trials": "startup_trials", "_n_warmup_steps": "warmup",
               "_interval_steps": "interval", "_n_min_trials": "min_trials"}
_HALVING = {"_min_resource": "min", "_reduction_factor": "eta", "_bootstrap_count": "bootstrap"}
# Optuna's pruner: winnow's, and the attributes that become its options.
_PRUNERS: dict[str, tuple[str, dict[str, str]]] = {
    "NopPruner": ("none", {}),
    "MedianPruner": ("median", _PERCENTILE),
    "PercentilePruner": ("percentile", {**_PERCENTILE, "_percentile": "percentile"}),
    "SuccessiveHalvingPruner": ("asha", {**_HALVING, "_min_early_stopping_rate": "early"}),
    "HyperbandPruner": ("hyperband", {**_HALVING, "_max_resource": "max"}),
    "PatientPruner": ("patience", {"_patience": "patience", "_min_delta": "min_delta"}),
    "ThresholdPruner": ("threshold", {"_lower": "lower", "_upper": "upper",
                                      "_n_warmup_steps": "warmup", "_interval_steps": "interval"}),
    "WilcoxonPruner": ("wilcoxon", {"_p_threshold": "p", "_n_startup_steps": "startup_steps"}),
}

# The constructor arguments of each sampler that differ from their defaults.
_arguments: weakref.WeakKeyDictionary[Any, dict[str, Any]] = weakref.WeakKeyDictionary()
# The studies that have used each seeded sampler.
_studies: weakref.WeakKeyDictionary[Any, list[Any]] = weakref.WeakKeyDictionary()


class Options:
    """The options of `winnow run`, each as `--name` or `--name=value`. `--submit=WORD` is
    an argument of the pool's submit command."""

    def __init__(self, words: list[str]) -> None:
        given = dict(word.partition("=")[::2] for word in words)
        self.settings = dict(word.removeprefix("--set=").partition("=")[::2]
                             for word in words if word.startswith("--set="))
        self.directory = os.getcwd()
        self.home = os.path.abspath(given.get("--home") or os.environ.get("WINNOW_HOME")
                                    or ".winnow")
        self.new = "--new" in given
        self.quiet = "--quiet" in given
        self.pool = given.get("--pool")
        self.shares_directory = self.pool not in ("ssh", "kubernetes")
        self.study_only = "--study-only" in given
        self.forces_threads = "--threads" in given
        self._limits = {given.get("--slots"), self.settings.get("run.parallel")} - {None}
        has_resources = bool(given.keys() & {"--cpus", "--gpus"}) or any(
            key.startswith("run.resources") for key in self.settings)
        # Whether they leave it to the script how many trials run at a time.
        self.is_default = self.pool is None and not self._limits and not has_resources
        separating = ["--pool"] if self.pool is not None else []
        separating += [f"--set {key}" for key in self.settings
                       if not key.startswith(_DELEGATED_KEYS)]
        self.can_delegate = not separating
        if "run.resources.gpus" in self.settings:
            separating.append("--set run.resources.gpus")
        elif given.get("--gpus"):
            separating.append("--gpus")
        self.uses_driver = not separating and self.is_sequential(n_jobs=1)
        if self.forces_threads and not (self.is_default and self.uses_driver):
            raise Refused("--threads runs the script's n_jobs trials in its own process, so it "
                          "does not go with options such as --slots, --pool or resources")
        # For messages: the options with which trials run in the script's process.
        self.for_driver = "--slots 1"
        if separating:
            self.for_driver += " without " + " and ".join(separating)
        self.run_words = [word for word in words
                          if word not in ("--new", "--study-only", "--threads")
                          and not word.startswith(("--home=", "--set=budget.trials=", "--submit="))]
        self.run_words += ["--", *(word.removeprefix("--submit=") for word in words
                                   if word.startswith("--submit="))]
        for key in self.settings:
            if key in ("search", "stop", "budget", "project"):
                raise Refused(f"--set {key} would replace all of its keys; set single keys, "
                              f"as in --set {key}.KEY=VALUE")
            if (key.partition(".")[0] in _RESERVED_KEYS or key in (".name", "budget.count")
                    or (key == "name" and self.pool is None)):
                raise Refused(f"--set {key} is not supported: the script determines it")
        trials = self.settings.get("budget.trials")
        if trials is not None and not re.fullmatch("[1-9][0-9]{0,7}", trials):
            raise Refused(f"--set budget.trials is '{trials}', expected a positive integer")
        self.n_trials = None if trials is None else int(trials)

    @property
    def keeps_files(self) -> bool:
        return any(key.startswith("keep_files") and value.lower() != "false"
                   for key, value in self.settings.items())

    def is_sequential(self, n_jobs: int) -> bool:
        return n_jobs == 1 if self.is_default else self.pool is None and "1" in self._limits


def record_sampler_arguments(optuna: Any) -> None:
    """Samplers keep neither their seed nor which options were given. Wrapping __init__ would
    make Optuna's warnings point here instead of at the script."""
    def recording(original: Any) -> Any:
        signature = inspect.signature(original)

        @functools.wraps(original)
        def __new__(cls: Any, *args: Any, **kwargs: Any) -> Any:
            self = object.__new__(cls)
            given = {**dict(zip(list(signature.parameters)[1:], args)), **kwargs}
            defaults = {name: item.default for name, item in signature.parameters.items()}
            _arguments[self] = {
                name: value for name, value in given.items() if value is not defaults.get(name)
                and not (isinstance(value, (int, float, str)) and value == defaults.get(name))}
            return self
        return staticmethod(__new__)

    for name in _SAMPLERS:
        if hasattr(optuna.samplers, name):
            sampler = getattr(optuna.samplers, name)
            sampler.__new__ = recording(sampler.__init__)


def optuna_class(value: Any) -> str | None:
    """The name of one of Optuna's own classes. Subclasses may behave differently."""
    kind = type(value)
    return kind.__name__ if kind.__module__.startswith(
        ("optuna.samplers.", "optuna.pruners.")) else None


def base_sampler(sampler: Any) -> tuple[Any, dict[str, Any]]:
    """The sampler inside any PartialFixedSampler, and the parameters that those fix."""
    fixed: dict[str, Any] = {}
    while optuna_class(sampler) == "PartialFixedSampler":
        fixed = {**sampler._fixed_params, **fixed}
        sampler = sampler._base_sampler
    return sampler, fixed


def sampler_seed(study: Any) -> Any:
    sampler = base_sampler(study.sampler)[0]
    return _arguments.get(sampler, {}).get("seed") if optuna_class(sampler) else None


def constraints_function(study: Any) -> Any:
    return getattr(base_sampler(study.sampler)[0], "_constraints_func", None)


def worst_constraint(trial: Any) -> float | None:
    """The sweep has one constraint, because their number is unknown until a trial has ended.
    None: the trial has none."""
    attrs = trial.system_attrs
    values = list(named_constraints(trial).values())
    if "constraints" in attrs:
        values += [math.inf] if attrs["constraints"] is None else list(attrs["constraints"]) or [0]
    return float(max(values)) if values else None


def _plain(value: Any) -> Any:
    return value.item() if hasattr(value, "item") else value


def search_section(study: Any, options: Options) -> tuple[dict[str, Any], list[str]]:
    """Also returns the sampler's arguments that have no equivalent."""
    sampler = base_sampler(study.sampler)[0]
    arguments = _arguments.get(sampler, {}) if optuna_class(sampler) else {}
    search: dict[str, Any] = {"duplicates": "allow"}
    if arguments.get("seed") is not None:
        # A study that continues must not get its first points again.
        seed = f"{arguments['seed']} {len(study.get_trials(deepcopy=False))}"
        # Nor must another study that shares the sampler.
        studies = _studies.setdefault(sampler, [])
        if weakref.ref(study) not in studies:
            studies.append(weakref.ref(study))
        seed += " next" * studies.index(weakref.ref(study))
        search["seed"] = int(hashlib.sha256(seed.encode()).hexdigest()[:12], 16)
    if "search.sampler" in options.settings:
        return search, []
    if optuna_class(sampler) not in _SAMPLERS:
        raise Refused(f"the sampler {type(sampler).__name__} is not supported; choose one of "
                      "winnow's, as in --set search.sampler=auto")
    name, keys = _SAMPLERS[type(sampler).__name__]
    if name == "auto" and keys.keys() & arguments.keys():
        name = "tpe"
    unused = sorted(arguments.keys() - keys.keys() - _HANDLED_ARGUMENTS)
    for argument in sorted(keys.keys() & arguments.keys()):
        value = _plain(arguments[argument])
        low, high = _OPTION_RANGES.get((name, keys[argument]), (value, value))
        search[keys[argument]] = min(max(value, low), high)
    return {"sampler": name, **search}, unused


def _pruner_options(pruner: Any) -> dict[str, Any]:
    if optuna_class(pruner) not in _PRUNERS:
        raise Refused(f"the pruner {type(pruner).__name__} is not supported; choose one of "
                      "winnow's, as in --set stop.pruner=median")
    name, keys = _PRUNERS[type(pruner).__name__]
    section: dict[str, Any] = {"pruner": name}
    for attribute, key in keys.items():
        value = _plain(getattr(pruner, attribute))
        if value is None or value == "auto":
            section[key] = 0
        elif key not in _FLOAT_OPTIONS:
            section[key] = int(min(value, 10**15 if key in _STEP_OPTIONS else 10**6))
        elif math.isfinite(value):
            section[key] = value
    if getattr(pruner, "_wrapped_pruner", None) is not None:
        section["then"] = _pruner_options(pruner._wrapped_pruner)
        if section["then"]["pruner"] == "none":
            return {"pruner": "none"}
    return section


def stop_section(study: Any, options: Options) -> dict[str, Any]:
    if len(study.directions) > 1:  # Optuna rejects `report` in these studies.
        return {"pruner": "none"}
    section = {} if "stop.pruner" in options.settings else _pruner_options(study.pruner)
    if options.settings.get("stop.pruner", section.get("pruner")) == "none":
        return {"pruner": "none"}
    return {**section, "metric": STEP_METRIC, "advisory": True,
            "goal": study.directions[0].name.lower()}


def objective_metrics(study: Any) -> list[str]:
    """The names from `set_metric_names`, if winnow can use them."""
    names = list(getattr(study, "metric_names", None) or [])
    usable = {name for name in names if re.fullmatch(r"[A-Za-z_][\w./-]{0,99}", name, re.ASCII)}
    count = len(study.directions)
    if len(usable - {STEP_METRIC, CONSTRAINT_METRIC}) == count:
        return names
    return ["value"] if count == 1 else [f"value_{index}" for index in range(count)]


def _command(options: Options, directory: str, delegates: bool) -> list[str]:
    python = [sys.executable]
    if any(key.startswith("project.env") for key in options.settings):
        python = ["python"]
    elif not options.shares_directory:
        python = ["sh", "-c", 'test -x "$0" && exec "$0" "$@"; exec python3 "$@"', sys.executable]
    words = ["env", f"PYTHONHASHSEED={os.environ['PYTHONHASHSEED']}", "winnow", "with-python",
             *python, "-m", "winnow.optuna_runner", "trial", directory]
    if delegates:
        words[:0] = ["winnow", "delegate", os.path.join(directory, "server")]
    return [word.replace("{", "{{").replace("}", "}}") for word in words]


def _earlier_results(study: Any) -> dict[str, Any] | None:
    trials = [trial for trial in all_trials(study) if trial.state.name == "COMPLETE"
              and all(map(math.isfinite, trial.values)) and (worst_constraint(trial) or 0) <= 0]
    if not trials:
        return None
    earlier: dict[str, Any] = {"count": len(trials)}
    if len(study.directions) == 1:
        sign = 1 if study.direction.name == "MINIMIZE" else -1
        best = min(trials, key=lambda trial: sign * float(trial.value))
        earlier["best"] = {"number": best.number, "value": float(best.value),
                           "trial": best.system_attrs.get(ORIGIN)}
    return earlier


def sweep_document(study: Any, options: Options, name: str, directory: str,
                   n_trials: int | None, job: dict[str, Any]) -> dict[str, Any]:
    """`directory` has the job, and is relative to the project if that is packaged."""
    objectives = [{"metric": metric, "goal": direction.name.lower()}
                  for metric, direction in zip(objective_metrics(study), study.directions)]
    # A sweep needs a bound, even if only the driver will stop it.
    budget: dict[str, Any] = {"patience": TRIALS_MAX}
    if n_trials and n_trials <= TRIALS_MAX:
        budget = {"trials": n_trials, "count": "all"}
    document: dict[str, Any] = {
        "sweep": 1, "name": name, "command": _command(options, directory, job["delegates"]),
        # Scripts read and write their working directory, so trials use it in place.
        "project": {"path": options.directory, "env": "system",
                    "package": not options.shares_directory},
        "objectives": objectives, "space": "open",
        "search": search_section(study, options)[0], "stop": stop_section(study, options),
        # `catch` decides whether a failure ends the study.
        "budget": {**budget, "failures": {"max": 1, "first": 0}},
        "run": {"preload": not job["delegates"]},
        # Nothing that the script prints may be mistaken for its return value.
        "metrics": [{"file": "$WINNOW_TMP/metrics"}],
    }
    if len(objectives) == 1:
        document["objective"] = document.pop("objectives")[0]
    if job["is_constrained"]:
        document["constraints"] = [f"{CONSTRAINT_METRIC} <= 0"]
    if earlier := _earlier_results(study):
        document["tags"] = {EARLIER_TAG: json.dumps(earlier)}
    return document


def _history_trial(trial: Any, is_constrained: bool) -> Any:
    brief = copy.copy(trial)
    brief.user_attrs, brief.system_attrs = {}, {}
    brief.intermediate_values = dict(sorted(trial.intermediate_values.items())[-1:])
    if is_constrained and (worst := worst_constraint(trial)) not in (None, math.inf):
        brief.system_attrs = {"constraints": [worst]}
    return brief


def add_warm_start(document: dict[str, Any], study: Any, options: Options, path: str) -> None:
    """Writes the study's latest results to `path`, and imports them if the sampler can learn."""
    sampler = options.settings.get("search.sampler", document["search"].get("sampler"))
    if sampler in ("random", "qmc", "grid"):
        return
    constraints = [CONSTRAINT_METRIC] if "constraints" in document else []
    trials: list[Any] = []
    size = 0
    for trial in reversed(study.get_trials(deepcopy=False)):
        # Enqueued values may be outside their range.
        if trial.state.name in ("COMPLETE", "PRUNED") and size < HISTORY_VALUES_MAX and all(
                distribution._contains(distribution.to_internal_repr(trial.params[name]))
                for name, distribution in trial.distributions.items()):
            trials.append(_history_trial(trial, bool(constraints)))
            size += len(trial.params) + 4
    if write_study(path, study.study_name, study.directions, trials[::-1],
                   objective_metrics(study), constraints):
        document["import"] = {"file": os.path.basename(path)}


def as_yaml(document: dict[str, Any]) -> bytes:
    lines = [f"{key}: {json.dumps(value, ensure_ascii=False)}\n" for key, value in document.items()]
    return "".join(["# Written by winnow optuna.\n", *lines]).encode()

# SPDX-License-Identifier: Apache-2.0
"""A searcher and a scheduler for Ray Tune, which use winnow's samplers and pruners."""

from __future__ import annotations

import copy
import json
import math
import os
from typing import Any

from ray.tune.schedulers import FIFOScheduler
from ray.tune.search import Searcher, sample
from ray.tune.search.variant_generator import assign_value, parse_spec_vars
from ray.tune.utils import flatten_dict

from winnow import Study, StudyEnded, StudyWaiting, Trial, WinnowError
from winnow._ranges import float_range, int_range
from winnow._warn import warn


def _name(path: tuple[Any, ...]) -> str:
    return ".".join(map(str, path))


def _inexpressible(name: str, what: str) -> ValueError:
    return ValueError(f"winnow cannot search '{name}', which uses {what}: "
                      "use tune.choice() or a bounded range")


def _parameter(name: str, domain: Any) -> Any:
    sampler, step = domain.get_sampler(), None
    if isinstance(sampler, sample.Quantized):
        sampler, step = sampler.get_sampler(), sampler.q
    if isinstance(domain, sample.Categorical):
        return list(domain.categories)
    log = isinstance(sampler, sample.LogUniform)
    if not log and not isinstance(sampler, sample.Uniform):
        raise _inexpressible(name, "an unbounded distribution or a function")
    is_integer = isinstance(domain, sample.Integer)
    if is_integer and step in (None, 1):  # the upper bound is excluded
        return int_range(name, domain.lower, domain.upper - 1, 1, log)
    if log and step is not None:
        raise _inexpressible(name, "steps on a logarithmic scale")
    if is_integer and step is not None:  # Tune's values are multiples of the step
        return int_range(name, math.ceil(domain.lower / step) * step,
                         domain.upper // step * step, step, False)
    return float_range(name, domain.lower, domain.upper, step, log)


def _search_space(config: dict[str, Any]) -> dict[str, Any]:
    _, domains, grids = parse_spec_vars(config)
    if grids:
        raise _inexpressible(_name(grids[0][0]), "grid_search")
    for name, value in flatten_dict(config, delimiter=".").items():
        if isinstance(value, tuple) and value[:1] == ("__fn_ph",):  # Tune's placeholder
            raise _inexpressible(name, "sample_from")
    return {_name(path): _parameter(_name(path), domain) for path, domain in domains}


class WinnowSearch(Searcher):
    """Suggests Tune's trials. Further arguments are those of winnow.Study.

    The study is saved after every change, and Tune only from time to time. After
    Tuner.restore(), Tune therefore repeats the trials that only the study remembers.
    """

    def __init__(self, metric: str | None = None, mode: str | None = None, **options: Any) -> None:
        super().__init__(metric=metric, mode=mode)
        self._options: dict[str, Any] = {"name": "tune", "new": True, "stop": {"pruner": "auto"},
                                         **options}
        if "connect" not in options:
            home = options.get("home") or os.environ.get("WINNOW_HOME") or ".winnow"
            self._options["home"] = os.path.abspath(home)
        self._config: dict[str, Any] = {}
        self._study: Study | None = None
        self._numbers: dict[str, int] = {}  # by Tune's id
        self._running: dict[int, Trial] = {}
        self._forgotten: list[Trial] = []  # by Tune
        self._pruned_at: dict[int, int] = {}  # steps, of trials that ended before a restore

    def __getstate__(self) -> dict[str, Any]:
        return dict(self.__dict__, _study=None, _running={}, _forgotten=[])

    def set_search_properties(self, metric: str | None, mode: str | None,
                              config: dict[str, Any], **spec: Any) -> bool:
        _search_space(config)  # refuses before any trial starts
        self._config = config
        self._metric, self._mode = metric or self.metric, mode or self.mode
        return True

    @property
    def study(self) -> Study:
        if self._study is None:
            if not self.metric or not self.mode:
                raise ValueError("pass metric and mode to TuneConfig or WinnowSearch")
            self._study = Study(_search_space(self._config), goal=self.mode, **self._options)
        return self._study

    def suggest(self, trial_id: str) -> Any:
        try:
            trial = self._forgotten.pop(0) if self._forgotten else self.study.ask()
        except StudyWaiting:
            return None
        except StudyEnded:
            return Searcher.FINISHED
        self._numbers[trial_id] = trial.number
        if trial.state == "running":
            self._running[trial.number] = trial
        config = copy.deepcopy(self._config)
        for path, _ in parse_spec_vars(self._config)[1]:
            assign_value(config, path, trial[_name(path)])
        return config

    def should_stop(self, trial_id: str, result: dict[str, Any]) -> bool:
        """Reports an intermediate result to the pruner."""
        number, step = self._numbers[trial_id], int(result["training_iteration"])
        if number not in self._running:
            return step >= self._pruned_at.get(number, math.inf)
        if self.metric in result:
            self._running[number].report(result[self.metric], step)
        return self._running[number].should_prune()

    def on_trial_complete(self, trial_id: str, result: dict[str, Any] | None = None,
                          error: bool = False) -> None:
        trial = self._running.pop(self._numbers[trial_id], None)
        if trial is not None:
            trial.set_user_attr("tune_id", trial_id)
            state = "failed" if error else "pruned" if trial.should_prune() else None
            self.study.tell(trial, (result or {}).get(self.metric), state)
        elif self.study._first_warning("repeated"):
            warn("Tune repeated a trial that had ended before the restore; the study keeps the "
                 "first result, so the two can differ if training is not deterministic")

    def save(self, checkpoint_path: str) -> None:
        with open(checkpoint_path, "w") as file:
            json.dump([self.study._info["id"], self._numbers], file)

    def restore(self, checkpoint_path: str) -> None:
        with open(checkpoint_path) as file:
            study_id, self._numbers = json.load(file)
        self._options["new"] = False
        if self.study._info["id"] != study_id:
            raise WinnowError(f"cannot restore: the study '{self._options['name']}' is now another "
                              "one; give each experiment its own WinnowSearch(name=…)")
        known = set(self._numbers.values())
        for trial in self.study.trials:
            if trial.state in ("queued", "running"):
                trial = self._running[trial.number] = self.study.claim(trial.number)
            if trial.number not in known:
                self._forgotten.append(trial)
        self._pruned_at = {row["number"]: row.get("step", 0) for row in self.study._all_rows()
                           if row["state"] == "pruned"}


class WinnowScheduler(FIFOScheduler):
    """Stops the trials that the pruner of the WinnowSearch rejects."""

    def on_trial_result(self, tune_controller: Any, trial: Any, result: dict[str, Any]) -> Any:
        searcher = tune_controller.search_alg
        while hasattr(searcher, "searcher"):  # Tune wraps it, for example to limit concurrency
            searcher = searcher.searcher
        if not isinstance(searcher, WinnowSearch):
            raise ValueError("WinnowScheduler needs search_alg=WinnowSearch()")
        return self.STOP if searcher.should_stop(trial.trial_id, result) else self.CONTINUE

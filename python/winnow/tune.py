# SPDX-License-Identifier: Apache-2.0
"""A searcher and a scheduler for Ray Tune, which use winnow's samplers and pruners."""

from __future__ import annotations

import copy
import math
import numbers
import os
import secrets
import sys
from collections.abc import Mapping
from typing import Any

from ray import cloudpickle
from ray.tune.result import AUTO_RESULT_KEYS
from ray.tune.schedulers import FIFOScheduler
from ray.tune.search import Searcher, sample
from ray.tune.search.variant_generator import assign_value, parse_spec_vars
from ray.tune.utils import flatten_dict

from winnow import Study, StudyEnded, StudyWaiting, Trial, WinnowError
from winnow._definition import Items, Section, StrPath, accepts_any_section, given
from winnow._program import ask
from winnow._ranges import float_range, int_range
from winnow._warn import warn

Result = dict[str, Any]  # with flat keys, such as "val/loss" and "config/net/layers"


def _name(path: tuple[Any, ...]) -> str:
    return ".".join(map(str, path))


def _inexpressible(name: str, what: str) -> ValueError:
    return ValueError(f"winnow cannot search '{name}', which uses {what}: "
                      "use tune.choice() or a bounded range")


def _has_objects(domain: Any) -> bool:
    """Tune hands a searcher placeholders instead of objects, including NumPy's integers."""
    return "'__ref_ph'" in repr(getattr(domain, "categories", ()))


def _choices(name: str, domain: Any) -> list[Any]:
    _, domains, grids = parse_spec_vars({"": list(domain.categories)})
    if domains or grids:
        raise _inexpressible(name, "a distribution inside a choice")
    if _has_objects(domain):
        return [f"choice {index}" for index in range(len(domain.categories))]
    return list(domain.categories)


def _parameter(name: str, domain: Any) -> Any:
    sampler, step = domain.get_sampler(), None
    if isinstance(sampler, sample.Quantized):
        sampler, step = sampler.get_sampler(), sampler.q
    if isinstance(domain, sample.Categorical):
        return _choices(name, domain)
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


def _metrics(result: Result) -> dict[str, float]:
    """The numbers that the trial itself reported."""
    return {name: float(value) for name, value in result.items()
            if isinstance(value, numbers.Real) and not isinstance(value, bool)
            and name.split("/")[0] not in AUTO_RESULT_KEYS}


class WinnowSearch(Searcher):
    """Suggests Tune's trials. Other arguments are those of Study, and Tune calls the methods.

    Args:
        metric, mode: The objective, and "min" or "max"; by default those of the TuneConfig.
        home: By default $WINNOW_HOME or .winnow.
        name: By default "tune-" and a random suffix. Only its latest study can be restored.
        stop: By default {"pruner": "auto"}.
        enqueue: Replaces Tune's `points_to_evaluate`. Nested names have dots: [{"net.layers": 2}].
    """

    @accepts_any_section
    def __init__(self, metric: str | None = None, mode: str | None = None, *,
                 home: StrPath | None = None, name: str | None = None, new: bool = True,
                 connect: str | None = None, key: StrPath | None = None, seed: int | None = None,
                 search: Section | None = None, stop: Section | None = None,
                 budget: Section | None = None, constraints: Items | None = None,
                 enqueue: Items | None = None, repeats: int | Section | None = None,
                 open: bool | None = None, forbid: Items | None = None, order: Items | None = None,
                 sum: Items | None = None, run: Section | None = None,
                 experiment: str | None = None, tags: Mapping[str, str] | None = None,
                 sections: Section | None = None) -> None:
        super().__init__(metric=metric, mode=mode)
        if connect is None:
            home = os.path.abspath(home or os.environ.get("WINNOW_HOME") or ".winnow")
        defaults = {"name": f"tune-{secrets.token_hex(3)}", "stop": {"pruner": "auto"}}
        self._options: dict[str, Any] = defaults | given(
            sections, home=home, name=name, new=new, connect=connect, key=key, seed=seed,
            search=search, stop=stop, budget=budget, constraints=constraints, enqueue=enqueue,
            repeats=repeats, open=open, forbid=forbid, order=order, sum=sum, run=run,
            experiment=experiment, tags=tags)
        self._config: dict[str, Any] = {}
        self._study: Study | None = None
        self._numbers: dict[str, int] = {}  # by Tune's id
        self._running: dict[int, Trial] = {}
        self._forgotten: list[Trial] = []  # by Tune
        self._failed: dict[int, Trial] = {}  # before a restore, and not run again since
        self._pruned_at: dict[int, int] = {}  # steps, of trials that ended before a restore
        self._steps: dict[int, int] = {}  # the latest of each trial
        self._completed: set[str] = set()  # Tune's ids
        self._stopped_at: set[int] = set()  # steps at which Tune itself stopped trials
        self._prunes = False  # a WinnowScheduler asks

    def __getstate__(self) -> dict[str, Any]:
        return dict(self.__dict__, _study=None, _running={}, _forgotten=[], _failed={}, _steps={},
                    _completed=set())

    def set_search_properties(self, metric: str | None, mode: str | None,
                              config: dict[str, Any], **spec: Any) -> bool:
        _search_space(config)  # refuses before any trial starts
        self._config = config
        self._metric, self._mode = metric or self.metric, mode or self.mode
        if spec.get("num_samples", -1) not in (-1, sys.maxsize):  # these mean no limit
            self._options.setdefault("budget", {"trials": spec["num_samples"]})
        return True

    @property
    def study(self) -> Study:
        """The study that stores the experiment."""
        if self._study is None:
            if not self.metric or not self.mode:
                raise ValueError("pass metric and mode to TuneConfig or WinnowSearch")
            self._study = Study(_search_space(self._config), goal={self.metric: self.mode},
                                **self._options)
        return self._study

    def suggest(self, trial_id: str) -> dict[str, Any] | str | None:
        try:
            trial = self._forgotten.pop(0) if self._forgotten else self.study.ask()
        except StudyWaiting:
            return None
        except StudyEnded:
            return str(Searcher.FINISHED)
        self._numbers[trial_id] = trial.number
        if trial.state == "running":
            self._running[trial.number] = trial
        return self._config_of(trial)

    def _config_of(self, trial: Trial) -> dict[str, Any]:
        config = copy.deepcopy(self._config)
        for path, domain in parse_spec_vars(self._config)[1]:
            value = trial[_name(path)]
            if _has_objects(domain):
                value = domain.categories[_choices(_name(path), domain).index(value)]
            assign_value(config, path, value)
        return config

    def _running_trial(self, trial_id: str, result: Result) -> Trial | None:
        """None if it ended before a restore. A failed trial that runs again becomes a new one."""
        def agreement(number: int) -> int:
            config = flatten_dict({"config": self._config_of(self._failed[number])})
            return sum(repr(result.get(key)) == repr(value) for key, value in config.items())

        number = self._numbers.get(trial_id, -1)
        if number < 0 and result and self._failed:  # restart_errored gives it a new id
            number = max(self._failed, key=agreement)
        if number in self._failed and result:
            self.study.enqueue(self._failed.pop(number).params)
            trial = self.study.ask()
            number = self._numbers[trial_id] = trial.number
            self._running[number] = trial
        return self._running.get(number)

    def _report(self, trial: Trial, result: Result) -> bool:
        """Returns whether the result is new; Tune passes most of them twice."""
        step = int(result["training_iteration"])
        if self._steps.get(trial.number) == step:
            return False
        self._steps[trial.number] = step
        metrics = _metrics(result)
        if result.get(self.metric) is not None:  # it may be a tensor, or one of Tune's own
            metrics[self.metric] = float(result[self.metric])
        for name, value in metrics.items():
            try:
                trial._send_report({"metric": name, "value": value, "step": step})
            except WinnowError as error:
                if name == self.metric:
                    raise
                self._warn_once("metric", f"the metric '{name}' is not stored: {error}")
        return True

    def _warn_once(self, subject: str, text: str) -> None:
        if self.study._first_warning(subject):
            warn(text)

    def on_trial_result(self, trial_id: str, result: Result) -> None:
        trial = self._running_trial(trial_id, result)
        if trial is not None:
            self._report(trial, result)

    def should_stop(self, trial_id: str, result: Result) -> bool:
        """Reports an intermediate result to the pruner."""
        self._prunes = True
        self.on_trial_result(trial_id, result)
        number = self._numbers[trial_id]
        if number in self._running:
            return self._running[number].should_prune()
        return bool(result["training_iteration"] >= self._pruned_at.get(number, math.inf))

    def on_trial_complete(self, trial_id: str, result: Result | None = None,
                          error: bool = False) -> None:
        if trial_id in self._completed:
            return
        self._completed.add(trial_id)
        result = result or {}
        trial = self._running_trial(trial_id, result)
        if trial is None:
            if not error:
                self._warn_once("repeated", "Tune repeated a trial that had ended before the "
                                "restore; the study keeps the first result, so the two can differ "
                                "if training is not deterministic")
            return
        del self._running[trial.number]
        trial.set_user_attr("tune_id", trial_id)
        if error:
            self.study._end(trial, "failed", {}, "it raised an error: see Tune's error.txt", {})
        else:
            self._finish(trial, result)

    def _finish(self, trial: Trial, result: Result) -> None:
        for path, domain in parse_spec_vars(self._config)[1]:
            key = "/".join(map(str, ("config", *path)))
            if _has_objects(domain) and key in result:
                trial.set_user_attr(_name(path), str(getattr(result[key], "__name__", result[key])))
        state = "pruned" if self._prunes and trial.should_prune() else "finished"
        if "training_iteration" in result and self._report(trial, result) and not self._prunes:
            self._stopped_at.add(self._steps[trial.number])
        if len(self._stopped_at) > 1:
            self._warn_once("stopped", "trials that Tune stops early count as finished in the "
                            "study; to prune trials, use scheduler=WinnowScheduler()")
        self.study.tell(trial, result.get(self.metric, math.nan), state)

    def save(self, checkpoint_path: str) -> None:
        with open(checkpoint_path, "wb") as file:
            cloudpickle.dump((self.study._info["id"], self.study._where, self.__getstate__()), file)

    def restore(self, checkpoint_path: str) -> None:
        try:
            self._load(checkpoint_path)
            self._reclaim()
        except Exception as error:
            # After an Exception, Tune would start again and overwrite its record of the trials.
            raise SystemExit(f"winnow: cannot restore the study '{self._options['name']}' from "
                             f"{os.path.basename(checkpoint_path)}: {error}") from error

    def _load(self, checkpoint_path: str) -> None:
        with open(checkpoint_path, "rb") as file:
            study_id, where, state = cloudpickle.load(file)
        self.__dict__.update(state)
        self._options["new"] = False
        named = [row["id"] for row in ask("ls", *where) if row["name"] == self._options["name"]]
        if named[:1] != [study_id]:
            raise WinnowError("it was removed, or a later study has its name")

    def _reclaim(self) -> None:
        """The study is saved more often than Tune, which repeats the trials that it has lost."""
        last_known = max(self._numbers.values(), default=-1)
        for trial in self.study.trials:
            if trial.state in ("queued", "running"):
                trial = self._running[trial.number] = self.study.claim(trial.number)
            if trial.state == "failed":
                self._failed[trial.number] = trial
            if trial.number > last_known:
                self._forgotten.append(trial)
        self._pruned_at = {row["number"]: row.get("step", 0) for row in self.study._all_rows()
                           if row["state"] == "pruned"}


def _searcher_of(tune_controller: Any) -> WinnowSearch:
    searcher = tune_controller.search_alg
    while hasattr(searcher, "searcher"):  # Tune wraps it, for example to limit concurrency
        searcher = searcher.searcher
    if not isinstance(searcher, WinnowSearch):
        raise ValueError("WinnowScheduler needs search_alg=WinnowSearch()")
    return searcher


class WinnowScheduler(FIFOScheduler):
    """Stops the trials that the pruner of the WinnowSearch rejects."""

    def on_trial_result(self, tune_controller: Any, trial: Any, result: Result) -> str:
        stops = _searcher_of(tune_controller).should_stop(trial.trial_id, result)
        return str(self.STOP if stops else self.CONTINUE)

    def on_trial_complete(self, tune_controller: Any, trial: Any, result: Result) -> None:
        # Tune's concurrency limiter does not pass this on for a failed trial that ran again.
        _searcher_of(tune_controller).on_trial_complete(trial.trial_id, result)

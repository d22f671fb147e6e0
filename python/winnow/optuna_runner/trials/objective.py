# SPDX-License-Identifier: Apache-2.0
"""Calls the objective, with a real optuna.Trial that asks winnow instead of the study's sampler
and pruner."""
from __future__ import annotations

import contextlib
import functools
import json
import os
import random
import sys
import threading
import traceback
import warnings
from collections.abc import Callable, Iterator
from typing import Any

import optuna
from optuna.samplers._base import _process_constraints_after_trial
from optuna.trial import TrialState

from winnow._changes.reads import ReadObserver
from winnow._names import builtin_value, choice_key, escape_name
from winnow._optuna_import import parameter_spec
from winnow._program import WinnowError
from winnow.optuna_runner import sweep_file, termination
from winnow.optuna_runner.codec import RESULT_TAG, Codec
from winnow.optuna_runner.script import user_traceback
from winnow.optuna_runner.state import SweepDirectory, user_modules
from winnow.optuna_runner.study_writer import blank_trial
from winnow.optuna_runner.trials import agent
from winnow.optuna_runner.trials.pruning import AgentPruner

ATTRIBUTE_TAGS_MAX = 50
ATTRIBUTE_CHARS_MAX = 1000
CAUSE_CHARS_MAX = 200
BOUND_MARGIN = 1e-3  # of the range


def _inside_bounds(value: Any, distribution: Any, number: int) -> list[float]:
    """A replacement for a continuous value on a bound, if it is one. Optuna's default sampler
    never returns those, so scripts ask for ranges such as 0 to 1 where 0 is an error."""
    low, high = distribution.low, distribution.high
    if distribution.step is not None or value not in (low, high):
        return []
    width = min(high - low, value) if distribution.log else high - low
    margin = width * BOUND_MARGIN * random.Random(number).uniform(0.1, 1)
    return [low + margin if value == low else high - margin]


class AgentSampler(optuna.samplers.BaseSampler):
    def __init__(self, script_sampler: Any, avoids_bounds: bool) -> None:
        self._proposed = agent.proposed_values() if avoids_bounds else {}
        self._base, self._fixed = sweep_file.base_sampler(script_sampler)
        self.suggested: set[str] = set()

    def infer_relative_search_space(self, study: Any, trial: Any) -> dict[str, Any]:
        return {}

    def sample_relative(self, study: Any, trial: Any, search_space: Any) -> dict[str, Any]:
        return {}

    def sample_independent(self, study: Any, trial: Any, param_name: str,
                           param_distribution: Any) -> Any:
        if param_name in self._fixed:
            return self._fixed[param_name]
        if "grid_id" in trial.system_attrs:
            return self._base.sample_independent(study, trial, param_name, param_distribution)
        spec = parameter_spec(param_distribution)
        name = escape_name(param_name)
        inside = (_inside_bounds(self._proposed.get(name), param_distribution, trial.number)
                  if "float" in spec else [])
        value = agent.suggest(name, spec, *inside)
        self.suggested.add(param_name)
        if "choice" in spec:
            keys = list(map(choice_key, spec["choice"]))
            return param_distribution.choices[keys.index(choice_key(value))]
        low, high, step = param_distribution.low, param_distribution.high, param_distribution.step
        if "float" in spec and step is not None and "step" not in spec:
            # Each step gets an equal share of the range.
            last = round((high - low) / step)
            index = min(last, int((value - low) / (high - low) * (last + 1)))
            value = min(high, low + step * index)
        return int(value) if "int" in spec else float(value)

    def after_trial(self, study: Any, trial: Any, state: Any, values: Any) -> None:
        function = getattr(self._base, "_constraints_func", None)
        if function is not None:
            _process_constraints_after_trial(function, study, trial, state)


def log_param(name: str, distribution: Any, value: Any) -> None:
    spec = parameter_spec(distribution)
    number = distribution.to_internal_repr(value)
    fixed = (spec["choice"][int(number)] if "choice" in spec
             else int(number) if "int" in spec else float(number))
    agent.suggest(escape_name(name), spec, fixed)


class _ConnectedTrial:
    """Its `trial` has a view of the study with winnow's sampler and pruner, but only while Optuna
    asks them, so the script can inspect or pickle the study at any time."""

    def __init__(self, study: Any, trial_id: int, job: dict[str, Any]) -> None:
        self._study = study
        self._agent_pruner = AgentPruner(study.pruner if job.get("batches_reports") else None)
        self._pruner = study.pruner if job.get("uses_script_pruner") else self._agent_pruner
        self._lock = threading.RLock()
        self._environment = agent.environment()
        # Repeats of earlier releases' trials must keep their values.
        self.sampler = AgentSampler(study.sampler, job.get("avoids_bounds", False))
        self.trial = optuna.Trial(self._view(), trial_id)
        self.trial.study = study
        self.trial._cached_frozen_trial.intermediate_values.clear()  # of an interrupted attempt

    def _view(self) -> Any:
        view = object.__new__(type(self._study))
        vars(view).update(vars(self._study), sampler=self.sampler, pruner=self._pruner)
        return view

    @contextlib.contextmanager
    def asking_winnow(self) -> Iterator[None]:
        """The objective may have passed the trial to another thread."""
        with self._lock:
            before, self.trial.study = self.trial.study, self._view()
            token = agent.THREAD_ENVIRONMENT.set(self._environment)
            try:
                yield
            finally:
                agent.THREAD_ENVIRONMENT.reset(token)
                self.trial.study = before

    def _suggest(self, original: Any, name: str, distribution: Any) -> Any:
        value = original(name, distribution)
        if name not in self.sampler.suggested:  # It has not passed through the sampler.
            self.sampler.suggested.add(name)
            log_param(name, distribution, value)
        return value

    def report(self, original: Any, value: float, step: int) -> None:
        reported = self.trial._cached_frozen_trial.intermediate_values
        count = len(reported)
        original(value, step)
        if len(reported) > count:
            self._agent_pruner.report(float(value), int(step))

    def send_reports(self) -> None:
        """Without an agent, the trial's result must still be stored."""
        with contextlib.suppress(WinnowError), self.asking_winnow():
            self._agent_pruner.send()

    def should_prune(self, original: Any) -> Any:
        return original()


# Those whose objective is being called, by the `id` of their `trial`.
_running: dict[int, _ConnectedTrial] = {}
_telling = threading.Lock()  # `warnings.warn` is replaced meanwhile.


def is_running() -> bool:
    return bool(_running)


@functools.cache
def _patch_trials() -> None:
    """Other trials, such as those of an inner study, behave as before."""
    def patch(name: str, original: Any) -> None:
        @functools.wraps(original)
        def method(trial: Any, *args: Any, **kwargs: Any) -> Any:
            if (running := _running.get(id(trial))) is None:
                return original(trial, *args, **kwargs)
            with running.asking_winnow():
                return getattr(running, name)(functools.partial(original, trial), *args, **kwargs)
        setattr(optuna.Trial, name, method)

    for name in "_suggest", "report", "should_prune":
        patch(name, getattr(optuna.Trial, name))


def number_of(job: dict[str, Any], index: int) -> int:
    offset = index - len(job["waiting"])
    return int(job["waiting"][index][0] if offset < 0 else job["first_number"] + offset)


def running_template(study: Any, job: dict[str, Any], index: int, codec: Codec) -> Any:
    template = blank_trial(TrialState.RUNNING)
    offset = index - len(job["waiting"])
    if offset < 0:
        waiting = codec.unpack_trial(job["waiting"][index][1])
        template.user_attrs, template.system_attrs = waiting.user_attrs, waiting.system_attrs
    elif job["cells"] is not None:
        template.system_attrs = {
            "search_space": sweep_file.base_sampler(study.sampler)[0]._search_space,
            "grid_id": job["cells"][offset % len(job["cells"])]}
    return template


def _failure(error: BaseException, catch: tuple[Any, ...], codec: Codec) -> dict[str, Any]:
    text = "".join(traceback.format_exception(type(error), error, user_traceback(error)))
    print(text, end="", file=sys.stderr)
    return {"message": repr(error), "error": codec.pack(error), "traceback": text,
            "caught": isinstance(error, catch) and isinstance(error, Exception)}


@contextlib.contextmanager
def _collecting_warnings() -> Iterator[list[str]]:
    """After catch_warnings, Python would show each of the script's warnings again."""
    messages: list[str] = []
    original, thread = warnings.warn, threading.get_ident()

    def warn(message: Any, category: Any = None, stacklevel: int = 1, **kwargs: Any) -> None:
        if threading.get_ident() == thread:
            messages.append(str(message))
        else:
            original(message, category, stacklevel + 1, **kwargs)

    setattr(warnings, "warn", warn)
    try:
        yield messages
    finally:
        warnings.warn = original


def _log_attributes(attributes: dict[str, Any]) -> None:
    """For winnow's views and searches. The study gets the exact values from the result."""
    for key, value in list(attributes.items())[:ATTRIBUTE_TAGS_MAX]:
        with contextlib.suppress(TypeError, ValueError, WinnowError):
            text = value if isinstance(value, str) else json.dumps(builtin_value(value))
            if len(text) <= ATTRIBUTE_CHARS_MAX and not str(key).startswith(RESULT_TAG):
                agent.log("tag", str(key), text)


def _log_end(trial: Any, metrics: list[str], is_constrained: bool) -> None:
    worst = sweep_file.worst_constraint(trial)
    if worst is not None or is_constrained:
        agent.log_metric(sweep_file.CONSTRAINT_METRIC, worst or 0)
    step = (trial.last_step or 0) if trial.state == TrialState.PRUNED else 0
    for metric, value in zip(metrics, trial.values or ()):
        agent.log_metric(metric, value, step)
    agent.log("state", "pruned" if trial.state == TrialState.PRUNED else "finished")


def cancel_if_stopped(index: int, files: SweepDirectory) -> bool:
    """Returns whether the trial must end without calling the objective."""
    if files.try_start(index):
        return False
    files.wait_until_stopped()
    agent.log("cancel", "the script started no more trials")
    return True


def describe(study: Any, ended: Any, job: dict[str, Any], codec: Codec) -> dict[str, Any]:
    return {"number": ended.number, "_trial_id": ended._trial_id, "trial": codec.pack_trial(ended),
            "metrics": job.get("metrics") or sweep_file.objective_metrics(study), "message": "",
            "stop": study._stop_flag, "is_constrained": job.get("is_constrained", False)}


class Call:
    """One call of the objective. Its steps may be in different threads."""

    def __init__(self, study: Any, trial_id: int, arguments: dict[str, Any], job: dict[str, Any],
                 codec: Codec) -> None:
        _patch_trials()
        self._study = study
        self._arguments = arguments
        self._job = job
        self._codec = codec
        self._imported = len(sys.modules)
        self._connected = _ConnectedTrial(study, trial_id, job)
        self._trial = self._connected.trial
        self._outcome: dict[str, Any] = {"message": ""}
        self._values = self._state = None
        self.is_told = False
        if str(self._trial.number) != agent.environment()["WINNOW_TRIAL"]:
            agent.log("tag", sweep_file.NUMBER_TAG, str(self._trial.number))

    @property
    def has_raised(self) -> bool:
        return "error" in self._outcome

    @property
    def has_returned(self) -> bool:
        return self._values is not None

    def _evaluate(self) -> None:
        pid = os.getpid()
        try:
            self._values = self._arguments["func"](self._trial)
        except optuna.TrialPruned as pruned:
            self._state, self._outcome["message"] = TrialState.PRUNED, str(pruned)
        except BaseException as error:
            if os.getpid() != pid:
                raise
            # A handler of SIGTERM may exit; the agent then decides whether to retry.
            if isinstance(error, KeyboardInterrupt) or (
                    isinstance(error, SystemExit) and termination.is_handled_by_script()):
                raise
            self._state = TrialState.FAIL
            self._outcome = _failure(error, self._arguments["catch"], self._codec)

    def run(self, reads: ReadObserver, on_return: Callable[[], None] = lambda: None) -> None:
        self._study._thread_local.cached_all_trials = None
        self._study._thread_local.in_optimize_loop = True
        with reads.opened_files() as self._opened:
            _running[id(self._trial)] = self._connected
            try:
                self._evaluate()
                self._connected.send_reports()
                on_return()
            finally:
                del _running[id(self._trial)]

    def tell(self) -> tuple[Any, dict[str, Any]]:
        """Ends the trial, as Optuna does. Returns it, and its message and error."""
        trial, self.is_told = self._trial, True
        try:
            with _telling, _collecting_warnings() as caught, self._connected.asking_winnow():
                told = trial.study.tell(trial, self._values, self._state)
            if self._state is None and told.state == TrialState.FAIL:
                self._outcome["message"] = caught[0].rstrip(".") if caught else "no value"
        except Exception as error:  # From constraints_func, or from converting the values.
            self._outcome = _failure(error, (), self._codec)
            if not trial.storage.get_trial(trial._trial_id).state.is_finished():
                trial.storage.set_trial_state_values(trial._trial_id, TrialState.FAIL)
        return trial.storage.get_trial(trial._trial_id), self._outcome

    def finish(self) -> tuple[dict[str, Any], Any]:
        """Returns the result for the driver, and the ended trial."""
        if not self.is_told:
            self.tell()
        ended = self._study._storage.get_trial(self._trial._trial_id)
        return {**describe(self._study, ended, self._job, self._codec), **self._outcome,
                "opened": self._opened, "modules": user_modules(self._imported)}, ended


def report(result: dict[str, Any], ended: Any, text: str) -> int:
    """Tells the agent. `text` is the encoded result. Returns the trial's exit status."""
    has_raised = "error" in result
    _log_attributes(ended.user_attrs)
    if not has_raised and ended.state == TrialState.FAIL:
        agent.log("failure", result["message"][:CAUSE_CHARS_MAX] or "no value")
    elif not has_raised:
        _log_end(ended, result["metrics"], result.get("is_constrained", False))
    agent.send_result(text)
    return int(has_raised)

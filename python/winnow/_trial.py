# SPDX-License-Identifier: Apache-2.0
"""Trial: the parameters, reports and attributes of one call of a function."""
from __future__ import annotations

import dataclasses
import inspect
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, Any, TypeVar, Union, cast

from winnow._choices import Choices
from winnow._program import WinnowError
from winnow._ranges import allows, describe, float_range, int_range, same_values
from winnow._space import Param
from winnow._warn import warn

if TYPE_CHECKING:
    from winnow._study import Study

# Repeats are numbered as in core/repeat.h.
REPEAT_NUMBERS = 1 << 26
REPEATED_TRIALS_MAX = 1 << 20
COPY_FIRST = "copy it first, with copy.deepcopy() or sklearn.base.clone()"

Choice = TypeVar("Choice")


class TrialPruned(Exception):
    """Raised in an objective function to end the trial as pruned."""


def is_pruning(error: BaseException) -> bool:
    """Also recognises Optuna's exception, without importing Optuna."""
    return isinstance(error, TrialPruned) or any(
        kind.__name__ == "TrialPruned" and kind.__module__.partition(".")[0] == "optuna"
        for kind in type(error).__mro__)


@dataclasses.dataclass
class Pruning:
    """Shared by the trials of one function. Unless it calls should_prune(), report() raises."""

    polled: bool


def _caller_polls() -> bool:
    """Finds should_prune in the callers of report(), such as the callback of a framework."""
    frame = inspect.currentframe()
    while frame is not None and frame.f_globals.get("__name__") != "winnow._running.workers":
        if "should_prune" in frame.f_code.co_names:
            return True
        frame = frame.f_back
    return False


class Trial(Mapping[str, Any]):
    """A trial, which maps parameter names to values: trial["lr"]. Inactive ones are absent.

    Attributes:
        number, params, user_attrs, value: As in Optuna. `value` is that of the first objective.
        state: Such as "running", "finished", "pruned" or "failed".
        results: The results for all objectives and constraints, by name.
    """

    _listed_by: Study | None = None

    def __init__(self, study: Study | None, number: int, params: dict[str, Any],
                 value: float | None = None, state: str = "running",
                 results: Mapping[str, float] | None = None) -> None:
        self.number = number
        self.params = params
        self.value = value
        self.results = dict(results or {})
        self.state = state
        self.user_attrs: dict[str, Any] = {}
        self._study = study
        self._copy = study is None  # of a trial that has ended
        self._stored: dict[str, Any] = {}  # the parameters as winnow has them
        self._study_id: str | None = None if study is None else study._info["id"]
        self._choices: dict[str, Choices] = {}  # by the keys of _stored
        self._ranges: dict[str, Param] = {}  # of the numbers that it defined, by name
        self._pruning: Pruning | None = None  # None with ask and tell
        self._stop = False
        self._stop_seen = False  # since the last report

    def __getstate__(self) -> dict[str, Any]:
        """A saved result must load without its study."""
        return {**vars(self), "_listed_by": None}

    def __getitem__(self, name: str) -> Any:
        if name not in self.params and self._study is not None and self._study._info["open"]:
            raise KeyError(f"{name!r} is not defined: call trial.suggest_float(), suggest_int() "
                           "or suggest_categorical(), or pass a search space")
        return self.params[name]

    def __iter__(self) -> Iterator[str]:
        return iter(self.params)

    def __len__(self) -> int:
        return len(self.params)

    def __bool__(self) -> bool:
        """`if trial:` must hold before the first parameter is suggested."""
        return True

    def __repr__(self) -> str:
        value = "" if self.value is None else f", value={self.value:.6g}"
        return f"Trial({self.number}, {self.params}{value}, {self.state})"

    @property
    def study(self) -> Study:
        """The study of a running trial, or of a result such as that of minimize()."""
        study = self._study or self._listed_by
        if study is None:
            raise WinnowError(f"trial {self.number} has ended")
        return study

    @property
    def repeat(self) -> int:
        """Which run of its point this is, from 1, in a study with `repeats`."""
        return max(1, (self.number - REPEAT_NUMBERS) // REPEATED_TRIALS_MAX + 2)

    @property
    def repeat_of(self) -> int:
        """The number of the trial that this run counts towards."""
        return self.number if self.repeat == 1 else self.number % REPEATED_TRIALS_MAX

    def _take(self, name: str, key: str, stored: Any, choices: Choices | None) -> None:
        self._stored[key] = stored
        if choices is None:
            self.params[name] = stored
        else:
            self._choices[key] = choices
            self.params[name] = choices.lend(stored)

    def _restore_choices(self) -> None:
        """Results show the choices as they were before the function modified them."""
        for key, choices in self._choices.items():
            if self._study is not None and choices.modified(self._stored[key]):
                self.params[self._study._space.name(key)] = choices.decode(self._stored[key])
        self._choices = {}

    def report(self, value: float, step: int) -> None:
        """Reports an intermediate `value` of the objective at a `step`, such as an epoch.

        Under minimize, maximize or optimize, raises TrialPruned if the pruner stops the trial,
        unless the function uses should_prune(). With ask and tell, it never raises.
        """
        if self._copy:  # as in objective(study.best_trial)
            return
        if step is not None and step != int(step):
            raise WinnowError(f"the step is {step!r}, expected an integer")
        self._send_report({"value": float(value), "step": None if step is None else int(step)})
        self._stop_seen = False
        if self._stop and self._pruning and not (self._pruning.polled or _caller_polls()):
            self._stop_seen = True
            raise TrialPruned(f"trial {self.number} was pruned at step {step}")

    def _send_report(self, fields: dict[str, Any]) -> None:
        response = self.study._request({"report": self.number, **fields})
        self._stop = self._stop or bool(response["stop"])

    def should_prune(self) -> bool:
        """Returns whether the pruner has decided to stop this trial."""
        if self._pruning is not None:
            self._pruning.polled = True
        self._stop_seen = self._stop
        return self._stop

    def set_user_attr(self, key: str, value: Any) -> None:
        """Sets `key` to `value` in `user_attrs`. JSON of up to 8,000 characters is stored as the
        tag `user_attrs.KEY`."""
        if not self._copy and self._study is None:
            raise WinnowError(f"trial {self.number} has ended")
        self.user_attrs[key] = value

    def suggest_float(self, name: str, low: float, high: float, *, step: float | None = None,
                      log: bool = False) -> float:
        """Returns a float from `low` to `high`, in steps of `step` or on a `log` scale. If the
        study declares the parameter `name`, its range applies."""
        return float(self._suggest(name, lambda: float_range(name, low, high, step, log)))

    def suggest_int(self, name: str, low: int, high: int, step: int = 1, log: bool = False) -> int:
        """Like suggest_float(), for an integer. Both bounds are included."""
        return int(self._suggest(name, lambda: int_range(name, low, high, step, log)))

    def suggest_categorical(self, name: str, choices: Iterable[Choice]) -> Choice:
        """Returns one of the `choices`, which may be any objects, for the parameter `name`."""
        return cast(Choice, self._suggest(name, lambda: Choices(name, choices)))

    def suggest_uniform(self, name: str, low: float, high: float) -> float:
        """Optuna's older name for suggest_float()."""
        return self.suggest_float(name, low, high)

    def suggest_loguniform(self, name: str, low: float, high: float) -> float:
        """Optuna's older name for suggest_float() with `log=True`."""
        return self.suggest_float(name, low, high, log=True)

    def suggest_discrete_uniform(self, name: str, low: float, high: float, q: float) -> float:
        """Optuna's older name for suggest_float() with the step `q`."""
        return self.suggest_float(name, low, high, step=q)

    def _suggest(self, name: str, request: Callable[[], Param | Choices]) -> Any:
        """`request` checks the arguments, which need not be valid for a declared parameter."""
        if not isinstance(name, str):
            raise TypeError(f"the name of a parameter must be a string, not {name!r}")
        if self._study is None:
            if name not in self.params:
                raise WinnowError(f"trial {self.number} has ended without a value for '{name}'")
            return self.params[name]
        study = self._study
        key = study._space.key(name)
        if key in study._space.params or not study._info["open"]:
            return self._declared(name, key, request)
        asked = request()
        spec = {"choice": asked.encoded} if isinstance(asked, Choices) else asked
        response = study._send({"suggest": self.number, "name": key, "spec": spec})
        if "error" in response:
            conflict = response.get("kind") == "exists"
            known = study._space.choices.get(key)
            if conflict and known is not None and any(map(known.modified, known.encoded)):
                raise WinnowError(f"the function has modified a choice of '{name}': {COPY_FIRST}")
            raise WinnowError(response["error"] + (", or pass new=True to start from scratch"
                                                   if conflict else ""),
                              kind=response.get("kind"))
        value = response["value"]
        if not allows(spec, value) and study._first_warning(key):
            warn(f"the function asks for {describe(spec)} as '{name}', but the trial already has "
                 f"the value {value!r}; use another name for another parameter")
        if isinstance(asked, Choices):
            study._space.choices[key] = asked
            self._take(name, key, value, asked)
        else:
            self._take(name, key, float(value) if "float" in spec else value, None)
            self._ranges.setdefault(name, spec)
        return self.params[name]

    def _declared(self, name: str, key: str, request: Callable[[], Param | Choices]) -> Any:
        study = self.study
        if name not in self.params:
            raise WinnowError(f"'{name}' is not in the space of this study, or not active in trial "
                              f"{self.number}: declare every parameter when you create the study, "
                              "or none")
        try:
            asked = request()
        except (TypeError, ValueError):
            return self.params[name]
        declared = study._info["space"].get(key)
        if declared is None:  # it is computed
            return self.params[name]
        spec = asked if not isinstance(asked, Choices) else {"choice": asked.encoded}
        if "choice" in declared and isinstance(asked, Choices):
            # Both sides as labels, because a declared tuple is stored as a list.
            if key in study._space.choices:
                declared = {"choice": Choices(name, study._space.choices[key].objects).encoded}
            else:
                spec = {"choice": Choices(name, asked.objects, lists=True).encoded}
        if not same_values(declared, spec) and study._first_warning(key):
            warn(f"the function asks for {describe(spec)} as '{name}', but the study "
                 f"declares {describe(declared)}, which apply; make them agree, or omit "
                 "the search space")
        return self.params[name]


if TYPE_CHECKING:
    class FinishedTrial(Trial):
        """A trial that has a value."""

        value: float
else:  # A subclass would change pickles, and the fingerprints of functions that use a result.
    FinishedTrial = Trial

Objective = Callable[[Trial], Any]
Catch = tuple[type[BaseException], ...]
Exceptions = Union[type[BaseException], Iterable[type[BaseException]]]

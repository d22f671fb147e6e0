# SPDX-License-Identifier: Apache-2.0
"""Study and Trial: the ask-and-tell interface."""
from __future__ import annotations

import atexit
import contextlib
import hashlib
import json
import math
import os
import random
import tempfile
import weakref
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any

from winnow._channel import open_channel, socket_path
from winnow._program import WinnowError
from winnow._results import best as stored_best
from winnow._results import trials as stored_trials
from winnow._space import Space, space_of

GOALS = {"min": "min", "max": "max", "minimize": "min", "maximize": "max"}


class TrialPruned(Exception):
    """Raised in an objective function to end the trial as pruned."""


class StudyEnded(WinnowError):
    """The budget is exhausted, or every point of the space was tried."""


class StudyWaiting(WinnowError):
    """No trial is available until tell() is called for a running one."""


class Trial(Mapping[str, Any]):
    """A trial, which maps parameter names to values: trial["lr"]. Inactive ones are absent."""

    def __init__(self, study: Study | None, number: int, params: dict[str, Any],
                 value: float | None = None, state: str = "running",
                 results: Mapping[str, float] | None = None) -> None:
        self.number = number
        self.params = params
        self.value = value  # of the first objective
        self.results = dict(results or {})  # by objective name, if there are several
        self.state = state
        self._study = study
        self._stop = False
        self._raises = False

    def __getitem__(self, name: str) -> Any:
        return self.params[name]

    def __iter__(self) -> Iterator[str]:
        return iter(self.params)

    def __len__(self) -> int:
        return len(self.params)

    def __repr__(self) -> str:
        value = "" if self.value is None else f", value={self.value:.6g}"
        return f"Trial({self.number}, {self.params}{value}, {self.state})"

    def report(self, value: float, step: int) -> None:
        """Reports an intermediate value of the objective.

        Under minimize, maximize or optimize, raises TrialPruned if the pruner stops the trial.
        With ask and tell, check should_prune() instead.
        """
        if self._study is None:
            raise WinnowError(f"trial {self.number} has ended")
        response = self._study._request({"report": self.number, "step": step,
                                        "value": float(value)})
        self._stop = self._stop or bool(response["stop"])
        if self._stop and self._raises:
            raise TrialPruned(f"trial {self.number} was pruned at step {step}")

    def should_prune(self) -> bool:
        """Returns whether the pruner has decided to stop this trial."""
        return self._stop

    def _suggested(self, name: str) -> Any:
        if name not in self.params:
            raise WinnowError(f"'{name}' is not in the space of this study, or not active in trial "
                              f"{self.number}: declare every parameter when you create the study")
        return self.params[name]

    # For objective functions written for Optuna. The bounds and choices passed here are ignored;
    # those of the study's space apply.

    def suggest_float(self, name: str, low: float, high: float, **_: Any) -> float:
        return float(self._suggested(name))

    def suggest_int(self, name: str, low: int, high: int, **_: Any) -> int:
        return int(self._suggested(name))

    def suggest_categorical(self, name: str, choices: Any) -> Any:
        return self._suggested(name)


Objective = Callable[[Trial], Any]
Catch = tuple[type[BaseException], ...]


def _sweep_text(space: Space, name: str, goal: str | Mapping[str, str],
                sections: Mapping[str, Any]) -> str:
    goals = goal if isinstance(goal, Mapping) else {"value": goal}
    for one in goals.values():
        if one not in GOALS:
            raise ValueError(f"goal is {one!r}, expected 'min' or 'max'")
    objectives = [{"metric": metric, "goal": GOALS[one]} for metric, one in goals.items()]
    wanted: dict[str, Any] = {"objectives": objectives}
    if len(goals) == 1:
        wanted = {"objective": objectives[0]}
    sweep = {"sweep": 1, "name": name, **wanted, "space": space_of(space)}
    return json.dumps({**sweep, **sections}, ensure_ascii=False)


class Study:
    """A search whose trials run in your own processes.

    `study` is the path of a sweep file, or a search space as a dict. With `home`, every change is
    on disk before the call returns, and opening the study again resumes it. Several processes
    may open the same home. A study is thread-safe, survives a fork, and can be pickled.
    """

    def __init__(self, study: str | os.PathLike[str] | Space, *,
                 home: str | os.PathLike[str] | None = None, name: str = "study",
                 goal: str | Mapping[str, str] = "min", new: bool = False,
                 **sections: Any) -> None:
        self._first = next(iter(goal)) if isinstance(goal, Mapping) else None
        if isinstance(study, Mapping):
            if home is None:  # cannot be resumed, so use a new seed each time
                chosen = {"seed": random.randrange(2 ** 31), **sections.get("search", {})}
                sections = {**sections, "search": chosen}
            self._file, self._text = None, _sweep_text(study, name, goal, sections)
        else:
            if sections:
                raise TypeError(f"{', '.join(sections)}: set this in the sweep file")
            self._file = os.fspath(study)
            with open(self._file, encoding="utf-8", errors="surrogateescape") as file:
                self._text = file.read()
        self._home = None if home is None else os.fspath(home)
        self._new = new
        self._stopped = False
        self._path = socket_path(self._home)
        self._open()

    def _open(self) -> None:
        spec = hashlib.sha256(self._text.encode("utf-8", "surrogateescape")).hexdigest()
        with contextlib.ExitStack() as stack:
            file = self._file
            if file is None or not os.path.exists(file):
                written = stack.enter_context(tempfile.NamedTemporaryFile(
                    "w", suffix=".yaml", encoding="utf-8", errors="surrogateescape"))
                written.write(self._text)
                written.flush()
                file = written.name
            self._channel = open_channel(file, self._home, self._new, self._path, spec)
        self._pid = os.getpid()
        _opened.add(self)

    def _request(self, request: dict[str, Any]) -> dict[str, Any]:
        if os.getpid() != self._pid:  # forked: the program is the parent's
            self._new = False
            self._open()
        response = self._channel.request(request)
        if "error" in response:
            raise WinnowError(response["error"])
        return response

    def __getstate__(self) -> dict[str, Any]:
        state = dict(self.__dict__, _new=False)
        del state["_channel"]
        return state

    def __setstate__(self, state: dict[str, Any]) -> None:
        self.__dict__.update(state)
        self._open()

    def __enter__(self) -> Study:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Closes the study. The process that started it waits for the others to close it."""
        if self in _opened and self._pid == os.getpid():
            _opened.discard(self)
            self._channel.close()

    def ask(self) -> Trial:
        """Returns the next trial.

        Raises StudyEnded if there are no more, or StudyWaiting if a running trial must end first.
        """
        response = self._request({"ask": True})
        if "done" in response:
            raise StudyEnded(f"the study has ended: {response['done']}")
        if "wait" in response:
            raise StudyWaiting("all remaining trials are running: call tell() for one first")
        return Trial(self, response["trial"], response["params"])

    def tell(self, trial: Trial | int, value: float | Mapping[str, float] | None = None,
             state: str | None = None) -> None:
        """Ends a trial with its value, or with a dict of values by objective name. If the value is
        None or NaN, the trial fails. `state` may be "pruned" or "failed"."""
        number = trial.number if isinstance(trial, Trial) else trial
        request: dict[str, Any] = {"tell": number}
        if isinstance(value, Mapping):
            self._request({**request, "values": {name: float(one) for name, one in value.items()}})
            if isinstance(trial, Trial):
                trial.results, trial.state, trial._study = dict(value), "finished", None
            return
        if state is None and (value is None or math.isnan(value)):
            state = "failed"
        if state is not None and str(state).lower() != "finished":
            request["state"] = str(state).lower()
        if value is not None and request.get("state") != "failed":
            request["value"] = float(value)
        self._request(request)
        if isinstance(trial, Trial):
            trial.value, trial.state = request.get("value"), request.get("state", "finished")
            trial._study = None

    def optimize(self, func: Objective, n_trials: int | None = None,
                 timeout: float | None = None, n_jobs: int = 1, catch: Catch = (),
                 callbacks: Sequence[Callable[[Study, Trial], object]] = (),
                 show_progress_bar: bool | None = None) -> None:
        """Calls func(trial) until `n_trials` have ended, `timeout` seconds have passed, or the
        study's budget is exhausted."""
        from winnow._optimize import run
        run(self, func, n_trials=n_trials, timeout=timeout, jobs=n_jobs, processes=False,
            catch=catch, callbacks=callbacks, progress=show_progress_bar)

    def stop(self) -> None:
        """Makes the running optimize() start no more trials. Call it from a callback."""
        self._stopped = True

    @property
    def trials(self) -> list[Trial]:
        """All trials that have ended, including those of earlier runs."""
        if self._home is not None:
            rows = stored_trials("last", self._home, frame=False)
        else:
            rows = self._request({"trials": True})["trials"]
        for row in rows:
            if self._first is not None and row.get("value") is not None:  # stored by itself
                row["values"] = {self._first: row["value"], **(row.get("values") or {})}
        return [Trial(None, row["number"], row["params"], row.get("value"), row["state"],
                      row.get("values"))
                for row in sorted(rows, key=lambda row: int(row["number"]))]

    @property
    def best_trial(self) -> Trial:
        """The finished trial with the best value."""
        best = self._request({"best": True})
        if "params" not in best:  # of an earlier run
            best["params"] = stored_best("last", self._home)["params"]
        return Trial(None, best["trial"], best["params"], float(best["value"]), "finished")

    @property
    def front(self) -> list[Trial]:
        """The Pareto front of a study with several objectives."""
        numbers = self._request({"best": True}).get("front", [])
        known = {trial.number: trial for trial in self.trials}
        return [known[number] for number in numbers if number in known]

    @property
    def best_params(self) -> dict[str, Any]:
        return self.best_trial.params

    @property
    def best_value(self) -> float:
        value = self.best_trial.value
        assert value is not None
        return value


_opened: weakref.WeakSet[Study] = weakref.WeakSet()


@atexit.register
def _close_all() -> None:
    for study in list(_opened):
        study.close()

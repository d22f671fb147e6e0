# SPDX-License-Identifier: Apache-2.0
"""Study: the ask-and-tell interface."""
from __future__ import annotations

import contextlib
import json
import operator
import os
import re
import shutil
import tempfile
import threading
import weakref
from collections.abc import Callable, Mapping, Sequence
from typing import TYPE_CHECKING, Any, cast

from winnow import _analysis
from winnow._analysis import Plot
from winnow._channel import Local, Remote, Suspended, open_channel, opening, socket_path
from winnow._choices import resolve
from winnow._definition import (ANOTHER_STUDY, Goal, Items, Section, StrPath, accepts_any_section,
                                from_file, from_space, given, json_value)
from winnow._interrupts import uninterrupted
from winnow._ledger import Message
from winnow._program import WinnowError, ask, run, where_options
from winnow._ranges import allows
from winnow._space import SearchSpace, Space
from winnow._trial import COPY_FIRST, Exceptions, FinishedTrial, Objective, Trial
from winnow._trial_tags import attr_tags, choice_tag, read_attrs, read_choice
from winnow._values import NoResult, read_results, state_named
from winnow._warn import warn

if TYPE_CHECKING:
    from pandas import DataFrame

NAME_DEFAULT = "study"
CAUSE_CHARS_MAX = 200
_UNPRINTABLE = re.compile("[\0-\x1f\ud800-\udfff]")


class StudyEnded(WinnowError):
    """The budget is exhausted, or every point of the space was tried."""


class StudyWaiting(WinnowError):
    """No trial is available until tell() is called for a running one."""

    own = False  # the calling thread asked for all running trials


def _remove_home(path: str, pid: int) -> None:
    if os.getpid() == pid:
        shutil.rmtree(path, ignore_errors=True)


class Study:
    """A search whose trials run in your own processes. It is thread-safe, fork-safe and picklable.

    Args:
        study: A search space, the path of a sweep file, or None for define-by-run.
        home: The directory that stores every change. Opening the study again resumes it.
        name: The study's name in the home.
        goal: "min" or "max". Several objectives are a dict by name, or a list for `value0` etc.
        new: Start from scratch, and keep the old study.
        connect, key: The address and key file of a coordinator that stores the study instead.
        seed: Makes the search repeatable, with one job.
        search, stop: The sampler and the pruner, such as {"sampler": "tpe"} and {"pruner": "asha"}.
        budget: When the study ends, such as {"trials": 50}.
        constraints: Such as ["size < 1"]. The result is then a dict that includes `size`.
        enqueue: Points to run first, such as [{"lr": 1e-3}].
        repeats: Run each point several times. Results show one trial with the mean.
        open: Let trials add parameters to the search space.
        forbid, order, sum, run, experiment, tags: As in a sweep file.
        sections: Other sections of a sweep file, such as {"import": {"sweep": "earlier"}}.
    """

    @accepts_any_section
    def __init__(self, study: StrPath | Space | SearchSpace | None = None, *,
                 home: StrPath | None = None, name: str = NAME_DEFAULT, goal: Goal = "min",
                 new: bool = False, connect: str | None = None, key: StrPath | None = None,
                 seed: int | None = None, search: Section | None = None,
                 stop: Section | None = None, budget: Section | None = None,
                 constraints: Items | None = None, enqueue: Items | None = None,
                 repeats: int | Section | None = None, open: bool | None = None,
                 forbid: Items | None = None, order: Items | None = None, sum: Items | None = None,
                 run: Section | None = None, experiment: str | None = None,
                 tags: Mapping[str, str] | None = None, sections: Section | None = None) -> None:
        sections = given(sections, search=search, stop=stop, budget=budget, constraints=constraints,
                         enqueue=enqueue, repeats=repeats, open=open, forbid=forbid, order=order,
                         sum=sum, run=run, experiment=experiment, tags=tags)
        if seed is not None:
            sections["search"] = {**sections.get("search", {}), "seed": seed}
        if home is not None and connect is not None:
            raise TypeError("pass either home or connect")
        if key is not None and connect is None:
            raise TypeError("key requires connect")
        # Where the study is stored: a directory, or the address of a coordinator.
        self._home = connect if home is None else os.path.abspath(home)
        if isinstance(study, (str, os.PathLike)):
            if sections:
                raise TypeError(f"{', '.join(sections)}: set this in the sweep file")
            self._space = SearchSpace({})
            self._definition = from_file(os.fspath(study))
        else:
            if study is not None and not isinstance(study, (Mapping, SearchSpace)):
                raise TypeError(f"the search space is {study!r}, expected a dict, the path of a "
                                "sweep file, or None")
            if study is not None and not study:
                raise ValueError("the space has no parameter; omit it if the function calls "
                                 "trial.suggest_float() and the like")
            self._space = study if isinstance(study, SearchSpace) else (
                SearchSpace(study or {}, sections.get("forbid", ())))
            self._definition = from_space(self._space, name, goal, sections, self._home is not None)
        if self._home is None and self._definition.derives_values:  # only a store lists those
            self._home = self._temporary_home()
        self._where = where_options(self._home, connect, key)
        if connect is None:
            place = self._home and os.path.realpath(self._home)
        else:
            place = " ".join(self._where)
        if place:
            place += f" {self._definition.name or self._definition.path}"
        self._path = socket_path(place)
        self._stopped = False
        self._copy: tuple[int, list[str]] = -1, []  # see _analysis.py
        self._closed: str | None = None  # the reason
        self._warned: set[str] = set()
        # By trial number: objects that the store cannot hold, and rows that were read from it.
        self._objects: dict[int, tuple[dict[str, Any], dict[str, Any]]] = {}
        self._rows: dict[int, Message] = {}
        try:
            with opening():
                self._open(new)
        except BaseException:
            if hasattr(self, "_pid"):  # connected
                self.close()
            raise

    # ---- opening and closing ----

    def _temporary_home(self) -> str:
        home = tempfile.mkdtemp(prefix="winnow-study-")
        weakref.finalize(self, _remove_home, home, os.getpid())
        return home

    def _open(self, new: bool) -> None:
        changed: list[str] = []
        try:
            self._info = self._connect(new)
        except WinnowError as error:
            if error.kind != "exists" or not (changed := self._changed_keys()):
                raise
        if changed:
            self._edit(changed)
            self._info = self._connect(False)
        for other in list(_opened):
            if (other._path, other._info["name"]) == (self._path, self._info["name"]) and (
                    other._info["id"] != self._info["id"] or other._definition != self._definition):
                other._close("a later Study() or minimize() has replaced this study: use that one")
        _opened.add(self)
        if any(key.startswith("space") for key in changed):
            self._warn_of_trials_outside()

    def _connect(self, new: bool) -> Message:
        with uninterrupted():
            self._channel: Local | Remote = open_channel(self._definition, self._where, new,
                                                         self._path)
            self._pid = os.getpid()
            return self._channel.request({"info": True})

    def _reconnect(self) -> None:
        if self._connect(False)["id"] != self._info["id"]:
            self._close("this study no longer exists: it was replaced, or it had no home and "
                        "its process has closed it")
            raise WinnowError(self._closed)

    def _changed_keys(self) -> list[str]:
        """The keys in which Python's arguments differ from the unfinished stored study."""
        if self._definition.name is None:
            return []
        with self._definition.file() as file:
            edit = ask("edit", self._definition.name, file, "--dry-run", *self._where)
        return str(edit["changed"]).split(", ") if edit.get("changed") else []

    def _edit(self, changed: list[str]) -> None:
        """Applies changed arguments, such as a wider range, to the unfinished stored study."""
        name = str(self._definition.name)
        removed = [self._space.name(key.removeprefix("space.")) for key in changed
                   if key.startswith("space.")
                   and key.removeprefix("space.") not in self._space.params]
        other_kind = "open" in changed or (
            not self._space.params and any(key.startswith("space") for key in changed))
        if other_kind or removed:
            difference = "another kind of search space" if other_kind else (
                f"the parameters {', '.join(removed)}")
            raise WinnowError(f"'{self._home}' has a different study named '{name}', with "
                              f"{difference}: {ANOTHER_STUDY}")
        with self._definition.file() as file:
            run(["edit", name, file, *self._where])

    def _warn_of_trials_outside(self) -> None:
        def inside(params: Mapping[str, Any]) -> bool:
            return all(allows(param, params[key]) if key in params else "when" in param
                       for key, param in self._space.params.items() if "value" not in param)

        outside = sum(row["state"] == "finished" and not inside(row["params"])
                      for row in self._all_rows())
        if outside:
            warn(f"the search space has changed, and {outside} earlier trials are "
                 "outside it or lack a parameter. The best trial may be one of them; "
                 "pass new=True to start from scratch")

    def _request(self, request: Message) -> Message:
        response = self._send(request)
        if "error" in response:
            raise WinnowError(response["error"], kind=response.get("kind"))
        return response

    def _send(self, request: Message) -> Message:
        while self._closed is None:
            channel = self._channel
            if self._pid == os.getpid():  # otherwise forked: the channel is the parent's
                with uninterrupted(), contextlib.suppress(Suspended):
                    return channel.request(request)
            with opening():
                if self._channel is channel and self._closed is None:
                    self._reconnect()
        if "best" in request and self._channel.last_best is not None:
            return self._channel.last_best
        if "trials" in request and isinstance(self._channel, Local):
            return self._channel.request(request)
        raise WinnowError(self._closed)

    def __getstate__(self) -> dict[str, Any]:
        state = dict(self.__dict__, _objects={}, _closed=None)
        del state["_channel"]
        return state

    def __setstate__(self, state: dict[str, Any]) -> None:
        self.__dict__.update(state)
        with opening():
            self._reconnect()
            _opened.add(self)

    def __enter__(self) -> Study:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Closes the study; its results stay readable. The process that started the study waits
        for the others to close it."""
        self._close("the study is closed")

    def _close(self, reason: str) -> None:
        if self._closed is None:
            self._closed = reason
            with opening():
                _opened.discard(self)
            if self._pid == os.getpid():
                self._channel.close()

    # ---- running trials ----

    def enqueue(self, params: Mapping[str, Any]) -> None:
        """Runs the point `params` next, even beyond the budget. It sets all active parameters, or
        in define-by-run any known ones."""
        if not isinstance(params, Mapping):
            raise TypeError(f"the point is {params!r}, expected a dict of parameters")
        point = json.loads(json.dumps(self._space.encode_point(params), default=json_value))
        info = self._request({"info": True})
        for key in point:
            if info["open"] and key not in info["space"]:
                raise WinnowError(f"cannot enqueue '{self._space.name(key)}', which no trial has "
                                  "suggested yet: declare it in a search space, with open=True")
        self._request({"enqueue": [point]})

    def ask(self) -> Trial:
        """Returns the next trial, or raises StudyEnded or StudyWaiting."""
        response = self._request({"ask": True, "thread": threading.get_ident()})
        if "done" in response:
            raise StudyEnded(f"the study has ended: {response['done']}")
        if "wait" in response:
            waiting = StudyWaiting("all remaining trials are running: call tell() for one first")
            waiting.own = response["own"]
            raise waiting
        return self._assigned_trial(response)

    def claim(self, number: int) -> Trial:
        """Returns the open or interrupted trial `number`, as after a restart; tell() also
        claims it. An interrupted one continues as a new attempt, with a new learning curve."""
        return self._assigned_trial(self._request({"claim": operator.index(number),
                                                   "thread": threading.get_ident()}))

    def _assigned_trial(self, response: Message) -> Trial:
        number, stored = response["trial"], response["params"]
        if self._info["open"]:  # the point also has parameters that this trial may never use
            stored = {key: self._request({"suggest": number, "name": key,
                                          "spec": self._info["space"][key]})["value"]
                      for key in self._space.params if key in stored}
        return self._running_trial(number, stored)

    def _running_trial(self, number: int, stored: Mapping[str, Any]) -> Trial:
        trial = Trial(self, number, {})
        for key, value in stored.items():
            trial._take(self._space.name(key), key, value, self._space.choices.get(key))
        return trial

    def tell(self, trial: Trial | int,
             value: float | Sequence[float] | Mapping[str, float] | None = None,
             state: str | None = None) -> None:
        """Ends a `trial`, given as such or by number, with its `value`. With several objectives,
        that is a tuple in their order or a dict by name. If a value is None or NaN, the trial
        fails. `state` may be "pruned" or "failed" instead of finished."""
        if isinstance(trial, Trial) and trial._study_id not in (None, self._info["id"]):
            raise WinnowError(f"trial {trial.number} belongs to another study: call tell() on the "
                              "study whose ask() returned it")
        state = None if state is None else state_named(state)
        results: dict[str, float] = {}
        cause = None
        if state != "failed" and (value is not None or state is None):
            try:
                results = self._read_results(value, complete=state != "pruned")
            except NoResult as error:
                if state != "pruned":
                    state, cause = "failed", f"the result is {error}"
        if not isinstance(trial, Trial):
            trial = Trial(self, operator.index(trial), {})
        trial._restore_choices()
        self._end(trial, state, results, cause, self._choice_tags(trial))
        self._warn_of_modified_choices(trial, threads=False)

    def _warn_of_modified_choices(self, trial: Trial, threads: bool) -> None:
        for key, stored in trial._stored.items():
            choices = self._space.choices.get(key) if key in self._space.params else None
            if choices is None or not (choices.modified(stored)
                                       or (threads and choices.fitted(stored))):
                continue
            effect = ("Concurrent trials shared the object, so their results may be wrong"
                      if threads else "Later trials get copies of the original, but the search "
                      "space has changed for later studies, which will not resume this one")
            if self._first_warning(f"modified {key}"):
                warn(f"the function has modified the choice {stored} of "
                     f"'{self._space.name(key)}': {COPY_FIRST}. {effect}")

    def _read_results(self, value: Any, complete: bool = True) -> dict[str, float]:
        return read_results(value, self._info["objectives"], self._info["constraints"], complete)

    def _choice_tags(self, trial: Trial) -> dict[str, str]:
        tags: dict[str, str] = {}
        for key, stored in trial._stored.items():
            if key in self._space.choices and key not in self._space.params:
                tags.update(choice_tag(key, self._space.decode(key, stored), stored))
        return tags

    def _end(self, trial: Trial, state: str | None, results: Mapping[str, float],
             cause: str | None, tags: Mapping[str, str]) -> None:
        attrs, rejected = attr_tags(trial.user_attrs)
        fields = {"state": state, "values": results, "tags": {**attrs, **tags},
                  "cause": cause and _UNPRINTABLE.sub(" ", cause[:CAUSE_CHARS_MAX])}
        row = self._request({"tell": trial.number,
                             **{key: value for key, value in fields.items() if value}})["row"]
        self._objects[trial.number] = (dict(trial.params), dict(trial.user_attrs))
        trial.state, trial.value, trial.results = row["state"], row["value"], dict(results)
        trial._study = None
        for key in rejected:
            if self._home is not None and self._first_warning(f"user_attrs {key}"):
                warn(f"the user attribute {key!r} is not stored in the home, because it "
                     "is not JSON or is too large")

    def _release(self, trial: Trial) -> None:
        """Hands back an interrupted trial, so that it runs again."""
        if trial._study is not None:
            trial.state, trial._study = "queued", None
            self._request({"release": trial.number})

    def _first_warning(self, subject: str) -> bool:
        first = subject not in self._warned
        self._warned.add(subject)
        return first

    def optimize(self, func: Objective, n_trials: int | None = None,
                 timeout: float | None = None, n_jobs: int = 1, catch: Exceptions = (),
                 callbacks: Sequence[Callable[[Study, Trial], object]] | None = (),
                 show_progress_bar: bool | None = None, *, gc_after_trial: bool = False,
                 check_function: bool = True) -> None:
        """Runs trials until a limit is reached or the study's budget is exhausted.

        Args:
            func, timeout, n_jobs, catch, show_progress_bar: As in minimize().
            n_trials: Number of trials in this call, failed ones included.
            callbacks: Functions that are called with the study and each trial that has ended.
            gc_after_trial: Run the garbage collector after each trial.
            check_function: Warn if the study has results of another function.
        """
        from winnow._running.optimize import Options, optimize
        optimize(self, func, Options(
            n_trials=n_trials, timeout=timeout, jobs=n_jobs, catch=catch, callbacks=callbacks or (),
            progress=show_progress_bar, collect_garbage=gc_after_trial,
            check_function=check_function))

    def stop(self) -> None:
        """Makes the running optimize() start no more trials. Call it from a callback."""
        self._stopped = True

    # ---- results ----

    def _all_rows(self) -> list[Message]:
        rows: list[Message] = self._request({"trials": True})["trials"] if self._home is None else (
            ask("trials", self._info["id"], *self._where))
        return sorted(rows, key=lambda row: int(row["number"]))

    def _choice(self, row: Message, key: str) -> Any:
        value = row["params"][key]
        if key in self._space.choices and value in self._space.choices[key]:
            return self._space.decode(key, value)
        reference = read_choice(row["tags"], key)
        try:
            return value if reference is None else resolve(reference)
        except LookupError:
            if self._first_warning(f"choice {key}"):
                warn(f"'{self._space.name(key)}' is the label {value!r} instead of the "
                     "object, which the function has not suggested in this process; "
                     "suggest names, and look the objects up in a dict")
            return value

    def _ended_trial(self, row: Message) -> Trial:
        objects, attrs = self._objects.get(row["number"], ({}, {}))
        params = {name: objects[name] if name in objects else self._choice(row, key)
                  for key, name in zip(row["params"], map(self._space.name, row["params"]))}
        value = None if row.get("value") is None else float(row["value"])
        results = {} if value is None else {self._info["objectives"][0]: value}
        results.update((name, float(one)) for name, one in (row.get("values") or {}).items())
        trial = Trial(None, row["number"], params, value, row["state"], results)
        trial._study_id, trial._listed_by = self._info["id"], self
        trial.user_attrs = {**read_attrs(row["tags"]), **attrs}
        return trial

    @property
    def trials(self) -> list[Trial]:
        """All trials that have ended, including those of earlier runs. With a home, also the
        running and the interrupted ones."""
        rows = self._all_rows()
        if self._home is not None:
            runs = ask("runs", f"--parent={self._info['id']}", *self._where)
            tags = {one["run_id"]: one.get("tags", {}) for one in runs}
            rows = [{**row, "tags": tags.get(row["run_id"], {})} for row in rows]
        return [self._ended_trial(row) for row in rows]

    def trials_dataframe(self) -> DataFrame:
        """Returns the columns `number`, `state`, `value`, `params.NAME`, `user_attrs.KEY` and, for
        several results, `metrics.NAME`."""
        return _analysis.dataframe(self)

    def importance(self, metric: str | None = None) -> dict[str, float | None]:
        """Returns each parameter's importance for the objective or `metric`, highest first, as
        `winnow importance` does. None means that no effect was detected."""
        return _analysis.importance(self, metric)

    def plot(self, kind: str = "history", *params: str, metric: str | None = None) -> Plot:
        """Plots the objective or `metric`, with the `kind` and `params` of `winnow plot`, as in
        plot("contour", "lr", "depth"). Without a home, the first plot is slower, and there is no
        timeline."""
        return _analysis.plot(self, kind, params, metric)

    def _has_best(self) -> bool:
        return "error" not in self._send({"best": True})

    def _best(self) -> Message:
        response = self._send({"best": True})
        if "error" in response:
            raise WinnowError(self._why_no_best())
        return response

    def _why_no_best(self) -> str:
        rows = self._all_rows()
        finished = [row for row in rows if row["state"] == "finished"]
        if finished:
            fidelity = self._info.get("fidelity")
            goal = (f"has {fidelity['parameter']} = {fidelity['full']}" if fidelity
                    else "meets the constraints")
            message = f"no trial {goal}, although {len(finished)} finished"
            closest = None if self._closed else self._request({"info": True}).get("closest")
            for row in finished:
                if row["number"] == closest:
                    trial = self._ended_trial({"tags": {}, **row})
                    message += (f"; the closest is trial {closest}, with the results "
                                f"{trial.results} for {trial.params}")
            return message
        failed = [row for row in rows if row["state"] == "failed"]
        pruned = sum(row["state"] == "pruned" for row in rows)
        counts = [f"{pruned} pruned"] if pruned else []
        if failed:
            cause = failed[-1].get("cause")
            counts.append(f"{len(failed)} failed" + (f", the last one: {cause}" if cause else ""))
        return "no trial has a value yet" + (f" ({', '.join(counts)})" if counts else "")

    def _best_row(self) -> Message:
        best = self._best()
        number = best["trial"]
        derived = self._definition.derives_values
        row = None if derived else best["row"] or self._rows.get(number)
        if row is None:
            row = self._rows[number] = ask("show", f"{self._info['id']}/{number}",
                                           *self._where)
        return {**row, "value": best["value"]}

    @property
    def best_trial(self) -> FinishedTrial:
        """The finished trial with the best value, among those that meet the constraints."""
        return cast(FinishedTrial, self._ended_trial(self._best_row()))

    @property
    def front(self) -> list[FinishedTrial]:
        """The Pareto front of a study with several objectives."""
        numbers = self._best().get("front", [])
        known = {trial.number: trial for trial in self.trials}
        return [cast(FinishedTrial, known[number]) for number in numbers if number in known]

    @property
    def best_trials(self) -> list[FinishedTrial]:
        """The Pareto front, or the best trial if there is one objective."""
        return self.front if len(self._info["objectives"]) > 1 else [self.best_trial]

    @property
    def best_params(self) -> dict[str, Any]:
        """The parameters of the best trial."""
        return self.best_trial.params

    @property
    def best_value(self) -> float:
        """The value of the best trial."""
        return float(self._best()["value"])


_opened: weakref.WeakSet[Study] = weakref.WeakSet()

# SPDX-License-Identifier: Apache-2.0
"""Results of the sweeps and runs that are stored in a home."""
from __future__ import annotations

import json
import warnings
from collections.abc import Iterable
from typing import TYPE_CHECKING, Any, Literal, Union, overload

from winnow._definition import StrPath
from winnow._program import WinnowError, ask, home_options, run
from winnow._table import (Row, cell_frame, pandas_for, parse_logged_params, restore_floats,
                           restore_statistics, run_frame, trial_frame)

if TYPE_CHECKING:
    from pandas import DataFrame

Names = Union[str, Iterable[str]]

TRIAL_FIELDS = ("number", "state", "value", "step", "run_id", "start_time", "end_time")
RUN_FIELDS = ("run_id", "parent_id", "name", "status", "kind", "number", "experiment_id",
              "lifecycle_stage", "created_time", "start_time", "end_time")
CURVE_TYPES = {"run": "object", "number": "Int64", "metric": "object", "step": "int64",
               "value": "float64", "time": "int64"}


def _listed(names: str | int | Iterable[str | int]) -> list[str]:
    if isinstance(names, str) or not isinstance(names, Iterable):  # such as NumPy's integers
        return [str(names)]
    return [str(name) for name in names]


def _joined(names: str | Iterable[str] | None) -> str | None:
    return None if names is None else ",".join(_listed(names))


def _option(name: str, value: object) -> list[str]:
    return [] if value is None else [f"--{name}={value}"]


def _is_logged(trial: Row) -> bool:
    """Only the runs of a logged parent or an experiment have names."""
    return "name" in trial


def _ask_trials(words: list[str]) -> Any:
    """Like ask, but passes on winnow's notes on logged runs, such as a guessed objective."""
    text, messages = run([*words, "-o", "json"])
    found = json.loads(text)
    rows = found if isinstance(found, list) else [found]
    for row in rows:
        restore_floats(row)
    for message in messages if any(map(_is_logged, rows)) else ():
        warnings.warn(message.replace("--metric", "metric=").replace("--goal", "goal="),
                      stacklevel=3)
    return found


def _use_logged_params(rows: list[Row], source: str, home: list[str]) -> None:
    """`winnow trials` types each value by itself, which loses the text of mixed columns."""
    try:
        logged = ask("runs", f"--parent={source}", *home)
    except WinnowError:
        logged = ask("runs", f"--experiment={source.removeprefix('experiment:')}", *home)
    params = {one["run_id"]: one["params"] for one in logged}
    for row in rows:
        row["params"] = params.get(row["run_id"], row["params"])
    parse_logged_params(rows)


def sweeps(home: StrPath | None = None) -> list[Row]:
    """Returns the sweeps in `home`, newest first."""
    found: list[Row] = ask("ls", *home_options(home))
    return found


@overload
def trials(sweep: str = ..., home: StrPath | None = ..., *, filter: str | None = ...,
           metric: str | None = ..., goal: str | None = ...,
           frame: Literal[False]) -> list[Row]: ...


@overload
def trials(sweep: str = ..., home: StrPath | None = ..., *, filter: str | None = ...,
           metric: str | None = ..., goal: str | None = ...,
           frame: Literal[True] | None = ...) -> DataFrame: ...


def trials(sweep: str = "last", home: StrPath | None = None, *, filter: str | None = None,
           metric: str | None = None, goal: str | None = None,
           frame: bool | None = None) -> DataFrame | list[Row]:
    """Returns a row per trial, with `params.NAME` and the latest values as `metrics.NAME`.

    Args:
        sweep: A sweep, logged parent or experiment.
        home: The directory that stores it; by default $WINNOW_HOME or .winnow.
        filter: A condition in MLflow's search syntax.
        metric, goal: The objective, and "min" or "max". For logged runs, it is remembered.
        frame: Return a DataFrame (the default if pandas is installed), or else a list of dicts.
    """
    pandas = pandas_for(frame)
    rows: list[Row] = _ask_trials(
        ["trials", sweep, *home_options(home), "--all-metrics", *_option("filter", filter),
         *_option("metric", metric), *_option("goal", goal)])
    if any(map(_is_logged, rows)):
        _use_logged_params(rows, sweep, home_options(home))
    return rows if pandas is None else trial_frame(pandas, rows, TRIAL_FIELDS)


@overload
def runs(parent: str | None = ..., home: StrPath | None = ..., *, descendants: bool = ...,
         experiment: str | int | Iterable[str | int] | None = ..., filter: str | None = ...,
         order_by: Names | None = ..., limit: int | None = ...,
         frame: Literal[False]) -> list[Row]: ...


@overload
def runs(parent: str | None = ..., home: StrPath | None = ..., *, descendants: bool = ...,
         experiment: str | int | Iterable[str | int] | None = ..., filter: str | None = ...,
         order_by: Names | None = ..., limit: int | None = ...,
         frame: Literal[True] | None = ...) -> DataFrame: ...


def runs(parent: str | None = None, home: StrPath | None = None, *, descendants: bool = False,
         experiment: str | int | Iterable[str | int] | None = None, filter: str | None = None,
         order_by: Names | None = None, limit: int | None = None,
         frame: bool | None = None) -> DataFrame | list[Row]:
    """Returns a row per run, newest first, with `params.NAME`, `metrics.NAME` and `tags.NAME`.

    `parent` selects the children of a sweep or run, or with `descendants` all runs below it.
    `experiment` is a name or id, or several. `order_by` sorts, as in "metrics.acc desc", and
    `limit` is the maximum number of rows. Other arguments are those of trials()."""
    pandas = pandas_for(frame)
    words = ["runs", *home_options(home), *_option("parent", parent), *_option("filter", filter),
             *_option("limit", limit), *(["--descendants"] if descendants else [])]
    if experiment is not None:
        names = _listed(experiment)
        if not names:
            raise ValueError("experiment is empty: pass None to search all experiments")
        words += [f"--experiment={name}" for name in names]
    if order_by is not None:
        words += _option("order-by", ", ".join(_listed(order_by)) or None)
    rows: list[Row] = ask(*words)
    for row in rows:
        restore_floats(row)
    parse_logged_params(rows)
    return rows if pandas is None else run_frame(pandas, rows, RUN_FIELDS)


@overload
def curves(source: Names = ..., home: StrPath | None = ..., *, metrics: Names | None = ...,
           filter: str | None = ..., frame: Literal[False]) -> list[Row]: ...


@overload
def curves(source: Names = ..., home: StrPath | None = ..., *, metrics: Names | None = ...,
           filter: str | None = ..., frame: Literal[True] | None = ...) -> DataFrame: ...


def curves(source: Names = "last", home: StrPath | None = None, *, metrics: Names | None = None,
           filter: str | None = None, frame: bool | None = None) -> DataFrame | list[Row]:
    """Returns a row per metric point, with `run`, `number`, `metric`, `step`, `value` and `time`.

    `source` is a sweep, logged parent or list of runs, and `metrics` limits the metrics. A trial's
    attempts form one curve. Other arguments are those of trials()."""
    pandas = pandas_for(frame)
    numbers: dict[str, int] = {}
    if isinstance(source, str):
        members = ask("trials", source, *home_options(home), *_option("filter", filter))
        numbers = {member["run_id"]: member["number"] for member in members}
        chosen = list(numbers)
    elif filter is None:
        chosen = list(dict.fromkeys(source))
    else:
        raise ValueError("filter needs a sweep or parent: use runs() to select other runs")
    wanted = None if metrics is None else _listed(metrics)
    text, _ = run(["points-of", *home_options(home)],
                  json.dumps({"runs": chosen, "metrics": wanted}))
    columns = _curve_columns(text, numbers)
    missing = sorted(set(wanted or ()) - set(columns["metric"]))
    if chosen and missing:
        warnings.warn(f"none of the runs has the metric {', '.join(map(repr, missing))}",
                      stacklevel=2)
    if pandas is None:
        return [dict(zip(columns, values)) for values in zip(*columns.values())]
    return pandas.DataFrame({name: pandas.Series(values, dtype=CURVE_TYPES[name])
                             for name, values in columns.items()})


def _curve_columns(text: str, numbers: dict[str, int]) -> dict[str, list[Any]]:
    """Parses the output of `winnow points-of`."""
    columns: dict[str, list[Any]] = {name: [] for name in CURVE_TYPES}
    # Not splitlines(), which also splits at characters that a metric's name may contain.
    for line in text.split("\n")[:-1]:
        page = json.loads(line)
        count = len(page["step"])
        columns["run"] += [page["run_id"]] * count
        columns["number"] += [numbers.get(page["run_id"], page.get("number"))] * count
        columns["metric"] += [page["key"]] * count
        columns["step"] += page["step"]
        columns["value"] += map(float, page["value"])
        columns["time"] += page["timestamp"]
    return columns


def best(sweep: str = "last", home: StrPath | None = None, *, metric: str | None = None,
         goal: str | None = None) -> Row:
    """Returns the best trial as a dict. The arguments are those of trials()."""
    found: Row = _ask_trials(["best", sweep, *home_options(home), *_option("metric", metric),
                              *_option("goal", goal)])
    return found


@overload
def table(source: Names = ..., home: StrPath | None = ..., *, by: Names | None = ...,
          over: Names | None = ..., show: Names | None = ..., metric: str | None = ...,
          goal: str | None = ..., read: str | None = ..., filter: str | None = ...,
          frame: Literal[False]) -> list[Row]: ...


@overload
def table(source: Names = ..., home: StrPath | None = ..., *, by: Names | None = ...,
          over: Names | None = ..., show: Names | None = ..., metric: str | None = ...,
          goal: str | None = ..., read: str | None = ..., filter: str | None = ...,
          frame: Literal[True] | None = ...) -> DataFrame: ...


def table(source: Names = "last", home: StrPath | None = None, *, by: Names | None = None,
          over: Names | None = None, show: Names | None = None, metric: str | None = None,
          goal: str | None = None, read: str | None = None, filter: str | None = None,
          frame: bool | None = None) -> DataFrame | list[Row]:
    """Returns a row per cell of `winnow table`. Notes, such as on failed runs, become warnings.

    Args:
        source: A sweep, logged parent or experiment, or several.
        by, over: The parameters to compare, and those to average (by default seeds and folds). The
            others are selected by the objective.
        show: The metrics to include; by default all.
        read: Which reported value is a run's result, such as "last" or "best".
        home, metric, goal, filter, frame: As in trials().
    """
    pandas = pandas_for(frame)
    sources = _listed(source)
    if not sources:
        raise ValueError("source is empty: pass a sweep, logged parent or experiment")
    shown = _joined(show)
    text, (caption, *notes) = run(
        ["table", *sources, *home_options(home), *_option("by", _joined(by)),
         *_option("over", _joined(over)), *_option("show", shown), *_option("metric", metric),
         *_option("goal", goal), *_option("read", read), *_option("filter", filter), "-o", "json"])
    for note in notes:
        warnings.warn(note, stacklevel=2)
    rows: list[Row] = json.loads(text)
    for row in rows:
        row["metrics"] = {name: restore_statistics(statistics)
                          for name, statistics in row["metrics"].items()
                          if not shown or name in map(str.strip, shown.split(","))}
    return rows if pandas is None else cell_frame(pandas, rows, caption)


def exclude(sweep: str, trials: int | str | Iterable[int | str] | None = None,
            home: StrPath | None = None, *, where: str | None = None, reason: str | None = None,
            undo: bool = False) -> list[int]:
    """Excludes trials from the results, and returns the numbers of those that changed.

    `trials` are numbers or ranges such as "3-9", and `where` is an expression such as "value <= 0".
    `reason` is stored, and `undo` includes them again. Other arguments are those of trials()."""
    numbers = [] if trials is None else _listed(trials)
    if trials is not None and not numbers:
        return []  # an empty selection must not mean all trials
    found = ask("exclude", sweep, *numbers, *home_options(home), *_option("where", where),
                *_option("reason", reason), *(["--undo"] if undo else []))
    changed: list[int] = found["trials"]
    return changed

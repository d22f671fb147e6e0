# SPDX-License-Identifier: Apache-2.0
"""Results of the sweeps and runs that are stored in a home."""
from __future__ import annotations

import json
import os
import warnings
from collections.abc import Iterable
from typing import Any

from winnow._program import WinnowError, ask, home_options, run
from winnow._table import (Row, cell_frame, pandas_for, parse_logged_params, restore_floats,
                           restore_statistics, run_frame, trial_frame)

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


def sweeps(home: str | os.PathLike[str] | None = None) -> list[dict[str, Any]]:
    """Returns the sweeps of a home, newest first."""
    found: list[dict[str, Any]] = ask("ls", *home_options(home))
    return found


def trials(sweep: str = "last", home: str | os.PathLike[str] | None = None, *,
           filter: str | None = None, frame: bool | None = None, metric: str | None = None,
           goal: str | None = None) -> Any:
    """Returns the trials of a sweep or logged parent, optionally filtered with MLflow's syntax.

    If pandas is installed, the result is a DataFrame with a column `params.NAME` per parameter
    and `metrics.NAME` per metric. Otherwise it is a list of dicts. Pass `frame` to choose
    explicitly. `metric` and `goal` choose the objective, as for best().
    """
    pandas = pandas_for(frame)
    rows: list[Row] = _ask_trials(
        ["trials", sweep, *home_options(home), "--all-metrics", *_option("filter", filter),
         *_option("metric", metric), *_option("goal", goal)])
    if any(map(_is_logged, rows)):
        _use_logged_params(rows, sweep, home_options(home))
    return rows if pandas is None else trial_frame(pandas, rows, TRIAL_FIELDS)


def runs(parent: str | None = None, home: str | os.PathLike[str] | None = None, *,
         descendants: bool = False, experiment: str | int | Iterable[str | int] | None = None,
         filter: str | None = None, order_by: str | Iterable[str] | None = None,
         limit: int | None = None, frame: bool | None = None) -> Any:
    """Returns all matching runs, newest first, with their parameters, metrics and tags.

    `parent` selects the children of a sweep or run, or with `descendants` all runs below it.
    `experiment` is a name or id, or several. `filter` and `order_by` use MLflow's search syntax.
    The result is a DataFrame or a list of dicts, as for trials().
    """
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


def curves(source: str | Iterable[str] = "last", home: str | os.PathLike[str] | None = None, *,
           metrics: str | Iterable[str] | None = None, filter: str | None = None,
           frame: bool | None = None) -> Any:
    """Returns every metric point as a row of run, number, metric, step, value and time.

    `source` is a sweep or logged parent, whose trials `filter` may select, or a list of runs.
    `metrics` is a name or several; the default is all. The attempts of a resumed trial form one
    curve. The result is a DataFrame or a list of dicts, as for trials().
    """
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


def best(sweep: str = "last", home: str | os.PathLike[str] | None = None, *,
         metric: str | None = None, goal: str | None = None) -> dict[str, Any]:
    """Returns the best trial of a sweep, logged parent or experiment.

    `metric` and `goal` ("min" or "max") choose the objective. For logged runs the choice is
    remembered, and a warning names an objective that was not passed.
    """
    found: Row = _ask_trials(["best", sweep, *home_options(home), *_option("metric", metric),
                              *_option("goal", goal)])
    return found


def table(source: str | Iterable[str] = "last", home: str | os.PathLike[str] | None = None, *,
          by: str | Iterable[str] | None = None, over: str | Iterable[str] | None = None,
          show: str | Iterable[str] | None = None, metric: str | None = None,
          goal: str | None = None, read: str | None = None, filter: str | None = None,
          frame: bool | None = None) -> Any:
    """Returns a row for each cell of `winnow table`, with each metric's mean, std and runs.

    `source` is a sweep, logged parent or experiment, or several. The parameters in `by` are
    compared, seeds and folds (or those in `over`) are averaged, and the others are selected by
    the objective. `show` limits the metrics. Notes, such as on failed runs, become warnings.
    The result is a DataFrame or a list of dicts, as for trials().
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
            home: str | os.PathLike[str] | None = None, *, where: str | None = None,
            reason: str | None = None, undo: bool = False) -> list[int]:
    """Has the results of some trials ignored, and returns the numbers of those that changed.

    `trials` are numbers or ranges such as "3-9", and `where` is an expression such as
    "value <= 0". The trials stay listed, with `excluded` set. `undo` lets them count again.
    """
    numbers = [] if trials is None else _listed(trials)
    if trials is not None and not numbers:
        return []  # an empty selection must not mean all trials
    found = ask("exclude", sweep, *numbers, *home_options(home), *_option("where", where),
                *_option("reason", reason), *(["--undo"] if undo else []))
    changed: list[int] = found["trials"]
    return changed

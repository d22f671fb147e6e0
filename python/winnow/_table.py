# SPDX-License-Identifier: Apache-2.0
"""Converts winnow's JSON rows to Python numbers and DataFrames."""
from __future__ import annotations

import importlib
import importlib.util
import math
import re
from collections.abc import Sequence
from typing import Any

Row = dict[str, Any]

# Without leading zeros, because 007 is an identifier.
INTEGER = re.compile(r"[-+]?(0|[1-9][0-9]*)")
DECIMAL = re.compile(r"[-+]?((0|[1-9][0-9]*)(\.[0-9]*)?|\.[0-9]+)([eE][-+]?[0-9]+)?")
NOT_FINITE = re.compile(r"nan|[-+]?inf(inity)?", re.IGNORECASE | re.ASCII)
# Versions stay strings, since 3.10 is not 3.1.
VERSION = re.compile(r"(^|[^a-z0-9])ver(sion)?$", re.IGNORECASE)
# A column with a missing value has floats, which would round larger integers.
EXACT_MAX = 2 ** 53


def pandas_for(frame: bool | None) -> Any:
    """Returns the pandas module if the result is to be a DataFrame, otherwise None."""
    if frame is None:
        frame = importlib.util.find_spec("pandas") is not None
    return importlib.import_module("pandas") if frame else None


def restore_floats(row: Row) -> None:
    """Replaces the strings that stand for NaN and infinities in JSON."""
    for name in ("value", "spread"):
        if isinstance(row.get(name), str):
            row[name] = float(row[name])
    for group in ("values", "metrics"):
        for name, value in (row.get(group) or {}).items():
            if isinstance(value, str):
                row[group][name] = float(value)


def restore_statistics(statistics: Row) -> Row:
    """Like restore_floats, for the mean and deviation of a metric."""
    return {key: float(value) if isinstance(value, str) else value
            for key, value in statistics.items()}


def _number(value: Any) -> int | float | None:
    """The number that a parameter's value represents, if there is one."""
    if not isinstance(value, str):
        return value if type(value) in (int, float) else None
    if INTEGER.fullmatch(value):
        return int(value) if abs(float(value)) < EXACT_MAX else None
    if DECIMAL.fullmatch(value):
        return float(value) if math.isfinite(float(value)) else None
    return float(value) if NOT_FINITE.fullmatch(value) else None


def parse_logged_params(rows: Sequence[Row]) -> None:
    """MLflow clients log strings. Converts each parameter whose values are all numbers."""
    holders: dict[str, list[Row]] = {}
    for row in rows:
        for name in row["params"]:
            holders.setdefault(name, []).append(row["params"])
    for name, group in holders.items():
        numbers = [_number(params[name]) for params in group]
        version = VERSION.search(name) and any(type(number) is float for number in numbers)
        if None not in numbers and not version:
            for params, number in zip(group, numbers):
                params[name] = number


def trial_frame(pandas: Any, rows: Sequence[Row], required: Sequence[str]) -> Any:
    """The fields in the order of pandas.json_normalize, then the metrics."""
    fields = pandas.json_normalize([{key: value for key, value in row.items()
                                     if key not in ("metrics", "repeated_params")} for row in rows])
    if "excluded" in fields.columns:
        fields["excluded"] = fields["excluded"].notna()
    missing = [name for name in required if name not in fields.columns]
    fields = fields.reindex(columns=[*fields.columns, *missing])
    return pandas.concat([fields, _group_frame(pandas, rows, "metrics")], axis=1)


def run_frame(pandas: Any, rows: Sequence[Row], fields: Sequence[str]) -> Any:
    """The given fields, then parameters, metrics and tags."""
    groups = [_group_frame(pandas, rows, group) for group in ("params", "metrics", "tags")]
    return pandas.concat([pandas.DataFrame(list(rows), columns=list(fields)), *groups], axis=1)


def cell_frame(pandas: Any, rows: Sequence[Row], caption: str) -> Any:
    """Parameters, then metrics.NAME.STATISTIC, then what they were computed from."""
    flat = [{"metrics": {f"{name}.{key}": math.nan if value is None else value
                         for name, statistics in row["metrics"].items()
                         for key, value in statistics.items()}} for row in rows]
    frame = pandas.concat([_group_frame(pandas, rows, "params"),
                           _group_frame(pandas, flat, "metrics"),
                           pandas.DataFrame(list(rows), columns=["configurations", "run_ids"]),
                           _group_frame(pandas, rows, "left_out").fillna(0).astype(int)], axis=1)
    frame.attrs["caption"] = caption
    return frame


def _group_frame(pandas: Any, rows: Sequence[Row], group: str) -> Any:
    """A column GROUP.NAME for each name, in alphabetical order."""
    members = [row.get(group) or {} for row in rows]
    names = sorted({name for member in members for name in member})
    frame = pandas.DataFrame(members, columns=names, index=range(len(rows)))
    return frame.add_prefix(group + ".")

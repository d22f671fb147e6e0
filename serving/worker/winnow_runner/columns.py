# SPDX-License-Identifier: Apache-2.0
"""Restores what a request loses of the training frame: column order, dtypes and categories."""
from __future__ import annotations

import datetime
import decimal
import re
from collections.abc import Iterable, Sequence
from typing import Any

from . import Refusal, numpy, pandas

DECLARE = "log the model with metadata={'categories': {COLUMN: [its categories, in order]}}"
GENERATED_NAME = re.compile(r"(?:Column_|f)?(\d+)")
ISO_DATE = re.compile(r"\d{4}-\d\d-\d\d([T ].+)?")
NUMBER = re.compile(r"[-+]?(\d+\.?\d*|\.\d+)([eE][-+]?\d+)?")


def are_generated(names: Sequence[Any]) -> bool:
    """Whether the names only number the columns, as libraries do for an array."""
    matches = (GENERATED_NAME.fullmatch(str(name)) for name in names)
    return all(match and int(match[1]) == i for i, match in enumerate(matches))


def find_columns(frame: Any, names: Sequence[str]) -> list[int | None]:
    """The position of each name. LightGBM stores a space in a name as an underscore."""
    given = [str(name) for name in frame.columns]
    places = {name.replace(" ", "_"): i for i, name in enumerate(given)}
    places.update({name: i for i, name in enumerate(given)})
    return [places.get(name) for name in names]


def select(frame: Any, names: Sequence[str], is_ordered: bool = False) -> Any:
    """A shallow copy with the model's features, under its names and in its order.

    is_ordered: the columns are in training order, so the model may have other names for them.
    """
    if list(frame.columns) == list(names):
        return frame.copy(deep=False)
    places = find_columns(frame, names)
    is_unnamed = [str(name) for name in frame.columns] == list(map(str, range(frame.shape[1])))
    if None not in places:
        frame = frame.iloc[:, places]
    elif not (is_unnamed or (set(places) == {None} and (is_ordered or are_generated(names)))):
        missing = [name for name, place in zip(names, places) if place is None]
        raise Refusal(f"Model is missing inputs {missing[:10]}")
    elif frame.shape[1] != len(names):
        raise Refusal(f"the model expects {len(names)} columns, but got {frame.shape[1]}")
    frame = frame.copy(deep=False)
    frame.columns = list(names)
    return frame


def is_category(column: Any) -> bool:
    return isinstance(column.dtype, pandas.CategoricalDtype)


def make_numeric(frame: Any, others: Any) -> None:
    """Converts all columns but `others`. Missing booleans, or missing values alone, have the
    dtype object, which the boosting libraries reject."""
    for name, dtype in zip(frame.columns, frame.dtypes):
        if dtype.kind == "O" and name not in others:
            column = frame[name].astype(object)
            try:
                frame[name] = column.where(column.notna(), numpy.nan).astype("float64")
            except (TypeError, ValueError):
                raise Refusal(f"column '{name}' must hold numbers; if it was a pandas category "
                              f"in training, {DECLARE}") from None


def check_matrix(lists: Iterable[Sequence[Any]]) -> None:
    """The libraries take the numbers of an array as codes, and those of a frame as values."""
    for values in lists:
        numbers = [as_number(value) for value in values]
        if any(number is not None for number in numbers) and numbers != list(range(len(values))):
            raise Refusal("numbers in a matrix could be categories or their codes: send a table, "
                          "such as 'dataframe_split', with the categories")


def as_number(value: Any) -> Any:
    """The number that a value spells, or None."""
    if not isinstance(value, str):
        return value if isinstance(value, (int, float)) else None
    if NUMBER.fullmatch(value):
        return int(value) if value.lstrip("+-").isdigit() else float(value)
    return {"true": 1, "false": 0}.get(value.lower())


class Categories:
    """The values that a column had in training, in the order of their codes.

    CSV does not distinguish 7 from "7", so a number also matches the one string that spells it,
    and a string the number that it spells."""

    def __init__(self, name: Any, values: Sequence[Any], dtype: str | None = None) -> None:
        self.name = name
        self.values = pandas.Index(values, tupleize_cols=False).tolist()
        self.dtype = pandas.CategoricalDtype(
            self.values if dtype is None else pandas.Index(self.values, dtype=dtype))
        self.codes = {value: code for code, value in enumerate(self.values)}
        self.spelled: dict[Any, list[int]] = {}
        for code, value in enumerate(self.values):
            number = as_number(value)
            if isinstance(value, decimal.Decimal):
                self.codes.setdefault(float(value), code)
            if number is None:
                self.codes.setdefault(str(value), code)  # such as the intervals of pandas.cut
            elif isinstance(value, str):
                self.spelled.setdefault(number, []).append(code)
        self.times: dict[Any, int] = {}
        if all(isinstance(value, datetime.date) for value in self.values):
            self.times = {pandas.Timestamp(value): code for code, value in enumerate(self.values)}
        self.takes_numbers = not self.values or any(
            as_number(value) is not None for value in self.values)
        self.takes_words = not self.values or not all(
            isinstance(value, (int, float)) for value in self.values)

    def as_time(self, value: Any) -> Any:
        """A datetime column of the signature is in UTC; text must be spelled unambiguously."""
        has_zone = next(iter(self.times)).tz is not None
        if isinstance(value, datetime.date):
            time = pandas.Timestamp(value)
            return time.tz_localize("UTC") if has_zone and time.tz is None else time
        if isinstance(value, str) and ISO_DATE.fullmatch(value):
            time = pandas.Timestamp(value)
            if (time.tz is not None) == has_zone:
                return time
        raise Refusal(f"column '{self.name}' had dates in training: send them like 2026-01-02 "
                      f"or 2026-01-02T03:04:05, {'with' if has_zone else 'without'} a time zone")

    def code(self, value: Any) -> int:
        """-1 for a value that did not occur in training."""
        if self.times:
            return self.times.get(self.as_time(value), -1)
        if value in self.codes:
            return self.codes[value]
        if isinstance(value, str):
            return self.codes.get(as_number(value), -1)
        if isinstance(value, float) and not value.is_integer() and not self.takes_words:
            return self.codes.get(float(numpy.float32(value)), -1)  # of a float32 column
        codes = self.spelled.get(value, [-1])
        if len(codes) > 1:
            raise Refusal(f"column '{self.name}' has a number that matches several categories: "
                          "send strings (for a file, pass --column-type)")
        return codes[0]

    def encode(self, column: Any) -> Any:
        """The column with its training dtype, in which unseen values are missing."""
        places, found = pandas.factorize(column)
        values = found.tolist()
        if not self.takes_numbers and any(isinstance(value, (int, float)) for value in values):
            raise Refusal(f"column '{self.name}' has a number, but its categories are strings: "
                          "send the values, not their codes")
        if not self.takes_words and any(as_number(value) is None for value in values):
            raise Refusal(f"column '{self.name}' has a string, but its categories are numbers")
        codes = numpy.array([self.code(value) for value in values] + [-1])
        return pandas.Categorical.from_codes(codes[places], dtype=self.dtype)

    def respell(self, column: Any) -> Any:
        """The column as objects, with known values spelled as in training."""
        places, found = pandas.factorize(column)
        values = numpy.full(len(found) + 1, numpy.nan, dtype=object)
        for i, value in enumerate(found.tolist()):
            code = self.code(value)
            values[i] = (self.values[code] if code >= 0
                         else self.as_time(value) if self.times else value)
        return pandas.Series(values[places], index=column.index, dtype=object)

# SPDX-License-Identifier: Apache-2.0
"""Finds the columns that a LightGBM model's lists of pandas categories belong to.

The model stores a list for each category column, in column order, but not the columns. They need
not be its categorical features: an ordered category is a numeric feature, and an integer column
may be declared categorical. Of the assignments that fit the features' ranges, the best gives lists
of strings to the most columns that hold strings, then covers the most categorical features, then
gives lists of words to the fewest columns that hold numbers.
"""
from __future__ import annotations

import functools
import re
from typing import Any

from . import Refusal
from .columns import DECLARE, Categories, as_number

IMPOSSIBLE = float("-inf")


def largest_code(info: str) -> float:
    """Of an entry of feature_infos; infinite if its values cannot be codes."""
    if info == "none":
        return -1
    values = [float(part) for part in info.strip("[]").split(":")]
    if info.startswith("[") and not all(value >= 0 and value.is_integer() for value in values):
        return float("inf")
    return max(values)


def best_scores(gains: list[list[float]], lists: int) -> list[list[float]]:
    """[f][j]: the best total gain of assigning the first j lists to the first f features."""
    table = [[0.0] + [IMPOSSIBLE] * lists]
    for gain in gains:
        last = table[-1]
        table.append([0.0] + [max(last[j + 1], last[j] + gain[j]) for j in range(lists)])
    return table


class CategoryLists:
    def __init__(self, booster: Any) -> None:
        text = booster.model_to_string(num_iteration=1)
        self.names: list[str] = booster.feature_name()
        self.lists = list(booster.pandas_categorical)
        self.infos = re.findall(r"^feature_infos=(.*)$", text, re.M)[0].split()
        declared = "".join(re.findall(r"^\[categorical_feature: ([\d,]*)\]", text, re.M))
        self.categorical = {int(index) for index in declared.split(",") if index} | {
            i for i, info in enumerate(self.infos) if info != "none" and info[0] != "["}
        self.has_strings = [any(isinstance(value, str) for value in values)
                            for values in self.lists]
        self.takes_numbers = [any(as_number(value) is not None for value in values)
                              for values in self.lists]
        self.solve = functools.lru_cache(maxsize=256)(self.find_assignment)

    def gains(self, feature: int, content: str) -> list[float]:
        weight = len(self.names) + 1
        largest = largest_code(self.infos[feature])
        return [weight * weight * (content == "strings" and self.has_strings[j])
                + weight * (feature in self.categorical)
                + (content != "numbers" or self.takes_numbers[j])
                if largest < len(values) else IMPOSSIBLE for j, values in enumerate(self.lists)]

    def find_assignment(self, contents: tuple[str, ...]) -> dict[str, Categories]:
        features, lists = len(self.names), len(self.lists)
        gains = [self.gains(f, contents[f]) for f in range(features)]
        before = best_scores(gains, lists)
        after = best_scores([gain[::-1] for gain in reversed(gains)], lists)
        best = before[features][lists]
        assignment = {}
        placed = 0
        for f, name in enumerate(self.names):
            rest = after[features - f - 1]
            options = [self.lists[j] for j in range(lists)
                       if before[f][j] + gains[f][j] + rest[lists - j - 1] == best]
            if any(before[f][j] + rest[lists - j] == best for j in range(lists + 1)):
                options.append(None)
            is_used = self.infos[f] != "none"
            if is_used and any(option != options[0] for option in options):
                raise Refusal("the LightGBM model does not record which pandas categories, if "
                              f"any, belong to column '{name}': {DECLARE}")
            # LightGBM counts the category columns, so follow one of the best assignments.
            if placed < lists and (gains[f][placed] + rest[lists - placed - 1]
                                   == after[features - f][lists - placed]):
                assignment[name] = Categories(name, self.lists[placed] if is_used else [])
                placed += 1
        return assignment

    def assign(self, frame: Any) -> dict[str, Categories]:
        present = frame.notna().to_numpy().any(axis=0)
        return self.solve(tuple(
            "" if not has_values else "strings" if dtype.kind == "O"
            and any(isinstance(cell, str) for cell in frame[name]) else "numbers"
            for name, dtype, has_values in zip(self.names, frame.dtypes, present)))

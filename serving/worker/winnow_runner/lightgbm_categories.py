# SPDX-License-Identifier: Apache-2.0
"""Finds the columns that a LightGBM model's lists of pandas categories belong to.

The model stores a list for each category column, in column order, but not the columns. They need
not be its categorical features: an ordered category is a numeric feature, and an integer column
may be declared categorical. Of the assignments that fit the features' ranges, the best covers the
columns that hold strings, then the most categorical features.
"""
from __future__ import annotations

import re
from typing import Any

from . import Refusal
from .columns import DECLARE, Categories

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
        self.assignments: dict[frozenset[str], dict[str, Categories]] = {}

    def gains(self, feature: int, strings: frozenset[str]) -> list[float]:
        gain = (feature in self.categorical) + (
            len(self.names) + 1 if self.names[feature] in strings else 0)
        largest = largest_code(self.infos[feature])
        return [gain if largest < len(values) else IMPOSSIBLE for values in self.lists]

    def solve(self, strings: frozenset[str]) -> dict[str, Categories]:
        features, lists = len(self.names), len(self.lists)
        gains = [self.gains(f, strings) for f in range(features)]
        before = best_scores(gains, lists)
        after = best_scores([gain[::-1] for gain in reversed(gains)], lists)
        best = before[features][lists]
        assignment = {}
        for f, name in enumerate(self.names):
            rest = after[features - f - 1]
            options = [self.lists[j] for j in range(lists)
                       if before[f][j] + gains[f][j] + rest[lists - j - 1] == best]
            if any(before[f][j] + rest[lists - j] == best for j in range(lists + 1)):
                options.append(None)
            if self.infos[f] == "none":
                assignment[name] = Categories(name, [])  # no tree reads it, so any value will do
            elif any(option != options[0] for option in options):
                raise Refusal("the LightGBM model does not record which pandas categories, if "
                              f"any, belong to column '{name}': {DECLARE}")
            elif options[0] is not None:
                assignment[name] = Categories(name, options[0])
        return assignment

    def assign(self, frame: Any) -> dict[str, Categories]:
        strings = frozenset(
            name for name, dtype in zip(self.names, frame.dtypes) if dtype.kind == "O"
            and (dtype.name == "category" or any(isinstance(cell, str) for cell in frame[name])))
        if strings not in self.assignments:
            self.assignments[strings] = self.solve(strings)
        return self.assignments[strings]

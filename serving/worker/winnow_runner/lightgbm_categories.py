# SPDX-License-Identifier: Apache-2.0
"""Finds the columns that a LightGBM model's lists of pandas categories belong to.

The model stores a list for each category column, in column order, but not the columns. They need
not be its categorical features: an ordered category is a numeric feature, and an integer column
may be declared categorical. Of the assignments that fit the features' ranges, the best gives lists
of strings to the most columns that hold strings, then covers the most categorical features, then
gives lists of words to the fewest columns that hold numbers.

A file can look the same in the usual case and in the others, so a second alignment weighs the
request's values. It can only reject the first: a row's prediction must not depend on the other
rows. serving/model/booster_lightgbm.c has the same rules.
"""
from __future__ import annotations

import functools
import re
from typing import Any

from . import Refusal
from .columns import DECLARE, Categories, as_number, is_category

IMPOSSIBLE = float("-inf")
SAMPLE_MAX = 16  # distinct values of a column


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


def best_options(gains: list[list[float]], lists: int) -> list[list[int | None]]:
    """For each feature, the lists that the best assignments give it; None stands for no list."""
    before = best_scores(gains, lists)
    after = best_scores([gain[::-1] for gain in reversed(gains)], lists)
    best = before[-1][lists]
    options: list[list[int | None]] = []
    for gain, head, rest in zip(gains, before, after[-2::-1]):
        options.append([j for j in range(lists) if head[j] + gain[j] + rest[lists - j - 1] == best])
        if any(head[j] + rest[lists - j] == best for j in range(lists + 1)):
            options[-1].append(None)
    return options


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
        self.largest = [largest_code(info) for info in self.infos]
        self.numbers = [{as_number(value) for value in values} - {None} for values in self.lists]
        self.is_identity = [[as_number(value) for value in values] == list(range(len(values)))
                            for values in self.lists]
        longest = max(map(len, self.lists)) if any(self.takes_numbers) else -1
        self.sampled = [f for f, largest in enumerate(self.largest) if largest < longest]
        self.solve = functools.lru_cache(maxsize=256)(self.find_assignment)
        self.confirm = functools.lru_cache(maxsize=256)(self.check_assignment)

    def gains(self, feature: int, content: str, evidence: Any = None) -> list[float]:
        """With evidence, those of the second alignment."""
        weight = 2 * len(self.names) + 1
        largest, is_categorical = self.largest[feature], feature in self.categorical
        return [weight * weight * (content == "strings" and self.has_strings[j])
                + (weight * is_categorical + (content != "numbers" or self.takes_numbers[j])
                   if evidence is None else
                   weight * evidence[j] + (is_categorical or largest + 1 == len(values)))
                if largest < len(values) else IMPOSSIBLE for j, values in enumerate(self.lists)]

    def evidence(self, feature: int, column: Any) -> tuple[int, ...]:
        """For each list: 1 if a value makes sense only as one of its categories, -1 if one makes
        sense only as a plain number, and 0 for both or neither."""
        sample = [value for value in column.unique()[:SAMPLE_MAX].tolist()
                  if isinstance(value, (str, int, float)) and value == value]
        plain = [not isinstance(value, str) and 0 <= value <= self.largest[feature]
                 and value == int(value) for value in sample]
        result = []
        for j, numbers in enumerate(self.numbers):
            takes_booleans = self.is_identity[j] or self.has_strings[j]
            listed = [(takes_booleans or not isinstance(value, bool))
                      and (as_number(value) in numbers
                           or (isinstance(value, str) and value in self.lists[j]))
                      for value in sample]
            pairs = list(zip(listed, plain))
            supports = self.infos[feature] != "none" and (True, False) in pairs
            opposes = (False, True) in pairs or (feature not in self.categorical
                                                 and not all(listed))
            result.append(supports - opposes)
        return tuple(result)

    def ambiguous(self, feature: int) -> Refusal:
        return Refusal("the LightGBM model does not record which pandas categories, if any, "
                       f"belong to column '{self.names[feature]}': {DECLARE}")

    def find_assignment(self, contents: tuple[str, ...]) -> dict[str, Categories]:
        gains = [self.gains(f, content) for f, content in enumerate(contents)]
        assignment: dict[str, Categories] = {}
        for f, options in enumerate(best_options(gains, len(self.lists))):
            choices = [None if j is None else self.lists[j] for j in options]
            is_used = self.infos[f] != "none"
            if is_used and any(choice != choices[0] for choice in choices):
                raise self.ambiguous(f)
            # LightGBM counts the category columns, so follow one of the best assignments.
            if len(assignment) in options:
                values = self.lists[len(assignment)] if is_used else []
                assignment[self.names[f]] = Categories(self.names[f], values)
        return assignment

    def check_assignment(self, contents: tuple[str, ...], evidence: tuple[Any, ...]) -> None:
        def effect(j: int | None) -> Any:
            return None if j is None or self.is_identity[j] else self.lists[j]

        chosen = {name: j for j, name in enumerate(self.solve(contents))}
        found = dict(zip(self.sampled, evidence))
        gains = [self.gains(f, content, found.get(f, [0] * len(self.lists)))
                 for f, content in enumerate(contents)]
        for f, options in enumerate(best_options(gains, len(self.lists))):
            if contents[f] and self.infos[f] != "none" and any(
                    effect(j) != effect(chosen.get(self.names[f])) for j in options):
                raise self.ambiguous(f)

    def assign(self, frame: Any) -> dict[str, Categories]:
        dtypes = frame.dtypes
        typed = [name for name, dtype in zip(self.names, dtypes)
                 if dtype.kind == "O" and is_category(frame[name])]
        if len(typed) == len(self.lists):  # an earlier step of a pipeline made them
            return {name: Categories(name, values) for name, values in zip(typed, self.lists)}
        present = frame.notna().to_numpy().any(axis=0)
        contents = tuple(
            "" if not has_values else "strings" if dtype.kind == "O"
            and any(isinstance(cell, str) for cell in frame[name]) else "numbers"
            for name, dtype, has_values in zip(self.names, dtypes, present))
        if self.sampled:
            self.confirm(contents, tuple(self.evidence(f, frame[self.names[f]])
                                         for f in self.sampled))
        return self.solve(contents)

# SPDX-License-Identifier: Apache-2.0
"""Random tables and targets. Every column affects the target, so that a model uses it."""
from dataclasses import dataclass

import numpy as np
import pandas as pd

TRAINING_ROWS = 240
VALIDATION_ROWS = 60
HELD_OUT_ROWS = 60

NAMES = ["age", "income", "unit price", "x1", "größe", "tenure", "Score", "region", "plan", "f2"]
STRINGS = [
    ["red", "green", "blue", "amber"],
    ["New York", "São Paulo", "Köln", "Washington, D.C.", "Oslo"],
    ["007", "012", "033", "090"],
    ["S", "M", "L", "XL"],
    ["yes", "no", "unknown"],
]
INTEGERS = [[10, 20, 35, 50], [1, 2, 3], [0, 1, 2, 3, 4], [2024, 1999, 2010]]
CLASSES = {
    "binary": [[0, 1], [0, 1], ["no", "yes"], [-1, 1], [1, 2], [False, True]],
    "multiclass": [[0, 1, 2], [0, 1, 2, 3], ["cat", "dog", "émeu"], [3, 7, 20], [1, 2, 3]],
}


def pick(rng, **weights):
    return rng.choices(list(weights), list(weights.values()))[0]


@dataclass
class Dataset:
    frame: pd.DataFrame
    target: np.ndarray
    task: str
    classes: list  # sorted; empty unless the task is binary or multiclass
    categorical: list  # column names

    def part(self, start, length):
        return self.frame.iloc[start:start + length], self.target[start:start + length]

    def training(self):
        return self.part(0, TRAINING_ROWS)

    def validation(self):
        return self.part(TRAINING_ROWS, VALIDATION_ROWS)

    def held_out(self):
        return self.part(TRAINING_ROWS + VALIDATION_ROWS, HELD_OUT_ROWS)

    def category_dtypes(self, rng):
        """As `astype("category")` on the training rows, or with an order of the user's own.
        Values that only later rows have stay in `frame`, and become NaN in these types."""
        dtypes = {}
        for name in self.categorical:
            values = sorted(self.training()[0][name].dropna().unique().tolist())
            kind = pick(rng, sorted=6, listed=1, ordered=1)
            if kind != "sorted":
                rng.shuffle(values)
            dtypes[name] = pd.CategoricalDtype(values, ordered=kind == "ordered")
        return dtypes

    def encode(self, how):
        """Replaces the categorical columns by numbers, before the model sees them."""
        if how == "dummies":
            self.frame = pd.get_dummies(self.frame, columns=self.categorical)
        else:
            for name in self.categorical:
                self.frame[name] = self.frame[name].astype("category").cat.codes.astype("int64")
        self.categorical = []


def numeric_column(rng, numbers, rows, missing):
    kind = pick(rng, double=5, rounded=2, single=1, integer=2, boolean=1)
    effect = numbers.normal(size=rows)
    if kind == "boolean":
        return effect > 0, np.sign(effect)
    if kind == "integer":
        return np.round(40 + 12 * effect).astype("int64"), effect
    values = effect * rng.choice([0.01, 1, 1, 30, 5000])
    if kind == "rounded":
        values = np.round(12 + 4 * effect, 3)
    if kind == "single":
        values = (np.round(effect * 64) / 16).astype("float32")
    if missing and rng.random() < 0.6:
        absent = numbers.random(rows) < 0.15
        values[absent], effect[absent] = np.nan, 1.5
    return values, effect


def categorical_column(rng, numbers, rows, missing):
    is_string = rng.random() < 0.7
    values = rng.choice(STRINGS if is_string else INTEGERS)
    codes = numbers.integers(len(values), size=rows)
    column = np.array(values, dtype=object if is_string else "int64")[codes]
    effect = 1.5 * numbers.permutation(np.linspace(-1, 1, len(values)))[codes]
    if is_string and missing and rng.random() < 0.5:
        absent = numbers.random(rows) < 0.1
        column[absent], effect[absent] = np.nan, 2
    if rng.random() < 0.2:  # a category that training has not seen
        column[-HELD_OUT_ROWS::9] = "other" if is_string else 77
    return column, effect


def make_target(rng, task, signal, encoded_labels):
    """(target, classes)"""
    if task in CLASSES:
        classes = rng.choice(CLASSES[task])
        classes = list(range(len(classes))) if encoded_labels else classes
        ranks = signal[0].argsort().argsort() * len(classes) // len(signal[0])
        return np.array(rng.sample(classes, len(classes)))[ranks], sorted(classes)
    return {
        "regression": lambda: 3 * signal[0] + 10,
        "counts": lambda: np.round(np.exp(1 + signal[0] / 3)).astype("int64"),
        "ranking": lambda: np.digitize(signal[0], [-1, 0, 1]),
        "multioutput": lambda: np.column_stack(signal),
        "multilabel": lambda: (np.column_stack(signal) > 0).astype("int64"),
    }[task](), []


def generate(rng, task, encoded_labels=False, missing_strings=True):
    numbers = np.random.default_rng(rng.getrandbits(32))
    rows = TRAINING_ROWS + VALIDATION_ROWS + HELD_OUT_ROWS
    names = rng.sample(NAMES, rng.randint(3, 6))
    categorical = rng.sample(names, rng.choice([0, 0, 1, 1, 2]))
    missing = rng.random() < 0.5
    columns, effects = {}, []
    for name in names:
        if name in categorical:
            columns[name], effect = categorical_column(rng, numbers, rows,
                                                       missing and missing_strings)
        else:
            columns[name], effect = numeric_column(rng, numbers, rows, missing)
        effects.append(effect)
    signal = [numbers.uniform(0.5, 1, len(names)) * numbers.choice([-1, 1], len(names))
              @ np.array(effects) + numbers.normal(size=rows) for _ in range(2)]
    target, classes = make_target(rng, task, signal, encoded_labels)
    return Dataset(pd.DataFrame(columns), target, task, classes,
                   [name for name in names if name in categorical])

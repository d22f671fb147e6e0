# SPDX-License-Identifier: Apache-2.0
"""Tunes xgboost for error and size on scikit-learn's handwritten digits, with two folds.
Results are cached in a file, because each takes a fraction of a second."""
import importlib
import json
import math
import os
import warnings
from typing import Dict, Sequence, Tuple

from problems import Param, Point, Problem

PARAMS = [
    Param("eta", "float", [0.01, 1], log=True),
    Param("rounds", "int", [1, 60], log=True),
    Param("max_depth", "int", [1, 8]),
    Param("min_child_weight", "float", [0.1, 20], log=True),
    Param("gamma", "float", [0.001, 10], log=True),
    Param("subsample", "float", [0.3, 1]),
    Param("colsample_bytree", "float", [0.1, 1]),
]


class Trees:
    """Returns (error rate, log10 of the number of leaves)."""

    def __init__(self, kept: str) -> None:
        numpy = importlib.import_module("numpy")
        xgboost = importlib.import_module("xgboost")
        warnings.simplefilter("ignore")
        self.xgboost, self.kept = xgboost, kept
        data = importlib.import_module("sklearn.datasets").load_digits()
        self.target = data.target
        self.folds = [numpy.arange(len(data.target)) % 2 == fold for fold in range(2)]
        self.matrices = [xgboost.DMatrix(data.data[fold], label=data.target[fold])
                         for fold in self.folds]
        self.known: Dict[str, Tuple[float, float]] = {}
        if os.path.exists(kept):
            with open(kept, encoding="utf-8") as file:
                for line in file:
                    key, value = json.loads(line)
                    self.known[key] = value

    def train(self, point: Point) -> Tuple[float, float]:
        options = {name: value for name, value in point.items() if name != "rounds"}
        options.update(objective="multi:softmax", num_class=10, nthread=1, seed=1,
                       tree_method="hist", max_bin=16)
        wrong, leaves = 0, 0
        for fold in range(2):
            model = self.xgboost.train(options, self.matrices[fold], point["rounds"])
            told = model.predict(self.matrices[1 - fold])
            wrong += int((told != self.target[self.folds[1 - fold]]).sum())
            leaves += sum(tree.count("leaf=") for tree in model.get_dump())
        return wrong / len(self.target), math.log10(leaves / 2)

    def __call__(self, point: Point) -> Sequence[float]:
        key = json.dumps(point, sort_keys=True)
        if key not in self.known:
            self.known[key] = self.train(point)
            with open(self.kept, "a", encoding="utf-8") as file:
                file.write(json.dumps([key, self.known[key]]) + "\n")
        return self.known[key]


def problem(kept: str) -> Problem:
    return Problem(PARAMS, 2, (0.9, 4), Trees(kept))

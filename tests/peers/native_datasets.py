# SPDX-License-Identifier: Apache-2.0
"""The datasets of LightGBM, XGBoost and CatBoost identify a search, as arrays do."""
import os
import sys

from lab import WINNOW, equal, repo
from optuna_resuming import check_warning, tune, write

sys.path.insert(0, repo("python"))
os.environ.update(WINNOW_PROGRAM=WINNOW, OMP_NUM_THREADS="1")

import catboost  # noqa: E402
import lightgbm  # noqa: E402
import numpy  # noqa: E402
import pandas  # noqa: E402
import xgboost  # noqa: E402

import winnow  # noqa: E402

QUIET = {"verbose": -1}
SMALL = {"iterations": 2, "verbose": False, "allow_writing_files": False}
# How to make a dataset, and how to train with it.
LIBRARIES = {
    "Dataset": (lightgbm.Dataset, lambda data: lightgbm.train(QUIET, data, 2)),
    "DMatrix": (xgboost.DMatrix, lambda data: xgboost.train({}, data, 2)),
    "QuantileDMatrix": (xgboost.QuantileDMatrix, lambda data: xgboost.train({}, data, 2)),
    "Pool": (catboost.Pool, lambda data: catboost.CatBoost(SMALL).fit(data)),
    "categories": (lambda x, y, weight: catboost.Pool(x.assign(c="c"), y, ["c"], weight=weight),
                   lambda data: catboost.CatBoost(SMALL).fit(data)),
    "built": (lambda *data, **more: lightgbm.Dataset(*data, **more, params=QUIET).construct(),
              lambda data: lightgbm.train(QUIET, data, 2)),
}
EDITS = {
    "features": lambda table: table.assign(a=table.a[::-1].to_numpy() * 2),
    "labels": lambda table: table.assign(y=-table.y),
    "weights": lambda table: table.assign(w=table.w + 1),
    "columns": lambda table: table.assign(b=table.a ** 2),
}


def count_trials(home, library, table):
    """Of two searches with the same dataset, which the first one builds."""
    make, train = LIBRARIES[library]
    folds = [make(table.drop(columns=["y", "w"]), table.y, weight=table.w)]
    calls = []

    def objective(trial):
        calls.append(trial.number)
        train(folds[0])
        return 0

    for name in "first", "second":
        winnow.minimize(objective, {"x": [1]}, trials=1, home=home, name=name)
    return len(calls)


def check_minimize(lab):
    table = pandas.DataFrame(numpy.random.default_rng(0).random((200, 3)), columns=list("ayw"))
    for library in LIBRARIES:
        home = lab.path(library)
        equal([count_trials(home, library, table) for _ in range(2)], [2, 0], library)
        for part, edit in EDITS.items():
            equal(count_trials(home, library, edit(table)), 2, f"{library} {part}")


def check_optuna(lab):
    write(lab, """
        import lightgbm
        table = np.loadtxt("../data.csv")
        data = lightgbm.Dataset(table[:, :1], table[:, 1])
        built = lightgbm.Dataset(table[:, :1], table[:, 1], params={"verbose": -1}).construct()
        del table
        def objective(trial):
            if call == 1: interrupt("once")
            return sum(lightgbm.train({"verbose": -1}, one, 2).num_trees() for one in (data, built))
        for call in 0, 1:
            optuna.create_study().optimize(objective, n_trials=2)
    """)
    table = numpy.random.default_rng(0).random((200, 2))
    numpy.savetxt(lab.path("data.csv"), table)
    tune(lab, status=130)
    numpy.savetxt(lab.path("data.csv"), numpy.c_[table[::-1, 0], table[:, 1]])
    check_warning(lab, "'data (features)'", "'built (binned features)'")


def check(lab):
    check_minimize(lab)
    check_optuna(lab)
    return f"{len(LIBRARIES)} kinds of datasets, with {len(EDITS)} edits each"

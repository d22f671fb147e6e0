# SPDX-License-Identifier: Apache-2.0
"""Hyperparameter search with winnow, for functions in this process and for programs.

    import winnow

    def train(trial):
        model = fit(lr=trial["lr"], layers=trial["layers"])
        return model.loss

    best = winnow.minimize(train, {"lr": winnow.log(1e-5, 1e-1), "layers": [1, 2, 3]},
                           trials=100)
    print(best["lr"], best.value)

The `winnow` executable suggests the parameters. Pass `home=` to store the results on disk.
"""
from winnow._inside import (params, report, should_stop, suggest, suggest_categorical,
                            suggest_float, suggest_int)
from winnow._optimize import maximize, minimize
from winnow._program import ProgramNotFound, WinnowError
from winnow._results import best, curves, runs, sweeps, trials
from winnow._space import integers, log, uniform
from winnow._study import Study, StudyEnded, StudyWaiting
from winnow._trial import Trial, TrialPruned

__all__ = [
    "ProgramNotFound", "Study", "StudyEnded", "StudyWaiting", "Trial", "TrialPruned",
    "WinnowError", "best", "curves", "integers", "log", "maximize", "minimize", "params",
    "report", "runs", "should_stop", "suggest", "suggest_categorical", "suggest_float",
    "suggest_int", "sweeps", "trials", "uniform",
]

# SPDX-License-Identifier: Apache-2.0
"""The public names of the package."""
from winnow._inside import (params, report, should_stop, suggest, suggest_categorical,
                            suggest_float, suggest_int)
from winnow._optimize import maximize, minimize
from winnow._program import ProgramNotFound, WinnowError
from winnow._results import best, curves, exclude, runs, sweeps, table, trials
from winnow._space import integers, log, uniform
from winnow._study import Study, StudyEnded, StudyWaiting
from winnow._trial import Trial, TrialPruned

__all__ = [
    "ProgramNotFound", "Study", "StudyEnded", "StudyWaiting", "Trial", "TrialPruned",
    "WinnowError", "best", "curves", "exclude", "integers", "log", "maximize", "minimize",
    "params", "report", "runs", "should_stop", "suggest", "suggest_categorical", "suggest_float",
    "suggest_int", "sweeps", "table", "trials", "uniform",
]

# SPDX-License-Identifier: Apache-2.0
"""The public names of the package."""
from winnow._analysis import Plot
from winnow._inside import (params, report, should_stop, suggest, suggest_categorical,
                            suggest_float, suggest_int)
from winnow._program import ProgramNotFound, WinnowError
from winnow._results import best, curves, exclude, runs, sweeps, table, trials
from winnow._running.optimize import maximize, minimize
from winnow._space import computed, integers, log, normal, uniform, weighted
from winnow._study import Study, StudyEnded, StudyWaiting
from winnow._trial import FinishedTrial, Trial, TrialPruned

__all__ = [  # in the order of the manual
    "minimize", "maximize", "uniform", "log", "integers", "computed", "normal", "weighted",
    "Trial", "FinishedTrial", "Study", "Plot",
    "sweeps", "trials", "runs", "curves", "best", "table", "exclude", "params", "report",
    "should_stop", "suggest", "suggest_float", "suggest_int", "suggest_categorical",
    "TrialPruned", "WinnowError", "StudyEnded", "StudyWaiting", "ProgramNotFound",
]

# SPDX-License-Identifier: Apache-2.0
"""Calls for mypy, which scripts/lint.sh runs on this file. The wrong ones have a `type: ignore`,
which is itself an error if mypy accepts the call."""
from __future__ import annotations

import pathlib
from typing import Any

import winnow
from winnow.tune import WinnowSearch

SPACE = {"lr": winnow.log(1e-5, 1e-1), "layers": [1, 2, 3], "width": range(4)}


def train(trial: winnow.Trial) -> float:
    lr: float = trial["lr"]
    return lr * len(trial.suggest_categorical("optimizer", ["sgd", "adam"]))


def right() -> float:
    best: winnow.FinishedTrial = winnow.minimize(train, SPACE, 5, catch=ValueError, jobs=2)
    winnow.maximize(train, n_trials=5, n_jobs=-1, catch=[KeyError, OSError],
                    home=pathlib.Path("lab"), stop={"pruner": "asha"}, enqueue=[{"lr": 0.1}])
    with winnow.Study(SPACE, goal=["min", "max"], forbid="layers > 2", repeats=2,
                      sections={"import": {"sweep": "earlier"}}) as study:
        study.optimize(train, n_trials=5, catch=(KeyError, OSError))
    WinnowSearch("loss", "min", name="nets", search={"sampler": "tpe"})
    rows: list[dict[str, Any]] = winnow.trials(frame=False) + winnow.table(frame=False)
    return best.value + 1 + study.best_trials[0].value + len(rows)


def wrong(study: winnow.Study) -> None:
    winnow.minimise(train)  # type: ignore[attr-defined]
    winnow.minimize(train, SPACE, hom=3)  # type: ignore[call-arg]
    winnow.maximize(train, SPACE, hom=3)  # type: ignore[call-arg]
    winnow.minimize(train, SPACE, home=3)  # type: ignore[arg-type]
    winnow.minimize(train, SPACE, catch=ValueError())  # type: ignore[arg-type]
    winnow.Study(SPACE, serch={})  # type: ignore[call-arg]
    WinnowSearch(nam="nets")  # type: ignore[call-arg]
    study.ask().value + 1  # type: ignore[operator]
    study.ask().suggest_categorical("size", [1, 2]).upper()  # type: ignore[attr-defined]
    winnow.suggest_categorical("size", [1, 2]).upper()  # type: ignore[attr-defined]
    winnow.runs(frame=False).columns  # type: ignore[attr-defined]

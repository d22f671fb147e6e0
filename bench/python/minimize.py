#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Times winnow.minimize and Optuna's optimize on the same function; see README.md.

usage: bench/python/minimize.py [--trials N] [--rounds N]      with both modules installed
"""
import argparse
import importlib
import statistics
import time
from collections.abc import Callable
from typing import Any

import winnow

SPACE = {"lr": winnow.log(1e-5, 1e-1), "momentum": winnow.uniform(0, 1), "layers": range(1, 9)}


def loss(lr: float, momentum: float, layers: int) -> float:
    return (lr * 100 - 1) ** 2 + (momentum - 0.9) ** 2 + 0.01 * (layers - 4) ** 2


def with_winnow(trials: int) -> float:
    best = winnow.minimize(lambda t: loss(t["lr"], t["momentum"], t["layers"]), SPACE,
                           trials=trials, progress=False)
    assert best.value is not None
    return best.value


def with_optuna(trials: int) -> float:
    optuna: Any = importlib.import_module("optuna")
    optuna.logging.set_verbosity(optuna.logging.WARNING)

    def objective(trial: Any) -> float:
        return loss(trial.suggest_float("lr", 1e-5, 1e-1, log=True),
                    trial.suggest_float("momentum", 0, 1), trial.suggest_int("layers", 1, 8))

    study = optuna.create_study()
    study.optimize(objective, n_trials=trials)
    value: float = study.best_value
    return value


def timed(search: Callable[[int], float], trials: int) -> tuple[float, float]:
    begin = time.perf_counter()
    value = search(trials)
    return time.perf_counter() - begin, value


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0] if __doc__ else "")
    parser.add_argument("--trials", type=int, default=1000)
    parser.add_argument("--rounds", type=int, default=3)
    args = parser.parse_args()
    print("| | s for %d trials | best value |\n| --- | --- | --- |" % args.trials)
    seconds = []
    for name, search in (("winnow.minimize", with_winnow), ("Optuna", with_optuna)):
        rounds = [timed(search, args.trials) for _ in range(args.rounds)]
        seconds.append(statistics.median(one[0] for one in rounds))
        print("| %s | %.2f | %.2g |" % (name, seconds[-1],
                                        statistics.median(one[1] for one in rounds)))
    print("\nOptuna takes %.1f times as long" % (seconds[1] / seconds[0]))


main()

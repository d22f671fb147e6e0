#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Define-by-run on conditional problems: winnow's default sampler against Optuna's.

Prints the probability that winnow.minimize, without a space, ends with a truly better trial than
study.optimize does. Needs both modules. README.md describes the method."""
import argparse
import importlib
import json
import math
import random
import statistics
from pathlib import Path
from typing import Any, Callable, Dict, List, Optional, Tuple

from define_by_run_problems import HELD_OUT, PROBLEMS

MARKS = (50, 100)
Objective = Callable[[Any], float]
Search = Callable[[Objective, int], None]


def with_winnow(objective: Objective, seed: int) -> None:
    winnow: Any = importlib.import_module("winnow")
    winnow.minimize(objective, trials=MARKS[-1], progress=False, search={"seed": seed})


def with_optuna(objective: Objective, seed: int) -> None:
    optuna: Any = importlib.import_module("optuna")
    optuna.logging.set_verbosity(optuna.logging.ERROR)
    study = optuna.create_study(sampler=optuna.samplers.TPESampler(seed=seed))
    study.optimize(objective, n_trials=MARKS[-1])


def scores(search: Search, name: str, seed: int) -> List[float]:
    """At each mark, the true loss of the trial with the best observed loss."""
    function, noise = PROBLEMS[name]
    draws = random.Random(seed)
    results: List[Tuple[float, float]] = []

    def objective(trial: Any) -> float:
        loss = function(trial)
        results.append((loss + draws.gauss(0, noise), loss))
        return results[-1][0]

    search(objective, seed)
    if len(results) != MARKS[-1]:
        raise SystemExit(f"{name}, seed {seed}: {len(results)} trials ran, not {MARKS[-1]}")
    return [min(results[:mark])[1] for mark in MARKS]


def optuna_scores(name: str, seeds: range, cache: Optional[Path]) -> List[List[float]]:
    known: Dict[str, List[float]] = {}
    if cache is not None and cache.exists():
        known = json.loads(cache.read_text())
    for seed in seeds:
        if f"{name}/{seed}" not in known:
            known[f"{name}/{seed}"] = scores(with_optuna, name, seed)
    if cache is not None:
        cache.write_text(json.dumps(known))
    return [known[f"{name}/{seed}"] for seed in seeds]


def better(ours: List[float], theirs: List[float]) -> float:
    return statistics.mean(0.5 if math.isclose(a, b, abs_tol=1e-12) else float(a < b)
                           for a in ours for b in theirs)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("problems", nargs="*", default=list(PROBLEMS))
    parser.add_argument("--seeds", type=int, default=20)
    parser.add_argument("--first-seed", type=int, default=1001)
    parser.add_argument("--cache", type=Path, help="a JSON file that keeps Optuna's results")
    args = parser.parse_args()
    seeds = range(args.first_seed, args.first_seed + args.seeds)
    print("| Problem | P, 50 trials | P, 100 trials | Median loss, 100 trials | Optuna's |")
    print("| --- " * 5 + "|")
    chances = []
    for name in args.problems:
        ours = [list(mark) for mark in zip(*(scores(with_winnow, name, seed) for seed in seeds))]
        theirs = [list(mark) for mark in zip(*optuna_scores(name, seeds, args.cache))]
        chances.append([better(a, b) for a, b in zip(ours, theirs)])
        print(f"| `{name}`{' (held out)' if name in HELD_OUT else ''} | {chances[-1][0]:.2f}"
              f" | {chances[-1][1]:.2f} | {statistics.median(ours[-1]):.4f}"
              f" | {statistics.median(theirs[-1]):.4f} |", flush=True)
    means = [statistics.mean(column) for column in zip(*chances)]
    print(f"| Mean | {means[0]:.2f} | {means[1]:.2f} | | |")


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Sweeps of 25 and 50 noisy trials: the default sampler and pruner against others.

Prints the probability that a sweep ends with a truly better trial than the other side's
does. README.md describes the method."""
import argparse
import functools
import heapq
import importlib
import json
import math
import random
import statistics
import subprocess
import sys
from pathlib import Path
from typing import Any, Dict, List, Tuple

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "samplers"))
peers: Any = importlib.import_module("peers")

Regrets = Dict[str, Dict[str, List[float]]]  # by problem and mark: one for each seed
MARKS = ("25", "50")

# These were left out when `auto` was tuned for noisy trials. tables.py has the test problems.
HELD_OUT = ["hpobench-segment", "adamw-digits", "sgd-fashion", "language-licence", "mlp-digits"]
WITH_CURVES = ["adamw-fashion", "sgd-digits", "boost-diabetes", "boost-shirts", "deberta-mnli",
               *HELD_OUT[1:]]
ALL = ["hpobench-car", "hpobench-segment", "hpolib-protein_structure", "nasbench201-cifar10",
       "families-fashion", "families-digits", *WITH_CURVES]
PAIRED = [name for name in ALL
          if sum(other.split("-")[0] == name.split("-")[0] for other in ALL) == 2]

# Generated functions, and two that resemble tuning. Their ranges are floats and integers.
WITH_LOGS = ["log4", "mixcond", "mixed-valley6-2", "mixed-bowl4-16", "mixed-waves4-19",
             "mixed-crease3-20", "mixed-waves3-24"]
FUNCTIONS = [*WITH_LOGS, "sphere5", "rastrigin5", "branin", "hartmann6", "bowl4-7", "crease2-3",
             "valley3-22", "branched-bowl2-5", "funnel2-14"]

# Sides are arguments of `bench_samplers sweeps`, or Optuna with so many workers.
AUTO = ("--sampler", "auto")
WHOLE = (*AUTO, "--stop", "pruner: none")
PRUNED = (*AUTO, "--stop", "pruner: auto")
DIVERGING = ("--diverge", "20")
ALL_AT_ONCE = (*AUTO, "--outstanding", "50")
COMPARISONS: Dict[str, Tuple[List[str], bool, Tuple[str, ...], Tuple[str, ...]]] = {
    # name: problems, also with irrelevant parameters, one side, the other
    "tpe": (ALL, True, AUTO, ("--sampler", "tpe")),
    "random": (ALL, True, AUTO, ("--sampler", "random")),
    "optuna": (ALL, True, AUTO, ("optuna", "8")),
    "guess32": (ALL, True, (*AUTO, "--outstanding", "32", "--guess", "usual"), ("optuna", "32")),
    "guess": (ALL, False, (*AUTO, "--guess", "usual"), AUTO),
    "bad-guess": (ALL, False, (*AUTO, "--guess", "bad"), AUTO),
    "stop": (WITH_CURVES, False, PRUNED, WHOLE),
    "diverging": (WITH_CURVES, False, (*PRUNED, *DIVERGING), (*WHOLE, *DIVERGING)),
    "parallel": (ALL, True, (*ALL_AT_ONCE, "--more", "budget: {trials: 50}\nrun: {parallel: auto}"),
                 ALL_AT_ONCE),
    "related": (PAIRED, False, (*AUTO, "--earlier", "related"), AUTO),
    "unrelated": (PAIRED, False, (*AUTO, "--earlier", "unrelated"), AUTO),
}
# Against the same sampler without learning scales and divergence.
COMPARISONS.update({name: (names, also_irrelevant, (*AUTO, *kind), (*AUTO, *kind, "--plain", "1"))
                    for name, names, also_irrelevant, kind in (
                        ("adapt", ALL, True, ()),
                        ("adapt-functions", FUNCTIONS, False, ()),
                        ("adapt-linear", WITH_LOGS, False, ("--linear", "1")),
                        ("adapt-huge", FUNCTIONS, False, ("--cliff", "huge")),
                        ("adapt-chance", FUNCTIONS, False, ("--cliff", "chance")),
                        ("adapt-collapse", ALL + FUNCTIONS, False, DIVERGING))})


def optuna_sweep(problem: Any, workers: int, seed: int) -> Dict[str, float]:
    """Optuna's default sampler. It gets ordered choices as integers, which helps it."""
    optuna = importlib.import_module("optuna")
    optuna.logging.set_verbosity(optuna.logging.ERROR)
    study = optuna.create_study(sampler=optuna.samplers.TPESampler(seed=seed))
    draws = random.Random(seed)
    running: List[Tuple[float, int, float]] = []
    results = []
    now = 0.0
    for number in range(int(MARKS[-1])):
        if len(running) == workers:
            now, ended, told = heapq.heappop(running)
            state = optuna.trial.TrialState.FAIL if math.isnan(told) else None
            study.tell(ended, None if state else told, state)
        trial = study.ask()
        values: Dict[str, Any] = {}
        for param in problem.space:
            if problem.is_active(param, values):
                searched = {**param, "kind": "int"} if param["ordered"] else param
                values[param["name"]] = peers.suggest(trial, searched)
        told, regret, seconds = problem.train(values, draws.getrandbits(31))
        heapq.heappush(running, (now + seconds, number, told))
        results.append((math.inf if math.isnan(told) else told, number, regret))
    return {mark: min(results[:int(mark)])[2] for mark in MARKS}


class Runner:
    def __init__(self, build: str, data: List[str], seeds: range, workers: int = 8,
                 trials: str = MARKS[-1]) -> None:
        """`data` has the options of bench_samplers that locate the problems."""
        self.build, self.data, self.seeds, self.workers = build, data, seeds, workers
        self.marks = MARKS[:MARKS.index(trials) + 1]

    def optuna(self, names: Tuple[str, ...], words: List[str], workers: int) -> Regrets:
        regrets = {}
        for name in names:
            problem = peers.Problem(self.build, name, words)
            sweeps = [optuna_sweep(problem, workers, seed) for seed in self.seeds]
            problem.close()
            regrets[name] = {mark: [sweep[mark] for sweep in sweeps] for mark in MARKS}
        return regrets

    @functools.lru_cache(maxsize=None)
    def run(self, names: Tuple[str, ...], irrelevant: bool, side: Tuple[str, ...]) -> Regrets:
        words = [*self.data, "--irrelevant", str(int(irrelevant))]
        if side[0] == "optuna":
            return self.optuna(names, words, int(side[1]))
        regrets: Regrets = json.loads(subprocess.check_output(
            [f"{self.build}/bench_samplers", "sweeps", *words, "--problems", ",".join(names),
             "--seeds", f"{self.seeds[0]}..{self.seeds[-1]}", "--trials", self.marks[-1],
             "--outstanding", str(self.workers), *side]))
        return regrets


def better(ours: List[float], theirs: List[float]) -> float:
    return statistics.mean(0.5 if math.isclose(a, b, abs_tol=1e-12) else float(a < b)
                           for a in ours for b in theirs)


def report(runner: Runner, comparison: str, only: List[str]) -> str:
    names, also_irrelevant, one, other = COMPARISONS[comparison]
    names = [name for name in names if name in only + FUNCTIONS]
    waits: List[float] = []
    chances: Dict[str, List[float]] = {}
    trials: List[float] = []
    for irrelevant in (False, True) if also_irrelevant else (False,):
        ours = runner.run(tuple(names), irrelevant, one)
        theirs = runner.run(tuple(only) if other == AUTO else tuple(names), irrelevant, other)
        for name in names:
            chances[name + "+" * irrelevant] = [better(ours[name][m], theirs[name][m])
                                                for m in runner.marks]
            trials += ours[name]["trials"]
            if "seconds" in theirs[name]:
                waits.append(sum(ours[name]["seconds"]) / sum(theirs[name]["seconds"]))
    held_out = [p[-1] for name, p in chances.items() if name.rstrip("+") in HELD_OUT] or [math.nan]
    means = [statistics.mean(column) for column in zip(*chances.values())]
    last = [p[-1] for p in chances.values()]
    error = statistics.stdev(last) / len(last) ** 0.5 if len(last) > 1 else math.nan
    worst = min(chances, key=lambda name: chances[name][-1])
    return (f"| {comparison} | {' | '.join(f'{p:.2f}' for p in means)}"
            f" | {error:.3f} | {statistics.mean(held_out):.2f}"
            f" | {chances[worst][-1]:.2f} {worst} | {statistics.median(trials):.0f} |"
            + (f" {statistics.mean(waits):.1f} |" if waits else " – |"))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build")
    parser.add_argument("tables", help="the directory with tables.json")
    parser.add_argument("recordings", help="the directory that record.py and convert.py filled")
    parser.add_argument("comparisons", nargs="*", default=list(COMPARISONS))
    parser.add_argument("--seeds", type=int, default=20)
    parser.add_argument("--trials", choices=MARKS, default=MARKS[-1])
    parser.add_argument("--workers", type=int, default=8)
    parser.add_argument("--first-seed", type=int, default=1001)
    parser.add_argument("--problems", default=",".join(ALL), help="of the recorded ones")
    args = parser.parse_args()
    data = ["--tables", args.tables, "--recordings", args.recordings, "--made", "1..24"]
    runner = Runner(args.build, data,
                    range(args.first_seed, args.first_seed + args.seeds), args.workers, args.trials)
    titles = ["comparison", *(f"P, {mark}" for mark in runner.marks), "standard error",
              f"held out, {args.trials}", f"worst, {args.trials}", "trials", "time ratio"]
    print(f"| {' | '.join(titles)} |")
    print("| --- " * len(titles) + "|")
    for comparison in args.comparisons:
        print(report(runner, comparison, args.problems.split(",")), flush=True)


if __name__ == "__main__":
    main()

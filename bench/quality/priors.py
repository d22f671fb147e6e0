#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures what a right prior gains and a wrong one costs.

usage: priors.py BUILD [--problems N (200)] [--samplers A,B (auto,gp,tpe,cmaes)]

Each problem is searched with and without a normal prior on every parameter. Prints P, the share of
problems in which the search with the prior has found the better value, and its standard error.
"""
import argparse
import json
import math
import os
import random
import statistics
import subprocess
import tempfile
from collections.abc import Callable
from dataclasses import dataclass

SIGMA = 0.1
EARLY, LATE = 15, 60
# Functions of the offsets from the optimum, where they are 0.
SHAPES: list[Callable[[list[float]], float]] = [
    lambda d: sum(v * v / math.pow(3, i) for i, v in enumerate(d)),
    lambda d: 1 - math.exp(-4 * sum(v * v for v in d)),
    lambda d: sum(v * v + 0.03 * (1 - math.cos(20 * v)) for v in d),
    lambda d: abs(sum(d)) + 0.3 * sum(abs(v) for v in d),
]


@dataclass
class Problem:
    seed: int
    optimum: list[float]
    right: list[float]  # centers from which the optimum could have been drawn
    wrong: list[float]  # centers that miss it by three deviations in each parameter
    noise: float


def make_problem(seed: int) -> Problem:
    rng = random.Random(seed)
    optimum = [rng.uniform(0.1, 0.9) for _ in range(rng.randint(2, 6))]
    wrong = [rng.choice([c for c in (v - 3 * SIGMA, v + 3 * SIGMA) if 0 <= c <= 1])
             for v in optimum]
    return Problem(seed, optimum, [rng.gauss(v, SIGMA) for v in optimum], wrong,
                   rng.choice([0, 0.01]))


def search(program: str, sampler: str, problem: Problem, centers: list[float] | None,
           trials: int) -> list[float]:
    """The values of the trials, without noise."""
    space = {f"x{i}": {"float": [0, 1]} | ({"normal": [centers[i], SIGMA]} if centers else {})
             for i in range(len(problem.optimum))}
    rng = random.Random(problem.seed)
    values = []
    with tempfile.NamedTemporaryFile("w", suffix=".yaml") as file:
        json.dump({"sweep": 1, "name": "s", "objective": {"metric": "loss"}, "space": space,
                   "budget": {"trials": LATE},
                   "search": {"sampler": sampler, "seed": problem.seed}}, file)
        file.flush()
        with subprocess.Popen([program, "ask-tell", file.name], stdin=subprocess.PIPE,
                              stdout=subprocess.PIPE, text=True) as study:
            assert study.stdin is not None and study.stdout is not None
            for _ in range(trials):
                print('{"ask": true}', file=study.stdin, flush=True)
                trial = json.loads(study.stdout.readline())
                offsets = [trial["params"][f"x{i}"] - v for i, v in enumerate(problem.optimum)]
                values.append(SHAPES[problem.seed % len(SHAPES)](offsets))
                told = {"tell": trial["trial"], "value": rng.gauss(values[-1], problem.noise)}
                print(json.dumps(told), file=study.stdin, flush=True)
                study.stdout.readline()
    return values


def share_of_wins(ours: list[list[float]], theirs: list[list[float]], trials: int) -> str:
    bests = [(min(a[:trials]), min(b[:trials])) for a, b in zip(ours, theirs)]
    wins = [0.5 if a == b else float(a < b) for a, b in bests]
    return f"{statistics.mean(wins):.2f} ± {statistics.stdev(wins) / math.sqrt(len(wins)):.2f}"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("build")
    parser.add_argument("--problems", type=int, default=200)
    parser.add_argument("--samplers", default="auto,gp,tpe,cmaes")
    args = parser.parse_args()
    program = os.path.join(args.build, "winnow")
    problems = [make_problem(seed) for seed in range(args.problems)]
    print(f"| Sampler | Right, {EARLY} trials | Wrong, {EARLY} trials | Wrong, {LATE} trials |")
    print("| --- | --- | --- | --- |")
    for sampler in args.samplers.split(","):
        none = [search(program, sampler, p, None, LATE) for p in problems]
        right = [search(program, sampler, p, p.right, EARLY) for p in problems]
        wrong = [search(program, sampler, p, p.wrong, LATE) for p in problems]
        print(f"| `{sampler}` | {share_of_wins(right, none, EARLY)} "
              f"| {share_of_wins(wrong, none, EARLY)} | {share_of_wins(wrong, none, LATE)} |",
              flush=True)


if __name__ == "__main__":
    main()

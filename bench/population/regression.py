# SPDX-License-Identifier: Apache-2.0
"""Linear regression by single-sample SGD on the absolute error: regression.py PROBLEM RATE."""
import json
import math
import os
import random
import sys
from typing import List, Tuple

ROUND, STEPS, WEIGHTS = 50, 1000, 10


def dot(a: List[float], b: List[float]) -> float:
    return sum(x * y for x, y in zip(a, b))


def draw_row(rng: random.Random, truth: List[float]) -> Tuple[List[float], float]:
    row = [rng.gauss(0, 1) for _ in truth]
    return row, dot(row, truth) + rng.gauss(0, 0.01)


def main() -> None:
    problem, rate = sys.argv[1], float(sys.argv[2])
    rng = random.Random(problem)
    truth = [rng.gauss(0, 1) for _ in range(WEIGHTS)]
    validation = [draw_row(rng, truth) for _ in range(2000)]
    step, weights = 0, [0.0] * WEIGHTS
    if os.path.exists("last.ckpt"):
        with open("last.ckpt") as file:
            step, weights = json.load(file)
    while step < int(os.environ.get("WINNOW_STOP_STEP", STEPS)):
        rng.seed(f"{os.environ['WINNOW_SEED']} {step}")
        for _ in range(ROUND):
            row, label = draw_row(rng, truth)
            change = math.copysign(rate, dot(row, weights) - label)
            weights = [weight - change * x for weight, x in zip(weights, row)]
        step += ROUND
        with open("last.ckpt", "w") as file:
            json.dump([step, weights], file)
        loss = sum(abs(dot(row, weights) - label) for row, label in validation) / len(validation)
        print(f"step={step} val_loss={loss} error={math.dist(weights, truth)}", flush=True)


main()

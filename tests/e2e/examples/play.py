#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Plays an interpreter for the scripts of examples/first-sweep: takes the same options and
prints the same, with the same numbers. It is called as `python` or `Rscript`, with the
script as its first argument, and looks into the script to see which one it is."""

import argparse
import math
import os
import sys


def line(epochs, rate, decay=0.0):
    """A line fitted to y = 3x + 2 by gradient descent: training and validation loss."""
    points = [x / 1.25**0.5 for x in (-1.5, -0.5, 0.5, 1.5)]
    weight = bias = 0.0
    for _ in range(epochs):
        errors = [weight * x + bias - (3 * x + 2) for x in points]
        loss = sum(e * e for e in errors) / 4
        slope = sum(2 * e * x for e, x in zip(errors, points)) / 4
        weight -= rate * (slope + decay * weight)
        bias -= rate * (sum(2 * e for e in errors) / 4 + decay * bias)
        yield loss, sum((weight * x + bias - (3 * x + 2)) ** 2 for x in (-1, 1)) / 2


def pytorch(words):
    parser = argparse.ArgumentParser("train.py")
    parser.add_argument("--lr", type=float, default=0.1, help="learning rate")
    parser.add_argument("--weight-decay", type=float, default=0, help="L2 penalty")
    parser.add_argument("--epochs", type=int, default=4)
    args = parser.parse_args(words)
    for epoch, (loss, val_loss) in enumerate(line(args.epochs, args.lr, args.weight_decay), 1):
        print(f"epoch={epoch} train_loss={loss:.6g} val_loss={val_loss:.6g}")


def keras(words):
    parser = argparse.ArgumentParser("train.py")
    parser.add_argument("--learning-rate", type=float, default=0.01)
    parser.add_argument("--epochs", type=int, default=4)
    args = parser.parse_args(words)
    for epoch, losses in enumerate(line(args.epochs, args.learning_rate), 1):
        loss, val_loss = (f"{x:.4f}" if abs(x) > 1e-3 else f"{x:.4e}" for x in losses)
        print(f"Epoch {epoch}/{args.epochs}")
        print(f"1/1 - 0s - 25ms/step - loss: {loss} - val_loss: {val_loss}")


def fit(xs, ys, degree):
    """Least squares on orthogonal polynomials, as R's poly() does."""
    basis = []
    for power in range(degree + 1):
        column = [x**power for x in xs]
        for other, _ in basis:
            share = sum(a * b for a, b in zip(column, other))
            column = [a - share * b for a, b in zip(column, other)]
        norm = math.sqrt(sum(a * a for a in column))
        column = [a / norm for a in column]
        basis.append((column, sum(a * y for a, y in zip(column, ys))))
    return [sum(column[i] * share for column, share in basis) for i in range(len(xs))]


def r(words):
    def cubic(x):
        return x**3 - 2 * x

    degree = int(words[0])
    xs = [-2 + i / 5 for i in range(21)]
    ys = [cubic(x) + 0.5 * math.sin(7 * (i + 1) ** 2) for i, x in enumerate(xs)]
    between = [x + 0.1 for x in xs[:-1]]
    rmse = math.sqrt(sum((at(xs, ys, degree, x) - cubic(x)) ** 2 for x in between) / 20)
    print("rmse:", f"{rmse:.7g}", "")


def at(xs, ys, degree, x):
    """The fitted polynomial between the points, by Lagrange's formula."""
    fitted = fit(xs, ys, degree)
    chosen = [round(i * 20 / degree) for i in range(degree + 1)]
    return sum(fitted[i] * math.prod((x - xs[k]) / (xs[i] - xs[k]) for k in chosen if k != i)
               for i in chosen)


def main(script, *words):
    if os.path.isdir(script):  # the launcher of run.preload
        return main(*words)
    with open(script, encoding="utf-8") as file:
        text = file.read()
    play = r if script.endswith(".R") else keras if "import keras" in text else pytorch
    play(words)


main(*sys.argv[1:])

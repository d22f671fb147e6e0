# SPDX-License-Identifier: Apache-2.0
"""Conditional objectives for define_by_run.py, written for Optuna's `suggest_*` interface.

Each imitates the shape of a common tuning script and returns a loss without noise. No optimum is
at the centre of a range."""
import math
from typing import Any, Callable, Dict, Tuple


def off(value: float, best: float, width: float) -> float:
    return ((value - best) / width) ** 2


def log_off(value: float, best: float, decades: float) -> float:
    return off(math.log10(value), math.log10(best), decades)


def level(distance: float) -> float:
    """From 0 to 1: far from its optimum a model is no worse than chance."""
    return distance / (1 + distance)


def families(trial: Any) -> float:
    """Four model families. The best one is the most sensitive, so it looks poor at first."""
    family = trial.suggest_categorical("family", ["svm", "forest", "boosting", "neighbours"])
    if family == "svm":
        distance = log_off(trial.suggest_float("cost", 1e-3, 1e3, log=True), 20, 2)
        if trial.suggest_categorical("kernel", ["linear", "rbf"]) == "linear":
            return 0.12 + 0.1 * level(distance)
        distance += log_off(trial.suggest_float("gamma", 1e-5, 10, log=True), 2e-3, 1.2)
        return 0.05 + 0.4 * level(distance)
    if family == "forest":
        distance = (log_off(trial.suggest_int("forest_depth", 2, 32, log=True), 20, 0.9)
                    + off(trial.suggest_float("features", 0.1, 1), 0.35, 0.8)
                    + off(trial.suggest_int("leaf", 1, 20), 3, 20))
        return 0.06 + 0.15 * level(distance)
    if family == "boosting":
        rate = trial.suggest_float("rate", 1e-3, 1, log=True)
        rounds = trial.suggest_int("rounds", 20, 1000, log=True)
        distance = (log_off(rate * rounds, 20, 1) + log_off(rate, 0.05, 2.5)
                    + off(trial.suggest_int("depth", 1, 12), 4, 6)
                    + off(trial.suggest_float("subsample", 0.3, 1), 0.8, 0.8))
        return 0.02 + 0.3 * level(distance)
    return 0.1 + 0.15 * level(log_off(trial.suggest_int("k", 1, 100, log=True), 6, 0.8))


def layers(trial: Any) -> float:
    """One to five layers with a width and a dropout each, and a choice of optimizer."""
    count = trial.suggest_int("layers", 1, 5)
    distance = 0.0
    for layer in range(count):
        units = trial.suggest_int(f"units_{layer}", 8, 512, log=True)
        distance += log_off(units, 256 / 1.6 ** layer, 1.2) / count
        distance += off(trial.suggest_float(f"dropout_{layer}", 0, 0.7), 0.15, 0.6) / count
    rate = trial.suggest_float("rate", 1e-5, 1, log=True)
    optimizer = trial.suggest_categorical("optimizer", ["adam", "rmsprop", "sgd"])
    if optimizer == "sgd":
        momentum = trial.suggest_float("momentum", 0, 0.98)
        distance += log_off(rate / (1 - momentum), 0.3, 1.3) + off(momentum, 0.85, 2)
    else:
        distance += log_off(rate, 2e-3, 1.5) + (0.03 if optimizer == "adam" else 0.08)
    return float(0.008 * (count - 3) ** 2 + 0.5 * level(distance))


def ranges(trial: Any) -> float:
    """Ranges that depend on other parameters. Two optima are near such a bound."""
    depth = trial.suggest_int("depth", 2, 10)
    leaves = trial.suggest_int("leaves", 2, 2 ** depth, log=True)
    split = trial.suggest_int("split", 2, 100)
    leaf = trial.suggest_int("leaf", 1, split)
    first = trial.suggest_float("first_weight", 0, 1)
    second = trial.suggest_float("second_weight", 0, 1 - first)
    rate = trial.suggest_float("rate", 1e-3, 1, log=True)
    return level(off(depth, 5, 8) + log_off(leaves, 28, 1.5) + off(split, 30, 120)
                 + off(leaf, 12, 80) + off(first, 0.6, 1) + off(second, 0.35, 0.8)
                 + log_off(rate * leaves ** 0.5, 0.4, 1.5))


def pipeline(trial: Any) -> float:
    """Independent stages with parameters of their own, and a range for each optimizer."""
    scaler = trial.suggest_categorical("scaler", ["none", "standard", "quantile"])
    loss = {"none": 0.05, "standard": 0.0, "quantile": 0.015}[scaler]
    reducer = trial.suggest_categorical("reducer", ["none", "pca", "select"])
    if reducer == "pca":
        loss += 0.2 * level(log_off(trial.suggest_int("components", 2, 200, log=True), 60, 0.8))
    elif reducer == "select":
        loss += 0.015 + 0.1 * level(off(trial.suggest_float("share", 0.05, 1), 0.7, 0.5))
    else:
        loss += 0.03
    if trial.suggest_categorical("optimizer", ["adam", "sgd"]) == "adam":
        distance = log_off(trial.suggest_float("rate", 1e-5, 1e-2, log=True), 2e-3, 1.3)
    else:
        distance = 0.05 + log_off(trial.suggest_float("rate", 1e-3, 1, log=True), 0.1, 1.1)
    epochs = trial.suggest_int("epochs", 5, 50)
    distance += off(epochs, 38, 60)
    if trial.suggest_categorical("schedule", ["constant", "cosine"]) == "cosine":
        distance += off(trial.suggest_int("warmup", 0, epochs // 2) / epochs, 0.1, 0.7)
    else:
        distance += 0.08
    distance += log_off(trial.suggest_float("decay", 1e-7, 0.1, log=True), 1e-3, 6)
    return float(loss + 0.3 * level(distance))


def booster(trial: Any) -> float:
    """Three boosters, of which two share most parameters."""
    kind = trial.suggest_categorical("booster", ["tree", "linear", "dart"])
    distance = (log_off(trial.suggest_float("l2", 1e-8, 10, log=True), 0.3, 9)
                + log_off(trial.suggest_float("l1", 1e-8, 10, log=True), 1e-5, 9)
                + off(trial.suggest_float("columns", 0.2, 1), 0.75, 1))
    if kind == "linear":
        return 0.06 + 0.08 * level(distance)
    depth = trial.suggest_int("depth", 2, 12)
    distance += (off(depth, 5, 9) + off(trial.suggest_int("child", 1, 20), 4, 30)
                 + log_off(trial.suggest_float("eta", 1e-4, 1, log=True) * depth, 0.8, 1.4))
    if trial.suggest_categorical("growth", ["depthwise", "lossguide"]) == "lossguide":
        distance += log_off(trial.suggest_int("leaves", 4, 256, log=True), 20, 2)
    else:
        distance += 0.04
    if kind == "tree":
        return 0.015 + 0.3 * level(distance)
    distance += log_off(trial.suggest_float("drop", 1e-3, 0.9, log=True), 0.08, 2)
    distance += off(trial.suggest_float("skip", 0, 1), 0.3, 2)
    return 0.3 * level(distance)


def blocks(trial: Any) -> float:
    """A network of blocks of two kinds, each at most as wide as the one before."""
    count = trial.suggest_int("blocks", 1, 4)
    width = 512
    distance = 0.0
    for block in range(count):
        width = trial.suggest_int(f"width_{block}", 16, width, log=True)
        distance += log_off(width, 300 / 1.8 ** block, 1.5) / count
        if trial.suggest_categorical(f"kind_{block}", ["conv", "attention"]) == "conv":
            size = trial.suggest_int(f"kernel_{block}", 1, 9, step=2)
            distance += (off(size, 3, 10) + 0.06 * block) / count
        else:
            heads = trial.suggest_int(f"heads_{block}", 1, 16, log=True)
            distance += (log_off(width / heads, 32, 2) + (0.15 if block == 0 else 0)) / count
    rate = trial.suggest_float("rate", 1e-5, 0.1, log=True)
    batch = trial.suggest_categorical("batch", [16, 32, 64, 128, 256])
    distance += log_off(rate / batch ** 0.5, 3e-4, 1.3) + log_off(batch, 128, 4)
    return (0.1, 0.03, 0.0, 0.01)[count - 1] + 0.5 * level(distance)


# By name: the objective, and the standard deviation of the noise that is added to it.
PROBLEMS: Dict[str, Tuple[Callable[[Any], float], float]] = {
    "families": (families, 0.002),
    "layers": (layers, 0.0),
    "ranges": (ranges, 0.0),
    "pipeline": (pipeline, 0.004),
    "booster": (booster, 0.003),
    "blocks": (blocks, 0.0),
}
# These were not run while the samplers were developed.
HELD_OUT = ("booster", "blocks")

# SPDX-License-Identifier: Apache-2.0
"""Simulated trainings whose parameters have known shares, for importance.py."""

import math
import statistics
from dataclasses import dataclass, field
from typing import Any, Callable

Point = dict[str, Any]
PRIMES = (2, 3, 5, 7, 11, 13, 17, 19, 23, 29, 31, 37)


@dataclass(frozen=True)
class Problem:
    """`value(point, t)` is the metric without noise after the fraction t of the training."""

    name: str
    space: dict[str, dict[str, Any]]
    value: Callable[[Point, float], float]
    noise: float
    inert: tuple[str, ...]  # parameters without any effect on the final value
    objective: dict[str, str] = field(default_factory=dict)
    reports: Callable[[Point], int] = lambda point: 16
    step: int = 1  # between two reports
    held_out: bool = False  # not looked at while the method was chosen


def log(low: float, high: float) -> dict[str, Any]:
    return {"float": [low, high], "scale": "log"}


def bowl(p: Point, t: float) -> float:
    rate = math.log10(p["lr"])
    floor = (0.2 + 0.12 * (rate + 3) ** 2 + 0.3 * (p["dropout"] - 0.2) ** 2
             + 0.005 * (p["layers"] - 4) ** 2 + 0.15 * (p["optimizer"] == "sgd"))
    return float(floor + 2 * math.exp(-t * 7.5 * (1 + rate / 6)) * (1 - t))


def crossing(p: Point, t: float) -> float:
    """Warm-up and a low rate are slow at first; warm-up changes nothing in the end."""
    rate = math.log10(p["lr"])
    final = 0.92 - 0.05 * (rate + 3.3) ** 2 - 0.12 * (p["dropout"] - 0.4) ** 2 + 0.01 * p["depth"]
    slowness = 0.25 + 0.3 * p["warmup"] - 0.06 * (rate + 3)
    return float(final * (1 - slowness * (1 - t) ** 3))


def diverging(p: Point, t: float) -> float:
    """Above a rate that depends on the momentum the loss stalls, and then overflows."""
    rate = math.log10(p["lr"] / (1 - p["momentum"]))
    if rate > 0.2 and t > 0.1:
        return math.nan
    final = 2.3 if rate > -0.5 else 0.3 + 0.1 * (rate + 1.5) ** 2 + 0.4 * p["dropout"]
    return float(final + (2.3 - final) * math.exp(-5 * t) * (1 - t))


def families(p: Point, t: float) -> float:
    final = {"linear": 0.9, "forest": 0.5, "net": 0.3}[p["model"]] + 0.2 * (1 - p["features"])
    if p["model"] == "net":
        final += 0.03 * (math.log10(p["lr"]) + 3) ** 2 + 0.3 * (1 - t) ** 2
    if p["model"] == "forest":
        final += 0.01 * (10 - p["depth"])
    return float(final + 0.5 * (1 - t) ** 2)


def lengths(p: Point, t: float) -> float:
    final = (0.5 + 0.1 * (math.log10(p["lr"]) + 2.5) ** 2 + 0.08 * (p["activation"] == "tanh")
             - 0.03 * math.log2(p["width"] / 16))
    return float(final + 1.2 / (1 + t * p["epochs"]))


def boosting(p: Point, t: float) -> float:
    """A low rate has not converged in the end; deep trees overfit at a high one."""
    bias = 0.6 * math.exp(-p["eta"] * 60 * t * (0.6 + p["depth"] / 15))
    return float(0.25 + bias + 0.02 * p["eta"] * p["depth"] * t + 0.1 * (p["subsample"] - 0.8) ** 2)


def plateau(p: Point, t: float) -> float:
    """Accuracy that collapses with a large penalty; a small batch only starts faster."""
    alive = 1 / (1 + math.exp(3 * (math.log10(p["decay"]) + 2.5)))
    final = 0.1 + alive * (0.8 - 0.04 * (math.log10(p["lr"]) + 3) ** 2 - 0.06 * (not p["norm"]))
    return float(0.1 + (final - 0.1) * (1 - (1 - t) ** (2 + 128 / p["batch"])))


def nothing(p: Point, t: float) -> float:
    return float(0.5 + (1 - t) ** 2 * (1 + p["a"]))


def tuning(p: Point, t: float) -> float:
    """Fine-tuning: the size of the model decides, but the first reports mostly show how the
    head was initialized and how long the warm-up is."""
    final = ({"small": 0.78, "base": 0.85, "large": 0.89}[p["size"]]
             - 0.03 * (math.log10(p["lr"]) + 4.6) ** 2 + 0.002 * p["unfrozen"])
    start = 0.15 + 0.1 * (p["init"] == "random") + 0.4 * p["warmup"]
    return float(final - start * math.exp(-4 * t) * (1 - t))


def penalty(p: Point, t: float) -> float:
    """Augmentation costs at first and pays in the end; rate and momentum act together."""
    rate = math.log10(p["lr"] / (1 - p["momentum"]))
    final = 0.6 + 0.25 * abs(rate + 1.2) + 0.25 * (1 - p["augment"]) ** 2
    return float(final + (0.8 + 0.4 * p["augment"]) * (1 / math.sqrt(t) - 1) / 3)


UNIT = {"float": [0, 1]}
BATCH = {"choice": [32, 64, 128, 256]}
PROBLEMS = [
    Problem("bowl", {"lr": log(1e-5, 1e-1), "decay": log(1e-6, 1e-2), "layers": {"int": [1, 8]},
                     "optimizer": {"choice": ["adam", "adamw", "sgd"]},
                     "dropout": {"float": [0, 0.6]}, "batch": BATCH},
            bowl, 0.01, ("decay", "batch")),
    Problem("crossing", {"warmup": UNIT, "lr": log(1e-5, 1e-1), "dropout": {"float": [0, 0.8]},
                         "depth": {"int": [1, 6]}, "batch": BATCH},
            crossing, 0.01, ("warmup", "batch"), {"goal": "max", "read": "best"}, step=1000),
    Problem("diverging", {"eps": log(1e-9, 1e-6), "momentum": {"float": [0, 0.9]},
                          "lr": log(1e-4, 1), "dropout": {"float": [0, 0.5]}, "batch": BATCH},
            diverging, 0.03, ("eps", "batch")),
    Problem("families", {"scaler": {"choice": ["none", "standard", "robust"]}, "features": UNIT,
                         "model": {"choice": ["linear", "forest", "net"]},
                         "lr": {**log(1e-5, 1e-1), "when": "model == net"},
                         "eps": {**log(1e-9, 1e-6), "when": "model == net"},
                         "depth": {"int": [2, 10], "when": "model == forest"}},
            families, 0.02, ("scaler", "eps")),
    Problem("lengths", {"a": UNIT, "b": UNIT, "c": {"choice": ["x", "y", "z"]}, "batch": BATCH,
                        "d": {"int": [1, 100]}, "epochs": {"int": [6, 24]}, "lr": log(1e-5, 1e-1),
                        "activation": {"choice": ["relu", "gelu", "tanh"]},
                        "width": {"int": [16, 512], "scale": "log"}},
            lengths, 0.05, ("a", "b", "c", "d", "batch"), reports=lambda p: int(p["epochs"])),
    Problem("nothing", {"a": UNIT, "b": UNIT, "c": {"choice": ["x", "y", "z"]}, "batch": BATCH},
            nothing, 0.05, ("a", "b", "c", "batch")),
    Problem("boosting", {"bins": {"int": [64, 512]}, "depth": {"int": [2, 10]},
                         "eta": log(3e-3, 0.5), "subsample": {"float": [0.3, 1]},
                         "method": {"choice": ["hist", "approx"]}},
            boosting, 0.01, ("bins", "method"), step=20),
    Problem("plateau", {"batch": BATCH, "lr": log(1e-5, 1e-1), "decay": log(1e-6, 1e-1),
                        "norm": {"choice": [True, False]}, "smoothing": UNIT},
            plateau, 0.02, ("batch", "smoothing"), {"goal": "max"}),
    Problem("tuning", {"init": {"choice": ["zero", "random"]}, "warmup": {"float": [0, 0.3]},
                       "lr": log(3e-6, 3e-4), "unfrozen": {"int": [1, 12]}, "clip": log(0.1, 10),
                       "size": {"choice": ["small", "base", "large"]}},
            tuning, 0.008, ("init", "warmup", "clip"), {"goal": "max"},
            reports=lambda point: 12, step=250, held_out=True),
    Problem("penalty", {"workers": {"int": [1, 8]}, "augment": UNIT, "eps": log(1e-9, 1e-6),
                        "momentum": {"float": [0.5, 0.95]}, "lr": log(1e-4, 0.3), "batch": BATCH},
            penalty, 0.03, ("workers", "eps", "batch"), reports=lambda point: 27, held_out=True),
]


def value_at(about: dict[str, Any], place: float) -> Any:
    """Maps a position in [0, 1) to a value on the parameter's scale."""
    if "choice" in about:
        return about["choice"][int(place * len(about["choice"]))]
    low, high = about.get("float") or (about["int"][0] - 0.5, about["int"][1] + 0.5)
    value = low * (high / low) ** place if "scale" in about else low + (high - low) * place
    return value if "float" in about else round(value)


def halton(index: int, base: int) -> float:
    place, unit = 0.0, 1.0
    while index:
        unit /= base
        index, digit = divmod(index, base)
        place += digit * unit
    return place


def true_shares(problem: Problem) -> dict[str, float]:
    """First-order Sobol indices of the unconditional parameters, to about 0.001, by grouping
    the points of a Halton sequence. Points that diverge are left out."""
    finals = []
    groups: dict[str, dict[Any, list[float]]] = {
        name: {} for name, about in problem.space.items() if "when" not in about}
    for index in range(1, 40000):
        places = {name: halton(index, base) for name, base in zip(problem.space, PRIMES)}
        point = {name: value_at(about, places[name]) for name, about in problem.space.items()}
        final = problem.value(point, 1)
        if not math.isnan(final):
            finals.append(final)
            for name, cells in groups.items():
                cell = int(places[name] * 128) if "float" in problem.space[name] else point[name]
                cells.setdefault(cell, []).append(final)
    mean = statistics.fmean(finals)
    total = sum((final - mean) ** 2 for final in finals)
    return {name: 0 if name in problem.inert else
            sum(len(cell) * (statistics.fmean(cell) - mean) ** 2 for cell in cells.values()) / total
            for name, cells in groups.items()}

# SPDX-License-Identifier: Apache-2.0
"""Reads the public learning curves that replay.py uses. README.md names their sources."""
import json
import math
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from importlib import import_module
from pathlib import Path
from typing import Any

numpy: Any = import_module("numpy")

Row = dict[str, Any]
Space = dict[str, tuple[float, float, bool]]  # name: low, high, log scale

IMAGENET: Space = {"epochs": (20, 100, False), "log2_batch": (7, 10, False),
                   "lr": (5e-3, 50.0, True), "peak": (0.0, 0.8, False),
                   "momentum": (0.7, 1.0, False), "weight_decay": (1e-6, 1e-3, True),
                   "label_smoothing": (0.0, 0.5, False)}
RESNET: Space = IMAGENET | {"use_blurpool": (0, 1, False)}
DEBERTA: Space = {"num_train_epochs": (1, 4, False), "train_batch_size": (16, 64, False),
                  "learning_rate": (1e-6, 1e-3, True), "warmup": (0.0, 0.6, False),
                  "cls_drop_out": (0.0, 0.3, False)}
LLAMA: Space = {"lr": (1e-5, 0.1, True), "beta1": (0.7, 1.0, False), "beta2": (0.8, 1.0, False),
                "warmup_steps": (0, 3000, False), "weight_decay": (1e-4, 1.0, True),
                "dropout": (0.0, 0.1, False)}
TASKSET: Space = {"learning_rate": (1e-8, 10.0, True), "one_minus_beta1": (1e-4, 1.0, True),
                  "one_minus_beta2": (1e-6, 1.0, True), "epsilon": (1e-10, 1e3, True),
                  "l1": (1e-8, 10.0, True), "l2": (1e-8, 10.0, True),
                  "linear_decay": (1e-7, 1e-4, True), "exponential_decay": (1e-6, 1e-3, True)}


@dataclass
class Training:
    point: Row
    losses: list[float]  # one for each report; a diverged training ends with NaN
    reports: int  # as planned
    cost: float  # of all planned reports

    def __post_init__(self) -> None:
        padded = [*self.losses, math.nan]
        good = next(i for i, loss in enumerate(padded) if loss is None or not math.isfinite(loss))
        self.losses = [*self.losses[:good], math.nan][:self.reports]


def imagenet(row: Row) -> Training:
    epochs = row["epochs"]
    point = row | {"log2_batch": math.log2(row["batch_size"]),
                   "peak": row["lr_peak_epoch"] / epochs}
    return Training(point, [1 - epoch["top_1"] for epoch in row["learning_curve"]], epochs, epochs)


def deberta(row: Row) -> Training:
    epochs, curve = row["num_train_epochs"], row["learning_curves"]["matched"]
    point = row | {"warmup": row["warmup_steps"] * epochs / row["total_model_steps"]}
    return Training(point, [1 - accuracy for _, accuracy in curve], len(curve), epochs)


def llama(row: Row) -> Training:
    losses = [report["val_raw_loss"] for report in row["learning_curve"]]
    return Training(row["hyperparameters"], losses, 20, 1)


def taskset(row: Row) -> Training:
    point = row["hp"] | {f"one_minus_{name}": 1 - row["hp"][name] for name in ("beta1", "beta2")}
    return Training(point, row["valid"]["loss"][2::2], 25, 1)  # the first loss precedes training


class Recording:
    """Maps a point to the nearest recorded training. The mean cost of a full training is 1."""

    def __init__(self, path: Path, space: Space, parse: Callable[[Row], Training]) -> None:
        text = path.read_text(encoding="utf-8")
        rows = map(json.loads, text.splitlines()) if path.suffix == ".jsonl" else json.loads(text)
        self.space, self.trainings = space, [parse(row) for row in rows]
        mean = sum(training.cost for training in self.trainings) / len(self.trainings)
        for training in self.trainings:
            training.cost /= mean
        self.positions = numpy.array([self.position(one.point) for one in self.trainings])
        self.weights = self.fit_weights()

    def position(self, point: Row) -> list[float]:
        return [math.log(point[name] / low) / math.log(high / low) if log
                else (point[name] - low) / (high - low)
                for name, (low, high, log) in self.space.items()]

    def fit_weights(self) -> Any:
        """Weights of the parameters with which a training's neighbour best predicts its rank.

        With equal weights, unimportant parameters would decide which training is nearest."""
        finals = numpy.nan_to_num([one.losses[-1] for one in self.trainings], nan=math.inf)
        ranks = numpy.searchsorted(numpy.sort(finals), finals)
        squares = (self.positions[:, None] - self.positions[None]) ** 2

        def error(weights: Any) -> float:
            distances = squares @ weights
            numpy.fill_diagonal(distances, math.inf)
            return float(numpy.mean((ranks[distances.argmin(axis=1)] - ranks) ** 2))

        weights = numpy.ones(len(self.space))
        for _ in range(3):
            for axis in numpy.eye(len(self.space)):
                weights = min((weights * factor ** axis for factor in (1, 1 / 3, 3)), key=error)
        return weights

    def nearest(self, point: Row) -> Training:
        distances = (self.positions - self.position(point)) ** 2 @ self.weights
        return self.trainings[int(distances.argmin())]


def load(opda: Path, dpl: Path) -> Iterator[tuple[str, Recording]]:
    for name, space, parse in (
            ("alexnet/alexnet", IMAGENET, imagenet), ("convnext/convnext-tiny", IMAGENET, imagenet),
            ("resnet/resnet18", RESNET, imagenet), ("deberta/deberta-base", DEBERTA, deberta),
            ("deberta/deberta-v3-base", DEBERTA, deberta), ("llama/llama-33m", LLAMA, llama)):
        yield Path(name).name, Recording(opda / f"data/{name}_tuning.results.jsonl", space, parse)
    for name, task in (("lstm", "patch128_LSTM128_bs64"), ("gru", "patch32_GRU128_bs128"),
                       ("irnn", "patch32_IRNN64_relu_avg_bs128")):
        path = dpl / f"data/taskset/FixedTextRNNClassification_imdb_{task}.json"
        yield name, Recording(path, TASKSET, taskset)

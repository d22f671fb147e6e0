#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Turns the public curves of DeBERTa and of a small network into recordings.

They were trained once each at random points, so the recording lists `points`. A float runs
from 0 to 1 over its range, on its scale."""
import argparse
import json
import math
from pathlib import Path
from typing import Any, Callable, Dict, List, Tuple

Training = Dict[str, Any]
Space = Dict[str, Tuple[str, Any]]  # name: (log, float, ordinal or cat; the usual value)

DEBERTA: Space = {"num_train_epochs": ("ordinal", 3), "train_batch_size": ("float", 32),
                  "learning_rate": ("log", 5e-5), "warmup_steps": ("float", 500),
                  "cls_drop_out": ("float", 0.1)}
NETWORK: Space = {"lr": ("log", 1e-3), "alpha": ("log", 1e-4), "batch_size": ("ordinal", 256),
                  "layers": ("ordinal", 1), "units": ("log", 100), "activation": ("cat", "relu"),
                  "solver": ("cat", "adam"), "momentum": ("float", 0.9)}


def deberta(training: Training) -> Dict[str, Any]:
    return {"step": training["step"], "value": [1 - accuracy for accuracy in training["acc"]],
            "seconds": training["hp"]["num_train_epochs"]}


def network(training: Training) -> Dict[str, Any]:
    losses = training["val_loss"]
    return {"step": list(range(1, len(losses) + 1)), "value": losses, "seconds": training["sec"]}


def coordinate(kind: str, values: List[Any], value: Any) -> float:
    """`values` are the parameter's distinct values, in order."""
    if kind in ("ordinal", "cat"):
        return values.index(value)
    low, high, here = ((math.log(v) if kind == "log" else float(v))
                       for v in (values[0], values[-1], value))
    return (here - low) / (high - low)


def convert(path: Path, space: Space, run: Callable[[Training], Dict[str, Any]]) -> str:
    trainings = [json.loads(line) for line in path.read_text(encoding="utf-8").splitlines()]
    params, columns = [], []
    for name, (kind, usual) in space.items():
        values = sorted({training["hp"][name] for training in trainings})
        listed = kind in ("ordinal", "cat")
        params.append({"name": name, "kind": kind if listed else "float",
                       "choices": values if listed else [values[0], values[-1]],
                       "guess": coordinate(kind, values, usual)})
        columns.append([coordinate(kind, values, training["hp"][name]) for training in trainings])
    return json.dumps({"families": [{"params": params, "points": list(zip(*columns)),
                                     "runs": [[run(training)] for training in trainings]}]})


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("curves", type=Path, help="the directory with curves-*.jsonl")
    parser.add_argument("directory", type=Path, help="output directory for the recordings")
    args = parser.parse_args()
    for name, space, run in (("deberta-mnli", DEBERTA, deberta), ("mlp-digits", NETWORK, network)):
        text = convert(args.curves / f"curves-{name}.jsonl", space, run)
        (args.directory / f"{name}.json").write_text(text, encoding="utf-8")


if __name__ == "__main__":
    main()

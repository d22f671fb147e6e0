"""model.py train FILE | predict: a linear model of a delivery's duration."""

import csv
import json
import os
import shutil
import sys

FEATURES = ("distance_km", "weight_kg")


def predict(weights: dict, row: dict) -> float:
    return weights["bias"] + sum(weights[name] * row[name] for name in FEATURES)


def train(path: str) -> None:
    """Least squares by coordinate descent. Writes the directory `model`."""
    with open(path, newline="") as source:
        rows = [{k: float(v) for k, v in row.items()} for row in csv.DictReader(source)]
    weights = dict.fromkeys(("bias", *FEATURES), 0.0)
    errors = [row["minutes"] for row in rows]
    weights["bias"] = sum(errors) / len(rows)
    for name in FEATURES * 5:
        mean = sum(row[name] for row in rows) / len(rows)
        xs = [row[name] - mean for row in rows]
        step = sum(x * e for x, e in zip(xs, errors)) / sum(x * x for x in xs)
        errors = [e - step * x for x, e in zip(xs, errors)]
        weights[name] += step
        weights["bias"] -= step * mean
    print(f"train_mae={sum(abs(predict(weights, r) - r['minutes']) for r in rows) / len(rows)}")
    os.makedirs("model", exist_ok=True)
    for name in ("MLmodel", "model.py"):
        shutil.copy(name, "model")
    with open("model/weights.json", "w") as out:
        json.dump(weights, out)


def serve() -> None:
    with open("weights.json") as source:
        weights = json.load(source)
    for line in sys.stdin:
        row_id, row = line.split("\t", 1)
        print(row_id, predict(weights, json.loads(row)), flush=True)


if sys.argv[1] == "train":
    train(sys.argv[2])
else:
    serve()

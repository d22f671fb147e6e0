# SPDX-License-Identifier: Apache-2.0
"""The metrics of `winnow models check` equal scikit-learn's on seeded random labels and
predictions, with ties, in every form that a model can return.

Each case runs only the trial's command, `winnow evaluate`, which prints the metrics."""

import csv
import importlib.util
import json
import math
import random
import sys
import warnings

from lab import equal, main

if importlib.util.find_spec("sklearn") is None:
    print("skipped: python3-sklearn is not installed")
    sys.exit(0)

from sklearn import metrics  # noqa: E402

# The model prints the next line of a file for each row.
MLMODEL = """flavors:
  command: {run: sh echo.sh, rows: csv}
signature:
  inputs: '[{"type": "long", "name": "row"}]'
"""
ECHO = 'read -r header; while read -r row; do read -r line <&3; echo "$line"; done 3<predictions\n'
# Sorted classes, --pos-label, and the positive class (None: macro averages).
CLASSES = [([0, 1], None, 1), ([0, 1], 0, 0), ([-1, 1], None, 1), (["no", "yes"], None, "yes"),
           (["fraud", "ok"], "fraud", "fraud"), ([0, 1, 2, 3], None, None),
           (["bird", "cat", "dog"], None, None), ([3, 5, 8], 5, 5)]


def evaluate(lab, labels, predictions, *options):
    lab.write("MLmodel", MLMODEL)
    lab.write("echo.sh", ECHO)
    lab.write("predictions", "".join(json.dumps(one) + "\n" for one in predictions))
    with open(lab.path("rows.csv"), "w", newline="") as file:
        csv.writer(file).writerows([("row", "y"), *enumerate(labels)])
    out = lab.winnow("evaluate", "--batch=on", *options, "rows.csv", "y").out
    found = {name: float(value) for name, value in (line.split("=") for line in out.split())}
    equal((found.pop("rows"), found.pop("rejected")), (len(labels), 0))
    return found


def compare(found, expected, what):
    equal(sorted(found), sorted(expected), what)
    for name, value in expected.items():
        assert math.isclose(found[name], value, abs_tol=1e-12), (what, name, found[name], value)


def class_metrics(labels, predicted, positive):
    only = None if positive is None else [positive]
    return {"accuracy": metrics.accuracy_score(labels, predicted),
            "balanced_accuracy": metrics.balanced_accuracy_score(labels, predicted),
            "f1": metrics.f1_score(labels, predicted, average="macro"),
            "precision": metrics.precision_score(labels, predicted, labels=only, average="macro"),
            "recall": metrics.recall_score(labels, predicted, labels=only, average="macro")}


def ranking_metrics(labels, classes, scores, positive):
    if positive is None:
        indicators = [[int(label == one) for one in classes] for label in labels]
        return {"roc_auc": metrics.roc_auc_score(labels, scores, multi_class="ovr"),
                "average_precision": metrics.average_precision_score(indicators, scores)}
    is_positive = [label == positive for label in labels]
    column = [row[classes.index(positive)] for row in scores]
    return {"roc_auc": metrics.roc_auc_score(is_positive, column),
            "average_precision": metrics.average_precision_score(is_positive, column)}


def draw_probabilities(rng, classes, label):
    """Sixteenths, so that there are many ties and the sum is exactly 1."""
    counts = [1] * len(classes)
    for one in rng.choices([*classes, label], k=16 - len(classes)):
        counts[classes.index(one)] += 1
    return [count / 16 for count in counts]


def classification(lab):
    rng = random.Random(35)
    for classes, option, positive in CLASSES:
        weights = [rng.random() + 0.05 for _ in classes]
        labels = classes + rng.choices(classes, weights, k=rng.randint(10, 80))
        rows = [draw_probabilities(rng, classes, label) for label in labels]
        predicted = [classes[row.index(max(row))] for row in rows]
        of_labels = class_metrics(labels, predicted, positive)
        of_scores = ranking_metrics(labels, classes, rows, positive)
        of_all = {**of_labels, **of_scores, "log_loss": metrics.log_loss(labels, rows)}
        forms = {"labels": (predicted, of_labels), "lists": (rows, of_all),
                 "objects": ([dict(zip(map(str, classes), row)) for row in rows], of_all)}
        if len(classes) == 2 and option != "fraud":
            forms["numbers"] = ([row[1] for row in rows], of_all)
            forms["margins"] = ([math.log(row[1] / row[0]) * 9 for row in rows], of_scores)
        elif len(classes) == 2:
            forms["margins"] = ([math.log(row[0] / row[1]) * 9 for row in rows], of_scores)
        options = ["--task=classification"] + [f"--pos-label={option}"] * (option is not None)
        for form, (predictions, expected) in forms.items():
            compare(evaluate(lab, labels, predictions, *options), expected, (classes, form))


def regression(lab):
    rng = random.Random(35)
    labels = [rng.randint(0, 9) for _ in range(50)]
    predictions = [label + rng.randint(-2, 2) for label in labels]
    compare(evaluate(lab, labels, predictions, "--task=regression"),
            {"rmse": math.sqrt(metrics.mean_squared_error(labels, predictions)),
             "mae": metrics.mean_absolute_error(labels, predictions),
             "r2": metrics.r2_score(labels, predictions)}, "counts")


warnings.simplefilter("ignore")  # about classes that are never predicted
main(classification, regression)

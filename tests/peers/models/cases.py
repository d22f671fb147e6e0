# SPDX-License-Identifier: Apache-2.0
"""The requests and files for one model, with the library's predictions and scikit-learn's
metrics of them. A case is plain data: running it needs none of the libraries."""
import json
from dataclasses import dataclass, field

import numpy as np
from sklearn import metrics

from . import saving
from .datasets import pick

LABEL = "target"


@dataclass
class Request:
    name: str
    content_type: str
    body: str
    expected: list


@dataclass
class Batch:
    """A run of `score` or `models check`."""
    arguments: list
    expected: list
    metrics: dict = field(default_factory=dict)


@dataclass
class Case:
    traits: list
    path: str | None  # to add to the registry
    requests: list
    score: Batch
    check: Batch | None  # None: no metric is defined for several outputs


def records(frame):
    """With null for a missing value; DataFrame.to_json would round the numbers."""
    return [{name: None if value != value else value for name, value in row.items()}
            for row in frame.to_dict("records")]


def nulls_differ(model, frame):
    """MLflow turns null into None, which scikit-learn's imputers take for a category."""
    return model.library == "sklearn" and frame.select_dtypes("object").isna().any(axis=None)


def json_body(rng, model, shown):
    if model.from_array:
        return {pick(rng, inputs=1, instances=1): shown.to_numpy(dtype="float64").tolist()}
    if nulls_differ(model, shown) or rng.random() < 0.5:
        # As MLflow's client sends it, with NaN for a missing value.
        return {"dataframe_split": shown.to_dict("split")}
    return {"dataframe_records": records(shown)}


def make_requests(rng, model, rows, show):
    parts = {"all rows": rows, "some categories": some_categories(model, rows),
             "one row": rows.iloc[[rng.randrange(len(rows))]]}
    requests = [Request(name, "application/json", json.dumps(json_body(rng, model, show(part))),
                        model.predict(part, {}).tolist()) for name, part in parts.items()]
    if model.params:
        body = {**json_body(rng, model, show(rows)), "params": model.request_params}
        requests.append(Request("params", "application/json", json.dumps(body),
                                model.predict(rows, model.request_params).tolist()))
    requests.append(Request("CSV", "text/csv", show(rows).to_csv(index=False),
                            model.predict(rows, {}).tolist()))
    return requests


def some_categories(model, rows):
    """Without the first category, whose absence shifts codes that are derived from the rows."""
    for name in model.data.categorical[:1]:
        rows = rows[rows[name] != min(rows[name].dropna())]
    return rows.iloc[:20]


def write_table(lab, rng, stem, frame, model):
    if rng.random() < 0.2 and not nulls_differ(model, frame):
        lab.write(f"{stem}.jsonl", "".join(json.dumps(row) + "\n" for row in records(frame)))
        return f"{stem}.jsonl"
    frame.to_csv(lab.path(f"{stem}.csv"), index=False)
    return f"{stem}.csv"


def choose_params(rng, model):
    """(params, the options that pass them)"""
    if model.params and rng.random() < 0.5:
        return model.request_params, ["--params", json.dumps(model.request_params)]
    return {}, []


def make_score(lab, rng, model, rows, show):
    rows = some_categories(model, rows) if rng.random() < 0.5 else rows
    params, options = choose_params(rng, model)
    return Batch([write_table(lab, rng, "rows", show(rows), model), *options,
                  "-o", "scored." + pick(rng, csv=3, jsonl=1)],
                 model.predict(rows, params).tolist())


def regression_metrics(labels, values):
    return {"rmse": metrics.mean_squared_error(labels, values) ** 0.5,
            "mae": metrics.mean_absolute_error(labels, values),
            "r2": metrics.r2_score(labels, values)}


def label_metrics(labels, predicted, classes):
    average = ({"average": "binary", "pos_label": classes[1]} if len(classes) == 2 else
               {"average": "macro"})
    return {"accuracy": metrics.accuracy_score(labels, predicted),
            "balanced_accuracy": metrics.balanced_accuracy_score(labels, predicted),
            "f1": metrics.f1_score(labels, predicted, average="macro"),
            "precision": metrics.precision_score(labels, predicted, zero_division=0, **average),
            "recall": metrics.recall_score(labels, predicted, zero_division=0, **average)}


def probability_metrics(labels, probabilities, classes):
    if probabilities.ndim == 1:
        probabilities = np.column_stack([1 - probabilities, probabilities])
    found = label_metrics(labels, np.array(classes)[probabilities.argmax(axis=1)], classes)
    indicators = labels[:, None] == np.array(classes)
    # scikit-learn's log_loss has changed how it clips 0.
    if probabilities[indicators].min() > 1e-12:
        found["log_loss"] = metrics.log_loss(labels, probabilities, labels=classes)
    if len(classes) == 2:
        indicators, probabilities = indicators[:, 1], probabilities[:, 1]
    found["roc_auc"] = metrics.roc_auc_score(indicators, probabilities)
    found["average_precision"] = metrics.average_precision_score(indicators, probabilities)
    return found


def make_check(lab, rng, model, show):
    rows, labels = model.data.held_out()
    params, options = choose_params(rng, model)
    predicted = model.predict(rows, params)
    values = predicted[:, 0] if predicted.shape[1:] == (1,) else predicted
    classes = model.data.classes
    if any({**model.params, **params}.get(name) for name in ("output_margin", "raw_score")):
        # Margins are numbers, whatever the task.
        labels, classes = np.linspace(-1, 1, len(rows)), []
    if labels.ndim > 1 or (values.ndim > 1 and not classes):
        return None
    if not classes:
        expected = regression_metrics(labels, values.astype("float64"))
    elif model.probabilities:
        expected = probability_metrics(labels, values.astype("float64"), classes)
    else:
        expected = label_metrics(labels, values.astype(labels.dtype), classes)
    if len(classes) == 2 and classes != [0, 1]:
        options += ["--pos-label", str(classes[1])]
    if rng.random() < 0.5 or (not classes and labels.dtype.kind == "i"):
        options += ["--task", "classification" if classes else "regression"]
    table = show(rows).copy()
    table.insert(rng.choice([0, table.shape[1]]), LABEL, labels)
    return Batch(["--data", write_table(lab, rng, "held-out", table, model), "--label", LABEL,
                  *options], predicted.tolist(), {name: float(x) for name, x in expected.items()})


def make(lab, rng, model, metadata=None):
    how, signed, path = saving.save(lab, rng, model, metadata)
    traits = [model.data.task, *model.traits, how, *["signature"] * signed]
    rows = model.data.held_out()[0]
    order = list(rows)
    named = signed and not model.from_array
    if (named or model.by_name) and rng.random() < 0.5:
        rng.shuffle(order)
        traits.append("shuffled")
    has_id = named and rng.random() < 0.3
    traits += ["id-column"] * has_id

    def show(part):
        """The rows as a client has them."""
        return part[order].assign(id=part.index) if has_id else part[order]

    return Case(traits, path, make_requests(rng, model, rows, show),
                make_score(lab, rng, model, rows, show), make_check(lab, rng, model, show))

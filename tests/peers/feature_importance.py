# SPDX-License-Identifier: Apache-2.0
"""`winnow models importance` agrees with scikit-learn's `permutation_importance`.

The two draw different permutations, so their means differ by chance, and many repeats make that
difference small. Every importance must be within the standard error that scikit-learn has with
its default repeats. In units of the much smaller standard error of the difference, about 68 % of
the differences are within 1, and none may exceed 4."""
import json
import math

import mlflow.sklearn
import numpy
import xgboost
from mlflow.models import infer_signature
from sklearn import datasets, ensemble, linear_model, pipeline, preprocessing
from sklearn.inspection import permutation_importance
from sklearn.model_selection import train_test_split

from lab import equal

REPEATS = 200
DEFAULT_REPEATS = 5
SCORERS = {"accuracy": "accuracy", "log_loss": "neg_log_loss", "r2": "r2",
           "rmse": "neg_root_mean_squared_error", "roc_auc": "roc_auc"}


def split(load):
    return train_test_split(*load(return_X_y=True, as_frame=True), test_size=0.5, random_state=0)


def add_sklearn(lab, name, model, inputs, method="predict"):
    mlflow.sklearn.save_model(model, lab.path(name), signature=infer_signature(inputs),
                              pyfunc_predict_fn=method, pip_requirements=[])
    lab.winnow("models", "add", name, f"./{name}")


def compare(lab, name, model, rows, metric, data="rows.csv"):
    """Returns the difference of each column that has an effect, in standard errors."""
    inputs, labels = rows
    result = lab.json("models", "importance", f"{name}/1", "--data", data, "--label", "target",
                      "--metric", metric, "--repeats", str(REPEATS), "--env", "system",
                      "--http", "none")
    theirs = permutation_importance(model, inputs, labels, scoring=SCORERS[metric],
                                    n_repeats=REPEATS, random_state=0).importances
    names = getattr(inputs, "columns", [f"x[{i}]" for i in range(inputs.shape[1])])
    ours = {column["name"]: column for column in result["columns"]}
    equal(sorted(ours), sorted(names))
    differences = []
    for column, losses in zip(names, theirs):
        difference = abs(ours[column]["importance"] - losses.mean())
        error = math.hypot(ours[column]["standard_error"], losses.std(ddof=1) / math.sqrt(REPEATS))
        assert difference <= 4 * error + 1e-9, (name, metric, ours[column], losses.mean())
        assert difference <= losses.std(ddof=1) / math.sqrt(DEFAULT_REPEATS) + 1e-9, (name, column)
        differences += [difference / error] if error > 1e-9 else []
    print(f"{name}, {metric}: {sum(one <= 1 for one in differences)} of {len(differences)} columns "
          f"within 1 standard error, at most {max(differences):.1f}")
    return differences


def classifiers(lab):
    inputs, held_out, labels, truth = split(datasets.load_wine)
    held_out.assign(target=truth).to_csv(lab.path("rows.csv"), index=False)
    model = pipeline.make_pipeline(preprocessing.StandardScaler(),
                                   linear_model.LogisticRegression()).fit(inputs, labels)
    add_sklearn(lab, "logistic", model, inputs, "predict_proba")
    for metric in "accuracy", "log_loss":
        yield from compare(lab, "logistic", model, (held_out, truth), metric)

    inputs, held_out, labels, truth = split(datasets.load_breast_cancer)
    held_out.assign(target=truth).to_csv(lab.path("rows.csv"), index=False)
    model = xgboost.XGBClassifier(n_estimators=20, n_jobs=1).fit(inputs, labels)
    model.get_booster().save_model(lab.path("booster.json"))
    lab.winnow("models", "add", "xgboost", "./booster.json")
    yield from compare(lab, "xgboost", model, (held_out, truth), "roc_auc")


def regressors(lab):
    inputs, held_out, labels, truth = split(datasets.load_diabetes)
    held_out.assign(target=truth).to_csv(lab.path("rows.csv"), index=False)
    model = ensemble.RandomForestRegressor(10, random_state=0).fit(inputs, labels)
    add_sklearn(lab, "forest", model, inputs)
    yield from compare(lab, "forest", model, (held_out, truth), "rmse")

    tensors = held_out.to_numpy()
    lab.write("rows.jsonl", "".join(json.dumps({"x": x, "target": y}) + "\n"
                                    for x, y in zip(tensors.tolist(), truth)))
    model = linear_model.LinearRegression().fit(inputs.to_numpy(), labels)
    add_sklearn(lab, "tensor", model, tensors)
    yield from compare(lab, "tensor", model, (tensors, truth), "r2", "rows.jsonl")


def check(lab):
    differences = numpy.array([*classifiers(lab), *regressors(lab)])
    within = [100 * (differences <= limit).mean() for limit in (1, 2)]
    assert within[0] >= 50 and within[1] >= 85, within
    return (f"all {len(differences)} importances are within scikit-learn's standard error; "
            f"{within[0]:.0f} % are within 1 standard error of the difference, "
            f"{within[1]:.0f} % within 2, and the farthest {differences.max():.1f}")

# SPDX-License-Identifier: Apache-2.0
"""Loads an XGBoost, LightGBM or CatBoost file with its library alone.

The result predicts like the class that saved the file, as far as MLmodel or the file names it.
"""
from __future__ import annotations

import importlib
import json
import re
from typing import Any

from . import Refusal, numpy, version_of

XGBOOST_VERSION = re.compile(
    rb'"version"\s*:\s*\[\s*(\d+)\s*,\s*(\d+)|version\[#L\0{7}\x03i(.)i(.)', re.S)
CATBOOST_CLASSIFICATION = ("Logloss", "CrossEntropy", "MultiClass", "MultiLogloss",
                           "MultiCrossEntropy", "Focal")


class XGBoostModel:
    """Booster.predict for frames and arrays."""

    def __init__(self, booster: Any, missing: float = float("nan")) -> None:
        self.booster = booster
        self.missing = missing
        self.matrix = importlib.import_module("xgboost").DMatrix

    def predict(self, data: Any, **params: Any) -> Any:
        # An array has no names to validate, and a frame has been checked.
        params["validate_features"] = False
        params["iteration_range"] = tuple(params.get("iteration_range") or (0, 0))
        matrix = self.matrix(data, missing=self.missing, enable_categorical=True)
        if matrix.num_col() != self.booster.num_features():
            raise Refusal(f"the model expects {self.booster.num_features()} columns, but got "
                          f"{matrix.num_col()}")
        return self.booster.predict(matrix, **params)


class XGBoostEstimator:
    """XGBRegressor, XGBRanker or XGBClassifier. The real classes need scikit-learn, and since
    2.0 ignore the labels and the missing value that older files store."""

    def __init__(self, booster: Any, saved: dict[str, Any], is_classifier: bool) -> None:
        learner = json.loads(booster.save_config())["learner"]
        best = booster.attr("best_iteration")
        missing = saved.get("missing")
        self.booster = booster
        self.model = XGBoostModel(booster, float("nan") if missing is None else missing)
        self.is_linear = learner["gradient_booster"]["name"] == "gblinear"
        self.best_range = (0, 0 if best is None else int(best) + 1)
        self.is_classifier = is_classifier
        self.is_multiclass = int(learner["learner_model_param"]["num_class"]) > 2
        self.is_softmax = learner["objective"]["name"] == "multi:softmax"
        self.labels = saved.get("_le", {}).get("classes_")

    def predict(self, data: Any, output_margin: bool = False, iteration_range: Any = None,
                validate_features: bool = True) -> Any:
        if not iteration_range or iteration_range[1] == 0:
            iteration_range = self.best_range
        scores = self.model.predict(data, output_margin=output_margin,
                                    iteration_range=None if self.is_linear else iteration_range)
        if output_margin or not self.is_classifier:
            return scores
        if scores.ndim > 1 and not self.is_multiclass:
            return (scores > 0.5).astype("float64")  # several labels
        if scores.ndim > 1:
            classes = scores.argmax(axis=1)
        else:
            classes = (scores if self.is_softmax else scores > 0.5).astype("int64")
        return classes if self.labels is None else numpy.array(self.labels)[classes]


def check_xgboost_version(content: bytes, installed: str) -> None:
    """Files since 3.1 store the intercept in a form that older versions silently skip."""
    match = XGBOOST_VERSION.search(content, max(content.rfind(b"version") - 1, 0))
    if match is None:
        return
    saved = (int(match[1]), int(match[2])) if match[1] else (ord(match[3]), ord(match[4]))
    if saved >= (3, 1) > version_of(installed):
        raise Refusal(f"install XGBoost 3.1 or later: {saved[0]}.{saved[1]} saved this model, and "
                      f"the installed {installed} would predict it wrongly")


def load_xgboost(content: bytes, class_name: str) -> Any:
    xgboost = importlib.import_module("xgboost")
    check_xgboost_version(content, xgboost.__version__)
    booster = xgboost.Booster(model_file=bytearray(content))
    saved = json.loads(booster.attr("scikit_learn") or "{}")
    kind = (class_name or saved.get("_estimator_type") or saved.get("type") or "Booster").lower()
    if kind.endswith("booster"):
        return XGBoostModel(booster)
    return XGBoostEstimator(booster, saved, kind.endswith("classifier"))


def load_lightgbm(content: bytes) -> Any:
    text = content.decode("utf-8").replace("\r\n", "\n")  # tree_sizes counts bytes
    return importlib.import_module("lightgbm").Booster(model_str=text)


def load_catboost(path: str, file_format: str, class_name: str) -> Any:
    catboost = importlib.import_module("catboost")
    model = getattr(catboost, class_name or "CatBoostRegressor")().load_model(path, file_format)
    loss = str(model.get_params().get("loss_function"))
    if not class_name and (loss.startswith(CATBOOST_CLASSIFICATION) or len(model.classes_)):
        return catboost.CatBoostClassifier().load_model(path, file_format)
    return model


def load_file(library: str, path: str, class_name: str) -> Any:
    """class_name is empty if the file decides. None: only MLflow's loader can load it."""
    with open(path, "rb") as file:
        content = file.read(4) if library == "catboost" else file.read()
    if library == "catboost":
        file_format = "cbm" if content == b"CBM1" else "json" if content[:1] == b"{" else None
        return load_catboost(path, file_format, class_name) if file_format else None
    if content.startswith(b"\xef\xbb\xbf"):
        content = content[3:]
    if library == "lightgbm":
        return load_lightgbm(content) if content.startswith(b"tree") else None
    is_subclass = "." in class_name and not class_name.startswith("xgboost.")
    return None if is_subclass else load_xgboost(content, class_name)

# SPDX-License-Identifier: Apache-2.0
"""Loads the model, and returns a function that predicts with it.

A library's file is loaded by that library. Any other model is loaded by MLflow or, if that is not
installed, by its documented contract: LOADER._load_pyfunc(DATA), with CODE on the path.

An estimator is then called directly, because MLflow's wrappers reject category columns and drop
params; winnow has already enforced the signature. Other models get their input unchanged.
"""
from __future__ import annotations

import functools
import importlib
import importlib.util
import inspect
import os
import sys
from collections.abc import Iterable, Iterator
from typing import Any, Callable

from . import Refusal, numpy, pandas
from .boosters import UnstableCodes, XGBoostFrames, frames_for, libraries_of, xgboost_booster
from .columns import Categories, check_matrix
from .dtypes import Dtypes, strings_as_objects
from .model_files import XGBoostEstimator, XGBoostModel, load_file
from .pipelines import PipelineFrames

Predict = Callable[[Any, Any], Any]  # of the value and its params
Settings = Any  # a dict, which python.c describes

BOOSTERS = {"xgboost", "lightgbm", "catboost"}
WRAPPED = ("sklearn_model", "lgb_model", "xgb_model", "cb_model")  # in MLflow's wrappers
PREDICT_METHODS = ("predict", "predict_proba", "predict_log_proba", "decision_function")
LIGHTGBM_OPTIONS = {"num_threads", "pred_early_stop", "pred_early_stop_freq",
                    "pred_early_stop_margin"}


# ---- estimators inside other objects ----

def nested_objects(root: Any) -> Iterator[Any]:
    """The objects that are reachable through attributes and containers."""
    pending = [root]
    seen = set()
    while pending:
        item = pending.pop()
        if id(item) in seen or isinstance(item, (str, int, float)):
            continue
        seen.add(id(item))
        if isinstance(item, (list, tuple, dict)):
            pending.extend(item.values() if isinstance(item, dict) else item)
        elif BOOSTERS & libraries_of(item):
            yield item
        elif not (inspect.ismodule(item) or inspect.isclass(item) or inspect.isroutine(item)):
            pending.extend(getattr(item, "__dict__", {}).values())
            yield item


def nested_boosters(root: Any) -> Iterator[Any]:
    for item in nested_objects(root) if BOOSTERS & set(sys.modules) else ():
        if BOOSTERS & libraries_of(item) and hasattr(item, "get_params"):
            yield item


def intercept_frames(estimator: Any, prepare: Callable[[Any], Any],
                     methods: Iterable[str] = PREDICT_METHODS) -> None:
    def wrap(method: Any) -> Any:
        @functools.wraps(method)
        def call(*args: Any, **kwargs: Any) -> Any:
            if args and isinstance(args[0], pandas.DataFrame):
                args = (prepare(args[0]), *args[1:])
            return method(*args, **kwargs)
        return call

    for name in methods:
        if hasattr(estimator, name):
            setattr(estimator, name, wrap(getattr(estimator, name)))


def first_row(value: Any) -> Any:
    if isinstance(value, dict):
        return {name: first_row(item) for name, item in value.items()}
    if isinstance(value, pandas.DataFrame):
        return value.iloc[:1].copy()
    return value[:1].copy() if isinstance(value, (list, numpy.ndarray)) else value


def probe_first(predict: Predict) -> Predict:
    """Predicts single rows until one succeeds, which XGBoostFrames.check_codes relies on."""
    is_probed = False

    def call(value: Any, params: Any) -> Any:
        nonlocal is_probed
        if not is_probed:
            try:
                predict(first_row(value), params)
                is_probed = True
            except UnstableCodes:
                raise
            except Exception:  # noqa: BLE001
                pass  # the real call reports it
        return predict(value, params)
    return call


# ---- estimators ----

def as_frame(value: Any, has_names: bool, is_tabular: bool) -> Any:
    """Columns and records become a frame. A numeric array stays one, as the libraries take it."""
    if isinstance(value, numpy.ndarray):
        if value.ndim != 2 or value.dtype.kind not in "OU" or not has_names:
            return value
        return pandas.DataFrame(value.astype(object)).infer_objects()
    if isinstance(value, dict) and is_tabular:
        is_row = not any(isinstance(item, (list, numpy.ndarray)) for item in value.values())
        return pandas.DataFrame([value] if is_row else value).infer_objects()
    if isinstance(value, list) and has_names:
        return pandas.DataFrame(value)
    return value


def apply_signature(frame: Any, columns: list[dict[str, Any]]) -> Any:
    """Only Parquet bodies arrive with other columns than the signature's."""
    given = {str(name): name for name in frame.columns}
    missing = [spec["name"] for spec in columns if spec["required"] and spec["name"] not in given]
    if missing:
        raise Refusal(f"Model is missing inputs {missing}")
    names = [given[spec["name"]] for spec in columns if spec["name"] in given]
    return frame if not columns or names == list(frame.columns) else frame[names].copy()


def check_times(frame: Any) -> None:
    """An estimator may have been trained on local times, which a signature does not record."""
    if "shifted_to_utc" in frame.attrs:
        raise Refusal(f"a time in {frame.attrs['shifted_to_utc']} has an offset from UTC, and the "
                      "model does not record its time zone: send times without an offset, in the "
                      "time zone of the training data")


def check_count(result: Any, frame: Any) -> Any:
    if isinstance(result, numpy.ndarray) and result.ndim > 0 and len(result) != len(frame):
        raise Refusal("the model does not return one prediction per row of a table; if it was "
                      "trained on a list of texts, log it without a signature and send "
                      "{\"inputs\": [TEXT, ...]}, or select the column with a ColumnTransformer")
    return result


def accepted_params(estimator: Any, method: Any) -> set[str]:
    if isinstance(estimator, XGBoostModel):
        method = estimator.booster.predict
    names = set(list(inspect.signature(method).parameters)[1:]) - {"args", "kwargs", "params"}
    return names | LIGHTGBM_OPTIONS if "lightgbm" in libraries_of(estimator) else names


def serve_estimator(estimator: Any, method_name: str, settings: Settings) -> Predict:
    declared = declared_categories(settings)
    if xgboost_booster(estimator) is estimator:
        estimator = XGBoostModel(estimator)
    is_file = isinstance(estimator, (XGBoostModel, XGBoostEstimator))
    frames = frames_for(estimator.booster if is_file else estimator, declared, False,
                        bool(settings["columns"]))
    nested = []
    is_tabular = frames is not None or hasattr(estimator, "n_features_in_")
    is_opaque = False  # nothing tells what its input was in training
    if frames is None:
        frames = PipelineFrames(estimator, declared)
        is_tabular = is_tabular or frames.takes_text or bool(frames.names)
        is_opaque = not is_tabular
        for encoder, encoded in list(frames.later_encoders(nested_objects(estimator))):
            intercept_frames(encoder, encoded.prepare, ["transform"])
        for inner in list(nested_boosters(estimator)):
            inner_frames = frames_for(inner, declared, True, True)
            if inner_frames is not None:
                intercept_frames(inner, inner_frames.prepare)
                nested.append(inner_frames)
    features = {str(name).replace(" ", "_") for part in (frames, *nested) for name in part.names}
    for name in declared:
        if frames.names and name.replace(" ", "_") not in features:
            raise Refusal(f"metadata.categories: '{name}' is not a feature of the model")
    lists = [values for part in (frames, *nested) for values in part.lists]
    needs_probe = any(isinstance(part, XGBoostFrames) and part.unknown for part in nested)
    method = getattr(estimator, method_name)
    dtypes = Dtypes(settings["columns"])
    objects = frames.with_none() if isinstance(frames, PipelineFrames) else set()

    def predict(value: Any, params: Any) -> Any:
        with strings_as_objects():
            value = as_frame(value, bool(frames.names), is_tabular)
        options = {name: item for name, item in params.items() if item is not None}
        if isinstance(value, numpy.ndarray):
            check_matrix(lists)
        if not isinstance(value, pandas.DataFrame):
            return method(value, **options)
        check_times(value)
        value = dtypes.restore(frames.prepare(apply_signature(value, settings["columns"])), objects)
        if is_opaque and len(value) == value.shape[1]:
            # Code that iterates over the column names would pass the check below by chance.
            longer = value.iloc[[0, *range(len(value))]].reset_index(drop=True)
            check_count(method(longer, **options), longer)
        return check_count(method(value, **options), value)

    return check_params(probe_first(predict) if needs_probe else predict,
                        accepted_params(estimator, method), settings)


# ---- all models ----

def declared_categories(settings: Settings) -> dict[str, Categories]:
    return {name: Categories(name, values) for name, values in settings["categories"].items()}


def check_params(predict: Predict, accepted: set[str], settings: Settings) -> Predict:
    """A parameter that the model would ignore must keep its default."""
    ignored = {spec["name"]: spec["default"] for spec in settings["params"]
               if spec["name"] not in accepted}
    for name in ignored:
        print(f"warning: the model's predict has no parameter '{name}'", file=sys.stderr)

    def call(value: Any, params: Any) -> Any:
        for name, default in ignored.items():
            if params.get(name, default) != default:
                raise Refusal(f"parameter '{name}' would have no effect: the signature declares "
                              "it, but the model's predict does not take it")
        return predict(value, {name: params[name] for name in params if name not in ignored})
    return call if ignored else predict


def serve_custom(predict: Predict, model: Any, method: Any, settings: Settings) -> Predict:
    """The model's code prepares its own frames; only its category codes are checked."""
    for inner in list(nested_boosters(model)):
        if xgboost_booster(inner) is not None:
            frames = XGBoostFrames(xgboost_booster(inner), declared_categories(settings), True)
            if frames.categorical:
                intercept_frames(inner, frames.check_codes)
                predict = probe_first(predict) if frames.unknown else predict
    dtypes = Dtypes(settings["columns"])

    def call(value: Any, params: Any) -> Any:
        return predict(dtypes.restore(value), params)
    return call if takes_params(method) else check_params(call, set(), settings)


def takes_params(method: Any) -> bool:
    parameter = inspect.signature(method).parameters.get("params")
    return parameter is not None and parameter.kind != parameter.VAR_KEYWORD


def find_estimator(model: Any) -> Any:
    """The library's object that a loader returned or that MLflow wrapped; None for other code."""
    if "mlflow" in libraries_of(model):
        model = next((vars(model)[name] for name in WRAPPED if name in vars(model)), model)
    is_estimator = libraries_of(model) & {"sklearn", *BOOSTERS} and hasattr(model, "predict")
    return model if is_estimator and not takes_params(model.predict) else None


def load_plain(settings: Settings) -> Predict:
    """Without MLflow."""
    if settings["code"]:
        sys.path.insert(0, os.path.abspath(settings["code"]))
    loader = importlib.import_module(settings["loader"])
    model = loader._load_pyfunc(os.path.abspath(settings["data"] or "."))
    if find_estimator(model) is not None:
        return serve_estimator(model, "predict", settings)
    times = [spec["name"] for spec in settings["params"] if spec["is_datetime"]]
    has_params = takes_params(model.predict)

    def predict(value: Any, params: Any) -> Any:
        if not has_params:
            return model.predict(value)
        converted = {name: numpy.array(params[name], "datetime64[us]").tolist() for name in times}
        return model.predict(value, params={**params, **converted} or None)
    return serve_custom(predict, model, model.predict, settings)


def load_pyfunc(settings: Settings) -> Predict:
    pyfunc = importlib.import_module("mlflow.pyfunc")
    tracing: Any = getattr(sys.modules["mlflow"], "tracing", None)
    if hasattr(tracing, "disable"):
        tracing.disable()  # it would open a store here, in the model's folder
    model = pyfunc.load_model(os.getcwd())
    method_name = model.metadata.flavors["python_function"].get("predict_fn", "predict")
    inner = model._model_impl
    estimator = find_estimator(inner)
    if estimator is not None:
        return serve_estimator(estimator, method_name, settings)
    inner = getattr(inner, "python_model", inner)
    return serve_custom(lambda value, params: model.predict(value, params=dict(params) or None),
                        inner, getattr(inner, method_name), settings)


def load(settings: Settings) -> Predict:
    library = settings.get("library")
    if library and settings["loader"] in ("", "mlflow." + library["name"]):
        estimator = load_file(library["name"], library["path"], library["class"])
        if estimator is not None:
            return serve_estimator(estimator, "predict", settings)
    if not settings["loader"]:
        raise Refusal("MLmodel names no loader_module in its python_function flavor")
    # a served model sends no telemetry
    os.environ.setdefault("MLFLOW_DISABLE_TELEMETRY", "true")
    has_mlflow = importlib.util.find_spec("mlflow") is not None
    return load_pyfunc(settings) if has_mlflow else load_plain(settings)

# SPDX-License-Identifier: Apache-2.0
"""Prepares frames for XGBoost, LightGBM and CatBoost models.

These libraries read a category column by its codes, or its columns by position, and so predict
wrongly, without an error, from a frame that differs from the training frame.
"""
from __future__ import annotations

import functools
import json
import sys
from typing import Any

from . import Refusal, numpy, version_of
from .columns import DECLARE, Categories, is_category, make_numeric, select
from .lightgbm_categories import CategoryLists

Declared = Any  # the model's metadata: Categories by column name
SPELLINGS_CHECKED_MAX = 4096  # values per column
UNSEEN = "\x01unseen"
# By the number of their array type in XGBoost's files.
XGBOOST_INTEGERS = dict(enumerate(
    ("int8", "uint8", "int16", "uint16", "int32", "uint32", "int64", "uint64"), 9))


class UnstableCodes(Refusal):
    """The model's code derives category codes from the rows that it is given."""


def libraries_of(model: Any) -> set[str]:
    return {str(base.__module__).split(".")[0] for base in type(model).__mro__}


def read_categories(name: str, stored: dict[str, Any]) -> Categories | None:
    """None for strings that XGBoost before 3.4 has garbled, by counting characters as bytes."""
    if "offsets" not in stored:
        return Categories(name, stored["values"], XGBOOST_INTEGERS[stored["type"]])
    text, ends = bytes(byte & 0xff for byte in stored["values"]), stored["offsets"]
    if not text.isascii() and version_of(sys.modules["xgboost"].__version__) < (3, 4):
        return None
    try:
        return Categories(name, [text[start:end].decode() for start, end in zip(ends, ends[1:])])
    except UnicodeDecodeError:
        return None


def stored_categories(booster: Any) -> dict[str, Categories]:
    """XGBoost stores them since 3.1, and raises an error for any other value or dtype."""
    if not hasattr(booster, "get_categories") or booster.feature_names is None:
        return {}
    trees = json.loads(booster.save_raw("json"))["learner"]["gradient_booster"]
    lists = trees.get("gbtree", trees).get("model", {}).get("cats", {}).get("enc", [])
    found = {name: read_categories(name, stored) for name, kind, stored
             in zip(booster.feature_names, booster.feature_types, lists) if kind == "c"}
    return {name: known for name, known in found.items() if known is not None}


class XGBoostFrames:
    def __init__(self, booster: Any, declared: Declared, is_nested: bool = False) -> None:
        self.has_names = booster.feature_names is not None
        self.names = booster.feature_names or [f"f{i}" for i in range(booster.num_features())]
        self.categorical = [name for name, kind in zip(self.names, booster.feature_types or [])
                            if kind == "c"]
        self.known = {**declared, **(stored_categories(booster) if self.categorical else {})}
        self.lists = [declared[name].values for name in self.categorical if name in declared]
        # A model that was trained on an array takes the codes themselves.
        self.unknown = [name for name in self.categorical
                        if name not in self.known and self.has_names]
        self.takes_codes = False
        if self.unknown and not is_nested:
            raise self.not_stored(self.unknown[0])

    @staticmethod
    def not_stored(name: str) -> Refusal:
        return Refusal(f"column '{name}' was a pandas category in training: {DECLARE} "
                       "(XGBoost stores the categories since 3.1, and those with characters "
                       "outside ASCII since 3.4)")

    def check_codes(self, frame: Any) -> Any:
        """For frames that the model's own code made. Given one row, astype("category") finds at
        most one category; loading.py provides that row."""
        frame = frame.copy(deep=False)
        for name in self.categorical:
            if name not in frame or not is_category(frame[name]):
                continue
            if name in self.known:
                frame[name] = self.known[name].encode(frame[name])
            elif name in self.unknown and len(frame[name].cat.categories) <= 1:
                raise UnstableCodes(
                    f"the model computes the category codes of column '{name}' from the rows of "
                    f"each request: convert it with a fixed CategoricalDtype, or {DECLARE}")
        return frame

    def prepare(self, frame: Any) -> Any:
        frame = select(frame, self.names)
        for name in self.categorical:
            if name in self.known:
                frame[name] = self.known[name].encode(frame[name])
            elif name in self.unknown and not (is_category(frame[name]) or self.takes_codes):
                raise self.not_stored(name)
        make_numeric(frame, [name for name in self.categorical if is_category(frame[name])])
        return self.check_codes(frame) if self.unknown else frame


class LightGBMFrames:
    def __init__(self, booster: Any, declared: Declared, is_ordered: bool) -> None:
        self.names: list[str] = booster.feature_name()
        self.is_ordered = is_ordered
        by_feature = {name.replace(" ", "_"): known.values for name, known in declared.items()}
        named = [name for name in self.names if name in by_feature]
        # The model's own lists are the authority on the codes; the metadata names their columns.
        self.lists = booster.pandas_categorical or [by_feature[name] for name in named]
        self.unplaced = None if len(named) == len(self.lists) else CategoryLists(booster)
        if named and self.unplaced is not None:
            raise Refusal(f"metadata.categories has {len(named)} of the model's columns, but it "
                          f"was trained with {len(self.lists)} category columns")
        self.categories = {name: Categories(name, values)
                           for name, values in zip(named, self.lists)}
        booster.pandas_categorical = self.lists

    def prepare(self, frame: Any) -> Any:
        frame = select(frame, self.names, self.is_ordered)
        categories = self.categories if self.unplaced is None else self.unplaced.assign(frame)
        for name, known in categories.items():
            # A table's empty cell arrives as NaN, and null as None.
            if "" in known.codes and not is_category(frame[name]) and any(
                    isinstance(cell, float) and cell != cell for cell in frame[name]):
                raise Refusal(f"column '{name}': an empty cell could be the category \"\" or a "
                              'missing value: send JSON, with "" or null')
            frame[name] = known.encode(frame[name])
        make_numeric(frame, categories)
        return frame


def other_spellings(value: int) -> set[str]:
    """The cells of a table that are read as this integer or boolean."""
    if isinstance(value, bool):
        return {str(value), str(value).lower(), str(value).upper()}
    grouped = {f"{value:,}".replace(",", mark) for mark in ",.'"}
    return {f"{value:+}", f" {value}", *grouped} - {str(value)}


class CatBoostFrames:
    def __init__(self, model: Any) -> None:
        # The base class's method is not intercepted, and a ranker's takes no prediction_type.
        base: Any = [kind for kind in type(model).__mro__ if "predict" in vars(kind)][-1]
        self.raw_predict = functools.partial(base.predict, model)
        self.names: list[str] = model.feature_names_
        self.lists: list[Any] = []  # it hashes the values themselves
        self.categorical = [self.names[i] for i in model.get_cat_feature_indices()]
        self.others = {*self.categorical, *(self.names[i] for i in (
            *model.get_text_feature_indices(), *model.get_embedding_feature_indices()))}
        self.checked: dict[str, set[int]] = {name: set() for name in self.categorical}

    def check_spelling(self, frame: Any, name: str) -> None:
        """CatBoost hashes the text of a category, and stores only the hashes. It knows a spelling
        if that predicts differently from a value that it cannot have seen."""
        checked = self.checked[name]
        if frame[name].dtype.kind not in "biu" or len(checked) >= SPELLINGS_CHECKED_MAX:
            return
        values = set(frame[name].unique().tolist()) - checked
        texts = [text for value in values for text in other_spellings(value)]
        if not texts:
            return
        probe = frame.iloc[[0] * (len(texts) + 1)].copy()
        probe[name] = [UNSEEN, *texts]
        raw = self.raw_predict(probe, prediction_type="RawFormulaVal")
        if not numpy.allclose(raw[1:], raw[0], rtol=1e-12, atol=0, equal_nan=True):
            raise Refusal(f"column '{name}' has numbers or booleans, but the model was trained "
                          "on strings such as \"+1\" or \"true\": send strings (for a file, pass "
                          f"--column-type '{name}=string')")
        checked.update(values)

    def prepare(self, frame: Any) -> Any:
        frame = select(frame, self.names)
        for name in self.categorical:
            if frame[name].isna().any():
                raise Refusal(f"column '{name}' has a missing value, which CatBoost rejects in a "
                              "categorical feature: send the placeholder used in training")
            if frame[name].dtype.kind == "f":  # "7.0" and 7 are different categories
                raise Refusal(f"column '{name}' has floating-point numbers, which CatBoost "
                              "rejects in a categorical feature: send integers or strings (for a "
                              "file, pass --column-type)")
        make_numeric(frame, self.others)
        for name in self.categorical:
            self.check_spelling(frame, name)
        return frame


def xgboost_booster(model: Any) -> Any:
    """None for other objects, and for the unfitted templates that meta-estimators keep."""
    if "xgboost" not in libraries_of(model):
        return None
    return model if hasattr(model, "inplace_predict") else getattr(model, "_Booster", None)


def frames_for(model: Any, declared: Declared, is_nested: bool, is_ordered: bool) -> Any:
    """The object above that belongs to a fitted model; None for any other."""
    libraries = libraries_of(model)
    if xgboost_booster(model) is not None:
        frames = XGBoostFrames(xgboost_booster(model), declared, is_nested)
        # feature_types is how one passes the output of an OrdinalEncoder
        frames.takes_codes = getattr(model, "feature_types", None) is not None
        return frames
    if "lightgbm" in libraries:
        booster = model if hasattr(model, "model_to_string") else getattr(model, "_Booster", None)
        return None if booster is None else LightGBMFrames(booster, declared, is_ordered)
    if "catboost" in libraries and hasattr(model, "is_fitted") and model.is_fitted():
        return CatBoostFrames(model)
    return None

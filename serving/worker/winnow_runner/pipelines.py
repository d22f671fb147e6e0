# SPDX-License-Identifier: Apache-2.0
"""Prepares frames for scikit-learn estimators.

Fitted encoders and imputers record how their columns looked in training. An encoder takes 7 for
another category than "7", and an imputer that looks for NaN does not fill None.
"""
from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Any

from . import Refusal, numpy, pandas
from .columns import Categories, find_columns, select

# Meta-estimators that pass all columns to the estimators in this attribute.
DELEGATES = ("best_estimator_", "regressor_", "_preprocessor")
ENSEMBLES = ("Voting", "Stacking", "MultiOutput", "OneVsRest")
ENCODERS = ("OneHotEncoder", "OrdinalEncoder", "TargetEncoder")
VECTORIZERS = {"CountVectorizer", "HashingVectorizer"}  # TfidfVectorizer is a subclass
MISSING_AS_TEXT = ("nan", "None", "<NA>")  # what astype(str) makes of a missing value


def chosen_names(names: list[str], selection: Any) -> list[str]:
    """The columns of an entry of a ColumnTransformer."""
    series = pandas.Series(names, index=names, dtype=object)
    if isinstance(selection, slice):
        keys = [selection.start, selection.stop]
    else:
        keys = selection = list(numpy.atleast_1d(numpy.array(selection, dtype=object)))
    by_name = any(isinstance(key, str) for key in keys)
    return list(series.loc[selection] if by_name else series.iloc[selection])


def feature_names(estimator: Any) -> list[str]:
    names = getattr(estimator, "feature_names_in_", None)
    return [] if names is None else [str(name) for name in names]


def input_steps(estimator: Any, names: list[str]) -> Iterator[tuple[Any, list[str]]]:
    """The steps that see the request's values, apart from imputation, with their columns."""
    if not names:  # also a step without columns, which was never fitted
        return
    # An ensemble may report the names of its LightGBM member, which replaced their spaces.
    names = feature_names(estimator) or names
    kind = type(estimator).__name__
    yield estimator, names
    if kind == "Pipeline":
        for _, step in estimator.steps:
            yield from input_steps(step, names)
            if type(step).__name__ != "SimpleImputer":
                break
    elif kind == "ColumnTransformer":
        for _, step, selection in estimator.transformers_:
            yield from input_steps(step, chosen_names(names, selection))
    elif kind == "FeatureUnion":
        for _, step in estimator.transformer_list:
            yield from input_steps(step, names)
    elif kind == "CalibratedClassifierCV":
        yield from input_steps(getattr(estimator.calibrated_classifiers_[0], "estimator", None),
                               names)
    else:
        inner = [getattr(estimator, name, None) for name in DELEGATES]
        for step in estimator.estimators_ if kind.startswith(ENSEMBLES) else inner:
            if step is not None:
                yield from input_steps(step, names)


def takes_text(estimator: Any) -> bool:
    """Whether the input is a sequence of documents, for which a frame yields its column names."""
    for step, _ in input_steps(estimator, ["text"]):
        kinds = {base.__name__ for base in type(step).__mro__}
        if kinds & {"ColumnTransformer", *VECTORIZERS}:
            return "ColumnTransformer" not in kinds
    return False


def are_rounded(values: Any) -> bool:
    """Whether the numbers come from a float32 column, in which 0.1 is another number."""
    return bool(values.dtype.kind == "f" and (values % 1 != 0).any()
                and (values.astype("float32") == values).all())


class PipelineFrames:
    def __init__(self, estimator: Any, declared: dict[str, Categories]) -> None:
        self.names = feature_names(estimator)
        self.declared = declared
        self.lists = [known.values for known in declared.values()]
        self.categories: dict[str, Categories] = {}
        self.missing: dict[str, list[Any]] = {}  # None or NaN, as far as the steps know them
        self.rounded: set[str] = set()
        self.takes_text = not self.names and takes_text(estimator)
        self.steps = list(input_steps(estimator, self.names))
        for step, columns in self.steps:
            self.learn(step, columns)

    def later_encoders(self, parts: Iterable[Any]) -> Iterator[tuple[Any, PipelineFrames]]:
        """The encoders and imputers after the model's own code, whose input is restored there."""
        first = {id(step) for step, _ in self.steps}
        for part in parts:
            is_known = type(part).__name__ in (*ENCODERS, "SimpleImputer")
            if is_known and feature_names(part) and id(part) not in first:
                frames = PipelineFrames(part, {})
                for known in frames.categories.values():
                    codes = [known.codes[text] for text in MISSING_AS_TEXT if text in known.codes]
                    if len(codes) == 1:
                        known.codes.update(dict.fromkeys(MISSING_AS_TEXT, codes[0]))
                yield part, frames

    def learn(self, step: Any, columns: list[str]) -> None:
        kind = type(step).__name__
        if kind == "SimpleImputer" and pandas.isna(step.missing_values):
            for name in columns:
                self.missing.setdefault(name, []).append(step.missing_values)
        elif kind in ENCODERS and len(getattr(step, "categories_", [])) == len(columns):
            for name, values in zip(columns, step.categories_):
                is_missing = pandas.isna(values)
                self.missing.setdefault(name, []).extend(values[is_missing])
                self.categories[name] = Categories(name, values[~is_missing])
                if are_rounded(values[~is_missing]):
                    self.rounded.add(name)

    def with_none(self) -> set[str]:
        """The columns in which a step knows None as a missing value."""
        return {name for name, values in self.missing.items()
                if any(value is None for value in values)}

    def restore(self, name: str, column: Any) -> Any:
        known = self.categories.get(name)
        if known is not None and known.dtype.categories.dtype.kind != "O":
            # Numbers and times keep their dtype, as in training.
            if column.dtype.kind != "O" and name not in self.rounded and not known.times:
                return column
            return known.respell(column).infer_objects()
        if known is None and column.dtype.kind != "O":
            return column
        values = (column if known is None else known.respell(column)).to_numpy(object, copy=True)
        is_missing = pandas.isna(values)
        is_none = [value is None for value in self.missing[name]]
        if any(is_none) and not all(is_none):  # two different categories
            values[is_missing] = column.to_numpy(object)[is_missing]
        else:
            values[is_missing] = None if any(is_none) else numpy.nan
        if known is not None and not is_none and "" in known.codes:
            # An empty cell of a table arrives as NaN, and JSON's null as None.
            values[is_missing & numpy.array([cell is not None for cell in column])] = ""
        return pandas.Series(values, index=column.index, dtype=object)

    def prepare(self, frame: Any) -> Any:
        if self.takes_text:
            if frame.shape[1] != 1:
                raise Refusal(f"the model takes one column of text, but got {frame.shape[1]}: "
                              "send only that column, or name it in the model's signature")
            return frame.iloc[:, 0]
        frame = frame.copy(deep=False)
        if self.names and frame.columns.dtype.kind == "i":
            frame = select(frame, self.names)
        elif self.names and frame.columns.tolist() != self.names:
            places = find_columns(frame, self.names)
            # A ColumnTransformer does without the columns that it drops, and reports others.
            if None not in places:
                frame = frame.iloc[:, places].copy(deep=False)
        for name in frame.columns:
            if name in self.declared:
                frame[name] = self.declared[name].encode(frame[name])
            elif name in self.missing:
                column = frame[name]
                restored = self.restore(name, column)
                if restored is not column:
                    frame[name] = restored
        return frame

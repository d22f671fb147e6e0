# SPDX-License-Identifier: Apache-2.0
"""Hashes the datasets of LightGBM, XGBoost and CatBoost. They keep their data in native memory, so
the hash of their variable covers only their type."""
from __future__ import annotations

import io
import os
import sys
import tempfile
import weakref
from collections.abc import Callable
from typing import Any

from winnow._changes.dependencies import Dependencies, unique_name
from winnow._changes.digest import Digester, dataset_library
from winnow._changes.inspection import guarded

# Of the features, about this many values are read.
ENTRIES_MAX = 1 << 20

# By name, functions that return the part, or None or an error if it is not available.
Parts = dict[str, Callable[[], Any]]

# Whether LightGBM still had the features, which it frees when it builds a dataset, and their hash.
_first_seen: weakref.WeakKeyDictionary[Any, tuple[bool, str | None]] = weakref.WeakKeyDictionary()


def _digest(read: Callable[[], Any]) -> str | None:
    value = guarded(read, default=None)
    return None if value is None else Digester(lambda _: False).digest(value)


def _sampled_rows(rows: int, entries: int) -> list[int]:
    return list(range(0, rows, entries // ENTRIES_MAX + 1))


def _saved_by(save: Callable[[str], object]) -> bytes:
    """The file has no name, and bypasses `open`, so that it does not count as the script's."""
    with io.FileIO(os.open(tempfile.gettempdir(), os.O_TMPFILE | os.O_RDWR)) as file:
        save(f"/proc/self/fd/{file.fileno()}")
        return file.readall()


def _as_built(column: Any) -> Any:
    """LightGBM converts labels and weights like this."""
    return None if column is None else sys.modules["numpy"].asarray(column, "float32").ravel()


def _lightgbm_bins(dataset: Any) -> bytes | None:
    count = dataset.num_data()  # It raises unless the dataset is built.
    rows = _sampled_rows(count, count * dataset.num_feature())
    splits_queries = len(rows) < count and dataset.group is not None
    return None if splits_queries else _saved_by(dataset.subset(rows)._dump_text)


def _lightgbm_parts(dataset: Any) -> Parts:
    """It must not be built here, because trials may pass other parameters for that."""
    if dataset not in _first_seen:
        is_raw = dataset.data is not None
        _first_seen[dataset] = is_raw, _digest(
            lambda: dataset.data if is_raw else _lightgbm_bins(dataset))
    is_raw, features = _first_seen[dataset]
    return {"features" if is_raw else "binned features": lambda: features,
            "labels": lambda: _as_built(dataset.label),
            "weights": lambda: _as_built(dataset.weight)}


def _xgboost_parts(matrix: Any) -> Parts:
    def features() -> Any:
        if type(matrix).__name__ == "QuantileDMatrix":  # It cannot be sliced.
            return matrix.get_quantile_cut()
        rows = _sampled_rows(matrix.num_row(), matrix.num_nonmissing())
        return matrix.slice(rows, allow_groups=True).get_data()

    return {"features": features, "columns": lambda: [matrix.num_col(), matrix.feature_names],
            "labels": matrix.get_label, "weights": matrix.get_weight}


def _catboost_parts(pool: Any) -> Parts:
    def features() -> Any:
        sample = pool.slice(_sampled_rows(pool.num_row(), pool.num_row() * pool.num_col()))
        if not sample.is_quantized():
            if not pool.get_cat_feature_indices():
                return sample.get_features()
            sample.quantize()  # CatBoost returns no values of such a pool.
        return _saved_by(sample.save_quantization_borders)

    return {"features": features, "columns": pool.get_feature_names,
            "labels": pool.get_label, "weights": pool.get_weight}


_READERS = {"lightgbm": _lightgbm_parts, "xgboost": _xgboost_parts, "catboost": _catboost_parts}


def dataset_digests(used: Dependencies) -> dict[str, str]:
    """By names such as `train (labels)`. Another run may have other parts of the same data."""
    found: dict[str, str] = {}
    for name, dataset in used.datasets:
        read_parts = _READERS[dataset_library(dataset)]
        parts: Parts = guarded(read_parts, dataset, default={})
        for part, read in parts.items():
            if digest := _digest(read):
                found[unique_name(f"{name} ({part})", found)] = digest
    return found

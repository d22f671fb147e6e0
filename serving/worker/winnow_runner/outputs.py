# SPDX-License-Identifier: Apache-2.0
"""Converts what predict returns to JSON, as MLflow's scoring server does."""
from __future__ import annotations

import base64
import datetime
import json
import math
from typing import Any

from . import Json, Refusal, numpy, pandas


def bare(value: Any) -> Json:
    """Converts what json.dumps cannot serialize, as MLflow's server does."""
    if value is pandas.NaT or value is pandas.NA:
        return None
    if isinstance(value, (numpy.ndarray, numpy.generic, pandas.Index,
                          pandas.api.extensions.ExtensionArray)):
        return value.tolist()
    if isinstance(value, (bytes, bytearray)):
        return base64.encodebytes(value).decode("ascii")
    if isinstance(value, (datetime.date, datetime.time)):
        return value.isoformat()
    if isinstance(value, (pandas.DataFrame, pandas.Series)):
        return as_list(value)
    if hasattr(value, "model_dump"):  # of pydantic
        return value.model_dump()
    raise TypeError(f"a prediction of type {type(value).__name__} is not JSON serializable")


def finite(value: Any) -> Json:
    """NaN and infinity become null."""
    if isinstance(value, float):
        return value if math.isfinite(value) else None
    if isinstance(value, dict):
        return {name: finite(item) for name, item in value.items()}
    if isinstance(value, (list, tuple)):
        return [finite(item) for item in value]
    if value is None or isinstance(value, (str, int)):
        return value
    return finite(bare(value))


def dump(value: Any) -> bytes:
    try:
        text = json.dumps(value, default=bare, allow_nan=False)
    except ValueError:
        text = json.dumps(finite(value))
    return text.encode("ascii")


def as_list(response: Any) -> Any:
    """The rows of a tabular result; any other result unchanged."""
    if isinstance(response, numpy.ndarray):
        return response.tolist()
    if isinstance(response, pandas.Series):
        response = pandas.DataFrame(response)
    if isinstance(response, pandas.DataFrame):
        if not response.columns.is_unique:
            name = response.columns[response.columns.duplicated()][0]
            raise Refusal(f"the model returned several columns named '{name}', which a JSON "
                          "object cannot hold: give them different names")
        return response.to_dict(orient="records")
    return response


def has_row_per_input(response: Any, count: int) -> bool:
    """Whether the result can be divided among the requests of a batch."""
    if isinstance(response, numpy.ndarray):
        return bool(response.ndim > 0 and len(response) == count)
    if isinstance(response, (pandas.DataFrame, pandas.Series)):
        # a model that sorts its rows keeps their labels
        return len(response) == count and bool(response.index.is_monotonic_increasing)
    if not isinstance(response, (list, tuple)) or len(response) != count:
        return False
    # (mean, std) of two rows looks like two rows of two values
    first = response[0]
    is_sized = isinstance(first, (list, tuple)) or getattr(first, "ndim", 0) > 0
    return not (is_sized and len(first) == count)

# SPDX-License-Identifier: Apache-2.0
"""Gives strings and times the dtypes of training. A signature does not record them, and pandas 3
has changed their defaults from object and nanoseconds to str and microseconds."""
from __future__ import annotations

import contextlib
import re
from collections.abc import Container
from typing import Any

from . import numpy, pandas, version_of

HAS_STR = version_of(pandas.__version__) >= (3, 0)


def strings_as_objects() -> Any:
    """For building frames. The dtype str cannot tell JSON's null from a table's empty cell."""
    return pandas.option_context("future.infer_string", False) if HAS_STR \
        else contextlib.nullcontext()


def trained_with_pandas_3() -> bool:
    with contextlib.suppress(OSError), open("requirements.txt", errors="replace") as file:
        pin = re.search(r"^pandas *== *(\d+)", file.read(), re.M)
        if pin is not None:
            return int(pin[1]) >= 3
    return HAS_STR


class Dtypes:
    def __init__(self, columns: list[dict[str, Any]]) -> None:
        """`columns` are those of the signature."""
        self.had_str = trained_with_pandas_3()
        self.time = "datetime64[us]" if self.had_str else "datetime64[ns]"
        self.strings = {spec["name"] for spec in columns if spec["is_string"]}

    def restore(self, frame: Any, objects: Container[Any] = ()) -> Any:
        """`objects` names the columns that were of this dtype in training."""
        if not isinstance(frame, pandas.DataFrame) or not frame.columns.is_unique:
            return frame
        for name, dtype in zip(frame.columns, frame.dtypes):
            if dtype.kind == "M" and dtype != self.time and not hasattr(dtype, "tz"):
                times = frame[name].astype(self.time)
                frame[name] = times if times.astype(dtype).equals(frame[name]) else frame[name]
            elif self.had_str and dtype == object and name not in objects and (
                    name in self.strings or pandas.api.types.infer_dtype(frame[name]) == "string"):
                column = frame[name]
                frame[name] = column.astype("str") if HAS_STR \
                    else column.where(column.notna(), numpy.nan)
        return frame

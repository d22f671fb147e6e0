# SPDX-License-Identifier: Apache-2.0
"""Converts the lines of a batch to the value that predict gets (serving/model/work.c)."""
from __future__ import annotations

import base64
import functools
import io
import json
import sys
from collections.abc import Sequence
from typing import Any, Callable

from . import Json, numpy, pandas

Build = Callable[[bytes], Any]

SCALARS = {"boolean": "bool", "integer": "int32", "long": "int64", "float": "float32",
           "double": "float64"}
EXACT_MAX = 2 ** 53  # a float64 holds every smaller integer
CELL_SHAPES = bytes.maketrans(b"123456789[-", b"000000000,,")


def read_items(lines: bytes) -> list[Json]:
    """A value of each line; lines hold no newline but their last character."""
    items: list[Json] = json.loads(b"[" + lines[:-1].replace(b"\n", b",") + b"]")
    return items


def convert(value: Json, spec: dict[str, Any]) -> Json:
    """Converts binary and datetime values, also inside lists and objects."""
    kind = spec.get("type")
    if value is None or kind is None:
        return value
    if kind == "binary":
        return base64.b64decode(value)
    if kind == "datetime":
        return numpy.datetime64(value, "ns")
    if kind == "array":
        return [convert(item, spec["items"]) for item in value]
    if kind == "map":
        return {name: convert(item, spec["values"]) for name, item in value.items()}
    if kind == "object":
        known = spec["properties"]
        return {name: convert(item, known.get(name, {})) for name, item in value.items()}
    return value


def infer_column(cells: Sequence[Json]) -> Any:
    """The dtype that pandas infers, unless it would round integers such as ids."""
    column = pandas.Series(cells)
    if (column.dtype.kind == "f" and (numpy.abs(column.to_numpy()) >= EXACT_MAX).any()
            and any(isinstance(cell, int) and abs(cell) >= EXACT_MAX for cell in cells)):
        return pandas.Series(cells, dtype=object)
    return column


def make_column(cells: Sequence[Json], spec: dict[str, Any]) -> Any:
    kind = spec.get("type")
    if kind == "datetime":
        return numpy.array(cells, dtype="datetime64[ns]")
    if kind in ("float", "double") or (kind in SCALARS and None not in cells):
        return numpy.array(cells, dtype=SCALARS[kind])
    if kind is None or kind in SCALARS:
        return infer_column(cells)
    column = numpy.empty(len(cells), dtype=object)
    column[:] = [convert(cell, spec) for cell in cells]
    return column


def has_long_integer(lines: bytes) -> bool:
    """A quick test for cells of 16 digits or more."""
    return b"," + b"0" * 16 in lines.translate(CELL_SHAPES)


@functools.lru_cache(maxsize=None)
def warn_once(text: str) -> None:
    print("warning:", text, file=sys.stderr)


def build_columns(head: dict[str, Any]) -> Build:
    """A DataFrame with the signature's types."""
    specs = head["columns"]
    names = [spec.get("name", i) for i, spec in enumerate(specs)]
    kinds = {spec.get("type") for spec in specs}
    alone = kinds.pop() if len(kinds) == 1 else ""
    shifted = [name for name, spec in zip(names, specs)
               if head.get("shifted") and spec.get("type") == "datetime"]
    if shifted:
        warn_once(f"times with an offset in {shifted} are converted to UTC")

    def build(lines: bytes) -> Any:
        rows = read_items(lines)
        if alone in ("float", "double"):
            return pandas.DataFrame(numpy.array(rows, dtype=SCALARS[alone]), columns=names)
        if alone is None:
            frame = pandas.DataFrame(rows, columns=names)
            if not has_long_integer(lines):
                return frame
        columns = {i: make_column(cells, specs[i]) for i, cells in enumerate(zip(*rows))}
        frame = pandas.DataFrame(columns)
        frame.columns = pandas.Index(names)
        if shifted:
            frame.attrs["shifted_to_utc"] = shifted
        return frame
    return build


def make_tensor(items: Sequence[Json], spec: dict[str, Any]) -> Any:
    tensor = numpy.array(items, dtype=spec.get("dtype"))
    if "dtype" not in spec and tensor.dtype.kind == "U":
        mixed = numpy.array(items, dtype=object)
        if not all(isinstance(item, str) for item in mixed.flat):
            tensor = mixed  # numpy turned the numbers into strings
    return tensor.reshape(len(items), *spec["shape"]) if "shape" in spec else tensor


def build_tensor(head: dict[str, Any]) -> Build:
    return lambda lines: make_tensor(read_items(lines), head)


def build_tensors(head: dict[str, Any]) -> Build:
    """By name; each line has an item of each of them."""
    specs = head["tensors"]
    return lambda lines: {spec["name"]: make_tensor(items, spec)
                          for spec, items in zip(specs, zip(*read_items(lines)))}


FORMS: dict[str, Callable[[dict[str, Any]], Build]] = {
    "columns": build_columns,
    "tensor": build_tensor,
    "tensors": build_tensors,
    "values": lambda head: read_items,
    "whole": lambda head: json.loads,
    "parquet": lambda head: lambda file: pandas.read_parquet(io.BytesIO(file)),
}

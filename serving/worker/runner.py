# SPDX-License-Identifier: Apache-2.0
"""runner.py - runs an MLflow python_function model in its own environment.

`winnow worker` starts it in the model's directory; python.c describes the protocol. If
MLflow is installed, it loads the model. Otherwise its documented contract is followed:
LOADER._load_pyfunc(DATA), with the directory CODE on the path.

A batch becomes one value, as serving/model/work.h describes. One call of predict serves
all of its requests if the result has a row for each input row.

The model's own output goes to standard error. Needs Python 3.8, numpy and pandas.
"""
from __future__ import annotations

import base64
import datetime
import importlib
import importlib.util
import inspect
import io
import json
import math
import os
import sys
import traceback
from collections.abc import Sequence
from typing import Any, BinaryIO, Callable

numpy: Any = None  # imported in `load`, so that a missing package is reported
pandas: Any = None

Json = Any
Build = Callable[[bytes], Any]
Predict = Callable[..., Any]  # of the value and its params

SCALARS = {"boolean": "bool", "integer": "int32", "long": "int64", "float": "float32",
           "double": "float64"}


# ---- from lines to what predict gets ----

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


def make_column(cells: Sequence[Json], spec: dict[str, Any]) -> Any:
    kind = spec.get("type")
    if kind == "datetime":
        return numpy.array(cells, dtype="datetime64[ns]")
    if kind in ("float", "double") or (kind in SCALARS and None not in cells):
        return numpy.array(cells, dtype=SCALARS[kind])
    if kind is None or kind in SCALARS:
        return pandas.Series(cells)
    column = numpy.empty(len(cells), dtype=object)
    column[:] = [convert(cell, spec) for cell in cells]
    return column


def build_columns(head: dict[str, Any]) -> Build:
    """A DataFrame with the signature's types."""
    specs = head["columns"]
    names = [spec.get("name", i) for i, spec in enumerate(specs)]
    kinds = {spec.get("type") for spec in specs}
    alone = kinds.pop() if len(kinds) == 1 else ""

    def build(lines: bytes) -> Any:
        rows = read_items(lines)
        if alone in ("float", "double"):
            return pandas.DataFrame(numpy.array(rows, dtype=SCALARS[alone]), columns=names)
        if alone is None:
            return pandas.DataFrame(rows, columns=names)
        columns = {i: make_column(cells, specs[i]) for i, cells in enumerate(zip(*rows))}
        frame = pandas.DataFrame(columns)
        frame.columns = pandas.Index(names)
        return frame
    return build


def make_tensor(items: Sequence[Json], spec: dict[str, Any]) -> Any:
    tensor = numpy.array(items, dtype=spec.get("dtype"))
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


# ---- from what it returns to JSON ----

def bare(value: Any) -> Json:
    """Converts what json.dumps cannot serialize, as MLflow's server does."""
    if value is pandas.NaT or value is pandas.NA:
        return None
    if isinstance(value, (numpy.ndarray, numpy.generic)):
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
        return response.to_dict(orient="records")
    return response


# ---- the model ----

def load_plain(loader: str, code: str, data: str) -> Predict:
    """Without MLflow."""
    if code:
        sys.path.insert(0, os.path.abspath(code))
    model = importlib.import_module(loader)._load_pyfunc(os.path.abspath(data or "."))
    if "params" in inspect.signature(model.predict).parameters:
        return lambda value, params: model.predict(value, params=params)
    return lambda value, params: model.predict(value)


def load(loader: str, code: str, data: str) -> Predict:
    global numpy, pandas
    numpy = importlib.import_module("numpy")
    pandas = importlib.import_module("pandas")
    # a served model sends no telemetry
    os.environ.setdefault("MLFLOW_DISABLE_TELEMETRY", "true")
    if importlib.util.find_spec("mlflow") is None:
        return load_plain(loader, code, data)
    pyfunc = importlib.import_module("mlflow.pyfunc")
    tracing: Any = getattr(sys.modules["mlflow"], "tracing", None)
    if hasattr(tracing, "disable"):
        tracing.disable()  # it would open a store here, in the model's folder
    model = pyfunc.load_model(os.getcwd())
    return lambda value, params: model.predict(value, params=params)


class Model:
    def __init__(self, predict: Predict) -> None:
        self.predict = predict
        self.head = b""
        self.build: Build = read_items
        self.params: dict[str, Any] | None = None
        self.has_integers = False

    def read_head(self, head: bytes) -> None:
        """Most batches have the head of the one before."""
        if head != self.head:
            fields = json.loads(head)
            self.build = FORMS[fields["form"]](fields)
            self.params = fields.get("params")
            kinds = {spec.get("type") for spec in fields.get("columns", [])}
            self.has_integers = bool(kinds & {"boolean", "integer", "long"})
            self.head = head

    def run(self, lines: bytes) -> Any:
        return as_list(self.predict(self.build(lines), self.params))

    def respond_alone(self, lines: bytes) -> bytes:
        try:
            return b"=" + dump(self.run(lines))
        except (Exception, SystemExit) as error:  # noqa: BLE001
            return error_response(error)

    def respond(self, counts: list[int], lines: bytes) -> list[bytes]:
        """A response per request; `counts` has the number of lines of each."""
        if len(counts) == 1:
            return [self.respond_alone(lines)]
        # a missing integer would turn its column into floats for all requests
        if not (self.has_integers and b"null" in lines):
            try:
                rows = self.run(lines)
                if isinstance(rows, (list, tuple)) and len(rows) == sum(counts):
                    return [b"=" + dump(part) for part in split(rows, counts)]
            except (Exception, SystemExit) as error:  # noqa: BLE001
                return [error_response(error)] * len(counts)  # the dispatcher retries each alone
        parts = split([line + b"\n" for line in lines.split(b"\n")[:-1]], counts)
        return [self.respond_alone(b"".join(part)) for part in parts]


def split(items: Sequence[Any], counts: list[int]) -> list[Sequence[Any]]:
    parts = []
    at = 0
    for count in counts:
        parts.append(items[at:at + count])
        at += count
    return parts


def error_response(error: BaseException) -> bytes:
    """A one-line error response; the traceback goes to the log."""
    traceback.print_exception(type(error), error, error.__traceback__)
    text = " ".join(f"{type(error).__name__}: {error}".split())
    return b"!" + text.encode("utf-8", "replace")


def open_pipes() -> tuple[BinaryIO, BinaryIO]:
    """Private pipes: the model's stdout goes to the log, and its stdin is empty."""
    pipes = os.fdopen(os.dup(0), "rb", 1 << 16), os.fdopen(os.dup(1), "wb", 1 << 16)
    nothing = os.open(os.devnull, os.O_RDONLY)
    os.dup2(nothing, 0)
    os.dup2(2, 1)
    return pipes


def main(loader: str, code: str, data: str) -> int:
    requests, responses = open_pipes()
    try:
        model = Model(load(loader, code, data))
    except (Exception, SystemExit) as error:  # noqa: BLE001
        responses.write(error_response(error) + b"\n")
        responses.flush()
        return 1
    responses.write(b"=\n")
    responses.flush()
    for line in requests:
        size, *counts = [int(word) for word in line.split()]
        model.read_head(requests.readline())
        for response in model.respond(counts, requests.read(size)):
            responses.write(response + b"\n")
        responses.flush()
    return 0


if __name__ == "__main__":
    # -c puts the working directory, the model's folder, before the environment's modules
    sys.path = [place for place in sys.path if place]
    sys.exit(main(*sys.argv[1:]))

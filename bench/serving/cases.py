# SPDX-License-Identifier: Apache-2.0
"""The requests that protocol.py sends to the models of make_models.py."""

import json
from typing import Any, NamedTuple

JSON = "application/json"
CSV = "text/csv"


class Case(NamedTuple):
    """One request. `meant` explains an intentional difference in winnow's response."""

    model: str
    name: str
    body: bytes
    kind: str | None = JSON
    meant: str = ""
    method: str = "POST"
    path: str = "/invocations"


def ask(model: str, name: str, body: Any, kind: str | None = JSON, meant: str = "") -> Case:
    """A bytes body is sent unchanged; anything else is encoded as JSON."""
    return Case(model, name, body if isinstance(body, bytes) else json.dumps(body).encode(),
                kind, meant)


ROW = {"sl": 5.1, "sw": 3.5, "pl": 1.4, "pw": 0.2}
NAMES = list(ROW)
CELLS = list(ROW.values())
SPLIT = {"columns": NAMES, "data": [CELLS]}
LINES = b"sl,sw,pl,pw\n5.1,3.5,1.4,0.2\n"
FINITE = "JSON has no NaN and no infinity: null"
WORDS = "errors are JSON"
EXACT = "a number that its column cannot hold is refused"


def forms(model: str) -> list[Case]:
    """Request bodies for an iris model with named columns."""
    columns = {name: [value] for name, value in ROW.items()}
    return [
        ask(model, "split", {"dataframe_split": SPLIT}),
        ask(model, "split with index", {"dataframe_split": {**SPLIT, "index": [7]}}),
        ask(model, "records", {"dataframe_records": [ROW]}),
        ask(model, "records, 3 rows", {"dataframe_records": [ROW] * 3}),
        ask(model, "instances", {"instances": [ROW]}),
        ask(model, "inputs: columns", {"inputs": columns}),
        ask(model, "inputs: rows", {"inputs": [ROW]}),
        ask(model, "inputs: single values", {"inputs": ROW}),
        ask(model, "CSV", LINES, CSV),
        ask(model, "CSV, other order", b"pw,pl,sw,sl\n0.2,1.4,3.5,5.1\n", CSV),
        ask(model, "CSV, CRLF", LINES.replace(b"\n", b"\r\n"), CSV),
        ask(model, "CSV without last newline", LINES.rstrip(), CSV),
        ask(model, "charset", {"dataframe_split": SPLIT}, JSON + "; charset=utf-8"),
        ask(model, "key beside", {"dataframe_split": SPLIT, "other": 1}),
        ask(model, "more columns", {"dataframe_records": [{**ROW, "more": "x"}]}),
        ask(model, "columns in another order",
            {"dataframe_split": {"columns": NAMES[::-1], "data": [CELLS[::-1]]}}),
        ask(model, "numbers as text", {"dataframe_records": [{**ROW, "sl": "5.1"}]}),
        ask(model, "whole numbers", {"dataframe_records": [{**ROW, "sl": 5}]}),
    ]


def faults(model: str) -> list[Case]:
    """Invalid input for the iris model."""
    return [
        ask(model, "no JSON", b"hello"),
        ask(model, "half a body", b'{"dataframe_split": {"columns": ["sl", "sw'),
        ask(model, "empty body", b""),
        ask(model, "a list", [1, 2]),
        ask(model, "a number", 5),
        ask(model, "none of the keys", {"data": [ROW]}),
        ask(model, "two of the keys", {"instances": [ROW], "inputs": [ROW]}),
        ask(model, "column missing", {"dataframe_records": [{"sl": 1, "sw": 2}]}),
        ask(model, "CSV, column missing", b"sl,sw\n1,2\n", CSV),
        ask(model, "no rows", {"dataframe_records": []}),
        ask(model, "split without rows", {"dataframe_split": {"columns": NAMES, "data": []}},
            meant="the model is not asked"),
        ask(model, "text in a number column", {"dataframe_records": [{**ROW, "sl": "a"}]}),
        ask(model, "null in a number column", {"dataframe_records": [{**ROW, "sl": None}]}),
        ask(model, "row too short", {"dataframe_split": {"columns": NAMES, "data": [[1, 2]]}}),
        ask(model, "columns of unequal length",
            {"inputs": {"sl": [1, 2], "sw": [1], "pl": [1], "pw": [1]}}),
        ask(model, "records are a number", {"dataframe_records": 5}),
        ask(model, "split is a list", {"dataframe_split": [1]}),
        ask(model, "split without columns", {"dataframe_split": {"data": [CELLS]}}),
        ask(model, "a matrix for named columns", {"inputs": [CELLS]}),
        ask(model, "CSV, unequal lines", b"sl,sw,pl,pw\n1,2,3,4,5,6\n1,2\n1,2,3,4,5,6,7,8\n", CSV),
        ask(model, "CSV, empty", b"", CSV),
        ask(model, "text/plain", {"inputs": [ROW]}, "text/plain", WORDS),
        ask(model, "case of the type", {"inputs": [ROW]}, "Application/JSON",
            "types of media have no case (RFC 9110)"),
        ask(model, "charset latin1", {"inputs": [ROW]}, JSON + "; charset=latin1", WORDS),
        ask(model, "parameter of the type", {"inputs": [ROW]}, JSON + "; format=pandas",
            WORDS),
        ask(model, "no type", {"inputs": [ROW]}, None, "a client's fault is 4xx"),
        ask(model, "params for a model without", {"inputs": [ROW], "params": {"a": 1}}),
        Case(model, "GET", b"", None, "", "GET"),
        Case(model, "other path", b"{}", JSON, "", "POST", "/predict"),
        Case(model, "slash at the end", b"{}", JSON, "", "POST", "/invocations/"),
        Case(model, "ping", b"", None, "", "GET", "/ping"),
        Case(model, "health", b"", None, "", "GET", "/health"),
        Case(model, "version", b"", None, "winnow's own version", "GET", "/version"),
    ]


def cell(column: str, value: Any, form: str = "dataframe_records", meant: str = "") -> Case:
    """A case that checks how one input value is converted for the model."""
    text = json.dumps(value)
    return ask("tells", f"{column[0]}: {text} in {form}", {form: [{"n": 1, column: value}]},
               meant=meant)


def cells() -> list[Case]:
    return [
        cell("d_o", 5), cell("d_o", "5.1"), cell("d_o", "a"), cell("d_o", None),
        cell("d_o", True), cell("d_o", 1e300), cell("d_o", [1]),
        cell("f_o", 0.1), cell("f_o", 5),
        cell("i_o", 1.5, meant=EXACT), cell("i_o", 2**40, meant=EXACT), cell("i_o", None),
        cell("i_o", 7), cell("i_o", "7"), cell("i_o", 7.0), cell("i_o", -(2**31)),
        cell("l_o", 2**40), cell("l_o", 2**63, meant=EXACT), cell("l_o", 2**53 + 1),
        cell("l_o", -(2**63)), cell("l_o", 7),
        cell("s_o", "zwölf"), cell("s_o", 5), cell("s_o", None), cell("s_o", True),
        cell("b_o", True), cell("b_o", "yes"), cell("b_o", 1), cell("b_o", 0),
        cell("t_o", "2026-01-02T03:04:05"), cell("t_o", "2026-01-02"),
        cell("t_o", 1750000000000, meant="the unit is unknown"),
        cell("t_o", "yesterday"),
        cell("y_o", "YWI="), cell("y_o", "YWI=", "instances"),
        cell("y_o", "YWI=", "inputs", meant="bytes are of one type in every form"),
        ask("tells", "optional columns left out", {"dataframe_records": [{"n": 1}]}),
        ask("tells", "optional in some rows",
            {"dataframe_records": [{"n": 1}, {"n": 2, "d_o": 0.5, "s_o": "x"}]}),
        ask("tells", "CSV", b"n,d_o,s_o,b_o\n1,0.5,x,true\n2,,,false\n", CSV),
    ]


RETURNS = {"nan": FINITE, "nan table": FINITE, "bytes": "", "array": "", "matrix": "", "list": "",
           "table": "", "series": "", "dict": "", "text": "", "number": "", "none": "",
           "float32": "", "datetime": "", "datetime64": "", "raises": "",
           "set": "a client learns why"}


def returns() -> list[Case]:
    return [ask("returns", f"returns {what}", {"inputs": [{"what": what}] * 2}, meant=meant)
            for what, meant in RETURNS.items()]


def tensors() -> list[Case]:
    return [
        ask("iris-tensor", "inputs", {"inputs": [CELLS]}),
        ask("iris-tensor", "instances", {"instances": [CELLS, CELLS]}),
        ask("iris-tensor", "wrong shape", {"inputs": [[1, 2, 3]]}),
        ask("iris-tensor", "one dimension", {"inputs": CELLS}),
        ask("iris-tensor", "text", {"inputs": [["a", "b", "c", "d"]]}),
        ask("iris-tensor", "rows of unequal length", {"inputs": [CELLS, [1]]}),
        ask("iris-tensor", "split", {"dataframe_split": SPLIT}),
    ]


def params() -> list[Case]:
    rows = {"dataframe_records": [{"x": 1.0}, {"x": 2.0}]}
    return [
        ask("adds", "without params", rows),
        ask("adds", "params", {**rows, "params": {"add": 10}}),
        ask("adds", "unknown name", {**rows, "params": {"sub": 10}}, meant="a typo is refused"),
        ask("adds", "text as param", {**rows, "params": {"add": "ten"}}),
        ask("adds", "params are a list", {**rows, "params": [1]}),
        ask("adds", "params are null", {**rows, "params": None}),
    ]


def others() -> list[Case]:
    said = {"messages": [{"role": "user", "content": "hi"}]}
    return [
        ask("upper", "inputs", {"inputs": ["a", "ü"]}),
        ask("upper", "instances", {"instances": ["a", "b"]}),
        ask("upper", "number", {"inputs": [5]}),
        ask("upper", "no list", {"inputs": "a"}),
        ask("upper", "records", {"dataframe_records": [{"a": "b"}]}),
        ask("chats", "chat", said),
        ask("chats", "chat with max_tokens", {**said, "max_tokens": 5}),
        ask("chats", "message without content", {"messages": [{"role": "user"}]}),
        ask("iris-sklearn", "chat body for a table", said),
        ask("free", "records", {"dataframe_records": [{"a": 1, "b": "x", "c": None}]}),
        ask("free", "split", {"dataframe_split": {"columns": ["a"], "data": [[1.5], [2]]}}),
        ask("free", "CSV", b"a,b\n1,x\n2,\n", CSV),
    ]


def all_cases() -> list[Case]:
    return [*forms("iris-sklearn"), *faults("iris-sklearn"), *forms("iris-xgboost"),
            *tensors(), *params(), *cells(), *returns(), *others()]

#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Logs models of several kinds with the real MLflow and registers them in a tracking server:
MLFLOW_TRACKING_URI=http://127.0.0.1:5000 bench/serving/make_models.py

Run it with a Python that has mlflow, scikit-learn, xgboost and pandas."""

# The libraries are not there when types are checked.
# mypy: disable-error-code="import,misc,attr-defined"

import os
import sys
from typing import Any, Callable

os.environ.setdefault("MLFLOW_DISABLE_TELEMETRY", "true")

import mlflow  # noqa: E402
import numpy as np  # noqa: E402
import pandas as pd  # noqa: E402
import xgboost  # noqa: E402
from mlflow.models import ModelSignature, infer_signature  # noqa: E402
from mlflow.pyfunc import ChatModel, PythonModel  # noqa: E402
from mlflow.types import ColSpec, DataType, ParamSchema, ParamSpec, Schema  # noqa: E402
from mlflow.types.llm import ChatChoice, ChatCompletionResponse, ChatMessage  # noqa: E402
from sklearn.datasets import load_iris  # noqa: E402
from sklearn.linear_model import LogisticRegression  # noqa: E402

IRIS = ["sl", "sw", "pl", "pw"]
NOTHING: list[str] = []  # packages of a model that needs none but mlflow


class Adds(PythonModel):
    """Takes inference parameters and returns a table."""

    def predict(self, context: Any, model_input: Any, params: Any = None) -> Any:
        out = model_input["x"] * 2.5 + (params or {}).get("add", 0.0)
        return pd.DataFrame({"out": out, "n": len(model_input)})


class Upper(PythonModel):
    """Type hints in place of a signature."""

    def predict(self, model_input: list[str]) -> list[str]:
        return [text.upper() for text in model_input]


class Tells(PythonModel):
    """Reports the input received in each column."""

    def predict(self, context: Any, model_input: Any, params: Any = None) -> Any:
        return [{name: f"{type(value).__name__} {value}" for name, value in row.items()}
                for row in model_input.to_dict("records")]


class Returns(PythonModel):
    """Returns the type of value that the first row names."""

    def predict(self, context: Any, model_input: Any, params: Any = None) -> Any:
        what = model_input["what"].iloc[0]
        rows = len(model_input)
        if what == "raises":
            raise RuntimeError("the model does not like this")
        answers: dict[str, Any] = {
            "array": np.arange(rows) * 0.5,
            "matrix": np.ones((rows, 2)),
            "list": list(range(rows)),
            "table": pd.DataFrame({"a": range(rows), "b": "x"}),
            "series": pd.Series(range(rows), name="score"),
            "dict": {"a": 1, "b": [1, 2]},
            "text": "zwölf",
            "number": 12.5,
            "none": None,
            "nan": [float("nan"), float("inf"), -float("inf"), 1.0],
            "nan table": pd.DataFrame({"a": [float("nan")] * rows}),
            "float32": np.full(rows, 0.1, dtype=np.float32),
            "datetime": [pd.Timestamp("2026-01-02T03:04:05").to_pydatetime()] * rows,
            "datetime64": np.full(rows, np.datetime64("2026-01-02T03:04:05", "ns")),
            "bytes": [b"ab"] * rows,
            "set": {1, 2},
        }
        return answers[what]


class Chats(ChatModel):
    """Chat requests, which have no rows."""

    def predict(self, context: Any, messages: Any, params: Any) -> ChatCompletionResponse:
        said = ChatMessage(role="assistant", content=messages[-1].content.upper())
        return ChatCompletionResponse(choices=[ChatChoice(index=0, message=said)],
                                      model="upper", created=0)


def table(**kinds: DataType) -> ModelSignature:
    """A column-based signature; names ending in _o are optional."""
    return ModelSignature(Schema([ColSpec(kind, name, required=not name.endswith("_o"))
                                  for name, kind in kinds.items()]))


def log_iris(name: str) -> None:
    rows, kinds = load_iris(return_X_y=True)
    frame = pd.DataFrame(rows, columns=IRIS)
    if name == "iris-xgboost":
        trees = xgboost.XGBClassifier(n_estimators=20, max_depth=3).fit(frame, kinds)
        mlflow.xgboost.log_model(trees, name="model", registered_model_name=name,
                                 signature=infer_signature(frame, trees.predict(frame)),
                                 input_example=frame.head(2))
        return
    given = rows if name == "iris-tensor" else frame
    model = LogisticRegression(max_iter=1000).fit(given, kinds)
    mlflow.sklearn.log_model(model, name="model", registered_model_name=name,
                             signature=infer_signature(given, model.predict(given)),
                             input_example=given[:2])


def log_python(name: str, model: PythonModel, signature: ModelSignature | None = None,
               example: Any = None) -> None:
    mlflow.pyfunc.log_model(name="model", python_model=model, registered_model_name=name,
                            signature=signature, input_example=example,
                            pip_requirements=NOTHING)


def log_adds(name: str) -> None:
    signature = table(x=DataType.double)
    signature.params = ParamSchema([ParamSpec("add", DataType.double, 0.0)])
    log_python(name, Adds(), signature, (pd.DataFrame({"x": [1.0, 2.0]}), {"add": 1.0}))


def log_tells(name: str) -> None:
    log_python(name, Tells(), table(
        i_o=DataType.integer, l_o=DataType.long, f_o=DataType.float, d_o=DataType.double,
        s_o=DataType.string, b_o=DataType.boolean, t_o=DataType.datetime, y_o=DataType.binary,
        n=DataType.integer))


MODELS: dict[str, Callable[[str], None]] = {
    "iris-sklearn": log_iris,
    "iris-xgboost": log_iris,
    "iris-tensor": log_iris,
    "adds": log_adds,
    "upper": lambda name: log_python(name, Upper(), example=["a", "b"]),
    "tells": log_tells,
    "returns": lambda name: log_python(name, Returns(), table(what=DataType.string)),
    "free": lambda name: log_python(name, Tells()),
    "chats": lambda name: log_python(name, Chats()),
}


def main() -> None:
    wanted = sys.argv[1:] or list(MODELS)
    client = mlflow.MlflowClient()
    mlflow.set_experiment("serving")
    for name in wanted:
        MODELS[name](name)
        newest = max(int(version.version)
                     for version in client.search_model_versions(f"name = '{name}'"))
        client.set_registered_model_alias(name, "champion", str(newest))
        print(f"models:/{name}@champion is version {newest}")


if __name__ == "__main__":
    main()

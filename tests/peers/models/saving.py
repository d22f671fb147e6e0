# SPDX-License-Identifier: Apache-2.0
"""Saves a trained model as a single file or through MLflow.

Where MLflow is not installed, the MLmodel is written here, with the keys that MLflow 3 writes."""
import contextlib
import importlib
import importlib.util
import io
import json
import os
import pickle

HAS_MLFLOW = importlib.util.find_spec("mlflow") is not None
NAME = "m"
SUFFIXES = {"xgboost": [".json", ".ubj"], "lightgbm": [".txt"], "catboost": [".cbm"]}
COLUMN_TYPES = {"float64": "double", "float32": "float", "int64": "long", "uint8": "integer",
                "bool": "boolean", "object": "string"}
PARAM_TYPES = {bool: "boolean", int: "long", float: "double", list: "long"}
# A loader_module, as MLflow documents them.
LOADER = """import pickle

class Model:
    def __init__(self, path):
        with open(path, "rb") as file:
            self.pipeline = pickle.load(file)

    def predict(self, rows, params=None):
        if not params:
            return self.pipeline.METHOD(rows)
        chosen = self.pipeline.predict_proba(rows)[:, 1] > params["threshold"]
        return self.pipeline.classes_[chosen.astype(int)]

_load_pyfunc = Model
"""


def python_model(decide):
    import mlflow.pyfunc

    class Thresholded(mlflow.pyfunc.PythonModel):  # local, so that it is pickled by value
        def predict(self, context, model_input, params=None):
            return decide(model_input, **params)
    return Thresholded()


def save_with_mlflow(lab, model, signed, metadata, tracking_url):
    """Logs and registers the model if there is a tracking server; otherwise saves it."""
    import mlflow
    flavor = importlib.import_module(f"mlflow.{model.flavor or model.library}")
    options = {"pip_requirements": [], "signature": False, "metadata": metadata,
               **model.save_options}
    if signed:
        rows = model.data.training()[0]
        options["signature"] = mlflow.models.infer_signature(
            model.typed(rows), model.predict(rows, {}), model.params or None)
    if model.flavor == "pyfunc":
        arguments, options["python_model"] = (), python_model(model.library_predict)
    else:
        arguments = (model.estimator,)
    if not tracking_url:
        flavor.save_model(*arguments, path=lab.path("model"), **options)
        return
    mlflow.set_tracking_uri(tracking_url)
    mlflow.set_registry_uri(tracking_url)
    with mlflow.start_run(experiment_id=mlflow.create_experiment("models")), \
            contextlib.redirect_stderr(io.StringIO()):
        flavor.log_model(*arguments, name="model", registered_model_name=NAME, **options)


def signature_of(model):
    frame = model.data.training()[0]
    inputs = [{"type": COLUMN_TYPES[str(column.dtype)], "name": name,
               "required": not column.isna().any()} for name, column in frame.items()]
    if model.from_array:
        inputs = [{"type": "tensor",
                   "tensor-spec": {"dtype": "float64", "shape": [-1, frame.shape[1]]}}]
    params = [{"name": name, "type": PARAM_TYPES[type(value)], "default": value,
               "shape": [-1] if isinstance(value, list) else None}
              for name, value in model.params.items()]
    return {"inputs": json.dumps(inputs), "params": json.dumps(params) if params else None}


def save_without_mlflow(lab, model, signed, metadata):
    os.makedirs(lab.path("model"))
    if model.library == "xgboost":
        model.estimator.save_model(lab.path("model", "model.ubj"))
        kind = type(model.estimator)
        flavors = {"python_function": {"loader_module": "mlflow.xgboost", "data": "model.ubj"},
                   "xgboost": {"data": "model.ubj", "model_format": "ubj",
                               "model_class": f"{kind.__module__}.{kind.__name__}"}}
    else:
        with open(lab.path("model", "model.pkl"), "wb") as file:
            pickle.dump(model.estimator, file)
        method = model.save_options.get("pyfunc_predict_fn", "predict")
        lab.write("model/code/loader.py", LOADER.replace("METHOD", method))
        flavors = {"python_function": {"loader_module": "loader", "code": "code",
                                       "data": "model.pkl"}}
    keys = {"flavors": flavors, "signature": signature_of(model) if signed else None,
            "metadata": metadata}
    lab.write("model/MLmodel", "".join(f"{key}: {json.dumps(value, ensure_ascii=False)}\n"
                                       for key, value in keys.items() if value))


def save(lab, rng, model, metadata=None):
    """Returns how the model was saved, whether it has a signature, and its path. The path is
    None if MLflow has registered it as NAME in the lab's home."""
    if model.container == "file" and not metadata:
        path = lab.path("model" + rng.choice(SUFFIXES[model.library]))
        model.estimator.save_model(path)
        return "file", False, path
    signed = rng.random() < 0.7 or bool(model.params)
    if signed and rng.random() < 0.5:
        model.save_options["input_example"] = model.typed(model.data.frame.iloc[:3])
    if rng.random() < 0.25 and HAS_MLFLOW:
        coordinator, url = lab.tracking()
        save_with_mlflow(lab, model, signed, metadata, url)
        coordinator.end()
        return "logged", signed, None
    if HAS_MLFLOW:
        save_with_mlflow(lab, model, signed, metadata, None)
    else:
        save_without_mlflow(lab, model, signed, metadata)
    return "saved", signed, lab.path("model")

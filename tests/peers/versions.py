# SPDX-License-Identifier: Apache-2.0
"""The Python module and served models with this environment's Python and libraries."""
import csv
import importlib
import io
import json
import os
import platform
import subprocess
import sys
import urllib.error
import urllib.request
import warnings

from lab import WINNOW, equal, repo, wait_for

os.environ.update(OMP_NUM_THREADS="1", MLFLOW_DISABLE_TELEMETRY="true")

import lightgbm  # noqa: E402
import mlflow  # noqa: E402
import numpy  # noqa: E402
import pandas  # noqa: E402
import xgboost  # noqa: E402
from sklearn import compose, impute, linear_model, pipeline, preprocessing  # noqa: E402

MODULE_TESTS = ("module", "study", "results", "fingerprint")
LIBRARIES = ("pandas", "numpy", "sklearn", "xgboost", "lightgbm", "mlflow")
ROWS = 120
TYPED_MODEL = """import mlflow, pydantic
class Row(pydantic.BaseModel):
    text: str
    n: int = 2
class Repeat(mlflow.pyfunc.PythonModel):
    def predict(self, model_input: list[Row], params=None) -> list[str]:
        if model_input[0].n < 0:
            open(__file__ + ".absent")
        return [row.text * row.n for row in model_input]
mlflow.models.set_model(Repeat())
"""


def training_data():
    rng = numpy.random.default_rng(1)
    frame = pandas.DataFrame({
        "x": rng.normal(size=ROWS),
        "town": rng.choice(["oslo", "rome", "tromsø"], ROWS).tolist(),
        "postcode": rng.choice(["10115", "20095", "80331"], ROWS).tolist(),
        "day": pandas.to_datetime([f"2026-{i % 4 + 1:02}-{i % 27 + 1:02}" for i in range(ROWS)])})
    frame.loc[::7, "town"] = frame.loc[::5, "x"] = numpy.nan
    target = (frame.x.fillna(1) + 2 * (frame.town == "rome") + 3 * frame.town.isna()
              + 4 * (frame.postcode == "20095") + frame.day.dt.month)
    return frame, target


def own_code():
    """It depends on the dtype of strings and the unit of times."""
    strings = str(pandas.Series(["a"]).dtype)

    def prepare(frame):
        frame = frame.fillna({name: "none" for name in frame.select_dtypes(strings)})
        return frame.assign(day=frame.day.astype("int64"))
    return preprocessing.FunctionTransformer(prepare)


def encoders(*numbers):
    return compose.make_column_transformer(
        (preprocessing.OneHotEncoder(handle_unknown="ignore"), ["town", "postcode"]),
        (pipeline.make_pipeline(impute.SimpleImputer(), preprocessing.StandardScaler()),
         list(numbers)))


def with_categories(frame, like=None):
    """`dt.month` has the dtype int32."""
    frame = frame.assign(month=frame.day.dt.month).drop(columns="day")
    return frame.astype({name: "category" if like is None else like[name].dtype
                         for name in ("town", "postcode", "month")})


def models():
    """Each with its MLflow flavor, its options for saving, the rows to send and their results."""
    frame, target = training_data()
    asked = frame[:16].copy()
    asked.loc[1, "town"] = "paris"
    for name, steps in (("own-code", [own_code(), encoders("x", "day")]),
                        ("encoders", [encoders("x")])):
        model = pipeline.make_pipeline(*steps, linear_model.Ridge()).fit(frame, target)
        options = {"input_example": frame, "serialization_format": "cloudpickle"}
        yield name, "sklearn", model, options, asked, model.predict(asked)
    frame = with_categories(frame)
    declared = {name: frame[name].cat.categories.tolist() for name in ("town", "postcode", "month")}
    needs_list = tuple(map(int, xgboost.__version__.split(".")[:2])) < (3, 4)
    for name, model, options in (
            ("xgboost", xgboost.XGBRegressor(n_estimators=9, enable_categorical=True),
             {"metadata": {"categories": declared}} if needs_list else {}),
            ("lightgbm", lightgbm.LGBMRegressor(n_estimators=9, min_child_samples=3, verbose=-1),
             {})):
        expected = model.fit(frame, target).predict(with_categories(asked, frame))
        yield name, name, model, options, with_categories(asked), expected


def post(url, body):
    request = urllib.request.Request(url + "/invocations", json.dumps(body).encode(),
                                     {"Content-Type": "application/json"})
    try:
        with urllib.request.urlopen(request) as response:
            return json.load(response)["predictions"]
    except urllib.error.HTTPError as error:
        return json.load(error)["message"]


def is_ready(url):
    try:
        return urllib.request.urlopen(url + "/ping").status == 200
    except OSError:
        return False


def serve(lab, name):
    server = lab.start("serve", "./" + name, "--http", "127.0.0.1:0", "--web", "none")
    url = server.wait_out(r"http://127.0.0.1:\d+").group()
    wait_for("the model", lambda: is_ready(url))
    return server, url


def check_predictions(lab, name, rows, expected):
    """One row at a time too, because a column of one missing value has no type."""
    scored = lab.winnow("score", "./" + name, lab.write("rows.csv", rows.to_csv(index=False)),
                        "--http", "none", "--slots", "1")
    assert "saved with" not in scored.err, scored.err
    table = csv.DictReader(io.StringIO(scored.out))
    server, url = serve(lab, name)
    records = json.loads(rows.to_json(orient="records", date_format="iso", double_precision=15))
    for way, found in (
            ("score", [float(row["prediction"]) for row in table]),
            ("serve", post(url, {"dataframe_records": records})),
            ("single rows", [post(url, {"dataframe_records": [row]})[0] for row in records])):
        numpy.testing.assert_allclose(found, expected, rtol=1e-6, err_msg=f"{name}: {way}")
    server.end()


def check_type_hints(lab):
    mlflow.pyfunc.save_model(lab.path("typed"), python_model=lab.write("typed.py", TYPED_MODEL),
                             input_example=[{"text": "a"}], pip_requirements=["pandas==0.1"])
    server, url = serve(lab, "typed")
    equal(post(url, {"inputs": [{"text": "a"}, {"text": "b", "n": 3}]}), ["aa", "bbb"])
    assert "text" in post(url, {"inputs": [{"n": 3}]})
    assert post(url, {"inputs": [{"text": "a", "n": -1}]}).endswith(": 'typed.py.absent'")
    assert f"pandas 0.1 (here {pandas.__version__})" in server.err(), server.err()
    server.end()


def check_all(lab):
    warnings.simplefilter("ignore")
    os.chdir(lab.folder)
    for name, flavor, model, options, rows, expected in models():
        getattr(mlflow, flavor).save_model(
            model, lab.path(name), pip_requirements=[f"pandas=={pandas.__version__}"], **options)
        check_predictions(lab, name, rows, expected)
    check_type_hints(lab)
    env = {**os.environ, "WINNOW_UNDER_TEST": WINNOW, "WINNOW_PROGRAM": WINNOW,
           "PYTHONPATH": os.pathsep.join([repo("python"), repo("tests", "lib")])}
    for name in MODULE_TESTS:
        subprocess.run([sys.executable, repo("tests", "e2e", "python", f"test_{name}.py")],
                       env=env, check=True)
    versions = (f"{name} {importlib.import_module(name).__version__}" for name in LIBRARIES)
    return ", ".join([f"Python {platform.python_version()}", *versions])

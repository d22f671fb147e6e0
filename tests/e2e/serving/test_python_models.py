# SPDX-License-Identifier: Apache-2.0
"""The package winnow_runner against the libraries' own predict on the training frame.

Needs Debian's python3-xgboost, python3-sklearn and python3-pandas. LightGBM and CatBoost are
stand-ins; tests/peers has the real ones."""

import datetime
import importlib.util
import json
import os
import sys
import tempfile
import types
import unittest
import warnings
from unittest import mock

if not all(map(importlib.util.find_spec, ("xgboost", "sklearn", "pandas"))):
    print("skipped: python3-xgboost, python3-sklearn or python3-pandas is not installed")
    sys.exit(0)
os.environ["OMP_NUM_THREADS"] = os.environ["OPENBLAS_NUM_THREADS"] = "1"
sys.dont_write_bytecode = True
sys.modules["mlflow"] = None  # not installed, even if it is
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)),
                                "../../../serving/worker"))

import numpy  # noqa: E402
import pandas  # noqa: E402
import runner  # noqa: E402
import xgboost  # noqa: E402
from sklearn import compose, impute, linear_model, pipeline, preprocessing  # noqa: E402
from sklearn.feature_extraction.text import TfidfVectorizer  # noqa: E402
from winnow_runner import Refusal, batches, boosters, dtypes  # noqa: E402

RANDOM = numpy.random.default_rng(1)
CATEGORIES = {"code": ["c", "12", "b", "007"], "shop": [30, 10, 20]}
X = pandas.DataFrame({
    "x": RANDOM.normal(size=120),
    **{name: pandas.Categorical(RANDOM.choice(values, 120), values)
       for name, values in CATEGORIES.items()}})
Y = X.x + 2 * X.code.cat.codes + 3 * (X.shop == 10)
X.loc[::7, "code"] = X.loc[::5, "x"] = X.loc[::11, "shop"] = numpy.nan
TREES = {"n_estimators": 6, "tree_method": "hist", "enable_categorical": True}


def load(model=None, library=None, categories=None, params=None):
    sys.modules["loader"] = types.SimpleNamespace(_load_pyfunc=lambda path: model)
    settings = {"loader": "" if library else "loader", "code": "", "data": "", "columns": [],
                "library": library, "categories": categories or {},
                "params": [{"name": name, "default": default, "is_datetime": name == "when"}
                           for name, default in (params or {}).items()]}
    return batches.Model(settings, lambda error: b"!" + json.dumps(str(error)).encode())


def load_xgboost(model, class_name="", edit=lambda text: text, **more):
    with tempfile.TemporaryDirectory() as directory:
        path = os.path.join(directory, "model.json")
        model.save_model(path)
        with open(path, "r+") as file:
            text = edit(file.read())
            file.seek(0)
            file.write(text)
        return load(library={"name": "xgboost", "path": path, "class": class_name}, **more)


def respond(model, names, rows, counts=None, params=None):
    """A prediction, or an error message, for each request."""
    model.read_head(json.dumps({"form": "columns", "columns": [{"name": name} for name in names],
                                "params": params or {}}).encode())
    lines = "".join(json.dumps(row, separators=(",", ":")) + "\n" for row in rows).encode()
    return [json.loads(response[1:]) for response in model.respond(counts or [len(rows)], lines)]


def predict(model, frame, params=None):
    rows = json.loads(frame.to_json(orient="values", double_precision=15))
    return respond(model, list(frame), rows, params=params)[0]


def custom(function):
    return load(types.SimpleNamespace(predict=function))


class Case(unittest.TestCase):
    def setUp(self):
        warnings.simplefilter("ignore")

    def agrees(self, model, truth, frame=X, params=None):
        """With reversed columns, together and for single rows that lack values."""
        for rows in (slice(0, 30), slice(0, 1), slice(1, 2), slice(7, 8), slice(11, 12)):
            got = predict(model, frame.iloc[rows, ::-1], params)
            self.assertIsInstance(got, list, got)
            if truth.dtype.kind == "f":
                numpy.testing.assert_allclose(got, truth[rows], atol=1e-6)
            else:
                self.assertEqual(got, truth[rows].tolist())


class XGBoostFiles(Case):
    def test_categories_are_declared_or_refused(self):
        model = xgboost.XGBRegressor(**TREES).fit(X, Y)
        served = load_xgboost(model, categories=CATEGORIES)
        self.agrees(served, model.predict(X))
        seven, padded, unseen, missing = (respond(served, list(X), [[1, code, 10]])[0]
                                          for code in (7, "007", "new", None))
        self.assertEqual((seven, unseen), (padded, missing))
        self.assertNotEqual(seven, missing)
        self.assertIn("missing inputs ['shop']", predict(served, X.rename(columns={"shop": "s"})))
        self.assertIn("categories are numbers", respond(served, list(X), [[1, "b", "ten"]])[0])
        served.read_head(b'{"form":"tensor","shape":[3]}')
        self.assertIn(b"categories or their codes", served.respond([1], b"[1,2,10]\n")[0])
        self.assertEqual(json.loads(served.respond([1], b'[1,"007",10]\n')[0][1:]), padded)
        with self.assertRaisesRegex(Refusal, "'shops' is not a feature"):
            load_xgboost(model, categories={**CATEGORIES, "shops": [1]})
        with self.assertRaisesRegex(Refusal, "column 'code' was a pandas category"):
            load_xgboost(model)

    def test_labels_best_iteration_and_params(self):
        for target in (Y > 4, numpy.digitize(Y, [3, 6]), numpy.c_[Y > 3, Y > 6]):
            model = xgboost.XGBClassifier(**TREES).fit(X, target.astype(int))
            model.get_booster().set_attr(best_iteration="1")
            served = load_xgboost(model, categories=CATEGORIES, params={"output_margin": False})
            self.agrees(served, model.predict(X, iteration_range=(0, 2)))
            self.agrees(served, model.predict(X, output_margin=True, iteration_range=(0, 2)),
                        params={"output_margin": True})
        booster = load_xgboost(model, "xgboost.core.Booster", categories=CATEGORIES)
        self.agrees(booster, model.predict_proba(X, iteration_range=(0, 6)))

    def test_missing_marker_and_newer_file(self):
        frame = X[["x"]].fillna(-9)
        model = xgboost.XGBRegressor(n_estimators=3, missing=-9).fit(frame, X.x.fillna(5))
        self.agrees(load_xgboost(model), model.predict(frame), frame)
        with self.assertRaisesRegex(Refusal, "install XGBoost 3.1"):
            load_xgboost(model, edit=lambda text: text.replace('"version":[1,7', '"version":[3,1'))


class Pipelines(Case):
    def test_encoders_get_training_values(self):
        encoder = preprocessing.OneHotEncoder(handle_unknown="ignore")
        filled = pipeline.make_pipeline(impute.SimpleImputer(strategy="most_frequent"), encoder)
        with_none = X.assign(code=X.code.astype(object).where(X.code.notna(), None))
        as_numbers = X.assign(code=X.code.map({"007": 7, "12": 12, "b": "b", "c": "c"}))
        for step, frame in ((encoder, X), (filled, X), (encoder, with_none)):
            columns = compose.make_column_transformer((step, ["code", "shop"]),
                                                      (impute.SimpleImputer(), [0]))
            model = pipeline.make_pipeline(columns, linear_model.Ridge()).fit(frame, Y)
            self.agrees(load(model), model.predict(frame), as_numbers)

    def test_columns_get_the_type_of_the_stored_categories(self):
        days = ["2024-01-01", "2024-02-01", "2024-03-01"]
        as_text = preprocessing.FunctionTransformer(lambda frame: frame.astype(str))
        filled = preprocessing.FunctionTransformer(lambda frame: frame.fillna("none"))
        for before, trained, sent in (
                ([], [datetime.date.fromisoformat(day) for day in days], days),
                ([], pandas.to_datetime(days), [day + "T00:00:00.000" for day in days]),
                ([], numpy.array([.1, .2, .3], "float32"), [.1, .2, .3]),
                ([], ["", "a", "b"], [numpy.nan, "a", "b"]),
                ([as_text], [numpy.nan, "a", "b"], [None, "a", "b"]),
                ([filled], ["1", "2", "3"], [1, 2, 3])):
            frame = pandas.DataFrame({"s": trained})
            model = pipeline.make_pipeline(
                *before, preprocessing.OneHotEncoder(handle_unknown="ignore"),
                linear_model.Ridge()).fit(frame, [1, 5, 20])
            truth = model.predict(frame)
            served = load(model)
            numpy.testing.assert_allclose(respond(served, "s", [[cell] for cell in sent])[0], truth)
            numpy.testing.assert_allclose(respond(served, "s", [sent[:1]])[0], truth[:1])
            if sent is days:
                self.assertIn("had dates in training", respond(served, "s", [["01/02/2024"]])[0])

    def test_text_is_not_read_from_column_names(self):
        def fit(*before):
            return load(pipeline.make_pipeline(*before, TfidfVectorizer(), linear_model.Ridge(1e-9))
                        .fit(["red thing", "blue thing"], [1, 2]))

        numpy.testing.assert_allclose(respond(fit(), ["text"], [["blue thing"], ["red thing"]]),
                                      [[2, 1]], atol=1e-3)
        self.assertIn("one column of text", respond(fit(), "ab", [["red", "blue"]])[0])
        cleaned = fit(preprocessing.FunctionTransformer(lambda texts: [t.lower() for t in texts]))
        for rows in (1, 3):
            self.assertIn("one prediction per row", respond(cleaned, "t", [["red"]] * rows)[0])

    def test_unnamed_estimator_takes_columns_but_no_offsets(self):
        served = load(linear_model.LinearRegression().fit([[0], [1]], [0, 2]))
        served.read_head(b'{"form":"tensors","tensors":[{"name":"0"}]}')
        self.assertAlmostEqual(json.loads(served.respond([1], b"[3]\n")[0][1:])[0], 6)
        served.read_head(
            b'{"form":"columns","columns":[{"name":"t","type":"datetime"}],"shifted":true}')
        self.assertIn(b"offset from UTC", served.respond([1], b'["2026-01-02T03:04:05"]\n')[0])

    def test_codes_from_the_rows_of_a_request(self):
        def fit(dtypes):
            convert = preprocessing.FunctionTransformer(lambda frame: frame.astype(dtypes))
            return pipeline.make_pipeline(convert, xgboost.XGBRegressor(**TREES)).fit(X, Y)

        by_rows = dict.fromkeys(CATEGORIES, "category")
        truth = fit(by_rows).predict(X)
        self.assertIn("from the rows of each request", predict(load(fit(by_rows)), X))
        self.assertIn("column 'code' was a pandas category", predict(load(fit({})), X))
        self.agrees(load(fit(by_rows), categories=CATEGORIES), truth)
        self.agrees(load(fit(X.dtypes.to_dict())), truth)
        inner = fit({})[-1]
        wrapper = types.SimpleNamespace(
            inner=inner, predict=lambda frame: inner.predict(frame.astype(by_rows)))
        self.assertIn("from the rows of each request", predict(load(wrapper), X))


class LightGBMBooster:
    """Like the real one, reads columns by position and categories by code. It predicts its
    input."""
    __module__ = "lightgbm.basic"

    def __init__(self, infos, lists):
        self.infos = infos
        self.pandas_categorical = lists

    def feature_name(self):
        return ["a_b", "c"]

    def model_to_string(self, num_iteration):
        return f"tree\nfeature_infos={self.infos}\n"

    def predict(self, data):
        columns = data.select_dtypes("category")
        assert columns.shape[1] == len(self.pandas_categorical)
        data = data.assign(**{name: data[name].cat.set_categories(values)
                              for name, values in zip(columns, self.pandas_categorical)})
        return data.apply(lambda column: column.cat.codes if column.dtype == "category"
                          else column).to_numpy(float)


class CatBoostModel:
    __module__ = "catboost.core"
    feature_names_ = ["c", "x"]
    get_text_feature_indices = get_embedding_feature_indices = list

    def is_fitted(self):
        return True

    def get_cat_feature_indices(self):
        return [0]

    def predict(self, data, prediction_type=None):
        if prediction_type == "RawFormulaVal":  # all unseen categories predict alike
            return data.c.isin(["+44", "true", "7"]).to_numpy(float)
        return [list(map(str, row)) for row in data.itertuples(index=False)]


class StandIns(Case):
    def test_lightgbm_lists_find_their_columns(self):
        for infos, lists, row, expected in (
                ("[0:1] -1:0:1", [[20, 10]], [10, 1], [[1, 1]]),
                ("[0:1] -1:0:1", [["lo", "hi"]], [5, "hi"], [[1, 5]]),  # an ordered category
                ("-1:0:1 -1:7:0", [[20, 10]], [7, 20], [[0, 7]]),  # 7 cannot be a code
                ("-1:0:1 -1:0:1", [["p", "q"]], [None, 1], [[1, -1]]),  # a_b holds numbers
                ("none -1:0:1", [["u"], ["p", "q"]], ["q", "u"], [[-1, 1]]),
                ("-1:0:1 -1:0:1", [[1, 0]], [1, 1], "does not record which"),
                ("[0.5:3] -1:0:1", [["", "p"]], ["", 1], [[1, 0]]),
                ("[0.5:3] -1:0:1", [["", "p"]], [None, 1], [[1, -1]]),
                ("[0.5:3] -1:0:1", [["", "p"]], [float("nan"), 1], "an empty cell"),
                # One file, two models: either column may have been the category.
                ("[0:2] -1:0:1:2", [[1, 2, 3]], [3, 0], [[0, 2]]),
                ("[0:2] -1:0:1:2", [[1, 2, 3]], [0, 3], "does not record which"),
                ("[0:2] -1:0:1:2", [[1, 2, 3]], [1, 1], "does not record which"),
                ("[0:1] -1:0:1:2", [[10, 20, 40]], [1, 20], "does not record which"),
                ("[0:2] -1:0:1:2", [[10, 20, 40]], [77, 1], [[1, -1]]),
                ("[0:1] -1:0:1:2", [[1, 2, 3]], [1, 1], [[1, 0]]),
                ("[0:1] -1:0:1", [[1, 2]], [1, True], [[1, 0]]),
                ("[0:1] -1:0:1", [[0, 1]], [1, 1], [[1, 1]]),
                ("[0.5:3] -1:0:1", [["p", "q"]], [1, 1], "not their codes"),
                ("[0.5:3] -1:0:1", [["7", "07"]], [7, 1], "matches several categories")):
            got = respond(load(LightGBMBooster(infos, lists)), ["c", "a b"], [row])[0]
            if isinstance(expected, str):
                self.assertIn(expected, got)
            else:
                self.assertEqual(got, expected)

    def test_metadata_names_the_columns_of_lightgbm_lists(self):
        model = load(LightGBMBooster("-1:0:1 -1:0:1", [[1, 0]]), categories={"a b": [0, 1]})
        self.assertEqual(respond(model, ["c", "a b"], [[1, 1]]), [[[0, 1]]])

    def test_catboost(self):
        model = load(CatBoostModel())
        self.assertEqual(respond(model, "xc", [[None, "007"]]), [[["007", "nan"]]])
        self.assertIn("missing value", respond(model, "xc", [[1, 7], [1, None]])[0])
        self.assertIn("floating-point", respond(model, "xc", [[1, 7.0]])[0])
        self.assertEqual(respond(model, "xc", [[1, 7]]), [[["7", "1"]]])
        for cell in (44, True):
            self.assertIn("--column-type 'c=string'", respond(model, "xc", [[1, cell]])[0])


class CustomModels(Case):
    def test_large_integers_are_exact(self):
        echo = custom(lambda frame: frame["id"].tolist())
        for ids in ([2 ** 63 + 1, None], [2 ** 53 + 1, None], [-2 ** 53 - 1, 0.5], [2 ** 64, -1]):
            self.assertEqual(respond(echo, ["id"], [[value] for value in ids]), [ids])

    def test_results_that_are_not_rows_are_not_divided(self):
        pair = custom(lambda frame: (frame.x.to_numpy(), -frame.x.to_numpy()))
        self.assertEqual(respond(pair, "x", [[1], [2]], [1, 1]), [[[1], [-1]], [[2], [-2]]])
        ordered = custom(lambda frame: frame.x.sort_values())
        self.assertEqual(respond(ordered, "x", [[2], [1]], [1, 1]), [[{"x": 2}], [{"x": 1}]])
        twice = custom(lambda frame: frame[["x", "x"]])
        self.assertIn("several columns named 'x'", respond(twice, "x", [[1]])[0])

    def test_params(self):
        deaf = load(types.SimpleNamespace(predict=lambda frame: [0]), params={"k": 1})
        self.assertEqual(respond(deaf, "x", [[1]], params={"k": 1}), [[0]])
        self.assertIn("'k' would have no effect", respond(deaf, "x", [[1]], params={"k": 2})[0])
        dated = load(types.SimpleNamespace(predict=lambda frame, params: [params["when"].year]),
                     params={"when": None})
        self.assertEqual(respond(dated, "x", [[1]], params={"when": "2026-01-02T03:04:05"}),
                         [[2026]])


class NewerLibraries(Case):
    """What the installed versions cannot show; tests/peers/versions.py has the real ones."""

    def test_categories_that_xgboost_stores(self):
        """As XGBoost 3.4.2 saves ["bb", "c", "é"], and [5, 7] of the dtype int32."""
        strings = {"offsets": [0, 2, 3, 5], "values": [98, 98, 99, -61, -87]}
        with mock.patch.object(xgboost, "__version__", "3.3.0"):
            self.assertIsNone(boosters.read_categories("s", strings))
        with mock.patch.object(xgboost, "__version__", "3.4.2"):
            known = boosters.read_categories("s", strings)
        self.assertEqual(list(known.encode(pandas.Series(["é", "new", None])).codes), [2, -1, -1])
        known = boosters.read_categories("i", {"type": 13, "values": [5, 7]})
        self.assertEqual(known.encode(pandas.Series([7])).codes.tolist(), [1])

    def test_types_of_training(self):
        def describe(frame):
            return [[str(frame.day.dtype), frame.town[0] is None]]

        head = {"form": "columns", "columns": [{"name": "day", "type": "datetime"},
                                               {"name": "town", "type": "string"}]}
        for is_new, expected in ((True, ["datetime64[us]", False]),
                                 (False, ["datetime64[ns]", True])):
            if is_new and pandas.__version__ < "2":
                expected[0] = "datetime64[ns]"  # its only unit
            with mock.patch.object(dtypes, "trained_with_pandas_3", lambda: is_new):
                model = custom(describe)
            model.read_head(json.dumps(head).encode())
            response, = model.respond([2], b'["2026-01-02",null]\n["2026-01-03","oslo"]\n')
            self.assertEqual(json.loads(response[1:]), [expected])

    def test_imputer_after_own_code(self):
        frame = pandas.DataFrame({"town": ["Oslo", "Rome", numpy.nan] * 10})
        model = pipeline.make_pipeline(
            preprocessing.FunctionTransformer(lambda rows: rows.assign(town=rows.town.str.lower())),
            impute.SimpleImputer(strategy="constant"),
            preprocessing.OneHotEncoder(handle_unknown="ignore"), linear_model.Ridge())
        truth = model.fit(frame, [1, 2, 9] * 10).predict(frame)
        numpy.testing.assert_allclose(predict(load(model), frame), truth)

    def test_errors_have_no_stack_trace(self):
        text = ("[20:07:50] /build/src/data/cat.cc:144: Unknown category\nStack trace:\n"
                "  [bt] (0) /usr/lib/libxgboost.so(+0x2a) [0x7f]\n  [bt] (1) libffi.so\n\n")
        with mock.patch.object(runner.traceback, "print_exception"):
            self.assertEqual(runner.error_response(ValueError(text)),
                             b"!ValueError: Unknown category")


unittest.main()

# SPDX-License-Identifier: Apache-2.0
"""Trains a random tiny model with each library, in the ways that its documentation shows.

The weights estimate how common each way is. Do not adapt them to what winnow supports. The
libraries are imported when needed, because Debian has only two of them."""
import importlib.util
from dataclasses import dataclass, field
from typing import Any, Callable

import numpy as np

from . import datasets
from .datasets import pick


@dataclass
class Model:
    library: str
    data: datasets.Dataset
    container: str  # "file": the library's own save_model; "mlflow": a directory with an MLmodel
    traits: list = field(default_factory=list)  # for the report
    dtypes: dict = field(default_factory=dict)  # of pandas `category` columns
    from_array: bool = False  # trained without column names
    by_name: bool = True  # the model identifies its columns by name
    estimator: Any = None
    library_predict: Callable = None  # of the library's input and params
    probabilities: bool = False  # in place of a classifier's labels
    params: dict = field(default_factory=dict)  # the signature's defaults
    request_params: dict = field(default_factory=dict)
    flavor: str = ""  # the module of MLflow, if it is not the library's
    save_options: dict = field(default_factory=dict)

    def typed(self, frame):
        """The rows in the form in which the library was trained."""
        return frame.to_numpy(dtype="float64") if self.from_array else frame.astype(self.dtypes)

    def predict(self, frame, params):
        return np.asarray(self.library_predict(self.typed(frame), **{**self.params, **params}))

    def sets(self):
        """The training and the validation set, as (rows, target)."""
        return [(self.typed(rows), target)
                for rows, target in (self.data.training(), self.data.validation())]

    def choose(self, rng, trait, probability):
        chosen = rng.random() < probability
        self.traits += [trait] * chosen
        return chosen

    def choose_input(self, rng, **encodings):
        """How categorical columns reach the library, and whether it gets an array."""
        if self.data.categorical:
            how = pick(rng, **encodings)
            self.traits.append(f"categories:{how}")
            if how == "dtype":
                self.dtypes = self.data.category_dtypes(rng)
            elif how != "raw":
                self.data.encode(how)
        if not self.data.categorical and self.choose(rng, "array", 0.25):
            self.from_array, self.by_name = True, False

    def choose_params(self, rng, probability, choices):
        """choices: (name, default, value in some requests)"""
        if self.container == "mlflow" and rng.random() < probability:
            name, default, value = rng.choice(choices)
            self.params, self.request_params = {name: default}, {name: value}
            self.traits.append(f"params:{name}")


def choose_task(rng, **rare):
    return pick(rng, regression=28, counts=7, binary=32, multiclass=20, **rare)


def groups(rows):
    return [10] * (len(rows) // 10)


def xgboost_objective(rng, task, is_wrapper):
    return rng.choice({
        "regression": ["reg:squarederror"] * 3 + ["reg:absoluteerror"],
        "counts": ["count:poisson", "reg:tweedie", "reg:squarederror"],
        "binary": ["binary:logistic"],
        "multiclass": ["multi:softprob", "multi:softprob", "multi:softmax"],
        "multioutput": ["reg:squarederror"],
        "multilabel": ["binary:logistic"],
        "ranking": ["rank:pairwise"] if is_wrapper else ["rank:pairwise", "rank:ndcg"],
    }[task])


def train_xgboost(rng):
    import xgboost
    task = choose_task(rng, multioutput=6, multilabel=3, ranking=4)
    model = Model("xgboost", datasets.generate(rng, task, encoded_labels=True),
                  pick(rng, mlflow=1, file=1))
    model.choose_input(rng, dtype=1, dummies=1, codes=1)
    is_wrapper = model.choose(rng, "wrapper", 0.7)
    stop = 2 if model.choose(rng, "early-stopping", 0.4) else None
    options = {"objective": xgboost_objective(rng, task, is_wrapper), "learning_rate": 0.7,
               "max_depth": 4, "tree_method": "hist", "n_jobs": 1}
    if model.choose(rng, "dart", 0.05):
        options.update(booster="dart", rate_drop=0.2)
    elif model.choose(rng, "forest", 0.05):
        options.update(num_parallel_tree=3, subsample=0.8)
    model.traits.append(options["objective"])
    (rows, target), (later_rows, later_target) = model.sets()
    if is_wrapper:
        kind = ("ranker" if task == "ranking" else
                "classifier" if model.data.classes or task == "multilabel" else "regressor")
        model.estimator = getattr(xgboost, "XGB" + kind.title())(
            n_estimators=15, early_stopping_rounds=stop, enable_categorical=bool(model.dtypes),
            **options)
        # XGBoost 2 needs this attribute to save a model, and scikit-learn 1.8 has dropped it.
        model.estimator._estimator_type = kind
        ranking = {"group": groups(rows), "eval_group": [groups(later_rows)]}
        model.estimator.fit(rows, target, eval_set=[(later_rows, later_target)], verbose=False,
                            **(ranking if task == "ranking" else {}))
        model.library_predict = model.estimator.predict
    else:
        def matrix(rows, target=None):
            group = groups(rows) if task == "ranking" and target is not None else None
            return xgboost.DMatrix(rows, target, group=group, enable_categorical=True)
        if task == "multiclass":
            options["num_class"] = len(model.data.classes)
        model.estimator = xgboost.train(
            options, matrix(rows, target), 15, evals=[(matrix(later_rows, later_target), "v")],
            early_stopping_rounds=stop, verbose_eval=False)
        model.library_predict = lambda rows, **params: model.estimator.predict(matrix(rows),
                                                                               **params)
        model.probabilities = options["objective"] != "multi:softmax"
    model.choose_params(rng, 0.3, [("output_margin", False, True), ("output_margin", True, False),
                                   ("iteration_range", [0, 2], [0, 1])])
    return model


def train_lightgbm(rng):
    import lightgbm
    task = choose_task(rng, ranking=4)
    is_wrapper = rng.random() < 0.6
    model = Model("lightgbm", datasets.generate(rng, task, encoded_labels=not is_wrapper),
                  pick(rng, mlflow=1, file=1), ["wrapper"] * is_wrapper)
    categorical = [model.data.frame.columns.get_loc(name) for name in model.data.categorical]
    model.choose_input(rng, dtype=3, codes=1)
    declared = {"categorical_feature": categorical} if categorical and not model.dtypes else {}
    # The file does not tell such a column from a category, whose codes have the same range.
    if model.dtypes and model.choose(rng, "small-integers", 0.3):
        frame, dtype = model.data.frame, rng.choice(list(model.dtypes.values()))
        position = rng.randint(0, frame.shape[1])
        frame.insert(position, "level",
                     model.data.target.argsort().argsort() * len(dtype.categories) // len(frame))
        if model.choose(rng, "only-integers-categorical", 0.4):
            declared = {"categorical_feature": [position]}
    options = {"objective": {"counts": "poisson", "ranking": "lambdarank"}.get(task, task),
               "learning_rate": 0.6, "num_leaves": 8, "min_child_samples": 5, "n_jobs": 1,
               "min_data_per_group": 5, "cat_smooth": 1, "verbose": -1}
    for option in ("linear_tree", "zero_as_missing"):
        if model.choose(rng, option, 0.05):
            options[option] = True
    stop = model.choose(rng, "early-stopping", 0.4)
    callbacks = [lightgbm.early_stopping(2, verbose=False)] * stop
    (rows, target), (later_rows, later_target) = model.sets()
    group, later_group = (groups(rows), groups(later_rows)) if task == "ranking" else (None, None)
    if is_wrapper:
        kind = "Ranker" if group else "Classifier" if model.data.classes else "Regressor"
        wrapper = getattr(lightgbm, "LGBM" + kind)(n_estimators=15, **options)
        wrapper.fit(rows, target, eval_set=[(later_rows, later_target)], callbacks=callbacks,
                    **declared, **({"group": group, "eval_group": [later_group]} if group else {}))
        # The wrappers have no save_model.
        model.estimator = wrapper.booster_ if model.container == "file" else wrapper
    else:
        if task == "multiclass":
            options["num_class"] = len(model.data.classes)
        training = lightgbm.Dataset(rows, target, group=group, **declared)
        model.estimator = lightgbm.train(
            options, training, 15, callbacks=callbacks,
            valid_sets=[training.create_valid(later_rows, later_target, group=later_group)])
    model.library_predict = model.estimator.predict
    model.probabilities = isinstance(model.estimator, lightgbm.Booster)
    model.choose_params(rng, 0.15, [("raw_score", False, True), ("num_iteration", 2, 1)])
    return model


def train_catboost(rng):
    import catboost
    task = choose_task(rng, multioutput=6, multilabel=3, ranking=4)
    # CatBoost rejects NaN in a categorical column, so its users fill them.
    model = Model("catboost", datasets.generate(rng, task, missing_strings=False),
                  pick(rng, mlflow=1, file=1))
    model.choose_input(rng, raw=5, codes=1)
    kind, loss = {
        "regression": ("Regressor", "RMSE"), "counts": ("Regressor", "Poisson"),
        "binary": ("Classifier", "Logloss"), "multiclass": ("Classifier", "MultiClass"),
        "multioutput": ("Regressor", "MultiRMSE"), "multilabel": ("Classifier", "MultiLogloss"),
        "ranking": ("Ranker", "YetiRank")}[task]
    stop = 2 if model.choose(rng, "early-stopping", 0.4) else None
    training, validation = (
        catboost.Pool(rows, target, cat_features=model.data.categorical,
                      group_id=np.arange(len(rows)) // 10 if task == "ranking" else None)
        for rows, target in model.sets())
    model.estimator = getattr(catboost, "CatBoost" + kind)(
        loss_function=loss, iterations=15, depth=3, learning_rate=0.2 if task == "counts" else 0.6,
        thread_count=1, verbose=False, allow_writing_files=False)
    model.estimator.fit(training, eval_set=validation if stop else None,
                        early_stopping_rounds=stop)
    model.library_predict = model.estimator.predict
    model.choose_params(rng, 0.1, [("ntree_end", 0, 1)])
    return model


def sklearn_estimator(rng, task):
    import xgboost
    from sklearn import ensemble, linear_model, neighbors, tree
    is_classifier = task in ("binary", "multiclass", "multilabel")
    choices = [
        (ensemble.RandomForestClassifier, ensemble.RandomForestRegressor, {"n_estimators": 5}),
        (tree.DecisionTreeClassifier, tree.DecisionTreeRegressor, {"max_depth": 5}),
        (neighbors.KNeighborsClassifier, neighbors.KNeighborsRegressor, {}),
    ]
    if task not in ("multioutput", "multilabel"):
        choices += [(linear_model.LogisticRegression, linear_model.Ridge, {})] * 2
        choices += [(ensemble.GradientBoostingClassifier, ensemble.GradientBoostingRegressor,
                     {"n_estimators": 10, "n_iter_no_change": 2, "learning_rate": 0.5})]
        if importlib.util.find_spec("lightgbm"):
            import lightgbm
            choices += [(lightgbm.LGBMClassifier, lightgbm.LGBMRegressor,
                         {"n_estimators": 10, "n_jobs": 1, "verbose": -1})]
    if not is_classifier:  # XGBClassifier needs the labels 0, 1, 2, …
        choices += [(None, xgboost.XGBRegressor, {"n_estimators": 10, "n_jobs": 1})]
    classifier, regressor, options = rng.choice(choices)
    estimator = (classifier if is_classifier else regressor)(**options)
    if "random_state" in estimator.get_params():
        estimator.set_params(random_state=0)
    return estimator


def sklearn_preprocessing(rng, model):
    from sklearn import compose, impute, pipeline, preprocessing
    numeric = pipeline.make_pipeline(impute.SimpleImputer(), preprocessing.StandardScaler())
    categorical = model.data.categorical
    if not categorical:
        model.by_name = False  # scikit-learn rejects another order
        return numeric
    encoder = rng.choice([
        preprocessing.OneHotEncoder(handle_unknown="ignore"),
        preprocessing.OneHotEncoder(handle_unknown="ignore"),
        preprocessing.OrdinalEncoder(handle_unknown="use_encoded_value", unknown_value=-1)])
    encoding = pipeline.make_pipeline(impute.SimpleImputer(strategy="most_frequent"), encoder)
    others = [name for name in model.data.frame if name not in categorical]
    return compose.ColumnTransformer(
        [("numeric", numeric, others), ("categorical", encoding, categorical)],
        sparse_threshold=0)


def train_sklearn(rng):
    from sklearn import pipeline
    task = choose_task(rng, multioutput=6, multilabel=3)
    model = Model("sklearn", datasets.generate(rng, task), "mlflow")
    # SimpleImputer rejects a table that has only booleans.
    booleans = model.data.frame.select_dtypes("bool")
    model.data.frame = model.data.frame.astype(dict.fromkeys(booleans, "int64"))
    model.choose_input(rng, raw=1)
    last = sklearn_estimator(rng, task)
    model.traits.append(type(last).__name__)
    fitted = pipeline.make_pipeline(sklearn_preprocessing(rng, model), last).fit(*model.sets()[0])
    model.estimator, model.library_predict = fitted, fitted.predict
    if task == "binary" and model.choose(rng, "params:threshold", 0.25):
        def decide(rows, threshold):
            return fitted.classes_[(fitted.predict_proba(rows)[:, 1] > threshold).astype(int)]
        model.flavor, model.library_predict = "pyfunc", decide
        model.params, model.request_params = {"threshold": 0.45}, {"threshold": 0.85}
    elif model.data.classes and model.choose(rng, "predict_proba", 0.3):
        model.library_predict, model.probabilities = fitted.predict_proba, True
        model.save_options = {"pyfunc_predict_fn": "predict_proba"}
    return model


TRAINERS = {"xgboost": train_xgboost, "lightgbm": train_lightgbm, "catboost": train_catboost,
            "sklearn": train_sklearn}

# SPDX-License-Identifier: Apache-2.0
"""The keywords that `winnow script` adds to calls: those of known libraries, and checks."""

from __future__ import annotations

import ast
import re
import sys
from difflib import get_close_matches
from typing import Any, Callable

from .source import dotted

# A class, the position of its first keyword here (None: it is never passed by position),
# and the library's defaults.
USUAL: list[tuple[str, int | None, dict[str, float]]] = [
    (r"sklearn\..*(RandomForest|ExtraTrees)(Classifier|Regressor)", 0,
     dict(n_estimators=100, min_samples_leaf=1, min_samples_split=2)),
    (r"sklearn\..*DecisionTree\w+", None, dict(min_samples_leaf=1, min_samples_split=2)),
    (r"sklearn\..*HistGradientBoosting\w+", None,
     dict(learning_rate=0.1, max_leaf_nodes=31, min_samples_leaf=20, l2_regularization=0.0)),
    (r"sklearn\..*GradientBoosting\w+", None,
     dict(learning_rate=0.1, n_estimators=100, max_depth=3, subsample=1.0)),
    (r"sklearn\..*\.((Linear)?SV[CR]|LogisticRegression)", None, dict(C=1.0)),
    (r"sklearn\..*\.(Ridge|RidgeClassifier|Lasso)", 0, dict(alpha=1.0)),
    (r"sklearn\..*\.ElasticNet", 0, dict(alpha=1.0, l1_ratio=0.5)),
    (r"sklearn\..*KNeighbors(Classifier|Regressor)", 0, dict(n_neighbors=5)),
    (r"sklearn\..*MLP\w+", None, dict(learning_rate_init=0.001)),
    (r"xgboost\..*XGB(Classifier|Regressor|Ranker)", None,
     dict(learning_rate=0.3, n_estimators=100, max_depth=6, min_child_weight=1.0, subsample=1.0,
          colsample_bytree=1.0, reg_lambda=1.0)),
    (r"lightgbm\..*LGBM(Classifier|Regressor|Ranker)", None,
     dict(learning_rate=0.1, n_estimators=100, num_leaves=31, min_child_samples=20,
          colsample_bytree=1.0, reg_lambda=0.0)),
    (r"torch\.optim\.R?Adam", 1, dict(lr=0.001, weight_decay=0.0)),
    (r"torch\.optim\.AdamW", 1, dict(lr=0.001, weight_decay=0.01)),
    (r"torch\.optim\.SGD", 1, dict(lr=0.001, momentum=0.0, weight_decay=0.0)),
    (r"torch\.optim\.(RMSprop|Adagrad)", 1, dict(lr=0.01, weight_decay=0.0)),
]
# The first parameters of layers, which are usually passed by position.
LAYERS = [(r".*keras\..*\.(Dense|LSTM|GRU)", "units"), (r".*keras\..*\.Dropout", "rate")]
# XGBoost and LightGBM prefer these names, so an added keyword would have no effect.
ALIASES = {"eta": "learning_rate", "lambda_l2": "reg_lambda", "num_iterations": "n_estimators",
           "num_boost_round": "n_estimators", "min_data_in_leaf": "min_child_samples",
           "feature_fraction": "colsample_bytree"}


def imported_names(tree: ast.AST) -> dict[str, str]:
    names = {}
    for node in ast.walk(tree):
        if isinstance(node, (ast.Import, ast.ImportFrom)):
            package = f"{node.module}." if isinstance(node, ast.ImportFrom) else ""
            names.update({one.asname or one.name: package + one.name for one in node.names})
    return names


def full_name(call: ast.Call, imports: dict[str, str]) -> str:
    """The callee with its module; empty for a method of a call's result."""
    first, dot, rest = dotted(call).partition(".")
    is_method = any(isinstance(node, ast.Call) for node in ast.walk(call.func))
    return "" if is_method else imports.get(first, first) + dot + rest


def usual(call: ast.Call, imports: dict[str, str]) -> tuple[int | None, dict[str, float]]:
    """The call's row of USUAL. Imports tell PyTorch's Adam from that of Keras."""
    name = full_name(call, imports)
    return next((row[1:] for row in USUAL if re.fullmatch(row[0], name)), (None, {}))


def layer_signatures(tree: ast.AST) -> dict[str, list[str]]:
    imports = imported_names(tree)
    names = {full_name(call, imports) for call in ast.walk(tree) if isinstance(call, ast.Call)}
    return {name: [first] for name in names for layer, first in LAYERS if re.fullmatch(layer, name)}


def left_out(call: ast.Call, imports: dict[str, str]) -> dict[str, float]:
    """The usual keywords that the call certainly does not pass, with their defaults."""
    position, defaults = usual(call, imports)
    given = {ALIASES.get(word.arg or "", word.arg) for word in call.keywords}
    if None in given or any(isinstance(node, ast.Starred) for node in call.args):
        return {}
    by_position = 0 if position is None else len(call.args) - position
    names = list(defaults)[max(by_position, 0):] if by_position <= 1 else []
    return {name: defaults[name] for name in names if name not in given}


def is_misspelt(keyword: str, names: list[str]) -> bool:
    return keyword not in names and bool(get_close_matches(keyword, names, cutoff=0.85))


def check(callee: Any, added: list[str]) -> list[str]:
    """Exits unless the callee takes the keywords. Returns its positional parameters."""
    import inspect

    def parameters(function: Any) -> list[inspect.Parameter]:
        try:
            return list(inspect.signature(function).parameters.values())
        except (TypeError, ValueError):  # compiled code checks its own arguments
            return [inspect.Parameter("kwargs", inspect.Parameter.VAR_KEYWORD)]

    own = parameters(callee)
    is_open = any(one.kind == one.VAR_KEYWORD for one in own)
    bases = getattr(callee, "__mro__", ()) if is_open else ()  # they get the `**kwargs`
    names = [one.name for one in own + [one for base in bases for one in parameters(base)]]
    takes_any = is_open and not hasattr(callee, "get_params")  # estimators name all of theirs
    for keyword in added:
        if keyword not in names and (not takes_any or is_misspelt(keyword, names)):
            closest = ", ".join(get_close_matches(keyword, set(names), cutoff=0)) or "none"
            sys.exit(f"winnow: {getattr(callee, '__name__', 'the call')}() has no parameter "
                     f"'{keyword}'; the closest names: {closest}")
    return [one.name for one in own if one.kind <= one.POSITIONAL_OR_KEYWORD]


def override(callee: Any, /, **added: Any) -> Callable[..., Any]:
    """Like functools.partial, but a value replaces one from a position or from `**params`."""
    positional = check(callee, list(added))

    def call(*args: Any, **kwargs: Any) -> Any:
        rest = dict(added)
        first = [rest.pop(name, value) for name, value in zip(positional, args)]
        return callee(*first, *args[len(first):], **{**kwargs, **rest})

    return call

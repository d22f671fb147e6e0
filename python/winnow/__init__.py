# SPDX-License-Identifier: Apache-2.0
"""Hyperparameter search with winnow, for functions in this process and for programs.

    import winnow

    def train(trial):
        model = fit(lr=trial["lr"], layers=trial["layers"])
        return model.loss

    best = winnow.minimize(train, {"lr": winnow.log(1e-5, 1e-1), "layers": [1, 2, 3]},
                           trials=100)
    print(best["lr"], best.value)

The `winnow` executable suggests the parameters. Pass `home=` to store the results on disk.
"""
import importlib as _importlib
import typing as _typing

if _typing.TYPE_CHECKING:
    from winnow._api import *  # noqa: F401,F403
else:
    # Every trial of `winnow optuna` imports this package, and uses none of these names.
    def __getattr__(name):
        if name == "__all__" or not name.startswith("_"):
            api = _importlib.import_module("winnow._api")
            globals().update({key: getattr(api, key) for key in ["__all__", *api.__all__]})
            if name in globals():
                return globals()[name]
        raise AttributeError(f"module 'winnow' has no attribute {name!r}")

    def __dir__():
        return sorted({*__getattr__("__all__"), *globals()})

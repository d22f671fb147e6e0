# SPDX-License-Identifier: Apache-2.0
"""Keeps a trial from repeating the script's MLflow calls, which the driver has made.

Until the objective is called, a trial re-enters the driver's runs, gets the experiments and models
that the driver created, and logs nothing.
"""
from __future__ import annotations

import contextlib
import functools
import os
import sys
from collections.abc import Callable, Iterable, Iterator
from typing import Any

from winnow.optuna_runner.codec import Codec
from winnow.optuna_runner.script import after_import
from winnow.optuna_runner.variables import call_site

# Methods of MlflowClient. The module's functions and autologging end in these.
_CREATING = """create_experiment create_run create_logged_model _create_logged_model
    finalize_logged_model create_registered_model create_model_version _create_model_version
    """.split()
_WRITING = """log_metric log_param log_batch log_inputs log_outputs log_artifact log_artifacts
    log_image log_table set_tag delete_tag set_experiment_tag set_terminated update_run delete_run
    delete_experiment _record_logged_model log_model_params log_model_artifact log_model_artifacts
    set_logged_model_tags""".split()
_EXPERIMENT_VARIABLES = ("MLFLOW_EXPERIMENT_ID", "MLFLOW_EXPERIMENT_NAME")
_AGENT_VARIABLES = ("MLFLOW_RUN_ID", "MLFLOW_TRACKING_URI", "MLFLOW_TRACKING_TOKEN")
_FLUENT = "mlflow.tracking.fluent"


def _active_run_id() -> str | None:
    run = getattr(sys.modules.get("mlflow"), "active_run", lambda: None)()
    return None if run is None else str(run.info.run_id)


class _Interceptor:
    def __init__(self) -> None:
        self._is_active = True

    def _intercept(self, owner: Any, names: Iterable[str], handler: Callable[..., Any]) -> None:
        """`handler` gets the name and the original before the arguments."""
        def wrap(name: str, original: Any) -> Any:
            @functools.wraps(original)
            def call(*args: Any, **kwargs: Any) -> Any:
                if self._is_active:
                    return handler(name, original, *args, **kwargs)
                return original(*args, **kwargs)
            return call

        for name in names:
            if hasattr(owner, name):  # Versions differ.
                setattr(owner, name, wrap(name, getattr(owner, name)))


class RunRecorder(_Interceptor):
    """Records what the script creates in the driver, by function and call site."""

    def __init__(self) -> None:
        super().__init__()
        self._results: dict[tuple[str, ...], list[Any]] = {}
        self._experiment = {name: os.environ[name] for name in _EXPERIMENT_VARIABLES
                            if name in os.environ}

    def patch(self, mlflow: Any) -> None:
        for module in mlflow, sys.modules.get(_FLUENT):
            self._intercept(module, ["start_run"], self._record)
        self._intercept(getattr(mlflow, "MlflowClient", None), _CREATING, self._record)

    def _record(self, name: str, original: Any, /, *args: Any, **kwargs: Any) -> Any:
        result = original(*args, **kwargs)
        self._results.setdefault((name, *call_site()), []).append(
            result.info.run_id if name == "start_run" else Codec().pack(result))
        return result

    @contextlib.contextmanager
    def paused(self) -> Iterator[None]:
        """For callbacks, which trials do not run."""
        self._is_active = False
        try:
            yield
        finally:
            self._is_active = True

    def uses_local_store(self) -> bool:
        if not self._results:
            return False
        uri = str(sys.modules["mlflow"].get_tracking_uri())
        return uri.startswith(("file:", "sqlite:")) or os.path.exists(uri)

    def snapshot(self, is_local: bool) -> dict[str, Any]:
        """Empty if trials are to log to winnow, as in a pool if the script has created nothing."""
        if not self._results and not is_local:
            return {}
        return {"results": self._results, "experiment": self._experiment,
                "parent": _active_run_id()}


class RunReplay(_Interceptor):
    """Replays a snapshot of RunRecorder in a trial."""

    def __init__(self, snapshot: dict[str, Any]) -> None:
        super().__init__()
        self._snapshot = snapshot

    def install(self) -> None:
        if not self._snapshot:
            return
        # The agent directs MLflow to the trial's own run, but the script's runs are elsewhere.
        redirected = _AGENT_VARIABLES if "MLFLOW_RUN_ID" in os.environ else ()
        for name in (*redirected, *_EXPERIMENT_VARIABLES):
            os.environ.pop(name, None)
        os.environ.update(self._snapshot["experiment"])
        after_import("mlflow", self._patch)

    def _patch(self, mlflow: Any) -> None:
        self._start_run = mlflow.start_run
        for module in mlflow, sys.modules.get(_FLUENT):
            self._intercept(module, ["start_run"], self._replay)
        client = getattr(mlflow, "MlflowClient", None)
        self._intercept(client, _CREATING, self._replay)
        self._intercept(client, _WRITING, self._skip)

    def _skip(self, /, *args: Any, **kwargs: Any) -> Any:
        if kwargs.get("synchronous") is False:  # The script may wait for the result.
            return sys.modules[_FLUENT].RunOperations([])
        return None

    def _replay(self, name: str, original: Any, /, *args: Any, **kwargs: Any) -> Any:
        results = self._snapshot["results"].get((name, *call_site()))
        if not results:
            return original(*args, **kwargs)
        result = results.pop(0)
        return self._enter(result) if name == "start_run" else Codec().unpack(result)

    def _enter(self, run_id: str) -> Any:
        store = getattr(sys.modules.get(_FLUENT), "_get_store", lambda: None)()
        # MLflow would mark a run that has ended as running.
        self._intercept(store, ["update_run_info"], self._skip)
        return self._start_run(run_id=run_id, nested=True)

    def release(self) -> None:
        """From now on calls are real. A script that skipped saved work may be in another run."""
        parent = self._snapshot.get("parent")
        if parent is not None and "mlflow" in sys.modules and _active_run_id() != parent:
            self._enter(parent)
        self._is_active = False

# SPDX-License-Identifier: Apache-2.0
"""The trials that have ended, as an objective outside the driver sees them."""
from __future__ import annotations

import json
from collections.abc import Iterator
from typing import Any

from winnow.optuna_runner import codec
from winnow.optuna_runner.state import SweepDirectory
from winnow.optuna_runner.trials import agent

TIMEOUT_S = 60


def _results_at_coordinator() -> Iterator[str]:
    """Uses the MLflow API that the agent offers to its trials."""
    import urllib.request  # It is slow to import, and local trials do not need it.

    def request(path: str, body: Any = None) -> Any:
        token = agent.ENVIRONMENT.get("MLFLOW_TRACKING_TOKEN")
        message = urllib.request.Request(
            f"{agent.ENVIRONMENT['MLFLOW_TRACKING_URI']}/api/2.0/mlflow/runs/{path}",
            body and json.dumps(body).encode(),
            {"Content-Type": "application/json",
             **({"Authorization": f"Bearer {token}"} if token else {})})
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(message, timeout=TIMEOUT_S) as response:
            return json.load(response)

    own = request(f"get?run_id={agent.ENVIRONMENT['MLFLOW_RUN_ID']}")["run"]["info"]
    search = {"experiment_ids": [own["experiment_id"]],
              "filter": f"tags.mlflow.parentRunId = '{agent.ENVIRONMENT['WINNOW_SWEEP']}'"}
    while search.get("page_token", True):
        page = request("search", search)
        search["page_token"] = page.get("next_page_token")
        for run in page.get("runs", []):
            tags = {tag["key"]: tag["value"] for tag in run["data"].get("tags", [])}
            if tags.get(codec.RESULT_TAG, "skipped") != "skipped":
                yield codec.result_in_tags(tags)


class History:
    """Reads nothing until it is called, which most objectives never cause."""

    def __init__(self, snapshot: Any, job: dict[str, Any], files: SweepDirectory,
                 packer: codec.Codec) -> None:
        self._snapshot = snapshot
        self._job = job
        self._files = files
        self._codec = packer
        self._ended: dict[int, Any] = {}
        self.is_incomplete = False

    def _add(self, text: str) -> None:
        result = codec.decode_result(text, self._job["secret"])
        self.is_incomplete |= result is None
        if result is not None and "number" in result and result["number"] not in self._ended:
            trial = self._ended[result["number"]] = self._codec.unpack_trial(result["trial"])
            trial.number = result["number"]

    def __call__(self) -> list[Any]:
        shares_directory = self._job.get("shares_directory", True)
        try:
            for text in (self._files.new_results() if shares_directory
                         else _results_at_coordinator()):
                self._add(text)
        except (KeyError, OSError):
            self.is_incomplete = True
        return [*self._snapshot.get_all_trials(0, deepcopy=False), *self._ended.values()]

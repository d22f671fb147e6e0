# SPDX-License-Identifier: Apache-2.0
"""Three users share a coordinator through MLflow's own client, over TLS."""
import os
import sys
from contextlib import contextmanager
from pathlib import Path
from unittest import mock

import mlflow
from mlflow.exceptions import MlflowException
from mlflow.utils.credentials import get_default_host_creds
from mlflow.utils.rest_utils import http_request_safe

from lab import equal, repo

sys.path.append(repo("tests", "e2e", "teams"))
from certificates import Authority, https_coordinator  # noqa: E402


class Team:
    """alice approves, bob trains and authenticates with HTTP Basic, and carol only reads."""

    def __init__(self, lab):
        self.authority = Authority(lab)
        self.tokens = {name: lab.winnow("users", "add", name, *options).out.strip()
                       for name, options in [("alice", ["--groups", "lab,leads"]),
                                             ("bob", ["--groups", "lab"]), ("carol", [])]}
        _, self.url = https_coordinator(lab, *self.authority.issue("server"))
        for kind in ("experiment:vision", "model:digits"):
            lab.winnow("grant", "@lab", "EDIT", kind, "--create")
        lab.winnow("grant", "carol", "NO_PERMISSIONS", "experiment:vision")
        lab.winnow("models", "protect", "digits", "champion", "--by", "@leads")

    @contextmanager
    def client(self, name):
        token = self.tokens[name]
        settings = {"USERNAME": name, "PASSWORD": token} if name == "bob" else {"TOKEN": token}
        settings.update(URI=self.url, SERVER_CERT_PATH=self.authority.root)
        with mock.patch.dict(os.environ, {f"MLFLOW_TRACKING_{key}": value
                                          for key, value in settings.items()}):
            yield mlflow.MlflowClient()

    def champion_request(self, verb):
        """The open-source client has no methods for requests, so this uses its transport."""
        return http_request_safe(get_default_host_creds(self.url),
                                 f"/api/2.0/mlflow/transition-requests/{verb}", "POST",
                                 json={"name": "digits", "version": "1", "alias": "champion"}
                                 ).json()["request"]


def refused(code, call, *args):
    try:
        call(*args)
    except MlflowException as error:
        equal(error.error_code, code, str(error))
    else:
        raise AssertionError(f"{call.__name__}{args} was allowed")


def check(lab):
    team = Team(lab)
    weights = "0123456789" * 3_000_000
    with team.client("bob") as client:
        experiment = client.get_experiment_by_name("vision").experiment_id
        run = client.create_run(experiment).info.run_id
        client.log_metric(run, "accuracy", 0.97)
        client.log_text(run, weights, "model/weights.txt")
        client.create_model_version("digits", f"runs:/{run}/model", run)
        refused("PERMISSION_DENIED", client.set_registered_model_alias, "digits", "champion", "1")
        refused("PERMISSION_DENIED", client.delete_registered_model, "digits")
        equal(team.champion_request("create")["user_id"], "bob")
        refused("PERMISSION_DENIED", team.champion_request, "approve")
        client.log_text(run, "replaced after the request", "model/weights.txt")
    with team.client("alice") as client:
        (found,) = client.search_runs([experiment], "metrics.accuracy > 0.9")
        equal(found.info.run_id, run)
        equal(team.champion_request("approve")["state"], "approved")
    with team.client("carol") as client:
        equal([each.name for each in client.search_experiments()], ["Default"])
        refused("RESOURCE_DOES_NOT_EXIST", client.get_run, run)
        refused("PERMISSION_DENIED", client.create_run, "0")
        refused("PERMISSION_DENIED", client.set_registered_model_tag, "digits", "a", "b")
        equal(client.get_model_version_by_alias("digits", "champion").version, "1")
        folder = mlflow.artifacts.download_artifacts("models:/digits@champion",
                                                     dst_path=lab.path("download"))
        assert Path(folder, "weights.txt").read_text() == weights
    lab.winnow("users", "rm", "bob")
    with team.client("bob") as client:
        refused("UNAUTHENTICATED", client.get_run, run)
    return f"MLflow {mlflow.__version__} logged, searched, requested, approved and was refused"

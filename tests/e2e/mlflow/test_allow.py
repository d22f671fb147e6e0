# SPDX-License-Identifier: Apache-2.0
"""A 405 response lists in `Allow` exactly the methods that its path accepts."""

import os
import sys

from lab import WINNOW, equal, grid, main
from mlflow_http import Client

METHODS = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS", "PROPFIND"]
ARTIFACTS = "/api/2.0/mlflow-artifacts/artifacts"
IN_TRIALS = {
    "/health": "GET, HEAD",
    "/get-artifact": "GET, HEAD",
    "/api/2.0/mlflow/runs/get": "GET, HEAD",
    "/api/2.0/mlflow/runs/log-batch": "POST",
    "/api/2.0/mlflow/registered-models/alias": "GET, HEAD, POST, DELETE",
    "/ajax-api/2.0/mlflow/logged-models/m-1": "GET, HEAD, PATCH, DELETE",
    ARTIFACTS: "GET, HEAD",
    f"{ARTIFACTS}/0/{'0' * 32}/artifacts/x": "GET, HEAD, PUT, DELETE",
}
ON_COORDINATOR = {
    **IN_TRIALS,
    "/metrics": "GET, HEAD",
    "/api/winnow/v1/sweeps": "GET, HEAD, POST",
    "/api/winnow/v1/sweeps/x/pause": "POST",
    "/ajax-api/2.0/mlflow/upload-artifact": "POST",
}


def check(client, paths):
    for method in METHODS:
        for path, allowed in paths.items():
            status, _, headers = client.raw(method, path)
            expected = (False, None) if method in allowed.split(", ") else (True, allowed)
            equal((status == 405, headers["Allow"]), expected, f"{method} {path}")
        status, _, headers = client.raw(method, "/api/winnow/v1/nothing")
        equal((status, headers["Allow"]), (404, None), method)


def coordinator(lab):
    process, url = lab.tracking()
    client = Client(url)
    check(client, ON_COORDINATOR)
    status, _, headers = client.raw("POST", "/api/winnow/v1/events")
    equal((status, headers["Allow"]), (405, "GET, HEAD"))
    equal(process.end(), 0)


def agent(lab):
    lab.env["PYTHONPATH"] = os.pathsep.join(map(os.path.abspath, sys.path))
    script = (f"WINNOW_UNDER_TEST='{WINNOW}' '{sys.executable}' '{os.path.abspath(__file__)}'"
              " trial && echo value=1")
    lab.winnow("run", lab.write("sweep.yaml", grid("allow", 1, 1, script)), "--quiet",
               "--http", "none")
    equal(lab.json("best")["value"], 1)


if sys.argv[1:] == ["trial"]:
    check(Client(os.environ["MLFLOW_TRACKING_URI"], os.environ["MLFLOW_TRACKING_TOKEN"]),
          IN_TRIALS)
else:
    main(coordinator, agent)

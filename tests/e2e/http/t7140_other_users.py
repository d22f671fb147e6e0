# SPDX-License-Identifier: Apache-2.0
"""Another user of the same machine over loopback HTTP: refused with the reason, whatever is
asked, and let in with a token."""

import json
import os
import subprocess
import sys

from lab import Lab, equal, grid

NOBODY = ("setpriv", "--reuid", "65534", "--regid", "65534", "--clear-groups")
PATHS = ("api/winnow/v1/sweeps", "api/winnow/v1/events", "openapi.json", "metrics", "version",
         "health", "nothing", "api/2.0/mlflow/runs/get?run_id=x",
         "api/2.0/mlflow-artifacts/artifacts/x", "get-artifact?path=x&run_uuid=x")


def curl(*words, within=NOBODY):
    """(status, body)"""
    out = subprocess.run([*within, "curl", "-s", "-m", "60", "-w", "\n%{http_code}", *words],
                         capture_output=True, text=True, check=True, cwd="/").stdout
    body, status = out.rsplit("\n", 1)
    return int(status), body


def main():
    if os.getuid() != 0:
        print("skipped: only root can play another user")
        sys.exit(0)
    lab = Lab()
    coordinator, url = lab.tracking()
    for path in PATHS:
        status, body = curl(f"{url}/{path}")
        equal(status, 403, path)
        equal(json.loads(body)["error_code"], "PERMISSION_DENIED")
        assert "--http-token-file" in json.loads(body)["message"], body
    sweep = json.dumps({"directory": lab.folder, "text": grid("theirs")})
    equal(curl("-H", "Content-Type: application/json", "-d", sweep,
               f"{url}/api/winnow/v1/sweeps")[0], 403)
    equal(curl(f"{url}/api/winnow/v1/sweeps", within=()), (200, "[]"))
    # One line for all of them.
    equal(coordinator.err().count("http_refused"), 1, coordinator.err())
    equal(coordinator.end(), 0)

    token = lab.write("token", "secret\n")
    os.chmod(token, 0o600)
    coordinator, url = lab.tracking("--http-token-file", token)
    equal(curl(f"{url}/metrics")[0], 401)
    status, body = curl("-H", "Authorization: Bearer secret", f"{url}/metrics")
    assert status == 200 and "winnow_agents 0" in body, body
    equal(coordinator.end(), 0)


main()

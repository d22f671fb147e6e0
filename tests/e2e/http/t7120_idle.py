# SPDX-License-Identifier: Apache-2.0
"""A thousand clients that say nothing, or half a request and then nothing, keep nobody from
being served."""

import resource
import socket
import urllib.parse

from lab import Lab, equal
from mlflow_http import Client

IDLE = 1000
HALVES = (b"", b"POST /api/2.0/mlflow/runs/create HTTP/1.1\r\nHost: x\r\n",
          b"POST /api/2.0/mlflow/runs/create HTTP/1.1\r\nHost: x\r\nContent-Length: 900\r\n"
          b"Content-Type: application/json\r\n\r\n{")


def main():
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    files = 3 * IDLE if most == resource.RLIM_INFINITY else min(3 * IDLE, most)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files, most))
    lab = Lab()
    coordinator, url = lab.tracking()
    address = urllib.parse.urlparse(url)
    idle = [socket.create_connection((address.hostname, address.port)) for _ in range(IDLE)]
    for i, connection in enumerate(idle):
        connection.sendall(HALVES[i % len(HALVES)])
    client = Client(url)
    run = client.new_run()
    client.post("runs/log-metric", run_id=run, key="m", value=1, timestamp=1)
    equal(client.get("runs/get", run_id=run)["run"]["data"]["metrics"][0]["value"], 1)
    for connection in idle:
        connection.close()
    equal(coordinator.end(), 0)


main()

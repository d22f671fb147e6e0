# SPDX-License-Identifier: Apache-2.0
"""Long histories of a metric: whole in one answer, in pages, or thinned for a plot without
losing a peak; from winnow's own interface too; and that of a trial which went on from a
checkpoint."""

import json
import os
import socket
import urllib.request

from lab import Lab, equal, wait_for
from mlflow_http import Client

POINTS = 120_000
PEAK = 77_777
RESUMED = """sweep: 1
name: resumed
command: [sh, -c, 'cd $WINNOW_CHECKPOINT_DIR; if [ -e 2 ]; then echo step=2 acc=0.2; else touch 2;
  echo step=0 acc=0; echo step=1 acc=0.1; echo step=2 acc=0.9; exit 1; fi']
project: {package: false}
objective: {metric: acc, goal: max}
space: {x: {int: [1, 1]}}
search: {sampler: grid}
run: {checkpoint: local, retry: {failed: 1, backoff: 0s}}
"""


def waiting_files(coordinator):
    """Long answers that nobody has read yet."""
    folder = f"/proc/{coordinator.pid}/fd"
    names = []
    for fd in os.listdir(folder):
        try:
            names.append(os.readlink(os.path.join(folder, fd)))
        except FileNotFoundError:
            pass  # closed since
    return [name for name in names if "/answer-" in name]


def long_list(coordinator, client, run):
    """winnow's own interface: the same bytes as in pages, from a file while nobody reads."""
    path = f"/api/winnow/v1/runs/{run}/metrics?key=m"
    status, whole, headers = client.raw("GET", path)
    equal((status, int(headers["Content-Length"])), (200, len(whole)))
    pages = [client.raw("GET", f"{path}&limit=1000&offset={first}")[1]
             for first in range(0, POINTS, 1000)]
    equal(whole, b"[" + b",".join(page[1:-1] for page in pages) + b"]")
    equal([point["step"] for point in json.loads(whole)], list(range(POINTS)))
    wait_for("an end of its file", lambda: not waiting_files(coordinator))
    with socket.socket() as slow:
        slow.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        slow.connect((client.connection.host, client.connection.port))
        slow.sendall(f"GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n".encode())
        wait_for("a file that waits", lambda: waiting_files(coordinator))
        equal(client.raw("GET", path)[1], whole)
    wait_for("an end of it", lambda: not waiting_files(coordinator))


def main():
    lab = Lab()
    coordinator, url = lab.tracking()
    client = Client(url)
    run = client.new_run()
    for first in range(0, POINTS, 1000):
        client.post("runs/log-batch", run_id=run, metrics=[
            {"key": "m", "value": 1e6 if s == PEAK else s % 100, "timestamp": s, "step": s}
            for s in range(first, first + 1000)])

    whole = client.get("metrics/get-history", run_id=run, metric_key="m")
    equal([m["step"] for m in whole["metrics"]], list(range(POINTS)))
    assert "next_page_token" not in whole
    page = client.get("metrics/get-history", run_id=run, metric_key="m", max_results=POINTS - 1)
    rest = client.get("metrics/get-history", run_id=run, metric_key="m",
                      page_token=page["next_page_token"])
    equal([m["step"] for m in rest["metrics"]], [POINTS - 1])
    equal(client.get("metrics/get-history", run_id=run, metric_key="other"), {})

    few = client.get("metrics/get-history", run_id=run, metric_key="m", max_points=50)["metrics"]
    steps = [m["step"] for m in few]
    assert len(few) <= 50 and steps == sorted(steps), steps
    assert steps[0] == 0 and steps[-1] == POINTS - 1 and PEAK in steps, steps
    client.refused("GET", "metrics/get-history", "INVALID_PARAMETER_VALUE", run_id=run,
                   metric_key="m", max_points=1)

    # A client that leaves in the middle costs nobody anything.
    for _ in range(3):
        answer = urllib.request.urlopen(f"{url}/api/2.0/mlflow/metrics/get-history"
                                        f"?run_id={run}&metric_key=m")
        equal(answer.read(12), b'{"metrics": ')
        answer.close()
    equal(len(client.get("metrics/get-history", run_id=run, metric_key="m")["metrics"]), POINTS)

    long_list(coordinator, client, run)

    endpoint = coordinator.wait_out(r"ready: (tcp://[0-9.:]+)").group(1)
    lab.agent(endpoint, "a")
    lab.winnow("submit", lab.write("sweep.yaml", RESUMED))
    wait_for("the sweep", lambda: lab.state() == "finished")
    trial = lab.json("show", "resumed/0")["run_id"]
    for path in ("get-history", "get-history-bulk"):
        points = client.get(f"metrics/{path}", run_id=trial, metric_key="acc")["metrics"]
        equal([(m["step"], m["value"]) for m in points], [(0, 0), (1, 0.1), (2, 0.2)], path)
    equal(coordinator.end(), 0)


main()

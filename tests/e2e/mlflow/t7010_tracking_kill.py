# SPDX-License-Identifier: Apache-2.0
"""kill -9 of the coordinator under clients that write: whatever was answered is there."""

import threading

from lab import Lab, equal, wait_for
from mlflow_http import Client

CLIENTS = 16
ANSWERED_MIN = 400


def write(url, number, answered):
    """Logs until the connection breaks; notes what was answered."""
    try:
        client = Client(url)
        run = client.new_run(run_name=f"client {number}")
        answered[number] = [run, 0]
        while True:
            value = answered[number][1]
            client.post("runs/log-metric", run_id=run, key="m", value=value, timestamp=value,
                        step=value)
            answered[number][1] = value + 1
    except OSError:
        pass  # the coordinator was killed
    except Exception as error:  # http.client's, of a connection that broke half-way
        if type(error).__module__ != "http.client":
            answered[number] = error


def main():
    lab = Lab()
    coordinator, url = lab.tracking()
    answered = {}
    threads = [threading.Thread(target=write, args=(url, i, answered)) for i in range(CLIENTS)]
    for thread in threads:
        thread.start()
    wait_for("writes", lambda: sum(a[1] for a in list(answered.values())) >= ANSWERED_MIN)
    coordinator.kill()
    for thread in threads:
        thread.join()
    equal(len(answered), CLIENTS)
    coordinator, url = lab.tracking()
    client = Client(url)
    for run, count in answered.values():
        history = client.get("metrics/get-history", run_id=run, metric_key="m")["metrics"]
        steps = [m["step"] for m in history]
        equal(steps[:count], list(range(count)))
        assert len(steps) <= count + 1, (len(steps), count)  # one may have been on its way
    equal(coordinator.end(), 0)


main()

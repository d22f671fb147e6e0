# SPDX-License-Identifier: Apache-2.0
"""winnow's own interface: sweeps, trials, steering, events that can be resumed, gauges;
and that the description of both interfaces tells of what is served."""

import json
import re
import threading

from lab import Lab, equal, grid, wait_for
from mlflow_http import Client

V1 = "/api/winnow/v1/"


def ask(client, method, path, body=None, status=200):
    got, text, _ = client.raw(method, V1 + path, None if body is None else json.dumps(body))
    equal(got, status, f"{method} {path}: {text[:300]}")
    return json.loads(text) if status == 200 else text


class Listener(threading.Thread):
    """Reads events until one says that a sweep has finished."""

    def __init__(self, url, query=""):
        super().__init__(daemon=True)
        self.client = Client(url)
        self.client.connection.request("GET", V1 + "events" + query)
        self.answer = self.client.connection.getresponse()
        equal(self.answer.status, 200)
        self.answer.readline()  # a sign of life: from now on nothing is missed
        self.events = []
        self.start()

    def run(self):
        event = {}
        while not (event.get("kind") == "SWEEP_STATE" and event["state"] == "finished"):
            line = self.answer.readline().decode()
            if line.startswith("data: "):
                event = json.loads(line[6:])
                self.events.append(event)


def half_requests(client, coordinator):
    """What cannot be read whole is not carried out in part: the sweep stays as it is."""
    json_type = {"Content-Type": "application/json"}
    for body in ('{"drain": tru', '{"drain": true', '{"drain": true} x', "[]", "null", "1", " ",
                 '{"drain": "yes"}', '{"drian": true}', '{"drain": true, "drain": false}'):
        status, text, _ = client.raw("POST", V1 + "sweeps/last/stop", body, json_type)
        equal(status, 400, f"{body}: {text}")
    assert b"JSON body" in ask(client, "POST", "sweeps/last/stop?drain=true", status=400)
    for path in ("sweeps/last/trials?limt=1", "sweeps/last/trials?limit=ten", "agents?all=1",
                 "events?after=x", "events?afer=3", "ping?x"):
        ask(client, "GET", path, status=400)
    equal(ask(client, "GET", "sweeps/last")["state"], "running")
    assert coordinator.alive()


def two_of_one_name(lab, client, first):
    """Each has series of its own."""
    second = ask(client, "POST", "sweeps", {"text": grid("waiting"), "directory": lab.folder,
                                            "new": True})
    metrics = client.raw("GET", "/metrics")[1].decode()
    for sweep in first, second:
        equal(metrics.count(f'\nwinnow_trials{{sweep="waiting",state="queued",id="{sweep["id"]}"}} '),
              1, metrics)
    equal(ask(client, "POST", f"sweeps/{second['id']}/stop")["state"], "stopped")


def main():
    lab = Lab()
    coordinator, url = lab.tracking()
    endpoint = re.search(r"tcp://[0-9.:]+", coordinator.out()).group(0)
    client = Client(url)
    waiting = ask(client, "POST", "sweeps", {"text": grid("waiting"), "directory": lab.folder})
    half_requests(client, coordinator)
    two_of_one_name(lab, client, waiting)
    client.headers = {}
    equal(ask(client, "POST", f"sweeps/{waiting['id']}/stop")["state"], "stopped")
    client = Client(url)
    lab.agent(endpoint, "a")
    wait_for("the agent", lambda: [a for a in ask(client, "GET", "agents") if a["connected"]])
    listener = Listener(url)
    text = grid("api", 2, 3)
    made = ask(client, "POST", "sweeps", {"text": text, "directory": lab.folder})
    equal(made["status"], "created")
    listener.join(60)
    assert not listener.is_alive(), listener.events
    ids = [e["id"] for e in listener.events]
    equal(ids, sorted(set(ids)), "ids of events")
    equal(len([e for e in listener.events if e["kind"] == "ENDED"]), 6)

    # Who comes back with the last id it saw misses nothing.
    later = Listener(url, f"?after={ids[4]}&sweep=api")
    later.join(60)
    equal([e["id"] for e in later.events], ids[5:])

    equal(ask(client, "GET", "sweeps/api")["trials"]["finished"], 6)
    equal(len(ask(client, "GET", "sweeps/api/trials?limit=2")), 2)
    equal(ask(client, "GET", "sweeps/api/best")["value"], 23)
    equal(ask(client, "GET", "sweeps/api/trials/0/metrics?key=value")[0]["value"], 11)
    equal(ask(client, "GET", "sweeps/api/trials/0/log")["data"], "value=11\n")
    assert b"finished" in ask(client, "POST", "sweeps/api/pause", {}, status=409)
    assert b"no sweep" in ask(client, "POST", "sweeps/other/pause", {}, status=404)
    ask(client, "POST", "sweeps/api/best", {}, status=405)
    ask(client, "GET", "nothing", status=404)
    assert b"winnow_agents 1\n" in client.raw("GET", "/metrics")[1]

    described = json.loads(client.raw("GET", "/openapi.json")[1])["paths"]
    assert "/api/2.0/mlflow/runs/log-batch" in described and V1 + "sweeps" in described
    for path, methods in described.items():
        for method in methods:
            status = client.raw(method.upper(), re.sub(r"\{\w+\}", "7", path), "{}")[0]
            text = client.raw(method.upper(), re.sub(r"\{\w+\}", "7", path), "{}")[1]
            assert status != 405 and text != b"Not Found\n", (method, path, status, text)
    equal(coordinator.end(), 0)


main()

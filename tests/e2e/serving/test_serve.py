# SPDX-License-Identifier: Apache-2.0
"""`winnow serve`: MLflow's scoring protocol, versions that follow an alias, and ends of all
kinds. The models are small programs, so nothing here needs Python packages."""

import http.client
import json
import os
import re
import signal
import socket
import subprocess
import threading
import time

from lab import TIMEOUT_S, equal, main, wait_for

MLMODEL = """flavors:
  command: {run: ./score, rows: json}
signature:
  inputs: '[{"type": "double", "name": "x", "required": true}]'
saved_input_example_info: {serving_input_path: example.json}
"""
EXAMPLE = '{"dataframe_split": {"columns": ["x"], "data": [[1]]}}'
# Answers what it is and the double; -1 is slow, -2 ends it.
SCORE = """#!/usr/bin/env python3
import json, sys, time
for line in sys.stdin:
    x = json.loads(line)["x"]
    if x == -1:
        time.sleep(1)
    if x == -2:
        sys.exit("no way")
    print(json.dumps(["NAME", 2 * x]), flush=True)
"""
BROKEN = "#!/bin/sh\necho no such thing >&2\nexit 3\n"
JSON = {"Content-Type": "application/json"}


def model(lab, name, score=SCORE):
    lab.write(f"{name}/MLmodel", MLMODEL)
    lab.write(f"{name}/example.json", json.dumps(json.loads(EXAMPLE), indent=2) + "\n")
    os.chmod(lab.write(f"{name}/score", score.replace("NAME", name)), 0o755)
    return lab.path(name)


def serve(lab, what, *args):
    """(process, port) once it answers."""
    process = lab.start("serve", what, "--http", "127.0.0.1:0", *args)
    return process, int(process.wait_out(r"serving \S+ at http://127.0.0.1:(\d+)").group(1))


def ask(port, method, path, body=None, headers=JSON):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=TIMEOUT_S)
    connection.request(method, path, body, headers)
    answer = connection.getresponse()
    return answer.status, answer.read().decode(), answer


def score(port, *xs):
    status, text, _ = ask(port, "POST", "/invocations",
                          json.dumps({"inputs": {"x": list(xs)}}))
    assert status == 200, text
    return json.loads(text)["predictions"]


def figure(port, name):
    text = ask(port, "GET", "/metrics")[1]
    return sum(float(n) for n in re.findall(rf"^winnow_serve_{name}\{{.*\}} (\S+)$", text, re.M))


def over(lab):
    """No sweep has anything to run any more."""
    return all(sweep["state"] != "running" for sweep in lab.json("ls"))


def folder(lab):
    """A folder, without any coordinator, asked in every way that goes wrong."""
    process, port = serve(lab, model(lab, "double"), "--timeout", "500ms")
    equal(score(port, 1, 2.5), [["double", 2], ["double", 5]])
    line = re.search(r"^  (curl .*)$", process.out(), re.M).group(1)
    assert line.endswith("""'{"dataframe_split": {"columns": ["x"],"data": [[1]]}}'"""), line
    shown = subprocess.run(["sh", "-c", f"{line} -s"], capture_output=True, text=True, check=True)
    equal(json.loads(shown.stdout), {"predictions": [["double", 2]]})

    for path in ("/ping", "/health"):
        equal(ask(port, "GET", path)[:2], (200, "\n"))
    equal(ask(port, "GET", "/version")[0], 200)
    for method, path, allowed in ("GET", "/invocations", "POST"), ("POST", "/ping", "GET, HEAD"):
        status, _, answer = ask(port, method, path)
        equal((status, answer.getheader("Allow")), (405, allowed))
    equal(ask(port, "GET", "/other")[0], 404)
    status, _, answer = ask(port, "POST", "/invocations/", EXAMPLE)
    equal((status, answer.getheader("Location")), (307, "/invocations"))
    for body, headers, expected, code in (
            ("{}", JSON, 400, "BAD_REQUEST"),
            ("{", JSON, 400, "BAD_REQUEST"),
            ('{"inputs": {"y": [1]}}', JSON, 400, "INVALID_PARAMETER_VALUE"),
            ('{"inputs": {"x": ["a"]}}', JSON, 400, "BAD_REQUEST"),
            ('{"inputs": {"x": [-1]}}', JSON, 504, "DEADLINE_EXCEEDED"),
            (EXAMPLE, {"Content-Type": "text/plain"}, 415, None)):
        status, text, _ = ask(port, "POST", "/invocations", body, headers)
        equal(status, expected, text)
        said = json.loads(text)
        assert said["message"], text
        assert code in (None, said["error_code"]), text
    wait_for("it to be idle again", lambda: ask(port, "POST", "/invocations", EXAMPLE)[0] == 200)

    rejected = figure(port, "errors_total")
    assert rejected >= 5, rejected
    assert figure(port, "rows_total") >= 3
    equal(figure(port, "in_use"), 1)
    process.signal(signal.SIGINT)
    equal(process.wait(), 0)
    assert over(lab)


def rough(lab):
    """Bodies that are too long, or never end, cost nobody anything."""
    os.remove(os.path.join(model(lab, "double"), "example.json"))
    process, port = serve(lab, lab.path("double"))
    assert """-d '{"inputs":[{"x":0}]}'""" in process.out()
    half = socket.create_connection(("127.0.0.1", port))
    half.sendall(b"POST /invocations HTTP/1.1\r\nHost: localhost\r\nContent-Length: 100\r\n\r\n{")
    long = json.dumps({"inputs": {"x": [1] * 100_000}})
    equal(len(json.loads(ask(port, "POST", "/invocations", long)[1])["predictions"]), 100_000)
    status, text, _ = ask(port, "POST", "/invocations", " " * (101 << 20))
    equal(status, 413, text)
    half.close()
    equal(score(port, 3), [["double", 6]])
    equal(figure(port, "workers"), 1)
    equal(lab.counts("serve-double")["running"], 1)
    process.signal(signal.SIGTERM)
    equal(process.wait(), 0)


class Load:
    """Clients that ask all the time, and what they were answered."""

    def __init__(self, port, clients=4):
        self.port = port
        self.failed = []
        self.names = set()
        self.answered = 0
        self.ended = False
        self.threads = [threading.Thread(target=self.run, args=(i,)) for i in range(clients)]
        for thread in self.threads:
            thread.start()

    def run(self, client):
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=TIMEOUT_S)
        x = client
        while not self.ended:
            x += len(self.threads)
            connection.request("POST", "/invocations", json.dumps({"inputs": {"x": [x]}}), JSON)
            answer = connection.getresponse()
            text = answer.read().decode()
            if answer.status != 200 or json.loads(text)["predictions"][0][1] != 2 * x:
                self.failed.append((answer.status, text))
                return
            self.names.add(json.loads(text)["predictions"][0][0])
            self.answered += 1

    def end(self):
        self.ended = True
        for thread in self.threads:
            thread.join()
        equal(self.failed, [])
        return self.names


def alias(lab):
    """The alias moves under load; a version that cannot start changes nothing."""
    coordinator, endpoint = lab.coordinator()
    lab.agent(endpoint, "a", "--slots", "4")
    names = ["one", "two", "three"]
    for name in names:
        lab.winnow("models", "add", "digits", model(lab, name))
    lab.winnow("models", "add", "digits", model(lab, "bad", BROKEN))
    lab.winnow("models", "alias", "digits/1", "champion")
    process, port = serve(lab, "models:/digits@champion", "--replicas", "2")
    equal(score(port, 1), [["one", 2]])
    load = Load(port)
    for turn in range(1, 5):
        version = turn % 3 + 1
        lab.winnow("models", "alias", f"digits/{version}", "champion")
        wait_for(f"version {version}", lambda: score(port, 1)[0][0] == names[version - 1])
    lab.winnow("models", "alias", "digits/4", "champion")
    process.wait_err(r"digits/4 has not started yet: .*; still serving digits/2")
    equal(score(port, 1), [["two", 2]])
    lab.winnow("models", "alias", "digits/3", "champion")
    wait_for("version 3", lambda: score(port, 1)[0][0] == "three")
    equal(load.end(), set(names))
    equal(figure(port, "errors_total"), 0)
    wait_for("the old ones to end",
             lambda: sum(sweep["state"] == "running" for sweep in lab.json("ls")) == 1)
    process.signal(signal.SIGINT)
    equal(process.wait(), 0)
    wait_for("all to end", lambda: over(lab))
    assert coordinator.alive()


def killed(lab):
    """Who follows a server that was killed gets its slots. Who gets none hears of it."""
    _, endpoint = lab.coordinator()
    first = lab.start("serve", model(lab, "double"), "--http", "127.0.0.1:0", "--connect", endpoint)
    explain = first.wait_err(r"no worker has started, see winnow (explain \w+)").group(1)
    assert "no agent" in lab.winnow(*explain.split()).out
    lab.agent(endpoint, "a", "--slots", "1")
    first.wait_out(r"serving \S+ at ")
    first.kill()
    second, port = serve(lab, lab.path("double"))
    equal(score(port, 4), [["double", 8]])
    equal(sum(sweep["state"] == "running" for sweep in lab.json("ls")), 1)
    second.signal(signal.SIGINT)
    equal(second.wait(), 0)


def open_requests(lab):
    """Ctrl-C lets them end."""
    process, port = serve(lab, model(lab, "double"))
    answers = []
    thread = threading.Thread(target=lambda: answers.append(score(port, -1)))
    thread.start()
    wait_for("the question", lambda: figure(port, "batches_total") > 0)
    time.sleep(0.2)
    process.signal(signal.SIGINT)
    thread.join()
    equal(answers, [[["double", -2]]])
    equal(process.wait(), 0)


def refused(lab):
    """What cannot be served says so and ends."""
    path = model(lab, "bad", BROKEN)
    result = lab.winnow("serve", path, "--http", "127.0.0.1:0", status=1)
    assert "failed to start: " in result.err and "no such thing" in result.err, str(result)
    assert over(lab)
    lab.fails("serve", "./nothing", "--http", "127.0.0.1:0", says="nothing")
    lab.fails("serve", path, "--http", "0.0.0.0:0", status=1, says="--http-token-file")


main(folder, rough, alias, killed, open_requests, refused)

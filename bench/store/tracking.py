#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures MLflow's REST interface under load: requests a second, and the server's CPU time for
each. With --mlflow the same is asked of a real MLflow server on this machine, in turns, and
both are shown with how many times better ours is. Needs the package wrk."""

import argparse
import concurrent.futures
import functools
import http.client
import itertools
import json
import os
import random
import re
import shlex
import signal
import socket
import sqlite3
import statistics
import subprocess
import sys
import tempfile
import time

API = "/api/2.0/mlflow/"
JSON = {"Content-Type": "application/json"}
# Pieces of the body between which the request's number stands, so that the load generator
# has little to do for each.
SCRIPT = """
wrk.headers["Content-Type"] = "application/json"
local parts = {%s}
local n = 0
request = function()
  n = n + 1
  return wrk.format("%s", "%s", nil, table.concat(parts, n))
end
"""
HISTORY = 20000


class Server:
    """A tracking server and all its processes."""

    def __init__(self, name, command, folder):
        with socket.create_server(("127.0.0.1", 0)) as free:
            self.port = free.getsockname()[1]
        self.name = name
        self.folder = os.path.join(folder, name)
        os.mkdir(self.folder)
        self.command = [word.replace("{port}", str(self.port)).replace("{folder}", self.folder)
                        for word in command]
        self.process = None
        self.notes = []

    def start(self):
        """Seconds until it answers."""
        began = time.monotonic()
        with open(self.folder + ".log", "ab") as log:
            self.process = subprocess.Popen(self.command, stdout=log, stderr=log,
                                            start_new_session=True)
        while True:
            assert self.process.poll() is None, f"{self.name} ended, see {self.folder}.log"
            try:
                if self.connect().ask("GET", "/health") == b"OK":
                    return time.monotonic() - began
            except OSError:
                time.sleep(0.002)

    def wake(self):
        """So many requests at once that each of its processes answers some."""
        with concurrent.futures.ThreadPoolExecutor(16) as pool:
            list(pool.map(lambda _: self.connect().new_run(), range(64)))
        self.quiet_cpu_s()

    def stop(self):
        if self.process is not None:
            os.killpg(self.process.pid, signal.SIGTERM)
            self.process.wait()
            self.process = None

    def connect(self):
        return Connection(self.port)

    def processes(self):
        """Process ids of its group."""
        for pid in filter(str.isdigit, os.listdir("/proc")):
            try:
                if os.getpgid(int(pid)) == self.process.pid:
                    yield pid
            except OSError:
                pass

    def cpu_s(self):
        """Time that all its threads have run."""
        total = 0
        for pid in self.processes():
            for task in os.listdir(f"/proc/{pid}/task"):
                try:
                    with open(f"/proc/{pid}/task/{task}/schedstat") as file:
                        total += int(file.read().split()[0])
                except OSError:
                    pass
        return total / 1e9

    def quiet_cpu_s(self):
        """… once it does nothing any more."""
        last = self.cpu_s()
        while True:
            time.sleep(0.3)
            now = self.cpu_s()
            if now - last < 0.01:
                return now
            last = now

    def memory_mib(self):
        """Of all processes, what they share counted once."""
        total = 0
        for pid in self.processes():
            with open(f"/proc/{pid}/smaps_rollup") as file:
                total += int(re.search(r"^Pss:\s+(\d+)", file.read(), re.M).group(1))
        return total / 1024


class Connection:
    def __init__(self, port):
        self.http = http.client.HTTPConnection("127.0.0.1", port, timeout=600)

    def ask(self, method, path, body=None, tries=1):
        self.http.request(method, path, body, JSON)
        answer = self.http.getresponse()
        text = answer.read()
        if answer.status >= 500 and tries > 1:
            return self.ask(method, path, body, tries - 1)
        assert answer.status == 200, (path, answer.status, text[:300])
        return text

    def post(self, path, **fields):
        """Again when the server fails, as MLflow's clients do."""
        return json.loads(self.ask("POST", API + path, json.dumps(fields), tries=7))

    def new_run(self, experiment="0"):
        return self.post("runs/create", experiment_id=experiment)["run"]["info"]["run_id"]


# ---- what is asked ----

def metrics(form, values):
    """A thousand of them; @ is a number that grows from request to request."""
    return ", ".join(form.replace("STEP", f"{step:03}").replace("VALUE", repr(next(values)))
                     for step in range(1000))


# name: (method, path, body, connections), where RUN is a new run.
REQUESTS = {
    "log-metric": (
        "POST", "runs/log-metric",
        '{"run_id": "RUN", "key": "m", "value": 0.5, "timestamp": 1, "step": @}', (1, 4, 16)),
    "log-batch, the next 1,000 steps": (
        "POST", "runs/log-batch", '{"run_id": "RUN", "metrics": [' + metrics(
            '{"key": "m", "value": VALUE, "timestamp": 1700000000000, "step": @STEP}',
            iter(random.Random(1).random, None)) + "]}", (1, 4, 16)),
    "log-batch, 1,000 steps again and again": (
        "POST", "runs/log-batch", '{"run_id": "RUN", "metrics": [' + metrics(
            '{"key": "m", "value": VALUE, "timestamp": 1@STEP, "step": 1STEP}',
            itertools.repeat(0.5)) + "]}", (16,)),
    "create": ("POST", "runs/create", '{"experiment_id": "0"}', (1, 4, 16)),
    "get": ("GET", "runs/get?run_id=RUN", "", (1, 4, 16)),
}


def load(server, name, connections, seconds):
    """Requests a second, and CPU seconds for each. Those that are being answered when the time
    is up are counted with the CPU they take."""
    run = server.connect().new_run()
    method, path, body, _ = (part.replace("RUN", run) if isinstance(part, str) else part
                             for part in REQUESTS[name])
    with tempfile.NamedTemporaryFile("w", suffix=".lua") as script:
        script.write(SCRIPT % (", ".join(map(json.dumps, body.split("@"))), method, API + path))
        script.flush()
        before = server.quiet_cpu_s()
        out = subprocess.run(["wrk", "-t1", f"-c{connections}", f"-d{seconds}", "--timeout", "60",
                              "-s", script.name, f"http://127.0.0.1:{server.port}"],
                             capture_output=True, text=True, check=True).stdout
        cpu = server.quiet_cpu_s() - before
    done, elapsed = re.search(r"(\d+) requests in ([\d.]+)s", out).groups()
    refused = re.search(r"Non-2xx or 3xx responses: (\d+)", out)
    good = int(done) - int(refused.group(1) if refused else 0)
    if refused:
        server.notes.append(f"{name}, {connections} connections: only {good} of {done} requests "
                            "were answered with 200")
    if good < connections:
        assert 4 * seconds < 60, f"{server.name} cannot keep up with '{name}': omit it with --only"
        return load(server, name, connections, 4 * seconds)
    return good / float(elapsed), cpu / (int(done) + connections)


def one_by_one(server, fn, seconds):
    """The same for what is long; fn asks once."""
    connection = server.connect()
    fn(connection)
    before = server.quiet_cpu_s()
    began = time.monotonic()
    for done in itertools.count(1):
        fn(connection)
        elapsed = time.monotonic() - began
        if elapsed > seconds and done >= 3:
            return done / elapsed, (server.quiet_cpu_s() - before) / done


def x_and_y(number):
    chance = random.Random(number)
    return chance.random(), chance.choice("abcd")


def fill_database(path, experiment, runs):
    """As `fill` into MLflow's SQLite database, whose server would take hours."""
    ids = [f"{int(experiment):08x}{number:024x}" for number in range(runs)]
    columns = ("run_uuid", "name", "user_id", "status", "start_time", "lifecycle_stage",
               "artifact_uri", "experiment_id")
    with sqlite3.connect(path, timeout=60) as database:
        database.executemany(
            f"INSERT INTO runs ({', '.join(columns)}) VALUES ({', '.join('?' * len(columns))})",
            ((run, run[-8:], "", "RUNNING", at, "active", "", experiment)
             for at, run in enumerate(ids)))
        for table in ("metrics", "latest_metrics"):
            database.executemany(
                f"INSERT INTO {table} (key, value, timestamp, step, is_nan, run_uuid)"
                " VALUES ('x', ?, 1, 0, 0, ?)",
                ((x_and_y(number)[0], run) for number, run in enumerate(ids)))
        database.executemany("INSERT INTO params (key, value, run_uuid) VALUES ('y', ?, ?)",
                             ((x_and_y(number)[1], run) for number, run in enumerate(ids)))
        database.executemany("INSERT INTO tags (key, value, run_uuid)"
                             " VALUES ('mlflow.runName', ?, ?)", ((run[-8:], run) for run in ids))


def fill(server, runs):
    """An experiment with runs that have a metric x and a parameter y."""
    experiment = server.connect().post("experiments/create", name=f"of {runs}")["experiment_id"]
    database = os.path.join(server.folder, "mlflow.db")
    if os.path.exists(database):
        fill_database(database, experiment, runs)
        return experiment

    def make(first):
        connection = server.connect()
        for number in range(first, runs, 8):
            x, y = x_and_y(number)
            connection.post("runs/log-batch", run_id=connection.new_run(experiment),
                            metrics=[{"key": "x", "value": x, "timestamp": 1}],
                            params=[{"key": "y", "value": y}])

    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        list(pool.map(make, range(8)))
    return experiment


def searching(runs, server):
    experiment = fill(server, runs)

    def search(connection):
        got = connection.post("runs/search", experiment_ids=[experiment], max_results=100,
                              filter="metrics.x > 0.5 and params.y = 'a'",
                              order_by=["metrics.x DESC"])
        assert got["runs"]
    return search


def reading_history(server):
    """As MLflow's client does: pages of at most 25,000."""
    connection = server.connect()
    run = connection.new_run()
    for first in range(0, HISTORY, 1000):
        connection.post("runs/log-batch", run_id=run, metrics=[
            {"key": "m", "value": step / 7, "timestamp": step, "step": step}
            for step in range(first, first + 1000)])

    def read(connection):
        token, points = b"", 0
        while token is not None:
            text = connection.ask("GET", f"{API}metrics/get-history?run_id={run}&metric_key=m"
                                         f"&max_results=25000&page_token={token.decode()}")
            points += text.count(b'"step"')
            found = re.search(rb'"next_page_token": *"([^"]+)"', text)
            token = found and found.group(1)
        assert points == HISTORY
    return read


# ---- side by side ----

def amount(seconds):
    if seconds < 1e-3:
        return f"{seconds * 1e6:,.0f} µs"
    return f"{seconds * 1e3:,.1f} ms" if seconds < 1 else f"{seconds:,.1f} s"


def number(value):
    return f"{value:,.0f}" if value >= 10 else f"{value:.2g}"


def row(*cells):
    print("| " + " | ".join(cells) + " |", flush=True)


def beside(values, show, more=False):
    """All values, and how many times better the first is than each other; `more` is better."""
    ours = values[0]
    return [show(value) for value in values] + [
        number(ours / value if more else value / ours) for value in values[1:]]


def own_figures(servers):
    """Starts with a store that is there, and memory after one answer."""
    starts = [[] for _ in servers]
    for _ in range(3):
        for server, seconds in zip(servers, starts):
            server.stop()
            seconds.append(server.start())
    for server in servers:
        server.wake()
    row("start until the first answer",
        *beside([statistics.median(seconds) for seconds in starts], amount))
    row("memory when idle, MiB", *beside([server.memory_mib() for server in servers], number))


def measure(servers, name, connections, asks, rounds):
    """A row; asks: one for each server, gives (requests a second, CPU seconds for each)."""
    turns = [[ask() for ask in asks] for _ in range(rounds)]
    rates, cpus = ([statistics.median(turn[i][what] for turn in turns)
                    for i in range(len(servers))] for what in (0, 1))
    row(name, str(connections), *beside(rates, number, more=True), *beside(cpus, amount))


def compare(servers, args):
    names = [server.name for server in servers]
    times = ["times"] * (len(servers) - 1)
    for server in servers:
        server.start()
    row("", *names, *times)
    row(*["---"] * (1 + len(names + times)))
    own_figures(servers)
    print()
    row("request", "connections", *(f"{name}/s" for name in names), *times,
        *(f"CPU of {name}" for name in names), *times)
    row(*["---"] * (2 + 2 * len(names + times)))
    for name, (*_, connections) in REQUESTS.items():
        for count in connections if re.search(args.only, name) else ():
            measure(servers, name, count, [
                functools.partial(load, server, name, count, args.seconds)
                for server in servers], args.rounds)
    long = [(f"search {runs:,} runs", functools.partial(searching, runs)) for runs in args.runs]
    for name, prepare in [("history of 20,000 points", reading_history)] + long:
        if re.search(args.only, name):
            measure(servers, name, 1, [
                functools.partial(one_by_one, server, prepare(server), args.seconds)
                for server in servers], args.rounds)
    for server in servers:
        for note in server.notes:
            print(f"\n{server.name}: {note}.")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", nargs="?", default="build")
    parser.add_argument("--mlflow", metavar="COMMAND", help="starts the other server; {port} and "
                        "{folder}, an empty one, are replaced")
    parser.add_argument("--seconds", type=int, default=5, help="of each measurement")
    parser.add_argument("--rounds", type=int, default=3, help="of which the median is shown")
    parser.add_argument("--runs", type=int, nargs="*", default=[10000],
                        help="searched; one row for each number")
    parser.add_argument("--only", default="", metavar="REGEX", help="rows")
    args = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        servers = [Server("winnow", [os.path.abspath(os.path.join(args.build, "winnow")),
                                     "coordinator", "--home", "{folder}", "--listen",
                                     "tcp://127.0.0.1:*", "--http", "127.0.0.1:{port}"], folder)]
        if args.mlflow:
            servers.append(Server("MLflow", shlex.split(args.mlflow), folder))
        try:
            compare(servers, args)
        finally:
            for server in servers:
                server.stop()


if __name__ == "__main__":
    sys.exit(main())

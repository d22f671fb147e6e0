#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures what authentication and permissions cost: log-metric and search by 100 users with
1,000 grants, against a server without users and against MLflow's basic-auth app, and during a
stream of wrong tokens. The servers take turns. Needs the package wrk."""

import argparse
import base64
import collections
import contextlib
import json
import os
import re
import secrets
import sqlite3
import statistics
import subprocess
import tempfile
from collections.abc import Iterator

import tracking
from tracking import API, JSON, number, row

USERS = 100
GRANTS_PER_USER = 10
EXPERIMENTS = 20
CONNECTIONS = 16
# MLflow is measured longer, because requests that are open at the end are not counted.
MLFLOW_SECONDS = 30
# The callers take turns, and @ in the body is the request's number.
SCRIPT = """
local callers, parts, n = {%s}, {%s}, 0
request = function()
  n = n + 1
  local headers = {["Content-Type"] = "application/json",
                   ["Authorization"] = callers[n %% #callers + 1]}
  return wrk.format("POST", "%s", headers, table.concat(parts, n))
end
"""


def basic(name: str, password: str) -> str:
    return "Basic " + base64.b64encode(f"{name}:{password}".encode()).decode()


class Connection(tracking.Connection):
    def __init__(self, port: int, authorization: str) -> None:
        super().__init__(port)
        self.headers = {**JSON, "Authorization": authorization} if authorization else JSON

    def ask(self, method: str, path: str, body: str | None = None, tries: int = 1) -> bytes:
        self.http.request(method, path, body, self.headers)
        response = self.http.getresponse()
        text = response.read()
        assert response.status == 200, (path, response.status, text[:300])
        return text


class Server(tracking.Server):
    admin = ""  # the Authorization header for the setup
    experiment = ""  # that is searched
    callers: list[str]  # Authorization headers, by user

    def connect(self) -> Connection:
        return Connection(self.port, self.admin)


def grants(experiment: str, others: list[str]) -> Iterator[tuple[int, str, str]]:
    """(user, experiment, level). Some experiments are hidden from users with odd numbers."""
    for user in range(USERS):
        yield user, experiment, "EDIT"
        levels = ["READ", "EDIT", "NO_PERMISSIONS" if user % 2 else "MANAGE"]
        for i in range(GRANTS_PER_USER - 1):
            yield user, others[(user + i) % len(others)], levels[i % len(levels)]


def fill(server: Server, runs: int) -> list[str]:
    """Starts the server and creates the experiments. Returns those that are not searched."""
    server.start()
    server.experiment = tracking.fill(server, runs)
    connection = server.connect()
    return [connection.post("experiments/create", name=f"other{i}")["experiment_id"]
            for i in range(EXPERIMENTS)]


def add_winnow_users(server: Server, others: list[str]) -> None:
    connection = server.connect()
    names = {found["experiment_id"]: found["name"] for found in connection.post(
        "experiments/search", max_results=1000)["experiments"]}
    server.callers = ["Bearer " + connection.post("access/users/create", name=f"user{i}")["secret"]
                      for i in range(USERS)]
    for user, experiment, level in grants(server.experiment, others):
        connection.post("access/grants/set", subject=f"user{user}", level=level,
                        object=f"experiment:{names[experiment]}")


def add_mlflow_users(server: Server, others: list[str], password: str) -> None:
    """Directly in its database, because each request would compute scrypt."""
    with sqlite3.connect(os.path.join(server.folder, "auth.db"), timeout=60) as database:
        database.executemany(
            "INSERT INTO users (id, username, password_hash, is_admin)"
            " SELECT ?, ?, password_hash, 0 FROM users WHERE username = 'admin'",
            [(1000 + i, f"user{i}") for i in range(USERS)])
        database.executemany(
            "INSERT INTO experiment_permissions (user_id, experiment_id, permission)"
            " VALUES (1000 + ?, ?, ?)", grants(server.experiment, others))
    server.callers = [basic(f"user{i}", password) for i in range(USERS)]


def winnow_server(name: str, program: str, folder: str, *options: str) -> Server:
    return Server(name, [os.path.abspath(program), "coordinator", "--home", "{folder}", "--listen",
                         "tcp://127.0.0.1:*", "--http", "127.0.0.1:{port}", *options], folder)


def server_without_users(program: str, folder: str, token: str) -> Server:
    path = os.path.join(folder, "token")
    with open(os.open(path, os.O_WRONLY | os.O_CREAT, 0o600), "w") as file:
        file.write(token)
    server = winnow_server("baseline", program, folder, "--http-token-file", path)
    server.admin = f"Bearer {token}"
    server.callers = [server.admin] * USERS
    return server


def mlflow_server(program: str, folder: str, password: str) -> Server:
    server = Server("MLflow", [
        "env", "MLFLOW_AUTH_CONFIG_PATH={folder}/auth.ini", "MLFLOW_SERVER_ENABLE_JOB_EXECUTION=0",
        "MLFLOW_DISABLE_TELEMETRY=true", f"MLFLOW_FLASK_SERVER_SECRET_KEY={secrets.token_hex()}",
        program, "server", "--app-name", "basic-auth", "--port", "{port}",
        "--workers", str(os.cpu_count()), "--backend-store-uri", "sqlite:///{folder}/mlflow.db",
        "--artifacts-destination", "{folder}/artifacts"], folder)
    with open(os.path.join(server.folder, "auth.ini"), "w") as file:
        file.write(f"[mlflow]\ndefault_permission = READ\nadmin_username = admin\n"
                   f"admin_password = {password}\n"
                   f"database_uri = sqlite:///{server.folder}/auth.db\n")
    server.admin = basic("admin", password)
    return server


def request_of(server: Server, name: str) -> tuple[str, str]:
    if name == "search":
        return "runs/search", json.dumps({
            "experiment_ids": [server.experiment], "max_results": 100,
            "filter": "metrics.x > 0.5 and params.y = 'a'", "order_by": ["metrics.x DESC"]})
    run = server.connect().new_run(server.experiment)
    return "runs/log-metric", (
        f'{{"run_id": "{run}", "key": "m", "value": 0.5, "timestamp": 1, "step": @}}')


@contextlib.contextmanager
def wrk(server: Server, callers: list[str], request: tuple[str, str],
        seconds: int) -> Iterator[subprocess.Popen[str]]:
    path, body = request
    with tempfile.NamedTemporaryFile("w", suffix=".lua") as script:
        script.write(SCRIPT % (", ".join(map(json.dumps, callers)),
                               ", ".join(map(json.dumps, body.split("@"))), API + path))
        script.flush()
        with subprocess.Popen(["wrk", "-t1", f"-c{CONNECTIONS}", f"-d{seconds}", "--timeout", "60",
                               "-s", script.name, f"http://127.0.0.1:{server.port}"],
                              stdout=subprocess.PIPE, text=True) as process:
            yield process


def counts(process: subprocess.Popen[str]) -> tuple[int, int]:
    """Responses, and the errors among them."""
    out = process.communicate()[0]
    done = re.search(r"(\d+) requests in", out)
    errors = re.search(r"Non-2xx or 3xx responses: (\d+)", out)
    assert done, out
    return int(done.group(1)), int(errors.group(1)) if errors else 0


def rate(server: Server, callers: list[str], name: str, seconds: int) -> float:
    request = request_of(server, name)
    sample = Connection(server.port, callers[0]).ask("POST", API + request[0],
                                                     request[1].replace("@", "0"))
    assert name != "search" or json.loads(sample)["runs"], "the search found nothing"
    server.quiet_cpu_s()
    with wrk(server, callers, request, seconds) as process:
        done, errors = counts(process)
    server.quiet_cpu_s()  # its open requests would slow the next server
    assert errors == 0, f"{server.name}: {errors} of {done} {name} requests failed"
    return done / seconds if done >= CONNECTIONS else rate(server, callers, name, 4 * seconds)


def rate_during_wrong_tokens(server: Server, name: str, seconds: int) -> float:
    wrong = [f"Bearer wnw_{secrets.token_hex()}" for _ in range(USERS)]
    with wrk(server, wrong, request_of(server, "log-metric"), seconds + 2) as process:
        result = rate(server, server.callers, name, seconds)
        done, errors = counts(process)
    assert errors == done > 0, f"{errors} of {done} wrong tokens were refused"
    return result


def compare(ours: Server, baseline: Server, mlflow: Server | None, name: str,
            args: argparse.Namespace) -> None:
    """Prints the rows of one request."""
    baseline_rates = []
    rates: dict[str, list[float]] = collections.defaultdict(list)
    ratios: dict[str, list[float]] = collections.defaultdict(list)
    for _ in range(args.rounds):
        turn = {"nothing hidden": rate(ours, ours.callers[0::2], name, args.seconds)}
        baseline_rates.append(rate(baseline, baseline.callers, name, args.seconds))
        turn["some experiments hidden"] = rate(ours, ours.callers[1::2], name, args.seconds)
        turn["all, during wrong tokens"] = rate_during_wrong_tokens(ours, name, args.seconds)
        for users, value in turn.items():
            rates[users].append(value)
            ratios[users].append(value / baseline_rates[-1])
    theirs = rate(mlflow, mlflow.callers, name, MLFLOW_SECONDS) if mlflow else 0
    for users, values in rates.items():
        value = statistics.median(values)
        row(name, users, number(value), number(statistics.median(baseline_rates)),
            f"{statistics.median(ratios[users]):.2f}",
            *([number(theirs), number(value / theirs)] if mlflow else ["", ""]))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", nargs="?", default="build")
    parser.add_argument("--mlflow", metavar="PROGRAM", help="mlflow, with Flask-WTF installed")
    parser.add_argument("--seconds", type=int, default=2, help="of each measurement")
    parser.add_argument("--rounds", type=int, default=7, help="of which the median is shown")
    parser.add_argument("--runs", type=int, default=10000, help="that are searched")
    args = parser.parse_args()
    secret = secrets.token_hex()
    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as stack:
        program = os.path.join(args.build, "winnow")
        ours = winnow_server("winnow", program, folder)
        baseline = server_without_users(program, folder, secret)
        mlflow = mlflow_server(args.mlflow, folder, secret) if args.mlflow else None
        for server in filter(None, (ours, baseline, mlflow)):
            stack.callback(server.stop)
        add_winnow_users(ours, fill(ours, args.runs))
        fill(baseline, args.runs)
        if mlflow:
            add_mlflow_users(mlflow, fill(mlflow, args.runs), secret)
        row("Request", "Users", "winnow, requests/s", "No users", "Ratio", "MLflow", "Ratio")
        row(*["---"] * 7)
        for name in "log-metric", "search":
            compare(ours, baseline, mlflow, name, args)


if __name__ == "__main__":
    main()

# SPDX-License-Identifier: Apache-2.0
"""Runs `serve`, `score` and `models check` on a case, and compares the results with its own."""
import csv
import http.client
import json
import math
import re
import shlex
from typing import NamedTuple

from lab import wait_for

from .saving import NAME

VERSION = f"{NAME}/1"
DEADLINE_S = 180
# A few roundings in single precision, which XGBoost computes in.
TOLERANCE = 1e-6
METRIC_TOLERANCE = 1e-5

EQUAL, REFUSED, BROKEN, DIFFERENT = STATES = "equal", "refused", "broken", "different"


class Outcome(NamedTuple):
    """broken: a crash, a timeout, or an error without a cause."""
    state: str
    detail: str = ""


def worst(outcomes):
    return max(outcomes, key=lambda outcome: STATES.index(outcome.state))


def same(got, expected, tolerance=TOLERANCE):
    """The type counts too: 1 is neither "1" nor true."""
    if isinstance(expected, list):
        return (isinstance(got, list) and len(got) == len(expected)
                and all(same(*pair, tolerance) for pair in zip(got, expected)))
    if isinstance(expected, (str, bool)):
        return type(got) is type(expected) and got == expected
    return type(got) in (int, float) and math.isclose(got, expected, rel_tol=tolerance,
                                                      abs_tol=tolerance)


def compare(what, got, expected):
    if not isinstance(got, list) or len(got) != len(expected):
        return Outcome(DIFFERENT, f"{what}: {len(expected)} rows gave {str(got)[:200]}")
    wrong = [i for i, pair in enumerate(zip(got, expected)) if not same(*pair)]
    if not wrong:
        return Outcome(EQUAL)
    return Outcome(DIFFERENT, f"{what}: {len(wrong)} of {len(got)} rows differ; row {wrong[0] + 1} "
                   f"is {got[wrong[0]]!r}, the library's is {expected[wrong[0]]!r}")


def start(lab, *arguments):
    with open(lab.path("commands"), "a", encoding="utf-8") as file:
        print("winnow", shlex.join(arguments), "--home home", file=file)
    return lab.start(*arguments)


def failure(process):
    status = process.wait(DEADLINE_S)
    causes = re.findall(r"^winnow: (?!warning)(.+)", process.err(), re.M)
    if status > 0 and causes:
        return Outcome(REFUSED, causes[-1])
    return Outcome(BROKEN, f"exit status {status}: {process.err()[-300:]}")


def post(port, request):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=DEADLINE_S)
    try:
        connection.request("POST", "/invocations", request.body.encode(),
                           {"Content-Type": request.content_type})
        response = connection.getresponse()
        body = json.loads(response.read())
    finally:
        connection.close()
    if response.status == 200:
        return compare(request.name, body["predictions"], request.expected)
    state = REFUSED if response.status == 400 and body.get("message") else BROKEN
    return Outcome(state, f"{request.name}: {body.get('message')}")


def serve(lab, case):
    server = start(lab, "serve", VERSION, "--env", "system", "--http", "127.0.0.1:0",
                   "--web", "none")
    address = re.compile(r"serving \S+ at http://127.0.0.1:(\d+)")
    try:
        wait_for("the server", lambda: address.search(server.out()) or not server.alive(),
                 DEADLINE_S)
        if not server.alive():
            return failure(server)
        port = int(address.search(server.out()).group(1))
        return worst([post(port, request) for request in case.requests])
    finally:
        server.end()


def read_cell(cell, expected):
    """CSV has no types, so a cell is read as JSON unless a string is expected."""
    try:
        return cell if isinstance(expected, str) else json.loads(cell)
    except ValueError:
        return cell


def score(lab, case):
    process = start(lab, "score", VERSION, *case.score.arguments, "--env", "system",
                    "--replicas", "1")
    if process.wait(DEADLINE_S) != 0:
        return failure(process)
    output, expected = case.score.arguments[-1], case.score.expected
    if output.endswith(".csv"):
        got = [read_cell(row["prediction"], expected[0])
               for row in csv.DictReader(lab.lines(output))]
    else:
        got = [json.loads(line)["prediction"] for line in lab.lines(output)]
    return compare(output, got, expected)


def check(lab, case):
    process = start(lab, "models", "check", VERSION, *case.check.arguments, "--env", "system",
                    "-o", "json")
    if process.wait(DEADLINE_S) != 0 and not process.out():
        return failure(process)
    report = json.loads(process.out())
    lines = lab.winnow("artifacts", report["run_id"], "predictions.jsonl", "--to", "-").out
    rows = [json.loads(line) for line in lines.splitlines()]
    errors = [row["error"] for row in rows if row.get("error")]
    if errors:
        return Outcome(REFUSED if report["metrics"]["rejected"] else DIFFERENT, errors[0])
    outcomes = [compare("predictions", [row["prediction"] for row in rows], case.check.expected)]
    for name, expected in case.check.metrics.items():
        got = report["metrics"].get(name)
        if not same(got, expected, METRIC_TOLERANCE):
            outcomes.append(Outcome(DIFFERENT, f"{name} is {got}, scikit-learn's is {expected}"))
    return worst(outcomes)


def run(lab, case):
    """Returns the outcome of each command, and the runtimes that the commands reported."""
    if case.path:
        adding = start(lab, "models", "add", NAME, case.path)
        if adding.wait(DEADLINE_S) != 0:
            return {"add": failure(adding)}, []
    outcomes = {}
    for command in (serve, score, check) if case.check else (serve, score):
        try:
            outcomes[command.__name__] = command(lab, case)
        except (AssertionError, OSError, LookupError, ValueError) as error:
            outcomes[command.__name__] = Outcome(BROKEN, repr(error)[:300])
    errors = "".join(process.err() for process in lab.processes)
    return outcomes, sorted(set(re.findall(r"runtime: (\w+)", errors)))

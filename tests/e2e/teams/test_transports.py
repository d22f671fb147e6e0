# SPDX-License-Identifier: Apache-2.0
"""Every read of core/requests.def gives the same result with --home, --connect and HTTP."""

import hashlib
import json
import os
import re
import subprocess

from lab import TIMEOUT_S, equal, grid, main
from request_table import ROWS
from team_clients import OK, Http

FILE = '["content"]'
SCRIPT = f"echo '{FILE}' >$WINNOW_ARTIFACTS/file; echo size={{y}} value=$(({{x}} * 10 + {{y}}))"
SWEEP = {"sweep": "one"}
# A route gets each case that fills its path; `number` makes the reference that of a trial.
CASES = {
    **{name: [{}] for name in """ls runs experiments tree keys search names deleted agents pools
       gauges waiting""".split()},
    **{name: [SWEEP] for name in """trials columns curves timeline order best importance failures
       findings summary progress revisions logs outputs search_trials subject warnings
       allocation""".split()},
    **{name: [{"ref": "one"}, {"ref": "one", "number": 1}] for name in ("show", "history")},
    **{name: [{"run": "{trial}"}, {"run": "one", "number": 1}] for name in ("metrics", "log")},
    **{name: [{"run": "one"}] for name in ("descendants", "lineage", "artifacts")},
    "explain": [SWEEP, {**SWEEP, "trial": 1}],
    "rows": [{**SWEEP, "numbers": "0,2"}],
    "effects": [{**SWEEP, "parameter": "x"}],
    "plot": [{**SWEEP, "kind": "history"}, {**SWEEP, "kind": "slice", "parameter": "x"}],
    "sizes": [{"runs": "one,both"}, {"runs": "one", "together": 1}],
    "code_file": [{"run": "{trial}", "path": "train.py"}],
    "run_curves": [{"runs": "{trial}", "key": "value"}],
    "chart_runs": [{"of": "one"}, {"of": "both"}],
    "setup": [{"run": "{trial}"}],
    "results": [{"sweep": "two"}],
    "groups": [{"group_by": "params.x"}],
    "cells": [{"ref": "both"}],
    "resolve": [{"ref": "last"}],
    "events": [{"after": 0, **SWEEP}],
    "artifact_bytes": [{"hash": hashlib.sha256(f"{FILE}\n".encode()).hexdigest()}],
    "track": [{"endpoint": "RUN_GET", "request": {"run_id": "{trial}"}}],
}


def send(option, place, name, case):
    args = dict(case)
    if "number" in args:
        args["ref" if "ref" in args else "run"] += f"/{args.pop('number')}"
    result = subprocess.run([os.environ["SEND_REQUEST"], option, place, name, json.dumps(args)],
                            capture_output=True, text=True, timeout=TIMEOUT_S)
    equal(result.returncode, 0, f"{name} {option}: {result.stderr}")
    return json.loads(result.stdout)


def fits(path, case):
    return all((f"{{{key}}}" in path) == (key in case) for key in ("number", "trial"))


def get(http, path, case):
    args = dict(case)
    path = re.sub(r"\{(\w+)\}", lambda m: str(args.pop(m[1])), path)
    outcome = http.send("GET", "/api/winnow/v1/" + path, args)
    equal(outcome.kind, OK, f"{path}: {outcome.text}")
    return json.loads(outcome.text)


def test_reads_agree(lab):
    reads = [row for row in ROWS if row.is_read]
    equal({row.name for row in reads} ^ set(CASES), set(), "reads without a case")
    lab.winnow("run", lab.write("one.yaml", grid("one", script=SCRIPT)))
    lab.winnow("run", lab.write("two.yaml", grid("two", 2, 2, SCRIPT).replace(
        "objective: {metric: value, goal: max}",
        "objectives: [{metric: value, goal: max}, {metric: size, goal: min}]")))
    lab.winnow("run", lab.write("both.yaml", grid("both", 1, 1) + "\nmatrix: {m: {a: {}, b: {}}}"))
    trial = send("--home", lab.home, "resolve", {"ref": "one/2"})["run_id"]
    cases = json.loads(json.dumps(CASES).replace("{trial}", trial))
    process, url = lab.tracking()
    endpoint = process.wait_out(r"ready: (tcp://[0-9.:]+)").group(1)
    http = Http(url)
    for row in reads:
        unused = {path for _, path in row.routes}
        for case in cases[row.name]:
            expected = send("--home", lab.home, row.name, case)
            equal(send("--connect", endpoint, row.name, case), expected, f"{row.name} --connect")
            for path in (path for _, path in row.routes if fits(path, case)):
                equal(get(http, path, case), expected, path)
                unused.discard(path)
        equal(unused, set(), "routes without a case")
    equal(lab.winnow("compare", "one", "two", "--connect", endpoint).out,
          lab.winnow("compare", "one", "two").out, "compare")


main(test_reads_agree)

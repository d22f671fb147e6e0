# SPDX-License-Identifier: Apache-2.0
"""Sweep files for the tests of guesses and imports, and `winnow ask-tell` to run them."""

import contextlib
import json
import subprocess

from lab import TIMEOUT_S, WINNOW


def write_sweep(lab, name, space, more="", trials=20, objective="objective: {metric: loss}"):
    return lab.write(f"{name}.yaml", f"""sweep: 1
name: {name}
project: {{package: false}}
command: [sh, -c, "test -f $WINNOW_PARAMS && echo loss=1"]
{objective}
space: {space}
budget: {{trials: {trials}}}
{more}
""")


def ask_tell(lab, file, requests, *words):
    """The responses, and what was printed on stderr."""
    done = subprocess.run([WINNOW, "ask-tell", file, "--home", lab.home, *words],
                          input="".join(json.dumps(r) + "\n" for r in requests),
                          capture_output=True, text=True, cwd=lab.folder, env=lab.env,
                          timeout=TIMEOUT_S)
    assert done.returncode == 0, done.stderr
    return [json.loads(line) for line in done.stdout.splitlines()], done.stderr


@contextlib.contextmanager
def client(lab, file):
    """A function that sends one request and returns its response."""
    with subprocess.Popen([WINNOW, "ask-tell", file, "--home", lab.home], text=True,
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        def call(**request):
            print(json.dumps(request), file=process.stdin, flush=True)
            return json.loads(process.stdout.readline())

        yield call


def ask(lab, file, count, *words):
    """Parameters of the next trials, which stay open."""
    responses, _ = ask_tell(lab, file, [{"ask": True}] * count, *words)
    return [r["params"] for r in responses if "params" in r]


def record(lab, name, space, results, objective="objective: {metric: loss}", more=""):
    """A finished sweep of these (params, keys of the tell request)."""
    points = json.dumps([params for params, _ in results])
    file = write_sweep(lab, name, space, f"enqueue: {points}\n{more}", len(results), objective)
    requests = []
    for number, (_, told) in enumerate(results):
        requests += [{"ask": True}, {"tell": number, **told}]
    responses, _ = ask_tell(lab, file, requests)
    assert not [r for r in responses if "error" in r], responses


def params_of(lab, sweep):
    return [trial["params"] for trial in lab.json("trials", sweep)]

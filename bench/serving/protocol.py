#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Sends the same requests to `mlflow models serve` and `winnow serve`, and prints the differences.
DIR contains the downloaded models of make_models.py:

bench/serving/protocol.py build --python ENV/bin/python --models DIR
bench/serving/protocol.py build … --saved tests/golden/serving.json

The second form queries only winnow and reads MLflow's responses from the file, which --save
writes.
"""

import argparse
import collections
import json
import os
import subprocess
import sys
import tempfile
from typing import Any

import cases
import rough
import servers

Answers = dict[tuple[str, str], servers.Answer]


def refuse(word: str) -> Any:
    raise ValueError(f"{word} is not JSON")


def value(answer: servers.Answer, strict: bool) -> Any:
    """Parses a response as a client would; `strict` imitates parsers other than Python's."""
    kind = answer.kind.partition(";")[0] if answer.body else ""
    if kind != "application/json":
        return answer.status, kind
    try:
        found = json.loads(answer.body, parse_constant=refuse if strict else None)
    except ValueError as error:
        return answer.status, kind, f"unreadable: {error}"
    if answer.status >= 400 and isinstance(found, dict):
        # messages are each program's own words
        return answer.status, kind, found.get("error_code", found)
    return answer.status, kind, found


def collect(port: int, asked: list[cases.Case]) -> Answers:
    answers = {}
    for case in asked:
        answers[case.model, case.name] = servers.ask(port, case.method, case.path, case.body,
                                                     case.kind)
    return answers


def with_client(python: str, model: str, port: int) -> None:
    """Queries the server with MLflow's own client."""
    told = subprocess.run([python, os.path.join(os.path.dirname(__file__), "client.py"), model,
                           str(port)], capture_output=True, text=True, check=False,
                          env={**os.environ, **servers.QUIET})
    said = told.stdout.strip().replace("\n", "; ") or told.stderr[-500:]
    print("    its client:", said, flush=True)


def treat_badly(program: servers.Program, port: int, limited: bool) -> None:
    """Sends oversized and incomplete requests; no process may restart."""
    before = set(program.processes())
    for name, ask in (rough.ALL | ({"1 GB": rough.gigabyte} if limited else {})).items():
        print(f"    {name}: {ask(port)}", flush=True)
    ended = before - set(program.processes())
    print(f"    afterwards: ping {servers.ask(port, 'GET', '/ping').status}, "
          f"{len(ended)} processes ended, {program.memory_mib():.0f} MiB", flush=True)


def without_trace(answer: servers.Answer) -> str:
    """Removes an error's stack trace, which contains local paths."""
    text = answer.body.decode()
    if answer.status < 400 or not text.startswith("{"):
        return text
    return json.dumps({key: said for key, said in json.loads(text).items()
                       if key != "stack_trace"})


def save(path: str, version: str, asked: list[cases.Case], answers: Answers, models: str) -> None:
    """Saves the cases and the models' MLmodel files, for tests."""
    described = {}
    for model in sorted({case.model for case in asked}):
        with open(os.path.join(models, model, "MLmodel"), encoding="utf-8") as file:
            described[model] = file.read()
    rows = []
    for case in asked:
        answer = answers[case.model, case.name]
        rows.append({"model": case.model, "name": case.name, "method": case.method,
                     "path": case.path, "type": case.kind, "body": case.body.decode(),
                     "meant": case.meant, "status": answer.status, "answer_type": answer.kind,
                     "answer": without_trace(answer)})
    with open(path, "w", encoding="utf-8") as file:
        file.write(f'{{"mlflow": {json.dumps(version)},\n "models": {json.dumps(described)},\n'
                   ' "cases": [\n')
        file.write(",\n".join("  " + json.dumps(row) for row in rows))
        file.write("\n]}\n")


def load(path: str) -> Answers:
    with open(path, encoding="utf-8") as file:
        saved = json.load(file)
    return {(row["model"], row["name"]):
            servers.Answer(row["status"], row["answer_type"], row["answer"].encode())
            for row in saved["cases"]}


def short(answer: servers.Answer) -> str:
    return f"{answer.status} {answer.kind} {answer.body.decode(errors='replace')[:300]!r}"


def compare(asked: list[cases.Case], theirs: Answers, ours: Answers) -> int:
    """Returns the number of unintended differences."""
    count = collections.Counter[str]()
    for case in asked:
        key = case.model, case.name
        if value(theirs[key], False) == value(ours[key], True):
            count["equal"] += 1
            continue
        count["meant" if case.meant else "DIFFERENT"] += 1
        print(f"{'meant' if case.meant else 'DIFFERENT'}: {case.model}, {case.name}"
              f"{': ' + case.meant if case.meant else ''}\n"
              f"  asked  {case.body[:200]!r}\n"
              f"  mlflow {short(theirs[key])}\n  winnow {short(ours[key])}")
    print(", ".join(f"{number} {what}" for what, number in sorted(count.items())))
    return count["DIFFERENT"]


def more(args: argparse.Namespace, program: servers.Program, port: int, model: str) -> None:
    if model in ("iris-sklearn", "iris-xgboost", "iris-tensor", "adds"):
        print(f"{program.name}, {model}")
        with_client(args.python, model, port)
    if model == "iris-sklearn":
        treat_badly(program, port, program.name == "winnow serve")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build")
    parser.add_argument("--python", required=True, help="a Python that has mlflow")
    parser.add_argument("--models", required=True, help="directory with one directory per model")
    parser.add_argument("--only", nargs="*", help="these models")
    parser.add_argument("--save", help="query only MLflow and save its responses")
    parser.add_argument("--saved", help="read MLflow's responses from this file")
    args = parser.parse_args()

    asked = [case for case in cases.all_cases() if not args.only or case.model in args.only]
    theirs: Answers = load(args.saved) if args.saved else {}
    ours: Answers = {}
    version = ""
    with tempfile.TemporaryDirectory(prefix="winnow-protocol-") as folder:
        for model in dict.fromkeys(case.model for case in asked):
            path = os.path.join(args.models, model)
            here = [case for case in asked if case.model == model]
            if not args.saved:
                with servers.mlflow_serve(args.python, path,
                                          os.path.join(folder, "mlflow.log")) as (program, port):
                    version = servers.ask(port, "GET", "/version").body.decode()
                    theirs |= collect(port, here)
                    more(args, program, port, model)
            if not args.save:
                with servers.winnow_serve(args.build, args.python, path,
                                          os.path.join(folder, "winnow.log"),
                                          os.path.join(folder, "home")) as (program, port):
                    ours |= collect(port, here)
                    more(args, program, port, model)
    if args.save:
        save(args.save, version, asked, theirs, args.models)
        return 0
    return 1 if compare(asked, theirs, ours) else 0


if __name__ == "__main__":
    sys.exit(main())

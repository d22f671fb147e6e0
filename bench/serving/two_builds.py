#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Compares two builds: requests per second of `winnow serve`, and rows per second of `winnow
score`, for a command model, an XGBoost model in the C library and a Python model. The builds
alternate, so that both see the same load on the machine. The exit status is 1 if a ratio is
below --at-least. Needs wrk, gcc, and a Python with xgboost and scikit-learn:

bench/serving/two_builds.py build BASELINE
"""

import argparse
import contextlib
import filecmp
import functools
import os
import random
import statistics
import subprocess
import sys
import tempfile
import time
from typing import Callable

import score
import servers
import speed

REQUEST = {"dataframe_split": {"columns": ["n", "a", "b", "c"], "data": [[7, 0.5, 3.25, 2.0]]}}
SIGNATURE = score.MLMODEL[score.MLMODEL.index("signature:"):]
FILES = {
    "command/MLmodel": score.MLMODEL,
    "library/MLmodel": """flavors:
  xgboost: {data: model.json, model_class: xgboost.core.Booster}
""" + SIGNATURE,
    "python/MLmodel": """flavors:
  python_function: {loader_module: loader, code: code, data: model.pkl}
""" + SIGNATURE,
    "python/code/loader.py": """import pickle
def _load_pyfunc(path):
    with open(path, "rb") as file:
        return pickle.load(file)
""",
}
TRAIN = """import pickle, pandas, xgboost
from sklearn.linear_model import Ridge
rows = pandas.read_csv("rows.csv", nrows=2000)
target = rows.a * rows.b + rows.c
xgboost.train({"max_depth": 4}, xgboost.DMatrix(rows, target), 20).save_model("library/model.json")
with open("python/model.pkl", "wb") as file:
    pickle.dump(Ridge().fit(rows, target), file)
"""
MODELS = ("command", "library", "python")


def prepare(args: argparse.Namespace) -> None:
    """Writes the models and the rows to the current directory."""
    for path, text in FILES.items():
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with open(path, "w", encoding="ascii") as file:
            file.write(text)
    rng = random.Random(1)
    with open("rows.csv", "w", encoding="ascii") as file:
        file.write("n,a,b,c\n")
        file.writelines(f"{i},{rng.random():.6f},{rng.gauss(0, 30):.4f},{i % 13}\n"
                        for i in range(args.rows))
    subprocess.run(["cc", "-O2", "-xc", "-", "-o", "command/model"], input=score.MODEL, text=True,
                   check=True)
    subprocess.run([args.python, "-c", TRAIN], check=True)


def alternate(measurements: list[Callable[[], float]], rounds: int) -> list[float]:
    """The median of each measurement. The order is reversed in every other round."""
    rates: list[list[float]] = [[] for _ in measurements]
    for number in range(rounds):
        for measure, own in list(zip(measurements, rates))[::-1 if number % 2 else 1]:
            own.append(measure())
    return [statistics.median(own) for own in rates]


def request_rate(subject: speed.Subject, connections: int) -> float:
    return speed.load(subject, connections, 1).rate


def requests_per_second(args: argparse.Namespace, model: str) -> dict[str, list[float]]:
    with contextlib.ExitStack() as stack:
        subjects = []
        for number, build in enumerate(args.builds):
            usage = subprocess.run([f"{build}/winnow", "serve", "--help"], check=True,
                                   capture_output=True, text=True).stdout
            program, port = stack.enter_context(servers.winnow_serve(
                build, args.python, f"./{model}", f"serve-{number}.log", f"home-{number}",
                ("--web", "none") if "--web" in usage else ()))
            subjects.append(speed.Subject(program, port, "/invocations", REQUEST, 0))
        rates = {f"requests/s, {name}":
                 alternate([functools.partial(request_rate, subject, connections)
                            for subject in subjects], args.rounds)
                 for name, connections in (("1 connection", 1), ("16 connections", 16))}
    return rates


def row_rate(args: argparse.Namespace, model: str, number: int) -> float:
    """Includes the start of the workers."""
    output = f"out-{number}.csv"
    with contextlib.suppress(FileNotFoundError):
        os.remove(output)
    path = os.path.dirname(args.python) + os.pathsep + os.environ["PATH"]
    start = time.monotonic()
    done = subprocess.run([f"{args.builds[number]}/winnow", "score", f"./{model}", "rows.csv",
                           "-o", output, "--home", f"home-{number}", "--env", "system", "-q"],
                          env={**os.environ, "PATH": path}, capture_output=True, text=True)
    if done.returncode != 0:
        raise SystemExit(done.stderr)
    return float(args.rows / (time.monotonic() - start))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("builds", nargs=2, metavar="DIRECTORY",
                        help="of the program to test, then of the baseline")
    parser.add_argument("--python", default="/usr/bin/python3")
    parser.add_argument("--rows", type=int, default=500_000)
    parser.add_argument("--rounds", type=int, default=9)
    parser.add_argument("--models", nargs="+", choices=MODELS, default=MODELS)
    parser.add_argument("--at-least", type=float, default=0.9, metavar="RATIO")
    args = parser.parse_args()
    args.builds = [os.path.abspath(build) for build in args.builds]
    args.python = os.path.abspath(args.python)

    ratios = []
    with tempfile.TemporaryDirectory(prefix="winnow-compare-") as directory:
        os.chdir(directory)
        prepare(args)
        print("| Model | Measure | Build | Baseline | Ratio |\n| --- | --- | --- | --- | --- |")
        for model in args.models:
            rates = requests_per_second(args, model)
            rates["rows/s"] = alternate([functools.partial(row_rate, args, model, number)
                                         for number in (0, 1)], args.rounds)
            for name, (own, baseline) in rates.items():
                ratios.append(own / baseline)
                print(f"| {model} | {name} | {own:.0f} | {baseline:.0f} | {ratios[-1]:.2f} |",
                      flush=True)
            if not filecmp.cmp("out-0.csv", "out-1.csv", shallow=False):
                print(f"warning: the builds' outputs for '{model}' differ", file=sys.stderr)
    return 0 if min(ratios) >= args.at_least else 1


if __name__ == "__main__":
    sys.exit(main())

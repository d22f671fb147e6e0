#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Population-based training against other methods, at equal training steps.

README.md describes the method."""
import argparse
import json
import shutil
import statistics
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, Dict, List

ASHA = {"stop": {"pruner": "asha", "min": 2, "eta": 2, "max": 16}, "budget": {"trials": 26}}
PROBLEMS: Dict[str, Dict[str, Any]] = {
    "regression": {"read": "best", "rates": [1e-4, 1], "steps": 16 * 1000, "methods": {
        "pbt": {"stop": {"pruner": "pbt", "population": 16, "every": 50, "max": 1000,
                         "mutate": ["lr"]}},
        "random": {"budget": {"trials": 16}}}},
    "friedman": {"read": "last", "rates": [1e-4, 0.1], "steps": 8 * 16, "methods": {
        "pbt": {"stop": {"pruner": "pbt", "population": 8, "every": 4, "max": 16,
                         "mutate": ["lr"]}},
        "asha": ASHA,
        "asha cosine": ASHA}},
}


def within_steps(trials: List[Dict[str, Any]], steps: int) -> List[Dict[str, Any]]:
    """ASHA's first trials. A pruned one costs the steps up to its rung, a power of two."""
    taken = []
    for trial in trials:
        steps -= 2 ** (max(1, trial.get("step", 1)).bit_length() - 1)
        if steps < 0:
            break
        taken.append(trial)
    return taken


def search(winnow: str, name: str, method: str, seed: int) -> float:
    """The true error of the model that the validation loss selects."""
    problem = PROBLEMS[name]
    words = [sys.executable, f"{name}.py", str(seed), "{lr}", *method.split()[1:]]
    sweep = {"sweep": 1, "name": "s", "command": words,
             "objective": {"metric": "val_loss", "read": problem["read"]},
             "space": {"lr": {"float": problem["rates"], "scale": "log"}},
             "search": {"sampler": "random", "seed": seed},
             "run": {"checkpoint": "auto", "preload": name == "friedman"},
             **problem["methods"][method]}
    with tempfile.TemporaryDirectory() as directory:
        def call(*args: str) -> bytes:
            return subprocess.run([winnow, *args, "--home", ".winnow"], cwd=directory,
                                  capture_output=True, check=True).stdout

        shutil.copy(Path(__file__).with_name(f"{name}.py"), directory)
        Path(directory, "s.yaml").write_text(json.dumps(sweep))
        call("run", "s.yaml", "--slots", "1", "--http", "none")
        best = "best"
        if method.startswith("asha"):
            trials = within_steps(json.loads(call("trials", "s", "-o", "json")), problem["steps"])
            best = min((trial["value"], trial["run_id"]) for trial in trials
                       if trial["state"] == "finished")[1]
        shown = json.loads(call("show", "s/best" if best == "best" else best, "-o", "json"))
        return float(shown["metrics"]["error"])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("winnow", type=lambda path: str(Path(path).resolve()))
    parser.add_argument("problem", choices=PROBLEMS)
    parser.add_argument("--seeds", type=int, default=20)
    parser.add_argument("--jobs", type=int, default=2, help="concurrent sweeps")
    args = parser.parse_args()
    errors: Dict[str, List[float]] = {}
    with ThreadPoolExecutor(args.jobs) as pool:
        for method in PROBLEMS[args.problem]["methods"]:
            runs = [pool.submit(search, args.winnow, args.problem, method, seed)
                    for seed in range(args.seeds)]
            errors[method] = [run.result() for run in runs]
            wins = sum(own < other for own, other in zip(errors["pbt"], errors[method]))
            print(f"{method:12} median error {statistics.median(errors[method]):.4g}"
                  + (f", pbt is better in {wins} of {args.seeds}" if method != "pbt" else ""),
                  flush=True)


main()

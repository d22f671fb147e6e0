#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures failed trials and search quality when a region of the space always fails.

usage: failing.py BUILD [--seeds N (40)] [--trials N (100)] [--sampler NAME (auto)]

Searches each problem sequentially with `winnow ask-tell`. Prints a Markdown table with the median
and maximum number of failed trials over the seeds, and the gap to the best value outside the
failing region.
"""
import argparse
import json
import math
import os
import random
import statistics
import subprocess
import sys
import tempfile
from typing import Any, Callable, Dict, Tuple

UNIT = "{float: [0, 1]}"
Params = Dict[str, Any]
Kind = Tuple[str, str, Callable[[Params], Any],
             Callable[[Params, random.Random], Any], float]


def off(params: Params, **places: float) -> float:
    """Sum of squared distances from the given coordinates."""
    return float(sum((params[name] - place) ** 2 for name, place in places.items()))


def random_fifth(_: Params, rng: random.Random) -> bool:
    return rng.random() < 0.2


# what fails: (space, goal, value, whether it fails, best value that does not)
KINDS: Dict[str, Kind] = {
    "x > 0.6, where the best would be":
        (f"x: {UNIT}, y: {UNIT}", "max", lambda p: p["x"],
         lambda p, _: p["x"] > 0.6, 0.6),
    "the same, minimised":
        (f"x: {UNIT}, y: {UNIT}", "min", lambda p: p["x"],
         lambda p, _: p["x"] < 0.4, 0.4),
    "the same, with five parameters that matter":
        (f"x: {UNIT}, a: {UNIT}, b: {UNIT}, c: {UNIT}, d: {UNIT}", "max",
         lambda p: p["x"] - off(p, a=0.3, b=0.3, c=0.3, d=0.3) / 4,
         lambda p, _: p["x"] > 0.6, 0.6),
    "a product of two sizes":
        ("size: {int: [8, 1024], scale: log}, batch: {int: [1, 256], scale: log}, "
         "lr: {float: [1e-5, 1], scale: log}", "max",
         lambda p: (math.log2(p["size"]) + 0.5 * math.log2(p["batch"])
                    - abs(math.log10(p["lr"]) + 3)),
         lambda p, _: p["size"] * p["batch"] > 16384, 12),
    "the best of four choices":
        (f"k: [a, b, c, d], x: {UNIT}, y: {UNIT}", "max",
         lambda p: {"a": 0, "b": 0.5, "d": 0.9}[p["k"]] - off(p, x=0.3, y=0.7),
         lambda p, _: p["k"] == "c", 0.9),
    "values of a conditional parameter":
        (f"k: [small, big], layers: {{int: [1, 20], when: k == big}}, x: {UNIT}", "max",
         lambda p: p.get("layers", 0) / 20 - off(p, x=0.5),
         lambda p, _: p.get("layers", 0) > 12, 0.6),
    "a corner":
        (f"x: {UNIT}, y: {UNIT}, z: {UNIT}", "max",
         lambda p: p["x"] + p["y"] - off(p, z=0.5),
         lambda p, _: p["x"] > 0.6 and p["y"] > 0.6, 1.6),
    "a disc in the middle, with the best inside":
        (f"x: {UNIT}, y: {UNIT}", "min", lambda p: off(p, x=0.5, y=0.5),
         lambda p, _: off(p, x=0.5, y=0.5) < 0.04, 0.04),
    "all but a corner":
        (f"x: {UNIT}, y: {UNIT}", "min", lambda p: off(p, x=0.8, y=0.75),
         lambda p, _: p["x"] < 0.65 or p["y"] < 0.65, 0),
    "any fifth of the trials":
        (f"x: {UNIT}, y: {UNIT}, z: {UNIT}", "min",
         lambda p: off(p, x=0.3, y=0.7, z=0.5), random_fifth, 0),
}


def search(program: str, path: str, kind: Kind, trials: int) -> Tuple[int, float]:
    """Returns (failed trials, gap to the best possible value) for one seed."""
    _, goal, value, fails, best = kind
    study = subprocess.Popen([program, "ask-tell", path], stdin=subprocess.PIPE,
                             stdout=subprocess.PIPE, text=True)
    assert study.stdin is not None and study.stdout is not None
    to_study, answers = study.stdin, study.stdout

    def call(**request: Any) -> Any:
        to_study.write(json.dumps(request) + "\n")
        to_study.flush()
        return json.loads(answers.readline())

    rng = random.Random(1)
    failed, values = 0, []
    for _ in range(trials):
        trial = call(ask=True)
        if fails(trial["params"], rng):
            failed += 1
            call(tell=trial["trial"], state="failed")
        else:
            values.append(value(trial["params"]))
            call(tell=trial["trial"], value=values[-1])
    to_study.close()
    study.wait()
    found = (max if goal == "max" else min)(values, default=math.inf)
    return failed, abs(found - best)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("build")
    parser.add_argument("--seeds", type=int, default=40)
    parser.add_argument("--trials", type=int, default=100)
    parser.add_argument("--sampler", default="auto")
    args = parser.parse_args()
    program = os.path.join(args.build, "winnow")
    print("| failing region | failed trials, median | maximum | gap, median | maximum |")
    print("| --- | --- | --- | --- | --- |")
    with tempfile.TemporaryDirectory() as folder:
        path = os.path.join(folder, "sweep.yaml")
        for name, kind in KINDS.items():
            runs = []
            for seed in range(args.seeds):
                with open(path, "w", encoding="utf-8") as file:
                    file.write("sweep: 1\nname: s\n"
                               f"objective: {{metric: value, goal: {kind[1]}}}\n"
                               f"space: {{{kind[0]}}}\nbudget: {{trials: 100000}}\n"
                               f"search: {{sampler: {args.sampler}, seed: {seed}}}\n")
                runs.append(search(program, path, kind, args.trials))
            failed, gaps = zip(*runs)
            print(f"| {name} | {statistics.median(failed):g} | {max(failed)} "
                  f"| {statistics.median(gaps):.2g} | {max(gaps):.2g} |", flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""How often `winnow importance` is right on problems with known shares, for each combination of
sampler and pruner. Sweeps run through `winnow ask-tell`, and are analysed after 50 and 100 trials.

Seed k runs problem k modulo the number of problems, so each row of the first table covers all of
them. Exits with status 1 if the dominant parameter is first in fewer than 9 of 10 sweeps of a row,
or if a parameter without effect is reported."""

import argparse
import itertools
import json
import math
import random
import shutil
import statistics
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Callable

from importance_problems import PROBLEMS, Problem, true_shares

SAMPLERS = ("auto", "tpe")
PRUNERS = ("none", "auto", "asha")
SIZES = (50, 100)


@dataclass(frozen=True)
class Sweep:
    problem: Problem
    sampler: str
    pruner: str
    seed: int

    def home(self, root: Path, trials: int) -> Path:
        return root / f"{self.problem.name}-{self.sampler}-{self.pruner}-{self.seed}-{trials}"


@dataclass(frozen=True)
class Score:
    sweep: Sweep
    trials: int
    first: bool | None  # the dominant parameter is ranked first; None: there is none
    announced: bool  # the headline names the dominant parameter
    false: bool  # a parameter without effect is marked as important
    error: float  # the largest distance of a share from the truth
    covered: list[bool]  # for each share of 1 % or more: its interval contains the truth


def run_trial(sweep: Sweep, call: Callable[..., Any], rng: random.Random) -> None:
    problem = sweep.problem
    trial = call(ask=True)
    number, point = trial["trial"], trial["params"]
    reports = problem.reports(point)
    luck = rng.gauss(0, problem.noise)
    values = [problem.value(point, (i + 1) / reports) + luck + rng.gauss(0, problem.noise / 2)
              for i in range(reports)]
    for i, value in enumerate(values[:-1] if sweep.pruner != "none" else []):
        if call(report=number, step=(i + 1) * problem.step,
                value="nan" if math.isnan(value) else value).get("stop"):
            call(tell=number, state="pruned")
            return
    if math.isnan(values[-1]):
        call(tell=number, state="failed")
    else:
        best = problem.objective.get("read") == "best"
        call(tell=number, value=max(values) if best else values[-1])


def run_sweep(winnow: str, sweep: Sweep, root: Path) -> None:
    """Creates one home for each of SIZES."""
    stop: dict[str, Any] = {"pruner": sweep.pruner}
    if sweep.pruner == "asha":
        stop["min"] = sweep.problem.step
    file = root / "sweep.yaml"
    file.write_text(json.dumps({
        "sweep": 1, "name": "s", "objective": {"metric": "m", **sweep.problem.objective},
        "space": sweep.problem.space, "search": {"sampler": sweep.sampler, "seed": sweep.seed},
        "stop": stop, "budget": {"trials": SIZES[-1], "failures": {"first": 0, "max": 1}}}))
    home = sweep.home(root, SIZES[-1])
    rng = random.Random(sweep.seed)
    with subprocess.Popen([winnow, "ask-tell", str(file), "--home", str(home)], text=True,
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        def call(**request: Any) -> Any:
            assert process.stdin and process.stdout
            print(json.dumps(request), file=process.stdin, flush=True)
            response = json.loads(process.stdout.readline())
            assert "error" not in response, response
            return response

        for done in range(1, SIZES[-1] + 1):
            run_trial(sweep, call, rng)
            if done in SIZES[:-1]:
                shutil.copytree(home, sweep.home(root, done), dirs_exist_ok=True)


def score(winnow: str, sweep: Sweep, trials: int, root: Path, truth: dict[str, float]) -> Score:
    rows = json.loads(subprocess.run(
        [winnow, "importance", "s", "--home", str(sweep.home(root, trials)), "-o", "json"],
        capture_output=True, text=True, check=True).stdout)
    # The share of a conditional parameter is relative to its own trials.
    common = [row for row in rows if row["parameter"] in truth]
    dominant = max(truth, key=lambda name: truth[name])
    first = common[0]["parameter"] == dominant and bool(common[0]["importance"])
    return Score(
        sweep, trials, first if truth[dominant] > 0 else None,
        any(row["parameter"] == dominant and "headline" in row for row in rows),
        any(row["parameter"] in sweep.problem.inert and row.get("important") for row in rows),
        max(abs((row["importance"] or 0) - truth[row["parameter"]]) for row in common),
        [row["low"] <= truth[row["parameter"]] <= row["high"]
         for row in common if "low" in row and truth[row["parameter"]] >= 0.01])


def print_row(title: str, scores: list[Score]) -> bool:
    """Prints a row and returns whether it passes."""
    ranked = [one for one in scores if one.first is not None]
    first = sum(bool(one.first) for one in ranked)
    false = sum(one.false for one in scores)
    covered = [inside for one in scores for inside in one.covered]
    print(f"| {title} | {first} of {len(ranked)} | {sum(one.announced for one in ranked)} "
          f"| {false} of {len(scores)} | {statistics.fmean(one.error for one in scores):.2f} "
          f"| {f'{100 * statistics.fmean(covered):.0f} %' if covered else '–'} |")
    return 10 * first >= 9 * len(ranked) and false == 0


def print_tables(scores: list[Score], problems: list[Problem]) -> bool:
    head = ("| {} | ranked first | reported | false positives | error "
            "| coverage |\n" + "| --- " * 6 + "|")
    print(head.format("sampler, pruner, trials"))
    good = [print_row(", ".join(map(str, key)), [
        one for one in scores if (one.sweep.sampler, one.sweep.pruner, one.trials) == key])
        for key in itertools.product(SAMPLERS, PRUNERS, SIZES)]
    print_row("all", scores)
    print("\n" + head.format("problem"))
    for problem in problems:
        print_row(problem.name + " (held out)" * problem.held_out,
                  [one for one in scores if one.sweep.problem is problem])
    return all(good)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path, help="directory that contains winnow")
    parser.add_argument("--seeds", type=int, default=30, help="sweeps for each combination")
    parser.add_argument("--first-seed", type=int, default=1000,
                        help="the method was chosen on seeds below 1000")
    parser.add_argument("--only", nargs="+", metavar="PROBLEM", help="skip the other problems")
    parser.add_argument("--keep", type=Path, metavar="DIR",
                        help="keep the sweeps here, and reuse those that exist")
    args = parser.parse_args()
    winnow = str(args.build / "winnow")
    seeds = range(args.first_seed, args.first_seed + args.seeds)
    names = {PROBLEMS[seed % len(PROBLEMS)].name for seed in seeds}
    problems = [one for one in PROBLEMS if one.name in names.intersection(args.only or names)]
    truths = {problem.name: true_shares(problem) for problem in problems}
    scores = []
    for seed, sampler, pruner in itertools.product(seeds, SAMPLERS, PRUNERS):
        sweep = Sweep(PROBLEMS[seed % len(PROBLEMS)], sampler, pruner, seed)
        if sweep.problem.name not in truths:
            continue
        with tempfile.TemporaryDirectory() as temporary:
            root = args.keep or Path(temporary)
            root.mkdir(parents=True, exist_ok=True)
            if not sweep.home(root, SIZES[-1]).exists():
                run_sweep(winnow, sweep, root)
            scores += [score(winnow, sweep, trials, root, truths[sweep.problem.name])
                       for trials in SIZES]
    return 0 if print_tables(scores, problems) else 1


if __name__ == "__main__":
    sys.exit(main())

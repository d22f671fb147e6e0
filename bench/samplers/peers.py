# SPDX-License-Identifier: Apache-2.0
"""Samplers of other programs on the problems of bench_samplers, which are served over a
pipe (`bench_samplers serve`), so that they are defined once."""
import argparse
import importlib
import json
import os
import random
import subprocess
import sys
import types
import warnings
from typing import Any, Dict, List, Optional, Tuple

MARKS = (25, 50, 100, 200, 400, 800)


Param = Dict[str, Any]  # as `bench_samplers serve` describes it


def more_problems(args: argparse.Namespace) -> List[str]:
    """Words for bench_samplers that add to the functions."""
    words = ["--tables", args.tables] if args.tables else []
    return words + (["--made", args.made] if args.made else [])


def problems(args: argparse.Namespace) -> Dict[str, float]:
    """{name: least value}."""
    out = subprocess.run([os.path.join(args.build, "bench_samplers"), "list"]
                         + more_problems(args),
                         stdout=subprocess.PIPE, check=True, text=True)
    return {name: float(least)
            for name, least in (line.split() for line in out.stdout.splitlines())}


class Problem:
    """A problem served by bench_samplers."""

    def __init__(self, build: str, name: str, words: List[str]) -> None:
        self.process = subprocess.Popen(
            [os.path.join(build, "bench_samplers"), "serve"] + words
            + ["--problems", name], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            text=True, bufsize=1)
        self.space: List[Param] = json.loads(self.answer())
        self.by_name = {param["name"]: param for param in self.space}

    def answer(self) -> str:
        assert self.process.stdout is not None
        return self.process.stdout.readline()

    def is_active(self, param: Param, values: Dict[str, Any]) -> bool:
        """`when` of these problems is `PARENT == CHOICE`."""
        if param["when"] is None:
            return True
        parent, choice = param["when"].split(" == ")
        labels = self.by_name[parent]["labels"]
        return parent in values and bool(
            labels[values[parent]] == choice.strip("'\""))

    def ask(self, values: Dict[str, Any], request: Dict[str, Any]) -> List[float]:
        """The response for the point {name: internal value}."""
        x: List[Any] = [None] * len(self.space)
        for name, value in values.items():
            x[self.by_name[name]["at"]] = value
        assert self.process.stdin is not None
        self.process.stdin.write(json.dumps({"x": x, **request}) + "\n")
        return [float(value) for value in json.loads(self.answer())]

    def value(self, values: Dict[str, Any], draw: Optional[int]) -> Tuple[float, float]:
        """(value told, value judged by)."""
        told, mean = self.ask(values, {} if draw is None else {"draw": draw})
        return told, mean

    def curve(self, values: Dict[str, Any], draw: int) -> List[float]:
        """What a training reports, step by step."""
        return self.ask(values, {"draw": draw, "curve": True})

    def train(self, values: Dict[str, Any], draw: int) -> Tuple[float, float, float]:
        """(value told, true regret, seconds) of a noisy trial."""
        told, regret, seconds = self.ask(values, {"draw": draw, "train": True})
        return told, regret, seconds

    def close(self) -> None:
        assert self.process.stdin is not None
        self.process.stdin.close()
        self.process.wait()


class Peer:
    """A sampler of Optuna, or of Rustuna, which has the same interface. `path` is the
    folder the module lies in, or "installed". Ordered choices are choices to them."""

    KINDS = {"tpe": "TPESampler", "cmaes": "CmaEsSampler", "gp": "GPSampler",
             "random": "RandomSampler"}

    def __init__(self, module: str, path: str, kind: str, multivariate: bool) -> None:
        if path != "installed":
            sys.path.insert(0, path)
        self.module: types.ModuleType = importlib.import_module(module)
        warnings.simplefilter("ignore")
        if hasattr(self.module, "logging"):
            self.module.logging.set_verbosity(self.module.logging.ERROR)
        self.options = {"multivariate": True, "group": True} if multivariate else {}
        self.sampler = getattr(self.module.samplers, self.KINDS[kind])
        self.label = "%s %s %s%s" % (module, getattr(self.module, "__version__", "?"),
                                     kind, " multivariate" if multivariate else "")

    def start(self, seed: int, pruner: Any = None) -> Any:
        return self.module.create_study(sampler=self.sampler(seed=seed, **self.options),
                                        pruner=pruner)

    def ask(self, study: Any, problem: Problem) -> Tuple[Any, Dict[str, Any]]:
        trial = study.ask()
        values: Dict[str, Any] = {}
        for param in problem.space:
            if problem.is_active(param, values):
                values[param["name"]] = suggest(trial, param)
        return trial, values

    def tell(self, study: Any, trial: Any, value: float) -> None:
        study.tell(trial, value)


def suggest(trial: Any, param: Param) -> Any:
    name, low, high = param["name"], param["low"], param["high"]
    if param["kind"] == "choice":
        return trial.suggest_categorical(name, list(range(param["choices"])))
    if param["kind"] == "int":
        return trial.suggest_int(name, int(low), int(high), log=param["log"],
                                 step=int(param["step"] or 1))
    return trial.suggest_float(name, low, high, log=param["log"],
                               step=param["step"] or None)


def run_seed(peer: Peer, problem: Problem, seed: int,
             args: argparse.Namespace) -> Dict[str, float]:
    """{mark: best value}, with P trials open as bench_samplers does it."""
    study = peer.start(seed)
    noise, durations = random.Random(seed), random.Random("duration%d" % seed)
    waiting: List[Tuple[float, int, Any, Dict[str, Any]]] = []
    asked, now, told = 0, 0.0, 0
    best_told, best = float("inf"), float("inf")
    best_at: Dict[str, float] = {}
    while told < args.trials:
        while len(waiting) < args.peer_outstanding and asked < args.trials:
            trial, values = peer.ask(study, problem)
            lasts = durations.uniform(0.5, 1.5) if args.order == "random" else 1.0
            waiting.append((now + lasts, asked, trial, values))
            asked += 1
        waiting.sort(key=lambda item: item[:2])
        now, _, trial, values = waiting.pop(0)
        value, mean = problem.value(values, noise.getrandbits(31) if args.noise else None)
        peer.tell(study, trial, value)
        told += 1
        if value < best_told:
            best_told, best = value, mean
        if told in MARKS:
            best_at[str(told)] = best
    return best_at


def train(peer: Peer, study: Any, values: List[float], trial: Any) -> int:
    """Reports until the pruner stops the trial or it ends; gives the steps it took."""
    for step, value in enumerate(values[:-1], 1):
        trial.report(value, step)
        if trial.should_prune():
            study.tell(trial, state=peer.module.trial.TrialState.PRUNED)
            return step
    peer.tell(study, trial, values[-1])
    return len(values)


def run_trainings(peer: Peer, problem: Problem, seed: int,
                  args: argparse.Namespace) -> Dict[str, float]:
    """{mark: best value}, where marks count the steps of so many whole trainings."""
    pruners = peer.module.pruners
    pruner = (pruners.HyperbandPruner(max_resource=81) if args.peer_stop == "hyperband"
              else pruners.NopPruner())
    study = peer.start(seed, pruner)
    best, steps, asked = float("inf"), 0, 0
    best_at: Dict[str, float] = {}
    while len(best_at) < sum(mark <= args.trials for mark in MARKS):
        trial, point = peer.ask(study, problem)
        values = problem.curve(point, seed << 20 | asked)
        asked += 1
        took = train(peer, study, values, trial)
        steps += took
        before, best = best, min(best, values[-1]) if took == len(values) else best
        for mark in MARKS:
            if mark * len(values) <= steps and mark <= args.trials:
                exact = mark * len(values) == steps
                best_at.setdefault(str(mark), best if exact else before)
    return best_at


def run(peer: Peer, args: argparse.Namespace) -> Dict[str, Dict[str, Any]]:
    """Results of the peer in the form of bench_samplers."""
    known = problems(args)
    wanted = args.problems.split(",") if args.problems else list(known)
    first, last = (int(part) for part in args.peer_seeds.split(".."))
    results: Dict[str, Dict[str, Any]] = {}
    for name in wanted:
        problem = Problem(args.build, name, more_problems(args))
        one = run_trainings if args.peer_stop else run_seed
        rows = [one(peer, problem, seed, args) for seed in range(first, last + 1)]
        problem.close()
        results[name] = {peer.label: {
            "seeds": len(rows), "least": known[name],
            "best": {mark: [row[mark] for row in rows] for mark in rows[0]}}}
        print("%s: %s done" % (peer.label, name), file=sys.stderr)
    return results

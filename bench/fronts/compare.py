#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Compares the hypervolume of winnow's and Optuna's samplers on multi-objective problems.

usage: compare.py BUILD [--samplers tpe,optuna-tpe,optuna-nsga2] [--problems A,B,…]
                  [--seeds A..B (1..10)] [--trials N (500)] [--outstanding N (1)]
                  [--save FILE] [--kept FILE]

A sampler is one of winnow's, optionally with options (tpe:gamma=0.2), or optuna-tpe, optuna-nsga2
or optuna-random, which need Optuna. The problem `trees` needs xgboost and scikit-learn. BUILD
contains libwinnow.so. --save adds results to a file and reuses those already in it; --kept caches
the evaluations of `trees`. See README.md.
"""
import argparse
import ctypes
import importlib
import json
import os
import sys
from typing import Any, Callable, Dict, List, Sequence, Tuple

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from problems import PROBLEMS, Param, Point, Problem  # noqa: E402

MARKS = (100, 200, 500)
Results = Dict[str, Dict[str, Dict[str, Dict[str, float]]]]


# ---- volumes ----

def area(points: List[Tuple[float, float]], reference: Sequence[float]) -> float:
    total, least = 0.0, reference[1]
    for x, y in sorted(points):
        if x < reference[0] and y < least:
            total += (reference[0] - x) * (least - y)
            least = y
    return total


def volume(values: List[Sequence[float]], reference: Sequence[float]) -> float:
    """Hypervolume for two or three objectives."""
    if len(reference) == 2:
        return area([(v[0], v[1]) for v in values], reference)
    total, below = 0.0, sorted(values, key=lambda v: v[2])
    for i, value in enumerate(below):
        above = min(below[i + 1][2] if i + 1 < len(below) else reference[2], reference[2])
        if value[2] < above:
            total += (above - value[2]) * area([(v[0], v[1]) for v in below[:i + 1]],
                                               reference)
    return total


# ---- samplers ----

class Err(ctypes.Structure):
    _fields_ = [("code", ctypes.c_int), ("msg", ctypes.c_char * 240)]


class Winnow:
    """Wraps a study from samplers/sampler.h."""

    def __init__(self, build: str, sampler: str, seed: int, problem: Problem) -> None:
        self.lib = ctypes.CDLL(os.path.join(build, "samplers", "libwinnow.so"))
        self.lib.winnow_study_json.restype = ctypes.c_void_p
        name, *options = sampler.split(":")
        search = ", ".join([f"sampler: {name}", f"seed: {seed}"]
                           + [option.replace("=", ": ") for option in options])
        objectives = ", ".join(f"{{metric: y{i}}}" for i in range(problem.objectives))
        text = (f"objectives: [{objectives}]\nsearch: {{{search}}}\nspace:\n"
                + "".join(f"  {param.text()}\n" for param in problem.params))
        self.study, self.err = ctypes.c_void_p(), Err()
        self.must(self.lib.winnow_study_create(text.encode(), 0, ctypes.byref(self.study),
                                               ctypes.byref(self.err)))

    def must(self, code: int) -> None:
        if code != 0:
            sys.exit("compare.py: " + self.err.msg.decode())

    def ask(self) -> Tuple[int, Point]:
        trial = ctypes.c_uint32()
        self.must(self.lib.winnow_study_ask(self.study, ctypes.byref(trial),
                                            ctypes.byref(self.err)))
        text = self.lib.winnow_study_json(self.study, trial)
        point: Point = json.loads(ctypes.string_at(text))
        ctypes.CDLL(None).free(ctypes.c_void_p(text))
        return trial.value, point

    def tell(self, trial: int, values: Sequence[float]) -> None:
        array = (ctypes.c_double * len(values))(*values)
        self.must(self.lib.winnow_study_tell_all(
            self.study, trial, array, ctypes.c_size_t(len(values)),
            ctypes.byref(self.err)))


class Optuna:
    def __init__(self, sampler: str, seed: int, problem: Problem) -> None:
        optuna = importlib.import_module("optuna")
        optuna.logging.set_verbosity(optuna.logging.ERROR)
        samplers: Dict[str, Callable[..., Any]] = {
            "optuna-tpe": optuna.samplers.TPESampler,
            "optuna-nsga2": optuna.samplers.NSGAIISampler,
            "optuna-random": optuna.samplers.RandomSampler}
        self.params = problem.params
        self.study = optuna.create_study(directions=["minimize"] * problem.objectives,
                                         sampler=samplers[sampler](seed=seed))

    @staticmethod
    def suggest(trial: Any, param: Param) -> Any:
        if param.kind == "choice":
            return trial.suggest_categorical(param.name, param.of)
        suggest = trial.suggest_int if param.kind == "int" else trial.suggest_float
        return suggest(param.name, *param.of, log=param.log)

    def ask(self) -> Tuple[Any, Point]:
        trial = self.study.ask()
        point: Point = {}
        for param in self.params:
            if param.is_active(point):
                point[param.name] = self.suggest(trial, param)
        return trial, point

    def tell(self, trial: Any, values: Sequence[float]) -> None:
        self.study.tell(trial, list(values))


def run(args: argparse.Namespace, sampler: str, problem: Problem, seed: int
        ) -> Dict[str, float]:
    """Returns {number of trials: hypervolume}."""
    study: Any = (Optuna(sampler, seed, problem) if sampler.startswith("optuna-")
                  else Winnow(args.build, sampler, seed, problem))
    values: List[Sequence[float]] = []
    volumes = {}
    asked: List[Tuple[Any, Point]] = []
    while len(values) < args.trials:
        while len(asked) < min(args.outstanding, args.trials - len(values)):
            asked.append(study.ask())
        trial, point = asked.pop(0)
        values.append(problem.value(point))
        study.tell(trial, values[-1])
        if len(values) in MARKS:
            volumes[str(len(values))] = volume(values, problem.reference)
    return volumes


# ---- the table ----

def better(ours: Sequence[float], theirs: Sequence[float]) -> float:
    """Probability that one of our runs beats one of theirs; ties count as half."""
    return sum((a > b) + (a == b) / 2 for a in ours for b in theirs) / (
        len(ours) * len(theirs))


def table(results: Results, names: List[str], samplers: List[str], seeds: List[str]
          ) -> None:
    print("| problem | trials | " + " | ".join(samplers) + " |")
    print("| --- | --- |" + " --- |" * len(samplers))
    for name in names:
        for mark in map(str, MARKS):
            cells: List[str] = []
            first: List[float] = []
            for sampler in samplers:
                runs = results[name][sampler]
                got = [runs[seed][mark] for seed in seeds if mark in runs.get(seed, {})]
                first = first or got
                if got:
                    cells.append(f"{sum(got) / len(got):.4f}"
                                 + (f", P {better(first, got):.2f}" if cells else ""))
            if cells:
                print(f"| {name} | {mark} | " + " | ".join(cells) + " |")


def main() -> None:
    p = argparse.ArgumentParser(usage=(__doc__ or "").split("usage: ", 1)[1])
    p.add_argument("build")
    for name, preset in (("samplers", "tpe,optuna-tpe,optuna-nsga2"), ("save", ""),
                         ("problems", ",".join(PROBLEMS)), ("seeds", "1..10"),
                         ("kept", "trees.jsonl")):
        p.add_argument("--" + name, default=preset)
    p.add_argument("--trials", type=int, default=500)
    p.add_argument("--outstanding", type=int, default=1)
    args = p.parse_args()
    names, samplers = args.problems.split(","), args.samplers.split(",")
    first, last = map(int, args.seeds.split(".."))
    seeds = [str(seed) for seed in range(first, last + 1)]
    results: Results = {}
    if args.save and os.path.exists(args.save):
        with open(args.save, encoding="utf-8") as file:
            results = json.load(file)
    for name in names:
        if name == "trees":
            import trees
            PROBLEMS[name] = trees.problem(args.kept)
        for sampler in samplers:
            runs = results.setdefault(name, {}).setdefault(sampler, {})
            for seed in seeds:
                if str(args.trials) not in runs.get(seed, {}):
                    runs[seed] = run(args, sampler, PROBLEMS[name], int(seed))
            if args.save:
                with open(args.save, "w", encoding="utf-8") as file:
                    json.dump(results, file)
    table(results, names, samplers, seeds)


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Time to the same result on real trainings: a fidelity against no pruning, pruning and Optuna.

README.md describes the method. The clock's unit is the mean CPU time of a full trial."""
import argparse
import heapq
import json
import math
import random
import statistics
import subprocess
import tempfile
import time
from importlib import import_module
from pathlib import Path
from typing import Any, Dict, Iterator, List, Tuple

Point = Dict[str, Any]
Curve = Iterator[float]  # trains one step, then yields the validation loss
Results = List[Tuple[float, float]]  # the clock and loss of a sweep's full trials
METHODS = ("fidelity", "auto", "pruner", "optuna")
UNIT_S = 60  # winnow is given a minute for each unit


class Trees:
    space = {"eta": (0.01, 1.0, True), "max_depth": (2, 10, False), "lambda": (1e-3, 100.0, True),
             "min_child_weight": (1.0, 64.0, True), "subsample": (0.5, 1.0, False),
             "colsample_bytree": (0.3, 1.0, False)}
    fidelity = {"share": {"float": [0.1, 1], "fidelity": True}}

    def __init__(self, size: int) -> None:
        self.steps, self.rows = 50, 8000 * size
        self.x, self.y = import_module("sklearn.datasets").make_classification(
            self.rows + 2000, 20, n_informative=12, n_clusters_per_class=8, random_state=0)

    def train(self, point: Point, seed: int) -> Curve:
        xgb = import_module("xgboost")
        rows = round(self.rows * point.get("share", 1))
        train = xgb.DMatrix(self.x[:rows], self.y[:rows], nthread=1)
        valid = xgb.DMatrix(self.x[self.rows:], self.y[self.rows:], nthread=1)
        model = xgb.Booster({"objective": "binary:logistic", "nthread": 1, "seed": seed,
                             **{name: point[name] for name in self.space}}, [train, valid])
        for step in range(self.steps):
            model.update(train, step)
            yield float(model.eval(valid).split(":")[-1])


class Network:
    space = {"lr": (1e-4, 0.1, True), "weight_decay": (1e-6, 0.1, True), "layers": (1, 3, False),
             "width": (16, 256, True), "dropout": (0.0, 0.5, False), "batch": (32, 256, True)}

    def __init__(self, size: int) -> None:
        self.steps = 18 * size
        self.fidelity = {"epochs": {"int": [2, self.steps], "fidelity": True}}
        torch = import_module("torch")
        torch.set_num_threads(1)
        x, y = import_module("sklearn.datasets").load_digits(return_X_y=True)
        self.x, self.y = torch.tensor(x / 16).float(), torch.tensor(y)

    def train(self, point: Point, seed: int) -> Curve:
        torch, nn = import_module("torch"), import_module("torch.nn")
        torch.default_generator.manual_seed(seed)
        widths = [64] + [point["width"]] * point["layers"]
        model = nn.Sequential(*(layer for pair in zip(widths, widths[1:]) for layer in (
            nn.Linear(*pair), nn.ReLU(), nn.Dropout(point["dropout"]))), nn.Linear(widths[-1], 10))
        optimizer = torch.optim.AdamW(model.parameters(), point["lr"],
                                      weight_decay=point["weight_decay"])
        for _ in range(point.get("epochs", self.steps)):
            model.train()
            for rows in torch.randperm(1000).split(point["batch"]):
                optimizer.zero_grad()
                nn.functional.cross_entropy(model(self.x[rows]), self.y[rows]).backward()
                optimizer.step()
            model.eval()
            yield nn.functional.cross_entropy(model(self.x[1000:]), self.y[1000:]).item()


class Winnow:
    def __init__(self, program: str, problem: Any, method: str, seed: int, end: float) -> None:
        space = {name: {type(low).__name__: [low, high], "scale": "log" if log else "linear"}
                 for name, (low, high, log) in problem.space.items()}
        file = {"sweep": 1, "name": method, "objective": {"metric": "loss", "goal": "min"},
                "space": space, "search": {"sampler": "auto", "seed": seed}}
        if method == "fidelity":
            file.update(space=space | problem.fidelity, budget={"time": f"{end * UNIT_S:.0f}s"})
        if method == "pruner":
            file.update(stop={"pruner": "auto"})
        if method == "asha":
            file.update(search={"sampler": "random", "seed": seed}, stop={"pruner": "asha"})
        self.pruning, self.directory = "stop" in file, tempfile.TemporaryDirectory()
        path = Path(self.directory.name, "sweep.yaml")
        path.write_text(json.dumps(file))
        self.process: Any = subprocess.Popen([program, "ask-tell", path], text=True, bufsize=1,
                                             stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def request(self, **fields: Any) -> Any:
        self.process.stdin.write(json.dumps(fields) + "\n")
        response = json.loads(self.process.stdout.readline())
        if "error" in response:
            raise SystemExit(response["error"])
        return response

    def ask(self, clock: float) -> Tuple[int, Point]:
        response = self.request(ask=True, clock=clock * UNIT_S)
        return response["trial"], response["params"]

    def prunes(self, trial: int, step: int, loss: float) -> bool:
        value = loss if math.isfinite(loss) else "NaN"
        return self.pruning and self.request(report=trial, step=step, value=value)["stop"]

    def fail(self, trial: int) -> None:
        self.request(tell=trial, state="failed")

    def tell(self, trial: int, loss: float, pruned: bool, duration: float) -> None:
        outcome: Point = {"state": "pruned"} if pruned else {"value": loss}
        self.request(tell=trial, seconds=duration * UNIT_S, **outcome)

    def close(self) -> None:
        self.process.communicate()
        self.directory.cleanup()


class Optuna:
    def __init__(self, problem: Any, seed: int, defaults: bool = False) -> None:
        self.optuna = optuna = import_module("optuna")
        optuna.logging.set_verbosity(optuna.logging.ERROR)
        self.space = problem.space
        self.trials: List[Any] = []
        if defaults:
            self.study = optuna.create_study(sampler=optuna.samplers.TPESampler(seed=seed))
            return
        self.study = optuna.create_study(  # the name assigns trials to brackets
            study_name=str(seed), sampler=optuna.samplers.TPESampler(seed=seed, constant_liar=True),
            pruner=optuna.pruners.HyperbandPruner(max_resource=problem.steps))

    def ask(self, clock: float) -> Tuple[int, Point]:
        trial = self.study.ask()
        self.trials.append(trial)
        for name, (low, high, log) in self.space.items():
            getattr(trial, f"suggest_{type(low).__name__}")(name, low, high, log=log)
        return trial.number, trial.params

    def prunes(self, trial: int, step: int, loss: float) -> bool:
        self.trials[trial].report(loss, step)
        return bool(self.trials[trial].should_prune())

    def fail(self, trial: int) -> None:
        self.study.tell(trial, state=self.optuna.trial.TrialState.FAIL)

    def tell(self, trial: int, loss: float, pruned: bool, duration: float) -> None:
        self.study.tell(trial, *((None, self.optuna.trial.TrialState.PRUNED) if pruned else [loss]))

    def close(self) -> None:
        pass


def mean_seconds(problem: Any) -> float:
    points = [Optuna(problem, seed).ask(0)[1] for seed in range(21)]  # first points are random
    list(problem.train(points.pop(), 0))  # loads the libraries
    start = time.process_time()
    for point in points:
        list(problem.train(point, 0))
    return (time.process_time() - start) / len(points)


def sweep(study: Any, problem: Any, seed: int, workers: int, end: float, unit: float) -> Results:
    events: List[Any] = []
    results: Results = []
    now = 0.0

    def advance(trial: int, step: int, start: float, point: Point, curve: Curve) -> None:
        before = time.process_time()
        loss = next(curve)
        clock = now + (time.process_time() - before) / unit
        heapq.heappush(events, (clock, trial, step + 1, start, point, curve, loss))

    while True:
        while len(events) < workers:
            trial, point = study.ask(now)
            advance(trial, 0, now, point, problem.train(point, 10000 * seed + trial))
        now, trial, step, start, point, curve, loss = heapq.heappop(events)
        if now >= end:
            study.close()
            return results
        pruned = study.prunes(trial, step, loss)
        finished = step == point.get("epochs", problem.steps)
        if not finished and not pruned:
            advance(trial, step, start, point, curve)
            continue
        study.tell(trial, loss, not finished, now - start)
        if step == problem.steps and point.get("share", 1) == 1:
            results.append((now, loss))


def measure(ours: List[Results], theirs: List[Results], end: float, most: float) -> List[float]:
    """Their median loss at `end` and at `most` times that, and their time to our median loss."""
    def loss(sweeps: List[Results], clock: float) -> float:
        return statistics.median(min((v for t, v in one if t <= clock), default=math.inf)
                                 for one in sweeps)
    target = loss(ours, end)
    times = sorted(t / end for one in theirs for t, _ in one)
    return [loss(theirs, end), loss(theirs, end * most),
            next((t for t in times if loss(theirs, t * end) <= target), most)]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("winnow")
    parser.add_argument("problem", choices=("xgboost", "torch"))
    parser.add_argument("results", type=Path, help="a JSON file; sweeps in it are not run again")
    for name, default, text in (("seeds", 10, "sweeps of each method"), ("workers", 4, "simulated"),
                                ("compute", 20, "the fidelity's budget, in mean full trials"),
                                ("longer", 2, "factor on that budget for the other methods"),
                                ("size", 1, "factor on the rows or epochs")):
        parser.add_argument(f"--{name}", type=int, default=default, help=f"{text} ({default})")
    args = parser.parse_args()
    problem = (Trees if args.problem == "xgboost" else Network)(args.size)
    saved: Any = (json.loads(args.results.read_text()) if args.results.exists()
                  else {"unit": mean_seconds(problem), **{method: [] for method in METHODS}})
    end = args.compute / args.workers
    for seed in range(len(saved["fidelity"]), args.seeds):
        for method in METHODS:
            study = (Optuna(problem, seed) if method == "optuna"
                     else Winnow(args.winnow, problem, method, seed, end))
            limit = end if method == "fidelity" else end * args.longer
            saved[method].append(sweep(study, problem, seed, args.workers, limit, saved["unit"]))
        args.results.write_text(json.dumps(saved))
    ours, rng = saved["fidelity"], random.Random(0)
    print(f"{len(ours)} seeds; a full trial takes {saved['unit']:.2f} s")
    print(f"| Method | Loss at T | Loss at {args.longer} T | Time to the same loss, in T |")
    for method in METHODS:
        draws = [rng.choices(range(len(ours)), k=len(ours)) for _ in range(200)]
        samples = [measure([ours[i] for i in draw], [saved[method][i] for i in draw], end,
                           args.longer) for draw in draws]
        cells = zip(measure(ours, saved[method], end, args.longer), zip(*samples))
        print(f"| {method} |", *(f"{v:.3f} ± {statistics.stdev(s):.3f} |" for v, s in cells))


if __name__ == "__main__":
    main()

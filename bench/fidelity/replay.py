#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Time to the same result on recorded trainings: winnow against Optuna and random search with ASHA.

README.md describes the method. Compute is counted in mean full trainings, over all workers."""
import argparse
import heapq
import json
import math
import statistics
from pathlib import Path
from typing import Any

from recordings import Recording, Training, load, numpy
from same_result import Optuna, Results, Winnow

OURS, PEERS = "pruner", {"optuna": "Optuna", "asha": "ASHA"}
START = 0.03  # the compute that starting a trial costs
LONGER = 3  # each sweep runs for this many times the compute at which results are compared
FACTORS = LONGER ** numpy.linspace(-1, 1, 121)


def sweep(study: Optuna | Winnow, recording: Recording, workers: int, compute: float) -> Results:
    """Returns the compute so far and the loss for each finished trial."""
    events: list[tuple[float, int, int, float, Training]] = []
    results: Results = []
    now = 0.0

    def schedule(trial: int, step: int, start: float, training: Training) -> None:
        clock = start + START + training.cost * step / training.reports
        heapq.heappush(events, (clock, trial, step, start, training))

    while True:
        while len(events) < workers:
            trial, point = study.ask(now)
            schedule(trial, 1, now, recording.nearest(point))
        now, trial, step, start, training = heapq.heappop(events)
        if now * workers > compute:
            study.close()
            return results
        loss = training.losses[step - 1]
        pruned = study.prunes(trial, step, loss) and step < training.reports
        if pruned:
            study.tell(trial, loss, True, now - start)
        elif math.isnan(loss):
            study.fail(trial)
        elif step < training.reports:
            schedule(trial, step + 1, start, training)
        else:
            study.tell(trial, loss, False, now - start)
            results.append((now * workers, loss))


def best_losses(sweeps: list[Results], computes: Any) -> Any:
    return numpy.array([[min((loss for used, loss in results if used <= compute), default=math.inf)
                         for compute in computes] for results in sweeps])


def wins(first: list[Results], second: list[Results], compute: float) -> Any:
    """The first side's score (1, 0.5 or 0), by both seeds and the second's factor on `compute`."""
    one, other = best_losses(first, [compute])[:, None], best_losses(second, compute * FACTORS)
    return (one < other) + (one == other) / 2


def bootstrap(problems: list[Any]) -> Any:
    """The mean of the problems' `wins` by factor, followed by resamples of problems and seeds."""
    rng = numpy.random.default_rng(0)

    def draw(items: Any) -> Any:
        return rng.integers(len(items), size=len(items))

    def resample(table: Any) -> Any:
        return table[draw(table)][:, draw(table[0])].mean(axis=(0, 1))

    return numpy.array([numpy.mean(problems, axis=(0, 1, 2))] + [
        numpy.mean([resample(problems[i]) for i in draw(problems)], axis=0) for _ in range(1000)])


def tie(chances: Any, power: int) -> str:
    """The least factor at which the second side ties, to that power, within the FACTORS."""
    factor, *samples = (float(next(iter(FACTORS[row <= 0.5]), FACTORS[-1])) ** power
                        for row in chances)
    if math.isclose(max(factor, 1 / factor), LONGER):
        return f"{factor:.2g} or {'more' if factor > 1 else 'less'}"
    return f"{factor:.2f} ± {statistics.stdev(samples):.2f}"


def cells(problems: list[dict[str, list[Results]]], peer: str, seeds: int, compute: float) -> str:
    def chances(first: str, second: str) -> Any:
        return bootstrap([wins(sweeps[first][:seeds], sweeps[second][:seeds], compute)
                          for sweeps in problems])

    ours = chances(OURS, peer)
    equal = ours[:, len(FACTORS) // 2]
    return (f"{equal[0]:.2f} ± {equal[1:].std():.2f} | {tie(chances(peer, OURS), -1)}"
            f" | {tie(ours, 1)} |")


def report(saved: Any, seeds: int, compute: float) -> None:
    print("| Problem |", *(f"P vs. {peer} | Speed-up | Catch-up |" for peer in PEERS.values()))
    print("| --- " * (1 + 3 * len(PEERS)) + "|")
    rows = {f"`{name}`": [sweeps] for name, sweeps in saved.items()} | {"All": [*saved.values()]}
    for title, problems in rows.items():
        print(f"| {title} |", *(cells(problems, peer, seeds, compute) for peer in PEERS))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("winnow")
    parser.add_argument("opda", type=Path, help="a checkout of nicholaslourie/opda")
    parser.add_argument("dpl", type=Path, help="a checkout of machinelearningnuremberg/DPL")
    parser.add_argument("results", type=Path, help="a JSON file; sweeps in it are not run again")
    for name, default, text in (("seeds", 20, "sweeps of each method and problem"),
                                ("workers", 4, "simulated"),
                                ("compute", 25, "mean full trainings at which to compare")):
        parser.add_argument(f"--{name}", type=int, default=default, help=f"{text} ({default})")
    args = parser.parse_args()
    stored = json.loads(args.results.read_text()) if args.results.exists() else {}
    saved = stored.setdefault(f"compute {args.compute}, {args.workers} workers", {})
    longest = args.compute * LONGER
    for number, (name, recording) in enumerate(load(args.opda, args.dpl), 1):
        for method in OURS, *PEERS:
            sweeps = saved.setdefault(name, {}).setdefault(method, [])
            for seed in range(1000 * number + len(sweeps), 1000 * number + args.seeds):
                study: Optuna | Winnow = (
                    Optuna(recording, seed, defaults=True) if method == "optuna"
                    else Winnow(args.winnow, recording, method, seed, longest / args.workers))
                sweeps.append(sweep(study, recording, args.workers, longest))
            args.results.write_text(json.dumps(stored))
    report(saved, args.seeds, args.compute)


if __name__ == "__main__":
    main()

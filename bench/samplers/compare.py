#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Compares samplers over problems and seeds, and prints a table in Markdown.

usage: compare.py BUILD [options]

  --sampler NAME        of winnow (auto); --options 'KEY: VALUE, …' of it
  --seeds A..B          of winnow's sampler (1..100)
  --trials N            (200)      --marks N,N,…  compared after so many (100,200)
  --problems A,B        (all the peer has)         --tables DIR  real tables too
  --made A..B           also functions drawn by these numbers
  --outstanding P       (1)        --order fifo|random   --noise
  --save FILE           adds all results to it, in the form of --peer-results

  --stop 'pruner: RULE, …'   trials are trainings that may be stopped, and N the work of
                        so many whole ones; with --peer-stop hyperband|none of Optuna,
                        or a rule like this of a winnow sampler

peers, one of them:
  --peer-results FILE LABEL[,LABEL…]   stored results {problem: {label: {"best": {"100":
                        […]}}}}; of several the best one of each problem and mark
  --peer-sampler NAME [--peer-options …] [--peer-outstanding P]   a sampler of winnow
  --optuna PATH|installed     Optuna's; PATH is the folder the package lies in
  --rustuna PATH|installed    Rustuna's
  --kind tpe|cmaes|gp|random  which of theirs (tpe)
  --multivariate              tpe with multivariate and group
  --peer-seeds A..B           (1..20)

README.md describes the method.
"""
import argparse
import json
import math
import os
import subprocess
import sys
from typing import Any, Dict, List, Sequence, Tuple

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import peers  # noqa: E402

Results = Dict[str, Dict[str, Any]]  # {problem: {label: …}}
Marks = Dict[str, List[float]]  # {"100": one value a seed}


# ---- statistics ----

def rank_test(ours: List[float], theirs: List[float]) -> Tuple[float, float, float]:
    """(probability that a value of ours is lower, ties half; its standard error; the
    two-sided p of Mann and Whitney's test, normal approximation with ties corrected)."""
    n, m = len(ours), len(theirs)
    joined = sorted([(v, 0) for v in ours] + [(v, 1) for v in theirs])
    ranks, ties, i = 0.0, 0.0, 0
    while i < n + m:
        j = i
        while j < n + m and joined[j][0] == joined[i][0]:
            j += 1
        ranks += sum((i + j + 1) / 2 for k in range(i, j) if joined[k][1] == 0)
        ties += (j - i) ** 3 - (j - i)
        i = j
    u = ranks - n * (n + 1) / 2  # pairs in which ours is higher
    total = n + m
    spread = math.sqrt(n * m / 12 * ((total + 1) - ties / (total * (total - 1))))
    better = 1 - u / (n * m)
    if spread == 0:
        return better, 0.0, 1.0
    z = max(abs(u - n * m / 2) - 0.5, 0) / spread
    return better, standard_error(ours, theirs), math.erfc(z / math.sqrt(2))


def standard_error(ours: List[float], theirs: List[float]) -> float:
    """Of the probability of superiority, from the spread of each side's placements
    among the other (DeLong)."""
    def placements(one: List[float], other: List[float]) -> List[float]:
        return [sum(1.0 if b > a else 0.5 if b == a else 0.0 for b in other)
                / len(other) for a in one]

    def variance(values: List[float]) -> float:
        mean = sum(values) / len(values)
        return sum((v - mean) ** 2 for v in values) / max(len(values) - 1, 1)

    return math.sqrt(variance(placements(ours, theirs)) / len(ours)
                     + variance(placements(theirs, ours)) / len(theirs))


def holm(ps: List[float]) -> List[float]:
    """Holm's adjusted p values, in the order given."""
    order = sorted(range(len(ps)), key=lambda i: ps[i])
    adjusted, least = [0.0] * len(ps), 0.0
    for rank, i in enumerate(order):
        least = max(least, min(1.0, (len(ps) - rank) * ps[i]))
        adjusted[i] = least
    return adjusted


def median(unsorted: Sequence[float]) -> float:
    values = sorted(unsorted)
    half = len(values) // 2
    return values[half] if len(values) % 2 else (values[half - 1] + values[half]) / 2


# ---- tables ----

class Row:
    """One problem after so many trials."""

    def __init__(self, problem: str, least: float, ours: List[float], peer: str,
                 theirs: List[float]) -> None:
        self.problem, self.peer = problem, peer
        self.seeds = len(ours), len(theirs)
        self.ours, self.theirs = median(ours) - least, median(theirs) - least
        self.better, self.error, self.p = rank_test(ours, theirs)

    def ratio(self) -> float:
        if self.theirs == 0:
            return 1.0 if self.ours == 0 else math.inf
        return self.ours / self.theirs


def best_peer(marks: Dict[str, Marks], mark: str) -> str:
    """The label whose median is the least after so many trials; "" if there is none."""
    known = [label for label in marks if marks[label].get(mark)]
    return min(known, key=lambda label: median(marks[label][mark]), default="")


def compare(ours: Results, theirs: Dict[str, Dict[str, Marks]],
            marks: List[str]) -> List[str]:
    """Lines of Markdown, one table for each mark."""
    lines: List[str] = []
    for mark in marks:
        rows = []
        for problem, entry in ours.items():
            mine = entry["winnow"]
            peer = best_peer(theirs.get(problem, {}), mark)
            if peer and mine["best"].get(mark):
                rows.append(Row(problem, mine["least"], mine["best"][mark], peer,
                                theirs[problem][peer][mark]))
        if rows:
            lines += table(mark, rows)
    return lines


def table(mark: str, rows: List[Row]) -> List[str]:
    adjusted = holm([row.p for row in rows])
    lines = ["", "After %s trials, %d seeds against %d:" % ((mark,) + rows[0].seeds), "",
             "| problem | peer | median regret | peer's | ratio | P(better) | s.e. "
             "| p (Holm) |", "| --- | --- | --- | --- | --- | --- | --- | --- |"]
    for row, p in zip(rows, adjusted):
        lines.append("| %s | %s | %.4g | %.4g | %.3g | %.3f | %.3f | %.4f%s |" % (
            row.problem, row.peer, row.ours, row.theirs, row.ratio(), row.better,
            row.error, p,
            "" if p >= 0.01 else " better" if row.better > 0.5 else " **worse**"))
    mean = sum(row.better for row in rows) / len(rows)
    error = math.sqrt(sum(row.error ** 2 for row in rows)) / len(rows)
    clear = [row.better > 0.5 for row, p in zip(rows, adjusted) if p < 0.01]
    lines += ["", "Mean P(better) %.3f, standard error %.3f, least %.3f; median ratio "
              "%.3g. At p < 0.01 after Holm's correction: better on %d, worse on %d of "
              "%d." % (mean, error, min(row.better for row in rows),
                       median([row.ratio() for row in rows]), clear.count(True),
                       clear.count(False), len(rows))]
    return lines


# ---- results ----

def program_arguments(args: argparse.Namespace, outstanding: int) -> List[str]:
    words = ["--trials", str(args.trials), "--outstanding", str(outstanding),
             "--order", args.order, "--noise", "1" if args.noise else "0"]
    if args.problems:
        words += ["--problems", args.problems]
    return words + peers.more_problems(args)


def run_ours(args: argparse.Namespace, sampler: str, options: str, seeds: str,
             label: str, outstanding: int, stop: str) -> Results:
    command = [os.path.join(args.build, "bench_samplers"), "quality", "--sampler", sampler,
               "--options", options, "--seeds", seeds, "--label", label]
    command += ["--stop", stop] if stop else []
    out = subprocess.run(command + program_arguments(args, outstanding),
                         stdout=subprocess.PIPE, check=True)
    results: Results = json.loads(out.stdout)
    return results


def by_mark(results: Results, labels: List[str]) -> Dict[str, Dict[str, Marks]]:
    return {problem: {label: entry[label]["best"] for label in labels if label in entry}
            for problem, entry in results.items()}


def peer_results(args: argparse.Namespace) -> Tuple[List[str], Results]:
    """(labels to compare with, results)."""
    if args.peer_results:
        path, labels = args.peer_results
        with open(path, encoding="utf-8") as file:
            return labels.split(","), json.load(file)
    if args.peer_sampler:
        label = "%s, %d outstanding" % (args.peer_sampler, args.peer_outstanding)
        return [label], run_ours(args, args.peer_sampler, args.peer_options,
                                 args.peer_seeds, label, args.peer_outstanding,
                                 args.peer_stop)
    module = "optuna" if args.optuna else "rustuna"
    peer = peers.Peer(module, args.optuna or args.rustuna, args.kind, args.multivariate)
    return [peer.label], peers.run(peer, args)


def save(path: str, results: Results) -> None:
    """Adds them to what the file has."""
    saved: Results = {}
    if os.path.exists(path):
        with open(path, encoding="utf-8") as file:
            saved = json.load(file)
    for name, entry in results.items():
        saved.setdefault(name, {}).update(entry)
    with open(path, "w", encoding="utf-8") as file:
        json.dump(saved, file)


def parse(argv: List[str]) -> argparse.Namespace:
    p = argparse.ArgumentParser(usage=(__doc__ or "").split("usage: ", 1)[1])
    p.add_argument("build")
    for name, preset in (("sampler", "auto"), ("options", ""), ("seeds", "1..100"),
                         ("marks", "100,200"), ("problems", ""), ("tables", ""),
                         ("made", ""), ("order", "fifo"), ("save", ""),
                         ("peer-sampler", ""), ("peer-options", ""), ("optuna", ""),
                         ("rustuna", ""), ("kind", "tpe"), ("peer-seeds", "1..20"),
                         ("stop", ""), ("peer-stop", "")):
        p.add_argument("--" + name, default=preset)
    p.add_argument("--trials", type=int, default=200)
    p.add_argument("--outstanding", type=int, default=1)
    p.add_argument("--peer-outstanding", type=int)
    p.add_argument("--noise", action="store_true")
    p.add_argument("--multivariate", action="store_true")
    p.add_argument("--peer-results", nargs=2, metavar=("FILE", "LABELS"))
    args = p.parse_args(argv)
    if not (args.peer_results or args.peer_sampler or args.optuna or args.rustuna):
        p.error("name a peer: --peer-results, --peer-sampler, --optuna or --rustuna")
    if bool(args.stop) != bool(args.peer_stop):
        p.error("--stop and --peer-stop go together")
    if args.peer_outstanding is None:
        args.peer_outstanding = args.outstanding
    return args


def main(argv: List[str]) -> None:
    args = parse(argv)
    labels, theirs = peer_results(args)
    if not args.problems and args.peer_results:
        args.problems = ",".join(name for name in peers.problems(args)
                                 if any(label in theirs.get(name, {}) for label in labels))
    ours = run_ours(args, args.sampler, args.options, args.seeds, "winnow",
                    args.outstanding, args.stop)
    print("winnow %s%s beside %s, %d outstanding" % (
        args.sampler, " {%s}" % args.options if args.options else "",
        " or ".join(labels), args.outstanding))
    for line in compare(ours, by_mark(theirs, labels), args.marks.split(",")):
        print(line)
    if args.save:
        if not args.peer_results:
            save(args.save, theirs)
        save(args.save, ours)


if __name__ == "__main__":
    main(sys.argv[1:])

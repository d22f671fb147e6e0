#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Writes recorded learning curves as the CSV that `winnow plan --simulate` reads.

Takes files of JSON lines, one training a line: `id`, values by report under --metric
(default: acc or val_correct, whichever is there), optional `step` (else 1, 2, …) and
`sec` (time of the whole training, spread evenly), and `hp`, its parameters, which become
columns. Prints to standard output. With --diverge, that share of the trainings stays at
the lowest value of the file from one of its first three reports on.
"""
import argparse
import csv
import json
import random
import sys
from typing import Any


def diverge(trainings: list[dict[str, Any]], name: str, share: float) -> None:
    r = random.Random(1)
    lowest = min(v for training in trainings for v in training[name] if v is not None)
    for training in r.sample(trainings, round(share * len(trainings))):
        kept = training[name][:r.randrange(3)]
        training[name] = kept + [lowest] * (len(training[name]) - len(kept))


def rows(training, name, params):
    values = training[name]
    steps = training.get("step", range(1, len(values) + 1))
    for step, value in zip(steps, values):
        row = [training["id"], step, "NaN" if value is None else value]
        if "sec" in training:
            row.append(round(training["sec"] * step / steps[-1], 6))
        yield row + [training.get("hp", {}).get(name) for name in params]


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("file", type=argparse.FileType())
    parser.add_argument("--metric")
    parser.add_argument("--diverge", type=float, default=0, metavar="SHARE")
    args = parser.parse_args()
    trainings = [json.loads(line) for line in args.file]
    metric = args.metric or ("acc" if "acc" in trainings[0] else "val_correct")
    diverge(trainings, metric, args.diverge)
    params = list(dict.fromkeys(name for t in trainings for name in t.get("hp", {})))
    out = csv.writer(sys.stdout, lineterminator="\n")
    out.writerow(["config", "step", "value"]
                 + (["seconds"] if "sec" in trainings[0] else []) + params)
    for training in trainings:
        out.writerows(rows(training, metric, params))


if __name__ == "__main__":
    main()

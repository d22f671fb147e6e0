#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Records the trainings of programs.py on their whole grids, for sweeps.py.

Writes DIR/NAME.json: {"families": [{"name", "params", "runs"}]}, where runs[r][seed] is
{"step": […], "value": […], "seconds": CPU time}, null stands for a value that is not
finite, and row r is the configuration whose choices are the mixed-radix digits of r."""
import argparse
import dataclasses
import itertools
import json
import math
import time
from pathlib import Path
from typing import Any, Dict

from programs import RECORDINGS, Data, Family, Point


def run(family: Family, data: Data, point: Point, seed: int) -> Dict[str, Any]:
    began = time.process_time()
    reports = list(family.train(data, point, seed))
    return {"step": [step for step, _ in reports],
            "value": [float("%.5g" % v) if math.isfinite(v) else None for _, v in reports],
            "seconds": round(time.process_time() - began, 5)}


def record(family: Family, data: Data, seeds: int) -> Dict[str, Any]:
    names = [param.name for param in family.params]
    grid = list(itertools.product(*(param.choices for param in family.params)))
    run(family, data, dict(zip(names, grid[0])), 0)  # the first call loads libraries
    # Every run has a seed of its own, or neighbours on the grid would share their luck.
    runs = [[run(family, data, dict(zip(names, values)), row * seeds + seed)
             for seed in range(seeds)] for row, values in enumerate(grid)]
    return {"name": family.name, "runs": runs,
            "params": [dataclasses.asdict(param) for param in family.params]}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("directory", type=Path)
    parser.add_argument("names", nargs="*", default=list(RECORDINGS))
    args = parser.parse_args()
    args.directory.mkdir(parents=True, exist_ok=True)
    for name in args.names:
        load, families, seeds = RECORDINGS[name]
        data = load()
        recorded = {"families": [record(family, data, seeds) for family in families]}
        (args.directory / (name + ".json")).write_text(json.dumps(recorded), encoding="utf-8")
        print(name, "recorded", flush=True)


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Writes tabular benchmarks of the package simple-hpo-bench in the format of `--tables`."""
import argparse
import importlib
import itertools
import json
from pathlib import Path
from typing import Any, Dict

SUITES = {"hpobench": "HPOBench", "hpolib": "HPOLib", "nasbench201": "NASBench201"}
# These measure the defaults. Choosing a default with them would bias the result.
TEST_PROBLEMS = ["hpobench-australian", "hpobench-blood_transfusion", "hpobench-credit_g",
                 "hpobench-kc1", "hpobench-phoneme", "hpobench-vehicle",
                 "hpolib-naval_propulsion", "hpolib-parkinsons_telemonitoring",
                 "hpolib-slice_localization", "nasbench201-cifar100", "nasbench201-imagenet"]


def space_of(bench: Any) -> Dict[str, Any]:
    return {"direction": bench.direction,
            "params": [{"name": name, "choices": choices,
                        "kind": "cat" if bench.param_types[name] is str else "ordinal"}
                       for name, choices in bench.search_space.items()]}


def write_table(bench: Any, path: Path) -> int:
    """Returns the number of seeds. Rows with fewer seeds end in empty fields."""
    # The package's public interface returns only one random seed's value.
    values = bench._dataset
    seeds = max(map(len, values.values()))
    digits = [map(str, range(len(choices))) for choices in bench.search_space.values()]
    with path.open("w", encoding="ascii") as file:
        print(*(f"seed{seed}" for seed in range(seeds)), sep=",", file=file)
        for key in itertools.product(*digits):
            row = values["".join(key)]
            print(",".join(map(str, row)) + "," * (seeds - len(row)), file=file)
    return seeds


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("directory", type=Path)
    parser.add_argument("names", nargs="*", default=TEST_PROBLEMS, metavar="SUITE-DATASET")
    args = parser.parse_args()
    package = importlib.import_module("hpo_benchmarks")
    args.directory.mkdir(parents=True, exist_ok=True)
    spaces, tables = {}, []
    for name in args.names:
        suite, dataset = name.split("-")
        bench = getattr(package, SUITES[suite])(dataset)
        spaces[suite] = space_of(bench)
        seeds = write_table(bench, args.directory / f"{name}.csv")
        tables.append({"file": f"{name}.csv", "space": suite, "seeds": seeds})
    (args.directory / "tables.json").write_text(json.dumps({"spaces": spaces, "tables": tables}),
                                                encoding="utf-8")


if __name__ == "__main__":
    main()

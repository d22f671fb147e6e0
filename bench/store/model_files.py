#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Compares keeping and fetching large models with writing and hashing them once."""

import argparse
import os
import statistics
import subprocess
import tempfile
from pathlib import Path

from command_cost import Cost, cost_of

# Each trial is better than the previous one, so any model may have to be stored.
SWEEP = """sweep: 1
name: s
command: sh train.sh {x}
objective: {metric: loss}
space: {x: {choice: [4, 3, 2, 1]}}
search: {sampler: grid}
keep_files: {best: 1}
"""
# The command with winnow, and its baseline.
TASKS = {
    "four trials": (
        '"$WINNOW" run s.yaml --http none --slots 1',
        "for x in 4 3 2 1; do rm -f model.pt; sh train.sh $x; openssl dgst -sha256 model.pt; done"),
    "fetching the best model": (
        '"$WINNOW" artifacts s/best --to ../fetched',
        "cp --sparse=never --reflink=never model.pt copy.pt; openssl dgst -sha256 copy.pt"),
}


def measure(command: str, project: Path, mib: int) -> Cost:
    # A virtual machine's first use of a page is slow, which would penalize the first command.
    with tempfile.TemporaryFile() as file:
        file.writelines([bytes(1 << 20)] * (2 * mib))
    return cost_of(command, project)


def run_round(mib: int) -> dict[str, Cost]:
    with tempfile.TemporaryDirectory() as top:
        os.environ.update(WINNOW_HOME=f"{top}/home", XDG_CACHE_HOME=f"{top}/cache")
        project = Path(top, "project")
        project.mkdir()
        (project / "s.yaml").write_text(SWEEP)
        (project / "train.sh").write_text(
            f"head -c {mib}M /dev/zero >model.pt; echo $1 >>model.pt; echo loss=$1")
        costs = {command: measure(command, project, mib)
                 for pair in TASKS.values() for command in pair}
        (fetched,) = Path(top, "fetched").rglob("model.pt")
        subprocess.run(["cmp", fetched, project / "model.pt"], check=True)
        return costs


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path, help="build directory")
    parser.add_argument("--mib", type=int, default=512, help="size of a model (default 512)")
    parser.add_argument("--rounds", type=int, default=3, help="number of rounds (default 3)")
    args = parser.parse_args()
    os.environ["WINNOW"] = str(args.build.resolve() / "winnow")
    rounds = [run_round(args.mib) for _ in range(args.rounds)]
    print("| winnow / baseline | CPU, s | wall time, s | written, MiB |\n| --- | --- | --- | --- |")
    for task, pair in TASKS.items():
        cells = [task]
        for i, form in enumerate((".2f", ".2f", ",.0f")):
            ours, base = (statistics.median(r[command][i] for r in rounds) for command in pair)
            cells.append(f"{ours:{form}} / {base:{form}} = {ours / base:.2f}" if base else "-")
        print(f"| {' | '.join(cells)} |")


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Shows how the time of commands grows with ten times as many points, or cells of a matrix."""

import argparse
import os
import statistics
import tempfile
from pathlib import Path

from command_cost import cost_of

TRIALS, METRICS = 50, 10
TRAIN = """BEGIN {
    srand(x * 1e9)
    for (step = 1; step <= steps; step++) {
        line = "step=" step " loss=" x + 1 / sqrt(step) + rand() / 100
        for (i = 1; i < metrics; i++) line = line " m" i "=" rand()
        print line
    }
}"""
SWEEP = """sweep: 1
name: s
command: awk -v x={x} -v steps=%d -v metrics=%d %s -f train.awk
objective: {metric: loss, read: best}
space: {x: {float: [0, 1]}}
search: {sampler: random, seed: 1}
budget: {trials: %d}
"""
READS = ("report s -o ../report.html", "export s --format csv", "table s", "doctor")


def with_points(points: int) -> str:
    return SWEEP % (points // TRIALS // METRICS, METRICS, "", TRIALS)


def with_cells(cells: int) -> str:
    return (SWEEP % (10, 2, "-v method={method} -v data={data}", 3)
            + f"matrix: {{method: {list(range(cells // 10))}, data: {list(range(10))}}}\n")


def size_mib(directory: Path) -> float:
    return sum(path.lstat().st_blocks for path in directory.rglob("*")) / 2048


def measure(sweep: str, top: Path) -> dict[str, float]:
    home, project = top / "home", top / "project"
    os.environ.update(WINNOW_HOME=str(home), XDG_CACHE_HOME=str(top / "cache"))
    project.mkdir()
    (project / "s.yaml").write_text(sweep)
    (project / "train.awk").write_text(TRAIN)
    run = cost_of('"$WINNOW" run s.yaml --http none --slots 2', project)
    figures = {"`run`, s": run.wall_s, "written, MiB": run.written_mib, "home, MiB": size_mib(home)}
    for command in READS:
        figures[f"`{command.split()[0]}`, s"] = min(
            cost_of(f'"$WINNOW" {command}', project).wall_s for _ in range(3))
    figures["report, MB"] = (top / "report.html").stat().st_size / 1e6
    figures["`rm`, s"] = cost_of('"$WINNOW" rm s', project).wall_s
    figures["home after `rm`, MiB"] = size_mib(home)
    return figures


def medians(sweeps: list[str], rounds: int) -> list[dict[str, float]]:
    """The sweeps take turns, so that a slow minute of the machine affects them alike."""
    samples: dict[str, list[dict[str, float]]] = {sweep: [] for sweep in sweeps}
    for sweep in sweeps * rounds:
        with tempfile.TemporaryDirectory() as top:
            samples[sweep].append(measure(sweep, Path(top)))
    return [{name: statistics.median(row[name] for row in rows) for name in rows[0]}
            for rows in samples.values()]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path, help="build directory")
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    os.environ["WINNOW"] = str(options.build.resolve() / "winnow")
    for unit, sweep, size in ("points", with_points, 1_000_000), ("cells", with_cells, 100):
        small, large = medians([sweep(size), sweep(10 * size)], options.rounds)
        print(f"| | {size:,} {unit} | {10 * size:,} | ratio |\n| --- | --- | --- | --- |")
        for name, value in small.items():
            ratio = f"{large[name] / value:.1f}" if value else "-"
            print(f"| {name} | {value:.2f} | {large[name]:.2f} | {ratio} |", flush=True)
        print()


if __name__ == "__main__":
    main()

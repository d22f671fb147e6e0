#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Draws the regret of winnow, Optuna and random search on the test problems.

Also prints the results as a table. README.md describes the method."""
import argparse
import json
import math
import statistics
from pathlib import Path
from typing import Dict, Iterator, List

from sweeps import AUTO, MARKS, Regrets, Runner, better
from tables import SUITES, TEST_PROBLEMS

METHODS = {"winnow": AUTO, "Optuna": ("optuna", "8"), "random": ("--sampler", "random")}
COLOURS = {"winnow": "#3b8fd4", "Optuna": "#e69f00", "random": "#b0b6bd"}
INK = "#1f2328"
FONTS = "Helvetica, Arial, DejaVu Sans, sans-serif"
COLUMNS, MARGIN, HEADER = 3, 20, 66
PANEL_WIDTH, PANEL_HEIGHT, ROW_HEIGHT, BAR_LEFT, BAR_WIDTH = 280, 112, 23, 112, 140


def text(x: int, y: int, content: str, size: int = 12, weight: str = "normal") -> str:
    return f'<text x="{x}" y="{y}" font-size="{size}" font-weight="{weight}">{content}</text>'


def panel(title: str, regrets: Dict[str, List[float]]) -> Iterator[str]:
    quartiles = {method: statistics.quantiles(values) for method, values in regrets.items()}
    scale = BAR_WIDTH / (max(high for _, _, high in quartiles.values()) or 1)
    yield text(0, 14, title, 13, "bold")
    for row, (method, (low, median, high)) in enumerate(quartiles.items()):
        y = 34 + row * ROW_HEIGHT
        yield text(0, y + 4, method)
        yield text(56, y + 4, f"{median:#.2g}")
        yield (f'<path d="M{BAR_LEFT} {y}h{median * scale:.1f}" stroke="{COLOURS[method]}"'
               ' stroke-width="16"/>')
        yield (f'<path d="M{BAR_LEFT + low * scale:.1f} {y}h{(high - low) * scale:.1f}"'
               f' stroke="{INK}"/>')


def chart(results: Dict[str, Regrets]) -> Iterator[str]:
    width = MARGIN + COLUMNS * PANEL_WIDTH
    height = HEADER + math.ceil(len(TEST_PROBLEMS) / COLUMNS) * PANEL_HEIGHT
    seeds = len(next(iter(results["winnow"].values()))[MARKS[-1]])
    yield (f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}"'
           f' viewBox="0 0 {width} {height}" font-family="{FONTS}" fill="{INK}">')
    yield f'<rect width="{width}" height="{height}" fill="white"/>'
    yield text(MARGIN, 28, f"Regret after {MARKS[-1]} trials (lower is better)", 16, "bold")
    yield text(MARGIN, 48, f"Bars show the median of {seeds} seeds, and lines the interquartile"
               " range. Each problem has its own scale.")
    for index, name in enumerate(TEST_PROBLEMS):
        suite, dataset = name.split("-")
        title = f"{SUITES[suite]}, {dataset.replace('_', ' ')}"
        row, column = divmod(index, COLUMNS)
        x, y = MARGIN + column * PANEL_WIDTH, HEADER + row * PANEL_HEIGHT
        yield f'<g transform="translate({x} {y})">'
        yield from panel(title, {method: results[method][name][MARKS[-1]] for method in METHODS})
        yield "</g>"
    yield "</svg>"


def table(results: Dict[str, Regrets]) -> Iterator[str]:
    peers = [method for method in METHODS if method != "winnow"]
    mark = MARKS[-1]
    rows = {f"`{name}`": [better(results["winnow"][name][mark], results[peer][name][mark])
                          for peer in peers] for name in TEST_PROBLEMS}
    columns = list(zip(*rows.values()))
    rows["Mean"] = [statistics.mean(column) for column in columns]
    rows["Standard error"] = [statistics.stdev(column) / math.sqrt(len(column))
                              for column in columns]
    yield "| Problem |" + "".join(f" P vs. {peer} |" for peer in peers)
    yield "| --- " * (1 + len(columns)) + "|"
    for label, chances in rows.items():
        yield f"| {label} |" + "".join(f" {chance:.2f} |" for chance in chances)


def measure(args: argparse.Namespace) -> Dict[str, Regrets]:
    """Each problem has its own seeds, or those with the same space would share first trials."""
    results: Dict[str, Regrets] = {method: {} for method in METHODS}
    for index, name in enumerate(TEST_PROBLEMS):
        first = args.first_seed + index * args.seeds
        runner = Runner(args.build, ["--tables", args.tables], range(first, first + args.seeds))
        for method, side in METHODS.items():
            results[method].update(runner.run((name,), False, side))
    return results


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build")
    parser.add_argument("tables", help="the directory that tables.py filled")
    parser.add_argument("--seeds", type=int, default=20)
    parser.add_argument("--first-seed", type=int, default=20001)
    parser.add_argument("--output", type=Path, default=Path(__file__).with_name("quality.svg"))
    parser.add_argument("--cache", type=Path,
                        help="save the results to this file, or redraw them if it exists")
    args = parser.parse_args()
    if args.cache and args.cache.exists():
        results = json.loads(args.cache.read_text(encoding="utf-8"))
    else:
        results = measure(args)
        if args.cache:
            args.cache.write_text(json.dumps(results), encoding="utf-8")
    args.output.write_text("\n".join(chart(results)) + "\n", encoding="utf-8")
    print("\n".join(table(results)))


if __name__ == "__main__":
    main()

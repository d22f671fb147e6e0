#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Draws the regret of winnow, Optuna and random search on the six public problems.

Also prints the results as a table. README.md describes the method."""
import argparse
import json
import statistics
from pathlib import Path
from typing import Dict, Iterator, List

from sweeps import AUTO, MARKS, Regrets, Runner, better

PROBLEMS = {"hpobench-car": "HPOBench, car", "hpobench-segment": "HPOBench, segment",
            "hpolib-protein_structure": "HPOLib, protein structure",
            "nasbench201-cifar10": "NAS-Bench-201, CIFAR-10",
            "deberta-mnli": "DeBERTa, MNLI", "mlp-digits": "MLP, digits"}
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
    height = HEADER + len(PROBLEMS) // COLUMNS * PANEL_HEIGHT
    seeds = len(next(iter(results["winnow"].values()))[MARKS[-1]])
    yield (f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}"'
           f' viewBox="0 0 {width} {height}" font-family="{FONTS}" fill="{INK}">')
    yield f'<rect width="{width}" height="{height}" fill="white"/>'
    yield text(MARGIN, 28, f"Regret after {MARKS[-1]} trials (lower is better)", 16, "bold")
    yield text(MARGIN, 48, f"Bars show the median of {seeds} seeds, and lines the interquartile"
               " range. Each problem has its own scale.")
    for index, (name, title) in enumerate(PROBLEMS.items()):
        row, column = divmod(index, COLUMNS)
        x, y = MARGIN + column * PANEL_WIDTH, HEADER + row * PANEL_HEIGHT
        yield f'<g transform="translate({x} {y})">'
        yield from panel(title, {method: results[method][name][MARKS[-1]] for method in METHODS})
        yield "</g>"
    yield "</svg>"


def table(results: Dict[str, Regrets]) -> Iterator[str]:
    columns = [(peer, mark) for peer in METHODS if peer != "winnow" for mark in MARKS]
    rows = {f"`{name}`": [better(results["winnow"][name][mark], results[peer][name][mark])
                          for peer, mark in columns] for name in PROBLEMS}
    rows["Mean"] = [statistics.mean(column) for column in zip(*rows.values())]
    yield "| Problem |" + "".join(f" P vs. {peer}, {mark} trials |" for peer, mark in columns)
    yield "| --- " * (1 + len(columns)) + "|"
    for label, chances in rows.items():
        yield f"| {label} |" + "".join(f" {chance:.2f} |" for chance in chances)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build")
    parser.add_argument("tables", help="the directory with tables.json")
    parser.add_argument("recordings", help="the directory that convert.py filled")
    parser.add_argument("--seeds", type=int, default=20)
    parser.add_argument("--first-seed", type=int, default=9001)
    parser.add_argument("--output", type=Path, default=Path(__file__).with_name("quality.svg"))
    parser.add_argument("--cache", type=Path,
                        help="save the results to this file, or redraw them if it exists")
    args = parser.parse_args()
    if args.cache and args.cache.exists():
        results = json.loads(args.cache.read_text(encoding="utf-8"))
    else:
        runner = Runner(args)
        results = {method: runner.run(tuple(PROBLEMS), False, side)
                   for method, side in METHODS.items()}
        if args.cache:
            args.cache.write_text(json.dumps(results), encoding="utf-8")
    args.output.write_text("\n".join(chart(results)) + "\n", encoding="utf-8")
    print("\n".join(table(results)))


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures workflows alongside DVC: a call with nothing to do, two independent steps, and how
time and memory grow with the number of input files and of steps; see README.md.

Every step appends to a log outside the project, which shows that it ran exactly once."""
import argparse
import json
import os
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Dict, List, NamedTuple, Optional

# winnow reads files again that changed within two seconds of being hashed.
SETTLE_S = 2.1
FILES_PER_DIRECTORY = 1000


class Cost(NamedTuple):
    seconds: float
    megabytes: float  # peak resident memory of the largest process


@dataclass
class Step:
    name: str
    script: str  # a shell line that writes {out}, and may read {source}
    source: Optional[str] = None  # "data", or the name of an earlier step


@dataclass
class Project:
    """One tool's copy of a workflow."""
    root: Path
    command: List[str]
    env: Dict[str, str] = field(init=False)

    def __post_init__(self) -> None:
        self.directory.mkdir(parents=True)
        self.env = {key: value for key, value in os.environ.items()
                    if not key.startswith("WINNOW_")}
        self.env.update(WINNOW_HOME=str(self.root / "home"), DVC_NO_ANALYTICS="1",
                        XDG_CACHE_HOME=str(self.root / "cache"),
                        DVC_SITE_CACHE_DIR=str(self.root / "cache"))

    @property
    def directory(self) -> Path:
        return self.root / "project"

    def script(self, step: Step, source: str) -> str:
        line = step.script.format(source=source, out=f"{step.name}.txt")
        return f"echo {step.name} >> {self.root / 'started'} && {line}"

    def call(self, command: Optional[List[str]] = None) -> Cost:
        """GNU time measures the memory: a child of this process would inherit its peak."""
        peak = self.root / "peak"
        begin = time.perf_counter()
        done = subprocess.run(["time", "-f", "%M", "-o", str(peak), *(command or self.command)],
                              cwd=self.directory, env=self.env, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, check=False)
        seconds = time.perf_counter() - begin
        if done.returncode != 0:
            sys.exit(f"{' '.join(done.args)} failed:\n{done.stdout}{done.stderr}")
        return Cost(seconds, int(peak.read_text()) / 1024)

    def check_ran_once(self, steps: List[Step]) -> None:
        started = (self.root / "started").read_text().split()
        if sorted(started) != sorted(step.name for step in steps):
            sys.exit(f"{self.command[0]}: expected each step to run once, but saw {started}")


def make_winnow(root: Path, program: str, steps: List[Step], package: bool) -> Project:
    project = Project(root, [program, "run", "workflow.yaml", "--http", "none", "--slots", "2"])
    workflow: Dict[str, Any] = {"sweep": 1, "name": "bench", "steps": {}}
    for step in steps:
        source = "{data}" if step.source == "data" else f"{{{step.source}/{step.source}.txt}}"
        workflow["steps"][step.name] = {"command": ["sh", "-c", project.script(step, source)],
                                        "outputs": [f"{step.name}.txt"]}
        if step.source == "data":
            workflow["inputs"] = {"data": {"path": "data", "package": package}}
    (project.directory / "workflow.yaml").write_text(json.dumps(workflow, indent=1))
    return project


def make_dvc(root: Path, program: str, steps: List[Step]) -> Project:
    project = Project(root, [program, "repro", "--quiet"])
    stages = {}
    for step in steps:
        source = "data" if step.source == "data" else f"{step.source}.txt"
        stages[step.name] = {"cmd": project.script(step, source), "outs": [f"{step.name}.txt"],
                             "deps": [source] if step.source else []}
    (project.directory / "dvc.yaml").write_text(json.dumps({"stages": stages}, indent=1))
    project.call([program, "init", "--no-scm", "--quiet"])
    project.call([program, "config", "core.check_update", "false"])
    return project


def write_files(directory: Path, count: int) -> None:
    for number in range(count):
        parent = directory / str(number // FILES_PER_DIRECTORY)
        if number % FILES_PER_DIRECTORY == 0:
            parent.mkdir(parents=True)
        (parent / f"{number}.txt").write_text(f"{number:15}\n" * 64)
    time.sleep(SETTLE_S)


def remove(directory: Path) -> None:
    subprocess.run(["chmod", "-R", "u+w", str(directory)], check=True)  # caches are read-only
    shutil.rmtree(directory)


def measure(options: argparse.Namespace, case: str, steps: List[Step],
            files: int = 0) -> Dict[str, List[Cost]]:
    """For each tool, the costs of the first call and of a call with nothing to do."""
    tools = ["winnow"] + ["winnow, in place"] * (files > 0) + ["DVC"] * bool(options.dvc)
    costs = {}
    for tool in tools:
        root = Path(tempfile.mkdtemp(prefix="winnow-bench-", dir=options.directory)).resolve()
        try:
            project = (make_dvc(root, options.dvc, steps) if tool == "DVC"
                       else make_winnow(root, options.winnow, steps, tool == "winnow"))
            if files:
                write_files(project.directory / "data", files)
            first = project.call()
            idle = [project.call() for _ in range(options.repeats)]
            project.check_ran_once(steps)
        finally:
            remove(root)
        costs[tool] = [first, Cost(statistics.median(cost.seconds for cost in idle),
                                   max(cost.megabytes for cost in idle))]
        cells = [f"{cost.seconds:.3f} s | {cost.megabytes:.0f} MB" for cost in costs[tool]]
        print(f"| {case} | {tool} | {' | '.join(cells)} |", flush=True)
    return costs


def describe_growth(unit: str, costs: Dict[int, Dict[str, List[Cost]]]) -> List[str]:
    low, high = min(costs), max(costs)
    lines = []
    for tool in costs[low]:
        ratios = [f"{call} {large.seconds / small.seconds:.1f}x the time and "
                  f"{large.megabytes / small.megabytes:.1f}x the memory"
                  for call, small, large in zip(["first call", "nothing to do"],
                                                costs[low][tool], costs[high][tool])]
        lines.append(f"{tool}, {high / low:g}x the {unit}: {'; '.join(ratios)}")
    return lines


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", nargs="?", default="build", help="the build directory")
    parser.add_argument("--dvc", default=shutil.which("dvc"), help="the dvc program")
    parser.add_argument("--files", type=int, nargs="+", default=[10_000, 30_000, 100_000])
    parser.add_argument("--steps", type=int, nargs="+", default=[10, 30, 100])
    parser.add_argument("--sleep", type=float, default=5, help="seconds of an independent step")
    parser.add_argument("--repeats", type=int, default=3, help="calls with nothing to do")
    parser.add_argument("--directory", help="for temporary files")
    options = parser.parse_args()
    options.winnow = os.path.abspath(os.path.join(options.build, "winnow"))
    if not shutil.which("time"):
        parser.error("GNU time is not installed")
    return options


def main() -> None:
    options = parse_options()
    if options.dvc:
        print("DVC", subprocess.check_output([options.dvc, "--version"], text=True))
    else:
        print("DVC was not found, so only winnow is measured; see --dvc\n")
    print("| Workflow | Tool | First call | Memory | Nothing to do | Memory |")
    print("| --- | --- | --- | --- | --- | --- |")
    count = [Step("count", "find {source}/ -type f | wc -l > {out}", "data")]
    by_files = {files: measure(options, f"{files:,} input files", count, files)
                for files in options.files}
    sleepers = [Step(name, f"sleep {options.sleep:g} && echo done > {{out}}") for name in "ab"]
    one = measure(options, f"One step of {options.sleep:g} s", sleepers[:1])
    two = measure(options, f"Two independent steps of {options.sleep:g} s", sleepers)
    by_steps = {}
    for length in options.steps:
        chain = [Step("s0", "echo 0 > {out}")] + [
            Step(f"s{i}", "echo 1 | cat {source} - > {out}", f"s{i - 1}") for i in range(1, length)]
        by_steps[length] = measure(options, f"Chain of {length} steps", chain)

    print()
    if options.dvc:
        largest = by_files[max(by_files)]
        print(f"nothing to do on {max(by_files):,} files: DVC takes "
              f"{largest['DVC'][1].seconds / largest['winnow'][1].seconds:.1f}x winnow's time")
    for tool in one:
        print(f"{tool}: two independent steps take "
              f"{two[tool][0].seconds / one[tool][0].seconds:.2f}x the time of one")
    print("\n".join(describe_growth("files", by_files) + describe_growth("steps", by_steps)))


if __name__ == "__main__":
    main()

# SPDX-License-Identifier: Apache-2.0
"""Generates libraries and scripts, and compares their results with and without run.preload.

Usage: test_preload_generated.py [COUNT [FIRST_SEED]]. With a count of 1, it prints the files.
"""
from __future__ import annotations

import collections
import difflib
import random
import re
import sys
import textwrap

from lab import Lab

TRIALS = 5
MODULES = ["alpha", "beta", "beta.part", "gamma", "delta", "delta.part"]
HEADER = "import contextlib, importlib, io, logging, os, random, sys\nseen = []\n"
# Statements by topic. Each project has only a few topics, so that its statements interact.
READS = {
    "variables": ['seen.append(os.environ.get("NAME"))', 'seen.append("NAME" in os.environ)',
                  'seen.append(os.getenv("NAME", "none"))',
                  'seen.append(sorted(v for v in os.environ.items() if v[0][:4] == "GEN_"))',
                  'seen.append(os.environ.copy().get("NAME"))'],
    "options": ["seen.append(sys.argv[1:])", 'seen.append("--n=NUMBER" in sys.argv)',
                "seen.append(len(sys.argv))", "seen.append(sys.argv[0])"],
    "files": ['seen.append(os.path.exists("flag.txt"))',
              'with open("settings.txt") as file: seen.append(file.read())',
              'seen.append("flag.txt" in os.listdir())'],
    "streams": ['print("out", __name__)', 'print("err", __name__, file=sys.stderr)',
                "stream = sys.stdout", "seen.append(sys.stdout is sys.__stdout__)"],
    "logging": ['logging.getLogger(__name__).info("err info")',
                'logging.getLogger(__name__).warning("err warning")'],
    "random": ["seen.append(random.random())"],
}
WRITES = {
    "variables": ['os.environ["NAME"] = "NUMBER"', 'os.environ.setdefault("NAME", "NUMBER")',
                  'os.environ.pop("NAME", None)', 'os.environ.update(NAME="NUMBER")'],
    "logging": ['logging.basicConfig(level=NUMBER0, format="NUMBER %(name)s %(message)s")',
                "logging.root.setLevel(NUMBER0)"],
    "random": ["random.seed(NUMBER)", "generator = random.Random()",
               "generator = random.Random(NUMBER)"],
}
SCRIPT_WRITES = {
    "variables": ['os.environ["NAME"] = str(N)'],
    "options": ['sys.argv.append("--n=NUMBER")', "del sys.argv[1:]"],
    "files": ['open("flag.txt", "w").close()',
              'with open("settings.txt", "w") as file: file.write(str(N // NUMBER))'],
    "streams": ["sys.stdout = captured", "sys.stdout = sys.__stdout__"],
    "random": ["random.seed(N)"],
}
SCRIPT_START = """N = int(sys.argv[1][4:])
captured = io.StringIO()
with open("settings.txt", "w") as file: file.write("initial")
with contextlib.suppress(OSError): os.remove("flag.txt")
def use(module):
    seen.append((module.__name__, module.seen[:]))
    print("out used", file=getattr(module, "stream", sys.stdout))
    print("out drew", getattr(module, "generator", random).random())
"""
SCRIPT_END = """sys.stdout = sys.__stdout__
logging.info("err end")
print("out", *seen, repr(captured.getvalue()), os.getenv("GEN_A"), os.getenv("GEN_B"), sep="\\n")
print(f"value={len(seen) + int(os.getenv('GEN_A', 0))}")
"""
SWEEP = f"""sweep: 1
name: s
command: {sys.executable} train.py --n={{n}}
objective: {{metric: value}}
space: {{n: {{int: [0, {TRIALS - 1}]}}}}
search: {{sampler: grid}}
keep_files: true
"""
DRAWN = r"\d\.\d{6,}(?:e-\d+)?"
SEEDED = {repr(generator.random()) for generator in map(random.Random, range(TRIALS))
          for _ in range(100)}


class Project:
    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)
        self.topics = self.random.sample(["variables", *READS], self.random.randint(1, 3))
        self.files = {"project/train.py": f"# {seed}\n{self.script()}",
                      "project/sweep.yaml": SWEEP, "project/settings.txt": "initial"}
        for index, name in enumerate(MODULES):
            path = name.replace(".", "/") if "." in name else f"{name}/__init__"
            self.files[f"site-packages/{path}.py"] = self.library(MODULES[:index])

    def statement(self, *tables: dict[str, list[str]]) -> str:
        choose = self.random.choice
        topic = choose(self.topics)
        text = choose(choose([table[topic] for table in tables if topic in table]))
        return text.replace("NAME", choose(["GEN_A", "GEN_B"])).replace("NUMBER", choose("123"))

    def import_of(self, name: str, use: str) -> str:
        parent, _, child = name.rpartition(".")
        forms = [f"import {name}\nmodule = {name}", f"import {name} as module",
                 f"from {name} import seen as _\nmodule = sys.modules['{name}']",
                 f"module = importlib.import_module('{name}')",
                 f"def load():\n    import {name}\n    return {name}\nmodule = load()"]
        if parent:
            forms += [f"from {parent} import {child} as module",
                      f"module = importlib.import_module('.{child}', '{parent}')"]
        return f"{self.random.choice(forms)}\n{use}"

    def library(self, others: list[str]) -> str:
        parts = [self.statement(READS, WRITES) for _ in range(self.random.randint(0, 2))]
        if others and self.random.random() < 0.4:
            parts.append(self.import_of(self.random.choice(others), "seen.append(module.seen[:])"))
        self.random.shuffle(parts)
        return HEADER + "".join(f"{part}\n" for part in parts)

    def script(self) -> str:
        parts = [self.statement(READS, WRITES, SCRIPT_WRITES)
                 for _ in range(self.random.randint(1, 5))]
        parts += [self.import_of(name, "use(module)")
                  for name in self.random.choices(MODULES, k=self.random.randint(2, 5))]
        self.random.shuffle(parts)
        return HEADER + SCRIPT_START + "".join(map(self.for_some_trials, parts)) + SCRIPT_END

    def for_some_trials(self, code: str) -> str:
        if self.random.random() < 0.5:
            return f"{code}\n"
        trials = sorted(self.random.sample(range(TRIALS), self.random.randint(1, TRIALS - 1)))
        return f"if N in {trials}:\n{textwrap.indent(code, '    ')}\n"


def run_sweep(project: Project, preload: str, cache: str) -> tuple[list[str], list[str]]:
    """Returns the trials' results and output as lines, and how each trial started."""
    lab = Lab()
    try:
        for path, text in project.files.items():
            lab.write(path, text)
        lab.env.update(PYTHONPATH=lab.path("site-packages"), XDG_CACHE_HOME=cache, GEN_B="0")
        lab.winnow("run", lab.path("project/sweep.yaml"), f"--set=run.preload={preload}",
                   "--slots=1", "--no-bind", "--http=none", "-q")
        log = re.findall(r"^(\d+)(?:\.(\d+))?: (.*)", lab.winnow("logs", "s").out, re.M)
        trials = [lab.json("show", f"s/{number}") for number in range(TRIALS)]
    finally:
        lab.close()
    lines = []
    for number, trial in enumerate(trials):
        ends = [attempt["end"] for attempt in trial["attempts_list"]]
        output = [line for of, attempt, line in log
                  if (int(of), int(attempt or 1)) == (number, len(ends))]
        assert output and trial["value"] is not None and ends[:-1] in ([], ["cancelled"]), \
            f"trial {number} ended as {ends}: {output}"
        output.sort(key=lambda line: "err " in line)  # only each stream's own order is defined
        lines += [f"{number}: {line}" for line in [trial["state"], trial["value"], *output]]
    return lines, [trial.get("tags", {}).get("winnow.preload", "") for trial in trials]


def without_unseeded_numbers(lines: list[str]) -> list[str]:
    drawn = [n for n in re.findall(f"drew ({DRAWN})", "\n".join(lines)) if n not in SEEDED]
    assert len(drawn) == len(set(drawn)), "unseeded numbers repeat"
    return [re.sub(DRAWN, lambda n: n[0] if n[0] in SEEDED else "unseeded", line) for line in lines]


def check(project: Project, cache: str) -> list[str]:
    """Returns how the trials started, except the first, which only records its imports."""
    fresh, _ = run_sweep(project, "false", cache)
    preloaded, starts = run_sweep(project, "true", cache)
    difference = "\n".join(difflib.unified_diff(
        without_unseeded_numbers(fresh), without_unseeded_numbers(preloaded),
        "fresh", "preloaded", n=0, lineterm=""))
    assert not difference, f"{starts}\n{difference}"
    return [start.partition(":")[0] for start in starts[1:]]


def main(count: int = 10, first_seed: int = 0) -> None:
    common = Lab()  # so that winnow's Python code is unpacked and compiled once
    starts: collections.Counter[str] = collections.Counter()
    failed = []
    for seed in range(first_seed, first_seed + count):
        project = Project(seed)
        if count == 1:
            print(*(f"==> {path}\n{text}" for path, text in project.files.items()), sep="\n")
        try:
            starts.update(check(project, common.path("cache")))
        except AssertionError as error:
            failed.append(seed)
            print(f"FAILED seed {seed} {project.topics}: {error}", flush=True)
    print(dict(starts))
    assert not failed, f"failed seeds: {failed}"
    assert count < 10 or starts["preloaded"] >= sum(starts.values()) / 4, "too few were preloaded"


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))

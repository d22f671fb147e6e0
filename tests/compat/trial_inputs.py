# SPDX-License-Identifier: Apache-2.0
"""Compares the arguments, variables and files that trials receive from the same sweep file."""
import json
import os
import re
import shutil
import sys
from pathlib import Path

from homes import LOSS, RUN, XY, sweep_file

RECORDER = f"{sys.executable} -SE {Path(__file__).with_name('recorder.py')}"
GRID = "search: {sampler: grid}\n"
RANGES = ("space: {a: {float: [0, 1]}, b: {float: [1e-5, 1], scale: log}, c: {int: [1, 64]}, "
          "d: [u, v, w]}\n")
NUMBERS = "space: {a: {float: [0, 1]}, b: {int: [1, 64], scale: log}}\n"


def choices(values, extra=""):
    return "{a}", f"{GRID}space: {{a: {values}}}\n{extra}"


def sampled(search, trials):
    return "{a} {b}", f"{NUMBERS}search: {{{search}}}\nbudget: {{trials: {trials}}}\n"


# The arguments and the rest of each file.
FILES = {
    "plain": choices("[1, -2, 0.5, word, 'two words', '007', '', null, true, false]"),
    "spelled": choices("[1.0, 1e-3, 007, 0.10]"),
    "capitalised": choices("[True, False]"),
    "canonical": choices("[1.0, 1e-3, True]", "spelling: canonical\n"),
    "counts": choices("{choice: [1e5, 1e6]}"),
    "whole": choices("[1e5, 2.5e5, 1e6]"),
    "lists": choices("[[64, 32], [a, 0.5]]"),
    "steps": choices("{float: [0, 1], step: 0.5}"),
    "whole-steps": choices("{float: [16, 48], step: 16}"),
    "int-steps": choices("{int: [0, 10], step: 5}"),
    "repeats": choices("{choice: [1, 2]}", "repeats: 2\n"),
    "checkpoint": choices("[1]", "run: {checkpoint: local, resources: {cpus: 1}}\n"),
    "enqueue": choices("[1, 2, 3]", "enqueue: [{a: 3}]\nforbid: [a == 2]\n"),
    "groups": ("--a={a} [ --b {b} ] {seed}",
               GRID + "space: {a: {choice: [1, 2]}, b: {choice: [x, y], when: a == 2}}\n"),
    "config": ("{config}",
               GRID + "config: base.yaml\nspace: {net.rate: {choice: [0.5, 2]}, kind: [a]}\n"),
    "config-json": ("{config}",
                    GRID + "config: base.json\nspace: {net.rate: {choice: [0.5, 2]}}\n"),
    "params": ("{a} {b}", GRID + "params: {b: 1.50}\nspace: {a: [1]}\n"),
    "open": ("", "space: open\nsearch: {sampler: random}\nbudget: {trials: 3}\n"),
    "default-seed": ("{a} {b} {c} {d}",
                     RANGES + "search: {sampler: random}\nbudget: {trials: 4}\n"),
    "default-sampler": sampled("seed: 1", 14),
    **{name: sampled(f"sampler: {name}, seed: 1", 14) for name in ("tpe", "gp", "cmaes", "qmc")},
}

# Made by another program in that example.
MISSING_INPUT = "examples/retrain-on-drift/deliveries.csv"

SUGGEST = """sh -c 'exec "$@" "$("$WINNOW_EXE" suggest a "{{int: [1, 99]}}")"' sh """
PRUNERS = ["auto", "asha, max: 27", "hyperband, max: 27", "median", "percentile", "patience"]


def record(space, program, path):
    text = (space.work / path).read_text()
    records = space.root / "records"
    records.write_text("")
    result = space.observe(program, f"run {path} {RUN} --home ../home --new", RECORDS=str(records),
                           METRICS=" ".join(set(re.findall(r"metric: ([\w-]+)", text))))
    shutil.rmtree(space.root / "home", ignore_errors=True)
    text = records.read_text().replace(os.path.realpath(program), "PROGRAM")
    text = re.sub(r"pipe:\[\d+\]", "PIPE", text)
    trials = [json.loads(line) for line in text.splitlines()]
    for trial in trials:
        trial["files"]["params"] = json.loads(trial["files"]["params"])
    if not trials and program == space.old:
        space.fail(path, "the release ran no trial")
    return result | {"trials": trials}


def compare_plans(space, path):
    """The plan has the sweep file with all its defaults."""
    results = [space.observe(program, f"plan {path} -o json") for program in (space.old, space.new)]
    space.compare(f"plan {path}", *results, same_data=False)


def compare_trials(space, path):
    space.compare(f"run {path}", record(space, space.old, path), record(space, space.new, path),
                  same_data=False)


def with_recorder(text):
    """Turns each command into arguments of the recorder."""
    return re.sub(r"(command: +(?:[>|]-?\n +|\")?)", rf"\g<1>{RECORDER} ", text)


def shortened(text):
    """A sweep file with three reproducible trials, which need nothing that is not installed."""
    text = re.sub(r"^(search|budget|model|stop|repeats):.*\n( .*\n)*", "", text, flags=re.M)
    text = text.replace("env: {offline: true}", "env: system")
    return with_recorder(text) + "search: {sampler: random}\nbudget: {trials: 3}\n"


def examples(space):
    shutil.copytree(space.release / "examples", space.work / "examples")
    space.write({MISSING_INPUT: "x,y\n"})
    for project in space.work.glob("examples/*/MLproject"):
        text = with_recorder(project.read_text())
        project.write_text(re.sub(r"(command: \|\n.*\n)( {6}.*\n)+", r"\1", text))
    for file in sorted(space.work.glob("examples/**/*.yaml")):
        path, text = str(file.relative_to(space.work)), file.read_text()
        if re.search(r"^sweep:", text, re.M):
            compare_plans(space, path)
        if re.search(r"^space:", text, re.M):
            file.write_text(shortened(text))
            compare_trials(space, path)


def values(space):
    space.write({"base.yaml": "# base\nnet: {rate: 1, depth: 3}\nkind: z\n",
                 "base.json": '{"net": {"rate": 1, "depth": 3}}\n'})
    for name, (arguments, body) in FILES.items():
        command = f"{SUGGEST if name == 'open' else ''}{RECORDER} {arguments}"
        space.write({f"{name}.yaml": sweep_file(name, f"{LOSS}command: >-\n  {command}\n{body}")})
        compare_plans(space, f"{name}.yaml")
        compare_trials(space, f"{name}.yaml")
    for pruner in PRUNERS:
        name = pruner.split(",")[0]
        body = f"{LOSS}{XY}budget: {{trials: 9}}\nstop: {{pruner: {pruner}}}\n"
        space.write({f"{name}.yaml": sweep_file(name, body)})
        compare_plans(space, f"{name}.yaml")

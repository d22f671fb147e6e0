# SPDX-License-Identifier: Apache-2.0
"""What winnow writes about trials it reads back whole: for random spaces, points and ends of
trials, through every format. WINNOW_ROUND_TRIPS=1000 tries more of them than the gate."""

import json
import math
import os
import random
import sqlite3
import subprocess

from lab import WINNOW, equal, main

TRIALS = 8
NAMES = ["lr", "value", "state", "number", "step", "params", "loss", "config", "a.b", "net/size",
         "objective", "run_id", "_x", "Batch-Size", "metrics.loss", "status", "metrics"]
TEXTS = ["adam", "", " ", "a,b", 'say "hi"', "two\nlines", "a\tb", "=1+1", "+x", "-", "@sum", "'",
         "'=1", "x;y", "a|b", "007", "1e3", "1.50", "1,5", "1,234", "NaN", "null", "None", "nan",
         "True", "wahr", "inf", "\u65e5\u672c\u8a9e", "\u00e9t\u00e9", "{x}", "[64,32]", "-1", "1.",
         " padded ", "\\n", "#1", "\U0001f600", "NA", "false", "0x10"]
OTHERS = [0, 1, -1, 2, 64, 0.1, 1e-5, 1e300, 2.5, 0.30000000000000004, True, False, None, [64, 32],
          [1], ["a", "b,c"], []]
FORMATS = (("trials", "-o", "csv"), ("trials", "-o", "tsv"), ("trials", "-o", "json"),
           ("export",), ("export", "--format", "jsonl"))


def choices(rng):
    found = []
    while len(found) < rng.randint(3, 6):
        item = rng.choice(TEXTS if rng.random() < 0.6 else OTHERS)
        # 1 is 1.0 for winnow, and True is 1 for Python.
        if all(json.dumps(item) != json.dumps(other) for other in found):
            found.append(item)
    return found


def parameter(rng):
    kind = rng.choice(["choice", "choice", "float", "log", "int", "step", "log int"])
    if kind == "choice":
        return {"choice": choices(rng)}
    if kind in ("log", "log int"):
        low = rng.choice([1, 3])
        return ({"float": [low * 1e-7, 10], "scale": "log"} if kind == "log"
                else {"int": [low, 4096], "scale": "log"})
    if kind == "float":
        return {"float": sorted([-rng.random() * 1e3, rng.random()])}
    return {"int": [-5, 1000000]} if kind == "int" else {"float": [0, 1], "step": 0.1}


def space(rng):
    """Parameters of every kind; the last one is active only for some values of the first."""
    names = rng.sample(NAMES, rng.randint(1, 5))
    found = {name: parameter(rng) for name in names}
    if len(names) > 2 and "int" in found[names[0]] and "/" not in names[0]:
        found[names[-1]]["when"] = f"{names[0]} > {rng.choice([2, 100])}"
    return found


def printed(item):
    """How a program, and a table, is given a choice."""
    return item if isinstance(item, str) else json.dumps(item, separators=(",", ":"))


def told_apart(parameters, table):
    """Whether a table's texts tell all choices apart. It writes null as an empty cell, and
    tsv has no line breaks or tabs inside of one."""
    for parameter_ in parameters.values():
        texts = ["" if item is None else printed(item) for item in parameter_.get("choice", ())]
        if "tsv" in table:
            texts = [text.replace("\n", " ").replace("\t", " ") for text in texts]
        if len(set(texts)) < len(texts):
            return False
    return True


def end(rng, number):
    """Lines that end a trial in one of the ways there are."""
    step = rng.choice([1, 5, 2**40])
    value = rng.choice([0.5, -1.25e-9, 1e300, 12, rng.random()])
    report = json.dumps({"report": number, "step": step, "value": value})
    return rng.choice([
        [json.dumps({"tell": number, "value": value})],
        [report, json.dumps({"tell": number, "value": rng.random()})],
        [report, json.dumps({"tell": number, "state": "pruned"})],
        [json.dumps({"tell": number, "state": "pruned"})],
        [json.dumps({"tell": number, "state": "failed"})],
        [json.dumps({"tell": number, "value": "NaN"})],
        [json.dumps({"tell": number, "value": "-Infinity"})],
        []])


def ask_tell(lab, name, text, lines):
    path = lab.write(f"{name}.yaml", f"name: {name}\n{text}")
    done = subprocess.run([WINNOW, "ask-tell", path, "--home", lab.home], env=lab.env,
                          input="\n".join(lines) + "\n", text=True, cwd=lab.folder,
                          capture_output=True)
    assert done.returncode == 0 and '"error"' not in done.stdout, done


def give(lab, text, *args):
    """Runs winnow with the text as standard input."""
    return subprocess.run([WINNOW, *args, "-o", "json"], input=text, text=True, env=lab.env,
                          cwd=lab.folder, capture_output=True)


def learnt(lab, name):
    with sqlite3.connect(f"file:{lab.home}/store.db?mode=ro", uri=True) as db:
        return [tuple(row) for row in db.execute(
            "SELECT e.value, n.name, e.number FROM events e JOIN sweeps s ON s.id = e.sweep"
            " JOIN code_names k ON k.family = 'event' AND k.code = e.kind"
            " JOIN code_names n ON n.family = 'trial_state' AND n.code = e.state"
            " WHERE k.name = 'PRIOR' AND s.name = ? ORDER BY e.id", [name])]


def results(trials):
    """What a sampler can learn from: trials that finished or were pruned, with a value."""
    return [(float(trial["value"]), trial["state"], trial["step"]) for trial in trials
            if trial["state"] in ("finished", "pruned") and "value" in trial
            and not math.isnan(float(trial["value"]))]


def one(lab, seed):
    rng = random.Random(seed)
    parameters = space(rng)
    read = rng.choice(["last", "best", "max"])
    text = (f"sweep: 1\nobjective: {{metric: loss, read: {read}}}\nspace: "
            + json.dumps(parameters, ensure_ascii=False) + "\nsearch: {duplicates: allow}\n")
    ask_tell(lab, f"old{seed}", text, ['{"ask":true}'] * TRIALS
             + [line for number in range(TRIALS) for line in end(rng, number)])
    trials = lab.json("trials", f"old{seed}")
    for i, (verb, *how) in enumerate(FORMATS):
        name = f"new{seed}-{i}"
        ask_tell(lab, name, text, ['{"ask":true}'])
        table = lab.winnow(verb, f"old{seed}", *how).out
        what = (seed, how, text, table)
        done = give(lab, table, "enqueue", name, "--file", "-")
        points = [trial["params"] for trial in lab.json("trials", name)[1:]]
        if "csv" in how or "tsv" in how or not how:
            if not told_apart(parameters, how):
                assert done.returncode == 0 or "choices" in done.stderr, (done, what)
                continue
        equal(points, [trial["params"] for trial in trials], (done, what))
        done = give(lab, table, "import", name, "-")
        equal(learnt(lab, name), results(trials), (done, what))


def round_trips(lab):
    for seed in range(int(os.environ.get("WINNOW_ROUND_TRIPS", "6"))):
        one(lab, seed)


main(round_trips)

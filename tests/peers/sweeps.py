# SPDX-License-Identifier: Apache-2.0
"""Creates and runs the sweep of a program with no edits, and compares winnow's results with the
program's own (record.py)."""
import json
import math
import os
import shutil

from lab import equal, repo

# `auto` prunes nothing until five trials have finished. The last trial diverges (record.py).
TRIALS = 7


def copy_program(lab, program):
    shutil.copytree(repo("tests", "peers", "programs", program), lab.folder, dirs_exist_ok=True)
    shutil.copy(repo("tests", "peers", "record.py"), lab.folder)


def read_records(lab, trial):
    entries = [json.loads(line) for line in lab.lines(f"records/{trial['number']}")]
    settings = [entry["settings"] for entry in entries if "settings" in entry]
    equal(len(settings), 1, f"trainings of trial {trial['number']}")
    return settings[0], [entry["value"] for entry in entries if "value" in entry]


def check_settings(trial, settings):
    for name, given in trial["params"].items():
        assert name in settings, f"'{name}' is searched, but is none of {sorted(settings)}"
        used = settings[name]
        assert used == given and isinstance(used, bool) == isinstance(given, bool), (
            f"trial {trial['number']} has {name}={given!r}, but trained with {used!r}")


def check_curve(lab, sweep, trial, values):
    points = lab.json("metrics", trial["run_id"], sweep.metric)
    what = f"trial {trial['number']} has {points}, but the program evaluated {values}"
    # A program that is stopped may not have reported its last value.
    missing = len(values) - len(points)
    assert points and 0 <= missing <= (trial["state"] == "pruned"), what
    assert len({point["step"] for point in points}) == len(points), what
    for point, value in zip(points, values):
        read = float(point["value"])
        assert abs(read - value) <= sweep.precision or math.isnan(read) and math.isnan(value), what
    if trial["state"] == "finished":
        equal(trial["value"], points[-1]["value"], f"result of trial {trial['number']}")


def check_sweep(lab, sweep):
    copy_program(lab, sweep.program)
    created = lab.winnow(*sweep.command.split())
    if sweep.command.startswith("convert"):
        lab.write("converted.yaml", created.out)
    path = "converted.yaml" if sweep.command.startswith("convert") else "sweep.yaml"
    os.mkdir(lab.path("records"))
    lab.winnow("run", path, "--set", f"budget.trials={TRIALS}", "--slots", "1", "--http", "none",
               *sweep.options.split(),
               env={"PEER_RECORDS": lab.path("records"), "PEER_DIVERGING_TRIAL": str(TRIALS - 1)})

    equal(lab.json("show", "last")["metric"], sweep.metric, "objective")
    trials = lab.json("trials", "last")
    equal(len(trials), TRIALS, "trials")
    lengths = {"finished": [], "pruned": []}
    for trial in trials:
        assert trial["state"] in lengths, (trial, lab.winnow("logs", trial["run_id"]).out)
        settings, values = read_records(lab, trial)
        check_settings(trial, settings)
        check_curve(lab, sweep, trial, values)
        lengths[trial["state"]].append(len(values))
    for name in sweep.expected.split():
        assert len({trial["params"].get(name) for trial in trials}) > 1, f"'{name}' never varies"
    assert lengths["finished"], "no trial finished"
    stopped = [length for length in lengths["pruned"] if length < min(lengths["finished"])]
    assert stopped, f"no trial stopped early; evaluations: {lengths}"
    return (f"{TRIALS} trials of {', '.join(trials[0]['params'])}; values and curves agree; "
            f"{len(stopped)} stopped early")

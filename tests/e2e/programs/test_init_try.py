# SPDX-License-Identifier: Apache-2.0
"""winnow init --try drafts from what one run shows."""

import json
import os
import sys

from lab import equal, main

TRAIN = """
import argparse, os, time
parser = argparse.ArgumentParser()
parser.add_argument("--lr", type=float, default=0.01)
parser.add_argument("--num_layers", type=int, default=2)
args = parser.parse_args()
print(args)
def other_model(): return args.num_layers
%s
print("lav"[::-1] + "_" + "ssol"[::-1] + "=" + str(args.lr))
"""


def draft(lab, line, *options, env=None):
    lab.write("train.py", TRAIN % line)
    return lab.winnow("init", "--try", *options, "-o", "-", "python3", "train.py", env=env).out


def observations_replace_guesses(lab):
    text = draft(lab, "os.system('touch weights')")
    assert "metric: val_loss" in text and "keep_files: true" in text, text
    assert "{num_layers}" not in text and "pruner" not in text and "CHECK" not in text, text
    assert not os.path.exists(lab.path("weights"))


def escaped_options_stay(lab):
    text = draft(lab, "vars(args); print('val_loss=1')")
    assert "{num_layers}" in text and "pruner" in text and "keep_files" not in text, text


def the_users_sitecustomize_runs(lab):
    lab.write("sitecustomize.py", "loaded = True")
    text = draft(lab, "from sitecustomize import loaded", env={"PYTHONPATH": lab.folder})
    assert "never read" in text, text


def cut_short_is_undecided(lab):
    text = draft(lab, "time.sleep(600)", "--timeout", "1s")
    equal(text, lab.winnow("init", "-o", "-", "python3", "train.py").out)
    out = lab.winnow("plan", lab.write("s.yaml", text), "--try", "--timeout", "1s",
                     "--http", "none", status=1).out
    assert "undecided, because the trial was cut short\n" in out, out


def data_beside_the_project(lab):
    lab.write("data/rows", "val_loss=1")
    lab.write("p/MLproject", "name: p\nentry_points: {main: {command: 'true'}}")
    lab.write("p/train.py", TRAIN % "print(open('../data/rows').read()); os.mkdir('out')")
    init = lab.start("init", "--try", "python3", "train.py", within=("env", "-C", "p"))
    equal(init.wait(), 0, init.err())
    text = lab.read("p/sweep.yaml")
    assert "env: system" in text and "keep_files" not in text, text
    equal((lab.read("data/rows"), os.path.exists(lab.path("p/out"))), ("val_loss=1", False))


def result_of_a_cell_beats_a_training_loss(lab):
    lab.write("fit.ipynb", json.dumps({"cells": [{"cell_type": "code", "source": (
        "lr = 0.1\nprint(f'loss: {lr}')\naccuracy = 1 - lr\naccuracy")}]}))
    text = lab.winnow("init", "--try", "-o", "-", sys.executable, "fit.ipynb").out
    assert "metric: accuracy, goal: max" in text and "CHECK" not in text, text


main(data_beside_the_project, result_of_a_cell_beats_a_training_loss,
     observations_replace_guesses, escaped_options_stay, the_users_sitecustomize_runs,
     cut_short_is_undecided)

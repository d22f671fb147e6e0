# SPDX-License-Identifier: Apache-2.0
"""With the file of `init`, the best two trials are trained longer and then evaluated. They repeat
no epoch, and their weights are those of one long training. PEER_OPTIONS replaces `--slots 2`."""
import glob
import os
import re
import shlex
import shutil
import struct
import tempfile

from lab import equal, repo
from resuming import read_tensors

RATES = "0.05,0.1,0.2"
PROGRAMS = {
    "trainer": (f"with_trainer.py --learning_rate {RATES} --lr_scheduler_type constant "
                "--num_train_epochs 3 --output_dir out --save_strategy epoch",
                "--num_train_epochs 6", "checkpoint-6/model.safetensors"),
    "lightning": (f"with_lightning.py --lr {RATES}", "--max_epochs 6", "epoch=5-*.ckpt"),
}


def run(lab, *words):
    process = lab.start(*words, within=("env", "-C", lab.path("project")))
    equal(process.wait(), 0, process.err())
    assert "warning" not in process.err(), process.err()


def weights(lab, trial, pattern):
    with tempfile.TemporaryDirectory() as target:
        lab.winnow("artifacts", trial, "--to", target)
        [model] = glob.glob(f"{target}/**/{pattern}", recursive=True)
        return read_tensors(model)


def curve(lab, trial):
    points = lab.json("metrics", trial, lab.json("show", trial)["objective"])
    return [(point["step"], point["value"]) for point in points]


def check(lab, name):
    command, longer, model = PROGRAMS[name]
    options = ["--http", "none", *shlex.split(os.environ.get("PEER_OPTIONS", "--slots 2"))]
    lab.env["WINNOW_HOME"] = lab.home
    shutil.copytree(repo("tests", "peers", "programs", "further"), lab.path("project"))
    run(lab, "init", "--name", "short", "python", *command.split())
    run(lab, "run", "sweep.yaml", *options)
    run(lab, "continue", "short", "-k", "2", "--args", longer, "--name", "longer", *options)
    run(lab, "continue", "short", "-k", "2", "--args", longer, "--from-scratch", "--name", "whole",
        *options)
    run(lab, "continue", "longer", "-k", "2", "--command", "python evaluate.py {latest_checkpoint}",
        "--minimize", "test_error", "--name", "tested", *options)
    errors = {trial["continues"]: trial["value"] for trial in lab.json("trials", "tested")}
    for trial, whole in (("longer/0", "whole/0"), ("longer/1", "whole/1")):
        equal(re.findall(r"<trains (\d)>", lab.winnow("logs", trial).out), ["4", "5", "6"])
        equal(curve(lab, trial), curve(lab, whole))
        expected = weights(lab, whole, model)
        equal(weights(lab, trial, model), expected)
        equal(errors[trial], 3 - struct.unpack("<f", expected[0][-4:])[0])
    return f"curves and weights equal those of one training; test errors {sorted(errors.values())}"

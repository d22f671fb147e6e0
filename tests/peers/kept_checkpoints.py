# SPDX-License-Identifier: Apache-2.0
"""Lightning and Hugging Face's Trainer write only to the checkpoint directory. After a sweep,
locally and in a Slurm pool, the winner's model loads and gives the winner's value."""
import glob
import json
import os
import shutil

from best_model import LOAD_LIGHTNING, LOAD_TRAINER, score_model
from in_a_pool import slurm_pool, values
from lab import equal, repo

SWEEP = """sweep: 1
name: {name}
command: python {command}
objective: {{metric: {metric}}}
space: {{lr: {{choice: [0.0001, 0.01]}}}}
search: {{sampler: grid}}
run: {{checkpoint: {checkpoint}}}
"""

PROGRAMS = {
    "lightning": ("main.py fit --config config.yaml --model.lr {lr} --trainer.max_epochs 2 "
                  "--trainer.default_root_dir {checkpoint_dir}", "val_loss", LOAD_LIGHTNING),
    "trainer": ("train.py --learning_rate {lr} --num_train_epochs 1 --eval_strategy epoch "
                "--save_strategy epoch --output_dir {checkpoint_dir}", "eval_loss", LOAD_TRAINER),
}
PRECISION = 1e-3  # progress bars round


def check_winner(lab, program, name, load):
    best = lab.json("best", name)
    target = lab.path(f"{program}-{name}")
    lab.winnow("artifacts", best["run_id"], "--to", target)
    loss = score_model(lab, load, target + "/winnow-checkpoint", lab.path(program))
    near = [value for value in values(lab, name) if abs(value - loss) <= PRECISION]
    equal(near, [best["value"]], f"values of {program} near the loaded model's {loss}")
    return f"{program} {name} {loss:.4f}"


def check(lab):
    os.mkdir(lab.path("shared"))
    shared = json.dumps({"path": lab.path("shared")})
    losses = []
    with slurm_pool(lab) as pool:
        for program, (command, metric, load) in PROGRAMS.items():
            shutil.copytree(repo("tests", "peers", "programs", program), lab.path(program))
            shutil.copy(repo("tests", "peers", "record.py"), lab.path(program))
            for name, checkpoint, options in (("local", "local", ["--slots", "2"]),
                                              ("pool", shared, pool)):
                sweep = lab.write(f"{program}/sweep.yaml", SWEEP.format(
                    name=name, command=command, metric=metric, checkpoint=checkpoint))
                lab.winnow("run", sweep, "--http", "none", *options)
                losses.append(check_winner(lab, program, name, load))
    equal(glob.glob(lab.path("shared/*/*")), [], "directories of finished trials")
    return "the winners' models load and give their values: " + ", ".join(losses)

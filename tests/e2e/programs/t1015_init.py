# SPDX-License-Identifier: Apache-2.0
"""`winnow init` and `winnow convert`: sweep files for programs, and of other tools' files."""

import json
import os
import shutil
import subprocess

from lab import WINNOW, equal, main, repo

SCRIPT = """import argparse{more}
p = argparse.ArgumentParser()
p.add_argument("data")
p.add_argument("--lr", type=float, default=0.1)
p.add_argument("--optimizer", choices=["adam", "sgd"], default="adam")
p.add_argument("--hidden", type=int, nargs=2, default=[64, 32])
p.add_argument("--nesterov", action="store_true")
p.add_argument("--out", required=True)
p.add_argument("--seed", type=int, default=0)
a = p.parse_args()
assert a.hidden[0] > 1 and a.data == "d'a ta" and a.out == "x"
print(f"val_loss={{abs(a.lr - 0.2) + (a.optimizer == 'sgd') + a.nesterov}}")
"""


def first_params(lab, file, count=20):
    """The first points that a sweep would try."""
    asks = lab.write("asks", '{"ask":true}\n' * count)
    with open(asks, encoding="utf-8") as stdin:
        out = subprocess.run([WINNOW, "ask-tell", file], stdin=stdin, capture_output=True,
                             text=True, check=True, cwd=lab.folder, env=lab.env).stdout
    return [json.loads(line)["params"] for line in out.splitlines()]


def program(lab):
    """Arguments that were given stay, also with blanks and quotes; the rest is searched."""
    lab.write("train.py", SCRIPT.format(more=""))
    lab.winnow("init", "python3", "train.py", "d'a ta", "--out", "x")
    text = lab.read("sweep.yaml")
    assert "CHECK" not in text and "--seed" not in text, text
    lab.winnow("run", "sweep.yaml", "--quiet", "--set", "search.seed=1", "--slots", "1")
    best = lab.json("best", "last")
    equal(sorted(best["params"]), ["hidden_1", "hidden_2", "lr", "nesterov", "optimizer"])
    assert abs(best["params"]["lr"] - 0.2) < 0.1 and best["params"]["optimizer"] == "adam", best


def places_to_fill_in(lab):
    lab.write("train.py", SCRIPT.format(more=""))
    said = lab.winnow("init", "-o", "new.yaml", "python3", "train.py").err
    assert "CHECK" in said and "winnow plan new.yaml" in said, said
    text = lab.read("new.yaml")
    assert "the program needs --out" in text and "the program needs data" in text, text
    lab.winnow("plan", "new.yaml")


def files_are_kept(lab):
    lab.write("train.py", SCRIPT.format(more=""))
    lab.write("sweep.yaml", "mine")
    lab.fails("init", "python3", "train.py", says=["'sweep.yaml' already exists", "--force"])
    equal(lab.read("sweep.yaml"), "mine")
    out = lab.winnow("init", "-o", "-", "python3", "train.py").out
    assert "lr: {float: [0.001, 1], scale: log, guess: 0.1}" in out, out
    equal(lab.read("sweep.yaml"), "mine")
    lab.winnow("init", "--force", "--yes", "python3", "train.py")
    equal(lab.read("sweep.yaml").replace("sweep.yaml", "FILE"), out)


def program_that_does_not_run(lab):
    """Without its packages the source has to tell the options."""
    lab.write("train.py", SCRIPT.format(more=", no_such_module"))
    result = lab.winnow("init", "-o", "-", "python3", "train.py")
    assert "No module named 'no_such_module'; the options were read from its source" in result.err
    assert "--lr={lr}" in result.out and "[adam, sgd]" in result.out, str(result)


def program_without_options(lab):
    """It would do its work instead of printing help, so it is not started."""
    lab.write("train.py", f"open({lab.path('started')!r}, 'w')\nprint('loss=1')\n")
    result = lab.winnow("init", "python3", "train.py", status=2)
    assert "does not read its command line" in result.err, str(result)
    assert not os.path.exists(lab.path("started")) and not os.path.exists(lab.path("sweep.yaml"))


def wrong_commands(lab):
    lab.fails("init", says="expected the command that starts your program")
    lab.fails("init", "--frob", "x", says="unknown option '--frob'")
    lab.fails("init", "no-such-program", says="cannot run 'no-such-program'")


def mlproject(lab):
    shutil.copytree(repo("examples", "mlproject-digits"), lab.path("digits"))
    lab.winnow("init", "digits")
    text = lab.read("sweep.yaml")
    assert "{path: digits, entry: main, freeze: true}" in text, text
    assert "cost: {float: [0.01, 100]" in text, text
    lab.winnow("plan", "sweep.yaml")


WANDB = """program: train.py
method: random
metric: {name: val_loss, goal: maximize}
early_terminate: {type: hyperband, max_iter: 27, s: 2}
parameters:
  exp: {distribution: log_uniform, min: -7, max: 0}
  steps: {distribution: q_uniform, min: 0, max: 256, q: 64}
  bell: {distribution: normal, mu: 100, sigma: 10}
  net: {parameters: {width: {values: [8, 8, 16]}}}
  flag: {values: [true, false]}
  epochs: {value: 27}
command: ["${env}", A=1, "${interpreter}", "${program}", "{x}", "${args_no_boolean_flags}"]
"""


def wandb(lab):
    lab.write("wandb.yaml", WANDB)
    lab.write("train.py", "")
    for verb in ("plan", "run"):
        lab.fails(verb, "wandb.yaml", says=["a W&B sweep", "winnow convert wandb.yaml"])
    result = lab.winnow("convert", "wandb.yaml")
    assert "bell: {float: [70.0, 130.0], normal: [100.0, 10.0]}" in result.out, result
    assert "{choice: [8, 16], weights: [2, 1]}" in result.out, result
    plan = lab.json("plan", lab.write("new.yaml", result.out))
    for text in ("goal: max", "sampler: random", "pruner: asha, min: 3", "max: 27", "keep_files",
                 "freeze: true"):
        assert text in plan["file"], plan["file"]
    for sample in plan["samples"]:
        argv = sample["argv"]
        equal(argv[:5], ["env", "A=1", "python", "train.py", "{x}"])
        equal("--flag" in argv, sample["params"]["flag"])
        assert "--epochs=27" in argv
        assert f"--net={{'width': {sample['params']['net.width']}}}" in argv
    for point in first_params(lab, "new.yaml"):
        assert 0.0009 < point["exp"] <= 1 and 70 <= point["bell"] <= 130, point
        assert point["steps"] % 64 == 0 and point["net.width"] in (8, 16), point


NNI = """{
\t"size": {"_type": "quniform", "_value": [2, 10, 5]},
\t"n": {"_type": "randint", "_value": [1, 4]},
\t"lr": {"_type": "loguniform", "_value": [0.0001, 0.1]},
\t"layer": {"_type": "choice", "_value": [{"_name": "none"},
\t\t{"_name": "conv", "kernel": {"_type": "choice", "_value": [1, 3, 5]}}]}
}"""


def nni(lab):
    lab.write("search_space.json", NNI)
    lab.fails("plan", "search_space.json", says=["an NNI search space", "winnow convert"])
    lab.write("config.yml", "searchSpaceFile: search_space.json\ntrialCommand: python3 mnist.py\n"
              "maxTrialNumber: 7\ntuner: {name: Random, classArgs: {optimize_mode: minimize}}\n")
    lab.write("mnist.py", "")
    for source in ("search_space.json", "config.yml"):
        lab.write("new.yaml", lab.winnow("convert", source).out)
        points = first_params(lab, "new.yaml", 7)
        for point in points:
            assert point["size"] in (2, 5, 10) and point["n"] in (1, 2, 3), point
            equal("layer.conv.kernel" in point, point["layer"] == "conv")
        assert {point["layer"] for point in points} == {"none", "conv"}, points
    lab.fails("convert", "mnist.py", says="empty document")
    lab.fails("convert", "new.yaml", says="it is a sweep file already")


main(program, places_to_fill_in, files_are_kept, program_that_does_not_run,
     program_without_options, wrong_commands, mlproject, wandb, nni)

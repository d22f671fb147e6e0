# SPDX-License-Identifier: Apache-2.0
"""Ranges in the command of `winnow init`, and `--run`."""

import itertools
import shlex
from pathlib import Path

from lab import equal, main

TRAIN = """import argparse
p = argparse.ArgumentParser()
p.add_argument("--lr", type=float, default=0.005)
p.add_argument("-b", "--batch-size", type=int, default=32)
p.add_argument("--opt", default="adam", choices=["adam", "sgd", "lion"])
p.add_argument("--dataset", default="a", choices=["a", "b"])
p.add_argument("--hidden", type=str, default="32,32")
p.add_argument("--gpus", type=str, default="0")
p.add_argument("--tag", type=str, default="x")
p.add_argument("--nesterov", action="store_true")
p.add_argument("--seed", type=int, default=0)
p.add_argument("--units", type=int, nargs="+")
a = p.parse_args()
with open(%r, "a") as log:
    print(a.dataset, a.opt, a.seed, a.lr, file=log)
print("val_loss:", a.lr + len(str(vars(a))))
"""
LR = "lr: {float: [0.0001, 0.01], scale: log, guess: 0.005}"
RUN = "--run --http none -q "


def init(lab, line, status=0):
    lab.write("train.py", TRAIN % lab.path("received.log"))
    return lab.winnow("init", *shlex.split(line), status=status)


def received(lab):
    """Without the run that tried the program."""
    return [tuple(line.split()) for line in lab.read("received.log").splitlines()[1:]]


def ranges_and_values(lab):
    for words, *parts in (
            ("--lr 1e-4..1e-2", "train.py --lr {lr} --seed={seed}\n", LR, "trials: 60"),
            ("lr=1e-4..1e-2 batch_size=8,16", "py --lr={lr} --batch-size={batch_size} --s", LR),
            ("-b '8..64 log' --opt=sgd,lion", "{int: [8, 64], scale: log, guess: 32}",
             "opt: {choice: [sgd, lion]}"),
            ("-b 8,16 --hidden 64,64 --gpus 0,1 --tag ../data", "sampler: grid",
             "--hidden 64,64 --gpus 0,1 --tag ../data --seed"),
            ("--hidden 'choice(\"8,8\",\"4,4\")' --tag [a,b]", '["8,8", "4,4"]', "--tag '[a,b]'"),
            ("--units 'choice([8,8],[4])'", "--units {units:args}", "[[8,8], [4]]"),
            ("'--units=choice(\"8 8\",4)'", "--units {units:args}", "[8 8, 4]"),
            ("--tag t=0..1.2,k=5,p=0.5..1", "--tag t={t},k=5,p={p}", "t: {float: [0, 1.2]}",
             "p: {float: [0.5, 1]}"),
            ("nesterov=true,false", "{--nesterov}", "sampler: grid"),
            ("--seed 1..3 --dataset a,b", "seeds: [1, 2, 3]", "matrix: {dataset: [a, b]}")):
        result = init(lab, "--force python3 train.py " + words)
        assert all(part in lab.read("sweep.yaml") for part in parts), lab.read("sweep.yaml")
        assert "as one value" not in result.err, result
        lab.winnow("plan", "sweep.yaml")
    result = init(lab, "-o - python3 train.py -b 1,2 --tag a,b")
    assert "--tag a,b" in result.out and "'choice(a,b)'" in result.err, result
    for words, cause in (("--opt adam,sdg", "does not take 'sdg'"), ("--lr 1..0.1", "LOW..HIGH"),
                         ("--lr 1,2 --lr 3", "cannot search '1,2'")):
        assert cause in init(lab, "-o - python3 train.py " + words, status=2).err


def lists_without_declared_choices(lab):
    lab.write("u.py", """import argparse
p = argparse.ArgumentParser()
for name in "--opt", "--act", "--parts":
    p.add_argument(name)
a = p.parse_args()
parts = [] if a.parts == "x" else a.parts.split(",")
print("val_loss:", {"relu": 10, "tanh": 20}[a.act] + (a.opt == "sgd") + 100 * len(parts))
""")
    result = init(lab, RUN + "python3 u.py --opt adam,sgd --act relu,tanh --parts x,y")
    assert "fails on relu,tanh" in result.err and "x,y is passed as one" in result.err, result
    equal(sorted(trial["value"] for trial in lab.json("trials", "last")), [210, 211, 220, 221])


def validation_is_preferred_and_resumed(lab):
    for line in ("epoch:$e, time: 1.5(s), valid (NDCG@10: 0.${e}5), test (NDCG@10: 0.$e)",
                 "Epoch: $e | Train Loss: 3.$e Vali Loss: 0.${e}5 Test Loss: 1.$e",
                 "Epoch $e | loss 9.$e\\nValidation loss: 0.${e}5\\nTest loss: 3.$e"):
        lab.write("f.sh", f': "$@"; for e in 1 2; do printf "{line}\\n"; done')
        init(lab, RUN + "--force --new --trials 1 sh f.sh -c 0.1..1")
        best = lab.json("best", "last")
        init(lab, RUN + "sh f.sh -c 0.1..1")
        equal((best["value"], best["run_id"]), (0.25, lab.json("best", "last")["run_id"]))


def a_pruned_series_resumes(lab):
    lab.write("s.yaml", "sweep: 1\nname: s\ncommand: echo epoch 1 loss={x}\nbudget: {trials: 1}\n"
              "objective: {metric: loss}\nspace: {x: {float: [0, 1]}}\n"
              "stop: {pruner: median, metric: 'loss [epoch]', goal: min}\n")
    for _ in range(2):
        lab.winnow("run", "s.yaml", "--http", "none")
    equal(len(lab.json("ls")), 1)


def only_a_model_that_is_read_first_stops_the_run(lab):
    save, load = "open('m.pt', 'wb').close()\n", "open('m.pt', 'rb').close()\n"
    lab.write("m.pt", "")
    for steps, status in (save + load, 0), (load + save + load, 1):
        lab.write("r.py", TRAIN % "/dev/null" + steps)
        result = init(lab, RUN + "--force python3 r.py -b 1,2", status=status)
        equal("may resume" in result.err, status == 1)


def models_in_hidden_directories_are_kept(lab):
    lab.write(".old/readme", "")
    lab.write("k.sh", "for d in .old .new a/.b .cache; do mkdir -p $d; touch $d/m.pt $d/x; done\n"
              "echo val_loss=$2\n")
    init(lab, RUN + "--trials 1 sh k.sh c 0.1..1")
    equal(sorted(file["path"] for file in lab.json("artifacts", "last/best")),
          [f"winnow-files/{place}/{name}" for place in (".new", ".old", "a/.b")
           for name in ("m.pt", "x")])


def help_without_placeholders(lab):
    lab.write("h.sh", '[ "$1" != --help ] || :; echo "Options:\n  -lr      learning rate [0.1]\n'
              '  -loss    loss function {ns, hs} [hs]\n  -qnorm   quantize [false]"')
    text = init(lab, "-o - sh h.sh -qnorm -lr 0.05..1 -loss ns,hs").out
    assert "-qnorm -lr {lr} -loss {loss}" in text and "guess: 0.1" in text, text


def positionals_have_the_scripts_names(lab):
    lab.write("p.sh", 'SEED="${3:-0}"\npython3 train.py --tag x$1 --lr $2 --seed $SEED\n')
    assert "p.sh a {lr}\n" in init(lab, "-o - sh p.sh a 0.1,0.2").out
    init(lab, RUN + "sh p.sh a 0.1,0.2 1,2")
    assert "p.sh a {lr} {seed}" in lab.read("sweep.yaml"), lab.read("sweep.yaml")
    equal(sorted(run[2:] for run in received(lab)), list(itertools.product("12", ("0.1", "0.2"))))
    assert "--seed may not reach" in init(lab, "-o - sh p.sh a 0.1..1 0 --seed 1,2").out
    lab.write("p.sh", 'lr=$1; shift\nseed=$1; shift\npython3 train.py --lr $lr --seed $seed "$@"')
    text = init(lab, "-o - sh p.sh 0.1..1 1,2 -b 8,16").out
    assert "p.sh {lr} {seed} -b {batch_size}\n" in text and "seeds: [1, 2]" in text, text


def constants_by_name(lab):
    lab.write("c.py", "LR = 0.1\nDROPOUT = 0.2\nprint('val_loss', LR + DROPOUT)")
    assert "winnow script LR={LR} python3 c.py\n" in init(lab, "-o - python3 c.py LR=0.1..1").out


def a_grid_runs_once(lab):
    line = RUN + "python3 train.py --dataset a,b --opt adam,sgd --seed 1,2"
    assert "4 trials in 8 runs" in init(lab, line).err
    lab.write("sweep.yaml", "# mine\n" + lab.read("sweep.yaml").replace("\n", "\r\n"))
    init(lab, line)
    equal(sorted(received(lab)), list(itertools.product("ab", ("adam", "sgd"), "12", ["0.005"])))
    assert "edited by hand" in init(lab, line + ",3", status=2).err


def only_seeds(lab):
    init(lab, RUN + "python3 train.py --seed 4,5")
    equal(sorted(row[2] for row in received(lab)), ["4", "5"])


def more_trials_continue(lab):
    lab.write("train.py", TRAIN % lab.path("received.log"))
    for trials in (2, 3):
        lab.winnow("init", "--run", "--trials", str(trials), "--http=none", "--slots", "1",
                   "python3", "train.py", "--lr", "0.1..0.2")
        equal([0.1 <= float(row[3]) <= 0.2 for row in received(lab)], [True] * trials)
    # The lab's cache is inside its project.
    snapshots = Path(lab.path("cache/winnow/projects"))
    equal({file.name for file in snapshots.rglob("*.py")}, {"train.py"})
    assert "needs --run" in init(lab, "--slots 1 python3 train.py", status=2).err


def shell_scripts(lab):
    lab.write("run.sh", 'RATE=0.3\npython3 train.py --lr "$RATE" \\\n --seed 7 "$@" -b 4\n')
    text = init(lab, "-o - sh run.sh").out
    assert "guess: 0.3}" in text and "seeds: [7]" in text and "batch" not in text, text
    lab.write("run.sh", "export MODEL=$1\npython3 train.py\n")
    assert "may not reach" in init(lab, RUN + "sh run.sh m --lr 0.1..1", status=1).err
    equal(received(lab), [])


def variables_and_shell_lines(lab):
    lab.write("run.sh", 'echo "path=$PYTHONPATH"\npython3 train.py --lr $LR --seed $SEED "$@"\n')
    init(lab, RUN + "'LR=choice(0.1,0.2)' SEED=3,4 sh run.sh")
    equal(sorted(row[2:] for row in received(lab)), list(itertools.product("34", ("0.1", "0.2"))))
    assert "winnow-try" not in lab.winnow("logs", "last/0").out
    lab.write("fit.sh", "echo loss=$2\n")
    assert "fit.sh -c {c} && ls" in init(lab, "-o - sh -c 'sh fit.sh -c 0.1..1 && ls'").out


def set_takes_ranges(lab):
    init(lab, "python3 train.py --lr 1e-4..1e-2 -b 8,16")
    for item, parts in (("lr=0.1..0.2", ("[0.1, 0.2]", "log")), ("lr=1,2,3", ("[1, 2, 3]",)),
                        ("batch_size=2..9", ("int: [2, 9]",))):
        out = lab.winnow("plan", "sweep.yaml", "--set", "space." + item).out
        line, = [line for line in out.splitlines() if line.startswith(f"  {item.split('=')[0]}:")]
        assert all(part in line for part in parts), out


main(ranges_and_values, constants_by_name, a_grid_runs_once, only_seeds, more_trials_continue,
     shell_scripts, variables_and_shell_lines, set_takes_ranges, lists_without_declared_choices,
     validation_is_preferred_and_resumed, a_pruned_series_resumes, help_without_placeholders,
     only_a_model_that_is_read_first_stops_the_run, models_in_hidden_directories_are_kept,
     positionals_have_the_scripts_names)

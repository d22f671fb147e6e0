# SPDX-License-Identifier: Apache-2.0
"""winnow init decides by what its trial showed, and asks where that does not decide."""

import os

from lab import equal, main

HEAD = """import argparse, tempfile
DROPOUT = 0.5
parser = argparse.ArgumentParser()
parser.add_argument("--lr", type=float, default=0.01)
parser.add_argument("--settings", nargs="+", default=[])
args = parser.parse_args()
lr = args.lr
"""


def run(lab, code, *words, status=0):
    lab.write("train.py", HEAD + code)
    words = words or ("python3", "train.py", "--lr", "0.01,0.1")
    return lab.winnow("init", "--run", "--force", "--new", "--http", "none", *words, status=status)


def objective(lab):
    return next(line for line in lab.lines("sweep.yaml") if line.startswith("objective"))


def epochs(line, end=""):
    return f"for i in range(1, 9):\n    print(f'epoch {{i}}, {line}')\n{end}"


def the_values_decide(lab):
    for line, expected in (
            ("loss: {lr + 1 / i}, logits_loss: {lr + 1 / i}, aux_loss: 0.0", "loss, goal: min"),
            ("ce_loss: {lr + 1 / i}, aux_loss: 0.0", "ce_loss, goal: min"),
            ("loss: {lr + 1 / i}, mfu: {0.4 + i % 2 / 100}", "loss, goal: min"),
            ("Loss: {1 / i}, Train: {i / 9}, Val: {i / 10 - lr}, Test: {i / 11}",
             "Val, goal: max")):
        said = run(lab, epochs(line)).err
        assert f"metric: {expected}" in objective(lab) and "--metric Test" not in said, said


def the_untrained_model_and_terms_of_a_loss_lose(lab):
    run(lab, "print(f'Init total val loss: {lr}')\n" + epochs(
        "val_a_loss = {1 / i}, val_b_loss = {lr}, val_total_loss = {lr + 1 / i}"))
    assert "metric: val_total_loss," in objective(lab), objective(lab)


def the_trainer_names_its_metric_in_a_dict(lab):
    run(lab, """ARGS = {"eval_strategy": "epoch", "load_best_model_at_end": True,
        "metric_for_best_model": "f1"}
def train(): Trainer(args=TrainingArguments(**ARGS)).train()
for i in range(1, 4):
    print({"eval_accuracy": lr, "eval_loss": 1 / i, "eval_f1": i / 4, "epoch": i})""")
    assert "metric: eval_f1, goal: max, read: best" in objective(lab), objective(lab)


def the_trainer_is_told_to_keep_its_best_model(lab):
    lab.write("tune.py", """import argparse
parser = argparse.ArgumentParser()
parser.add_argument("--lr", type=float, default=0.1)
parser.add_argument("--load_best_model_at_end", nargs="?", const="true", default="false")
parser.add_argument("--metric_for_best_model", default="loss")
lr = parser.parse_args().lr
for i in range(1, 4):
    print({"eval_loss": lr / i, "eval_f1": i / 4 - lr, "epoch": i})""")
    for words, read in ((["--load_best_model_at_end"], True), ([], False),
                        (["--load_best_model_at_end", "false"], False)):
        lab.winnow("init", "--force", "python3", "tune.py", "--metric_for_best_model", "f1", *words,
                   "--lr", "0.1,0.2")
        line = objective(lab)
        assert ("eval_f1, goal: max, read: best" if read else "read: last") in line, line


def the_proposed_goal_follows_the_curve(lab):
    run(lab, "for x in 0.5, 0.9, 0.8: print(f'loss: {1 - x + lr}, test: {x}')", status=1)
    assert "metric: test, goal: max" in objective(lab), objective(lab)


def a_possible_result_stops_the_run(lab):
    for code in (epochs("loss: {lr + 1 / i}, kl_loss: {0.3 / i}"),
                 epochs("d_loss: {lr + 1 / i}, g_loss: {0.3 * i}"),
                 epochs("loss: {lr + 1 / i}, NMI: {i / 9}"),
                 epochs("loss: {lr + 1 / i}", "print('NMI: 0.61')")):
        assert "the metric to optimise?" in run(lab, code, status=1).err, code


def the_last_model_is_no_best_epoch(lab):
    for before, after, read in (("if i == 3: save()", "", "last"),
                                ("", "if i < 3: save()", "best")):
        run(lab, f"""def save(): open('model.pt', 'wb').close()
for i, loss in enumerate([0.6, 0.4, 0.58], 1):
    {before}
    print(dict(eval_loss=loss + lr, epoch=i), flush=True)
    {after}""")
        assert f"read: {read}" in objective(lab), read


def rows_of_methods(lab):
    code = "open('results.csv', 'w').write(f'method,recall\\nhybrid,{0.8 + lr}\\nbm25,0.75\\n')"
    said = run(lab, code, status=1).err
    assert "hybrid recall" in said and "bm25 recall" in said, said
    run(lab, code, "--maximize", "hybrid recall", "python3", "train.py", "--lr", "0.01,0.1")
    equal([trial["value"] for trial in lab.json("trials", "last")], [0.8 + 0.01, 0.8 + 0.1])
    said = lab.winnow("run", "sweep.yaml", "--new", "--http", "none",
                      "--set", "objective.metric=recall").err
    assert "use a name such as 'hybrid recall'" in said, said


def temporary_files(lab):
    os.umask(0o022)
    lab.write("project/train.py", HEAD + """import os, sys
scratch = os.environ["SCRATCH"]
tempfile.NamedTemporaryFile("w", dir=scratch, suffix=".py", delete=False).close()
open(tempfile.mkdtemp(dir=scratch) + "/layer.py", "w").close()
for name in args.settings:
    open(f"{scratch}/{name}", "w").close()
print("val_loss:", lr)""")
    os.mkdir(lab.path("scratch"))
    for words, how in ((), "its own copy"), (("--settings", "model.pt"), "one at a time"):
        process = lab.start("init", "--try", "--force", "python3", "train.py", *words,
                            env={"SCRATCH": lab.path("scratch")}, within=("env", "-C", "project"))
        equal(process.wait(), 0, process.err())
        assert how in process.err(), process.err()


def ranges_reach_constants_and_keys(lab):
    code = """given = dict(word.split(":") for word in args.settings)
print("val_loss:", DROPOUT + float(given["rate"]) + lr)"""
    run(lab, code, "--trials", "3", "python3", "train.py", "DROPOUT=0.1..0.4", "--lr", "2",
        "--settings", "rate:0.01..0.05", "cuda:0,1")
    trials = lab.json("trials", "last")
    equal([trial["value"] for trial in trials],
          [trial["params"]["DROPOUT"] + trial["params"]["rate"] + 2 for trial in trials])
    equal(len({trial["value"] for trial in trials}), 3)


main(the_values_decide, a_possible_result_stops_the_run, the_last_model_is_no_best_epoch,
     rows_of_methods, temporary_files, ranges_reach_constants_and_keys,
     the_untrained_model_and_terms_of_a_loss_lose, the_trainer_names_its_metric_in_a_dict,
     the_trainer_is_told_to_keep_its_best_model,
     the_proposed_goal_follows_the_curve)

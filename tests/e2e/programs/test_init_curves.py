# SPDX-License-Identifier: Apache-2.0
"""winnow init --try follows a trial's fits, saved files, series and MLflow experiment."""

import sys

from lab import equal, main

LR = """\
import argparse
parser = argparse.ArgumentParser()
parser.add_argument("--lr", type=float, default=0.01)
%s
"""


def init(lab, code):
    lab.write("train.py", LR % code)
    return lab.winnow("init", "--try", "--force", sys.executable, "train.py")


def key_of(lab, key):
    return next(line for line in lab.lines("sweep.yaml") if line.startswith(key + ":"))


FOLDS = """lr = parser.parse_args().lr
for fold in range(%d):
    for i in (10, 20, 30, 20):  # the last is the best iteration
        print(f"[{i}]\\tvalid_0's auc: {0.7 + fold / 10 - abs(i - 20) / 1000 - lr / 100:.6f}")
    %s
%s"""


def several_fits(lab):
    fold = "print(f'Fold {fold} AUC: {0.7 + fold / 10}')"
    for each, last in (("", "print(f'Mean AUC: {lr}')"), (fold, "print(f'OOF AUC: {lr}')"),
                       (fold, "print('OOF ' + 'CUA'[::-1] + ': ' + str(lr))"),
                       (fold.replace("AUC", "{\"CUA\"[::-1]}"), "print('OOF A' 'UC:', lr)")):
        init(lab, FOLDS % (3, each, last))
        text = lab.read("sweep.yaml")
        assert "read: last" in text and "pruner" not in text and "CHECK" not in text, text
        ran = lab.winnow("run", "sweep.yaml", "--new", "--set", "budget.trials=1", "--http", "none")
        assert "series" not in ran.err, str(ran)
        equal([trial["value"] for trial in lab.json("trials", "last")], [0.01], text)
    for folds, parts in ((3, ["read: last", "CHECK"]), (1, ["read: best", "pruner"])):
        init(lab, FOLDS % (folds, "", ""))
        text = lab.read("sweep.yaml")
        equal([p for p in ("read: last", "read: best", "CHECK", "pruner") if p in text], parts)


def best_epoch(lab):
    for before, after, read in (("", "if i <= 2: save('best.pt')", "best"),
                                ("if i <= 2: save(f'{i}.pt')", "save('last.pt')", "best"),
                                ("", "if i <= 4: save('model.pt')", "last"),
                                ("save(f'{i}.pt')", "", "last")):
        init(lab, f"""lr = parser.parse_args().lr
def save(path): open(path, 'wb').close()
for i in range(6):
    {before}
    print(f'epoch {{i}} val_loss: {{lr + abs(i - 2)}}')
    {after}""")
        assert f"read: {read}" in key_of(lab, "objective"), (before, after)


def a_reloaded_epoch_is_the_result(lab):
    """The trial's last epoch is its best, so only the source can show it."""
    for load, read in (("load('{}.pt'.format(best_epoch))", "best"),
                       ("load(f'{best_epoch}.pt')", "best"), ("load(f'{i}.pt')", "last"),
                       ("load('3.pt').get('best_epoch')", "last")):
        init(lab, f"""lr = parser.parse_args().lr
def load(path): return dict(open(path))
losses = []
for i in range(4):
    losses.append(lr + 4 - i)
    print(f'epoch {{i}} val_loss: {{losses[-1]}}')
    open(f'{{i}}.pt', 'wb').close()
best_epoch = losses.index(min(losses))
{load}""")
        assert f"read: {read}" in key_of(lab, "objective"), load


def the_saves_name_the_metric(lab):
    by_loss, by_accuracy = "metric: val_loss", "metric: val_acc, goal: max, read: best"
    for before, after, expected in (("", "if i in (0, 1, 4): save('m.pt')", by_accuracy),
                                    ("if i in (0, 1, 4, 5): save(f'{i}.pt')", "", by_accuracy),
                                    ("", "if i <= 3: save('m.pt')", by_loss),
                                    ("", "if i % 2 == 0: save('m.pt')", by_loss),
                                    ("", "save('m.pt')", by_loss),
                                    ("", "if i in (0, 1, 4): save('a.pt')\n"
                                         "    if i <= 3: save('b.pt')", by_loss)):
        init(lab, f"""lr = parser.parse_args().lr
def save(path): open(path, 'wb').close()
for i, acc in enumerate((0.5, 0.7, 0.6, 0.65, 0.8, 0.8)):
    print(f'epoch {{i}} train_loss: {{9 - i}}')
    {before}
    print(f'epoch {{i}} val_loss: {{lr + abs(i - 3)}} val_acc: {{acc}}')
    {after}""")
        assert expected in key_of(lab, "objective"), (before, after, key_of(lab, "objective"))


def the_monitored_metric_is_read_at_its_best(lab):
    """As in Lightning, the values go to a file, so the output does not place the saves."""
    for callbacks, expected in (
            ("ModelCheckpoint(str(lr), monitor='val_acc', mode='max')",
             "val_acc, goal: max, read: best"),
            ("ModelCheckpoint(monitor='dice', mode='max')", "dice, goal: max, read: best"),
            ("ModelCheckpoint(monitor='val_loss')", "val_loss, goal: min, read: best"),
            ("ModelCheckpoint(), EarlyStopping(monitor='val_loss')",
             "val_loss, goal: min, read: last")):
        lab.write("lightning.py", """import os
class Trainer:
    def __init__(self, *args, **options): self.rows = ["step,val_loss,val_acc,dice"]
    def log_dict(self, row):
        self.rows.append(",".join(map(str, [len(self.rows), *row.values()])))
        os.makedirs("lightning_logs/version_0", exist_ok=True)
        with open("lightning_logs/version_0/metrics.csv", "w") as file:
            print(*self.rows, sep="\\n", file=file)
ModelCheckpoint = EarlyStopping = Trainer
""")
        init(lab, f"""from lightning import EarlyStopping, ModelCheckpoint, Trainer
lr = parser.parse_args().lr
self = Trainer(callbacks=[{callbacks}])
for i in range(4):
    self.log_dict({{"val_loss": lr + 4 - i, "val_acc": i / 10, "dice": i / 5}})""")
        assert expected in key_of(lab, "objective"), (callbacks, lab.read("sweep.yaml"))


def printed_folds_are_averaged(lab):
    lab.write("t.sh", 'echo "Fold 1 loss: $1"; echo "Fold 2 loss: $((9 - $1 / 2))"')
    lab.write("s.yaml", "sweep: 1\nname: s\ncommand: sh t.sh {n}\nspace: {n: {choice: [2, 4]}}\n"
                        "objective: {metric: loss}\nsearch: {sampler: grid}\n")
    for read in (), ("--set", "objective.read=mean2"):
        ran = lab.winnow("run", "s.yaml", "--new", "--http", "none", *read)
        assert "warning" not in ran.err, str(ran)
        equal(sorted(trial["value"] for trial in lab.json("trials", "last")), [5, 5.5])


def the_series_is_settled(lab):
    init(lab, """lr = parser.parse_args().lr
for epoch in range(3):
    print(f"Train results : accuracy: {lr + epoch + 1}")
    print(f"Eval results : accuracy: {lr + epoch}")""")
    ran = lab.winnow("run", "sweep.yaml", "--set", "budget.trials=1", "--http", "none")
    assert "results :" not in ran.err + ran.out, str(ran)
    equal(lab.json("trials", "last")[0]["value"], 2.01)


def several_held_out_metrics(lab):
    for line, is_marked in (("val_acc={lr} val_mcc={lr}", True), ("loss={lr} val_acc={lr}", False),
                            ("Test loss: {lr}, Test accuracy: {lr}", False)):
        said = init(lab, f"lr = parser.parse_args().lr\nprint(f'{line}')").err
        equal(("(*)?" in said, "CHECK" in lab.read("sweep.yaml")), (is_marked, is_marked), said)


def class_labels(lab):
    classes = """lr = parser.parse_args().lr
print(f"loss={lr}")
for i in range(10):
    print('Test Accuracy of %5s: %2d%% (126/144)' % (i, 87))
"""
    overall = "print('\\nTest Accuracy (Overall): %2d%% (1171/1280)' % 91)\n"
    decreased = "print(f'Validation loss decreased ({1:.6f} --> {lr:.6f}).Saving')\n"
    for code, value in (("", 0.01), (overall, 91), (overall + decreased, 0.01)):
        init(lab, classes + code)
        lab.winnow("run", "sweep.yaml", "--new", "--set", "budget.trials=1", "--http", "none")
        equal(lab.json("trials", "last")[0]["value"], value, lab.read("sweep.yaml"))


def experiment(lab):
    lab.write("mlflow.py", """import json, os, urllib.request
def set_experiment(name):
    def ask(path, body=None):
        return json.load(urllib.request.urlopen(urllib.request.Request(
            os.environ["MLFLOW_TRACKING_URI"] + "/api/2.0/mlflow/experiments/" + path, body,
            {"Authorization": "Bearer " + os.environ["MLFLOW_TRACKING_TOKEN"],
             "Content-Type": "application/json"})))
    try:
        ask("create", json.dumps({"name": name}).encode())
    except OSError:
        pass  # it exists
    ask("get-by-name?experiment_name=" + name)
""")
    code = """import mlflow
mlflow.set_experiment(%s)
print(f"val_loss={parser.parse_args().lr}")"""
    lab.write("train.py", LR % code % "'digits'")
    assert "\nexperiment: digits " in lab.winnow("init", "-o", "-", "python3", "train.py").out
    lab.write("train.py", LR % code % "'digits' + str(2)")
    lab.winnow("init", "--try", sys.executable, "train.py")
    run = ("run", "sweep.yaml", "--new", "--set", "budget.trials=2", "--http", "127.0.0.1:0")
    for options, times in ((), 0), (("--set", "experiment=other"), 1):
        ran = lab.winnow(*run, *options)
        equal((ran.out + ran.err).count("MLflow experiment 'digits2'"), times, str(ran))


main(several_fits, best_epoch, the_series_is_settled, experiment, several_held_out_metrics,
     class_labels, the_saves_name_the_metric, printed_folds_are_averaged,
     the_monitored_metric_is_read_at_its_best, a_reloaded_epoch_is_the_result)

# SPDX-License-Identifier: Apache-2.0
"""Sweeps over the constants of unedited scripts and notebooks."""

import json
import re
import sys

from lab import equal, main

PYTHON = sys.executable
CHILDREN = """\
import multiprocessing, sys
SIZES = (1,
         2)
class Config:
    name, lr = "é", -1.0
def state():
    return Config(), SIZES, Config.lr, __file__, sys.path[0], sys.argv
if __name__ == "__main__":
    for method in ("fork", "spawn", "forkserver"):
        with multiprocessing.get_context(method).Pool(1) as pool:
            print(pool.apply(state)[1:])
    raise ValueError
"""


def searched(lab):
    space = lab.read("sweep.yaml").split("\nspace:")[1].split("\n\n")[0]
    return re.findall(r"^  ([\w.]+):", space, re.M)


def same_as_an_edited_script(lab):
    lab.write("src/train.py", CHILDREN.replace("-1.0", "3.0").replace("(1,", "(5,"))
    edited = lab.winnow("with-python", PYTHON, "src/train.py", "a=b", status=1)
    lab.write("src/train.py", CHILDREN)
    result = lab.winnow("script", "lr=3", "SIZES=[5,2]", PYTHON, "src/train.py", "a=b", status=1)
    equal(result.out, edited.out)
    assert 'train.py", line 12' in result.err, str(result)


def choice_and_wrong_names(lab):
    lab.write("train.py", """\
import xgboost
LR = 0.1
DROPOUT = 0.1
batch_size = 8
batch_size = len(data)
params = {"gamma": 0, "max_depth": 3}
model = xgboost.XGBRegressor(max_depth=4, learning_rate=LR)
plot(params, batch_size, alpha=0.5)
""")
    lab.winnow("init", PYTHON, "train.py")
    equal(searched(lab), ["LR", "params.gamma", "params.max_depth", "model.max_depth",
                          "model.n_estimators", "model.min_child_weight", "model.subsample",
                          "model.colsample_bytree", "model.reg_lambda"])
    text = lab.read("sweep.yaml")
    for name, says in (("max_depth", "model.max_depth (line 7)"), ("lr", "closest names: LR"),
                       ("model.reg_lamda", "closest names: model.reg_lambda")):
        lab.write("sweep.yaml", text.replace("LR=", name + "="))
        for command in ("plan", "run"):
            lab.fails(command, "sweep.yaml", says=[says])


def notebook(lab):
    sources = ["%matplotlib inline\n!true\nlr = 0.01\n", "%%time\np = dict(max_depth=2)",
               "print(f'val_loss={1 / lr}')\np"]
    cells = [{"cell_type": "code", "source": source} for source in sources]
    lab.write("fit.ipynb", json.dumps({"nbformat": 4, "cells": cells}))
    lab.winnow("init", PYTHON, "fit.ipynb")
    equal(searched(lab), ["lr", "p.max_depth"])
    lab.winnow("run", "sweep.yaml", "--http", "none", "--set", "budget.trials=1")
    assert "val_loss=100.0" in lab.winnow("logs", "last/0").out
    out = lab.winnow("script", "lr=0.5", "max_depth=7", PYTHON, "fit.ipynb").out
    assert out.endswith("val_loss=2.0\n{'max_depth': 7}\n"), out
    assert "ZeroDivisionError" in lab.winnow("script", "lr=0", PYTHON, "fit.ipynb", status=1).err
    lab.fails("script", PYTHON, "-S", "fit.ipynb", status=1, says=["pip install ipython"])


def executed_config(lab):
    lab.write("small.py", "lr = 0.5\n")
    lab.write("train.py", """\
import sys
lr = 0.1
batch_size = 8
exec(open(sys.argv[1]).read())  # overrides
print(f"val_loss={lr} size={batch_size}")
""")
    command = (PYTHON, "train.py", "small.py", "--batch_size=4")
    assert "not started" not in lab.winnow("init", *command).err
    equal(searched(lab), ["lr", "batch_size"])
    assert "guess: 0.5" in lab.read("sweep.yaml")
    equal(lab.winnow("script", "lr=2", *command).out, "val_loss=2.0 size=8\n")


def imported_modules(lab):
    lab.write("config.py", "LR = 0.01\nDROPOUT = 0.1\nBATCH_SIZE = 8\nMOMENTUM = 0.9\n")
    lab.write("net/__init__.py", "")
    lab.write("net/sizes.py", "HIDDEN_SIZE = 64\n")
    lab.write("train.py", """\
import config
from config import DROPOUT
from net.sizes import *
config.BATCH_SIZE = len(__file__)
print(f"val_loss={config.LR} {DROPOUT} {HIDDEN_SIZE}")
""")
    lab.winnow("init", PYTHON, "train.py")
    equal(searched(lab), ["config.LR", "config.DROPOUT", "net.sizes.HIDDEN_SIZE"])
    cached = {"PYTHONDONTWRITEBYTECODE": ""}
    for values, printed in (((), "0.01 0.1 64"), (("config.DROPOUT=0.5",), "0.01 0.5 64"),
                            (("config.LR=2", "net.sizes.HIDDEN_SIZE=4"), "2.0 0.1 4")):
        equal(lab.winnow("script", *values, PYTHON, "train.py", env=cached).out,
              f"val_loss={printed}\n")
    lab.fails("script", "config.LRR=1", PYTHON, "train.py", status=1, says="matches no constant")


def added_keywords(lab):
    lab.write("train.py", """\
class Base:
    def __init__(self, depth=1, rate=2): self.values = depth, rate
    def get_params(self): pass
    def fit(self, rounds=3): print(*self.values, rounds)
class Model(Base):
    def __init__(self, **kwargs): super().__init__(**kwargs)
def log(level=0, **kwargs): print(kwargs)
params = {"rate": 4}
a = Base(5)
b = Model(**params,
          )
c = Base(depth=len(params))
log(), a.fit(), b.fit(), Model().fit()
""")
    values = ("a.depth=6", "a.rate=7", "b.rate=8", "Model.depth=9", "no3.fit.rounds=0", "log.x=y")
    equal(lab.winnow("script", *values, PYTHON, "train.py").out,
          "{'x': 'y'}\n6 7 3\n1 8 3\n9 2 0\n")
    for name, says in (("a.dpth", "no parameter 'dpth'"), ("b.other", "no parameter 'other'"),
                       ("log.levell", "closest names: level"), ("c.depth", "matches no constant"),
                       ("params.other", "matches no constant"), ("fit.rounds", "several places")):
        lab.fails("script", name + "=1", PYTHON, "train.py", status=1, says=says)


def usual_keywords(lab):
    lab.write("train.py", """\
import argparse, keras, lightgbm as lgb
from sklearn.svm import SVC
from torch import optim
parser = argparse.ArgumentParser()
parser.add_argument("--data")
parser.parse_args()
pipe = make_pipeline(Scaler(), SVC())
def configure(self):
    return optim.Adam(self.parameters())
a = optim.SGD(weights, 0.1, weight_decay=decay)
b = keras.optimizers.Adam()
c = lgb.LGBMClassifier(**params)
""")
    lab.winnow("init", PYTHON, "train.py")
    equal(searched(lab), ["pipe.SVC.C", "configure.Adam.lr", "configure.Adam.weight_decay",
                          "a.momentum"])


def positions_and_library_calls(lab):
    lab.write("nets.py", """\
class Net:
    def __init__(self, hidden_size): print(hidden_size)
def unused():
    from xgboost import XGBClassifier
    return XGBClassifier(max_depth=9, **more), Block(dropout=0.1)
""")
    lab.write("train.py", """\
from nets import Net
def fit(data, lr): print(lr)
net = Net(64)
fit([], len("a")), fit([], 0.1)
""")
    lab.winnow("init", PYTHON, "train.py")
    equal(searched(lab), ["net.hidden_size", "no2.fit.lr", "nets.unused.XGBClassifier.max_depth"])
    equal(lab.winnow("script", "net.hidden_size=8", "no2.fit.lr=0.5", PYTHON, "train.py").out,
          "8\n1\n0.5\n")


def layers_and_underscores(lab):
    lab.write("train.py", """\
from keras import layers
model.add(layers.Dense(10)), model.add(layers.Dropout(0.2))
params = {"_lambda": 0.1, "_private": 2}
print(params)
""")
    review = lab.winnow("init", PYTHON, "train.py").err
    equal(searched(lab), ["Dropout.rate"])
    assert "[ ]  Dense.units" in review and "_lambda" in review and "_private" not in review, review


def trial_that_preloading_restarts(lab):
    lab.write("site-packages/lib.py", "import os\nMODE = os.environ.get('MODE')\n")
    lab.env["PYTHONPATH"] = lab.path("site-packages")
    lab.write("train.py", "import os\nos.environ['MODE'] = str(1)\nimport lib\n"
                          "lr = 0.1\nprint('val_loss:', lr + 1)\n")
    for _ in range(2):
        lab.winnow("init", "--try", "--force", PYTHON, "train.py")
        equal(searched(lab), ["lr"])


def module_of_a_package(lab):
    lab.write("net/__init__.py", "")
    lab.write("net/sizes.py", "WIDTH = 3\n")
    lab.write("net/train.py", "from .sizes import WIDTH\nLR = 0.1\nprint(f'val_loss={LR * WIDTH}')")
    lab.winnow("init", PYTHON, "-m", "net.train")
    equal(searched(lab), ["LR"])
    equal(lab.winnow("script", "LR=2", PYTHON, "-m", "net.train").out, "val_loss=6.0\n")
    lab.write("sweep.yaml", lab.read("sweep.yaml").replace("LR=", "LRR="))
    lab.fails("plan", "sweep.yaml", says="matches no constant")


main(added_keywords, usual_keywords, module_of_a_package, imported_modules,
     executed_config, same_as_an_edited_script, choice_and_wrong_names, notebook,
     positions_and_library_calls,
     layers_and_underscores, trial_that_preloading_restarts)

# SPDX-License-Identifier: Apache-2.0
"""Unchanged programs go from the README's one line to the best model, which their framework loads,
and which gives the score that winnow reports."""
import contextlib
import glob
import http.server
import os
import subprocess
import sys
import threading

from lab import equal
from parts import SWEEPS
from sweeps import copy_program

TRIALS = 3
OPTIONS = ("--slots", "2", "--http", "none")

# Each prints the validation loss of the only model below the directory in its argument.
FIND = """import glob, os, sys
def find(pattern):
    [path] = glob.glob(f"{sys.argv[1]}/**/{pattern}", recursive=True)
    return path
"""
LOAD_LIGHTNING = """import torch, main
data = main.Points()
data.setup("validate")
x, y = data.val_set.tensors
model = main.Classifier.load_from_checkpoint(find("*.ckpt")).eval()
print(torch.nn.functional.cross_entropy(model.net(x), y).item())
"""
LOAD_TRAINER = """import train
model = train.BertForSequenceClassification.from_pretrained(find("checkpoint-*")).eval()
print(model(**train.examples(32, 8).with_format("torch")[:]).loss.item())
"""
LOAD_HYDRA = """import torch
from torch import nn
torch.manual_seed(0)
x = torch.randn(384, 16)[256:]
model = nn.Sequential(nn.Linear(16, 32), nn.ReLU(), nn.Identity(), nn.Linear(32, 2))
model.load_state_dict(torch.load(find("model.pt")))
print(nn.functional.cross_entropy(model(x), (x[:, :4].sum(1) > 0).long()).item())
"""
SCORE_DIGITS = """from sklearn import datasets, metrics, model_selection
x, y = datasets.load_digits(return_X_y=True)
_, x, _, y = model_selection.train_test_split(x / 16, y, random_state=0)
print(metrics.log_loss(y, model.predict_proba(x)))
"""
LOAD_JOBLIB = """import joblib
model = joblib.load(find("*.joblib"))
""" + SCORE_DIGITS
LOAD_MLFLOW = """import mlflow
model = mlflow.sklearn.load_model(os.path.dirname(find("MLmodel")))
""" + SCORE_DIGITS
EXACT = 1e-9


def score_model(lab, load, directory, project):
    loaded = subprocess.run([sys.executable, "-c", FIND + load, directory], cwd=project,
                            env=lab.env, capture_output=True, text=True)
    files = glob.glob(f"{directory}/**", recursive=True)
    equal(loaded.returncode, 0, f"{loaded.stderr}loading a model from {files}")
    return float(loaded.stdout.split()[-1])


def check_best(lab, load, precision):
    trials = lab.json("trials", "last")
    equal([trial["state"] for trial in trials], ["finished"] * TRIALS, "trials")
    best = lab.json("best", "last")["value"]
    lab.winnow("artifacts", "last/best", "--to", "out")
    loss = score_model(lab, load, lab.path("out"), lab.folder)
    equal([trial["value"] for trial in trials if abs(trial["value"] - loss) <= precision], [best],
          f"values near the loaded model's {loss}")
    equal(best, min(trial["value"] for trial in trials), "best value")
    return f"the best of {TRIALS} models loads, and gives {loss:.4f}"


def check_one_line(lab, program, command, load, precision):
    copy_program(lab, program)
    with contextlib.suppress(FileNotFoundError):
        os.remove(lab.path("sweep.yaml"))  # W&B's own, which init would not replace
    lab.winnow("init", "--run", "--trials", str(TRIALS), *OPTIONS, *command.split())
    return check_best(lab, load, precision)


def check_lightning(lab):
    return check_one_line(
        lab, "lightning", "python main.py fit --config config.yaml --model.lr 1e-4..1e-2",
        LOAD_LIGHTNING, 1e-6)


def check_trainer(lab):
    sweep = SWEEPS["trainer"]
    command = sweep.command.removeprefix("init ") + " --learning_rate 1e-4..1e-2"
    report = check_one_line(lab, "trainer", command, LOAD_TRAINER, 5.1e-5)
    assert glob.glob(lab.env["HOME"] + "/.cache/huggingface/datasets/*"), "no data set is cached"
    return report


def check_hydra(lab):
    return check_one_line(lab, "hydra", "python train.py optimizer.lr=1e-4..1e-2", LOAD_HYDRA,
                          SWEEPS["hydra"].precision)


def check_wandb(lab):
    return check_one_line(lab, "wandb", "python train.py learning_rate=1e-4..1e-2", LOAD_JOBLIB,
                          EXACT)


@contextlib.contextmanager
def unused_proxy():
    """Yields the URL of an HTTP proxy that must get no request."""
    requests = []

    class Handler(http.server.BaseHTTPRequestHandler):
        def parse_request(self):
            requests.append(self.raw_requestline)
            if super().parse_request():
                self.send_error(403)  # MLflow would retry a 5xx for minutes
            return False

    with http.server.HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()
            equal(requests, [], "requests to the proxy")


def check_mlflow(lab):
    with unused_proxy() as lab.env["http_proxy"]:
        return check_one_line(lab, "mlflow", "python train.py --lr 1e-4..1e-2", LOAD_MLFLOW, EXACT)


def check_optuna(lab):
    copy_program(lab, "optuna")
    printed = lab.winnow("optuna", *OPTIONS, "--set", "keep_files=true", "tune.py").out
    equal(float(printed.split()[-1]), lab.json("best", "last")["value"], "the study's best value")
    return check_best(lab, LOAD_JOBLIB, EXACT)

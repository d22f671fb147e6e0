# SPDX-License-Identifier: Apache-2.0
"""A network whose settings are all in a YAML file: python train.py --config config.yaml"""
import argparse

import yaml
from sklearn.datasets import load_digits
from sklearn.metrics import log_loss
from sklearn.model_selection import train_test_split
from sklearn.neural_network import MLPClassifier

import record

parser = argparse.ArgumentParser()
parser.add_argument("--config", default="config.yaml", help="path of the config file")
with open(parser.parse_args().config) as file:
    cfg = yaml.safe_load(file)

x, y = load_digits(return_X_y=True)
x_train, x_val, y_train, y_val = train_test_split(
    x / 16, y, test_size=cfg["data"]["val_fraction"], random_state=cfg["seed"])
model = MLPClassifier([cfg["model"]["hidden_size"]], learning_rate_init=cfg["train"]["lr"],
                      alpha=cfg["train"]["weight_decay"], batch_size=cfg["train"]["batch_size"],
                      random_state=cfg["seed"])

for epoch in range(1, cfg["train"]["epochs"] + 1):
    model.partial_fit(x_train, y_train, classes=range(cfg["model"]["num_classes"]))
    if epoch == 1:
        record.settings({"train.lr": model._optimizer.learning_rate_init,
                         "train.weight_decay": model.alpha, "train.batch_size": model.batch_size,
                         "model.hidden_size": model.coefs_[0].shape[1]})
    val_loss = record.evaluation(log_loss(y_val, model.predict_proba(x_val)))
    print(f"Epoch {epoch}/{cfg['train']['epochs']}  train_loss: {model.loss_:.4f}  "
          f"val_loss: {val_loss:.4f}")

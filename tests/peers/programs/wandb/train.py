# SPDX-License-Identifier: Apache-2.0
"""A program for `wandb agent`: it reads wandb.config and reports only through wandb.log."""
import joblib
import wandb
from sklearn.datasets import load_digits
from sklearn.metrics import log_loss
from sklearn.model_selection import train_test_split
from sklearn.neural_network import MLPClassifier

import record

defaults = {"learning_rate": 0.003, "hidden_size": 32, "optimizer": "adam", "shuffle": True,
            "epochs": 10}
wandb.init(project="digits", config=defaults)
config = wandb.config

x, y = load_digits(return_X_y=True)
x_train, x_val, y_train, y_val = train_test_split(x / 16, y, random_state=0)
model = MLPClassifier([config.hidden_size], solver=config.optimizer, shuffle=config.shuffle,
                      learning_rate_init=config.learning_rate, random_state=0)

for epoch in range(1, config.epochs + 1):
    model.partial_fit(x_train, y_train, classes=range(10))
    if epoch == 1:
        optimizer = model._optimizer
        record.settings({"learning_rate": optimizer.learning_rate_init,
                         "optimizer": type(optimizer).__name__.removesuffix("Optimizer").lower(),
                         "hidden_size": model.coefs_[0].shape[1], "shuffle": model.shuffle,
                         "epochs": config.epochs})
    val_loss = record.evaluation(log_loss(y_val, model.predict_proba(x_val)))
    wandb.log({"epoch": epoch, "train/loss": model.loss_, "val/loss": val_loss})
joblib.dump(model, "model.joblib")
wandb.finish()

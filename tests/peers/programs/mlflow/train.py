# SPDX-License-Identifier: Apache-2.0
"""A program that reports its metrics and its model only to MLflow: python train.py --lr 0.01"""
import argparse

import mlflow
from sklearn.datasets import load_digits
from sklearn.metrics import log_loss
from sklearn.model_selection import train_test_split
from sklearn.neural_network import MLPClassifier

parser = argparse.ArgumentParser()
parser.add_argument("--lr", type=float, default=0.003)
args = parser.parse_args()

x, y = load_digits(return_X_y=True)
x_train, x_val, y_train, y_val = train_test_split(x / 16, y, random_state=0)
model = MLPClassifier([32], learning_rate_init=args.lr, random_state=0)
with mlflow.start_run():
    mlflow.log_param("lr", args.lr)
    for epoch in range(1, 11):
        model.partial_fit(x_train, y_train, classes=range(10))
        mlflow.log_metric("val_loss", log_loss(y_val, model.predict_proba(x_val)), step=epoch)
    mlflow.sklearn.log_model(model, name="model", pip_requirements=["scikit-learn"])

# SPDX-License-Identifier: Apache-2.0
"""An Optuna script that saves the model of each trial: python tune.py"""
import joblib
import optuna
from sklearn.datasets import load_digits
from sklearn.metrics import log_loss
from sklearn.model_selection import train_test_split
from sklearn.neural_network import MLPClassifier

x, y = load_digits(return_X_y=True)
x_train, x_val, y_train, y_val = train_test_split(x / 16, y, random_state=0)


def objective(trial):
    lr = trial.suggest_float("lr", 1e-4, 1e-2, log=True)
    model = MLPClassifier([32], learning_rate_init=lr, max_iter=10, random_state=0)
    model.fit(x_train, y_train)
    joblib.dump(model, f"model-{trial.number}.joblib")
    return log_loss(y_val, model.predict_proba(x_val))


study = optuna.create_study()
study.optimize(objective, n_trials=3)
print(study.best_value)

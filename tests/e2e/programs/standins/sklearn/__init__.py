# SPDX-License-Identifier: Apache-2.0
"""A stand-in for scikit-learn, whose import alone would take longer than the test may."""
import sys
from types import SimpleNamespace

import training


def load_digits(return_X_y):
    return 16, None


def train_test_split(x, y, **options):
    return x, x, y, y


def log_loss(y, prediction):
    return prediction


class MLPClassifier:
    def __init__(self, sizes, learning_rate_init, random_state, solver="adam", **options):
        vars(self).update(options)
        self._optimizer = type({"adam": "AdamOptimizer", "sgd": "SGDOptimizer"}[solver], (), {})()
        self._optimizer.learning_rate_init = learning_rate_init
        self.coefs_ = [SimpleNamespace(shape=(64, len(range(sizes[0]))))]
        self.losses = training.losses(learning_rate_init)

    def partial_fit(self, x, y, classes):
        self.val_loss = next(self.losses)
        self.loss_ = self.val_loss / 2

    def predict_proba(self, x):
        return self.val_loss


for module in "datasets", "metrics", "model_selection", "neural_network":
    sys.modules[f"sklearn.{module}"] = sys.modules[__name__]

# SPDX-License-Identifier: Apache-2.0
"""XGBoost on handwritten digits."""
# mypy: disable-error-code="import"
import argparse

import xgboost
from sklearn.datasets import load_digits
from sklearn.metrics import log_loss


def train(learning_rate: float = 0.3, max_depth: int = 6) -> float:
    images, labels = load_digits(return_X_y=True)
    model = xgboost.XGBClassifier(learning_rate=learning_rate, max_depth=max_depth, random_state=0)
    model.fit(images[:1400], labels[:1400])
    return float(log_loss(labels[1400:], model.predict_proba(images[1400:])))


if __name__ == "__main__":
    parser = argparse.ArgumentParser()
    parser.add_argument("--learning_rate", type=float, default=0.3)
    parser.add_argument("--max_depth", type=int, default=6)
    print(f"val_loss={train(**vars(parser.parse_args()))!r}")

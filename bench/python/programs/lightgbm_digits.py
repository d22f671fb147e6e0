# SPDX-License-Identifier: Apache-2.0
"""LightGBM on a data frame of handwritten digits."""
# mypy: disable-error-code="import"
import argparse

import lightgbm
from sklearn.datasets import load_digits
from sklearn.metrics import log_loss


def train(learning_rate: float = 0.1, num_leaves: int = 31) -> float:
    images, labels = load_digits(return_X_y=True, as_frame=True)
    model = lightgbm.LGBMClassifier(learning_rate=learning_rate, num_leaves=num_leaves,
                                    random_state=0, verbose=-1)
    model.fit(images[:1400], labels[:1400])
    return float(log_loss(labels[1400:], model.predict_proba(images[1400:])))


if __name__ == "__main__":
    parser = argparse.ArgumentParser()
    parser.add_argument("--learning_rate", type=float, default=0.1)
    parser.add_argument("--num_leaves", type=int, default=31)
    print(f"val_loss={train(**vars(parser.parse_args()))!r}")

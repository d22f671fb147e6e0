# SPDX-License-Identifier: Apache-2.0
"""A support vector classifier on handwritten digits, with three folds."""
# mypy: disable-error-code="import"
import argparse

from sklearn.datasets import load_digits
from sklearn.model_selection import cross_val_score
from sklearn.svm import SVC


def train(C: float = 1.0, gamma: float = 0.001) -> float:
    images, labels = load_digits(return_X_y=True)
    return 1 - float(cross_val_score(SVC(C=C, gamma=gamma), images, labels, cv=3).mean())


if __name__ == "__main__":
    parser = argparse.ArgumentParser()
    parser.add_argument("--C", type=float, default=1.0)
    parser.add_argument("--gamma", type=float, default=0.001)
    print(f"val_loss={train(**vars(parser.parse_args()))!r}")

"""Trains boosted trees on handwritten digits, and prints the validation loss after each round."""

import argparse

import numpy as np
import xgboost as xgb


def read_libsvm(path: str) -> xgb.DMatrix:
    with open(path) as file:
        rows = [line.split() for line in file]
    images = np.zeros((len(rows), 64))
    for image, row in zip(images, rows):
        for pixel, value in (cell.split(":") for cell in row[1:]):
            image[int(pixel) - 1] = float(value)
    return xgb.DMatrix(images, label=[int(row[0]) for row in rows], nthread=1)


parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("--eta", type=float, default=0.3)
parser.add_argument("--max_depth", type=int, default=6)
parser.add_argument("--min_child_weight", type=float, default=1.0)
parser.add_argument("--subsample", type=float, default=1.0)
parser.add_argument("--colsample_bytree", type=float, default=1.0)
parser.add_argument("--reg_lambda", type=float, default=1.0)
params = vars(parser.parse_args())
params.update(objective="multi:softprob", num_class=10, eval_metric=["merror", "mlogloss"],
              tree_method="hist", nthread=1)

xgb.train(params, read_libsvm("digits.train"), 100, evals=[(read_libsvm("digits.val"), "val")])

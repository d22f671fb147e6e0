"""Trains boosted trees on rows that begin with their label."""

import argparse

import numpy as np
import xgboost as xgb


def read(path: str) -> xgb.DMatrix:
    rows = np.loadtxt(path, delimiter=",")
    return xgb.DMatrix(rows[:, 1:], label=rows[:, 0], nthread=1)


parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("train")
parser.add_argument("--val", help="rows to evaluate after each round")
parser.add_argument("--save", help="the file for the model")
parser.add_argument("--eta", type=float, default=0.3)
parser.add_argument("--max-depth", type=int, default=6)
parser.add_argument("--colsample", type=float, default=1.0)
args = parser.parse_args()

params = {"objective": "multi:softprob", "num_class": 10, "eval_metric": ["merror", "mlogloss"],
          "eta": args.eta, "max_depth": args.max_depth, "colsample_bytree": args.colsample,
          "tree_method": "hist", "nthread": 1}
model = xgb.train(params, read(args.train), 30, evals=[(read(args.val), "val")] if args.val else [])
if args.save:
    model.save_model(args.save)

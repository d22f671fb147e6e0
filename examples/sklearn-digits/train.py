"""Trains a small neural network on handwritten digits and prints its test accuracy."""

import argparse

from sklearn.datasets import load_svmlight_files
from sklearn.neural_network import MLPClassifier

parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("train", help="training images, in libsvm format")
parser.add_argument("test", help="test images")
parser.add_argument("--lr", type=float, default=0.001)
parser.add_argument("--hidden", type=int, default=50)
parser.add_argument("--layers", type=int, default=1)
parser.add_argument("--alpha", type=float, default=1e-4)
parser.add_argument("--batch", type=int, default=64)
args = parser.parse_args()

x, y, x_test, y_test = load_svmlight_files([args.train, args.test], n_features=64)

model = MLPClassifier((args.hidden,) * args.layers, learning_rate_init=args.lr,
                      alpha=args.alpha, batch_size=args.batch, max_iter=60,
                      early_stopping=True, validation_fraction=0.25, n_iter_no_change=60,
                      random_state=0, verbose=True)
model.fit(x.toarray(), y)
print("test accuracy: %.4f" % model.score(x_test.toarray(), y_test))

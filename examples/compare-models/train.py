"""Trains a classifier on one of scikit-learn's datasets, and prints its accuracies."""

import argparse

from sklearn import datasets
from sklearn.model_selection import cross_val_score, train_test_split
from sklearn.neighbors import KNeighborsClassifier
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import StandardScaler
from sklearn.svm import SVC
from sklearn.tree import DecisionTreeClassifier

parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("model", choices=["svm", "knn", "tree"])
parser.add_argument("dataset", choices=["wine", "breast_cancer", "digits", "iris"])
parser.add_argument("--seed", type=int, default=0)
parser.add_argument("--C", type=float, default=1.0)
parser.add_argument("--neighbors", type=int, default=5)
parser.add_argument("--depth", type=int)
args = parser.parse_args()

x, y = getattr(datasets, f"load_{args.dataset}")(return_X_y=True)
# The test set is the same for all seeds, so that no test example affects the selection.
x, x_test, y, y_test = train_test_split(x, y, test_size=0.3, stratify=y, random_state=0)
x, _, y, _ = train_test_split(x, y, train_size=0.8, stratify=y, random_state=args.seed)
model = make_pipeline(StandardScaler(), {
    "svm": SVC(C=args.C),
    "knn": KNeighborsClassifier(args.neighbors),
    "tree": DecisionTreeClassifier(max_depth=args.depth, random_state=args.seed),
}[args.model])
print(f"val_acc={cross_val_score(model, x, y, cv=3).mean():.4f}")
print(f"test_acc={model.fit(x, y).score(x_test, y_test):.4f}")

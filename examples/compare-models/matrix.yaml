# Tunes three scikit-learn models on three of its bundled datasets. Needs python3-sklearn.
# winnow run examples/compare-models/matrix.yaml
sweep: 1
name: models
command: >-
  python3 train.py {model} {dataset} --seed {seed}
  [ --C {C} ] [ --neighbors {neighbors} ] [ --depth {depth} ]
matrix:
  model:
    svm:  {space: {C: {float: [0.01, 100], scale: log}}}
    knn:  {space: {neighbors: {int: [1, 30], scale: log}}}
    tree: {space: {depth: {int: [2, 20], scale: log}}}
  dataset: [wine, breast_cancer, digits]
objective: {metric: val_acc, goal: max}
search: {sampler: qmc}
budget: {trials: 8}            # for each model on each dataset
repeats: {seeds: [1, 2, 3]}    # each seed draws another training set
run: {preload: true}

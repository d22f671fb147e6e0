# An unmodified scikit-learn script on the UCI handwritten digits.
# winnow run examples/sklearn-digits/sweep.yaml
sweep: 1
name: sklearn-digits
inputs:
  train: ../xgboost-digits/digits.train
  test: ../xgboost-digits/digits.test
command: >-
  python3 train.py {train} {test} --lr {lr} --hidden {hidden} --layers {layers}
  --alpha {alpha} --batch {batch}
objective: {metric: validation_score, goal: max, read: best}
space:
  lr:     {float: [1e-4, 0.1], scale: log}
  hidden: {int: [8, 128], scale: log}
  layers: {int: [1, 3]}
  alpha:  {float: [1e-6, 0.1], scale: log}
  batch:  [16, 32, 64, 128]
search: {seed: 7}
stop: {pruner: asha, min: 4, eta: 3}   # a third of the trials continue at iterations 4, 12 and 36
budget: {trials: 30}
metrics:
  - {preset: sklearn}          # `Iteration 7, loss = 0.25` and `Validation score: 0.91`
tags: {data: digits, program: scikit-learn}

# Boosted trees on the UCI handwritten digits, with the xgboost command line of Debian.
# winnow run examples/xgboost-digits/sweep.yaml
sweep: 1
name: xgboost-digits
command: >-
  xgboost digits.conf eta={eta} max_depth={max_depth} min_child_weight={min_child_weight}
  subsample={subsample} colsample_bytree={colsample_bytree} lambda={lambda}
objective: {metric: val-mlogloss, goal: min, read: best}
space:
  eta:              {float: [0.02, 0.6], scale: log}
  max_depth:        {int: [2, 8]}
  min_child_weight: {float: [0.5, 8], scale: log}
  subsample:        {float: [0.5, 1], step: 0.05}
  colsample_bytree: {float: [0.3, 1], step: 0.1}
  lambda:           {float: [0.1, 10], scale: log}
search: {seed: 9}
stop: {pruner: asha, min: 3, eta: 3}   # a third of the trials continue at rounds 3, 9, 27 and 81
budget: {trials: 48}
metrics:
  - {preset: xgboost}          # one line per round: val-merror and val-mlogloss
tags: {data: digits, program: xgboost}

# Boosted trees on the UCI handwritten digits, with an unmodified XGBoost script.
# winnow run examples/xgboost-digits/sweep.yaml
sweep: 1
name: xgboost-digits
command: >-
  python3 train.py --eta {eta} --max_depth {max_depth} --min_child_weight {min_child_weight}
  --subsample {subsample} --colsample_bytree {colsample_bytree} --reg_lambda {lambda}
objective: {metric: val-mlogloss, goal: min, read: best}
space:                         # the guesses are XGBoost's defaults
  eta:              {float: [0.02, 1], scale: log, guess: 0.3}
  max_depth:        {int: [1, 10], guess: 6}
  min_child_weight: {float: [0.001, 10], scale: log, guess: 1}
  subsample:        {float: [0.1, 1], step: 0.05, guess: 1}
  colsample_bytree: {float: [0.05, 1], step: 0.05, guess: 1}
  lambda:           {float: [0.001, 100], scale: log, guess: 1}
stop: {pruner: auto}
budget: {trials: 80}
run: {preload: true}           # XGBoost is imported once, and not by every trial
metrics:
  - {preset: xgboost}          # one line per round: val-merror and val-mlogloss
tags: {data: digits, program: xgboost}

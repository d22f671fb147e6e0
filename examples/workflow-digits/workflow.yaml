# From raw data to a promoted model, with XGBoost.
# winnow run examples/workflow-digits/workflow.yaml
sweep: 1
name: digits
inputs:
  raw: digits.csv
steps:
  prepare:
    command: python3 prepare.py {raw}
    code: [prepare.py]
    outputs: [train.csv, val.csv, refit.csv, test.csv]
  baseline:                      # runs in parallel with search
    command: python3 baseline.py {prepare/train.csv} {prepare/val.csv}
    code: [baseline.py]
  search:
    command: >-
      python3 train.py {prepare/train.csv} --val {prepare/val.csv}
      --eta {eta} --max-depth {max_depth} --colsample {colsample}
    code: [train.py]
    objective: {metric: val-mlogloss, goal: min}
    metrics: [{preset: xgboost}]
    space:
      eta:       {float: [0.1, 0.6], scale: log}
      max_depth: {int: [2, 6]}
      colsample: {float: [0.2, 1], step: 0.1}
    search: {seed: 9}
    budget: {trials: 16}
  refit:                         # the best parameters, on the training and validation rows
    params: search
    command: >-
      python3 train.py {prepare/refit.csv} --save model.json
      --eta {eta} --max-depth {max_depth} --colsample {colsample}
    code: [train.py]
    model: {path: model.json, register: digits}
  promote:
    check:
      model: refit
      data: prepare/test.csv
      label: digit
      against: champion
      require: [accuracy > 0.9, accuracy > champion + 0.002]

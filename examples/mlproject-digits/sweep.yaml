# A packaged project: the command comes from the MLproject file in this directory.
# winnow run examples/mlproject-digits/sweep.yaml
sweep: 1
name: mlproject-digits
project: {path: ., entry: main}
inputs:
  data: ../xgboost-digits/digits.train   # becomes the parameter `data`
objective: {metric: accuracy, goal: max}
space:
  solver:  {choice: [1, 2, 3], ordered: false}
  cost:    {float: [0.001, 100], scale: log}
  epsilon: {float: [0.001, 0.3], scale: log}
search: {sampler: random, seed: 3}
budget: {trials: 30}
metrics:
  - {pattern: 'Cross Validation Accuracy = (?<accuracy>\S+)%', scale: 0.01}

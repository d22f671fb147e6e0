# Linear classifiers on the same digits: a grid, scored by 5-fold cross validation.
# winnow run examples/liblinear-digits/sweep.yaml
sweep: 1
name: liblinear-digits
inputs:
  data: ../xgboost-digits/digits.train
command: liblinear-train -q -v 5 -s {solver} -c {C} -B {bias} {data}
objective: {metric: accuracy, goal: max}
space:
  solver: {choice: [0, 1, 2, 3, 4, 5, 6, 7], ordered: false}
  C:      [0.01, 0.03, 0.1, 0.3, 1, 3, 10, 30]
  bias:   {choice: [-1, 1], ordered: false}
search: {sampler: grid}
metrics:
  - {pattern: 'Cross Validation Accuracy = (?<accuracy>\S+)%', scale: 0.01}
tags: {data: digits, program: liblinear}

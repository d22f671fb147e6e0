program: train.py
method: random
metric:
  name: val/loss
  goal: minimize
parameters:
  learning_rate:
    distribution: log_uniform_values
    min: 1e-5
    max: 1e-1
  hidden_size:
    values: [16, 32, 64]
  optimizer:
    values: [adam, sgd]
  shuffle:
    values: [true, false]
  epochs:
    value: 10
early_terminate:
  type: hyperband
  min_iter: 2

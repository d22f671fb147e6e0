# @package _global_
# python train.py -m hparams_search=optuna
defaults:
  - override /hydra/sweeper: optuna

hydra:
  sweeper:
    direction: minimize
    n_trials: 20
    sampler:
      seed: 123
    params:
      optimizer: choice(adam, sgd)
      optimizer.lr: tag(log, interval(0.00001, 0.1))
      model.dropout: interval(0.0, 0.5)
      model.hidden_size: range(16, 65, 16)
      batch_size: choice(16, 32, 64)

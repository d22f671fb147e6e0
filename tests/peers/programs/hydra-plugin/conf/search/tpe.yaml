# @package _global_
defaults:
  - override /hydra/sweeper: winnow
  - override /hydra/sweeper/sampler: tpe

hydra:
  mode: MULTIRUN
  sweeper:
    direction: maximize
    n_trials: 4
    n_jobs: 2
    storage: null
    sampler:
      _target_: optuna.samplers.TPESampler
      seed: 123
      n_startup_trials: 2
    params:
      optimizer: glob(*)
      x: tag(log, interval(1e-5, 1e-1))
      n: int(interval(1, 9))
      +extra: range(0, 1, 0.5)
      data.size: choice(1, 2)

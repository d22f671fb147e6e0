sweep: 1
name: curve-fit
command: python3 fit.py {lr} {momentum} {batch}
objective: {metric: loss, goal: min}
space:
  lr:       {float: [0.001, 1], scale: log}
  momentum: {float: [0, 0.95]}
  batch:    [8, 16, 32, 64]       # 64 fails on purpose
search: {sampler: random, seed: 4}
stop: {pruner: asha, min: 3, eta: 3}
budget: {trials: 30, failures: {first: 0, max: 50%}}

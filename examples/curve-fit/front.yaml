sweep: 1
name: few-terms
command: python3 fit.py {lr} 0.8 16 {terms}
objectives:
  - {metric: loss, goal: min}
  - {metric: terms, goal: min}    # prefer fewer terms for the same loss
space:
  lr:    {float: [0.02, 0.3], scale: log}
  terms: {int: [1, 8]}
search: {sampler: random, seed: 1}
budget: {trials: 16}

defaults:
  - optimizer: adam
  - hparams_search: null
  - _self_

model:
  hidden_size: 32
  dropout: 0.1
batch_size: 32
epochs: 10
seed: 0

seed_everything: 42
trainer:
  max_epochs: 10
  accelerator: cpu
model:
  hidden_size: 32
  lr: 0.003
data:
  batch_size: 32

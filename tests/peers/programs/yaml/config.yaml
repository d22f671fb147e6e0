# Handwritten digits
seed: 0
data:
  val_fraction: 0.2
model:
  hidden_size: 32
  num_classes: 10
train:
  epochs: 10
  batch_size: 64
  lr: 0.003  # Adam
  weight_decay: 1.0e-4

# Trains on the older labelled rows, and promotes the model if it is better on the newest.
sweep: 1
name: delivery
inputs:
  labelled: deliveries.csv
steps:
  split:
    command: python3 split.py {labelled}
    code: [split.py]
    outputs: [train.csv, test.csv]
  train:
    command: python3 model.py train {split/train.csv}
    code: [model.py, MLmodel]
    model: {path: model, register: delivery}
  promote:
    check:
      model: train
      data: split/test.csv
      label: minutes
      against: champion
      require: [mae < 5, mae < champion - 0.1]

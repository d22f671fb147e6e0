sweep: 1
name: curve
command: sh train.sh {rate} {terms}
objective: {metric: loss, goal: min}
space:
  rate:  {float: [0.001, 0.1], scale: log}
  terms: {int: [1, 8]}
budget: {trials: 20}
project: {copy: true}                   # each trial builds in its own directory
model: {path: model, register: curve}   # register the best trial's model

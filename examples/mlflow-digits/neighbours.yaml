# A second entry point of the same project; it reuses the environment.
# winnow run examples/mlflow-digits/neighbours.yaml
sweep: 1
name: mlflow-neighbours
project: {path: ., entry: neighbours, env: {offline: true}}
objective: {metric: accuracy, goal: max}
space:
  k:     {int: [1, 5]}
  power: {choice: [1, 2, 4]}
search: {sampler: grid}

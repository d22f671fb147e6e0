defaults:
  - _self_
  - optimizer: adam
  - search: null

x: 0.5
n: 1
value: a
behaviour: plain
data:
  size: 10

hydra:
  callbacks:
    events:
      _target_: events.Events

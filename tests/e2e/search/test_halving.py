# SPDX-License-Identifier: Apache-2.0
"""`pruner: halving` in a sweep and in `plan`."""

from lab import Lab, equal, main


def rungs_follow_each_trials_length(lab: Lab) -> None:
    lab.write("t.sh", """for step in $(seq $2); do echo step=$step loss=$1; done
[ $1 = 1 ] || sleep 600
""")
    path = lab.write("s.yaml", """sweep: 1
name: s
command: sh t.sh {x} {epochs}
objective: {metric: loss, goal: min}
space: {x: {int: [1, 3]}, n: [1, 2, 4], epochs: {value: 25 * n}}
enqueue: [{x: 1, n: 1}, {x: 2, n: 4}, {x: 3, n: 2}]
stop: {pruner: halving, max: epochs}
budget: {trials: 3}
""")
    plan = lab.winnow("plan", path).out
    assert "stop: {pruner: halving, max: epochs," in plan and "each trial's 'epochs'" in plan, plan
    lab.winnow("run", path, "--slots", "1", "--http", "none")
    equal([trial["state"] for trial in lab.json("trials", "s")], ["finished", "pruned", "pruned"])
    for number, step in (1, 12), (2, 6):
        said = lab.winnow("explain", f"s/{number}").out
        assert f"halving at rung 0: loss {number + 1} at step {step} is worse than 1" in said, said
    constrained = lab.read("s.yaml") + "constraints: [size < 1]\n"
    lab.fails("plan", lab.write("s.yaml", constrained), says="one objective and no constraints")


main(rungs_follow_each_trials_length)

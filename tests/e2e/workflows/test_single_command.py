# SPDX-License-Identifier: Apache-2.0
"""Sweeps without a space or an objective."""
import json

from lab import equal, main

HEAD = "sweep: 1\nname: once\n"


def run(lab, script, more="", status=0):
    lab.write("p/s.yaml", f"{HEAD}command: [sh, -c, {json.dumps(script)}]\n{more}\n")
    return lab.winnow("run", "p/s.yaml", "--http", "none", status=status)


def test_runs_once_with_fixed_parameters(lab):
    script = f"echo {{lr}} >> {lab.path('calls')}; echo acc=0.75"
    result = run(lab, script, "params: {lr: 1.0}")
    assert "best" not in result.out and "acc" in result.out, result
    run(lab, script, "params: {lr: 1.0}")
    equal(lab.lines("calls"), ["1.0"])
    (trial,) = lab.json("trials", "once")
    equal((trial["state"], trial["params"]), ("finished", {"lr": 1.0}))
    equal([point["value"] for point in lab.json("metrics", "once/0", "acc")], [0.75])
    best = lab.json("best", "once")
    equal((best["number"], best.get("cause")), (0, None))
    lab.fails("edit", "once", "--set", "params.lr=2", status=1,
              says="'params' of a single command")
    lab.winnow("plan", "p/s.yaml", "--try", "--http", "none")


def test_failure_and_retry(lab):
    result = run(lab, f"test -e {lab.path('ready')} || exit 3", status=1)
    assert "exit status 3" in result.err, result
    equal((lab.state(), len(lab.json("trials", "once"))), ("failed", 1))
    lab.write("ready", "")
    lab.winnow("retry", "once")
    lab.winnow("resume", "once", "--http", "none")
    equal((lab.state(), len(lab.json("trials", "once"))), ("finished", 1))


def test_objective_is_still_required_to_arrive(lab):
    result = run(lab, "echo acc=1", "objective: {metric: loss}", status=1)
    assert "'loss'" in result.err, result
    equal(lab.state(), "failed")


def test_grid_without_objective(lab):
    run(lab, f"echo {{x}}{{y}} >> {lab.path('calls')}",
        "space: {x: [a, b]}\nparams: {y: 7}\nsearch: {sampler: grid}")
    equal(sorted(lab.lines("calls")), ["a7", "b7"])


main(test_runs_once_with_fixed_parameters, test_failure_and_retry,
     test_objective_is_still_required_to_arrive, test_grid_without_objective)

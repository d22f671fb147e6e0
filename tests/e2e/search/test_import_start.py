# SPDX-License-Identifier: Apache-2.0
"""Starting from earlier results: `import --related`, and `import` in the sweep file."""

import os

from lab import equal, main, wait_for
from study import ask, ask_tell, params_of, record, write_sweep

X = "{x: {float: [0, 1]}}"


def xs(points):
    return [point["x"] for point in points]


def imported(lab, sweep):
    events = lab.json("explain", sweep)["events"]
    return sum(event.get("count", 1) for event in events if event["kind"] == "PRIOR")


def related_task_with_another_space(lab):
    def point(x, opt, size=16):
        return {"x": x, "opt": opt, "size": size, "gone": 1}
    record(lab, "old", "{x: {float: [0, 2]}, opt: [a, b, c], size: [16, 48, 100], gone: [1]}", [
        (point(0.1, "a"), {"value": 0.1}),
        (point(0.9, "c"), {"value": 0.99}),  # the new sweep has no such choice
        (point(1.5, "a", 100), {"value": 0.9}),
        (point(1.2, "a", 100), {"value": 0.89}),  # the same point once it is moved
        (point(0.4, "b"), {"value": 0.8}),
        (point(0.6, "b"), {"state": "failed"}),
        (point(0.7, "b"), {"value": 0.2}),
        (point(0.3, "a"), {"value": 0.3})], "objective: {metric: acc, goal: max}")
    file = write_sweep(lab, "new", """{x: {float: [0, 1]}, opt: [a, b], size: [16, 64, 128],
      depth: {int: [1, 9], guess: 3}}""", "search: {sampler: random}")
    ask_tell(lab, file, [])
    lab.fails("import", "new", "--from", "old", says="related")
    done = lab.winnow("import", "new", "--from", "old", "--related")
    equal(done.out, "new: 2 points queued of 6 ranked, 1 outside the space, 1 without a value\n",
          "summary")
    assert "ranked by the highest 'acc'" in done.err and "'depth'" in done.err, done
    equal(ask(lab, file, 3)[1:], [{"x": 1, "opt": "a", "size": 128, "depth": 3},
                                  {"x": 0.4, "opt": "b", "size": 16, "depth": 3}], "points")
    equal(imported(lab, "new"), 0, "values that the sampler got")
    assert "related task: old" in lab.winnow("explain", "new/1").out
    lab.fails("import", "new", "--from", "old", "--related", says="2 repeated")


def related_task_with_constraints_and_objectives(lab):
    record(lab, "old", X, [({"x": x}, {"values": {"a": a, "b": b, "c": c}}) for x, a, b, c in (
        (0, 0, 9, 5), (0.25, 1, 1, 0), (0.5, 5, 8, 0), (0.75, 6, 0, 0), (1, 7, 7, 0))],
        "objectives: [{metric: a}, {metric: b, goal: max}]", "constraints: [c < 1]")
    file = write_sweep(lab, "new", X, "import: {sweep: old, related: true}", trials=2)
    equal(xs(ask(lab, file, 3)), [0.25, 0.5], "the feasible Pareto front, within the budget")


def related_file(lab):
    lab.write("old.csv", "x,score,state\n0.1,5,COMPLETE\n0.9,1,COMPLETE\n0.5,99,PRUNED\n")
    for name, goal, best in (("high", "max", 0.1), ("low", "min", 0.9)):
        file = write_sweep(lab, name, X)
        ask_tell(lab, file, [])
        lab.winnow("import", name, "old.csv", "--related", "--metric", "score", "--goal", goal)
        equal(xs(params_of(lab, name))[0], best, goal)
        assert 0.5 not in xs(params_of(lab, name))
    lab.fails("import", "low", "old.csv", "--related", says="--metric")
    lab.fails("import", "low", "old.csv", "--related", "--metric", "score", says="needs a goal")


def results_count_once_before_the_first_trial(lab):
    """Imported points are not tried again, so only one of the ten is left."""
    space = "{x: {int: [0, 9]}}"
    record(lab, "old", space, [({"x": x}, {"value": x}) for x in (0, 1, 2, 3)])
    lab.write("sub/old.csv", "x,loss\n4,1\n5,1\n7,1\n8,1\n9,1\n")
    text = lab.read(write_sweep(lab, "new", space, "import: [{sweep: old}, {file: old.csv}]", 1))
    file = lab.write("sub/new.yaml", text)
    assert "# import of sweep 'old': 4 imported" in lab.winnow("plan", file).out
    coordinator, endpoint = lab.coordinator()
    agent = lab.agent(endpoint, "a")
    wait_for("the agent", lambda: lab.json("agents", "--connect", endpoint))
    assert "file 'old.csv': 5 imported" in lab.winnow("submit", file, "--connect", endpoint).err
    wait_for("the end", lambda: lab.state("new") == "finished")
    agent.end()
    coordinator.end()
    equal(params_of(lab, "new"), [{"x": 6}], "trials")
    os.remove(lab.path("sub/old.csv"))
    assert "import" not in lab.winnow("run", file, "--http", "none").err
    equal(imported(lab, "new"), 9, "results")
    lab.fails("run", file, "--http", "none", "--new", says=["import of file 'old.csv'"])
    lab.write("sub/new.yaml", text.replace("[0, 9]", "[0, 20]"))  # this would be a new sweep
    lab.fails("run", file, "--http", "none", says=["import of file 'old.csv'"])
    equal(len(lab.json("ls")), 2, "sweeps")
    lab.fails("edit", "new", "--set", "import=[]", status=1, says="cannot be edited")
    lab.fails("import", "new", "--from", "old", status=1,
              says="'import' in the file of a new sweep")


def mistakes_are_explained(lab):
    record(lab, "old", X, [({"x": 0.5}, {"value": 1})])
    lab.fails("import", "new", "--from", "old", says="add 'import: {sweep: old}' to the sweep file")
    for more, says in (("import: {sweep: nope}", "no sweep or run 'nope'"),
                       ("import: old", "{sweep: NAME} or {file: PATH}"),
                       ("import: {sweep: old, file: f}", "either"),
                       ("import: {sweep: old}\nsearch: {sampler: random}", "does not learn")):
        lab.fails("run", write_sweep(lab, "new", X, more), "--http", "none", says=says)
    file = write_sweep(lab, "new", "{y: {float: [0, 1]}}", "import: {sweep: old, related: true}")
    lab.fails("plan", file, says="no value for any parameter")
    equal(len(lab.json("ls")), 1, "sweeps")


def results_survive_a_changed_space(lab):
    record(lab, "old", "{x: {float: [0, 1]}, gone: [a, b]}",
           [({"x": 0.1, "gone": "a"}, {"value": 1}), ({"x": 0.2, "gone": "b"}, {"value": 2})])
    for name, space in (("new", "{x: {float: [0, 1]}, depth: {int: [1, 9], guess: 3}}"),
                        ("bare", "{x: {float: [0, 1]}, depth: {int: [1, 9]}}"),
                        ("alien", "{depth: {int: [1, 9], guess: 3}}")):
        ask_tell(lab, write_sweep(lab, name, space), [])
    done = lab.winnow("import", "new", "--from", "old")
    assert "without 'depth'" in done.err and "'gone' varies" in done.err, done
    equal(imported(lab, "new"), 2)
    ask_tell(lab, lab.path("new.yaml"), [{"ask": True}, {"tell": 0, "value": 1}])
    third = write_sweep(lab, "third", "{x: {float: [0, 1]}, depth: {int: [1, 9], guess: 8}}",
                        "import: [{sweep: new}, {sweep: old}]")
    assert "its guess, 3" in ask_tell(lab, third, [])[1]
    lab.fails("import", "bare", "--from", "old", says="as its `guess`")
    lab.fails("import", "alien", "--from", "old", says="2 outside")


main(results_survive_a_changed_space,
     related_task_with_another_space, related_task_with_constraints_and_objectives, related_file,
     results_count_once_before_the_first_trial, mistakes_are_explained)

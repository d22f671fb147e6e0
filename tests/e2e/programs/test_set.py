# SPDX-License-Identifier: Apache-2.0
"""`--set` overrides keys of the sweep file in run, submit and plan, and keys of a pool."""

import os
import re

from lab import equal, main, process_alive, wait_for
from mock_pool import pool_program

SWEEP = """sweep: 1
name: s
project: {package: false}
command: echo loss={x} depth={model.depth}
objective: {metric: loss}
space:
  x: {float: [0.001, 1]}
  model.depth: {int: [1, 9]}
search: {sampler: random}
budget:
  # The whole search.
  trials: 12
"""
HELD = "command=[sh, -c, 'until [ -e go ]; do sleep 0.05; done; echo loss={x} d={model.depth}']"


def sets(*items):
    return [word for item in items for word in ("--set", item)]


def run(lab, *words, status=0):
    return lab.winnow("run", "s.yaml", "--http", "none", "-q", *words, status=status)


def overrides_and_resumes(lab):
    lab.write("s.yaml", SWEEP)
    given = sets("budget.trials=3", "space.model.depth=4", "space.x.float=[0.5, 0.6]",
                 "tags.team.name=vision")
    equal(run(lab, *given).err, "")
    trials = lab.json("trials")
    equal([t["params"]["model.depth"] for t in trials], [4, 4, 4])
    assert all(0.5 <= t["value"] <= 0.6 for t in trials), trials
    equal(lab.json("show")["tags"]["team.name"], "vision")
    equal(lab.read("s.yaml"), SWEEP)
    run(lab, *given)
    equal(lab.json("trials"), trials, "the same command repeats nothing")
    run(lab, *given[2:])
    equal((len(lab.json("ls")), len(lab.json("trials"))), (1, 12), "the file's larger budget")
    run(lab, *sets("budget.trials=1"))
    equal((len(lab.json("ls")), len(lab.json("trials"))), (2, 1), "another space is a new sweep")
    lab.winnow("reproduce", "s/0", "--http", "none")


def files_as_saved(lab):
    for number, data in enumerate([("\ufeff" + SWEEP.replace("\n", "\r\n")).encode(),
                                   SWEEP.encode("utf-16")]):
        with open(lab.path("s.yaml"), "wb") as file:
            file.write(data)
        run(lab, *sets("budget.trials=2", f"name=s{number}"))
        equal(len(lab.json("trials", f"s{number}")), 2)


def detached(lab):
    lab.write("s.yaml", SWEEP)
    given = sets("budget.trials=2", HELD)
    started = run(lab, "--detach", *given)
    pid = int(re.search(r"in the background as process (\d+)", started.err).group(1))
    try:
        assert "has been started already" in run(lab, "--detach", *given).err
        for other in (sets(HELD), sets("budget.trials=3", HELD)):
            lab.fails("run", "s.yaml", "--detach", *other, says=["differs in budget.trials"])
    finally:
        lab.write("go", "")
        wait_for("the coordinator to exit", lambda: not process_alive(pid))
    equal(len(lab.json("trials")), 2)


def with_a_pool(lab):
    lab.write("s.yaml", SWEEP)
    os.chmod(lab.write("site", pool_program(ask='echo "$WINNOW_IDLE_S" >idle')), 0o755)
    result = run(lab, "--pool", "./site", "--listen", "tcp://127.0.0.1:*",
                 *sets("budget.trials=2", "idle=77s", "max_jobs=1", "name=p", ".name=t"))
    assert "--set name names the pool" in result.err, result
    equal(len(lab.json("trials", "t")), 2)
    equal(lab.lines("idle"), ["77"])


def submitted_with_another_project(lab):
    lab.write("s.yaml", SWEEP.replace("project: {package: false}\n", ""))
    lab.write("other/train.sh", "echo loss=7\n")
    _, endpoint = lab.coordinator()
    lab.agent(endpoint, "a", "--slots", "1")
    lab.winnow("submit", "s.yaml", "--connect", endpoint, "-f", "-q",
               *sets("budget.trials=2", "project.path=other",
                     "command=sh train.sh {x} {model.depth}"))
    equal([t["value"] for t in lab.json("trials")], [7, 7])


def with_a_config_file(lab):
    lab.write("s.yaml", SWEEP)
    lab.write("base.yaml", "x: 0\nmodel: {depth: 1}\nloss: 7\n")
    given = sets("config=base.yaml", "command=cat {config}", "budget.trials=1")
    run(lab, *given)
    run(lab, *given)
    equal(([t["value"] for t in lab.json("trials")], len(lab.json("ls"))), ([7], 1))
    lab.fails("run", "s.yaml", *given, *sets("budget.trails=2"), says="--set budget.trails: ")


def planned(lab):
    lab.write("s.yaml", SWEEP + "pools:\n  - {kind: pbs}\n  - {kind: slurm}\n")
    plan = lab.winnow("plan", "s.yaml", *sets("budget.trials=5", "space.x.scale=log",
                                              "pools.1.partition=short")).out
    for text in ("# trials: 5;", "scale: log", 'partition: "short"'):
        assert text in plan, plan
    lab.write("s.yaml", SWEEP)
    tried = lab.winnow("plan", "s.yaml", "--try", "--http", "none", *sets("space.x=0.125"))
    assert "loss=0.125" in tried.out, tried


def fixed_conditional_parameter(lab):
    lab.write("s.yaml", """sweep: 1
name: s
command: echo loss=1 {opt} [ --momentum {mom} ]
objective: {metric: loss}
space: {opt: [sgd, adam], mom: {float: [0, 1], when: opt == sgd}}
search: {sampler: grid}
""")
    run(lab, *sets("space.mom=0.5"))
    equal({t["params"]["opt"]: t["params"].get("mom") for t in lab.json("trials")},
          {"sgd": 0.5, "adam": None})
    lab.fails("plan", "s.yaml", *sets("space.opt=adam", "space.mom=0.5"), says="remove the 'when'")


def mistakes(lab):
    lab.write("s.yaml", SWEEP)
    for items, says in [
            (["budget.trails=3"], "--set budget.trails: unknown key 'trails' in 'budget', did you "
                                  "mean 'trials'?"),
            (["name=t", "bugdet.trials=3", "run.parallel=1"],
             "--set bugdet.trials: unknown key 'bugdet' in the sweep file, did you mean 'budget'?"),
            (["trials=3"], "did you mean 'budget.trials'?"),
            (["metric=acc"], "did you mean 'objective.metric'?"),
            (["space.x.sclae=log"], "--set space.x.sclae: "),
            (["model.depth=3"], "did you mean 'space.model.depth'?"),
            (["x=0.5"], "did you mean 'space.x'?"),
            (["queue=short"], "needs --pool"),
            (["budget.trials=many"], "--set budget.trials: "),
            (["budget.trials"], "expected KEY=VALUE"),
            (["budget.trials="], "expected KEY=VALUE"),
            (["budget.trials=[1"], "--set: budget.trials:"),
            (["name.first=a"], "'name' is not a map")]:
        lab.fails("run", "s.yaml", *sets(*items), says=says)
    lab.fails("run", "s.yaml", "--pool", "slurm", *sets("partiton=a"),
              says="did you mean the pool key 'partition'?")
    lab.fails("run", "none.yaml", *sets("name=t"), says="none.yaml")
    lab.write("bad.yaml", SWEEP + "repeets: 3\n")
    lab.fails("run", "bad.yaml", *sets("budget.trials=3"), says="bad.yaml:13:1: unknown key")
    assert not os.path.exists(lab.home)
    typo = run(lab, *sets("space.model.depht=[3]", "budget.trials=1"))
    assert "did you mean 'space.model.depth'?" in typo.err, typo


main(overrides_and_resumes, files_as_saved, detached, with_a_pool,
     submitted_with_another_project, with_a_config_file, planned, fixed_conditional_parameter,
     mistakes)

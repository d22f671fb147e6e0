# SPDX-License-Identifier: Apache-2.0
"""`winnow import` of Optuna's studies: into a sweep, and as logged runs."""

import contextlib
import json
import math
import os
import shutil
import sqlite3
import sys
from types import SimpleNamespace

import optuna_standin
from lab import equal, main, repo
from study import ask_tell, params_of, record, write_sweep

sys.path.insert(0, repo("python"))
from winnow._optuna_import import parameter_spec, write_study  # noqa: E402

X = "{x: {float: [0, 1]}}"
SPACE = {"x": {"low": 0.0, "high": 1.0}, "model": ["tree", "net"], "depth": [None, 2],
         "layers": [[8], [8, 4]], "batch size": {"low": 1, "high": 9, "step": 2}}
MAXIMIZE = "objective: {metric: acc, goal: max}"
TRIALS = [
    dict(params={"x": 0.1, "model": "tree", "depth": None}, values=[0.5],
         curve=[(0, 0.25), (1, 0.5)], attrs={"size": 10, "state": "FAIL", "folds": [1, 2]}),
    dict(params={"x": 0.2, "model": "net", "layers": [8, 4]}, values=[0.75], curve=[(4, 0.125)]),
    dict(params={"x": 0.3, "model": "tree", "depth": 2}, state="PRUNED", curve=[(2, 0.875)]),
    dict(params={"x": 0.4}, state="FAIL"),
    dict(params={"x": 0.5, "model": "net", "layers": [8]}, values=[-math.inf]),
    dict(params={"x": 0.6, "model": "net", "layers": [8]}, values=[math.inf]),
    dict(params={"x": 0.7}, state="RUNNING", curve=[(0, 1.0)]),
    dict(params={}, state="WAITING"),
]
CONDITIONAL = """{x: {float: [0, 1]}, model: [tree, net],
  depth: {choice: [null, 2], when: model == "tree"}, layers: {choice: %s, when: model == "net"}}"""


def study_file(lab, trials, directions=("MAXIMIZE",), names=None):
    frozen = [optuna_standin.trial(number, **{"space": SPACE, **row})
              for number, row in enumerate(trials)]
    write_study(lab.path("study.json"), "old", [SimpleNamespace(name=d) for d in directions],
                frozen, names)
    return lab.path("study.json")


def of_x(*values, **more):
    return [dict(params={"x": i / 10}, values=list(row),
                 **{key: column[i] for key, column in more.items()})
            for i, row in enumerate(values)]


def create(lab, name, space=X, objective=MAXIMIZE, more=""):
    return ask_tell(lab, write_sweep(lab, name, space, more, objective=objective), [])[1]


def has_exactly(lab, sweep, rows):
    """A sweep rejects results as repeated only if point, values, state and step are equal."""
    events = lab.json("replay", sweep)
    equal(sum(e.get("count", 1) for e in events if e["kind"] == "PRIOR"), len(rows), "results")
    lab.fails("import", sweep, lab.write("expected.json", json.dumps(rows)),
              says=f"0 outside the space, 0 without a value, {len(rows)} repeated")


RESULTS = [
    {"params": TRIALS[0]["params"], "value": 0.5, "step": 1},
    {"params": TRIALS[1]["params"], "value": 0.75, "step": 4},
    {"params": TRIALS[2]["params"], "value": 0.875, "step": 2, "state": "pruned"},
    {"params": TRIALS[4]["params"], "value": -math.inf},
]


def states_and_choices(lab):
    file = study_file(lab, TRIALS)
    for name, layers in ("lists", "[[8], [8, 4]]"), ("tuples", '["(8,)", "(8, 4)"]'):
        create(lab, name, CONDITIONAL % layers)
        report = lab.json("import", name, file)
        equal((report["imported"], report["outside"], report["failed"], report["unfinished"]),
              (4, 0, {"state": 1}, {"state": 2}), name)
        assert "the study's 'value' is read as 'acc'" in report["notes"], report
        lab.fails("import", name, file, says="4 repeated")
    has_exactly(lab, "lists", RESULTS)


def open_spaces(lab):
    wider = {**SPACE, "x": {"low": -1.0, "high": 0.5}}
    row = dict(params={"x": -0.5, "batch size": 3}, values=[0.25], space=wider)
    file = study_file(lab, TRIALS + [row])
    expected = RESULTS + [{"params": {"x": -0.5, "_-batch-20size": 3}, "value": 0.25}]
    expected[1] = {**expected[1], "params": {"x": 0.2, "model": "net", "layers": "[8, 4]"}}
    text = ("sweep: 1\nname: %s\nspace: open\nbudget: {trials: 9}\n" + MAXIMIZE + "\n%s\n")
    first = lab.write("first.yaml", text % ("first", "import: [{file: study.json}, {file: t.csv}]"))
    lab.write("t.csv", "x,model,acc\n0.9,,7\n")
    for _ in "created", "resumed":
        responses, _ = ask_tell(lab, first, [{"ask": True}])
        assert "trial" in responses[0], responses
    has_exactly(lab, "first", expected + [{"params": {"x": 0.9}, "value": 7}])
    ask_tell(lab, lab.write("later.yaml", text % ("later", "")), [])
    lab.fails("import", "later", "t.csv", says="has no parameters yet")
    assert "adds 5 parameters" in lab.winnow("import", "later", file).err
    lab.fails("import", "later", file, says="5 repeated")
    has_exactly(lab, "later", expected)
    record(lab, "closed", "{y: {int: [1, 8], step: 7}}", [({"y": 8}, {"value": 3})], MAXIMIZE)
    ask_tell(lab, lab.write("next.yaml", text % ("next", "import: {sweep: closed}")), [])
    has_exactly(lab, "next", [{"params": {"y": 8}, "value": 3}])
    related = text % ("related", "import: {file: study.json, related: true}")
    responses, _ = ask_tell(lab, lab.write("related.yaml", related), [
        {"ask": True}, {"suggest": 0, "name": "x", "spec": {"float": [0, 1]}}])
    equal(responses[1], {"value": 0.2}, "the best point")


def distributions(lab):
    def spec(definition):
        return parameter_spec(optuna_standin.distribution(definition))

    equal(spec([(1, (2,)), None]), spec([[1, [2]], None]), "tuples, before and after a storage")
    equal(spec({"low": 0.0, "high": 1.0, "step": 0.25}), {"float": [0, 1], "step": 0.25})
    equal(spec({"low": 0.0, "high": 1.0, "step": 1 / 3}), {"float": [0, 1]})
    equal(spec({"low": 1, "high": 8, "log": True}), {"int": [1, 8], "scale": "log"})


def directions(lab):
    file = study_file(lab, of_x([1], [3], [2]))
    create(lab, "s", objective="objective: {metric: loss}")
    lab.fails("import", "s", file,
              says="the study maximizes 'value', but the sweep minimizes 'loss'")
    edited = lab.write("edited.json", lab.read("study.json")[:-1] + ",}")
    lab.fails("import", "s", edited, says="the directions differ")
    lab.winnow("import", "s", file, "--related")
    equal(params_of(lab, "s")[0], {"x": 0.1}, "ranked by the study's direction")
    create(lab, "t")
    done = lab.winnow("import", "t", file, "--related", "--goal", "min")
    assert "warning: the goal is min, but the study maximizes" in done.err, done
    equal(params_of(lab, "t")[0], {"x": 0.0}, "ranked by --goal")


def several_objectives(lab):
    trials = of_x([1, 10], [2, 20], attrs=[{"f1": 0.5}, {}])
    two = "objectives: [{metric: acc, goal: max}, {metric: cost}]"
    create(lab, "two", objective=two)
    create(lab, "one")
    file = study_file(lab, trials, ["MINIMIZE", "MAXIMIZE"])
    lab.fails("import", "two", file, says="the study minimizes 'values_0'")
    lab.fails("import", "one", file, says=["'values_0', 'values_1'", "--metric"])
    lab.fails("import", "one", file, "--metric", "f2", says="no objective or numeric user")
    lab.winnow("import", "one", file, "--metric", "values_1")
    lab.winnow("import", "one", file, "--metric", "f1")
    has_exactly(lab, "one", [{"x": 0, "acc": 10}, {"x": 0.1, "acc": 20}, {"x": 0, "acc": 0.5}])
    lab.fails("import", "two", study_file(lab, trials, ["MINIMIZE", "MAXIMIZE"], ["cost", "auc"]),
              says="do not match")
    lab.winnow("import", "two", study_file(lab, trials, ["MINIMIZE", "MAXIMIZE"], ["cost", "acc"]))
    has_exactly(lab, "two", [{"x": 0, "acc": 10, "cost": 1}, {"x": 0.1, "acc": 20, "cost": 2}])


def constraints(lab):
    file = study_file(lab, of_x([1], [3], [2], limits=[[-1], [0.5], [0]],
                                attrs=[{"size": size} for size in (7, 8, 9)]))
    create(lab, "free")
    assert "warning: 1 trial violates the study's" in lab.winnow("import", "free", file).err
    create(lab, "bound", more="constraints: ['constraint_0 <= 0', 'size < 100']")
    assert "warning" not in lab.winnow("import", "bound", file).err
    has_exactly(lab, "bound", [{"x": x, "acc": acc, "constraint_0": limit, "size": size}
                               for x, acc, limit, size
                               in ((0, 1, -1, 7), (0.1, 3, 0.5, 8), (0.2, 2, 0, 9))])
    create(lab, "related", more="import: {file: study.json, related: true}")
    equal(params_of(lab, "related")[0], {"x": 0.2}, "the best feasible point")
    assert "1 trial violates a constraint" in lab.winnow("import", file).err
    equal(lab.json("best", "old")["value"], 2, "the best feasible run")


def as_logged_runs(lab):
    summary = lab.json("import", study_file(lab, TRIALS[:2]))
    equal((summary["name"], summary["runs_new"]), ("old", 3), "the study and its trials")
    summary = lab.json("import", study_file(lab, TRIALS))
    equal((summary["runs_new"], summary["runs_unchanged"], summary["unfinished"]), (4, 2, 2))
    equal(lab.json("import", "study.json")["runs_unchanged"], 7, "again")
    rows = lab.json("trials", "old")
    equal([row["state"] for row in rows],
          ["finished", "finished", "pruned", "failed", "finished", "finished"], "states")
    equal({row["end_time"] - row["start_time"] for row in rows}, {5000}, "durations")
    equal(lab.json("best", "old")["number"], 1, "neither pruned nor diverged")
    curves = [[(p["step"], p["value"]) for p in lab.json("metrics", f"old/{i}", "value")]
              for i in range(3)]
    equal(curves, [[(0, 0.25), (1, 0.5)], [(4, 0.125), (5, 0.75)], [(2, 0.875)]], "curves")
    first = lab.json("show", "old/0")
    equal((first["tags"]["user_attrs.folds"], first["metrics"]["size"]), ("[1, 2]", 10))
    lab.fails("import", lab.write("t.csv", "x,value\n1,2\n"), says="needs a sweep")


def changed_studies(lab):
    def copy(trials, names):
        return lab.json("import", study_file(lab, trials, ["MINIMIZE"] * 2, names))

    trials = of_x([1, 9], [2, 3], [5, 5])
    copy(trials[:2], ["a", "b"])
    renamed = copy(trials[:2], ["b", "a"])
    assert "differ from the earlier copy 'old'" in renamed["notes"][0], renamed
    equal((renamed["name"], lab.json("best", "old-2")["value"]), ("old-2", 1))
    forked = copy(of_x([1, 9], [0, 3]), ["b", "a"])
    equal((forked["name"], lab.json("best", "old-3")["value"]), ("old-3", 0))
    grown = copy(trials, ["b", "a"])
    equal((grown["name"], grown["runs_new"]), ("old-2", 1))
    same = copy(trials, ["m", "m"])
    equal(lab.json("show", same["name"] + "/0")["metrics"], {"values_0": 1, "values_1": 9})


def named_constraints(lab):
    limits = [{"size": -1, "wall time": 0}, {"wall time": 0.5, "size": -1}, {"size": 2}, {}]
    file = study_file(lab, of_x([1], [4], [3], [2], limits=limits))
    assert "2 trials violate a constraint" in lab.winnow("import", file).err
    equal(lab.json("best", "old")["value"], 2, "in Optuna 5, a constraint that is not set holds")


def unusual_trials(lab):
    file = study_file(lab, of_x([1], [3], [2], limits=[[-1], None, [0]],
                                curve=[[(2 ** 63 - 1, 9.0)], [], []]))
    assert "without constraint values" in lab.winnow("import", file).err
    equal(lab.json("best", "old")["value"], 2, "neither unchecked nor an intermediate value")
    create(lab, "s")
    row = dict(params={"+x": 0.5}, values=[4], space={"+x": SPACE["x"]})
    assert "warning" not in lab.winnow("import", "s", study_file(lab, [row])).err
    has_exactly(lab, "s", [{"x": 0.5, "acc": 4}])
    rows = [dict(params={"c": c}, values=[1], space={"c": ["1", 1]}) for c in ("1", 1)]
    name = lab.json("import", study_file(lab, rows))["name"]
    equal(len({repr(row["params"]) for row in lab.json("trials", name)}), 2, "distinct choices")


def use_python(lab, with_optuna=True):
    """A Python without site packages."""
    os.makedirs(lab.path("site"), exist_ok=True)
    if with_optuna:
        shutil.copy(optuna_standin.__file__, lab.path("site", "optuna.py"))
    os.chmod(lab.write("python", f'#!/bin/sh\nexec "{sys.executable}" -S "$@"\n'), 0o755)
    lab.env.update(WINNOW_PYTHON=lab.path("python"), PYTHONPATH=lab.path("site"))


def stored(name, *values):
    return {"name": name, "directions": ["MAXIMIZE"], "space": SPACE,
            "trials": of_x(*([value] for value in values))}


def write_database(path, studies, mode="delete"):
    with contextlib.closing(sqlite3.connect(path, isolation_level=None)) as database:
        database.execute(f"PRAGMA journal_mode={mode}")
        for table in "studies", "trials", "trial_params":
            database.execute(f"CREATE TABLE {table} (content)")
        database.executemany("INSERT INTO studies VALUES (?)", [[json.dumps(s)] for s in studies])


def several_studies(lab):
    use_python(lab)
    os.mkdir(lab.path("kept"))
    path = lab.path("kept", "results?.csv")
    write_database(path, [stored("a", 1), stored("b c", 2, 3)], "wal")
    with open(path, "rb") as file:
        before = file.read()
    create(lab, "s")
    lab.fails("import", "s", path, says=["--study", "'a', 'b c'"])
    lab.winnow("import", "s", path, "--study", "b c")
    has_exactly(lab, "s", [{"x": 0, "acc": 2}, {"x": 0.1, "acc": 3}])
    equal(lab.json("enqueue", "s", "--file", path, "--study", "a")["trials"], [0], "enqueued")
    with open(path, "rb") as file:
        equal((file.read() == before, os.listdir(lab.path("kept"))), (True, ["results?.csv"]))
    write_database(lab.path("many.db"), [stored(f"no-name-{i:036}", i) for i in range(9)])
    said = lab.winnow("import", "many.db", "--study", "a", status=2).err
    assert all(f"no-name-{i:036}" in said for i in range(9)) and "no study 'a'" in said, said
    url = "sqlite:///many.db?timeout=1"
    create(lab, "t", more=f"import: {{file: '{url}', study: no-name-{7:036}}}")
    has_exactly(lab, "t", [{"x": 0, "acc": 7}])


def journals(lab):
    use_python(lab)
    lab.write("optuna.py", "raise SystemExit('the working directory is not searched')")
    line = json.dumps({"op_code": 0, "worker_id": "w", "study": stored("a", 1, 2)})
    with open(lab.path("journal"), "w", encoding="utf-16") as file:
        file.write(f"{line}\r\n{line[:30]}")
    done = lab.winnow("import", "journal")
    assert done.out.startswith("a: 3 new runs") and "is incomplete" in done.err, done
    lab.fails("import", lab.write("bad.log", f"{line}\n{line[:30]}\n{line}\n"), says="line 2")


def without_optuna(lab):
    use_python(lab, with_optuna=False)
    write_database(lab.path("a.db"), [stored("a", 1)])
    lab.fails("import", "a.db", says=["SQLite database", "pip install optuna", "WINNOW_PYTHON"])
    file = lab.write("secret.yaml", "sweep: 1\nname: secret\ncommand: echo loss={x}\n"
                     "objective: {metric: loss}\nspace: {x: [a, b]}\nbudget: {trials: 2}\n"
                     "import: [{file: 'postgresql://me:swordfish@127.0.0.1:23999/db'}]\n")
    assert "swordfish" not in lab.fails("run", file, says="the URL has a password").err
    said = lab.winnow("import", "postgresql://me:secret@host/db", status=2).err
    assert "pip install optuna" in said and "secret" not in said, said
    with contextlib.closing(sqlite3.connect(lab.path("other.db"))) as database:
        database.execute("CREATE TABLE t (x)")
    lab.fails("import", "other.db", says="not an Optuna storage")
    lab.env["WINNOW_PYTHON"] = lab.path("missing")
    lab.fails("import", "a.db", says=["pip install optuna", "cannot run"])


main(states_and_choices, open_spaces, directions, several_objectives, constraints, as_logged_runs,
     named_constraints,
     changed_studies, unusual_trials, distributions, several_studies, journals, without_optuna)

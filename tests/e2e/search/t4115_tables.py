# SPDX-License-Identifier: Apache-2.0
"""`import` and `enqueue --file` take tables as people and programs save them, and refuse
what can be read in two ways."""

import json
import os
import sqlite3
import subprocess

from lab import WINNOW, equal, main, repo

SPACE = "{lr: {float: [1e-5, 10], scale: log}, batch: {int: [16, 2048]}}"


def sweep(lab, name, space=SPACE, metric="loss", goal="min"):
    """A sweep that learns, held by nobody."""
    path = lab.write(f"{name}.yaml", f"sweep: 1\nname: {name}\nspace: {space}\n"
                     f"objective: {{metric: {metric}, goal: {goal}}}\n")
    ask_tell(lab, path, '{"ask":true}\n')


def ask_tell(lab, path, lines):
    subprocess.run([WINNOW, "ask-tell", path, "--home", lab.home], input=lines, text=True,
                   check=True, env=lab.env, cwd=lab.folder, stdout=subprocess.DEVNULL)


def learnt(lab, name):
    with sqlite3.connect(f"file:{lab.home}/store.db?mode=ro", uri=True) as db:
        return [value for value, in db.execute(
            "SELECT value FROM v_events WHERE kind = 'PRIOR' AND sweep = ?", [name])]


def write(lab, name, content):
    with open(lab.path(name), "wb") as f:
        f.write(content if isinstance(content, bytes) else content.encode())
    return lab.path(name)


def tried(lab, name, column):
    return [t["params"].get(column) for t in lab.json("trials", name)[1:]]


def forms(lab):
    """The same two results in every form."""
    plain = "lr,batch,value\n0.01,32,0.5\n0.1,64,0.4\n"
    comma = "lr;batch;value\n0,01;32;0,5\n0,1;64;0,4\n"
    for i, content in enumerate((
            plain, "\ufeff" + plain, plain.replace("\n", "\r\n"), plain.replace("\n", "\r"),
            plain.encode("utf-16"), b"\xfe\xff" + plain.encode("utf-16-be"),
            plain.replace(",", ";"), plain.replace(",", "\t"), comma, comma.replace(";", "\t"),
            "sep=;\n" + comma, '"sep=;"\r\n' + comma, "Results of May, all\n\n" + plain,
            "Ergebnisse;;\n" + comma, "lr, batch, value\n0.01, 32, 0.5\n0.1, 64, 0.4\n",
            ",lr,batch,value\n0,0.01,32,0.5\n1,0.1,64,0.4\n",
            '"lr","batch","value"\n"0.01","32","0.5"\n"0.1","64","0.4"\n',
            '"lr","batch","value"\n"0,01","32","0,5"\n"0,1","64","0,4"\n',
            '"lr" "batch" "value"\n"1" 0.01 32 0.5\n"2" 0.1 64 0.4\n'.replace(" ", "\t"),
            "LR, Batch,Loss\n0.01,32,0.5\n0.1,64,0.4\n",
            "lr,batch,value\n,,\n0.01,32,0.5\n\n0.1,64,0.4\n,,\n")):
        sweep(lab, f"f{i}")
        result = lab.winnow("import", f"f{i}", write(lab, "old.csv", content))
        equal(learnt(lab, f"f{i}"), [0.5, 0.4], (content, result))


def one_column(lab):
    sweep(lab, "s", "{x: {float: [0, 1]}}")
    lab.winnow("enqueue", "s", "--file", write(lab, "x.csv", "x\n0,25\n0,5\n"))
    equal(tried(lab, "s", "x"), [0.25, 0.5])


def ambiguous(lab):
    """A file that can be read in two ways is refused: where, what, and what to do."""
    sweep(lab, "s")
    for text, says in (
            ("lr;batch;value\n1,234;32;1\n", ["line 2", "'1,234'", "decimal point"]),
            ("lr;batch;value\n0.5;32;1\n0,5;32;1\n", ["line 3", "'0,5'", "decimal point"]),
            ("lr,batch,value\n0,01,32,0,5\n", ["line 2", "more cells than columns", "quote cells"]),
            ("lr,batch,lr\n1,2,3\n", ["line 1", "duplicate column 'lr'"]),
            ("lr,batch,value,loss\n1,32,3,4\n", ["line 2", "'value'", "'loss'"]),
            ("lr,batch,value\n1,32,abc\n", ["bad.csv: line 2", "'abc'"])):
        lab.fails("import", "s", write(lab, "bad.csv", text), says=says)
    equal(learnt(lab, "s"), [])


def values(lab):
    """Values are read as their parameter has them."""
    space = ("{on: [true, false], p: {float: [0, 0.5], step: 0.1}, id: ['007', '1e3', 'true', ''],"
             " n: [0.1, 0.3, 2], k: {int: [1, 9]}, m: {float: [0, 1], when: on == true}}")
    sweep(lab, "s", space)
    table = ("on,p,id,n,k,m,note\nTrue,.1,007,0.30000000000000004,4.0,0.5,x\n"
             "FALSCH,0.30000000000000004,1e3,2.0,5,0.9,y\nWAHR,0.5,true,0.1,1e0,1,\n"
             "false,0,,0.1,9,NaN,\n")
    lab.winnow("enqueue", "s", "--file", write(lab, "points.csv", table))
    equal(tried(lab, "s", "on"), [True, False, True, False])
    equal(tried(lab, "s", "p"), [0.1, 0.3, 0.5, 0])
    equal(tried(lab, "s", "id"), ["007", "1e3", "true", ""])
    equal(tried(lab, "s", "n"), [0.3, 2, 0.1, 0.1])
    equal(tried(lab, "s", "k"), [4, 5, 1, 9])
    equal(tried(lab, "s", "m"), [0.5, None, 1, None])
    for row, says in (("maybe,0,,2,1,1", "'on'"), ("true,0.15,,2,1,1", "0.15"),
                      ("true,0,,2,1.5,1", "'k'"), ("true,0,,2,1,null", "'m'")):
        lab.fails("enqueue", "s", "--file", write(lab, "bad.csv", f"on,p,id,n,k,m\n{row}\n"),
                  says=["line 2", says])


def null_choices(lab):
    """Programs write null as None or as nothing; without a column it is not meant."""
    sweep(lab, "s", "{depth: [null, 3], x: {int: [1, 9]}}")
    lab.winnow("enqueue", "s", "--file", write(lab, "a.csv",
                                               "depth,x\nNone,1\n,2\n3.0,3\nnull,4\n"))
    equal(tried(lab, "s", "depth"), [None, None, 3, None])
    lab.fails("enqueue", "s", "--file", write(lab, "b.csv", "x\n1\n"), says=["'depth'"])


def names_of_ours(lab):
    """A parameter comes before a column of ours with its name."""
    sweep(lab, "s", "{agent: [ppo, dqn], state: [a, b], value: {int: [1, 9]}}", "reward", "max")
    table = "agent,state,value,reward\nppo,a,3,200\ndqn,b,4,120\n"
    lab.winnow("import", "s", write(lab, "old.csv", table))
    equal(learnt(lab, "s"), [200, 120])


def own_tables(lab):
    """What winnow writes is read back whole, from a file or a pipe."""
    space = "{id: ['007', '1e3', '-', 'a;b', 'x,\"y', 'true', '=1'], lr: {float: [0, 1]}}"
    sweep(lab, "old", space)
    path = lab.path("old.yaml")
    ask_tell(lab, path, '{"ask":true}\n' * 12 + "".join(
        f'{{"tell":{i},"value":{i / 4}}}\n' for i in range(12)))
    wanted = [i / 4 for i in range(12)]
    for i, args in enumerate((("trials", "old", "-o", "csv"), ("trials", "old", "-o", "tsv"),
                              ("trials", "old", "-o", "json"), ("export", "old"),
                              ("export", "old", "--format", "jsonl"))):
        sweep(lab, f"new{i}", space)
        done = subprocess.run([WINNOW, "import", f"new{i}", "-"], env=lab.env, text=True,
                              input=lab.winnow(*args).out, cwd=lab.folder, capture_output=True)
        equal(sorted(learnt(lab, f"new{i}")), wanted, (args, done))


def own_curves(lab):
    """plan --simulate reads what `export --points` writes like the same curves by hand."""
    script = "for e in 1 2 4 8; do echo epoch=$e loss=$(({x} * 10 / e)) seen=$e; done"
    text = (f"sweep: 1\nname: s\ncommand: ['bash', '-c', '{script}']\nobjective: {{metric: loss}}\n"
            "space: {x: {int: [1, 6]}}\nsearch: {sampler: grid}\n")
    lab.winnow("run", lab.write("s.yaml", text), "-q")
    path = lab.write("s.yaml", text + "stop: {pruner: asha, min: 1, eta: 2}\n")
    by_hand = "config,step,value\n" + "".join(
        f"{x},{e},{x * 10 // e}\n" for x in range(1, 7) for e in (1, 2, 4, 8))
    answers = [lab.json("plan", path, "--simulate", lab.write(name, curves), "--parallel", "1")
               for name, curves in (("hand.csv", by_hand),
                                    ("own.csv", lab.winnow("export", "s", "--points").out),
                                    ("own.jsonl", lab.winnow("export", "s", "--points", "--format",
                                                             "jsonl").out))]
    equal(answers[1], answers[0])
    equal(answers[2], answers[0])


def curves_of_others(lab):
    """Histories are learning curves under other names too; last results are none."""
    text = ("sweep: 1\nname: s\ncommand: 'true {lr} {epoch}'\nbudget: {trials: 9}\n"
            "objective: {metric: loss}\n"
            "space: {lr: {float: [0, 1]}, epoch: {int: [1, 9]}}\n")
    path = lab.write("s.yaml", text)

    def simulate(name, content):
        return lab.json("plan", path, "--simulate", write(lab, name, content), "--rules", "asha")

    hand = simulate("hand.csv", "config,step,value,lr,epoch\n1,1,3,0.1,5\n1,2,2,0.1,5\n"
                    "2,1,4,0.2,5\n2,2,1,0.2,5\n")
    equal({row["order"] for row in hand}, {"shuffled", "auto"})  # the trainings have parameters
    with open(lab.path("hand.csv")) as table:
        piped = subprocess.run([WINNOW, "plan", path, "--simulate", "-", "--rules", "asha", "-o",
                                "json"], stdin=table, env=lab.env, capture_output=True)
    equal(json.loads(piped.stdout), hand)
    rows = [{"trial_id": f"t{config}", "training_iteration": step, "loss": loss, "time": 7,
             "config": {"lr": config / 10, "epoch": 5}}
            for config, step, loss in ((1, 1, 3), (1, 2, 2), (2, 1, 4), (2, 2, 1))]
    equal(simulate("ray.json", "\n".join(map(json.dumps, rows))), hand)
    equal(simulate("gaps.csv", "trial_id;step;loss;lr;epoch\na;1,0;3;0,1;5\na;1,5;NA;0,1;5\n"
                   "a;2,0;2;0,1;5\nb;1,0;4;0,2;5\nb;2,0;1;0,2;5\n"), hand)
    assert "1 rows without a value" in lab.winnow("plan", path, "--simulate",
                                                  lab.path("gaps.csv")).out
    for name in ("optuna-4.8.csv", "r-4.6-write.csv.csv", "ray-tune-2.54.csv"):
        table = repo("tests", "fixtures", "tables", name)
        lab.fails("plan", path, "--simulate", table, says=[name, "expected learning curves"])


def json_of_python(lab):
    """NaN in JSON is no value, and no reason to refuse the others."""
    sweep(lab, "s")
    rows = [{"params": {"lr": 0.1, "batch": 32}, "value": value}
            for value in (0.5, float("nan"), 0.4)]
    lines = "".join(json.dumps(row) + "\n" for row in rows)
    answer = lab.json("import", "s", write(lab, "old.jsonl", lines))
    equal((answer["imported"], answer["no_value"]), (2, 1))
    equal(answer["first_no_value"], "line 2: it has no value")
    sweep(lab, "t")
    lab.winnow("import", "t", write(lab, "old.json", json.dumps(rows, indent=1)))
    equal((learnt(lab, "s"), learnt(lab, "t")), ([0.5, 0.4], [0.5, 0.4]))


def json_shapes(lab):
    """Rows are found whatever the shape of the JSON, and a wrong one is named."""
    rows = [{"lr": 0.01, "batch": 32, "loss": 0.5, "note": "{x]\\"},
            {"lr": 0.1, "batch": 64, "loss": 0.4, "note": None}]
    names = list(rows[0])
    nested = [{"config": {"lr": row["lr"], "batch": row["batch"]},
               "summary": {"loss": row["loss"], "_wandb": {"runtime": 3}}} for row in rows]
    for i, text in enumerate((
            json.dumps(rows), json.dumps(rows, indent=2), json.dumps({"trials": rows}),
            "\n".join(json.dumps(row, indent=4) for row in rows), "".join(map(json.dumps, rows)),
            json.dumps({"best": 0.4, "runs": rows}, indent=1),
            json.dumps({"columns": names, "data": [list(row.values()) for row in rows]}),
            json.dumps({name: {str(i): row[name] for i, row in enumerate(rows)} for name in names}),
            "\n".join(map(str, rows)), json.dumps(nested), "\n".join(map(json.dumps, nested)))):
        sweep(lab, f"s{i}")
        answer = lab.json("import", f"s{i}", write(lab, "old.json", text))
        equal(learnt(lab, f"s{i}"), [0.5, 0.4], (text, answer))
        lab.winnow("enqueue", f"s{i}", "--file", lab.path("old.json"))
        equal(tried(lab, f"s{i}", "lr"), [0.01, 0.1], text)
    # In a list of points, which has no results, another name is a mistake.
    lab.fails("enqueue", "s0", "--file", write(lab, "points.json", '[{"lr": 1, "batsch": 32}]'),
              says=["item 1", "did you mean 'batch'"])
    one = write(lab, "one.json", json.dumps({**rows[0], "loss": 0.3}, indent=2))
    equal(lab.json("import", "s0", one)["imported"], 1)
    for text, says in (
            ('{"lr": 0.1, "batch": 32, "loss": 1}\n{"lr": 0.1,\n', ["line 2"]),
            ('{"lr": 0.1, "batch": 32, "loss": 1}\n\n[1]\n', ["line 3", "object"]),
            ('[{"lr": 0.1, "batch": 32, "loss": 1}, 7]', ["item 2", "object"]),
            ('{"lr": {"lr": 1}, "batch": 32, "loss": 1}\n', ["line 1", "'lr'"])):
        lab.fails("import", "s0", write(lab, "bad.json", text), says=says)


def repeated(lab):
    """The same results count once: a run that is named twice, the history of one, and trials
    of the sweep itself. Rows that share an id otherwise, as those of folds, are different."""
    sweep(lab, "s")
    ask_tell(lab, lab.path("s.yaml"), '{"ask":true}\n{"tell":0,"value":7}\n')
    lab.fails("import", "s", "--from", "s", says=["nothing was imported", "trial of this sweep"])
    sweep(lab, "other")
    twice = lab.winnow("export", "s", "s/0").out
    answer = lab.json("import", "other", write(lab, "twice.csv", twice))
    equal((answer["imported"], answer["repeated"]), (1, 1))
    equal(answer["first_repeated"], "line 3: line 2 has the same run id")
    table = ("trial_id,step,lr,batch,loss\na,1,0.1,32,0.9\na,2,0.1,32,0.8\nb,1,0.2,32,0.7\n"
             "a,3,0.1,32,0.6\nb,1,0.2,32,0.5\n")
    answer = lab.json("import", "other", write(lab, "history.csv", table))
    equal(learnt(lab, "other"), [7, 0.7, 0.6, 0.5], answer)


def imported_again(lab):
    """A table that has grown may be imported again: only its new rows are news."""
    sweep(lab, "s")
    table = "lr,batch,loss\n0.1,32,0.9\n0.2,32,0.8\n"
    path = write(lab, "grows.csv", table)
    equal(lab.json("import", "s", path)["imported"], 2)
    lab.fails("import", "s", path, says=["nothing was imported", "2 repeated", "already"])
    answer = lab.json("import", "s", write(lab, "grows.csv", table + "0.2,32,0.7\n"))
    equal((answer["imported"], answer["repeated"]), (1, 2))
    equal(learnt(lab, "s"), [0.9, 0.8, 0.7])


def left_out(lab):
    """Rows that are left out are counted with a reason; without any result it fails."""
    sweep(lab, "s")
    table = ("lr,batch,loss,status\n0.1,32,0.5,FINISHED\n0.1,32,0.1,FAILED\n0.1,32,,FINISHED\n"
             "0.1,9999,0.2,FINISHED\n")
    result = lab.winnow("import", "s", write(lab, "old.csv", table))
    equal(result.out, "s: 1 imported, 1 outside the space, 2 without a value\n")
    assert "line 3: its state is 'FAILED'" in result.err, result
    assert "line 5: 'batch'" in result.err, result
    table = " State,lr,batch,loss\n crashed,0.2,32,0.3\nFinished ,0.3,32,0.6\n"
    equal(lab.json("import", "s", write(lab, "old.csv", table))["no_value"], 1)
    equal(learnt(lab, "s"), [0.5, 0.6])
    table = ("status,state,tags.winnow.state,params.lr,params.batch,value\nKILLED,pruned,,1,16,1\n"
             "KILLED,,pruned,1,16,2\nKILLED,,,1,16,3\nFINISHED,failed,,1,16,4\nFINISHED,,,1,16,5\n")
    equal(lab.json("import", "s", write(lab, "old.csv", table))["no_value"], 2)
    equal(learnt(lab, "s"), [0.5, 0.6, 1, 2, 5])
    lab.fails("import", "s", write(lab, "old.csv", "lr,batch,value\n"), says=["no row"])
    table = "learning_rate,batch,value\n0.01,32,0.5\n"
    lab.fails("import", "s", write(lab, "old.csv", table),
              says=["nothing was imported", "line 2", "'lr'"])


def another_objective(lab):
    sweep(lab, "losses")
    ask_tell(lab, lab.path("losses.yaml"), '{"ask":true}\n{"tell":0,"value":12}\n')
    sweep(lab, "more")
    sweep(lab, "accuracies", metric="accuracy", goal="max")
    lab.winnow("import", "more", "--from", "losses")
    equal(learnt(lab, "more"), [12])
    lab.fails("import", "accuracies", "--from", "losses", says=["'loss'", "'accuracy'"])
    # A file does not say what its values are, but the runs in it are known here.
    for args in (("trials", "losses", "-o", "csv"), ("trials", "losses", "-o", "json"),
                 ("export", "losses"), ("export", "losses", "--format", "jsonl")):
        lab.fails("import", "accuracies", write(lab, "old", lab.winnow(*args).out),
                  says=["its objective is 'loss', not 'accuracy'"])
    equal(learnt(lab, "accuracies"), [])
    # Who knows that both are the same leaves out whose they are.
    rows = [{"params": trial["params"], "value": trial["value"]}
            for trial in lab.json("trials", "losses")]
    lab.winnow("import", "accuracies", write(lab, "old.json", json.dumps(rows)))
    equal(learnt(lab, "accuracies"), [12])


def places_of_choices(lab):
    """hyperopt saves places in lists, which are not taken for the choices there."""
    sweep(lab, "s", "{booster: [gbtree, dart], lr: {float: [0, 1]}, max_depth: {int: [1, 12]}}")
    lab.fails("import", "s", repo("tests", "fixtures", "tables", "hyperopt-0.2.7.csv"),
              says=["'booster' has no choice '1'", "hyperopt", "'dart'"])


def tools(lab):
    """Tables of other tools, as they are (tests/fixtures/tables/README.md)."""
    torch = ("{lr: {float: [1e-5, 0.1], scale: log}, batch_size: {choice: [32, 64, 128]},"
             " optimizer: [adam, sgd]}")
    r = ("{eta: {float: [0.001, 1]}, max_depth: {int: [1, 12]}, booster: [gbtree, dart],"
         " nesterov: [true, false]}")
    calc = ("{lr: {float: [1e-5, 1]}, batch: {int: [1, 512]}, optimizer: [adam, sgd],"
            " nesterov: [true, false]}")
    for i, (name, space, metric, imported) in enumerate((
            ("optuna-4.8.csv", "{layers: {int: [1, 4]}, lr: {float: [1e-5, 0.1], scale: log},"
             " optimizer: [adam, sgd], momentum: {float: [0, 0.99], when: optimizer == sgd},"
             " nesterov: {choice: [true, false], when: optimizer == sgd}}", "loss", 13),
            ("scikit-learn-1.9.csv", "{kernel: [rbf, linear], C: {float: [0.01, 100], scale: log},"
             " gamma: {float: [0.001, 1], when: kernel == rbf}}", "mean_test_score", 8),
            ("mlflow-3.10.csv", torch, "val_loss", 5),
            ("hyperopt-0.2.7.csv", "{booster: {choice: [0, 1]}, lr: {float: [1e-6, 1], scale: log},"
             " max_depth: {int: [1, 12]}}", "loss", 9),
            ("ray-tune-2.54.csv", torch, "loss", 5),
            ("r-4.6-write.csv.csv", r, "loss", 11),
            ("r-4.6-write.csv2.csv", r, "loss", 11),
            ("ray-tune-2.54-result.json", torch, "loss", 1),
            ("wandb-runs.csv", torch, "val/loss", 3),
            ("wandb-api.csv", torch, "val/loss", 4),
            ("libreoffice-7.4-german.csv", calc, "loss", 3),
            ("libreoffice-7.4-german-utf-16.txt", calc, "loss", 3))):
        sweep(lab, f"t{i}", space, metric)
        path = repo("tests", "fixtures", "tables", name)
        answer = lab.json("import", f"t{i}", os.path.abspath(path))
        equal(answer["imported"], imported, (name, answer))
        left_out = answer["outside"] + answer["no_value"]
        tried_before = len(lab.json("trials", f"t{i}"))
        lab.winnow("enqueue", f"t{i}", "--file", path)
        equal(len(lab.json("trials", f"t{i}")) - tried_before, imported + left_out, name)


main(forms, one_column, ambiguous, values, null_choices, names_of_ours, own_tables, own_curves,
     curves_of_others, json_of_python, json_shapes, repeated, imported_again, left_out,
     another_objective, places_of_choices, tools)

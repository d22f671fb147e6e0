# SPDX-License-Identifier: Apache-2.0
"""Excluding bogus results, and reading trees, splits and chosen columns."""

from lab import equal, main, wait_for
from mlflow_http import Client

# x = 3 has a bug.
SWEEP = """sweep: 1
name: s
command: [sh, -c, "if [ {x} = 3 -a ! -e fixed ]; then echo loss=0; else echo loss={x}; fi"]
objective: {metric: loss}
space: {x: {int: [1, 5]}}
search: {sampler: grid}
project: {package: false}
"""
RUN = ("--http", "none", "--slots", "1")


def number_of(lab, x):
    return str(next(t["number"] for t in lab.json("trials", "s") if t["params"]["x"] == x))


def excluded_trials_stay_listed(lab):
    lab.winnow("run", lab.write("s.yaml", SWEEP), *RUN)
    bogus = number_of(lab, 3)
    equal(lab.winnow("exclude", "s", "--where", "value <= 0", "--dry-run").out, bogus + "\n")
    equal(lab.json("best", "s")["value"], 0)
    done = lab.winnow("exclude", "s/best", "--reason", "empty validation set")
    assert f"the best is trial {number_of(lab, 1)}, with 1" in done.err, done
    trial = lab.json("show", f"s/{bogus}")
    equal((trial["state"], trial["value"], trial["excluded"], trial["exclusion_reason"]),
          ("finished", 0, True, "empty validation set"))
    equal([t["number"] for t in lab.json("trials", "s", "--state", "excluded")], [int(bogus)])
    for table in lab.winnow("trials", "s"), lab.winnow("explain", f"s/{bogus}"):
        assert "excluded" in table.out and "empty validation set" in table.out, table
    assert lab.winnow("trials", "s", "-o", "csv").out.splitlines()[0].endswith(
        ",excluded,exclusion_reason")
    equal(lab.json("ls")[0]["excluded"], 1)
    equal(lab.json("best", "s", "--read", "min")["value"], 1)
    assert int(bogus) not in [row["trial"] for row in lab.json("plot", "history", "s")]
    equal(lab.winnow("trials", "s", "--state", "excluded", "--columns", "state", "-o", "csv").out,
          "state\nexcluded\n")
    assert "0*" not in lab.winnow("compare", f"s/{bogus}", "s/best").out
    lab.fails("exclude", "s", says="name the trials")
    lab.fails("exclude", "s", "9", status=None, says="has no trial 9")
    equal(lab.json("exclude", "s", "--undo")["trials"], [int(bogus)])
    equal(lab.json("best", "s")["value"], 0)
    assert "exclusion_reason" not in lab.json("show", f"s/{bogus}")


def a_retry_is_a_new_trial(lab):
    lab.winnow("run", lab.write("s.yaml", SWEEP), *RUN)
    lab.winnow("exclude", "s", "best")
    lab.write("fixed", "")
    equal(lab.json("retry", "s", number_of(lab, 3))["trials"], [5])
    lab.winnow("resume", "s", *RUN)
    equal([(t["value"], t.get("excluded", False)) for t in lab.json("trials", "s")
           if t["params"]["x"] == 3], [(0, True), (3, False)])


def a_bogus_target_does_not_end_the_sweep(lab):
    lab.winnow("run", lab.write("s.yaml", SWEEP + "budget: {target: 0.5}\n"), *RUN)
    lab.winnow("exclude", "s", "best")
    lab.winnow("run", "s.yaml", *RUN)
    equal(len(lab.json("ls")), 1)
    equal(sorted(t["params"]["x"] for t in lab.json("trials", "s") if t["state"] == "finished"),
          [1, 2, 3, 4, 5])


def import_skips_them(lab):
    lab.winnow("run", lab.write("s.yaml", SWEEP), *RUN)
    lab.winnow("exclude", "s", "best")
    lab.write("s.csv", lab.winnow("trials", "s", "-o", "csv").out)
    lab.write("export.csv", lab.winnow("export", "s").out)
    lab.winnow("export", "s", "--mlflow", "mlruns")
    lab.winnow("import", "--mlflow", "mlruns", "--home", "other")
    equal(lab.json("best", "s", "--home", "other")["value"], 1)
    lab.coordinator()
    for name, source in ("a", ["--from", "s"]), ("b", ["s.csv"]), ("c", ["export.csv"]):
        lab.winnow("submit", lab.write("t.yaml", SWEEP.replace("name: s", f"name: {name}")
                                       .replace("grid}", "tpe}\nbudget: {trials: 9}")))
        equal(lab.json("import", name, *source)["imported"], 4, name)


def the_new_best_model_is_registered(lab):
    text = SWEEP.replace('fi"]', 'fi; echo {x} >m"]').replace("package: false", "copy: true")
    text += "model: {path: m, register: m}\n"
    lab.winnow("run", lab.write("s.yaml", text), *RUN)
    lab.coordinator()
    lab.winnow("exclude", "s", "best")
    best = lab.json("best", "s")["run_id"]
    wait_for("the version",
             lambda: best in lab.winnow("models", "show", "m/latest", "-o", "json").out)


def chosen_columns_in_csv(lab):
    lab.winnow("run", lab.write("s.yaml", SWEEP), *RUN)
    equal(lab.winnow("best", "s", "-k", "2", "--columns", "value,x", "-o", "csv").out,
          "value,params.x\n0,3\n1,1\n")
    lines = lab.winnow("trials", "s", "--columns", "run_id,trial,loss",
                       "-o", "tsv").out.splitlines()
    equal((lines[0], len(lines)), ("run_id\tnumber\tmetrics.loss", 6))
    equal(lab.winnow("ls", "--columns", "name", "-o", "csv").out, "name\ns\n")
    lab.fails("trials", "s", "--columns", "valu", "-o", "csv", says="did you mean 'value'")
    assert "a file named 'json'" in lab.winnow("report", "s", "-o", "json").err


def a_deleted_sweep_is_marked(lab):
    lab.winnow("run", lab.write("s.yaml", SWEEP), *RUN)
    client, sweep = Client(lab.tracking()[1]), lab.json("show", "s")["id"]
    for action in "delete", "restore":
        client.post(f"runs/{action}", run_id=sweep)
        equal("deleted" in lab.winnow("ls").out, action == "delete", action)


def log_run(client, name, parent=None, metrics=None, **params):
    tags = [{"key": "mlflow.parentRunId", "value": parent}] if parent else []
    run = client.new_run(run_name=name, tags=tags)
    client.post("runs/log-batch", run_id=run,
                params=[{"key": key, "value": str(value)} for key, value in params.items()],
                metrics=[{"key": key, "value": value, "timestamp": 1}
                         for key, value in (metrics or {}).items()])
    client.post("runs/update", run_id=run, status="FINISHED")
    return run


def trees_and_splits(lab):
    client = Client(lab.tracking()[1])
    study = log_run(client, "study")
    log_run(client, "other")
    for model, train, val in ("overfitted", 1.0, 0.78), ("sound", 0.85, 0.83), ("poor", 0.6, 0.5):
        parent = log_run(client, model, study, model=model)
        log_run(client, "train", parent, {"acc": train})
        log_run(client, "val", parent, {"acc": val})
    search = ("runs", "--tree", "--filter", "metrics.acc > 0.8")
    table = lab.winnow(*search, "--order-by", "run_name desc", "--columns", "name").out
    equal(table.splitlines()[1:],
          ["study", "  sound", "    val", "    train", "  overfitted", "    train"])
    equal([[child["name"] for child in run["children"]] for run in lab.json(*search)],
          [["overfitted", "sound"]])
    log_run(client, "train", log_run(client, "crashed", study, model="crashed"), {"acc": 0.99})
    best = lab.winnow("best", "study", "--metric", "acc", "--goal", "max")
    assert "sound" in best.out and "0.83" in best.out and "validation split" in best.err, best
    equal(lab.json("show", "study/best")["name"], "sound")
    equal(lab.json("best", "overfitted", "--metric", "acc", "--goal", "max")["name"], "val")


if __name__ == "__main__":
    main(excluded_trials_stay_listed, a_retry_is_a_new_trial, a_bogus_target_does_not_end_the_sweep,
         import_skips_them, the_new_best_model_is_registered, chosen_columns_in_csv,
         trees_and_splits, a_deleted_sweep_is_marked)

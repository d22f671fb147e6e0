# SPDX-License-Identifier: Apache-2.0
"""Parent runs and experiments are analysed like sweeps. Expected results are computed from what
was logged."""

import json
import math
import random
import re
import statistics
import urllib.parse

from lab import Lab, equal, grid, main, wait_for
from mlflow_http import Client


class Server:
    def __init__(self, lab):
        self.process, url = lab.tracking()
        self.client = Client(url)
        self.experiment = "0"

    def use(self, name):
        self.experiment = self.client.post("experiments/create", name=name)["experiment_id"]

    def log(self, name, parent=None, params=None, metrics=None, tags=None, status="FINISHED",
            start=1000):
        """A metric may be a list, which is its curve."""
        tags = {**(tags or {}), **({"mlflow.parentRunId": parent} if parent else {})}
        run = self.client.new_run(experiment_id=self.experiment, run_name=name, start_time=start,
                                  tags=pairs(tags))
        points = [{"key": key, "value": value, "timestamp": 1500, "step": step}
                  for key, curve in (metrics or {}).items()
                  for step, value in enumerate(curve if isinstance(curve, list) else [curve])]
        for i in range(0, len(points) + 1, 500):
            self.client.post("runs/log-batch", run_id=run, metrics=points[i:i + 500],
                             params=pairs(params or {}) if i == 0 else [])
        if status != "RUNNING":
            self.client.post("runs/update", run_id=run, status=status, end_time=2000)
        return run

    def get(self, subject, route, status=200, **fields):
        path = f"/api/winnow/v1/sweeps/{subject}/{route}?{urllib.parse.urlencode(fields)}"
        code, body, _ = self.client.raw("GET", path)
        equal(code, status, f"{path}: {body}")
        return json.loads(body) if status == 200 else body.decode()

    def order(self, subject, **fields):
        return self.get(subject, "order", **fields)["number"]


def pairs(values):
    return [{"key": key, "value": str(value)} for key, value in values.items()]


def has_note(summary, text):
    assert any(text in note for note in summary["notes"]), (text, summary["notes"])


def log_study(server):
    """Returns the parent and, for each child, its parameters and its last val_loss if finished."""
    draw = random.Random(1)
    parent = server.log("my study/v1", params={"best_lr": 0.01}, metrics={"best_val_loss": 0})
    children = []
    for n in range(60):
        params = {"lr": 10 ** draw.uniform(-5, 0), "depth": draw.choice([3, 5, None]),
                  "noise": draw.random(), "epochs": 4, "out": f"/runs/{n}", "trial": n}
        loss = (math.log10(params["lr"]) + 2) ** 2 + draw.random() / 10
        failed = params["noise"] > 0.85
        server.log(f"child-{n}", parent, params,
                   {} if failed else {"val_loss": [loss + 3, loss + 1, loss], "train_loss": -loss,
                                      "flux": params["noise"]},
                   {"error": f"Traceback:\nMemoryError: {n} GB"} if failed else {},
                   "FAILED" if failed else "FINISHED")
        children.append({**params, "number": n, "loss": None if failed else loss})
    return parent, children


def study_over_http(server, parent, children):
    done = sorted((c for c in children if c["loss"] is not None), key=lambda c: c["loss"])
    summary = server.get(parent, "summary")
    equal([summary[key] for key in ("kind", "metric", "goal", "metric_source", "best")],
          ["run", "val_loss", "min", "guessed", done[0]["loss"]])
    equal(summary["trials"]["failed"], 60 - len(done))
    for text in ("log scale: lr", "do not vary: epochs", "strings: out", "count the runs: trial"):
        has_note(summary, text)
    equal(server.order(parent, best=1)[:len(done)], [c["number"] for c in done])
    equal(server.order(parent, filter="params.depth = 'None' AND params.lr < 1e-2",
                       order_by="params.lr desc"),
          [c["number"] for c in sorted(children, key=lambda c: -c["lr"])
           if c["depth"] is None and c["lr"] < 0.01])
    equal(server.order(parent, filter="tags.error LIKE '%Memory%'"),
          server.order(parent, filter="state = 'failed' AND metrics.flux IS NULL"))
    columns = server.get(parent, "columns", ids=1)
    equal(columns["x"][columns["params"].index("depth")], [c["depth"] for c in children])
    equal(columns["value"], [c["loss"] for c in children])
    shown = server.get(parent, "trials/7")
    equal((shown["run_id"], shown["name"], shown["number"]), (columns["run_id"][7], "child-7", 7))
    curve = server.get(parent, "curves", limit=1000)["curves"][0]
    equal((curve["number"], curve["value"]),
          (done[0]["number"], [done[0]["loss"] + d for d in (3, 1, 0)]))
    flux = server.get(parent, "curves", key="flux", numbers=f"{done[3]['number']},999")
    equal(len(flux["curves"]), 1)
    equal(len(server.get(parent, "timeline")["attempts"]), 60)
    cause, = server.get(parent, "failures")["causes"]
    assert cause["cause"].startswith("MemoryError"), cause
    assert cause["rule"]["text"].startswith("noise >="), cause
    assert "did you mean 'val_loss'" in server.get(parent, "best", 404, metric="val_los")
    assert "best" not in server.get(parent, "summary", metric="flux")
    return done


def study_in_the_terminal(lab, server, done):
    name = "my study/v1"
    result = lab.winnow("best", name)
    assert re.search(rf"name +child-{done[0]['number']}\n", result.out), result
    assert "'val_loss' (guessed), goal min (guessed)" in result.err, result
    equal(lab.json("importance", name)[0]["parameter"], "lr")
    assert "--goal" in lab.winnow("best", name, "--metric", "flux", status=2).err
    lab.winnow("importance", name, "--metric", "flux")
    equal(lab.json("importance", name)[0]["parameter"], "noise", "flux is remembered")
    most = max(done, key=lambda c: c["noise"])["number"]
    equal(lab.json("best", name, "--goal", "max")["number"], most)
    for command in ("pause", "resume"):
        lab.fails(command, name, says="not a sweep")
    server.process.end()
    equal(lab.json("best", name)["number"], most)
    equal(lab.json("best", name, "--metric", "val_loss")["number"], done[0]["number"],
          "the goal of flux does not apply")
    equal(lab.json("trials", name, "--order-by", "value", "-n", "1")[0]["value"], done[0]["loss"])
    table = lab.winnow("compare", f"{name}/{done[1]['number']}", f"child-{done[0]['number']}").out
    assert re.search(r"^val_loss +[\d.e-]+ +[\d.e-]+\*$", table, re.MULTILINE), table


def study(lab):
    server = Server(lab)
    server.use("churn")
    parent, children = log_study(server)
    study_in_the_terminal(lab, server, study_over_http(server, parent, children))


def unusual_children(server):
    parent = server.log("unusual")
    runs = [server.log("a", parent, {"x": "1e-3"}, {"auc": [0.99, 0.6]}),
            server.log("a", parent, {"x": "0.001"}, {"auc": 0.7}),
            server.log("nan", parent, {"x": "auto"}, {"auc": "NaN"}),
            server.log("inf", parent, {}, {"auc": "Infinity"}),
            server.log("killed", parent, {}, {"auc": 0.9}, status="RUNNING"),
            server.log("pruned", parent, {}, {"auc": 0.8}, {"state": "PRUNED"}),
            server.log("fail", parent, {}, {}, {"state": "FAIL"})]
    equal([row["state"] for row in server.get(parent, "trials")],
          ["finished"] * 4 + ["running", "pruned", "failed"])
    summary = server.get(parent, "summary")
    equal((summary["best"], server.get(parent, "best")["number"]), (0.7, 1))
    for text in ("NaN in 1", "infinite in 1", "RUNNING and not ranked (best so far: 0.9)"):
        has_note(summary, text)
    equal(server.get(parent, "findings")["peak"], {"trial": 0, "value": 0.99})
    equal(server.order(parent, filter="params.x = '0.0010'"), [0, 1])
    equal(sorted(cause["cause"][:13] for cause in server.get(parent, "failures")["causes"]),
          ["FAILED", "diverged: NaN", "diverged: inf"])
    assert runs[0][:8] in server.get("a", "summary", 400)
    server.client.post("runs/delete", run_id=runs[0])
    equal(server.order(parent), [1, 2, 3, 4, 5, 6], "deleting renumbers nothing")
    server.client.post("runs/log-metric", run_id=runs[1], key="auc", value=0.75, timestamp=1,
                       step=1)
    equal(server.get(parent, "summary")["best"], 0.75, "the cache follows writes")
    server.use("elsewhere")
    late = server.log("late", metrics={"auc": 0.77})
    server.client.post("runs/set-tag", run_id=late, key="mlflow.parentRunId", value=parent)
    equal(server.get(parent, "best")["run_id"], late)
    server.client.post("runs/delete", run_id=parent)
    assert "is deleted" in server.get(parent, "summary", 404)


def means_of_folds(lab, server):
    """first-1 has the luckiest fold, 0.9, and the lower mean."""
    shown = lab.json("show", "first-1")
    for found in shown, server.get(shown["run_id"], "summary"):
        equal((found["mean"], found["folds"], found["mean_of"]), (0.5, 2, "val_f1"))
        assert math.isclose(found["spread"], statistics.stdev([0.9, 0.1])), found
    assert "mean" not in server.get("first", "summary"), "a search"
    assert not re.search("^best", lab.winnow("show", "first-1").out, re.MULTILINE)
    tree = lab.winnow("runs", "--tree", "first").out
    assert re.search(r"first-1 .* 0.5 ± 0.57 \(mean of 2\) +val_f1", tree), tree
    table = lab.winnow("compare", "first-0", "first-1", "--metric", "val_f1").out
    assert re.search(r"val_f1 +0.6 ± 0.14 \(mean of 2\)\* +0.5 ± 0.57", table), table
    equal({row["name"]: row["first-1"] for row in lab.json("compare", "first-0", "first-1")
           if row["name"] != "spread"}, {"c": "1", "val_f1": 0.5, "folds": 2})


def nested_searches(lab, server):
    server.use("nested")
    top = server.log("models")
    for name, scores in ("forest", [0.1, 0.9]), ("boosting", [0.6, 0.7]):
        search = server.log(name, top, {"model": name})
        for depth, score in enumerate(scores):
            server.log("trial", search, {"depth": depth}, {"auc": score})
        server.log("pruned", search, {"depth": 5}, {"auc": 1}, {"state": "PRUNED"})
    equal([row["value"] for row in server.get(top, "trials")], [0.9, 0.7])
    equal([row["value"] for row in server.get(top, "trials", goal="min")], [0.1, 0.6])
    has_note(server.get(top, "summary"), "that of the best child run")
    equal(lab.json("show", "forest")["best"], 0.9)


def folds_and_experiments(lab, server):
    server.use("mixed")
    for name, scores in (("first", [[0.5, 0.7], [0.9, 0.1]]), ("second", [[0.6, 0.8], [0.1, 0.2]])):
        parent = server.log(name)
        for n, folds in enumerate(scores):
            trial = server.log(f"{name}-{n}", parent, {"c": n})
            for k, score in enumerate(folds):
                server.log("fold", trial, {"fold": k}, {"val_f1": score})
    server.log("alone", params={"c": 5}, metrics={"val_f1": 0.65})
    rows = server.get("experiment:mixed", "trials")
    equal([(row["name"], round(row["value"], 9)) for row in rows],
          [("first-0", 0.6), ("first-1", 0.5), ("second-0", 0.7), ("second-1", 0.15),
           ("alone", 0.65)])
    summary = server.get("mixed", "summary")
    equal(summary["id"], f"experiment:{server.experiment}")
    has_note(summary, "2 searches replaced")
    has_note(summary, "mean of the child runs")
    equal(server.get(summary["id"], "trials/2")["name"], "second-0")
    equal(server.get("first", "curves", numbers=1)["curves"][0]["value"], [0.5])
    for options in [], ["--goal", "max"]:
        table = lab.winnow("compare", "first", "second", *options).out
        assert re.search(r"second\nval_f1 +0.6 ± 0.14 \(mean of 2\) +0.7 ± 0.14 \(mean of 2\)\*\n"
                         r"best run +first-0 +second-0\n", table), table
    means_of_folds(lab, server)
    assert "0.9*" in lab.winnow("compare", "first/1/0", "second/0/0").out, "equal names"
    lab.fails("rm", "fold", says="several runs are named")
    equal(lab.json("best", "experiment:mixed", "--goal", "min")["name"], "second-1")
    equal(server.get("mixed", "summary")["goal_source"], "remembered")


def frameworks(server):
    """The names and tags that scikit-learn's autologging and Optuna's MLflowCallback use."""
    search = server.log("GridSearchCV")
    for n, score in enumerate((-3, -1, -2)):
        server.log(f"candidate-{n}", search, {"C": 10 ** n},
                   {"mean_fit_time": n, "rank_test_mse": -score, "std_test_mse": n,
                    "mean_test_mse": score, "mean_train_mse": -n})
    equal(server.get(search, "best")["name"], "candidate-1", "scorers are maximized")
    server.use("callback")
    for n, (state, value) in enumerate((("COMPLETE", 1), ("COMPLETE", 2), ("PRUNED", 3))):
        server.log(str(n), params={"x": n}, metrics={"value": value},
                   tags={"direction": "MAXIMIZE", "state": state})
    equal(server.get("callback", "best")["value"], 2)


def ties(server):
    parent = server.log("tied", params={"best_depth": 3, "best_bn": None})
    runs = [server.log(f"d{depth}", parent, {"depth": depth, "bn": None}, {"loss": loss})
            for depth, loss in ((1, 2), (2, 1), (3, 1), (4, 1))]
    summary, best = server.get(parent, "summary"), server.get(parent, "best")
    has_note(summary, "3 runs share the best value")
    equal((best["name"], best["param_texts"]), ("d3", {"bn": "None"}))
    equal(server.order(parent, best=1), [2, 1, 3, 0])
    tree = server.client.raw("GET", "/api/winnow/v1/tree?filter=run_name%3D%27tied%27")[1]
    equal(json.loads(tree)["rows"][0]["best"]["name"], "d3")
    equal(server.get(parent, "summary")["version"], summary["version"])
    server.client.post("runs/log-metric", run_id=runs[0], key="loss", value=5, timestamp=1, step=1)
    assert server.get(parent, "summary")["version"] != summary["version"]


def bad_input(server):
    server.use("cycle")
    one = server.log("one", metrics={"acc": 1})
    other = server.log("other", one, metrics={"acc": 2})
    server.client.raw("POST", "/api/2.0/mlflow/runs/set-tag",
                      json.dumps({"run_id": one, "key": "mlflow.parentRunId", "value": other}))
    equal(server.get(one, "best")["name"], "other")
    equal(len(server.get("experiment:cycle", "trials")), 1)
    server.use("empty")
    assert "metric" not in server.get("experiment:empty", "summary")
    assert "no runs" in server.get("experiment:empty", "best", 404)
    wide = server.log("17")
    server.log("wide", wide, metrics={**{f"m{i}": i for i in range(10000)}, "val_acc": 1})
    summary = server.get("17", "summary")
    equal((summary["metric"], len(summary["metrics"])), ("val_acc", 200))
    for route in ("columns", "importance", "failures", "findings", "curves", "timeline"):
        server.get(wide, route)
    assert "no child runs" in server.get("wide", "summary", 400)


def same_as_a_sweep(lab, server):
    lab.agent(re.search(r"tcp://[0-9.:]+", server.process.out()).group(0), "a", "--slots", "2")
    script = "echo value=$(({x} * 10 + {y})) cost=$((50 - {y} * 10 + {x}))"
    lab.winnow("submit", lab.write("own.yaml", grid("own", 4, 4, script)))
    wait_for("the sweep", lambda: server.get("own", "summary")["state"] == "finished")
    copy = server.log("copy")
    for trial in server.get("own", "trials"):
        server.log("run", copy, trial["params"], {"value": trial["value"]})
    logged, own = ([(row["parameter"], round(row["importance"], 2))
                    for row in server.get(subject, "importance")["parameters"]]
                   for subject in (copy, "own"))
    equal(logged, own)
    equal(server.get("own", "importance", metric="cost")["parameters"][0]["parameter"], "y")
    best = lab.json("best", "own", "--metric", "cost")
    equal((best["params"], best["value"]), ({"x": 1, "y": 4}, 11))
    summary = server.get("own", "summary")
    equal((summary["metric"], summary["metric_source"], summary["best"]), ("value", "file", 44))
    equal(server.get("experiment:0", "best")["value"], 44, "the goal is that of the sweep")


def best_name(server, subject, **fields):
    return server.get(subject, "best", **fields)["name"]


def out_of_order(server):
    """An import stores runs in any order."""
    parent = server.log("imported")
    for n in (2, 0, 3, 1):
        server.log(f"t{n}", parent, {"python_version": ("3.1", "3.10")[n % 2]},
                   {"val_auc": 1.7976931348623157e308 if n == 0 else n % 2}, start=1000 + n)
    rows = server.get(parent, "trials")
    equal([(row["name"], row["params"]["python_version"]) for row in rows],
          [("t0", "3.1"), ("t1", "3.10"), ("t2", "3.1"), ("t3", "3.10")])
    equal(best_name(server, parent), "t1", "the first of equals, and no infinity")
    equal(server.order(parent, filter="params.python_version = '3.10'"), [1, 3])


def misleading_folds(lab, server):
    server.use("folds")
    for name, scores in ("lucky", [0.99, 0.5, 0.5]), ("good", [0.8] * 3), ("broken", [0.9, 0, 0]):
        model = server.log(name, params={"model": name})
        for k, score in enumerate(scores):
            server.log("f", model, {"foldIdx": k, "n_train": 100 + k // 2},
                       {"val_acc": score, "flux": 1}, status="FINISHED" if score else "FAILED")
    equal(best_name(server, "experiment:folds"), "good")
    equal(server.get("experiment:folds", "failures")["through"], 3, "also the one without a value")
    lab.winnow("best", "experiment:folds", "--metric", "flux", status=2)
    equal(server.get("experiment:folds", "summary")["metric"], "val_acc", "after a failed command")


def small_grid(lab, server):
    scores = [[.32, .52, .93, .9], [.52, .94, .97, .96], [.94, .97, .97, .97], [.97, .99, .97, .97]]
    parent = server.log("small-grid", params={"refit": "recall"})
    for i, row in enumerate(scores):
        for gamma, score in zip((0.001, 0.01, 0.1, "scale"), row):
            server.log("cell", parent, {"C": 10.0 ** (i - 1), "gamma": gamma},
                       {"mean_test_recall": score, "mean_test_accuracy": -score})
    total = statistics.pvariance(sum(scores, []))
    shares = [statistics.pvariance(map(statistics.mean, rows)) / total
              for rows in (scores, zip(*scores))]
    importance = server.get(parent, "importance")
    equal(importance["metric"], "mean_test_recall")
    equal(importance["grid"], {"C": round(shares[0], 4), "gamma": round(shares[1], 4)})
    assert re.search(rf"\nC +{100 * shares[0]:.0f} %", lab.winnow("importance", parent).out)


RETRIED = """import os, sys
from mlflow_http import Client
client = Client(os.environ["MLFLOW_TRACKING_URI"], os.environ["MLFLOW_TRACKING_TOKEN"])
x = int(sys.argv[1])
for fold in 1, 9:
    run = client.new_run(experiment_id=os.environ["MLFLOW_EXPERIMENT_ID"], tags=[
        {"key": "mlflow.parentRunId", "value": os.environ["MLFLOW_RUN_ID"]}])
    client.post("runs/log-metric", run_id=run, key="fold_acc", value=fold, timestamp=1)
    client.post("runs/update", run_id=run, status="FINISHED")
    if os.environ["WINNOW_ATTEMPT"] == "1" and x == 1:
        sys.exit(1)
print(f"loss={x}\\nloss={10 - x}")
"""


def own_trials(lab):
    lab.write("train.py", RETRIED)
    lab.winnow("run", "-q", "--http", "none", lab.write("s.yaml", """sweep: 1
name: s
experiment: own
command: python3 train.py {x}
objective: {metric: loss, goal: min, read: best}
space: {x: {int: [1, 2]}}
search: {sampler: grid}
run: {retry: {failed: 1, backoff: 0s}}
"""))
    equal([row["value"] for row in lab.json("trials", "s", "--metric", "fold_acc")], [5, 5])
    best = lab.json("best", "experiment:own")
    equal((best["params"]["x"], best["value"]), (1, 1))


PRINTS_ARGUMENTS = """case $2 in
  4) echo "RuntimeError: the batch does not fit" >&2; exit 1 ;;
  5) echo "FileNotFoundError: no such shard" >&2; exit 1 ;;
esac
printf 'lr=%.5f learning_rate=%s layers=%s size=%s\\n' "$1" "$1" "$2" "$2"
echo "epochs=$(($2 == 3 ? 7 : 9))"
"""


def two_sweeps(lab):
    lab.write("train.sh", PRINTS_ARGUMENTS)
    for name, low, high in ("one", 2, 4), ("two", 5, 6):
        lab.winnow("run", "-q", "--http", "none", lab.write("s.yaml", f"""sweep: 1
name: {name}
command: bash train.sh {{lr}} {{layers}} {{size}} {{epochs}}
objective: {{metric: size, goal: min}}
space: {{lr: [0.0123456789], layers: {{int: [{low}, {high}]}}, size: [2], epochs: [9]}}
search: {{sampler: grid}}
"""), status=None)
    equal(sorted(cause["words"] for cause in lab.json("failures", "experiment:Default")),
          ["FileNotFoundError: no such shard", "RuntimeError: the batch does not fit"])

    shown = lab.json("show", "one/best")
    equal(shown["repeated_params"], ["epochs", "layers", "learning_rate", "lr"], "not `size`")
    equal(shown["metrics"]["lr"], 0.01235)
    equal(re.findall(r"^metrics\.(\w+)", lab.winnow("show", "one/best").out, re.MULTILINE),
          ["size"])
    assert "learning_rate" not in lab.winnow("runs", "one").out
    assert "0.0123" in lab.winnow("runs", "one", "--columns", "learning_rate").out
    header = lab.winnow("runs", "one", "-o", "csv").out.splitlines()[0]
    assert "metrics.lr" in header and "repeated" not in header, header
    rows = [line.split() for line in lab.winnow("compare", "one/0", "one/1").out.splitlines()]
    equal([row for row in rows if row[0] in ("layers", "epochs")],
          [["layers", "2", "3"], ["epochs", "9", "7"]], "epochs is a result of one trial")

    table = lab.winnow("compare", "one", "two").out
    assert re.search(r"two\nsize +2\* +6\nbest run +one/0 +two/1\nlayers +2 +6\n"
                     r"trials.finished +2 +1\nspace.layers +2 to 4, int +5 to 6, int\n$",
                     table), table

    server = Server(lab)
    equal([name for name in server.get("one", "summary")["metrics"] if "/" not in name],
          ["size", "epochs"])
    for query, names in ("", {"size", "epochs"}), ("learning", {"learning_rate"}):
        keys = json.loads(server.client.raw("GET", f"/api/winnow/v1/keys?q={query}")[1])
        equal({key["name"] for key in keys["metrics"] if "/" not in key["name"]}, names)


def results_before_constants(lab: Lab, server: Server) -> None:
    server.use("autologged")
    parent = server.log("tuning")
    fixed = {"cache": 200, "shuffle": True, "weights": None}
    for width in 1, 2, 3:
        server.log(f"width-{width}", parent, {**fixed, "width": width}, {"auc": width / 4})
    tree = lab.winnow("runs", "--tree", "tuning").out
    assert re.search(r" auc +width +cache ", tree), tree
    server.log("refit", None, {**fixed, "cache": 300, "width": 3}, {"auc": 0.8})
    equal([row["name"] for row in lab.json("compare", "tuning", "refit")
           if row["what"] == "params"], ["cache"])


def shapes(lab):
    server = Server(lab)
    server.use("shapes")
    unusual_children(server)
    folds_and_experiments(lab, server)
    nested_searches(lab, server)
    frameworks(server)
    ties(server)
    bad_input(server)
    same_as_a_sweep(lab, server)
    out_of_order(server)
    small_grid(lab, server)
    misleading_folds(lab, server)
    results_before_constants(lab, server)


main(study, shapes, own_trials, two_sweeps)

# SPDX-License-Identifier: Apache-2.0
"""Any metric keeps levels and constraints apart, and a parent has the means of its folds."""

import json
import urllib.parse

from lab import equal, main
from mlflow_http import Client

# Cheap and large models have the better accuracy.
TRAIN = 'echo "loss=$1 acc=$((1000 * (100 - $2) + $1)) size=$1"\n'
SWEEP = """sweep: 1
name: {name}
command: sh train.sh {{x}} {epochs}
objective: {{metric: loss}}
"""


class Server:
    def __init__(self, lab):
        self.client = Client(lab.tracking()[1])

    def get(self, route, **fields):
        code, body, _ = self.client.raw(
            "GET", f"/api/winnow/v1/{route}?{urllib.parse.urlencode(fields)}")
        equal(code, 200, body)
        return json.loads(body)

    def log(self, name, parent=None, params=None, metrics=None, status="FINISHED"):
        tags = [{"key": "mlflow.parentRunId", "value": parent}] if parent else []
        run = self.client.new_run(experiment_id="0", run_name=name, tags=tags)
        self.client.post(
            "runs/log-batch", run_id=run,
            params=[{"key": key, "value": str(value)} for key, value in (params or {}).items()],
            metrics=[{"key": key, "value": value, "timestamp": 1}
                     for key, value in (metrics or {}).items()])
        self.client.post("runs/update", run_id=run, status=status)
        return run


def run_sweep(lab, name, epochs, rest):
    lab.write("train.sh", TRAIN)
    file = lab.write(f"{name}.yaml", SWEEP.format(name=name, epochs=epochs) + rest)
    lab.winnow("run", file, "--slots", "1", "--http", "none")


def another_metric_keeps_levels_and_constraints(lab):
    run_sweep(lab, "limited", "50", "space: {x: {choice: [1, 2, 3]}}\nsearch: {sampler: grid}\n"
              'constraints: ["size < 3"]\n')
    equal(lab.json("best", "limited", "--metric", "acc", "--goal", "max")["params"], {"x": 2})
    run_sweep(lab, "cheap", "{epochs}", "budget: {trials: 12}\nspace: {x: {int: [100, 999]}, "
              "epochs: {int: [2, 50], fidelity: true}, kind: {choice: [a]}}\n")
    trials = lab.json("trials", "cheap")
    full = sorted((t for t in trials if t["params"]["epochs"] == 50),
                  key=lambda t: -t["params"]["x"])
    accuracies = [50000 + t["params"]["x"] for t in full]
    server = Server(lab)
    by_acc = {"metric": "acc", "goal": "max"}
    order = server.get("sweeps/cheap/order", best=1, limit=12, **by_acc)
    equal(order["number"][:order["ranked"]], [t["number"] for t in full])
    equal(["level" in row for row in order["rows"]], [False] * 3 + [True] * 9)
    summary = server.get("sweeps/cheap/summary", **by_acc)
    equal((summary["best"], summary["fidelity"]["full"]), (accuracies[0], 50))
    assert "peak" not in server.get("sweeps/cheap/findings", **by_acc)
    equal(server.get("sweeps/cheap/columns", **by_acc)["missed"].count(True), 9)
    equal(server.get("sweeps/cheap/effects", parameter="x")["trials"], 3)
    equal(server.get("sweeps/cheap/effects", parameter="epochs")["trials"], 12)

    def groups(key):
        return [group["metrics"]["acc"] for group in server.get(
            "groups", parent="cheap", group_by=key, columns='["metrics.acc"]')["groups"]]

    equal([(one["count"], one["max"]) for one in groups("params.kind")], [(3, accuracies[0])])
    equal([one["count"] for one in groups("params.epochs")], [5, 4, 3])


def a_parent_has_the_means_of_its_folds(lab):
    server = Server(lab)
    search = server.log("search")
    for depth, losses in {2: [4, 5, 6], 6: [1, 2, 6], 20: [7, 8, 9], 9: [0.1, None, None]}.items():
        child = server.log(f"depth-{depth}", search, {"depth": depth}, {"train_loss": 1 / depth})
        for fold, loss in enumerate(losses):
            server.log(f"fold-{fold}", child, {"fold": fold}, loss and {"val_loss": loss},
                       "FINISHED" if loss else "FAILED")
    best = lab.json("best", "search")
    equal((best["name"], best["value"]), ("depth-6", 3))
    equal(server.get(f"sweeps/{search}/summary")["metrics"], ["val_loss", "train_loss"])
    equal([key["name"] for key in server.get("keys", parent=search)["metrics"]],
          ["val_loss", "train_loss"])
    column = {"columns": '["metrics.val_loss"]'}

    def rows(**fields):
        return [(row["name"], row["metrics"].get("val_loss"))
                for row in server.get("tree", parent=search, **fields)["rows"]]

    expected = [("depth-6", 3), ("depth-2", 5), ("depth-20", 8), ("depth-9", None)]
    equal(rows(order_by="metrics.val_loss", **column), expected)
    equal(rows(order_by="metrics.val_loss"), expected)
    equal(rows(filter="metrics.val_loss < 4", **column), expected[:1])

    def groups(**fields):
        found = server.get("groups", group_by="params.depth", **column, **fields)["groups"]
        return [(group["runs"], group["metrics"]["val_loss"]["mean"]) for group in found
                if group["value"] in ("2", "6")]

    equal(groups(), [(3, 5), (3, 3)])
    equal(groups(filter="params.depth < 7"), groups())

    def table(*options):
        lines = lab.winnow("table", "search", "-o", "markdown", *options).out.splitlines()
        return [[cell.strip() for cell in line.split("|")[1:3]]
                for line in lines if line.startswith("|")][2:]

    equal([depth for depth, loss in table() if loss.startswith("**")], ["6"])
    for condition in "metrics.val_loss < 4.5", "metrics.train_loss > 0.12 and params.depth > 2":
        (depth, loss), = table("--filter", condition, "--by", "depth")
        equal((depth, float(loss.split()[0])), ("6", 3), condition)
    for form in ("csv", "markdown", "latex"):
        equal(server.get("groups", of="search", format=form)["text"],
              lab.winnow("table", "search", "-o", form).out)


main(another_metric_keeps_levels_and_constraints, a_parent_has_the_means_of_its_folds)

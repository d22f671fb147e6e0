# SPDX-License-Identifier: Apache-2.0
"""Looking for runs: filters, orders, pages, comparing and exporting, over the home and
over TCP."""

import csv
import io
import json

from lab import equal, grid, main
from mlflow_http import Client

SCRIPT = ("for s in 1 2 3; do echo step=$s loss=$(({x} * 10 - $s)); done;"
          " winnow log tag half {x}x; echo value=$(({x} * 10 + {y}))")


def sweep(lab):
    lab.winnow("run", lab.write("sweep.yaml", grid("cells", 5, 4, SCRIPT, "tags: {team: a}\n")),
               "-q")


def numbers(lab, *args):
    return [t["params"]["x"] * 10 + t["params"]["y"] for t in lab.json("trials", *args)]


def trials(lab):
    sweep(lab)
    equal(numbers(lab, "--filter", "params.x >= 4 and value < 43"), [41, 42])
    equal(numbers(lab, "--filter", "params.x = '2'", "--order-by", "value desc"),
          [24, 23, 22, 21])
    equal(numbers(lab, "--filter", "metrics.loss = 7 and state IN ('finished')",
                  "--order-by", "params.y desc", "-n", "2"), [14, 13])
    equal(numbers(lab, "--filter", "tags.half LIKE '3_' and tags.team = 'a'"),
          [31, 32, 33, 34])
    equal(len(numbers(lab, "--state", "finished", "--filter", "trial < 3")), 3)
    equal(numbers(lab, "--state", "failed"), [])
    lab.fails("trials", "--filter", "params.x >= 4 and valeu < 43",
              says=["column 19", "valeu", "did you mean 'value'?"])
    lab.fails("trials", "--order-by", "value down", says=["order_by, column 7", "DESC"])


def bare_names(lab):
    """`loss` is a parameter, a metric or both, depending on the sweep."""
    for name, space, output in [
            ("rates", "{loss: {int: [1, 2]}, model.lr: [3]}", "loss=$((3 - {loss})) lr={model.lr}"),
            ("kinds", "{loss: [l1, l2]}", "loss=$(echo {loss} | cut -c2)")]:
        lab.winnow("run", "-q", lab.write("bare.yaml", f"""sweep: 1
name: {name}
command: [sh, -c, 'echo {output}']
objective: {{metric: loss}}  # reads WINNOW_PARAMS
space: {space}
search: {{sampler: grid}}
"""))
    sweep(lab)

    def losses(name, condition):
        return [t["params"]["loss"] for t in lab.json("trials", name, "--filter", condition)]

    equal(numbers(lab, "--filter", "x = 1 and `y` > 2 and loss < 8"), [13, 14])
    equal(losses("rates", "loss < 2 and model.lr = 3"), [1], "the parameter comes first")
    equal(losses("rates", "metrics.loss < 2"), [2])
    equal(losses("kinds", "loss > 1"), ["l2"], "this parameter is no number")
    equal(losses("kinds", "loss = 'l1'"), ["l1"])
    equal(len(lab.json("runs", "--filter", "model.lr < 4")), 2)
    equal(len(lab.json("runs", "--parent", "kinds", "--filter", "loss > 1")), 1)
    for name, condition, full in [("kinds", "loss > 1", "metrics."), ("rates", "loss < 2", "params.")]:
        equal(lab.json("table", name, "--filter", condition),
              lab.json("table", name, "--filter", full + condition))
    lab.fails("trials", "--filter", "zzz > 4", says="no attribute, parameter or metric 'zzz'")
    lab.fails("table", "--filter", "parms.x > 4", says="no entity 'parms'")
    lab.fails("trials", "--filter", "lr = 'a'", says="is a metric")


def pages(lab):
    sweep(lab)
    seen, more = [], []
    while True:
        result = lab.winnow("trials", "-n", "7", "--order-by", "metrics.loss desc", "-o",
                            "json", *more)
        seen += [t["number"] for t in json.loads(result.out)]
        if not result.err:
            break
        assert "--page " in result.err, result
        more = ["--page", result.err.split()[-1]]
    equal(sorted(seen), list(range(20)))
    assert "--page" not in lab.winnow("trials", "-n", "7").err, "people get no tokens"
    equal(seen, [t["number"] for t in lab.json("trials", "--order-by", "metrics.loss desc")])
    lab.fails("trials", "-n", "7", "--order-by", "metrics.loss", *more, says="page_token")
    lab.fails("trials", "--page", "nonsense", says="page_token")


def runs(lab):
    sweep(lab)
    top = lab.json("runs", "--filter", "kind = 'sweep'")
    equal([r["name"] for r in top], ["cells"])
    wanted = f"tags.mlflow.parentRunId = '{top[0]['run_id']}' and metrics.value > 50"
    found = lab.json("runs", "--filter", wanted, "--order-by", "metrics.value")
    equal([r["metrics"]["value"] for r in found], [51, 52, 53, 54])
    one = lab.json("runs", "--filter", f"run_id = '{found[1]['run_id']}'")
    equal(one, found[1:2])
    equal(lab.json("runs", "--filter", f"run_name = '{found[1]['name']}'"), one)
    lab.fails("runs", "--tree", "--parent", "last", says=["--tree", "--parent"])
    server, endpoint = lab.coordinator()
    equal(lab.json("runs", "--filter", wanted, "--order-by", "metrics.value", "--connect",
                   endpoint), found, "over TCP as from the home")
    equal(server.end(), 0)


def mlflow(lab):
    """The same search for MLflow's clients, beside runs of their own."""
    sweep(lab)
    server, url = lab.tracking()
    client = Client(url)
    parent = lab.json("ls")[0]["id"]
    ids = [client.new_run(experiment_id="0", run_name=f"own-{i}", start_time=i,
                          tags=[{"key": "mlflow.parentRunId", "value": parent},
                                {"key": "team", "value": "b"}]) for i in (1, 2, 2)]
    ours = {"experiment_ids": ["0"], "filter": "tags.team = 'b'"}
    found = client.post("runs/search", **ours)["runs"]
    equal([r["info"]["run_id"] for r in found], sorted(ids[1:]) + ids[:1])
    below = {"experiment_ids": ["0"], "filter": f"tags.mlflow.parentRunId = '{parent}'",
             "order_by": ["metrics.value DESC"], "max_results": 9}
    names, token = [], {}
    while token is not None:
        page = client.post("runs/search", **below, **token)
        names += [r["info"]["run_name"] for r in page["runs"]]
        token = {"page_token": page["next_page_token"]} if "next_page_token" in page else None
    equal((len(names), names[0], sorted(names[20:])),
          (23, "cells/19", ["own-1", "own-2", "own-2"]))
    equal(client.post("runs/search", filter="tags.team = 'b'"), {}, "no experiment")
    equal(client.post("runs/search", **{**ours, "run_view_type": "DELETED_ONLY"}), {})
    for wrong in ("metrics.a > 'x'", "state = 'failed'", "a = 1 OR b = 2", "params.x > 1"):
        client.refused("POST", "runs/search", "INVALID_PARAMETER_VALUE",
                       experiment_ids=["0"], filter=wrong)
    client.refused("POST", "runs/search", "INVALID_PARAMETER_VALUE", experiment_ids=["0"],
                   max_results=50001)
    equal(server.end(), 0)


def compare(lab):
    sweep(lab)
    lines = lab.winnow("compare", "last/0", "last/1", "last/4").out.splitlines()
    equal(lines[0], "state = finished in all 3")
    rows = {line.split()[0]: line.split()[1:] for line in lines[2:]}
    equal(lines[1].split(), ["cells/0", "cells/1", "cells/4"])
    equal(sorted(rows), ["loss", "value", "x", "y"])
    marked = [value for value in rows["value"] if value.endswith("*")]
    equal(marked, [max(rows["value"], key=lambda v: float(v.rstrip("*")))])
    lines = lab.winnow("compare", "last/0", "last/0", status=2).err
    assert "twice" in lines, lines
    assert "cells/19" in lab.winnow("compare", "last", "last/0").out, "a sweep's best trial"


def compare_setups(lab):
    for name, model, layers in ("monday", "resnet", 2), ("tuesday", "transformer", 12):
        lab.write("p/train.sh", f"echo loss={layers} # {name}\n")
        lab.write("p/c.yaml", f"lr: 1\nsame: 1\nnet:\n  layers: {layers}\n")
        lab.winnow("run", lab.write("p/s.yaml", json.dumps({
            "sweep": 1, "name": name, "config": "c.yaml", "objective": {"metric": "loss"},
            "command": f"sh train.sh --config {{config}} --model {model} --epochs 3",
            "space": {"lr": [0.1]}, "search": {"sampler": "grid"}})), "--http", "none")
    for part in "", "/0":
        a, b = "monday" + part, "tuesday" + part
        rows = {(row["what"], row["name"]): (row.get(a), row.get(b))
                for row in lab.json("compare", a, b)
                if row["what"] in ("arguments", "config", "code")}
        for file in "train.sh", "c.yaml":
            equal(len(set(rows.pop(("code", file)))), 2, file)
        equal(rows, {("arguments", "--model"): ("resnet", "transformer"),
                     ("config", "net.layers"): ("2", "12")})
        assert "transformer" in lab.winnow("compare", a, b).out
        assert "train.sh" in lab.winnow("project", a, b, status=1).out


def export(lab):
    sweep(lab)
    table = list(csv.DictReader(io.StringIO(lab.winnow("export", "last").out)))
    equal([int(r["number"]) for r in table], list(range(20)))
    for row in table:
        x, y = int(row["params.x"]), int(row["params.y"])
        equal((float(row["metrics.value"]), float(row["metrics.loss"])),
              (x * 10 + y, x * 10 - 3))
        equal((row["tags.half"], row["tags.team"]), (f"{x}x", "a"))
    lines = lab.winnow("export", "last/3", "last/5", "--format", "jsonl").out.splitlines()
    equal([json.loads(line)["number"] for line in lines], [3, 5])
    text = lab.winnow("export", "last", "--points", "--filter", "params.x = '2'").out
    points = [p for p in csv.DictReader(io.StringIO(text)) if not p["key"].startswith("system/")]
    equal(len(points), 4 * (3 + 1))
    equal([(int(p["step"]), float(p["value"])) for p in points if p["key"] == "loss"],
          [(1, 19), (2, 18), (3, 17)] * 4)
    equal(len(lab.winnow("export").out.splitlines()), 1 + 1 + 20, "the sweep is a run too")
    lab.fails("export", "--format", "xml", says=["xml", "csv or jsonl"])


if __name__ == "__main__":
    main(trials, bare_names, pages, runs, mlflow, compare, compare_setups, export)

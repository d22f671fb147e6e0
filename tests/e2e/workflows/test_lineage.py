#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Lineage in both directions, of a workflow and of runs that MLflow clients logged."""
import hashlib
import json
import urllib.request

from lab import equal, main

WORKFLOW = """sweep: 1
name: flow
inputs: {raw: raw.txt}
steps:
  prepare:
    command: [sh, -c, 'sort -u {raw} > train.txt']
    code: [code.txt]
    outputs: [train.txt]
  search:
    command: [sh, -c, 'test -s {prepare/train.txt} && echo loss={x}']
    code: [code.txt]
    objective: {metric: loss, goal: min}
    space: {x: [3, 1, 2]}
    search: {sampler: grid}
  refit:
    params: search
    command: [sh, -c, 'echo {x} > model.txt']
    code: [code.txt]
    model: {path: model.txt, register: best}
"""


def sha256(text):
    return hashlib.sha256(text.encode()).hexdigest()


def outline(subject, direction):
    return [(row["depth"], row["role"], row.get("name")) for row in subject[direction]]


def subject_of(lab, *args):
    (subject,) = lab.json("lineage", *args)["subjects"]
    return subject


def workflow(lab):
    lab.write("flow/flow.yaml", WORKFLOW)
    lab.write("flow/code.txt", "code")
    for raw in ["b\na\n", "b\na\na\n"]:  # both sort to the same bytes
        lab.write("flow/raw.txt", raw)
        lab.winnow("run", "flow/flow.yaml", "-q", "--http", "none")
    best = f"flow.search/{lab.json('best', 'flow.search')['number']}"
    model = subject_of(lab, "best/1")
    equal(outline(model, "upstream"),
          [(1, "producer", "flow.refit/0"), (2, "params", best), (3, "input", "prepare/train.txt"),
           (4, "producer", "flow.prepare/0"), (5, "input", "raw")])
    equal([row["hash"] for row in model["upstream"] if row["kind"] == "data"],
          [sha256("a\nb\n"), sha256("b\na\n")])
    equal(model["upstream"][0]["reused_by"], 1)
    equal(model["upstream"][0]["code"]["package"], lab.json("show", "flow.refit")["project"])
    equal(lab.json("models", "show", "best/1")["upstream"], model["upstream"])

    versions = lab.json("lineage", "raw")["subjects"]
    equal([version["hash"] for version in versions], [sha256("b\na\na\n"), sha256("b\na\n")])
    for version in versions:
        equal(outline(version, "downstream"),
              [(1, "consumer", "flow.prepare"), (2, "output", "prepare/train.txt"),
               (3, "consumer", "flow.search"), (4, "params", "flow.refit"), (5, "model", "best")])
    equal(subject_of(lab, sha256("b\na\n")[:6]), versions[1])
    equal(subject_of(lab, "./flow/raw.txt"), versions[0])
    lab.fails("lineage", "flow/code.txt", says=sha256("code")[:12])

    equal([(step["name"], step["reused"]) for step in lab.json("show", "flow")["steps"]],
          [("prepare", False), ("search", True), ("refit", True)])
    first = model["upstream"][0]["workflow"]["run_id"]
    equal(len(lab.json("show", first, "--descendants")["descendants"]), 3 + 5)
    equal(len(lab.json("runs", first, "--filter", "metrics.loss > 1")), 2)
    equal(len(lab.json("trials", "experiment:0")), 1 + 5)
    lab.fails("best", "flow", says="flow.STEP")

    # A new search with the same best parameters leads to the reused model, from its best trial.
    lab.write("flow/raw.txt", "c\n")
    lab.winnow("run", "flow/flow.yaml", "-q", "--http", "none")
    for trial in lab.json("trials", "flow.search"):
        equal(outline(subject_of(lab, trial["run_id"]), "downstream"),
              [(1, "params", "flow.refit"), (2, "model", "best")] if trial["value"] == 1 else [])
    lab.write("flow/raw.txt", "d\n")
    lab.winnow("run", "flow/flow.yaml", "-q", "--http", "none", "--reuse", "search")
    equal(outline(subject_of(lab, "./flow/raw.txt"), "downstream"),
          [(1, "consumer", "flow.prepare")])


def equal_outputs(lab):
    """An output that never changes does not link each data version to every model."""
    lab.write("p/MLproject", "entry_points:\n  fit:\n"
              "    parameters: {rows: {type: path, default: old}}\n"
              "    command: cp {rows} model.txt\n")
    lab.write("p/old", "stale")
    text = """sweep: 1
name: w
inputs: {raw: raw.txt}
steps:
  a: {command: [sh, -c, 'cat {raw} > rows; echo x > labels'], outputs: [rows, labels]}
  b:
    project: {entry: fit}
    params: {rows: "{a/rows}"}
    inputs: [a/labels]
    model: {path: model.txt, register: m}
"""
    lab.write("p/w.yaml", text)
    for raw in "12":
        lab.write("p/raw.txt", raw)
        said = lab.winnow("run", "p/w.yaml", "-q", "--http", "none").err
        equal((said.count("'a/labels' is not passed"), said.count("is not passed")), (1, 1))
    equal(lab.winnow("artifacts", "w.b/0", "model.txt", "--to", "-").out, "2")
    for raw in "12":
        rows = subject_of(lab, sha256(raw))["downstream"]
        equal([row["version"] for row in rows if row["kind"] == "model"], [int(raw)])
    equal([(sweep["metric"], sweep.get("best")) for sweep in lab.json("ls")], [("", None)] * 4)
    assert "value" not in lab.json("best", "w.b")

    lab.write("p/flow.yaml", WORKFLOW.replace("echo {x} >", "echo 1 >"))
    lab.write("p/code.txt", "code")
    assert "step 'refit' does not pass 'x'" in lab.winnow("plan", "p/flow.yaml").err


def other_data(lab):
    sweep = ("sweep: 1\nname: %s\ninputs: {raw: %s}\n"
             "command: [sh, -c, 'test -s {raw} && echo loss={x}']\n"
             "objective: {metric: loss, goal: min}\nspace: {x: [1]}\nsearch: {sampler: grid}\n")
    for name, path, data in [("s", "a.txt", "1"), ("t", "b.txt", "2"), ("u", "c.txt", "1")]:
        lab.write(f"p/{path}", data)
        lab.write("p/lib.sh", "")
        lab.write("p/s.yaml", sweep % (name, path))
        lab.winnow("run", "p/s.yaml", "-q", "--http", "none")
        equal(subject_of(lab, f"{name}/0")["upstream"][0]["source"], path)
    assert "different versions of input 'raw'" in lab.winnow("compare", "s/0", "t/0").err
    equal(lab.winnow("compare", "s/0", "u/0").err, "")
    lab.fails("edit", "s", "--set", "inputs.raw=c.txt", status=1,
              says="must keep the file name 'a.txt'")
    lab.write("p/s.yaml", (sweep % ("v", "a.txt")).replace("grid", "tpe")
              + "budget: {trials: 1}\nimport: [{sweep: t}]\n")
    lab.fails("run", "p/s.yaml", "--http", "none", says="ran on other data")
    lab.winnow("run", "p/s.yaml", "--http", "none", "--set", "import=[{sweep: u}]")

    lab.write("p/s.yaml", (sweep % ("c", "a.txt")).replace("[1]", "[1, 2, 3]"))
    for trials in (1, 2):
        lab.winnow("run", "p/s.yaml", "--http", "none", "--set", f"budget.trials={trials}",
                   *["--continue"] * (trials - 1))
        equal(subject_of(lab, f"c/{trials - 1}")["code"].get("changed", False), trials == 2)
        lab.write("p/lib.sh", "changed")


def logged_runs(lab):
    url = lab.tracking()[1]

    def post(path, **body):
        request = urllib.request.Request(f"{url}/api/2.0/mlflow/{path}", json.dumps(body).encode(),
                                         {"Content-Type": "application/json"})
        with urllib.request.urlopen(request) as response:
            return json.load(response)

    def log_run(name, dataset=None, **tags):
        run = post("runs/create", experiment_id="0", run_name=name,
                   tags=[{"key": key, "value": value} for key, value in tags.items()])
        run_id = run["run"]["info"]["run_id"]
        if dataset is not None:
            post("runs/log-inputs", run_id=run_id, datasets=[{"dataset": {
                "name": dataset, "digest": "0a1b2c3d", "source_type": "code", "source": "{"}}])
        return run_id

    study = log_run("study\x1b[2J", "rows")
    fit = log_run("fit", **{"mlflow.parentRunId": study})
    log_run("unrelated", "other rows")
    for _ in range(22):
        log_run("leaf", "rows")
    post("registered-models/create", name="m")
    post("model-versions/create", name="m", run_id=fit, source=f"runs:/{fit}/model")
    post("model-versions/create", name="m", run_id="0" * 32, source="s3://bucket/model")
    post("runs/delete", run_id=fit)

    model = subject_of(lab, "m/1")
    equal(outline(model, "upstream"),
          [(1, "producer", "fit"), (2, "parent", "study\x1b[2J"), (3, "input", "rows")])
    equal(model["upstream"][0]["state"], "deleted")
    equal(subject_of(lab, "m/2")["upstream"][0]["state"], "removed")
    assert "\x1b" not in lab.winnow("lineage", "m/1").out
    data = subject_of(lab, "rows")
    equal(outline(data, "downstream"),
          [(1, "consumer", "leaf")] * 20 + [(1, "consumer", "study\x1b[2J"), (2, "model", "m")])
    equal(data["more_runs"], 2)
    with urllib.request.urlopen(f"{url}/api/winnow/v1/lineage?model=m&version=1") as response:
        equal(json.load(response)["subjects"], [model])
    lab.fails("lineage", "m/3", says="has no version 3")
    post("registered-models/create", name="n")
    for version, source in enumerate([f"runs:/{fit}/model", "models:/n/1"], 1):
        post("model-versions/create", name="n", source=source)
        equal(subject_of(lab, f"n/{version}")["upstream"], model["upstream"])
    lab.fails("lineage", "data:rowz", says="did you mean 'rows'")


def dependencies_are_not_lost(lab):
    lab.write("p/w.yaml", f"""sweep: 1
name: w
inputs: {{images: {{path: {lab.path("data")}, package: false}}}}
steps:
  split: {{command: "sh -c 'ls {{images}}/* >list.txt'", outputs: [list.txt]}}
  train:
    command: "sh -c 'xargs cat <{{split/list.txt}} | tee model.txt'"
    model: {{path: model.txt, register: m}}
""")
    for content in "old", "corrected":
        lab.write("data/a", content + "\n")
        lab.winnow("run", "p/w.yaml", "-q", "--http", "none")
        assert content in lab.winnow("logs", "w.train").out
    assert "m/2" in lab.winnow("rm", "w.split").err


main(dependencies_are_not_lost, workflow, equal_outputs, other_data, logged_runs)

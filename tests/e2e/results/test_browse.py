# SPDX-License-Identifier: Apache-2.0
"""The routes for browsing, against a brute-force model of seeded random trees."""

import json
import math
import random
import statistics
import urllib.parse

from lab import equal, grid, main, wait_for
from mlflow_http import Client

PARENT = "mlflow.parentRunId"
# More than the queries sample, and than they look up one by one.
RUNS = 330
QUERIES = 150
VALUES = ("0.1", "0.10", "9", "10", "-1e-3", "inf", "nan", "None", "", "it's", "x" * 40)
NUMBERS = (0.0, 0.25, 1.0, -3.5, 7.0, 1e9, math.nan)
KEYS = ("params.lr", "params.my key", "metrics.loss", "metrics.a.b", "tags.team")


class Api(Client):
    def v1(self, path, body=None, status=200, **fields):
        query = "?" + urllib.parse.urlencode(fields) if fields else ""
        got, text, _ = self.raw("GET" if body is None else "POST", f"/api/winnow/v1/{path}{query}",
                                None if body is None else json.dumps(body))
        equal(got, status, f"{path} {fields} {text[:200]!r}")
        return json.loads(text)

    def names(self, **fields):
        return [row["name"] for row in self.v1("tree", order_by="run_name", **fields)["rows"]]

    def child(self, name, parent=None, experiment="0", loss=None, status="FINISHED", **tags):
        tags.update({PARENT: parent} if parent else {})
        run = self.new_run(run_name=name, experiment_id=experiment, tags=pairs(tags))
        if loss is not None:
            self.post("runs/log-metric", run_id=run, key="loss", value=loss, timestamp=1)
        self.post("runs/update", run_id=run, status=status)
        return run


def pairs(values):
    return [{"key": key, "value": value} for key, value in values.items()]


def as_number(text):
    try:
        return float(text)
    except ValueError:
        return math.nan


def to_json(value):
    return "NaN" if value != value else value


class Run:
    def __init__(self, rng, experiment):
        self.experiment, self.start = experiment, 1000 + rng.randrange(40)
        self.name = f"run{rng.randrange(100)}"
        self.id, self.parent, self.deleted = None, None, False
        self.values = {key: rng.choice(NUMBERS if key.startswith("metrics") else VALUES)
                       for key in KEYS if rng.random() < 0.8}
        self.values["params.constant"] = "rare" if rng.random() < 0.004 else "1"
        if rng.random() < 0.05:
            self.values[f"metrics.only{rng.randrange(1000)}"] = 1.0

    def of(self, entity):
        return {key.split(".", 1)[1]: to_json(value) for key, value in self.values.items()
                if key.startswith(entity)}

    def ancestors(self):
        return [self.parent, *self.parent.ancestors()] if self.parent else []

    def holder(self, key):
        """Itself, or for a parameter the nearest run above that has it."""
        above = self.ancestors() if key.startswith("params") else []
        return next((run for run in [self, *above] if key in run.values), self)

    def group(self, key):
        return group_of(key, self.holder(key).values.get(key))


def make_runs(api, rng):
    experiments = [api.post("experiments/create", name=name)["experiment_id"] for name in "ab"]
    runs = []
    for _ in range(RUNS):
        run = Run(rng, experiments[rng.random() < 0.15])
        if runs and rng.random() < 0.6:
            run.parent = runs[0] if rng.random() < 0.7 else rng.choice(runs)
        run.id = api.new_run(experiment_id=run.experiment, run_name=run.name, start_time=run.start,
                             tags=pairs({PARENT: run.parent.id} if run.parent else {}))
        api.post("runs/log-batch", run_id=run.id, params=pairs(run.of("params")),
                 tags=pairs(run.of("tags")),
                 metrics=[{**point, "timestamp": 1} for point in pairs(run.of("metrics"))])
        runs.append(run)
    for run in rng.sample(runs[1:], 12):
        parent = rng.choice(runs)
        if run is not parent and run not in parent.ancestors():
            run.parent = parent
            api.post("runs/set-tag", run_id=run.id, key=PARENT, value=parent.id)
    deleted = rng.sample(runs[1:], 25)
    api.v1("runs/bulk", {"action": "delete", "run_ids": [run.id for run in deleted]})
    for run in runs:
        run.deleted = any(other in deleted for other in [run, *run.ancestors()])
    for run in [run for run in runs if run.deleted and run not in deleted][:4]:
        api.post("runs/restore", run_id=run.id)
        run.deleted = False
    return experiments, runs


def quoted(key):
    return "{}.`{}`".format(*key.split(".", 1)) if "." in key else key


def draw_condition(rng):
    """The text of a condition, its key and its test."""
    key = rng.choice(KEYS)
    number, text = rng.choice((0.1, 1.0, 9.0)), rng.choice(VALUES)
    choices = [(f"> {number}", lambda value: as_number(value) > number),
               (f"= {number}", lambda value: as_number(value) == number),
               ("IS NOT NULL", lambda value: True), ("IS NULL", None)]
    if key.startswith("metrics"):
        choices.append((f"!= {number}", lambda value: value != number))
    else:
        literal = "'" + text.replace("'", "''") + "'"
        choices += [(f"= {literal}", lambda value: value == text),
                    (f"!= {literal}", lambda value: value != text),
                    ("LIKE '0.%'", lambda value: value.startswith("0."))]
    words, test = rng.choice(choices)
    return f"{quoted(key)} {words}", key, lambda run: (
        test is not None and test(run.values[key]) if key in run.values else test is None)


def sort_by(items, key, value_of, descending):
    """Stable. Numbers, then other values, then missing ones, in both directions."""
    def rank(item):
        value = value_of(item)
        if value is None:
            return 2, 0, ""
        text = value if isinstance(value, str) else ""
        number = as_number(value) if key.startswith(("params", "metrics")) else 0
        return (1, 0, text) if math.isnan(number) else (0, number, text)
    items.sort(key=lambda item: rank(item)[1:], reverse=descending)
    items.sort(key=lambda item: rank(item)[0])


class Selection:
    def __init__(self, rng, experiments, runs):
        view = rng.choice(("active", "active", "all", "deleted"))
        chosen = rng.choice((None, experiments, experiments[:1], experiments[1:]))
        conditions = [draw_condition(rng) for _ in range(rng.choice((0, 0, 0, 1, 1, 2)))]
        self.parent = rng.choice((None, None, None, runs[0], rng.choice(runs[:20])))
        self.fields = {"view": view, "filter": " AND ".join(text for text, *_ in conditions)}
        self.fields.update({"experiments": ",".join(chosen)} if chosen else {})
        self.fields.update({"parent": self.parent.id} if self.parent else {})
        self.scope = {run for run in runs if run.experiment in (chosen or experiments)
                      and view in ("all", "deleted" if run.deleted else "active")}
        inherits = any(key.startswith("metrics") for _, key, _ in conditions)
        self.runs = [run for run in self.scope if self.parent in (None, run.parent) and all(
            test(run.holder(key) if inherits else run) for _, key, test in conditions)]

    def children(self, parent):
        return sum(run.parent is parent for run in self.scope)


def group_of(key, value):
    return "0.1" if key.startswith("params") and value == "0.10" else value


def shown_results(api, fields):
    """Among its siblings, a parent without a metric is sorted by the result that its row shows."""
    scope = {key: fields[key] for key in ("view", "experiments") if key in fields}
    rows = api.v1("tree", flat=1, parents=1, limit=1000, columns="[]", **scope)["rows"]
    return {(row["run_id"], "metrics." + best["metric"]): best.get("mean", best.get("value"))
            for row in rows if (best := row.get("best"))}


def check_tree(api, rng, selection):
    fields, runs = dict(selection.fields), list(selection.runs)
    mode = rng.choice(("level", "level", "flat", "group"))
    if mode == "group":
        value = rng.choice((None, *VALUES))
        fields.update({"group_by": "params.lr"}, **({} if value is None else {"group": value}))
        runs = [run for run in runs if run.group("params.lr") == group_of("params.lr", value)]
    elif mode == "flat":
        fields["flat"] = 1
    elif not fields["filter"] and not selection.parent:
        runs = [run for run in runs if run.parent not in selection.scope]
    if rng.random() < 0.15:
        fields["parents"] = 1
        runs = [run for run in runs if selection.children(run)]
    order = [(key, rng.random() < 0.5) for key in rng.sample((*KEYS, "run_name"), rng.randrange(3))]
    runs.sort(key=lambda run: (-run.start, run.id))
    is_level = selection.parent or (mode == "level" and not fields["filter"])
    shown = shown_results(api, fields) if is_level and order else {}
    for key, descending in reversed(order):
        sort_by(runs, key, lambda run: run.name if key == "run_name" else run.values.get(
            key, shown.get((run.id, key))), descending)
    if order:
        fields["order_by"] = ", ".join(quoted(key) + " desc" * down for key, down in order)
    offset, limit = rng.choice((0, rng.randrange(len(runs) + 2))), rng.choice((0, 1, 7, 40, 1000))
    columns = rng.sample(KEYS, 3)
    got = api.v1("tree", offset=offset, limit=limit, columns=json.dumps(columns), **fields)
    page = runs[offset:offset + limit]
    equal(got["total"], len(runs), fields)
    equal([row["run_id"] for row in got["rows"]], [run.id for run in page], (fields, offset, limit))
    for row, run in zip(got["rows"], page):
        equal((row["children"], row.get("parent_id")),
              (selection.children(run), run.parent and run.parent.id), fields)
        equal({f"{entity}.{name}": value for entity in ("params", "metrics", "tags")
               for name, value in row[entity].items()},
              {key: to_json(run.values[key]) for key in columns if key in run.values})


def check_groups(api, rng, selection):
    key = rng.choice(("params.my key", "tags.team"))
    groups = {}
    summaries = {run.parent for run in selection.runs
                 if run.parent and run.group(key) == run.parent.group(key)
                 and not math.isnan(run.values.get("metrics.loss", math.nan))}
    for run in selection.runs:
        groups.setdefault(run.group(key), []).append(
            math.nan if run in summaries else run.values.get("metrics.loss", math.nan))
    parents = {run.parent for run in selection.runs
               if run.parent and run.group(key) == run.parent.group(key)}
    sizes = {value: sum(run.group(key) == value and run not in parents for run in selection.runs)
             for value in groups}
    values = list(groups)
    descending, by_size = rng.random() < 0.5, rng.random() < 0.5
    sort_by(values, key, lambda value: value, descending and not by_size)
    if by_size:
        values.sort(key=sizes.get, reverse=descending)
    offset = rng.randrange(3)
    got = api.v1("groups", group_by=key, columns='["metrics.loss"]', offset=offset, limit=8,
                 order_by=("runs" if by_size else quoted(key)) + " desc" * descending,
                 **selection.fields)
    equal(got["total"], len(values))
    for group in got["groups"]:
        group["value"] = group_of(key, group["value"])
    equal([(group["value"], group["runs"]) for group in got["groups"]],
          [(value, sizes[value]) for value in values[offset:offset + 8]], selection.fields)
    for group in got["groups"]:
        losses = [loss for loss in groups[group["value"]] if not math.isnan(loss)]
        equal("loss" in group["metrics"], bool(losses))
        if losses:
            stats = group["metrics"]["loss"]
            equal((stats["count"], stats["min"], stats["max"]),
                  (len(losses), min(losses), max(losses)))
            assert math.isclose(stats["mean"], statistics.fmean(losses), abs_tol=1e-6), stats
            assert (stats["deviation"] is None if len(losses) == 1 else
                    math.isclose(stats["deviation"], statistics.stdev(losses))), stats


def check_keys(api, selection):
    got = api.v1("keys", **selection.fields)
    equal({item["name"] for item in got["metrics"]},
          {name for run in selection.runs for name in run.of("metrics")}, selection.fields)
    params = {}
    for run in selection.runs:
        for name, value in run.of("params").items():
            params.setdefault(name, set()).add(value)
    equal({item["name"]: item["varies"] for item in got["params"]},
          {name: len(values) > 1 for name, values in params.items()}, selection.fields)


def random_trees(lab):
    rng = random.Random(32)
    api = Api(lab.tracking()[1])
    experiments, runs = make_runs(api, rng)
    for _ in range(QUERIES):
        selection = Selection(rng, experiments, runs)
        check_tree(api, rng, selection)
        check_groups(api, rng, selection)
        check_keys(api, selection)
    equal([(item["id"], item["runs"]) for item in api.v1("experiments")],
          [(id, sum(run.experiment == id and not run.deleted for run in runs))
           for id in ["0", *experiments]])
    means = [group["metrics"]["loss"]["mean"] for group in api.v1(
        "groups", group_by="tags.team", order_by="metrics.loss desc",
        columns='["metrics.loss"]')["groups"]]
    equal(means, sorted(means, reverse=True))
    found = api.v1("keys", q="ONLY", limit=2)
    equal((len(found["metrics"]), found["params"], found["truncated"]), (2, [], True))
    equal(api.v1("keys", limit=1)["metrics"], [{"name": "loss"}])


def parent_tags(api):
    a = api.child("a")
    b = api.child("b", a)
    c = api.child("c", b)
    api.post("runs/set-tag", run_id=a, key=PARENT, value=c)
    equal((api.names(), api.names(parent=c)), (["a"], []), "a cycle")
    found = api.post("runs/search", experiment_ids=["0"], filter=f"tags.{PARENT} = '{c}'")
    equal([run["info"]["run_id"] for run in found["runs"]], [a], "MLflow's search by the tag")
    api.post("runs/delete-tag", run_id=b, key=PARENT)
    equal((api.names(), api.names(parent=c)), (["b"], ["a"]), "the cycle is gone")
    api.post("runs/set-tag", run_id=c, key=PARENT, value="f" * 32)
    equal(api.names(), ["b", "c"], "an unknown parent")
    api.post("runs/set-tag", run_id=a, key=PARENT, value=a)
    equal(api.names(), ["a", "b", "c"], "its own parent")
    return a, b, c


def bulk(api, runs):
    def change(action, run_ids=runs, status=200, **fields):
        return api.v1("runs/bulk", {"action": action, "run_ids": run_ids, **fields}, status)
    equal(change("tag", [*runs[:2], runs[0]], key="k", value="v"), {"changed": 2, "failed": []})
    equal(api.names(filter="tags.k = 'v'"), ["a", "b"])
    done = change("untag", key="k")
    equal((done["changed"], [item["run_id"] for item in done["failed"]]), (2, [runs[2]]))
    done = change("delete", [runs[0], "0" * 32])
    assert done["changed"] == 1 and "not found" in done["failed"][0]["message"], done
    equal((api.names(), api.names(view="deleted")), (["b", "c"], ["a"]))
    assert "'active' state" in change("tag", key="k")["failed"][0]["message"]
    equal(change("restore")["changed"], 1)
    equal(change("delete", []), {"changed": 0, "failed": []})
    for wrong in (dict(action="tag"), dict(action="burn"), dict(action="delete", key="k"),
                  dict(action="delete", run_ids=[1]), dict(action="delete", run_ids=["x"] * 10001)):
        change(status=400, **wrong)
    equal(api.names(), ["a", "b", "c"])


def bulk_of_nested_runs(api):
    experiment = api.post("experiments/create", name="nested")["experiment_id"]
    study = api.child("study", None, experiment)
    one, two, old = (api.child(name, study, experiment) for name in ("one", "two", "old"))
    folds = [api.child("fold", one, experiment, loss=loss) for loss in (1, 2)]
    api.post("runs/log-metric", run_id=two, key="fit_time", value=1, timestamp=1)
    api.post("runs/log-metric", run_id=two, key="gain", value=1, timestamp=1)
    equal(api.v1("keys", experiments=experiment)["metrics"][-1], {"name": "fit_time"})
    equal(api.v1("tree", parent=study, parents=1)["rows"][0]["best"]["mean"], 1.5)

    def change(action, *run_ids, **fields):
        return api.v1("runs/bulk", {"action": action, "run_ids": run_ids, **fields})

    def active():
        return api.names(experiments=experiment, flat=1)
    change("delete", old)
    equal(change("delete", folds[0], one, study, dry_run=True), {"changed": 5, "parents": [
        {"run_id": study, "name": "study", "changed": 5, "unselected": 2}]})
    equal((change("delete", folds[0], one, study)["changed"], active()), (5, []))
    equal((change("restore", study)["changed"], active()),
          (5, ["fold", "fold", "one", "study", "two"]))
    change("delete", study)
    equal((change("restore", one)["changed"], active()), (3, ["fold", "fold", "one"]))
    equal(change("restore", old, two, study)["changed"], 3)
    equal(change("delete", study)["changed"], 6)


def bad_requests(api):
    for path, fields, word in (
            ("tree", {"limit": 1001}, "limit"), ("tree", {"offset": -1}, "offset"),
            ("tree", {"columns": "lr"}, "columns"), ("tree", {"columns": '["lr"]'}, "columns[0]"),
            ("tree", {"flat": "yes"}, "flat"), ("tree", {"group": "x"}, "group_by"),
            ("tree", {"experiments": "a"}, "experiments"), ("tree", {"veiw": "all"}, "view"),
            ("keys", {"filter": "x >"}, "filter"), ("groups", {}, "group_by"),
            ("groups", {"group_by": "metrics.loss"}, "group_by"),
            ("groups", {"group_by": "tags.k", "order_by": "start_time"}, "order_by")):
        message = api.v1(path, status=400, **fields)["message"]
        assert word in message, message
    api.v1("tree", status=404, experiments="77")
    api.v1("tree", status=404, parent="0" * 32)
    described = json.loads(api.raw("GET", "/openapi.json")[1])["paths"]["/api/winnow/v1/tree"]
    assert "group_by" in [field["name"] for field in described["get"]["parameters"]]


def best_children(api):
    """The table agrees with the analysis of the parent."""
    other = api.post("experiments/create", name="other")["experiment_id"]
    study = api.child("study")
    api.child("failed", study, loss=0.1, status="FAILED")
    equal(api.names(filter="state = 'failed'"), ["failed"])
    api.child("pruned", study, loss=0.2, state="PRUNED")
    api.child("diverged", study, loss="NaN")
    api.post("runs/delete", run_id=api.child("deleted", study, loss=0.0))
    api.child("worst", study, other, loss=9)
    api.child("plain", study, loss=0.6)
    folded = api.child("folded", study)
    for loss in (0.25, 0.75):
        api.child("fold", folded, loss=loss)

    def best():
        row, = api.v1("tree", experiments="0", filter="run_name = 'study'")["rows"]
        equal(row["children"], 5)
        equal(row["best"]["run_id"], api.v1(f"sweeps/{study}/best")["run_id"])
        return [row["best"][key] for key in ("name", "value", "goal", "guessed")]
    equal(best(), ["folded", 0.5, "min", True])
    api.post("runs/log-batch", run_id=study,
             tags=pairs({"winnow.objective.metric": "loss", "winnow.objective.goal": "max"}))
    equal(best(), ["worst", 9, "max", False])
    equal(api.names(experiments=other), ["worst"], "its parent is in another experiment")


def sweeps(lab, api):
    lab.winnow("submit", lab.write("grid.yaml", grid("grid", 2, 2, more="tags: {team: red}")))
    wait_for("the sweep", lambda: api.v1("sweeps/grid/summary")["state"] == "finished")
    internal = grid("serve-m", 1, 1).replace("[sh, -c,", "[winnow, worker,")
    internal = internal.replace("grace: 1s", "resources: {gpus: 64}")  # so that it never starts
    lab.winnow("submit", lab.write("internal.yaml", internal))
    row, = api.v1("tree", filter="kind = 'sweep'")["rows"]
    equal((row["state"], row["children"], row["best"]["name"], row["best"]["value"]),
          ("finished", 4, "grid/3", 22))
    trial = api.v1("tree", parent="grid", order_by="params.x desc, number")["rows"][0]
    equal((trial["number"], trial["params"], trial["tags"]["team"]), (2, {"x": 2, "y": 1}, "red"))
    equal(api.v1("groups", parent="grid", group_by="tags.team")["groups"][0]["runs"], 4)
    equal(api.v1("keys", parent="grid", q="team")["tags"], [{"name": "team"}])
    equal(api.names(filter="kind = 'sweep'", internal=1), ["grid", "serve-m"])
    equal(api.v1("experiments")[0]["runs"], api.v1("tree", experiments="0", flat=1)["total"])


def examples(lab):
    coordinator, url = lab.tracking()
    lab.agent(coordinator.wait_out(r"tcp://[0-9.:]+").group(0), "agent", "--slots", "2")
    api = Api(url)
    bulk(api, parent_tags(api))
    bad_requests(api)
    best_children(api)
    sweeps(lab, api)
    bulk_of_nested_runs(api)


main(random_trees, examples)

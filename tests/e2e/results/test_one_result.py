# SPDX-License-Identifier: Apache-2.0
"""Every command and route of the page shows the result that is computed here from random curves,
for each `read`, shape of sweep and fate of a trial. All checks run, and those that fail are counted
by view. `test_one_result.py SEED` draws other curves; `-v` lists every failure."""

import collections
import csv
import functools
import io
import json
import math
import random
import re
import sys
import urllib.parse
from statistics import fmean, stdev

from lab import main
from mlflow_http import Client

SEED = next((int(word) for word in sys.argv[1:] if word.isdigit()), 1)
READS, SHAPES = ("last", "best", "mean3"), ("single", "seeds", "folds", "matrix")
FATES = ["plain", "other", "pruned", "failed", "resumed", "excluded", "deleted"]
SEED_FATES = ["seed failed", "seed deleted"]
LEFT_OUT = ("pruned", "failed", "excluded", "deleted")
# The lines of FILE, or of FILE.2 in a second attempt, and then the commands in FILE.end.
TRIAL = """f=$1
[ -e $f.2 -a -e "$2/saved" ] && exec cat $f.2
: >"$2/saved"; cat $f; . ./$f.end
"""
Run = collections.namedtuple("Run", "name curve val test ok")  # curve: [(val, test)]


def lines(curve, start=0):
    return "".join(f"step={i} val={val} test={test}\n"
                   for i, (val, test) in enumerate(curve, start))


class Trial:
    """Trials that must not count get the best values, so that they win if they do."""

    def __init__(self, lab, draws, sweep, x, fate):
        self.x, self.fate, self.name, self.runs = x, fate, f"{sweep.name}/{x}", []
        self.ranked = fate not in LEFT_OUT or (fate, sweep.read) == ("pruned", "best")
        for seed in sweep.seeds[:1 if fate in ("pruned", "failed") else None]:
            fails = fate == "failed" or (fate, seed) == ("seed failed", 2)
            bonus = sweep.sign * (fails or not self.ranked) * 30
            curve = [(round(50 + bonus + draws.uniform(0, 9), 5), round(draws.uniform(0, 9), 5))
                     for _ in range(3 if fate == "pruned" else 6)]
            if fate == "pruned":
                curve.append((50 - sweep.sign * 45, 4.5))
            file = f"curves/{sweep.name}-{x}-{seed}"
            lab.write(file, lines(curve[:5] if fate == "resumed" else curve))
            if fate == "resumed":
                lab.write(file + ".2", lines(curve[5:], 5))
            lab.write(file + ".end", "exec sleep 600" if fate == "pruned" else
                      f"exit {int(fails or fate == 'resumed')}")
            chosen = {"last": curve[-1:], "mean3": curve[-3:], "best": [sweep.pick(curve)]}
            self.runs.append(Run(self.name + (f".{seed}" if seed > 1 else ""), curve,
                                 *map(fmean, zip(*chosen[sweep.read])), not fails))
        self.counted = [run for run in self.runs if run.ok] or self.runs
        self.val, self.test = (fmean(run[i] for run in self.counted) for i in (2, 3))
        self.value = None if fate == "failed" else self.val
        self.listed = [run for i, run in enumerate(self.runs)
                       if fate != "deleted" and (fate, i) != ("seed deleted", 1)]
        self.curve = [fmean(val for val, _ in step) for step in zip(*(r[1] for r in self.counted))]


class Sweep:
    def __init__(self, lab, draws, name, read, shape, goal):
        self.name, self.read, self.shape = name, read, shape
        family, _, cell = name.partition(".")
        self.own = f"params.family = '{family}'" + (cell and f" and params.m = '{cell}'")
        self.sign, self.pick = (1, max) if goal == "max" else (-1, min)
        self.seeds = [1, 2, 3] if shape in ("seeds", "matrix") else [1]
        fates = FATES + SEED_FATES * (len(self.seeds) > 1)
        self.trials = [Trial(lab, draws, self, x, fate)
                       for x, fate in enumerate(draws.sample(fates, len(fates)))]

    def fate(self, fate):
        return next(trial for trial in self.trials if trial.fate == fate)

    def ranking(self, more=()):
        """A trial with a failed seed comes behind the others."""
        return sorted((t for t in self.trials if t.ranked or t.fate in more),
                      key=lambda t: (t.fate == "seed failed", -self.sign * t.val))

    def selected(self):
        return next(t for t in self.ranking() if t.fate != "pruned")


def run_sweeps(lab, draws, read, shape):
    name, goal = f"{read}-{shape}", draws.choice(["min", "max"])
    cells = [f"{name}.a", f"{name}.b"] if shape == "matrix" else [name]
    sweeps = [Sweep(lab, draws, cell, read, shape, goal) for cell in cells]
    keys = {"sweep": 1, "name": name, "space": {"x": {"int": [0, len(sweeps[0].trials) - 1]}},
            "objective": {"metric": "val", "goal": goal, "read": read},
            "search": {"sampler": "grid"}, "project": {"package": False},
            "stop": {"pruner": "threshold", "lower": 10, "upper": 90},
            "budget": {"failures": {"first": 0, "max": "100%"}},
            "run": {"checkpoint": "local", "retry": {"failed": 1, "backoff": "0s"}}}
    keys["params"] = {"family": name}
    file = f"curves/{name}" + ".{m}" * (shape == "matrix") + "-{x}-"
    if shape == "matrix":
        keys["matrix"] = {"m": ["a", "b"]}
    if len(sweeps[0].seeds) > 1:
        keys["repeats"] = {"seeds": sweeps[0].seeds}
    keys["command"] = ["sh", "trial.sh", file + ("{seed}" if "repeats" in keys else "1"),
                       "{checkpoint_dir}"]
    lab.winnow("run", lab.write("s.yaml", json.dumps(keys)), "--http", "none", "--slots", "4")
    return sweeps


def same(got, expected):
    if isinstance(expected, (list, tuple)):
        return (isinstance(got, (list, tuple)) and len(got) == len(expected)
                and all(map(same, got, expected)))
    if isinstance(expected, float):
        return isinstance(got, (int, float)) and math.isclose(got, expected, rel_tol=1e-9)
    return got == expected


class Views:
    def __init__(self, lab):
        self.lab, self.checks, self.failures = lab, collections.Counter(), []
        self.text = functools.cache(lambda *words: lab.winnow(*words).out)
        self.json, self.get = functools.cache(self.json), functools.cache(self.get)
        self.serve()

    def serve(self):
        ui = self.lab.start("ui", "--http", "127.0.0.1:0")
        self.client = Client(ui.wait_out(r"(http://[\d.:]+)/")[1])

    def json(self, *words):
        return json.loads(self.text(*words, "-o", "json"))

    def csv(self, *words):
        return list(csv.DictReader(io.StringIO(self.text(*words))))

    def get(self, route, **query):
        status, body, _ = self.client.raw(
            "GET", f"/api/winnow/v1/{route}?{urllib.parse.urlencode(query)}")
        assert status == 200, body
        return json.loads(body)

    def change(self, action, run_id, on_page=True):
        if on_page:
            _, body, _ = self.client.raw("POST", "/api/winnow/v1/runs/bulk",
                                         json.dumps({"action": action, "run_ids": [run_id]}))
            assert json.loads(body)["changed"], body
        else:
            self.client.post(f"runs/{action}", run_id=run_id)
        self.forget()

    def forget(self):
        for answers in self.text, self.json, self.get:
            answers.cache_clear()

    def log(self, name, parent=None, curve=(), status="FINISHED", **params):
        run = self.client.new_run(run_name=name, tags=[
            {"key": "mlflow.parentRunId", "value": parent}] if parent else [])
        self.client.post("runs/log-batch", run_id=run,
                         params=[{"key": k, "value": str(v)} for k, v in params.items()],
                         metrics=[{"key": "val_loss", "value": value, "timestamp": i, "step": i}
                                  for i, value in enumerate(curve)])
        self.client.post("runs/update", run_id=run, status=status)
        self.forget()
        return run

    def check(self, case, view, fetch, expected):
        self.checks[view] += 1
        try:
            got = fetch()
        except (AssertionError, LookupError, StopIteration, TypeError, ValueError) as error:
            got = repr(error)[:300]
        except ConnectionError:
            got = "a crash of the server"
            self.serve()
        if not same(got, expected):
            self.failures.append((view, f"{case}: got {got}, expected {expected}"))

    def finish(self):
        for view, count in collections.Counter(view for view, _ in self.failures).items():
            print(f"{view}: {count} of {self.checks[view]} failed")
            texts = [text for failed, text in self.failures if failed == view]
            print("    " + "\n    ".join(texts if "-v" in sys.argv else texts[:1]))
        print(f"{len(self.failures)} of {sum(self.checks.values())} checks failed, "
              f"in {len(self.checks)} views")
        assert not self.failures


def row(rows, **wanted):
    return next(r for r in rows if all(r.get(key) == value for key, value in wanted.items()))


def pair(one):
    """val and test of a JSON object or a CSV row."""
    return [one["metrics"][key] if "metrics" in one else float(one["metrics." + key])
            for key in ("val", "test")]


def near(test):
    return f"metrics.test > {test - 1e-7} and metrics.test < {test + 1e-7}"


def as_trials(rows):
    """The page calls a trial's first seed NAME.1."""
    return [{**one, "name": one["name"].removesuffix(".1")} for one in rows]


def flattened(tree):
    return [one for top in tree for one in (top, *flattened(top.get("children", [])))]


def pages(lab, *words):
    result = lab.winnow(*words, "-n", "4", "-o", "json")
    rows = json.loads(result.out)
    while "--page " in result.err:
        result = lab.winnow(*words, "-n", "4", "-o", "json", "--page", result.err.split()[-1])
        rows += json.loads(result.out)
    return rows


@functools.cache
def embedded(page):
    return json.loads(re.search("winnowReport=(.*?);</script>", page)[1])["answers"]


def report(v, name):
    return embedded(v.text("report", name, "-o", "-"))


def check_trial(v, s, t):
    check = functools.partial(v.check, f"{t.name} ({t.fate})")
    both, route, shown = [t.val, t.test], f"sweeps/{s.id}/", [u.name for u in s.trials]
    for view, fetch in {
        "show": lambda: v.json("show", t.name),
        "trials --columns": lambda: row(v.csv("trials", s.name, "--columns", "trial,val,test",
                                              "-o", "csv"), number=str(t.x)),
        "compare": lambda: {"metrics": {r["name"]: r[t.name] for r in v.json("compare", *shown)
                                        if r["name"] in ("val", "test")}},
        "route runs/RUN": lambda: v.get(f"runs/{t.id}"),
    }.items():
        check(view, lambda: pair(fetch()), both)
    check("trials", lambda: row(v.json("trials", s.name), number=t.x).get("value"), t.value)
    check("route rows", lambda: v.get(route + "rows", numbers=t.x)[0].get("value"), t.value)
    if t.fate != "deleted":
        check_lists(v, s, t, check)
    drawn = t.fate not in ("excluded", "deleted")
    for kind in "history", "slice":
        check("plot " + kind, lambda: [r["value"] for r in v.json("plot", kind, s.name)
                                       if r["trial"] == t.x][:1], [t.value] * drawn)
    check("route columns", lambda: [value for number, value in zip(*map(
        v.get(route + "columns").get, ("number", "value"))) if number == t.x], [t.value] * drawn)
    check("plot curves", lambda: [r["value"] for r in v.json("plot", "curves", s.name)
                                  if r["trial"] == t.x], t.curve * drawn)
    check("route curves", lambda: [c["value"] for c in v.get(route + "curves")["curves"]
                                   if c["number"] == t.x], [t.curve] * drawn)

    def statistics(runs):
        tests = [run.test for run in runs if run.ok and t.fate not in LEFT_OUT]
        return [len(tests), fmean(tests), stdev(tests) if tests[1:] else None] if tests else []

    def found(rows, *keys):
        return [r["metrics"]["test"].get(key) for r in rows if "test" in r["metrics"]
                for key in keys]

    for view, fetch in {
        "table --by": lambda: v.json("table", s.name, "--by", "x", "--show", "test"),
        "route groups?of": lambda: v.get("groups", of=s.id, by="x", show="test")["cells"],
    }.items():
        check(view, lambda: found([r for r in fetch() if r["params"]["x"] == t.x],
                                  "runs", "mean", "std"), statistics(t.runs))
    check("route groups", lambda: found([g for g in v.get(
        "groups", group_by="params.x", columns='["metrics.test"]',
        filter=s.own)["groups"] if g["value"] == str(t.x)],
        "count", "mean", "deviation"), statistics(t.listed))


def check_lists(v, s, t, check):
    """Lists of trials have the mean, flat lists each seed, and trees both."""
    own = near(t.test)
    check("trials --filter", lambda: [r["number"] for r in v.json("trials", s.name, "--filter",
                                                                  own)], [t.x])
    check("route order?filter", lambda: v.get(f"sweeps/{s.id}/order", filter=own)["number"], [t.x])
    check("route tree?filter", lambda: [r["name"] for r in v.get(
        "tree", parent=s.id, filter=own, nested=1)["rows"] if r.get("matches")], [t.name])
    for view, fetch in {
        "export SWEEP": lambda: v.csv("export", s.name),
        "runs --parent": lambda: v.json("runs", "--parent", s.name),
        "runs --tree json": lambda: flattened(v.json("runs", "--tree", s.name)),
        "route tree": lambda: v.get("tree", parent=s.id)["rows"],
        "route runs": lambda: v.get("runs", parent=s.id),
        "report": lambda: [report(v, s.name)[f"sweeps/{s.id}/trials/{t.x}"]],
    }.items():
        check(view, lambda: pair(row(fetch(), name=t.name)), [t.val, t.test])
    each = [[run.val, run.test] for run in t.listed]
    for view, fetch in {
        "export": lambda: v.csv("export"),
        "export --descendants": lambda: v.csv("export", s.name, "--descendants"),
        "runs": lambda: v.json("runs", s.name),
        "route tree?flat": lambda: as_trials(v.get("tree", flat=1, filter=s.own)["rows"]),
    }.items():
        check(view, lambda: [pair(row(fetch(), name=run.name)) for run in t.listed], each)
    below = [t.name + ".1"] + [run.name for run in t.listed[1:]] if t.runs[1:] else []
    for view, fetch in {"route tree?first_run": lambda: v.get("tree", parent=t.id,
                                                              first_run=1)["rows"],
                        "route runs?first_run": lambda: v.get("runs", parent=t.id, first_run=1)
                        }.items() if below else ():
        check(view, lambda: [pair(row(fetch(), name=name)) for name in below], each)

    def printed(name):
        text = v.text("runs", "--tree", s.name, "--depth", "2", "--columns", "name,metrics.test")
        return float(re.search(rf"^ *{re.escape(name)} +(\S+)$", text, re.M)[1])

    check("runs --tree", lambda: [abs(printed(name) - test) < 2e-3 for name, test in zip(
        [t.name, *below], [t.test] + [test for _, test in each])], [True] * (1 + len(below)))


def check_winner(v, s, when, more=()):
    ranking, route = s.ranking(more), f"sweeps/{s.id}/"
    best, numbers = ranking[0], [t.x for t in ranking]
    check = functools.partial(v.check, f"{s.name} ({when})")
    for view, fetch in {
        "best": lambda: v.json("best", s.name)["value"],
        "show SWEEP": lambda: v.json("show", s.name)["best"],
        "show SWEEP/best": lambda: v.json("show", s.name + "/best")["metrics"]["val"],
        "ls": lambda: row(v.json("ls"), name=s.name)["best"],
        "plot history, best": lambda: v.json("plot", "history", s.name)[-1]["best"],
        "report, best": lambda: report(v, s.name)[route + "summary"]["best"],
        "route sweeps": lambda: row(v.get("sweeps"), name=s.name)["best"],
        "route summary": lambda: v.get(route + "summary")["best"],
        "route best": lambda: v.get(route + "best")["value"],
        "route plot": lambda: v.get(route + "plot",
                                    kind="history")["panels"][0]["lines"][0]["y"][-1],
        "route tree, best": lambda: v.get("tree", filter=f"run_id = '{s.id}'")["rows"][0]["best"][
            "value"],
    }.items():
        check(view, fetch, best.val)
    check("best -k", lambda: [r["number"] for r in v.json("best", s.name, "-k", "3")], numbers[:3])
    check("route order", lambda: v.get(route + "order", best=1)["number"][:len(numbers)], numbers)


def check_sweep(v, s):
    check = functools.partial(v.check, s.name)
    ranking, selected = s.ranking(), s.selected()
    for loser in ranking[1], *map(s.fate, ("failed", "excluded", "deleted")):
        v.check(f"{loser.name} ({loser.fate})", "compare, star", lambda: [
            word[-1] == "*" for word in re.search(r"^val .*", v.text(
                "compare", loser.name, ranking[0].name), re.M)[0].split()[1:]][:1], [False])
    check("compare, star", lambda: re.search(r"^val +[\d.]+\* ", v.text(
        "compare", ranking[0].name, ranking[1].name), re.M) is not None, True)
    check("compare SWEEP", lambda: row(v.json("compare", s.name, ranking[1].name),
                                       name="test")[s.name], ranking[0].test)
    matrix = s.name.split(".")[0]
    check("table", lambda: next(
        r["metrics"]["test"]["mean"] for r in v.json("table", matrix, "--show", "test", "--by",
                                                     "m" if s.shape == "matrix" else "family")
        if r["params"].get("m", s.name[-1]) == s.name[-1]), selected.test)
    check("table, deleted seed", lambda: "1 deleted run still counts" in v.lab.winnow(
        "table", s.name).out, len(s.seeds) > 1)
    if s.shape == "matrix":
        check("best MATRIX", lambda: row(v.json("best", matrix), cell=s.name)["value"],
              ranking[0].val)
        check("plot curves MATRIX", lambda: [r["mean"] for r in v.json("plot", "curves", matrix)
                                             if r["params"]["m"] == s.name[-1]], selected.curve)
        check("route plot?kind=series", lambda: [point["mean"] for one in v.get(
            f"sweeps/{matrix}/plot", kind="series")["series"] if one["params"]["m"] == s.name[-1]
            for point in one["points"]], selected.curve)
    order = [t.x for t in sorted(s.trials, key=lambda t: -t.test) if t.fate != "deleted"]
    by = "metrics.test desc"
    for view, fetch in {
        "trials --order-by": lambda: pages(v.lab, "trials", s.name, "--order-by", by),
        "runs --order-by": lambda: pages(v.lab, "runs", "--parent", s.name, "--order-by", by),
        "export --order-by": lambda: v.csv("export", s.name, "--order-by", by),
        "runs --tree --order-by": lambda: v.json("runs", "--tree", s.name, "--order-by",
                                                 by)[0]["children"],
        "route order?order_by": lambda: [{"number": number} for number in v.get(
            f"sweeps/{s.id}/order", order_by=by)["number"]],
        "route tree?order_by": lambda: [one for offset in (0, 4, 8) for one in v.get(
            "tree", parent=s.id, order_by=by, offset=offset, limit=4)["rows"]],
    }.items():
        check(view, lambda: [int(r["number"]) for r in fetch() if int(r["number"]) in order], order)
    runs = sorted((run for t in s.trials for run in t.listed), key=lambda run: -run.test)
    own = s.own + " and metrics.test > 0"
    for view, fetch in {
        "runs --order-by, flat": lambda: v.json("runs", "--filter", own, "--order-by", by),
        "route tree?flat&order_by": lambda: as_trials(v.get("tree", flat=1, filter=own,
                                                            order_by=by)["rows"]),
    }.items():
        check(view, lambda: [r["name"] for r in fetch()], [run.name for run in runs])
    plain = s.fate("plain")
    first = near(plain.runs[0].test)
    for view, fetch in {
        "runs --filter": lambda: v.json("runs", s.name, "--filter", first),
        "export --descendants --filter": lambda: v.csv("export", s.name, "--descendants",
                                                       "--filter", first),
        "route tree?flat&filter": lambda: v.get("tree", flat=1, filter=first)["rows"],
    }.items():
        check(view, lambda: [r["run_id"] for r in fetch()], [plain.id])
    check("runs --tree --filter", lambda: plain.id[:8] in v.text("runs", "--tree", s.name,
                                                                 "--filter", first), True)
    other = ("--metric", "test", "--goal", "max")
    for view, fetch in {
        "table --metric": lambda: next(r for r in v.json("table", s.name, "--by", "x", *other)
                                       if r["params"]["x"] == plain.x)["metrics"]["test"]["mean"],
        "trials --metric": lambda: row(v.json("trials", s.name, *other), number=plain.x)["value"],
        "compare --metric": lambda: row(v.json("compare", plain.name, s.fate("other").name, *other),
                                        name="test")[plain.name],
    }.items():
        check(view, fetch, plain.test)


def check_parents(v, key, values):
    """`values` has the result of each top-level run, by name."""
    for direction in "asc", "desc":
        by = f"metrics.{key} {direction}"
        for view, fetch in {
            "runs --tree, parents": lambda: v.json("runs", "--tree", "--order-by", by),
            "route tree, parents": lambda: v.get("tree", order_by=by)["rows"],
        }.items():
            v.check(by, view, lambda: [r["name"] for r in fetch() if r["name"] in values],
                    sorted(values, key=values.get, reverse=direction == "desc"))


def logged_folds(v, draws):
    """Parents of three folds, some with a fourth that must not count, and a search of such."""
    def parent_of_folds(name, fate, parent=None, **params):
        run = v.log(name, parent, **params)
        curves = [[draws.uniform(1, 9) for _ in range(3)] for _ in range(3)]
        if fate == "failed":
            v.log("fold2", run, [0.1], "FAILED", fold=2)
        for fold, curve in enumerate(curves):
            v.log(f"fold{fold}", run, curve, fold=fold)
        if fate == "deleted":
            v.change("delete", v.log("fold3", run, [0.1], fold=3))
        return run, [curve[-1] for curve in curves]

    means, fates, search = {}, ("plain", "failed", "deleted"), v.log("search")
    tried = [fmean(parent_of_folds(f"try{x}", fate, search, x=x)[1])
             for x, fate in enumerate(fates)]
    for fate in fates:
        name = f"cv-{fate}"
        run, values = parent_of_folds(name, fate)
        means[name] = fmean(values)
        for view, fetch in {
            "show": lambda: v.json("show", name)["mean"],
            "table": lambda: v.json("table", name)[0]["metrics"]["val_loss"]["mean"],
            "compare": lambda: row(v.json("compare", name, "search"), name="val_loss")[name],
            "report": lambda: report(v, name)[f"sweeps/{run}/summary"]["mean"],
            "route summary": lambda: v.get(f"sweeps/{run}/summary")["mean"],
            "route tree, best": lambda: row(v.get("tree")["rows"], name=name)["best"]["mean"],
            "route groups": lambda: v.get("groups", parent=run, group_by="params.none", columns=(
                '["metrics.val_loss"]'))["groups"][0]["metrics"]["val_loss"]["mean"],
        }.items():
            v.check(name, view, fetch, means[name])
    for view, fetch in {
        "trials": lambda: [r["value"] for r in v.json("trials", "search")],
        "table --by": lambda: [r["metrics"]["val_loss"]["mean"]
                               for r in v.json("table", "search", "--by", "x")],
        "route columns": lambda: v.get(f"sweeps/{search}/columns")["value"],
    }.items():
        v.check("search", view, fetch, tried)
    v.check("search", "best", lambda: v.json("best", "search")["value"], min(tried))
    v.check("search", "route tree?order_by", lambda: [r["best"]["mean"] for r in v.get(
        "tree", parent=search, order_by="metrics.val_loss")["rows"]], sorted(tried))
    check_parents(v, "val_loss", {**means, "search": min(tried)})


def every_view(lab):
    draws = random.Random(SEED)
    lab.write("trial.sh", TRIAL)
    sweeps = [s for read in READS for shape in SHAPES for s in run_sweeps(lab, draws, read, shape)]
    v = Views(lab)
    for s in sweeps:
        s.id = row(v.get("sweeps"), name=s.name)["id"]
        for t, one in zip(s.trials, v.get(f"sweeps/{s.id}/trials")):
            assert one["params"]["x"] == t.x, one
            assert one["state"] == (t.fate if t.fate in ("pruned", "failed") else "finished"), one
            t.id = one["run_id"]
            for fold in range(2 * (s.shape == "folds")):  # a trial keeps its own result
                v.log(f"fold{fold}", t.id, [draws.random()], fold=fold)
        lab.winnow("exclude", s.name, str(s.fate("excluded").x))
        v.forget()
        check_winner(v, s, "before deleting", ["deleted"])
        v.change("delete", s.fate("deleted").id, draws.random() < 0.5)
        if len(s.seeds) > 1:
            v.change("delete", v.get(f"runs/{s.fate('seed deleted').id}")["runs_list"][1]["run_id"])
    for s in sweeps:
        for t in s.trials:
            check_trial(v, s, t)
        check_winner(v, s, "after deleting")
        check_sweep(v, s)
    check_parents(v, "val", {s.name: s.ranking()[0].val for s in sweeps if s.shape != "matrix"})
    logged_folds(v, draws)
    for s in sweeps:
        v.change("restore", s.fate("deleted").id, draws.random() < 0.5)
    for s in sweeps:
        check_winner(v, s, "restored", ["deleted"])
    v.finish()


if __name__ == "__main__":
    main(every_view)

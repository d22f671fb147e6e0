# SPDX-License-Identifier: Apache-2.0
"""The page's route `plot` and `winnow plot -o svg` have the same marks, lines and bars at the
same fractions of their axes, and the same colours on a contour."""

import functools
import itertools
import json
import math
import urllib.request

from ask_tell import study
from lab import Lab, equal
from svg_figure import SVG, Figure, centre, find, vertices

SPACE = {"lr": {"float": [1e-5, 0.1], "scale": "log"}, "opt": ["adam", "sgd"],
         "layers": {"int": [1, 4]}, "momentum": {"float": [0, 1], "when": "opt == 'sgd'"}}
PRUNED = {"space": SPACE, "stop": {"pruner": "asha", "min": 1}}
TWO = {"space": SPACE,
       "objectives": [{"metric": "loss", "goal": "min"}, {"metric": "size", "goal": "min"}]}
DIVERGED = 20
# Of an axis. Marks at an edge are some points from the frame in SVG, and 3 % on the page.
EXACT, AT_EDGE = 0.002, 0.04


def request(url, body=None):
    data = body and json.dumps(body).encode()
    sent = urllib.request.Request(url, data, {"Content-Type": "application/json"})
    with urllib.request.urlopen(sent) as response:
        return json.load(response)


def train(call, number, params, sized=False):
    """Trials with adam and 4 layers fail. The one that diverges is the smallest."""
    if (params["opt"], params["layers"]) == ("adam", 4) and number != DIVERGED:
        return call(tell=number, state="failed")
    loss = (math.log10(params["lr"]) + 3) ** 2 / 10 + (params["opt"] == "sgd") / 5
    loss += 1e4 * (number == DIVERGED)
    for step in range(1, 10):
        if call(report=number, step=step, value=loss + 2 / step).get("stop"):
            return call(tell=number, state="pruned")
    size = 10 * (params["layers"] * (number != DIVERGED)) - math.log10(params["lr"])
    return call(tell=number, values={"loss": loss + 2 / 9, **({"size": size} if sized else {})})


def log_folds(url):
    def run(name, parent=None, params=(), auc=()):
        tags = [{"key": "mlflow.parentRunId", "value": parent}] if parent else []
        started = request(url + "create", {"experiment_id": "0", "run_name": name, "tags": tags,
                                           "start_time": next(clock)})
        run_id = started["run"]["info"]["run_id"]
        request(url + "log-batch", {
            "run_id": run_id, "params": [{"key": k, "value": str(v)} for k, v in params],
            "metrics": [{"key": "auc", "value": value, "step": step, "timestamp": 1}
                        for step, value in enumerate(auc)]})
        request(url + "update", {"run_id": run_id, "status": "FINISHED", "end_time": next(clock)})
        return run_id

    clock = iter(range(10 ** 12, 2 * 10 ** 12, 1000))
    search = run("folds")
    for i in range(12):
        config = run(f"config-{i}", search, [("lr", 10 ** (-i / 3)), ("layers", i % 4)])
        for fold in range(3):
            run(f"fold-{fold}", config, [("fold", fold)], [0.5, 0.9 - abs(i - 4) / 50 + fold / 99])


def fraction(axis, value):
    scale = math.log if axis["kind"] == "log" else float
    return (scale(value) - scale(axis["low"])) / (scale(axis["high"]) - scale(axis["low"]))


class Pair:
    """A panel in both forms. Points are fractions of the axes."""

    def __init__(self, page, drawn):
        self.page, self.drawn = page, drawn

    def of_page(self, element):
        return [(fraction(self.page["x"], x), fraction(self.page["y"], y))
                for x, y in zip(element["x"], element["y"]) if y is not None]

    def of_svg(self, points):
        left, top, right, bottom = self.drawn.frame
        return [((x - left) / (right - left), (bottom - y) / (bottom - top)) for x, y in points]

    def check_marks(self):
        groups = {group["marker"]: self.of_page(group) for group in self.page["marks"]}
        names = {element.get("class").split()[1] for element in self.drawn.element.iter()
                 if element.get("class", "").startswith("marks ")}
        equal(set(groups), names - {"best"})  # the page colours the best trial's own mark
        for name, points in groups.items():
            edge = name in ("failed", "above", "below", "left", "right")
            drawn = self.of_svg(self.drawn.marks(name))
            equal(len(points), len(drawn), name)
            assert_among(points, drawn, AT_EDGE if edge else EXACT)

    def check_lines(self):
        groups = [group for group in self.drawn.element.iter()
                  if group.get("class", "").startswith("line ")]
        drawn = [point for group in groups for path in group.iter(SVG + "path")
                 for point in vertices(path)]
        drawn += [centre(dot) for group in groups for dot in group.iter(SVG + "circle")]
        lines = [self.of_page(line) for line in self.page["lines"]]
        inside = [point for line in lines for point in line if 0 <= point[1] <= 1]
        assert_among(inside, self.of_svg(drawn), EXACT)
        assert len(groups) <= len(lines)

    def check_bars(self):
        for fill in ("strong", "light", "open", "bad"):
            starts = [(self.of_page(bar)[0][0], 0) for bar in self.page["bars"]
                      if bar["fill"] == fill]
            drawn = [(x, 0) for x, _ in self.of_svg(bar[:2] for bar in self.drawn.bars(fill))]
            equal(len(starts), len(drawn), fill)
            assert_among(starts, drawn, EXACT)

    def check_surface(self):
        surface = self.page.get("surface")
        equal(surface is not None, bool(find(self.drawn.element, "surface")))
        if surface is None:
            return
        bar, = find(self.drawn.element, "colour-bar")
        equal(surface["colors"],
              [rect.get("fill") for rect in bar.iter(SVG + "rect")][:len(surface["colors"])])
        paths = find(self.drawn.element, "surface")[0]
        for band, colour in enumerate(surface["colors"]):
            assert_among([point for polygon in surface["polygons"] if polygon["band"] == band
                          for point in self.of_page(polygon)][::20],
                         self.of_svg(point for path in paths if path.get("fill") == colour
                                     for point in vertices(path)), EXACT)


def assert_among(points, others, tolerance):
    for point in points:
        assert min(math.dist(point, other) for other in others) < tolerance, point


def compare(lab, url, subject, kind, *params, ranking=()):
    fields = [("kind", kind), *zip(("parameter", "with"), params), *ranking]
    page = request(f"{url}/api/winnow/v1/sweeps/{subject}/plot?"
                   + "&".join(f"{name}={value}" for name, value in fields))
    options = [f"--{name}={value}" for name, value in ranking]
    drawn = Figure(lab.winnow("plot", kind, subject, *params, *options, "-o", "svg").out)
    (panel,), (svg_panel,) = page["panels"], drawn.panels
    pair = Pair(panel, svg_panel)
    for check in (pair.check_marks, pair.check_lines, pair.check_bars, pair.check_surface):
        try:
            check()
        except AssertionError as error:
            raise AssertionError(f"{kind} of {subject} {params}") from error
    assert all(note in drawn.notes for note in page["notes"]), (page["notes"], drawn.notes)
    return panel


def by_trial(panel, axis):
    return {trial: at for group in panel["marks"]
            for trial, at in zip(group["trial"], group[axis])}


def pruned_sweep(lab, url):
    """Against the trials themselves, too."""
    trials = {trial["number"]: trial for trial in lab.json("trials", "pruned")}
    states = [trial["state"] for trial in trials.values()]
    assert states.count("pruned") > 30 and "failed" in states, states
    panel = compare(lab, url, "pruned", "slice", "momentum")
    equal(set(by_trial(panel, "x")),
          {number for number, trial in trials.items() if trial["params"]["opt"] == "sgd"})
    panel = compare(lab, url, "pruned", "slice", "lr")
    beyond = sum(len(group["trial"]) for group in panel["marks"] if group["marker"] == "above")
    assert beyond < len(trials) / 4, beyond
    values = by_trial(panel, "y")
    assert all(fraction(panel["y"], values[number]) > 0.9
               for number, trial in trials.items() if trial["state"] == "failed")
    assert min(values.values()) == lab.json("best", "pruned")["value"], "a forecast is the best"
    axes = request(f"{url}/api/winnow/v1/sweeps/pruned/plot?kind=parallel")
    equal(by_trial(axes["panels"][0], "y"), values)
    equal(axes["panels"][1 + axes["params"].index("lr")]["x"], panel["x"])


def fitted_to_results(lab: Lab, url: str) -> None:
    rows = lab.json("plot", "history", "pruned")
    worst = max(row["value"] for row in rows if row["state"] == "finished")
    above, = (group["trial"] for group in compare(lab, url, "pruned", "history")["marks"]
              if group["marker"] == "above")
    assert set(above) >= {row["trial"] for row in rows
                          if row["state"] == "pruned" and row["value"] > worst}, above
    drawn, = Figure(lab.winnow("plot", "contour", "pruned", "lr", "layers", "-o", "svg").out).panels
    best = lab.json("best", "pruned")["params"]
    assert drawn.colour_at(*drawn.position(best["lr"], best["layers"])) != "#ffffff"
    equal(drawn.colour_at(*drawn.position(best["lr"], 2.5)), "#ffffff", "faded between integers")


def main():
    lab = Lab()
    study(lab, "pruned", PRUNED, 60, train)
    study(lab, "two", TWO, 40, functools.partial(train, sized=True))
    _, url = lab.tracking()
    log_folds(url + "/api/2.0/mlflow/runs/")
    by_auc = (("metric", "auc"), ("goal", "max"))
    for subject, ranking in (("pruned", ()), ("two", ()), ("folds", by_auc)):
        for plot in (["history"], ["slice", "lr"], ["slice", "layers"], ["curves"],
                     ["contour", "lr", "layers"]):
            compare(lab, url, subject, *plot, ranking=ranking)
        compare(lab, url, subject, "timeline")
    compare(lab, url, "pruned", "contour", "lr", "momentum")
    compare(lab, url, "pruned", "contour", "lr", "opt")
    pruned_sweep(lab, url)
    fitted_to_results(lab, url)
    rows = [row for row in lab.json("plot", "history", "two") if row["state"] == "finished"]
    equal([row["best"] for row in rows],
          list(itertools.accumulate((row["value"] for row in rows), min)))
    front = compare(lab, url, "two", "front")
    assert max(row["loss"] for row in lab.json("plot", "front", "two") if row["front"]) > 1e4
    assert front["y"]["high"] < 100, "a diverged trial has flattened the front"


main()

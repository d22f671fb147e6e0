# SPDX-License-Identifier: Apache-2.0
"""`winnow plot` for the children of a run that an MLflow client logged, and for their
experiment."""

import json
import urllib.request

from lab import Lab, equal
from svg_figure import Figure, find, texts

NAMES = [f"fit-{letter}" for letter in "abcdefghijkl"]
# Of `gain` and `ms` at their last step. The last run fails.
GAINS = [3, 5, 4, 9, 8, 2, 7, 1, 6, 5.5, 2.5, 99]
TIMES = [10, 20, 30, 90, 50, 60, 70, 80, 35, 100, 110, 1]
BY_GAIN = ("--metric", "gain", "--goal", "max")


def log_study(url):
    def post(path, **body):
        request = urllib.request.Request(f"{url}/api/2.0/mlflow/{path}", json.dumps(body).encode(),
                                         {"Content-Type": "application/json"})
        with urllib.request.urlopen(request) as response:
            return json.load(response)

    def create(name, start, **tags):
        return post("runs/create", experiment_id=experiment, run_name=name, start_time=start,
                    tags=[{"key": f"mlflow.{key}", "value": value} for key, value in tags.items()]
                    )["run"]["info"]["run_id"]

    experiment = post("experiments/create", name="churn")["experiment_id"]
    parent = create("study", 1000)
    for i, name in enumerate(NAMES):
        run = create(name, 1000 + 1000 * i, parentRunId=parent)
        metrics = [{"key": key, "value": value * step / 2, "step": step, "timestamp": 2000}
                   for key, value in (("gain", GAINS[i]), ("ms", TIMES[i]), ("zeta", i))
                   for step in (1, 2)]
        post("runs/log-batch", run_id=run, metrics=metrics,
             params=[{"key": "lr", "value": str(10 ** (-i / 2))},
                     {"key": "depth", "value": str(i % 5)}])
        post("runs/update", run_id=run, status="FAILED" if i == 11 else "FINISHED",
             end_time=1900 + 1000 * i)


def figure(lab, *args):
    return Figure(lab.winnow("plot", *args, "-o", "svg").out)


def unknown_goal(lab):
    """No run is called the best."""
    drawn = figure(lab, "history", "study", "--metric", "zeta")
    equal(drawn.legend, ["finished", "failed"])
    equal({row["best"] for row in lab.json("plot", "history", "study", "--metric", "zeta")}, {None})
    lab.fails("plot", "front", "study", "--metric", "zeta,ms", says="needs the goal of 'zeta'")


def names(lab):
    rows = lab.json("plot", "history", "study", *BY_GAIN)
    equal([(row["name"], row["value"]) for row in rows[:11]], list(zip(NAMES, GAINS))[:11])
    equal(rows[-1]["best"], 9)
    for kind, text in (("history", "best gain 9 at fit-d of 12 runs"), ("contour", "9 at fit-d"),
                       ("curves", "1 fit-d, ends at 9"), ("timeline", "\nfit-l ")):
        out = lab.winnow("plot", kind, "study", *BY_GAIN).out
        assert text in out, out
    for kind in ("history", "slice", "contour"):
        assert "best: fit-d (9)" in figure(lab, kind, "experiment:churn", *BY_GAIN).legend, kind
    equal(figure(lab, "curves", "study").legend[:3], ["best: fit-d", "2nd: fit-e", "3rd: fit-g"])
    equal(texts(find(figure(lab, "timeline", "study").root, "axis y")[0]), NAMES)
    assert "importance for gain (%)" in texts(figure(lab, "importance", "study").root)
    assert figure(lab, "slice", "study", "lr").panels[0].x.log


def front(lab):
    rows = lab.json("plot", "front", "study", "--metric", "gain,ms", "--goal", "max,min")
    equal([row["name"][-1] for row in rows if row["front"]], list("abdei"))
    equal(len(rows), 11)
    equal(lab.json("plot", "front", "study", "--metric", "ms", "--goal", "min"), rows)
    drawn = figure(lab, "front", "study", "--metric", "ms", "--goal", "min")
    equal(len(drawn.panels[0].marks("front")), 5)
    assert "11 of 12 runs" in drawn.notes, drawn.notes
    lab.fails("plot", "front", "study", says="needs two metrics")
    lab.fails("plot", "front", "study", "--metric", "gain,ms", "--goal", "max",
              says="one goal for each metric")


def remembered(lab):
    """Neither the front nor another metric's curves have replaced the objective."""
    lab.winnow("plot", "curves", "study", "--metric", "ms")
    result = lab.winnow("plot", "history", "study")
    assert "best gain 9" in result.out and "remembered" in result.err, str(result)


def errors(lab):
    lab.fails("plot", "rungs", "study", *BY_GAIN, says="'study' has no rungs")
    lab.fails("plot", "slice", "study", "--metric", "gian", says="did you mean 'gain'?")
    lab.fails("plot", "slice", "stduy", says="stduy")
    lab.fails("plot", "history", "fit-a", says="has no child runs")


def main():
    lab = Lab()
    coordinator, url = lab.tracking()
    log_study(url)
    coordinator.end()
    for check in (unknown_goal, names, front, remembered, errors):
        check(lab)


main()

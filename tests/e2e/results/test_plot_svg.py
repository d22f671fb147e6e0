# SPDX-License-Identifier: Apache-2.0
"""`winnow plot -o svg`: the figures show the rows of `-o json` where their axes say, and
remain readable with awkward names and with little to draw."""

import math

from ask_tell import study
from lab import Lab, equal
from svg_figure import Figure, find, texts, vertices

KINDS = ("history", "slice", "contour", "curves", "importance", "rungs", "timeline")

TWO_OBJECTIVES = """sweep: 1
name: two
project: {package: false}
command: [sh, -c, 'for i in 1 2 3; do echo step=$i err=$((9 - {n} + {m})) ms={n}0; done;
  test {n} != 4']
objectives: [{metric: err, goal: min}, {metric: ms, goal: min}]
space: {n: {int: [1, 4]}, m: {int: [0, 1]}}
search: {sampler: grid}
budget: {failures: {first: 0, max: 100%}}
"""


def figure(lab, *args):
    return Figure(lab.winnow("plot", *args, "-o", "svg").out)


def assert_near(found, expected, tolerance=0.06):
    """The same points or boxes, in any order."""
    equal(len(found), len(expected), "number of elements")
    for point in expected:
        assert min(math.dist(point, other) for other in found) < tolerance, (point, found)


def bowl(params):
    return 1 + (math.log10(params["lr"]) + 2) ** 2 / 4 + (params["drop"] - 0.3) ** 2


def run_bowl(call, number, params):
    if number == 5:
        call(tell=number, state="failed")
    elif number == 9:
        call(tell=number, value=1e6)
    else:
        for step in (1, 2, 3):
            call(report=number, step=step, value=bowl(params) + (3 - step) / 4)
        call(tell=number, value=bowl(params))


def usual(rows):
    return [row for row in rows if row["state"] == "finished" and row["value"] < 1e6]


def history(lab):
    rows = lab.json("plot", "history", "bowl")
    drawn = figure(lab, "history", "bowl")
    panel, = drawn.panels
    equal(drawn.width, 234)
    assert_near(panel.marks("finished"),
                [panel.position(row["trial"], row["value"]) for row in usual(rows)])
    best = min(usual(rows), key=lambda row: row["value"])
    assert_near(panel.marks("best"), [panel.position(best["trial"], best["value"])])
    assert_near(panel.lines("best")[0][-1:], [panel.position(39, best["value"])])
    highest = min(y for _, y in panel.marks("finished"))
    for name, trial in (("failed", 5), ("above", 9)):
        (x, y), = panel.marks(name)
        assert abs(x - panel.x.position(trial)) < 0.06 and panel.frame[1] < y < highest - 4
    equal(drawn.legend, ["finished", "failed", "above the axis",
                         f"best: trial {best['trial']} ({best['value']:.4g})", "best so far"])
    key_top = min(float(text.get("y")) for text in find(drawn.root, "legend")[0] if text.get("y"))
    assert key_top > panel.frame[3] + 20


def slices(lab):
    rows = usual(lab.json("plot", "slice", "bowl", "lr", "drop", "opt"))
    drawn = figure(lab, "slice", "bowl", "lr", "drop", "opt")
    equal(drawn.width, 486)
    equal([panel.x.log for panel in drawn.panels], [True, False, False])
    for panel, name in zip(drawn.panels, ("lr", "drop", "opt")):
        assert name in texts(panel.element)
        expected = [panel.position(row["x"], row["value"])
                    for row in rows if row["parameter"] == name]
        jitter = 0.36 * (panel.x.ticks[1] - panel.x.ticks[0]) if name == "opt" else 0.06
        equal(len(panel.marks("finished")), len(expected))
        for (x, y), (x_expected, y_expected) in zip(panel.marks("finished"), expected):
            assert abs(x - x_expected) < jitter and abs(y - y_expected) < 0.06


def contour(lab):
    """The colour at nearly every trial is that of its value or of the next band."""
    rows = lab.json("plot", "contour", "bowl", "lr", "drop")
    panel, = figure(lab, "contour", "bowl", "lr", "drop").panels
    assert_near(panel.marks("finished"), [panel.position(row["x"], row["y"])
                                          for row in rows if row["state"] == "finished"])
    errors = []
    for row in usual(rows):
        low, high = panel.band_at(*panel.position(row["x"], row["y"]))
        errors.append(max(low - row["value"], row["value"] - high, 0))
    assert sorted(errors)[len(errors) * 4 // 5] < 0.05, errors
    best = panel.colour_at(*panel.marks("best")[0])
    assert max(bytes.fromhex(best[1:])) < 160, f"{best} is not dark"


def curves(lab):
    rows = lab.json("plot", "curves", "bowl")
    drawn = figure(lab, "curves", "bowl")
    panel, = drawn.panels
    best = rows[0]["trial"]
    assert_near(panel.lines("series")[-1], [panel.position(row["step"], row["value"])
                                            for row in rows if row["trial"] == best])
    equal(drawn.legend[0], f"best: trial {best}")
    equal(len(find(panel.element, "line series")), 3)


def importance(lab):
    rows = lab.json("plot", "importance", "bowl")
    panel, = figure(lab, "importance", "bowl").panels
    ends = [(right, (top + bottom) / 2)
            for _, top, right, bottom in panel.bars("strong") + panel.bars("light")]
    assert_near(ends, [panel.position(100 * row["importance"], row["parameter"])
                       for row in rows if row["importance"] > 0], 0.45)
    intervals = [vertices(path)[:2] for path in find(panel.element, "interval")]
    assert_near(intervals[0], [panel.position(100 * rows[0][end], rows[0]["parameter"])
                               for end in ("low", "high")])


def reproducible(lab):
    args = ("plot", "contour", "bowl", "-o", "svg")
    equal(lab.winnow(*args, env={"LC_ALL": "de_DE.UTF-8", "TZ": "Asia/Tokyo"}).out,
          lab.winnow(*args, env={"LC_ALL": "C"}).out)
    lab.fails("trials", "bowl", "-o", "svg", says="only winnow plot supports")
    lab.fails("plot", "history", "-o", "sgv", says="tsv or svg, did you mean 'svg'?")


def front_and_timeline(lab):
    lab.winnow("run", "--http", "none", "--slots", "2", lab.write("two.yaml", TWO_OBJECTIVES),
               status=None)
    rows = lab.json("plot", "front", "two")
    panel, = figure(lab, "front", "two").panels
    for name, front in (("front", True), ("dominated", False)):
        assert_near(panel.marks(name), [panel.position(row["ms"], row["err"])
                                        for row in rows if row["front"] == front])
    equal(len(panel.marks("front")), 3)
    rows = lab.json("plot", "timeline", "two")
    panel, = figure(lab, "timeline", "two").panels
    start = min(row["start_time"] for row in rows)
    for name, end in (("strong", "exited"), ("bad", "failed")):
        assert_near([bar[:1] for bar in panel.bars(name)],
                    [(panel.x.position((row["start_time"] - start) / 1000),)
                     for row in rows if row["end"] == end])
    equal(len(panel.bars("bad")), 2)


def rungs(lab):
    def run_trial(call, number, params):
        for step in range(1, 10):
            if call(report=number, step=step, value=params["x"] + 1 / step).get("stop"):
                return call(tell=number, state="pruned")
        return call(tell=number, value=params["x"] + 1 / 9)

    study(lab, "asha", {"space": {"x": {"float": [0, 1]}},
                        "stop": {"pruner": "asha", "min": 1}}, 20, run_trial)
    rows = lab.json("plot", "rungs", "asha")
    panel, = figure(lab, "rungs", "asha").panels
    assert rows[0]["went_on"] < rows[0]["reached"], rows
    assert_near([(right, (top + bottom) / 2) for _, top, right, bottom in panel.bars("strong")],
                [panel.position(row["went_on"], f"step {row['step']}") for row in rows])
    pruned = [trial for trial in lab.json("trials", "asha") if trial["state"] == "pruned"]
    equal(len(find(figure(lab, "curves", "asha").panels[0].element, "line faint")), len(pruned))


def awkward_names(lab):
    """Figure checks that the XML is well-formed, and that no text overlaps or is cut."""
    long = "model.encoder.layers.attention.dropout_probability_of_head_"
    space = {long + "1": {"float": [1e-9, 3e-9]},
             long + "2": {"choice": [f"resnet_{i}_with_a_long_suffix" for i in range(60)]},
             "kind": {"choice": ["<b>&amp;]]>", "学習率の減衰方法" * 4, "a\u0001\u001b[31m", ""]}}
    study(lab, "names", {"space": space, "objective": {"metric": "validation/" * 8 + "loss"}}, 24,
          lambda call, number, params: call(tell=number, value=-1e12 - params[long + "1"] * 1e13))
    assert "<b>&amp;]]>" in texts(figure(lab, "slice", "names", "kind").root)
    figure(lab, "slice", "names")
    figure(lab, "contour", "names", "kind", long + "2")
    figure(lab, "contour", "names", long + "2", long + "1")
    names = texts(find(figure(lab, "importance", "names").root, "axis y")[0])
    equal(sorted(name[-2:] for name in names if name[-1].isdigit()), ["_1", "_2"])


def little_to_draw(lab):
    spec = {"space": {"a": {"float": [0, 1]}, "b": {"float": [0, 1]}}}
    values = ["NaN", "Infinity", 2, 2, 2]
    study(lab, "none", spec, 0, None)
    study(lab, "one", spec, 1, lambda call, number, _: call(tell=number, value=0))
    study(lab, "flat", spec, 5, lambda call, number, _: call(tell=number, value=values[number]))
    for sweep in ("none", "one", "flat"):
        drawn = {kind: figure(lab, kind, sweep) for kind in KINDS}
        equal(len(drawn["history"].panels[0].marks("finished")),
              {"none": 0, "one": 1, "flat": 3}[sweep])
        equal("no data" in texts(drawn["contour"].root), sweep == "none")
    assert "without a finite value" in drawn["history"].notes, drawn["history"].notes
    assert "has no data" in lab.winnow("plot", "curves", "one", "--metric", "x", "-o", "svg").err
    several = figure(lab, "history", "bowl", "none", "flat")
    equal(several.legend, ["bowl", "flat"])
    assert "Not shown: none" in several.notes, several.notes


def main():
    lab = Lab()
    space = {"lr": {"float": [1e-4, 1], "scale": "log"}, "drop": {"float": [0, 1]},
             "opt": {"choice": ["sgd", "adam"]}}
    study(lab, "bowl", {"space": space}, 40, run_bowl)
    for check in (history, slices, contour, curves, importance, reproducible, front_and_timeline,
                  rungs, awkward_names, little_to_draw):
        check(lab)


main()

# SPDX-License-Identifier: Apache-2.0
"""What samplers and users learn from stopped trials, and from a pruner that stops none."""

import json
import math

from lab import equal, main
from study import ask_tell, client, write_sweep

LINE = "{x: {float: [0, 1]}}"
CUBE = "{a: {float: [0, 1]}, b: {float: [0, 1]}, c: {float: [0, 1]}}"
AUTO = "stop: {pruner: auto}"


def slow_optimum(params, step):
    """The best point that holds `size < 0.4` starts most slowly."""
    end = 1 - params["a"] + 0.3 * params["b"] + (params["c"] - 0.5) ** 2
    return end + 2 * math.exp(-step * (0.25 + params["b"]))


def search(lab, file):
    """The points of 50 trials that were stopped, and those that finished."""
    stopped, finished = [], []
    with client(lab, file) as call:
        for number in range(50):
            params = call(ask=True)["params"]
            for step in range(1, 17):
                values = {"loss": slow_optimum(params, step), "size": params["a"]}
                stop = call(report=number, step=step, values=values)["stop"]
                if stop:
                    break
            call(tell=number, values=values)
            (stopped if stop else finished).append(params)
    return stopped, finished


def the_sampler_leaves_stopped_points(lab):
    for sampler, pruner in ("auto", "asha"), ("gp", "median"):
        file = write_sweep(lab, sampler, CUBE, f"""constraints: [size < 0.4]
search: {{sampler: {sampler}, seed: 1}}
stop: {{pruner: {pruner}}}""", trials=50)
        stopped = [list(params.values()) for params in search(lab, file)[0]]
        crowd = max(sum(math.dist(a, b) < 0.02 for b in stopped) for a in stopped)
        assert crowd <= 10, (sampler, crowd, len(stopped))
        lab.winnow("replay", sampler, "--check")


def slow_starters_reach_the_front(lab):
    """The Pareto front is at b = 0, where trials start most slowly."""
    file = write_sweep(lab, "s", CUBE, f"search: {{seed: 3}}\n{AUTO}", trials=50,
                       objective="objectives: [{metric: loss}, {metric: size}]")
    stopped, finished = ([p for p in points if p["b"] < 0.1] for points in search(lab, file))
    assert len(finished) >= 15 and len(stopped) <= 5, (len(finished), len(stopped))


def a_forecast_is_no_worse_than_the_best_report(lab):
    """Trials 8 and 9 begin well and then get far worse than all others."""
    points = json.dumps([{"x": x / 100} for x in (*range(20, 100, 10), 5, 45)])
    file = write_sweep(lab, "s", LINE, f"enqueue: {points}\n{AUTO}",
                       objective="objective: {metric: loss, read: best}")
    steps = []
    with client(lab, file) as call:
        for number in range(10):
            x = call(ask=True)["params"]["x"]
            for step in range(1, 61):
                value = x if step == 1 else x + (1 if number < 8 else 5)
                if call(report=number, step=step, value=value)["stop"]:
                    break
            call(tell=number, value=value)
            steps.append(step)
    equal(steps[8], 60)
    cause = lab.json("trials", "s")[9]["cause"]
    assert "forecast result 0.45 " in cause, cause


def values_are_read_as_a_value_is(lab):
    file = write_sweep(lab, "s", LINE, "constraints: [size < 1]")
    responses, _ = ask_tell(lab, file, [
        {"ask": True},
        {"report": 0, "values": {"lose": 1}},
        {"report": 0, "value": 1, "values": {"loss": 2}},
        {"report": 0, "values": {}},
        {"report": 0, "value": 1, "values": {"size": "0.5"}},
        {"tell": 0, "values": {"loss": "inf"}}])
    equal(["error" in response for response in responses], [False, True, True, True, False, False])
    trial = lab.json("trials", "s")[0]
    equal((trial["value"], trial["values"]), ("Infinity", {"size": 0.5}))


def a_pruner_without_a_curve_is_reported(lab):
    for name, stop, warning in (
            ("once", "auto", "'loss' is reported only once"),
            ("typo", "asha, metric: los", "'los' is not reported; did you mean 'loss'?")):
        file = write_sweep(lab, name, LINE, f"stop: {{pruner: {stop}}}", trials=2)
        for words in ("plan", file, "--try"), ("run", file, "--http", "none"), ("explain", name):
            done = lab.winnow(*words)
            assert warning in " ".join((done.out + done.err).split()), (words, done.out)


def a_curve_needs_no_warning(lab):
    file = write_sweep(lab, "s", LINE, AUTO)
    ask_tell(lab, file, [{"ask": True}, {"report": 0, "value": 2}, {"report": 0, "value": 1},
                         {"tell": 0, "value": 1}])
    assert "stopped early" not in lab.winnow("explain", "s").out


def plan_promises_only_possible_savings(lab):
    for stop, trials, text in (("", 50, "by forecast, once 5 trials have finished"),
                               ("", 4, "unless they are hopeless"),
                               ("", 12, "saves little"), (", explore: 1", 50, "saves nothing"),
                               (", max: 100", 50, "stop.max has no effect")):
        file = write_sweep(lab, "s", LINE, f"stop: {{pruner: auto{stop}}}", trials=trials)
        assert text in lab.winnow("plan", file).out, (stop, trials)


def plots_rank_pruned_trials_as_best_does(lab):
    file = write_sweep(lab, "s", LINE, "stop: {pruner: patience, patience: 1}", trials=2,
                       objective="objective: {metric: loss, read: best}")
    with client(lab, file) as call:
        for number, curve in enumerate([[3, 2], [1, 5, 6, 7]]):
            call(ask=True)
            for step, value in enumerate(curve):
                call(report=number, step=step, value=value)
            call(tell=number, value=curve[-1])
    equal([trial["state"] for trial in lab.json("trials", "s")], ["finished", "pruned"])
    equal([row["best"] for row in lab.json("plot", "history", "s")], [2, 1])
    assert "1 trial 1," in lab.winnow("plot", "curves", "s").out


main(plots_rank_pruned_trials_as_best_does,
     the_sampler_leaves_stopped_points, slow_starters_reach_the_front,
     a_forecast_is_no_worse_than_the_best_report,
     values_are_read_as_a_value_is, a_pruner_without_a_curve_is_reported,
     a_curve_needs_no_warning, plan_promises_only_possible_savings)

# SPDX-License-Identifier: Apache-2.0
"""`pruner: auto` beside a sampler that learns: it stops by a forecast of the result."""

import json
import re

from lab import equal, main
from study import client

SWEEP = """sweep: 1
name: s
objective: {metric: accuracy, goal: max}
space: {x: {float: [0, 1]}, slow: [false, true]}
search: {seed: 1}
stop: {pruner: auto, explore: 0}
enqueue: [%s]
"""
# Eight trials from which it learns, a slow starter that ends best, and a poor trial.
POINTS = [(x / 10, x % 2 == 0) for x in range(2, 10)] + [(1, True), (0.05, False)]


def accuracy(params, report):
    """Ends at x. Until half time slow starters are behind nearly all others."""
    return params["x"] - (0.6 if params["slow"] and report <= 8 else 0)


def train(lab, file, trials, result=lambda params, value: {"value": value}):
    """Gives the number of reports of each trial. Steps start at a large number."""
    with client(lab, file) as call:
        reports = []
        for _ in range(trials):
            trial = call(ask=True)
            for report in range(1, 17):
                value = accuracy(trial["params"], report)
                if call(report=trial["trial"], step=100000 + report, value=value).get("stop"):
                    call(tell=trial["trial"], state="pruned")
                    break
            else:
                call(tell=trial["trial"], **result(trial["params"], value))
            reports.append(report)
    return reports


def stops_poor_trials_but_no_slow_starter(lab):
    points = ", ".join(json.dumps({"x": x, "slow": slow}) for x, slow in POINTS)
    file = lab.write("s.yaml", SWEEP % points)
    reports = train(lab, file, len(POINTS) + 3)
    equal(reports[8], 16)
    assert reports[9] <= 4, reports
    forecast = re.search(r"forecast result ([\d.]+)", lab.winnow("explain", "s/9").out)
    assert 0 < float(forecast[1]) < 0.5, forecast
    train(lab, file, 3)  # a resumed sweep knows the forecasts again
    lab.winnow("replay", "s", "--check")
    equal(lab.json("best", "s")["value"], 1)


def missed_constraints_set_no_bar(lab):
    """The last trial is the best one that holds the constraint."""
    points = ", ".join(json.dumps({"x": x / 100, "slow": False})
                       for x in (*range(90, 99), *range(10, 15), 20))
    file = lab.write("s.yaml", SWEEP % points + "constraints: [size < 0.5]\n")
    reports = train(lab, file, 15, lambda params, value: {
        "values": {"accuracy": value, "size": params["x"]}})
    equal(reports, [16] * 15)


def a_new_choice_is_not_judged(lab):
    points = ", ".join(json.dumps({"x": x / 10, "slow": x == 9}) for x in range(4, 10))
    equal(train(lab, lab.write("s.yaml", SWEEP % points), 6), [16] * 6)


def a_spike_is_tolerated_but_not_a_collapse(lab):
    """With forecasts and with rungs; the last two trials lead until report 7."""
    levels = [x / 100 for x in range(50, 80, 2)] + [0.9, 0.95]
    points = ", ".join(json.dumps({"x": x, "slow": False}) for x in levels)
    bad_reports = {0.9: (7, 8), 0.95: range(7, 51)}
    for sampler in ("auto", "random"):
        text = (SWEEP % points).replace("seed: 1", f"sampler: {sampler}")
        stopped = {}
        with client(lab, lab.write("s.yaml", text.replace("name: s", f"name: {sampler}"))) as call:
            for x in levels:
                trial = call(ask=True)["trial"]
                stopped[x] = any(
                    call(report=trial, step=step,
                         value=0 if step in bad_reports.get(x, ()) else x).get("stop")
                    for step in range(1, 51))
                # Below the best report, or the pruner would assume `read: best`.
                call(tell=trial, **({"state": "pruned"} if stopped[x] else {"value": x - 0.001}))
        equal((stopped[0.9], stopped[0.95]), (False, True), sampler)
        lab.winnow("replay", sampler, "--check")


main(stops_poor_trials_but_no_slow_starter, missed_constraints_set_no_bar,
     a_new_choice_is_not_judged, a_spike_is_tolerated_but_not_a_collapse)

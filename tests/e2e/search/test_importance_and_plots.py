# SPDX-License-Identifier: Apache-2.0
"""Importance and plots with stopped trials, several objectives and constraints."""

import json
import subprocess

from lab import WINNOW, Lab, equal


def study(lab, name, text, trials, run_trial):
    """Runs `run_trial(call, number, params)` for each trial of an ask-tell study."""
    file = lab.write(f"{name}.yaml", f"sweep: 1\nname: {name}\n{text}")
    with subprocess.Popen([WINNOW, "ask-tell", file, "--home", lab.home], text=True,
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        def call(**request):
            print(json.dumps(request), file=process.stdin, flush=True)
            return json.loads(process.stdout.readline())

        for _ in range(trials):
            trial = call(ask=True)
            run_trial(call, trial["trial"], trial["params"])


def stopped_trials(lab):
    """The final loss is x. `warmup` dominates the first reports and then vanishes."""
    def run_trial(call, number, params):
        call(report=number, step=5000, value=2 + params["x"] + 2 * params["warmup"])
        if number % 3:
            call(tell=number, state="pruned")
        else:
            call(tell=number, value=params["x"])

    study(lab, "stopped", "objective: {metric: loss}\nsearch: {sampler: random}\n"
          "space: {warmup: {float: [0, 1]}, x: {int: [1, 3]}}\n", 36, run_trial)
    rows = lab.json("importance", "stopped")
    equal([(row["parameter"], row["trials"], row.get("headline")) for row in rows],
          [("x", 36, 1), ("warmup", 36, None)])
    assert rows[0]["importance"] > 0.9 and "important" not in rows[1], rows
    means = [cell["mean"] for cell in lab.json("importance", "stopped", "x")]
    assert all(abs(mean - x) < 0.1 for mean, x in zip(means, (1, 2, 3))), means
    points = lab.json("plot", "slice", "stopped")
    equal(points[0]["parameter"], "x")
    equal({point["state"] for point in points if "forecast" in point}, {"pruned"})


def uncertain_conditional(lab):
    """No trial finishes, so nothing shows that an effect lasts."""
    def run_trial(call, number, params):
        call(report=number, step=1, value=params.get("lr", 2))
        call(tell=number, state="pruned")

    study(lab, "early", "objective: {metric: loss}\nsearch: {sampler: random, seed: 1}\n"
          "space: {model: {choice: [net, tree]}, lr: {float: [0, 1], when: model == net}}\n",
          30, run_trial)
    text = lab.winnow("importance", "early").out
    assert "uncertain: may have no effect" in text and "uncertain; of the" in text, text


def objectives(lab):
    text = lab.winnow("run", lab.write("two.yaml", """sweep: 1
name: two
command: [echo, "error={a}", "latency={b}"]
objectives: [{metric: error}, {metric: latency}]
space: {a: {float: [0, 1]}, b: {int: [1, 100]}}
search: {sampler: random}
budget: {trials: 16}
""")).out
    assert "most important parameters for error: a (100 %)\n" in text, text
    assert "most important parameters for latency: b (100 %)\n" in text, text
    header = lab.winnow("importance", "-o", "csv").out.split("\n")[0].split(",")
    added = [name.split(".")[0] in ("important", "headline", "metric", "by_objective")
             for name in header]
    equal(added, sorted(added), "new columns come last")
    equal([(row["parameter"], row["metric"], round(row["by_objective"]["latency"]))
           for row in lab.json("importance", "two")], [("a", "error", 0), ("b", "error", 1)])
    equal(lab.json("importance", "two", "--metric", "latency")[0]["parameter"], "b")
    lab.fails("importance", "two", "--metric", "size", says=["use 'error' or 'latency'"])
    latencies = {trial["number"]: trial["values"]["latency"] for trial in lab.json("trials", "two")}
    for kind in ("history", "slice", "contour"):
        rows = lab.json("plot", kind, "two", "--metric", "latency")
        equal({row["trial"]: row["value"] for row in rows}, latencies, kind)
    equal(lab.json("plot", "history", "two", "--metric", "error"),
          lab.json("plot", "history", "two"))
    lab.fails("plot", "timeline", "two", "--metric", "latency", says="does not take --metric")
    lab.winnow("plot", "front", "two", "--metric", "latency")


def constraints(lab):
    """The three lowest losses miss the constraint."""
    lab.winnow("run", lab.write("limited.yaml", """sweep: 1
name: limited
command: [echo, "loss={a}", "size={a}", "{b}"]
objective: {metric: loss}
constraints: [size > 3]
space: {a: {int: [1, 6]}, b: {choice: [x]}}
search: {sampler: grid}
"""))
    assert "best loss 4 " in lab.winnow("plot", "history", "limited").out
    assert "* best, 4 " in lab.winnow("plot", "contour", "limited", "a", "b").out
    numbered = lab.winnow("plot", "curves", "limited").out.splitlines()[-3:]
    equal([line.split()[-1] for line in numbered], ["4", "5", "6"])


def main():
    lab = Lab()
    for check in (stopped_trials, uncertain_conditional, objectives, constraints):
        check(lab)


main()

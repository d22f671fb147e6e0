# SPDX-License-Identifier: Apache-2.0
"""Results, pruning and plots of long curves are those of all their points."""

import contextlib
import json
import math
import random
import re
import sqlite3
import statistics
import urllib.request

from lab import equal, main

RUN = ("run", "s.yaml", "--http", "none", "--slots", "1")


def write_sweep(lab, name, command, trials=1, **keys):
    keys = {"sweep": 1, "name": name, "command": command, "objective": {"metric": "val"},
            "space": {"x": {"float": [0, 1]}}, "search": {"sampler": "random", "seed": 1},
            "budget": {"trials": trials}, **keys}
    lab.write("s.yaml", "".join(f"{key}: {json.dumps(value)}\n" for key, value in keys.items()))


def write_curve(lab, rng, steps):
    rows = [(rng.random(), rng.random()) for _ in range(steps)]
    lab.write("curve", "".join(f"step={i} val={a} test={b}\n" for i, (a, b) in enumerate(rows)))
    return rows


def every_read_equals_a_direct_computation(lab):
    rng = random.Random(1)
    for read in "last", "best", "min", "max", f"mean{rng.randint(2, 99)}", "mean100":
        rows, goal = write_curve(lab, rng, rng.randint(55000, 70000)), rng.choice([min, max])
        pick = {"best": goal, "min": min, "max": max}.get(read)
        chosen = [pick(rows)] if pick else rows[-int(read[4:] or 1):]
        write_sweep(lab, read + "-read", "sh -c 'cat curve' {x}",
                    objective={"metric": "val", "read": read, "goal": goal.__name__})
        assert "thinned" not in str(lab.winnow(*RUN))
        metrics = lab.json("table", "last")[0]["metrics"]
        for name, values in zip(("val", "test"), zip(*chosen)):
            assert math.isclose(metrics[name]["mean"], statistics.fmean(values)), (read, name)


def a_long_file_is_replaced_by_a_longer_one(lab):
    rows = "step,val\n" + "".join(f"{i},0.{i:020}\n" for i in range(60000))
    lab.write("m.csv", rows[:-5000].replace(",0.", ",1."))
    lab.write("next", rows)
    write_sweep(lab, "s", "sh -c 'cat next >m.csv' {x}", metrics=[{"csv": "m.csv"}])
    lab.winnow(*RUN)
    equal([row["count"] for row in lab.json("metrics", "s/0") if row["key"] == "val"], [60000])


def plots_keep_the_extremes(lab):
    values = [row[0] for row in write_curve(lab, random.Random(2), 20000)]
    write_sweep(lab, "s", "sh -c 'cat curve' {x}")
    lab.winnow(*RUN)
    run = lab.json("show", "s/0")["run_id"]
    page = lab.winnow("report", "s", "-o", "-").out
    report = json.loads(re.search("winnowReport=(.*?);</script>", page)[1])
    url = lab.start("ui", "--http", "127.0.0.1:0").wait_out(r"http://[\d.:]+").group()
    with urllib.request.urlopen(f"{url}/api/2.0/mlflow/metrics/get-history-bulk-interval?run_ids="
                                f"{run}&metric_key=val&max_results=100&extremes=100") as response:
        served = [point["value"] for point in json.load(response)["metrics"]]
    curve, = report["answers"][f"curve {run} val"]["curves"]
    for low, drawn, high in [served] * 3, [curve[key] for key in ("min", "value", "max")]:
        assert len(drawn) <= 300
        equal((min(low), max(high), drawn[-1]), (min(values), max(values), values[-1]))


def thinned_curves_keep_their_level_and_spikes(lab):
    rng = random.Random(3)
    values = [int(rng.random() < 0.1) for _ in range(20000)]
    values[0], values[7001], values[13003], values[-1] = 2, 9, -7, 3
    lab.write("curve", "".join(f"step={i} val={value}\n" for i, value in enumerate(values)))
    write_sweep(lab, "s", "sh -c 'cat curve' {x}")
    lab.winnow(*RUN)
    run = lab.json("show", "s/0")["run_id"]
    url = lab.start("ui", "--http", "127.0.0.1:0").wait_out(r"http://[\d.:]+").group()
    rows = lab.json("plot", "curves", "s")
    curves = [{key: [row[key] for row in rows] for key in ("step", "value", "min", "max")}]
    for route in "sweeps/s/curves?points=100", f"curves?runs={run}&key=val&points=100":
        with urllib.request.urlopen(f"{url}/api/winnow/v1/{route}") as response:
            curves += json.load(response)["curves"]
        equal(len(curves[-1]["step"]), 100)
    for curve in curves:
        steps, means = curve["step"], curve["value"]
        equal((steps[0], means[0], steps[-1], means[-1]), (0, 2, 19999, 3))
        assert abs(statistics.fmean(means[1:-1]) - statistics.fmean(values[1:-1])) < 1e-3
        for side, spike in ("max", 7001), ("min", 13003):
            assert abs(steps[curve[side].index(values[spike])] - spike) <= 20000 / len(steps)


def smoothing_uses_all_points(lab):
    for steps in 50, 5000:
        values = [row[0] for row in write_curve(lab, random.Random(4), steps)]
        write_sweep(lab, f"s{steps}", "sh -c 'cat curve' {x}")
        lab.winnow(*RUN)
        weight, average, smoothed = 0.9 ** min(1, 1000 / steps), 0, []
        for count, value in enumerate(values, 1):
            average = weight * average + (1 - weight) * value
            smoothed.append(average / (1 - weight ** count))
        rows = lab.json("plot", "curves", "last", "--smooth", "0.9")
        for row in rows if steps == 50 else (rows[0], rows[-1]):
            assert math.isclose(row["value"], smoothed[row["step"]]), row
        assert all(abs(row["value"] - smoothed[row["step"]]) < 0.1 for row in rows)


def a_report_has_the_end_of_a_long_log(lab):
    write_curve(lab, random.Random(5), 3000)
    lab.write("end", "the final evaluation follows\n" + "a class is fine\n" * 20)
    write_sweep(lab, "s", "sh -c 'cat curve end' {x}")
    lab.winnow(*RUN)
    assert "the final evaluation follows" in lab.winnow("report", "s", "-o", "-").out


def a_thinned_curve_says_so(lab):
    write_sweep(lab, "s", "echo val={x}")
    lab.winnow(*RUN)
    with contextlib.closing(sqlite3.connect(lab.path("home/store.db"))) as db, db:
        db.execute("UPDATE attempts SET points_thinned = 12345")
    assert "12345" in lab.winnow("show", "s/0").out
    for command in "best", "table":
        result = lab.winnow(command, "s")
        assert "thinned" in result.out + result.err, result


def a_continued_sweep_prunes_by_its_stored_curves(lab):
    lab.write("t.sh", 'for i in 1 2 3; do echo "step=$i val=$1"; sleep 0.1; done')
    for trials in 3, 8:
        write_sweep(lab, "s", "sh t.sh {x}", trials, enqueue=[{"x": i / 1e6} for i in range(3)],
                    stop={"pruner": "median", "startup_trials": 3})
        lab.winnow(*RUN)
    equal(lab.json("show", "s")["trials"]["pruned"], 5)


main(every_read_equals_a_direct_computation, plots_keep_the_extremes, a_thinned_curve_says_so,
     thinned_curves_keep_their_level_and_spikes, smoothing_uses_all_points,
     a_report_has_the_end_of_a_long_log,
     a_continued_sweep_prunes_by_its_stored_curves, a_long_file_is_replaced_by_a_longer_one)

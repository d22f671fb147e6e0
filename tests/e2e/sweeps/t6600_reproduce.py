# SPDX-License-Identifier: Apache-2.0
"""`winnow reproduce`: a trial once more with the files that it had, and what differs."""

import json
import os
import shutil

from lab import equal, main
from mlflow_http import Client

TRAIN = "for step in 1 2 3; do echo loss=$(($1 * step)) step=$step; done\n"
SWEEP = """sweep: 1
name: s
command: [sh, train.sh, "{x}"]
objective: {metric: loss}
space: {x: {int: [1, 9]}}
budget: {trials: 2}
"""


def again(lab, *args, status=0):
    return json.loads(lab.winnow("reproduce", *args, "-q", "-o", "json", status=status).out)


def sweep(lab, more="", train=TRAIN):
    lab.write("project/train.sh", train)
    lab.winnow("run", lab.write("project/sweep.yaml", SWEEP + more))


def same_metrics(lab):
    """Of the same sweep file, also when its project has gone."""
    sweep(lab)
    report = again(lab, "s/1")
    equal((report["same"], report["files"], report["places"]), (True, [], []))
    equal(report["metrics"], [{"key": "loss", "then": 3, "now": 3, "same": True}])
    equal(lab.json("show", report["again"])["params"], lab.json("show", "s/1")["params"])
    equal(lab.json("show", "last")["name"], "s", "a repetition is not the last sweep")
    lab.fails("pause", "last", status=1, says="'s'")
    shutil.rmtree(lab.path("project"))
    equal(again(lab, "s/1")["same"], True)
    lab.fails("reproduce", "s/1", "--current", "-q", says=["project"])


def edited_file(lab):
    """The files of then run; those that were changed are named, and can be run instead."""
    sweep(lab)
    lab.write("project/train.sh", TRAIN.replace("* step", "* step + step / 3"))
    lab.write("project/new.txt", "")
    report = again(lab, "s/0")
    changes = [{"path": "new.txt", "change": "added"}, {"path": "train.sh", "change": "changed"}]
    equal((report["same"], report["files"]), (True, changes))
    report = again(lab, "s/0", "--current", status=1)
    equal((report["same"], report["files"]), (False, changes))
    metric = report["metrics"][0]
    equal((metric["step"], metric["value_now"] - metric["value_then"]), (3, 1))
    table = lab.winnow("reproduce", "s/0", "-q").out
    assert "the metrics are identical" in table and "changed  train.sh" in table, table


def stopped_trial(lab):
    """What a stopped trial did not live to report is no difference."""
    hold = lab.write("hold", "")
    sweep(lab, "stop: {pruner: threshold, upper: 0.5}\n",
          TRAIN.replace("; done", f"; while [ -e {hold} ]; do sleep 0.1; done; done"))
    os.remove(hold)
    equal(lab.json("show", "s/0")["state"], "pruned")
    report = again(lab, "s/0")
    equal(report["same"], True)
    equal(report["places"], [{"what": "state", "then": "pruned", "now": "finished"}])


def wrong_use(lab):
    sweep(lab)
    lab.fails("reproduce", "s", says=["'s' is not a trial"])
    lab.fails("reproduce", "s/7", says=["no trial 7"])
    equal(len(lab.json("ls")), 1)
    assert not os.path.exists(lab.path("project", ".winnow"))


def repeated_runs(lab):
    """Each run of a point has a seed of its own, and is one trial together with the others."""
    sweep(lab, "repeats: 3\n", "echo loss=$WINNOW_SEED run=$WINNOW_REPEAT of=$WINNOW_TRIAL\n")
    trial = lab.json("show", "s/1")
    seeds = [run["value"] for run in trial["runs_list"]]
    equal((trial["runs"], len(set(seeds))), (3, 3))
    assert abs(trial["value"] - sum(seeds) / 3) < 1, trial
    equal(len(lab.json("trials", "s")), 2)
    assert f"loss={seeds[1]} run=2 of=1" in lab.winnow("logs", "s/1.2").out
    one = lab.json("show", "s/1.2")
    equal((one["name"], one["number"], one["repeat"]), ("s/1.2", 1, 2))
    equal([run["kind"] for run in lab.json("runs", "s/1")], ["repeat", "repeat", "trial"])
    lab.fails("show", "s/1.4", status=2, says="no run 4")
    report = again(lab, "s/1.2", status=1)  # it is trial 0 then, but with the same seed
    equal({m["key"]: m["same"] for m in report["metrics"]}["loss"], True)
    lab.winnow("replay", "s", "--check")


def seen_by_mlflow(lab):
    """Its clients show, find and order repeated trials by what these were judged by."""
    sweep(lab, "repeats: {max: 3, read: median}\nconstraints: size < 9\n",
          "echo loss=$(($1 * 100 + WINNOW_REPEAT * WINNOW_REPEAT)) size=$WINNOW_REPEAT\n")
    values = sorted(trial["value"] for trial in lab.json("trials", "s"))
    equal([value % 100 for value in values], [4, 4])
    lab.winnow("doctor")
    client = Client(lab.tracking()[1])
    runs = client.post("runs/search", experiment_ids=["0"], order_by=["metrics.loss ASC"],
                       filter=f"metrics.loss >= {values[0]} AND tags.`mlflow.parentRunId` != ''")
    trials = [run["data"]["metrics"] for run in runs["runs"]
              if "." not in run["info"]["run_name"]]
    equal([{m["key"]: m["value"] for m in metrics if not m["key"].startswith("system/")}
           for metrics in trials],
          [{"loss": value, "size": 2} for value in values])


def confirmed(lab):
    """The best trials run again after the sweep, and only as often as is missing."""
    sweep(lab, "", "echo loss=$(($1 * 1000 + WINNOW_SEED % 7))\n")
    words = ("confirm", "s", "-k", "2", "--repeats", "3", "-q")
    rows = json.loads(lab.winnow(*words, "-o", "json").out)
    equal([(row["runs"], row["verdict"]) for row in rows], [(3, "best"), (3, "worse")])
    equal(lab.json("best", "s")["runs"], 4)
    equal(json.loads(lab.winnow(*words, "-o", "json").out), rows)
    equal(lab.json("ls")[0]["state"], "finished")
    lab.fails("confirm", "s", "--repeats", "40", status=2, says="--repeats at most 31")


NOISY = """sweep: 1
name: noisy
command: >-
  awk -v x={x} -v seed={seed} 'BEGIN {{ srand(seed); rand(); u = rand(); v = rand();
  printf "loss=%.6f\\n", (x - 0.3)^2 + 0.2 * sqrt(-2 * log(1 - u)) * cos(6.2832 * v) }}'
objective: {metric: loss}
space: {x: {float: [0, 2]}}
search: {sampler: gp, seed: 1}
budget: {trials: 40}
"""


def lucky(lab):
    """Where results are noisy, the best value is not taken for the best trial."""
    # one after the other, so that each run of this test sees the same trials
    lab.winnow("run", lab.write("noisy.yaml", NOISY), "--slots", "1")
    best = lab.json("best", "noisy")
    expected = lab.json("best", "noisy", "--expected")
    assert "expected" not in best, best
    assert best["value"] < expected["value"] and expected["expected"] > best["value"], expected
    assert abs(expected["params"]["x"] - 0.3) < 0.3, expected
    said = lab.winnow("best", "noisy").err
    assert f"trial {expected['number']} is expected to be better" in said, said
    likely = lab.json("best", "noisy", "--expected", "-k", "2")
    rows = json.loads(lab.winnow("confirm", "noisy", "-k", "3", "--repeats", "2", "-q",
                                 "-o", "json").out)
    equal({row["trial"] for row in rows}, {best["number"], *(t["number"] for t in likely)})


main(same_metrics, edited_file, stopped_trial, repeated_runs, seen_by_mlflow, confirmed,
     lucky, wrong_use)

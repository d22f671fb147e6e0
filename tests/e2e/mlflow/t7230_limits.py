# SPDX-License-Identifier: Apache-2.0
"""What a trial logs at a limit, beyond it, or under a name in another script is stored, or
the program is told that it is refused; and nothing of it keeps the rest from arriving."""

import sys

from lab import equal, main, repo

NAME_MAX, PARAM_MAX, TAG_MAX = 250, 6000, 8000
WIDE = "句𝔸é"  # three, four and two bytes
NAMES = ["准确率", "Größe/µ", "точность top-1", "metric-" + "名" * (NAME_MAX - 7)]

TRIAL = """
import json, os, sys
sys.path.insert(0, {here!r})
os.environ.setdefault("WINNOW_UNDER_TEST", "")
from mlflow_http import Client
client = Client(os.environ["MLFLOW_TRACKING_URI"], os.environ["MLFLOW_TRACKING_TOKEN"])
run = os.environ["MLFLOW_RUN_ID"]
{body}
print("objective=1")
"""
SWEEP = """sweep: 1
name: limits
command: [{python}, trial.py]
objective: {{metric: objective}}
space: {{x: {{int: [1, 9]}}}}
budget: {{trials: 1}}
"""


def text(chars):
    return (WIDE * chars)[:chars]


def run(lab, body, **values):
    """Runs a trial that does this; gives what is shown of it."""
    here = repo("tests/lib")
    head = "".join("%s = %r\n" % item for item in values.items())
    lab.write("trial.py", TRIAL.format(here=here, body=head + body))
    sweep = lab.write("sweep.yaml", SWEEP.format(python=sys.executable))
    lab.winnow("run", sweep, "-q")
    return lab.json("show", "limits/0")


def points(lab):
    return {m["key"]: m["value"] for m in lab.json("metrics", "limits/0")}


def test_texts_at_their_limit(lab):
    shown = run(lab, """
client.post("runs/log-parameter", run_id=run, key="p", value=param)
client.post("runs/log-parameter", run_id=run, key="longer", value=param + "x")
client.post("runs/set-tag", run_id=run, key="t", value=tag + "x")
client.post("runs/update", run_id=run, run_name=tag + "x")
client.post("runs/log-batch", run_id=run, params=[dict(key=name, value="v")],
            tags=[dict(key=name, value=tag)])
client.refused("POST", "runs/log-parameter", "INVALID_PARAMETER_VALUE", run_id=run,
               key=name + "x", value="v")
""", param=text(PARAM_MAX), tag=text(TAG_MAX), name=NAMES[-1])
    equal(shown["params"]["p"], text(PARAM_MAX))
    equal(shown["params"]["longer"], text(PARAM_MAX))
    equal(shown["params"][NAMES[-1]], "v")
    equal(shown["tags"]["t"], text(TAG_MAX))
    equal(shown["tags"][NAMES[-1]], text(TAG_MAX))
    equal(shown["tags"]["mlflow.runName"], text(TAG_MAX))


def test_names_in_any_script(lab):
    run(lab, """
for i, name in enumerate(names):
    client.post("runs/log-metric", run_id=run, key=name, value=i, timestamp=1, step=1)
client.refused("POST", "runs/log-metric", "INVALID_PARAMETER_VALUE", run_id=run,
               key="a\\nb", value=1, timestamp=1)
print("损失=0.25 step=3")
print(json.dumps({"召回率": 0.5, "mAP50-95(B)": 0.75}))
""", names=NAMES)
    found = points(lab)
    for i, name in enumerate(NAMES):
        equal(found[name], i, name)
    equal([found["损失"], found["召回率"], found["mAP50-95(B)"]], [0.25, 0.5, 0.75])
    for key in "准确率", "`mAP50-95(B)`":
        equal(len(lab.json("runs", "--filter", "metrics.%s >= 0" % key)), 1, key)
    table = lab.winnow("metrics", "limits/0").out
    assert "准确率" in table and "mAP50-95(B)" in table, table


def test_a_run_that_is_made_with_tags(lab):
    shown = run(lab, """
client.refused("POST", "runs/create", "INVALID_PARAMETER_VALUE", experiment_id="0",
               tags=[dict(key="a\\nb", value="v")])
client.post("runs/create", experiment_id="0", run_name=long,
            tags=[dict(key="t", value=long)])
""", long=text(TAG_MAX + 9))
    equal(shown["tags"]["t"], text(TAG_MAX))


def test_more_names_than_a_report_has(lab):
    run(lab, """
for first in range(0, 3000, 1000):
    client.post("runs/log-batch", run_id=run, metrics=[
        dict(key="class/%d" % i, value=i, timestamp=1, step=0)
        for i in range(first, first + 1000)])
""")
    found = points(lab)
    equal([i for i in range(3000) if found.get("class/%d" % i) != i], [])


main(test_texts_at_their_limit, test_names_in_any_script, test_a_run_that_is_made_with_tags,
     test_more_names_than_a_report_has)

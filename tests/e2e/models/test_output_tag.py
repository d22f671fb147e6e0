# SPDX-License-Identifier: Apache-2.0
"""Versions that release b2170098 registered keep their output."""

import json
import subprocess
import sys

from lab import equal, main

TRAIN = """import numpy, xgboost
x = numpy.arange(40.0).reshape(-1, 1)
model = xgboost.XGBClassifier(n_estimators=3, n_jobs=1).fit(x, (x[:, 0] > 20) * 1)
model.save_model("risk.json")
print(model.predict_proba([[1], [30]])[:, 1].tolist())
"""


def output_tag(lab):
    """The migration that sets the tag is tested with v4-tracked.db."""
    trained = subprocess.run([sys.executable, "-c", TRAIN], cwd=lab.folder,
                             capture_output=True, text=True)
    if "ModuleNotFoundError" in trained.stderr:
        print("skipped: python3-xgboost or python3-sklearn is not installed")
        return
    probabilities = [round(value, 5) for value in json.loads(trained.stdout)]
    _, endpoint = lab.coordinator()
    lab.agent(endpoint, "agent", "--slots", "2")
    lab.write("rows.csv", "x\n1\n30\n")
    lab.write("held.csv", "x,y\n1,0\n30,1\n")
    # As that release registered a single file.
    lab.write("MLmodel", "flavors:\n"
              "  python_function: {loader_module: mlflow.xgboost, data: risk.json}\n"
              "  xgboost: {data: risk.json, model_class: xgboost.core.Booster}\n")
    subprocess.run("mkdir m && mv MLmodel risk.json m", shell=True, cwd=lab.folder, check=True)
    for _ in range(2):
        lab.winnow("models", "add", "risk", "./m")

    def score():
        out = lab.winnow("score", "risk/1", "rows.csv", "-q", "--env", "system", "--replicas", "1",
                         "--connect", endpoint).out
        return [round(float(line.split(",")[1]), 5) for line in out.splitlines()[1:]]

    def baseline():
        return lab.json("models", "check", "risk/2", "--against", "1", "--data", "held.csv",
                        "--label", "y", "--env", "system", "-q")["against"]

    equal(score(), [0, 1])
    lab.winnow("models", "tag", "risk/1", "winnow.output=booster")
    equal(score(), probabilities)
    tagged = baseline()
    assert "log_loss" in tagged["metrics"], tagged
    equal(baseline()["run_id"], tagged["run_id"])
    lab.winnow("models", "tag", "risk/1", "--unset", "winnow.output")
    equal(score(), [0, 1])
    assert "log_loss" not in baseline()["metrics"]


main(output_tag)

# SPDX-License-Identifier: Apache-2.0
"""Models with agents, coordinators and versions of release b2170098."""

import json
import re
import socket
import subprocess
import sys
import threading

from lab import equal, main, wait_for

# Field 23 of Hello, `rules`, which is 3 for that release's agents. It follows the program's
# version, unlike the same bytes at the start of a report that is 184 bytes long.
OLD_AGENT = (rb"(?s)(winnow \d+\.\d+\.\d+.*\xb8\x01)[\x0a-\x7f]", b"\\1\x03")
# An endpoint that its coordinators do not have.
OLD_COORDINATOR = (b"WHOAMI", b"WHOAMX")
ECHO = """flavors: {command: {run: cat, rows: json}}
signature: {inputs: [{name: x, type: double}]}
"""
TRAIN = """import numpy, xgboost
x = numpy.arange(40.0).reshape(-1, 1)
model = xgboost.XGBClassifier(n_estimators=3, n_jobs=1).fit(x, (x[:, 0] > 20) * 1)
model.save_model("risk.json")
print(model.predict_proba([[1], [30]])[:, 1].tolist())
"""


def relay(endpoint, replacement):
    """An endpoint that forwards to another, and replaces a pattern on the way there."""
    listener = socket.create_server(("127.0.0.1", 0))

    def forward(source, target, old=b"", new=b""):
        try:
            while data := source.recv(1 << 16):
                target.sendall(re.sub(old, new, data))
            target.shutdown(socket.SHUT_WR)
        except OSError:
            pass  # a peer has exited

    def accept():
        while True:
            near = listener.accept()[0]
            far = socket.create_connection(("127.0.0.1", int(endpoint.rsplit(":", 1)[1])))
            for args in ((near, far, *replacement), (far, near)):
                threading.Thread(target=forward, args=args, daemon=True).start()

    threading.Thread(target=accept, daemon=True).start()
    return f"tcp://127.0.0.1:{listener.getsockname()[1]}"


def check_on_an_old_agent(lab):
    _, endpoint = lab.coordinator()
    lab.write("m/MLmodel", ECHO)
    lab.write("rows.csv", "x,y\n1,1\n0,0\n1,0\n0,0\n")
    for _ in range(2):
        lab.winnow("models", "add", "m", "./m")
    lab.winnow("models", "alias", "m/1", "champion")
    check = ("models", "check", "m/2", "--data", "rows.csv", "-q", "-o", "json",
             "--connect", endpoint)
    # The agent connects only when the check is already waiting.
    waiting = lab.start(*check, "--against", "champion", "--require", "accuracy >= champion")
    waiting.wait_err("has no agent")
    lab.agent(relay(endpoint, OLD_AGENT), "old", "--slots", "1")
    equal(waiting.wait(), 0)
    found = json.loads(waiting.out())
    equal((found["metrics"]["accuracy"], found["against"]["metrics"]["accuracy"], found["moved"]),
          (0.75, 0.75, True))
    assert "its agents are outdated" in waiting.err(), waiting.err()
    lab.fails(*check, "--require", "rmse < 1", says=["rmse was not measured", "outdated"])
    lab.fails(*check, "--pos-label", "0", status=1, says="too old")
    lab.fails("models", "importance", "m/2", "--data", "rows.csv", "-q", status=1, says="too old")
    lab.agent(endpoint, "new", "--slots", "1")
    wait_for("both agents", lambda: len(lab.json("agents")) == 2)
    assert "outdated" not in lab.winnow(*check).out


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

    def score(through):
        out = lab.winnow("score", "risk/1", "rows.csv", "-q", "--env", "system", "--replicas", "1",
                         "--connect", through).out
        return [round(float(line.split(",")[1]), 5) for line in out.splitlines()[1:]]

    def baseline():
        return lab.json("models", "check", "risk/2", "--against", "1", "--data", "held.csv",
                        "--label", "y", "--env", "system", "-q")["against"]

    equal(score(relay(endpoint, OLD_COORDINATOR)), probabilities)
    lab.winnow("models", "tag", "risk/1", "winnow.output=booster")
    equal(score(endpoint), probabilities)
    tagged = baseline()
    assert "log_loss" in tagged["metrics"], tagged
    equal(baseline()["run_id"], tagged["run_id"])
    lab.winnow("models", "tag", "risk/1", "--unset", "winnow.output")
    equal(score(endpoint), [0, 1])
    assert "log_loss" not in baseline()["metrics"]


main(check_on_an_old_agent, output_tag)

# SPDX-License-Identifier: Apache-2.0
"""`serve --watch` and `score --watch` store their samples as runs."""

import glob
import http.client
import json
import os
import re
import shutil

from lab import TIMEOUT_S, equal, main, wait_for

MLMODEL = """flavors: {command: {run: sh predict.sh}}
signature: {inputs: '[{"type": "long", "name": "COLUMN", "required": true}]'}
"""
# Prints its input, so that a prediction shows what the model got.
PREDICT = 'while read -r row; do echo "$row"; done\n'
LONG = "36500d"  # no test sees the end of this window
BIG = 2**64 - 1


def add_version(lab, column="x"):
    lab.write("model/MLmodel", MLMODEL.replace("COLUMN", column))
    lab.write("model/predict.sh", PREDICT)
    lab.winnow("models", "add", "m", lab.path("model"))


def serve(lab, *args, model="m/1", env=None):
    process = lab.start("serve", model, "--http", "127.0.0.1:0", "--web", "none", *args, env=env)
    return process, int(process.wait_out(r"serving \S+ at http://127.0.0.1:(\d+)").group(1))


def send(port, path, body=None, headers=None):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=TIMEOUT_S)
    connection.request("POST" if body else "GET", path, body,
                       {"Content-Type": "application/json", **(headers or {})})
    response = connection.getresponse()
    return response.status, response.read().decode()


def predict(port, *rows):
    status, text = send(port, "/invocations", json.dumps({"dataframe_records": rows}))
    equal(status, 200, text)


def tracking(lab):
    """Starts a coordinator with an agent. Returns a function that posts to its REST API."""
    process, url = lab.tracking()
    lab.agent(process.wait_out(r"ready: (tcp://[0-9.:]+)").group(1), "node", "--slots", "2")

    def post(path, **request):
        status, text = send(int(url.split(":")[-1]), "/api/2.0/mlflow/" + path, json.dumps(request))
        equal(status, 200, text)
        return json.loads(text)
    return post


def windows(lab):
    done = lab.winnow("runs", "--experiment", "winnow-monitoring/m", "-o", "json", status=None)
    return json.loads(done.out) if done.status == 0 else []


def stored(lab, window):
    """The lines of all files of a window, by directory."""
    shutil.rmtree(lab.path("files"), ignore_errors=True)
    lab.winnow("artifacts", window["run_id"], "--to", lab.path("files"))
    lines = {"rows": [], "profiles": []}
    for path in glob.glob(lab.path("files", "*", "*.jsonl")):
        with open(path, encoding="utf-8") as file:
            lines[os.path.basename(os.path.dirname(path))] += map(json.loads, list(file)[1:])
    return lines


def servers_share_a_window(lab):
    add_version(lab)
    _, endpoint = lab.coordinator()
    lab.agent(endpoint, "node", "--slots", "3")
    options = ("--watch", LONG, "--id", "order")
    (local, one), (remote, two) = serve(lab, *options), serve(lab, *options, "--connect", endpoint)
    predict(one, {"order": BIG, "x": 1}, {"order": 5, "x": 2})
    predict(two, {"order": str(BIG), "x": 1}, {"x": 3})
    equal(send(one, "/invocations", '{"dataframe_records": [{"order": 6}]}')[0], 400)
    assert 'monitored_rows_total{model="m/1"} 2' in send(one, "/metrics")[1]
    local.signal(15)
    remote.end()
    local.wait()
    assert "no value in the --id column" in remote.err(), remote.err()
    assert "monitoring of" not in local.err() + remote.err(), local.err() + remote.err()
    window, = windows(lab)
    equal([window["metrics"][key] for key in ("rows_seen", "rows_sampled", "sampling_rate")],
          [4, 3, 1])
    rows = stored(lab, window)["rows"]
    equal({(row.get("id"), row["input"]["x"]) for row in rows},
          {(str(BIG), 1), ("5", 2), (None, 3)})
    assert all(row["prediction"] == row["input"] for row in rows), rows


def versions_and_profiles(lab):
    """Short windows end, also when the signature changes. A profile has no rows."""
    add_version(lab)
    add_version(lab, "y")
    lab.winnow("models", "alias", "m/1", "live")
    server, port = serve(lab, "--watch", "1s", "--keep", "profile", "--id", "order", model="m@live")
    predict(port, {"order": "secret-id", "x": 987654321})
    lab.winnow("models", "alias", "m/2", "live")
    server.wait_err("now serving m/2")
    predict(port, {"y": 1}, {"y": 2})
    wait_for("the first window's end", lambda: "finished" in json.dumps(windows(lab)).lower())
    server.end()
    found = windows(lab)
    equal({w["tags"]["winnow.window.version"]: w["metrics"]["rows_seen"] for w in found},
          {"1": 1, "2": 2})
    equal([len(lines) for lines in stored(lab, found[0]).values()], [0, 1])
    for path in filter(os.path.isfile, glob.glob(lab.home + "/**", recursive=True)):
        with open(path, "rb") as file:
            assert not re.search(b"secret-id|987654321", file.read()), path


def scored_files(lab):
    add_version(lab)
    post = tracking(lab)
    rows = lab.write("rows.csv", "order,x\n007,1\n8,2\n")
    score = ["score", "m/1", "--http", "none", "--replicas", "1", "--watch", "--id", "order"]
    # The output of a run that stopped is not resumed, and the same file is the same window.
    lab.winnow(*score, lab.write("bad.csv", "order,x\n007,1\n8,a\n"), "-o", "out.csv", status=2)
    equal(windows(lab), [])
    lab.winnow(*score, rows, "-o", "out.csv", "--keep", "profile")
    equal(stored(lab, windows(lab)[0])["rows"], [])
    lab.winnow(*score, rows)
    window, = windows(lab)
    equal(window["metrics"]["rows_seen"], 2)
    equal({row["id"]: row["input"] for row in stored(lab, window)["rows"]},
          {"007": {"x": 1}, "8": {"x": 2}})

    post("runs/set-tag", run_id=window["run_id"], key="winnow.window.expires", value="1")
    lab.winnow(*score, lab.write("other.csv", "order,x\n9,1\n"))
    equal(len(windows(lab)), 2)
    equal(lab.json("artifacts", window["run_id"]), [], "expired rows")
    lab.fails(*score[:-1], "other", rows, says="no column 'other'")
    lab.fails("score", "./model", rows, "--watch", says="needs a registered model")


def storage_fails(lab):
    """Serving continues, and the rows are saved once that is possible."""
    add_version(lab)
    post = tracking(lab)
    experiment = post("experiments/create", name="winnow-monitoring/m")
    post("experiments/delete", **experiment)
    server, port = serve(lab, "--watch", "1s", "--no-auth", env={"WINNOW_SERVE_TOKEN": " t\n"})
    body, token = '{"inputs": {"x": 1}}', {"Authorization": "Bearer t"}
    equal([send(port, "/invocations", body, h)[0] for h in (None, token)], [401, 200])
    server.wait_err("monitoring of m/1: .*; serving continues")
    equal(send(port, "/invocations", body, token)[0], 200)
    assert re.search(r"failed_saves_total\S+ [1-9]", send(port, "/metrics", None, token)[1])
    post("experiments/restore", **experiment)
    server.end()
    equal(sum(window["metrics"]["rows_seen"] for window in windows(lab)), 2)


def open_to_everybody(lab):
    add_version(lab)
    _, port = serve(lab, "--no-auth")
    equal(send(port, "/version", None, {"Host": "model.example"})[0], 200)


if __name__ == "__main__":
    main(servers_share_a_window, versions_and_profiles, scored_files, storage_fails,
         open_to_everybody)

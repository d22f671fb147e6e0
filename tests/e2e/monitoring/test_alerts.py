# SPDX-License-Identifier: Apache-2.0
"""Drift alerts of `score` and of several servers, their notifications and gauges."""

import http.client
import http.server
import json
import os
import re
import threading
import time

from lab import TIMEOUT_S, equal, main, wait_for

# Its name would break a Prometheus label, mention a chat's members and run a command.
COLUMN = '@all "x" \\ $(touch ran)'
MLMODEL = f"""flavors:
  command: {{run: 'while read -r id row; do echo "$id 1"; done', rows: id+json}}
signature:
  inputs: '{json.dumps([{"name": COLUMN, "type": "double"}])}'
"""


def rows(shift, count=400):
    """Uniform, so the gap between two such samples is the difference of their shifts."""
    return [{COLUMN: shift + (i + 0.5) / count} for i in range(count)]


def write_rows(lab, name, records):
    return lab.write(name, "".join(json.dumps(record) + "\n" for record in records))


def register(lab):
    lab.write("model/MLmodel", MLMODEL)
    lab.winnow("models", "add", "m", "./model")
    write_rows(lab, "held-out.jsonl", [{**row, "y": 1} for row in rows(0, 1000)])
    lab.winnow("models", "check", "m/1", "--data", "held-out.jsonl", "--http", "none")


def receiver(failures=0):
    """A webhook that first fails that many times: its URL, and the accepted bodies."""
    bodies, statuses = [], [500] * failures

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            if not statuses:
                bodies.append(body)
            self.send_response(statuses.pop() if statuses else 200)
            self.send_header("Content-Length", "0")
            self.end_headers()

        def log_message(self, *args):
            pass

    server = http.server.HTTPServer(("127.0.0.1", 0), Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return f"http://127.0.0.1:{server.server_port}/hook", bodies


def scored_files(lab):
    register(lab)
    url, bodies = receiver()

    def score(shift, *args):
        name = write_rows(lab, f"rows{shift}.jsonl", rows(shift))
        process = lab.start("score", "m/1", name, "--http", "none", "--replicas", "1", "--watch",
                            "-o", "out.jsonl", "--notify-url", "$HOOK", *args, env={"HOOK": url})
        equal(process.wait(), 0, process.err())
        return process.err()

    # The first of two drifting windows drifts only by the requirement.
    err = score(0.05, "--require", "gap < 0.03")
    assert "have drifted" in err and "alert:" not in err, err
    # The detached command can finish only after `score` has exited.
    detached = 'until [ -e go ]; do sleep 0.1; done; { cat; echo " $WINNOW_COLUMN"; } >>started'
    err = score(0.18, "--on-drift", f"timeout 60 sh -c '{detached}'",
                "--notify-command", "cat >>notified")
    assert "alert: m/1: drift in @all" in err, err
    lab.write("go", "")
    notified = json.loads(lab.read("notified"))
    equal([notified[key] for key in ("event", "model", "version", "column", "columns", "rows")],
          ["drift", "m", 1, COLUMN, 1, 400])
    assert abs(notified["gap"] - 0.18) < 0.01, notified
    wait_for("the detached command", lambda: lab.lines("started")[-1:] and
             lab.read("started").endswith(COLUMN + "\n"))
    equal(json.JSONDecoder().raw_decode(lab.read("started"))[0], notified)
    equal(lab.json("models", "show", "m/1")["tags"]["winnow.drift.alert"], notified["text"])
    assert "alert:" not in score(0.5)
    score(0)
    assert "alert:" in score(0.6)
    assert "@\u200ball" in bodies[-1]["text"] and bodies[-1]["column"] == COLUMN, bodies
    assert not os.path.exists(lab.path("ran"))


def undelivered(lab):
    """The next process sends an alert again, only to the target that missed it, and once."""
    register(lab)
    for shift, delivered in (0.5, 0), (0.6, 1), (0.7, 1):
        lab.winnow("score", "m/1", write_rows(lab, "rows.jsonl", rows(shift)), "--http", "none",
                   "--watch", "--notify-command", "test -e up && echo x >>late",
                   "--notify-command", "echo x >>early")
        equal((len(lab.lines("early")), len(lab.lines("late"))), (1, delivered))
        lab.write("up", "")


def files_together(lab):
    """Files that finish together raise one alert, and windows respect the quota."""
    _, endpoint = lab.coordinator("tcp://127.0.0.1:*", "--artifact-quota", "300KiB")
    lab.agent(endpoint, "agent", "--slots", "4")
    register(lab)

    def score(name, records):
        return lab.start("score", "m/1", write_rows(lab, name, records), "--http", "none",
                         "--replicas", "1", "--watch", "-o", "out-" + name)

    processes = [score(f"{shift}.jsonl", rows(shift)) for shift in (0.5, 0.6, 0.7)]
    equal([process.wait() for process in processes], [0, 0, 0])
    equal(sum("alert:" in process.err() for process in processes), 1)
    large = score("large.jsonl", rows(0, 3000))
    equal((large.wait(), len(lab.lines("out-large.jsonl"))), (1, 3000))
    assert "monitoring failed: the quota of 300KiB" in large.err(), large.err()
    lab.write("model/weights", "x" * 400_000)
    for name in "m", "new":
        assert "quota of 300KiB" in lab.winnow("models", "add", name, "./model", status=1).err
    equal([model["name"] for model in lab.json("models", "ls")], ["m"])
    lab.winnow("models", "rm", "m/1")
    equal([(report["verdict"], report["stored"]) for report in
           lab.json("models", "drift", "m", "-n", "9")], [("drift", True)] * 3)


def call(port, path, body=None):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=TIMEOUT_S)
    connection.request("POST" if body else "GET", path, body and json.dumps(body),
                       {"Content-Type": "application/json"})
    response = connection.getresponse()
    text = response.read().decode()
    equal(response.status, 200, text)
    return text


def several_servers(lab):
    """Each target gets one alert, also if only one server has it, and none after a restart."""
    lab.agent(lab.coordinator()[1], "agent", "--slots", "4")
    register(lab)
    url, bodies = receiver(failures=1)

    def serve(*args, version="m/1"):
        server = lab.start("serve", version, "--http", "127.0.0.1:0", "--web", "none", "--watch",
                           "1s", "--notify-url", url, *args)
        return server, int(server.wait_out(r"serving \S+ at http://127.0.0.1:(\d+)").group(1))

    def drift(port, shift):
        call(port, "/invocations", {"dataframe_records": rows(shift)})
        label = re.escape(json.dumps(COLUMN))
        gauge = rf'winnow_serve_drift_gap{{model="m/1",window="last",column={label}}} (\S+)'
        wait_for("the gauge", lambda: [gap for gap in re.findall(gauge, call(port, "/metrics"))
                                       if abs(float(gap) - shift) < 0.01])
        assert 'winnow_serve_drift_alerting{model="m/1"} 1\n' in call(port, "/metrics")

    first, second = serve(), serve("--notify-command", "echo >>notified")
    call(second[1], "/invocations", {"dataframe_records": rows(0.5)})
    drift(first[1], 0.5)
    drift(second[1], 0.5)
    wait_for("the retried notification", lambda: bodies)
    equal([first[0].end(), second[0].end()], [0, 0])
    third = serve()
    drift(third[1], 0.7)
    equal(third[0].end(), 0)
    equal((len(bodies), len(lab.lines("notified"))), (1, 1))

    # Without a reference, a server warns before any request, and has no gauge.
    lab.winnow("models", "add", "m", "./model")
    server, port = serve(version="m/2")
    wait_for("the warning", lambda: "drift is not evaluated" in server.err())
    assert "drift_alerting" not in call(port, "/metrics")
    equal(server.end(), 0)


def outage(lab):
    """Windows that ended while they could not be saved are decided in order."""
    coordinator, endpoint = lab.coordinator()
    lab.agent(endpoint, "agent", "--slots", "2")
    register(lab)
    server = lab.start("serve", "m/1", "--http", "127.0.0.1:0", "--web", "none", "--watch", "1s",
                       "--connect", endpoint)
    port = int(server.wait_out(r"serving \S+ at http://127.0.0.1:(\d+)").group(1))
    coordinator.kill()
    # Two episodes. The first is too small to alert without its predecessor.
    shifts = [0.17, 0.17, 0.17, 0, 0.5, 0.5]
    for shift in shifts:
        call(port, "/invocations", {"dataframe_records": rows(shift)})
        time.sleep(1 - time.time() % 1)
    lab.coordinator(endpoint)

    def alerts():
        runs = lab.json("runs", "--experiment", "winnow-monitoring/m", "--filter",
                        "metrics.`drift.alert` >= 0", "--order-by", "start_time")
        return len(runs) == len(shifts) and [run["metrics"]["drift.alert"] for run in runs]

    equal(wait_for("the decisions", alerts), [0, 1, 0, 0, 1, 0])
    equal(server.end(), 0)


main(scored_files, undelivered, files_together, several_servers, outage)

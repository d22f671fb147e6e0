# SPDX-License-Identifier: Apache-2.0
"""Model commands outlive the coordinator that they attached to, and leave only logs behind."""

import http.client
import json
import os
import signal
import socket
import sys

from lab import TIMEOUT_S, equal, grid, main, wait_for

MLMODEL = """flavors:
  command: {run: exec sh model.sh, rows: json}
signature:
  inputs: '[{"name": "x", "type": "double"}]'
"""
# It predicts one number, and cannot start while the file `hold` exists.
SCRIPT = """echo loaded {name} >&2
touch '{lab}/{name}.started'
while [ -e '{lab}/{name}.hold' ]; do sleep 0.05; done
while read -r row; do echo {value}; done
"""
NO_WEB = ("--http", "none")
TAKES_OVER = "taking over"


def model(lab, name, value=1, held=False):
    lab.write(f"{name}/MLmodel", MLMODEL)
    lab.write(f"{name}/model.sh", SCRIPT.format(name=name, value=value, lab=lab.folder))
    lab.write("rows.csv", "x,y\n1,1\n2,1\n")
    if held:
        lab.write(f"{name}.hold", "")
    return f"./{name}"


def wait_started(lab, name):
    wait_for(f"the model {name}", lambda: os.path.exists(lab.path(f"{name}.started")))


def serve(lab, what, *args):
    process = lab.start("serve", what, "--http", "127.0.0.1:0", "--web", "none", *args)
    return process, int(process.wait_out(r"serving \S+ at http://127.0.0.1:(\d+)").group(1))


def request(port, method, path, body=None):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=TIMEOUT_S)
    connection.request(method, path, body, {"Content-Type": "application/json"})
    response = connection.getresponse()
    return response.status, response.read().decode()


def predict(port):
    status, text = request(port, "POST", "/invocations", '{"inputs": {"x": [1]}}')
    equal(status, 200, text)
    return json.loads(text)["predictions"][0]


def start_run(lab):
    """A sweep that holds the home until the file `end` exists."""
    script = f"echo >>starts; until [ -e '{lab.path('end')}' ]; do sleep 0.05; done; echo value=1"
    before = len(lab.lines("starts"))
    run = lab.start("run", lab.write("s.yaml", grid("s", 1, 1, script)), "--slots", "4",
                    "--cpus", "4", *NO_WEB)
    wait_for("the trial", lambda: len(lab.lines("starts")) > before)
    return run


def several_attached(lab):
    """The run finishes under a server, a score and a check, which then outlive each other."""
    lab.winnow("models", "add", "m", model(lab, "checked", held=True))
    run = start_run(lab)
    server, port = serve(lab, model(lab, "served", 7))
    score = lab.start("score", model(lab, "scored", 5, held=True), "rows.csv", "--replicas", "1",
                      *NO_WEB)
    check = lab.start("models", "check", "m/1", "--data", "rows.csv", "-o", "json", *NO_WEB)
    wait_started(lab, "scored")
    wait_started(lab, "checked")
    lab.write("end", "")
    equal(run.wait(), 0)
    equal(predict(port), 7)
    os.remove(lab.path("scored.hold"))
    equal(score.wait(), 0)
    equal(score.out().splitlines()[1:], ["1,1,5", "2,1,5"])
    os.remove(lab.path("checked.hold"))
    equal(check.wait(), 0)
    equal(json.loads(check.out())["metrics"]["rows"], 2)
    equal(predict(port), 7)
    equal(server.end(), 0)
    equal([sweep["name"] for sweep in lab.json("ls") if sweep["state"] == "running"], [])


def killed_and_back(lab):
    """The server replaces a coordinator with agents, and leaves its sweeps alone."""
    coordinator, endpoint = lab.coordinator()
    agent = lab.agent(endpoint, "a", "--slots", "2", "--cpus", "2")
    lab.winnow("submit", lab.write("s.yaml", grid("s", 1, 1, "sleep 600")))
    wait_for("the trial", lambda: lab.executing("s"))
    server, port = serve(lab, model(lab, "served"))
    coordinator.kill()
    agent.kill()
    server.wait_err(TAKES_OVER)
    wait_for("its own worker", lambda: any(
        trial["attempts"] > 1 for trial in lab.json("trials", "serve-served")), 90)
    equal(predict(port), 1)
    assert lab.json("show", "s")["interrupted"]
    lab.coordinator()
    equal(predict(port), 1)
    assert not lab.json("show", "s").get("interrupted")


def ping_and_connect(lab):
    """With --connect nobody takes over. /ping follows the workers, not the coordinator."""
    coordinator, endpoint = lab.coordinator()
    agent = lab.agent(endpoint, "a")
    server, port = serve(lab, model(lab, "served"), "--connect", endpoint)
    coordinator.kill()
    server.wait_err("lost the coordinator: .*trying again")
    equal(request(port, "GET", "/ping")[0], 200)
    agent.kill()
    wait_for("503", lambda: request(port, "GET", "/ping")[0] == 503)
    equal(request(port, "GET", "/health")[0], 503)
    lab.coordinator(endpoint)
    server.wait_err("no worker is running.*has no agent")
    lab.agent(endpoint, "a")
    server.wait_err("the coordinator is back")
    wait_for("200", lambda: request(port, "GET", "/ping")[0] == 200)
    equal(predict(port), 1)
    assert TAKES_OVER not in server.err(), server.err()


def early_requests(lab):
    """They wait for the first worker. One client gives up meanwhile."""
    with socket.create_server(("127.0.0.1", 0)) as probe:
        port = probe.getsockname()[1]
    lab.start("serve", model(lab, "slow", held=True), f"--http=127.0.0.1:{port}", "--web=none")
    wait_started(lab, "slow")
    clients = [http.client.HTTPConnection("127.0.0.1", port, timeout=TIMEOUT_S) for _ in range(2)]
    for client in clients:
        client.request("POST", "/invocations", '{"inputs": {"x": [1]}}',
                       {"Content-Type": "application/json"})
    equal(request(port, "GET", "/ping")[0], 503)
    clients[0].close()
    os.remove(lab.path("slow.hold"))
    equal(json.load(clients[1].getresponse()), {"predictions": [1]})


# Each notes when it has been loading for 3 s. The second waits for a thread, as Java's does.
LOADS = ("sleep 3; touch ../late; while [ -e ../hold ]; do sleep 0.05; done",
         f"""{sys.executable} -c 'import os, threading, time
def load(late=time.monotonic() + 3):
    while os.path.exists("../hold"):
        if time.monotonic() > late: open("../late", "w").close()
threading.Thread(target=load).start()'""")


def slow_model(lab, name, value, load):
    path = model(lab, name, value)
    lab.write(f"{name}/model.sh", f"cd '{lab.path(name)}'\n{load}\n" + lab.read(f"{name}/model.sh"))
    lab.write("hold", "")
    return path


def wait_late(lab):
    wait_for("a long start", lambda: os.path.exists(lab.path("late")))
    os.remove(lab.path("late"))


def slow_start(lab):
    """A model without an input example is not ready while it loads, however long that takes."""
    lab.winnow("models", "add", "m", slow_model(lab, "one", 1, LOADS[0]))
    with socket.create_server(("127.0.0.1", 0)) as probe:
        port = probe.getsockname()[1]
    server = lab.start("serve", "m/latest", f"--http=127.0.0.1:{port}", "--web=none")
    wait_late(lab)
    equal(request(port, "GET", "/ping")[0], 503)
    os.remove(lab.path("hold"))
    equal(predict(port), 1)
    lab.winnow("models", "add", "m", slow_model(lab, "two", 2, LOADS[1]))
    wait_late(lab)
    assert "now serving m/2" not in server.err(), server.err()
    equal(predict(port), 1)
    os.remove(lab.path("hold"))
    server.wait_err("now serving m/2")
    equal(predict(port), 2)


def polling_model(lab):
    """It never waits for input, and is served all the same."""
    path = model(lab, "polls")
    lab.write("polls/model.sh", f"""exec {sys.executable} -uc 'import os, select, time
while True:
    time.sleep(0.2)
    if select.select([0], [], [], 0)[0]: print("4\\n" * os.read(0, 9999).count(10), end="")'""")
    _, port = serve(lab, path)
    equal(predict(port), 4)
    assert "does not appear to wait for input" in lab.winnow("logs", "serve-polls").out


def sleeping_helpers(lab):
    """Neither a background command nor a thread beside the reader keeps a model loading."""
    threads = f"""exec {sys.executable} -uc 'import sys, threading, time
threading.Thread(target=lambda: [print(4) for _ in sys.stdin]).start()
while threading.active_count() > 1: time.sleep(0.5)'"""
    for name, script in (("background", "sleep 600 >&2 & sed -u 's/.*/4/'; kill $!"),
                         ("threads", threads)):
        path = model(lab, name)
        lab.write(f"{name}/model.sh", script)
        _, port = serve(lab, path)
        equal(predict(port), 4)
        assert "does not appear" not in lab.winnow("logs", f"serve-{name}").out


def registered_again(lab):
    """m/1 is replaced between two polls of the server."""
    _, endpoint = lab.coordinator()
    lab.agent(endpoint, "a", "--slots", "2")
    lab.winnow("models", "add", "m", model(lab, "same", 1))
    server, port = serve(lab, "m/1", "--connect", endpoint)
    equal(predict(port), 1)
    server.signal(signal.SIGSTOP)
    lab.winnow("models", "rm", "m")
    lab.winnow("models", "add", "m", model(lab, "same", 2))
    server.signal(signal.SIGCONT)
    server.wait_err("now serving m/1")
    equal(predict(port), 2)
    series = [line.rsplit(" ", 1)[0] for line in request(port, "GET", "/metrics")[1].splitlines()
              if not line.startswith("#")]
    equal(len(series), len(set(series)))
    equal([trial["params"] for trial in lab.json("trials", "serve-m")], [{"replica": 1}])


def slots_are_full(lab):
    """Nothing waits silently for the slot of a server."""
    _, endpoint = lab.coordinator()
    lab.agent(endpoint, "a", "--slots", "1")
    wait_for("the agent", lambda: lab.json("agents"))
    lab.winnow("models", "add", "m", model(lab, "same", 1))
    server, port = serve(lab, "m/1")
    lab.winnow("models", "rm", "m")
    lab.winnow("models", "add", "m", model(lab, "same", 2))
    score = lab.start("score", "m/1", "rows.csv")
    check = lab.start("models", "check", "m/1", "--data", "rows.csv")
    for process in score, check:
        equal(process.wait(), 1)
        assert "hold all slots" in process.err(), process.err()
    server.wait_err("now serving m/1")
    equal(predict(port), 2)
    assert 'trouble{model="m/1"} 0' in request(port, "GET", "/metrics")[1]
    equal(lab.state("check"), "stopped")


def keeps_capacity(lab):
    """A crash, a rollback and a drain do not wait for trials, which never end here."""
    def trouble(value):
        return f'trouble{{model="m/2"}} {value}' in request(port, "GET", "/metrics")[1]

    _, endpoint = lab.coordinator()
    # A server that finds no agent brings its own, with more slots.
    lab.agent(endpoint, "a", "--slots", "2", "--cpus", "2").wait_err("connected to")
    lab.winnow("models", "add", "m", model(lab, "one", 1))
    model(lab, "two", 2)
    lab.write("two/model.sh", f"echo $PPID >'{lab.path('worker')}'\n"
              + SCRIPT.format(name="two", value=2, lab=lab.folder))
    lab.winnow("models", "add", "m", "./two")
    lab.winnow("models", "alias", "m/2", "champion")
    server, port = serve(lab, "m@champion")
    script = f"echo >>'{lab.path('starts')}'; sleep 600"
    lab.winnow("submit", lab.write("s.yaml", grid("s", 3, 3, script)))
    wait_for("a trial", lambda: lab.lines("starts"))
    lab.write("two.hold", "")
    os.kill(int(lab.lines("worker")[0]), signal.SIGKILL)
    server.wait_err("no worker is ready")
    assert trouble(1)
    os.remove(lab.path("two.hold"))
    equal(predict(port), 2)
    assert trouble(0)
    lab.winnow("models", "alias", "m/1", "champion")
    wait_for("the rollback", lambda: predict(port) == 1)
    equal(len(lab.lines("starts")), 1)
    first = lab.json("agents")[0]["id"]
    lab.agent(endpoint, "b", "--slots", "1")
    wait_for("a trial on the new agent", lambda: len(lab.lines("starts")) == 2)
    lab.winnow("drain", first)
    wait_for("the move", lambda: predict(port) == 1 and server.err().count("now serving m/1") == 2)
    equal(server.err().count("no worker is ready"), 1)


def second_server(lab):
    """The default slots leave room for another server and a rolling update."""
    lab.winnow("models", "add", "m", model(lab, "one", 1))
    server, port = serve(lab, "m/latest")
    serve(lab, model(lab, "other"))
    lab.winnow("models", "add", "m", model(lab, "two", 2))
    server.wait_err("now serving m/2")
    equal(predict(port), 2)


def interrupted_check(lab):
    """It leaves nothing to resume."""
    lab.winnow("models", "add", "m", model(lab, "held", held=True))
    check = lab.start("models", "check", "m/1", "--data", "rows.csv", *NO_WEB)
    wait_started(lab, "held")
    check.signal(signal.SIGTERM)
    equal(check.wait(), -signal.SIGTERM)
    equal(lab.state("check"), "stopped")


def logs_are_kept(lab):
    """Scoring displaces neither the logs of other models nor those of its model's servers."""
    _, endpoint = lab.coordinator()
    lab.agent(endpoint, "a")
    server, _ = serve(lab, model(lab, "busy"))
    equal(server.end(), 0)
    served = lab.json("show", "serve-busy")["id"]
    lab.winnow("score", model(lab, "quiet"), "rows.csv", "--replicas", "1")
    for _ in range(11):
        lab.winnow("score", "./busy", "rows.csv", "--replicas", "1")
        wait_for("the workers to exit", lambda: all("end_time" in s for s in lab.json("ls")))
    assert "loaded quiet" in lab.winnow("logs", "serve-quiet").out
    assert "loaded busy" in lab.winnow("logs", served).out
    equal(sum(sweep["name"] == "serve-busy" for sweep in lab.json("ls")), 1 + 10)


def first_model(lab):
    """`models add` creates the home, but not for a mistake."""
    lab.fails("models", "add", "m", "./missing", says="missing")
    lab.fails("models", "add", "m", "last/3", says="no winnow home")
    assert not os.path.exists(lab.home)
    lab.winnow("models", "add", "m", model(lab, "first"))
    equal(lab.winnow("score", "m/1", "rows.csv", *NO_WEB).out.splitlines()[1], "1,1,1")


main(several_attached, killed_and_back, ping_and_connect, registered_again,
     logs_are_kept, first_model, slots_are_full, second_server, interrupted_check, keeps_capacity,
     early_requests, slow_start, polling_model, sleeping_helpers)

# SPDX-License-Identifier: Apache-2.0
"""Ask-and-tell studies through a coordinator, and restarts of either side."""

import concurrent.futures
import json
import os
import subprocess
import sys

from lab import TIMEOUT_S, WINNOW, equal, grid, main, repo, wait_for

OK = {"ok": True}


class Client:
    def __init__(self, lab, *where, trials=3, more=""):
        file = lab.write("s.yaml", "sweep: 1\nname: s\nobjective: {metric: loss}\n"
                         f"space: {{x: {{float: [0, 1]}}}}\nbudget: {{trials: {trials}}}\n{more}")
        self.process = subprocess.Popen([WINNOW, "ask-tell", file, *where], text=True, env=lab.env,
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self(info=True)

    def __call__(self, **request):
        print(json.dumps(request), file=self.process.stdin, flush=True)
        return json.loads(self.process.stdout.readline())

    def end(self):
        self.process.stdin.close()
        equal(self.process.wait(TIMEOUT_S), 0)

    def kill(self):
        self.process.kill()
        self.process.wait()


def results(lab):
    return [(t["state"], t.get("value"), t["attempts"]) for t in lab.json("trials", "s")]


def same_decisions_as_in_memory(lab):
    def search(*where):
        client = Client(lab, *where, trials=14,
                        more="search: {sampler: tpe, seed: 3}\nstop: {pruner: median}\n")
        seen = []
        while "trial" in (trial := client(ask=True)):
            number, x = trial["trial"], trial["params"]["x"]
            stop = any(client(report=number, step=i, value=x)["stop"] for i in range(8))
            equal(client(tell=number, value=x), OK)
            seen.append((x, stop))
        client.end()
        return seen, trial

    _, endpoint = lab.coordinator()
    lab.agent(endpoint, "idle")
    expected = search()
    assert any(stop for _, stop in expected[0]), expected
    equal(search("--connect", endpoint), expected)
    lab.fails("ask-tell", lab.write("g.yaml", grid("g")), "--connect", endpoint, says=["command"])


def only_a_dead_client_loses_its_trials(lab):
    coordinator, endpoint = lab.coordinator("tcp://127.0.0.1:*", "--lease", "2s")
    slow, dead, other = clients = [Client(lab, "--connect", endpoint) for _ in range(3)]
    equal([client(ask=True)["trial"] for client in clients], [0, 1, 2])
    assert "another client" in other(tell=0, value=1)["error"]
    slow(report=0, value=5)
    equal(coordinator.end(), 0)
    dead.kill()
    lab.coordinator(endpoint, "--lease", "2s")
    equal(wait_for("the lease", lambda: other(ask=True).get("trial")), 1)
    equal(other(ask=True), {"wait": "outstanding"})
    equal([slow(tell=0, state="finished"), other(tell=1, value=6), other(tell=2, value=7)],
          [OK] * 3)
    slow.end()
    other.end()
    equal(results(lab), [("finished", 5, 1), ("finished", 6, 2), ("finished", 7, 1)])


def clients_outlive_a_run(lab):
    script = "until test -f go; do sleep 0.05; done; echo value={x}{y}"
    run = lab.start("run", lab.write("g.yaml", grid("g", 2, 2, script)))
    wait_for("a trial", lambda: lab.executing("g"))
    a, b = Client(lab, "--home", lab.home), Client(lab, "--home", lab.home)
    equal([a(ask=True)["trial"], b(ask=True)["trial"]], [0, 1])
    lab.write("go", "")
    equal(run.wait(), 0)
    late = Client(lab, "--home", lab.home)
    equal(late(ask=True)["trial"], 2)
    equal([b(tell=1, value=1), a(tell=0, value=0), late(tell=2, value=2)], [OK] * 3)
    late.end()
    equal(b(ask=True), {"done": "budget"})
    a.end()
    b.end()
    equal(results(lab), [("finished", i, 1) for i in range(3)])


def kills_during_requests(lab):
    evaluated = []

    def work(client):
        while "done" not in (trial := client(ask=True)):
            if "wait" not in trial:
                number = trial["trial"]
                evaluated.append(number)
                equal(client(report=number, value=-1), {"trial": number, "stop": False})
                equal(client(tell=number, value=number), OK)
        client.end()

    coordinator, endpoint = lab.coordinator()
    clients = [Client(lab, "--connect", endpoint, trials=600, more="search: {sampler: random}")
               for _ in range(3)]
    with concurrent.futures.ThreadPoolExecutor(3) as pool:
        done = pool.map(work, clients)
        for _ in range(8):
            goal = min(600, len(evaluated) + 10)
            wait_for("more trials", lambda goal=goal: len(evaluated) >= goal)
            coordinator.kill()
            coordinator, _ = lab.coordinator(endpoint)
        list(done)
    equal(sorted(evaluated), list(range(600)))
    equal([row[:2] for row in results(lab)], [("finished", i) for i in range(600)])


def restarted_client(lab):
    client = Client(lab, "--home", lab.home)
    points = [client(ask=True)["params"] for _ in range(3)]
    client.kill()
    client = Client(lab, "--home", lab.home)
    equal(client(tell=2, value=2), OK)
    equal(client(claim=1)["params"], points[1])
    client.end()
    client = Client(lab, "--home", lab.home)
    equal(client(report=1, value=1), {"trial": 1, "stop": False})
    equal([client(tell=1, state="finished"), client(tell=0, value=0)], [OK] * 2)
    assert "not open" in client(claim=2)["error"]
    client.end()
    equal([row[:2] for row in results(lab)], [("finished", i) for i in range(3)])


def restarted_client_of_a_coordinator(lab):
    lab.coordinator()
    restarted_client(lab)


PYTHON = """
import sys, winnow
where = {"connect": sys.argv[1], "key": sys.argv[2]}
best = winnow.minimize(lambda t: t["x"], {"x": [3, 1, 2]}, name="m", jobs=2, **where)
assert best.value == 1, best
with winnow.Study(home=sys.argv[3], name="a") as a, winnow.Study(home=sys.argv[3], name="b") as b:
    assert (a.ask().number, b.ask().number, a.ask().number) == (0, 0, 1)
with winnow.Study(**where) as study:
    xs = [study.ask().suggest_float("x", 0, 1) for _ in range(2)]
with winnow.Study(**where) as study:
    trial = study.claim(1)
    assert trial.suggest_float("x", 0, 1) == xs[1]
    trial.report(4, 0)
    study.tell(trial, 4)
    study.tell(0, 3)
    assert study.best_params == {"x": xs[0]}, study.best_params
with winnow.Study(**where) as study:
    found = [(t.params, t.value) for t in study.trials]
    assert found == [({"x": xs[0]}, 3), ({"x": xs[1]}, 4)], found
"""


def python_with_a_key(lab):
    lab.winnow("users", "add", "ada")
    lab.winnow("grant", "ada", "RUN")
    lab.winnow("grant", "ada", "EDIT", "experiment:Default")
    key = lab.winnow("keygen", "ada").out.strip()
    _, endpoint = lab.coordinator()
    path = os.path.dirname(WINNOW) + os.pathsep + os.environ["PATH"]
    subprocess.run([sys.executable, "-c", PYTHON, endpoint, key, lab.home], check=True,
                   env={**lab.env, "PYTHONPATH": repo("python"), "PATH": path}, timeout=TIMEOUT_S)


main(same_decisions_as_in_memory, only_a_dead_client_loses_its_trials, clients_outlive_a_run,
     kills_during_requests, restarted_client, restarted_client_of_a_coordinator,
     python_with_a_key)

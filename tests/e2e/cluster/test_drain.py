# SPDX-License-Identifier: Apache-2.0
"""Draining an agent: what runs there ends, nothing follows, also after restarts."""

import json
import urllib.request

from lab import equal, grid, main, wait_for

# Each trial waits until the test lets it end.
SCRIPT = "while ! test -e go-{x}-{y}; do sleep 0.05; done; echo value={x}"


def agents(lab):
    return {agent["id"]: agent for agent in lab.json("agents")}


def post(url, body):
    request = urllib.request.Request(url, json.dumps(body).encode(),
                                     {"Content-Type": "application/json"})
    with urllib.request.urlopen(request) as answer:
        return json.load(answer)


def drained(lab):
    coordinator, endpoint = lab.coordinator()
    for name in ("a", "b"):
        lab.agent(endpoint, name, "--slots", "1")
    wait_for("two agents", lambda: len(agents(lab)) == 2)
    lab.winnow("submit", lab.write("sweep.yaml", grid("s", 2, 4, SCRIPT)))
    wait_for("two trials", lambda: lab.executing() == 2)
    first, second = sorted(agents(lab))
    runs = agents(lab)[first]["trials"]
    equal(len(runs), 1)

    text = lab.winnow("drain", first).out
    assert text == f"{first} accepts no new trials; 1 trial still runs there\n", text
    equal(agents(lab)[first]["state"], "draining")
    trial = lab.json("show", runs[0])["params"]
    lab.write(f"go-{trial['x']}-{trial['y']}", "")
    wait_for("it to be empty", lambda: agents(lab)[first]["state"] == "drained")

    coordinator.kill()
    coordinator, _ = lab.coordinator(endpoint)
    wait_for("both agents", lambda: all(a["connected"] for a in agents(lab).values())
             and len(agents(lab)) == 2)
    for x in (1, 2):
        for y in range(1, 5):
            if (x, y) != (2, 4):
                lab.write(f"go-{x}-{y}", "")
    wait_for("the last trial", lambda: lab.counts()["finished"] == 7)
    equal(agents(lab)[first]["trials"], [])
    equal(agents(lab)[second]["state"], "working")
    explained = lab.winnow("explain").out
    assert f"{first}: 0 of 1 slots taken, 0 by this sweep; drained" in explained, explained

    lab.winnow("drain", second)
    lab.write("go-2-4", "")
    wait_for("the end", lambda: lab.state() == "finished")
    text = lab.winnow("drain", first, "--undo").out
    equal(text, f"{first} accepts trials again\n")
    equal(agents(lab)[first]["state"], "idle")
    lab.fails("drain", "nobody", says="no agent 'nobody'")


def over_http(lab):
    _, url = lab.tracking()
    lab.agent(lab.processes[0].wait_out(r"(tcp://[0-9.:]+)").group(1), "a", "--slots", "1")
    name = wait_for("an agent", lambda: list(agents(lab)))[0]
    path = f"{url}/api/winnow/v1/agents/{name}/drain"
    equal(post(path, {}), {"agent": name, "drained": True, "running": 0})
    equal(post(path, {"undo": True}), {"agent": name, "drained": False, "running": 0})


def nobody_there(lab):
    lab.winnow("run", lab.write("sweep.yaml", grid("s", 1, 1)))
    for args in (["agents"], ["drain", "a"]):
        lab.fails(*args, status=1,
                  says=["no coordinator is running in the home", "no agent is connected"])


main(drained, over_http, nobody_there)

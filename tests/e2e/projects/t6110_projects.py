# SPDX-License-Identifier: Apache-2.0
"""Packaged projects: agents that share nothing with the submitter but a network get them
by themselves, once a machine, also after a cut."""

import os
import re
import subprocess

import hosts
import packed
from lab import equal, grid, main, wait_for

hosts.enter()

SWEEP = grid("packed", 4, 3, "sh ./run.sh {x}{y}", "project: {path: .}\n")


def project(lab, megabytes=0):
    """A program that needs its neighbour, and finds nothing that another trial wrote."""
    lab.write("project/run.sh", 'echo "value=$1 $(cat word) $(pwd)"; test ! -e mine && '
                                'echo "$1" >mine\n')
    lab.write("project/word", "here\n")
    with open(lab.path("project", "data"), "wb") as file:
        file.write(os.urandom(megabytes << 20))
    return lab.path("project")


def address(coordinator):
    return coordinator.wait_out(r"(http://[0-9.:]+)").group(1)


def all_finished(lab):
    """Names of the agents, once all trials have finished."""
    wait_for("the end", lambda: lab.state() != "running")
    trials = lab.json("trials", "last")
    equal([t["state"] for t in trials], ["finished"] * 12)
    return {t["agent"] for t in trials}


def cached(folder):
    """Hashes of the projects that are whole in that cache."""
    found = os.path.join(folder, "projects")
    return [n[:-5] for n in os.listdir(found) if n.endswith(".done")]


def nothing_shared(lab):
    """Four machines with keys, none of which sees another's folders: the user's, the
    coordinator's, and two with agents."""
    network = hosts.Network()
    keys = {name: lab.winnow("keygen", name).out.strip() for name in ("me", "one", "two")}
    places = {name: lab.path("machines", name) for name in keys}
    blobs = os.path.join(lab.home, "blobs")
    for folder in (blobs, *places.values()):
        os.makedirs(folder)
    os.rename(project(lab), os.path.join(places["me"], "project"))
    sweep = lab.write("machines/me/project/sweep.yaml", SWEEP)

    coordinator, endpoint = lab.coordinator("tcp://0.0.0.0:*", within=network.centre.within)
    network.centre.hide(*places.values())
    port = endpoint.rsplit(":", 1)[1]
    agents = []
    for name, key in keys.items():
        host, centre = network.add()
        host.hide(blobs, *(place for other, place in places.items() if other != name))
        connection = ("--connect", f"tcp://{centre}:{port}", "--key", key)
        if name == "me":
            submit = (("submit", sweep, *connection), host.within)
        else:
            agents.append(lab.start("agent", *connection, "--slots", "2", "--work-dir",
                                    os.path.join(places[name], "work"), "--cache",
                                    places[name], within=host.within))
    for agent in agents:
        agent.wait_err("connected to")
    equal(lab.start(*submit[0], within=submit[1]).wait(), 0)
    equal(len(all_finished(lab)), 2, "agents that ran trials")
    folders = {re.search(r"^value=\d+ here (.*)$", lab.winnow("logs", f"last/{n}").out,
                         re.M).group(1) for n in range(12)}
    # A path is used again, but run.sh fails if it finds another trial's file there.
    assert all(folder.startswith((places["one"], places["two"])) for folder in folders), folders
    for name in ("one", "two"):
        equal(cached(places[name]), [lab.json("show", "last")["project"]])
    for process in (*agents, coordinator):
        equal(process.end(), 0)
    network.close()


def one_cache(lab):
    """Two agents of a machine: what one fetches the other uses."""
    name, size = packed.put(lab.home, project(lab, megabytes=20))
    coordinator, endpoint = lab.coordinator("tcp://127.0.0.1:*", "--http", "127.0.0.1:0")
    cache = lab.path("cache")
    agents = [lab.agent(endpoint, agent, "--slots", "2", "--cache", cache)
              for agent in ("one", "two")]
    for agent in agents:
        agent.wait_err("connected to")
    packed.submit(address(coordinator), SWEEP, name)
    equal(len(all_finished(lab)), 2, "agents that ran trials")
    equal(cached(cache), [name])
    for process in (*agents, coordinator):
        equal(process.end(), 0)
    sent = re.search(r"closed .*sent=(\d+)", coordinator.err()).group(1)
    equal(int(sent), size, "each byte was sent once")


def cut(lab):
    """Both sides are killed while a project is on its way over a slow line; each goes on
    where it was."""
    network = hosts.Network()
    name, size = packed.put(lab.home, project(lab, megabytes=12))
    key = lab.winnow("keygen", "one").out.strip()
    coordinator, endpoint = lab.coordinator("tcp://0.0.0.0:*", "--http", "127.0.0.1:0",
                                            within=network.centre.within)
    port = endpoint.rsplit(":", 1)[1]
    host, centre = network.add(rate="40mbit")
    cache = lab.path("cache")

    def start_agent():
        return lab.agent(f"tcp://{centre}:{port}", "one", "--key", key, "--slots", "2",
                         "--cache", cache, within=host.within)

    def part():
        """Bytes of the package that are there."""
        found = subprocess.run(["find", cache, "-name", "*.part", "-printf", "%s"],
                               capture_output=True, text=True)
        return int(found.stdout or 0)

    agent = start_agent()
    packed.submit(address(coordinator), SWEEP, name, network.centre.within)
    wait_for("a third", lambda: part() > size // 3)
    coordinator.kill()
    coordinator, _ = lab.coordinator(f"tcp://0.0.0.0:{port}", within=network.centre.within)
    before = wait_for("two thirds", lambda: part() > size * 2 // 3 and part())
    agent.kill()
    agent = start_agent()
    equal(all_finished(lab), {"one"})
    for process in (agent, coordinator):
        equal(process.end(), 0)
    sent = int(re.search(r"closed .*sent=(\d+)", coordinator.err()).group(1))
    assert sent < size, f"{sent} of {size} bytes sent after a third was there"
    assert before < size, "the agent was killed too late to show anything"
    network.close()


main(nothing_shared, one_cache, cut)

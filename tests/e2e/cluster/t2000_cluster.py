# SPDX-License-Identifier: Apache-2.0
"""A 120-cell grid over three agents on loopback TCP; agents that share a key, a folder or
an identity; t2000_cluster.py plain|curve."""

import collections
import os
import shutil
import sys

from lab import all_cells, cells, equal, grid, main, wait_for

CURVE = sys.argv[1:] == ["curve"]
SCRIPT = "echo step=1 loss={x}; echo value={x}{y}"


def whole_grid(lab):
    keys = {}
    if CURVE:
        for name in ("one", "two", "three", "me"):
            keys[name] = ["--key", lab.winnow("keygen", name).out.strip()]
    coordinator, endpoint = lab.coordinator()
    assert f"keys {'yes' if CURVE else 'no'}" in coordinator.out(), coordinator.out()
    agents = [lab.agent(endpoint, name, "--slots", "2", *keys.get(name, []))
              for name in ("one", "two", "three")]
    for agent in agents:
        agent.wait_err("connected to")
    there = ["--connect", endpoint, *keys.get("me", [])]
    path = lab.write("sweep.yaml", grid("cells", 10, 12, SCRIPT))
    follow = lab.start("submit", path, "--follow", *there)
    equal(follow.wait(), 0)
    sweep = follow.out().strip()
    equal(len(sweep), 32, "stdout is the id and nothing else")
    assert "best trial" in follow.err() and "120/120 done" in follow.err(), follow.err()

    trials = lab.json("trials", sweep, *there)
    equal(trials, lab.json("trials", sweep), "asked over TCP and read from the home")
    equal(cells(trials), all_cells(10, 12), "every cell exactly once")
    equal([t["state"] for t in trials], ["finished"] * 120)
    equal(lab.attempts(), [1] * 120)
    by_agent = collections.Counter(t["agent"] for t in trials)
    equal(len(by_agent), 3, f"each agent ran some: {by_agent}")

    tree = lab.json("runs", "--tree", sweep, *there)
    equal([len(r["children"]) for r in tree], [120])
    for number in (0, 17, 119):
        trial = lab.json("show", f"last/{number}", *there)
        x, y = trial["params"]["x"], trial["params"]["y"]
        equal(lab.winnow("logs", f"last/{number}", *there).out,
              f"step=1 loss={x}\nvalue={x}{y}\n")
        equal([p["value"] for p in lab.json("metrics", f"last/{number}", "loss", *there)],
              [x])
        equal(trial["attempts_list"][-1]["exit_status"], 0)
    equal(lab.json("ls", *there)[0]["trials"]["finished"], 120)
    equal(lab.winnow("submit", path, *there).out.strip(), sweep, "twice is safe")

    for agent in agents:
        equal(agent.end(), 0)
    equal(coordinator.end(), 0)
    assert not os.path.exists(os.path.join(lab.home, "winnow.sock"))


def work_together(lab, endpoint, agents, *there):
    """One trial each at the same time, none twice; gives the agents' names."""
    n = len(agents)
    script = f"echo {{x}} >>{lab.path('starts')}; " \
             f"until [ $(wc -l <{lab.path('starts')}) = {n} ]; do sleep 0.02; done; echo value={{x}}"
    lab.winnow("submit", lab.write("t.yaml", grid("together", n, 1, script)), "--connect",
               endpoint, *there)
    wait_for("all at once", lambda: lab.state() == "finished")
    trials = lab.json("trials")
    equal([t["attempts"] for t in trials], [1] * n)
    equal(len(lab.lines("starts")), n)
    names = sorted({t["agent"] for t in trials})
    equal(len(names), n, f"{names}")
    for agent in agents:
        equal(agent.end(), 0)
    return names


def one_key(lab):
    """The first agent of a key has its name, also after a restart of everything."""
    key = lab.winnow("keygen", "node").out.strip()
    coordinator, endpoint = lab.coordinator()
    agents = []
    for name in "abc":
        agents.append(lab.agent(endpoint, name, "--slots", "1", "--key", key))
        agents[-1].wait_err("connected to")
    names = work_together(lab, endpoint, agents, "--key", key)
    equal(names[0], "node")
    assert all(n.startswith("node-") for n in names[1:]), names
    equal(coordinator.end(), 0)
    coordinator, endpoint = lab.coordinator()
    os.unlink(lab.path("starts"))
    shutil.rmtree(lab.path("agents", "c"))
    agents = [lab.agent(endpoint, n, "--slots", "1", "--key", key) for n in "cba"]
    again = work_together(lab, endpoint, agents, "--key", key, "--new")
    equal(len(set(names) & set(again)), 2, f"{names} {again}")
    equal(again[0], "node")
    equal(coordinator.end(), 0)


def one_folder(lab):
    """As the tasks of a job array start, and machines with copies of one image."""
    coordinator, endpoint = lab.coordinator()
    first = lab.agent(endpoint, "a", "--slots", "1")
    first.wait_err("connected to")
    shutil.copytree(lab.path("agents", "a"), lab.path("agents", "copy"),
                    ignore=shutil.ignore_patterns("trial.sock"))
    agents = [first] + [lab.agent(endpoint, n, "--slots", "1") for n in ("a", "a", "copy")]
    work_together(lab, endpoint, agents)
    equal(sorted(os.listdir(lab.path("agents"))), ["a", "a-2", "a-3", "copy"])
    equal(coordinator.end(), 0)


main(whole_grid, *([one_key] if CURVE else [one_folder]))

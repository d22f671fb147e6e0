# SPDX-License-Identifier: Apache-2.0
"""Several users of one machine. Without a key a coordinator listens to its own user and to
root only, whatever anybody else tries; with one it listens to everybody."""

import os
import socket
import sys
from concurrent.futures import ThreadPoolExecutor

from lab import TIMEOUT_S, equal, grid, main, wait_for
from other_user import ADA, BELONGS, EVE, User


def others_are_refused(lab, user, *where):
    """What anybody might try there."""
    user.refused("ls", *where)
    user.refused("submit", "s.yaml", *where)
    user.refused("pause", "mine", *where)
    user.refused("stop", "mine", *where)
    equal([(s["name"], s["state"]) for s in lab.json("ls")], [("mine", "running")])


def over_tcp(lab):
    eve = User(lab, EVE)
    coordinator, endpoint = lab.coordinator()
    lab.winnow("submit", lab.write("s.yaml", grid("mine", 1, 1)), "--connect", endpoint)
    others_are_refused(lab, eve, "--connect", endpoint)
    stranger = eve.start("agent", "--connect", endpoint, "--slots", "1")
    said = ""
    while BELONGS not in said:
        said = stranger.stderr.readline()
        assert said, "her agent ended before it was told why"
    equal(lab.json("trials"), [])
    agent = lab.agent(endpoint, "mine", "--slots", "1")
    agent.wait_err("connected to")
    wait_for("the sweep's end", lambda: lab.state() == "finished")
    stranger.terminate()
    stranger.communicate(timeout=TIMEOUT_S)
    equal(stranger.returncode, 0)
    equal(agent.end(), 0)
    equal(coordinator.end(), 0)
    equal(coordinator.err().count("stranger_refused"), 1, "lines in the log")


def over_home(lab):
    eve = User(lab, EVE)
    coordinator, _ = lab.coordinator()
    lab.winnow("submit", lab.write("s.yaml", grid("mine", 1, 1)))
    others_are_refused(lab, eve, "--home", lab.home)
    os.chmod(lab.home, 0o755)
    others_are_refused(lab, eve, "--home", lab.home)
    # Even where everybody may open the socket's file.
    os.chmod(lab.home, 0o777)
    os.chmod(os.path.join(lab.home, "winnow.sock"), 0o777)
    eve.run("submit", "s.yaml", "--home", lab.home, status=1)
    eve.run("ls", "--connect", f"ipc://{lab.home}/winnow.sock", status=1)
    equal([s["name"] for s in lab.json("ls")], ["mine"])
    lab.winnow("stop", "mine")
    equal(coordinator.end(), 0)


def own_user_and_root(lab):
    """Ada's coordinator listens to Ada and root; Eve is nobody here either."""
    ada, eve = User(lab, ADA), User(lab, EVE)
    coordinator = ada.start("coordinator", "--listen", "tcp://[::1]:*", "--http", "none")
    endpoint = coordinator.stdout.readline().split("ready: ")[1].split()[0].rstrip(",")
    ada.run("submit", "s.yaml", "--connect", endpoint)
    ada.run("pause", "last", "--home", ada.path("home"))
    lab.winnow("resume", "last", "--connect", endpoint)
    lab.winnow("stop", "last", "--home", ada.path("home"))
    eve.refused("ls", "--connect", endpoint)
    coordinator.terminate()
    coordinator.communicate(timeout=TIMEOUT_S)
    equal(coordinator.returncode, 0)


def with_a_key(lab):
    eve = User(lab, EVE)
    with open(lab.winnow("keygen", "eve").out.strip()) as f:
        key = eve.write("eve.key", f.read())
    os.chmod(key, 0o600)
    coordinator, endpoint = lab.coordinator()
    where = ("--connect", endpoint, "--key", key)
    agent = eve.start("agent", *where, "--slots", "1")
    eve.run("submit", "s.yaml", "--follow", *where)
    equal([(s["name"], s["state"]) for s in lab.json("ls")], [(f"of-{EVE}", "finished")])
    agent.terminate()
    agent.communicate(timeout=TIMEOUT_S)
    equal(agent.returncode, 0)
    equal(coordinator.end(), 0)


def descriptors_change_hands(lab):
    """Short calls of both users at once, and connections that say nothing: the coordinator
    uses the same few descriptors for all, and takes nobody for another."""
    eve = User(lab, EVE)
    coordinator, endpoint = lab.coordinator()
    port = int(endpoint.rsplit(":", 1)[1])

    def call(i):
        if i % 3 == 0:
            return eve.refused("submit", "s.yaml", "--connect", endpoint)
        socket.create_connection(("127.0.0.1", port)).close()
        return lab.winnow("ls", "--connect", endpoint)

    with ThreadPoolExecutor(8) as pool:
        list(pool.map(call, range(90)))
    equal(lab.json("ls"), [])
    equal(coordinator.end(), 0)


if os.geteuid() != 0:
    print("skipped: only root can play other users")
    sys.exit(0)
main(over_tcp, over_home, own_user_and_root, with_a_key, descriptors_change_hands)

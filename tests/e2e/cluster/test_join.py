# SPDX-License-Identifier: Apache-2.0
"""Agents that join with a token: each gets a key of its own, which outlives the token and
all restarts; and whoever may not join hears why, as does the coordinator's log."""

import contextlib
import os
import re
import shutil
import socket

from lab import equal, grid, main, wait_for


# Longer than a name may be, so that no name server is asked for it.
NO_HOST = "x" * 64 + ".invalid"


def token_of(line):
    return re.fullmatch(r"winnow agent --join (\S+)\n", line).group(1)


def invite(lab, endpoint, *args):
    """A token for agents that reach the test's loopback address."""
    address = endpoint.rsplit("/", 1)[1]
    return token_of(lab.winnow("invite", "--address", address, *args).out)


def serve(lab, endpoint="tcp://127.0.0.1:*"):
    if not os.path.exists(lab.path("home", "keys")):
        lab.winnow("keygen", "me")
    return lab.coordinator(endpoint)


def join(lab, name, token, *args, env=None):
    return lab.start("agent", "--join", token, "--slots", "1", "--work-dir",
                     lab.path("agents", name), *args, env=env)


def agents(lab):
    return sorted(a["id"] for a in lab.json("agents") if a["connected"])


def key_stays(lab):
    coordinator, endpoint = serve(lab)
    token = invite(lab, endpoint, "--uses", "2")
    both = [join(lab, name, token) for name in "ab"]
    for agent in both:
        agent.wait_err("connected to")
    names = agents(lab)
    equal(len(names), 2)
    access = lab.path("agents", "a", "winnow.key")
    equal(os.stat(access).st_mode & 0o777, 0o600)
    # No file of the home holds what the token does.
    log = coordinator.err()
    equal(len(re.findall("agent_joined", log)), 2, log)
    late = join(lab, "c", token)
    equal(late.wait(), 1)
    assert "used up" in late.err(), late.err()
    coordinator.wait_err("join_refused .*used up")
    # Everything starts again, and the token is worth nothing.
    equal(coordinator.end(), 0)
    shutil.rmtree(lab.path("home", "keys", "invites"))
    os.remove(access)  # as those who clean scratch folders do
    equal([agent.end() for agent in both], [0, 0])
    coordinator, _ = serve(lab, endpoint)
    both = [join(lab, "a", token),
            lab.start("agent", "--slots", "1", "--work-dir", lab.path("agents", "b"))]
    for agent in both:
        agent.wait_err("connected to")
    equal(agents(lab), names)
    lab.winnow("submit", lab.write("s.yaml", grid("g", 2, 2)), "--follow")
    # A key that was turned away joins again with a new token.
    equal(both[0].end(), 0)
    name = re.search("name (.*)", lab.read("agents/a/winnow.key")).group(1)
    os.remove(lab.path("home", "keys", "agents", name + ".pub"))
    again = join(lab, "a", invite(lab, endpoint))
    again.wait_err("connected to")
    equal(agents(lab), names)


def another_address(lab):
    """The coordinator has moved: a new token leads the agent there, with the key it has."""
    coordinator, endpoint = serve(lab)
    agent = join(lab, "a", invite(lab, endpoint))
    agent.wait_err("connected to")
    names = agents(lab)
    equal((agent.end(), coordinator.end()), (0, 0))
    with socket.create_server(("127.0.0.1", int(endpoint.rsplit(":", 1)[1]))):
        coordinator, moved = serve(lab)
    assert moved != endpoint
    join(lab, "a", invite(lab, moved)).wait_err(f"connected to {moved}")
    equal(agents(lab), names)
    assert "agent_joined" not in coordinator.err(), coordinator.err()


def refused(lab):
    """Each cause by its name, at the agent; what the coordinator decides also in its log."""
    coordinator, endpoint = serve(lab)
    token = invite(lab, endpoint)
    for bad, says in ((token[:-5], "is truncated"), (token[:-5] + "AAAAA", "mistyped"),
                      ("lab.key", "not a join token")):
        lab.fails("agent", "--join", bad, says=says)
    short = invite(lab, endpoint, "--for", "1ms")
    lab.fails("agent", "--join", short, status=1, says=["this token expired at", "winnow invite"])
    coordinator.wait_err("join_refused .*expired at")
    taken_back = invite(lab, endpoint)
    shutil.rmtree(lab.path("home", "keys", "invites"))
    agent = join(lab, "back", taken_back)
    equal(agent.wait(), 1)
    assert "rejected this token" in agent.err(), agent.err()
    coordinator.wait_err("connection_refused .*is not authorized")
    equal(agents(lab), [])
    # Another coordinator has the address now.
    equal(coordinator.end(), 0)
    shutil.rmtree(lab.path("home", "keys"))
    serve(lab, endpoint)
    agent = join(lab, "other", token)
    equal(agent.wait(), 1)
    assert "not the coordinator that issued this token" in agent.err(), agent.err()


def unreachable(lab):
    """It says what is wrong with the address, tries on, and joins when somebody answers."""
    coordinator, endpoint = serve(lab)
    token = invite(lab, endpoint)
    unknown = token_of(lab.winnow("invite", "--address", NO_HOST).out)
    equal(coordinator.end(), 0)
    agent = join(lab, "a", token)
    agent.wait_err(f"no response from '{endpoint}'")
    agent.wait_err("retrying")
    nowhere = join(lab, "b", unknown, "--idle-exit", "1s")
    equal(nowhere.wait(), 1)
    assert "cannot resolve" in nowhere.err(), nowhere.err()
    serve(lab, endpoint)
    agent.wait_err("connected to")
    elsewhere = join(lab, "c", unknown, "--connect", endpoint)
    elsewhere.wait_err("connected to")


def guests_only_join(lab):
    """A token's own key opens nothing else."""
    _, endpoint = serve(lab)
    token = invite(lab, endpoint)
    agent = join(lab, "a", token, env={"WINNOW_CONNECT": "tcp://127.0.0.1:1"})
    agent.wait_err("connected to")
    lab.fails("agent", "--join", token, "--key", "x.key", says="--key cannot be used")


def open_files(folder):
    found = set()
    for name in os.listdir(folder):
        with contextlib.suppress(FileNotFoundError):
            found.add(os.readlink(os.path.join(folder, name)))
    return found


def too_many_files(lab):
    """Connections never take the descriptors that the store needs."""
    lab.winnow("keygen", "me")
    coordinator, endpoint = lab.coordinator(
        within=("sh", "-c", 'ulimit -n 100; exec "$@"', "sh"))
    token = invite(lab, endpoint)
    port = int(endpoint.rsplit(":", 1)[1])
    files = f"/proc/{coordinator.pid}/fd"
    silent = []
    while len(os.listdir(files)) < 90:
        before = open_files(files)  # not their number, as that of `invite` may close meanwhile
        silent.append(socket.create_connection(("127.0.0.1", port)))
        wait_for("it to be accepted", lambda: open_files(files) - before)
    agent = join(lab, "a", token)
    agent.wait_err("has reached its connection limit")
    coordinator.wait_err("connection_refused .*100 open files")
    for connection in silent:
        connection.close()
    agent.wait_err("connected to")


def loopback(lab):
    lab.fails("invite", status=1, says="winnow coordinator --invite")
    coordinator, _ = lab.coordinator()
    lab.fails("invite", status=1, says="without authentication")
    equal(coordinator.end(), 0)
    serve(lab)
    lab.fails("invite", says=["other machines cannot reach", "--address"])
    lab.fails("invite", "--address", "a b", says="expected HOST or HOST:PORT")


def tasks_of_a_job(lab):
    """One line for all tasks of an array that start in one folder."""
    _, endpoint = serve(lab)
    token = invite(lab, endpoint)
    job = {"SLURM_ARRAY_JOB_ID": "17", "SLURM_JOB_END_TIME": "9999999999"}
    started = [lab.start("agent", "--join", token, "--slots", "1",
                         env={**job, "SLURM_JOB_ID": str(17 + i), "SLURM_ARRAY_TASK_ID": str(i)})
               for i in range(3)]
    for agent in started:
        agent.wait_err("connected to")
    equal([name.split(".", 1)[1] for name in agents(lab)], ["17_0", "17_1", "17_2"])
    equal(sorted(a["task"] for a in lab.json("agents")), ["17_0", "17_1", "17_2"])
    equal(len([f for f in os.listdir(lab.folder) if f.startswith(".winnow-agent-")]), 3)
    # One is requeued and starts again on the same node: the same agent.
    names = agents(lab)
    started[1].kill()
    wait_for("it to be missed", lambda: len(agents(lab)) == 2)
    back = lab.start("agent", "--join", token, "--slots", "1",
                     env={**job, "SLURM_JOB_ID": "18", "SLURM_ARRAY_TASK_ID": "1",
                          "SLURM_RESTART_COUNT": "1"})
    back.wait_err("connected to")
    equal(agents(lab), names)


def processes_of_srun(lab):
    """One key for all, in one folder: nobody is taken for somebody else."""
    key = lab.winnow("keygen", "nodes").out.strip()
    _, endpoint = lab.coordinator()
    for i in range(4):
        lab.start("agent", "--connect", endpoint, "--key", key, "--slots", "1",
                  env={"SLURM_JOB_ID": "17", "SLURM_STEP_ID": "0", "SLURM_PROCID": str(i),
                       "SLURM_JOB_END_TIME": "9999999999"}).wait_err("connected to")
    equal(len(set(agents(lab))), 4)
    equal(sorted(a["task"] for a in lab.json("agents")), [f"17.0.{i}" for i in range(4)])


main(key_stays, another_address, refused, unreachable, guests_only_join, too_many_files,
     loopback, tasks_of_a_job, processes_of_srun)

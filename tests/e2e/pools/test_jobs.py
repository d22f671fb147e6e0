# SPDX-License-Identifier: Apache-2.0
"""Agents that live in jobs: they end before the job does, and when nothing is left to do."""

import json
import os
import subprocess

from lab import WINNOW, equal, main, wait_for

SWEEP = """sweep: 1
name: s
command: [sh, -c, "trap 'echo saved; exit 0' TERM; sleep {tenths}e-1 & wait; echo loss={{x}}"]
objective: {{metric: loss}}
space: {{x: {{int: [1, {trials}]}}}}
search: {{sampler: grid}}
"""


def begin(lab, tenths, trials):
    _, endpoint = lab.coordinator()
    lab.winnow("submit", lab.write("s.yaml", SWEEP.format(tenths=tenths, trials=trials)))
    return endpoint


def idle(lab):
    endpoint = begin(lab, 1, 3)
    agent = lab.agent(endpoint, "a", "--slots", "1", "--idle-exit", "1s")
    equal(agent.wait(), 0)
    assert "idle timeout reached" in agent.err(), agent.err()
    equal(lab.counts()["finished"], 3)


def nothing_that_would_not_finish(lab):
    """The first trial is the longest by far, so the others have time to spare."""
    endpoint = begin(lab, "$(({x} == 1 ? 20 : 3))", 60)
    agent = lab.agent(endpoint, "a", "--slots", "1", "--time", "10s")
    equal(agent.wait(), 0)
    assert "would not finish within" in agent.err(), agent.err()
    ends = [a["end"] for t in lab.json("trials") if t["attempts"]
            for a in lab.json("show", f"last/{t['number']}")["attempts_list"]
            if "start_time" in a]  # the others were given back before they began
    assert 2 <= len(ends) <= 21 and set(ends) == {"exited"}, ends


def longer_than_the_job(lab):
    """It gets TERM and fails, because the next job would be as short."""
    endpoint = begin(lab, 600, 1)
    for number in range(10):  # a busy machine may start it late
        agent = lab.agent(endpoint, f"a{number}", "--slots", "1", "--time", "3s")
        equal(agent.wait(), 0)
        assert "trials to save a checkpoint" in agent.err(), agent.err()
        if lab.counts().get("failed"):
            break
    trial = lab.json("show", "last/0")
    equal((trial["state"], trial["attempts_list"][-1]["end"]), ("failed", "timeout"))
    assert "whole job without saving a checkpoint" in trial["cause"], trial
    assert "--time" in trial["cause"] and "run.checkpoint" in trial["cause"], trial


def slurm_says(lab):
    """The limit of the job, as squeue tells it."""
    os.makedirs(lab.path("bin"))
    lab.write("bin/squeue", "#!/bin/sh\n[ \"$3\" = 17 ] && echo 0:03\n")
    os.chmod(lab.path("bin", "squeue"), 0o755)
    endpoint = begin(lab, 600, 2)
    agent = lab.start("agent", "--connect", endpoint, "--work-dir", lab.path("w"), "--slots", "1",
                      env={"SLURM_JOB_ID": "17",
                           "PATH": lab.path("bin") + ":" + os.environ["PATH"]})
    equal(agent.wait(), 0)
    assert "this job ends soon" in agent.err(), agent.err()
    wait_for("the attempt's end", lambda: lab.json("show", "last/0")["state"] != "running")


def shared_folder(lab):
    """Agents and commands that start in or below it need no address and no key."""
    share = ("coordinator", "--share", lab.folder, "--http", "none")
    ready = r"ready: tcp://[^ ,]*:(\d+)"
    below = lab.path("some", "project")
    os.makedirs(below)
    coordinator = lab.start(*share)
    port = coordinator.wait_out(ready).group(1)
    access = lab.path(".winnow", "access")
    equal(os.stat(access).st_mode & 0o777, 0o600)
    env = {"WINNOW_HOME": ""}
    agents = [lab.start("agent", "--slots", "1", "--work-dir", lab.path(f"w{i}"),
                        "--idle-exit", "3s", env=env) for i in range(2)]
    sweep = lab.write("s.yaml", SWEEP.format(tenths=1, trials=6))
    lab.winnow("submit", sweep, "--follow", env=env)
    trials = subprocess.run([WINNOW, "trials", "-o", "json"], cwd=below, env={**lab.env, **env},
                            stdout=subprocess.PIPE, check=True).stdout
    equal(len(json.loads(trials)), 6)
    coordinator.end()
    equal(lab.start(*share).wait_out(ready).group(1), port, "the port after a restart")
    equal([agent.wait() for agent in agents], [0, 0])
    os.remove(access)
    lab.fails("agent", says="winnow coordinator --share")


main(shared_folder, idle, nothing_that_would_not_finish, longer_than_the_job, slurm_says)

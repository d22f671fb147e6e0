# SPDX-License-Identifier: Apache-2.0
"""Kills the command, the coordinator or the agent of a workflow at random moments. A step whose
trial was recorded as finished must never start again, and the result must be the right one.

WINNOW_KILL_SEEDS=100 runs that many seeds instead of one."""

import hashlib
import json
import os
import random
import time

from lab import equal, main, wait_for

KILLS = 4
STEPS = 6


def write_workflow(lab, rng):
    """Returns the text that each step must write."""
    expected, lines = {}, []
    lab.write("project/step.sh", f'echo "$1" >>{lab.path("started")}\necho "$1" >out\nshift\n'
              'sleep 0.03\ncat /dev/null "$@" >>out\n')
    for name in (f"s{i}" for i in range(STEPS)):
        needs = rng.sample(sorted(expected), min(len(expected), rng.randint(1, 2)))
        expected[name] = name + "\n" + "".join(expected[need] for need in needs)
        command = " ".join(["sh step.sh", name] + [f"{{{need}/out}}" for need in needs])
        lines.append(f'  {name}: {{command: "{command}", outputs: [out]}}\n')
    lab.write("project/flow.yaml", "sweep: 1\nname: flow\nrun: {retry: {lost: 100}}\nsteps:\n"
              + "".join(lines))
    return expected


def finished_steps(lab):
    result = lab.winnow("ls", "-o", "json", status=None)
    return [sweep["name"].split(".")[1] for sweep in json.loads(result.out or "[]")
            if sweep["trials"]["finished"]]


def run_with_kills(lab, seed, has_cluster):
    rng = random.Random(seed)
    expected = write_workflow(lab, rng)
    command = ("run", "project/flow.yaml", "--http", "none", "--slots", "2")
    starters, running = {}, {}
    if has_cluster:
        running["coordinator"], endpoint = lab.coordinator()
        command = ("submit", "project/flow.yaml", "--connect", endpoint)
        starters = {"coordinator": lambda: lab.coordinator(endpoint)[0],
                    "agent": lambda: lab.agent(endpoint, "one", "--slots", "2")}
        running["agent"] = starters["agent"]()
    starters["command"] = lambda: lab.start(*command, "-o", "json")
    running["command"] = starters["command"]()
    victims = [rng.choice(sorted(starters)) for _ in range(KILLS - len(starters))]
    victims += sorted(starters)
    rng.shuffle(victims)

    starts_when_finished = {}
    for victim, count in zip(victims, sorted(rng.choices(range(1, STEPS + 1), k=KILLS))):
        wait_for(f"{count} steps to start", lambda: len(set(lab.lines("started"))) >= count
                 or not running["command"].alive())
        time.sleep(rng.uniform(0, 0.1))  # any moment must do
        running[victim].kill()
        for name in finished_steps(lab):
            starts_when_finished.setdefault(name, lab.lines("started").count(name))
        running[victim] = starters[victim]()
        # A command that has not reached the coordinator yet does not wait for it.
        if running["command"].popen.poll():
            running["command"] = starters["command"]()

    running["command"].wait()
    starts = lab.lines("started")
    if running["command"].popen.returncode != 0:
        assert victims[-1] != "command" and "coordinator" in victims, running["command"].err()
        assert "failed" not in running["command"].err(), running["command"].err()
        starts = None
    steps = json.loads(lab.winnow(*command, "-o", "json").out)["steps"]
    assert starts in (None, lab.lines("started")), f"seed {seed}: a second call ran a step"
    for name, text in expected.items():
        equal(steps[name]["outputs"]["out"]["hash"], hashlib.sha256(text.encode()).hexdigest(),
              f"seed {seed}: output of {name}")
    for name, count in starts_when_finished.items():
        equal(lab.lines("started").count(name), count, f"seed {seed}: starts of {name}")
    equal(sorted(finished_steps(lab)), sorted(expected), f"seed {seed}: one sweep for each step")


def case(seed, has_cluster):
    def test(lab):
        run_with_kills(lab, seed, has_cluster)
    test.__name__ = f"seed {seed} {'with a cluster' if has_cluster else 'in one process'}"
    return test


if __name__ == "__main__":
    main(*[case(seed, has_cluster) for seed in range(int(os.environ.get("WINNOW_KILL_SEEDS", "1")))
           for has_cluster in (False, True)])

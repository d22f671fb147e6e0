# SPDX-License-Identifier: Apache-2.0
"""Two commands in one home: the first ends in some way, and neither disturbs the other.

usage: test_together.py [all]      Without `all`, a seeded choice of the pairs."""

import itertools
import os
import random
import signal
import sys

from commands import Command, Project
from lab import equal, grid, main, wait_for
from mock_pool import pool_program

KINDS = "run pool detach job resume confirm workflow study server".split()
ENDINGS = {"finish": None, "interrupt": signal.SIGTERM, "kill": signal.SIGKILL}


def start(project, kind, name):
    """Returns once its first trial waits at the gate."""
    lab = project.lab
    earlier = len(project.starts(name))
    lab.write(f"gate-{name}", "")
    command = Command(project, kind, name)
    wait_for(f"{kind} to begin", lambda: "ready" in command.output() if kind == "server"
             else len(project.starts(name)) > earlier)
    return command


def prepare(project, kind, name):
    project.add(name)
    if kind in ("resume", "confirm"):
        equal(Command(project, "run", name).wait(), 0)
    if kind == "resume":
        project.lab.winnow("edit", name, "--set", "space.x={int: [1, 2]}", "--set",
                           "run.parallel=1")
        project.lab.winnow("enqueue", name, "x=1")


def expect(project, command, state):
    if command.kind != "server":
        wait_for(f"{command.kind} to be {state}", lambda: project.state(command.name) == state)


def finish(project, command):
    os.remove(project.lab.path(f"gate-{command.name}"))
    if command.kind == "server":
        command.signal(signal.SIGTERM)
    equal(command.wait(), 0, command.output())
    expect(project, command, "finished")


def pair(first_kind, second_kind, ending):
    def test(lab):
        project = Project(lab, trials=2)
        try:
            prepare(project, first_kind, "a")
            prepare(project, second_kind, "b")
            first = start(project, first_kind, "a")
            second = start(project, second_kind, "b")
            expect(project, first, "running")
            if ending == "finish":
                finish(project, first)
            else:
                first.signal(ENDINGS[ending])
                first.wait()
                expect(project, first, "interrupted")
            expect(project, second, "running")
            finish(project, second)
            if ending != "finish" and first_kind != "server":
                finish(project, Command(project, first_kind, "a"))
            project.expect_no_process()
        finally:
            project.kill()
    test.__name__ = f"{first_kind}:{second_kind}:{ending}"
    return test


def paused_pool_beside_a_killed_run(lab):
    project = Project(lab, trials=2)
    try:
        project.add("b")
        project.add("c")
        pool = start(project, "pool", "b")
        killed = start(project, "run", "c")
        killed.signal(signal.SIGKILL)
        lab.winnow("pause", "b")
        again = Command(project, "pool", "b")
        expect(project, pool, "running")
        resumed = start(project, "resume", "c")
        finish(project, resumed)
        finish(project, pool)
        equal(again.wait(), 0, again.output())
        equal(sorted(project.starts("b")), ["1", "2"])
        project.expect_no_process()
    finally:
        project.kill()


def coordinator_is_killed(lab):
    project = Project(lab, trials=2)
    try:
        commands = []
        for kind in ("run", "pool", "study", "workflow"):
            project.add(kind)
            commands.append(start(project, kind, kind))
        project.kill(b"coordinator-on-demand")
        for command in commands:
            expect(project, command, "running")
        for command in commands:
            finish(project, command)
            equal(len(project.starts(command.name)), 2, f"starts of {command.kind}")
        project.expect_no_process()
    finally:
        project.kill()


def suspended_for_longer_than_a_lease(lab):
    project = Project(lab, trials=2)
    try:
        lab.coordinator("tcp://127.0.0.1:*", "--lease", "1s")
        project.add("a")
        run = start(project, "run", "a")
        run.signal(signal.SIGSTOP)
        expect(project, run, "interrupted")
        run.signal(signal.SIGCONT)
        finish(project, run)
    finally:
        project.kill()


# It does not list jobs that have ended.
POOL = pool_program(idle_s=3, status="[ $state = runs ] || continue", ask="""
    echo "$(ulimit -Ss) $(umask)" >>submitted
    if [ -e hang ]; then while [ -e hang ]; do sleep 0.05; done; exit 1; fi""")


def pool_programs_run_in_their_command(lab):
    """Also after a command was killed with a call out."""
    lab.coordinator()
    os.chmod(lab.write("pool.sh", POOL), 0o755)
    lab.write("hang", "")
    args = ("run", lab.write("sweep.yaml", grid("s", 1, 1)), "--pool", "./pool.sh", "-q",
            "--http", "none", "--listen", "tcp://127.0.0.1:*")
    killed = lab.start(*args, within=("sh", "-c", 'ulimit -Ss 2048; umask 077; exec "$@"', "sh"))
    wait_for("the first call", lambda: lab.lines("submitted"))
    killed.kill()
    os.remove(lab.path("hang"))
    again = lab.start(*args, within=("sh", "-c", 'ulimit -Ss 4096; umask 002; exec "$@"', "sh"))
    equal(again.wait(), 0, again.err())
    equal(lab.lines("submitted"), ["2048 0077", "4096 0002"])


PAIRS = [(first, second, ending)
         for first, second, ending in itertools.product(KINDS, KINDS, ENDINGS)
         if (first != "job" or ending == "finish") and (first, second) != ("server", "server")]
if sys.argv[1:] != ["all"]:
    PAIRS = random.Random(1).sample(PAIRS, 8)
main(paused_pool_beside_a_killed_run, coordinator_is_killed, suspended_for_longer_than_a_lease,
     pool_programs_run_in_their_command, *(pair(*one) for one in PAIRS))

# SPDX-License-Identifier: Apache-2.0
"""Uses a home at random while `winnow ui` is open, processes are killed, and its disk fills and
is freed. Each failure names its cause, the database stays intact, and no trial that was shown as
finished is lost or repeated.

usage: home_walk.py [STEPS [SEED]]"""

import collections
import contextlib
import json
import os
import random
import re
import shutil
import signal
import sqlite3
import sys
import urllib.error
import urllib.request

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "lib"))
import small_disk  # noqa: E402
from commands import Project  # noqa: E402
from faulty import FULL, HomeDisk  # noqa: E402
from lab import TIMEOUT_S, equal, grid, main, wait_for  # noqa: E402

STEPS, SEED = map(int, (sys.argv[1:] + ["150", "1"][len(sys.argv[1:]):]))
TRIALS = 6
UNFINISHED_MAX = 2
SWEEPS_MAX = 8
TRIAL = ("echo NAME $WINNOW_TRIAL >>starts; sleep 0.05; seq 5000; "
         "echo NAME {x} 2>/dev/null >$WINNOW_ARTIFACTS/model; echo value=$(date +%N)")
# A coordinator exits with its last command, and the walk kills both at any time.
EXITED = "coordinator.*(shutting down|exited|closed|lost)|connection.*(lost|closed)"


def page_request(url, body=None):
    """Status and text of the response."""
    request = urllib.request.Request(url, body and json.dumps(body).encode(),
                                     {"Content-Type": "application/json"})
    try:
        with urllib.request.urlopen(request, timeout=TIMEOUT_S) as response:
            return response.status, response.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()


def set_tag(url, run_id, key, value):
    return page_request(f"{url}/api/2.0/mlflow/runs/set-tag",
                        {"run_id": run_id, "key": key, "value": value})


class Walk:
    def __init__(self, lab):
        self.lab, self.random = lab, random.Random(SEED)
        self.disk = HomeDisk(lab, "64M")
        self.project = Project(lab, TRIALS)
        self.is_full = False
        self.names = []
        self.commands = {}  # by the name of their sweep
        self.signalled, self.saw_full_disk = set(), set()  # of commands
        self.sweeps = {}  # as the page last listed them
        self.results = collections.defaultdict(dict)  # by name and trial: value and starts
        self.tags = {}  # by name: the last value that was acknowledged
        self.counts = collections.Counter()
        self.ui = lab.start("ui", "--http", "127.0.0.1:0")
        self.url = self.ui.wait_out(r"http://[\d.:]+").group()
        self.run()
        self.wait()

    def with_state(self, *states):
        return [name for name, sweep in self.sweeps.items() if sweep["state"] in states]

    def unfinished(self):
        return [name for name in self.names if name not in self.with_state("finished", "stopped")]

    def expect_cause(self, what, message, *causes):
        causes += (FULL,) if self.is_full else ()
        assert causes and re.search("|".join(causes), message), f"{what}: {message}"
        self.counts["refusals"] += 1

    def winnow(self, *args, causes=()):
        result = self.lab.winnow(*args, status=None)
        if result.status != 0:
            self.expect_cause(args, result.err, *causes)
        return result.status == 0

    def get(self, path):
        status, body = page_request(f"{self.url}/api/{path}")
        equal(status, 200, f"{path}: {body}")
        return json.loads(body)

    # ---- steps ----

    def start(self, name):
        self.commands[name] = self.lab.start("run", f"{name}.yaml", "--http", "none",
                                             "--slots", "2")

    def run(self):
        if len(self.unfinished()) < UNFINISHED_MAX and len(self.names) < SWEEPS_MAX:
            self.counts["sweeps"] += 1
            name = f"s{self.counts['sweeps']}"
            self.names.append(name)
            self.lab.write(f"{name}.yaml", grid(name, TRIALS, 1, TRIAL.replace("NAME", name)))
        idle = [name for name in self.unfinished() if name not in self.commands]
        if idle:
            self.start(self.random.choice(idle))

    def wait(self):
        """Lets the commands get on."""
        def progress():
            return len(self.lab.lines("starts")), [c.alive() for c in self.commands.values()]
        before = progress()
        active = [command for name, command in self.commands.items()
                  if name not in self.with_state("paused")]
        wait_for("progress", lambda: progress() != before or not any(
            command.alive() and not (self.is_full and re.search(FULL, command.err()))
            for command in active))

    def signal(self):
        if self.commands:
            name = self.random.choice(sorted(self.commands))
            self.commands[name].signal(self.random.choice([signal.SIGKILL, signal.SIGTERM]))
            self.signalled.add(self.commands[name])

    def kill_coordinator(self):
        self.project.kill(b"coordinator-on-demand")

    def tag(self):
        if self.sweeps:
            name, value = self.random.choice(sorted(self.sweeps)), str(self.random.random())
            status, body = set_tag(self.url, self.sweeps[name]["id"], "note", value)
            self.tags[name] = value
            if status != 200:
                self.expect_cause("a tag", body, EXITED)
                del self.tags[name]

    def steer(self):
        names = self.with_state("running")
        if names:
            name, verb = self.random.choice(names), self.random.choice(["pause", "stop"])
            command = self.commands.get(name)
            if command:  # If it found the sweep stopped, it would start a new one.
                wait_for("its first message", lambda: command.err() or not command.alive())
            self.winnow(verb, name, causes=[EXITED, "finished", "paused"])
            if command:  # it would wait for a resume
                command.signal(signal.SIGTERM)
                self.signalled.add(command)

    def backup(self):
        copy = os.path.join(self.random.choice([self.lab.folder, self.disk.path]), "copy")
        if self.winnow("backup", copy):
            # The copy may have taken the last space, and SQLite needs some to open it.
            copy = shutil.move(copy, self.lab.path("checked"))
            self.check_integrity(copy)
            shutil.rmtree(copy)

    def gc(self):
        self.winnow("gc", causes=[EXITED])

    def rm(self):
        names = [name for name in self.with_state("finished", "stopped")
                 if name not in self.commands]
        if names:
            name = self.random.choice(names)
            result = self.lab.winnow("rm", name, status=None)
            assert result.status == 0 or re.search(f"{EXITED}|still run", result.err), result
            if name not in self.list_sweeps():
                self.names.remove(name)
                self.results.pop(name, None)
                self.tags.pop(name, None)

    def fill(self):
        """On a full disk, this takes the space that winnow has released."""
        error = self.random.choice(["ENOSPC", "EDQUOT"])
        self.counts[error] += 1
        self.is_full = True
        self.disk.fill(error)

    def free(self):
        if self.is_full:
            self.is_full = False
            self.disk.make_space()

    # ---- checks ----

    def list_sweeps(self):
        listed = self.get("winnow/v1/sweeps")
        self.sweeps = {sweep["name"]: sweep for sweep in listed}
        assert len(self.sweeps) == len(listed), f"a sweep was started twice: {listed}"
        return self.sweeps

    def check_integrity(self, home):
        with contextlib.closing(sqlite3.connect(f"file:{home}/store.db?mode=ro", uri=True)) as db:
            equal(db.execute("PRAGMA integrity_check").fetchall(), [("ok",)])

    def check_commands(self):
        for name, command in list(self.commands.items()):
            if self.is_full:
                self.saw_full_disk.add(command)
            if command.alive():
                continue
            del self.commands[name]
            if command.wait() != 0 and command not in self.signalled:
                self.expect_cause(f"run {name}", command.err(), "already running", "stopped",
                                  *[FULL] * (command in self.saw_full_disk))

    def check_results(self, name):
        trials = self.get(f"winnow/v1/sweeps/{self.sweeps[name]['id']}/trials")
        starts = collections.Counter(self.lab.lines("starts"))
        now = {trial["number"]: (trial["value"], starts[f"{name} {trial['number']}"])
               for trial in trials if trial["state"] == "finished"}
        for number, result in self.results[name].items():
            equal(now.get(number), result, f"value and starts of the finished {name}/{number}")
        self.results[name] = now

    def check(self):
        self.check_commands()
        self.list_sweeps()
        for name in self.names:
            assert name in self.sweeps or not self.results[name], f"{name} is gone"
            if name in self.sweeps:
                self.check_results(name)
        for name, value in self.tags.items():
            run = self.get(f"2.0/mlflow/runs/get?run_id={self.sweeps[name]['id']}")["run"]
            assert {"key": "note", "value": value} in run["data"]["tags"], f"the tag of {name}"

    def finish(self):
        self.free()
        for command in self.commands.values():
            command.end()
        self.commands.clear()
        self.list_sweeps()
        for name in self.names:
            if name not in self.with_state("stopped"):
                self.lab.winnow("run", f"{name}.yaml", "--http", "none")
        self.check()
        for name in self.with_state("finished"):
            equal(len(self.results[name]), TRIALS, f"finished trials of {name}")
        self.check_integrity(self.lab.home)
        equal(self.ui.end(), 0)
        self.project.expect_no_process()


def walk(lab):
    walker = Walk(lab)
    weights = {walker.run: 5, walker.wait: 6, walker.tag: 4, walker.signal: 1,
               walker.kill_coordinator: 1, walker.steer: 0.5, walker.backup: 1, walker.gc: 1,
               walker.rm: 1.5, walker.fill: 1.5, walker.free: 2}
    steps = walker.random.choices(list(weights), list(weights.values()), k=STEPS)
    try:
        for number, step in enumerate(steps):
            step()
            walker.check()
            if number % 25 == 0 and not walker.is_full:
                walker.check_integrity(lab.home)
        walker.finish()
    except BaseException:
        print("last steps:", [step.__name__ for step in steps[:number + 1]][-20:], file=sys.stderr)
        del lab.processes[1:-3]  # main prints their output
        raise
    finally:
        walker.project.kill()
    print(f"{STEPS} steps:", dict(walker.counts))


small_disk.enter()
main(walk)

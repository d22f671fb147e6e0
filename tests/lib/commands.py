# SPDX-License-Identifier: Apache-2.0
"""Every kind of command that runs trials, for tests that combine them in one home.

A trial logs its start, waits while the file `gate-NAME` exists, and reports a value that no
other attempt would."""

import contextlib
import json
import os
import re
import signal
import subprocess
import sys

from lab import WINNOW, process_alive, repo, wait_for
from mock_pool import pool_program

TRIAL = """echo "$1 $2" >>"$LAB/starts"
while [ -e "$LAB/gate-$1" ]; do sleep 0.05; done
sleep "$TRIAL_S"
echo "value=$(date +%N)"
"""
SEARCH = """command: sh trial.sh NAME {x}
objective: {metric: value}
space: {x: {int: [1, COUNT]}}
search: {sampler: grid}
run: {grace: 1s}
code: [trial.sh]
"""
STUDY = """import subprocess, sys, time, winnow
def train(trial):
    subprocess.run(["sh", "trial.sh", sys.argv[1], str(trial.number)], stdout=subprocess.DEVNULL)
    return time.time_ns() % 10**9
winnow.minimize(train, {"x": winnow.uniform(0, 1)}, trials=int(sys.argv[2]), name=sys.argv[1],
                home="home")
"""
LOCAL = ["--http", "none", "--slots", "1"]
POOL = ["--http", "none", "--pool", "./site", "--max-jobs", "1"]
KINDS = {
    "run": lambda name: ["run", f"{name}.yaml", *LOCAL],
    "pool": lambda name: ["run", f"{name}.yaml", *POOL],
    "detach": lambda name: ["run", f"{name}.yaml", *LOCAL, "--detach"],
    "job": lambda name: ["run", f"{name}.yaml", *POOL, "--time", "1h", "--detach",
                         "--coordinator", "job"],
    "resume": lambda name: ["resume", name, "--http", "none"],
    "confirm": lambda name: ["confirm", name, "-k", "1", "--repeats", "2", "--http", "none"],
    "workflow": lambda name: ["run", f"{name}-flow.yaml", *LOCAL],
    "optuna": lambda name: ["optuna", *LOCAL, sys.executable, f"{name}.py"],
    "server": lambda name: ["coordinator", "--listen", "tcp://127.0.0.1:*", "--http", "none"],
}


class Project:
    def __init__(self, lab, trials, trial_s=0):
        self.lab, self.trials = lab, trials
        lab.env.update(LAB=lab.folder, TRIAL_S=str(trial_s), PYTHONPATH=repo("python"),
                       WINNOW_PROGRAM=WINNOW, XDG_RUNTIME_DIR=lab.folder)
        lab.write("trial.sh", TRIAL)
        lab.write("study.py", STUDY)
        os.chmod(lab.write("site", pool_program(cancel="kill -- -$pid")), 0o755)

    def add(self, name):
        search = SEARCH.replace("NAME", name).replace("COUNT", str(self.trials))
        head = f"sweep: 1\nname: {name}\n"
        self.lab.write(f"{name}.yaml", head + search)
        steps = "steps:\n  search:\n" + re.sub("(?m)^(?=.)", "    ", search)
        self.lab.write(f"{name}-flow.yaml", head + steps)

    def sweeps(self):
        """By the name of the command, with `interrupted` as a state."""
        if not os.path.exists(self.lab.home):
            return {}
        listed = self.lab.winnow("ls", "-o", "json", status=None)
        rows = json.loads(listed.out) if listed.status == 0 else []
        return {row["name"].removesuffix(".search"):
                {**row, "state": "interrupted" if row.get("interrupted") else row["state"]}
                for row in rows}

    def state(self, name):
        return self.sweeps().get(name, {}).get("state")

    def starts(self, name):
        return [line.split()[1] for line in self.lab.lines("starts") if line.split()[0] == name]

    def processes(self, word=b""):
        """Those of this project with that word in their command line."""
        found = []
        for pid in filter(str.isdigit, os.listdir("/proc")):
            with contextlib.suppress(OSError), open(f"/proc/{pid}/environ", "rb") as variables, \
                    open(f"/proc/{pid}/cmdline", "rb") as words:
                if f"LAB={self.lab.folder}".encode() in variables.read().split(b"\0") \
                        and word in words.read():
                    found.append(int(pid))
        return found

    def kill(self, word=b""):
        for pid in self.processes(word):
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)

    def expect_no_process(self):
        wait_for("all processes to exit", lambda: not self.processes())


class Command:
    """Runs in a process group of its own, as in a terminal."""

    def __init__(self, project, kind, name):
        lab = project.lab
        lab.started += 1
        self.kind, self.name = kind, name
        self.is_suspended = False
        self.log = lab.path(f"{lab.started}-{kind}-{name}.log")
        words = ([sys.executable, "study.py", name, str(project.trials)] if kind == "study"
                 else [WINNOW, *KINDS[kind](name)])
        with open(self.log, "w") as log:
            self.process = subprocess.Popen(
                words, cwd=lab.folder, env=lab.env, stdin=subprocess.DEVNULL, stdout=log,
                stderr=log, start_new_session=True,
                preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL))

    def output(self):
        with open(self.log) as log:
            return log.read()

    @property
    def pid(self):
        """Of the process that stays."""
        found = re.search(r"in the background as process (\d+)", self.output())
        return int(found.group(1)) if found else self.process.pid

    def is_alive(self):
        return self.process.poll() is None or (self.pid != self.process.pid
                                               and process_alive(self.pid))

    def signal(self, number):
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.pid, number)
        if number in (signal.SIGSTOP, signal.SIGCONT):
            self.is_suspended = number == signal.SIGSTOP

    def wait(self):
        wait_for(f"{self.kind} {self.name} to exit", lambda: not self.is_alive())
        return self.process.returncode

# SPDX-License-Identifier: Apache-2.0
"""The kinds of entries in option_table.py, and the home that they run on.

An entry is a command line with the options under test in brackets:
`trials g [--state failed]`."""

import ast
import contextlib
import os
import re
import shlex
import shutil
import socket
import subprocess

from lab import WINNOW, repo, wait_for
from terminal import Terminal
from mlflow_http import Client

IGNORED = re.compile("ha(s|ve) no effect")
# A trial records what it can see of its agent in $SEEN, if that is set.
PROBE = """if [ -n "$SEEN" ]; then
    "$PROGRAM" agents --home "$PROBED" -o json >>"$SEEN"
    grep Cpus_allowed_list /proc/self/status >>"$SEEN"
fi
"""
TRAIN = PROBE + """echo first line; echo second line
[ "$1$2" != "$FAILS" ] || exit 1
echo "value=$1 other=$((9 - $1))" step=0
echo "value=$(($1 * 10 + $2)) other=$((90 - $1 * $1 * 9 + $2))" step=1
echo "$1 $2 $$" >out.txt
"""
SWEEP = """sweep: 1
name: %s
command: sh train.sh {x} {y}
project: {path: project, copy: true}
artifacts: [out.txt]
%s
space: {x: {int: [1, 3]}, y: {int: [1, 2]}}
search: {sampler: %s}
budget: {trials: %d}
"""
OBJECTIVE = "objective: {metric: value, goal: max}"
OBJECTIVES = "objectives: [{metric: value, goal: max}, {metric: other, goal: max}]"
MLMODEL = """flavors:
  command: {run: sh score.sh}
signature:
  inputs: '[{"name": "x", "type": "double"}]'
"""
SCORE = PROBE + """while read -r row; do
    case $row in *666*) exit 1 ;; esac
    echo 1
done
"""
FILES = {
    "project/train.sh": TRAIN,
    "g.yaml": SWEEP % ("g", OBJECTIVE, "grid", 6),
    "one.yaml": SWEEP % ("one", OBJECTIVE, "tpe, seed: 1", 1),
    "new.yaml": SWEEP % ("fresh", OBJECTIVE, "grid", 1),
    "two.yaml": SWEEP % ("two", OBJECTIVES, "grid", 6),
    "model/MLmodel": MLMODEL,
    "model/score.sh": SCORE,
    "rows.csv": "x,y\n1,1\n2,0\n",
    "labels.csv": "x,y,z\n1,1,1\n2,0,1\n",
    "bad.csv": "x\n1\n666\n",
    "results.csv": "x,y,value,other\n3,1,1000,2000\n2,2,5,\n",
    "points.jsonl": '{"x": 2, "y": 2}\n',
    "curves.csv": "config,step,value\n" + "".join(f"{c},{s},{c * s}\n" for c in range(1, 5)
                                                  for s in range(1, 5)),
    # A batch system that records the job and never starts it.
    "site": '#!/bin/sh\n[ "$1" != ask ] || { env | grep ^WINNOW_; printenv WINNOW_BEFORE; '
            'echo end; } >>"$SEEN"\necho 1\n',
    "token": "secret\n",
}


def help_with_subcommands(lab, command):
    text = lab.winnow(command, "--help").out
    listed = text.partition("\nsubcommands (")[2].partition("\n\n")[0]
    return text + "".join(lab.winnow(command, name, "--help").out
                          for name in re.findall(r"^  ([a-z-]+) ", listed, re.M))


def log_study(url):
    """A parent with children and one grandchild, in an experiment of their own."""
    client = Client(url)
    experiment = client.post("experiments/create", name="logged")["experiment_id"]

    def log_run(name, parent, params, metrics):
        tags = [{"key": "mlflow.parentRunId", "value": parent}] if parent else []
        run = client.post("runs/create", experiment_id=experiment, run_name=name, start_time=1,
                          tags=tags)["run"]["info"]["run_id"]
        client.post("runs/log-batch", run_id=run,
                    params=[{"key": k, "value": str(v)} for k, v in params.items()],
                    metrics=[{"key": k, "value": v, "timestamp": 1, "step": 0}
                             for k, v in metrics.items()])
        client.post("runs/update", run_id=run, status="FINISHED", end_time=2)
        return run

    study = log_run("study", None, {}, {})
    children = [log_run(f"child{i}", study, {"lr": i / 10, "depth": i % 3},
                        {"loss": 1 + i / 8, "size": 100 + i % 3}) for i in range(1, 13)]
    log_run("fold", children[0], {}, {"loss": 1})
    client.post("runs/delete", run_id=log_run("deleted", None, {}, {}))


class World:
    """A lab with a prepared home. Each command runs in a new copy of it."""

    def __init__(self, lab):
        self.lab = lab
        for name, text in FILES.items():
            lab.write(name, text)
        os.chmod(lab.path("token"), 0o600)
        os.chmod(lab.path("site"), 0o700)
        for name in ("one", "two", "g"):
            lab.winnow("run", f"{name}.yaml", "--http", "none", "-q",
                       env={"FAILS": "12" if name == "g" else ""})
        lab.winnow("enqueue", "one", "x=1", "y=1")
        lab.winnow("pause", "one")
        for name in ("m", "m", "n"):
            lab.winnow("models", "add", name, "./model")
        lab.winnow("models", "alias", "m/1", "champion")
        lab.winnow("models", "stage", "m/1", "Production")
        lab.winnow("score", "./model", "rows.csv", "--http", "none", "--replicas", "1")
        coordinator, url = lab.tracking()
        log_study(url)
        coordinator.end()
        lab.winnow("export", "study", "--mlflow", "mlruns", "-q")
        shutil.copytree(lab.home, lab.path("prepared"), ignore=shutil.ignore_patterns("agent"))
        self.taken = socket.create_server(("127.0.0.1", 0))
        self.names = {"taken": f"127.0.0.1:{self.taken.getsockname()[1]}"}
        lab.env.update(PROGRAM=WINNOW, TERM="xterm", PAGER="sed s/^/paged:/")
        lab.env["WINNOW_CPU_LOCKS"] = lab.path("cpu-locks")  # other tests' agents pin CPUs too
        for line in ("trials g", "runs --order-by 'metrics.loss desc'", "models"):
            token = re.search(r"--page (\S+)", self.run(f"{line} -n 1 -o csv"))[1]
            self.names[f"{line.split()[0]}_page"] = token
        self.files = set(os.listdir(lab.folder))
        self.copied = None

    def home_state(self):
        """SQLite's readers leave only -shm and an empty -wal behind."""
        stats = [(entry.name, entry.stat()) for entry in os.scandir(self.lab.home)]
        return {(name, stat.st_mtime_ns, stat.st_size) for name, stat in stats
                if not name.endswith("-shm") and (stat.st_size or not name.endswith("-wal"))}

    def reset(self):
        extra = set(os.listdir(self.lab.folder)) - self.files
        changed = self.home_state() != self.copied
        for name in extra | ({"home"} if changed else set()):
            path = self.lab.path(name)
            for directory, _, _ in os.walk(path):
                os.chmod(directory, 0o700)  # caches are read-only
            (shutil.rmtree if os.path.isdir(path) else os.remove)(path)
        if changed:
            shutil.copytree(self.lab.path("prepared"), self.lab.home)
            self.copied = self.home_state()

    def seen(self):
        return "\n".join(self.lab.lines("seen"))

    def words(self, line):
        return shlex.split(re.sub(r"<(\w+)>", lambda name: self.names[name[1]], line))

    def run(self, line, env=None):
        result = self.lab.winnow(*self.words(line), status=None, env=env)
        return f"{result.out}{result.err}exit {result.status}\n"

    def run_in_terminal(self, line):
        """With a window of one line, so that every table is too long for it."""
        terminal = Terminal([WINNOW, *self.words(line)], (1, 200), stdin=subprocess.DEVNULL,
                            cwd=self.lab.folder, env=self.lab.env)
        return f"{terminal.finish(None)}exit {terminal.process.returncode}\n"

    @contextlib.contextmanager
    def serving(self, line, ready, env=None):
        process = self.lab.start(*self.words(line), env=env)
        try:
            wait_for(f"{ready!r} from {line}", lambda: not process.alive()
                     or re.search(ready, process.out() + process.err() + self.seen()))
            yield process
        finally:
            process.end()
            self.lab.processes.remove(process)

    @contextlib.contextmanager
    def cluster(self, options):
        """A coordinator with an agent; its address is <endpoint>."""
        line = f"coordinator --listen tcp://127.0.0.1:* --http none {options}"
        with self.serving(line, "ready: ") as coordinator:
            self.names["endpoint"] = re.search(r"tcp://[0-9.:]+", coordinator.out())[0]
            yield


class Entry:
    def __init__(self, line):
        self.line = line
        self.command = line.split()[0]
        self.options = re.findall(r"\[(--[a-z-]+)", line)
        self.with_options = re.sub(r"\[(--.*?)\](?= |$)", r"\1", line)
        self.without_options = re.sub(r" \[--.*?\](?= |$)", "", line)


class Effect(Entry):
    """Runs the command with and without its options. There is a pattern for each option, which
    the output must have only with it, or only without it if the pattern starts with `!`.

    then: a command, or a function of the world, whose output is examined too.
    until: the command keeps running, and is ready when it has printed this.
    cluster: options of a coordinator that runs meanwhile. agent: it has an agent.
    probe: the home whose agents the trials describe; this is examined too."""

    def __init__(self, line, *patterns, then=None, until=None, cluster=None, agent=False,
                 terminal=False, probe=None, may_fail=False):
        super().__init__(line)
        assert len(patterns) == len(self.options), line
        self.patterns, self.then, self.until, self.may_fail = patterns, then, until, may_fail
        self.cluster, self.agent, self.terminal, self.probe = cluster, agent, terminal, probe

    def observe(self, world, line):
        world.reset()
        env = self.probe and {"SEEN": world.lab.path("seen"), "PROBED": world.lab.path(self.probe)}
        with contextlib.ExitStack() as stack:
            if self.cluster is not None:
                stack.enter_context(world.cluster(self.cluster))
            if self.agent:
                stack.enter_context(world.serving("agent --connect <endpoint> --slots 1",
                                                  "connected to"))
            if self.until is not None:
                process = stack.enter_context(world.serving(line, self.until, env))
                status = 0 if process.alive() else process.wait()
                text = f"{process.out()}{process.err()}exit {status}\n"
            else:
                text = world.run_in_terminal(line) if self.terminal else world.run(line, env)
            more = self.then(world, text) if callable(self.then) else \
                world.run(self.then) if self.then else ""
        return text, text + more + world.seen()

    def check(self, world):
        output, given = self.observe(world, self.with_options)
        if "built without its web page" in output:  # such a build cannot write reports
            return
        _, plain = self.observe(world, self.without_options)
        assert (self.may_fail or output.endswith("exit 0\n")) and not IGNORED.search(output), output
        for option, pattern in zip(self.options, self.patterns):
            has, lacks = (plain, given) if pattern[0] == "!" else (given, plain)
            pattern = pattern.removeprefix("!")
            assert re.search(pattern, has, re.M) and not re.search(pattern, lacks, re.M), \
                f"{option}, {pattern}\n---- with\n{given}\n---- without\n{plain}"


class Error(Entry):
    """The command fails with a message that only this option can cause."""

    def __init__(self, line, message):
        super().__init__(line)
        assert len(self.options) == 1, line
        self.message = message

    def check(self, world):
        world.reset()
        output = world.run(self.with_options)
        assert re.search(self.message, output) and not output.endswith("exit 0\n"), output
        assert not IGNORED.search(output) and "unknown option" not in output, output


class ReadIn(Entry):
    """The option cannot make a difference here, for the given reason. The source file that
    applies it must at least read it."""

    def __init__(self, line, path, reason):
        super().__init__(line)
        self.path, self.reason = path, reason

    def check(self, world):
        with open(repo(self.path)) as file:
            name = "OPT_" + self.options[0][2:].upper().replace("-", "_")
            assert f"opts, {name})" in file.read(), f"{self.path} does not read {name}"


class TestedIn(Entry):
    """The effect needs a set-up that another test has. That test must pass the option to the
    command, directly or through functions and constants of its file."""

    def __init__(self, line, test):
        super().__init__(line)
        self.path, self.function = test.split(":")

    def check(self, world):
        with open(repo("tests", self.path)) as file:
            tree = ast.parse(file.read())
        named = {node.name: node for node in tree.body if isinstance(node, ast.FunctionDef)}
        named |= {node.targets[0].id: node for node in tree.body
                  if isinstance(node, ast.Assign) and isinstance(node.targets[0], ast.Name)}
        assert any(isinstance(node, ast.Name) and node.id == self.function
                   for node in ast.walk(tree)), f"{self.path} does not run {self.function}"
        todo, words = [named.pop(self.function)], set()
        while todo:
            for node in ast.walk(todo.pop()):
                words |= {getattr(node, "attr", None)}
                words |= {node.value} if isinstance(node, ast.Constant) else set()
                if isinstance(node, ast.Name) and node.id in named:
                    todo.append(named.pop(node.id))
        scripts = [word for word in words if isinstance(word, str) and "winnow " in word]
        words |= {word for script in scripts if "\n" in script for word in script.split()}
        words |= {"coordinator"} if "tracking" in words else set()
        page = help_with_subcommands(world.lab, self.command)
        words |= {name for letter, name in re.findall(r"^  (-\w), (--[a-z-]+)", page, re.M)
                  if letter in words}
        missing = {self.command, *self.options} - words
        assert not missing, f"{self.path}:{self.function} does not use {missing}"

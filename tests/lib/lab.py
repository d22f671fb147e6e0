# SPDX-License-Identifier: Apache-2.0
"""What the integration tests share: a temporary folder, the program under test, and
waiting for conditions with a deadline. Nothing here sleeps for a fixed time."""

import atexit
import contextlib
import contextvars
import json
import os
import re
import shutil
import signal
import sqlite3
import subprocess
import sys
import tempfile
import time

WINNOW = os.environ["WINNOW_UNDER_TEST"]
# A sanitized program starts slowly, so a plain build of the same sources may run the commands that
# wait_for repeats, repeated queries, and the replay after each test. That also shows that the two
# builds agree.
OBSERVER = os.environ.get("WINNOW_OBSERVER", WINNOW)
PROGRAM = contextvars.ContextVar("program", default=WINNOW)
QUERIES = {"ls", "show", "trials", "best", "metrics", "logs", "runs", "agents"}
QUERIES_SEEN = set()
# Only catches hangs. It counts the time of an idle machine, see Deadline.
DEADLINE_S = float(os.environ.get("WINNOW_TEST_DEADLINE_S", 60))
STRETCH_MAX = 8  # so that a deadline comes before the end of a trial's `sleep 600`
# For the timeouts of sockets and subprocess.run, which count the wall clock's time.
TIMEOUT_S = STRETCH_MAX * DEADLINE_S


def repo(*parts):
    """Path in the source tree."""
    return os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", *parts)


def observe(function, *args):
    """Calls the function, with Lab.winnow running OBSERVER."""
    token = PROGRAM.set(OBSERVER)
    try:
        return function(*args)
    finally:
        PROGRAM.reset(token)


def program_for(args, status):
    """The program under test runs each query once with each set of options, and whenever it
    should fail. Tests repeat queries mostly to check the results of other commands."""
    if PROGRAM.get() == WINNOW and status == 0 and args and args[0] in QUERIES:
        form = tuple(word if word.startswith("-") or previous in ("", "-o") else "/" in word
                     for previous, word in zip(("", *args), map(str, args)))
        if form in QUERIES_SEEN:
            return OBSERVER
        QUERIES_SEEN.add(form)
    return PROGRAM.get()


class Deadline:
    """Its time passes more slowly while processes queue for the CPUs, as their work does."""

    def __init__(self, seconds=DEADLINE_S):
        self.left_s, self.checked = seconds, time.monotonic()

    def has_passed(self):
        with open("/proc/loadavg") as file:
            runnable = int(file.read().split()[3].partition("/")[0])
        before, self.checked = self.checked, time.monotonic()
        stretch = min(max(1, runnable / os.cpu_count()), STRETCH_MAX)
        self.left_s -= (self.checked - before) / stretch
        return self.left_s < 0

    def call(self, function):
        """Repeats a method of Popen that takes a timeout."""
        while True:
            try:
                return function(timeout=1)
            except subprocess.TimeoutExpired:
                if self.has_passed():
                    raise


def wait_for(what, condition, deadline_s=DEADLINE_S):
    """Asks condition() until it gives something true, and gives that."""
    deadline = Deadline(deadline_s)
    pause = 0.01
    while True:
        start = time.monotonic()
        found = observe(condition)
        if found:
            return found
        now = time.monotonic()
        if deadline.has_passed():
            raise AssertionError(f"waited {deadline_s:.0f} s for {what}")
        # A condition that starts a process would otherwise keep a whole core busy.
        pause = min(2 * pause, max(0.05, 6 * (now - start)), 0.4)
        time.sleep(pause)


def equal(got, expected, what=""):
    assert got == expected, f"{what}: got {got!r}, expected {expected!r}"


class Result:
    def __init__(self, args, status, out, err):
        self.args, self.status, self.out, self.err = args, status, out, err

    def __str__(self):
        return f"winnow {' '.join(self.args)}: {self.status}\n{self.out}\n{self.err}"


class Process:
    """A winnow that runs beside the test; its output goes to files."""

    def __init__(self, lab, args, env, within=()):
        lab.started += 1
        self.args = args
        self.out_path = lab.path(f"{lab.started}-{args[0]}.out")
        self.err_path = lab.path(f"{lab.started}-{args[0]}.err")
        with open(self.out_path, "w") as out, open(self.err_path, "w") as err:
            self.popen = subprocess.Popen([*within, WINNOW, *args], stdout=out, stderr=err,
                                          stdin=subprocess.DEVNULL, env=env, cwd=lab.folder)

    @property
    def pid(self):
        return self.popen.pid

    def out(self):
        with open(self.out_path) as f:
            return f.read()

    def err(self):
        with open(self.err_path) as f:
            return f.read()

    def alive(self):
        return self.popen.poll() is None

    def signal(self, number):
        self.popen.send_signal(number)

    def kill(self):
        """kill -9, and gone when this returns."""
        self.popen.kill()
        self.popen.wait()

    def wait(self, deadline_s=DEADLINE_S):
        try:
            return Deadline(deadline_s).call(self.popen.wait)
        except subprocess.TimeoutExpired:
            raise AssertionError(f"winnow {' '.join(self.args)} did not end\n"
                                 f"{self.out()}\n{self.err()}")

    def end(self, deadline_s=DEADLINE_S):
        """SIGTERM and its orderly end."""
        self.signal(signal.SIGTERM)
        return self.wait(deadline_s)

    def wait_err(self, pattern, deadline_s=DEADLINE_S):
        return wait_for(f"{pattern!r} on stderr of {self.args}",
                        lambda: re.search(pattern, self.err()) or self._gone(pattern),
                        deadline_s)

    def wait_out(self, pattern, deadline_s=DEADLINE_S):
        return wait_for(f"{pattern!r} on stdout of {self.args}",
                        lambda: re.search(pattern, self.out()) or self._gone(pattern),
                        deadline_s)

    def _gone(self, pattern):
        if self.alive():
            return None
        found = re.search(pattern, self.out() + self.err())
        assert found, (f"winnow {' '.join(self.args)} ended with {self.popen.returncode} "
                       f"before {pattern!r}\n{self.out()}\n{self.err()}")
        return found


class Lab:
    """A temporary folder with a home, and everything started from it."""

    def __init__(self):
        self.folder = tempfile.mkdtemp(prefix="winnow-test-")
        self.home = self.path("home")
        self.started = 0
        self.spoiled = False  # set by a test that changes the store by hand
        self.processes = []
        self.env = {k: v for k, v in os.environ.items() if not k.startswith("WINNOW_")}
        self.env["WINNOW_HOME"] = self.home
        self.env["XDG_CACHE_HOME"] = self.path("cache")
        self.env["WINNOW_GPU_LOCKS"] = self.path("gpu-locks")  # each test is a machine
        atexit.register(self.close)

    def path(self, *parts):
        return os.path.join(self.folder, *parts)

    def write(self, name, text):
        path = self.path(name)
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with open(path, "w") as f:
            f.write(text)
        return path

    def read(self, name):
        with open(self.path(name)) as f:
            return f.read()

    def lines(self, name):
        return self.read(name).splitlines() if os.path.exists(self.path(name)) else []

    def winnow(self, *args, status=0, env=None):
        """Runs to the end and checks the exit status (None: any)."""
        with subprocess.Popen([program_for(args, status), *args], stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
                              cwd=self.folder, env={**self.env, **(env or {})}) as done:
            try:
                out, err = Deadline().call(done.communicate)
            except BaseException:
                done.kill()
                raise
        result = Result(args, done.returncode, out, err)
        assert status is None or done.returncode == status, f"expected {status}: {result}"
        return result

    def json(self, *args, env=None):
        return json.loads(self.winnow(*args, "-o", "json", env=env).out)

    def fails(self, *args, status=2, says=()):
        """Fails with exactly one line on stderr that holds all of `says`."""
        result = self.winnow(*args, status=status)
        lines = result.err.splitlines()
        assert len(lines) == 1, f"expected one line: {result}"
        assert lines[0].startswith("winnow: "), str(result)
        for text in [says] if isinstance(says, str) else says:
            assert text in lines[0], f"expected {text!r}: {result}"
        equal(result.out, "", "stdout of an error")
        return result

    def start(self, *args, env=None, within=()):
        """within: words that start it elsewhere, see hosts.py."""
        process = Process(self, args, {**self.env, **(env or {})}, within)
        self.processes.append(process)
        return process

    # ---- a cluster ----

    def coordinator(self, endpoint="tcp://127.0.0.1:*", *args, within=()):
        """Starts one on the home and gives (process, endpoint)."""
        if "--http" not in args:
            args += ("--http", "none")
        process = self.start("coordinator", "--listen", endpoint, *args, within=within)
        found = process.wait_out(r"ready: (tcp://[0-9.:]+)")
        return process, found.group(1)

    def tracking(self, *args):
        """A coordinator that serves HTTP on a free port: (process, base URL)."""
        process = self.start("coordinator", "--listen", "tcp://127.0.0.1:*", "--http",
                             "127.0.0.1:0", *args)
        return process, process.wait_out(r"(http://[0-9.:]+)").group(1)

    def agent(self, endpoint, name, *args, within=()):
        return self.start("agent", "--connect", endpoint, "--work-dir",
                          self.path("agents", name), *args, within=within)

    # ---- questions ----

    def counts(self, sweep="last"):
        result = self.winnow("show", sweep, "-o", "json", status=None)
        return json.loads(result.out)["trials"] if result.status == 0 else {}

    def attempts(self):
        """For each trial of the home's only sweep, without those that were recalled unstarted,
        which happens whenever another agent is free first."""
        with contextlib.closing(sqlite3.connect(os.path.join(self.home, "store.db"))) as db:
            return [count for count, in db.execute(
                "SELECT sum(a.stop_reason IS NOT 4 OR coalesce(a.start_ms, 0) > 0) "
                "FROM runs r JOIN attempts a ON a.run = r.id GROUP BY r.id ORDER BY r.number")]

    def executing(self, sweep="last"):
        """Trials whose program runs; `preparing` ones wait on their agent."""
        result = self.winnow("trials", sweep, "--state", "running", "-o", "json", status=None)
        trials = json.loads(result.out) if result.status == 0 else []
        return len([t for t in trials if not t.get("phase")])

    def state(self, sweep="last"):
        result = self.winnow("show", sweep, "-o", "json", status=None)
        return json.loads(result.out)["state"] if result.status == 0 else None

    def check_replay(self):
        """Every suggestion of every sweep in the home can be derived again."""
        if self.spoiled or not os.path.exists(os.path.join(self.home, "store.db")):
            return
        for sweep in observe(self.json, "ls"):
            observe(self.winnow, "replay", sweep["id"], "--check")

    def close(self):
        for process in self.processes:
            if process.alive():
                process.kill()
        if os.environ.get("WINNOW_KEEP"):
            print("kept", self.folder)
            return
        if os.path.exists(self.path("cache")):  # projects in it are read-only
            subprocess.run(["chmod", "-R", "u+w", self.path("cache")], check=False)
        shutil.rmtree(self.folder, ignore_errors=True)


def grid(name, x=3, y=4, script="echo value=$(({x} * 10 + {y}))", more=""):
    """A grid of x times y cells; `script` is a shell line with {x} and {y}. It runs in the
    test's own folder, where everything writes at once."""
    if "project:" not in more:
        more = "project: {package: false}\n" + more
    unchecked = "" if "{x}" in script and "{y}" in script else "  # reads WINNOW_PARAMS"
    return f"""sweep: 1
name: {name}
command: [sh, -c, {json.dumps(script)}]
objective: {{metric: value, goal: max}}{unchecked}
space:
  x: {{int: [1, {x}]}}
  y: {{int: [1, {y}]}}
search: {{sampler: grid}}
run: {{grace: 1s}}
{more}"""


def cells(trials):
    """The grid's cells among the trials, sorted."""
    return sorted((t["params"]["x"], t["params"]["y"]) for t in trials)


def all_cells(x, y):
    return sorted((i, j) for i in range(1, x + 1) for j in range(1, y + 1))


def process_alive(pid):
    """Runs and is not a zombie."""
    try:
        with open(f"/proc/{pid}/stat") as f:
            return f.read().rsplit(")", 1)[1].split()[0] not in "ZX"
    except (FileNotFoundError, ProcessLookupError):
        return False


def main(*tests, shares_python=False):
    """With shares_python, each test takes over the unpacked Python package from the one before,
    so that it is compiled only once."""
    spare = Lab().path("python") if shares_python else None
    for test in tests:
        lab = Lab()
        package = lab.path("cache", "winnow", "python")
        if spare and os.path.isdir(spare):
            os.makedirs(os.path.dirname(package), mode=0o700)
            os.rename(spare, package)
        try:
            test(lab)
            lab.check_replay()
            if spare and os.path.isdir(package):
                os.rename(package, spare)
        except BaseException:
            print(f"FAILED {test.__name__}", file=sys.stderr)
            for process in lab.processes:
                print(f"---- {process.args}\n{process.out()[-4000:]}\n"
                      f"{process.err()[-8000:]}", file=sys.stderr)
            raise
        finally:
            lab.close()
        print("ok", test.__name__)

#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures throughput, start-up and memory, alternating between builds; see README.md.

usage: bench/cluster/spine.py BUILD_DIR... [--only NAME,...] [--rounds N] [--folder DIR]

Prints the median of each build. The programs that generate load come from the first. With two
builds, it also prints the ratio of the first to the second.
"""
import argparse
import collections
import json
import os
import re
import shutil
import signal
import sqlite3
import statistics
import subprocess
import sys
import tempfile
import time

SWEEP = """sweep: 1
name: bench
command: {command}
objective: {{metric: acc, goal: max}}  # reads WINNOW_PARAMS
space:
  x: {{float: [0, 1]}}
search: {{sampler: random}}
run: {{resources: {{cpus: 0}}}}
budget: {{trials: {trials}}}
"""


def cpu_ns(pid):
    """CPU time of all threads of a process, in ns."""
    total = 0
    for task in os.listdir("/proc/%d/task" % pid):
        try:
            with open("/proc/%d/task/%s/schedstat" % (pid, task)) as stat:
                total += int(stat.read().split()[0])
        except FileNotFoundError:
            pass
    return total


def memory_kib(pid):
    """(anonymous, proportional) memory of a process in KiB."""
    found = {}
    with open("/proc/%d/smaps_rollup" % pid) as rollup:
        for line in rollup:
            match = re.match(r"(Anonymous|Pss):\s+(\d+) kB", line)
            if match:
                found[match.group(1)] = int(match.group(2))
    return found["Anonymous"], found["Pss"]


GRID = """sweep: 1
name: bench
command: {command}
objective: {{metric: acc, goal: max}}  # reads WINNOW_PARAMS
space:
  n: {{int: [0, {last}]}}
search: {{sampler: grid}}
budget: {{failures: {{first: 0, max: 100%}}}}
run: {{resources: {{cpus: 0}}}}
"""

RESUME = """sweep: 1
name: bench
command: [date, "+acc=%s.%N x={{n}}"]
objective: {{metric: acc, goal: max}}
space:
  n: {{int: [0, {last}]}}
search: {{sampler: {sampler}}}
{bound}
"""


# The learning rate is best at its bound, so that `best` has something to test.
ANALYSED = """sweep: 1
name: bench
command: [awk, 'BEGIN {{ print "acc=" log({lr}) / 100 + {n} / 1000 - ({x} - 0.3)^2
  - ({y})^2 / 9 }}']
objective: {metric: acc, goal: max}
space: {x: {float: [0, 1]}, y: {float: [-1, 1]}, lr: {float: [1.0e-5, 1], scale: log},
  n: {int: [1, 8]}, unused: [a, b, c]}
search: {sampler: random, seed: 1}
run: {resources: {cpus: 0}}
budget: {trials: 2000}
"""


class Bench:
    def __init__(self, build, rounds, folder):
        self.build = self.tools = os.path.abspath(build)
        self.rounds = rounds
        self.folder = tempfile.mkdtemp(prefix="winnow-bench-", dir=folder)
        self.serial = 0
        self.live = []
        self.analysed = None

    def program(self, name):
        return os.path.join(self.tools if name.startswith("bench_") else self.build, name)

    def new(self, stem):
        self.serial += 1
        return os.path.join(self.folder, "%s%d" % (stem, self.serial))

    @staticmethod
    def row(*cells):
        print("| %s |" % " | ".join(map(str, cells)), flush=True)

    # ---- processes ----

    def start(self, *words, **options):
        log = open(self.new("log"), "w")
        proc = subprocess.Popen([self.program("winnow"), *words], stderr=log, text=True,
                                **options)
        proc.log = log.name
        self.live.append(proc)
        return proc

    def stop(self, *procs):
        for proc in procs:
            proc.send_signal(signal.SIGTERM)
            proc.wait(timeout=60)
            self.live.remove(proc)

    def kill(self, proc):
        proc.kill()
        proc.wait()
        self.live.remove(proc)

    def close(self):
        for proc in self.live:
            proc.kill()
        shutil.rmtree(self.folder)

    def coordinator(self):
        home = self.new("home")
        proc = self.start("coordinator", "--home", home, "--listen", "tcp://127.0.0.1:*",
                          stdout=subprocess.PIPE)
        ready = proc.stdout.readline()
        return proc, home, re.search(r"tcp://[^\s,]+", ready).group(0)

    def agent(self, endpoint, slots):
        return self.start("agent", "--connect", endpoint, "--slots", str(slots),
                          "--work-dir", self.new("agent"), stdout=subprocess.DEVNULL)

    def write_sweep(self, text):
        path = self.new("sweep") + ".yaml"
        with open(path, "w") as out:
            out.write(text)
        return path

    def sweep_file(self, trials, command):
        return self.write_sweep(SWEEP.format(command=json.dumps(command), trials=trials))

    def winnow(self, *words):
        return subprocess.run([self.program("winnow"), *words], check=True,
                              stdout=subprocess.PIPE, text=True).stdout

    def peer(self, name, *words):
        out = subprocess.run([self.program(name), *map(str, words)], check=True,
                             stdout=subprocess.PIPE, text=True).stdout
        return json.loads(out)

    # ---- measurements: each yields the names and values of one round ----

    def trials_a_second(self, in_flight, total, sweep):
        proc, home, endpoint = self.coordinator()
        agent = self.agent(endpoint, in_flight)
        subprocess.run([self.program("winnow"), "submit", "--home", home, "--follow",
                        sweep], check=True, stdout=subprocess.DEVNULL,
                       stderr=subprocess.DEVNULL)
        self.stop(agent, proc)
        return self.rate(home, total)

    def rate(self, home, total):
        trials = json.loads(self.winnow("trials", "last", "--home", home, "-o", "json"))
        assert len(trials) == total
        begin = min(trial["start_time"] for trial in trials)
        end = max(trial["end_time"] for trial in trials)
        return 1000 * total / (end - begin)

    def run(self):
        total, home = 1000, self.new("home")
        sweep = self.sweep_file(total, ["/bin/echo", "acc={x}"])
        self.winnow("run", "--home", home, "--quiet", sweep)
        yield "`echo` trials/s in `winnow run`", self.rate(home, total)

    def ask_tell(self):
        total = 500
        text = SWEEP.replace("command: {command}\n", "").format(trials=total + 1)
        proc = self.start("ask-tell", "--home", self.new("home"), self.write_sweep(text),
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE)

        def request(message):
            print(json.dumps(message), file=proc.stdin, flush=True)
            return json.loads(proc.stdout.readline())

        request({"info": True})
        begin = time.monotonic()
        for _ in range(total):
            assert "error" not in request({"tell": request({"ask": True})["trial"], "value": 1})
        yield "Stored ask and tell, ms", 1000 * (time.monotonic() - begin) / total
        proc.communicate()
        self.live.remove(proc)

    def trials(self):
        """A trivial program through everything, beside posix_spawn and wait of the same."""
        total = 4000
        sweep = self.sweep_file(total, ["/bin/echo", "acc={x}"])
        for in_flight in (2, 8, 64):
            bare = self.peer("bench_bare", in_flight, total, "/bin/echo", "acc=0.123456")
            ours = self.trials_a_second(in_flight, total, sweep)
            yield "`echo` trials/s, %d at a time" % in_flight, ours
            yield "%% of `posix_spawn`, %d at a time" % in_flight, 100 * ours / bare["per_second"]

    def helper(self):
        out = subprocess.run([self.program("bench_spawn"), self.program("winnow-trial")],
                             check=True, stdout=subprocess.PIPE, text=True).stdout
        yield "`winnow log` in a trial, ms", float(re.search(r"winnow log\s+([\d.]+) ms", out)[1])

    def coordinator_cpu(self):
        total = 65536
        proc, home, endpoint = self.coordinator()
        self.winnow("submit", "--home", home, self.sweep_file(total, ["true", "{x}"]))
        before = cpu_ns(proc.pid)
        self.peer("bench_generator", endpoint, 64, 1, 1, 1, total)
        yield "Coordinator CPU per trial, µs", (cpu_ns(proc.pid) - before) / 1e3 / total
        self.stop(proc)

    def ingest(self):
        slots, points, batch, window = 8, 100000, 500, 16
        proc, home, endpoint = self.coordinator()
        self.winnow("submit", "--home", home, self.sweep_file(slots, ["true", "{x}"]))
        load = self.peer("bench_generator", endpoint, slots, points, batch, window, slots)
        self.stop(proc)
        commits = int(re.search(r"commits=(\d+)", open(proc.log).read()).group(1))
        bare = self.peer("bench_insert", self.new("bare"), slots, slots * points // commits,
                         commits)
        ours = load["points"] / load["seconds"]
        yield "Metric points/s", ours
        yield "% of bare SQLite", 100 * ours / (bare["points"] / bare["seconds"])

    def start_up(self):
        for _ in range(5):
            home = self.new("home")
            sweep = self.sweep_file(1, ["date", "+acc=%s.%N x={x}"])
            begin = time.time()
            subprocess.run([self.program("winnow"), "run", "--home", home, sweep],
                           check=True, stdout=subprocess.DEVNULL,
                           stderr=subprocess.DEVNULL)
            best = json.loads(self.winnow("best", "last", "--home", home, "-o", "json"))
            yield "`winnow run` to the first trial, ms", 1000 * (best["value"] - begin)

    def seconds(self, *words):
        begin = time.monotonic()
        subprocess.run([self.program("winnow"), *words], check=True, stdout=subprocess.DEVNULL,
                       stderr=subprocess.DEVNULL)
        return time.monotonic() - begin

    def ls(self):
        home = self.new("home")
        self.seconds("run", "--home", home, self.write_sweep(ANALYSED),
                     "--set", "budget.trials=100")
        yield ("`winnow ls`, 100 trials, best of 200 calls, ms",
               1000 * min(self.seconds("ls", "--home", home) for _ in range(200)))

    def reading(self):
        if self.analysed is None:
            self.analysed = self.new("home")
            self.seconds("run", "--home", self.analysed, self.write_sweep(ANALYSED))
        for verb, *more in ["show"], ["best"], ["report", "--out", self.new("report")]:
            yield ("`winnow %s`, 2,000 trials, s" % verb,
                   self.seconds(verb, "last", "--home", self.analysed, *more))

    def first_after(self, home, begin):
        """Until a trial ran whose value is a later time; that time."""
        while True:
            with sqlite3.connect(os.path.join(home, "store.db"), timeout=10) as store:
                first = store.execute("SELECT min(value) FROM v_trials WHERE value > ?",
                                      (begin,)).fetchone()[0]
            if first is not None:
                return first
            time.sleep(0.02)

    def resume(self):
        """A coordinator killed after so many trials, until an agent that waits for it
        executes the next one."""
        total = 100000
        for sampler, bound in (("random", "budget: {trials: %d}" % (2 * total)),
                               ("grid", "")):
            proc, home, endpoint = self.coordinator()
            text = RESUME.format(sampler=sampler, last=2 * total, bound=bound)
            self.winnow("submit", "--home", home, self.write_sweep(text))
            self.peer("bench_generator", endpoint, 64, 1, 1, 1, total)
            self.kill(proc)
            agent = self.agent(endpoint, 1)
            time.sleep(0.5)
            begin = time.time()
            proc = self.start("coordinator", "--home", home, "--listen", endpoint,
                              stdout=subprocess.DEVNULL)
            yield ("Resuming 100,000 trials of `%s`, s" % sampler,
                   self.first_after(home, begin) - begin)
            self.kill(agent)
            self.stop(proc)

    def idle(self):
        proc, _, endpoint = self.coordinator()
        agent = self.agent(endpoint, 2)
        pids = {"coordinator": proc.pid, "agent": agent.pid}
        seconds = 10
        time.sleep(3)
        before = {name: cpu_ns(pid) for name, pid in pids.items()}
        time.sleep(seconds)
        for name, pid in pids.items():
            yield "Idle %s, anonymous MiB" % name, memory_kib(pid)[0] / 1024
            yield "Idle %s, %% of a core" % name, (cpu_ns(pid) - before[name]) / 1e7 / seconds
        self.stop(agent, proc)


MEASUREMENTS = ("ls", "start_up", "trials", "run", "ask_tell", "helper", "coordinator_cpu",
                "ingest", "reading", "resume", "idle")


def forget_locale():
    """Programs that set a locale open a dozen files, which would hide what a trial costs
    beside its peer."""
    for name in list(os.environ):
        if name == "LANG" or name.startswith("LC_"):
            del os.environ[name]


def compare(benches, measurement):
    values = collections.defaultdict(lambda: {bench: [] for bench in benches})
    for turn in range(benches[0].rounds):
        for bench in benches[::-1] if turn % 2 else benches:
            for name, value in getattr(bench, measurement)():
                values[name][bench].append(value)
    for name, by_build in values.items():
        medians = list(map(statistics.median, by_build.values()))
        cells = [format(median, ",.0f" if median >= 100 else ".3g") for median in medians]
        if len(medians) == 2:
            cells.append("%.2f" % (medians[0] / medians[1]) if medians[1] else "–")
        Bench.row(name, *cells)


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("builds", nargs="*", default=["build"])
    parser.add_argument("--only", default=",".join(MEASUREMENTS))
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--folder", help="where homes are made (default: TMPDIR)")
    args = parser.parse_args()
    chosen = args.only.split(",")
    unknown = [name for name in chosen if name not in MEASUREMENTS]
    if unknown:
        parser.error("unknown measurement '%s' (known: %s)"
                     % (unknown[0], ", ".join(MEASUREMENTS)))
    forget_locale()
    benches = [Bench(build, args.rounds, args.folder) for build in args.builds]
    for bench in benches:
        bench.tools = benches[0].build
    try:
        head = ["Measurement", *args.builds, *(["Ratio"] if len(benches) == 2 else [])]
        Bench.row(*head)
        Bench.row(*["---"] * len(head))
        for name in chosen:
            compare(benches, name)
    finally:
        for bench in benches:
            bench.close()


if __name__ == "__main__":
    sys.exit(main())

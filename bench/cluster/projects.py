#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures how a packaged project gets to agents that have never seen it, and how long
stops take meanwhile; see README.md.

usage: bench/cluster/projects.py [BUILD_DIR] [--only fleet,shared,stops] [--agents N] [--slots N]
                         [--megabytes N] [--files N] [--rate RATE] [--folder DIR]
"""
import argparse
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "../../tests", "lib"))
import hosts  # noqa: E402
import packed  # noqa: E402

FLEET = """sweep: 1
name: fleet
command: [sh, -c, 'cat part-0 >/dev/null; echo value=1']
objective: {{metric: value, goal: max}}  # reads WINNOW_PARAMS
space: {{x: {{int: [1, {trials}]}}}}
search: {{sampler: grid}}
run: {{resources: {{cpus: 0}}}}
"""
STOPS = """sweep: 1
name: stops
command: {command}
objective: {{metric: loss, goal: min}}  # reads WINNOW_PARAMS
space:
  lines: {{int: [1, 3]}}
  phase: {{float: [0, 1]}}
search: {{sampler: random, seed: 1}}
stop: {{pruner: threshold, upper: 5}}
run: {{resources: {{cpus: 0}}, parallel: 8}}
budget: {{trials: 100000}}
"""


class Cluster:
    """A coordinator and agents; each process is ended with the object."""

    def __init__(self, winnow, folder, listen="tcp://127.0.0.1:*", within=()):
        self.winnow, self.folder = winnow, folder
        self.home = os.path.join(folder, "home")
        self.processes = []
        self.log = os.path.join(folder, "coordinator.log")
        self.coordinator = self.start(self.log, within, "coordinator", "--home", self.home,
                                      "--listen", listen, "--http", "127.0.0.1:0",
                                      stdout=subprocess.PIPE)
        line = self.coordinator.stdout.readline()
        self.endpoint = re.search(r"tcp://[^\s,]+", line).group(0)
        self.url = re.search(r"http://[^\s,]+", line).group(0)
        self.within = within

    def start(self, log, within, *words, **options):
        with open(log, "w") as err:
            process = subprocess.Popen([*within, self.winnow, *words], stderr=err, text=True,
                                       **options)
        self.processes.append(process)
        return process

    def agent(self, name, slots, cache, endpoint=None, within=(), words=()):
        log = os.path.join(self.folder, name + ".log")
        self.start(log, within, "agent", "--connect", endpoint or self.endpoint, "--slots",
                   str(slots), "--work-dir", os.path.join(self.folder, name), "--cache",
                   cache, *words, stdout=subprocess.DEVNULL)
        while "connected to" not in open(log).read():
            time.sleep(0.01)

    def ask(self, *words):
        return json.loads(subprocess.run([self.winnow, *words, "--home", self.home, "-o",
                                          "json"], check=True, capture_output=True,
                                         text=True).stdout)

    def submit(self, text, name):
        """A sweep of that package (None: of none), and waits for its end if it has one."""
        packed.submit(self.url, text, name, self.within)
        while name is not None and self.ask("show", "last")["state"] == "running":
            time.sleep(0.02)

    def end(self):
        """CPU seconds of all, and the bytes of files that the coordinator gave out."""
        before = os.times()
        for process in reversed(self.processes):
            process.send_signal(signal.SIGTERM)
            process.wait(timeout=120)
        after = os.times()
        self.processes = []
        cpu = after.children_user - before.children_user + (after.children_system
                                                            - before.children_system)
        return cpu, int(re.search(r"closed .*sent=(\d+)", open(self.log).read()).group(1))

    def close(self):
        for process in self.processes:
            process.kill()
            process.wait()


def project(args, folder, home):
    """A package of random bytes: its name and size."""
    os.makedirs(folder)
    for i in range(args.files):
        with open(os.path.join(folder, f"part-{i}"), "wb") as out:
            out.write(os.urandom(args.megabytes * 1000000 // args.files))
    return packed.put(home, folder)


def fleet(args, folder, shared):
    trials = args.agents * args.slots
    cluster = Cluster(args.winnow, folder)
    try:
        name, size = project(args, os.path.join(folder, "project"), cluster.home)
        for i in range(args.agents):
            cache = "cache" if shared else f"cache-{i}"
            cluster.agent(f"agent-{i}", args.slots, os.path.join(folder, cache))
        began = time.time()
        cluster.submit(FLEET.format(trials=trials), name)
        done = cluster.ask("trials", "last")
        assert [t["state"] for t in done] == ["finished"] * trials, "not all trials finished"
        starts = sorted(t["start_time"] / 1000 - began for t in done)
        cpu, sent = cluster.end()
    finally:
        cluster.close()
    caches = 1 if shared else args.agents
    print("| %d agents, %s | %d | %.1f MB | %.2f | %.1f s | %.1f s | %.1f s |"
          % (args.agents, "one cache" if shared else "a cache each", trials, sent / 1e6,
             sent / (caches * size), starts[0], starts[-1], cpu), flush=True)
    return sent == caches * size


def stop_times(args, folder, busy):
    """Stops of trials at an agent behind a slow line, while a project is fetched or not."""
    network = hosts.Network()
    host, centre = network.add(rate=args.rate)
    noted = os.path.join(folder, "noted")
    key = subprocess.run([args.winnow, "keygen", "a", "--home", os.path.join(folder, "home")],
                         check=True, capture_output=True, text=True).stdout.strip()
    cluster = Cluster(args.winnow, folder, "tcp://0.0.0.0:*", network.centre.within)
    try:
        name, _ = project(args, os.path.join(folder, "project"), cluster.home)
        port = cluster.endpoint.rsplit(":", 1)[1]
        cluster.agent("agent", 9, os.path.join(folder, "cache"), f"tcp://{centre}:{port}",
                      host.within, ["--key", key])
        command = json.dumps([args.stopped, "{lines}", "{phase}", "50", noted])
        cluster.submit(STOPS.format(command=command), None)
        while not os.path.exists(noted) or os.path.getsize(noted) < 100:
            time.sleep(0.01)
        skip = len(open(noted).readlines())
        began = time.time()
        if busy:
            cluster.submit(FLEET.format(trials=1), name)
        else:
            time.sleep(5)
        took = time.time() - began
        values = sorted(int(line) for line in open(noted).readlines()[skip:])
        cluster.end()
    finally:
        cluster.close()
        network.close()
    return took, values


def stops(args, folder):
    for busy in (False, True):
        at = os.path.join(folder, "busy" if busy else "quiet")
        os.makedirs(at)
        took, values = stop_times(args, at, busy)
        rank = [values[max(0, -(-len(values) * p // 100) - 1)] / 1000 for p in (50, 99)]
        print("| %s | %d | %.1f ms | %.1f ms | %.1f ms |"
              % (f"{args.megabytes} MB fetched in {took:.1f} s" if busy else "quiet",
                 len(values), *rank, values[-1] / 1000), flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("build", nargs="?", default="build")
    parser.add_argument("--only", default="fleet,shared,stops")
    parser.add_argument("--agents", type=int, default=10)
    parser.add_argument("--slots", type=int, default=4)
    parser.add_argument("--megabytes", type=int, default=50)
    parser.add_argument("--files", type=int, default=50)
    parser.add_argument("--rate", default="100mbit", help="of the line, for `stops`")
    parser.add_argument("--folder", help="where to put homes and work-dirs")
    args = parser.parse_args()
    args.winnow, args.stopped = (os.path.abspath(os.path.join(args.build, name))
                                 for name in ("winnow", "bench_stopped"))
    only = args.only.split(",")
    if "stops" in only:
        hosts.enter()
    good = True
    heads = {"fleet": "| agents | trials at once | sent | per cache | first start | "
                      "last start | CPU |\n" + "| --- " * 7 + "|",
             "stops": "| the line is | stops | p50 | p99 | worst |\n" + "| --- " * 5 + "|"}
    for name in only:
        if name != "shared" or "fleet" not in only:
            print(heads["fleet" if name == "shared" else name])
        folder = tempfile.mkdtemp(prefix="winnow-projects-", dir=args.folder)
        try:
            if name == "stops":
                stops(args, folder)
            else:
                good = fleet(args, folder, name == "shared") and good
        finally:
            subprocess.run(["chmod", "-R", "u+w", folder], check=False)
            shutil.rmtree(folder)
    return 0 if good else 1


sys.exit(main())

#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Moves an alias back and forth under load while workers and agents are killed, and checks that
every request gets exactly one correct response.

usage: bench/serving/switch.py build
"""

import argparse
import collections
import contextlib
import http.client
import json
import os
import random
import signal
import subprocess
import sys
import tempfile
import threading
import time

import servers

MLMODEL = """flavors:
  command: {run: python3 -S model.py, rows: json}
"""
# Responds with the number of the request and its own version, and logs the request.
MODEL = """import json, sys
with open("ASKED", "a", 1) as asked:
    for line in sys.stdin:
        number = json.loads(line)["n"]
        print(number, file=asked)
        print(json.dumps([number, VERSION]), flush=True)
"""


class Clients:
    """Connections that send requests continuously, each with a unique number."""

    def __init__(self, port: int, number: int) -> None:
        self.port = port
        self.over = threading.Event()
        self.lock = threading.Lock()
        self.faults: list[str] = []
        self.seen = collections.Counter[int]()  # answers of each version
        self.slowest = 0.0
        self.threads = [threading.Thread(target=self.run, args=(i,)) for i in range(number)]
        for thread in self.threads:
            thread.start()

    def run(self, first: int) -> None:
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=120)
        number = first
        while not self.over.is_set():
            number += len(self.threads)
            began = time.monotonic()
            try:
                connection.request("POST", "/invocations",
                                   json.dumps({"inputs": [{"n": number}]}),
                                   {"Content-Type": "application/json"})
                answer = connection.getresponse()
                text = answer.read()
                if answer.status != 200:
                    raise ValueError(f"{answer.status} {text[:200]!r}")
                (said, version), = json.loads(text)["predictions"]
                if said != number:
                    raise ValueError(f"the answer to {said}")
            except (OSError, http.client.HTTPException, ValueError) as error:
                with self.lock:
                    self.faults.append(f"request {number}: {error!r}")
                connection.close()
                continue
            with self.lock:
                self.seen[version] += 1
                self.slowest = max(self.slowest, time.monotonic() - began)

    def stop(self) -> None:
        self.over.set()
        for thread in self.threads:
            thread.join()


class Lab:
    """A coordinator, its agents, and two versions of a model."""

    def __init__(self, build: str, folder: str, stack: contextlib.ExitStack) -> None:
        self.winnow = os.path.join(build, "winnow")
        self.folder = folder
        self.stack = stack
        self.home = os.path.join(folder, "home")
        self.asked = os.path.join(folder, "asked")
        self.killed = 0
        self.http = servers.free_port()
        self.listen = f"tcp://127.0.0.1:{servers.free_port()}"
        self.start("coordinator", "--home", self.home, "--listen", self.listen,
                   "--http", f"127.0.0.1:{self.http}", "--lease", "2s").wait_for(
                       self.http, "/health")
        self.begun = 0
        self.agents = [self.agent(), self.agent()]
        for version in (1, 2):
            model = os.path.join(folder, f"version-{version}")
            os.mkdir(model)
            with open(os.path.join(model, "MLmodel"), "w", encoding="ascii") as file:
                file.write(MLMODEL)
            with open(os.path.join(model, "model.py"), "w", encoding="ascii") as file:
                file.write(MODEL.replace("VERSION", str(version)).replace("ASKED", self.asked))
            self.run("models", "add", "switched", model)
        self.point_to(1)

    def start(self, *words: str) -> servers.Program:
        program = servers.Program(words[0], [self.winnow, *words],
                                  os.path.join(self.folder, words[0] + ".log"))
        self.stack.callback(program.stop)
        return program

    def agent(self) -> servers.Program:
        self.begun += 1
        return self.start("agent", "--connect", self.listen, "--slots", "4", "--work-dir",
                          os.path.join(self.folder, f"agent-{self.begun}"))

    def run(self, *words: str) -> None:
        subprocess.run([self.winnow, *words, "--home", self.home], check=True,
                       stdout=subprocess.DEVNULL)

    def point_to(self, version: int) -> None:
        self.run("models", "alias", f"switched/{version}", "champion")

    def kill_agent(self) -> None:
        """Kills an agent and starts a replacement."""
        agent = self.agents.pop(0)
        agent.process.kill()
        self.killed += 1
        agent.process.wait()
        self.agents.append(self.agent())

    def kill_model(self, chance: random.Random) -> None:
        """Kills one model or worker process that one of our agents started."""
        found = []
        for agent in self.agents:
            found += [pid for pid in agent.processes() if pid != agent.process.pid]
        if found:
            with contextlib.suppress(ProcessLookupError):
                os.kill(chance.choice(found), signal.SIGKILL)
                self.killed += 1

    def asked_again(self) -> int:
        """Requests that were retried because the first model process died."""
        with open(self.asked, encoding="ascii") as file:
            counts = collections.Counter(file)
        return sum(count > 1 for count in counts.values())


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build")
    parser.add_argument("--moves", type=int, default=20)
    parser.add_argument("--connections", type=int, default=8)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--keep", help="keep all files in this new directory")
    args = parser.parse_args()
    chance = random.Random(args.seed)

    with contextlib.ExitStack() as stack:
        if args.keep:
            os.mkdir(args.keep)
        folder = args.keep or stack.enter_context(
            tempfile.TemporaryDirectory(prefix="winnow-switch-"))
        lab = Lab(args.build, folder, stack)
        port = servers.free_port()
        # The check of --batch auto predicts some rows twice, which would count as retries.
        lab.start("serve", "models:/switched@champion", "--home", lab.home, "--replicas", "2",
                  "--batch", "on", "--http", f"127.0.0.1:{port}").wait_for(port, "/ping")
        clients = Clients(port, args.connections)
        stack.callback(clients.stop)
        delays = []
        for move in range(args.moves):
            version = 2 - move % 2
            began = time.monotonic()
            before = clients.seen[version]
            lab.point_to(version)
            if move % 5 == 4:
                lab.kill_agent()
            elif move % 2:
                lab.kill_model(chance)
            while clients.seen[version] < before + 100:  # it has taken over
                if time.monotonic() - began > 120:
                    raise SystemExit(f"move {move + 1}: version {version} does not answer; "
                                     f"{clients.faults[:5]}")
                time.sleep(0.01)
            delays.append(time.monotonic() - began)
        clients.stop()
        again = lab.asked_again()
    print(f"{args.moves} moves, {lab.killed} processes killed, "
          f"{sum(clients.seen.values())} requests answered, "
          f"{len(clients.faults)} failed or with another's answer\n"
          f"{again} requests were retried after their model was killed\n"
          f"slowest request {clients.slowest:.2f} s; a new version answers after "
          f"{sorted(delays)[len(delays) // 2]:.2f} s in the median, {max(delays):.2f} s at most")
    print("\n".join(clients.faults[:10]))
    return 1 if clients.faults else 0


if __name__ == "__main__":
    sys.exit(main())

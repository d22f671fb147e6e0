#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Scores a table with a C model while half of the agents, and later `winnow score` itself, are
killed. Checks that the output has each row once, in order and with the correct prediction.

usage: bench/serving/score.py build (needs gcc)
"""

import argparse
import contextlib
import os
import subprocess
import sys
import tempfile
import time

import servers

MLMODEL = """flavors:
  command: {run: ./model, rows: csv}
signature:
  inputs: '[{"name": "n", "type": "long"}, {"name": "a", "type": "double"},
            {"name": "b", "type": "double"}, {"name": "c", "type": "double"}]'
"""
# Twice the first cell of each row.
MODEL = """#include <stdio.h>
#include <stdlib.h>
int main(void)
{
    char line[256];
    setvbuf(stdout, NULL, _IOLBF, 1 << 16);
    for (int row = 0; fgets(line, sizeof line, stdin) != NULL; row++) {
        if (row > 0) { /* behind the names */
            printf("%ld\\n", 2 * strtol(line, NULL, 10));
        }
    }
    return 0;
}
"""


class Lab:
    """A coordinator, agents, a model and its rows."""

    def __init__(self, build: str, folder: str, rows: int, stack: contextlib.ExitStack) -> None:
        self.winnow = os.path.abspath(os.path.join(build, "winnow"))
        self.folder = folder
        self.stack = stack
        self.listen = f"tcp://127.0.0.1:{servers.free_port()}"
        self.http = servers.free_port()
        self.start("coordinator", "--home", self.path("home"), "--listen", self.listen,
                   "--http", f"127.0.0.1:{self.http}").wait_for(self.http, "/health")
        self.agents = [self.agent(i) for i in range(4)]
        os.mkdir(self.path("model"))
        with open(self.path("model/MLmodel"), "w", encoding="ascii") as file:
            file.write(MLMODEL)
        subprocess.run(["cc", "-O2", "-xc", "-", "-o", self.path("model/model")],
                       input=MODEL, text=True, check=True)
        with open(self.path("rows.csv"), "w", encoding="ascii") as file:
            file.write("n,a,b,c\n")
            file.writelines(f"{i},{i % 7}.5,{i % 11}.25,{i % 13}\n" for i in range(rows))

    def path(self, name: str) -> str:
        return os.path.join(self.folder, name)

    def start(self, *words: str) -> servers.Program:
        program = servers.Program(words[0], [self.winnow, *words], self.path(words[0] + ".log"))
        self.stack.callback(program.stop)
        return program

    def agent(self, number: int) -> servers.Program:
        return self.start("agent", "--connect", self.listen, "--slots", "1", "--work-dir",
                          self.path(f"agent-{number}"))

    def score(self) -> subprocess.Popen[bytes]:
        return subprocess.Popen([self.winnow, "score", self.path("model"), self.path("rows.csv"),
                                 "-o", self.path("out.csv"), "--home", self.path("home"),
                                 "--replicas", "4", "--quiet"])

    def wait_written(self, share: float) -> None:
        """Waits until about that fraction of the rows has been written."""
        part = self.path("out.csv.part")
        wanted = share * 1.3 * os.path.getsize(self.path("rows.csv"))
        while not os.path.exists(part) or os.path.getsize(part) < wanted:
            assert not os.path.exists(self.path("out.csv")), "it was over before"
            time.sleep(0.002)


def check(path: str, rows: int) -> None:
    with open(path, encoding="ascii") as file:
        assert next(file) == "n,a,b,c,prediction\n"
        count = 0
        for i, line in enumerate(file):
            cells = line.rstrip("\n").split(",")
            assert (int(cells[0]), int(cells[-1])) == (i, 2 * i), f"row {i}: {line}"
            count += 1
    assert count == rows, f"{count} rows instead of {rows}"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build")
    parser.add_argument("--rows", type=int, default=1_000_000)
    args = parser.parse_args()
    with contextlib.ExitStack() as stack:
        lab = Lab(args.build, stack.enter_context(tempfile.TemporaryDirectory()), args.rows, stack)
        began = time.monotonic()
        assert lab.score().wait() == 0
        undisturbed = time.monotonic() - began
        check(lab.path("out.csv"), args.rows)
        os.remove(lab.path("out.csv"))

        began = time.monotonic()
        scoring = lab.score()
        lab.wait_written(0.5)
        for number, agent in enumerate(lab.agents[:2]):
            agent.process.kill()
            lab.agent(4 + number)
        lab.wait_written(0.75)
        scoring.kill()
        scoring.wait()
        assert lab.score().wait() == 0
        disturbed = time.monotonic() - began
        check(lab.path("out.csv"), args.rows)
    print(f"{args.rows} rows, each once and in order: {undisturbed:.1f} s; with 2 of 4 agents "
          f"killed half-way and the command at three quarters: {disturbed:.1f} s")
    return 0


if __name__ == "__main__":
    sys.exit(main())

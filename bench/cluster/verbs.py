#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures each read-only command on a large sweep, up to its first page of output; see
README.md.

usage: bench/cluster/verbs.py [BUILD_DIR] [--trials N] [--home DIR] [--only WORDS] [--rounds N]
                      [--coordinator PROGRAM]
"""
import argparse
import os
import pty
import re
import subprocess
import tempfile
import termios

from spine import Bench, cpu_ns

SWEEP = """sweep: 1
name: {name}
project: {{package: false}}
command: ["true"]
objective: {{metric: acc, goal: max}}  # reads WINNOW_PARAMS
space: {{lr: {{float: [1.0e-5, 1], scale: log}}, depth: {{int: [1, 12]}},
  dropout: {{float: [0, 0.5]}}, momentum: {{float: [0.5, 1]}}, opt: [sgd, adam, lion],
  batch: [16, 32, 64, 128], decay: {{float: [1.0e-6, 0.1], scale: log}},
  warmup: {{int: [0, 1000]}}, width: {{int: [16, 512]}}, clip: {{float: [0.1, 10], scale: log}}}}
search: {{sampler: random, seed: 1}}
{more}run: {{resources: {{cpus: 0}}}}
budget: {{trials: {trials}}}
"""

PAGE = 40  # lines
SLOTS = 2000  # so that commits take no time

# `big` has 20 metrics of 3 steps a trial; of `stopped` most trials were pruned. Lists ask
# for 200 rows first, and for more while they are read.
VERBS = """
ls
show big
show big/77
trials big -n 200
trials big -n 200 --columns number,value,m7,lr
trials big -n 200 --columns number,nothing
trials big -n 200 --filter 'metrics.m7 > 8 and params.depth >= 4' --order-by value
trials big -n 200 --state failed
runs -n 200
runs -n 200 --tree
runs -n 200 --filter 'metrics.m7 > 8'
best big
best big -k 10
best big -k 10 --columns number,value,m7,lr
best big -k 10 --columns number,nothing
compare big/17 big/42
failures big
importance big
importance big --fast
importance big lr
importance big lr depth
plot history big
plot importance big
plot slice big
plot slice big lr
plot contour big
plot contour big lr depth
plot curves big
plot curves big --metric m7
plot rungs stopped
plot timeline big
metrics big/77
metrics big/77 m7
logs big/77
explain big
explain big/77
explain stopped
top
complete show ''
complete show big/
complete plot slice big ''
complete metrics big/77 ''
complete plot curves big --metric ''
complete trials big --columns ''
complete enqueue big ''
report big --out /dev/null
"""


def cut(line: str) -> list[str]:
    """Splits a line into arguments and removes their quotes."""
    return [word.strip("'") for word in re.findall(r"'[^']*'|\S+", line)]


class Verbs(Bench):
    home: str

    def make(self, home: str, trials: int) -> None:
        """Creates two sweeps of simulated trials."""
        self.home = home
        if os.path.exists(home):
            return
        proc, endpoint = self.serve("winnow")
        asha = "stop: {pruner: asha, min: 1, eta: 3}\n"
        for name, more, count, points, batch, metrics in (
                ("big", "", trials, 60, 60, 20), ("stopped", asha, trials // 10, 10, 1, 1)):
            text = SWEEP.format(name=name, more=more, trials=count)
            self.winnow("submit", "--home", home, self.write_sweep(text))
            self.peer("bench_generator", endpoint, SLOTS, points, batch, 1, count, metrics)
        self.stop(proc)

    def serve(self, program: str) -> tuple[subprocess.Popen[str], str]:
        proc = subprocess.Popen([self.program(program), "coordinator", "--home", self.home,
                                 "--listen", "tcp://127.0.0.1:*", "--http", "none"],
                                stdout=subprocess.PIPE, text=True)
        self.live.append(proc)
        assert proc.stdout is not None
        ready = proc.stdout.readline()
        return proc, re.findall(r"tcp://[^\s,]+", ready)[0]

    def once(self, words: list[str]) -> tuple[float, float, int]:
        """Returns CPU time in ms, peak memory in MiB and exit status, on a terminal that is
        closed after the first page."""
        terminal, side = pty.openpty()
        termios.tcsetwinsize(side, (PAGE, 120))
        env = {**os.environ, "TERM": "xterm", "PAGER": "head -n %d" % PAGE}
        proc = subprocess.Popen([self.program("winnow"), *words], stdin=side, stdout=side,
                                stderr=side, env=env, start_new_session=True)
        os.close(side)
        seen = b""
        try:
            while True:
                seen += os.read(terminal, 65536)
                if words[0] == "top" and b"big" in seen:
                    os.write(terminal, b"q")
        except OSError:  # nobody holds the other side any more
            os.close(terminal)
        _, status, usage = os.wait4(proc.pid, 0)
        proc.returncode = os.waitstatus_to_exitcode(status)
        return (1000 * (usage.ru_utime + usage.ru_stime), usage.ru_maxrss / 1024,
                proc.returncode)

    def measure(self, only: str, program: str) -> None:
        places = [["--home", self.home]]
        proc, endpoint = None, ""
        print("| command | CPU, home | memory | CPU, `--connect` | coordinator's share |")
        print("| --- | --- | --- | --- | --- |")
        rows = [line for line in VERBS.strip().splitlines() if re.search(only, line)]
        found = {line: [self.best(line, places[0], None)] for line in rows}
        proc, endpoint = self.serve(program)
        for line in rows:
            found[line].append(self.best(line, ["--connect", endpoint], proc.pid))
            (here, memory, _, status), (there, _, served, far) = found[line]
            failed = "".join(" (%s: exit %d)" % (where, code) for where, code in
                             (("home", status), ("connect", far)) if code != 0)
            print("| `%s`%s | %.0f ms | %.0f MiB | %.0f ms | %.0f ms |" % (
                line.replace("|", "\\|"), failed, here, memory, there + served, served),
                flush=True)
        self.stop(proc)

    def best(self, line: str, place: list[str], server: int | None
             ) -> tuple[float, float, float, int]:
        """Returns the fastest of several rounds, to reduce noise from other processes."""
        rounds = []
        words = cut(line)
        # Words to complete end at the cursor.
        at = 2 if words[0] == "complete" else len(words)
        for _ in range(self.rounds):
            before = cpu_ns(server) if server else 0
            cpu, memory, status = self.once(words[:at] + place + words[at:])
            served: float = (cpu_ns(server) - before) / 1e6 if server else 0
            rounds.append((cpu, memory, served, status))
        return min(rounds, key=lambda row: row[0] + row[2])


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    parser.add_argument("build", nargs="?", default="build")
    parser.add_argument("--trials", type=int, default=100000)
    parser.add_argument("--home", help="created on first use and kept")
    parser.add_argument("--only", default="", help="a regular expression")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--coordinator", default="winnow", help="program to run as coordinator")
    args = parser.parse_args()
    bench = Verbs(args.build, args.rounds, tempfile.gettempdir())
    try:
        bench.make(os.path.abspath(args.home) if args.home else bench.new("home"), args.trials)
        bench.measure(args.only, os.path.abspath(args.coordinator) if os.sep in args.coordinator
                      else args.coordinator)
    finally:
        bench.close()


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What trials that print without end cost their agent; see README.md.

usage: bench/metrics/chatter.py [BUILD_DIR] [--seconds S] [--core-max SHARE]

Exits with 1 when 1 MB/s of ordinary lines takes more than SHARE of a core.
"""
import argparse
import json
import os
import re
import subprocess
import sys
import tempfile

TEXT = "2026-01-01 12:33:44,123 INFO worker[12] batch %d of 4567 in 0.123 s, all is well"
RULES = """metrics: [output, {preset: sklearn}, {pattern: 'Accuracy = (?<acc>[0-9.]+)%'}]
on_log:
  - {match: 'CUDA (error|out of memory)', do: exclude-agent}
  - {match: '(?i)error: (?<what>.*)', do: tag}
  - {match: 'Traceback', do: no-retry}
"""
CASES = [("lines", TEXT, ""), ("lines, presets and rules", TEXT, RULES),
         ("metrics", "loss=%d", ""),
         ("lines, a pattern made to hurt", TEXT,
          "on_log: [{match: '(\\w+\\W*)+[!?]', do: no-retry}]")]
SWEEP = """sweep: 1
name: chatter
command: {command}
objective: {{metric: value}}
space: {{x: [1]}}
search: {{sampler: grid}}
{more}"""
# 1 MB/s, in pieces as a program that flushes each 2 ms writes them.
PROGRAM = """
import sys, time
line, seconds = sys.argv[1], float(sys.argv[2])
begin, sent, n = time.monotonic(), 0, 0
while (passed := time.monotonic() - begin) < seconds:
    piece = []
    while sent < passed * 1e6:
        piece.append(line % n + "\\n")
        sent, n = sent + len(piece[-1]), n + 1
    sys.stdout.write("".join(piece))
    sys.stdout.flush()
    time.sleep(0.002)
print("value=1")
"""


def cpu_s(pid):
    """Of all its threads."""
    total = 0
    for task in os.listdir(f"/proc/{pid}/task"):
        with open(f"/proc/{pid}/task/{task}/schedstat") as f:
            total += int(f.read().split()[0])
    return total / 1e9


def measure(program, seconds, line, more):
    """The agent's share of a core, and how many points it left out."""
    with tempfile.TemporaryDirectory(prefix="winnow-chatter-") as folder:
        file = os.path.join(folder, "sweep.yaml")
        with open(file, "w") as f:
            f.write(SWEEP.format(command=json.dumps(
                ["python3", "-c", PROGRAM.replace("{", "{{").replace("}", "}}"), line,
                 str(seconds)]), more=more))
        home = os.path.join(folder, "home")
        quiet = {"stderr": subprocess.DEVNULL, "stdin": subprocess.DEVNULL}
        coordinator = subprocess.Popen(
            [program, "coordinator", "--home", home, "--listen", "tcp://127.0.0.1:*"],
            stdout=subprocess.PIPE, text=True, **quiet)
        endpoint = re.search(r"tcp://[^\s,]+", coordinator.stdout.readline()).group(0)
        agent = subprocess.Popen([program, "agent", "--connect", endpoint, "--work-dir",
                                  os.path.join(folder, "agent"), "--slots", "1"], **quiet)
        try:
            before = cpu_s(agent.pid)
            subprocess.run([program, "submit", file, "--connect", endpoint, "--follow"],
                           check=True, stdout=subprocess.DEVNULL, timeout=seconds + 60,
                           **quiet)
            share = (cpu_s(agent.pid) - before) / seconds
            shown = subprocess.run([program, "show", "last/0", "--home", home, "-o", "json"],
                                   check=True, capture_output=True, text=True).stdout
            return share, json.loads(shown)["attempts_list"][0].get("points_thinned", 0)
        finally:
            for process in (agent, coordinator):
                process.terminate()
                process.wait(30)


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("build", nargs="?", default="build")
    parser.add_argument("--seconds", type=float, default=10)
    parser.add_argument("--core-max", type=float, default=0.05)
    args = parser.parse_args()
    program = os.path.join(os.path.abspath(args.build), "winnow")
    worst = 0
    for name, line, more in CASES:
        share, thinned = measure(program, args.seconds, line, more)
        worst = max(worst, share if name == "lines" else 0)
        print(f"1 MB/s of {name}: {share:.1%} of a core, {thinned} points left out",
              flush=True)
    return 1 if worst > args.core_max else 0


sys.exit(main())

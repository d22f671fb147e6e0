#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""faulty_node.py WINNOW - checks the rule for blame on a Slurm cluster of four nodes.

Every trial fails on the first node, and a third of the points exceed their memory limit.
Run it in a directory that the nodes share.
"""
import collections
import json
import pathlib
import re
import subprocess
import sys
import tempfile

SWEEP = """sweep: 1
name: s
command: python3 train.py {size} {x}
objective: {metric: loss}
search: {sampler: grid}
space: {x: {int: [1, 16]}, size: [400, 1, 2]}
run: {resources: {memory: 150M}}
"""
PROGRAM = """import os, sys, time
with open(%r, "a") as log:
    print(*sys.argv[1:], os.environ["SLURMD_NODENAME"], file=log)
if os.environ["SLURMD_NODENAME"] == %r:
    sys.exit("the GPU does not respond")
data = b"x" * (int(sys.argv[1]) << 20)
time.sleep(8)
print("loss=" + sys.argv[2])
"""


def check(winnow: str, pool: str, broken: str, top: pathlib.Path) -> bool:
    project, log = top / "project", top / "starts"
    project.mkdir()
    (project / "s.yaml").write_text(SWEEP)
    (project / "train.py").write_text(PROGRAM % (str(log), broken))
    job = ["salloc", "--nodes=4", "--exclusive"] if pool == "srun" else []
    done = subprocess.run([*job, winnow, "run", "s.yaml", "--pool", pool, "--http", "none"],
                          cwd=project, capture_output=True, text=True, timeout=900)
    trials = json.loads(subprocess.check_output([winnow, "trials", "-o", "json"], cwd=project))
    finished = sum(trial["state"] == "finished" for trial in trials)
    starts = [line.split() for line in log.read_text().splitlines()]
    most = max(collections.Counter(x for size, x, _ in starts if size == "400").values())
    excluded = re.findall(r"excluding (\S+) from", done.stderr)
    print(f"{pool}: {finished} of 32 valid points finished; excluded {excluded}; oversized points "
          f"ran at most {most} times; {dict(collections.Counter(row[2] for row in starts))}")
    passed = (done.returncode, finished, excluded) == (0, 32, [broken]) and most <= 2
    if not passed:
        print(done.stderr)
    return passed


def main() -> int:
    winnow = str(pathlib.Path(sys.argv[1]).resolve())
    broken = subprocess.check_output(["sinfo", "-hNo", "%N"], text=True).split()[0]
    results = []
    for pool in ("slurm", "srun"):
        with tempfile.TemporaryDirectory(dir=".") as top:
            results.append(check(winnow, pool, broken, pathlib.Path(top).resolve()))
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())

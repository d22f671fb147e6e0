#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures what recording libraries adds to a program that imports PyTorch.

Imports vary by far more than that. So one process times the hook's loading, and then each of its
calls without the other finders, which Python would call anyway."""
import os
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path

HOOK = Path(__file__).resolve().parents[2] / "agent/import_hook.py"
PROGRAM = """import sys, time
spent = 0.0
def timed(function, sign):
    def call(*arguments):
        global spent
        is_by_hook = sys._getframe(1).f_code.co_filename == sys.argv[1]
        start = time.perf_counter()
        result = function(*arguments)
        spent += sign * (time.perf_counter() - start) * (sign > 0 or is_by_hook)
        return result
    return call
for finder in sys.meta_path:
    finder.find_spec = timed(finder.find_spec, -1)
start = time.perf_counter()
sys.modules["hook"] = sys
exec(compile(open(sys.argv[1]).read(), sys.argv[1], "exec"),
     {"__file__": sys.argv[1], "__name__": "hook"})
spent = time.perf_counter() - start
hook = sys.meta_path[0]
hook.find_spec = timed(hook.find_spec, 1)
import torch
torch.optim.Adam(torch.nn.Linear(2, 2).parameters())
print(spent * 1000, (time.perf_counter() - start) * 1000, len(hook.lines))
"""


def measure() -> list[float]:
    with tempfile.TemporaryDirectory() as top:
        done = subprocess.run([sys.executable, "-c", PROGRAM, str(HOOK)], check=True, text=True,
                              stdout=subprocess.PIPE,
                              env={**os.environ, "WINNOW_TMP": top, "WINNOW_PROJECT": top})
    return [float(word) for word in done.stdout.split()]


def main() -> None:
    hook, whole, libraries = map(statistics.median, zip(*(measure() for _ in range(7))))
    print(f"{hook:.1f} ms of {whole:.0f} ms, for {libraries:.0f} libraries")


if __name__ == "__main__":
    main()

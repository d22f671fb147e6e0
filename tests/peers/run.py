# SPDX-License-Identifier: Apache-2.0
"""Runs the named parts, each in a process of its own environment."""
import os
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import environments
import parts

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent.parent


def find_environment(name):
    prefix = Path(os.environ.get("WINNOW_PEERS_ENV") or environments.install(name))
    if not (prefix / "bin/python").exists():
        sys.exit(f"peers.sh: '{prefix}' has no bin/python; remove it, or correct WINNOW_PEERS_ENV")
    return prefix.absolute()


def run_part(name, options):
    """Returns whether the part passed."""
    part = parts.PARTS[name]
    try:
        prefix = find_environment(part.environment)
    except SystemExit as error:  # the other parts may have their environments
        print(f"{error}\nFAILED {name}", flush=True)
        return False
    # One command runs a whole sweep, and each trial may import its framework.
    deadline_s = 900 if part.gate else 3600
    start = time.monotonic()
    done = subprocess.run(
        [prefix / "bin/python", HERE / "run_part.py", name, *options], stdout=subprocess.PIPE,
        text=True, env={"WINNOW_TEST_DEADLINE_S": str(deadline_s), **os.environ,
                        "PATH": f"{prefix}/bin:{os.environ['PATH']}",
                        "OPTUNA_PYTHON": str(prefix / "bin/python"),
                        "PYTHONPATH": str(ROOT / "tests/lib")})
    passed = done.returncode == 0
    print(f"{'ok' if passed else 'FAILED'} {name} ({time.monotonic() - start:.0f} s): "
          f"{done.stdout.strip()}", flush=True)
    return passed


def main(words):
    names, options = parts.select(words)
    if not os.environ.get("WINNOW_UNDER_TEST"):
        subprocess.run([ROOT / "scripts/build.sh", "release", "winnow", "winnow-trial"], check=True)
        os.environ["WINNOW_UNDER_TEST"] = str(ROOT / "build/winnow")
    # The parts outside the gate may measure time, or use every CPU.
    jobs = 2 if all(parts.PARTS[name].gate for name in names) else 1
    with ThreadPoolExecutor(jobs) as pool:
        passed = sum(pool.map(lambda name: run_part(name, options), names))
    print(f"{passed} passed, {len(names) - passed} failed")
    sys.exit(passed != len(names))


if __name__ == "__main__":
    main(sys.argv[1:])

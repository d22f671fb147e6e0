# SPDX-License-Identifier: Apache-2.0
"""bench/faults/restarts.py at a small size: a coordinator that is killed over and over loses no
trial and no point, and runs nothing twice. The benchmark also checks how long that takes."""

import os
import subprocess
import sys

from lab import TIMEOUT_S, WINNOW, main, repo


def restarts(lab):
    done = subprocess.run(
        [sys.executable, repo("bench/faults/restarts.py"), os.path.dirname(WINNOW), "--trials",
         "96", "--trial-ms", "100", "--every-ms", "250", "--ratio-max", "inf", "--folder",
         lab.folder], capture_output=True, text=True, env=lab.env, timeout=TIMEOUT_S)
    assert done.returncode == 0, done.stdout + done.stderr
    assert "with 0 kills" not in done.stdout, done.stdout
    assert not [name for name in os.listdir(lab.folder) if name.startswith("winnow-")]


main(restarts)

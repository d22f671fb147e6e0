# SPDX-License-Identifier: Apache-2.0
"""A coordinator that stalls for longer than the lease does not take its command for silent."""

import os
import signal
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "lib"))
from lab import equal, grid, main, wait_for  # noqa: E402

LEASE_S = 30
TRIAL = "echo >>starts; until test -e go; do sleep 0.5; done; echo value=1"


def it_does_not_restart(lab):
    command = lab.start("run", lab.write("s.yaml", grid("s", 1, 1, TRIAL)), "--http", "none")
    wait_for("the trial", lambda: lab.lines("starts"))
    coordinator = lab.lines("home/lock")[0]
    os.kill(int(coordinator), signal.SIGSTOP)
    time.sleep(LEASE_S + 1)
    os.kill(int(coordinator), signal.SIGCONT)
    time.sleep(2)
    equal(lab.lines("home/lock")[0], coordinator)
    lab.write("go", "")
    equal(command.wait(), 0)


main(it_does_not_restart)

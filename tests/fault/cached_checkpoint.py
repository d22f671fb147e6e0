# SPDX-License-Identifier: Apache-2.0
"""A checkpoint is saved behind the back of the agent's mount, as by another node. The next attempt
must count as resumed, or it loses the earlier one's metrics. Needs root and sshfs."""

import os
import subprocess
import sys

sys.path[:0] = [os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "lib")]
from lab import WINNOW, equal, main  # noqa: E402
from nodes import MountedNodes  # noqa: E402


def best_value_of_the_first_attempt(lab):
    nodes = MountedNodes(lab.folder, lab.path("shared"), 1)
    lab.write("project/train.sh", f"""
[ -e "$WINNOW_CHECKPOINT_DIR/state" ] && exec echo step=2 score=1
echo step=1 score=$1
touch "{nodes.exported}${{WINNOW_CHECKPOINT_DIR#{nodes.shared}}}/state"
exit 1
""")
    sweep = lab.write("project/s.yaml", f"""sweep: 1
name: s
command: sh train.sh {{n}}
objective: {{metric: score, goal: max, read: best}}
space: {{n: [7]}}
search: {{sampler: grid}}
run: {{checkpoint: {{path: {nodes.shared}}}, retry: {{failed: 1}}}}
""")
    try:
        subprocess.run([*nodes.enter(0), WINNOW, "run", sweep, "--http", "none", "-q"],
                       env=lab.env, check=True)
    finally:
        nodes.close()
    equal(lab.json("best", "s")["value"], 7)


main(best_value_of_the_first_attempt)

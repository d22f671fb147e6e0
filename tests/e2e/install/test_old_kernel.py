# SPDX-License-Identifier: Apache-2.0
"""Sweeps run, and leave nothing behind, where newer system calls are missing."""

import json
import os
import subprocess
import sys
import tempfile
import unittest

BUILD = os.path.abspath(sys.argv[1])
WINNOW = os.path.join(BUILD, "winnow")
OLD = [os.path.join(BUILD, "tests", "bin", "old_kernel")]
SWEEP = """sweep: 1
name: old
command: {command}
objective: {{metric: loss}}  # reads WINNOW_PARAMS
space: {{x: {{float: [0, 1]}}}}
budget: {{trials: {trials}}}
run: {{time_limit: {limit}, grace: 1s}}
"""


class OldKernel(unittest.TestCase):
    def sweep(self, folder, **values):
        path = os.path.join(folder, "sweep.yaml")
        with open(path, "w") as out:
            out.write(SWEEP.format(**values))
        done = subprocess.run(OLD + [WINNOW, "run", "-q", path], cwd=folder, text=True, check=False,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=600)
        trials = subprocess.run([WINNOW, "trials", "-o", "json"], cwd=folder, check=True,
                                stdout=subprocess.PIPE).stdout
        return done.stdout, json.loads(trials)

    def test_calls_are_missing(self):
        program = "import os\ntry: os.memfd_create('x')\nexcept OSError as e: print(e.strerror)"
        said = subprocess.run(OLD + [sys.executable, "-c", program], stdout=subprocess.PIPE,
                              text=True, check=True).stdout
        self.assertEqual(said, "Function not implemented\n")

    def test_sweep(self):
        with tempfile.TemporaryDirectory() as folder:
            said, trials = self.sweep(folder, command="echo loss={x}", trials=20, limit="1min")
        self.assertEqual([trial["state"] for trial in trials], ["finished"] * 20, said)

    def test_processes_end_with_their_trial(self):
        """One that left the trial's session and ignores TERM is found and killed."""
        with tempfile.TemporaryDirectory() as folder:
            left = os.path.join(folder, "left")
            command = json.dumps(["sh", "-c", "setsid sh -c 'trap \"\" TERM; while :; do date >>"
                                  f"{left}; sleep 0.1; done' & sleep 600; echo loss={{x}}"])
            _, trials = self.sweep(folder, command=command, trials=1, limit="2s")
            self.assertEqual(trials[0]["state"], "failed")
            size = os.path.getsize(left)
            subprocess.run(["sleep", "1"], check=True)
            self.assertEqual(os.path.getsize(left), size)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])

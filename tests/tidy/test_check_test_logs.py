# SPDX-License-Identifier: Apache-2.0
"""The gate cannot pass by skipping: scripts/check_test_logs.py on the logs of the real CTest.

    test_check_test_logs.py CTEST SKIP_EXPRESSION"""
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

CTEST, SKIP_EXPRESSION = sys.argv[1:]
CHECKER = Path(__file__).resolve().parents[2] / "scripts" / "check_test_logs.py"
SKIPPING_UNITTEST = f"""{sys.executable} -c '
import unittest
class Case(unittest.TestCase):
    def test_skips(self): self.skipTest("no zsh")
    def test_passes(self): pass
unittest.main()'"""


def passes(script, expected="one", options=("--strict",)):
    """Whether CTest and the checker both accept a test `one` that runs the shell script."""
    with tempfile.TemporaryDirectory() as directory:
        Path(directory, "CTestTestfile.cmake").write_text(
            f"add_test(one sh -c [=[{script}]=])\n"
            f"set_tests_properties(one PROPERTIES SKIP_REGULAR_EXPRESSION [=[{SKIP_EXPRESSION}]=])")
        commands = [CTEST], [sys.executable, CHECKER, *options, "Testing/Temporary/LastTest.log"]
        return all(subprocess.run(command, cwd=directory, input=expected, text=True,
                                  capture_output=True).returncode == 0 for command in commands)


class Skips(unittest.TestCase):
    def test_every_test_must_run(self):
        self.assertTrue(passes("echo '# skipped 0'"))
        self.assertFalse(passes("true", expected="one two", options=()))
        self.assertFalse(passes("true", expected=""))

    def test_missing_program(self):
        self.assertFalse(passes("echo 'skipped: no program chromium'"))
        self.assertTrue(passes("echo 'skipped: no program chromium'", options=()))

    def test_missing_privileges(self):
        script = "echo 'skipped: only root can mount'; echo '[  SKIPPED ] %d test(s), listed below'"
        labelled = "--strict", "--root-tests", "other\none"
        self.assertTrue(passes(script % 1, options=labelled))
        self.assertFalse(passes(script % 2, options=labelled))
        self.assertFalse(passes(script % 1))
        self.assertFalse(passes("echo 'skipped: no program sshd'", options=labelled))

    def test_cases_without_a_reason(self):
        for script in SKIPPING_UNITTEST, "echo '# skipped 1'":
            self.assertFalse(passes(script))
            self.assertTrue(passes(script, options=()))

    def test_failure_that_quotes_a_message_about_skipping(self):
        self.assertFalse(passes("echo 'winnow: run 1 was skipped: it is damaged'; exit 1"))


unittest.main(argv=sys.argv[:1])

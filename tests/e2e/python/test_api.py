# SPDX-License-Identifier: Apache-2.0
"""The arguments of the public functions, and their page in the manual."""

import inspect
import os
import subprocess
import sys
import tempfile
import threading
import unittest

import winnow
from lab import repo

UNIT = {"x": winnow.uniform(0, 1)}


def take_x(trial):
    return trial["x"]


def keywords(function):
    return {name: param for name, param in inspect.signature(function).parameters.items()
            if param.kind is param.KEYWORD_ONLY and name != "goal"}


class Api(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory(prefix="winnow-python-")
        self.addCleanup(directory.cleanup)
        self.home = os.path.join(directory.name, "lab")

    def test_manual_is_current(self):
        made = subprocess.run([sys.executable, repo("scripts", "python-doc.py")], check=True,
                              stdout=subprocess.PIPE, encoding="utf-8").stdout
        with open(repo("docs", "reference", "python.md"), encoding="utf-8") as page:
            self.assertTrue(page.read().endswith(made), "run scripts/python-doc.py --write")

    def test_signatures_agree(self):
        self.assertEqual(keywords(winnow.minimize), keywords(winnow.maximize))
        self.assertLessEqual(keywords(winnow.Study).items(), keywords(winnow.minimize).items())

    def test_n_trials_counts_failed_trials(self):
        best = winnow.minimize(lambda trial: 1 / (trial.number % 2), UNIT, n_trials=4,
                               catch=ZeroDivisionError)
        self.assertEqual([trial.state for trial in best.study.trials], ["failed", "finished"] * 2)

    def test_n_trials_has_no_default_budget(self):
        best = winnow.maximize(take_x, UNIT, n_trials=101, search={"sampler": "random"})
        self.assertEqual(len(best.study.trials), 101)

    def test_n_trials_adds_to_a_stored_study(self):
        for arguments, total in (({"trials": 2}, 2), ({"n_trials": 3}, 5), ({"n_trials": 3}, 8),
                                 ({"trials": 9}, 9)):
            best = winnow.minimize(take_x, UNIT, home=self.home, **arguments)
            self.assertEqual(len(best.study.trials), total, arguments)

    def test_n_jobs(self):
        for n_jobs, count in ((2, 2), (-1, len(os.sched_getaffinity(0)))):
            together = threading.Barrier(count, timeout=60)
            winnow.minimize(lambda trial: together.wait(), UNIT, n_trials=count, n_jobs=n_jobs)

    def test_both_spellings(self):
        for name in ("trials", "jobs"):
            with self.assertRaisesRegex(TypeError, f"either {name} .*or n_{name}"):
                winnow.minimize(take_x, UNIT, **{name: 1, f"n_{name}": 1})

    def test_any_section_is_an_argument(self):
        section = {"objective": {"metric": "loss"}}
        for arguments in (section, {"sections": section}):
            self.assertEqual(list(winnow.minimize(take_x, UNIT, 1, **arguments).results), ["loss"])
        with self.assertRaisesRegex(winnow.WinnowError, "unknown key 'hom'"):
            winnow.minimize(take_x, UNIT, hom=3)


if __name__ == "__main__":
    unittest.main()

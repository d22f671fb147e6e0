# SPDX-License-Identifier: Apache-2.0
"""The Python module as people use it: functions, studies, results, and inside trials."""

import json
import multiprocessing
import os
import pickle
import subprocess
import sys
import tempfile
import threading
import unittest

import winnow

SPACE = {"lr": winnow.log(1e-5, 1e-1), "layers": [1, 2, 3]}
SEED = {"search": {"sampler": "tpe", "seed": 7}}


def train(trial):
    loss = (trial["lr"] - 0.01) ** 2 + trial["layers"]
    for step in range(3):
        trial.report(loss + 1 / (step + 1), step)
    return loss


def work(study, out):
    """What a forked or spawned process does."""
    trial = study.ask()
    study.tell(trial, trial["lr"])
    out.put(trial.number)


class Module(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="winnow-python-")
        self.addCleanup(folder.cleanup)
        self.folder = folder.name
        self.home = os.path.join(folder.name, "lab")

    def write(self, name, text):
        path = os.path.join(self.folder, name)
        with open(path, "w", encoding="utf-8") as out:
            out.write(text)
        return path

    def test_minimize(self):
        best = winnow.minimize(train, SPACE, trials=60, **SEED)
        self.assertEqual(best["layers"], 1)
        self.assertAlmostEqual(best.value, (best["lr"] - 0.01) ** 2 + 1)
        self.assertLess(best.value, 1.001)

    def test_maximize_in_threads_and_processes(self):
        for processes in (False, True):
            best = winnow.maximize(lambda trial: -abs(trial["x"]), {"x": range(-5, 6)}, trials=11,
                                   jobs=3, processes=processes, search={"sampler": "grid"})
            self.assertEqual((best["x"], best.value), (0, 0))

    def test_several_objectives(self):
        for home in (None, self.home):
            with winnow.Study({"n": [1, 2, 3]}, goal={"err": "min", "ms": "min"}, home=home,
                              search={"sampler": "grid"}) as study:
                study.optimize(lambda trial: {"err": 3 - trial["n"], "ms": trial["n"] // 3})
                self.assertEqual([trial.results for trial in study.front],
                                 [{"err": 0, "ms": 1}, {"err": 1, "ms": 0}])

    def test_home_goes_on(self):
        for trials in (5, 12):
            winnow.minimize(train, SPACE, trials=trials, home=self.home, **SEED)
        rows = winnow.trials("last", home=self.home, frame=False)
        self.assertEqual([row["number"] for row in rows], list(range(12)))
        self.assertEqual(winnow.best(home=self.home)["value"], min(row["value"] for row in rows))
        self.assertEqual(winnow.sweeps(self.home)[0]["state"], "finished")

    def test_study_of_a_file(self):
        path = self.write("study.yaml", "sweep: 1\nname: digits\n"
                          "objective: {metric: acc, goal: max}\n"
                          "space: {C: {float: [0.1, 10]}}\nbudget: {trials: 3}\n")
        with winnow.Study(path, home=self.home) as study:
            for value in (0.5, 0.93, 0.7):
                study.tell(study.ask(), value)
            with self.assertRaises(winnow.StudyEnded):
                study.ask()
            self.assertEqual((study.best_value, study.best_trial.number), (0.93, 1))
            self.assertEqual([trial.value for trial in study.trials], [0.5, 0.93, 0.7])
        with winnow.Study(path, home=self.home) as study:
            self.assertEqual(study.best_params, study.trials[1].params)

    def test_optuna_names(self):
        def objective(trial):
            x = trial.suggest_float("x", -1, 1)
            trial.report(abs(x), 0)
            if trial.should_prune():
                raise winnow.TrialPruned()
            return x ** 2

        seen = []
        with winnow.Study({"x": winnow.uniform(-1, 1)}, goal="minimize") as study:
            study.optimize(objective, n_trials=20, n_jobs=2,
                           callbacks=[lambda study, trial: seen.append(trial.value)])
            self.assertEqual(len(study.trials), 20)
            self.assertEqual(study.best_value, min(seen))
            with self.assertRaisesRegex(winnow.WinnowError, "'y' is not in the space"):
                study.optimize(lambda trial: trial.suggest_int("y", 0, 1), n_trials=1)

    def test_early_stop(self):
        def slow(trial):
            for step in range(20):
                trial.report(trial["x"] * (step + 1), step)
                steps.append(step)
            return trial["x"]

        steps = []
        with winnow.Study({"x": winnow.uniform(0, 1)}, stop={"pruner": "median"}, **SEED) as study:
            study.optimize(slow, n_trials=30)
            states = {trial.state for trial in study.trials}
        self.assertEqual(states, {"finished", "pruned"})
        self.assertLess(len(steps), 20 * 30)

    def test_functions_that_fail(self):
        def fails(trial):
            raise KeyError("oh")

        with winnow.Study(SPACE) as study:
            with self.assertRaises(KeyError):
                study.optimize(fails, n_trials=3)
            study.optimize(fails, n_trials=2, catch=(KeyError,))
            with self.assertWarnsRegex(UserWarning, "returned None, expected a number"):
                study.optimize(lambda trial: None, n_trials=1)
            self.assertEqual([trial.state for trial in study.trials], ["failed"] * 4)
            with self.assertRaisesRegex(winnow.WinnowError, "no trial has a value yet"):
                study.best_trial

    def test_other_processes(self):
        """Forked, with the study pickled, and started by themselves with the same home."""
        with winnow.Study(SPACE, home=self.home, **SEED) as study:
            numbers = [study.ask().number]
            for method in ("fork", "spawn"):
                context = multiprocessing.get_context(method)
                out = context.Queue()
                process = context.Process(target=work, args=(study, out))
                process.start()
                numbers.append(out.get(timeout=60))
                process.join()
            program = ("import sys, winnow; s = winnow.Study(%r, home=sys.argv[1], **%r);"
                       "t = s.ask(); s.tell(t, 1); print(t.number)" % (SPACE, SEED))
            said = subprocess.run([sys.executable, "-c", program, self.home], check=True, text=True,
                                  stdout=subprocess.PIPE).stdout
            numbers.append(int(said))
            self.assertEqual(numbers, [0, 1, 2, 3])
            self.assertIsInstance(pickle.dumps(study), bytes)
            with self.assertRaisesRegex(winnow.WinnowError, "a different study"):
                winnow.Study({"x": [1, 2]}, home=self.home)

    def test_threads(self):
        with winnow.Study({"x": winnow.uniform(0, 1)}) as study:
            def one():
                for _ in range(25):
                    trial = study.ask()
                    study.tell(trial, trial["x"])
            threads = [threading.Thread(target=one) for _ in range(8)]
            for thread in threads:
                thread.start()
            for thread in threads:
                thread.join()
            self.assertEqual([trial.number for trial in study.trials], list(range(200)))

    def test_inside_a_trial(self):
        script = self.write("train.py", "import winnow\nlr = winnow.params().get('lr', 0.5)\n"
                            "for step in range(3):\n    winnow.report(loss=lr + step, step=step)\n"
                            "print(winnow.should_stop())\n")
        sweep = self.write("sweep.yaml", f"sweep: 1\nname: inside\ncommand: {sys.executable} "
                           "train.py\nobjective: {metric: loss}\nspace: {lr: {float: [0, 1]}}\n"
                           "budget: {trials: 2}\n")
        subprocess.run([os.environ["WINNOW_PROGRAM"], "run", "-q", sweep], check=True,
                       cwd=self.folder, stdout=subprocess.DEVNULL)
        row = winnow.trials(home=os.path.join(self.folder, ".winnow"), frame=False)[1]
        self.assertEqual(row["value"], row["params"]["lr"] + 2)
        said = subprocess.run([sys.executable, script], check=True, stdout=subprocess.PIPE,
                              text=True).stdout
        self.assertEqual(said, "loss=0.5 step=0\nloss=1.5 step=1\nloss=2.5 step=2\nFalse\n")

    def test_what_people_get_wrong(self):
        for space, error, text in (({}, ValueError, "no parameter"),
                                   ({"x": 3}, TypeError, "'x' is 3, expected a list"),
                                   ({"x": "adam"}, TypeError, "'x' is 'adam'"),
                                   ({"x": winnow.uniform(1, 0)}, winnow.WinnowError, "x")):
            with self.assertRaisesRegex(error, text):
                winnow.Study(space)
        with self.assertRaisesRegex(ValueError, "goal is 'best'"):
            winnow.Study(SPACE, goal="best")
        with self.assertRaises(FileNotFoundError):
            winnow.Study("no-such-file.yaml")
        with self.assertRaisesRegex(winnow.WinnowError, "winnow"):
            winnow.trials(home=self.home)

    def test_no_program(self):
        said = subprocess.run([sys.executable, "-c", "import winnow; winnow.sweeps()"], text=True,
                              env={"PYTHONPATH": os.environ["PYTHONPATH"], "PATH": "/nowhere"},
                              stderr=subprocess.PIPE, check=False).stderr
        self.assertIn("ProgramNotFound: the program 'winnow' is not installed: install", said)

    def test_space(self):
        with winnow.Study({"opt": ["sgd", "adam"], "n": range(2, 9, 2),
                           "m": winnow.uniform(0, 1, when="opt == sgd")}, **SEED) as study:
            for _ in range(20):
                trial = study.ask()
                self.assertEqual("m" in trial, trial["opt"] == "sgd")
                self.assertIn(trial["n"], (2, 4, 6, 8))
                study.tell(trial, 0)
            self.assertEqual(json.loads(json.dumps(dict(trial))), trial.params)


if __name__ == "__main__":
    unittest.main()

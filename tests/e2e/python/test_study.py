# SPDX-License-Identifier: Apache-2.0
"""The Python module's results are right, or come with a warning or an error."""

import argparse
import concurrent.futures
import contextlib
import ctypes
import enum
import functools
import io
import math
import multiprocessing
import os
import pathlib
import pickle
import random
import signal
import subprocess
import sys
import tempfile
import threading
import types
import unittest
import warnings
from unittest import mock

MODULE = str(pathlib.Path(__file__).resolve().parents[3] / "python")
sys.path.insert(0, MODULE)
if "WINNOW_UNDER_TEST" in os.environ:
    os.environ["WINNOW_PROGRAM"] = os.environ["WINNOW_UNDER_TEST"]

import winnow  # noqa: E402
from winnow import _channel, _names, _program  # noqa: E402

UNIT = {"x": winnow.uniform(0, 1)}
GRID = {"search": {"sampler": "grid"}}
RANDOM = {"search": {"sampler": "random", "seed": 1}}
THRESHOLD = {"stop": {"pruner": "threshold", "upper": 1}}
MODES = ({}, {"jobs": 2}, {"jobs": 2, "processes": True})


class Forest:
    pass


class Color(enum.Enum):
    RED = 1


class Array:
    """Like NumPy's arrays, this is no Sequence and has no truth value."""

    def __init__(self, *items):
        self.items = items

    def __iter__(self):
        return iter(self.items)

    def __bool__(self):
        raise ValueError("the truth value of an array is ambiguous")


def take_x(trial):
    return trial["x"]


def cell(source):
    """Defines `train` as a notebook cell does."""
    names = {}
    exec(compile(source, "<cell>", "exec"), names)
    return names["train"]


class Case(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory(prefix="winnow-study-")
        self.addCleanup(directory.cleanup)
        self.directory = directory.name
        self.home = os.path.join(directory.name, "lab")
        catcher = warnings.catch_warnings()
        catcher.__enter__()
        self.addCleanup(catcher.__exit__, None, None, None)
        warnings.simplefilter("error", UserWarning)

    def study(self, *space, **options):
        study = winnow.Study(*space, **options)
        self.addCleanup(study.close)
        return study

    def states(self):
        return [row["state"] for row in winnow.trials(home=self.home, frame=False)]

    @contextlib.contextmanager
    def assertStartsAnotherStudy(self, reason):
        with contextlib.redirect_stderr(io.StringIO()) as stderr:
            yield
        self.assertRegex(stderr.getvalue(), rf"\Awinnow: starting the study .*{reason}.*\n\Z")

    def python(self, source):
        return subprocess.Popen([sys.executable, "-c", source], cwd=self.directory, text=True,
                                env={**os.environ, "PYTHONPATH": MODULE}, stdout=subprocess.PIPE)


class Homes(Case):
    def test_studies_share_a_home(self):
        svm = self.study({"C": winnow.uniform(0, 1)}, home=self.home, name="svm")
        svm.optimize(lambda trial: trial["C"], n_trials=2)
        best = svm.best_params
        forest = self.study({"depth": range(2, 9)}, home=self.home, name="forest")
        forest.optimize(lambda trial: trial["depth"], n_trials=3)
        self.assertEqual((svm.best_params, len(svm.trials)), (best, 2))
        running = svm.ask()
        forest.tell(forest.ask(), 9)
        svm.tell(running, -1)
        self.assertEqual((list(forest.best_params), len(forest.trials)), (["depth"], 4))
        svm.close()
        self.assertEqual(svm.best_value, -1)

    def test_progress_counts_earlier_calls(self):
        for trials in (6, 8):
            with mock.patch.object(sys, "stderr", io.StringIO()) as shown:
                winnow.minimize(take_x, UNIT, trials, home=self.home, progress=True)
            self.assertIn(f"{trials}/{trials} trials", shown.getvalue().rpartition("\r")[2])

    def test_returned_value_is_no_point_of_the_curve(self):
        def train(trial):
            for epoch, loss in enumerate([0.9, 0.2, 0.8], 1):
                trial.report(loss, epoch)
            return [0.2, 0.8][trial.number]

        self.assertEqual(winnow.minimize(train, UNIT, 2, home=self.home).value, 0.2)
        plotted = _program.ask("plot", "curves", "--home", self.home)
        for points in (winnow.curves(home=self.home, frame=False), plotted):
            self.assertEqual([(point["step"], point["value"]) for point in points],
                             [(1, 0.9), (2, 0.2), (3, 0.8)] * 2)

    def test_kind_of_an_error_at_the_start(self):
        with self.assertRaisesRegex(winnow.WinnowError, "^unknown key 'serch'") as raised:
            winnow.Study(UNIT, home=self.home, serch={})
        self.assertEqual(raised.exception.kind, "invalid")

    def test_rerun_cell(self):
        first = self.study(UNIT, home=self.home, **RANDOM)
        first.optimize(take_x, n_trials=2)
        first.ask()
        wider = self.study({"x": winnow.uniform(0, 500)}, home=self.home, **RANDOM)
        wider.optimize(take_x, n_trials=4)
        self.assertEqual(self.states(), ["finished"] * 6)
        self.assertGreater(max(trial["x"] for trial in wider.trials), 1)
        with self.assertRaisesRegex(winnow.WinnowError, "has replaced this study"):
            first.ask()
        with self.assertRaisesRegex(winnow.WinnowError, "a different study .* x: pass name="):
            winnow.Study({"y": [1, 2]}, home=self.home, **RANDOM)
        with self.assertRaisesRegex(winnow.WinnowError, "another kind of search space"):
            winnow.Study(home=self.home, **RANDOM)
        with self.assertRaisesRegex(winnow.WinnowError, "goal' cannot be edited.*new=True"):
            winnow.Study(UNIT, home=self.home, goal="max", **RANDOM)
        with self.assertWarnsRegex(UserWarning, "6 earlier trials are outside"):
            self.study({"x": winnow.uniform(-2, -1)}, home=self.home, **RANDOM)
        self.assertEqual(self.study(UNIT, home=self.home, new=True).trials, [])
        self.assertEqual(len(wider.trials), 6)

    def test_threads_open_the_same_study(self):
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            values = set(pool.map(lambda _: winnow.minimize(take_x, UNIT, 6, home=self.home).value,
                                  range(4)))
        self.assertEqual((len(values), self.states()), (1, ["finished"] * 6))

    def test_new_while_another_process_owns_the_study(self):
        self.study(UNIT, home=self.home)
        with self.python(f"import winnow\ntry: winnow.Study({UNIT}, home='lab', new=True)\n"
                         "except winnow.WinnowError as error: print(error)") as other:
            self.assertIn("new=True is not possible", other.stdout.read())

    def test_other_function(self):
        def search(function, **options):
            return winnow.minimize(function, UNIT, trials=2, home=self.home, **options)

        source = "scale = 1\ndef train(trial, shift=0):\n    return scale * trial['x'] + shift\n"
        best = search(cell(source))
        self.assertEqual(search(cell("# note\n\n" + source)).value, best.value)
        self.assertEqual(search(lambda trial: 100, check_function=False).value, best.value)
        for function, change in (
                (cell(source.replace("return", "print(end=''); return")), "its code"),
                (cell(source.replace("= 1", "= 2")), "the value of 'scale'"),
                (functools.partial(cell(source), shift=5), "the value of 'shift'")):
            with self.assertStartsAnotherStudy(change):
                search(function)
        with self.assertStartsAnotherStudy("function 'train', not '<lambda>'"):
            self.assertEqual(search(lambda trial: 7).value, 7)
        self.assertGreater(search(lambda trial: 100 + trial["x"], new=True).value, 100)

    def test_unfinished_study_of_another_function(self):
        winnow.minimize(take_x, UNIT, trials=1, home=self.home)
        with self.assertRaisesRegex(winnow.WinnowError,
                                    "'take_x', not '<lambda>'.*check_function.*new=True"):
            winnow.minimize(lambda trial: 7, UNIT, trials=2, home=self.home)
        self.assertEqual(self.states().count("finished"), 1)
        winnow.minimize(lambda trial: 7, UNIT, trials=2, home=self.home, check_function=False)
        with self.assertWarnsRegex(UserWarning, "has results of"):
            self.study(UNIT, home=self.home, budget={"trials": 3}).optimize(lambda trial: 8)
        self.assertEqual(self.states(), ["finished"] * 3)

    def test_loop_over_datasets_repeats_no_work(self):
        def evaluate(data, trial):
            if (data, trial.number) == ("b", 1) and not os.path.exists(interrupted):
                open(interrupted, "w").close()
                raise KeyboardInterrupt
            print(data, end="")
            return ord(data)

        def loop(trials):
            with contextlib.redirect_stdout(io.StringIO()) as evaluated:
                for data in "abc":
                    best = winnow.minimize(functools.partial(evaluate, data), {"x": iter("123")},
                                           trials=trials, home=self.home, **GRID)
                    self.assertEqual(best.value, ord(data))
            return evaluated.getvalue()

        interrupted = os.path.join(self.directory, "interrupted")
        with self.assertRaises(KeyboardInterrupt):
            loop(2)
        self.assertEqual([loop(2), loop(2), loop(5), loop(9)], ["bcc", "", "abc", ""])
        with self.assertStartsAnotherStudy("'study-function-4'"):  # the grid is exhausted
            winnow.minimize(lambda trial: 1, {"x": list("123")}, trials=20, home=self.home, **GRID)

    def test_callables_helpers_and_counters(self):
        source = ("calls, seen = 0, [0]\ndef helper(x):\n    return x\nclass Train:\n"
                  "    def __init__(self, model):\n        self.model = model\n"
                  "    def __call__(self, trial):\n        global calls\n        calls += 1\n"
                  "        seen.append(self.model)\n        return helper(trial['x'])\n"
                  "train = Train('forest')\n")
        train = cell(source)
        for trials in (1, 2):
            winnow.minimize(train, UNIT, trials=trials, home=self.home)
        for old, new, change in (("forest", "svm", "value of 'self.model'"),
                                 ("return x", "return -x", "code of 'helper'")):
            with self.assertStartsAnotherStudy(change):
                winnow.minimize(cell(source.replace(old, new)), UNIT, trials=2, home=self.home)

    def test_only_the_settings_that_are_read(self):
        def search(trials, data):
            args, config = argparse.Namespace(trials=trials, data=data), {"n": trials, "scale": 2}
            winnow.minimize(lambda trial: args.data * config["scale"], UNIT, trials=args.trials,
                            home=self.home)

        search(1, 5)
        search(2, 5)
        with self.assertStartsAnotherStudy("the value of 'args.data'"):
            search(2, 6)

    def test_another_model_that_trials_fit(self):
        source = ("class A:\n    def fit(self): self.fitted = 1\nclass B(A): pass\nmodel = A()\n"
                  "def train(trial):\n    model.fit()\n    return trial['x']\n")
        for trials in 1, 2:
            winnow.minimize(cell(source), UNIT, trials=trials, home=self.home)
        with self.assertStartsAnotherStudy("model"):
            winnow.minimize(cell(source.replace("A()", "B()")), UNIT, trials=2, home=self.home)

    def test_a_result_leads_to_its_study(self):
        def train(trial):
            loss = trial.suggest_float("a b", 0, 1) + 0.001 * trial.suggest_int("n", 0, 9)
            for step in range(9):
                trial.report(loss + 1 / (1 + step), step)
            return loss

        stored, best = (winnow.minimize(train, trials=40, seed=3, stop={"pruner": "median"},
                                        home=home) for home in (self.home, None))
        self.assertEqual(best.study.trials, stored.study.trials)
        self.assertEqual(best.study.importance(), stored.study.importance())
        self.assertEqual(next(iter(best.study.importance())), "a b")
        for words in [], ["curves"], ["slice", "a b"]:
            self.assertEqual(best.study.plot(*words), stored.study.plot(*words))
        self.assertTrue(best.study.plot()._repr_svg_().startswith("<svg"))
        self.assertEqual(pickle.loads(pickle.dumps(best)), best)

    def test_results_of_an_unknown_function(self):
        with winnow.Study(UNIT, home=self.home, budget={"trials": 1}) as study:
            study.tell(study.ask(), 7)
        with self.assertWarnsRegex(UserWarning, "'take_x' was not called"):
            self.assertEqual(winnow.minimize(take_x, UNIT, trials=1, home=self.home).value, 7)
        self.assertLess(winnow.minimize(take_x, UNIT, trials=2, home=self.home).value, 7)


class Failures(Case):
    def test_function_that_always_fails(self):
        warnings.simplefilter("ignore")
        with self.assertRaisesRegex(winnow.WinnowError, "50 failed trials in a row.*returned None"):
            winnow.minimize(lambda trial: None, UNIT, trials=3, **RANDOM)
        with self.assertRaisesRegex(winnow.WinnowError, "in a row.*ZeroDivisionError"):
            winnow.minimize(lambda trial: 1 / 0, UNIT, jobs=2, catch=Exception, **RANDOM)
        with self.assertRaisesRegex(winnow.WinnowError, "2 failed, the last one: .*returned nan"):
            winnow.minimize(lambda trial: math.nan, {"x": [1, 2]})
        with self.assertWarnsRegex(UserWarning, "50 failed trials in a row"):
            best = winnow.minimize(lambda trial: 1 / (trial.number == 0), UNIT, catch=(Exception,),
                                   **RANDOM)
        self.assertEqual(best.number, 0)

    def test_killed_worker(self):
        def train(trial):
            if trial.number < 2:
                os.kill(os.getpid(), signal.SIGKILL)
            return trial["x"]

        with self.assertWarnsRegex(UserWarning, "was killed by signal 9"):
            winnow.minimize(train, UNIT, trials=3, jobs=2, processes=True, home=self.home)
        self.assertEqual(self.states(), ["failed"] * 2 + ["finished"] * 3)

    def test_an_exception_spoils_no_later_trial(self):
        spoiled = []

        def train(trial):
            if spoiled or trial.number == 1:
                spoiled.append(True)
                raise RuntimeError("device-side assert triggered")
            return trial["x"]

        winnow.minimize(train, UNIT, trials=3, processes=True, catch=RuntimeError, home=self.home)
        self.assertEqual(self.states(), ["finished", "failed", "finished", "finished"])

    def test_exception_in_a_worker(self):
        with self.assertRaisesRegex(RuntimeError, "(?s)in a worker process.*ZeroDivisionError"):
            winnow.minimize(lambda trial: 1 / 0, UNIT, trials=3, jobs=2, processes=True)

    def test_trial_of_a_process_that_died(self):
        study = self.study(UNIT, budget={"trials": 1})
        process = multiprocessing.get_context("fork").Process(target=study.ask)
        process.start()
        process.join()
        study.optimize(take_x)
        self.assertEqual([(trial.number, trial.state) for trial in study.trials], [(0, "finished")])

    def test_optimize_does_not_wait_for_its_own_thread(self):
        study = self.study(UNIT, budget={"trials": 1})
        study.ask()
        with self.assertRaises(winnow.StudyWaiting):
            study.optimize(take_x)

    def test_interruption_without_a_home(self):
        def train(trial):
            if trial.number == 3:
                raise KeyboardInterrupt
            return trial.number

        with self.assertRaises(KeyboardInterrupt) as caught, mock.patch("sys.stderr") as stderr:
            winnow.minimize(train, UNIT, progress=False)
        self.assertIn("home=", str(stderr.write.call_args_list))
        # Process pools pickle exceptions.
        for error in caught.exception, pickle.loads(pickle.dumps(caught.exception)):
            self.assertEqual([trial.value for trial in error.trials], [0, 1, 2])

    def test_interruptions(self):
        def train(trial):
            if trial["depth"] == 2 and errors:
                raise errors[0]
            return abs(trial["depth"] - 2)

        for mode in MODES:
            for error in (KeyboardInterrupt, SystemExit):
                errors = [error]
                options = dict(home=self.home, check_function=False, **mode, **GRID)
                with self.assertRaises(error):
                    winnow.minimize(train, {"depth": [1, 2, 3]}, trials=2, new=True, **options)
                errors = []
                best = winnow.minimize(train, {"depth": [1, 2, 3]}, trials=3, **options)
                self.assertEqual((best["depth"], self.states()), (2, ["finished"] * 3))

    def test_interruptions_use_no_retries(self):
        study = self.study(UNIT)
        for _ in range(15):
            with self.assertRaises(SystemExit):
                study.optimize(lambda trial: sys.exit(1))
        self.assertEqual(study.ask().number, 0)

    def test_signals_end_busy_workers(self):
        for mode, number in zip(MODES[1:] * 2, [signal.SIGINT] * 2 + [signal.SIGTERM] * 2):
            with self.python(
                    "import os, signal, time, winnow\n"
                    "signal.signal(signal.SIGINT, signal.default_int_handler)\n"
                    "def train(trial):\n    os.write(1, b'.')\n    while True: time.sleep(0.1)\n"
                    f"try: winnow.minimize(train, {UNIT}, 2, home='lab', new=True, **{mode})\n"
                    "except KeyboardInterrupt: pass") as search:
                self.assertEqual(search.stdout.read(2), "..")
                search.send_signal(number)
                self.assertEqual(search.stdout.read(), "")  # the workers have exited too
            winnow.minimize(take_x, UNIT, trials=2, home=self.home)
            self.assertEqual(self.states(), ["finished"] * 2)

    def test_abandoned_thread_cannot_report(self):
        def train(trial):
            if trial.number == 1:
                raise KeyboardInterrupt
            resumed.wait()
            try:
                trial.report(0, 0)
            except winnow.WinnowError:
                refused.set()

        resumed, refused = threading.Event(), threading.Event()
        study = self.study(UNIT)
        with self.assertRaises(KeyboardInterrupt):
            study.optimize(train, n_jobs=2)
        self.assertEqual({study.ask().number, study.ask().number}, {0, 1})
        resumed.set()
        self.assertTrue(refused.wait(60))

    def test_constraints(self):
        with self.assertRaisesRegex(winnow.WinnowError, "no trial meets the constraints"):
            winnow.minimize(lambda trial: {"value": 0, "size": 5}, UNIT, trials=2,
                            constraints=["size < 1"])
        with self.assertRaisesRegex(winnow.WinnowError, "a dict with the keys 'value', 'size'"):
            winnow.minimize(take_x, UNIT, constraints=["size < 1"])

    def test_errors_speak_of_python(self):
        for space, options in (({"x": winnow.uniform(1, 0)}, {}), (UNIT, {"serach": {}}),
                               ({"x": winnow.uniform(0, 1, when="y == 1")}, {})):
            with self.assertRaises(winnow.WinnowError) as caught:
                winnow.Study(space, **options)
            self.assertNotRegex(str(caught.exception), r"yaml|:\d+:")


class Choices(Case):
    OBJECTS = [(1, 2), [1, 2], math.inf, "Infinity", None, 1, 1.0, True, Forest, Color.RED,
               {"a": (1,)}, lambda: 1, lambda: 2, Forest()]

    def test_the_very_objects(self):
        def train(trial):
            return next(index for index, one in enumerate(self.OBJECTS) if one is trial["a b"])

        space = {"a b": self.OBJECTS}
        for trials in (5, len(self.OBJECTS)):
            best = winnow.maximize(train, space, trials=trials, home=self.home, **GRID)
            self.assertIs(best["a b"], self.OBJECTS[trials - 1])
        study = self.study(space, home=self.home, goal="max", budget={"trials": 14}, **GRID)
        self.assertEqual([id(trial["a b"]) for trial in study.trials], list(map(id, self.OBJECTS)))
        self.assertIs(study.best_params["a b"], self.OBJECTS[-1])

    def test_kinds_of_lists(self):
        for choices in ([32, 64], Array(32, 64), {32: "a", 64: "b"}.keys()):
            study = self.study({"x": choices}, **GRID)
            self.assertEqual([study.ask()["x"], study.ask()["x"]], [32, 64])
        with self.assertWarnsRegex(UserWarning, "two choices 0.1 and 1; for a range"):
            self.study({"x": (0.1, 1)})

    def test_conditions_guesses_and_enqueue(self):
        choices = [Forest, (1, 2), None, math.inf]
        for choice, text in zip(choices, ("Forest", "(1,2)", "None", "inf")):
            with winnow.Study({"c": choices, "n": {"choice": [7], "when": f"c == {text}"}},
                              **GRID) as study:
                trials = [study.ask() for _ in choices]
            self.assertEqual([trial["c"] for trial in trials if "n" in trial], [choice])
        study = self.study({"c": {"choice": choices, "guess": (1, 2)}}, enqueue=[{"c": Forest}])
        self.assertCountEqual([study.ask()["c"], study.ask()["c"]], [(1, 2), Forest])

    def test_enqueue(self):
        study = self.study({"c": [Forest, (1, 2)], **UNIT}, budget={"trials": 1}, home=self.home)
        study.optimize(take_x)
        study.enqueue({"c": Forest, "x": 0.25})
        with self.assertRaisesRegex(winnow.WinnowError, "x"):
            study.enqueue({"c": Forest, "x": 2})
        study.optimize(take_x)
        self.assertEqual([trial.params for trial in study.trials[1:]], [{"c": Forest, "x": 0.25}])
        subprocess.run([os.environ["WINNOW_PROGRAM"], "replay", "--check", "last", "--home",
                        self.home], check=True, stdout=subprocess.DEVNULL)
        study = self.study()
        with self.assertRaisesRegex(winnow.WinnowError, "'x', which no trial has suggested"):
            study.enqueue({"x": 0.25})
        study.optimize(lambda trial: trial.suggest_float("x", 0, 1), n_trials=1)
        study.enqueue({"x": 0.25})
        self.assertEqual(study.ask().suggest_float("x", 0, 1), 0.25)

    def test_names(self):
        names = ["lr", "a.b/c-1", "a b", "_-a-20b", "in", "", "1", "größe", "\udc80"]
        escaped = list(map(_names.escape_name, names))
        self.assertEqual(escaped[:3], ["lr", "a.b/c-1", "_-a-20b"])
        self.assertEqual(list(map(_names.unescape_name, escaped)), names)
        space = dict.fromkeys([*names, "x" * 200, "x" * 201], [1])
        self.assertEqual(list(self.study(space).ask()), list(space))


class SharedState(Case):
    def test_modified_choices(self):
        study = self.study({"c": [{"k": 1}, {"k": 2}], **UNIT}, **RANDOM)
        with self.assertWarnsRegex(UserWarning, "modified the choice .* of 'c'"):
            study.optimize(lambda trial: trial["c"].pop("k", 0), n_trials=6)
        self.assertEqual([{"k": trial.value} for trial in study.trials],
                         [trial["c"] for trial in study.trials])
        for mode in MODES:
            best = winnow.minimize(lambda trial: trial.suggest_categorical("c", [[1]]).pop(),
                                   trials=2, **mode)
            self.assertEqual(best.params, {"c": [1]})
        shared = [[1, 2]]
        with self.assertRaisesRegex(winnow.WinnowError, "modified a choice of 'c'"):
            winnow.minimize(lambda trial: trial.suggest_categorical("c", shared).pop(), trials=2)

    def test_estimator_that_threads_share(self):
        class Estimator:
            def set_params(self, **params):
                vars(self).update(params)
                return 0

        with self.assertWarnsRegex(UserWarning, "Concurrent trials shared the object"):
            winnow.minimize(lambda trial: trial["m"].set_params(alpha=trial["x"]),
                            {"m": [Estimator()], **UNIT}, trials=2, jobs=2)

    def test_trial_of_another_study(self):
        one, other = self.study(UNIT), self.study(UNIT)
        one.ask()
        with self.assertRaisesRegex(winnow.WinnowError, "belongs to another study"):
            one.tell(other.ask(), 0)

    def test_repeats(self):
        study = self.study(UNIT, repeats=2)
        study.optimize(lambda trial: 10 * trial.repeat_of + trial.repeat, n_trials=5)
        self.assertEqual([(trial.number, trial.value) for trial in study.trials
                          if trial.state == "finished"], [(0, 1.5), (1, 11.5)])
        self.assertEqual(study.best_trial.results, {"value": 1.5})

    def test_narrowed_range(self):
        def search(low, trials):
            winnow.minimize(cell(f"def train(trial): return trial.suggest_float('x', {low}, 10)"),
                            trials=trials, home=self.home, **RANDOM)

        search(0, 4)
        with self.assertWarnsRegex(UserWarning, "now asks for floats from 9.9 to 10"):
            search(9.9, 5)

    def test_bounds_and_steps(self):
        trial = self.study().ask()
        self.assertEqual(trial.suggest_int("n", 1.5, 2.7), 2)
        self.assertIn(trial.suggest_float("x", 0, 0.1 * 3, step=0.1 * 3), (0, 0.3))
        with self.assertRaisesRegex(ValueError, "suggest an integer"):
            trial.suggest_float("y", 0, 1, step=1 / 3)

    def test_interrupt_while_opening(self):
        def interrupted(owner):
            listen(owner)
            signal.raise_signal(signal.SIGINT)

        listen = _channel.Owner._listen
        self.addCleanup(signal.signal, signal.SIGINT,
                        signal.signal(signal.SIGINT, signal.default_int_handler))
        with mock.patch.object(_channel.Owner, "_listen", interrupted):
            with self.assertRaises(KeyboardInterrupt):
                winnow.Study(UNIT, home=self.home)
        self.assertEqual(winnow.minimize(take_x, UNIT, trials=1, home=self.home).number, 0)

    def test_masked_result(self):
        masked = types.SimpleNamespace(item=lambda: 0.0)
        module = types.SimpleNamespace(is_masked=lambda value: value is masked)
        study = self.study(UNIT)
        with mock.patch.dict(sys.modules, {"numpy.ma": module}):
            study.tell(study.ask(), masked)
        self.assertEqual(study.trials[0].state, "failed")

    def test_workers_have_their_own_generators_and_pools(self):
        generator = random.Random(1)
        numpy = types.SimpleNamespace(randint=generator.randrange,
                                      seed=lambda words: generator.seed(str(words)))
        loky = types.SimpleNamespace(_executor="of the parent")
        with mock.patch.dict(sys.modules, {"numpy.random": numpy, "loky.reusable_executor": loky}):
            winnow.minimize(lambda trial: loky._executor or generator.random(), UNIT, trials=2,
                            jobs=2, processes=True, home=self.home)
        self.assertEqual(len({row["value"] for row in winnow.trials(home=self.home, frame=False)}),
                         2)

    def test_workers_after_openmp(self):
        try:
            library = ctypes.CDLL("libgomp.so.1")
        except OSError:
            self.skipTest("needs GNU OpenMP")

        def count_threads(_):
            calls = []
            library.GOMP_parallel(ctypes.CFUNCTYPE(None, ctypes.c_void_p)(calls.append), None, 2, 0)
            return len(calls)

        self.assertEqual(count_threads(None), 2)
        self.assertEqual(winnow.minimize(count_threads, UNIT, trials=1, processes=True).value, 2)

    def test_subprocesses_of_workers_end(self):
        for number in (signal.SIGINT, signal.SIGTERM):
            with self.python(
                    "import signal, subprocess, winnow\n"
                    "signal.signal(signal.SIGINT, signal.default_int_handler)\n"
                    "def train(trial): subprocess.run(['sh', '-c',\n"
                    "                                  '(printf .; sleep 30; echo no); true'])\n"
                    f"try: winnow.minimize(train, {UNIT}, 1, processes=True)\n"
                    "except KeyboardInterrupt: pass") as search:
                self.assertEqual(search.stdout.read(1), ".")
                search.send_signal(number)
                self.assertEqual(search.stdout.read(), "")


class OptunaFunctions(Case):
    def run_pruned(self, function):
        study = self.study(UNIT, **THRESHOLD)
        study.optimize(function, n_trials=1)
        return study.trials[0].state

    def test_report_raises_unless_should_prune_is_used(self):
        def relies_on_report(trial):
            trial.report(5, 0)
            events.append("continued")

        def check(trial):
            if trial.should_prune():
                events.append("cleaned")
                raise type("TrialPruned", (Exception,), {"__module__": "optuna.exceptions"})()

        def checks_rarely(trial):
            for step in range(3):
                trial.report(5, step)
            check(trial)

        def ignores_advice(trial):
            for step in range(3):
                trial.should_prune()
                trial.report(5, step)
            return 0.5

        def returns_early(trial):
            trial.report(5, 0)
            return 0.5 if trial.should_prune() else 0

        events = []
        self.assertEqual([self.run_pruned(function) for function in (
            relies_on_report, checks_rarely, ignores_advice, returns_early)],
            ["pruned", "pruned", "finished", "pruned"])
        self.assertEqual(events, ["cleaned"])

    def test_tuples(self):
        study = self.study({"n": [1, 2]}, goal={"error": "min", "size": "min"}, **GRID)
        with self.assertRaisesRegex(winnow.WinnowError, "'error', 'size', or a tuple"):
            study.tell(trial := study.ask(), (1, 2, 3))
        study.tell(trial, (1, math.nan))
        study.optimize(lambda trial: (3, trial["n"]))
        self.assertEqual(trial.state, "failed")
        self.assertEqual([one.results for one in study.best_trials], [{"error": 3, "size": 2}])

    def test_declared_range_that_disagrees(self):
        study = self.study({**UNIT, "n": [1, 2, 3], "t": [(1, 1), (1, 2)]})
        trial = study.ask()
        trial.suggest_float("x", 0, 1)
        trial.suggest_int("n", 1, 3)
        trial.suggest_categorical("t", [(1, 2), (1, 1)])
        with self.assertWarnsRegex(UserWarning, "floats from 5.0 to 9.0 as 'x', but the study"):
            self.assertLessEqual(trial.suggest_float("x", 5, 9), 1)

    def test_user_attrs(self):
        def train(trial):
            trial.set_user_attr("fold scores", [trial.number, 0.5])
            return trial["x"]

        for mode in MODES[::2]:
            best = winnow.minimize(train, UNIT, trials=2, home=self.home, new=True, **mode)
            stored = winnow.minimize(train, UNIT, trials=2, home=self.home)
            for trial in (best, stored):
                self.assertEqual(trial.user_attrs, {"fold scores": [best.number, 0.5]})


class DefineByRun(Case):
    @staticmethod
    def train(trial):
        if trial.suggest_categorical("model", [Forest, (1, 2), math.inf]) is Forest:
            return 1 + trial.suggest_int("max depth", 2, 11, step=4)
        rate = trial.suggest_loguniform("rate", 1e-3, 1)
        return rate + trial.suggest_float("below", 0, rate) + trial.suggest_int("one", 0, 0)

    def test_conditional_space(self):
        study = self.study(**RANDOM)
        study.optimize(self.train, n_trials=25)
        for trial in study.trials:
            if trial["model"] is Forest:
                self.assertEqual(set(trial), {"model", "max depth"})
                self.assertIn(trial["max depth"], (2, 6, 10))
            else:
                self.assertEqual(set(trial), {"model", "rate", "below", "one"})
                self.assertLessEqual(trial["below"], trial["rate"])
            self.assertEqual(self.train(trial), trial.value)
        self.assertEqual({trial["model"] for trial in study.trials}, {Forest, (1, 2), math.inf})

    def test_objects_without_a_call(self):
        for mode in MODES[::2]:
            best = winnow.minimize(self.train, trials=8, home=self.home, new=True, **mode, **RANDOM)
            self.assertEqual(self.train(best), best.value)
            study = self.study(home=self.home, budget={"trials": 8}, **RANDOM)
            self.assertEqual(study.best_params, best.params)
            self.assertEqual({trial["model"] for trial in study.trials}, {Forest, (1, 2), math.inf})
        subprocess.run([os.environ["WINNOW_PROGRAM"], "replay", "--check", "last", "--home",
                        self.home], check=True, stdout=subprocess.DEVNULL)

    def test_object_that_cannot_be_found_again(self):
        def search():
            return winnow.minimize(lambda trial: bool(trial.suggest_categorical("m", [forest])),
                                   trials=1, home=self.home)

        forest = Forest()
        self.assertIs(search()["m"], forest)
        with self.assertWarnsRegex(UserWarning, "'m' is the label 'Forest'"):
            search()

    def test_rerun_with_a_wider_range(self):
        for high, trials in ((1, 3), (1000, 6)):
            train = cell(f"def train(trial):\n    return trial.suggest_float('x', 0, {high})\n")
            best = winnow.maximize(train, trials=trials, home=self.home, **RANDOM)
        self.assertGreater(best["x"], 1)
        self.assertEqual(self.states(), ["finished"] * 6)
        winnow.maximize(train, trials=6, home=self.home, **RANDOM)
        with self.assertWarnsRegex(UserWarning, "not called.*suggest calls have changed"):
            winnow.maximize(cell("def train(trial):\n    return trial.suggest_float('x', 0, 9)"),
                            trials=6, home=self.home, **RANDOM)

    def test_interrupted_trial_gets_the_same_values(self):
        def train(trial):
            seen.append(trial.suggest_float("x", 0, 1))
            if len(seen) == 2:
                raise KeyboardInterrupt
            return 0

        seen = []
        with self.assertRaises(KeyboardInterrupt):
            winnow.minimize(train, trials=2, home=self.home)
        winnow.minimize(train, trials=3, home=self.home)
        self.assertEqual((seen[1], self.states()), (seen[2], ["finished"] * 3))

    def test_declared_and_suggested(self):
        best = winnow.minimize(lambda trial: trial["x"] + trial.suggest_int("n", 1, 3), UNIT,
                               trials=3, open=True, home=self.home)
        self.assertEqual(best.value, best["x"] + best["n"])
        self.assertEqual(winnow.best(home=self.home)["params"], best.params)

    def test_mistakes(self):
        with self.assertRaisesRegex(KeyError, "or pass a search space"):
            winnow.minimize(take_x)
        study = self.study()
        trial = study.ask()
        with self.assertRaisesRegex(ValueError, "'x' has log=True, so low must be above 0"):
            trial.suggest_float("x", 0, 1, log=True)
        trial.suggest_categorical("c", ["a", "b"])
        first = trial.suggest_float("x", 0, 1)
        with self.assertWarnsRegex(UserWarning, "already has the value"):
            self.assertEqual(trial.suggest_float("x", 2, 3), first)
        study.tell(trial, 0)
        with self.assertRaisesRegex(winnow.WinnowError, "'c'.*new=True") as raised:
            study.ask().suggest_categorical("c", ["a", "z"])
        self.assertEqual(raised.exception.kind, "exists")
        with self.assertRaisesRegex(winnow.WinnowError, "outside a trial"):
            winnow.suggest_float("x", 0, 1)
        self.assertEqual(winnow.suggest_categorical("c", [1, 2], default=2), 2)

    def test_inside_a_trial(self):
        pathlib.Path(self.directory, "train.py").write_text(
            "import winnow\nshape = winnow.suggest_categorical('shape', [(1, 2), (3, 4)])\n"
            "assert type(shape) is tuple\n"
            "print('loss =', winnow.suggest_float('x', 0, 1) + winnow.suggest_int('n', 5, 6))\n")
        pathlib.Path(self.directory, "sweep.yaml").write_text(
            f"sweep: 1\nname: inside\ncommand: {sys.executable} train.py\nspace: open\n"
            "objective: {metric: loss}\nbudget: {trials: 2}\n")
        subprocess.run([os.environ["WINNOW_PROGRAM"], "run", "-q", "--http", "none", "--home",
                        self.home, "sweep.yaml"], check=True, cwd=self.directory,
                       stdout=subprocess.DEVNULL, env={**os.environ, "PYTHONPATH": MODULE})
        rows = winnow.trials(home=self.home, frame=False)
        self.assertEqual(len(rows), 2)
        for row in rows:
            self.assertEqual(row["value"], row["params"]["x"] + row["params"]["n"])
            self.assertIn(row["params"]["shape"], ("(1, 2)", "(3, 4)"))


if __name__ == "__main__":
    unittest.main()

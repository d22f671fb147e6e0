# SPDX-License-Identifier: Apache-2.0
"""Changes to what a function depends on are noticed, and nothing else is."""

import contextlib
import datetime
import functools
import importlib.util
import io
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import textwrap
import time
import unittest
import unittest.mock
import warnings

MODULE = str(pathlib.Path(__file__).resolve().parents[3] / "python")
sys.path.insert(0, MODULE)
if "WINNOW_UNDER_TEST" in os.environ:
    os.environ["WINNOW_PROGRAM"] = os.environ["WINNOW_UNDER_TEST"]

import winnow  # noqa: E402
from winnow._changes import dependencies as _dependencies  # noqa: E402
from winnow._changes import fingerprint as _fingerprint  # noqa: E402
from winnow._changes.fingerprint import Fingerprint  # noqa: E402
from winnow._changes.run_times import split_times  # noqa: E402

UNIT = {"x": winnow.uniform(0, 1)}
IMPORTS = "import collections, dataclasses, fractions, functools, logging, os, random, threading\n"
# In each, the function `f` depends on the number that replaces K.
EDITS = (
    "class C: n = K\ndef f(t): return C.n",
    "class B:\n def g(self): return K\nclass C(B): pass\ndef f(t): return C().g()",
    "class C:\n @property\n def g(self): return K\nc = C()\ndef f(t): return c.g",
    "n = K\nclass C:\n @staticmethod\n def g(): return n\ndef f(t): return C.g()",
    "@functools.lru_cache\ndef g(): return K\ndef f(t): return g()",
    "class C:\n __slots__ = ['n']\nc = C(); c.n = K\ndef f(t): return [c][0].n",
    "d = K\nfor _ in range(20): d = {'a': [d]}\ndef f(t): return d",
    "d = [0] * 5000; d[2501] = K\ndef f(t): return d",
    "d = collections.deque([K])\ndef f(t): return d",
    "d = {frozenset([K, 'a'])}\ndef f(t): return d",
    "d = fractions.Fraction(K, 7)\ndef f(t): return d",
    "r = random.Random(K)\ndef f(t): return r",
    "d = {'n': K}\ndef f(t):\n d['x'] = 1\n return d",
    "class M:\n def get_params(self, deep): return dict(vars(self))\nm = [M()]; m[0].n = K\n"
    "def f(t): return m",
    "os.environ['FOLD'] = 'K'\ndef f(t): return os.environ.get('FOLD', 0)",
    "def g(): return K\ndef f(t): return t and t.suggest_categorical('g', [g])",
    "def f(t): return t and t.suggest_categorical('g', [lambda: K])",
)
# The two versions of each give different results.
VERSIONS = (
    ("class C: g = %s\ndef f(t): return C.g([1, 2])", "min", "max"),
    ("class C: g = %s\ndef f(t): return C.g('a/b')", "os.path.dirname", "os.path.basename"),
    ("@dataclasses.dataclass\nclass C: %s\ndef f(t): return C(1, 2).a",
     "a: int; b: int", "b: int; a: int"),
    ("d = {%s}\ndef f(t):\n d.update(x=1)\n return dict(**d)", "", "'k': 1, "),
    ("d = [%s]\ndef f(t): return len(d)", "", "1"),
    ("d = {%s'n': 1}\ndef f(t): return 'k' in d", "", "'k': 1, "),
    ("class C: k = 1\nc = C()\n%s\ndef f(t): return c.k", "", "c.k = 2"),
    ("class C: n = 1; %s\ndef f(t): return hasattr(C, 'k')", "", "k = 2"),
    ("c = types.SimpleNamespace(n=1, %s)\ndef f(t): return dict(**vars(c))", "", "k=2"),
)
SCRIPT = IMPORTS + """\
import json, lib
from winnow.optuna_runner import variables
class Hostile:
    def __getattribute__(self, name): raise RuntimeError
    def __reduce_ex__(self, protocol): raise RuntimeError
@functools.lru_cache
def cached(): return 1
loop = [object(), Hostile(), threading.Lock(), {"a", "b", "c", None}, dict.fromkeys({*"abcdef"})]
loop.append(loop)
log, hostile, rng, queue = logging.getLogger("x"), Hostile(), random.Random(0), collections.deque()
draw = random.choice
def f(t):
    import late
    log.info("%s", [cached(), draw([1, 2]), len(loop), id(hostile), os.getenv("WINNOW_TRIAL")])
    lib.record(); queue.append(rng.random()); f.calls = 1
before = variables.digests(variables.variables(f))
f(None)
print(json.dumps(before))
print(*variables.differences(before, variables.digests(variables.variables(f))))
"""


def cell(source, number=0):
    scope = {"__name__": "__main__"}
    exec(IMPORTS + source.replace("K", str(number)), scope)
    return scope


def changes(first, second):
    """Each argument makes a function. The first function is called once."""
    function = first()
    before = Fingerprint(function, {}, False)
    function(None)
    tag = before.tag(before.state(Fingerprint(function, {}, False)))
    return Fingerprint(second(), {}, False).compare(tag)[1]


class FingerprintTest(unittest.TestCase):
    def setUp(self):
        for context in (warnings.catch_warnings(), unittest.mock.patch.dict(os.environ)):
            context.__enter__()
            self.addCleanup(context.__exit__, None, None, None)
        warnings.simplefilter("error", UserWarning)
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.directory = pathlib.Path(directory.name)

    def test_edits(self):
        for source in EDITS:
            with self.subTest(source):
                one, two = (lambda n=n: cell(source, n)["f"] for n in (1, 2))
                self.assertEqual(changes(one, one), [])
                self.assertNotEqual(changes(one, two), [])

    def test_added_and_replaced_members(self):
        def load(source):
            _fingerprint._filled.clear()  # As in a new process.
            return cell(f"import types\n{source}")["f"]

        for source, *versions in VERSIONS:
            for order in versions, versions[::-1]:
                with self.subTest(source):
                    self.assertTrue(changes(*(functools.partial(load, source % one)
                                              for one in order)))

    def test_module_imported_by_the_function(self):
        def version(text):
            (self.directory / "late_inner.py").write_text(text)
            return cell("def f(t):\n if t:\n  from late_outer import n")["f"]

        (self.directory / "late_outer.py").write_text("from late_inner import n\n")
        with unittest.mock.patch.object(sys, "path", [str(self.directory), *sys.path]):
            self.assertEqual(changes(lambda: version("n = 1"), lambda: version("n = 1 # a")), [])
            self.assertEqual(changes(lambda: version("n = 1"), lambda: version("n = 2")),
                             ["the code of 'import late_inner'"])

    def test_variables_of_a_script(self):
        (self.directory / "tune.py").write_text(SCRIPT)
        (self.directory / "lib.py").write_text("seen = []\ndef record(): seen.append(1)\n")
        (self.directory / "late.py").write_text("log = 1\n")
        first, second = (subprocess.check_output(
            [sys.executable, self.directory / "tune.py"], text=True,
            env={**os.environ, "PYTHONPATH": MODULE, "PYTHONHASHSEED": n, "WINNOW_TRIAL": n})
            for n in "12")
        self.assertEqual(first, second)
        self.assertEqual(first.splitlines()[1], "f.calls queue rng seen")

    def test_every_version_with_results_is_compared(self):
        def search(number, trials, **options):
            winnow.minimize(cell("def f(t): return t['x'] + K", number)["f"], UNIT, trials=trials,
                            home=self.directory / "lab", **options)

        search(0, 1)
        search(9, 2, check_function=False)
        with self.assertWarnsRegex(UserWarning, "changed: its code"):
            search(0, 3)

    def test_version_that_another_caller_adds_meanwhile(self):
        def other(study, trial):
            study.optimize(cell("def f(t): return 2")["f"], n_trials=1, check_function=False)

        with winnow.Study(UNIT, home=self.directory / "lab") as study:
            with self.assertWarnsRegex(UserWarning, "changed: its code"):
                study.optimize(cell("def f(t): return 1")["f"], n_trials=1, callbacks=[other])

    def test_data_file_that_the_function_reads(self):
        data, log = self.directory / "data.txt", self.directory / "log.txt"
        function = cell(f"def f(t):\n with open({str(log)!r}, 'a') as log: log.write('x')\n"
                        f" with open({str(data)[:-1]!r} + str('t')) as data:\n"
                        "  return float(data.read())")["f"]

        def search(text, trials):
            data.write_text(text)
            os.utime(data, (1, 1))
            winnow.minimize(function, UNIT, trials=trials, home=self.directory / "lab")

        search("1", 1)
        search("1", 2)
        with self.assertRaisesRegex(winnow.WinnowError, r"changed: the file '.*data.txt'\)"):
            search("2", 3)

    def test_only_read_content_of_data_files_counts(self):
        function = cell("import glob, pathlib\ndef f(t):\n return "
                        "sum(len(pathlib.Path(one).read_text()) for one in "
                        f"glob.glob('{self.directory}/*.csv') if 'skipped' not in one)")["f"]

        def search(trials, date):
            text = f"{time.time()},{datetime.datetime.now()},{time.ctime()},{date}"
            (self.directory / "read.csv").write_text(text)
            (self.directory / "skipped.csv").write_text(str(trials))
            time.sleep(0.02)  # Files have a coarse clock.
            winnow.minimize(function, UNIT, trials=trials, home=self.directory / "lab")

        search(1, "2020-01-01 09:00")
        search(2, "2020-01-01 09:00")
        with self.assertRaisesRegex(winnow.WinnowError, r"changed: the file '[^']*read.csv'\)"):
            search(3, "2020-01-01 09:01")

    def test_times_of_this_run(self):
        now = datetime.datetime(2026, 1, 31, 9, 5, 7, 123456)
        second = int(now.timestamp())
        for form in ("%Y%m%d-%H%M", "%F %T.%f", "%F/%H-%M-%S", "%y%m%d%H%M%S", "%d.%m.%Y, %T",
                     "%b%d_%H-%M-%S", "%m%d_%H%M%S_%f", "%F_%Hh%Mm%S", "%s", "%s.%f", "%s123"):
            with self.subTest(form):
                text = f"resnet50_{now:{form}}_01.pt"
                self.assertEqual(split_times(text, second, second)[1], [f"{now:{form}}"])
                self.assertEqual(split_times(text, second + 60, second + 10**6), (text, []))
        for text in "2026-01-31", f"0.{second}", f"{now}\n" * 100:
            self.assertEqual(split_times(text, second, second), (text, []))

    def test_timestamped_directory(self):
        source = ("def f(t):\n print('called', began)\n"
                  " return float((dict(config)['out'] / 'data').read_text())")

        def search(fold, data):
            stamp = f"{datetime.datetime.now():%Y%m%d-%H%M%S.%f}"
            (out := self.directory / f"{stamp}-fold{fold}").mkdir()
            (out / "data").write_text(str(data))
            os.utime(out / "data", (1, 1))
            (scope := cell(source)).update(config={"out": out}, began=time.perf_counter())
            with contextlib.redirect_stdout(io.StringIO()) as said:
                with contextlib.redirect_stderr(said):
                    best = winnow.minimize(scope["f"], UNIT, trials=1, home=self.directory / "lab")
            self.assertEqual(best.value, data)
            return stamp, said.getvalue()

        versions = (1, 5), (2, 5), (1, 6)
        for version, (stamp, first) in zip(versions, [search(*one) for one in versions]):
            self.assertIn("called", first)
            self.assertNotIn("called", second := search(*version)[1])
            self.assertIn(f"another time in 'config' ({stamp})", second)

    def resumable(self, setup, body, losses=(0.5, 1.5, 2.5, 3.5, 0.25), after=""):
        """Returns a directory, and a function that runs the script and returns its messages."""
        out = pathlib.Path(tempfile.mkdtemp(dir=self.directory))
        source = (f"import time\n{setup}\ndef save(name, loss):\n out.mkdir(exist_ok=True)\n"
                  " (out / name.lower()).write_text(str(loss))\n"
                  f"def f(t):\n global b, m\n loss = {losses}[t.number]\n time.sleep(0.02)\n"
                  f" {body}\n time.sleep(0.02)\n return loss")
        scope = {}

        def search(trials, restarts=True, below=".", **options):
            if restarts:
                scope["f"] = cell(source)["f"]
            (script := scope["f"].__globals__).update(out=out / below, run=functools.partial(
                winnow.minimize, scope["f"], UNIT, trials=trials, home=out / "lab", **options))
            said = io.StringIO()
            with warnings.catch_warnings(record=True) as caught:
                warnings.simplefilter("always", UserWarning)
                with contextlib.suppress(SystemExit), contextlib.redirect_stderr(said):
                    exec(f"run()\n{after}", script)
            self.assertLessEqual({one.filename for one in caught}, {"<string>"})
            return said.getvalue() + "".join(str(one.message) for one in caught)
        return out, search

    def test_best_model_is_backed_up(self):
        for setup, body in (
                ("b = float('inf')", "if loss < b: b = loss"),
                ("d = {'loss': 9}", "if loss < d['loss']: d.update(loss=loss)"),
                ("class C: pass\nc = C(); c.loss = 9", "if loss < c.loss: c.loss = loss"),
                ("h = []", "h.append(loss); h.sort()\n if h[0] is loss: pass")):
            with self.subTest(body):
                out, search = self.resumable(setup, f"{body}; save('BEST', loss)")
                self.assertEqual(search(1) + search(2, restarts=False) + search(2), "")
                for _ in range(2):
                    self.assertRegex(search(4), "trial 0 is still .* replaced '[^']*/best';")
                    self.assertEqual([one.read_text() for one in out.glob("lab/**/best")], ["0.5"])
                self.assertEqual((search(5), list(out.glob("lab/model-backup*"))), ("", []))

    def test_backup_outlasts_other_processes(self):
        source = textwrap.dedent("""
            import pathlib, subprocess, sys, time, winnow
            best, calls = 9, 0
            def f(t):
                global best, calls
                calls += 1
                if sys.argv[2:]:
                    subprocess.run([sys.executable, "tune.py", sys.argv[2]], check=True)
                if t.number < best:
                    best = t.number
                    pathlib.Path("model").write_text(str(best))
                time.sleep(0.02)
                return t.number
            with winnow.Study({"x": winnow.uniform(0, 1)}, home="lab") as study:
                study.optimize(f, n_trials=int(sys.argv[1]))""")
        for other_trials in "01":
            (out := self.directory / other_trials).mkdir()
            (out / "tune.py").write_text(source)
            for words in ["1"], ["2", other_trials]:
                said = subprocess.run([sys.executable, "tune.py", *words], cwd=out, check=True,
                                      env={**os.environ, "PYTHONPATH": MODULE}, capture_output=True)
            self.assertIn(b"replaced 'model'", said.stderr)
            self.assertEqual(b"each with its own 'best'." in said.stderr, other_trials == "1")
            self.assertEqual([one.read_text() for one in out.glob("lab/**/model")], ["0"])

    def test_interrupted_trial_replaces_the_best_model(self):
        out, search = self.resumable("b = 9", "if loss < b: b = loss; save('BEST', loss)\n"
                                     " if t.number: raise SystemExit")
        self.assertIn("replaced", search(1) + search(2))
        self.assertEqual([one.read_text() for one in out.glob("lab/**/best")], ["0.5"])

    def test_best_model_by_another_score(self):
        out, search = self.resumable("b = 0", "if loss > b: b = loss; save('BEST', loss)",
                                     (1.5, 9.5, 0.5, 2.5, 3.5))
        self.assertIn("replaced", search(3) + search(5))
        self.assertEqual([one.read_text() for one in out.glob("lab/**/best")], ["9.5"])

    def test_results_in_variables(self):
        for setup, body, result in (
                ("b, m = 9, None", "if loss < b: b, m = loss, loss", "m"),
                ("m = []", "m.append(loss)", "min(m, default=None)"),
                ("m = alias = []", "m.append(loss)", "min(alias, default=None)"),
                ("m = {'a': []}", "m['a'].append(loss)", "sum(map(sum, m.values()))"),
                ("m = 9, None", "m = min(m, (loss, loss))", "m[1]"),
                ("m = {'a': 1e999}", "m.update(a=min(m['a'], loss))", "min(m.values())"),
                ("class C:\n def get(c): return c.kept\nm = C(); m.kept = None",
                 "m.kept = loss", "m.get()")):
            with self.subTest(body):
                out, search = self.resumable(setup, body, after=f"save('final', {result})")
                self.assertEqual(search(1) + search(1, restarts=False), "")
                for _ in range(2):
                    self.assertRegex(search(1), "put into 'm.* is not restored.* backup")
                    self.assertEqual([one.read_text() for one in out.glob("lab/**/final")], ["0.5"])
                self.assertEqual(search(2, check_function=False), "")

    def test_variables_that_the_script_sets_again(self):
        for setup, body, after in (("b = 9", "b = loss", "b = 1; str(b)"),
                                   ("m = {}", "m.update(t)", "m.update(x=1); str(m)"),
                                   ("m = {'x': 0, 'y': 1}", "m.update(t)", "str(m['y'])")):
            search = self.resumable(setup, body, after=after)[1]
            self.assertEqual(search(1) + search(2), "")

    def test_reloaded_results(self):
        source = ("p = dict(k=1, %s **saved)\ndef f(t):\n print('called'); p.update(x=t['x'])\n"
                  " return len(p)\nsearch(f)\nsaved.update(x=p['x'], test=1)")
        scope = {"saved": {}, "search": functools.partial(winnow.minimize, space=UNIT, trials=1,
                                                          home=self.directory / "lab")}
        exec(source % "", {**cell(""), **scope})
        with contextlib.redirect_stdout(io.StringIO()) as said:
            with self.assertWarnsRegex(Warning, r"before 'p\[test]', 'p\[w]' was added"):
                exec(source % "w=2,", {**cell(""), **scope})
        self.assertEqual(said.getvalue(), "")

    def test_cache_that_an_earlier_search_has_filled(self):
        source = ("class C: pass\nc, cache = C(), {}\nc.n = 1\ndef f(t):\n print('called')\n"
                  " if not hasattr(c, 'data'): c.data = 1\n return cache.setdefault('a', c.data)")
        for calls, scope in (2, cell(source)), (0, cell(source)):
            with contextlib.redirect_stdout(io.StringIO()) as said:
                for name in "ab":
                    winnow.minimize(scope["f"], UNIT, 1, name=name, home=self.directory / "lab")
            self.assertEqual(said.getvalue().count("called"), calls)

    def test_variables_of_worker_processes(self):
        warnings.simplefilter("ignore", DeprecationWarning)  # Of forking, if pandas has threads.
        for setup, body, after, name in (
                ("b = 9", "if loss < b: b = loss; save('BEST', loss)", "", "b"),
                ("b = [1e999]", "if loss < b[0]: b[0] = loss", "", "b[0]"),
                ("b = {'a': 9}", "if loss < b['a']: b.update(a=loss)", "", "b[a]"),
                ("m = []", "m.append(loss); min(m)", "", "m"),
                ("m = None", "m = object()", "str(m)", "m"),
                ("m = {}", "m[t.number] = loss", "str(m)", "m"),
                ("b = {}", "if loss < b.get('a', 9): b['a'] = loss", "", "b"),
                ("m = [None] * 4", "m[t.number] = loss", "str(m)", "m"),
                ("m = None\nclass T: number = 0", "m = object()", "f(T); str(m)", None),
                ("m = []", "m.append(loss)", "", None),
                ("m = []", "m.clear(); m.append(loss); min(m)", "", None),
                ("m = []", "m = []; m.append(loss); min(m)", "", None),
                ("m = []", "loss > 9 and m.clear(); m.append(loss); min(m)", "", "m"),
                ("m = None", "if m is None: m = [1]", "", None),
                ("m = {'x': 0}", "m.update(t); str(m['x'])", "", None),
                ("b = 0", "b = 2 * loss; str(b)", "", None)):
            with self.subTest(body):
                said = self.resumable(setup, body, after=after)[1](4, jobs=2, processes=True)
                self.assertEqual(re.findall("trials change '(.*?)', but", said),
                                 [name] if name else [])

    def test_data_of_a_filled_cache_counts(self):
        data = self.directory / "cached.csv"
        for number, source in enumerate((
                "@functools.lru_cache\ndef load(path): return float(path.read_text())\n"
                "def f(t): return load(data)",
                "class D:\n @staticmethod\n @functools.cache\n def load():\n"
                "  d = D(); d.x = float(data.read_text()); return d\ndef f(t): return D.load().x",
                "class D:\n @functools.cached_property\n"
                " def x(self): return float(self.path.read_text())\n"
                "d = D(); d.path = data\ndef f(t): return d.x")):
            for value in 1, 2:
                data.write_text(str(value))
                os.utime(data, (1, 1))
                exec(f"{IMPORTS}{source}\nf(None)", scope := {**cell(""), "data": data})
                best = winnow.minimize(scope["f"], UNIT, trials=1,
                                       home=self.directory / f"lab{number}")
                self.assertEqual(best.value, value)

    @unittest.skipUnless(importlib.util.find_spec("pandas"), "needs pandas")
    def test_table_that_trials_extend(self):
        source = ("import pandas\nboth = pandas.DataFrame({'a': [K]}), 1\n"
                  "def f(t):\n both[0]['b'] = t['x']\n return both[0]['a'].sum()")
        for value, trials in (1, 1), (1, 2), (2, 2):
            best = winnow.minimize(cell(source, value)["f"], UNIT, trials=trials,
                                   home=self.directory / "lab")
            self.assertEqual(best.value, value)

    def test_override_counts(self):
        source = "class A:\n def h(self): return 1\nclass B(A):\n {}\ndef f(t): return B().h()"
        old, new = (Fingerprint(cell(source.format(body))["f"], {}, False)
                    for body in ("pass", "def h(self): return 2"))
        for first, second in (old, new), (new, old):
            self.assertEqual(second.compare(first.tag(set()))[1], ["the code of 'class B'"])

    def test_final_training_must_be_certain(self):
        setup = ("class C:\n def train(c, loss): c.kept = loss\n def get(c): return c.kept\n"
                 " def report(c):\n  if not c: c.train(1)\n  c.get()\nm = C(); m.kept = None")
        for after, is_lost in (("m.train(1); m.get()", False), ("m.get(); m.train(1)", True),
                               ("if not out: m.train(1)\nm.get()", True), ("m.report()", True)):
            search = self.resumable(setup, "m.train(loss)", after=after)[1]
            self.assertEqual("'m.kept' is not restored" in search(1) + search(1), is_lost, after)

    def test_table_from_a_list(self):
        out, search = self.resumable("m = []", "m.append(loss); save('table', m)")
        self.assertRegex(search(2) + search(4), "^winnow: .*table' has lost content.*$")
        self.assertEqual([one.read_text() for one in out.glob("lab/**/table")], ["[0.5, 1.5]"])

    def test_correct_programs_get_no_warning_or_backup(self):
        for body in ("b = min(b, loss); m += 1; save(f'{t.number}.pt', loss)",
                     "m += 1; save('LAST', loss)",
                     "m += 1\n with open(out / 'log', 'a') as log: print(loss, file=log)"):
            with self.subTest(body):
                out, search = self.resumable("b, m = 9, 0", body)
                self.assertEqual(search(1) + search(3) + search(4), "")
                self.assertEqual(list(out.glob("lab/model-backup*")), [])

    def test_models_are_copied_to_the_new_directory(self):
        out, search = self.resumable("", "save(f'{t.number}', loss); save('LAST', loss)")

        def files(trials):
            stamp = f"{datetime.datetime.now():%Y%m%d-%H%M%S.%f}"
            self.assertNotIn("replaced", search(trials, below=stamp))
            return {one.name: float(one.read_text()) for one in (out / stamp).iterdir()}

        self.assertEqual(files(2), {"0": 0.5, "1": 1.5, "last": 1.5})
        for _ in range(2):
            self.assertEqual(files(3), {"0": 0.5, "1": 1.5, "2": 2.5, "last": 2.5})
        with unittest.mock.patch("winnow._resuming.trial_files.COPIED_BYTES_MAX", 0):
            self.assertEqual(files(3), {"0": 0.5})

    def test_unknown_bytecode_gives_no_warning(self):
        self.assertTrue(_dependencies.knows_bytecode())
        _dependencies.knows_bytecode.cache_clear()
        self.addCleanup(_dependencies.knows_bytecode.cache_clear)
        scope = cell("cfg = {'read': 1, 'unread': 1}\ndef f(t): return cfg['read']")
        with unittest.mock.patch.object(_dependencies, "is_subscript", lambda one: False):
            with winnow.Study(UNIT) as study:
                for scope["cfg"]["unread"] in (2, 3):
                    study.optimize(scope["f"], n_trials=1)

    def test_study_without_a_home(self):
        scope = cell("n, last = 1, [0]\ndef f(t):\n last[0] = t.number\n return n")
        with winnow.Study(UNIT) as study:
            for _ in range(2):
                study.optimize(scope["f"], n_trials=2)
            scope["n"] = 5
            with self.assertWarnsRegex(UserWarning, r"changed: the value of 'n'\)"):
                study.optimize(scope["f"], n_trials=1)


if __name__ == "__main__":
    unittest.main()

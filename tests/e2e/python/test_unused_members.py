# SPDX-License-Identifier: Apache-2.0
"""An edit of a member counts if the objective can reach it. Calling the objective gives the truth:
each 71 and 81 in a program is edited in turn, and only a 71 changes the result."""

import itertools
import pathlib
import re
import sys
import tempfile
import types
import unittest
import unittest.mock

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3] / "python"))

from winnow import _fingerprint  # noqa: E402
from winnow._fingerprint import Fingerprint  # noqa: E402

IMPORTS = ("import argparse, contextlib, copy, dataclasses, functools, operator, os, string\n"
           "import edited\n")
TUNER = """
G, H = 71, 81
os.environ["PLOT"] = "81"
def timed(g):
    def wrapper(*args, **kwargs): return g(*args, **kwargs)
    return wrapper
@contextlib.contextmanager
def quiet(): yield
class T:
    level = 71
    def __init__(self): self.rate, self.trials = 71, 81
    def report(self, top=81): return H + 81, os.environ["PLOT"], self.trials
    @property
    def scale(self): return self.rate * self.level
    def train(self, t): return self.scale + G + 71
    def __call__(self, t): return self.train(t)
    @timed
    def decorated(self, t): return self.train(t)
    @quiet()
    def by_library(self, t): return self.train(t)
    @functools.cache
    def cached(self, t): return self.train(t)
    def checks(self, t): return hasattr(self, "data") or getattr(self, "train")(t)
    def maps(self, t): return list(map(self.train, [t]))
    def closure(self):
        g = lambda t: self.train(t)
        return lambda t: g(t) + T.level
class U(T):
    def train(self, t): return super().train(t)
class V(U):
    def train(self, t): return super(V, self).train(t)
tuner = T()
f = """
METHODS = ("T().train", "T()", "V().train", "T().closure()", "lambda t: tuner.train(t)",
           "tuner.decorated", "tuner.by_library", "tuner.cached", "tuner.checks", "tuner.maps",
           "functools.partial(T.train, tuner)")
# Each has the way to read `v`.
CONFIGS = (
    ("class B: v, n = 71, 81\nclass c(B): pass\n", ".v"),
    ("@dataclasses.dataclass(frozen=True)\nclass C: v: int; n: int = 81\nc = C(71)\n", ".v"),
    ("class C: __slots__ = 'v', 'n'\nc = C(); c.v, c.n = 71, 81\n", ".v"),
    ("c = argparse.Namespace(v=71, n=81)\n", ".v"),
    ("c = {'a': {'v': 71, 'n': 81}, 'n': 81}\n", "['a'].get('v', 0)"),
)
FOLLOWED = (
    "def f(t): return edited.c.v",
    "def f(t):\n t = t or c\n return t.v",
    "def g(d): return d.v + 71\nmodels = {None: g}\ndef f(t): return models[t](c)",
    "def g(d): return d.v + 71\nhooks = [g]\ndef f(t):\n for h in hooks: return h(c)",
    "@dataclasses.dataclass\nclass M:\n d: object; k: int = 71; j: int = 81\n"
    " e: int = dataclasses.field(default_factory=lambda: 71)\n"
    " def __post_init__(s): s.w = s.d.v + s.k + s.e\ndef f(t): return M(c).w",
    "def g(): return c.v + 71\ndef h(): return 81\ndef f(t): return globals()['g']()",
    "def f(t, d=c): return d.v",
    "def g(x, *, d=None): return 0 if d is None else d.v\ndef f(t): return g(1, d=c)",
    "def g(t, d): return d.v\nf = functools.partial(g, d=c)",
    "def g(): return c\ndef f(t):\n d: int = g()\n return [d.v for _ in 'a']",
    "def f(t):\n d = None\n for _ in 'ab':\n  if d is not None: return d.v\n  d = c",
    "def g():\n global d\n d = c\ndef f(t): return g() or d.v",
    "class O:\n def __init__(s): s.c = c\n def f(s, t): return s.c.v\nf = O().f",
    "class M:\n def __init__(s, d): super().__init__(); s.d, s.k = d, 71\n"
    " def fit(s): return s.d.v + s.k\n def plot(s): return 81\ndef f(t): return M(c).fit()",
    "class M(string.Formatter):\n def __init__(s, d): s.k = d.v\ndef f(t): return M(c).k",
)
ESCAPING = (
    "def f(t): return copy.copy(c).v",
    "def f(t): return [c][0].v",
    "e = {}\ndef f(t):\n e[t] = copy.copy\n return e[t](c).v",
    "e = {}\ndef f(t):\n e.update(g=copy.copy)\n return e['g'](c).v",
    "e = []\ndef f(t):\n e.append(copy.copy)\n for g in e: return g(c).v",
    "@functools.singledispatch\ndef g(k, d): pass\ng.register(int, lambda k, d: d.v)\n"
    "def f(t): return g(1, c)",
    "def f(t): return (d := c) and d.v",
    "def f(t):\n for d in c,: return d.v",
    "def f(t):\n d = c\n return eval('d').v",
    "def f(t):\n d = c\n return vars()['d'].v",
    "def f(t):\n def g(): return c\n return g().v",
    "def f(t):\n class A: d = c\n return A.d.v",
    "def f(t):\n from copy import copy as g\n return g(c).v",
    "def g(): yield c\ndef f(t): return next(g()).v",
    "def g(*a): return a[1].v\ndef f(t): return g(1, c)",
    "def g(**k): return k['d'].v\ndef f(t): return g(d=c)",
    "def g(a, b, d): return d.v\ndef f(t): return g(*'ab', c)",
    "def g(h): return h(c)\ndef f(t): return g(**{'h': copy.copy}).v",
    "def g(_): return c\ndef f(t): return next(map(g, 'a')).v",
    "exec('def g(d): return d')\ndef f(t): return g(c).v",
    "e = {}\ndef f(t):\n e['d'] = c\n return e['d'].v",
    "class O: pass\ndef f(t):\n o = O(); o.d = c\n return operator.attrgetter('d')(o).v",
    "class O: pass\no = O(); o.d = c\ndef f(t): return o.__dict__['d'].v",
    "class O:\n def __getattr__(s, k): return c\ndef f(t): return O().d.v",
    "class O:\n def __len__(s): return c.v\ndef f(t): return len(O())",
    "class O:\n __d = c\n def f(s, t): return s.__d.v\nf = O().f",
    "class O:\n def put(s, d): s.k = d.v\n p = property(None, put)\n"
    "def f(t):\n o = O(); o.p = c\n return o.k",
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
    ("c = argparse.Namespace(n=1, %s)\ndef f(t): return dict(**vars(c))", "", "k=2"),
)


class UnusedMembersTest(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.paths = (pathlib.Path(directory.name, f"{n}.py") for n in itertools.count())

    def load(self, source, saved=None):
        """Returns its fingerprint, its tag and its result."""
        (path := next(self.paths)).write_text(IMPORTS + (saved or source))
        _fingerprint._filled.clear()  # As in a new process.
        module = types.ModuleType("edited")
        module.__file__ = str(path)
        with unittest.mock.patch.dict(sys.modules, edited=module):
            exec(compile(IMPORTS + source, str(path), "exec"), vars(module))
            fingerprint = Fingerprint(module.f, {}, False)
            fingerprint.tag(set())  # As a comparison does, it looks at the unused members first.
            result = module.f(None)
            state = fingerprint.state(Fingerprint(module.f, {}, False))
            return fingerprint, fingerprint.tag(state), result

    def check(self, source, numbers):
        _, tag, result = self.load(source)
        for match in re.finditer(numbers, source):
            edited = f"{source[:match.start()]}99{source[match.end():]}"
            with self.subTest(edited):
                fingerprint, _, now = self.load(edited)
                self.assertEqual(now != result, match[0] == "71")
                changes = fingerprint.compare(tag)[1]
                self.assertEqual(bool(changes), now != result, changes)

    def test_tuner(self):
        for method in METHODS:
            self.check(TUNER + method, "71|81")

    def test_configs(self):
        for (config, read), use in itertools.product(CONFIGS, FOLLOWED + ESCAPING):
            self.check(config + use.replace(".v", read), "71|81" if use in FOLLOWED else "71")

    def test_lookup_in_a_module(self):
        self.check("def make_a(): return 71\ndef make_b(): return 81\nkind = {'k': 'a'}\n"
                   "def f(t): return getattr(edited, 'make_' + kind['k'])()", "71|81")

    def test_versions(self):
        for source, *versions in VERSIONS:
            for old, new in itertools.permutations([self.load(source % one) for one in versions]):
                with self.subTest(source):
                    self.assertNotEqual(old[2], new[2])
                    self.assertTrue(new[0].compare(old[1])[1])

    def test_added_entry(self):
        use = "\ndef f(t): return c.get('v', 1)"
        tag = self.load("c = {'n': 1}" + use)[1]
        self.assertEqual([self.load(f"c = {{'n': 1, '{key}': 2}}" + use)[0].compare(tag)[1]
                          for key in "vw"], [["the value of 'c'"], []])

    def test_file_edited_since_it_was_loaded(self):
        source = "class c: v, n = {}, 1\ndef f(t): return c.{}"
        fingerprint = self.load(source.format(2, "v"), saved=source.format(2, "n"))[0]
        self.assertEqual(fingerprint.compare(self.load(source.format(1, "v"))[1])[1],
                         ["the value of 'c.v'"])


if __name__ == "__main__":
    unittest.main()

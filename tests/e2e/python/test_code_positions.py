# SPDX-License-Identifier: Apache-2.0
"""A stack shows whether an objective may have changed `rows`. Running it gives the truth: at
`look()`, the answer must be yes if `rows` has changed there in any round, and otherwise no."""

import pathlib
import sys
import tempfile
import unittest
import unittest.mock

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3] / "python"))

from winnow.optuna_runner.code_positions import ObjectiveCode  # noqa: E402
from winnow.optuna_runner.variables import dependencies  # noqa: E402

TUNER = "class T:\n def __init__(self): self.rows = rows\n"
STEPS = "\n  look()\n  %s.append(1)\n  look()\n"
PROGRAMS = [
    "def f(t):" + STEPS % "rows",
    "def f(t):\n  other = rows" + STEPS % "other",
    "def f(t):\n look()\n for _ in range(2):" + STEPS % "rows",
    "def f(t):\n with contextlib.nullcontext():" + STEPS % "rows",
    "def f(t):\n with contextlib.ExitStack() as stack:\n  stack.callback(look)\n  rows.append(1)",
    "def f(t):\n global rows\n rows = [\n  look()]\n look()",
    "def f(t): rows.append(1); look()",
    "def f(t):\n look()\n g()\n look()\ndef g(): rows.append(1)",
    "def f(t):\n g()\n g()\ndef g():" + STEPS % "rows",
    "def f(t):\n [g() for _ in 'ab']\ndef g():" + STEPS % "rows",
    "def f(t):\n g()\n rows.append(1)\ndef g():\n  rows = []" + STEPS % "rows",
    "def g(): rows.append(1)\ntable = {0: g}\ndef f(t):\n look()\n table[0]()\n look()",
    "f = lambda t: g(t, rows)\ndef g(t, out):" + STEPS % "out",
    "f = lambda t: g(out=rows)\ndef g(t=0, out=None):" + STEPS % "out",
    "def f(t):\n for n in 0, 1:\n  look()\n  if n:\n   rows.append(1)\n   return look()",
    "def f(t):\n try:\n  if not t:\n   rows.append(1)\n   raise OSError\n except OSError: look()",
    "def g(t, rows):" + STEPS % "rows" + "f = functools.partial(g, rows=rows)",
    "def wrap(g):\n return lambda t: g(t)\n@wrap\ndef f(t):" + STEPS % "rows",
    TUNER + " def __call__(self, t):" + STEPS % "self.rows" + "f = T()",
    TUNER + " def g(self):" + STEPS % "self.rows" + "one = T()\nf = lambda t: one.g()",
    (TUNER + " def __call__(self, t):" + STEPS % "self.rows" + "f = T()").replace(".r", ".__r"),
    "class C:\n def __len__(self): return rows.append(1) or 0\n"
    "def f(t):\n look()\n len(C())\n look()",
]
OVERWRITTEN = {
    "c['a'] = t; return c": True,
    "c.update(a=t)\n return c['a']": True,
    "model = c[t]\n model.set_params(a=t)\n return model.fit()": True,
    "global c\n c = t\n return c": True,
    "global c\n c = t": False,
    "global c\n c += 1\n return c": False,
    "global c\n c = max(\n  c, t)\n return c": False,
    "if t not in c:\n  c[t] = 1\n return c[t]": False,
    "own = dict(c)\n own.update(a=t)\n return own": False,
}


class CodePositions(unittest.TestCase):
    def load(self, source):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        path = pathlib.Path(directory.name, "tune.py")
        path.write_text(f"import contextlib, functools\nrows, c = [], {{}}\n{source}")
        as_script = unittest.mock.patch("__main__.__file__", str(path))
        as_script.start()
        self.addCleanup(as_script.stop)
        exec(compile(path.read_text(), path, "exec"), scope := {"__name__": "tune"})
        used = dependencies(scope["f"])
        return scope, used, ObjectiveCode(scope["f"], used)

    def check(self, source):
        scope, used, code = self.load(source)
        symbols = {symbol + mark for name in used.values if name.endswith("rows")
                   for symbol in code.symbols_of(name) for mark in ("", "=")}
        truth = {}

        def look():
            truth[code.position(sys._getframe())] = bool(scope["rows"])

        scope["look"] = look
        scope["f"](0)
        self.assertTrue(truth)
        self.assertEqual({one: bool(symbols & code.symbols_at(one)[0]) for one in truth}, truth)

    def test_positions(self):
        for source in PROGRAMS:
            with self.subTest(source):
                self.check(source)

    def test_overwritten(self):
        for body, expected in OVERWRITTEN.items():
            with self.subTest(body):
                code = self.load(f"def f(t):\n {body}")[2]
                self.assertEqual(code.overwrites({"c"}), expected)


if __name__ == "__main__":
    unittest.main()

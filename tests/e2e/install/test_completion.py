# SPDX-License-Identifier: Apache-2.0
"""Completion typed into real shells: each gets a line with tabs in it and runs what came
of it. Shells that are not installed are left out."""

import os
import shutil
import subprocess
import sys
import tempfile
import unittest

from terminal import Terminal

BUILD, SOURCE = (os.path.abspath(path) for path in sys.argv[1:3])
SCRIPTS = os.path.join(SOURCE, "packaging", "completion")
SWEEP = """sweep: 1
name: digits
command: echo loss={x}
objective: {metric: loss}  # reads WINNOW_PARAMS
space: {x: {float: [0, 1]}, opt: [sgd, adam]}
budget: {trials: 3}
"""
SHELLS = {
    "bash": (["bash", "--norc", "--noprofile", "-i"], f"source {SCRIPTS}/winnow.bash"),
    "zsh": (["zsh", "-f", "-i"],
            f"fpath=({SCRIPTS} $fpath); autoload -U compinit; compinit -D -u"),
    "fish": (["fish", "--no-config", "-i"], f"source {SCRIPTS}/winnow.fish"),
}


class Completion(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = tempfile.mkdtemp(prefix="winnow-completion-")
        with open(os.path.join(cls.folder, "sweep.yaml"), "w") as out:
            out.write(SWEEP)
        subprocess.run([os.path.join(BUILD, "winnow"), "run", "-q", "sweep.yaml"],
                       cwd=cls.folder, check=True, stdout=subprocess.DEVNULL)

    @classmethod
    def tearDownClass(cls):
        shutil.rmtree(cls.folder)

    def typed(self, shell, line):
        command, source = SHELLS[shell]
        if shutil.which(shell) is None:
            self.skipTest(f"no {shell} here")
        terminal = Terminal(command, cwd=self.folder, env=dict(
            os.environ, PATH=f"{BUILD}:{os.environ['PATH']}", TERM="dumb", HOME=self.folder,
            PS1="$ ", LC_ALL="C.UTF-8"))
        try:
            terminal.type(source + "; echo rea''dy\r")
            terminal.expect("ready")
            terminal.type(line + " ; echo do''ne\r")
            return terminal.expect("done")
        finally:
            terminal.close()

    def check(self, shell):
        self.assertRegex(self.typed(shell, "echo begin; winnow tria\t dig\t -o js\t"),
                         r'"number": 2')
        self.assertRegex(self.typed(shell, "winnow show digits/2\t | head -1"), "2")
        self.assertRegex(self.typed(shell, "winnow plan swe\t | tail -5"), "first commands")

    def test_bash(self):
        self.check("bash")

    def test_zsh(self):
        self.check("zsh")

    def test_fish(self):
        self.check("fish")

    def proposals(self, *words):
        said = subprocess.run([os.path.join(BUILD, "winnow"), "complete", *words], check=True,
                              cwd=self.folder, stdout=subprocess.PIPE, text=True).stdout
        return [line.split("\t")[0] for line in said.splitlines()]

    def test_proposals(self):
        self.assertIn("reproduce", self.proposals("re"))
        self.assertEqual(self.proposals("best", ""), ["last", "digits"])
        self.assertEqual(self.proposals("show", "last/"), ["last/0", "last/1", "last/2"])
        self.assertEqual(self.proposals("enqueue", "digits", ""), ["x=", "opt="])
        self.assertEqual(self.proposals("enqueue", "digits", "opt="), ["opt=sgd", "opt=adam"])
        self.assertIn("space.opt=", self.proposals("edit", "last", "--set", "space"))
        self.assertEqual(self.proposals("trials", "--state=f"),
                         ["--state=finished", "--state=failed"])
        self.assertEqual(self.proposals("run", ""), [":files"])
        self.assertEqual(self.proposals("ls", "--home", ""), [":folders"])
        self.assertIn("loss", self.proposals("metrics", "last/1", ""))
        self.assertEqual(self.proposals("plot", "c"), ["contour", "curves"])
        self.assertEqual(len(self.proposals("plot", "")), 8)
        self.assertEqual(self.proposals("plot", "history", ""), ["last", "digits"])
        self.assertIn("loss", self.proposals("plot", "curves", "digits", "--metric", ""))
        self.assertIn("loss", self.proposals("metrics", "digits", ""))
        self.assertEqual(self.proposals("plot", "slice", "digits", ""), ["x", "opt"])
        self.assertEqual(self.proposals("plot", "contour", "x", "o"), ["opt"])
        self.assertEqual(self.proposals("plot", "slice", ""), ["last", "digits", "x", "opt"])
        self.assertEqual(self.proposals("plot", "rungs", "digits", ""), [])
        self.assertEqual(self.proposals("importance", "digits", ""), ["x", "opt"])
        self.assertEqual(self.proposals("best", "--home", "/nowhere", ""), [])
        self.assertEqual(self.proposals("no-such-verb", ""), [])
        self.assertEqual(self.proposals("models", "prot"), ["protect", "protections"])
        self.assertEqual(self.proposals("help", "pool", "st"), ["stop", "start"])
        self.assertEqual(self.proposals("tokens", "--home", "ls", "c"), ["create"])
        self.assertEqual(self.proposals("models", "stage", "--a"), ["--archive"])
        self.assertEqual(self.proposals("models", "check", "m", "--a"), ["--against", "--alias"])
        self.assertEqual(self.proposals("models", "rm", "--a"), [])
        self.assertEqual(self.proposals("models", "add", "m", ""), [":files"])
        self.assertEqual(self.proposals("models", "image", "-o", ""), [":files"])
        self.assertEqual(self.proposals("models", "tag", "m", "--unset", ""), [])
        self.assertEqual(self.proposals("pool", "add", ""), [])
        self.assertEqual(self.proposals("run", "--pool", ""), [])
        self.assertEqual(self.proposals("run", "--det"), ["--detach"])


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])

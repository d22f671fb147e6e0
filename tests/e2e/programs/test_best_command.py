# SPDX-License-Identifier: Apache-2.0
"""The best trial's command and source print in a plain shell what the trial printed."""

import json
import os
import re
import subprocess
import sys
from pathlib import Path

from lab import equal, main

PYTHON = sys.executable


def sweep(lab, command: str, more: str = "") -> None:
    lab.write("sweep.yaml", f"""\
sweep: 1
name: s
command: {command}
objective: {{metric: loss, goal: min}}
space:
  lr: {{float: [0.1, 0.9]}}
  text: {{choice: ["it's \\"a\\" $HOME"]}}
budget: {{trials: 2}}
{more}""")
    lab.winnow("run", "sweep.yaml", "--http", "none", "-q")


def repeats(lab, *options: str) -> None:
    line = lab.winnow("best", *options).out
    path = os.path.dirname(os.environ["WINNOW_UNDER_TEST"]) + os.pathsep + os.defpath
    printed = subprocess.check_output(line, shell=True, cwd=lab.path(), text=True,
                                      env={"PATH": path, "WINNOW_HOME": lab.home})
    assert "it's \"a\" $HOME" in printed, printed
    equal(printed, re.sub(r"(?m)^winnow: .*\n", "", lab.winnow("logs", "last/best").out))


def arguments_and_variables(lab) -> None:
    lab.write("data.txt", "rows")
    lab.write("a b/t.py", """\
import os, sys
open(sys.argv.pop() + "/model", "w")
print(open(sys.argv.pop()).read(), *sys.argv, open(os.environ["WINNOW_PARAMS"]).read().strip())
print("loss=" + os.environ["WINNOW_PARAM_LR"])
""")
    sweep(lab, PYTHON + " t.py {text} {seed} {data} {artifacts}",
          "project: {workdir: a b}\ninputs: {data: data.txt}")
    repeats(lab, "--command")
    lab.winnow("edit", "last", "--set", "space.lr={float: [2, 3]}")
    assert "command" in lab.json("show", "last/0")
    assert "command" not in lab.winnow("show", "last/0", "-o", "csv").out


def config_file(lab) -> None:
    lab.write("c.json", '{"lr": 1.0, "text": ""}')
    lab.write("t.py", "import json, sys\n"
              "print('{text}\\nloss={lr}'.format(**json.load(open(sys.argv[1]))))")
    sweep(lab, PYTHON + " t.py {config}", "config: c.json")
    repeats(lab, "--command")
    equal(lab.read("c.json"), '{"lr": 1.0, "text": ""}')
    equal(lab.winnow("best", "--command", "-k", "2").out.count("\n"), 2)
    assert "command" not in lab.winnow("best", "-k", "2", "-o", "csv").out


def script(lab) -> None:
    code = (b"# coding: latin-1\r\ndef fit(lr, text=''):  # \xe9\r\n"
            b"    print(f'{text}\\nloss={lr}')\r\nfit(0.5)\r\n")
    Path(lab.path("t.py")).write_bytes(code)
    sweep(lab, f"winnow script fit.lr={{lr}} fit.text={{text}} {PYTHON} t.py")
    repeats(lab, "--source", "tuned")
    values = "{lr}, text={text!r}".format(**lab.json("best")["params"])
    equal(Path(lab.path("tuned.py")).read_bytes(), code.replace(b"0.5", values.encode()))
    lab.fails("best", "--source", "t.py", status=1, says="already exists")
    assert "modified" not in lab.winnow("best", "--source", "same.py").err
    Path(lab.path("t.py")).write_bytes(code + b"pass")
    assert "modified" in lab.winnow("best", "--source", "later.py").err


def modules(lab) -> None:
    lab.write("net/conf.py", "LR = 0.5\n")
    lab.write("t.py", "from net.conf import LR\nT = ''\nprint(f'{T}\\nloss={LR}')")
    sweep(lab, f"winnow script net.conf.LR={{lr}} T={{text}} {PYTHON} t.py")
    repeats(lab, "--source", "tuned")
    equal(lab.read("net/conf.py"), "LR = 0.5\n")


def notebook(lab) -> None:
    def document(lr: float) -> dict:
        return {"cells": [{"cell_type": "markdown", "source": ["LR = 0.5"]},
                          {"cell_type": "code", "source": ["%time 1\n", f"LR = {lr}  # rate"]}]}

    lab.write("t.ipynb", json.dumps(document(0.5)))
    lab.write("kernel.sh", "echo loss=1")  # IPython may be missing
    sweep(lab, "winnow script LR={lr} sh kernel.sh t.ipynb")
    lab.winnow("best", "--source", "tuned")
    equal(json.loads(lab.read("tuned.ipynb")), document(lab.json("best")["params"]["lr"]))


main(arguments_and_variables, config_file, script, modules, notebook)

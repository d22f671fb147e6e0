# SPDX-License-Identifier: Apache-2.0
"""The best trial's command and source print in a plain shell what the trial printed."""

import json
import os
import re
import subprocess
import sys
from pathlib import Path

from lab import WINNOW, equal, main

PYTHON = sys.executable


def sweep(lab, command: str, more: str = "") -> str:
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
    done = lab.winnow("run", "sweep.yaml", "--http", "none")
    return done.out + done.err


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
    inside = subprocess.check_output([WINNOW, "best", "--command"], cwd=lab.path("a b"),
                                     env=lab.env, text=True)
    equal("cd 'a b' && " + inside, lab.winnow("best", "--command").out)
    lab.winnow("edit", "last", "--set", "space.lr={float: [2, 3]}")
    assert "command" in lab.json("show", "last/0")
    assert "command" not in lab.winnow("show", "last/0", "-o", "csv").out


def config_file(lab) -> None:
    lab.write("c.json", '{"lr": 1.0, "text": ""}')
    lab.write("t.py", "import json, os, sys\nos.chdir('/')\nopen(sys.argv[2][4:])\n"
              "print('{text}\\nloss={lr}'.format(**json.load(open(sys.argv[1]))))")
    sweep(lab, PYTHON + " t.py {config} --c={config}", "config: c.json")
    repeats(lab, "--command")
    equal(lab.read("c.json"), '{"lr": 1.0, "text": ""}')
    equal(lab.winnow("best", "--command", "-k", "2").out.count("\n"), 2)
    assert "command" not in lab.winnow("best", "-k", "2", "-o", "csv").out


def config_at_fixed_path(lab) -> None:
    originals = {"a b/params/c.json": '{"lr": 1.0, "text": ""}', "a b/out/model": "earlier"}
    for name, text in originals.items():
        lab.write(name, text)
    lab.write("a b/t.py", "import json\nopen('out/model', 'w')\n"
              "print('{text}\\nloss={lr}'.format(**json.load(open('params/c.json'))))")
    assert "--source tuned" in sweep(lab, PYTHON + " t.py",
                                     "config: params/c.json\nproject: {workdir: a b}")
    lab.fails("best", "--command", status=1, says="--source DIR")
    for name in ("params", "out"):
        os.rename(lab.path("a b/" + name), lab.path(name))
        os.symlink(lab.path(name), lab.path("a b/" + name))
    os.symlink("..", lab.path("a b/loop"))
    for name in ("data.csv", "model.pt"):
        os.truncate(lab.write(name, ""), 17 << 20)
    repeats(lab, "--source", "new/tu ned")
    equal({name: lab.read(name) for name in originals}, originals)
    equal({p.name for p in Path(lab.path("new/tu ned")).iterdir() if p.is_symlink()},
          {"data.csv", "home"})
    lab.fails("best", "--source", ".", status=1, says="already exists")


def config_beside_an_installed_module(lab) -> None:
    lab.write("src/net/c.json", '{"lr": 1.0, "text": ""}')
    lab.write("src/net/__init__.py", "import json\nC = json.load(open(__path__[0] + '/c.json'))")
    lab.write("t.py", "import net\nprint('{text}\\nloss={lr}'.format(**net.C))")
    subprocess.check_call([PYTHON, "-m", "venv", "--without-pip", lab.path("env")])
    packages, = Path(lab.path("env")).glob("lib/*/site-packages")
    (packages / "net.pth").write_text(lab.path("src"))
    plain = dict(lab.env, PYTHONPATH="")
    activated = {"VIRTUAL_ENV": lab.path("env"), "PATH": lab.path("env/bin:") + plain["PATH"]}
    for i, (python, variables) in enumerate([(PYTHON, {"PYTHONPATH": lab.path("src")}),
                                             ("python3", activated), ("env/bin/python", {})]):
        lab.env = used = {**plain, **variables}
        sweep(lab, python + " t.py", "config: src/net/c.json")
        lab.env = plain
        command = lab.winnow("best", "--source", f"tuned{i}").out
        printed = subprocess.check_output(command, shell=True, cwd=lab.path(), env=used, text=True)
        equal(printed, lab.winnow("logs", lab.json("best")["run_id"]).out)
        lab.winnow("rm", "last")


def matrix(lab) -> None:
    sweep(lab, "echo loss={lr} size={size}", "matrix: {size: [1, 2]}")
    printed = subprocess.check_output(lab.winnow("best", "s", "--command").out, shell=True,
                                      cwd=lab.path(), text=True)
    equal(printed.splitlines(), [lab.winnow("logs", trial["run_id"]).out.strip()
                                 for trial in lab.json("best", "s")])
    equal(re.findall("size=(.)", printed), ["1", "2"])
    lab.fails("best", "s", "--source", "tuned", status=2, says="single trial")


def ask_tell(lab) -> None:
    path = lab.write("s.yaml", "sweep: 1\nname: s\nobjective: {metric: loss, goal: min}\n"
                     "space: {x: {float: [0, 1]}}\nbudget: {trials: 1}")
    subprocess.run([os.environ["WINNOW_UNDER_TEST"], "ask-tell", path, "--home", lab.home],
                   input=b'{"ask":true}\n{"tell":0,"value":1}\n', check=True,
                   capture_output=True, env=lab.env)
    assert "asked winnow" in lab.json("best")["no_command"]
    lab.fails("best", "--command", status=1, says="asked winnow")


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


main(arguments_and_variables, config_file, config_at_fixed_path, matrix, ask_tell,
     config_beside_an_installed_module, script, modules, notebook)

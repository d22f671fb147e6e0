# SPDX-License-Identifier: Apache-2.0
"""`winnow convert` with the real Hydra: trials get what its basic and Optuna sweepers give them."""
import json
import os
import subprocess

from lab import WINNOW, equal


def convert(lab, *args):
    result = lab.winnow("convert", *args)
    lab.write("new.yaml", result.out)
    return result


def points(lab, count):
    """The first points of the converted sweep; a grid may have fewer."""
    out = subprocess.run([WINNOW, "ask-tell", "new.yaml"], input='{"ask":true}\n' * count,
                         capture_output=True, text=True, check=True, cwd=lab.folder,
                         env=lab.env).stdout
    return [row["params"] for row in map(json.loads, out.splitlines()) if "params" in row]


def write(lab, files):
    for name, text in files.items():
        os.makedirs(os.path.dirname(lab.path(name)), exist_ok=True)
        lab.write(name, text)


RECORDER = """import json, os, sys
with open(os.environ["WINNOW_ORIGINAL"] + "/seen", "a") as seen:
    print(json.dumps({"argv": sys.argv[1:]}), file=seen)
print("loss=1")
"""


def run(lab):
    lab.winnow("run", "new.yaml", "--new", "--home", "h", "--http", "none", "--slots", "1", "-q")
    seen = [json.loads(line) for line in lab.lines("seen")]
    os.remove(lab.path("seen"))
    return seen


APP = '''import hydra

@hydra.main(version_base="1.3", config_path="../conf", config_name="train.yaml")
def main(cfg):
    print(f"val_loss={val_loss} val_acc={val_acc}")
    return %s
'''

SEARCH = """# @package _global_
defaults:
  - override /hydra/sweeper: optuna
  - override /hydra/sweeper/sampler: random
hydra:
  mode: MULTIRUN
  sweeper:
    direction: maximize
    n_trials: ${trials}
    n_jobs: 3
    storage: sqlite:///a.db
    sampler: {seed: 7}
    params:
      lr: tag(log, interval(1e-4, 1))
      width: range(16, 64, 16)
      +depth: int(interval(1, 4))
      drop: shuffle(range(0, 0.3, 0.1))
      model: glob(*, exclude=[h*])
"""


def hydra_project(lab, returned="val_acc", search=SEARCH):
    write(lab, {"src/train.py": APP % returned,
                "src/eval.py": APP.replace("train.yaml", "eval.yaml") % 0,
                "conf/train.yaml": "defaults: [{model: big}, {search: null}]\ntrials: 12\n",
                "conf/eval.yaml": "a: 1", "conf/search/optuna.yaml": search,
                "conf/model/big.yaml": "a: 1", "conf/model/small.yaml": "",
                "conf/model/huge.yaml": "a: 1"})


def command_of(out):
    return " ".join(out.split("command: >-\n")[1].split("\n\n")[0].split())


def hydra_sweeper_config(lab):
    hydra_project(lab)
    for args in (["conf/search/optuna.yaml"], ["python", "src/train.py", "-m", "search=optuna"]):
        result = convert(lab, *args)
        equal(command_of(result.out),
              "python src/train.py lr={lr} width={width} +depth={depth} drop={drop} model={model} "
              "hydra.mode=RUN hydra.run.dir=outputs/{trial}-{run_id}-{attempt}")
        for line in ("lr: {float: [0.0001, 1.0], scale: log}", "width: {int: [16, 64], step: 16}",
                     "depth: {int: [1, 4]}", "drop: {float: [0.0, 0.2], step: 0.1}",
                     "model: [big, small]", "{metric: val_acc, goal: max,", "{trials: 12}",
                     "{sampler: random, seed: 7}", "{parallel: 3}"):
            assert line in result.out, (line, result)
        assert "hydra.sweeper.storage: ignored" in result.err, result
    out = convert(lab, "conf/search/optuna.yaml", "python", "src/train.py", "depth=2", "trials=5",
                  "hydra/sweeper/sampler=grid").out
    assert "+depth=2" in out and "[16, 48]" in out and "{trials: 5}" in out, out
    lab.write("src/train.py", APP.replace('"../conf"', 'root / "conf"') % 0)
    assert "python src/train.py" in convert(lab, "conf/search/optuna.yaml").out
    # Trials need a config that also has settings for the program.
    hydra_project(lab, search=SEARCH + "epochs: 3\noptimized_metric: val/f1\n")
    out = convert(lab, "conf/search/optuna.yaml").out
    assert " search=optuna hydra.mode=RUN " in command_of(out) and "metric: val/f1" in out, out


def hydra_search_space(lab):
    lab.write("optuna.yaml", """hydra:
  sweeper:
    search_space:
      a.b: {type: float, low: 1e-3, high: 1, log: true}
      n: {type: int, low: 2, high: 8, step: 3}
      c: {type: categorical, choices: [x, 1, "[1,2]", null]}
""")
    result = convert(lab, "optuna.yaml")
    for line in ("a.b: {float: [0.001, 1.0], scale: log}", "n: {int: [2, 8], step: 3}",
                 "c: [x, 1, [1, 2], null]", "{trials: 20}", "python FILL_IN"):
        assert line in result.out, (line, result)
    assert "no single program was found" in result.err, result
    lab.write("ax.yaml", "hydra: {sweeper: {ax_config: {params: {x: {type: range}}}}}")
    lab.fails("convert", "ax.yaml", says="Ax")


def hydra_multirun(lab):
    lab.write("train.py", RECORDER)
    for override, expected in [
        ("x=1, 1e-3,2.0 ,TRUE,null,007,1_0", ["1", "1e-3", "2.0", "true", "null", "007", "10"]),
        ("++x='1',\"a,b\",c\\ d,''", ["'1'", "'a,b'", "'c d'", "''"]),
        ("+x=1,'1',\"it's\",'a\\\\',${y}", ["1", "'1'", "'it\\'s'", "'a\\\\'", "'${y}'"]),
        ("x=[1,a],[[1],[]],{a: 1, b:{c:'2'}}", ['[1,"a"]', "[[1],[]]", "{a:1,b:{c:'2'}}"]),
        ("db@a.b=sort(choice(b,c,a),reverse=true)", ["c", "b", "a"]),
        ("x=float(range(3))", ["0.0", "1.0", "2.0"]),
        ("x=range(stop=0, start=7, step=-3)", ["1", "4", "7"]),
        ("x=range(0,0.9,0.3)", ["0.0", "0.3", "0.6"]),
        ("x=int(1.9,'3',true)", ["1", "3"]),
        ("x=str(1e3,null_,false)", ["'1000.0'", "'null_'", "'false'"]),
    ]:
        convert(lab, "--metric", "loss", "python3", "train.py", "-m", "~a", override, "b={c:[1]}")
        key = override.split("=")[0]
        samples = [sample["argv"] for sample in lab.json("plan", "new.yaml")["samples"]]
        assert {argv[3] for argv in samples} <= {f"{key}={text}" for text in expected}, samples
        equal(len(points(lab, 9)), len(expected), override)
    convert(lab, "python3", "train.py", "-m", "-cn", "a", "x=[1,a],[[1]],{a:'1'},'2'", "~b=1")
    seen = [trial["argv"] for trial in run(lab)]
    equal([argv[:-1] for argv in seen],
          [["-cn", "a", f"x={text}", "~b=1"] for text in ('[1,"a"]', "[[1]]", "{a:'1'}", "'2'")])
    equal(len({argv[-1] for argv in seen}), 4, "run directories")
    for value, problem in [("choice(1,2", "choice(1,2"), ("uniform(0,1)", "Unknown function"),
                           ("range(3,3)", "no values"), ("range(0,1,0)", "step"),
                           ("[range(3)],2", "cannot be part"), ("interval(0,inf)", "finite"),
                           ("glob(*)", "matches no config"), ("tag(log,interval(0,1))", "above 0")]:
        lab.fails("convert", "./train", "-m", f"x={value}", says=["'x'", problem])
    lab.fails("convert", "python", "train.py", "x=1", says="no Hydra sweep")


def hydra_return_value(lab):
    hydra_project(lab, "cfg.x / 3, -1e-07\n\nmain()")
    write(lab, {"conf/train.yaml": "x: 0\n",
                "src/train.py": lab.read("src/train.py").replace("print(f", "print(")})
    command = ["python3", "src/train.py", "x=1,2", "hydra.sweeper.direction=[maximize,minimize]"]
    assert "return value" in convert(lab, *command).err
    lab.winnow("run", "new.yaml", "--home", "h", "--http", "none", "-q")
    best = lab.winnow("best", "last", "--home", "h", "-o", "json").out
    assert repr(2 / 3) in best and "-1e-07" in best and repr(1 / 3) not in best, best
    lab.fails("convert", "--metric", "a", *command, says="2 objectives")
    # The direction belongs to the return value, not to a metric that is merely printed.
    hydra_project(lab, "-val_loss")
    assert "{metric: return_value, goal: max," in convert(lab, "conf/search/optuna.yaml").out


def hydra_printed_value_may_differ(lab):
    shown = 'print(f"val_loss={val_loss%s}")\n    '
    for body, metric, checked in [
        ("val_loss = f(); " + shown % "", "val_loss", False),
        (shown % "" + "val_loss = min(losses)\n    ", "return_value", False),
        (shown % "" + "a = 1; b, val_loss = f()\n    ", "return_value", False),
        (shown % "" + "val_loss /= 3\n    " + shown % "", "val_loss", False),
        (shown % "" + "best = val_loss\n    ", "val_loss", False),
        (shown % ":.2f", "val_loss", True),
    ]:
        lab.write("app.py", f"@hydra.main()\ndef main(cfg):\n    {body}return val_loss\n")
        result = convert(lab, "python", "app.py", "-m", "lr=1,2")
        assert f"metric: {metric}, goal: min" in result.out, (body, result)
        equal("CHECK: the program returns" in result.err, checked, body)


def hydra_job_numbers(lab):
    hydra_project(lab)
    command = ["python", "src/train.py", "-m", "x=1,2"]
    assert "hydra.job" not in convert(lab, *command).out
    assert "hydra.job.num={trial}" in convert(lab, *command, "+z=${hydra:job.num}").out
    lab.write("conf/train.yaml", "seed: ${hydra:job.id}\n")
    assert "hydra.job.id={trial}" in convert(lab, *command).out


def hydra_without_plugins_and_schemas(lab):
    """Neither the plugins nor the configs that the program registers are there to be read."""
    write(lab, {"src/train.py": APP % "val_loss", "conf/train.yaml": """
defaults: [schema, {db: registered}, {optional local: mine}, _self_,
           {override hydra/sweeper: mine}, {override hydra/launcher: submitit_slurm}]
top: 8
""", "conf/hydra/sweeper/mine.yaml": """
defaults: [optuna]
params:
  n: range(1, ${top})
  key: ${oc.env:SECRET}
  ~old:
"""})
    lab.env["SECRET"] = "hidden"
    result = convert(lab, "env", "A=1", "python", "src/train.py", "-m", "db=other")
    assert "n: {int: [1, 8]}" in result.out and "{sampler: tpe}" in result.out, result
    assert "oc.env:SECRET" in result.out and "hidden" not in result.out, result
    assert "~old" in result.out and "hydra/launcher: not converted" in result.err, result


def check_all(lab):
    checks = [hydra_search_space, hydra_multirun, hydra_printed_value_may_differ,
              hydra_sweeper_config, hydra_return_value, hydra_job_numbers,
              hydra_without_plugins_and_schemas]
    for check in checks:
        check(lab)
    return f"{len(checks)} groups of sweeper configs and multiruns"

# SPDX-License-Identifier: Apache-2.0
"""`winnow convert`: trials get what W&B's agent, Hydra's sweepers and NNI would give them.

Expected arguments are those of wandb 0.25 and Hydra 1.3 with its Optuna sweeper."""

import json
import math
import os
import random
import subprocess
from decimal import Decimal

from lab import WINNOW, equal, main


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


# Records its arguments, with the content of a JSON file in place of its path.
RECORDER = """import json, os, sys
words = [open(word).read() if word.endswith(".json") else word for word in sys.argv[1:]]
config = os.environ.get("WANDB_SWEEP_PARAM_PATH")
with open(os.environ["WINNOW_ORIGINAL"] + "/seen", "a") as seen:
    print(json.dumps({"argv": words, "config": config and open(config).read()}), file=seen)
print("loss=1")
"""


def run(lab, env=None):
    lab.winnow("run", "new.yaml", "--new", "--home", "h", "--http", "none", "--slots", "1", "-q",
               env=env)
    seen = [json.loads(line) for line in lab.lines("seen")]
    os.remove(lab.path("seen"))
    return seen


# ---- W&B ----

WANDB = """program: train.py
method: grid
metric: {name: loss, goal: minimize}
parameters:
  opt:
    parameters:
      name: {values: ["it's {a}", null]}
      lr: {value: !!float 1e-5}
  amp: {value: yes}
  ema: {value: off}
  layer sizes: {value: [64, 1.0, a]}
  steps: {value: 1_000}
  tag: {value: !!str 007}
  shape: {value: {k: [[1], [true]]}}
command: ["${env}", "${interpreter}", "${program}", "${args}", "${args_no_equals}",
  "${args_no_hyphens}", "${args_no_boolean_flags}", "${args_append_hydra}",
  "${args_override_hydra}", "${unknown}", 0.10, true, "${args_json}", "${args_json_file}"%s]
"""


def agent_arguments(config):
    pairs = sorted(config.items())
    plain = [f"{key}={value}" for key, value in pairs]
    return ([f"--{word}" for word in plain]
            + [word for key, value in pairs for word in (f"--{key}", str(value))] + plain
            + [f"--{key}" if value is True else f"--{key}={value}"
               for key, value in pairs if value is not False]
            + [f"+{word}" for word in plain] + [f"++{word}" for word in plain] + ["0.1", "True"])


def wandb_macros(lab):
    lab.write("train.py", RECORDER)
    for more, tail in (("", []), (', "a b=${envvar:DATA}/${envvar:UNSET}"', ["a b=$x y/UNSET"])):
        lab.write("wandb.yaml", WANDB % more)
        assert "${unknown}: unknown macro" in convert(lab, "wandb.yaml").err
        seen = run(lab, env={"DATA": "$x y"})
        equal(len(seen), 2)
        for trial, name in zip(seen, ["it's {a}", None]):
            config = {"opt": {"name": name, "lr": 1e-5}, "amp": True, "ema": False,
                      "layer sizes": [64, 1.0, "a"], "steps": 1000, "tag": "007",
                      "shape": {"k": [[1], [True]]}}
            words = agent_arguments(config)
            equal(trial["argv"][:len(words)], words)
            text, file, *rest = trial["argv"][len(words):]
            equal((json.loads(text), json.loads(file), rest), (config, config, tail))
            assert "layer sizes" in trial["config"] and "opt.lr" not in trial["config"], trial


def wandb_file(lab, parameters, more="", method="random"):
    return lab.write("wandb.yaml", f"program: train.py\nmethod: {method}\nmetric: {{name: loss}}\n"
                     f"parameters: {parameters}\n{more}")


def wandb_ranges(lab):
    for given, expected, warning in [
        ("{min: 1, max: 9}", "{int: [1, 9]}", ""),
        ("{min: 1.0, max: 9.0}", "{float: [1.0, 9.0]}", ""),
        ("{min: 0, max: 0.5}", "{float: [0.0, 0.5]}", "only one bound is an integer"),
        ("{min: '1', max: '9', distribution: uniform}", "{float: [1.0, 9.0]}", ""),
        ("{min: '1e-3', max: !!float 1, distribution: log_uniform_values}",
         "{float: [0.001, 1.0], scale: log}", ""),
        ("{min: 0.001, max: 0.1, distribution: log_uniform}", "{float: [1.001000", "exponents"),
        ("{min: 1, max: 20, q: 8, distribution: q_uniform}", "{int: [8, 16], step: 8}", "only mul"),
        ("{values: [1, 2, 3], probabilities: [0.5, 0, 0.5]}", "{choice: [1, 3]}", "probabilities"),
        ("{values: [no, 'no', 010, 08]}", '[false, no, 8, "08"]', ""),
        ("{values: [{a: 1}, {a: 2}]}", "[\"{'a': 1}\", ", "have it as a string"),
        ("{min: 1, max: 9, step: 2}", "{int: [1, 9]}", "x.step: ignored"),
    ]:
        result = convert(lab, wandb_file(lab, f"{{x: {given}}}"))
        assert f"  x: {expected}" in result.out, result
        assert warning in result.err and bool(warning) == bool(result.err), result
    wandb_file(lab, "{x: {min: 1, max: 7, q: 2, distribution: q_uniform}}", method="grid")
    convert(lab, "wandb.yaml")
    equal(points(lab, 9), [{"x": 1}, {"x": 3}, {"x": 5}])
    for given, problem in [("{min: 1}", "max is missing"), ("{min: a, max: 1}", "not 'a'"),
                           ("{min: 2, max: 1}", "above the upper"), ("0.1", "needs one of"),
                           ("{distribution: zipf}", "'zipf'"), ("{values: []}", "no values"),
                           ("{min: 0, max: 1, distribution: log_uniform_values}", "above 0"),
                           ("{min: 1, max: 1000, distribution: log_uniform}", "exponents"),
                           ("{min: 0.1, max: 0.3, distribution: q_uniform}", "no multiple of 1")]:
        lab.fails("convert", wandb_file(lab, f"{{x: {given}}}"), says=["'x'", problem])


def wandb_settings(lab):
    space = "{x: {values: [1, 2, 3]}}"
    for given, expected in [("min_iter: 2", "asha, min: 2, eta: 3}"),
                            ("max_iter: 27, s: 2", "asha, min: 3, eta: 3, max: 27}"),
                            ("max_iter: 100, s: 2, min_iter: 1", "asha, min: 11, eta: 3, max: 99}"),
                            ("max_iter: 8, s: 9, eta: 2", "asha, min: 1, eta: 2, max: 8}"),
                            ("max_iter: 8", "auto}")]:
        wandb_file(lab, space, f"early_terminate: {{type: hyperband, {given}}}")
        done = convert(lab, "wandb.yaml")
        expected = expected.replace("asha,", "asha, unit: reports,")
        assert f"stop: {{pruner: {expected}" in done.out, given
    sweep = f"{{method: grid, parameters: {space}}}"
    lab.write("fit.py", 'print(f"val_acc={acc}")')
    lab.write("below.yaml", f"seed: 1\nsweep: {sweep}")
    out = convert(lab, "below.yaml", "python3", "fit.py").out
    assert "python3 fit.py --x={x}" in out and "{metric: val_acc, goal: max," in out, out
    out = convert(lab, "--metric=a", "below.yaml", "--goal", "max", "--metric", "loss").out
    assert "[{metric: a, goal: max, read: last}, {metric: loss, goal: min, read: last}]" in out, out
    lab.fails("convert", lab.write("two.yaml", f"a: {sweep}\nb: {sweep}"), says=["'a'", "'b'"])
    lab.fails("convert", "--goal", "up", "below.yaml", says="min or max")
    lab.fails("convert", "below.yaml", "--goal=min", "--goal=min", says="more goals")
    lab.fails("convert", "below.yaml", "--force", says="unknown option '--force'")


# ---- bounds, for W&B and NNI ----

def random_range(rng):
    """Positive bounds with at least one multiple of the step between them."""
    step = Decimal(rng.choice(["1", "1", "2", "8", "0.1", "0.25", "0.003", "1e-6"]))
    low = step * Decimal(rng.choice(["0.01", "0.5", "0.7", "1", "1.3", "2.999999999999", "40"]))
    high = low + step * Decimal(rng.choice(["1", "1.5", "7.2", "63.6", "64.4", "1000.7"]))
    return float(low), float(high), float(step)


def is_multiple(value, step):
    return Decimal(repr(value)) % Decimal(repr(step)) == 0


def values_stay_within_bounds(lab):
    rng = random.Random(33)
    wandb, nni, expected = {}, {}, {}
    for i in range(200):
        name = f"p{i}"
        low, high, step = random_range(rng)
        kind = rng.choice(["uniform", "log_uniform", "log_uniform_values", "inv_log_uniform"])
        stepped = kind != "inv_log_uniform" and rng.random() < 0.7
        bounds, limits = (low, high), (low, high)
        if kind.endswith("log_uniform"):
            logs = math.log(low * 0.99), math.log(high * 1.01)
            bounds = (-logs[1], -logs[0]) if kind.startswith("inv") else logs
            limits = tuple(map(math.exp, logs))
        spell = rng.choice([float, repr])
        wandb[name] = {"distribution": "q_" * stepped + kind, "min": spell(bounds[0]),
                       "max": spell(bounds[1]), **({"q": step} if stepped else {})}
        nni[name] = {"_type": "q" * stepped + "log" * ("log" in kind) + "uniform",
                     "_value": [low, high] + [step] * stepped}
        expected[name] = {"wandb": limits, "nni": (low, high), "step": stepped and step}
    for tool, file in (("wandb", {"method": "random", "parameters": wandb}), ("nni", nni)):
        convert(lab, lab.write("in.json", json.dumps(file)))
        tried = points(lab, 20)
        equal(len(tried), 20)
        # Sampling rarely hits the ends, so the bounds and choices in the file are checked too.
        rows = dict(line.strip().split(": ", 1) for line in lab.lines("new.yaml")
                    if line.startswith("  p") and ": " in line)
        for name, want in expected.items():
            low, high = want[tool]
            listed = json.loads(rows[name][rows[name].index("["):rows[name].index("]") + 1])
            for value in listed + [point[name] for point in tried]:
                assert low <= value <= high, (tool, file, name, value)
                assert (not want["step"] or is_multiple(value, want["step"])
                        or (tool == "nni" and value in (low, high))), (tool, name, value)
            reach = max(want["step"], high * 1e-8) * 1.0001
            assert min(listed) - low <= reach and high - max(listed) <= reach, (tool, name, listed)


def nni_types(lab):
    def space(kind, values):
        return lab.write("space.json", json.dumps({"x": {"_type": kind, "_value": values}}))

    for kind, values, expected in [("quniform", [2, 12, 5], "[2, 5, 10]"),
                                   ("quniform", [3, 13, 5], "[5, 10, 13]"),
                                   ("quniform", [0.1, 0.3, 1], "[0.1]"),
                                   ("randint", [4], "{int: [0, 3]}")]:
        assert f"  x: {expected}\n" in convert(lab, space(kind, values)).out, (kind, values)
    for kind, values in [("uniform", [1]), ("uniform", ["a", 1]), ("loguniform", [0, 1]),
                         ("randint", [3, 3]), ("quniform", [0, 1, 0]), ("zipf", [1]),
                         ("choice", [])]:
        lab.fails("convert", space(kind, values), says="'x'")
    convert(lab, space("choice", [{"_name": "a", "width": 3}, {"_name": "b"}]))
    equal(sorted(points(lab, 2), key=len), [{"x": "b"}, {"x": "a", "x.a.width": 3}])


# ---- Hydra ----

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
    lab.fails("plan", "conf/search/optuna.yaml", says=["a Hydra sweeper config", "winnow convert"])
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
    for value, problem in [("choice(1,2", "ends too early"), ("a=b,c", "does not allow '=b,c'"),
                           ("uniform(0,1)", "not a known function"), ("range(3,3)", "no values"),
                           ("range(0,1,0)", "step"), ("[range(3)],2", "cannot be part"),
                           ("tag(log,interval(0,1))", "above 0"), ("glob(*)", "matches no config"),
                           ("interval(0,a)", "two numbers"), ("[" * 99, "nested deeper")]:
        lab.fails("convert", "./train", "-m", f"x={value}", says=["'x'", problem])
    lab.fails("convert", "python", "train.py", "x=1", says="no Hydra sweep")


# As hydra.main does with LogJobReturnCallback.
HYDRA_MODULE = """import sys

def main(**_):
    def run(function):
        value = function(dict(word.split("=", 1) for word in sys.argv[1:]))
        if any(word.endswith(".LogJobReturnCallback") for word in sys.argv):
            print(f"[2026-01-01 12:00:00,000][hydra][INFO] - Succeeded with return value: {value}")
    return run
"""


def hydra_return_value(lab):
    hydra_project(lab, "float(cfg['x']) / 3, -1e-07")
    write(lab, {"src/hydra.py": HYDRA_MODULE,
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


def wandb_summary_is_the_best_value(lab):
    lab.write("train.py", "print('val_loss=2\\nval_loss=1\\nval_loss=3')")
    lab.write("w.yaml", "{method: grid, metric: {name: val_loss.min}, parameters: {x: {values: "
                        "[1, 2]}}, command: [python3, train.py]}")
    assert "define_metric" in convert(lab, "w.yaml").err
    lab.winnow("run", "new.yaml", "--http", "none", "-q")
    equal(lab.json("best", "last")["value"], 1)


main(wandb_macros, wandb_ranges, wandb_settings, values_stay_within_bounds, nni_types,
     hydra_sweeper_config, hydra_search_space, hydra_multirun, hydra_return_value,
     hydra_printed_value_may_differ, hydra_job_numbers, wandb_summary_is_the_best_value)

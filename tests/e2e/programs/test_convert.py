# SPDX-License-Identifier: Apache-2.0
"""`winnow convert`: trials get what W&B's agent and NNI would give them.

Expected arguments are those of wandb 0.25. tests/peers/hydra_convert.py tests Hydra."""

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
        ("{values: [1, 2, 3], probabilities: [0.5, 0, 0.5]}", "{choice: [1, 3]}", ""),
        ("{values: [a, b], probabilities: [.9, .1]}", "{choice: [a, b], weights: [0.9, 0.1]}", ""),
        ("{distribution: q_normal, mu: 10, sigma: 2, q: 2}",
         "{int: [4, 16], step: 2, normal: [10.0, 2.0]}", ""),
        ("{distribution: log_normal, mu: 0, sigma: 1, min: 0.5, max: 2}",
         "{float: [0.5, 2.0], scale: log, normal: [1.0, 1.0]}", ""),
        # log(3 / 2), log(5 / 3) and log(6 / 5), over log(3)
        ("{distribution: q_log_uniform_values, min: 2, max: 6, q: 2}",
         "{choice: [2, 4, 6], weights: [0.3691, 0.465, 0.166]}", ""),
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


def nni_population(lab):
    lab.write("space.json", json.dumps({"lr": {"_type": "loguniform", "_value": [0.001, 0.1]}}))
    converted = convert(lab, lab.write("config.yml", """
searchSpaceFile: space.json
trialCommand: python3 train.py
maxTrialNumber: 42
tuner: {name: PBTTuner, classArgs: {optimize_mode: maximize, population_size: 6, factor: 0.1}}
""")).out
    assert ("{pruner: pbt, population: 6, every: 1, max: 7, perturb: 0.1, resample: 0.25, "
            "mutate: [lr]}") in converted, converted
    assert "checkpoint: auto" in converted and "budget" not in converted, converted


# ---- Hydra ----

def hydra_is_missing(lab):
    lab.write("hydra.py", "raise ImportError('none here')")
    lab.write("optuna.yaml", "hydra: {sweeper: {params: {x: '1,2'}}}")
    lab.fails("plan", "optuna.yaml", says=["a Hydra sweeper config", "winnow convert"])
    lab.fails("convert", "optuna.yaml", "env", f"PYTHONPATH={lab.folder}", "python3", "train.py",
              says=["has no Hydra", "none here", "install hydra-core"])
    lab.fails("convert", "./no/python", "train.py", "-m", "x=1,2", says="cannot run Hydra")


def wandb_summary_is_the_best_value(lab):
    lab.write("train.py", "print('val_loss=2\\nval_loss=1\\nval_loss=3')")
    lab.write("w.yaml", "{method: grid, metric: {name: val_loss.min}, parameters: {x: {values: "
                        "[1, 2]}}, command: [python3, train.py]}")
    assert "define_metric" in convert(lab, "w.yaml").err
    lab.winnow("run", "new.yaml", "--http", "none", "-q")
    equal(lab.json("best", "last")["value"], 1)


main(wandb_macros, wandb_ranges, wandb_settings, values_stay_within_bounds, nni_population,
     nni_types,
     hydra_is_missing, wandb_summary_is_the_best_value)

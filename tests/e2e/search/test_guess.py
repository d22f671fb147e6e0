# SPDX-License-Identifier: Apache-2.0
"""`guess` of parameters: the first trial, and what `winnow init` fills in."""

import sys

from lab import equal, main
from study import ask, params_of, write_sweep

SPACE = """{lr: {float: [1e-5, 1], scale: log, guess: 3e-4}, n: {int: [1, 9], guess: 4},
  opt: {choice: [sgd, adam], guess: adam},
  momentum: {float: [0, 1], guess: 0.9, when: opt == sgd}}"""
GUESS = {"lr": 3e-4, "n": 4, "opt": "adam"}


def invalid_guesses_are_refused(lab):
    for param, says in (("{float: [0, 1], guess: 2}", "'x' must be in [0, 1], not 2"),
                        ("{int: [0, 9], guess: 2.5}", "'x' must be an integer"),
                        ("{int: [0, 9], step: 3, guess: 4}", "nearest value is 3"),
                        ("{choice: [adam, sgd], guess: adan}", "did you mean 'adam'?")):
        file = write_sweep(lab, "s", f"{{x: {param}}}")
        lab.fails("plan", file, says=["s.yaml:6:", "invalid guess", says])
    for other in ("{int: [0, 9], guess: 1}", "{int: [0, 5]}"):
        file = write_sweep(lab, "s", f"{{x: {{int: [0, 9], guess: 7}}, y: {other}}}",
                           "forbid: [x > y]")
        lab.fails("plan", file, says="the guess is forbidden by 'x > y'")


def first_trial_of_every_sampler(lab):
    for sampler in ("auto", "gp", "tpe", "cmaes", "random", "qmc"):
        file = write_sweep(lab, sampler, SPACE, f"search: {{sampler: {sampler}}}")
        asked = ask(lab, file, 3)
        equal(asked[0], GUESS, sampler)
        assert GUESS not in asked[1:], asked
    equal([s["params"] for s in lab.json("plan", file)["samples"]], asked, "plan")
    assert "# guess: trial 0 is {lr: 0.0003, n: 4, opt: adam}\n" in lab.winnow("plan", file).out
    assert "the guess of the sweep file" in lab.winnow("explain", "qmc/0").out
    equal(ask(lab, file, 5).count(GUESS), 1, "after resuming")


def partial_guess_is_completed(lab):
    """Few random points are allowed, and none has the guess unless `kind` is b."""
    space = """{a: {int: [0, 50]}, b: {int: [0, 50]}, c: {int: [0, 50]}, kind: [u, v, w, b],
      x: {float: [0, 1], guess: 0.25, when: kind == 'b'}}"""
    file = write_sweep(lab, "s", space, "sum: {of: [a, b, c], is: 140}")
    first, = ask(lab, file, 1)
    equal((first["x"], first["a"] + first["b"] + first["c"]), (0.25, 140), "trial 0")
    equal(lab.json("plan", file)["guess"], {"params": first, "drawn": ["a", "b", "c", "kind"]},
          "plan")


def beside_enqueue(lab):
    space = "{x: {float: [0, 1], guess: 0.5}}"
    for name, listed, expected in (("a", "[{x: 0.1}]", [0.5, 0.1]),
                                   ("b", "[{x: 0.5}, {x: 0.1}]", [0.5, 0.1]),
                                   ("c", "[{x: 0.1}, {x: 0.5}]", [0.1, 0.5])):
        asked = [p["x"] for p in ask(lab, write_sweep(lab, name, space, f"enqueue: {listed}"), 3)]
        equal(asked[:2], expected, listed)
        assert asked[2] not in expected, asked
    assert "the guess" in lab.winnow("explain", "c/1").out


def grid_runs_each_cell_once(lab):
    grid = "search: {sampler: grid}"
    file = write_sweep(lab, "on", "{x: {float: [0, 1], grid: 3, guess: 0.5}}", grid)
    equal([p["x"] for p in ask(lab, file, 5)], [0.5, 0, 1], "cells")
    file = write_sweep(lab, "off", "{x: {float: [0, 1], grid: 3, guess: 0.3}}", grid)
    lab.winnow("run", file, "--http", "none", "--slots", "1")
    equal([p["x"] for p in params_of(lab, "off")], [0.3, 0, 0.5, 1], "trials")
    equal(lab.json("plan", file)["trials"], 4, "planned")


def reproduction_runs_no_guess(lab):
    lab.write("old.csv", "x,loss\n0.9,1\n")
    file = write_sweep(lab, "s", "{x: {float: [0, 1], guess: 0.3}}",
                       "import: {file: old.csv}\nenqueue: [{x: 0.5}]", trials=2)
    lab.write("s.yaml", lab.read(file).replace("package: false", "path: p"))
    lab.write("p/README", "")
    _, endpoint = lab.coordinator()
    lab.agent(endpoint, "a")
    lab.winnow("submit", file, "--follow")
    lab.winnow("reproduce", "s/1")
    equal(params_of(lab, "s-1-again"), [{"x": 0.5}], "trials")


def edits_queue_new_guesses(lab):
    file = write_sweep(lab, "s", "{x: {float: [0, 1]}, y: {float: [0, 1]}}",
                       "enqueue: [{x: 0.1, y: 0.1}]")
    ask(lab, file, 2)
    for change, guessed in (("space.x={float: [0, 1], guess: 0.5}", [0.5]),
                            ("search.seed=3", [0.5]),
                            ("space.y={float: [0, 2]}", [0.5]),
                            ("space.x={float: [0, 1], guess: 0.7}", [0.5, 0.7])):
        lab.winnow("edit", "s", "--set", change)
        equal([p["x"] for p in params_of(lab, "s")[2:]], guessed, change)


def init_takes_real_defaults(lab):
    lab.write("train.py", """import argparse
p = argparse.ArgumentParser()
p.add_argument("--lr", type=float, default=3e-4)
p.add_argument("--batch-size", type=int, default=48, help="outdated (default: 64)")
p.add_argument("--weight-decay", type=float, default=0.0)
p.add_argument("--dropout", type=float)
p.add_argument("--subsample", type=float, default=0.1)
p.add_argument("--momentum", type=float, default=0.9)
p.add_argument("--act", choices=["relu", "gelu"], default="gelu")
p.add_argument("--nesterov", action="store_true")
p.add_argument("--bias", action=argparse.BooleanOptionalAction, default=True)
p.parse_args()
print("loss=1")
""")
    lab.winnow("init", sys.executable, "train.py", "--momentum", "0.8")
    guess = lab.json("plan", "sweep.yaml")["guess"]
    equal(guess["drawn"], ["dropout"], "no default")
    equal({k: v for k, v in guess["params"].items() if k not in guess["drawn"]},
          {"lr": 3e-4, "batch_size": 48, "weight_decay": 0, "momentum": 0.8, "act": "gelu",
           "nesterov": False, "bias": "--bias", "subsample": 0.1}, "guesses")


def init_writes_no_parameter_without_effect(lab):
    lab.write("train.py", """import argparse
p = argparse.ArgumentParser()
p.set_defaults(lr=0.7, momentum=0.8)
p.add_argument("--lr", type=float, default=0.01)
p.add_argument("--momentum", type=float)
p.add_argument("--batch-size", type=int, default=32)
p.add_argument("--weight-decay", "--wd", type=float, default=1e-4)
p.add_argument("--dropout", dest="p", type=float, default=0.1)
p.add_argument("--hidden", type=int, action="append")
p.add_argument("--use-bn", action="store_true")
p.set_defaults(p=0.3, use_bn=True)
# p.set_defaults(p=0.2)
p.parse_args()
print("loss=1")
""")
    defaults = {"lr": 0.01, "momentum": 0.8, "batch_size": 32, "weight_decay": 1e-4, "dropout": 0.3}
    for words, given in (
            ("--hidden 64 --hidden 16", {"hidden": 64, "hidden_2": 16}),
            ("--lr=0.5 --batch 48 --lr 0.02 --wd 0.001 --hidden 8",
             {"lr": 0.02, "batch_size": 48, "weight_decay": 0.001, "hidden": 8})):
        lab.winnow("init", "--force", sys.executable, "train.py", *words.split())
        equal(lab.json("plan", "sweep.yaml")["guess"]["params"], {**defaults, **given}, words)


def narrow_relations_are_met(lab):
    def guess(space, more=""):
        return lab.json("plan", write_sweep(lab, "s", space, more))["guess"]["params"]

    free = "{float: [0, 1]}"
    total = "sum: {of: [a, b, c], is: 1}"
    for a in 0.5, 0.99999, 1:
        point = guess(f"{{a: {{float: [0, 1], guess: {a}}}, b: {free}, c: {free}}}", total)
        assert point["a"] == a and abs(sum(point.values()) - 1) < 1e-9, point
    point = guess("{a: {float: [0, 1], guess: 0.5}, b: {float: [0, 1], guess: 0.3}, "
                  f"c: {free}}}", total)
    equal(round(point["c"], 12), 0.2)
    point = guess("{a: {float: [0, 1], guess: 1e-7}, b: {float: [0, a]}, c: {float: [0, b]}}")
    assert point["c"] <= point["b"] <= point["a"] == 1e-7, point


def widest_integer_range(lab):
    file = write_sweep(lab, "s", f"{{n: {{int: [{-2**53}, {2**53}], guess: 5}}}}")
    equal(ask(lab, file, 1), [{"n": 5}])


main(invalid_guesses_are_refused, first_trial_of_every_sampler, partial_guess_is_completed,
     narrow_relations_are_met, widest_integer_range,
     beside_enqueue, grid_runs_each_cell_once, reproduction_runs_no_guess,
     edits_queue_new_guesses, init_takes_real_defaults, init_writes_no_parameter_without_effect)

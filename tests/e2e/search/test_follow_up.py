# SPDX-License-Identifier: Apache-2.0
"""`winnow init --from SWEEP`: the file that follows a sweep."""

import re

from lab import equal, main

FIRST = """# my own words
sweep: 1
name: fit
project: {package: false}
command: [awk,
  'BEGIN {{ print "loss=" (log({lr})+1)^2/10 + 20*({x} - 0.25)^2 + {dropout} + 0*{idle} }}']
objective: {metric: loss}
space:
  # above lr
  lr: {float: [0.001, 0.1], scale: log}
  x:
    float: [0, 1]  # beside x
  dropout: [0.0, 0.25, 0.5]
  idle: {int: [1, 9]}
search: {sampler: qmc, seed: 1}
enqueue: [{lr: 0.1, x: 0.26, dropout: 0.0, idle: 5}]
budget: {trials: 40}  # enough
"""


def run(lab, file):
    return lab.winnow("run", file, "--slots", "2", "--http", "none")


def changes(lab):
    run(lab, lab.write("sweep.yaml", FIRST))
    said = lab.winnow("init", "--from", "fit").err
    assert "fit-2.yaml for sweep fit-2: lr widened, x narrowed" in said, said
    text = lab.read("fit-2.yaml")
    for part in ("# my own words", "  # above lr\n", "  # beside x\n  # narrowed", "# enough",
                 "1.0], scale: log, guess: 0.1}", "which is a natural limit",
                 "seed: 2}", "no effect in fit\n  idle: {choice: [5]}"):
        assert part in text, f"no {part!r} in:\n{text}"
    low, high = map(float, re.search(r"\n  x: {float: \[(.*), (.*)\]", text).groups())
    assert low <= 0.25 < high < 0.8, text
    lab.fails("init", "--from", "fit", says="--force")
    assert "no guess" not in text, text
    lab.winnow("edit", "fit", "--set", "space.idle={int: [20, 30]}", "--set", "enqueue=[]")
    text = lab.winnow("init", "--from", "fit", "-o", "-").out
    assert text.count("no guess: an edit has excluded its value") == 1, text


def collapse(lab):
    """Accuracy rises with lr up to a limit, above which every trial collapses."""
    for name, limit, poor in ("few", 0.3, "0.1"), ("many", 0.03, "0.1"), ("infinite", 0.3, "-inf"):
        lab.write("f.awk", f'BEGIN {{ print "accuracy=" (lr > {limit} ? "{poor}" '
                           ': 0.92 + log(lr) / 1000 + x / 50) }')
        run(lab, lab.write("s.yaml", f"sweep: 1\nname: {name}" + """
project: {package: false}
command: awk -v lr={lr} -v x={x} -f f.awk
objective: {metric: accuracy, goal: max}
space: {lr: {float: [0.0001, 1], scale: log}, x: {float: [0, 1]}}
search: {sampler: qmc, seed: 1}
budget: {trials: 40}
"""))
        equal(lab.json("importance", name)[0]["parameter"], "lr")
        means = [cell["mean"] for cell in lab.json("importance", name, "lr")]
        assert min(means[:25]) > 0.88 and max(means[-3:]) < 0.15, (name, means)
        text = lab.winnow("init", "--from", name, "-o", "-").out
        high = float(re.search(r"lr: {float: \[.*?, (.*?)\]", text)[1])
        assert limit <= high < 2 * limit, text


def restrictions_and_earlier_results(lab):
    """Conditions, relations and two objectives survive, and the file runs from elsewhere."""
    lab.write("old/f.sh", 'echo "loss=$((20 - $1 - $2)) size=$1"\n')
    run(lab, lab.write("old/s.yaml", """sweep: 1
name: two-7
command: sh f.sh {a} {b}
objectives: [{metric: loss, goal: min}, {metric: size, goal: min}]  # reads WINNOW_PARAMS
space:
  a: {int: [2, 5]}
  b: {int: [1, a]}
  kind: [plain, "odd: #1"]
  depth: {choice: [1, 2, 4], ordered: true, when: kind == 'plain'}
forbid: [a + b > 9]
budget: {trials: 10}
"""))
    lab.winnow("init", "--from", "last", "-o", "next.yaml")
    text = lab.read("next.yaml")
    assert "nothing is narrowed or fixed" in text and "a: {int: [1, " in text, text
    lab.winnow("plan", "next.yaml")
    run(lab, "next.yaml")
    equal(lab.json("trials", "two-8")[0]["params"], lab.json("best", "two-7")[0]["params"])
    assert lab.json("show", "two-7")["id"] in text, text


def chain(lab):
    """The range leaves the first sweep's points behind, and old notes go."""
    run(lab, lab.write("s.yaml", """sweep: 1
name: up
project: {package: false}
command: echo loss=-{x}
objective: {metric: loss}
space: {x: {float: [2, 3]}}
budget: {trials: 20}
"""))
    for _ in range(3):
        lab.winnow("init", "--from", "last", "-o", "s.yaml", "--force")
        run(lab, "s.yaml")
    text = lab.read("s.yaml")
    equal([text.count(part) for part in ("# made by", "# widened", "# earlier results")],
          [1, 1, 1], text)


def no_results(lab):
    lab.winnow("run", lab.write("s.yaml", """sweep: 1
name: none
command: "false {x}"
objective: {metric: loss}
space: {x: [a]}
search: {sampler: grid}
"""), "--http", "none", status=None)
    lab.fails("init", "--from", "none", status=1, says="has no best trial")


def scales_and_divergence(lab):
    """Only `x` is really linear, and training diverges above 0.8."""
    lab.write("f.awk", 'BEGIN { print "loss=" (x > 0.8 ? 1e6 : (log(lr / 2e-4)^2 '
                       '+ log((1 - gamma) / 2e-3)^2) / 5 + 9 * (x - 0.7)^2) }')
    said = run(lab, lab.write("s.yaml", """sweep: 1
name: s
project: {package: false}
command: awk -v lr={lr} -v gamma={gamma} -v x={x} -f f.awk
objective: {metric: loss}
space: {lr: {float: [1e-5, 0.01]}, gamma: {float: [0.9, 0.9999]}, x: {float: [0.001, 1]}}
search: {seed: 1}
run: {parallel: 1}
budget: {trials: 50}
""")).out
    assert lab.json("best", "s")["value"] < 0.05, said
    assert "bound" not in said and "x acts" not in said, said
    assert "lr acts on a log scale" in said and "1 - gamma acts on a log" in said, said
    assert 0.75 < float(re.search(r"trials with x >= (\S+) diverged", said)[1]) < 0.85, said
    lab.check_replay()
    text = lab.winnow("init", "--from", "s", "-o", "-").out
    equal(re.findall(r"(\w+): {float.*scale: log", text), ["lr"])


main(scales_and_divergence, changes, collapse, restrictions_and_earlier_results, chain, no_results)

# SPDX-License-Identifier: Apache-2.0
"""The workflow file: errors and their positions, shared keys, refits, and plan's reasons."""

import hashlib
import json
import os

from lab import Lab, equal

HEAD = "sweep: 1\nname: w\ninputs: {raw: raw.csv}\n"
PREPARE = "steps:\n  prepare: {command: 'cp {raw} train.csv', outputs: [train.csv, images]}\n"
SEARCH = """  search:
    command: echo {x} [ {y} ]
    objective: {metric: loss}
    space: {x: [a, b], y: {int: [1, 3], when: x == a}}
    budget: {trials: 2}
"""

# The rest of a file after PREPARE, with ^ before the position of its error.
ERRORS = [
    ("  a: {command: 'cat ^{prepar/train.csv}'}", "unknown step 'prepar', did you mean 'prepare'"),
    ("  a:\n    command: cat ^{prepare/train.cvs}", "output 'train.cvs', did you mean 'train.csv'"),
    ("  a:\n    command: cat ^{prepare/images/0.png}", "write {prepare/images}/0.png"),
    ("  a:\n    command: cat ^{row}", "unknown input 'row', did you mean 'raw'"),
    ("  a: {command: cat, inputs: [^prepare]}", "'prepare' is a step"),
    ("  ^a: {command: 'cat {b/o}', outputs: [o]}\n  b: {command: 'cat {a/o}', outputs: [o]}",
     "a -> b -> a"),
    ("  a: {command: cat, params: ^prepare}", "must name a step with 'space'"),
    ("  a: {check: {model: ^prepare, data: raw}}", "must name a step with 'model'"),
    ("  a: {check: {model: a, data: raw, ^requires: x}}", "did you mean 'require'"),
    ("  a: {command: cat, ^output: [o]}", "did you mean 'outputs'"),
    ("  ^a.b: {command: cat}", "invalid step name"),
    ("  a:\n    command: echo é ^{nothing}", "step 'a': unknown parameter '{nothing}'"),
    ("  a:\n    command: cat\n    run: {resources: {cpus: ^many}}\nrun: {resources: {gpus: 0}}",
     "step 'a': "),
    ("  a: {command: cat, run: {parallel: 1}}\nrun:\n  grace: ^5", "run.grace"),
    (SEARCH.replace("x == a", "x == ^c"), "step 'search': "),
    (SEARCH + "  a:\n    params: search\n    command: echo ^{y}", "optional group"),
    ("  ^a: {command: cat, code: [missing.py]}", "missing.py"),
    ("  ^a: {command: cat, config: missing.yaml}", "missing.yaml"),
    ("^outputs: [o]", "move it into a step"),
]


def test_errors(lab):
    for rest, message in ERRORS:
        text = HEAD + PREPARE + rest + "\n"
        before = text[:text.index("^")].split("\n")
        lab.write("p/w.yaml", text.replace("^", ""))
        lab.fails("plan", "p/w.yaml", says=[f"p/w.yaml:{len(before)}:{len(before[-1]) + 1}: ",
                                            message])
    lab.write("p/w.yaml", HEAD + "steps:\n" + "".join(f"  s{i}: {{command: cat}}\n"
                                                      for i in range(201)))
    lab.fails("plan", "p/w.yaml", says="at most 200")
    lab.write("p/w.yaml", HEAD + PREPARE)
    lab.fails("plan", "p/w.yaml", "--set", "inputs.raw=gone.csv", says=["--set: ", "gone.csv"])
    lab.fails("plan", "p/w.yaml", "--try", "--http", "none", says="is a workflow")
    lab.fails("plan", "p/w.yaml", "--from", "last", says="is a workflow")
    equal(lab.winnow("plan", "p/w.yaml").out, "prepare: runs, no earlier result\n")
    assert not os.path.exists(lab.home), "plan created a home"


def test_refit(lab):
    """The refit's program must get what the best trial's program got."""
    command = ("sh show.sh {kernel} {C} {rate} {size} {penalty} {layers} {--fast} [ -g {gamma} ] "
               "[ {--warm} ] [ -d {degree} ]")
    lab.write("p/show.sh", f"""echo "$* ${{WINNOW_PARAM_GAMMA-absent}}" >> {lab.path('log')}
test "$1" = 007 && echo loss=0 || echo loss=1
""")
    lab.write("p/w.yaml", f"""sweep: 1
name: refits
objective: {{metric: loss}}
search: {{sampler: grid}}
steps:
  refit:
    params: search
    command: {command}
  search:
    command: {command}
    params: {{penalty: null}}
    space:
      kernel: ["007", rbf]
      rate: [1e-3]
      C: {{choice: [1e3, 0.5]}}
      size: {{float: [16, 32], step: 16}}
      layers: [[64, 32]]
      fast: [true]
      gamma: {{choice: [0.5], when: kernel == rbf}}
      warm: {{choice: [true], when: kernel == rbf}}
      degree: {{choice: [3], when: kernel != rbf}}
    forbid: [size > 16, C < 1]
""")
    lab.winnow("run", "p/w.yaml", "--http", "none")
    expected = "007 1e3 1e-3 16 null [64,32] --fast -d 3 absent"
    assert expected in lab.lines("log")[:2], lab.read("log")
    equal(lab.lines("log")[2:], [expected.replace("1e3", "1000.0")])


def test_reasons(lab):
    files = {"lib/net.py": "", "raw.csv": "1\n", "base.yaml": "x: 1\n",
             "MLproject": "entry_points: {main: {command: echo loss=1}}\n",
             "w.yaml": HEAD + """steps:
  search:
    project: {entry: main}
    code: [lib]
    inputs: [raw]
    config: base.yaml
    objective: {metric: loss}
    space: {x: {int: [1, 9]}}
    budget: {trials: 2}
"""}

    def plan(*sets, **changed):
        for path, text in {**files, **changed}.items():
            lab.write(f"p/{path}", text)
        options = [word for item in sets for word in ("--set", item)]
        return lab.winnow("plan", "p/w.yaml", *options).out.strip().removeprefix("search: ")

    plan()
    lab.winnow("run", "p/w.yaml", "--http", "none")
    for path in ["lib/net.py", "base.yaml", "MLproject"]:
        equal(plan(**{path: files[path] + "# more\n"}), f"runs, {path} changed")
    equal(plan(**{"raw.csv": "2\n"}), "runs, input raw changed")
    equal(plan("search.seed=1"), "runs, search.seed changed")
    equal(plan("steps.search.model=m"), "runs, model.path added, model.register added")
    equal(plan("cache=false"), "runs, cache: false")
    equal(plan("steps.search.budget.trials=3"), "continues, budget raised")
    assert plan("steps.search.budget.trials=1").startswith("reused, it ran with a larger budget")
    equal(plan("run.parallel=1", "tags.a=b"), "reused")
    equal(plan("experiment=other"),
          "reused, it stays in experiment 'Default'; --again runs it in 'other'")
    equal(lab.winnow("plan", "p/w.yaml", "--again", "search").out, "search: runs, --again\n")
    equal(lab.winnow("plan", "p/w.yaml", "--reuse", "search", "--set", "search.seed=1").out,
          "search: reused, accepted by --reuse although search.seed changed\n")
    hidden = lab.winnow("plan", "p/w.yaml", "--set", "budget.trials=5", "-o", "json")
    assert "set steps.search.budget.trials" in hidden.err, hidden
    equal(json.loads(hidden.out)["steps"][0]["run"], lab.json("show", "w.search")["id"])


def test_stray_files(lab):
    """A step without `code` must not change its own key by writing a file."""
    lab.write("p/w.yaml", "sweep: 1\nname: w\nsteps: {a: {command: touch stray}}\n")
    lab.winnow("run", "p/w.yaml", "--http", "none")
    equal(lab.winnow("plan", "p/w.yaml").out, "a: reused\n")


def test_plain_sweep(lab):
    lab.write("p/s.yaml", HEAD + "command: cat {raw}\n")
    digest = hashlib.sha256(b"1\n").hexdigest()
    equal(lab.json("plan", "p/s.yaml")["input_hashes"], {"raw": digest})
    equal([line for line in lab.winnow("plan", "p/s.yaml").out.splitlines() if digest in line],
          [f"# input raw: {digest}"])
    lab.fails("plan", "p/s.yaml", "--again", "a", says="need a workflow")


for test in (test_errors, test_refit, test_reasons, test_stray_files, test_plain_sweep):
    lab = Lab()
    lab.write("p/raw.csv", "1\n")
    test(lab)

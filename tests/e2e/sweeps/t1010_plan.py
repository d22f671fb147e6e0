# SPDX-License-Identifier: Apache-2.0
"""winnow plan: defaults, size, commands, and errors with their place."""

import json
import os
import re
import shutil
import signal

from lab import equal, grid, main, repo, wait_for


def without_files(plan):
    assert "\n# project: " in plan, plan
    return re.sub(r"\n# project: .*", "", plan)


def examples(lab):
    folder = repo("examples")
    found = 0
    # Other examples have inputs in this one, and plan hashes them.
    shutil.copytree(os.path.join(folder, "xgboost-digits"), lab.path("xgboost-digits"))
    for name in sorted(os.listdir(folder)):
        path = os.path.join(folder, name, "sweep.yaml")
        if os.path.exists(path):
            found += 1
            text = lab.winnow("plan", path).out
            assert "# space: " in text and "# 0: " in text, text
            equal([line for line in text.split("# the first commands:\n")[1].splitlines()
                   if not line.startswith("#")], [], name)
            assert "parallel: " in text and "retry:" in text, text
            # The plan of the plan is the same: it is a sweep file with every default. Only
            # the files beside it are others.
            if "MLproject" not in os.listdir(os.path.join(folder, name)):
                again = lab.winnow("plan", lab.write(f"{name}/sweep.yaml", text)).out
                equal(without_files(again), without_files(text), name)
    assert found >= 3


def as_json(lab):
    path = lab.write("sweep.yaml", grid("g", 3, 4, "echo value={x}; echo 'a b'"))
    plan = json.loads(lab.winnow("plan", path, "-o", "json").out)
    equal(plan["name"], "g")
    equal(plan["trials"], 12)
    equal(plan["space_size"], 12)
    equal(plan["samples"][0]["params"], {"x": 1, "y": 1})
    equal(plan["samples"][0]["argv"], ["sh", "-c", "echo value=1; echo 'a b'"])
    equal(len(plan["samples"]), 3)
    text = lab.winnow("plan", path).out
    assert "# 0: sh -c 'echo value=1; echo '\\''a b'\\'''" in text, text
    assert "12 points" in text, text


def forbidden_share(lab):
    """What `forbid` leaves, exact to a tenth where it is little."""
    for forbid, least, most in (("x >= 0.5", 0.45, 0.55), ("x > 0.01 or y > 0.1", 0.0007, 0.0013)):
        path = lab.write("sweep.yaml", f"""sweep: 1
name: s
command: echo loss={{x}}
objective: {{metric: loss}}  # reads WINNOW_PARAMS
space: {{x: {{float: [0, 1]}}, y: {{float: [0, 1]}}}}
forbid: [{forbid}]
budget: {{trials: 9}}
""")
        share = json.loads(lab.winnow("plan", path, "-o", "json").out)["allowed_share"]
        assert least < share < most, share
        text = lab.winnow("plan", path).out
        assert f"# forbid: allows about {share * 100:.2g}% of the space" in text, text


def points_are_counted(lab):
    """Each once, with conditions, bounds that name a parameter, and what is forbidden."""
    for space, more, points in (("a: {int: [1, 100]}, b: {int: [1, a]}, c: {int: [b, a]}", "", 171700),
                                ("a: {int: [1, 9]}, b: {int: [1, 9], when: a > 4}", "forbid: [a == b]", 4 + 5 * 8)):
        path = lab.write("sweep.yaml", f"""sweep: 1
name: s
command: echo loss={{a}}
objective: {{metric: loss}}  # reads WINNOW_PARAMS
space: {{{space}}}
{more}
search: {{sampler: random}}
budget: {{time: 1h}}
""")
        plan = json.loads(lab.winnow("plan", path, "-o", "json").out)
        equal([plan["points"], plan["trials"]], [points, points])
        assert f", {points} points\n" in lab.winnow("plan", path).out


def all_faults_at_once(lab):
    path = lab.write("sweep.yaml", """sweep: 1
nmae: s
command: echo {x}
objective: {metric: loss, goal: upwards}
space: {x: {float: [1, 0]}}
budget: {trials: many, hours: 3}
tgas: {a: b}
""")
    said = lab.winnow("plan", path, status=2).err
    equal(re.findall(r"sweep.yaml:(\d+)", said), ["2", "7", "4", "5", "6", "6"], said)


def doubts(lab):
    """`plan` refuses what nobody means; a sweep that runs with it goes on."""
    text = """sweep: 1
name: d
command: %s
objective: {metric: loss}  # reads WINNOW_PARAMS
space: {x: [007, 8, 9]}
search: {sampler: grid}
"""
    path = lab.write("sweep.yaml", text % "echo ~/x loss={x}")
    said = lab.winnow("plan", path).err.splitlines()
    equal([line.split()[1] for line in said], [f"{path}:3:15:", f"{path}:5:13:"], said)
    path = lab.write("sweep.yaml", text.replace("007", "7") % "echo “a” loss={x}")
    lab.fails("plan", path, says=["sweep.yaml:3:15", "'“a”'"])
    assert "'“a”'" in lab.winnow("run", path).err


def as_editors_save_it(lab):
    text = grid("g") + "tags: {owner: Jürgen}\n"
    plan = lab.winnow("plan", lab.write("sweep.yaml", text)).out
    for encoding in ["utf-8-sig", "utf-16"]:
        path = lab.write("windows.yaml", "")
        with open(path, "wb") as file:
            file.write(text.replace("\n", "\r\n").encode(encoding))
        equal(lab.winnow("plan", path).out, plan, encoding)
    with open(path, "wb") as file:
        file.write(b"\xff\xfename: g\n\n")
    lab.fails("plan", path, says=["windows.yaml", "save it as UTF-8"])


def nothing_is_made(lab):
    lab.winnow("plan", lab.write("sweep.yaml", grid("g")))
    assert not os.path.exists(lab.home)


def errors(lab):
    lab.fails("plan", "missing.yaml", says="missing.yaml")
    lab.fails("plan", lab.folder, says="is a directory")
    path = lab.write("sweep.yaml", grid("g").replace("objective:", "objectiv:"))
    lab.fails("plan", path, says=["sweep.yaml:4:1: ", "objectiv", "objective"])
    path = lab.write("sweep.yaml", "sweep: 1\nname: [\n")
    lab.fails("plan", path, says="sweep.yaml:")
    path = lab.write("sweep.yaml", grid("g").replace("{int: [1, 3]}", "{int: [3, 1]}"))
    lab.fails("plan", path, says="sweep.yaml:6:")
    path = lab.write("sweep.yaml", grid("g", more="project: {path: nowhere}\n"))
    lab.fails("plan", path, says="nowhere")
    # `run` and `submit` say the same and make nothing.
    lab.fails("run", path, says="nowhere")
    lab.fails("submit", path, says="nowhere")
    assert not os.path.exists(lab.home)


def curves(count, steps):
    """A CSV of trainings that rise to 0.5 … 0.9, in the order of their numbers."""
    rows = ["config,step,value,seconds"]
    for config in range(count):
        top = 0.5 + 0.4 * config / (count - 1)
        rows += [f"{config},{step},{top - 0.3 / step:.6f},{2 * step}"
                 for step in range(1, steps + 1)]
    return "\n".join(rows) + "\n"


def simulated(lab):
    """--simulate tells what each rule saves, and that the best is not lost."""
    table = lab.write("curves.csv", curves(60, 27))
    path = lab.write("sweep.yaml", grid("g", more="stop: {pruner: asha, eta: 3}\n"))
    rows = json.loads(lab.winnow("plan", path, "--simulate", table, "--rules",
                                 "all; asha, eta: 2", "--seeds", "5", "-o", "json").out)
    by_rule = {row["rule"]: row for row in rows}
    assert {"asha of the file", "auto", "median", "hyperband", "asha, eta: 2"} <= set(by_rule)
    equal(by_rule["threshold"]["steps_percent"], 100, "a rule that never stops")
    equal(by_rule["threshold"]["stopped_percent"], 0)
    for rule in ("asha of the file", "asha, eta: 2", "auto"):
        assert by_rule[rule]["steps_percent"] < 60, by_rule[rule]
        assert by_rule[rule]["time_percent"] < 80, by_rule[rule]
        equal(by_rule[rule]["gap_worst_percent"], 0, rule)
        equal(by_rule[rule]["best"], round(0.9 - 0.3 / 27, 6))
    text = lab.winnow("plan", path, "--simulate", table).out
    assert "# 60 curves; 60 trials, 8 in parallel, 20 seeds" in text, text
    assert "asha of the file" in text and "hyperband" not in text, text


def simulated_lines(lab):
    """Whole curves as JSON lines; without a rule in the file all are compared."""
    lines = lab.write("curves.jsonl", "".join(
        json.dumps({"id": i, "steps": [10, 20], "values": [i, "NaN" if i == 0 else i + 1]})
        + "\n" for i in range(4)))
    path = lab.write("sweep.yaml", grid("g"))
    rows = json.loads(lab.winnow("plan", path, "--simulate", lines, "-o", "json").out)
    assert len(rows) > 5 and rows[0]["rule"] == "auto", rows


def simulated_sweep(lab):
    """--from replays what an earlier sweep's trials reported."""
    script = "for s in 1 2 3 4 5 6 7 8 9; do echo step=$s value={x}.$s; done"
    path = lab.write("sweep.yaml", grid("g", 4, 3, script))
    lab.winnow("run", path, "-q")
    text = lab.winnow("plan", path, "--from", "last", "--rules", "asha; none").out
    assert "# 12 curves; 12 trials" in text, text
    rows = json.loads(lab.winnow("plan", path, "--from", "g", "--rules", "asha; none",
                                 "--parallel", "1", "-o", "json").out)
    equal({row["order"] for row in rows}, {"shuffled", "grid"})  # the trials have parameters
    by_rule = {row["rule"]: row for row in rows if row["order"] == "shuffled"}
    equal(by_rule["none"]["steps_percent"], 100)
    assert by_rule["asha"]["steps_percent"] < 90, rows
    equal(by_rule["asha"]["best"], 4.9)
    lab.fails("plan", path, "--from", "nothing", says="nothing")
    assert "median" in lab.winnow("plan", path, "--from", "g", "--seeds", "1").out
    lab.fails("plan", path, "--from", "g", "--rules", "pbt, population: 1, every: 2, max: 9",
              says="cannot simulate")


def simulated_errors(lab):
    path = lab.write("sweep.yaml", grid("g"))
    table = lab.write("curves.csv", curves(3, 3))
    lab.fails("plan", path, "--rules", "all", says="--rules needs --simulate")
    lab.fails("plan", path, "--simulate", table, "--from", "last", says="not both")
    lab.fails("plan", path, "--from", "last", says="no winnow home")
    lab.fails("plan", path, "--simulate", "none.csv", says="none.csv")
    lab.fails("plan", path, "--simulate", table, "--rules", "ashe", says="did you mean 'asha'")
    lab.fails("plan", path, "--simulate", table, "--rules", "asha, eta: 1", says="stop.eta")
    lab.fails("plan", path, "--simulate", table, "--parallel", "0", says="--parallel")
    for text, says in (("config,step,value\n1,1,0.5\n1,1,0.6\n", "row 2: step 1"),
                       ("config,step,value\n1,-1,0.5\n", "row 1: step -1"),
                       ("config,step,value\n1,1.5,0.5\n", "row 1: 'step'"),
                       ("config,step,value\n1,1,good\n", "row 1: 'value'"),
                       ("step,value\n1,0.5\n", "row 1: 'config'"),
                       ("config,step,value,seconds\n1,1,2,3\n1,2,2,\n", "'seconds'"),
                       ("config,step,value,seconds\n1,1,2,3\n1,2,2,1\n", "'seconds'"),
                       ("config,step,value\n", "no learning curves")):
        lab.fails("plan", path, "--simulate", lab.write("bad.csv", text), says=says)
    bad = lab.write("bad.jsonl", '{"id": 1, "steps": [1, 2], "values": [1]}\n')
    lab.fails("plan", path, "--simulate", bad, says="row 1: 'steps'")


def rungs(lab):
    def lines(stop):
        text = grid("g").replace("run: ", f"stop: {stop}\nrun: ", 1)
        out = lab.winnow("plan", lab.write("sweep.yaml", text)).out
        return [line for line in out.splitlines() if line.startswith("# rungs")]

    equal(lines("{pruner: median}"), [])
    equal(lines("{pruner: asha, min: 2, max: 50, eta: 3}"), ["# rungs of asha: step 2, 6, 18"])
    equal(lines("{pruner: asha, eta: 2}"),
          ["# rungs of asha: step 1, 2, 4, 8, 16, 32, 64, 128, …"])
    equal(lines("{pruner: asha, min: 0}"),
          ["# rungs of asha: known when the first trial has finished"])
    equal(lines("{pruner: hyperband, min: 1, max: 27}"),
          ["# rungs of hyperband, bracket 0: step 1, 3, 9",
           "# rungs of hyperband, bracket 1: step 3, 9",
           "# rungs of hyperband, bracket 2: step 9"])
    plan = lab.json("plan", lab.path("sweep.yaml"))
    equal(plan["rungs"][1],
          {"rule": "hyperband", "bracket": 1, "steps": [3, 9], "more": False})


TRAIN = """
import os, sys
for epoch in range(3):
    print(f"epoch={epoch} loss={0.5 - epoch / 10:.1f} val_accuracy=0.9")
print("Total score is 7 points")
print("here", os.getcwd(), sys.argv[1], file=sys.stderr)
"""


def tries_one_trial(lab):
    """The first trial of the plan runs in the project's folder; nothing of it is kept."""
    lab.write("train.py", TRAIN)
    text = grid("t", 2, 2, "python3 train.py {x}{y}")
    path = lab.write("sweep.yaml", text.replace("metric: value", "metric: loss"))
    before = sorted(os.listdir(lab.folder))
    env = {"TMPDIR": lab.folder}
    found = lab.json("plan", path, "--try", env=env)
    equal(sorted(os.listdir(lab.folder)), before)
    equal(found["argv"], ["sh", "-c", "python3 train.py 11"])
    assert f"here {lab.folder} 11\n" in found["last_lines"], found
    equal([(m["key"], m["value"], m["step"], m["count"], m["line"]) for m in found["metrics"]],
          [("loss", 0.3, 2, 3, "epoch=2 loss=0.3 val_accuracy=0.9"),
           ("val_accuracy", 0.9, 2, 3, "epoch=2 loss=0.3 val_accuracy=0.9")])
    equal((found["end"], found["objective"]), ("ended", {"metric": "loss", "found": True}))
    for metric, advice in [("val_acc", "objective: {metric: 'val_accuracy'}"),
                           ("score", "(?<score>"), ("zeal", "print it as `zeal=0.5`")]:
        path = lab.write("sweep.yaml", text.replace("metric: value", "metric: " + metric))
        assert advice in lab.winnow("plan", path, "--try", env=env, status=1).out
    text = text.replace("metric: value", "metric: score")
    said = lab.winnow("plan", lab.write("sweep.yaml", text), "--try", status=1).out
    pattern = re.search(r"`(metrics: .*)`", said).group(1)
    path = lab.write("sweep.yaml", text + "\n" + pattern + "\n")
    equal(lab.json("plan", path, "--try")["objective"]["found"], True, pattern)


def tries_in_time(lab):
    """A trial that goes on is ended, by its limit or a person, and still shown."""
    text = grid("t", 1, 1, "echo value=1; trap '' TERM; while :; do sleep 1; done")
    path = lab.write("sweep.yaml", text.replace("grace: 1s", "grace: 100ms, time_limit: 2s"))
    found = lab.json("plan", path, "--try")
    equal((found["end"], found["objective"]["found"]), ("stopped", True))
    path = lab.write("sweep.yaml", text)
    run = lab.start("plan", path, "--try", env={"TMPDIR": lab.folder})
    wait_for("the trial", lambda: any(
        name.startswith("winnow-try") and lab.winnow(
            "metrics", "t/0", "value", "--home", lab.path(name), status=None).out
        for name in os.listdir(lab.folder)))
    run.signal(signal.SIGINT)
    equal(run.wait(), 130)
    assert "objective 'value': found" in run.out(), run.out()
    assert not [name for name in os.listdir(lab.folder) if name.startswith("winnow-try")]


def tries_what_fails(lab):
    path = lab.write("sweep.yaml", grid("t", 2, 2, "x").replace("[sh,", "[no-such-program,"))
    result = lab.winnow("plan", path, "--try", status=1)
    assert "cannot execute 'no-such-program'" in result.out and "print it" not in result.out, result


main(tries_one_trial, tries_in_time, tries_what_fails, examples, rungs, as_json,
     forbidden_share, points_are_counted, all_faults_at_once, doubts, as_editors_save_it, nothing_is_made, errors,
     simulated, simulated_lines, simulated_sweep, simulated_errors)

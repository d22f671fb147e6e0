# SPDX-License-Identifier: Apache-2.0
"""Sweeps with a fidelity parameter, and time budgets that end without a result."""

import re
import shlex
import subprocess
import sys

from lab import TIMEOUT_S, WINNOW, equal, main, repo
from study import ask_tell, client

# Cheap trials have the better values, so anything that mixes levels chooses one of them.
TRAIN = """echo $2 > model.txt
for step in 1 2 3; do echo "step=$step loss=$2.$1"; done
"""
SPACE = "{x: {int: [100, 999]}, epochs: {int: [2, 50], fidelity: true}}"


def write(lab, budget, more="", space=SPACE):
    lab.write("train.sh", TRAIN)
    return lab.write("s.yaml", f"""sweep: 1
name: s
command: sh train.sh {{x}} {{epochs}}
objective: {{metric: loss}}
space: {space}
budget: {{{budget}}}
{more}
""")


def run(lab, *words, status=0):
    done = lab.winnow(*words, "--slots", "1", "--http", "none", status=status)
    return done.out + done.err


def printed(lab, *words):
    done = lab.winnow(*words)
    return done.out + done.err


def levels(lab, sweep="s"):
    return [trial["params"]["epochs"] for trial in lab.json("trials", sweep)]


def has(text, *parts):
    for part in parts:
        assert part in text, f"expected {part!r} in:\n{text}"
    assert not re.search("constraint|infeasible", text), text


def only_full_trials_count(lab):
    file = write(lab, "trials: 12, target: 20, patience: 4",
                 "project: {copy: true}\nkeep_files: {best: 1, others: 0B}")
    has(lab.winnow("plan", file).out, "epochs = 6 at first", "epochs = 17 from trial 5",
        "epochs = 50 from trial 9")
    summary = run(lab, "run", file)
    equal(levels(lab), [6] * 5 + [17] * 4 + [50] * 3)
    best = lab.json("best", "s")
    equal(best["params"]["epochs"], 50)
    has(summary, f"best trial {best['number']}:", "epochs = 50 in both")
    kept = [n for n in range(12) if "model.txt" in str(lab.json("artifacts", f"s/{n}"))]
    equal(kept, [best["number"]])
    has(printed(lab, "table", "s"), "9 at a lower fidelity")
    has(printed(lab, "plot", "history", "s"), "! epochs < 50")
    has(printed(lab, "explain", "s"), "the search is at epochs = 50 of 50")
    has(printed(lab, "explain", "s/5"), "this trial has epochs = 17 of 50")
    plotted = lab.winnow("plot", "slice", "s", "epochs", "-o", "csv").out.splitlines()[1:]
    equal(sorted(float(row.split(",")[3]) for row in plotted), levels(lab))
    assert "has no guess" not in printed(lab, "init", "--from", "s", "-o", "-")
    rows = lab.json("importance", "s")
    equal([row for row in rows if row["parameter"] == "epochs" and "headline" in row], [])
    has(printed(lab, "confirm", "s", "--repeats", "2"))
    equal([t["number"] for t in lab.json("trials", "s") if t.get("runs", 1) > 1], [9, 10, 11])


def edits_move_the_schedule(lab):
    has(run(lab, "run", write(lab, "trials: 4")), "best trial 3:", "  epochs = 50\n")
    lab.winnow("edit", "s", "--set", "budget.trials=8")
    run(lab, "resume", "s")
    equal(levels(lab), [6, 17, 17, 50, 17, 17, 50, 50])
    lab.winnow("edit", "s", "--set", "space.epochs={int: [2, 90], fidelity: true}")
    message = "no trial has finished with epochs = 90; this one has 50"
    has(printed(lab, "best", "s"), message)
    has(printed(lab, "compare", "s", "s/0"), message)
    has(printed(lab, "best", "s", "--command"), "below the full fidelity, epochs = 90")
    has(printed(lab, "plot", "history", "s"), "has the full fidelity")
    has(lab.winnow("show", "s/best", status=None).err, "at the full fidelity")
    has(run(lab, "run", write(lab, "trials: 8", space=SPACE.replace("50", "90"))), message)
    lab.winnow("edit", "s", "--set", "budget.trials=9")
    run(lab, "resume", "s")
    equal(lab.json("best", "s")["number"], 8)


def pruner_leaves_cheap_trials_alone(lab):
    run(lab, "run", write(lab, "trials: 4", "stop: {pruner: threshold, upper: 1}"), status=None)
    equal([t["state"] for t in lab.json("trials", "s")][:3], ["finished"] * 3)
    run(lab, "run", write(lab, "trials: 4", "stop: {pruner: median, startup_trials: 1}"), "--new")
    equal([t["state"] for t in lab.json("trials", "s")], ["finished"] * 4)


def each_cell_has_a_schedule(lab):
    file = write(lab, "trials: 4", "matrix: {data: [a, b]}")
    lab.write(file, lab.read(file).replace("{epochs}", "{epochs} {data}"))
    has(run(lab, "run", file), "6 at a lower fidelity")
    equal([row["params"]["epochs"] for row in lab.json("best", "s")], [50, 50])


def unsuitable_files_are_refused(lab):
    for budget, more, space, says in (
            ("trials: 4", "search: {sampler: tpe}", SPACE, "the sampler 'auto'"),
            ("trials: 4", "constraints: [size < 3]", SPACE, "no constraints"),
            ("trials: 4", "open: true", SPACE, "without 'open'"),
            ("patience: 4", "", SPACE, "'budget.trials' or 'budget.time'"),
            ("trials: 4", "", SPACE.replace("[2,", "[0,"), "above 0"),
            ("trials: 4", "", SPACE.replace("999]", "999], fidelity: true"), "only one")):
        lab.fails("plan", write(lab, budget, more, space), says=says)
    assert '"fidelity"' in lab.winnow("schema").out


def ask_tell_follows_its_clients_clock(lab):
    file = write(lab, "time: 10h")
    has(lab.winnow("plan", file).out, "epochs = 17 after 2h", "epochs = 50 after ")
    with client(lab, file) as call:
        for number, (clock, epochs) in enumerate([(0, 6), (7000, 6), (7300, 17), (17000, 50)]):
            has(call(best=True)["error"], "full fidelity" if number else "no trial")
            equal(call(ask=True, clock=clock)["params"]["epochs"], epochs)
            equal(call(tell=number, value=epochs, seconds=epochs)["ok"], True)
        equal(call(best=True)["trial"], 3)
        equal(call(info=True)["fidelity"], {"parameter": "epochs", "full": 50})
        assert "done" in call(ask=True, clock=36000)
    responses, _ = ask_tell(lab, file, [{"ask": True, "clock": -1}])
    has(responses[0]["error"], "clock: expected seconds")


def init_marks_a_range(lab):
    lab.write("train.sh", 'echo "loss=$4.$2"\n')
    command = ["sh", "train.sh", "--x", "100..999", "--max-epochs", "2..50"]
    done = lab.winnow("init", "--fidelity", "steps", *command, status=2)
    has(done.err, "--fidelity steps is not a searched range (ranges: x, max_epochs)")
    lab.winnow("init", "--run", "--yes", "--http", "none", "--slots", "1", "--trials", "4",
               "--minimize", "loss", "--fidelity", "max-epochs", *command)
    equal([t["params"]["max_epochs"] for t in lab.json("trials", "last")], [6, 17, 17, 50])


def convert_reads_hyperband(lab):
    for tuner, bounds in (
            ("tuner: {name: Hyperband, classArgs: {R: 81}}", "[1, 81]"),
            ("advisor: {builtinAdvisorName: BOHB, classArgs: {min_budget: 3, max_budget: 27}}",
             "[3, 27]")):
        lab.write("nni.yaml", "searchSpace: {x: {_type: uniform, _value: [0, 1]}}\n"
                              f"trialCommand: python train.py\nmaxTrialNumber: 9\n{tuner}\n")
        has(lab.winnow("convert", "nni.yaml").out, "--TRIAL_BUDGET={TRIAL_BUDGET}",
            f"{{int: {bounds}, fidelity: true}}")


STUDY = """import winnow
space = {"x": winnow.uniform(0, 1), "epochs": winnow.integers(2, 50, fidelity=True)}
best = winnow.minimize(lambda t: t["x"] + t["epochs"], space, trials=4, name="s")
assert (best.number, best["epochs"]) == (3, 50)
with winnow.Study(space, name="t", budget={"trials": 4}) as study:
    study.tell(study.ask(), 1)
    try:
        study.best_value
    except winnow.WinnowError as error:
        print(error)
"""


def python_study(lab):
    env = {**lab.env, "PYTHONPATH": repo("python"), "WINNOW_PROGRAM": WINNOW}
    done = subprocess.run([sys.executable, lab.write("search.py", STUDY)], env=env, text=True,
                          cwd=lab.folder, capture_output=True, timeout=TIMEOUT_S)
    assert done.returncode == 0, done.stderr
    has(done.stdout, "no trial has epochs = 50, although 1 finished")


def time_without_a_result_fails(lab):
    """The trials cannot end until the file `go` exists."""
    for name, more in (("one", ""), ("cells", "matrix: {data: [a, b]}")):
        go = lab.path(f"go-{name}")
        file = lab.write(f"{name}.yaml", f"""sweep: 1
name: {name}
command: sh -c 'echo step=1 loss={{x}}; test -e {go} || sleep 600' {more and "{data}"}
objective: {{metric: loss}}
space: {{x: {{float: [0, 1]}}}}
budget: {{time: 1s}}
{more}
""")
        text = run(lab, "run", file, status=1)
        has(text, "within budget.time" if more else "budget.time ran out", "raise budget.time")
        cancelled = lab.json("show", name)["trials"]["cancelled"]
        if cancelled:  # on a busy machine, perhaps none has started
            lab.write(go, "")
            for command in re.search("to their end: (.*)", text)[1].split(" && "):
                lab.winnow(*shlex.split(command)[1:], status=None)
            equal(lab.json("show", name)["trials"]["finished"], cancelled)


main(only_full_trials_count, edits_move_the_schedule, pruner_leaves_cheap_trials_alone,
     each_cell_has_a_schedule, unsuitable_files_are_refused, ask_tell_follows_its_clients_clock,
     init_marks_a_range, convert_reads_hyperband, python_study, time_without_a_result_fails)

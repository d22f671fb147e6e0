# SPDX-License-Identifier: Apache-2.0
"""Sweeps with `space: open`: what they learn, show and keep across restarts and edits."""

import json
import os
import subprocess
import urllib.request

from lab import WINNOW, equal, main, wait_for

# Each attempt appends what it got to `seen`, which is the truth that views are held against.
PROGRAM = """
kind=$(winnow suggest kind '{choice: [line, square]}')
if [ $kind = line ]; then name=slope; v=$(winnow suggest slope '{int: [1, 50]}')
else name=side; v=$(winnow suggest side '{int: [2, 20], step: 2}'); fi
echo "$WINNOW_TRIAL $kind $name $v" >> seen
%s
echo loss=$v
"""


def write(lab, more="budget: {trials: 8}", then="", space="open", args=""):
    # A newer script counts as a changed project, and a starting trial must not read half of one.
    if not os.path.exists(lab.path("train.sh")) or lab.read("train.sh") != PROGRAM % then:
        os.replace(lab.write("train.new", PROGRAM % then), lab.path("train.sh"))
    return lab.write("s.yaml", f"""sweep: 1
name: s
project: {{package: false}}
command: sh train.sh {args}
objective: {{metric: loss}}
space: {space}
{more}
""")


def run(lab, file, *options):
    return lab.winnow("run", file, "--slots", "2", "--http", "none", *options)


def seen(lab):
    """The parameters of each trial; all its attempts must agree."""
    found = {}
    for line in lab.lines("seen"):
        number, kind, name, value = line.split()
        params = {"kind": kind, name: int(value)}
        equal(found.setdefault(int(number), params), params, f"attempts of trial {number}")
    return found


def check_trials(lab, count):
    trials = lab.json("trials", "s")
    equal([t["state"] for t in trials], ["finished"] * count)
    equal({t["number"]: t["params"] for t in trials}, seen(lab))
    return trials


def views_show_what_was_asked_for(lab):
    file = write(lab, "budget: {trials: 14}")
    assert "# space: open" in lab.winnow("plan", file).out
    equal(run(lab, file).err.count("warning"), 0)
    trials = check_trials(lab, 14)
    best = min(trials, key=lambda t: t["value"])
    equal(lab.json("best", "s")["params"], best["params"])
    lines = [t for t in trials if t["params"]["kind"] == "line"]
    assert 0 < len(lines) < 14, trials
    lab.fails("init", "--from", "s", says="has an open space")


def columns_follow_a_remote_agent(lab):
    """Plots and analyses read these columns, which the coordinator caches."""
    coordinator, url = lab.tracking()
    endpoint = coordinator.wait_out(r"ready: (tcp://[0-9.:]+)").group(1)
    lab.agent(endpoint, "one", "--slots", "2")

    def columns():
        with urllib.request.urlopen(f"{url}/api/winnow/v1/sweeps/s/columns") as response:
            found = json.load(response)
        return {number: {name: x[row] for name, x in zip(found["params"], found["x"])
                         if x[row] is not None}
                for row, number in enumerate(found["number"])}

    lab.winnow("submit", write(lab))
    for count in (8, 11):
        lab.winnow("edit", "s", write(lab, f"budget: {{trials: {count}}}"))
        wait_for("the end", lambda: lab.state("s") == "finished")
        check_trials(lab, count)
        equal(columns(), seen(lab))


def larger_budgets_keep_the_space(lab):
    file = write(lab, "budget: {trials: 3}")
    run(lab, file)
    run(lab, file)
    check_trials(lab, 3)
    run(lab, write(lab, "budget: {trials: 5}"))
    for change in (["--set", "budget.trials=6"], [write(lab, "budget: {trials: 7}")]):
        equal(lab.json("edit", "s", *change)["changed"], "budget.trials")
    run(lab, file)
    check_trials(lab, 7)
    equal(len(lab.json("ls")), 1)


def killed_coordinator_resumes_with_the_same_values(lab):
    hold = 'while [ $WINNOW_TRIAL -ge 3 ] && [ ! -e go ]; do sleep 0.05; done'
    file = write(lab, then=hold)
    first = lab.start("run", file, "--slots", "2", "--http", "none")
    wait_for("two held trials", lambda: len(lab.lines("seen")) == 5)
    first.kill()
    lab.write("go", "")
    run(lab, file)
    check_trials(lab, 8)


def retry_runs_the_edited_command(lab):
    file = write(lab, "budget: {trials: 3, count: all}",
                 then='[ $WINNOW_TRIAL != 0 ] || [ "$1" = fixed ] || exit 1')
    run(lab, file)
    equal([t["state"] for t in lab.json("trials", "s")], ["failed", "finished", "finished"])
    file = write(lab, "budget: {trials: 3, count: all}", args="fixed",
                 then='[ $WINNOW_TRIAL != 0 ] || [ "$1" = fixed ] || exit 1')
    lab.winnow("edit", "s", file)
    lab.winnow("retry", "s")
    run(lab, file)
    check_trials(lab, 3)


def repeats_enqueue_and_reproduce(lab):
    file = write(lab, "budget: {trials: 3}\nrepeats: 2")
    run(lab, file)
    lab.winnow("enqueue", "s", "kind=square")
    run(lab, file)
    equal(check_trials(lab, 4)[3]["params"]["kind"], "square")
    equal(len(lab.lines("seen")), 8)
    lab.winnow("reproduce", "s/0")
    equal(lab.lines("seen")[-1].split()[1:], next(
        line for line in lab.lines("seen") if line.startswith("0 ")).split()[1:])


def listed_parameters(lab):
    file = write(lab, "open: true\nsearch: {sampler: grid}", args="{size}",
                 space="{size: {int: [1, 2]}, kind: [line, square]}")
    run(lab, file)
    trials = lab.json("trials", "s")
    equal(sorted((t["params"].pop("size"), t["params"]["kind"]) for t in trials),
          [(1, "line"), (1, "square"), (2, "line"), (2, "square")])
    equal({t["number"]: t["params"] for t in trials}, seen(lab))


def without_parameters(lab):
    file = write(lab, "budget: {trials: 2}")
    assert "loss" in lab.winnow("plan", file, "--try").out
    lab.write("train.sh", "echo loss=1")
    equal(run(lab, file).err.count("has no parameters"), 1)
    equal([t.get("params", {}) for t in lab.json("trials", "s")], [{}, {}])
    for command in ("best", "show", "explain"):
        lab.winnow(command, "s")


def script(lab, program, more="budget: {trials: 2}"):
    lab.write("t.sh", program)
    return lab.write("s.yaml", f"""sweep: 1
name: s
command: sh t.sh
objective: {{metric: loss}}
space: open
{more}
""")


def values_that_do_not_fit(lab):
    program = "echo loss=$(winnow suggest x '{int: [%d, %d]}')"
    file = script(lab, program % (0, 9))
    run(lab, file)
    before = lab.json("trials", "s")
    script(lab, program % (20, 29))
    lab.fails("run", file, "--http", "none", status=1, says="pass --continue")
    equal(lab.json("reproduce", "s/0", "--http", "none")["same"], True)
    again = lab.winnow("reproduce", "s/0", "--current", "--http", "none", status=1)
    assert "parameter x" in again.out, again.out
    lab.winnow("confirm", "s", "--current", "--repeats", "2", "--http", "none")
    equal([t["value"] for t in lab.json("trials", "s")], [t["value"] for t in before])
    assert "is not counted: it ran with x=2" in lab.json("show", "s")["warnings"]["values"]
    lab.winnow("enqueue", "s", "x=3")
    result = lab.winnow("resume", "s", "--http", "none")
    used = lab.json("trials", "s")[2]["params"]["x"]
    assert f"trial 2 ran with x={used} instead of 3" in result.out + result.err, result.err


def retries_show_what_the_last_attempt_used(lab):
    run(lab, script(lab, """
if [ $WINNOW_ATTEMPT = 1 ]; then winnow suggest first '{int: [1, 9]}'; exit 1; fi
winnow suggest typo '{float: [1, 2], scale: lg}'
echo loss=$(winnow suggest code '{choice: [007, 1.10]}' --value 007)
""", "budget: {trials: 1}\nrun: {retry: {failed: 1}}"))
    equal(lab.json("trials", "s")[0]["params"], {"code": 7})
    assert "007" in lab.winnow("trials", "s", "-o", "csv").out
    assert "winnow suggest failed" in lab.json("show", "s")["warnings"]["suggest"]
    lab.winnow("replay", "s", "--check")


def analyses_know_branches_and_removed_parameters(lab):
    run(lab, script(lab, """
kind=$([ $WINNOW_TRIAL -lt 12 ] && echo a || echo b)
if [ $(winnow suggest kind '{choice: [a, b]}' --value $kind) = a ]
then echo loss=$(winnow suggest x '{float: [0, 1]}'); else echo loss=2; fi
""", "budget: {trials: 18}\nsearch: {sampler: random}"))
    rows = {row["parameter"]: row for row in lab.json("importance", "s")}
    equal((rows["kind"]["trials"], rows["x"]["when"]), (18, "it is asked for"))
    lab.winnow("edit", "s", "--unset", "space.x")
    assert "noise" not in lab.winnow("best", "s").err


def sweeps_without_a_command_are_not_run(lab):
    file = lab.write("s.yaml", "sweep: 1\nname: s\nobjective: {metric: loss}\n"
                               "space: {x: {int: [1, 9]}}\nbudget: {trials: 3}\n")
    subprocess.run([WINNOW, "ask-tell", file, "--home", lab.home],
                   input=b'{"ask":true}\n{"tell":0,"value":1}\n',
                   cwd=lab.folder, env=lab.env, capture_output=True, check=True)
    for command in (["resume", "s"], ["confirm", "s"], ["reproduce", "s/0"]):
        lab.fails(*command, "--http", "none", status=1, says="has no command")


def refusals(lab):
    for more, says in (("search: {sampler: grid}", "needs its parameters in advance"),
                       ("search: {duplicates: avoid}", "'duplicates: avoid' cannot"),
                       ("wandb: true", "cannot be combined with 'wandb'"),
                       ("enqueue: [{a: 1}]", "only listed parameters"),
                       ("open: false", "contradicts")):
        assert says in lab.winnow("plan", write(lab, f"budget: {{trials: 2}}\n{more}"),
                                  status=2).err


main(views_show_what_was_asked_for, columns_follow_a_remote_agent,
     larger_budgets_keep_the_space,
     killed_coordinator_resumes_with_the_same_values, retry_runs_the_edited_command,
     repeats_enqueue_and_reproduce, listed_parameters, without_parameters, refusals,
     values_that_do_not_fit, retries_show_what_the_last_attempt_used,
     analyses_know_branches_and_removed_parameters, sweeps_without_a_command_are_not_run)

# SPDX-License-Identifier: Apache-2.0
"""Each kind of sweep in each state: the advised commands, typed as printed, continue it."""

import os
import re
import shlex
import signal
import subprocess
import sys
from typing import Any

from commands import LOCAL, Command, Project
from lab import WINNOW, equal, grid, main, wait_for
from terminal import Terminal

TRIALS = 2
OPTUNA = """import optuna, subprocess
def train(trial):
    subprocess.run(["sh", "trial.sh", "s", str(trial.number)], stdout=subprocess.DEVNULL)
    return trial.suggest_float("x", 0, 1)
optuna.create_study(study_name="s").optimize(train, n_trials=2)
"""
# By kind of sweep: the kind of command that starts it, and how the advice names that command.
KINDS = {"file": ("run", None), "grid": ("run", None), "pool": ("pool", None),
         "step": ("workflow", None), "study": ("study", "its Python program"),
         "optuna": ("optuna", "the same winnow optuna command")}
STATES = ["interrupted", "paused", "stopped", "finished"]


def begin(project, kind, state):
    lab = project.lab
    project.add("s")
    lab.write("s.py", OPTUNA)
    if kind != "grid":
        for name in ("s.yaml", "s-flow.yaml"):
            lab.write(name, re.sub(r"( *)search: \{sampler: grid\}", r"\1budget: {trials: 2}",
                                   lab.read(name).replace("int: [1, 2]", "float: [0, 1]")))
    if state == "finished":
        equal(Command(project, KINDS[kind][0], "s").wait(), 0)
        return
    lab.write("gate-s", "")
    command = Command(project, KINDS[kind][0], "s")
    wait_for("a trial", lambda: project.starts("s"))
    command.signal(signal.SIGKILL)
    wait_for("it to be interrupted", lambda: sweep(project)["state"] == "interrupted")
    if state != "interrupted":
        lab.winnow("pause" if state == "paused" else "stop", sweep(project)["id"])
    os.remove(lab.path("gate-s"))


def sweep(project):
    return list(project.sweeps().values())[0]


def first_advice(project):
    """All places agree on it."""
    lab, now = project.lab, sweep(project)
    explained = lab.winnow("explain", now["id"]).out
    if now["state"] == "finished":
        return lab.winnow("resume", now["id"], status=1).err.split(" with ", 1)[1].strip()
    assert now["next"] in lab.winnow("show", now["id"]).out
    assert now["next"] in explained or not now["next"].startswith("winnow"), explained
    return now["next"]


def follow(project, kind, advice):
    """Returns the next advice, if there is one."""
    starter, name = KINDS[kind]
    if name is not None and advice.startswith(name):
        command = Command(project, starter, "s")
        equal(command.wait(), 0, command.output())
        return None
    if advice.startswith("a wider space"):
        advice = f"winnow edit s --set 'space.x={{int: [1, {2 * TRIALS}]}}'"
    err = project.lab.winnow(*shlex.split(advice)[1:]).err
    found = re.search(r"continue with (.*)", err)
    return found and found.group(1)


def case(kind, state):
    def test(lab):
        project = Project(lab, TRIALS)
        try:
            begin(project, kind, state)
            advice = first_advice(project)
            for _ in range(3):
                advice = advice and follow(project, kind, advice)
            equal(advice, None)
            finished = sum(row["trials"]["finished"] for row in lab.json("ls"))
            grows = state == "finished" and KINDS[kind][1] is None
            if (kind, state) == ("optuna", "stopped"):  # That call of optimize has ended.
                equal([row["state"] for row in lab.json("ls")], ["stopped"])
            else:
                assert finished >= (2 * TRIALS if grows else TRIALS), lab.winnow("ls").out
            if kind == "pool":
                agents = {trial["agent"][:6] for trial in lab.json("trials", "s")
                          if trial["state"] == "finished"}
                equal(agents, {"agents"})
            project.expect_no_process()
        finally:
            project.kill()
    test.__name__ = f"{kind}:{state}"
    return test


def edited_file(lab):
    project = Project(lab, TRIALS)
    begin(project, "file", "paused")
    run = ("run", "s.yaml", "--http", "none")
    lab.write("s.yaml", lab.read("s.yaml").replace("trials: 2", "trials: 3"))
    assert "changes to sweep s: budget.trials" in lab.winnow(*run).err
    equal(lab.counts("s")["finished"], 3)

    lab.winnow("enqueue", "s", "x=0.5")
    lab.write("s.yaml", lab.read("s.yaml").replace("[0, 1]", "[0, 2]"))
    assert "'s.yaml' has changed in space" in lab.winnow("resume", "s", "--http", "none").err
    err = lab.winnow(*run).err
    advice = re.search(r"differs in space.*: (winnow edit .*)", err).group(1)
    assert "changed space" in lab.winnow(*shlex.split(advice)[1:]).out

    lab.write("s.yaml", lab.read("s.yaml").replace("trial.sh s", "trial.sh t"))
    advice = re.search(r"differs in command.*: (winnow run .*)", lab.winnow(*run).err).group(1)
    assert "points queued" in lab.winnow(*shlex.split(advice)[1:], "--http", "none").err


def changed_command_is_refused(lab):
    project = Project(lab, TRIALS)
    begin(project, "file", "interrupted")
    lab.write("s.yaml", lab.read("s.yaml").replace("trial.sh s", "trial.sh t"))
    lab.fails("run", "s.yaml", "--http", "none", says=["differs in command", "--new"])


def an_edit_is_not_undone(lab):
    project = Project(lab, TRIALS)
    begin(project, "file", "interrupted")
    lab.winnow("edit", "s", "--set", "budget.trials=3")
    for _ in ("interrupted", "finished"):
        assert "keeps its edit of budget.trials" in lab.winnow("run", "s.yaml", *LOCAL).err
        equal([row["trials"]["finished"] for row in lab.json("ls")], [3])


FILE = """sweep: 1
name: s
command: sh train.sh {x}
objective: {metric: loss, goal: min}
space: {x: [1, 2, 3]}
search: {sampler: grid}
"""
RUN = ("run", "s.yaml", *LOCAL)


def first_run(lab: Any, text: str = FILE, status: int | None = 0) -> None:
    lab.write("train.sh", f"echo $1 >>{lab.path('ran')}; echo loss=$1\n")
    lab.write("s.yaml", text)
    lab.winnow(*RUN, status=status)


def change(lab: Any, old: str, new: str) -> None:
    lab.write("s.yaml", lab.read("s.yaml").replace(old, new))


def ran(lab: Any) -> str:
    return "".join(sorted(lab.read("ran").split()))


def type_advice(lab: Any, said: str) -> None:
    """At most two commands finish the sweep."""
    for _ in range(2):
        found = re.search(r"(?:with|now:) (winnow (?:edit|resume) .*)", said)
        if found:
            words = shlex.split(found.group(1))[1:]
            said = lab.winnow(*words, *(LOCAL if words[0] == "resume" else [])).err
    equal(lab.json("show", words[1])["state"], "finished")


def on_terminal(lab: Any, *answers: str, words: str = "", shell: str = "exec %s",
                status: int = 0) -> str:
    """Gives each answer at the next question, and returns the output."""
    command = shell % f"{shlex.join([WINNOW, *RUN])} {words}"
    terminal = Terminal(["/bin/sh", "-c", command], cwd=lab.folder, env=lab.env)
    return "".join(terminal.converse((b"[C/n] ", b"[c/N] ", b"[y/N] "), answers, status))


def the_question(lab: Any) -> None:
    first_run(lab)
    change(lab, "3]", "3, 4]")
    on_terminal(lab, "\x04", status=2)
    equal((ran(lab), lab.json("show", "s")["revision"]), ("123", 1))
    screen = on_terminal(lab, "what\n", "\n")
    assert re.search(r"space.x: .*3\].* -> .*3, 4\]", screen), screen
    equal(ran(lab), "1234")
    change(lab, "search:", "run: {parallel: 3}\nsearch:")
    assert "leaves nothing to run" in on_terminal(lab, "\n")
    equal(ran(lab), "1234")
    change(lab, "search:", "stop: {pruner: median}\nsearch:")
    assert "leaves nothing to run" in on_terminal(lab, "\n")
    equal(ran(lab), "11223344")


def a_script_never_waits(lab: Any) -> None:
    first_run(lab)
    change(lab, "3]", "3, 4]")
    assert "--continue" in on_terminal(lab, words="--set run.parallel=1")
    screen = on_terminal(lab, shell="%s; exit $?")
    assert "--continue" in screen, screen
    equal(len(lab.json("ls")), 3)


def advice_after_a_new_sweep(lab: Any) -> None:
    first_run(lab)
    change(lab, "3]", "3, 4]")
    said = lab.winnow(*RUN).err
    lab.write("ran", "")
    type_advice(lab, said)
    equal(ran(lab), "4")


def continue_in_a_script(lab: Any) -> None:
    first_run(lab)
    change(lab, "3]", "3, 4]")
    lab.fails(*RUN, "--continue", "--new", status=2, says="not both")
    lab.winnow(*RUN, "--continue")
    change(lab, "min", "max")
    lab.fails(*RUN, "--continue", status=1, says=["cannot continue", "objective.goal"])
    change(lab, "max", "min")
    change(lab, "sh train", "bash train")
    equal(lab.json("plan", "s.yaml")["decision"], "ask")
    lab.winnow(*RUN, "--continue")
    equal(lab.json("plan", "s.yaml")["decision"], "nothing")
    equal((ran(lab), len(lab.json("ls"))), ("1234", 1))
    assert "0 differences" in lab.winnow("replay", "s", "--check").out


def summary_names_gaps(lab: Any) -> None:
    first_run(lab)
    lab.winnow("edit", "s", "--set", "space.x=[4, 5, 6]")
    lab.winnow("enqueue", "s", "x=5")
    lab.winnow("stop", "s/3")
    out = lab.winnow(*RUN).out
    assert "1 trial was cancelled" in out and "outside the edited space" in out, out


def wider_but_budget_used_up(lab: Any) -> None:
    first_run(lab, FILE + "budget: {trials: 3}\n")
    change(lab, "3]", "3, 4]")
    type_advice(lab, lab.winnow(*RUN, "--continue").err)
    lab.winnow(*RUN)
    equal((ran(lab), len(lab.json("ls"))), ("1234", 1))


def stopped_with_the_same_file(lab: Any) -> None:
    first_run(lab, FILE + "budget: {trials: 2}\n")
    change(lab, "trials: 2", "trials: 3")
    lab.winnow("edit", "s", "s.yaml")
    lab.winnow("stop", "s")
    assert "is stopped" in on_terminal(lab, "\n")
    equal((ran(lab), len(lab.json("ls"))), ("123", 1))


def changed_and_changed_back(lab: Any) -> None:
    first_run(lab)
    change(lab, "3]", "3, 4]")
    lab.winnow(*RUN, "--continue")
    change(lab, "3, 4]", "3]")
    assert "changes to sweep s: space.x" in lab.winnow(*RUN).err
    equal((ran(lab), len(lab.json("ls"))), ("1234", 1))


def misspelt_metric(lab: Any) -> None:
    for by_edit in (False, True):
        lab.write("s.yaml", FILE.replace("loss,", "los,").replace("3]", "3, 4, 5, 6]"))
        lab.write("train.sh", "echo loss=$1\n")
        lab.winnow(*RUN, "--new", status=1)
        change(lab, "los,", "loss,")
        if by_edit:
            type_advice(lab, lab.winnow("edit", "s", "s.yaml").err)
        else:
            assert "which had no results" in lab.winnow(*RUN).err
        new, old = lab.json("ls")[:2]
        equal((new["metric"], new["trials"]["finished"], old["state"]), ("loss", 6, "stopped"))
        assert "0 differences" in lab.winnow("replay", "s", "--check").out


def corrected_goal(lab: Any) -> None:
    first_run(lab)
    change(lab, "min", "max")
    advice = re.search(r": winnow (run .*)", lab.winnow(*RUN).err).group(1)
    lab.write("ran", "")
    lab.winnow(*shlex.split(advice), *LOCAL)
    equal(lab.read("ran").split()[0], "3")


def older_sweep_still_runs(lab: Any) -> None:
    project = Project(lab, TRIALS)
    try:
        project.add("s")
        lab.write("gate-s", "")
        lab.winnow(*RUN, "--detach")
        old = sweep(project)["id"]
        change(lab, "trial.sh s", "trial.sh t")
        assert f"winnow stop {old[:8]}" in lab.winnow(*RUN, "--new").err
        on_terminal(lab, "\n", words="--new")
        equal(lab.json("show", old)["state"], "running")
        on_terminal(lab, "y\n", words="--new")
        equal(lab.json("show", old)["state"], "stopped")
    finally:
        project.kill()


def the_sweep_file_is_no_code(lab):
    text = grid("g", 2, 1, "sh train.sh", "project: {path: .}\nbudget: {trials: 1}\n")
    lab.write("p/train.sh", "echo value=1\n")
    path = lab.write("p/g.yaml", text)
    lab.winnow("run", path, "--http", "none")
    lab.write("p/g.yaml", text.replace("trials: 1", "trials: 2"))
    lab.write("p/nohup.out", "progress")
    assert "project" not in lab.winnow("edit", "g", path).out
    lab.write("p/train.sh", "echo value=2\n")
    assert "project (its files)" in lab.winnow("edit", "g", path).out


def old_sweep_gets_no_new_code(lab):
    project = Project(lab, TRIALS)
    begin(project, "file", "interrupted")
    old = sweep(project)["id"]
    lab.write("trial.sh", lab.read("trial.sh") + "# edited\n")
    project.add("t")
    for words, reason in [(["t.yaml"], "'trial.sh'"), (["s.yaml", "--new"], "of that name")]:
        err = lab.winnow("run", *words, *LOCAL).err
        assert reason in err and f"winnow resume {old[:8]}" in err, err
    assert "interrupted" not in lab.winnow("run", "t.yaml", "--new", *LOCAL).err
    equal(lab.counts(old)["finished"], 0)


def pool_is_absent(lab):
    project = Project(lab, TRIALS)
    project.add("s")
    equal(Command(project, "pool", "s").wait(), 0)
    assert "pool" in lab.winnow("reproduce", "s/0", "--http", "none", status=None).err
    lab.winnow("enqueue", "s", "x=1")
    os.remove(lab.path("site"))
    assert "its trials run here" in lab.winnow("resume", "s", "--http", "none").err


if subprocess.run([sys.executable, "-c", "import optuna"], capture_output=True).returncode != 0:
    print("skipped: python3-optuna is not installed")
    del KINDS["optuna"]
TESTS = [*(case(kind, state) for kind in KINDS for state in STATES), edited_file,
         changed_command_is_refused, an_edit_is_not_undone, the_sweep_file_is_no_code,
         old_sweep_gets_no_new_code, pool_is_absent, the_question, a_script_never_waits,
         continue_in_a_script, wider_but_budget_used_up, stopped_with_the_same_file,
         changed_and_changed_back, misspelt_metric, corrected_goal, older_sweep_still_runs,
         advice_after_a_new_sweep, summary_names_gaps]
main(*(test for test in TESTS if "".join(sys.argv[1:]) in test.__name__))

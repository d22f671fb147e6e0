# SPDX-License-Identifier: Apache-2.0
"""Each kind of sweep in each state: the advised commands, typed as printed, continue it."""

import os
import re
import shlex
import signal
import subprocess
import sys

from commands import LOCAL, Command, Project
from lab import equal, grid, main, wait_for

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
    lab.fails("run", "s.yaml", "--http", "none",
              says=["keep the edit with winnow resume s,", "winnow edit s s.yaml,"])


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
         old_sweep_gets_no_new_code, pool_is_absent]
main(*(test for test in TESTS if "".join(sys.argv[1:]) in test.__name__))

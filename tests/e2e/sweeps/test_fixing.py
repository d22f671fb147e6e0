# SPDX-License-Identifier: Apache-2.0
"""Trials fail, the user fixes the program, and runs the file again."""

import os
import re
import shlex
import signal
from collections.abc import Callable

from commands import KINDS, Project
from lab import WINNOW, Lab, equal, main, wait_for
from terminal import Terminal

FIXED = 'echo "$1 $2" >>"$LAB/starts"; echo value=$2\n'
BUG = '[ $2 -gt 2 ] || { echo "KeyError: momentum" >&2; exit 1; }\n'
RUN = KINDS["run"]("s")
QUESTION = b"Retry the 2 failed trials? [Y/n] "


def add_sweep(project: Project, in_place: bool = True) -> None:
    project.add("s")
    if in_place:
        project.lab.write("s.yaml", project.lab.read("s.yaml").replace("code: [trial.sh]\n", ""))


def fail_and_fix(lab: Lab, kind: str, state: str = "finished") -> Project:
    """Of four points, the first two fail."""
    project = Project(lab, 4)
    add_sweep(project, in_place=kind != "code")
    if kind == "frozen":
        lab.write("s.yaml", lab.read("s.yaml") + "project: {freeze: true}\n")
    start = KINDS["pool" if kind == "pool" else "run"]("s")
    if state == "paused":
        lab.write("s.yaml", lab.read("s.yaml").replace("1s}", "1s, parallel: 1}")
                  + "budget: {failures: {first: 2}}\n")
    lab.write("trial.sh", BUG + FIXED)
    err = lab.winnow(*start, status=int(state == "paused")).err
    equal(lab.state("s"), state)
    if state == "finished":
        assert "2 of 4 trials failed: exit status 1: KeyError: momentum" in err, err
        equal((err.count("KeyError"), err.count("winnow retry s")), (1, 1), err)
        assert "has changed" not in lab.winnow(*start).err
    lab.write("trial.sh", FIXED)
    return project


def expect_each_point_once(project: Project) -> None:
    equal((project.lab.state("s"), sorted(project.starts("s"))), ("finished", list("1234")))
    project.lab.check_replay()
    project.expect_no_process()


def advice(kind: str, state: str) -> Callable[[Lab], None]:
    def test(lab: Lab) -> None:
        project = fail_and_fix(lab, kind, state)
        agreed = ["--continue"] * (state == "finished")
        err = lab.winnow("run", "s.yaml", "--http", "none", *agreed).err
        assert state == "paused" or "--new" not in err, err
        for pattern in ("failed trials: winnow (.*)", "continue with winnow (.*)"):
            err = lab.winnow(*shlex.split(re.findall(pattern, err)[0])).err
        expect_each_point_once(project)
    test.__name__ = f"advice:{kind}:{state}"
    return test


def in_terminal(lab: Lab, answer: bytes, shell: str = "exec %s",
                words: str = "run s.yaml") -> bytes:
    command = shell % f"{shlex.quote(WINNOW)} {words} --http none"
    terminal = Terminal(["/bin/sh", "-c", command], cwd=lab.folder, env=lab.env)
    while terminal.read():
        if terminal.output.endswith(QUESTION):
            os.write(terminal.fd, answer)
        elif terminal.output.endswith(b"start a new sweep? [c/N] "):
            os.write(terminal.fd, b"c\n")
    return terminal.finish().encode()


def question(kind: str, state: str) -> Callable[[Lab], None]:
    def test(lab: Lab) -> None:
        project = fail_and_fix(lab, kind, state)
        if state == "finished":
            assert QUESTION not in in_terminal(lab, b"\n", "%s; exit $?", "run s.yaml --continue")
            assert QUESTION in in_terminal(lab, b"n\n")
            equal(lab.counts("s")["failed"], 2)
        assert QUESTION in in_terminal(lab, b"\n")
        expect_each_point_once(project)
        err = lab.winnow("run", "s.yaml", "--http", "none").err
        assert "--new" not in err and (state == "finished" or "changed" not in err), err
    test.__name__ = f"question:{kind}:{state}"
    return test


def resume_asks_too(lab: Lab) -> None:
    project = fail_and_fix(lab, "run", "paused")
    assert QUESTION in in_terminal(lab, b"\n", words="resume s")
    expect_each_point_once(project)


def snapshot_without_results_is_updated(lab: Lab) -> None:
    project = fail_and_fix(lab, "pool", "paused")
    lab.write("trial.sh", FIXED.replace("value=", "value=1"))
    err = lab.winnow(*KINDS["pool"]("s")).err
    assert "updated the sweep's snapshot" in err and "keeps using" not in err, err
    equal([trial.get("value") for trial in lab.json("trials", "s")], [None, None, 13, 14])
    project.expect_no_process()


def snapshot_with_results_is_kept(lab: Lab) -> None:
    project = Project(lab, 5)
    project.add("s")
    lab.write("s.yaml", lab.read("s.yaml").replace("1s}", "1s, parallel: 1}"))
    lab.write("trial.sh", BUG + FIXED + "[ $2 != 3 ] || winnow pause s\n")
    run = lab.start(*RUN)
    wait_for("the result", lambda: project.state("s") == "paused" and lab.counts("s")["finished"])
    run.signal(signal.SIGINT)
    run.wait()
    lab.write("trial.sh", "echo value=0\n")
    assert "--continue" in lab.winnow(*RUN, status=1).err
    err = lab.winnow("resume", "s", "--http", "none").err
    assert "keeps using its snapshot" in err and "program has changed" not in err, err
    equal([trial.get("value") for trial in lab.json("trials", "s")], [None, None, 3, 4, 5])


def removed_value_is_not_retried(lab: Lab) -> None:
    Project(lab, 0)
    text = ("sweep: 1\nname: s\ncommand: sh trial.sh s {x}\nobjective: {metric: value}\n"
            "space: {x: {choice: [%d, 3]}}\nsearch: {sampler: grid}\n")
    lab.write("trial.sh", BUG + FIXED)
    for value in (2, 4):
        lab.write("s.yaml", text % value)
        lab.winnow(*RUN, *["--continue"] * (value == 4))
    equal(lab.winnow("retry", "s").out, "s finished: no trial to retry\n")


def every_trial_fails(lab: Lab) -> None:
    Project(lab, 2).add("s")
    lab.write("trial.sh", BUG)
    assert "2 of 2 trials failed: exit status 1: KeyError" in lab.winnow(*RUN, status=1).err
    lab.write("s.yaml", lab.read("s.yaml").replace("{x}", "3"))
    lab.winnow("edit", "s", "s.yaml")
    assert "failed trials: winnow retry s" in lab.winnow(*RUN, status=1).err


def sampler_returns_to_a_repaired_choice(lab: Lab) -> None:
    project = Project(lab, 0)
    text = ("sweep: 1\nname: s\ncommand: sh trial.sh s {n} {x}\nobjective: {metric: value}\n"
            "space: {x: {float: [0.1, 0.9]}, n: [2, 3, 4, 5]}\nsearch: {seed: 1}\n"
            "run: {parallel: 1}\nbudget: {trials: %d}\n")
    fixed = FIXED.replace("value=$2", "value=$2$3")
    for script, trials in [(BUG + fixed, 20), (fixed, 50)]:
        lab.write("trial.sh", script)
        lab.write("s.yaml", text % trials)
        lab.winnow(*RUN, "--continue")
    assert project.starts("s").count("2") >= 8, project.starts("s")
    lab.check_replay()


def edited_while_running(lab: Lab) -> None:
    add_sweep(Project(lab, 3))
    lab.write("trial.sh", FIXED)
    lab.winnow(*RUN)
    assert "code changed" not in lab.winnow("best", "s").err
    lab.write("next", FIXED)
    # The project is packaged while the first trials run.
    packaged = "winnow show s -o json | grep -q winnow.project.hash"
    lab.write("trial.sh", FIXED + "[ $2 = 1 ] || exit 0\n"
              f"until {packaged}; do sleep 0.02; done; mv next trial.sh; sleep 2\n")
    lab.winnow(*RUN, "--new")
    assert "code changed" in lab.winnow("best", "s").err


ROWS = [("run", "finished"), ("run", "paused"), ("pool", "finished"), ("pool", "paused"),
        ("code", "finished"), ("frozen", "finished"), ("frozen", "paused")]
main(*(question(*row) for row in ROWS), *(advice(*row) for row in ROWS), every_trial_fails,
     sampler_returns_to_a_repaired_choice, edited_while_running, resume_asks_too,
     removed_value_is_not_retried, snapshot_without_results_is_updated,
     snapshot_with_results_is_kept)

# SPDX-License-Identifier: Apache-2.0
"""Results of other code or data count only if the user agrees."""

from lab import Lab, equal, main

SWEEP = """sweep: 1
name: s
command: sh train.sh {x}
objective: {metric: loss}
space: {x: {float: [0.1, 0.9]}}
"""
SCRIPT = "echo $1 >>curve.csv; echo $1 >data/seen.csv; echo loss=$(cat %s)\n"


def run(lab: Lab, keys: str, trials: int, *options: str, status: int = 0) -> str:
    sweep = lab.write("p/sweep.yaml", f"{SWEEP}{keys}\nbudget: {{trials: {trials}}}\n")
    return lab.winnow("run", sweep, "--http", "none", *options, status=status).err


def values(lab: Lab) -> list[float]:
    return [trial["value"] for trial in lab.json("trials", "s")]


def check_changes(lab: Lab, keys: str) -> None:
    lab.write("p/iris.csv", "1")
    lab.write("p/data/labels", "2")
    lab.write("p/train.sh", SCRIPT % "iris.csv")
    run(lab, keys, 1)
    lab.write("p/plot.sh", "")
    lab.write("p/export.csv", "")
    run(lab, keys, 2)
    for trials, path, text in ((3, "iris.csv", "3"), (4, "train.sh", SCRIPT % "data/labels"),
                               (5, "data/labels", "5")):
        lab.write("p/" + path, text)
        said = run(lab, keys, trials, status=1)
        assert f"('{path}')" in said and "--continue" in said and "--new" in said, said
        run(lab, keys, trials, "--continue")
        run(lab, keys, trials)
    equal(sorted(values(lab)), [1, 1, 2, 3, 5])
    lab.write("p/data/labels", "6")
    run(lab, keys, 1, "--new")
    equal(values(lab), [6])


def test_in_place(lab: Lab) -> None:
    check_changes(lab, "")


def test_frozen(lab: Lab) -> None:
    check_changes(lab, "project: {freeze: true}")


def test_without_a_package(lab: Lab) -> None:
    check_changes(lab, "project: {copy: false, package: false}")


def test_more_trials_for_init_are_no_answer(lab: Lab) -> None:
    line = ("--http", "none", "sh", "train.sh", "0.1..0.9")
    lab.write("p/train.sh", "echo val_loss=0\n")
    lab.folder, top = lab.path("p"), lab.folder
    lab.winnow("init", "--run", "--yes", "--trials", "2", *line)
    lab.write("train.sh", "echo val_loss=$1\n")
    said = lab.winnow("init", "--run", "--yes", "--trials", "3", *line, status=1).err
    assert "--continue" in said, said
    lab.folder = top


main(test_in_place, test_frozen, test_without_a_package, test_more_trials_for_init_are_no_answer)

# SPDX-License-Identifier: Apache-2.0
"""After init --try, trials are isolated or run alone, and the user's earlier model survives."""

import pathlib
from typing import Any, Callable

from lab import equal, main

PYTHON = """import argparse, json, os, pathlib, shutil
parser = argparse.ArgumentParser()
parser.add_argument("--lr", type=float, default=0.01)
weights = repr(parser.parse_args().lr)
out = pathlib.Path(os.environ["OUT"])
model = out / "model.pt"
"""
SAVE = "model.write_text(weights); print('val_loss=' + model.read_text())"
CLEAR = "shutil.rmtree(out); out.mkdir(); " + SAVE
RESULT = "(out / 'metrics.json').write_text(json.dumps({'val_loss': float(weights)}))"
SHELL = 'echo "${1#--lr=}" >"$OUT/model.pt"; echo "val_loss=$(cat "$OUT/model.pt")"'
COPIES, ALONE = "its own copy", "in place, one at a time"

# name: (code, its output directory from repo/src, other files there, how trials run)
CELLS = {
    "beside": (SAVE, "../out", 0, COPIES),
    "result_beside": (RESULT, "../out", 0, COPIES),
    "linked": (SAVE, "../out", 1500, COPIES),
    "linked_cleared": (CLEAR, "../out", 1500, COPIES),
    "outside_cleared": (CLEAR, "../../out", 0, ALONE),
    "outside_shell": (SHELL, "../../out", 0, ALONE),
    "also_inside": ("open('last.pt', 'w').close(); " + SAVE, "../../out", 0, ALONE),
}


def prepare(lab: Any, code: str, out: str) -> pathlib.Path:
    lab.write("repo/.git", "")
    lab.write("repo/src/train.py", PYTHON + code)
    lab.write("repo/src/train.sh", code)
    lab.write("repo/src/last.pt", "earlier")
    model = pathlib.Path(lab.path("repo/src"), out, "model.pt").resolve()
    model.parent.mkdir()
    model.write_text("earlier")
    lab.env["OUT"] = out
    return model


def init(lab: Any, *command: str, status: int = 0) -> str:
    process = lab.start("init", "--try", *command, within=("env", "-C", "repo/src"))
    equal(process.wait(), status, process.err())
    return str(process.err())


def cell(name: str, code: str, out: str, others: int, how: str) -> Callable[[Any], None]:
    def check(lab: Any) -> None:
        model = prepare(lab, code, out)
        for number in range(others):
            model.with_name(str(number)).touch()
        command = "sh train.sh --lr=0.01" if code == SHELL else "python3 train.py"
        said = init(lab, *command.split())
        assert how in said and (how == COPIES or str(model.parent) in said), said
        equal(model.read_text(), "earlier")
        assert how in lab.winnow("plan", "repo/src/sweep.yaml").out
        lab.winnow("run", "repo/src/sweep.yaml", "--set", "budget.trials=2", "--http", "none")
        equal([t["value"] == t["params"]["lr"] for t in lab.json("trials", "last")], [True] * 2)
        if code == SAVE:
            lab.winnow("reproduce", "last/0", "--current", "--http", "none")
        src = pathlib.Path(lab.path("repo/src"))
        equal(model.read_text() == "earlier", how == COPIES)
        for file in model, src / "last.pt":
            versions = [file, *src.glob(f".winnow/backup-*/**/{file.name}")]
            equal([version.read_text() for version in versions].count("earlier"), 1, file)
    check.__name__ = name
    return check


def help_runs_in_a_copy(lab: Any) -> None:
    model = prepare(lab, SAVE, "../../out")
    lab.write("repo/src/train.py", """import os
for path in "last.pt", "new.pt", "../../out/model.pt":
    os.system("echo new >" + path)
""" + PYTHON.replace("default=0.01", "default=0.01, help='in ' + os.getcwd()") + SAVE)
    process = lab.start("init", "python3", "train.py", within=("env", "-C", "repo/src"))
    equal(process.wait(), 0, process.err())
    equal([model.read_text(), lab.read("repo/src/last.pt")], ["earlier"] * 2)
    equal(sorted(path.name for path in pathlib.Path(lab.path("repo/src")).iterdir()),
          ["last.pt", "sweep.yaml", "train.py", "train.sh"])
    text = lab.read("repo/src/sweep.yaml")
    assert "freeze: true" in text and "winnow-try" not in text, text


def installed_packages_stay(lab: Any) -> None:
    files = ["env/bin/tool", "user/lib/python3.12/site-packages/tool.py"]
    paths = [lab.write(name, "old") for name in files]
    lab.write("env/pyvenv.cfg", "")
    prepare(lab, f"for path in {paths}: open(path, 'w').write('new')\n" + SAVE, "../out")
    init(lab, "python3", "train.py")
    equal([lab.read(name) for name in files], ["new"] * 2)


def a_failed_trial_is_undone(lab: Any) -> None:
    model = prepare(lab, SAVE + "; exit(1)", "../../out")
    init(lab, "python3", "train.py", status=1)
    equal(model.read_text(), "earlier")


main(help_runs_in_a_copy, installed_packages_stay,
     a_failed_trial_is_undone, *(cell(name, *row) for name, row in CELLS.items()))

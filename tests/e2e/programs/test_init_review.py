# SPDX-License-Identifier: Apache-2.0
"""The review of `winnow init`, on a pseudo-terminal."""

import os
import shlex
import signal
from typing import Any

from lab import WINNOW, equal, main
from terminal import Terminal

TRAIN = """import argparse
p = argparse.ArgumentParser()
%s
a = p.parse_args()
%s
"""
LR = "p.add_argument('--lr', type=float, default=0.01)\n"
CITIES = "p.add_argument('-n', '--cities', type=int, required=True)\n"
SCORES = "print(f'precision={a.lr} recall={1 - a.lr} score={2 * a.lr}')"
LOSS = "print('val_loss=%s' % len(str(vars(a))))"
PROMPTS = (b"accepts> ", b"which> ", b"max> ")


def converse(lab: Any, words: str, *answers: str, status: int = 0,
             shell: str = "exec %s") -> list[str]:
    """Gives each answer at the next prompt. Returns the output between the answers."""
    command = shell % f"{shlex.quote(WINNOW)} init --force {words}"
    terminal = Terminal(["/bin/sh", "-c", command], cwd=lab.folder, env=lab.env)
    return terminal.converse(PROMPTS, answers, status)


def has(text: str, *parts: str) -> None:
    assert all(part in text for part in parts), text


def objective(lab: Any) -> None:
    lab.write("train.py", TRAIN % (LR, SCORES))
    for answers, chosen, is_marked in (
            (("2\n", "\n"), "recall, goal: max, read: last", False),
            (("3 min best\n", "\n"), "score, goal: min, read: best", False),
            (("min\n", "max nothing\n", "min recall\n", "1\n", "\n"),
             "precision, goal: max", False),
            (("3\n", "\n", "y\n", "min\n", "Yes\n"), "score, goal: min", False),
            (("\n",), "precision, goal: max", False),
            (("\x04",), "precision, goal: max", True)):
        screens = converse(lab, "--try python3 train.py", *answers)
        has(screens[0], "1 (*)? precision  0.01      precision=0.01 recall=0.99",
            "Maximise precision (now 0.01).", "2 ( )  recall     0.99")
        has(lab.read("sweep.yaml"), "metric: " + chosen)
        equal("CHECK" in lab.read("sweep.yaml"), is_marked)


def settings(lab: Any) -> None:
    lab.write("train.py", TRAIN % (LR + CITIES + """p.add_argument('--fast', action='store_true')
p.add_argument('--kind', default='a')""", LOSS))
    screens = converse(lab, "python3 train.py -n 50 --fast", "9\n", "2 what\n", "5\n", "3 0.5..9\n",
                       "2 3 4\n", "3 10 .. 20 linear 5 a, b trials 17\n", "\n")
    equal([len(screen.splitlines()) for screen in screens[1:5]], [3] * 4, screens)
    has(lab.read("sweep.yaml"), "train.py -n {cities} {--fast} --kind={kind}\n",
        "cities: {int: [10, 20]}", "kind: {choice: [a, b], guess: a}", "guess: true", "trials: 17")
    lab.winnow("plan", "sweep.yaml")


def budget_and_lists(lab: Any) -> None:
    lab.write("train.py", TRAIN % (LR + CITIES + "p.add_argument('--out', default='o')", LOSS))
    screens = converse(lab, "python3 train.py -n 50", "trials 0\n", "time 2\n", "time 2h\n",
                       "2,3 trials 7\n", "y\n")
    has(screens[0], "Run 60 trials.", "Also: 4 out")
    has(screens[3], "Run trials within 2h.")
    has(lab.read("sweep.yaml"), "budget: {trials: 7, time: 2h}", "train.py -n {cities}\n")


def halving_for_a_short_time(lab: Any) -> None:
    lab.write("train.py", TRAIN % (LR + "p.add_argument('--epochs', type=int, default=20)", """
import time; time.sleep(0.3)
for epoch in range(1, a.epochs + 1): print(f"epoch={epoch} val_loss={a.lr + 1 / epoch}")"""))
    for ranges, budget, pruner in (("", "time 10ms", "halving, max: 20"),
                                   ("--epochs 10..30", "time 10ms", "halving, max: epochs"),
                                   ("", "time 10ms trials 5", "auto"), ("", "time 100h", "auto")):
        converse(lab, f"--try python3 train.py --lr 0.01..1 {ranges}", budget + "\n", "\n")
        has(lab.read("sweep.yaml"), f"stop: {{pruner: {pruner}}}")


def interrupted_training(lab: Any) -> None:
    """One epoch, which is not flushed. A second run would never reach the review."""
    log = "with open('gol'[::-1] + '.csv', 'w') as f: f.write('epoch,v' + 'al_auc\\n1,0.7\\n')"
    for code, answers, sentence, written in (
            ("", (), "train_acc at the last step (now 0.25)", "metric: train_acc"),
            ("", ("min final\n",), "final at the last step (no value", "metric: final"),
            (log, (), "Maximise val_auc", "csv: log.csv")):
        lab.write("train.py", TRAIN % (LR, code + """
print('cca_niart'[::-1] + '=0.25', 'and so on ' * 9 + 'to the end')
import time; time.sleep(3600)"""))
        terminal = Terminal([WINNOW, "init", "--force", "--try", "python3", "train.py"],
                            (24, 200), cwd=lab.folder, env=lab.env)
        terminal.expect("Ctrl-C continues with: train_acc 0.25")
        terminal.type("\n")
        terminal.process.send_signal(signal.SIGINT)  # typing it would discard the Enter
        screens = terminal.converse(PROMPTS, (*answers, "\n"))
        has(screens[-2], sentence, "60 trials of at least", "to the end")
        has(lab.read("sweep.yaml"), written, "pruner: auto")


def help_is_read_once(lab: Any) -> None:
    os.chmod(lab.write("bin/solver", f"#!/bin/sh\necho x >>{lab.path('starts')}\n"
                       "printf 'Options:\\n  --lr LR  rate (default: 0.1)\\n'\n"), 0o755)
    lab.env["PATH"] = lab.path("bin") + os.pathsep + lab.env["PATH"]
    converse(lab, "solver", "max Top score\n", "1 0.1,0.2\n", "\n")
    has(lab.read("sweep.yaml"), "metric: Top score, goal: max", "choice: [0.1, 0.2]")
    equal(lab.lines("starts"), ["x"])


def no_known_hyperparameter(lab: Any) -> None:
    lab.write("train.py", TRAIN % (CITIES + "p.add_argument('--restart', type=int, default=9)",
                                   LOSS))
    converse(lab, "python3 train.py -n 50", "\x04", status=2)
    converse(lab, "python3 train.py -n 50", "\x03", status=-signal.SIGINT)
    assert not os.path.exists(lab.path("sweep.yaml"))
    screens = converse(lab, "--try python3 train.py -n 50", "\n", "3\n", "\n")
    has(screens[0], "2 [ ]  cities", "Nothing is ticked")
    assert "no parameters" not in screens[0], screens[0]
    has(lab.read("sweep.yaml"), "train.py -n 50 --restart={restart}\n")
    has(converse(lab, "--yes python3 train.py -n 50")[0], "[x]? cities")
    has(lab.read("sweep.yaml"), "CHECK: should --cities be searched?")
    lab.write("c.json", '{"cities": 50, "restart": 9}')
    lab.write("train.py",
              "import json\nprint('val_loss=%s' % json.load(open('c.json'))['restart'])")
    converse(lab, "--try python3 train.py", "2\n", "\n")
    equal(list(lab.json("plan", "sweep.yaml")["samples"][0]["params"]), ["restart"])


def scripts_are_asked_only_about_the_objective(lab: Any) -> None:
    lab.write("train.py", TRAIN % (LR, LOSS))
    has(converse(lab, "python3 train.py", shell="%s; exit")[0], "[x]  lr")
    converse(lab, "python3 train.py </dev/null")
    lab.write("train.py", TRAIN % (LR, SCORES))
    converse(lab, "--try python3 train.py", "\n", shell="%s; exit")
    converse(lab, "--try --yes python3 train.py", shell="%s; exit")


def many_options_fit_the_screen(lab: Any) -> None:
    lab.write("train.py", TRAIN % (LR + """for i in range(100):
    p.add_argument(f'--knob{i}', type=int, default=3, help='word ' * 30)""", LOSS))
    screens = converse(lab, "python3 train.py", "all\n", "102\n", "\n")
    for lines in screens[0].splitlines(), screens[2].splitlines()[2:]:
        assert len(lines) <= 24 and max(map(len, lines)) < 80, lines
    has(screens[1], "102 [ ]  knob99")
    has(screens[2], "102 [x]  knob99")


main(objective, settings, budget_and_lists, halving_for_a_short_time, interrupted_training,
     help_is_read_once, no_known_hyperparameter,
     scripts_are_asked_only_about_the_objective, many_options_fit_the_screen)

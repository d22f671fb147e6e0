# SPDX-License-Identifier: Apache-2.0
"""`winnow init --run` finds the right winner or says that it guessed, and a changed line
edits its sweep or makes another one."""

import re
import shlex
import subprocess

from lab import WINNOW, equal, main
from terminal import Terminal

HEAD = """import argparse, json
p = argparse.ArgumentParser()
p.add_argument("--n", type=int, default=1)
p.add_argument("--lr", type=float, default=0.01)
p.add_argument("--fold", type=int, default=0)
p.add_argument("--dataset", default="a")
p.add_argument("--amp", action="store_true")
a = p.parse_args()
"""


def run(lab, words, status=0):
    return lab.winnow("init", "--run", "--http", "none", *shlex.split(words), status=status)


def best(lab, sweep="last"):
    return lab.json("best", sweep)


def winners(lab):
    """In each program, --n 2 is best."""
    for body, value, is_guess in (
            ("print('Accuracy: %.4f' % [0, .9555, .9645][a.n])\n"
             "def classification_report(): return '\\n    accuracy    0.96    2000'\n"
             "print(classification_report())", 0.9645, False),
            ("for e, x in enumerate([0, [.6, .3, .8], [.9, .5, .4]][a.n], 1):\n"
             "    print({'eval_loss': x, 'epoch': e})\n"
             "open('model.txt', 'w').close()\n"
             "print(f'***** eval metrics *****\\n  eval_loss = {x}')", 0.4, False),
            ("for e in range(6): print(f'epoch={e} val_loss_step={a.n + e}')\n"
             "print(f'val_loss_epoch={3 - a.n}')", 1, False),
            ("print(f'standard_error: {a.n / 10}\\naccuracy: {a.n / 4}')", 0.5, False),
            ("print(f'precision: {a.n / 4}\\nrecall: {1 / a.n}')", 0.5, True)):
        lab.write("t.py", HEAD + body)
        result = run(lab, "--force --new python3 t.py --n 1,2")
        equal((best(lab)["params"], best(lab)["value"]), ({"n": 2}, value), body)
        equal("CHECK" in result.err, is_guess, body)
        assert "(*)" not in result.err, result
    command, = (line.partition(": winnow ")[2] for line in result.err.splitlines()
                if "To rank by another" in line)
    equal(lab.json(*command.split())["params"], {"n": 1})


def an_unknown_goal_stops(lab):
    lab.write("t.py", HEAD + "print(f'win_rate: {a.n / 4}')")
    assert "'win_rate' better?" in run(lab, "python3 t.py --n 1,2", status=1).err
    lab.write("t.py", HEAD + "for i in range(9): print(f'Iter={i} Train={9 - i} Test={a.n + i}.5')")
    assert "'Test' better?" in run(lab, "--force python3 t.py --n 1,2", status=1).err


def any_printed_number_can_be_chosen(lab):
    """In each program, --n 2 gives the highest number, 45.5."""
    for line, name in (("{a.n * 9} of 40 correct on test set ({x}).", "correct_on_test_set"),
                       ("Test RMSE: SGD 88.7, explicit {x}", "explicit"),
                       ("{a.n}.5 MiB transferred ({x} MiB/sec)", "MiB_transferred")):
        lab.write("t.py", HEAD + "x = [0, 7.25, 45.5, 0.5][a.n]\n"
                  f"print(f'version 1.2.3, 10:20:30.5\\n{line}\\ntime: 0.25 s')")
        for values in "1,2", "1,2,3":  # the changed line keeps the answer
            terminal = Terminal([WINNOW, "init", "--run", "--new", "--http", "none", "--name", name,
                                 "python3", "t.py", "--n", values], cwd=lab.folder, env=lab.env)
            if values == "1,2":
                question = terminal.expect("> ")
                assert "version" not in question, question
                terminal.type(re.search(rf"(\d+) \( \) +\w*{name} ", question)[1] + " max\n")
            terminal.finish()
            equal((best(lab)["params"], best(lab)["value"]), ({"n": 2}, 45.5), line)


def a_chosen_number_is_not_confused(lab):
    lab.write("t.py", HEAD + "print('The cost is 7.5 now\\nThe cost is 3 now\\ntime: 0.25 s')\n"
              "print('It needs', ['', '900.5 KiB', '1.5 MiB'][a.n], 'of it')")
    terminal = Terminal([WINNOW, "init", "--run", "--http", "none", "python3", "t.py", "--n",
                         "1,2"], cwd=lab.folder, env=lab.env)
    question = terminal.expect("> ")
    assert "7.5" not in question, "a pattern for it would read 3: " + question
    terminal.type(re.search(r"(\d+) \(.\) +It_needs ", question)[1] + " min\n")
    assert "is in KiB in trial" in terminal.finish()


def a_speed_is_offered(lab):
    lab.write("t.py", HEAD + "print(f'Nodes searched  : 9\\nNodes/second    : {a.n}00')")
    terminal = Terminal([WINNOW, "init", "--run", "--http", "none", "python3", "t.py", "--n",
                         "1,2"], cwd=lab.folder, env=lab.env)
    terminal.type(re.search(r"(\d+) \( \) +Nodes/second ", terminal.expect("> "))[1] + " max\n")
    terminal.finish()
    equal((best(lab)["value"], "parallel: 1" in lab.read("sweep.yaml")), (200, True))


def other_units_are_noticed(lab):
    for first, second, value in (("150MiB/s", "3000KiB/s", 150 << 20), ("1 byte", "2 bytes", 2),
                                 ("900 kB", "1.5 MB", 1.5e6), ("9 best", "8 bad", 9),
                                 ("900 bytes", "1 KiB", 1024), ("2 Gbps", "900 Mbps", 2e9),
                                 ("900ms", "1 s", 1), ("2.0s/it", "1.5it/s", None),
                                 ("9 Mbit/s", "2 MB/s", None)):
        lab.write("t.py", HEAD + f"print('BW=' + ['', '{first}', '{second}'][a.n])")
        result = run(lab, "--force --new --maximize BW python3 t.py --n 1,2")
        equal("the best trial may be wrong" in " ".join(result.out.split()), not value, result)
        assert value in (None, best(lab)["value"]), (first, second, best(lab))


def options_are_found_in_the_executable(lab):
    for option, is_doubted in ("--field-separator", False), ("--field-separato", True):
        lab.write("t.c", '#include <stdio.h>\nconst char *option = "field-separator";\n'
                  'int main(void) { puts("val_loss=1"); }')
        subprocess.run(["cc", lab.path("t.c"), "-o", lab.path("prog")], check=True)
        result = lab.winnow("init", "--try", "-o", "-", "./prog", option, "1,2")
        equal("Could not confirm" in result.err, is_doubted, result)
        lab.write("t.py", "import sys\nprint('val_loss:', sys.argv.count('--field-separator'))")
        result = lab.winnow("init", "--try", "-o", "-", "python3", "t.py", option, "1,2")
        equal("Could not confirm" in result.err, is_doubted, result)


def the_summary_of_all_runs_decides(lab):
    lab.write("t.py", HEAD + """curve = [[], [40, 50, 60, 63], [50, 70, 62, 58]][a.n]
for run in 1, 2, 3:
    for epoch, valid in enumerate(curve, 1):
        print(f"Run: {run}, Epoch: {epoch}, Valid: {valid + run / 4:.2f}%, Test: {valid - 1.5}%")
    print(f"Highest Valid: {max(curve) + run / 4:.2f}")
print(f"All runs:\\nHighest Valid: {max(curve) + 0.5:.2f} ± 0.25")
""")
    run(lab, "python3 t.py --n 1,2")
    equal((best(lab)["params"], best(lab)["value"]), ({"n": 2}, 70.5))


def validation_beats_what_follows(lab):
    """In each program, --n 2 is best on the validation data, and --n 1 on all else."""
    for body in ("for e in range(4):\n"
                 "    for part, x in ('Validation', a.n / 4 - .3 + e / 10), ('Test', 1 / a.n):\n"
                 "        print(part + ':\\nP @5: 0.25\\nMean reciprocal', 'rank: %.2f' % x)\n"
                 "print(a.n / 1000)",
                 *("for e in range(4):\n"
                   "    for part, x in ('Validation', a.n / 4 - .3 + e / 10), ('Test', 1 / a.n):\n"
                   "        print(part + ':\\nP @5: 0.25')\n"
                   f"        print('{name}: %.2f' % x)"
                   for name in ("Mean reciprocal rank", "auc")),
                 "print(f'Valid score: accuracy={a.n / 4}, recall=0.25\\n   accuracy  recall')\n"
                 "for k in range(3): print(f'{k}  {1 / a.n - k / 8:.6f}  0.1250')"):
        lab.write("t.py", HEAD + body)
        run(lab, "--force --new python3 t.py --n 1,2")
        equal((best(lab)["params"], best(lab)["value"]), ({"n": 2}, 0.5), body)


def advice_ranks_by_a_result(lab):
    for body, rival in (
            ("for k in range(3): print(f'auc on fold {k} is 0.{k + a.n}')\n"
             "print(f'auc={a.n / 4}\\nwidth=2.5')", None),
            ("for k in range(3):\n"
             "    for e in range(4): print(f'epoch {e}: Accuracy: {e + k + a.n}/17')\n"
             "print(f'cv precision: {a.n / 4}\\ncv recall: {1 / a.n}')", "recall"),
            ("for k in range(3): print(f'Test set (epoch 4): Accuracy: {k + a.n}/17')\n"
             "print(f'validation acc: {a.n / 4}\\nval_width: {a.n}.5')", None)):
        lab.write("t.py", HEAD + body)
        result = run(lab, "--force --new python3 t.py --n 1,2")
        equal(re.findall(r"winnow best \S+ --metric (.*)", result.err),
              [f"{rival} --goal max"] if rival else [], result)


def a_bare_number_leaves_a_choice(lab):
    lab.write("t.py", HEAD + "print(f'P @5: {a.n / 4}\\n{1 / a.n}')")
    terminal = Terminal([WINNOW, "init", "--run", "--http", "none", "python3", "t.py", "--n",
                         "1,2"], cwd=lab.folder, env=lab.env)
    terminal.type(re.search(r"(\d+) \( \) +P @5 ", terminal.expect("> "))[1] + " max\n")
    terminal.finish()
    equal((best(lab)["params"], best(lab)["value"]), ({"n": 2}, 0.5))


def folds_are_averaged(lab):
    lab.write("t.py", HEAD + "print('val_loss:', [0, [1, 9], [2, 4]][a.n][a.fold])")
    run(lab, "python3 t.py --n 1,2 --fold 0,1")
    equal(best(lab)["value"], 3)
    lab.write("t.py", HEAD + "early_stopping_rounds=5\n"
              "for k, x in enumerate([0, [1, 9], [2, 4]][a.n]):\n"
              "    print(f'fold = {k}\\nrmse = {x}')")
    run(lab, "python3 t.py --n 1,2")
    equal(best(lab)["value"], 3)


def typed_ranges(lab):
    lab.write("t.py", HEAD + "print('val_loss:', a.lr + a.amp + a.n)")
    lab.write("c.json", '{"model": {"rounds": 5}}')
    lab.write("c.py", "import argparse, json\np = argparse.ArgumentParser()\n"
              "p.add_argument('--config')\n"
              "print(json.load(open(p.parse_args().config))['model']['rounds'])")
    lab.write("h.sh", '[ "$1" != --help ] || :; echo "Usage: h [OPTION]... [FILE]...\n'
              'Compress or solve FILEs.\n\n  -decay   = <double> (0 .. 1)\n  -luby, -no-luby"')
    lab.write("f.py", "from sklearn.ensemble import RandomForestClassifier\n"
              "model = RandomForestClassifier()\nmodel.fit([[1]], [1])")
    lab.write("k.py", "def play(epsilon): print('reward:', epsilon)\nplay(epsilon=0.1)")
    for words, part in (
            ("python3 k.py epsilon=0.1,0.3", "{choice: [0.1, 0.3]"),
            ("python3 f.py max_depth=1..9", "model.max_depth: {int: [1, 9]"),
            ("sh h.sh -luby 1..9", "-luby {luby}\n"),
            ("sh h.sh -dim 10 -lr 0.1,0.5", "-dim 10 -lr {lr}\n"),
            ("sh h.sh -v 5 -z 1,2", "-v 5 -z {z}\n"),
            ("--trials 5 python3 t.py --n 1,2", "sampler: grid"),
            ("python3 t.py --lr 1e-4...1e-2", "{float: [0.0001, 0.01], scale: log"),
            ("python3 t.py --lr .1...5", "{float: [0.1, 0.5]"),
            ("python3 t.py --lr 'loguniform(0.1, 0.2)'", "{float: [0.1, 0.2], scale: log"),
            ("python3 t.py --lr 'uniform(0.001,1)'", "{float: [0.001, 1], guess"),
            ("python3 t.py --amp true,false", "t.py {--amp}\n"),
            ("python3 c.py --config c.json model.rounds=2,4", "--config {config}\n"),
            ("sh h.sh --lzma2=nice=8..200,mf=bt4 f", "h.sh --lzma2=nice={nice},mf=bt4 f\n"),
            ("sh h.sh -j1..4 --size 4..64K", "h.sh -j{j} --size {size}K\n"),
            ("sh h.sh -a=n=1..2 -b=n=3..4", "h.sh -a=n={n} -b=n={n_2}\n"),
            ("sh h.sh '--o=choice(a=1,b=2)'", "h.sh --o={o}\n"),
            ("sh h.sh --n 1..3 'part-{0..9}.tar'", "--n {n} 'part-{{0..9}}.tar'\n"),
            ("nice -n 1..5 taskset -c 0,1 python3 t.py --n 1,2",
             "nice -n {n_2} taskset -c 0,1 python3"),
            ("echo -m 1..5", "echo -m {m}\n"),
            ("sh h.sh -decay=0.8..0.9 f", "h.sh -decay={decay} f\n"),
            ("sh h.sh 'choice(-luby,-no-luby)' f", '["-luby", "-no-luby"]')):
        text = lab.winnow("init", "-o", "-", *shlex.split(words)).out
        assert part in text, text
    for value in "[0.001,0.01]", "0.1:0.5", "0.1..":
        result = lab.winnow("init", "-o", "-", "python3", "t.py", "--lr", value, status=2)
        assert "LOW..HIGH" in result.err, result


def fixed_values_reach_the_program(lab):
    lab.write("c.json", '{"lr": 1, "steps": 100}')
    for head in "lr, steps = 1, 100", ("import json\nconfig = json.load(open('c.json'))\n"
                                       "lr, steps = config['lr'], config['steps']"):
        lab.write("t.py", head + "\nfor _ in range(9): print('val_loss:', lr + steps)")
        result = run(lab, "--force --new python3 t.py steps=-5e-1 lr=2,3")
        equal((best(lab)["params"], best(lab)["value"]), ({"lr": 2}, 1.5), head)
        assert "CHECK" not in result.err, result
    assert "stpes=1 has no effect" in run(lab, "python3 t.py stpes=1 lr=2,3", status=1).err


def failures_that_are_no_errors(lab):
    lab.write("s.sh", 'echo "val_loss=$1"; exit 20')
    assert "|| test $? -eq 20" in run(lab, "sh s.sh 1..9", status=1).err
    run(lab, "sh -c 'sh s.sh choice(3,2) || test $? -eq 20'")
    equal(best(lab)["value"], 2)
    lab.write("s.sh", 'echo "Run with id=${MLFLOW_RUN_ID:?} not found $1"; exit 1')
    assert "env -u MLFLOW_RUN_ID" in run(lab, "sh s.sh 1..9", status=1).err


def changed_lines(lab):
    lab.write("t.py", HEAD + "print('val_loss:', a.lr + (a.dataset == 'a'))\n"
              f"print(a.dataset, a.lr, file=open({lab.path('runs')!r}, 'a'))")

    def runs_of(words, status=0):
        lab.write("runs", "")
        run(lab, words, status)
        return [(line.split()[0], float(line.split()[1])) for line in lab.lines("runs")]

    runs_of("--trials 2 python3 t.py --dataset a --lr 0.1..0.2")
    runs_of("--trials 2 python3 t.py --dataset b --lr 0.1..0.2")
    assert "name: t-2\n" in lab.read("t-2.yaml")
    runs_of("--trials 1 --name mine python3 t.py --dataset b --lr 0.1..0.2")
    assert "name: mine\n" in lab.read("mine.yaml")
    equal([name for name, _ in runs_of("--trials 3 python3 t.py --dataset a --lr 0.1..0.2")], ["a"])
    assert best(lab, "t")["value"] > 1 > best(lab, "t-2")["value"]
    # The program is not tried again, and the file keeps its number of trials.
    equal([(name, lr >= 0.5) for name, lr in runs_of("python3 t.py --dataset a --lr 0.5..0.9")],
          [("a", True)] * 3)
    edited = lab.read("sweep.yaml") + "tags: {by: me}\n"
    lab.write("sweep.yaml", edited)
    equal(runs_of("python3 t.py --dataset a --lr 0.3..0.9", status=2), [])
    equal(lab.read("sweep.yaml"), edited)
    # The advice replaces the file that has the name, and no other.
    line = "--trials 1 --name mine python3 t.py --dataset c --lr 0.1..0.2"
    assert "--force -o mine.yaml" in run(lab, line, status=2).err
    run(lab, "--force -o mine.yaml --new " + line)
    assert "--dataset c" in lab.read("mine.yaml") and lab.read("sweep.yaml") == edited
    lab.winnow("resume", "t-2", "--trials", "3", "--http", "none")
    lab.winnow("run", "mine.yaml", "--trials", "2", "--http", "none")
    equal([len(lab.json("trials", name)) for name in ("t-2", "mine")], [3, 2])


def run_time(lab):
    lab.write("t.py", HEAD + "print(f'c Time : {a.n}.5s\\nc CPU Time : 0.{a.n}s')")
    tried = lab.winnow(*"init --try -o - --minimize Time python3 t.py --n 1,2".split())
    assert "The sweep reads 'CPU Time" in tried.err, tried
    lab.write("t.py", HEAD + "print('time:', [0, '1.2 s', '800 ms', '1.5min'][a.n])")
    assert "system/wall_seconds" in run(lab, "python3 t.py --n 1,2,3", status=1).err
    run(lab, "--minimize time python3 t.py --n 1,2,3")
    equal([trial["value"] for trial in lab.json("trials", "last")], [1.2, 0.8, 90])
    lab.winnow("run", "sweep.yaml", "--new", "--http", "none", "--set", "budget.target=0")
    equal([trial["value"] for trial in lab.json("trials", "last")], [1.2, 800, 1.5])
    run(lab, "--minimize system/wall_seconds sleep 'choice(0.01,0.3)'")
    assert "parallel: 1" in lab.read("sleep.yaml")
    assert lab.json("trials", "last")[1]["value"] >= 0.3


def guesses_lead_to_the_answer(lab):
    for word, command in ("status", "ls"), ("list", "ls"), ("cancel", "stop"):
        assert f"did you mean '{command}'" in lab.winnow(word, status=2).err
    start = "sweep: 1\nname: s\nobjective: {metric: loss}\nbudget: {trials: 1}\n"
    for text, advice, status in (
            ("command: a\nspace: {lr: 1e-4..1e-2}", "{float: [0.0001, 0.01], scale: log}", 2),
            ("command: a\ntrials: 3", "'budget: {trials:", 2),
            ("command: a\nsearch: {pruner: auto}", "'stop: {pruner:", 2),
            ("command: a\nrun: {gpus: 1}", "'run: {resources: {gpus:", 2),
            ("command: |\n  echo {x}\n  echo b\nspace: {x: [a]}", "'echo b' becomes arguments", 0)):
        lab.write("s.yaml", start + text + "\n")
        result = lab.winnow("plan", "s.yaml", status=status)
        assert advice in result.err, result
    lab.write("s.yaml", start + "command: |\n  echo\n  --x {x}\n  data\nspace: {x: [a]}\n")
    assert "becomes arguments" not in lab.winnow("plan", "s.yaml").err


main(the_summary_of_all_runs_decides, validation_beats_what_follows, advice_ranks_by_a_result,
     a_bare_number_leaves_a_choice,
     winners, an_unknown_goal_stops, any_printed_number_can_be_chosen,
     a_chosen_number_is_not_confused, a_speed_is_offered, other_units_are_noticed,
     options_are_found_in_the_executable, folds_are_averaged, typed_ranges,
     fixed_values_reach_the_program, failures_that_are_no_errors, changed_lines, run_time,
     guesses_lead_to_the_answer)

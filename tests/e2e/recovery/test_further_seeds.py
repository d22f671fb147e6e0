# SPDX-License-Identifier: Apache-2.0
"""`winnow continue` of all seeds and of a matrix, and branches that ignore their parameters."""

import csv
import os

from lab import equal, main, wait_for

# Its model is its loss, which each further epoch halves.
TRAIN = """import os, sys
base, lr, seed, *more = map(float, sys.argv[1:])
loss = float(open("model.pt").read()) / 2 if more else base + abs(lr - 2) * 10 + seed
print(file=open(os.environ["TOP"] + "/trained", "a"), flush=True)
open("model.pt", "w").write(str(loss).ljust(int(os.environ.get("SIZE", 0))))
print(f"epoch={1 + len(more)} loss={loss}")
"""
EVALUATE = """import os, sys, time
top, loss = os.environ["TOP"], float(open("model.pt").read())
while os.path.exists(f"{top}/hold-{sys.argv[1]}"):
    print(file=open(f"{top}/held", "a"), flush=True)
    time.sleep(0.05)
assert loss % 10 == int(sys.argv[1])
print(loss, file=open(f"{top}/evaluated", "a"), flush=True)
print(f"test={2 * loss}")
"""
SWEEP = """sweep: 1
name: s
command: python3 train.py 0 {lr} {seed}
objective: {metric: loss}
space: {lr: [1, 2, 4]}
search: {sampler: grid}
repeats: {seeds: [1, 2, 6]}
"""
MATRIX = """keep_files: true
matrix:
  data: [100, 200]
  method:
    plain: {command: 'python3 train.py {data} {lr} {seed}'}
    fixed: {command: 'python3 train.py 1{data} {lr} {seed}', params: {lr: 3}}
forbid: ['data == 200 and method == "fixed"']
"""
LOCAL = ("--slots", "1", "--http", "none")
TEST = ("continue", "s", "--command", "python3 evaluate.py {seed}", "--minimize", "test",
        "--name", "t", *LOCAL)


def search(lab, more):
    lab.env["TOP"] = lab.folder
    lab.write("p/train.py", TRAIN)
    lab.write("p/evaluate.py", EVALUATE)
    lab.winnow("run", lab.write("p/s.yaml", SWEEP + more), *LOCAL)
    lab.write("trained", "")


def table(lab, name, metric):
    rows = csv.DictReader(lab.winnow("table", name, "-o", "csv").out.splitlines())
    return sorted((float(row[f"metrics.{metric}.mean"]), int(row[f"metrics.{metric}.runs"]))
                  for row in rows)


def means(lab, name):
    return [(trial["value"], trial.get("runs", 1)) for trial in lab.json("trials", name)]


def has_model(lab, run):
    return "model.pt" in str(lab.json("artifacts", run))


def evaluates_a_matrix_once(lab):
    search(lab, MATRIX)
    lab.write("hold-2", "")
    run = lab.start(*TEST)
    wait_for("a second seed", lambda: lab.lines("held"))
    run.end()
    os.remove(lab.path("hold-2"))
    lab.fails("rm", "s", status=1, says=("continue",))
    assert "warning" not in lab.winnow(*TEST).err
    lab.winnow(*TEST)
    expected = [(206, 3), (406, 3), (2226, 3)]
    equal((table(lab, "t", "test"), lab.lines("trained")), (expected, []))
    equal(len(lab.lines("evaluated")), 9)

    lab.winnow("continue", "s", "--args", "1", "--name", "longer", *LOCAL)
    equal(table(lab, "longer", "loss"), [(51.5, 3), (101.5, 3), (556.5, 3)])
    equal(len(lab.lines("trained")), 9)

    lab.winnow("rm", "s")
    lab.winnow("run", lab.path("p/t.yaml"), *LOCAL)
    equal((table(lab, "t", "test"), len(lab.lines("evaluated"))), (expected, 9))


def evaluates_and_reproduces_every_seed(lab):
    search(lab, "keep_files: {best: 2}\nmodel: {path: model.pt, register: m}\n")
    equal([has_model(lab, f"s/{n}.3") for n in range(3)], [True, True, False])
    lab.winnow(*TEST, "-k", "2")
    equal(means(lab, "t"), [(6, 3), (26, 3)])
    for run in "t/1", "t/1.3":
        assert "identical" in str(lab.winnow("reproduce", run, *LOCAL))
    lab.winnow(*TEST, "--set", "repeats=1", "--new")
    equal(means(lab, "t"), [(2, 1)])


def first_seeds_come_before_those_of_a_runner_up(lab):
    lab.env["SIZE"] = str(2 << 20)
    search(lab, "keep_files: {size: 13MiB}\n")
    equal([[has_model(lab, f"s/{n}{run}") for run in ("", ".2", ".3")] for n in (1, 0, 2)],
          [[True, True, True], [True, True, False], [True, False, False]])
    assert "2 of the 3 seeds of s/2 are left out" in lab.winnow(*TEST, "-k", "3").err
    equal(means(lab, "t"), [(6, 3), (23, 2), (42, 1)])


def a_second_stage_needs_no_config_file(lab):
    lab.write("p/c.json", '{"lr": 1}')
    lab.write("p/fit.py", "import json, sys; lr = json.load(open('c.json'))['lr']\n"
                          "open('model.pt', 'w').write(f'test={lr * int(sys.argv[1])}')\n"
                          "print(f'loss={lr}')\n")
    lab.winnow("run", lab.write("p/s.yaml", (
        "sweep: 1\nname: s\ncommand: python3 fit.py {size}\nconfig: c.json\nkeep_files: true\n"
        "objective: {metric: loss}\nmatrix: {lr: [2, 3], size: [10]}\n")), *LOCAL)
    done = lab.winnow("continue", "s", "--command", "cat {model_file}", *TEST[4:])
    assert "c.json" not in done.err, done
    equal(table(lab, "t", "test"), [(20, 1), (30, 1)])


RESTORES = """import json, os, sys
lr, epochs = float(sys.argv[1]), int(sys.argv[-1])
done, loss, rate = json.load(open("last.ckpt")) if os.path.exists("last.ckpt") else (0, 3, lr)
rate = lr if "obeys" in sys.argv else rate
for epoch in range(done + 1, epochs + 1):
    now = rate / epoch if "decays" in sys.argv else rate
    loss *= 1 - now
    print(f"epoch={epoch} loss={loss}", f"lr={now}" * ("silent" not in sys.argv), flush=True)
    json.dump([epoch, loss, rate], open("last.ckpt", "w"))
"""


def reports_a_restored_rate(lab):
    lab.write("p/fit.py", RESTORES)
    lab.winnow("run", lab.write("p/s.yaml", (
        "sweep: 1\nname: s\ncommand: python3 fit.py {lr} 2\nobjective: {metric: loss}\n"
        "space: {lr: [0.01]}\nsearch: {sampler: grid}\nrun: {checkpoint: auto}\n")), *LOCAL)
    for rates, words, expected in (("0.03", "", "was given lr = 0.03, but reports lr = 0.01"),
                                   ("0.03,0.05", "decays", "was given lr = 0.05, but reports"),
                                   ("0.03,0.05", "silent", "0 and 1 have the same curve"),
                                   ("0.01,0.05", "obeys", None), ("0.03", "obeys decays", None)):
        lab.winnow("continue", "s", "--set", f"lr={rates}", "--args", f"{words} 5", "--name", "b",
                   "--new", *LOCAL)
        found = lab.json("show", "b").get("warnings", {}).get("restored_param")
        assert expected in str(found) if expected else found is None, (words, found)


main(evaluates_a_matrix_once, evaluates_and_reproduces_every_seed,
     a_second_stage_needs_no_config_file,
     first_seeds_come_before_those_of_a_runner_up, reports_a_restored_rate)

# SPDX-License-Identifier: Apache-2.0
"""`winnow confirm` after the files of an Optuna script were edited."""
import importlib.util
import json
import sys
from pathlib import Path

from lab import equal, main, repo

sys.path.insert(0, repo("tests", "peers"))
from optuna_runner import OWN_PROCESSES, PYTHON, run  # noqa: E402

CONFIRM = "confirm", "last", "--http", "none", "--slots", "1", "--repeats"


def repeats_read_the_stored_text(lab):
    """Each digit of the value comes from another way to read a file."""
    names = "setup.json", "conf/late.txt", "absolute.yaml"
    for options in (), OWN_PROCESSES:
        for name in names:
            lab.write(name, "1")
        run(lab, f"""
            import subprocess
            early = open("setup.json").read()
            def objective(trial):
                trial.suggest_float("x", 0, 1)
                return int(early + open("conf/late.txt").read()
                           + open({lab.path("absolute.yaml")!r}).read()
                           + subprocess.getoutput("cat setup.json"))
            optuna.create_study().optimize(objective, n_trials=1)
        """, *options, slots=1)
        for name in names:
            lab.write(name, "2")
        errors = lab.winnow(*CONFIRM, "3").err
        assert "stored files" in errors and "between runs" not in errors, errors
        equal(lab.json("best")["value"], 1111)
        equal([lab.lines(name) for name in names], [["2"]] * 3)
        assert "between runs" in lab.winnow(*CONFIRM, "4", "--current").err
        equal(round(lab.json("best")["value"] * 5), 4 * 1111 + 2222)
    assert "have already run" in lab.winnow(*CONFIRM, "4", "--current").err
    lab.winnow("reproduce", "last/0", "--http", "none")


def private_and_outside_files_are_not_stored(lab):
    names = "outside.json", "work/credentials.json", "work/.env"
    for name in names:
        lab.write(name, '{"password":  "swordfish"}')
    lab.write("work/tune.py", """import optuna
for name in "../outside.json", "credentials.json", ".env": open(name).close()
optuna.create_study().optimize(lambda trial: trial.suggest_float("x", 0, 1), n_trials=1)
""")
    equal(lab.start("optuna", "--http", "none", PYTHON, "tune.py",
                    within=("env", "-C", lab.path("work"))).wait(), 0)
    inputs, = Path(lab.folder).rglob("inputs.json")
    assert "swordfish" not in inputs.read_text()
    assert "changed" not in lab.winnow(*CONFIRM, "2").err
    for name in names:
        lab.write(name, "{}")
    assert "('../outside.json'), and later runs use" in lab.winnow(*CONFIRM, "3").err


def the_module_list_of_earlier_releases_counts(lab):
    lab.write("net.py", "")
    run(lab, "optuna.create_study().optimize(lambda trial: 0, n_trials=1)", slots=1)
    inputs, = Path(lab.folder).rglob("inputs.json")
    inputs.unlink()
    inputs.with_name("modules.json").write_text(json.dumps({"net.py": "0" * 64}))
    assert "('net.py')" in lab.winnow(*CONFIRM, "2", status=1).err


def scripts_and_rewritten_or_moved_configs_are_stored(lab):
    lab.write("train.sh", "cat own.yaml")
    for name in "own.yaml", "best.json", "moved.json":
        lab.write(name, "1")
    run(lab, """
        import subprocess
        early = open("best.json").read() + open("moved.json").read()
        optuna.create_study().optimize(
            lambda trial: int(early + subprocess.getoutput("sh train.sh")), n_trials=1)
        open("best.json", "w").write("2")
    """, slots=1)
    lab.write("train.sh", "echo 3")
    lab.write("own.yaml", "2")
    Path(lab.path("moved.json")).unlink()
    errors = lab.winnow(*CONFIRM, "2").err
    assert "between" not in errors and "failed" not in errors, errors
    equal(lab.json("best")["value"], 111)


def changed_data_is_reported(lab):
    for name in "early.bin", "late.bin":
        lab.write(name, "\0a")
    run(lab, """
        import time
        X, began, name = np.fromfile("early.bin", "u1"), time.time(), str(time.time())
        def objective(trial):
            print(began, name)
            return int(X[1]) + open("late.bin", "rb").read()[1]
        optuna.create_study().optimize(objective, n_trials=1)
    """, slots=1)
    assert "differs" not in lab.winnow("reproduce", "last/0", "--http", "none").err
    for name in "early.bin", "late.bin":
        lab.write(name, "\0b")
    errors = lab.winnow(*CONFIRM, "2").err
    equal(errors.count("data ('late.bin', 'X') differs"), 1, errors)
    assert "all repeats gave 196, but its first run 194" in errors, errors
    assert "changed_data" in lab.json("show", "last")["warnings"]
    errors = lab.winnow("reproduce", "last/0", "--http", "none", status=1).err
    equal(errors.count("data ('late.bin', 'X') differs"), 1, errors)


def confirm_only_repeats(lab, state):
    for repeats in 2, 2, 3:
        lab.winnow(*CONFIRM, str(repeats))
        equal((lab.json("best")["runs"], lab.counts("last")["finished"], lab.state("last")),
              (1 + repeats, 1, state))


def an_interrupted_script_keeps_its_best_model(lab):
    lab.write("tune.py", """import optuna, os
best = 9
def objective(trial):
    global best
    if trial.number == 1 and not os.path.exists("resumed"):
        os.kill(os.getppid(), 9), os.kill(os.getpid(), 9)
    if trial.number < best:
        best = trial.number
        open("best.pt", "w").write(str(best))
    return trial.number + trial.suggest_float("x", 0, 1)
optuna.create_study().optimize(objective, n_trials=4)
""")
    lab.winnow("optuna", "--http", "none", PYTHON, "tune.py", status=-9)
    confirm_only_repeats(lab, "paused")
    lab.write("resumed", "")
    lab.winnow("optuna", "--http", "none", PYTHON, "tune.py")
    equal((lab.lines("best.pt"), lab.counts("last")["finished"]), (["0"], 4))


def a_study_with_a_timeout_can_be_confirmed(lab):
    run(lab, """
        optuna.create_study().optimize(lambda trial: trial.suggest_float("x", 0, 1), timeout=0.001)
    """, slots=1)
    confirm_only_repeats(lab, "stopped")
    assert "timeout" in lab.json("show", "last")["cause"]


def an_edit_does_not_reach_the_setup_of_later_trials(lab):
    for preload in "true", "false":
        lab.write("early.json", "1")
        lab.write("tune.py", """import optuna, os
early = int(open("early.json").read())
def edit(study, trial):
    os.system("sed -i s/1/2/ early.*; sleep 1.1")
study = optuna.create_study()
study.optimize(lambda trial: early + trial.number, n_trials=2, callbacks=[edit])
print([trial.value for trial in study.trials])
""")
        done = lab.winnow("optuna", "--http", "none", "--slots", "1", "--set",
                          f"run.preload={preload}", PYTHON, "tune.py")
        equal((done.out, lab.lines("early.json")), ("[1.0, 2.0]\n", ["2"]))
        assert "early" not in done.err, done.err


def a_skipped_file_of_a_dataset_is_no_data(lab):
    lab.write("data/a.csv", "1")
    for _ in range(2):  # The file is new, and then it is rewritten.
        run(lab, """
            import glob
            def objective(trial):
                return sum(int(open(one).read()) for one in glob.glob("data/*.csv")
                           if "pred" not in one)
            optuna.create_study().optimize(objective, n_trials=1)
            open("data/pred.csv", "w").write(os.urandom(4).hex())
        """, slots=1)
        assert "differs" not in lab.winnow(*CONFIRM, "2").err
    lab.write("data/b.csv", "1")
    assert "data ('data/*.csv') differs" in lab.winnow(*CONFIRM, "3").err


def data_that_a_subprocess_of_the_setup_changes_is_reported(lab):
    lab.write("raw.bin", "\0a")
    run(lab, """
        dated = f"at{time.time_ns()}.bin"
        os.system(f"cp raw.bin made.bin; cp raw.bin {dated}; sleep 0.02")
        optuna.create_study().optimize(
            lambda trial: sum(open(one, "rb").read()[1] for one in ("made.bin", dated)), n_trials=1)
    """, slots=1)
    assert "differs" not in lab.winnow(*CONFIRM, "2").err
    lab.write("raw.bin", "\0b")
    assert "data ('made.bin', 'at" in lab.winnow(*CONFIRM, "3").err


def repeats_do_not_wait_for_the_callbacks_of_a_running_script(lab):
    lab.write("tune.py", """import optuna, os, time
def objective(trial):
    time.sleep(0.1)
    return trial.number + trial.suggest_float("x", 0, 1)
def callback(study, trial):
    if os.path.exists("confirmed"): study.stop()
optuna.create_study().optimize(objective, callbacks=[callback])
""")
    script = lab.start("optuna", "--http", "none", PYTHON, "tune.py")
    script.wait_err("Trial 2 finished")
    lab.winnow("confirm", "last", "-k", "2", "--repeats", "2")
    lab.write("confirmed", "")
    equal((script.wait(), lab.json("best")["runs"]), (0, 3))


def a_generated_config_may_name_the_directory(lab):
    run(lab, """
        import os
        os.system("(pwd; date) >config; sleep 0.1")
        optuna.create_study().optimize(lambda t: len(open("config").readlines()), n_trials=1)
    """, slots=1)
    errors = lab.winnow(*CONFIRM, "2").err
    assert "differs" not in errors, errors


if importlib.util.find_spec("optuna") is None:
    print("skipped: python3-optuna is not installed")
else:
    main(repeats_read_the_stored_text, private_and_outside_files_are_not_stored,
         the_module_list_of_earlier_releases_counts,
         scripts_and_rewritten_or_moved_configs_are_stored, changed_data_is_reported,
         an_interrupted_script_keeps_its_best_model, a_study_with_a_timeout_can_be_confirmed,
         an_edit_does_not_reach_the_setup_of_later_trials, a_skipped_file_of_a_dataset_is_no_data,
         data_that_a_subprocess_of_the_setup_changes_is_reported,
         repeats_do_not_wait_for_the_callbacks_of_a_running_script,
         a_generated_config_may_name_the_directory, shares_python=True)

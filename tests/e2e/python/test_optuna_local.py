# SPDX-License-Identifier: Apache-2.0
"""Optuna's trials in the script's own process and in its forks."""
import importlib.util
import subprocess
import sys

from lab import equal, main, repo, wait_for
from mock_gpus import Gpus

sys.path.insert(0, repo("tests", "peers"))
import optuna_runner  # noqa: E402
from optuna_runner import OWN_PROCESSES, PYTHON, command, run, write  # noqa: E402

# Code before the objective, its body, and what it shares.
SHARING = [
    ("best = 0", "global best; best = 1", ["best"]),
    ("", "global model; model = 1", ["model"]),
    ("scores = []", "scores.append(1)", ["scores"]),
    ("best = {'a': 0}", "best['a'] += 1", ["best"]),
    ("rng = np.random.default_rng(0)", "rng.random()", ["rng"]),
    ("", "trial.study.best_value", ["study.best_value"]),
    ("class Best:\n def keep(me): me.score = 1\nbest = Best()", "best.keep()", ["best"]),
    ("kept = []\ndef train(x, into): into.append(x)", "train(1, kept)", ["kept"]),
    ("class Net:\n def fit(self): self.w = 1", "Net().fit()", []),
    ("base = {}", "own = dict(base); own['a'] = np.append(1, 2); os.environ['A'] = ''", []),
    ("first_study = optuna.create_study()", "first_study.best_params", []),
]


def shared_state_is_found(lab):
    write(lab, "from winnow.optuna_runner.sharing import shared_state\n" + "".join(
        f"{setup}\ndef objective(trial): {body}\n"
        "print(shared_state(objective, [], optuna.create_study()))\n"
        for setup, body, _ in SHARING))
    equal(lab.winnow(*command()).out.splitlines(), [str(names) for *_, names in SHARING])


def same_as_optuna(lab):
    write(lab, """
        np.random.seed(1)
        scores, study = [], optuna.create_study()
        def objective(trial):
            scores.append(trial.suggest_int("x", 0, 9) + np.random.rand())
            trial.set_user_attr("model", lambda: trial.number)
            print(len(study.trials), trial.number and study.best_value, "x" * 99999, flush=True)
            os.system(f"echo child of {trial.number} $MLFLOW_RUN_ID")
            return scores[-1]
        for x in 5, 2, 7:
            study.enqueue_trial({"x": x})
        study.optimize(objective, n_trials=3, callbacks=[lambda *_: print(len(scores))])
        print(scores, study.best_trial.user_attrs["model"](), np.random.rand(), type(study.pruner))
    """)
    plain = subprocess.run([PYTHON, "tune.py"], cwd=lab.folder, capture_output=True, text=True)
    equal(lab.winnow("optuna", "--http", "127.0.0.1:0", PYTHON, "tune.py").out, plain.stdout)
    assert lab.winnow("logs", "last/1").out.endswith("x\nchild of 1\n")


def workers_have_their_gpu_and_usage(lab):
    Gpus(lab, count=2)
    run(lab, """
        import time
        def objective(trial):
            trial.set_user_attr("place", (os.getpid(), os.environ["CUDA_VISIBLE_DEVICES"]))
            open(f"started-{trial.number}", "w").close()
            end = time.process_time() + 0.1
            while time.process_time() < end or not os.path.exists("started-1"): pass
            return trial.suggest_float("x", 0, 1)
        study = optuna.create_study()
        study.optimize(objective, n_trials=4)
        places = {trial.user_attrs["place"] for trial in study.trials}
        assert {gpu for _, gpu in places} == {"0", "1"} and len(dict(places)) == len(places), places
    """, "--cpus", "2", "--slots", "2", "--set", "run.resources.gpus=1")
    assert all(trial["cpu_ms"] >= 99 for trial in lab.json("trials", "last"))


def stored_studies_fork_and_restore_callbacks(lab):
    script = """
        note("starts", 1)
        class Counter:
            count = 0
            def __call__(self, study, trial): self.count += 1
        best, counter = 99, Counter()
        def keep(study, trial):
            global best
            best = min(best, trial.value)
            if counter.count == 2 and not os.path.exists("killed"):
                note("killed", 1)
                os._exit(3)
        import sqlalchemy
        def stored(name):  # Its connection stays open, as it does by default in SQLAlchemy 2.
            storage = optuna.storages.RDBStorage(
                "sqlite:///s.db", engine_kwargs={"poolclass": sqlalchemy.pool.QueuePool})
            return optuna.create_study(storage=storage, study_name=name, load_if_exists=True)
        other, study = map(stored, "ab")
        study.optimize(lambda trial: trial.number + trial.suggest_int("x", 0, 0), n_trials=6,
                       callbacks=[keep, counter])
        assert best <= 1 and counter.count >= 5, (best, counter.count)
    """
    run(lab, script, status=3)
    run(lab, script)
    equal(len(lab.lines("starts")), 2)


def crashes_are_survived(lab):
    for slots in 1, 2:
        run(lab, """
            import shutil
            shutil.rmtree("out", ignore_errors=True)
            os.mkdir("out")
            def objective(trial):
                x = trial.suggest_float("x", 0, 1)
                note("out/ran", trial.number)
                if trial.number == 1: os.abort()
                return x
            study = optuna.create_study()
            study.optimize(objective, n_trials=4, catch=Exception)
            assert states(study) == ["COMPLETE", "FAIL", "COMPLETE", "COMPLETE"], states(study)
        """, "--new", slots=slots)
        equal(sorted(lab.lines("out/ran")), list("0123"))
        equal([row["state"] for row in lab.json("trials")].count("failed"), 1)


def workers_last(lab):
    run(lab, """
        os.system("echo >> setups")
        def objective(trial):
            note("workers", os.getpid())
            return trial.suggest_float("x", 0, 1)
        optuna.create_study(storage="sqlite:///study.db").optimize(objective, n_trials=12)
    """)
    equal(len(lab.lines("setups")), 1)
    assert len(set(lab.lines("workers"))) <= 2


def other_processes_see_all_results(lab):
    run(lab, """
        def objective(trial):
            trial.suggest_float("x", 0, 1)
            return trial.number and trial.study.best_value + len(trial.study.trials)
        study = optuna.create_study(direction="maximize")
        study.optimize(objective, n_trials=4)
        assert [trial.value for trial in study.trials] == [0, 2, 5, 9]
    """, *OWN_PROCESSES, slots=1)


BLOCKS = """
    numbers, kept = [], []
    def objective(trial):
        global last
        x = trial.suggest_float("x", 0, 1)
        note("ran", trial.number)
        wait_until(lambda: trial.number != 1 or os.path.exists("go"))
        numbers.append(last := trial.number)
        return x
    study = optuna.create_study()
    study.optimize(objective, n_trials=3, callbacks=[lambda *_: numbers and kept.append(last)])
    note("variables", numbers + kept)
    print(*states(study)[:3])
"""


def start_blocked(lab, slots):
    write(lab, BLOCKS)
    lab.write("ran", "")
    driver = lab.start(*command(slots=slots))
    wait_for("the second trial", lambda: "1" in lab.lines("ran"))
    return driver


def one_trial_is_stopped(lab):
    for slots in 1, 2:
        driver = start_blocked(lab, slots)
        lab.winnow("stop", "last/1")
        equal((driver.wait(), driver.out()), (0, "COMPLETE FAIL COMPLETE\n"))


def killed_driver_resumes(lab):
    start_blocked(lab, 1).kill()
    resumed = lab.start(*command(slots=1))
    wait_for("its second attempt", lambda: lab.lines("ran").count("1") == 2)
    lab.write("go", "")
    equal((resumed.wait(), resumed.out()), (0, "COMPLETE COMPLETE COMPLETE\n"))
    equal(lab.lines("ran"), list("0112"))
    equal(lab.lines("variables"), ["[0, 1, 2, 0, 1, 2]"])


def files_named_after_the_time_are_found_again(lab):
    write(lab, """
        import datetime
        stamp = datetime.datetime.now().strftime("%Y%m%d-%H%M%S.%f")
        out = os.path.abspath(f"runs/{stamp}")
        os.makedirs(out)
        def objective(trial):
            name = f"{model}{trial.number}"
            if name in ("b1", "b2") and not os.path.exists(name):
                os.mkdir(name)
                os.kill(os.getpid(), 2)
            for path in "ran", f"{out}/{name}", f"log_{stamp}.txt":
                with open(path, "a") as file:
                    print(name, file=file)
            return trial.suggest_float("x", 0, 1)
        for model in "ab":
            optuna.create_study().optimize(objective, n_trials=3)
        print(*sorted(os.listdir(out)), *open(f"log_{stamp}.txt").read().split())
    """)
    while (result := lab.winnow(*command(slots=1), status=None)).status == 130:
        assert "to resume" in result.err, result
    names = ["a0", "a1", "a2", "b0", "b1", "b2"]
    equal((result.out.split(), lab.lines("ran")), (names * 2, names))
    assert "has changed" not in result.err, result


def repeated_callbacks_leave_files_alone(lab):
    write(lab, """
        import pathlib, shutil
        best = 9
        def objective(trial):
            value = [3, 1, 4, 2][trial.number]
            for name in "last", f"model{trial.number}":
                pathlib.Path(name).write_text(str(value))
            if trial.number == 2:
                os.kill(os.getpid(), 2)
                time.sleep(0.5)
            return value
        def keep(study, trial):
            global best
            note("log", trial.number)
            note("appended", trial.number)
            if trial.value < best:
                shutil.copy("last", "copied")
                os.replace(f"model{trial.number}", "moved")
                best = trial.value
                study.set_user_attr("kept", trial.number)
        def by_shell(study, trial):
            if trial.value == study.best_value:
                os.system("cp last by_shell")
        open("log", "w").close()
        study = optuna.create_study()
        study.optimize(objective, n_trials=4, callbacks=[keep, by_shell])
        print(study.user_attrs["kept"])
    """)
    lab.winnow(*command(slots=1), status=130)
    equal(lab.winnow(*command(slots=1)).out, "1\n")
    equal([lab.read(name) for name in ("copied", "moved", "by_shell")], ["1"] * 3)
    equal([lab.lines("log"), lab.lines("appended")], [list("0123")] * 2)


if importlib.util.find_spec("optuna") is None:
    print("skipped: python3-optuna is not installed")
else:
    main(shared_state_is_found, same_as_optuna, crashes_are_survived, workers_last,
         other_processes_see_all_results, one_trial_is_stopped, killed_driver_resumes,
         workers_have_their_gpu_and_usage, stored_studies_fork_and_restore_callbacks,
         files_named_after_the_time_are_found_again, repeated_callbacks_leave_files_alone,
         optuna_runner.pruning, optuna_runner.interrupt)

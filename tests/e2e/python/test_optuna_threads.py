# SPDX-License-Identifier: Apache-2.0
"""Without options, `n_jobs` runs an Optuna script's trials in threads."""
import importlib.util
import os
import sys

from lab import WINNOW, equal, main, repo, wait_for

sys.path.insert(0, repo("tests", "peers"))
from optuna_resuming import check_exact, check_warning, tune, write  # noqa: E402
from optuna_runner import PYTHON  # noqa: E402


def states(lab):
    return [row["state"] for row in lab.json("trials", "last")]


def variables_are_shared_and_come_back(lab):
    check_exact(lab, """
        import pickle, threading
        lock = threading.Lock()
        class Objective:
            def __init__(self): self.best, self.started = None, []
            def __call__(self, trial):
                os.mkdir(f"started-{trial.number}")
                wait_until(lambda: os.path.exists("started-2"))
                if trial.number == 4: interrupt("once")
                note(f"trial-{trial.number}", trial.study is study)
                time.sleep(0.1)
                with lock:
                    self.started.append(trial.number)
                    self.best = min(self.best or (9,), (abs(trial.number - 2), trial.number))
                if trial.number == 4: raise ValueError
                return trial.suggest_float("x", 0, 1)
        def record(study, trial):
            handled.append((trial.number, b"winnow." in pickle.dumps(study.sampler)))
        study, objective, handled = optuna.create_study(), Objective(), []
        study.optimize(objective, n_trials=12, n_jobs=3, callbacks=[record], catch=ValueError)
        print(objective.best, sorted(objective.started), sorted(handled), states(study))
    """, interruptions=1)


def each_trial_has_its_log_and_environment(lab):
    write(lab, """
        import subprocess, threading, winnow
        both = threading.Barrier(2)
        def objective(trial):
            os.environ["DEVICE"] = str(trial.number)
            both.wait()
            assert os.environ["DEVICE"] == str(trial.number)
            child = subprocess.check_output("echo $WINNOW_TRIAL", shell=True, text=True)
            sys.stdout.write(f"{trial.number} {os.environ['WINNOW_TRIAL']} {child}")
            winnow.report(own=trial.number)
            inner = threading.Thread(target=trial.suggest_float, args=("x", 0, 1))
            inner.start()
            inner.join()
            both.wait()
            trial.study.stop()
            return trial.params["x"]
        optuna.create_study().optimize(objective, n_trials=2, n_jobs=2)
        assert "WINNOW_TRIAL" not in os.environ
    """)
    equal(sorted(tune(lab)[1].splitlines()), ["0 0 0", "1 1 1"])
    equal([lab.winnow("logs", f"last/{one}").out for one in "01"], ["0 0 0\n", "1 1 1\n"])
    equal([(row["metrics"]["own"], row["value"] == row["params"]["x"])
           for row in lab.json("trials", "last", "--all-metrics")], [(0, True), (1, True)])


def a_kill_keeps_caches_and_results(lab):
    check_exact(lab, """
        data, results = None, []
        class Tuner:
            def objective(self, trial):
                global data
                if data is None:
                    data = [1, 2]
                os.mkdir(f"trial-{trial.number}")
                if trial.number == 3: wait_until(lambda: os.path.exists("trial-6"))
                if trial.number == 5: interrupt("kill", 9)
                time.sleep(0.2)
                results.append(trial.number * data[1])
                self.best = max(results)
                return trial.number
        study, tuner, handled = optuna.create_study(), Tuner(), []
        study.optimize(tuner.objective, n_trials=7, n_jobs=2,
                       callbacks=[lambda _, trial: handled.append(trial.value)])
        print(sorted(handled), sorted(results), tuner.best, states(study))
    """, interruptions=1)


def early_changes_resume_in_sequence(lab):
    check_exact(lab, """
        started = []
        def objective(trial):
            started.append(trial.number)
            time.sleep(0.3)
            if trial.number == 8: interrupt("kill", 9)
            return 0
        optuna.create_study().optimize(objective, n_trials=10, n_jobs=2)
        print(sorted(started))
    """, interruptions=1)


def forced_threads_stop_after_a_kill(lab):
    write(lab, """
        def objective(trial):
            global rate
            rate = trial.number
            note(f"trial-{trial.number}", 1)
            time.sleep(0.3)
            if trial.number == 1: interrupt("once")
            if trial.number == 2: wait_until(lambda: os.path.exists("trial-5"))
            if trial.number == 4: interrupt("kill", 9)
            return rate
        optuna.create_study().optimize(objective, n_trials=6, n_jobs=2)
    """)
    assert "one at a time despite n_jobs" in tune(lab, status=130)[2]
    lab.fails("optuna", "--threads", "--slots=2", PYTHON, "work/tune.py", says="--threads")
    assert "sets and then reads 'rate'" in tune(lab, "--threads", status=-9)[2]
    assert "changes to 'rate" in tune(lab, "--threads")[2]
    equal(states(lab), ["finished"] * 6)


def shared_parameters_give_right_values(lab):
    check_exact(lab, """
        settings = {}
        def objective(trial):
            settings["rate"] = trial.suggest_float("x", 0, 1)
            time.sleep(0.2)
            interrupt("once")
            return settings["rate"]
        study = optuna.create_study()
        study.optimize(objective, n_trials=6, n_jobs=3)
        if os.path.exists("../once"):
            assert all(one.value == one.params["x"] for one in study.trials)
        print(states(study))
    """, interruptions=1)
    equal(states(lab), ["finished"] * 6)


def interrupted_subprocesses_run_again(lab):
    write(lab, """
        import subprocess
        def objective(trial):
            if not os.path.exists("../once"):
                child = subprocess.Popen(["sleep", "600"])
                note("children", child.pid)
                wait_until(lambda: len(open("children").readlines()) == 2)
                if trial.number == 1: interrupt("once")
                return child.wait()
            return 7
        study = optuna.create_study()
        study.optimize(objective, n_trials=3, n_jobs=2, callbacks=[lambda *_: None])
        print([trial.value for trial in study.trials])
    """)
    assert "waiting for" not in tune(lab, status=130)[2]
    wait_for("the end of the subprocesses", lambda: not any(
        os.path.exists(f"/proc/{pid}/cwd") for pid in lab.lines("work/children")))
    equal(tune(lab)[1], "[7.0, 7.0, 7.0]\n")
    equal(states(lab), ["finished"] * 3)


def a_crash_fails_the_running_trials(lab):
    write(lab, """
        def objective(trial):
            note(f"ran-{trial.number}", 1)
            wait_until(lambda: trial.number > 0 and os.path.exists("ran-0"))
            return os.abort() if trial.number == 2 else 0
        study = optuna.create_study()
        study.optimize(objective, n_trials=4, n_jobs=2, catch=Exception)
        print(*states(study))
    """)
    equal(tune(lab)[1], "FAIL COMPLETE FAIL COMPLETE\n")
    equal(states(lab), ["failed", "finished"] * 2)


def races_are_named(lab):
    write(lab, """
        import operator
        settings, best = {"rate": 0}, None
        def objective(trial):
            global best
            x = trial.suggest_float("x", 0, 1)
            note("started", 1)
            wait_until(lambda: len(open("started").readlines()) > 1)
            operator.setitem(settings, "rate", x)
            time.sleep(1)
            best = {"x": x}
            for name in "checkpoint.pt", "best.pt":
                with open(name, "w") as file: print(x, file=file)
            open("checkpoint.pt").read()
            return x
        optuna.create_study(sampler=optuna.samplers.RandomSampler()).optimize(
            objective, n_trials=4, n_jobs=2)
    """)
    errors = tune(lab)[2]
    equal([errors.count(name) for name in ("checkpoint.pt", "'best'", "best.pt")],
          [1, 0, 0], errors)
    assert "'settings' changed" in errors and "as under Optuna: 0, 1." in errors, errors


def a_shared_seed_is_named(lab):
    write(lab, """
        import numpy, random
        def objective(trial):
            random.seed(1)
            numpy.random.seed(1)
            note("seeded", 1)
            wait_until(lambda: len(open("seeded").readlines()) > 1)
            return sum(time.sleep(0.05) or numpy.random.rand() for _ in range(10))
        optuna.create_study().optimize(objective, n_trials=2, n_jobs=2)
    """)
    errors = tune(lab)[2]
    equal([errors.count(name) for name in ("'numpy.random'", "'random'")], [1, 0], errors)


def callbacks_follow_in_the_same_thread(lab):
    check_exact(lab, """
        import threading
        def objective(trial):
            threading.current_thread().name = f"trial {trial.number}"
            return trial.number
        def record(study, trial):
            names[trial.value] = threading.current_thread().name
            wait_until(lambda: len(names) > 1)
        names = {}
        optuna.create_study().optimize(objective, 4, n_jobs=2, callbacks=[record])
        print(sorted(names.items()))
    """, interruptions=0)


def a_kill_in_a_callback_stops_a_resume(lab):
    write(lab, """
        def record(study, trial):
            note("handled", trial.number)
            if trial.number == 2: os.kill(os.getppid(), 9), os.kill(os.getpid(), 9)
        study = optuna.create_study(storage="sqlite:///../study.db", study_name="a")
        study.optimize(lambda trial: 0, 4, n_jobs=2, callbacks=[record])
    """)
    tune(lab, status=-9)
    check_warning(lab, "were cut short")
    equal(lab.lines("work/handled").count("2"), 1)
    equal(states(lab), ["finished"] * 4)


def sigterm_waits_for_callbacks(lab):
    for name, n_jobs, options in ("one", 1, []), ("threads", 2, []), ("workers", 1, ["--slots=2"]):
        write(lab, f"""
            import multiprocessing, signal
            handled = []
            def record(study, trial):
                if trial.number == 0:  # A fork keeps the default action.
                    child = multiprocessing.get_context("fork").Process(target=signal.pause)
                    child.start()
                    while child.is_alive(): child.terminate(), child.join(0.1)
                if trial.number == 2:
                    os.kill(os.getpid(), signal.SIGTERM)
                    time.sleep(0.3)
                handled.append(trial.number)
            optuna.create_study().optimize(lambda _: 0, 8, n_jobs={n_jobs}, callbacks=[record])
            print(*sorted(handled))
        """)
        tune(lab, *options, status=-15)
        equal(tune(lab, *options)[1], "0 1 2 3 4 5 6 7\n", name)
        equal(states(lab), ["finished"] * 8)


def a_stopped_trial_leaves_the_others_alone(lab):
    for setup, ended in ("", "12"), ("pool = multiprocessing.get_context('fork').Pool(1)", "012"):
        write(lab, f"""
            import multiprocessing, subprocess
            {setup}
            done = []
            def objective(trial):
                if trial.number == 0:
                    done.append(0)
                    wait_until(lambda: 2 in done)
                if trial.number == 1:
                    wait_until(lambda: done)
                    subprocess.run([{WINNOW!r}, "stop", os.environ["WINNOW_SWEEP"] + "/0"],
                                   capture_output=True, check=True)
                    time.sleep(1)
                print(trial.number, end="")
                done.append(trial.number)
                time.sleep(trial.number / 2)
                return 0
            optuna.create_study().optimize(objective, n_trials=2, n_jobs=2)
        """)
        equal("".join(sorted(tune(lab, "--threads")[1])), ended)
        equal(states(lab), ["cancelled", "finished", "finished"])


def callbacks_outlast_a_stopped_sweep(lab):
    write(lab, f"""
        import subprocess
        def record(study, trial):
            subprocess.run([{WINNOW!r}, "stop", "last"], capture_output=True, check=True)
            for _ in range(20): time.sleep(0.1)
            print("saved")
        optuna.create_study().optimize(lambda trial: 0, 1, n_jobs=2, callbacks=[record])
    """)
    equal(tune(lab)[1], "saved\n")


def two_scripts_run_at_once(lab):
    write(lab, """
        def objective(trial):
            note(f"{sys.argv[1]}-{trial.number}", 1)
            wait_until(lambda: os.path.exists(sys.argv[2]))
            return 0
        study = optuna.create_study()
        study.optimize(objective, n_trials=4, n_jobs=2)
        print(*states(study))
    """)
    scripts = []
    for name, awaited in ("first", "second-1"), ("second", "first-3"):
        scripts.append(lab.start("optuna", "--http", "none", PYTHON, "work/tune.py", name, awaited))
        wait_for("its first trial", lambda: os.path.exists(lab.path(f"{name}-0")))
    equal([(one.wait(), one.out().split()) for one in scripts], [(0, ["COMPLETE"] * 4)] * 2)


if importlib.util.find_spec("optuna") is None:
    print("skipped: python3-optuna is not installed")
else:
    main(variables_are_shared_and_come_back, each_trial_has_its_log_and_environment,
         a_kill_keeps_caches_and_results, early_changes_resume_in_sequence,
         forced_threads_stop_after_a_kill, shared_parameters_give_right_values,
         interrupted_subprocesses_run_again, a_shared_seed_is_named,
         a_crash_fails_the_running_trials, races_are_named, callbacks_follow_in_the_same_thread,
         a_kill_in_a_callback_stops_a_resume, a_stopped_trial_leaves_the_others_alone,
         callbacks_outlast_a_stopped_sweep, two_scripts_run_at_once, sigterm_waits_for_callbacks,
         shares_python=True)

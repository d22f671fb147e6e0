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
            def __init__(self): self.squares, self.started = {}, []
            def __call__(self, trial):
                os.mkdir(f"started-{trial.number}")
                if trial.number > 1: wait_until(lambda: os.path.exists("started-4"))
                if trial.number == 4: interrupt("once")
                note(f"trial-{trial.number}", trial.study is study)
                time.sleep(0.1)
                with lock:
                    self.started.append(trial.number)
                    self.squares[trial.number] = trial.number ** 2
                if trial.number == 4: raise ValueError
                return trial.suggest_float("x", 0, 1)
        def record(study, trial):
            handled.append((trial.number, b"winnow." in pickle.dumps(study.sampler)))
        study, objective, handled = optuna.create_study(), Objective(), []
        study.optimize(objective, n_trials=12, n_jobs=3, callbacks=[record], catch=ValueError)
        print(sorted(objective.squares.items()), sorted(objective.started), sorted(handled),
              states(study))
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
    equal(sorted(tune(lab, "--threads")[1].splitlines()), ["0 0 0", "1 1 1"])
    equal([lab.winnow("logs", f"last/{one}").out for one in "01"], ["0 0 0\n", "1 1 1\n"])
    equal([(row["metrics"]["own"], row["value"] == row["params"]["x"])
           for row in lab.json("trials", "last", "--all-metrics")], [(0, True), (1, True)])


def results_overlap_and_survive_a_kill(lab):
    write(lab, """
        results, started = {}, []
        def objective(trial):
            results[trial.number] = {"losses": []}
            started.append(trial.number)
            note(f"trial-{trial.number}", 1)
            if trial.number == 2: wait_until(lambda: os.path.exists("trial-3"))
            if trial.number == 3 and not os.path.exists("../kill"): time.sleep(600)
            if trial.number == 4: interrupt("kill", 9)
            results[trial.number]["losses"] += [1, 2]
            return 0
        optuna.create_study().optimize(objective, n_trials=5, n_jobs=2)
        print(sorted(started), [one["losses"] for one in results.values()] == [[1, 2]] * 5)
    """)
    assert "one at a time" not in tune(lab, status=-9)[2]
    _, output, errors = tune(lab)
    equal(output, "[0, 1, 2, 3, 3, 4] True\n")
    equal(errors.count("'results', 'started' may have some entries twice"), 1, errors)


def replaced_values_take_turns_unless_forced(lab):
    write(lab, """
        scores, model = [], {}
        def objective(trial):
            scores.extend([1, 2])
            model.update({"rate": trial.number, trial.number: 0})
            note(f"trial-{trial.number}", 1)
            if trial.number == 2: interrupt("once")
            if trial.number == 4: wait_until(lambda: os.path.exists("trial-5"))
            return 0
        optuna.create_study().optimize(objective, n_trials=6, n_jobs=2)
    """)
    assert "'model', 'scores', so they run one at a time" in tune(lab, status=130)[2]
    lab.fails("optuna", "--threads", "--slots=2", PYTHON, "work/tune.py", says="--threads")
    tune(lab, "--threads")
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


def undone_changes_and_defaults_hide_nothing(lab):
    write(lab, """
        import types
        settings, holder, estimator = {"rate": 0.5}, types.SimpleNamespace(model=None), {"x": 0.5}
        def restores(trial):
            settings["rate"] = trial.suggest_float("x", 0, 1)
            time.sleep(0.5)
            try: return settings["rate"]
            finally: settings["rate"] = 0.5
        def frees(trial):
            holder.model = [trial.suggest_float("x", 0, 1)]
            time.sleep(0.5)
            try: return holder.model[0]
            finally: holder.model = None
        def sets(trial):
            estimator.update(x=trial.suggest_float("x", 0, 1))
            time.sleep(0.2)
            return estimator["x"]
        for objective in restores, frees, sets:
            study = optuna.create_study()
            if objective is sets: study.enqueue_trial({"x": 0.5})
            study.optimize(objective, n_trials=4, n_jobs=3)
            print([one.value == one.params["x"] for one in study.trials])
    """)
    equal(tune(lab)[1], "[True, True, True, True]\n" * 3)


def constants_overlap_from_the_first_trial(lab):
    write(lab, """
        COUNT = 3
        def objective(trial):
            os.mkdir(f"started-{trial.number}")
            while not all(os.path.exists(f"started-{one}") for one in range(COUNT)): time.sleep(.01)
            return 0
        optuna.create_study().optimize(objective, n_trials=3, n_jobs=3)
    """)
    tune(lab)
    equal(states(lab), ["finished"] * 3)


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
    assert "waiting for" not in tune(lab, "--threads", status=130)[2]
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
    equal(tune(lab, "--threads")[1], "FAIL COMPLETE FAIL COMPLETE\n")
    equal(states(lab), ["failed", "finished"] * 2)


def late_changes_and_shared_files_are_named(lab):
    write(lab, """
        settings = {"rate": 0}
        def objective(trial):
            if trial.number == 0: return 0
            settings["rate"] = trial.number
            note("started", 1)
            wait_until(lambda: len(open("started").readlines()) > 1)
            for name in "checkpoint.pt", "best.pt":
                with open(name, "w") as file: print(1, file=file)
            open("checkpoint.pt").read()
            return 0
        optuna.create_study().optimize(objective, n_trials=6, n_jobs=2)
    """)
    errors = tune(lab)[2]
    equal([errors.count(text) for text in (
        "checkpoint.pt", "best.pt", "changed while several trials", "one at a time despite")],
        [1, 0, 1, 1], errors)


def callbacks_follow_in_the_same_thread(lab):
    check_exact(lab, """
        import threading
        def objective(trial):
            threading.current_thread().name = f"trial {trial.number}"
            return trial.number
        def record(study, trial):
            names[trial.value] = threading.current_thread().name
            if trial.number: wait_until(lambda: len(names) > 2)
        names = {}
        optuna.create_study().optimize(objective, 4, n_jobs=2, callbacks=[record])
        print(sorted(names.items()))
    """, interruptions=0)


def a_kill_in_a_callback_gives_a_warning(lab):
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
            if trial.number: wait_until(lambda: os.path.exists(sys.argv[2]))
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
         results_overlap_and_survive_a_kill, replaced_values_take_turns_unless_forced,
         shared_parameters_give_right_values, interrupted_subprocesses_run_again,
         a_crash_fails_the_running_trials, late_changes_and_shared_files_are_named,
         undone_changes_and_defaults_hide_nothing, constants_overlap_from_the_first_trial,
         callbacks_follow_in_the_same_thread,
         a_kill_in_a_callback_gives_a_warning, a_stopped_trial_leaves_the_others_alone,
         callbacks_outlast_a_stopped_sweep, two_scripts_run_at_once, sigterm_waits_for_callbacks,
         shares_python=True)

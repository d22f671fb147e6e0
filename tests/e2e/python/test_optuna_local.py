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


def same_as_optuna(lab):
    write(lab, """
        import pickle
        np.random.seed(1)
        scores, study = [], optuna.create_study()
        def objective(trial):
            scores.append(trial.suggest_int("x", 0, 9) + np.random.rand())
            trial.set_user_attr("model", lambda: trial.number)
            print(type(trial), trial._trial_id, trial.study is study, type(study.sampler),
                  type(study._storage), b"winnow." in pickle.dumps(study.sampler))
            print(len(study.trials), trial.number and study.best_value, "x" * 99999, flush=True)
            os.system(f"echo child of {trial.number} $MLFLOW_RUN_ID")
            return scores[-1]
        for x in 5, 2, 7:
            study.enqueue_trial({"x": x})
        study.optimize(objective, n_trials=3, callbacks=[lambda *_: print(len(scores))])
        print(scores, study.best_trial.user_attrs["model"](), np.random.rand(), type(study.pruner))
    """)
    plain = subprocess.run([PYTHON, "tune.py"], cwd=lab.folder, capture_output=True, text=True)
    result = lab.winnow("optuna", "--http", "127.0.0.1:0", PYTHON, "tune.py")
    equal((result.out, result.err.count("--slots")), (plain.stdout, 1))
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
                raise KeyboardInterrupt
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
    run(lab, script, status=130)
    equal(len(lab.lines("starts")), 1, "no worker runs the script")
    run(lab, script)
    equal(len(lab.lines("starts")), 1, "as without the interruption")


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


def ids_and_constraints_are_real(lab):
    """Through a view of the study, as LightGBMTuner has, and with Optuna 5's constraints."""
    for slots, storage in (1, None), (2, None), (2, "sqlite:///study.db"):
        run(lab, f"""
            optuna.Trial.set_constraint = lambda trial, name, excess: (
                trial.storage.set_trial_system_attr(trial._trial_id, "constraints:" + name, excess))
            class Stage(optuna.Study):
                def get_trials(self, deepcopy=True, states=None): return []
            def objective(trial):
                trial.set_user_attr("seen", [trial.number, trial._trial_id])
                trial.set_constraint("size", trial.number - 3)
                return -trial.number
            storage = optuna.storages.get_storage({storage!r})
            other, study = (optuna.create_study(storage=storage) for _ in range(2))
            for one in study, other, study:
                one.add_trial(optuna.trial.create_trial(value=0))
            Stage(study.study_name, storage).optimize(objective, n_trials=3)
            assert [trial.user_attrs["seen"] for trial in study.trials[2:]] == [
                [trial.number, trial._trial_id] for trial in study.trials[2:5]], study.trials
        """, slots=slots)
        equal(lab.json("best", "last")["value"], -3)


def n_jobs_asks_for_workers(lab):
    write(lab, """
        def objective(trial):
            note("started", os.getpid())
            wait_until(lambda: len(open("started").readlines()) == 2)
            return 0
        optuna.create_study().optimize(objective, n_trials=2, n_jobs=2)
    """)
    result = lab.winnow("optuna", "--http", "none", "--cpus", "2", PYTHON, "tune.py")
    assert "--slots" not in result.err, result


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
        os.makedirs(f"{os.environ['WINNOW_SWEEP']}/{trial.number}")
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


def a_callback_stops_the_study(lab):
    for slots in 1, 2:
        run(lab, f"""
            import time
            def stop(study, trial):
                time.sleep(0.1)
                if len(study.trials) >= 3: study.stop()
            study = optuna.create_study()
            study.optimize(lambda t: t.suggest_float("x", 0, 1), n_trials=50, callbacks=[stop])
            assert len(study.trials) <= 2 + {slots} ** 2, len(study.trials)
        """, "--slots", str(slots))
        equal(lab.json("show", "last")["next"], "the same winnow optuna command")
        equal({row["state"] for row in lab.json("trials")} - {"cancelled"}, {"finished"})
        if slots == 1:
            equal(lab.counts("last")["finished"], 3)


UNTIL_STOPPED = """
            from winnow._sweep_driver import query_home
            def is_stopped(): return query_home("home", "show", "last")["state"] == "stopped"
"""


def no_trial_starts_after_the_end(lab):
    """Trial 0 keeps one of the two slots until the sweep has stopped."""
    for options, timeout, ending in (
            ((), None, "trial.study.stop()"), (OWN_PROCESSES, None, "trial.study.stop()"),
            ((), None, "raise KeyError"), ((), 0.001, "pass")):
        run(lab, UNTIL_STOPPED + f"""
            import contextlib
            def objective(trial):
                if trial.number == 0:
                    wait_until(is_stopped)
                else:
                    {ending}
                return trial.suggest_float("x", 0, 1)
            study = optuna.create_study()
            with contextlib.suppress(KeyError):
                study.optimize(objective, n_trials=50, timeout={timeout})
            assert len(study.trials) == 2, states(study)
        """, *options)
        assert {row["state"] for row in lab.json("trials")[2:]} <= {"cancelled"}


def a_timeout_applies_while_trials_run(lab):
    run(lab, UNTIL_STOPPED + """
            def objective(trial):
                wait_until(lambda: trial.number == 0 or is_stopped())
                return trial.suggest_float("x", 0, 1)
            study = optuna.create_study()
            study.optimize(objective, timeout=2)
            assert len(study.trials) <= 3 and set(states(study)) == {"COMPLETE"}, states(study)
    """)
    equal(lab.json("show")["cause"], "the timeout has passed")


def best_refers_to_the_study(lab):
    """Its samplers import earlier trials or ignore them, and its trials run in each place."""
    def extend(sampler, *options, slots=1):
        result = run(lab, f"""
            study = optuna.create_study(storage="sqlite:///s.db", study_name="s",
                                        load_if_exists=True, direction="maximize",
                                        sampler=optuna.samplers.{sampler}())
            values = [1, 5, 3, 2, 4, 5, 0, 6]
            study.optimize(lambda t: 0 * t.suggest_float("x", 0, 1) + values[t.number], n_trials=2)
            print(study.best_trial.number, end="")
        """, *options, slots=slots)
        assert "import" not in result.err, result
        return result.out

    extend("TPESampler")
    first = lab.json("show")["name"]
    assert "study_number" not in lab.json("best") and "study" not in lab.winnow("best").err
    for sampler, slots, numbers in ("TPESampler", 1, [2, 3]), ("RandomSampler", 2, [4, 5]):
        best = extend(sampler, slots=slots)
        equal([row["study_number"] for row in lab.json("trials")], numbers)
        for words in "best", "best -k 2", "best -o json", "show last/best", "artifacts last/best":
            note = " ".join(lab.winnow(*words.split()).err.split())
            equal(note.count(f"(number {best} in the study)"), 1, words)
            assert f"winnow show {first}/1" in note and "imported" not in note, note
    equal(int(extend("TPESampler", *OWN_PROCESSES)), lab.json("best")["study_number"])
    assert "study" not in lab.winnow("best").err
    assert "in study" in lab.winnow("trials").out
    for ref in "last", "last/1":
        assert "1 (7 in the study)" in lab.winnow("explain", ref).out
    header = lab.winnow("best", "-k", "2", "-o", "csv").out.splitlines()[0]
    assert header.endswith(",distance,study_number"), header


def pruners_see_earlier_calls(lab):
    for slots in 1, 2:
        result = run(lab, """
            def objective(trial):
                trial.suggest_float("x", 0, 1)
                for step in range(3):
                    trial.report([5, 4, 7, 1][trial.number], step)
                    if trial.should_prune(): raise optuna.TrialPruned
                return 0
            for pruner in optuna.pruners.MedianPruner(1), optuna.pruners.HyperbandPruner(1, 2):
                study = optuna.create_study(pruner=pruner)
                for _ in range(4): study.optimize(objective, n_trials=1)
                print(states(study))
        """, slots=slots)
        plain = subprocess.run([PYTHON, "tune.py"], cwd=lab.folder, capture_output=True, text=True)
        equal((result.out, result.out.count("PRUNED")), (plain.stdout, 2))
        assert "pruner" not in result.err, result


def tables_have_optunas_columns(lab):
    printed = run(lab, """
        study = optuna.create_study()
        print(study.trials_dataframe().shape)
        study.enqueue_trial({"x": 1})
        study.optimize(lambda trial: trial.suggest_float("x", 0, 1), n_trials=2)
        print(list(study.trials_dataframe()), list(study.trials_dataframe(multi_index=True)))
    """, slots=1).out
    equal(printed, subprocess.check_output([PYTHON, "tune.py"], cwd=lab.folder, text=True))


def a_partial_front_is_named(lab):
    run(lab, """
        study = optuna.create_study(directions=["minimize", "maximize"])
        study.add_trial(optuna.trial.create_trial(values=[0, 1]))
        study.optimize(lambda trial: [trial.suggest_float("x", 0, 1)] * 2, n_trials=2)
    """, slots=1)
    assert "the study's 1 earlier result" in " ".join(lab.winnow("best").err.split())


def killed_driver_resumes(lab):
    start_blocked(lab, 1).kill()
    resumed = lab.start(*command(slots=1))
    wait_for("its second attempt", lambda: lab.lines("ran").count("1") == 2)
    lab.write("go", "")
    equal((resumed.wait(), resumed.out()), (0, "COMPLETE COMPLETE COMPLETE\n"))
    equal(lab.lines("ran"), list("0112"))
    equal(lab.lines("variables"), ["[0, 1, 2, 0, 1, 2]"])


if importlib.util.find_spec("optuna") is None:
    print("skipped: python3-optuna is not installed")
else:
    main(same_as_optuna, ids_and_constraints_are_real, n_jobs_asks_for_workers,
         crashes_are_survived, workers_last,
         other_processes_see_all_results, one_trial_is_stopped, killed_driver_resumes,
         workers_have_their_gpu_and_usage, stored_studies_fork_and_restore_callbacks,
         a_callback_stops_the_study, no_trial_starts_after_the_end,
         a_timeout_applies_while_trials_run, best_refers_to_the_study, a_partial_front_is_named,
         pruners_see_earlier_calls, tables_have_optunas_columns,
         optuna_runner.pruning, optuna_runner.interrupt)

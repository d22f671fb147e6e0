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


def killed_driver_resumes(lab):
    start_blocked(lab, 1).kill()
    resumed = lab.start(*command(slots=1))
    wait_for("its second attempt", lambda: "/1 runs again" in resumed.err())
    lab.write("go", "")
    equal((resumed.wait(), resumed.out()), (0, "COMPLETE COMPLETE COMPLETE\n"))
    equal(lab.lines("ran"), list("012"))
    equal(lab.lines("variables"), ["[0, 1, 2, 0, 1, 2]"])


def each_overwritten_file_is_named(lab):
    errors = run(lab, """
        def objective(trial):
            for name in ["last.pt", "best.pt"][:1 + trial.number // 4]: open(name, "w").close()
            return trial.suggest_float("x", 0, 1)
        optuna.create_study().optimize(objective, n_trials=8)
    """, slots=2).err
    equal([errors.count(f"has overwritten '{name}.pt'") for name in ("last", "best")],
          [1, 1], errors)


def only_the_files_of_trials_collide(lab):
    for name, count in ("{trial.number}", 0), ("last", 1):
        errors = run(lab, f"""
            def objective(trial):
                time.sleep(0.05 * trial.number)
                os.system(f"echo {{trial.number}} >{name}.pt")
                time.sleep(0.1)
                return trial.suggest_float("x", 0, 1)
            def save(study, trial): os.system(f"echo model {{trial.number}} >best.pkl")
            optuna.create_study().optimize(objective, n_trials=8, callbacks=[save])
        """, slots=2).err
        equal([errors.count(text) for text in ("best.pkl", "'last.pt' was overwritten")],
              [0, count], errors)


def forked_children_draw_their_own_numbers(lab):
    script = """
        import multiprocessing
        def draw(_): return np.random.default_rng().random()
        def objective(trial):
            with multiprocessing.get_context("fork").Pool(2, maxtasksperchild=1) as pool:
                trial.set_user_attr("draws", pool.map(draw, range(2), 1) + [draw(0)])
            return 0
        study = optuna.create_study()
        study.optimize(objective, n_trials=2)
        assert len({one for trial in study.trials for one in trial.user_attrs["draws"]}) == 6
    """
    for slots in 1, 2:
        run(lab, script, slots=slots)


def messages_do_not_join_a_progress_bar(lab):
    errors = run(lab, """
        seen = []
        def objective(trial):
            seen.append(1)
            return 0
        optuna.logging.set_verbosity(optuna.logging.ERROR)
        optuna.create_study().optimize(objective, n_trials=1, show_progress_bar=True)
    """).err
    assert "0/1" in errors and "\nwinnow: the objective changes 'seen'" in errors, errors


if importlib.util.find_spec("optuna") is None:
    print("skipped: python3-optuna is not installed")
else:
    main(same_as_optuna, ids_and_constraints_are_real, n_jobs_asks_for_workers,
         crashes_are_survived, workers_last,
         other_processes_see_all_results, one_trial_is_stopped, killed_driver_resumes,
         workers_have_their_gpu_and_usage, stored_studies_fork_and_restore_callbacks,
         optuna_runner.pruning, optuna_runner.interrupt, each_overwritten_file_is_named,
         only_the_files_of_trials_collide, forked_children_draw_their_own_numbers,
         messages_do_not_join_a_progress_bar, shares_python=True)

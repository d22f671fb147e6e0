# SPDX-License-Identifier: Apache-2.0
"""A resumed Optuna script gives what an uninterrupted one gives, or warns of the differences."""
import importlib.util
import shutil
import sys
from pathlib import Path

from lab import equal, main, repo

sys.path.insert(0, repo("tests", "peers"))
from optuna_resuming import check_exact, check_stop, check_warning, tune, write  # noqa: E402
from optuna_runner import PYTHON  # noqa: E402


def variables_come_back(lab):
    check_exact(lab, """
        import collections, functools, itertools
        np.random.seed(1)
        best, counts, table, began = 99, collections.Counter(), np.zeros(6), time.time()
        history = {"values": []}
        other_name = history
        class Tuner:
            def __init__(self): self.data, self.rng = np.arange(9), np.random.default_rng(2)
            def score(self, trial, seen):
                global best, model
                if trial.number in (2, 4): interrupt(trial.number, 9 if trial.number == 2 else 2)
                value = self.rng.random() + np.random.rand()
                seen.append(trial)
                table[trial.number] = value
                counts[trial.number % 2] += began > 0
                history["values"].append(value)
                if value < best:
                    best, model, self.best = value, [trial.number], (value, self.data)
                if trial.number == 0: self.first = history["first"] = [value]
                return value
        def main():
            calls, tuner, seen, study = 0, Tuner(), [], optuna.create_study()
            def callback(study, trial):
                nonlocal calls
                calls += 1
                study.set_user_attr("calls", calls)
                if trial.number == 0: study.enqueue_trial({}, user_attrs={"mine": 1})
            study.optimize(functools.partial(tuner.score, seen=seen), n_trials=6,
                           callbacks=[callback])
            print(best, model, counts, table, other_name, calls, study.user_attrs, np.random.rand(),
                  tuner.best[0], tuner.best[1] is tuner.data, [trial.number for trial in seen],
                  [(trial.value, trial.user_attrs) for trial in study.trials],
                  tuner.first is history["first"])
        main()
    """, interruptions=2)


def an_objective_of_a_library_comes_back(lab):
    """The first module stands for LightGBMTuner's, and a generator hides the second's state."""
    for number, module in enumerate(("optuna.trial", "json")):
        check_exact(lab, f"""
            class Objective:
                __module__ = {module!r}
                def __init__(self): self.rows, self.best = (one for one in 'a'), None
                def __call__(self, trial):
                    if trial.number == 1: interrupt({number})
                    self.best = self.best or [trial.number]
                    return 0
            optuna.create_study().optimize(objective := Objective(), n_trials=3)
            print(objective.best)
        """, interruptions=1)
        shutil.rmtree(lab.path("plain"))


def changed_inputs_give_one_warning(lab):
    write(lab, """
        config = json.load(open("config.json"))
        open("results", "w").close()
        def objective(trial):
            if trial.number < 2: interrupt(trial.number)
            config["last"] = trial.number
            note("results", trial.number)
            return float(open(os.path.join("data", "train.csv")).read())
        study = optuna.create_study()
        study.optimize(objective, n_trials=3)
        print(config["epochs"], [trial.value for trial in study.trials])
    """)
    lab.write("work/config.json", '{"epochs": 1}')
    lab.write("work/data/train.csv", "1")
    tune(lab, status=130)
    lab.write("work/data/train.csv", "2")
    lab.write("work/config.json", '{"epochs": 100}')
    check_warning(lab, "the file 'data/train.csv' changed", "changes to 'config'", status=130)
    equal(lab.lines("work/results"), ["0", "1"])
    done = lab.start("optuna", "--http", "none", "--study-only", PYTHON, "tune.py",
                     within=("env", "-C", lab.path("work")))
    equal((done.wait(), done.out(), "changes to 'config' are not" in done.err()),
          (0, "100 [1.0, 2.0, 2.0]\n", True))


def what_is_lost_gives_one_warning(lab):
    """Also for two calls, and the variables on both sides of a lost one come back."""
    write(lab, """
        import collections, secrets
        before, lost, after = [], [], []
        history, name = collections.defaultdict(lambda: []), secrets.token_hex()
        def objective(trial):
            before.append(row := [name[:0]]), lost.append(lambda: 0), after.append(row)
            history[fold].append(trial.number)
            trial.set_user_attr("f", lambda: 1)
            note("best", fold)
            if fold == 1: interrupt("once")
            return 0
        for fold in 0, 1:
            optuna.create_study().optimize(objective, n_trials=2)
            open("best").read()
        print(len(before), len(lost), after == before, dict(history))
    """)
    tune(lab, status=130)
    equal(check_warning(lab, "'name'", "changes to 'lost' are", "cannot be pickled", "read 'best'"),
          "4 1 True {0: [0, 1], 1: [0, 1]}\n")


def a_killed_callback_is_not_called_again(lab):
    write(lab, """
        def callback(study, trial):
            note("called", trial.number)
            if trial.number == 1: os._exit(130)
        optuna.create_study().optimize(lambda trial: 0, n_trials=3, callbacks=[callback])
    """)
    tune(lab, status=130)
    check_warning(lab, "/1' were cut short")
    equal(lab.lines("work/called"), ["0", "1", "2"])


def another_objective_stops_it(lab):
    write(lab, """
        def first(trial): return interrupt("once") or 0
        def second(trial): return 1
        optuna.create_study().optimize(second if os.path.exists("../once") else first, n_trials=2)
    """)
    tune(lab, status=130)
    check_stop(lab, "the code of 'objective' changed")


def a_skipped_call_is_explained(lab):
    write(lab, """
        is_new = not os.path.exists("../s.db")
        study = optuna.create_study(storage="sqlite:///../s.db", study_name="s",
                                    load_if_exists=True)
        if is_new:
            study.optimize(lambda trial: interrupt("once") or 0, n_trials=3)
        open("front", "w").close()
    """)
    tune(lab, status=130)
    assert "has made 'front' without its missing trials" in tune(lab, status=2)[2]
    assert "call optimize for the missing ones" in tune(lab, "--study-only")[2]


def later_trials_are_not_seen(lab):
    check_exact(lab, """
        storage = optuna.storages.JournalStorage(optuna.storages.JournalFileStorage("s.journal"))
        study = optuna.create_study(storage=storage, study_name="s", load_if_exists=True)
        def objective(trial):
            if trial.number == 4: interrupt("once")
            return trial.suggest_int("x", 1, 1) - trial.number
        print(len(study.trials))
        if not study.trials:
            for total in 3, 6:
                study.enqueue_trial({"x": 1})
                print(len(study.trials))
                study.optimize(objective, n_trials=total + 1 - len(study.trials))
                print(study.best_value, states(study))
    """, interruptions=1)


def killed_subprocesses_give_no_result(lab):
    check_exact(lab, """
        import subprocess
        def objective(trial):
            child = subprocess.Popen(["cat"], stdin=subprocess.PIPE)
            if trial.number == 1 and "winnow" in sys.modules and not os.path.exists("../once"):
                child.send_signal(2)
                interrupt("once")
            child.communicate()
            return child.returncode
        study = optuna.create_study()
        study.optimize(objective, n_trials=3)
        print([trial.value for trial in study.trials])
    """, interruptions=1)


def a_stop_during_the_cleanup_is_no_crash(lab):
    check_exact(lab, """
        import signal, subprocess
        def objective(trial):
            if trial.number == 1 and "winnow" in sys.modules and not os.path.exists("../once"):
                # The stop must not be raised before the cleanup has begun.
                raise_if_stopped = signal.signal(signal.SIGIO, signal.SIG_IGN)
                def wait_for_the_stop(*_):
                    supervisor.forget = forget
                    while True:
                        raise_if_stopped()
                        time.sleep(0.02)
                supervisor = sys.modules["winnow.optuna_runner.supervisor"].Supervisor
                forget, supervisor.forget = supervisor.forget, wait_for_the_stop
                child = subprocess.Popen(["cat"], stdin=subprocess.PIPE)
                interrupt("once")
            return trial.number
        study = optuna.create_study()
        study.optimize(objective, n_trials=3)
        print([trial.value for trial in study.trials])
    """, interruptions=1)


def a_change_between_calls_gives_a_warning(lab):
    lab.write("work/top", "1")
    write(lab, """
        top, study = float(open("top").read()), optuna.create_study()
        for _ in range(3):
            study.optimize(lambda trial: trial.suggest_float("x", 0, top), n_trials=1)
            if len(study.trials) == 2 and top == 1: os.kill(os.getpid(), 2)
    """)
    messages = tune(lab, status=130)[2]
    equal((messages.count("winnow: sweep "), "winnow resume" in messages), (1, False), messages)
    lab.write("work/top", "2")
    check_warning(lab, "'top' changed")


def a_late_error_keeps_the_trials(lab):
    script = """
        {head}
        open("ran", "w").close()
        def objective(trial):
            note("ran", {value})
            return {value}
        study = optuna.create_study()
        study.optimize(objective, n_trials=2)
        print(study.{name})
    """
    write(lab, script.format(head="", value=1, name="best_valeu"))
    assert "finished trials are kept" in tune(lab, status=1)[2]
    write(lab, script.format(head="", value=2, name="best_valeu"))
    assert "the code of 'objective' changed" in tune(lab, status=1)[2]
    equal(lab.lines("work/ran"), ["2", "2"])
    write(lab, script.format(head="import re; print(re.escape('fixed'))", value=2,
                             name="best_value"))
    equal((tune(lab)[1], lab.lines("work/ran")), ("fixed\n2.0\n", ["2", "2"]))
    equal(len(lab.json("ls")), 2, "sweeps")


def an_edit_after_the_last_call_repeats_it(lab):
    for value, status in (1, 130), (2, 0):
        write(lab, f"""
            study = optuna.create_study()
            study.optimize(lambda trial: {value}, n_trials=1)
            print(study.best_value)
            if study.best_value == 1: raise KeyboardInterrupt
        """)
        equal(tune(lab, status=status)[1], f"{value}.0\n")


def saved_work_may_be_skipped(lab):
    check_exact(lab, """
        for fold in range(3):
            if not os.path.exists(f"done{fold}"):
                study = optuna.create_study()
                study.optimize(lambda trial: note("ran", fold) or fold, n_trials=2)
                note(f"done{fold}", study.best_value)
                if fold != 1 and "winnow" in sys.modules: raise KeyboardInterrupt
        open("ran", "a").write("end")
    """, interruptions=2)


def a_caught_interrupt_is_repeated(lab):
    write(lab, """
        first, second = optuna.create_study(), optuna.create_study()
        try:
            first.optimize(lambda trial: interrupt("first") or 0, n_trials=3)
        except KeyboardInterrupt:
            print("caught")
        second.optimize(lambda trial: interrupt("second") or 0, n_trials=3)
        print(len(first.trials), len(second.trials))
    """)
    tune(lab, "--set", "run.unknown=1", status=2)
    errors = tune(lab, status=130)[2]
    assert "ends with the trials that it has" in errors and "resuming" not in errors, errors
    equal(tune(lab)[1], "caught\n1 3\n")


def an_abandoned_trial_fails(lab):
    for number, storage in enumerate([None, "sqlite:///../s.db"]):
        write(lab, f"""
            seen, study = [], optuna.create_study(storage={storage!r}, study_name="s")
            def objective(trial):
                seen.append(trial.number)
                if trial.number == 1: raise KeyboardInterrupt
                if trial.number == 2: interrupt({number})
                return 0
            try:
                study.optimize(objective, n_trials=3)
            except KeyboardInterrupt:
                study.optimize(objective, n_trials=2)
            print(*seen, *(trial.state.name for trial in study.trials))
        """)
        tune(lab, status=130)
        equal(tune(lab)[1], "0 1 2 3 COMPLETE FAIL COMPLETE COMPLETE\n")


def a_late_change_of_a_large_variable_comes_back(lab):
    check_exact(lab, """
        class Interrupting(list):
            def __reduce__(self):  # Between two trials.
                if len(self) == 4 and not os.path.exists("../between"):
                    os.mkdir("../between")
                    os.kill(os.getpid(), 2)
                    time.sleep(0.5)
                return Interrupting, (list(self),)
        models, table, seen = {"old": np.ones(4_000_000)}, np.ones(4_000_000), Interrupting()
        def objective(trial):
            if trial.number == 1: models["old"] = 1
            if trial.number == 2: interrupt("killed", 9)
            if trial.number == 3: table[0] = 2
            seen.append(trial.number)
            return 0
        optuna.create_study().optimize(objective, n_trials=4)
        print(models, table[0], seen)
    """, interruptions=2)


def kills_at_the_end_of_a_trial(lab):
    """While the variables are saved, once the storage has the result, and once winnow has it."""
    check_exact(lab, """
        import logging
        np.random.seed(1)
        def kill(name):
            if "winnow" in sys.modules and not os.path.exists(f"../{name}"):
                os.mkdir(f"../{name}")
                os.kill(os.getppid(), 9), os.kill(os.getpid(), 9)
        class Seen(list):
            def __reduce__(self):
                if len(self) == 2: kill("saving")
                return Seen, (list(self),)
        class Storage(optuna.storages.JournalStorage):
            def set_trial_state_values(self, trial_id, state, values=None):
                done = super().set_trial_state_values(trial_id, state, values)
                if trial_id == 2 and state.is_finished(): kill("told")
                return done
        def on_log(record):
            if record.getMessage().startswith("Trial 0 finished"): kill(f"logged {len(seen)}")
            return True
        for name in "optuna.study.study", "optuna.study._optimize":
            logging.getLogger(name).addFilter(on_log)
        seen = Seen()
        def objective(trial):
            seen.append(np.random.rand())
            trial.study.set_user_attr(f"trial {trial.number}", len(seen))
            return seen[-1]
        journal = Storage(optuna.storages.JournalFileStorage("s.journal"))
        for storage, n_jobs in (journal, 1), (None, 2):
            study = optuna.create_study(storage=storage, study_name=f"jobs {n_jobs}")
            study.optimize(objective, n_trials=4 if storage else 1, n_jobs=n_jobs)
            print(seen, study.user_attrs, [trial.value for trial in study.trials], np.random.rand())
    """, interruptions=4)


def a_moved_call_with_no_trials_left_is_the_same(lab):
    script = """
        def objective(trial):
            global last
            return (last := trial.number)
        try: study = optuna.load_study(storage="sqlite:///s.db", study_name="s")
        except KeyError: study = optuna.create_study(storage="sqlite:///s.db", study_name="s")
        study.optimize(objective, n_trials=2 - len(study.trials))
        print(operator.neg(last))
    """
    write(lab, script)
    tune(lab, status=1)
    write(lab, "\n        import operator" + script)
    equal(tune(lab)[1], "-1\n")


def lost_variables_are_named_again(lab):
    write(lab, """
        results = []
        def objective(trial):
            results.append(trial.number)
            return 0
        optuna.create_study().optimize(objective, n_trials=2, n_jobs=2)
        print(results[1])
    """)
    for slots in "21":
        equal(tune(lab, "--slots", slots, status=1)[2].count("use --new --slots 1"), 1)
    equal(tune(lab, "--new", "--slots", "1")[1], "1\n")


def a_large_variable_is_not_copied(lab):
    write(lab, """
        import tracemalloc
        tracemalloc.start()
        def objective(trial):
            global model
            model = None
            model = np.full(100 << 20, trial.number, "u1")
            if trial.number == 2: interrupt("once")
            return 0
        try:
            optuna.create_study().optimize(objective, n_trials=3)
        finally:
            print(model[-1], model.flags.writeable, tracemalloc.get_traced_memory()[1] < 150 << 20)
    """)
    equal([tune(lab, status=status)[1] for status in (130, 0)], ["2 True True\n"] * 2)
    equal(list(Path(lab.folder).rglob("snapshot")), [])


def a_large_variable_is_saved_only_at_an_interrupt(lab):
    write(lab, """
        table, seen = [], []
        def objective(trial):
            if not table: table.extend(np.zeros((1000, 1000), order="F") for _ in range(9))
            seen.append(trial.number)
            if trial.number == 2: interrupt("once", 9)
            return 0
        optuna.create_study().optimize(objective, n_trials=4)
        print(seen, int(open("/proc/self/io").read().split()[3]) < 1 << 20)
    """)
    tune(lab, status=-9)
    equal(check_warning(lab, "changes to 'table' are"), "[0, 1, 2, 3] True\n")


if importlib.util.find_spec("optuna") is None:
    print("skipped: python3-optuna is not installed")
else:
    main(variables_come_back, an_objective_of_a_library_comes_back, changed_inputs_give_one_warning,
         what_is_lost_gives_one_warning, a_killed_callback_is_not_called_again,
         another_objective_stops_it, a_skipped_call_is_explained, later_trials_are_not_seen,
         killed_subprocesses_give_no_result, a_change_between_calls_gives_a_warning,
         a_late_error_keeps_the_trials, an_edit_after_the_last_call_repeats_it,
         saved_work_may_be_skipped, a_caught_interrupt_is_repeated, an_abandoned_trial_fails,
         a_late_change_of_a_large_variable_comes_back, kills_at_the_end_of_a_trial,
         a_moved_call_with_no_trials_left_is_the_same, lost_variables_are_named_again,
         a_large_variable_is_not_copied, a_large_variable_is_saved_only_at_an_interrupt,
         a_stop_during_the_cleanup_is_no_crash, shares_python=True)

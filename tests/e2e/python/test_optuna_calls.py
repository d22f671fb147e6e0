# SPDX-License-Identifier: Apache-2.0
"""Calls of Optuna's optimize that end early, or that continue a study."""
import importlib.util
import json
import subprocess
import sys

from lab import equal, main, repo

sys.path.insert(0, repo("tests", "peers"))
from optuna_runner import OWN_PROCESSES, PYTHON, run  # noqa: E402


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
            assert f"it is trial {first}/1" in note and "imported" not in note, note
    equal(int(extend("TPESampler", *OWN_PROCESSES)), lab.json("best")["study_number"])
    assert "study" not in lab.winnow("best").err
    assert "in study" in lab.winnow("trials").out
    for ref in "last", "last/1":
        assert "1 (7 in the study)" in lab.winnow("explain", ref).out
    header = lab.winnow("best", "-k", "2", "-o", "csv").out.splitlines()[0]
    assert header.endswith(",distance,study_number"), header
    header = lab.winnow("runs", "-o", "csv").out.splitlines()[0]
    assert header.endswith(",tags.optuna.number"), header
    confirm = "confirm", "last", "--repeats", "2", "--http", "none"
    result = lab.winnow(*confirm)
    assert "in study" in result.out and "trial 1 is number 7 in the study" in result.err, result
    header = lab.winnow(*confirm, "-o", "csv").out.splitlines()[0]
    assert header.endswith(",failed,study_number"), header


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


def quick_steps_are_all_stored_and_pruned_as_by_optuna(lab):
    for pruner in "MedianPruner(2, 5, 3)", "PercentilePruner(30.0, 2)", "ThresholdPruner(-4, 4)":
        printed = run(lab, f"""
            def objective(trial):
                generator, value = random.Random(trial.number), 0
                for step in range(40):
                    value += generator.uniform(-1, 1)
                    trial.report(value, step)
                    if trial.should_prune(): raise optuna.TrialPruned
                return value
            study = optuna.create_study(pruner=optuna.pruners.{pruner})
            study.optimize(objective, n_trials=8)
            print(json.dumps([len(trial.intermediate_values) for trial in study.trials]))
        """, slots=1).out
        equal(printed, subprocess.check_output([PYTHON, "tune.py"], cwd=lab.folder, text=True))
        steps, trials = json.loads(printed), lab.json("trials")
        equal([metric["count"] for number in range(8) for metric in lab.json(
            "metrics", f"last/{number}") if metric["key"] == "intermediate"], steps)
        causes = [trial["cause"] for trial in trials if trial["state"] == "pruned"]
        assert causes and all("intermediate" in cause for cause in causes), causes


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


def nan_is_the_cause_of_a_failure(lab):
    for slots in 1, 2:
        result = run(lab, """
            optuna.create_study().optimize(lambda t: print("fit") or t.number or np.nan, n_trials=2)
        """, slots=slots)
        assert "failed: The value nan is not acceptable\n" in result.err, result
        assert "\nerror:" not in result.err, result
        trial = lab.json("show", "last/0")
        equal((trial["state"], trial["cause"]), ("failed", "The value nan is not acceptable"))


def dropped_files_of_the_front_are_named(lab):
    for best in 2, 4:
        result = run(lab, """
            def objective(trial):
                open("model.pt", "w").write(str(trial.number) * 2**21)
                open("log.txt", "w").write(str(trial.number))
                return trial.number, -trial.number
            optuna.create_study(directions=["minimize"] * 2).optimize(objective, n_trials=4)
        """, "--set", "keep_files=true", "--set", f"keep_files.best={best}")
        equal("of the 4 trials on the Pareto front" in result.err, best == 2, result)
    for verb in "show", "artifacts", "logs":
        equal(lab.winnow(verb, "last/best").err.count("all 4 trials of the Pareto front"), 1, verb)
        assert "Pareto" not in lab.winnow(verb, "last/0").err


def only_inputs_are_part_of_the_code(lab):
    for name in "0.json", "1.json", "best.json", "early.json", "late.json", "last.json", "plot.py":
        lab.write(name, '{"a":0}')
    result = run(lab, """
        here = {!r}
        json.load(open("early.json")), json.load(open("last.json"))
        def objective(trial):
            json.load(open("late.json"))
            os.system(f"echo $$ >{{here}}/{{trial.number}}.json")
            if trial.number == 0: open("best.json", "w").write("1")
            return trial.suggest_float("x", 0, 1)
        optuna.create_study().optimize(objective, n_trials=2)
        open("last.json", "w").write("1")
    """.format(lab.folder), slots=1)
    assert "changed" not in result.err, result
    for name in "early.json", "plot.py", "tune.py":
        lab.write(name, '{ "a": 0 }')
    confirm = "confirm", "last", "--http", "none", "--repeats"
    errors = lab.winnow(*confirm, "2").err
    assert "changed" not in errors and errors.count("replaced or removed your file") == 1, errors
    for name in "early.json", "late.json":
        lab.write(name, "1")
    assert "('early.json', 'late.json')" in lab.winnow(*confirm, "3").err
    errors = lab.winnow(*confirm, "4", "--current").err
    _, warning = errors.split("changed between runs (")
    equal(sorted(warning.partition(")")[0].split(", ")), ["'early.json'", "'late.json'"])


def files_count_as_they_were_loaded(lab):
    for slots in 1, 2:
        for name in "c.json", "net.py":
            lab.write(name, "0")
        result = run(lab, """
            import net
            json.load(open("c.json"))
            def edit(): os.system("test $WINNOW_COPY || echo $$ | tee c.json >net.py")
            def objective(trial):
                if not trial.study.best_trials: edit()
                return trial.suggest_float("x", 0, 1)
            edit()
            os.system("mkdir -p .kept; cp c.json net.py .kept")
            optuna.create_study().optimize(objective, n_trials=3)
            os.system("cp .kept/* .")
        """, slots=slots)
        assert "changed" not in result.err and "could not get" not in result.err, result
        assert "('net.py')" in lab.winnow("confirm", "last", status=1).err
    lab.winnow("confirm", "last", "--current", "-k", "1", "--repeats", "2", "--http", "none")
    warning = lab.json("show")["warnings"]["code_change"]
    assert "'c.json'" in warning and "'net.py'" in warning, warning


def an_edit_in_the_first_trial_is_noticed(lab):
    lab.write("c.json", "0")
    run(lab, """
        def objective(trial):
            value = json.load(open("c.json"))
            if trial.number == 0: os.system("echo 1 >c.json")
            return value
        optuna.create_study().optimize(objective, n_trials=3)
    """, slots=1)
    assert "trial 0 ran version 1" in lab.json("show")["warnings"]["code_change"]


if importlib.util.find_spec("optuna") is None:
    print("skipped: python3-optuna is not installed")
else:
    main(a_callback_stops_the_study, no_trial_starts_after_the_end,
         a_timeout_applies_while_trials_run, best_refers_to_the_study, a_partial_front_is_named,
         pruners_see_earlier_calls, tables_have_optunas_columns, nan_is_the_cause_of_a_failure,
         dropped_files_of_the_front_are_named, only_inputs_are_part_of_the_code,
         files_count_as_they_were_loaded, an_edit_in_the_first_trial_is_noticed,
         quick_steps_are_all_stored_and_pruned_as_by_optuna, shares_python=True)

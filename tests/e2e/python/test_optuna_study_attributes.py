# SPDX-License-Identifier: Apache-2.0
"""A study's user attributes across a resume, and after an edit of the script."""
import importlib.util
import json
import os
import shutil
import sys

from lab import equal, main, repo

sys.path.insert(0, repo("tests", "peers"))
from optuna_resuming import check_exact, check_warning, tune, write  # noqa: E402


def attributes_of_a_stored_study_come_back(lab):
    """The setup must not reset them, and a killed trial must not find its own changes."""
    script = """
        study = optuna.create_study(storage=STORAGE, study_name="s")
        study.set_user_attr("calls", 0), study.set_user_attr("callbacks", 0)
        def count(key): study.set_user_attr(key, study.user_attrs[key] + 1)
        def objective(trial):
            global model
            count("calls")
            score = [5, 9, 7][trial.number]
            if score > trial.study.user_attrs.get("best", (0,))[0]:
                trial.study.set_user_attr("best", (score, {2: math.nan, "a": 1}))
                model = trial.number
            for attempt in "ab"[:trial.number + 1]: interrupt(f"{attempt}{trial.number}", 9)
            return score
        study.optimize(objective, n_trials=2, callbacks=[lambda *_: count("callbacks")])
        print(model, sorted(study.user_attrs.items()))
    """
    check_exact(lab, script.replace("STORAGE", 'f"sqlite:///{os.getcwd()}.db"'), interruptions=3)
    shutil.rmtree(lab.path("a0"))
    write(lab, script.replace("STORAGE", "optuna.storages.JournalStorage("
                              "optuna.storages.JournalFileStorage('s.journal'))"))
    tune(lab, status=-9)
    assert "had set 'best' in study.user_attrs, which cannot be undone" in tune(lab)[2]


def earlier_code_sees_earlier_attributes(lab):
    script = """
        study = optuna.create_study(storage=f"sqlite:///{os.getcwd()}.db", study_name="s")
        before = study.user_attrs.get("last", "none")
        study.set_user_attr("runs", study.user_attrs.get("runs", 0) + 1)
        study.set_user_attr("first", None)
        def objective(trial):
            if trial.number == 0: trial.study.set_user_attr("first", before)
            trial.set_user_attr("saw", trial.study.user_attrs.get("last", -1))
            trial.study.set_user_attr("last", trial.number)
            if trial.number in (1, 3): interrupt(trial.number, 9)
            return 0
        study.optimize(objective, n_trials=2)
        between = dict(study.user_attrs)
        study.optimize(objective, n_trials=2)
        print(before, sorted(between.items()), sorted(study.user_attrs.items()),
              [trial.user_attrs for trial in study.trials])
    """
    check_exact(lab, script, interruptions=2)


def workers_keep_and_see_stored_attributes(lab):
    write(lab, """
        study = optuna.create_study(storage="sqlite:///s.db", study_name="s")
        study.set_user_attr("first", None), study.set_user_attr("second", None)
        def objective(trial):
            if trial.number == 0: trial.study.set_user_attr("first", 1)
            if trial.number == 1: interrupt("once", 9)
            if trial.number == 1: study.set_user_attr("second", study.user_attrs["first"] + 1)
            return 0
        study.optimize(objective, n_trials=2)
        print(sorted(study.user_attrs.items()))
        sys.exit(not os.path.exists("../fixed"))
    """)
    tune(lab, status=-9)
    first = tune(lab, "--slots", "2", status=1)[1]
    lab.write("fixed", "")
    equal([first, tune(lab, "--slots", "2")[1]], ["[('first', 1), ('second', 2)]\n"] * 2)


def a_flag_does_not_skip_the_next_stage(lab):
    for number, flag in enumerate(('"coarse" in study.user_attrs', 'os.path.exists("coarse")')):
        shutil.rmtree(lab.path("work"), ignore_errors=True)
        write(lab, f"""
            out = f"runs/{{time.time()}}"
            study = optuna.create_study(storage="sqlite:///s.db", study_name="s")
            study.set_user_attr("out", out)
            def objective(trial): return 0
            if not {flag}:
                study.optimize(objective, n_trials=1)
                study.set_user_attr("coarse", 1), note("coarse", 1)
            assert os.path.exists("../fixed{number}")
            study.optimize(objective, n_trials=2)
            print(len(study.trials), {number} or study.user_attrs["out"] == out)
        """)
        tune(lab, status=1)
        lab.write(f"fixed{number}", "")
        equal(tune(lab)[1], ["3 True\n", "3 1\n"][number])


def an_edited_attribute_starts_again(lab):
    for scale, end, status in (1, "typo", 1), (100, "print(study.best_value)", 0):
        write(lab, f"""
            study = optuna.create_study()
            study.set_user_attr("scale", {scale})
            study.optimize(lambda trial: trial.study.user_attrs["scale"], n_trials=1)
            {end}
        """)
        output = tune(lab, status=status)[1]
    equal(output, "100.0\n")


def an_unnamed_attribute_gives_a_warning(lab):
    for scale, end, status, warnings in (1, "typo", 1, 0), (1, "tpyo", 1, 0), (100, "", 0, 1):
        write(lab, f"""
            study = optuna.create_study()
            study.set_user_attr("start", {scale})
            study.optimize(lambda trial: sum([], **trial.study.user_attrs), n_trials=1)
            {end}
        """)
        messages = tune(lab, status=status)[2]
        equal(messages.count("'study.user_attrs[start]' changed"), warnings, messages)
    write(lab, """
        study = optuna.create_study()
        study.set_user_attr("start", 100)
        study.optimize(lambda trial: sum([], **trial.study.user_attrs), n_trials=1)
        print(study.best_value)
    """)
    equal(tune(lab, "--new")[1], "100.0\n")


def an_edited_attribute_is_not_restored(lab):
    """Whatever its source. The objective does not read it, so there is no warning either."""
    for slots, source in ("1", "'NOTE'"), ("2", "'NOTE'"), ("1", "os.readlink('../note')"):
        for note, status, options in ("old", 1, ["--new"]), ("new", 0, []):
            os.symlink(note, lab.path("link"))
            os.replace(lab.path("link"), lab.path("note"))
            write(lab, f"""
                def objective(trial):
                    print("trial")
                    if "never" in study.user_attrs: return study.user_attrs["never"]
                    trial.study.set_user_attr("count", trial.study.user_attrs.get("count", 1))
                    return 0
                study = optuna.create_study()
                study.set_user_attr("note", {source.replace("NOTE", note)})
                study.optimize(objective, n_trials=2)
                study.optimize(objective, n_trials=1)
                assert os.readlink("../note") == "new"
                print(study.user_attrs)
            """)
            _, output, messages = tune(lab, "--slots", slots, *options, status=status)
        equal(output, "{'note': 'new', 'count': 1}\n")
        assert "user_attrs" not in messages, messages


def an_edited_config_reaches_the_attributes(lab):
    write(lab, """
        study = optuna.create_study()
        for key, value in json.load(open("config.json")).items(): study.set_user_attr(key, value)
        def objective(trial):
            print("trial")
            study.set_user_attr("last", trial.number)
            return study.user_attrs["scale"]
        study.optimize(objective, n_trials=1)
        print(study.best_value, study.user_attrs["note"], study.user_attrs["last"])
        sys.exit(1)
    """)
    for scale, note, output in ((1, "old", "trial\n1.0 old 0\n"), (1, "new", "1.0 new 0\n"),
                                (2, "new", "trial\n2.0 new 0\n")):
        lab.write("work/config.json", json.dumps({"scale": scale, "note": note}))
        equal(tune(lab, status=1)[1], output)


def a_changed_attribute_gives_a_warning(lab):
    """Whatever the value's source, and also if the key is new, or beside a random name."""
    for number, storage in enumerate((None, "sqlite:///s.db")):
        write(lab, f"""
            import uuid
            study = optuna.create_study(storage={storage!r}, study_name="s")
            for key, value in json.load(open("../.config")).items():
                study.set_user_attr(key, f"{{value}} {{uuid.uuid4()}}")
            def objective(trial):
                if trial.number == 0: interrupt({number})
                return len(study.user_attrs["scale"]) + len(study.user_attrs.get("more", ""))
            study.optimize(objective, n_trials=2)
            print(len({{trial.value for trial in study.trials}}), study.user_attrs["note"][:3])
        """)
        lab.write(".config", '{"scale": 1, "note": "old"}')
        tune(lab, status=130)
        lab.write(".config", '{"scale": 2, "more": 1, "note": "new"}')
        names = "'study.user_attrs[more]', 'study.user_attrs[scale]'"
        equal(check_warning(lab, f"the value of {names} changed"), "2 new\n")


def workers_are_warned_only_of_keys_that_they_read(lab):
    for key, warnings in ("scale", 0), ("count", 1):
        write(lab, f"""
            study = optuna.create_study()
            study.set_user_attr("scale", 1), study.set_user_attr("count", 0)
            study.optimize(lambda trial: trial.study.user_attrs["{key}"], n_trials=3,
                           callbacks=[lambda *_: study.set_user_attr("count", len(study.trials))])
        """)
        messages = tune(lab, "--slots", "2")[2]
        equal(messages.count("which changes while trials run"), warnings, messages)


if importlib.util.find_spec("optuna") is None:
    print("skipped: python3-optuna is not installed")
else:
    main(attributes_of_a_stored_study_come_back, earlier_code_sees_earlier_attributes,
         workers_keep_and_see_stored_attributes, a_flag_does_not_skip_the_next_stage,
         an_edited_attribute_starts_again, an_unnamed_attribute_gives_a_warning,
         an_edited_attribute_is_not_restored, an_edited_config_reaches_the_attributes,
         a_changed_attribute_gives_a_warning,
         workers_are_warned_only_of_keys_that_they_read, shares_python=True)

# SPDX-License-Identifier: Apache-2.0
"""Names from uuid4 and tempfile across a resume."""
import importlib.util
import os
import shutil
import sys

from lab import equal, main, repo

sys.path.insert(0, repo("tests", "peers"))
from optuna_resuming import check_warning, tune, write  # noqa: E402


def random_directories_come_back(lab):
    """In attributes and variables, also after an edit."""
    for number, storage in enumerate((None, "sqlite:///s.db")):
        shutil.rmtree(lab.path("work"), ignore_errors=True)
        script = f"""
            import tempfile, uuid
            study = optuna.create_study(storage={storage!r}, study_name="s")
            if "trials" not in study.user_attrs:
                study.set_user_attr("trials", tempfile.mkdtemp(dir="."))
            study.set_user_attr("config", {{"callbacks": f"c-{{uuid.uuid4().hex[:6]}}"}})
            study.set_user_attr("time", f"t-{{time.time()}}")
            study.set_user_attr("both", both := tempfile.mkdtemp(dir="."))
            variable = f"v-{{uuid.uuid4()}}"
            def save(directory, trial):
                os.makedirs(directory, exist_ok=True), note(f"{{directory}}/{{trial.number}}", "")
            def objective(trial):
                if trial.number == 0: interrupt({number})
                save(study.user_attrs["trials"], trial), save(study.user_attrs["time"], trial)
                save(study.user_attrs["both"], trial), save(variable, trial)
                return 0
            def callback(study, trial): save(study.user_attrs["config"]["callbacks"], trial)
            study.optimize(objective, n_trials=2, callbacks=[callback])
            typo
            found = study.user_attrs["trials"], study.user_attrs["config"]["callbacks"]
            print([len(os.listdir(one)) for one in (*found, both, variable)], len(study.trials))
        """
        write(lab, script)
        tune(lab, status=130)
        tune(lab, status=1)
        write(lab, script.replace("typo", ""))
        equal(tune(lab)[1], "[2, 2, 2, 2] 2\n")
        equal(len(next(os.walk(lab.path("work")))[1]), 5)


def ids_come_back_only_within_a_run(lab):
    """Also those of studies, and over several interruptions. Trials draw their own."""
    write(lab, """
        import uuid
        run_id = uuid.uuid4()
        os.makedirs(f"runs/{run_id}")
        def objective(trial):
            if trial.number == 0: interrupt(f"stop{number}")
            note(f"runs/{run_id}/{uuid.uuid4()}", "")
            return 0
        for number in range(2):
            study = optuna.create_study(storage="sqlite:///s.db", study_name=uuid.uuid4().hex)
            study.optimize(objective, n_trials=2)
        print(run_id.version, len(os.listdir("runs")), len(os.listdir(f"runs/{run_id}")),
              len(optuna.get_all_study_summaries("sqlite:///s.db")))
    """)
    tune(lab, status=130)
    tune(lab, status=130)
    equal(tune(lab)[1], "4 1 4 2\n")
    equal(tune(lab)[1], "4 2 4 4\n")


TEMPORARY = """
    import subprocess, tempfile
    unpacked = tempfile.mkdtemp(dir="..")
    subprocess.run(["mkdir", f"{{unpacked}}/data"], check=True)
    directory = tempfile.TemporaryDirectory(dir="..")
    def objective(trial):
        if trial.number == 1: interrupt("stop{signal}", {signal})
        note(f"{{directory.name}}/{{trial.number}}", "")
        if {is_scratch}: os.remove(f"{{directory.name}}/{{trial.number}}")
        return 0
    optuna.create_study().optimize(objective, n_trials=3)
    print(len(os.listdir(directory.name)))
"""


def a_temporary_directory_keeps_its_files_or_warns(lab):
    write(lab, TEMPORARY.format(signal=9, is_scratch=False))
    tune(lab, status=-9)
    equal(tune(lab)[1], "3\n")
    write(lab, TEMPORARY.format(signal=2, is_scratch=False))
    tune(lab, status=130)
    equal(check_warning(lab, "the content of the deleted"), "1\n")


def a_deleted_scratch_directory_is_made_again(lab):
    write(lab, TEMPORARY.format(signal=2, is_scratch=True))
    tune(lab, status=130)
    equal(tune(lab)[1], "0\n")


def a_temporary_file_keeps_the_best_model(lab):
    write(lab, """
        import tempfile
        with tempfile.NamedTemporaryFile("w", dir="..", delete=False) as file: file.write("none")
        paths = file.name, tempfile.mktemp(dir=".."), tempfile.NamedTemporaryFile(dir="..").name
        if os.path.exists("../second"): os.environ["WINNOW_TRIAL"] = ""; interrupt("setup", 9)
        def objective(trial):
            if trial.number == 0: [open(path, "w").write("best") for path in paths]
            interrupt(["first", "second", "second"][trial.number])
            return 0
        optuna.create_study().optimize(objective, n_trials=3)
        print(*[open(path).read() for path in paths])
    """)
    tune(lab, status=130)
    tune(lab, status=130)
    tune(lab, status=-9)
    equal(tune(lab)[1], "best best best\n")


def temporary_data_is_made_again_and_compared(lab):
    """The setup finds no stale files."""
    write(lab, """
        import tempfile
        file = tempfile.NamedTemporaryFile("w", dir="..", delete=False)
        file.write(open("../data").read()), file.close()
        os.symlink(file.name, link := (directory := tempfile.mkdtemp(dir="..")) + "/link")
        def objective(trial):
            note(f"{directory}/{trial.number}", "")
            if trial.number == 0: interrupt("stop")
            return float(open(link).read())
        study = optuna.create_study()
        study.optimize(objective, n_trials=2)
        print([trial.value for trial in study.trials], sorted(os.listdir(directory)))
    """)
    lab.write("data", "1")
    tune(lab, status=130)
    lab.write("data", "2")
    equal(check_warning(lab, "the file"), "[1.0, 2.0] ['0', '1', 'link']\n")


def a_temporary_file_is_deleted_at_the_end(lab):
    write(lab, """
        import gc, tempfile
        file = tempfile.NamedTemporaryFile(dir=".")
        def objective(trial):
            gc.freeze()  # As winnow does if PyTorch or numpy.random is first imported here.
            return len(file.name)
        optuna.create_study().optimize(objective, n_trials=1)
    """)
    tune(lab)
    equal(os.listdir(lab.path("work")), ["tune.py"])


if importlib.util.find_spec("optuna") is None:
    print("skipped: python3-optuna is not installed")
else:
    main(random_directories_come_back, ids_come_back_only_within_a_run,
         a_temporary_directory_keeps_its_files_or_warns, a_deleted_scratch_directory_is_made_again,
         a_temporary_file_keeps_the_best_model, temporary_data_is_made_again_and_compared,
         a_temporary_file_is_deleted_at_the_end, shares_python=True)

# SPDX-License-Identifier: Apache-2.0
"""A resumed Optuna script repeats no output in its files, and keeps their timestamped names."""
import importlib.util
import os
import sys
from pathlib import Path

from lab import equal, main, repo

sys.path.insert(0, repo("tests", "peers"))
from optuna_resuming import check_exact, files, tune, write  # noqa: E402


def files_and_callbacks_are_not_repeated(lab):
    check_exact(lab, """
        import logging, pickle, shutil, sqlite3, uuid
        shutil.rmtree("out", ignore_errors=True)
        os.mkdir("out")
        log, binary, run_id = open("log", "w"), open("summary", "wb"), uuid.uuid4().hex
        print("head", file=log)
        def objective(trial):
            if (fold, trial.number) in ((0, 1), (2, 0)): interrupt(fold)
            trial.report(fold, 0)
            print(fold, trial.number, file=log)
            note(f"out/{fold}", trial.number + int(np.load("fold.npy")))
            return abs(trial.number - 1)
        def record(study, trial):
            os.system(f"echo {fold} {trial.number} >>recorded")
        storage = optuna.storages.JournalStorage(optuna.storages.JournalFileStorage("s.journal"))
        for fold in range(3):
            np.save("fold.npy", 10 * fold)
            study = optuna.create_study(storage=storage, study_name=f"fold {fold}")
            study.optimize(objective, n_trials=3, callbacks=[record])
            note("results", (study.best_trial.number, states(study), open(f"out/{fold}").read()))
        pickle.dump(fold, binary)
    """, interruptions=2)


def appended_lines_are_not_repeated(lab):
    check_exact(lab, """
        import logging
        logging.basicConfig(filename="log", format="%(message)s")
        buffered = open("buffered", "w", encoding="utf-8-sig")
        def objective(trial):
            if not os.path.exists("table"): note("table", "header")
            for step in range(3):
                note("table", (trial.number, step))
                logging.warning("%s é", step)
                print(trial.number, step, file=buffered)
                trial.set_user_attr("step", step)
                if trial.number == 0 and step < 2: interrupt(step, 9)
                if trial.number == 2 and "winnow" in sys.modules and not os.path.exists("../ki"):
                    os.mkdir("../ki")
                    raise KeyboardInterrupt
            return 0
        storage = optuna.storages.JournalStorage(optuna.storages.JournalFileStorage("s.journal"))
        try:
            optuna.create_study(storage=storage, study_name="s").optimize(objective, n_trials=3)
        finally:
            logging.warning("end")
    """, interruptions=3)
    backup, = Path(lab.home).rglob("removed-lines")
    assert "table <==\n(2, 0)\n" in backup.read_text()


def later_lines_are_never_removed(lab):
    write(lab, """
        import subprocess
        log, unused = open("log", "w"), open("unused", "w")
        open("list", "w").write("[]")
        def objective(trial):
            note("table", "trial")
            subprocess.run(["echo"], stdout=log)
            json.dump([*json.load(open("list")), 1], open("list", "w"))
            interrupt("once", 9)
            return 0
        optuna.create_study().optimize(objective, n_trials=1)
    """)
    tune(lab, status=-9)
    lab.write("work/table", "trial\nmine\n")
    assert "'log', 'table', 'list' may have some entries twice" in tune(lab)[2]
    equal(lab.lines("work/table"), ["trial", "mine", "trial"])


def names_with_the_time_are_kept(lab):
    write(lab, """
        import datetime
        def main():
            stamp = datetime.datetime.now().strftime("%Y%m%d-%H%M%S.%f")
            out, final = os.path.abspath(f"runs/{stamp}"), f"runs/{stamp}/final"
            os.makedirs(out)
            def objective(trial):
                name = f"{model}{trial.number}"
                if name in ("b0", "b1"): interrupt(name)
                note(f"{out}/{name}", "")
                return trial.suggest_float("x", 0, 1)
            for model in "ab":
                optuna.create_study().optimize(objective, n_trials=3)
            note(final, "")
        main()
    """)
    for status in 130, 130, 0:
        tune(lab, status=status)
    folder, = os.listdir(lab.path("work", "runs"))
    equal(files(lab.path("work", "runs", folder)),
          dict.fromkeys(["a0", "a1", "a2", "b0", "b1", "b2", "final"], b"\n"))


def names_with_the_time_are_kept_in_objects(lab):
    write(lab, """
        out = os.environ["OUT"] = f"runs/{time.time()}"
        os.makedirs(out)
        if os.path.lexists("latest"): os.unlink("latest")
        os.symlink(out, "latest")
        class Report:
            plots = f"{out}/class"
            def __init__(self): self.paths = {"table": f"{out}/attribute"}
        def save(path=f"{out}/default"): note(path, "")
        report = Report()
        optuna.create_study().optimize(lambda trial: interrupt("once") or 0, n_trials=2)
        save(), save(report.plots), save(report.paths["table"]), os.system("echo >$OUT/shell")
    """)
    for status in 130, 0:
        tune(lab, status=status)
    equal(sorted(os.listdir(lab.path("work", "latest"))),
          ["attribute", "class", "default", "shell"])


def no_empty_directory_is_left(lab):
    write(lab, """
        os.makedirs(f"runs/{time.time()}/plots")
        study = optuna.create_study(direction=open("goal").read())
        study.optimize(lambda trial: interrupt("once") or 0, n_trials=2)
    """)
    for goal, status in ("minimize", 130), ("maximize", 2), ("minimize", 0):
        lab.write("work/goal", goal)
        tune(lab, status=status)
        equal(len(os.listdir(lab.path("work", "runs"))), 1)


def results_of_a_handler_are_not_repeated(lab):
    check_exact(lab, """
        study = optuna.create_study()
        try:
            study.optimize(lambda trial: interrupt(min(trial.number, 1)) or 0, n_trials=4)
        finally:
            for trial in study.trials: note("table", trial.number)
    """, interruptions=2)


def delayed_records_are_not_removed(lab):
    write(lab, """
        import logging.handlers
        logging.root.addHandler(
            logging.handlers.MemoryHandler(2, target=logging.FileHandler("log")))
        def objective(trial):
            logging.warning(trial.number)
            if trial.number == 1: interrupt("once", 9)
            return 0
        optuna.create_study().optimize(objective, n_trials=2)
    """)
    tune(lab, status=-9)
    tune(lab)
    equal(lab.lines("work/log")[:2], ["0", "1"])


if importlib.util.find_spec("optuna") is None:
    print("skipped: python3-optuna is not installed")
else:
    main(files_and_callbacks_are_not_repeated, appended_lines_are_not_repeated,
         later_lines_are_never_removed, names_with_the_time_are_kept,
         names_with_the_time_are_kept_in_objects, no_empty_directory_is_left,
         results_of_a_handler_are_not_repeated, delayed_records_are_not_removed, shares_python=True)

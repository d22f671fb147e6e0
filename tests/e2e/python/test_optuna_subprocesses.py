# SPDX-License-Identifier: Apache-2.0
"""Resuming Optuna scripts whose files are used by subprocesses and native libraries."""
import importlib.util
import os
import pathlib
import sqlite3
import sys
from pathlib import Path

from lab import equal, main, repo

sys.path.insert(0, repo("tests", "peers"))
from optuna_resuming import check_exact, check_warning, files, tune, write  # noqa: E402


def indirectly_read_data_counts(lab):
    text = 'open("c.yaml"), "final.pt", 1'
    edited = "train.py", "c.yaml", "db/d.h5", "x/97/a.n"
    added = "shards/part1.csv", "images/fox/0.png", "years/costs.txt"
    unread = "out.json", "final.pt", "db/model.h5"
    for name in (*edited, *unread, "shards/part0.csv", "images/cat/0.png", "years/sales1.txt",
                 *(f"x/{i}/a.n" for i in range(10, 99))):
        lab.write(f"work/{name}", text)
    write(lab, """
        import ctypes, glob, pathlib, subprocess
        DB = pathlib.Path("db")
        def objective(trial):
            subprocess.run(f"{sys.executable} train.py >out.json", shell=True)
            ctypes.CDLL(None).open(bytes(DB / "d.h5"), 0), DB / "model.h5"
            for path in pathlib.Path("shards").glob("part*.csv"): path.read_text()
            for path in glob.glob("images/*/*.png"): open(path).close()
            for path in glob.glob("years/*.txt"): open(path).close()
            for i in range(10, 99): open(f"x/{i}/a.n").close()
            open(f"shards/{trial.number}.log", "w").close()
            if trial.number == 2: interrupt("once", 9)
            return 0
        optuna.create_study().optimize(objective, n_trials=3)
        raise KeyboardInterrupt
    """)
    tune(lab, status=-9)
    tune(lab, status=130)
    for name in (*edited, *unread, "shards/predictions.csv"):
        lab.write(f"work/{name}", text.replace("1", "2"))
    check_warning(lab, *edited[:3], "x/*/*.n", status=130)
    for name in (*edited, *added):
        lab.write(f"work/{name}", text)
    check_warning(lab, "shards/part*.csv", "images/*/*.png", "years/*.txt", status=130)
    for name in added:
        os.unlink(lab.path("work", name))
    assert "although" not in tune(lab, status=130)[2]


def writes_of_libraries_leave_a_backup(lab):
    write(lab, """
        import sqlite3
        os.system("rm -rf out; mkdir out; echo start >>log")
        database = sqlite3.connect("r.db", isolation_level=None)
        database.executescript("drop table if exists r; create table r(n)")
        def objective(trial):
            database.execute("insert into r values(?)", [trial.number])
            for name in "out/model", "log", "untouched": note(name, trial.number)
            if trial.number == 1: interrupt("once")
            return 0
        study = optuna.create_study(storage="sqlite:///s.db")
        study.set_user_attr("pid", os.getpid())
        study.optimize(objective, n_trials=3)
    """)
    tune(lab, status=130)
    before = files(lab.path("work"))
    assert "changed or removed 'out/model', 'r.db';" in tune(lab)[2]
    backup, = Path(lab.folder).rglob("backup-*")
    equal(files(backup), {name: before[name] for name in ("out/model", "r.db")})


def databases_are_compared_by_their_rows(lab):
    write(lab, """
        import sqlite3
        os.system("echo $$ >pid")
        kept, cleared = databases = [sqlite3.connect(name) for name in ("kept.db", "cleared.db")]
        cleared.execute("pragma journal_mode=wal")
        for one in databases: one.execute("create table if not exists r(n)")
        kept.executescript("insert into r values('start')")
        cleared.execute("delete from r")
        def objective(trial):
            for one in databases: one.executescript(f"insert into r values({trial.number})")
            if trial.number == 1: interrupt("once", 9)
            return 0
        time.sleep(0.1)
        optuna.create_study().optimize(objective, n_trials=2)
    """)
    tune(lab, status=-9)
    assert "changed or removed 'cleared.db';" in tune(lab)[2]
    backup, = Path(lab.folder).rglob("backup-*/cleared.db")
    equal(sqlite3.connect(backup).execute("select n from r").fetchall(), [(0,), (1,)])


def orphans_do_not_run_beside_the_rerun(lab):
    write(lab, """
        import fcntl, subprocess
        def objective(trial):
            fcntl.flock(lock := open("lock", "w"), fcntl.LOCK_EX)
            child = subprocess.Popen(["sleep", "900"], stdin=lock)
            interrupt("once", 9)
            return child.kill() or 0
        optuna.create_study().optimize(objective, n_trials=1)
    """)
    tune(lab, status=-9)
    tune(lab)
    equal(lab.counts("last")["finished"], 1)


def a_rerun_of_subprocesses_is_reported(lab):
    for name, call in ("shell", "os.system('echo >>log')"), ("plain", "pass"):
        write(lab, f"""
            def objective(trial):
                {call}
                if trial.number == 1: interrupt({name!r}, 9)
                return 0
            optuna.create_study().optimize(objective, n_trials=3)
        """)
        errors = tune(lab, status=-9)[2] + tune(lab)[2]
        equal(errors.count("subprocesses"), int(name == "shell"), errors)
        equal("/1 was interrupted and ran again" in errors, name == "shell", errors)


def wrapped_functions_look_like_the_originals(lab):
    check_exact(lab, """
        import multiprocessing
        from os import listdir, remove, system
        class Tools: ls = listdir
        with multiprocessing.get_context("fork").Pool(1) as pool:
            print(pool.map(system, ["exit 1"]))
        def objective(trial):
            note("scratch", Tools().ls("."))
            remove("scratch")
            return interrupt("once") or 0
        optuna.create_study().optimize(objective, n_trials=2)
        print(remove.__name__)
    """, interruptions=1)


def files_that_the_setup_writes_may_have_another_time(lab):
    lab.write("work/rate", "1")
    write(lab, """
        import datetime, gzip
        OUT = f"runs/{datetime.datetime.now():%Y%m%d-%H%M%S}"
        os.makedirs(OUT)
        with gzip.open("data.gz", "wt") as file: file.write("rows")
        with open(f"{OUT}/copy", "w") as file: file.write(open("rate").read())
        with open("run.txt", "w") as file:
            print(OUT, time.time(), datetime.datetime.now(), open("rate").read(), file=file)
        time.sleep(1)
        def objective(trial):
            os.system(f"read out _ <run.txt; zcat data.gz >$out/{trial.number}")
            open(open("run.txt").read().split()[0] + "/copy").close()
            if trial.number == 1: interrupt("once", 9), interrupt("twice", 9)
            return 0
        optuna.create_study().optimize(objective, n_trials=3)
        print(*sorted(os.listdir(OUT)))
    """)
    tune(lab, status=-9)
    assert "although" not in tune(lab, status=-9)[2]
    lab.write("work/rate", "2")
    _, output, errors = tune(lab)
    equal(output, "0 1 2 copy\n")
    assert "'run.txt'" in errors and "/copy'" in errors, errors
    assert "'OUT' keeps its value" in errors, errors


def later_files_are_backed_up(lab):
    write(lab, """
        os.system("date +%N >status; rm -f model; mkdir $$; ln -sfn $$ latest")
        def objective(trial):
            note("latest/log", "")
            interrupt("once")
            return 0
        optuna.create_study().optimize(objective, n_trials=2)
    """)
    tune(lab, status=130)
    first = os.readlink(lab.path("work", "latest"))
    for name in "status", "model", *(f"dataset/{number}" for number in range(1100)):
        later = os.path.getmtime(path := lab.write(f"work/{name}", "edited")) + 5
        os.utime(path, (later, later))
    errors = tune(lab)[2]
    assert "removed 'model';" in errors and f"it led to '{first}'" in errors, errors
    backups = pathlib.Path(lab.path()).rglob("backup-*/*")
    equal({one.name: one.read_text() for one in backups if one.is_file()},
          {"status": "edited", "model": "edited"})


def a_config_from_a_shell_keeps_its_directory(lab):
    write(lab, """
        os.system("out=runs/$(date +%F_%H%M%S.%N); mkdir -p $out; ln -sfn $out latest;"
                  "echo $out | tee config >top; sleep 0.1")
        OUT = open("top").read().strip()
        with open("own", "w") as file: file.write(OUT)
        open("own").close()
        def objective(trial):
            open(f"{open('config').read().strip()}/{trial.number}", "w").close()
            if trial.number < 2: interrupt(f"once{trial.number}")
            return 0
        optuna.create_study().optimize(objective, n_trials=4)
        assert OUT == os.readlink("latest") == open("top").read().strip() == open("own").read()
        print(*sorted(os.listdir(OUT)))
    """)
    for status in 130, 130, 0:
        _, output, errors = tune(lab, status=status)
        assert "changed" not in errors, errors
    equal(output, "0 1 2 3\n")


def a_named_output_is_backed_up_anywhere(lab):
    write(lab, """
        os.system("echo header >../table.csv")
        def objective(trial):
            note("../table.csv", "row")
            if trial.number == 1: interrupt("once")
            return 0
        optuna.create_study().optimize(objective, n_trials=3)
    """)
    tune(lab, status=130)
    assert "removed '../table.csv';" in tune(lab)[2]
    backup, = pathlib.Path(lab.path()).rglob("backup-*/**/table.csv")
    equal(backup.read_text(), "header\nrow\nrow\n")


def a_link_does_not_lead_into_another_run(lab):
    for number, link in enumerate((
            "os.system(f'ln -sfn {out} latest')", "os.unlink('latest'); os.symlink(out, 'latest')",
            "os.symlink(out, 'new'); os.replace('new', 'latest')")):
        write(lab, f"""
            os.mkdir(out := str(time.time()))
            {link}
            def objective(trial):
                note("latest/log", trial.number)
                interrupt("once{number}")
                return 0
            optuna.create_study().optimize(objective, n_trials=2)
        """)
        tune(lab, status=130)
        first = os.readlink(latest := lab.path("work", "latest"))
        lab.write("work/other/log", "other")
        os.unlink(latest)
        os.symlink("other", latest)
        tune(lab)
        equal(lab.lines(f"work/{first}/log") + lab.lines("work/other/log"), ["0", "1", "other"])


def the_config_of_another_run_stops_it(lab):
    write(lab, """
        os.mkdir(out := str(time.time()))
        with open("config", "w") as file: file.write(out)
        time.sleep(0.1)
        def objective(trial):
            note(open("config").read() + "/log", trial.number)
            interrupt("once")
            return 0
        optuna.create_study().optimize(objective, n_trials=2)
        print(open(out + "/log").read(), end="")
    """)
    tune(lab, status=130)
    lab.write("work/other/log", "other")
    config = lab.write("work/config", "other")
    assert "has changed 'config'" in tune(lab, status=2)[2]
    equal(lab.lines("work/config") + lab.lines("work/other/log"), ["other", "other"])
    os.unlink(config)
    equal(tune(lab)[1], "0\n1\n")


def the_final_step_gets_its_own_config(lab):
    write(lab, """
        os.mkdir(out := str(time.time()))
        for name in "config", "best":
            with open("new", "w") as file: file.write(out)
            os.replace("new", name)
        def objective(trial):
            note(out + "/log", trial.number)
            if trial.number == 0:
                with open("best", "w") as file: file.write("first")
            if trial.number < 2: interrupt(f"once{trial.number}")
            return 0
        optuna.create_study().optimize(objective, n_trials=3)
        os.system("cat $(cat config)/log best")
    """)
    tune(lab, status=130)
    for status in 130, 0:
        lab.write("work/config", "other")
        _, output, errors = tune(lab, status=status)
        assert "written 'config' again" in errors and "changed" not in errors, errors
    equal(output, "0\n1\n2\nfirst")
    backups = pathlib.Path(lab.path()).rglob("backup-*/config")
    equal([one.read_text() for one in backups], ["other"] * 2)


def a_link_that_another_run_has_moved_stops_it(lab):
    write(lab, """
        time.sleep(0.1)
        os.system("mkdir first && ln -s first latest")
        def objective(trial):
            note("latest/log", trial.number)
            interrupt("once")
            return 0
        optuna.create_study().optimize(objective, n_trials=2)
    """)
    tune(lab, status=130)
    lab.write("work/other/log", "other")
    for target, status in ("other", 2), ("first", 0):
        os.unlink(latest := lab.path("work", "latest"))
        os.symlink(target, latest)
        equal("point it at 'first'" in tune(lab, status=status)[2], status == 2)
    equal(lab.lines("work/first/log") + lab.lines("work/other/log"), ["0", "1", "other"])


def so_does_a_link_from_before_the_first_run(lab):
    os.makedirs(lab.path("work", "first"))
    os.symlink("first", link := lab.path("work", "latest"))
    os.utime(link, (1, 1), follow_symlinks=False)
    a_link_that_another_run_has_moved_stops_it(lab)


def a_timestamped_study_gets_all_trials(lab):
    journal = ("optuna.storages.JournalStorage(optuna.storages.JournalFileStorage("
               "out + '/journal'))")
    for number, where in enumerate(("study_name='s', storage=f'sqlite:///{out}/db'",
                                    "study_name=out, storage='sqlite:///db'",
                                    f"study_name='s', storage={journal}")):
        write(lab, f"""
            os.mkdir(out := str(time.time()))
            def objective(trial):
                note(out + "/log", trial.number)
                if trial.number in (1, 4): interrupt(f"once{number}-{{trial.number}}", 9)
                return trial.number
            study = optuna.create_study({where})
            study.set_user_attr("out", out)
            for _ in range(2): study.optimize(objective, n_trials=3)
            assert study.study_name in ("s", out) and study.user_attrs["out"] == out
            assert len(optuna.get_all_study_summaries(study._storage)) == 1
            print([one.value for one in optuna.load_study({where}).trials])
        """)
        outputs = [tune(lab, status=status)[1] for status in (-9, -9, 0)]
        equal(outputs[-1], "[0.0, 1.0, 2.0, 3.0, 4.0, 5.0]\n")


def each_round_keeps_its_timestamped_study(lab):
    write(lab, """
        def objective(trial):
            if fold == 1: interrupt("once")
            return fold
        for fold in range(3):
            name = str(time.time())
            study = optuna.create_study(study_name=name, storage="sqlite:///db")
            study.optimize(objective, n_trials=2)
            print(optuna.load_study(study_name=name, storage="sqlite:///db").best_value)
        print([one.n_trials for one in optuna.get_all_study_summaries("sqlite:///db")])
    """)
    tune(lab, status=130)
    equal(tune(lab)[1], "0.0\n1.0\n2.0\n[2, 2, 2]\n")


if importlib.util.find_spec("optuna") is None:
    print("skipped: python3-optuna is not installed")
else:
    main(indirectly_read_data_counts, writes_of_libraries_leave_a_backup,
         databases_are_compared_by_their_rows, orphans_do_not_run_beside_the_rerun,
         a_rerun_of_subprocesses_is_reported, wrapped_functions_look_like_the_originals,
         files_that_the_setup_writes_may_have_another_time,
         later_files_are_backed_up, a_config_from_a_shell_keeps_its_directory,
         a_named_output_is_backed_up_anywhere, a_link_does_not_lead_into_another_run,
         the_config_of_another_run_stops_it, the_final_step_gets_its_own_config,
         a_link_that_another_run_has_moved_stops_it, a_timestamped_study_gets_all_trials,
         so_does_a_link_from_before_the_first_run, each_round_keeps_its_timestamped_study,
         shares_python=True)

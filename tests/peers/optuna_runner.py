# SPDX-License-Identifier: Apache-2.0
"""Runs scripts for the real Optuna with `winnow optuna`. The scripts check their own studies."""
import glob
import json
import os
import re
import signal
import sys
import textwrap

from lab import Lab, equal, repo, wait_for

sys.path.append(repo("tests", "lib"))
import forked_python  # noqa: E402
import slurm_site  # noqa: E402

# Importing Optuna takes three quarters of a short script's time.
PYTHON = os.environ.get("OPTUNA_PYTHON") or forked_python.start("optuna")
OWN_PROCESSES = ("--set", "run.preload=true")
HEAD = """\
import json, math, os, random, sys, time, warnings
import numpy as np
import optuna
from optuna.trial import TrialState
warnings.simplefilter("ignore")
def states(study): return [trial.state.name for trial in study.trials]
def note(name, text):
    with open(name, "a") as file: print(text, file=file)
def wait_until(condition):
    while not condition(): time.sleep(0.02)
"""


def command(*options, slots=2):
    return ["optuna", "--http", "none", "--slots", str(slots), *options, PYTHON, "tune.py"]


def write(lab, script):
    lab.write("tune.py", HEAD + textwrap.dedent(script))


def run(lab, script, *options, slots=2, status=0):
    write(lab, script)
    return lab.winnow(*command(*options, slots=slots), status=status)


def basics(lab):
    write(lab, """
        import threading
        assert sys.argv[1:] == ["--slots", "{x}", ""] and __name__ == "__main__"
        data = [random.random(), np.random.rand(), np.random.default_rng().random(),
                list({"a", "b", "c", "d", "e"})]
        lock = threading.Lock()
        class Unhashable(type):
            __hash__ = None
        class Opaque(metaclass=Unhashable):
            __slots__ = ()
            __class__ = property(lambda self: 1 / 0)
        opaque = sys.modules["opaque"] = Opaque()
        CHOICES = [None, (1, 2), float("inf"), dict, lambda x: x, "a b"]
        def objective(trial):
            with lock:
                x = trial.suggest_float("learning rate", 1e-3, 1, log=True)
            n = trial.suggest_int("n", 1, 4)
            trial.suggest_int("m", 0, 2 * n, step=2)
            trial.suggest_float("third", 0, 1, step=1 / 3)
            trial.suggest_int("one", 7, 7)
            choice = trial.suggest_categorical("c", CHOICES)
            assert choice in CHOICES and opaque is not None
            if trial.number == 0:  # It ends after later ones.
                wait_until(lambda: os.path.exists("called"))
            trial.set_user_attr("seen", (trial.number, data, np.random.rand()))
            trial.set_user_attr("large", os.urandom(100000 if trial.number == 3 else 1))
            trial.study.set_user_attr("touched", True)
            trial.report(x, 3)
            print("value=-5 value: -5")
            return x + n
        study = optuna.create_study()
        study.enqueue_trial({"n": 9, "c": (1, 2)}, user_attrs={"note": "mine"})
        called = []
        def callback(study, trial):
            called.append(trial.number)
            note("called", trial.number)
        try:
            study.optimize(objective, n_trials=6, callbacks=[callback])
        finally:
            note("after", os.getpid())
        assert states(study) == ["COMPLETE"] * 6 and sorted(called) == list(range(6)) != called
        first = study.trials[0]
        assert (first.params["n"], first.params["c"]) == (9, (1, 2))
        assert first.user_attrs["note"] == "mine"
        for trial in study.trials:
            p = trial.params
            assert trial.user_attrs["seen"][:2] == (trial.number, data)
            assert trial.value == p["learning rate"] + p["n"] and p["one"] == 7
            assert trial.distributions["m"].high == 2 * p["n"] >= p["m"]
            assert trial.distributions["c"].choices == tuple(CHOICES)
            assert trial.intermediate_values == {3: p["learning rate"]}
        assert len({trial.user_attrs["seen"][2] for trial in study.trials}) == 6
        assert len(study.trials[3].user_attrs["large"]) == 100000 and study.user_attrs["touched"]
        print(study.best_value)
    """)
    result = lab.winnow(*command("--quiet"), "--slots", "{x}", "")
    equal(len(lab.lines("after")), 1, "processes that ran the code after optimize")
    equal(lab.json("best")["value"], float(result.out), "the best value")
    assert "winnow:" not in result.err, result


def failures(lab):
    result = run(lab, """
        class Mine(Exception): pass
        def objective(trial):
            trial.suggest_float("x", 0, 1)
            if trial.number == 0: raise KeyError("caught")
            if trial.number == 1: return math.nan
            if trial.number == 2: return None
            if trial.number == 3: return math.inf
            raise Mine("not caught", 4)
        study = optuna.create_study()
        try:
            study.optimize(objective, n_trials=30, catch=(KeyError,))
        except Mine as error:
            assert error.args == ("not caught", 4) and 'raise Mine("not' in str(error.__cause__)
        assert states(study)[:5] == ["FAIL", "FAIL", "FAIL", "COMPLETE", "FAIL"], states(study)
        assert len(study.trials) <= 6 and "x" in study.trials[0].params
        other = optuna.create_study()
        other.optimize(lambda trial: os._exit(3), n_trials=1, catch=Exception)
        assert states(other) == ["FAIL"]
        other.optimize(lambda trial: 1 / 0, n_trials=1)
    """, slots=1, status=1)
    error, notice = result.err.splitlines()[-2:]
    assert error == "ZeroDivisionError: division by zero" and "are kept" in notice, result
    assert "The value nan is not acceptable" in result.err, result


def stopping(lab):
    run(lab, """
        def objective(trial):
            if trial.number == 1: trial.study.stop()
            return trial.suggest_float("x", 0, 1)
        study = optuna.create_study()
        study.optimize(objective)
        assert states(study) == ["COMPLETE"] * 2, states(study)
        study.optimize(objective, callbacks=[optuna.study.MaxTrialsCallback(3)])
        assert states(study) in (["COMPLETE"] * 3, ["COMPLETE"] * 4), states(study)
        count = len(study.trials)
        study.optimize(objective, timeout=0.01)
        assert count < len(study.trials) <= count + 2 and set(states(study)) == {"COMPLETE"}
    """, slots=1)


def pruning(lab):
    run(lab, """
        def objective(trial):
            level = trial.suggest_int("level", 0, 9)
            for step in range(4):
                trial.report(level + 1 / (1 + step), step)
                if trial.should_prune() and trial.number != 4:
                    raise optuna.TrialPruned()
            return level
        def study_with_levels():
            study = optuna.create_study(
                pruner=optuna.pruners.MedianPruner(n_startup_trials=2, n_warmup_steps=1))
            for level in 3, 5, 9, 1, 8:
                study.enqueue_trial({"level": level})
            return study
        study = study_with_levels()
        study.optimize(objective, n_trials=5)
        print(json.dumps([(t.state.name, t.value, t.intermediate_values) for t in study.trials]),
              file=open("study.json", "w"), flush=True)
    """, slots=1)
    found = json.loads(lab.read("study.json"))
    equal([row["state"] for row in lab.json("trials")],
          ["finished", "finished", "pruned", "finished", "finished"], "winnow's states")
    equal(os.spawnl(os.P_WAIT, "/bin/sh", "sh", "-c", 'cd "$1" && "$2" tune.py 2>/dev/null', "sh",
                    lab.folder, PYTHON), 0, "Optuna on its own")
    equal(found, json.loads(lab.read("study.json")), "the study, compared with Optuna's own")


def objectives_and_constraints(lab):
    run(lab, """
        def objective(trial):
            x = trial.suggest_float("x", 0, 1)
            return x, 2 * x
        sampler = optuna.samplers.NSGAIISampler(
            seed=1, constraints_func=lambda trial: (trial.params["x"] - 0.5, -1))
        study = optuna.create_study(directions=["minimize", "maximize"], sampler=sampler)
        study.optimize(objective, n_trials=3)
        study.optimize(objective, n_trials=2, n_jobs=2)
        for trial in study.trials:
            x = trial.params["x"]
            assert trial.values == [x, 2 * x]
            assert tuple(trial.system_attrs["constraints"]) == (x - 0.5, -1)
        assert len({trial.params["x"] for trial in study.trials}) == 5
    """)
    text = lab.json("show", "last")["text"]
    assert "import" in text and "constraint <= 0" in text and "parallel" in text, text


def several_calls(lab):
    run(lab, """
        grid = optuna.samplers.GridSampler({"a": [1, 2], "b": ["u", "v"]})
        first = optuna.create_study(sampler=grid)
        first.optimize(lambda t: t.suggest_int("a", 0, 5) + ord(t.suggest_categorical("b", "uv")),
                       n_trials=10)
        assert sorted(t.value for t in first.trials) == [118, 119, 119, 120]
        for name in "p", "q":
            if os.path.exists(name):  # Later trials skip the call that the driver made.
                continue
            def again(study, trial):
                if trial.number == 0: study.enqueue_trial({"x": 0.25})
            study = optuna.create_study()
            study.optimize(lambda t: t.suggest_float("x", 0, 1) + first.best_value + ord(name),
                           n_trials=4, callbacks=[again] if name == "q" else [])
            assert [t.value for t in study.trials] == [
                t.params["x"] + 118 + ord(name) for t in study.trials] and len(study.trials) == 4
            note(name, "done")
        assert [t.params["x"] for t in study.trials].count(0.25) == 1
    """, slots=1)


def instances_as_choices(lab):
    """Optuna compares the choices of enqueued trials, and copies of these are not equal."""
    run(lab, """
        class Scale:
            def __init__(self, factor): self.factor = factor
        choices = [Scale(1), Scale(2)]
        study = optuna.create_study()
        for _ in range(2):
            study.enqueue_trial({})
            study.optimize(lambda trial: trial.suggest_categorical("c", choices).factor, n_trials=1)
        assert [trial.value - trial.params["c"].factor for trial in study.trials] == [0, 0]
    """)


RESUMED = """
    storage = {storage}
    study = optuna.create_study(storage=storage, study_name="s",
                                load_if_exists=os.path.exists("end"))
    split = np.random.rand()
    study.enqueue_trial({{"x": 0.5}})
    def objective(trial):
        x = trial.suggest_float("x", 0, 1)
        trial.set_user_attr("seen", [trial.number, split])
        if trial.number in (1, 4) and not os.path.exists("go"):
            note("blocked", trial.number)
            wait_until(lambda: os.path.exists("go"))
        note("ran", trial.number)
        return x
    study.optimize(objective, n_trials=6, callbacks=[lambda _, trial: note("called", trial.number)])
    assert all(trial.user_attrs["seen"] == [trial.number, split] for trial in study.trials[-6:])
    assert set(states(study)) == {{"COMPLETE"}}, states(study)
    print(len(study.trials), [trial.params["x"] for trial in study.trials].count(0.5))
    note("end", "")
"""


def handled_trials(lab):
    with open(glob.glob(lab.home + "/optuna/*/*/*/snapshot")[0], "rb") as file:
        return int(re.search(rb"count.K(.)", file.read(100), re.S)[1][0])


def kill_while_blocked(lab, storage):
    write(lab, RESUMED.format(storage=storage))
    driver = lab.start(*command())
    wait_for("two blocked trials", lambda: len(lab.lines("blocked")) == 2
             and len(lab.lines("called")) == 3 or not driver.alive())
    assert driver.alive(), driver.err()
    wait_for("the end of the callbacks", lambda: handled_trials(lab) == 3)
    driver.signal(signal.SIGKILL)
    driver.wait()


def start_over(lab):
    kill_while_blocked(lab, "None")
    lab.write("tune.py", lab.read("tune.py") + "# edited\n")
    lab.write("go", "")
    equal(lab.winnow(*command("--new")).out, "6 1\n")
    equal(lab.lines("ran").count("0"), 2, "runs of trial 0")


def resume(lab, storage):
    kill_while_blocked(lab, storage)
    source = lab.read("tune.py")
    lab.write("tune.py", source + "# edited\n")
    lab.fails(*command(), says=["tune.py' has changed", "--new"])
    lab.write("tune.py", source)
    lab.write("go", "")
    equal(lab.winnow(*command()).out, "6 1\n", "trials after resuming")
    equal([lab.lines("ran").count(number) for number in "0235"], [1] * 4, "runs of trials")
    equal(lab.winnow(*command()).out, "6 1\n" if storage == "None" else "12 2\n", "another run")


def resume_in_memory(lab):
    resume(lab, "None")


def resume_in_sqlite(lab):
    resume(lab, '"sqlite:///study.db"')


def interrupt(lab):
    """Ctrl-C keeps running trials, and a run with other arguments leaves the sweep alone."""
    write(lab, """
        def objective(trial):
            note("started", sys.argv[1])
            wait_until(lambda: os.path.exists("go"))
            return trial.suggest_float("x", 0, 1)
        study = optuna.create_study()
        study.optimize(objective, n_trials=3 if sys.argv[1] == "a" else 1)
        print(*states(study))
    """)
    driver = lab.start(*command(slots=1), "a")
    wait_for("a trial", lambda: lab.lines("started"))
    driver.signal(signal.SIGINT)
    driver.wait_err("waiting for")
    lab.write("go", "")
    equal(driver.wait(), 130, "exit status")
    equal(lab.winnow(*command(), "b").out, "COMPLETE\n", "the other run")
    equal(lab.winnow(*command(), "a").out, "COMPLETE COMPLETE COMPLETE\n", "the resumed run")
    equal(lab.lines("started"), ["a", "b", "a", "a"], "calls of the objective")


def on_slurm(lab):
    """The driver is killed and a job is cancelled."""
    if slurm_site.missing() is not None:
        print("skipped on_slurm:", slurm_site.missing())
        return
    slurm = slurm_site.Slurm(lab.path("slurm"))
    try:
        lab.env.update(slurm.env)
        write(lab, RESUMED.format(storage='"sqlite:///study.db"'))
        words = ["optuna", "--http", "none", "--pool", "slurm", "--max-jobs", "2", "--listen",
                 "tcp://127.0.0.1:*", "--", "-J", "mine", PYTHON, "tune.py"]
        driver = lab.start(*words)
        wait_for("two blocked trials", lambda: len(lab.lines("blocked")) == 2 or not driver.alive())
        assert driver.alive(), driver.err()
        equal(set(slurm.ask("squeue", "-h", "-o", "%j").split()), {"mine"}, "names of jobs")
        wait_for("the end of the callbacks", lambda: handled_trials(lab) == 3)
        driver.kill()
        slurm.ask("scancel", slurm.jobs("running")[0])
        wait_for("the end of the job", lambda: len(slurm.jobs()) < 2)
        lab.write("go", "")
        equal(lab.winnow(*words).out, "6 1\n", "trials after resuming")
        equal(sorted(lab.lines("ran")), list("012345"), "runs of trials")
        wait_for("the end of all jobs", lambda: not slurm.jobs())
    finally:
        slurm.close()


def storages_are_untouched(lab):
    run(lab, """
        def watch(event, args):
            if event in ("open", "sqlite3.connect") and str(args[0]).endswith((".db", ".log")):
                note("users", os.getpid())
        sys.addaudithook(watch)
        if os.path.exists("study.db"): os.remove("study.db")
        database = optuna.storages.RDBStorage("sqlite:///study.db")
        journal = optuna.storages.JournalStorage(optuna.storages.JournalFileStorage("study.log"))
        try:
            optuna.delete_study(study_name="s", storage=journal)
        except KeyError:
            optuna.create_study(study_name="s", storage=journal).set_user_attr("offset", 5)
        optuna.copy_study(from_study_name="s", from_storage=journal, to_storage=database)
        study = optuna.load_study(study_name="s", storage="sqlite:///study.db")
        offset = study.user_attrs["offset"]
        study.optimize(lambda trial: trial.suggest_int("x", 0, 0) + offset, n_trials=2)
        again = optuna.load_study(study_name="s", storage="sqlite:///study.db")
        assert [trial.value for trial in again.trials] == [5, 5]
    """)
    equal(len(set(lab.lines("users"))), 1, "processes that opened a storage")


def warnings(lab):
    result = run(lab, """
        noise, results = os.urandom(8), []
        def objective(trial):
            results.append(noise)
            return len(trial.study.trials)
        sampler = optuna.samplers.TPESampler(gamma=lambda n: 1, n_startup_trials=3)
        optuna.create_study(sampler=sampler).optimize(objective, n_trials=1)
    """, *OWN_PROCESSES)
    for text in ("value of 'noise' differs", "objective changes 'results'",
                 "no equivalent of 'gamma'"):
        assert text in result.err, (text, str(result))
    assert '"startup_trials": 3' in lab.json("show", "last")["text"]


def files_are_written_once(lab):
    result = run(lab, """
        import shutil
        shutil.rmtree("out", ignore_errors=True)
        os.makedirs("out/models")
        table = open("table", "w")
        table.write("head\\n")
        def objective(trial):
            fold = int(np.load("fold.npy"))
            print(fold, file=table)
            note(f"out/models/{fold}", "")
            return fold
        for fold in 1, 2:
            np.save("fold.npy", fold)
            study = optuna.create_study()
            study.optimize(objective, n_trials=1)
            note("results", study.best_value)
        print("end", file=table, flush=True)
    """)
    equal(lab.lines("table"), ["head", "1", "2", "end"])
    equal(lab.lines("results"), ["1.0", "2.0"])
    equal(sorted(os.listdir(lab.path("out", "models"))), ["1", "2"])
    assert "differs" not in result.err and "changes" not in result.err, result


def callbacks_in_sequence(lab):
    result = run(lab, """
        scale = [1]
        def objective(trial):
            note("order", "trial")
            return trial.study.user_attrs.get("level", 0) * scale[0]
        def callback(study, trial):
            time.sleep(1.5 if trial.number == 0 else 0)
            study.set_user_attr("level", 7)
            note("order", "callback")
            scale.append(2)
            study.sampler = optuna.samplers.RandomSampler()
            if trial.number == 1: study.stop()
        study = optuna.create_study()
        study.optimize(objective, callbacks=[callback])
        assert [trial.value for trial in study.trials] == [0, 7]
    """, *OWN_PROCESSES, slots=1)
    equal(lab.lines("order"), ["trial", "callback"] * 2)
    for text in "callback changed 'scale'", "replaced 'study.sampler'", "study.stop was called":
        assert text in result.err, (text, str(result))
    assert "command line" not in result.err, result


def exits_and_shared_samplers(lab):
    run(lab, """
        sampler = optuna.samplers.RandomSampler(seed=1)
        def objective(trial):
            trial.suggest_float("x", 0, 1)
            sys.exit(5)
        points = set()
        for _ in range(2):
            study = optuna.create_study(sampler=sampler)
            try:
                study.optimize(objective, n_trials=1, catch=Exception)
            except SystemExit as request:
                points.add((request.code, study.trials[0].params["x"]))
        assert [code for code, _ in points] == [5, 5]
    """)


def resume_with_other_settings(lab):
    write(lab, """
        def interrupt(study, trial):
            if os.environ["FOLD"] == "1": raise KeyboardInterrupt
        study = optuna.create_study(direction=os.environ["GOAL"])
        if os.environ["FOLD"] == "2": study.add_trial(optuna.trial.create_trial(value=0))
        study.optimize(lambda trial: 0, n_trials=int(os.environ["FOLD"]), callbacks=[interrupt])
    """)
    lab.env.update(FOLD="1", GOAL="minimize")
    lab.winnow(*command(), status=130)
    lab.env.update(FOLD="2", GOAL="maximize")
    assert "direction differs" in lab.winnow(*command(), status=2).err
    lab.env.update(GOAL="minimize")
    errors = lab.winnow(*command()).err
    for text in "the setting 'n_trials' changed", "variable 'FOLD' changed", "avoid duplicates":
        assert text in errors and "GOAL" not in errors, (text, errors)


def caught_interrupt(lab):
    run(lab, """
        def interrupt(study, trial): raise KeyboardInterrupt
        for fold in 0, 1:
            study = optuna.create_study()
            try:
                study.optimize(lambda trial: fold, n_trials=1, callbacks=[interrupt][fold:])
            except KeyboardInterrupt:
                pass
        assert study.best_value == 1
    """)
    assert "resuming" not in lab.winnow(*command()).err


def refusals(lab):
    head = """
        class Mine(optuna.samplers.RandomSampler): pass
        class Harsh(optuna.pruners.MedianPruner): pass
        def objective(trial): return trial.suggest_float("x", 0, 1)
    """
    sampler = head + "    optuna.create_study(sampler=Mine()).optimize(objective, n_trials=1)"
    pruner = head + "    optuna.create_study(pruner=Harsh()).optimize(objective, n_trials=1)"
    for script, text in ((sampler, "sampler Mine"), (pruner, "pruner Harsh"),
                         ("optuna.create_study().ask()", "Study.ask")):
        assert f"{text} is not supported" in run(lab, script, status=2).err
    assert not os.path.exists(lab.home)
    run(lab, sampler, "--set", "search.sampler=qmc")
    run(lab, pruner, "--set", "stop.pruner=asha")
    result = run(lab, """
        open("once", "x")
        optuna.create_study().optimize(lambda trial: 0, n_trials=9, catch=Exception)
    """, *OWN_PROCESSES, status=1)
    assert "FileExistsError" in result.err and "must be repeatable" in result.err, result


def samplers_and_pruners(lab):
    run(lab, """
        s, p = optuna.samplers, optuna.pruners
        pairs = [
            (s.RandomSampler(0), p.PercentilePruner(20.0, interval_steps=2)),
            (s.QMCSampler(qmc_type="halton", scramble=True), p.SuccessiveHalvingPruner()),
            (s.CmaEsSampler(popsize=8, sigma0=0.1), p.HyperbandPruner(max_resource=9)),
            (s.PartialFixedSampler({"x": 0.5}, s.TPESampler()), p.ThresholdPruner(upper=2)),
            (s.TPESampler(n_ei_candidates=9), p.PatientPruner(p.MedianPruner(), patience=0)),
        ]
        if hasattr(p, "WilcoxonPruner"):
            pairs.append((s.GPSampler(n_startup_trials=1), p.WilcoxonPruner(p_threshold=0.2)))
        for index, (sampler, pruner) in enumerate(pairs):
            study = optuna.create_study(sampler=sampler, pruner=pruner)
            study.optimize(lambda trial: trial.suggest_float("x", 0, 1), n_trials=1)
            assert states(study) == ["COMPLETE"] and (index != 3 or study.best_value == 0.5)
    """)
    texts = "".join(lab.json("show", sweep["id"])["text"] for sweep in lab.json("ls"))
    for text in ('"percentile": 20.0', '"sequence": "halton"', '"min": 0, "eta": 4',
                 '"population": 8', '"max": 9', '"upper": 2.0', '"candidates": 9', '"then"'):
        assert text in texts, (text, texts)


SCENARIOS = [basics, failures, stopping, pruning, objectives_and_constraints, several_calls,
             instances_as_choices, start_over, resume_in_memory, resume_in_sqlite, interrupt,
             on_slurm, storages_are_untouched, warnings, refusals, samplers_and_pruners,
             files_are_written_once, callbacks_in_sequence, exits_and_shared_samplers,
             resume_with_other_settings, caught_interrupt]


def check(sandbox, *names):
    chosen = [scenario for scenario in SCENARIOS if not names or scenario.__name__ in names]
    for scenario in chosen:
        lab = Lab()
        lab.env = {**sandbox.env, "WINNOW_HOME": lab.home}
        scenario(lab)
        lab.check_replay()
    return f"{len(chosen)} scenarios"

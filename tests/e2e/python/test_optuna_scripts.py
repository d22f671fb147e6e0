# SPDX-License-Identifier: Apache-2.0
"""Runs a few scenarios of tests/peers/optuna_runner.py with the system's Optuna."""
import os
import re
import subprocess
import sys

from lab import equal, main, repo

PYTHON = sys.executable
FIND = "import importlib.util, sys; sys.exit(importlib.util.find_spec('optuna') is None)"
RELOADS = """import optuna, pathlib
def objective(trial):
    pathlib.Path("best.pt").write_text(str(trial.suggest_float("x", 0, 1)))
    return trial.number
optuna.create_study().optimize(objective, n_trials=4)
"""
BOUNDS = """import optuna
def objective(trial):
    x, y = trial.suggest_float("x", 0, 1), trial.suggest_float("y", 0.5, 1, log=True)
    assert 0 < x < 1 and 0.5 < y < 1
    return x - y
optuna.create_study(sampler=optuna.samplers.TPESampler(seed=1)).optimize(objective, n_trials=14)
"""
# As SciPy, NumPy and rich do while they are imported.
LIBRARY = "import numpy.random\nnumpy.random.default_rng()\nfrom builtins import open\n"
RICH = "import random\nrandom.getrandbits(24)\n"
PRELOADS = """import numpy.random, optuna, lib, os, random, rich.style
drawn = [numpy.random.default_rng().random(), numpy.random.rand(), random.random()]
os.makedirs("runs/first")
with lib.open("started", "a") as file:
    file.write("once\\n")
def objective(trial):
    trial.set_user_attr("drawn", drawn)
    return trial.suggest_float("x", 0, 1) + numpy.random.rand()
study = optuna.create_study()
study.optimize(objective, n_trials=3)
os.rmdir("runs/first")
assert all(trial.user_attrs["drawn"] == drawn for trial in study.trials)
assert len({trial.value - trial.params["x"] for trial in study.trials}) == 3
"""
# The shell's writes are not isolated, so they count the runs.
SETUP = """import copy, mmap, os, random, socket, sqlite3, subprocess, sys, threading, optuna, tqdm
os.system("echo >> runs")
print("loading", *tqdm.tqdm([1]))
table = open("table", "rb", buffering=0)
table.read(1)
os.register_at_fork(after_in_child=open("table").close)
seen, unseeded, seeded = [], random.Random(), copy.copy(random.Random(1))
os.chdir("site-packages")
os.environ["PWD"] = "mine"
held = {held}
def objective(trial):
    import lazy
    trial.suggest_float("x", 0, 1)
    seen.append(table.read(1))
    assert seen == [b"b"] and seeded.random() == random.Random(1).random()
    assert os.path.exists("lazy.py") and os.environ["PWD"] == "mine" and len(sys.argv) == 1
    assert os.environ["WINNOW_TRIAL"] == str(trial.number)
    assert not isinstance(held, str) or held == str(trial.number)
    print("imported by the trial:", lazy.pid == os.getpid())
    return unseeded.random()
study = optuna.create_study()
study.optimize(objective, n_trials=3)
assert len(set(trial.value for trial in study.trials)) == 3
"""
UNSAFE = {
    "socket.socket()": "keeps 'socket:",
    "sqlite3.connect('../db')": "db' open",
    "mmap.mmap(-1, 1)": "uses shared memory",
    "subprocess.Popen('cat', stdin=subprocess.DEVNULL)": "starts a process",
    "threading.Thread(target=threading.Event().wait, daemon=True).start()": "starts a thread",
    "os.environ.get('WINNOW_TRIAL')": "reads WINNOW_TRIAL",
}


def run_setup(lab, held):
    """Returns how the last trial started."""
    lab.write("site-packages/lazy.py", "import os\npid = os.getpid()\n")
    lab.env["PYTHONPATH"] = lab.path("site-packages")
    lab.write("table", "abcd")
    lab.write("runs", "")
    lab.winnow("optuna", "--http", "none", "--slots", "1", "--set", "run.preload=true", PYTHON,
               lab.write("tune.py", SETUP.format(held=held)))
    return lab.json("show", "last/2")["tags"]["winnow.preload"]


def setup_runs_once(lab):
    lab.env["XDG_CACHE_HOME"] = lab.folder + "/./cache"  # below the script, and not normalised
    equal(run_setup(lab, None), "preloaded")
    equal(len(lab.lines("runs")), 2, "runs in the driver and the slot")
    for number in range(3):
        log = lab.winnow("logs", f"last/{number}").out
        assert log.count("loading 1") == 1 and f"by the trial: {number == 0}" in log, log


def repeats_need_the_same_modules(lab):
    lab.env.pop("PYTHONPATH", None)
    modules = "cfg.py", "lazy.py"
    for name in modules:
        lab.write(name, "K = 1")
    lab.winnow("optuna", "--http", "none", PYTHON, lab.write("tune.py", (
        "import cfg, importlib, optuna, pathlib\ndef objective(trial):\n"
        "    pathlib.Path('generated.py').write_text('')\n    importlib.invalidate_caches()\n"
        "    import generated, lazy\n    return cfg.K + lazy.K + trial.suggest_int('x', 0, 9)\n"
        "optuna.create_study().optimize(objective, n_trials=1)")))
    os.remove(lab.path("generated.py"))
    confirm = ("confirm", "last", "--repeats", "2", "--http", "none")
    for name in modules:
        lab.write(name, "K = 22")
        lab.fails(*confirm, status=1, says=name)
        lab.write(name, "K = 1")
    said = lab.winnow(*confirm).err
    assert "changed" not in said and "PYTHONPATH" not in said, said


def repeats_draw_new_numbers(lab):
    lab.winnow("optuna", "--http", "none", "--slots", "2", PYTHON, lab.write("tune.py", (
        "import numpy, optuna, random\ndef objective(trial):\n"
        f"    with open({lab.path('drawn')!r}, 'a') as file:\n"
        "        print(random.random(), numpy.random.rand(), file=file)\n"
        "    return trial.suggest_int('x', 0, 9)\n"
        "optuna.create_study().optimize(objective, n_trials=1)")))
    lab.winnow("confirm", "last", "--repeats", "3", "--http", "none")
    drawn = lab.read("drawn").split()
    assert len(set(drawn)) == len(drawn) >= 6, drawn
    lab.winnow("reproduce", "last/0", "--http", "none")
    equal(set(lab.read("drawn").split()), set(drawn))


SAVES_A_MODEL = """
import optuna, os
os.makedirs("models", exist_ok=True)
numbers = []
def objective(trial):
    numbers.append(trial.number)
    os.mkdir(f"{trial.study.study_name}-{trial.number}")
    os.system(f"echo {os.urandom(8).hex()} > models/{trial.number}.txt")
    return trial.suggest_int("x", 0, 9)
optuna.create_study().optimize(objective, n_trials=1)
"""


def reruns_leave_the_model(lab):
    lab.winnow("optuna", "--http", "none", PYTHON, lab.write("tune.py", SAVES_A_MODEL))
    model = lab.read("models/0.txt")
    lab.winnow("confirm", "last", "--repeats", "2", "--http", "none")
    equal(lab.read("models/0.txt"), model)
    again = lab.json("reproduce", "last/best", "--http", "none")["again"]
    equal(lab.read("models/0.txt"), model)
    equal([file["path"] for file in lab.json("artifacts", again)], ["winnow-files/models/0.txt"])
    said = lab.winnow("optuna", "--http", "none", "--set", "keep_files=true", PYTHON, "tune.py").err
    assert "cannot load the files" in said and "--slots 1 without --set keep_files" in said, said


def reruns_back_up_a_model_with_an_absolute_path(lab):
    path = os.path.realpath(lab.path("models"))
    lab.write("tune.py", SAVES_A_MODEL.replace("> models", f"> {path}"))
    lab.winnow("optuna", "--http", "none", PYTHON, "tune.py")
    for words in ("confirm", "last", "--repeats", "2"), ("reproduce", "last/best"):
        model = lab.read("models/0.txt")
        said = lab.winnow(*words, "--http", "none").err
        backup, = set(re.findall(r"is kept below '(.*)'", said))
        equal(lab.read(f"{backup}{path}/0.txt"), model)


def bounds_are_avoided(lab):
    lab.winnow("optuna", "--http", "none", "--slots", "1", PYTHON, lab.write("tune.py", BOUNDS))
    lab.winnow("confirm", "last", "--top", "2", "--repeats", "2", "--http", "none")
    best = lab.json("best")
    assert 0 < best["params"]["x"] <= 1e-3 and 0.999 <= best["params"]["y"] < 1, best
    equal(best["value"], best["params"]["x"] - best["params"]["y"])


def unsafe_setup_is_repeated(lab):
    for held, reason in UNSAFE.items():
        start = run_setup(lab, held)
        assert start.startswith("preloaded") and reason in start, start
        equal(len(lab.lines("runs")), 4, held)


def preloaded_trials(lab):
    """They get the driver's random numbers, and do not repeat its writes."""
    lab.write("site-packages/lib.py", LIBRARY)
    lab.write("site-packages/rich/__init__.py", "")
    lab.write("site-packages/rich/style.py", RICH)
    lab.env["PYTHONPATH"] = lab.path("site-packages")
    for value, start in ("true", "preloaded"), ("false", None):
        options = "--new", "--set", f"run.preload={value}"
        lab.write("started", "")
        lab.winnow("optuna", "--http", "none", "--slots", "1", *options, PYTHON,
                   lab.write("tune.py", PRELOADS))
        equal(lab.lines("started"), ["once"])
        equal([lab.json("show", f"last/{n}")["tags"].get("winnow.preload") for n in (1, 2)],
              [start] * 2)


def modules_and_warnings(lab):
    lab.write("src/__init__.py", "from optuna import create_study")
    lab.write("src/top.py", "TOP = 7")
    lab.write("src/tune.py", """import sys, warnings
from . import create_study, top
def objective(trial):
    warnings.warn("only once")
    return trial.suggest_int(0, top.TOP, top.TOP)
study = create_study()
for _ in range(2): study.optimize(objective, n_trials=2)
print(study.best_params, sys.argv[1:])
""")
    result = lab.winnow("optuna", "--http", "none", PYTHON, "-m", "src.tune", "a")
    equal((result.out, result.err.count("UserWarning: only once")), ("{0: 7} ['a']\n", 1))
    lab.winnow("reproduce", "last/0", "--http", "none")
    lab.fails("optuna", PYTHON, "-m", "src.top.x", says="no module 'src.top.x'")


def shared_file(lab):
    said = lab.winnow("optuna", "--http", "none", "--slots", "2", PYTHON,
                      lab.write("tune.py", RELOADS)).err
    assert "has overwritten 'best.pt'" in said and "--slots 1" in said, said


if subprocess.run([PYTHON, "-c", FIND], check=False).returncode:
    print("skipped: python3-optuna is not installed")
else:
    os.environ["OPTUNA_PYTHON"] = PYTHON
    sys.path.insert(0, repo("tests", "peers"))
    import optuna_runner
    main(reruns_leave_the_model, reruns_back_up_a_model_with_an_absolute_path,
         optuna_runner.basics, optuna_runner.storages_are_untouched, shared_file,
         preloaded_trials, setup_runs_once, unsafe_setup_is_repeated, repeats_need_the_same_modules,
         repeats_draw_new_numbers, bounds_are_avoided, modules_and_warnings, shares_python=True)

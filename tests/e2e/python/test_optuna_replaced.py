# SPDX-License-Identifier: Apache-2.0
"""The functions that a first run of `winnow optuna` replaces in the script's process.

Each one can make a script behave differently than under plain Python. Think twice before you
add one to these lists.
"""
import importlib.util
import json
import subprocess
import sys

from lab import equal, main

REPLACED = """
    builtins.open glob.iglob Path.glob Popen.__init__ SourceFileLoader.path_stats
    os.listdir os.mkdir os.open os.rename os.replace os.scandir os.system
    bit_generator.randbits uuid.uuid4
    tempfile.mktemp tempfile._mkstemp_inner _RandomNameSequence.__next__
    optuna.copy_study optuna.create_study optuna.delete_study optuna.load_study
    optuna.get_all_study_summaries
    JournalFileOpenLock.__init__ JournalFileStorage.__init__ JournalFileSymlinkLock.__init__
    RDBStorage.__init__
    Study.add_trial Study.ask Study.optimize Study.set_user_attr Study.trials_dataframe
    Trial._suggest Trial.report Trial.should_prune
""".split()
FOR_THREADS = """
    os.link os.remove os.rmdir os.symlink os.unlink shutil.rmtree stderr.write stdout.write
""".split()

# Its objective prints the id and the origin of each function in all modules and their classes.
SCRIPT = """
import bz2, glob, gzip, json, os, pathlib, shutil, subprocess, sys, tempfile, uuid
import numpy.random, optuna

def origin(value):
    if type(value) in (classmethod, staticmethod): value = value.__func__
    if type(value) is not type(origin): return type(value).__name__
    return f"{value.__code__.co_filename}:{value.__code__.co_firstlineno}"

def members(owner):
    return list(getattr(owner, "__dict__", {}).items())

def functions():
    owners = {name: one for name, one in list(sys.modules.items()) if name != "__main__"}
    owners.update([(f"{name}.{key}", one) for name, module in owners.items()
                   for key, one in members(module)
                   if issubclass(type(one), type) and one.__module__ == name])
    found = {f"{name}.{key}": (id(one), origin(one)) for name, owner in owners.items()
             for key, one in members(owner) if callable(one) or type(one) is classmethod}
    for name in "stdout", "stderr":
        found[f"{name}.write"] = name, origin(getattr(sys, name).write)
    return found

for n_jobs in 1, 2:
    optuna.create_study().optimize(lambda _: print(json.dumps(functions())) or 0, 1, n_jobs=n_jobs)
"""


def replaced(plain, found):
    """A function with several names, such as `io.open`, has only its first."""
    before, names = json.loads(plain), {}
    for name, (_, origin) in sorted(json.loads(found).items()):
        if name in before and before[name][1] != origin:
            names.setdefault(before[name][0], ".".join(name.split(".")[-2:]))
    return sorted(names.values())


def replaced_functions_are_listed(lab):
    lab.write("tune.py", SCRIPT)
    plain = subprocess.run([sys.executable, lab.path("tune.py")], check=True,
                           capture_output=True).stdout.splitlines()
    found = lab.winnow("optuna", "--http", "none", sys.executable, "tune.py").out.splitlines()
    equal(replaced(plain[0], found[0]), sorted(REPLACED))
    equal(replaced(plain[1], found[1]), sorted(REPLACED + FOR_THREADS))


if importlib.util.find_spec("optuna") is None:
    print("skipped: python3-optuna is not installed")
else:
    main(replaced_functions_are_listed)

# SPDX-License-Identifier: Apache-2.0
"""The sweeper plugin with the real Hydra. The truth is what the jobs record, and what the same
overrides give with Hydra's own sweeper."""
import glob
import json
import os
import shutil
import subprocess
import sys

import yaml

from lab import DEADLINE_S, WINNOW, equal, repo, wait_for
from mock_pool import UNTIL_CANCELLED, pool_program

WEB_OFF = "hydra.sweeper.options=[--http,none]"
SEARCH = ["-m", "hydra/sweeper=winnow", WEB_OFF]
GRID = [*SEARCH, "hydra/sweeper/sampler=grid"]
POOL = pool_program(idle_s=20, ask='echo "$@" >asked', **UNTIL_CANCELLED)


def start(lab, *args, python=()):
    return subprocess.Popen([sys.executable, *python, "train.py", *args], cwd=lab.folder, text=True,
                            env=lab.env, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)


def run(lab, *args, status=0, python=()):
    process = start(lab, *args, python=python)
    output = process.communicate(timeout=DEADLINE_S)[0]
    equal(process.returncode, status, output)
    return output


def records(lab, directory):
    paths = glob.glob(lab.path(directory, "*", "record.json"))
    return {os.path.basename(os.path.dirname(path)): json.loads(lab.read(path)) for path in paths}


def results(lab, directory):
    return yaml.safe_load(lab.read(f"{directory}/optimization_results.yaml"))


def check_config(lab):
    run(lab, "search=tpe", "data.size=7", "hydra.sweep.dir=out", "hydra.job.chdir=true", WEB_OFF,
        python=["-b"])
    trials, jobs = lab.json("trials", "last"), records(lab, "out")
    equal(sorted(jobs), ["0", "1", "2", "3"])
    for trial in trials:
        job = jobs[str(trial["number"])]
        config = job["config"]
        equal(repr(sorted(trial["params"].items())),
              repr([("extra", config["extra"]), ("n", config["n"]),
                    ("optimizer", config["optimizer"]["name"]), ("x", config["x"])]))
        equal((trial["value"], config["data"]["size"]), (config["x"] / 3, 7))
        equal((job["num"], job["cwd"], job["original_cwd"], job["flag"]),
              (trial["number"], lab.path("out", str(trial["number"])), lab.folder, 1))
    best = max(trials, key=lambda trial: trial["value"])
    best["params"]["+extra"] = best["params"].pop("extra")
    equal(results(lab, "out"),
          {"name": "winnow", "best_params": best["params"], "best_value": best["value"]})
    equal(lab.lines("events"), ["multirun start", *["job end"] * 4, "multirun end", "script end"])
    lab.write("out/1/record.json", "{}")
    lab.winnow("reproduce", "last/1", "--http", "none", status=None)
    jobs = records(lab, "out")
    equal((jobs["1"], sum(name.startswith("1.again-") for name in jobs)), ({}, 1))
    search = yaml.safe_load(lab.json("show", "last")["text"])["search"]
    equal((search["sampler"], search["seed"], search["startup_trials"]), ("tpe", 123, 2))


def check_types(lab):
    values = ("value=1,1.0,'1',true,'null',null,1e20,inf,'a b,{c}','${n}',[1,'2',[3]],{k:1.0},"
              "'é\\'😀'")
    run(lab, "-m", values, "hydra.sweep.dir=basic")
    run(lab, *GRID, values, "hydra.sweep.dir=ours")
    basic, ours = (sorted(repr(job["config"]) for job in records(lab, directory).values())
                   for directory in ("basic", "ours"))
    equal((len(ours), ours), (13, basic))


def check_failures(lab):
    output = run(lab, *GRID, "behaviour=plain,none,diverge,raise",
                 "+hydra.sweeper.sweep.budget.failures.first=0")
    failed = lab.json("trials", "last", "--state", "failed")
    equal(sorted(trial["params"]["behaviour"] for trial in failed), ["diverge", "none", "raise"])
    for text in ("returned None", "returned nan", "RuntimeError: no such data set"):
        assert text in output, output
    assert "no trial returned" in run(lab, *GRID, "behaviour=none,diverge", status=1)


def check_objectives(lab):
    run(lab, *GRID, "x=-1.0,-2.0,2.0", "behaviour=two", "hydra.sweep.dir=front",
        "hydra.sweeper.direction=[minimize,minimize]")
    equal(results(lab, "front")["solutions"], [{"values": [-2.0, 4.0], "params": {"x": -2.0}},
                                               {"values": [-1.0, 1.0], "params": {"x": -1.0}}])


def check_pruning(lab):
    run(lab, *GRID, "x=0.5,2.0", "behaviour=print,report", "hydra.sweeper.metric=val_loss",
        "hydra.sweeper.pruner={pruner:threshold,upper:1}")
    trials = lab.json("trials", "last")
    equal(sorted((trial["params"]["x"], trial["state"], trial.get("value")) for trial in trials),
          [(0.5, "finished", 0.5 / 3)] * 2 + [(2.0, "pruned", None)] * 2)


def check_pool(lab):
    """Also conditional parameters and repeats."""
    os.chmod(lab.write("pool.sh", POOL), 0o755)
    run(lab, "-m", "hydra/sweeper=winnow", "optimizer=adam,sgd", "optimizer.momentum=0.25,0.5",
        "hydra.sweeper.sampler=grid", "hydra.sweep.dir=pooled",
        "hydra.sweeper.options=[--http,none,--listen,'tcp://127.0.0.1:*']",
        "hydra.sweeper.pool={kind:./pool.sh,max_jobs:1,args:['--account=lab']}",
        "+hydra.sweeper.sweep={repeats:2,space:{optimizer.momentum:{when:'optimizer == sgd'}}}")
    equal(lab.lines("asked"), ["--account=lab"])
    jobs = records(lab, "pooled")
    equal(sorted(jobs), ["0", "0.2", "1", "1.2", "2", "2.2"])
    equal(sorted(job["config"]["optimizer"].get("momentum", 0) for job in jobs.values()),
          [0, 0, 0.25, 0.25, 0.5, 0.5])


def check_resuming(lab):
    shutil.rmtree(lab.path("multirun"))
    args = [*SEARCH, "hydra.sweeper.study_name=held", "behaviour=held", "hydra.sweeper.n_jobs=1"]
    process = start(lab, *args, "x=interval(0,1)", "hydra.sweeper.n_trials=2")
    wait_for("the second job", lambda: glob.glob(lab.path("multirun/*/*/1/record.json")))
    process.kill()
    process.wait()
    lab.write("go", "")
    assert "differs in its search" in run(lab, *args, "x=interval(0,2)", status=1)
    for name, part in (("conf/optimizer/adam.yaml", "config"), ("events.py", "code")):
        text = lab.read(name)
        lab.write(name, text + "\nchanged: 1\n")
        assert f"differs in its {part}," in run(lab, *args, "x=interval(0,1)", status=1)
        lab.write(name, text)
    run(lab, *args, "x=interval(0,1)", "hydra.sweeper.n_trials=3")
    equal([(trial["state"], trial["attempts"]) for trial in lab.json("trials", "held")],
          [("finished", 1), ("finished", 2), ("finished", 1)])
    assert "already finished" in run(lab, *args, "x=interval(0,1)", "hydra.sweeper.n_trials=3")
    (directory,) = glob.glob(lab.path("multirun/*/*"))
    equal(sorted(records(lab, directory)), ["0", "1", "2"])
    assert "a new sweep starts" in run(lab, *args, "x=interval(2,3)", "hydra.sweeper.n_trials=1")
    equal(len(lab.json("trials", "held")), 1)


def check_refusals(lab):
    lab.write("conf/hydra/launcher/cluster.yaml", "_target_: hydra_plugins.cluster.Launcher\n")
    before = len(lab.json("ls"))
    for args, text in ((["x=1,2", "hydra/launcher=cluster"], "launcher 'cluster'"),
                       (["y=1,2"], "Could not override 'y'"),
                       (["optimizer=adam,typo"], "optimizer/typo"),
                       (["x=1"], "nothing to search"),
                       (["x=1,2", "+hydra.sweeper.sweep.run.typo=1"], "unknown key 'typo'")):
        output = run(lab, *SEARCH, *args, status=1)
        assert text in output and "Traceback" not in output, output
    equal(len(lab.json("ls")), before)


def check_import_cost(lab):
    output = run(lab, "--cfg", "job", python=["-X", "importtime"])
    imported = {line.rpartition("|")[2].strip() for line in output.splitlines() if "winnow" in line}
    equal(imported - {"hydra_plugins.winnow_sweeper"}, {"hydra_plugins.winnow_sweeper._settings"})


CHECKS = (check_config, check_types, check_failures, check_objectives, check_pruning,
          check_pool, check_resuming, check_refusals, check_import_cost)


def check_all(lab):
    shutil.copytree(repo("tests", "peers", "programs", "hydra-plugin"), lab.folder,
                    dirs_exist_ok=True)
    lab.env.update(PYTHONPATH=repo("python"), WINNOW_PROGRAM=WINNOW, PYTHONDONTWRITEBYTECODE="1")
    for check in CHECKS:
        check(lab)
    return ", ".join(check.__name__.removeprefix("check_") for check in CHECKS)

# SPDX-License-Identifier: Apache-2.0
"""Compares `winnow import` with the real Optuna's view of storages that it wrote."""

import hashlib
import json
import math
import os
import subprocess
import sys

from lab import WINNOW, equal

ENV = {"WINNOW_PYTHON": sys.executable}
STATES = {"COMPLETE": "finished", "PRUNED": "pruned", "FAIL": "failed"}
SPACE = """
  lr: {float: [1e-5, 1], scale: log}
  model: {choice: [tree, net]}
  depth: {choice: [null, 2, 4], when: model == "tree"}
  layers: {choice: [[8], [8, 4]], when: model == "net"}
"""


def fill(optuna, storage):
    def objective(trial):
        lr = trial.suggest_float("lr", 1e-5, 1, log=True)
        if trial.suggest_categorical("model", ["tree", "net"]) == "tree":
            trial.suggest_categorical("depth", [None, 2, 4])
        else:
            trial.suggest_categorical("layers", [[8], [8, 4]])
        trial.set_user_attr("size", trial.number * 10)
        trial.set_user_attr("state", {"folds": [1, 2]})
        for step in range(3):
            trial.report(lr * step, step)
            if trial.number % 5 == 1 and step == 1:
                raise optuna.TrialPruned()
        if trial.number == 2:
            raise ValueError("failed")
        return -math.inf if trial.number == 3 else -math.log(lr)

    def constraints(trial):
        return [1e-4 - trial.params["lr"]]

    sampler = optuna.samplers.TPESampler(seed=1, n_startup_trials=20, constraints_func=constraints)
    study = optuna.create_study(storage=storage, study_name="one", direction="maximize",
                                sampler=sampler)
    study.optimize(objective, n_trials=20, catch=ValueError)
    study.ask()
    study.enqueue_trial({"lr": 0.1})
    two = optuna.create_study(storage=storage, study_name="two",
                              directions=["minimize", "maximize"])
    two.set_metric_names(["cost", "acc"])
    two.optimize(lambda trial: (trial.suggest_float("lr", 1e-5, 1, log=True), trial.number), 5)
    return study


def create_sweep(lab, name, text):
    file = lab.write(f"{name}.yaml", f"sweep: 1\nname: {name}\nbudget: {{trials: 50}}\n{text}\n")
    subprocess.run([WINNOW, "ask-tell", file, "--home", lab.home], input=b"", check=True,
                   cwd=lab.folder, env={**lab.env, **ENV}, capture_output=True)


def check_runs(lab, study, path):
    summary = lab.json("import", path, "--study", "one", env=ENV)
    equal((summary["runs_new"], summary["unfinished"]), (21, 2), path)
    run = summary["id"]
    for row, trial in zip(lab.json("trials", run), study.trials):
        equal(row["state"], STATES[trial.state.name], trial.number)
        equal(float(row["params"]["lr"]), trial.params["lr"], trial.number)
        equal(set(row["params"]), set(trial.params), trial.number)
        assert abs(row["start_time"] - trial.datetime_start.timestamp() * 1000) < 1, row
        infeasible = any(c > 0 for c in trial.system_attrs.get("constraints") or ())
        key = "infeasible.value" if infeasible else "value"
        points = lab.json("metrics", f"{run}/{trial.number}", key)
        curve = list(trial.intermediate_values.items())
        if trial.state.name == "COMPLETE":
            curve.append((3, trial.value))
        equal([(point["step"], float(point["value"])) for point in points], curve, trial.number)
    best = lab.json("best", run)
    equal((best["number"], best["value"]), (study.best_trial.number, study.best_value), "best")
    equal(lab.json("import", path, "--study", "one", env=ENV)["runs_unchanged"], 21, "again")


def check_sweeps(lab, study, path, name):
    create_sweep(lab, name, f"objective: {{metric: score, goal: max}}\nspace:{SPACE}")
    report = lab.json("import", name, path, "--study", "one", env=ENV)
    equal((report["imported"], report["outside"], report["no_value"]), (19, 0, 3), path)
    create_sweep(lab, f"{name}-related", f"objective: {{metric: loss}}\nspace:{SPACE}"
                 f"import: {{file: {json.dumps(path)}, study: one, related: true}}")
    equal(lab.json("trials", f"{name}-related")[0]["params"], study.best_params, "related")
    create_sweep(lab, f"{name}-two", "objectives: [{metric: acc, goal: max}, {metric: cost}]\n"
                 "space: {lr: {float: [1e-5, 1]}}")
    equal(lab.json("import", f"{name}-two", path, "--study", "two", env=ENV)["imported"], 5, "two")


def fingerprint(directory):
    result = {}
    for entry in os.scandir(directory):
        with open(entry.path, "rb") as file:
            result[entry.name] = (entry.stat().st_mtime_ns, hashlib.sha256(file.read()).digest())
    return result


def check_all(lab):
    import optuna
    optuna.logging.set_verbosity(optuna.logging.ERROR)
    os.mkdir(lab.path("storages"))
    database, journal = lab.path("storages", "a.db"), lab.path("storages", "journal")
    backend = optuna.storages.journal.JournalFileBackend(journal)
    studies = {"sqlite": (fill(optuna, f"sqlite:///{database}"), f"sqlite:///{database}"),
               "journal": (fill(optuna, optuna.storages.JournalStorage(backend)), journal)}
    before = fingerprint(lab.path("storages"))
    for name, (study, path) in studies.items():
        assert "'one', 'two'" in lab.winnow("import", path, status=2, env=ENV).err
        check_runs(lab, study, path)
        check_sweeps(lab, study, path, name)
    equal(fingerprint(lab.path("storages")), before, "the storages")
    lab.check_replay()
    return f"SQLite and journal studies of Optuna {optuna.__version__} equal their imports"

# SPDX-License-Identifier: Apache-2.0
"""Compares winnow's studies, and its copies of Tune's directories, with Tune's own results."""
import glob
import os
import subprocess

import numpy
import ray
from ray import tune
from ray.tune.schedulers import ASHAScheduler
from winnow.tune import WinnowScheduler, WinnowSearch

import winnow

ROOT = os.path.abspath("cases")
os.environ["WINNOW_HOME"] = f"{ROOT}/home"


def train(config):
    if config["x"] > 0.5 and os.path.exists(f"{ROOT}/broken"):
        raise ValueError("too large")
    for step in range(1, 5):
        tune.report({"loss": config["x"] * step})  # maximized, which no guess would do


def fit(name, space=None, stop=None, **settings):
    settings = {"metric": "loss", "mode": "max", "num_samples": 6, **settings}
    return tune.Tuner(
        train, param_space=space or {"x": tune.uniform(0, 1)},
        tune_config=tune.TuneConfig(reuse_actors=True, max_concurrent_trials=1, **settings),
        run_config=tune.RunConfig(name=name, storage_path=ROOT, stop=stop, verbose=0)).fit()


def check(name, results):
    rows = [row for row in winnow.trials(name, frame=False) if row["state"] != "failed"]
    ours = sorted((row["params"]["x"], row["value"]) for row in rows)
    theirs = sorted((result.config["x"], result.metrics["loss"]) for result in results)
    assert ours == theirs, (name, ours, theirs)
    assert winnow.best(name)["value"] == results.get_best_result("loss", "max").metrics["loss"]
    return [row["state"] for row in rows]


def check_copy(name, results):
    subprocess.run([os.environ["WINNOW_PROGRAM"], "import", f"{ROOT}/{name}", "--home",
                    f"{ROOT}/home"], check=True)
    return check(name, results)


def directories():
    grid = {"x": tune.grid_search([0.2, 0.1, 0.9])}
    asha = ASHAScheduler(metric="loss", mode="max", max_t=4)
    states = check_copy("asha", fit("asha", grid, {"loss": 1}, scheduler=asha, num_samples=1,
                                    metric=None, mode=None))
    assert sorted(states) == ["finished", "finished", "pruned"], states
    check_copy("stopper", fit("stopper", grid, lambda _, result: result["loss"] > 1, num_samples=1))


def failed_trials_run_again():
    names = {}
    open(f"{ROOT}/broken", "w").close()
    for option in "resume_errored", "restart_errored":
        search = WinnowSearch(enqueue=[{"x": 0.4}, {"x": 0.9}, {"x": 0.8}], stop={"pruner": "none"})
        assert fit(option, search_alg=search, scheduler=WinnowScheduler(), num_samples=3).errors
        names[option] = winnow.sweeps()[0]["name"]
    os.remove(f"{ROOT}/broken")
    for option, name in names.items():
        check(name, tune.Tuner.restore(f"{ROOT}/{option}", train, **{option: True}).fit())


def objects_without_a_scheduler():
    results = fit("objects", {"x": tune.uniform(0, 1), "n": tune.choice(numpy.arange(7, 9))},
                  search_alg=WinnowSearch(name="same", stop={"pruner": "asha", "min": 1, "max": 4}))
    assert set(check("same", results)) == {"finished"}
    n = results.get_best_result().config["n"]
    assert winnow.best("same")["params"]["n"] == f"choice {n - 7}"


def refused_restores():
    fit("later", search_alg=WinnowSearch(name="same"), num_samples=1)
    os.truncate(*glob.glob(f"{ROOT}/later/searcher-state-*"), 0)
    for name, says in ("objects", "a later study has its name"), ("later", "searcher-state"):
        try:
            tune.Tuner.restore(f"{ROOT}/{name}", train).fit()
            raise AssertionError(f"{name} was restored")
        except SystemExit as refusal:
            assert says in str(refusal), refusal
    assert len(tune.ExperimentAnalysis(f"{ROOT}/objects").trials) == 6


def objective_like_a_tensor():
    search = WinnowSearch(name="tensor")
    search.set_search_properties("loss", "min", {"x": tune.uniform(0, 1)})
    search.suggest("id")
    search.should_stop("id", {"loss": numpy.array(0.5), "training_iteration": 1})
    search.study.close()
    assert [point["value"] for point in winnow.curves("tensor", frame=False)] == [0.5]


objective_like_a_tensor()
ray.init(address="local", num_cpus=2, include_dashboard=False, object_store_memory=10**8)
for case in directories, failed_trials_run_again, objects_without_a_scheduler, refused_restores:
    case()

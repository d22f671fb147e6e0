# SPDX-License-Identifier: Apache-2.0
"""A Tune script that is killed on its first start, and compares both sides on its second."""
import os
import signal

import ray
from ray import tune
from winnow.tune import WinnowScheduler, WinnowSearch

import winnow

TRIALS = 16
SPACE = {"x": tune.uniform(0, 1), "net": {"layers": tune.randint(1, 3), "fixed": 7,
                                          "sizes": tune.choice([[1, 2], [3]])}}
PATH = os.path.abspath("ray_results/search")


def train(config):
    assert config["net"]["layers"] in (1, 2) and config["net"]["sizes"] in ([1, 2], [3])
    for step in range(1, 7):
        tune.report({"loss": config["x"] + config["net"]["fixed"] / step})


class Kill(tune.Callback):
    def on_trial_result(self, iteration, trials, **_):
        if len(trials) > 10 and not os.path.exists(PATH + ".killed"):
            open(PATH + ".killed", "w").close()
            os.kill(os.getpid(), signal.SIGKILL)


for domain in tune.randn(), tune.grid_search([1]), tune.sample_from(lambda _: 1):
    try:
        WinnowSearch().set_search_properties("loss", "min", {"a": {"b": domain}})
        raise AssertionError(domain)
    except ValueError as error:
        assert "'a.b'" in str(error), error

ray.init(address="local", num_cpus=2, include_dashboard=False, object_store_memory=10**8)
if tune.Tuner.can_restore(PATH):
    tuner = tune.Tuner.restore(PATH, train, param_space=SPACE)
else:
    tuner = tune.Tuner(train, param_space=SPACE, tune_config=tune.TuneConfig(
        metric="loss", mode="min", num_samples=TRIALS, reuse_actors=True, max_concurrent_trials=2,
        search_alg=WinnowSearch(stop={"pruner": "median"}, search={"sampler": "random", "seed": 1}),
        scheduler=WinnowScheduler()), run_config=tune.RunConfig(
        name="search", storage_path=os.path.dirname(PATH), callbacks=[Kill()], verbose=0))
results = tuner.fit()
rows = winnow.trials("tune", frame=False)
ours = sorted((row["params"]["x"], row["value"]) for row in rows)
theirs = sorted((result.config["x"], result.metrics["loss"]) for result in results)
assert ours == theirs and len(ours) == TRIALS, (ours, theirs)
assert winnow.best("tune")["params"]["x"] == results.get_best_result().config["x"]
print(f"{TRIALS} trials agree, {sum(row['state'] == 'pruned' for row in rows)} of them pruned")

# SPDX-License-Identifier: Apache-2.0
"""A Tune script that is killed on its first start, and compares both sides on its second."""
import os
import signal
import tempfile
import time
from pathlib import Path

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
    saved = tune.get_checkpoint()
    for step in range(int(Path(saved.path, "step").read_text()) + 1 if saved else 1, 7):
        time.sleep(0.3)  # so that Tune takes snapshots during a trial
        with tempfile.TemporaryDirectory() as directory:
            Path(directory, "step").write_text(str(step))
            tune.report({"loss": config["x"] + config["net"]["fixed"] / step, "val": {"n": step}},
                        checkpoint=tune.Checkpoint.from_directory(directory))


class Kill(tune.Callback):
    def on_trial_result(self, iteration, trials, result, **_):
        late = len(trials) > 8 and result["training_iteration"] == 5
        if late and not os.path.exists(PATH + ".killed"):
            open(PATH + ".killed", "w").close()
            time.sleep(2)  # a kill while Tune's thread copies a snapshot truncates its files
            os.kill(os.getpid(), signal.SIGKILL)


for domain in (tune.randn(), tune.grid_search([1]), tune.sample_from(lambda _: 1),
               tune.choice([{"c": tune.uniform(0, 1)}, 1])):
    try:
        WinnowSearch().set_search_properties("loss", "min", {"a": {"b": domain}})
        raise AssertionError(domain)
    except ValueError as error:
        assert "'a.b'" in str(error), error

ray.init(address="local", num_cpus=2, include_dashboard=False, object_store_memory=10**8)
if tune.Tuner.can_restore(PATH):
    tuner = tune.Tuner.restore(PATH, train)
else:
    tuner = tune.Tuner(train, param_space=SPACE, tune_config=tune.TuneConfig(
        metric="loss", mode="min", num_samples=TRIALS, reuse_actors=True, max_concurrent_trials=2,
        search_alg=WinnowSearch(stop={"pruner": "median"}, search={"sampler": "random", "seed": 1}),
        scheduler=WinnowScheduler()), run_config=tune.RunConfig(
        name="search", storage_path=os.path.dirname(PATH), callbacks=[Kill()], verbose=0))
results = tuner.fit()
rows = winnow.trials(frame=False)
ours = sorted((row["params"]["x"], row["value"]) for row in rows)
theirs = sorted((result.config["x"], result.metrics["loss"]) for result in results)
assert ours == theirs and len(ours) == TRIALS, (ours, theirs)
assert winnow.best()["params"]["x"] == results.get_best_result().config["x"]
assert winnow.sweeps()[0]["state"] == "finished"
assert any(row["attempts"] > 1 for row in rows)
for row in (row for row in rows if row["attempts"] == 1):
    curve = winnow.curves([row["run_id"]], metrics="val/n", frame=False)
    assert [point["value"] for point in curve] == list(range(1, row["step"] + 1)), (row, curve)
print(f"{TRIALS} trials agree, {sum(row['state'] == 'pruned' for row in rows)} of them pruned")

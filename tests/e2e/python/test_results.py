# SPDX-License-Identifier: Apache-2.0
"""winnow.trials(), runs() and curves() return what was logged. DataFrames are checked if pandas
is installed, and compared with mlflow.search_runs if MLflow is."""

import importlib.util
import math
import os
import subprocess
import unittest
import unittest.mock
import warnings

import winnow
from lab import WINNOW, Lab
from mlflow_http import Client

# The first attempt of trial 0 fails after step 2, and the second one resumes at step 2.
SWEEP = """sweep: 1
name: own
command: [sh, train.sh, '{x}']
project: {package: false}
objective: {metric: loss, goal: min}
space: {x: {int: [1, 2]}, value: {choice: ['1']}}
search: {sampler: grid}
run: {checkpoint: local, retry: {failed: 1, backoff: 0s}}
"""
TRAIN = """first=0
if [ "$WINNOW_RESUME" = 1 ]; then first=2; fi
for step in $(seq $first 3); do
    echo "step=$step loss=$1$WINNOW_ATTEMPT$step state=7"
    if [ "$1$WINNOW_ATTEMPT$step" = 112 ]; then touch "$WINNOW_CHECKPOINT_DIR/x"; exit 1; fi
done
"""
PARAMS = [
    {"lr": "1e-3", "n": "3", "id": "007", "depth": "1e1", "seed": str(2 ** 63), "p": "inf"},
    {"lr": "0.5", "n": "-4", "id": "8", "depth": "None", "seed": "1", "p": "2"},
    {"lr": "2", "id": "9", "depth": "2", "seed": "2", "p": "1"},
]
LOSSES = [[3.0, 0.1 + 0.2], ["NaN", "Infinity"], ["-Infinity", "NaN"]]
MANY = 1001


def installed(name):
    spec = importlib.util.find_spec(name)
    return spec is not None and spec.origin is not None


def log(client, name, parent=None, experiment="1", params=(), losses=()):
    tags = [] if parent is None else [{"key": "mlflow.parentRunId", "value": parent}]
    run = client.new_run(experiment_id=experiment, run_name=name, tags=tags)
    client.post("runs/log-batch", run_id=run,
                params=[{"key": key, "value": value} for key, value in dict(params).items()],
                metrics=[{"key": "loss", "value": value, "step": step, "timestamp": 100 + step}
                         for step, value in enumerate(losses)])
    client.post("runs/update", run_id=run, status="FINISHED")
    return run


class Results(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        lab = Lab()
        cls.addClassCleanup(lab.close)
        os.environ.update(WINNOW_PROGRAM=WINNOW, WINNOW_HOME=lab.home)
        lab.write("train.sh", TRAIN)
        lab.winnow("run", lab.write("sweep.yaml", SWEEP), "--quiet", "--http", "none")
        _, cls.url = lab.tracking()
        cls.client = client = Client(cls.url)
        cls.addClassCleanup(client.connection.close)
        for name in "vision", "many":
            client.post("experiments/create", name=name)
        cls.parent = log(client, "study")
        cls.children = [log(client, f"child {i}", cls.parent, params=PARAMS[i], losses=LOSSES[i])
                        for i in range(3)]
        cls.fold = log(client, "fold", cls.children[0], losses=[5.0])

    def assert_same(self, got, expected):
        """Also compares types, and NaN with NaN."""
        self.assertEqual(repr(got), repr(expected))

    def test_trials_have_all_metrics(self):
        rows = sorted(winnow.trials("own", frame=False), key=lambda row: row["params"]["x"])
        self.assertEqual([(row["metrics"]["loss"], row["metrics"]["state"]) for row in rows],
                         [(123, 7), (213, 7)])
        self.assertEqual((rows[0]["state"], rows[0]["params"]["value"]), ("finished", "1"))

    def test_logged_parameters_become_numbers_by_column(self):
        with self.assertWarnsRegex(UserWarning, "metric 'loss' .guessed.*metric="):
            trials = winnow.trials("study", frame=False)
        for rows in trials, winnow.runs("study", order_by="run_name", frame=False):
            self.assertEqual([row["run_id"] for row in rows], self.children)
            columns = {name: [row["params"].get(name) for row in rows] for name in PARAMS[0]}
            self.assert_same(columns,
                             {"lr": [0.001, 0.5, 2], "n": [3, -4, None], "id": ["007", "8", "9"],
                              "depth": ["1e1", "None", "2"], "seed": [str(2 ** 63), "1", "2"],
                              "p": [math.inf, 2, 1]})
            self.assert_same([row["metrics"]["loss"] for row in rows],
                             [0.1 + 0.2, math.inf, math.nan])

    def test_objective_of_an_experiment(self):
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            rows = winnow.trials("experiment:vision", frame=False, metric="loss", goal="min")
            best = winnow.best("vision")
        self.assertEqual(best["run_id"], self.children[0])
        self.assertIn("1e1", [row["params"].get("depth") for row in rows])

    def test_selecting_runs(self):
        def names(*args, **options):
            return [row["name"] for row in winnow.runs(*args, **options, frame=False)]

        self.assertEqual(names(self.children[0]), ["fold"])
        self.assertEqual(names("study", descendants=True, order_by=["run_name desc"]),
                         ["fold", "child 2", "child 1", "child 0"])
        self.assertEqual(names("study", descendants=True, filter="metrics.loss = 5"), ["fold"])
        self.assertEqual(sorted(names(experiment=0)), ["own", "own/0", "own/1"])
        self.assertEqual(len(names(experiment=["Default", "vision"])), 8)
        self.assertEqual(names(experiment="vision", order_by="metrics.loss", limit=2),
                         ["child 0", "fold"])

    def test_more_runs_than_a_page(self):
        parent = log(self.client, "large", experiment="2")
        tags = [{"key": "mlflow.parentRunId", "value": parent}]
        ids = [self.client.new_run(experiment_id="2", tags=tags) for _ in range(MANY)]
        self.client.post("runs/log-metric", run_id=ids[-1], key="m", value=1, timestamp=1)
        with unittest.mock.patch("subprocess.run", wraps=subprocess.run) as started:
            self.assertCountEqual([row["run_id"] for row in winnow.runs(parent, frame=False)], ids)
            self.assertEqual([(row["run"], row["number"])
                              for row in winnow.curves(parent, frame=False)], [(ids[-1], MANY - 1)])
        self.assertEqual(started.call_count, 3)

    def test_curves_of_a_parent(self):
        self.assert_same(winnow.curves("study", frame=False),
                         [{"run": self.children[i], "number": i, "metric": "loss", "step": step,
                           "value": float(value), "time": 100 + step}
                          for i in range(3) for step, value in enumerate(LOSSES[i])])

    def test_curves_join_attempts(self):
        points = winnow.curves("own", metrics="loss", filter="params.x = 1", frame=False)
        self.assertEqual([(point["step"], point["value"]) for point in points],
                         [(0, 110), (1, 111), (2, 122), (3, 123)])

    def test_curves_of_chosen_runs(self):
        with self.assertWarnsRegex(UserWarning, "none of the runs has the metric 'los'"):
            points = winnow.curves(["own/1", self.fold], metrics=["loss", "los"], frame=False)
        self.assertEqual([point["number"] for point in points], [1, 1, 1, 1, None])

    def test_curves_have_full_resolution(self):
        run = log(self.client, "long", experiment="2")
        for start in range(0, 21000, 1000):
            self.client.post("runs/log-batch", run_id=run, metrics=[
                {"key": "m", "value": step / 7, "step": step, "timestamp": step}
                for step in range(start, start + 1000)])
        self.assertEqual([point["value"] for point in winnow.curves([run], frame=False)],
                         [step / 7 for step in range(21000)])

    def test_exclude(self):
        self.assertEqual(winnow.exclude("own", []), [])
        changed = winnow.exclude("own", where="x == 1", reason="a bug")
        excluded = [row for row in winnow.trials("own", frame=False) if row.get("excluded")]
        self.assertEqual([row["params"]["x"] for row in excluded], [1])
        self.assertEqual([row["number"] for row in excluded], changed)
        self.assertEqual(winnow.exclude("own", "0-1", undo=True), changed)

    def test_errors(self):
        for call, message in ((lambda: winnow.runs("nobody"), "nobody"),
                              (lambda: winnow.runs(experiment="nothing"), "no experiment"),
                              (lambda: winnow.runs(filter="metrics.loss <"), "expected"),
                              (lambda: winnow.runs(descendants=True), "parent"),
                              (lambda: winnow.curves([self.fold, "nobody"]), "nobody")):
            with self.assertRaisesRegex(winnow.WinnowError, message):
                call()

    def test_table(self):
        with warnings.catch_warnings():
            warnings.simplefilter("error")
            row, = winnow.table("own", over=["x"], show="loss", frame=False)
        self.assertEqual((list(row["metrics"]), row["metrics"]["loss"]["mean"]), (["loss"], 168))
        self.assertAlmostEqual(row["metrics"]["loss"]["std"], 90 / math.sqrt(2))
        row, = winnow.table(["own"], by="value", metric="loss", goal="max", read="min", frame=False)
        self.assertEqual(row["metrics"]["loss"], {"mean": 210, "std": None, "runs": 1})
        with self.assertRaisesRegex(winnow.WinnowError, "nope"):
            winnow.table("own", by=["x", "nope"])

    def test_table_warns_of_missing_runs(self):
        winnow.exclude("own", 0)
        self.addCleanup(winnow.exclude, "own", 0, undo=True)
        with self.assertWarnsRegex(UserWarning, "excluded"):
            winnow.table("own", over="x")

    @unittest.skipUnless(installed("pandas"), "needs pandas")
    def test_frames(self):
        import pandas
        trials = winnow.trials("own")
        released = list(pandas.json_normalize(winnow._program.ask("trials", "own")).columns)
        self.assertEqual(list(trials.columns[:len(released)]), released)
        self.assertTrue(trials.columns.is_unique)
        self.assertEqual(sorted(trials["metrics.loss"]), sorted(trials["value"]))
        runs = winnow.runs("study")
        for name in "params.lr", "params.n", "metrics.loss":
            self.assertEqual(runs[name].dtype, "float64")
        points = winnow.curves(runs["run_id"])
        self.assertEqual((len(points), points["value"].isna().sum()), (6, 2))
        cells = winnow.table("own", by="x", filter="params.x = 2")
        self.assertEqual(cells[["params.x", "metrics.loss.mean"]].values.tolist(), [[2, 213]])
        self.assertEqual(cells["metrics.loss.std"].dtype, "float64")
        self.assertIn("loss", cells.attrs["caption"])
        nothing = "params.x = 99"
        self.assertEqual(dict(winnow.curves("own", filter=nothing).dtypes), dict(points.dtypes))
        for empty in winnow.trials("own", filter=nothing), winnow.runs(filter=nothing):
            self.assertEqual(len(empty[["run_id", "number", "start_time"]]), 0)

    def test_agrees_with_mlflow(self):
        if not installed("mlflow"):
            print("\nskipped: MLflow is not installed", flush=True)
            self.skipTest("needs MLflow")
        os.environ.update(MLFLOW_DISABLE_TELEMETRY="true", MLFLOW_TRACKING_URI=self.url)
        import mlflow
        search = "metrics.loss < 10", "metrics.loss DESC"
        theirs = mlflow.search_runs(["1"], search[0], order_by=[search[1]])
        ours = winnow.runs(experiment=1, filter=search[0], order_by=search[1])
        self.assertEqual(len(ours), 2)
        self.assertCountEqual([name for name in ours if "." in name],
                              [name for name in theirs if "." in name])
        for name in "run_id", "status", "metrics.loss", "tags.mlflow.parentRunId":
            self.assertEqual(list(ours[name]), list(theirs[name]))


if __name__ == "__main__":
    unittest.main()

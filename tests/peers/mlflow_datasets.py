# SPDX-License-Identifier: Apache-2.0
"""MLflow's client finds the runs of a sweep by the datasets that its `inputs` became."""
import hashlib
import json

from mlflow import MlflowClient

from lab import equal

SWEEP = """sweep: 1
name: NAME
command: [sh, -c, "echo loss=$(wc -c < {raw})"]
inputs: {raw: raw.csv}
objective: {metric: loss}
space: {x: [1, 2, 3]}
search: {sampler: grid}
"""


def run_sweep(lab, name, data):
    """Returns the data's SHA-256, and the ids of the sweep's run and its trials."""
    lab.write("p/raw.csv", data)
    lab.write("p/sweep.yaml", SWEEP.replace("NAME", name))
    lab.winnow("run", "p/sweep.yaml", "--http", "none")
    ids = {trial["run_id"] for trial in lab.json("trials", name)}
    return hashlib.sha256(data.encode()).hexdigest(), ids | {lab.json("show", name)["id"]}


def check(lab):
    versions = dict([run_sweep(lab, "first", "a\n1\n"), run_sweep(lab, "second", "a\n22\n")])
    _, url = lab.tracking()
    client = MlflowClient(url)

    def search(condition):
        return {run.info.run_id for run in client.search_runs(["0"], condition)}

    equal(search("datasets.name = 'raw'"), set().union(*versions.values()))
    equal(search("datasets.name = 'other'"), set())
    for sha256, ids in versions.items():
        equal(len(ids), 4)
        equal(search(f"datasets.digest = '{sha256[:32]}'"), ids)
        equal(search(f"datasets.name = 'raw' and datasets.digest in ('{sha256[:32]}')"), ids)
        for run_id in ids:
            (used,) = client.get_run(run_id).inputs.dataset_inputs
            equal(json.loads(used.dataset.source)["hash"], sha256)
    return "8 runs found by datasets.name, and 4 by each datasets.digest"

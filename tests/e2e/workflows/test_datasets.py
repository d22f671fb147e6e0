# SPDX-License-Identifier: Apache-2.0
"""Inputs as MLflow datasets, and steps as children of a run. tests/peers/mlflow_datasets.py
repeats the searches with MLflow's own client."""
import hashlib
import json
import urllib.request

from lab import equal, main

DATA = "a\n1\n"
SHA256 = hashlib.sha256(DATA.encode()).hexdigest()
SWEEP = """sweep: 1
name: s
command: [sh, -c, "echo loss=$(wc -c < {raw})"]
inputs: {raw: raw.csv}
objective: {metric: loss}
space: {x: {int: [1, 100]}}
budget: {trials: 1}
repeats: 2
"""


def post(url, endpoint, **body):
    request = urllib.request.Request(f"{url}/api/2.0/mlflow/{endpoint}", json.dumps(body).encode(),
                                     {"Content-Type": "application/json"})
    with urllib.request.urlopen(request) as response:
        return json.load(response)


def search(url, condition):
    return post(url, "runs/search", experiment_ids=["0"], filter=condition).get("runs", [])


def test_datasets_and_parent_survive_restart_and_backup(lab):
    lab.write("p/raw.csv", DATA)
    coordinator, url = lab.tracking()
    call = post(url, "runs/create", experiment_id="0")["run"]["info"]["run_id"]
    coordinator.end()
    lab.write("p/s.yaml", SWEEP + f"tags: {{winnow.step.key: k, mlflow.parentRunId: '{call}'}}\n")
    lab.winnow("run", "p/s.yaml", "--http", "none")
    lab.winnow("run", "p/s.yaml", "--http", "none", "--set", "budget.trials=2")

    lab.winnow("backup", lab.path("copy"))
    lab.env["WINNOW_HOME"] = lab.path("copy")
    _, url = lab.tracking()
    runs = search(url, f"datasets.name = 'raw' and datasets.digest = '{SHA256[:32]}'")
    equal(sorted(run["info"]["run_name"] for run in runs), ["s", "s/0", "s/0.2", "s/1", "s/1.2"])
    for run in runs:
        (used,) = run["inputs"]["dataset_inputs"]
        equal(json.loads(used["dataset"]["source"])["hash"], SHA256)
    (step,) = search(url, f"tags.mlflow.parentRunId = '{call}'")
    equal([tag["value"] for tag in step["data"]["tags"] if tag["key"] == "mlflow.parentRunId"],
          [call])


def test_config_values_and_entry_points_get_the_path(lab):
    lab.write("p/raw.csv", DATA)
    lab.write("p/base.json", '{"data": "none", "lr": 0}')
    lab.write("p/train.py", "import json, sys\nconfig = json.load(open(sys.argv[1]))\n"
              "print('size=%d' % len(open(config['data']).read()), 'rate=%s' % config['lr'])\n")
    lab.write("p/config.yaml", """sweep: 1
name: config
command: python3 train.py {config}
inputs: {raw: raw.csv}
params: {lr: 0.5, gamma: {choice: [1], when: false}}
config: {path: base.json, new: [gamma], set: {data: "{raw}"}}
objective: {metric: size}
""")
    lab.write("q/MLproject", "entry_points:\n  main:\n    parameters: {raw: path}\n"
              "    command: echo size=$(wc -c < {raw})\n")
    lab.write("q/entry.yaml", "sweep: 1\nname: entry\nproject: {env: system}\n"
              "inputs: {raw: ../p/raw.csv}\nobjective: {metric: size}\n")
    for path, params in ("p/config.yaml", {"lr": 0.5}), ("q/entry.yaml", {}):
        lab.winnow("run", path, "--http", "none")
        best = lab.json("best")
        equal((best["value"], best.get("params", {})), (len(DATA), params))


main(test_datasets_and_parent_survive_restart_and_backup,
     test_config_values_and_entry_points_get_the_path)

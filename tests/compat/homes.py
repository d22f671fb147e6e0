# SPDX-License-Identifier: Apache-2.0
"""The home that the release writes, with one sweep of each kind."""
import json
import urllib.error
import urllib.request

from compare import parse_json

RUN = "-q --slots 1 --http none"  # one slot makes the order of results reproducible

TRAIN = """\
[ "$1" != 13 ] || [ -e repaired ] || { echo "ValueError: unlucky" >&2; exit 3; }
awk -v x="$1" -v y="${2:-0}" -v seed="$WINNOW_SEED" 'BEGIN {
    for (step = 1; step <= 4; step++)
        printf "step=%d loss=%.6f size=%.3f\\n", step,
            (x - 2) ^ 2 + y + 1 / step + seed % 7 / 100, 20 - x
}'
"""

SAVE = """\
echo "weights $1" >weights.txt
echo "$1" >"$WINNOW_CHECKPOINT_DIR/state"
"$WINNOW_EXE" log param derived "twice-$1"
"$WINNOW_EXE" log tag stage saved
"$WINNOW_EXE" log metric loss "$1" --step 1
"$WINNOW_EXE" should-stop
echo "should-stop returned $?"
"""

MLMODEL = """\
flavors:
  command: {run: sh predict.sh, rows: csv}
signature:
  inputs: '[{"name": "x", "type": "double"}]'
"""

WORKFLOW = """\
sweep: 1
name: flow
steps:
  prepare: {command: sh -c 'echo 1 >offset', outputs: [offset], code: [train.sh]}
  search:
    command: sh train.sh {x} 0 {prepare/offset}
    code: [train.sh]
    objective: {metric: loss}
    space: {x: {choice: [1, 2]}}
    search: {sampler: grid}
"""

LOSS = "objective: {metric: loss}\n"
XY = "command: sh train.sh {x} {y}\nspace: {x: {float: [0, 5]}, y: {int: [0, 3]}}\n"
X = "command: sh train.sh {x}\nsearch: {sampler: grid}\n"

SWEEPS = {
    "grid": LOSS + "command: sh train.sh {x} {y}\nsearch: {sampler: grid}\ntags: {team: a}\n"
                   "space: {x: [1, 2, 3], y: {choice: [1e-3, 1.0]}}\n",
    "random": LOSS + XY + "search: {sampler: random, seed: 1}\nbudget: {trials: 24}\n",
    "default": LOSS + XY + "search: {seed: 2}\nbudget: {trials: 14}\n",
    "pruned": LOSS + "command: sh wait.sh {x}\nspace: {x: [1, 2, 9]}\nsearch: {sampler: grid}\n"
                     "stop: {pruner: threshold, upper: 5}\n",
    "failing": LOSS + X + "space: {x: [1, 13, 3, 4]}\n",
    "repeated": LOSS + X + "space: {x: {choice: [1, 2]}}\nrepeats: 3\n",
    "front": XY + "objectives: [{metric: loss}, {metric: size}]\nconstraints: size < 19.5\n"
                  "search: {sampler: random, seed: 3}\nbudget: {trials: 8}\n",
    "conditional": LOSS + "command: sh train.sh {x} [ {y} ]\nsearch: {sampler: grid}\n"
                          "space: {x: {choice: [1, 2]}, flag: [True, False], "
                          "y: {choice: [1, 2], when: x == 2}}\n",
    "saving": LOSS + "command: sh save.sh {x}\nspace: {x: {choice: [1, 2]}}\n"
                     "search: {sampler: grid}\nartifacts: [weights.txt]\n"
                     "run: {checkpoint: local}\n",
}


def sweep_file(name, body):
    return f"sweep: 1\nname: {name}\n{body}"


FILES = {f"{name}.yaml": sweep_file(name, body) for name, body in SWEEPS.items()} | {
    "train.sh": TRAIN,
    "save.sh": SAVE,
    "wait.sh": 'echo "step=1 loss=$1"; [ "$1" != 9 ] || exec sleep 100\n',
    "model/MLmodel": MLMODEL,
    "model/predict.sh": 'read -r names; while read -r x; do echo "$x"; done\n',
    "rows.csv": "x,y\n1.5,1.25\n2.5,2.75\n4.5,4.5\n",
    "points.csv": "x,y,loss\n1.5,1,2.5\n2.5,0,0.75\n",
    "flow.yaml": WORKFLOW,
    "fresh.yaml": sweep_file("fresh", LOSS + X + "space: {x: [1, 2, 3]}\n"),
    "wandb.yaml": "program: train.py\nmethod: random\nrun_cap: 5\n"
                  "metric: {name: loss, goal: minimize}\nparameters: {x: {min: 0.5, max: 2.5}}\n",
    "usage.py": "import argparse\nparser = argparse.ArgumentParser()\n"
                "parser.add_argument('--lr', type=float, default=0.01)\n"
                "print(f'loss={parser.parse_args().lr}')\n",
    "asks.jsonl": '{"ask":true}\n{"report":0,"step":1,"value":2}\n{"tell":0,"value":1.5}\n'
                  '{"ask":true}\n{"tell":1,"state":"failed"}\n{"best":true}\n{"what":1}\n',
}

REGISTRY = [
    "models add line ./model -m first",
    "models add line ./model",
    "models alias line/1 champion",
    "models tag line/1 owner=a",
    "models stage line/1 Production",
    "models check line/2 --data rows.csv --label y -q",
]

TEAM = ["users add alice", "groups add lab alice", "tokens create --user alice -m screen",
        "grant @lab EDIT model:line"]


def request(port, path, body=None):
    """The status and JSON of a GET request, or of a POST request with `body`."""
    data = None if body is None else json.dumps(body).encode()
    message = urllib.request.Request(f"http://127.0.0.1:{port}/{path}", data,
                                     {"Content-Type": "application/json"})
    try:
        response = urllib.request.build_opener(urllib.request.ProxyHandler({})).open(message)
    except urllib.error.HTTPError as error:
        response = error
    with response:
        return {"status": response.status, "body": parse_json(response.read().decode())}


def log_nested_runs(port):
    """Returns the id of the parent run."""
    def post(path, **body):
        response = request(port, f"api/2.0/mlflow/{path}", body)
        assert response["status"] == 200, response
        return response["body"]

    experiment = post("experiments/create", name="logged")["experiment_id"]
    parent = None
    for number in range(4):
        tags = [{"key": "mlflow.parentRunId", "value": parent}] if parent else []
        run = post("runs/create", experiment_id=experiment, run_name=f"logged-{number}", tags=tags,
                   start_time=1000 + number)["run"]["info"]["run_id"]
        post("runs/log-batch", run_id=run, params=[{"key": "depth", "value": str(number)}],
             metrics=[{"key": "acc", "value": number / 4 + step / 8, "step": step,
                       "timestamp": 2000} for step in range(2)])
        post("runs/update", run_id=run, status="FINISHED", end_time=3000)
        parent = parent or run
    return parent


def write_home(space):
    """Returns the id of a run that an MLflow client logged."""
    space.write(FILES)
    for name in SWEEPS:
        space.require(space.old, f"run {name}.yaml {RUN}")
    for command in REGISTRY:
        space.require(space.old, command)
    space.require(space.old, f"run flow.yaml {RUN}")
    with space.coordinator(space.old) as (_, port):
        run = log_nested_runs(port)
    space.save()
    return run

# SPDX-License-Identifier: Apache-2.0
"""Combines processes of this program and the last release.
The expected result is that of the release alone."""
import contextlib
import fcntl
import sys

from compare import parse_json
from harness import TIMEOUT_S, free_port, wait_for
from homes import FILES, LOSS, RUN, X, request, sweep_file, write_home

V1 = "api/winnow/v1/"
MLFLOW = "api/2.0/mlflow/"
SWEEP_ROUTES = ["", "/trials", "/columns", "/curves", "/timeline", "/order", "/rows?numbers=0,1",
                "/best", "/results", "/failures", "/summary", "/progress", "/revisions", "/explain",
                "/trials/1", "/trials/1/metrics", "/trials/1/log", "/trials/1/history",
                "/trials/1/explain"]

# The path and, for POST, the body.
REQUESTS = [
    *((f"{V1}sweeps/{name}{route}", None) for name in ("random", "failing", "front")
      for route in SWEEP_ROUTES),
    *((V1 + path, None) for path in (
        "sweeps", "runs", "runs/RUN_ID", "runs/RUN_ID/metrics?key=acc", "agents", "sweeps/nothing",
        "sweeps/random/importance", "sweeps/random/effects?params=x")),
    *((MLFLOW + path, None) for path in (
        "runs/get?run_id=RUN_ID", "metrics/get-history?run_id=RUN_ID&metric_key=acc",
        "artifacts/list?run_id=RUN_ID", "experiments/get-by-name?experiment_name=logged",
        "registered-models/search", "registered-models/get?name=line", "model-versions/search",
        "registered-models/alias?name=line&alias=champion", "runs/get?run_id=nothing",
        "model-versions/get-download-uri?name=line&version=1")),
    (MLFLOW + "experiments/search", {"max_results": 100}),
    (MLFLOW + "runs/search", {"experiment_ids": ["0", "1", "2"]}),
    (MLFLOW + "runs/search", {"experiment_ids": ["0"], "filter": "params.y = '0.001'"}),
    ("health", None), ("version", None),
]

CLIENT = ["submit fresh.yaml -q -f", "submit saving.yaml -q -f", "submit failing.yaml -q -f",
          "submit pruned.yaml -q -f", "trials fresh -o json", "trials pruned -o csv",
          "trials failing -o csv", "best fresh -o json", "runs saving -o csv",
          "logs saving/0 # exact", "artifacts saving/1 weights.txt --to - # exact",
          "models add line ./model -o json", "models check line/1 --data rows.csv -q -o json",
          "agents -o json", "agents -o csv", "drain AGENT",
          "submit random.yaml -q", "edit random --set budget.trials=9 -o json",
          "pause random -o json", "stop random -o json", "pool -o json"]

STUDY = """\
import json, winnow
space = {"x": winnow.uniform(0, 4), "n": winnow.integers(1, 3), "k": ["a", "b"]}
best = winnow.minimize(lambda trial: (trial["x"] - 1) ** 2 + trial["n"], space, trials=6,
                       name="function", home="lab", search={"sampler": "random", "seed": 1})
with winnow.Study("random.yaml", home="lab") as study:
    trial = study.ask()
    trial.report(0.5, 1)
    study.tell(trial, 0.25)
    print(json.dumps({"best": [dict(best), best.value], "study": study.best_params}))
print(json.dumps({"trials": winnow.trials("function", "lab", frame=False),
                  "best": winnow.best("function", "lab"),
                  "names": [sweep["name"] for sweep in winnow.sweeps("lab")]}))
"""

# Trial 2 waits until the sweep has been killed.
HOLD = """\
echo "$1" >>started
[ "$1" != 3 ] || while [ ! -e released ] && [ -e hold.sh ]; do sleep 0.1; done
echo "loss=$1"
"""

# Trial 1 has four epochs, and the others six. Each waits at the epoch in the file `limit`.
# An epoch has only builtins, so SIGTERM takes effect between epochs.
EPOCHS = """\
trap 'stopped=1' TERM
state=$WINNOW_CHECKPOINT_DIR/epoch epoch=0 last=$(($1 == 1 ? 4 : 6))
[ ! -e "$state" ] || read -r epoch <"$state"
while [ "$epoch" -lt "$last" ]; do
    [ -z "$stopped" ] || exit 143
    read -r limit <"$2/limit"
    [ "$epoch" -lt "${limit:-0}" ] || { sleep 0.1; continue; }
    epoch=$((epoch + 1))
    echo "$1:$epoch" >>"$2/epochs"
    echo "$epoch" >"$state"
    echo "step=$epoch loss=$1.$epoch"
done
"""


def http(space):
    run_id = write_home(space)
    results = []
    for program in (space.old, space.new):
        space.restore()
        with space.coordinator(program) as (_, port):
            results.append({f"{path} {body or ''}".strip():
                            request(port, path.replace("RUN_ID", run_id), body)
                            for path, body in REQUESTS})
        port = free_port()
        with space.listening(program, f"serve line@champion -q --http 127.0.0.1:{port}", port):
            wait_for(lambda: request(port, "ping")["status"] == 200, "the model server")
            for name, rows in (("rows", [{"x": 1.5}, {"x": 2}]), ("no column", [{"z": 1}])):
                results[-1][f"invocations, {name}"] = request(port, "invocations",
                                                              {"dataframe_records": rows})
    space.compare_all("", *results)


def use_cluster(space, coordinator, agent, client):
    space.restore()
    with space.coordinator(coordinator) as (endpoint, _), \
            space.background(agent, f"agent --connect {endpoint} --slots 1 --work-dir agent"):
        def agents():
            return parse_json(space.require(client, "agents -o json", WINNOW_CONNECT=endpoint))
        wait_for(agents, "the agent")
        name = agents()[0]["id"]
        results = {command: space.observe(client, command.replace("AGENT", name),
                                          WINNOW_CONNECT=endpoint)
                   for command in CLIENT}
    return without_name(results, name)


def without_name(value, name):
    """Replaces the agent's random name."""
    if isinstance(value, str):
        return value.replace(name, "AGENT")
    if isinstance(value, dict):
        return {key: without_name(item, name) for key, item in value.items()}
    if isinstance(value, tuple):
        return type(value)(without_name(value.rows, name))
    return [without_name(item, name) for item in value] if isinstance(value, list) else value


def cluster(space):
    space.write(FILES)
    space.save()
    old, new = space.old, space.new
    expected = use_cluster(space, old, old, old)
    for name, programs in {"new coordinator": (new, old, old), "new agent": (old, new, old),
                           "new client": (old, old, new), "old agent": (new, old, new)}.items():
        space.compare_all(f"{name}: ", expected, use_cluster(space, *programs), same_data=False)


def python(space):
    space.write(FILES | {"study.py": STUDY})
    space.save()
    results = []
    for program in (space.old, space.new):
        space.restore()
        results.append(parse_json(space.require(sys.executable, "study.py", WINNOW_PROGRAM=program,
                                                PYTHONPATH=str(space.release / "python"))))
    space.compare("study.py", *results, same_data=False)


def write_held_sweep(space, trials):
    body = LOSS + X.replace("train.sh", "hold.sh") + f"space: {{x: {{int: [1, {trials}]}}}}\n"
    space.write({"hold.sh": HOLD, "held.yaml": sweep_file("held", body), "started": ""})


def states(space, program):
    return [trial["state"] for trial in parse_json(space.require(program, "trials held -o json"))]


def started(space):
    return (space.work / "started").read_text().split()


def takeover(space):
    """The new program watches and edits a sweep of the release, and finishes it after a crash."""
    write_held_sweep(space, 4)
    with space.background(space.old, f"run held.yaml {RUN}") as process:
        try:
            wait_for(lambda: "3" in started(space)
                     and states(space, space.old)[:2] == ["finished"] * 2, "two finished trials")
            for command in ("best held -o json", "logs held/0 # exact", "ls", "trials held",
                            "explain held", "pause held", "resume held"):
                space.compare(f"while the release runs: {command}",
                              space.observe(space.old, command), space.observe(space.new, command),
                              same_data=False)
            process.kill()
            process.wait()
        finally:
            space.write({"released": ""})
    space.require(space.new, f"run held.yaml {RUN}")
    space.require(space.new, "replay held --check")
    space.compare("states", ["finished"] * 4, states(space, space.new))
    space.compare("starts", ["1", "2", "4"], [x for x in started(space) if x != "3"])


def rolling(space):
    """A sweep runs on the release. Its coordinator is replaced, and then each of its two agents."""
    notes, endpoint = space.root / "tmp", f"tcp://127.0.0.1:{free_port()}"
    body = (LOSS + f"command: sh epochs.sh {{x}} {notes}\nsearch: {{sampler: grid}}\n"
            "space: {x: {int: [1, 6]}}\nrun: {checkpoint: auto, resources: {cpus: 0}}\n")
    space.write({"epochs.sh": EPOCHS, "held.yaml": sweep_file("held", body)})
    (notes / "epochs").touch()
    running = {}

    def epochs():
        return (notes / "epochs").read_text().split()

    def allow(limit, trials):
        (notes / "limit").write_text(f"{limit}\n")
        wait_for(lambda: sum(line.endswith(f":{limit}") for line in epochs()) >= trials,
                 f"epoch {limit}")

    def start(name, program):
        port = free_port()
        running[name] = stack.enter_context(contextlib.ExitStack())
        running[name].enter_context(
            space.listening(program, f"coordinator --listen {endpoint} --http 127.0.0.1:{port}",
                            port) if name == "coordinator" else
            space.background(program, f"agent --connect {endpoint} --slots 2 "
                                      f"--work-dir {space.root / name}"))

    with contextlib.ExitStack() as stack:
        allow(1, 0)
        for name in ("coordinator", "first", "second"):
            start(name, space.old)
        space.require(space.old, "submit held.yaml -q")
        allow(2, 4)
        running["coordinator"].close()
        allow(3, 4)  # these reports wait on the agents
        start("coordinator", space.new)
        allow(4, 4)
        wait_for(lambda: "finished" in states(space, space.new), "an old agent's result")
        for name in ("first", "second"):
            running[name].close()
            start(name, space.new)
        allow(6, 5)
        wait_for(lambda: not {"queued", "running"} & set(states(space, space.new)), "the end")
    last = {x: 4 if x == 1 else 6 for x in range(1, 7)}
    space.compare("epochs", " ".join(f"{x}:{n + 1}" for x in last for n in range(last[x])),
                  " ".join(sorted(epochs())))
    trials = parse_json(space.require(space.new, "trials held -o json"))
    space.compare("results", [["finished", float(f"{x}.{last[x]}")] for x in last],
                  [[trial["state"], trial["value"]] for trial in trials])
    space.compare("some were resumed", True, sum(trial["attempts"] > 1 for trial in trials) >= 3)
    space.require(space.new, "replay held --check")


def is_unlocked(path):
    with open(path) as file:
        try:
            fcntl.flock(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
        except BlockingIOError:
            return False
    return True


def detached(space):
    """The new program attaches to a sweep that the release has detached, and sees it finish.
    It stops a second one."""
    write_held_sweep(space, 40)  # more than its agent is sent in advance
    space.require(space.old, f"run held.yaml --detach {RUN}")
    try:
        wait_for(lambda: "3" in started(space), "the third trial")
        with space.background(space.new, f"run held.yaml {RUN}") as process:
            wait_for(lambda: "following it" in (space.root / "background.log").read_text(),
                     "the new program to attach")
            space.compare("shown", "running",
                          parse_json(space.require(space.new, "show held -o json"))["state"])
            space.write({"released": ""})
            space.compare("status", 0, process.wait(TIMEOUT_S))
        space.compare("states", ["finished"] * 40, states(space, space.new))
        space.compare("starts", 40, len(started(space)))
        (space.work / "released").unlink()
        space.require(space.old, f"run held.yaml --new --detach {RUN}")
        wait_for(lambda: started(space).count("3") == 2, "the third trial of the next sweep")
        space.require(space.new, "stop held")
        wait_for(lambda: is_unlocked(space.work / ".winnow/lock"), "the release to stop")
        space.compare("stopped", "stopped",
                      parse_json(space.require(space.new, "show held -o json"))["state"])
    finally:
        space.call(space.old, "stop held")
        wait_for(lambda: is_unlocked(space.work / ".winnow/lock"), "the release to exit")

# SPDX-License-Identifier: Apache-2.0
"""Random workflows under random changes: exactly the dependent steps run again.

The oracle does not use winnow's keys. It computes each step's output itself, and remembers
what each step has been run with. Every process of a step appends a line to a log.
WINNOW_RERUN_SEEDS=50 tries more workflows, each with more changes."""

import collections
import copy
import hashlib
import json
import os
import random
import shutil

from lab import Lab, equal

SEEDS = int(os.environ.get("WINNOW_RERUN_SEEDS", "0"))
FIRST_SEED = int(os.environ.get("WINNOW_RERUN_FIRST", "0"))

# Only the first line of the code file and of each input affects the output, so some changes
# rerun a step without reaching the steps after it.
SCRIPT = """echo "$1 $3" >> {log}
salt="$2 $3"; shift 3
(echo "$salt"; for file; do head -n 1 "$file"; done) | sha256sum > out
read -r sum rest < out
echo "score=$((0x${{sum%"${{sum#???????}}"}}))"
"""


def first_line(text):
    return text.split("\n")[0] + "\n"


class World:
    """A workflow and its files, as plain data."""

    def __init__(self, rng):
        self.files = {"notes.txt": "0\n", "lib/a.txt": "a\n", "lib/b.txt": "b\n",
                      "data/raw.txt": "raw\n", "data/tree/part": "part\n"}
        self.steps = {}
        self.shared = {}
        for number in range(rng.randint(4, 7 if SEEDS else 4)):
            sweeps = [name for name, step in self.steps.items() if step["kind"] == "sweep"]
            kind = rng.choice(["command", "command", "sweep"] + ["refit"] * 2 * bool(sweeps))
            sources = ["raw", "tree"] + [f"{name}/out" for name in self.steps] * 2
            self.steps[f"s{number}"] = {
                "kind": kind, "salt": 0, "seed": 0, "trials": 2,
                "params": rng.choice(sweeps) if kind == "refit" else None,
                "file": rng.choice(["lib/a.txt", "lib/b.txt"]),
                "declares_code": rng.random() < 0.75,
                "inputs": sorted(set(rng.choices(sources, k=rng.randint(1, 2))))}

    def definition(self, name):
        step = self.steps[name]
        inputs = ["{tree}/part" if ref == "tree" else f"{{{ref}}}" for ref in step["inputs"]]
        value = "0" if step["kind"] == "command" else "{x}"
        keys = {"command": " ".join(["sh step.sh", name, str(step["salt"]), value, step["file"],
                                     *inputs]),
                "outputs": ["out"]}
        if step["declares_code"]:
            keys["code"] = ["step.sh", step["file"]]
        if step["kind"] == "sweep":
            keys.update(space={"x": {"int": [1, 5]}}, budget={"trials": step["trials"]},
                        search={"sampler": "grid", "seed": step["seed"]})
        if step["kind"] == "refit":
            keys["params"] = step["params"]
        return keys

    def text(self, rng):
        """Has other comments and another order of keys each time."""
        def lines(keys, indent):
            return [f"{indent}{key}: {json.dumps(value)}  # {rng.random()}\n"
                    for key, value in rng.sample(list(keys.items()), len(keys))]
        top = {"sweep": 1, "name": "flow", "objective": {"metric": "score", "goal": "min"},
               "inputs": {"raw": "data/raw.txt", "tree": "data/tree"}, **self.shared}
        steps = [f"  {name}:\n" + "".join(lines(self.definition(name), "    "))
                 for name in rng.sample(list(self.steps), len(self.steps))]
        return "".join(lines(top, "") + ["steps:\n"] + steps)

    def change(self, rng):
        name = rng.choice(list(self.steps))
        path = rng.choice(list(self.files))
        what = rng.choice(["salt", "seed", "trials", "content", "content", "tail", "shared"])
        if what in ("salt", "seed"):
            self.steps[name][what] += 1
        elif what == "trials":
            for step in self.steps.values():
                step["trials"] = min(5, step["trials"] + 1)
        elif what == "content":
            self.files[path] = f"{rng.random()}\n"
        elif what == "tail":
            self.files[path] += "more\n"
        else:
            self.shared = {"run": {"grace": f"{rng.randint(1, 9)}s"},
                           "tags": {"t": str(rng.random())},
                           "notify": [{"on": "failed", "command": f"true {rng.random()}"}]}
        return f"{what} ({name}, {path})"


class Oracle:
    def __init__(self):
        self.tried = collections.defaultdict(set)  # circumstances of a step -> values of x

    def follow(self, world, ran):
        """Checks which values of x each step ran with in a call, and returns the outputs."""
        outputs, best = {}, {}
        for name, step in world.steps.items():
            data = {"raw": world.files["data/raw.txt"], "tree": world.files["data/tree/part"],
                    **{f"{other}/out": text for other, text in outputs.items()}}
            inputs = [data[ref] for ref in step["inputs"]]
            code = [step["file"]] if step["declares_code"] else ["notes.txt", "lib/a.txt",
                                                                 "lib/b.txt"]
            is_sweep = step["kind"] == "sweep"
            fixed = best.get(step["params"], 0)
            tried = self.tried[name, step["salt"], step["seed"] if is_sweep else fixed,
                               tuple(world.files[path] for path in code), tuple(inputs)]
            wanted = step["trials"] if is_sweep else 1
            equal(len(ran[name]), wanted - len(tried), f"processes of {name}")
            tried.update(ran[name])
            equal(len(tried), wanted, f"distinct trials of {name}")
            assert is_sweep or tried == {fixed}, f"{name} ran with {tried}, not {fixed}"
            rest = "".join(map(first_line, [world.files[step["file"]], *inputs]))
            digest, best[name] = min(
                (hashlib.sha256(f"{step['salt']} {x}\n{rest}".encode()).hexdigest(), x)
                for x in tried)
            outputs[name] = f"{digest}  -\n"
        return outputs


class Project:
    def __init__(self, rng):
        self.lab = Lab()
        self.rng = rng
        self.directory = "project"

    def write(self, world):
        files = {**world.files, "flow.yaml": world.text(self.rng),
                 "step.sh": SCRIPT.format(log=self.lab.path("log"))}
        for path, text in files.items():
            self.lab.write(f"{self.directory}/{path}", text)

    def move(self):
        os.rename(self.lab.path(self.directory), self.lab.path(self.directory + "x"))
        self.directory += "x"

    def call(self, *command):
        """Returns the steps of the JSON output by name, and each step's processes."""
        self.lab.write("log", "")
        result = self.lab.json(*command, f"{self.directory}/flow.yaml")
        ran = collections.defaultdict(list)
        for name, x in map(str.split, self.lab.lines("log")):
            ran[name].append(int(x))
        steps = result["steps"]
        return steps if isinstance(steps, dict) else {s["name"]: s for s in steps}, ran

    def run(self):
        return self.call("run", "--http", "none", "-q")

    def outputs(self, steps):
        found = {}
        for name, step in steps.items():
            best = self.lab.json("best", step["run"])["run_id"]
            found[name] = self.lab.winnow("artifacts", best, "winnow-outputs/out", "--to", "-").out
        return found


def check_call(project, world, oracle, reads_outputs):
    project.write(world)
    plan, ran = project.call("plan")
    equal(dict(ran), {}, "processes of plan")
    steps, ran = project.run()
    outputs = oracle.follow(world, ran)
    for name, step in plan.items():
        if any(plan[other]["action"] != "reused" for other in step["needs"]):
            equal(step["action"], "waits", name)
        else:
            equal(step["action"] != "reused", bool(ran[name]), f"plan of {name}: {step}")
    if reads_outputs:
        equal(project.outputs(steps), outputs, "outputs")
        sweeps = project.lab.json("ls")
        equal(dict(project.run()[1]), {}, "processes of a second call")
        equal(len(project.lab.json("ls")), len(sweeps), "sweeps after a second call")
    return outputs


def check_seed(seed, changes):
    rng = random.Random(seed)
    world, oracle, project = World(rng), Oracle(), Project(rng)
    history = [copy.deepcopy(world.files)]
    outputs = check_call(project, world, oracle, bool(SEEDS))
    for number in range(changes):
        what = world.change(rng)
        if rng.random() < 0.2:
            world.files = dict(rng.choice(history))
            what += ", earlier files"
        if rng.random() < 0.25:
            project.move()
            what += ", moved"
        history.append(dict(world.files))
        print(f"seed {seed}: {what}", flush=True)
        outputs = check_call(project, world, oracle, bool(SEEDS) or number == changes - 1)
    project.lab.check_replay()
    shutil.rmtree(project.lab.home)
    steps, ran = project.run()
    equal(Oracle().follow(world, ran), outputs, "outputs that the oracle expects from scratch")
    equal(project.outputs(steps), outputs, "outputs from scratch")


for seed in range(FIRST_SEED, FIRST_SEED + (SEEDS or 2)):
    check_seed(seed, 12 if SEEDS else 4)

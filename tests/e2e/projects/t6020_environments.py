# SPDX-License-Identifier: Apache-2.0
"""An environment is built once for all agents of a machine, whatever happens to them.
Built here by a stand-in for conda, which tells of each build and can be held up."""

from lab import equal, main, process_alive, wait_for

import glob
import hashlib
import os
import re
import shutil

# conda env create --prefix DIR --file FILE; conda list --prefix DIR
CONDA = """#!/bin/sh
here=$(dirname "$0")
[ "$1" = list ] && { echo "tool 1.0 0 local"; exit 0; }
echo "$$" >>"$here/builds"
echo "solving $6"
while [ -e "$here/hold" ]; do sleep 0.1; done
[ -e "$here/broken" ] && { echo "PackagesNotFoundError: tool" >&2; exit 3; }
mkdir -p "$4/bin"
head -c 1000000 /dev/zero >"$4/data"
mkdir -p "$4/etc/conda/activate.d"
echo 'export TOOL_DATA="$CONDA_PREFIX/a b"' >"$4/etc/conda/activate.d/tool.sh"
printf '#!/bin/sh\\necho "value=$1 $CONDA_PREFIX $TOOL_DATA"\\n' >"$4/bin/tool"
chmod +x "$4/bin/tool"
"""
SWEEP = """sweep: 1
name: {name}
project: {{path: project, env: {{time_limit: {limit}}}}}
objective: {{metric: value, goal: max}}
space: {{x: {{int: [1, 6]}}}}
search: {{sampler: grid}}
run: {{resources: {{cpus: 0}}}}
"""


def prepare(lab, name="p", limit="1m"):
    """Gives the sweep file and the environment of whoever is to find conda."""
    lab.write("bin/conda", CONDA)
    os.chmod(lab.path("bin/conda"), 0o755)
    lab.write("project/MLproject", """
name: p
conda_env: conda.yaml
entry_points:
  main: {parameters: {x: int}, command: "tool {x}"}
""")
    lab.write("project/conda.yaml", "name: p\ndependencies: [tool]\n")
    return (lab.write("sweep.yaml", SWEEP.format(name=name, limit=limit)),
            {"PATH": lab.path("bin") + ":" + os.environ["PATH"]})


def builds(lab):
    return lab.lines("bin/builds")


def kept(lab):
    return glob.glob(lab.path("cache/winnow/envs/*.done"))


def agents_share_it(lab):
    """Two agents with a cold cache: one builds, the other waits and shows the same log."""
    sweep, env = prepare(lab)
    lab.write("bin/hold", "")
    _, endpoint = lab.coordinator()
    lab.env.update(env)
    for name in "ab":
        lab.agent(endpoint, name, "--slots", "2").wait_err("connected")
    lab.winnow("submit", sweep)
    wait_for("both agents' trials to wait",
             lambda: [t for t in lab.json("trials", "last")
                      if t.get("phase") == "preparing"][3:])
    wait_for("the build's log in trials of both agents", lambda: all(
        "solving" in lab.winnow("logs", f"last/{t['number']}").out
        for t in lab.json("trials", "last") if t.get("phase") == "preparing"))
    os.remove(lab.path("bin/hold"))
    wait_for("the sweep's end", lambda: lab.state() == "finished")
    equal(len(builds(lab)), 1)
    equal(lab.counts()["finished"], 6)
    prefix = kept(lab)[0].replace(".done", "/env")
    assert f"value=6 {prefix} {prefix}/a b" in lab.winnow("logs", "last/5").out
    listed = lab.winnow("artifacts", "last/5", "environment/packages.txt", "--to", "-").out
    assert "tool 1.0" in listed, listed
    equal(lab.json("show", "last/5")["tags"]["winnow.env.packages"],
          hashlib.sha256(listed.encode()).hexdigest())
    tags = lab.json("show", "last/5")["tags"]
    equal(tags["mlflow.project.env"], "conda")
    assert re.fullmatch("[0-9a-f]{64}", tags["winnow.env.hash"]), tags


def failed_build(lab):
    """One trial fails, with the log; the sweep pauses; resume tries again."""
    sweep, env = prepare(lab)
    lab.write("bin/broken", "")
    lab.env.update(env)
    result = lab.winnow("run", sweep, "--slots", "4", status=1)
    assert "'conda env create' failed with exit status 3" in result.err, result
    equal((lab.counts()["failed"], len(builds(lab)), len(kept(lab))), (1, 1, 0))
    failed = lab.json("trials", "--state", "failed")[0]
    assert "PackagesNotFoundError" in lab.winnow("logs", f"last/{failed['number']}").out
    os.remove(lab.path("bin/broken"))
    lab.winnow("resume", "last", status=None)
    equal((lab.counts()["finished"], len(builds(lab))), (5, 2))


def killed_agent(lab):
    """kill -9 during a build: the build ends too, and nothing of it counts as finished."""
    sweep, env = prepare(lab)
    lab.write("bin/hold", "")
    _, endpoint = lab.coordinator()
    lab.env.update(env)
    agent = lab.agent(endpoint, "a")
    lab.winnow("submit", sweep)
    wait_for("the build", lambda: builds(lab))
    agent.kill()
    wait_for("the end of the build", lambda: not process_alive(int(builds(lab)[0])))
    equal(kept(lab), [])
    os.remove(lab.path("bin/hold"))
    lab.agent(endpoint, "a")
    wait_for("the sweep's end", lambda: lab.state() == "finished")
    equal((len(builds(lab)), len(kept(lab))), (2, 1))


def too_long(lab):
    sweep, env = prepare(lab, limit="300ms")
    lab.write("bin/hold", "")
    result = lab.winnow("run", sweep, env=env, status=1)
    assert "took longer than 300ms" in result.err, result
    assert not process_alive(int(builds(lab)[0]))


def old_ones_go(lab):
    """Beyond the cache's limit the least recently used one is removed."""
    sweep, env = prepare(lab)
    lab.env.update(env)
    for number, package in enumerate(["one", "two", "one", "three", "one"]):
        lab.write("project/conda.yaml", f"dependencies: [{package}]\n")
        lab.winnow("run", sweep, "--new", "--cache-size", "2500000B")
    equal((len(builds(lab)), len(kept(lab))), (3, 2), "'two' made room for 'three'")


def a_damaged_one_is_made_anew(lab):
    sweep, env = prepare(lab)
    lab.env.update(env)
    lab.winnow("run", sweep)
    shutil.rmtree(kept(lab)[0].replace(".done", "/env"))
    lab.winnow("run", sweep, "--new")
    equal((lab.counts()["finished"], len(builds(lab))), (6, 2))


def no_conda(lab):
    sweep, _ = prepare(lab)
    result = lab.winnow("run", sweep, env={"PATH": "/usr/bin:/bin"}, status=1)
    assert "conda.yaml needs conda, mamba or micromamba" in result.err, result


# As in pixi 0.69, a dry run installs nothing. `train` requires an argument.
PIXI = """#!/bin/sh
case "$*" in
"run --dry-run train 1") echo "✨ Pixi task (train in gpu): echo" >&2 ;;
"run --dry-run "*) exit 1 ;;
"install --all") mkdir -p .pixi/envs/gpu .pixi/envs/docs ;;
"run -e gpu "*) mkdir -p .pixi/envs/gpu ;;
"run printenv PATH") mkdir -p .pixi/envs/default ;;
*) [ -d .pixi/envs/gpu ] && echo value=1 ;;
esac
"""


def pixi_tasks_get_their_environment(lab):
    os.chmod(lab.write("bin/pixi", PIXI), 0o755)
    for task, expected in ("train", ["default", "gpu"]), ("vague", ["default", "docs", "gpu"]):
        lab.write(f"{task}/pixi.toml", "")
        sweep = lab.write(f"{task}/sweep.yaml", f"sweep: 1\nname: {task}\nkeep_files: true\n"
                          f"command: pixi run {task} 1\nobjective: {{metric: value, goal: max}}\n")
        lab.winnow("run", sweep, env={"PATH": lab.path("bin") + ":" + os.environ["PATH"]})
        equal(sorted(os.listdir(lab.path(task, ".pixi/envs"))), expected, task)


main(agents_share_it, failed_build, killed_agent, too_long, old_ones_go,
     a_damaged_one_is_made_anew, no_conda, pixi_tasks_get_their_environment)

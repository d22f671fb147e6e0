# SPDX-License-Identifier: Apache-2.0
"""A scratch cleaner removes an agent's work-dir or cache: no trial fails for it."""

import glob
import os
import shutil
import subprocess

from lab import equal, main, wait_for

SWEEP = """sweep: 1
name: s
command: [sh, train.sh, "{x}"]
objective: {metric: loss}
space: {x: {int: [1, 3]}}
search: {sampler: grid}
"""
WAIT = """echo $1 >> {here}/begun
until [ -e {here}/go ]; do sleep 0.1; done
"""


def start(lab, script, more=""):
    lab.write("project/train.sh", WAIT.format(here=lab.folder) + script)
    lab.write("project/data", "data\n")
    _, endpoint = lab.coordinator()
    agent = lab.agent(endpoint, "a", "--slots", "1")
    lab.winnow("submit", lab.write("project/s.yaml", SWEEP + more))
    wait_for("the first trial", lambda: lab.lines("begun"))
    return agent


def remove(lab, *parts):
    """In one step, so that the agent does not make directories under the removal."""
    os.rename(lab.path(*parts), lab.path("removed"))
    subprocess.run(["chmod", "-R", "u+w", lab.path("removed")], check=True)
    shutil.rmtree(lab.path("removed"))


def finish(lab, runs):
    lab.write("go", "")
    wait_for("the sweep's end", lambda: lab.state() != "running")
    equal(sorted((t["state"], t["value"]) for t in lab.json("trials")),
          [("finished", x) for x in (1, 2, 3)])
    equal(len(lab.lines("begun")), runs)


def a_running_trial_goes_on(lab):
    """`winnow log` and its parameters are back while it runs."""
    agent = start(lab, 'set -e; cat "$WINNOW_PARAMS"; winnow log metric loss $1\n')
    remove(lab, "agents")
    agent.wait_err("work_dir.gone")
    finish(lab, runs=3)
    assert "work-dir was removed" in lab.winnow("logs", "s/0").out
    assert "$WINNOW_ARTIFACTS may be missing" in lab.json("show", "s/0")["cause"]


def a_trial_that_misses_its_project_runs_again(lab):
    start(lab, "cat data && echo loss=$1\n")
    remove(lab, "agents")
    finish(lab, runs=4)


def a_trial_whose_files_are_gone_runs_again(lab):
    start(lab, "echo $1 > model; echo loss=$1\n", "artifacts: [model]\n")
    remove(lab, "agents")
    finish(lab, runs=4)
    equal(len([f for f in lab.json("artifacts", "s") if f["path"] == "model"]), 3)


def the_cache_goes(lab):
    start(lab, "cat data && echo loss=$1\n")
    remove(lab, "cache")
    finish(lab, runs=3)


def single_files_go_between_trials(lab):
    """As cleaners do that go by age."""
    start(lab, 'cat data && touch "$WINNOW_ARTIFACTS/a" && rm "$WINNOW_ARTIFACTS/a" '
               "&& winnow log metric loss $1\n")
    lab.winnow("pause", "s")
    lab.write("go", "")
    wait_for("a rest", lambda: lab.counts().get("running", 0) == 0)
    work = lab.path("agents", "a")
    copied = [f"{parent}/data" for top in glob.glob(f"{work}/attempts/project.*")
              for parent, _, names in os.walk(top)
              if "data" in names and not os.path.islink(f"{parent}/data")]
    for path in copied + [f"{work}/bin/winnow"]:
        os.unlink(path)
    for path in glob.glob(f"{work}/attempts/*/artifacts"):
        os.rmdir(path)
    lab.winnow("resume", "s")
    wait_for("the sweep's end", lambda: lab.state() == "finished")
    equal([t["state"] for t in lab.json("trials")], ["finished"] * 3)


main(a_running_trial_goes_on, a_trial_that_misses_its_project_runs_again,
     a_trial_whose_files_are_gone_runs_again, the_cache_goes, single_files_go_between_trials)

# SPDX-License-Identifier: Apache-2.0
"""The best model was written by an attempt that was lost: it follows the trial, and
no older model is registered."""

import glob
import os
import signal

from lab import equal, main, wait_for

# Attempt 1 fails after a poor model, attempt 2 writes the best, attempt 3 does not improve.
TRAIN = """touch "$WINNOW_CHECKPOINT_DIR/ck"
case $WINNOW_ATTEMPT in
1) echo epoch=1 loss=9; echo poor >best.pt; exit 1 ;;
2) echo epoch=2 loss=1; echo best >best.pt
   echo 2 | tee "$WINNOW_ARTIFACTS/plot" >"$WINNOW_ARTIFACTS/last"; touch {here}/saved
   exec sleep 600 ;;
*) echo epoch=3 loss=5; winnow log artifact {here}/three --as last
   until [ -e {here}/go ]; do sleep 0.1; done ;;
esac
"""
SWEEP = """sweep: 1
name: s
command: [sh, train.sh]
objective: {{metric: loss, read: best}}
space: {{x: {{choice: [1]}}}}
search: {{sampler: grid}}
run: {{checkpoint: {{path: {here}/ck}}, retry: {{failed: 1}}}}
model: best.pt
"""


def start(lab):
    """Returns the endpoint and the agent, once attempt 2 has reported the best value."""
    lab.write("three", "3\n")
    os.mkdir(lab.path("ck"))
    lab.write("project/train.sh", TRAIN.format(here=lab.folder))
    _, endpoint = lab.coordinator("tcp://127.0.0.1:*", "--lease", "2s")
    agent = lab.agent(endpoint, "a")
    lab.winnow("submit", lab.write("project/s.yaml", SWEEP.format(here=lab.folder)))
    wait_for("the best model", lambda: os.path.exists(lab.path("saved")))
    wait_for("the metric", lambda: "loss" in lab.json("show", "s/0").get("metrics", {}))
    wait_for("its value", lambda: 2 in [p["step"] for p in lab.json("metrics", "s/0", "loss")])
    return endpoint, agent


def files(lab):
    return {f["path"]: f["attempt"] for f in lab.json("artifacts", "s/0")}


def finish(lab):
    """Returns what became of the model."""
    lab.write("go", "")

    def outcome():
        return [e["cause"] for e in lab.json("explain", "s")["events"] if e["kind"] == "MODEL"]
    return wait_for("the model's outcome", outcome)[0]


def assert_delivered(lab):
    equal(finish(lab), "the model of its best trial 0 is s/1")
    equal(files(lab), {"best.pt": 3, "plot": 3, "last": 3, "winnow-checkpoint/ck": 3})
    equal([lab.winnow("artifacts", "s/0", name, "--to", "-").out
           for name in ("best.pt", "plot", "last")], ["best\n", "2\n", "3\n"])
    trial = lab.json("show", "s/0")
    equal((trial["value"], trial.get("cause")), (1, None))


def a_restarted_agent_delivers(lab):
    endpoint, agent = start(lab)
    agent.kill()
    lab.agent(endpoint, "a")
    assert_delivered(lab)


def a_superseded_agent_delivers(lab):
    endpoint, agent = start(lab)
    os.kill(agent.pid, signal.SIGSTOP)
    try:
        lab.agent(endpoint, "b")
        wait_for("attempt 3's file", lambda: files(lab).get("last") == 3)
    finally:
        os.kill(agent.pid, signal.SIGCONT)
    wait_for("attempt 2's end",
             lambda: "LATE_END" in [e["kind"] for e in lab.json("explain", "s/0")["events"]])
    assert_delivered(lab)


def another_agent_delivers(lab):
    endpoint, agent = start(lab)
    agent.kill()
    lab.agent(endpoint, "b")
    assert_delivered(lab)


def in_place(lab, loses_work_dir):
    """There the model does not follow the trial, and the next agent has to deliver it."""
    lab.write("three", "3\n")
    os.mkdir(lab.path("ck"))
    lab.write("project/train.sh", TRAIN.format(here=lab.folder))
    file = lab.write("project/s.yaml", SWEEP.format(here=lab.folder) + "project: {copy: false}\n")
    run = lab.start("run", file, "--slots", "1")
    wait_for("the best model", lambda: os.path.exists(lab.path("saved")))
    wait_for("the metric", lambda: "loss" in lab.json("show", "s/0").get("metrics", {}))
    wait_for("its value", lambda: 2 in [p["step"] for p in lab.json("metrics", "s/0", "loss")])
    run.kill()
    for marker in glob.glob(f"{lab.home}/agent/attempts/*.running") if loses_work_dir else []:
        os.remove(marker)
    lab.write("go", "")
    lab.winnow("run", file, status=None)
    return finish(lab)


def a_model_in_place_is_delivered(lab):
    equal(in_place(lab, False), "the model of its best trial 0 is s/1")
    equal(files(lab)["best.pt"], 2)


def an_older_model_is_not_registered(lab):
    assert "attempt 2, which was lost without delivering 'best.pt'" in in_place(lab, True)
    equal(lab.json("models"), [])
    assert "files of attempt 2 were lost" in lab.json("show", "s/0")["cause"]


def a_model_from_before_a_fresh_start_is_not_registered(lab):
    lab.write("project/train.sh", 'echo loss=1; [ $WINNOW_ATTEMPT = 2 ] || ! echo a >best.pt\n')
    os.mkdir(lab.path("ck"))
    sweep = SWEEP.format(here=lab.folder) + "project: {copy: false}\n"
    run = lab.winnow("run", lab.write("project/s.yaml", sweep), "--quiet")
    assert "'best.pt' is from attempt 1, but attempt 2 started from scratch" in run.err, run.err
    equal(lab.json("models"), [])


main(a_restarted_agent_delivers, a_superseded_agent_delivers, another_agent_delivers,
     a_model_in_place_is_delivered, an_older_model_is_not_registered,
     a_model_from_before_a_fresh_start_is_not_registered)

# SPDX-License-Identifier: Apache-2.0
"""`mode: promote`: a trial that was stopped at a rung goes on from its checkpoint when it
comes to be among the best there; no step is taken twice, and no file stays behind."""

import json
import os

from lab import equal, main, wait_for

STEPS = 4
TRIAL = """import os, signal, sys, time
folder, x = sys.argv[1], float(sys.argv[2])
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
kept = os.path.join(os.environ["WINNOW_CHECKPOINT_DIR"], "step")
begin = int(open(kept).read()) if os.environ["WINNOW_RESUME"] == "1" else 0
for step in range(begin + 1, 5):
    with open(kept + ".new", "w") as out:
        out.write(str(step))
    os.rename(kept + ".new", kept)
    with open(os.path.join(folder, "steps"), "a") as out:
        out.write("%s %d\\n" % (os.environ["WINNOW_TRIAL"], step))
    print("loss=%r step=%d" % (x, step), flush=True)
    if signal.sigtimedwait([signal.SIGTERM], 1 if step < 4 else 0) is not None:
        sys.exit(1)
"""

# Rungs at 1 and 2, one in two goes on. Trial 0 is alone and waits; trial 1 is worse, but
# makes two of which trial 0 is the best.
VALUES = [0.5, 0.9, 0.7, 0.8]


def sweep_file(lab):
    points = "".join(f"  - {{x: {x}}}\n" for x in VALUES)
    return lab.write("sweep.yaml", f"""sweep: 1
name: s
command: [python3, trial.py, {lab.folder}, "{{x}}"]
objective: {{metric: loss, goal: min}}
space: {{x: {{float: [0, 1]}}}}
search: {{sampler: random, seed: 1}}
stop: {{pruner: asha, mode: promote, min: 1, eta: 2, max: 3}}
run: {{resources: {{cpus: 0}}, grace: 2s, parallel: 1, checkpoint: local}}
budget: {{trials: {len(VALUES)}}}
enqueue:
{points}""")


def taken(lab):
    return [tuple(map(int, line.split())) for line in lab.read("steps").splitlines()]


def goes_on(lab):
    lab.write("trial.py", TRIAL)
    _, endpoint = lab.coordinator()
    lab.agent(endpoint, "a", "--slots", "2")
    sweep = lab.winnow("submit", sweep_file(lab)).out.strip()
    wait_for("the sweep", lambda: lab.state(sweep) == "finished")
    steps = taken(lab)
    equal(len(steps), len(set(steps)), "steps taken twice")
    trials = lab.json("trials", sweep)
    equal([t["state"] for t in trials], ["finished", "pruned", "pruned", "pruned"])
    equal([(n, s) for n, s in steps if n == 0], [(0, s) for s in range(1, STEPS + 1)])
    assert trials[0]["attempts"] > 1, trials[0]
    equal([(rung["step"], rung["reached"], rung["went_on"])
           for rung in lab.json("show", sweep)["rungs"]], [(1, 4, 2), (2, 2, 1)])
    causes = [event.get("cause") or "" for event in lab.json("explain", f"{sweep}/0")["events"]
              if event["kind"] == "ASSIGNED"]
    assert any("at rung 0: loss 0.5 is among the best 1 of 2" in cause for cause in causes), causes
    wait_for("the checkpoints to be removed", lambda: not [
        name for _, folders, files in os.walk(lab.path(".")) for name in files if name == "step"])
    lab.winnow("replay", "--check", sweep)


def the_best_of_a_small_grid_finishes(lab):
    """Two trials earn no place with eta 3, and no budget says that they are the last."""
    lab.write("trial.py", TRIAL)
    lab.winnow("run", lab.write("sweep.yaml", f"""sweep: 1
name: s
command: [python3, trial.py, {lab.folder}, "{{x}}"]
objective: {{metric: loss, goal: min}}
space: {{x: {{choice: [0.9, 0.5]}}}}
search: {{sampler: grid}}
stop: {{pruner: asha, mode: promote, max: 4}}
run: {{parallel: 1, checkpoint: local}}
"""))
    equal({t["params"]["x"]: t["state"] for t in lab.json("trials", "s")},
          {0.9: "pruned", 0.5: "finished"})
    lab.winnow("replay", "--check", "s")


main(goes_on, the_best_of_a_small_grid_finishes)

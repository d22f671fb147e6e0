# SPDX-License-Identifier: Apache-2.0
"""The metric source `wandb`."""
import glob
import os
import sys

from lab import Lab, equal, process_alive, wait_for

THIRD = 1 / 3

# Runs the command with no variables but those of the options.
DOCKER = f"""#!{sys.executable} -SE
import os, sys
words = sys.argv[1:]
if words[0] == "image":
    print('{{"id": "sha256:1", "digests": [], "env": ["PYTHONPATH=/of/the/image"]}}')
elif words[0] == "run":
    image = words.index("sha256:1")
    named = [words[i + 1].partition("=") for i in range(image) if words[i] == "--env"]
    env = {{name: value if sign else os.environ[name] for name, sign, value in named}}
    os.execve(words[image + 1], words[image + 1:], env)
"""


def run(lab, name, program, more="", values="[1]", python="python3", **options):
    """Runs one trial for each value of `x`, concurrently and in one directory."""
    lab.write(f"{name}.py", "import os, sys, time, wandb\nx = sys.argv[1]\n" + program)
    lab.write(f"{name}.yaml", f"""sweep: 1
name: {name}
command: {python} {name}.py {{x}}
objective: {{metric: loss, goal: min}}
space: {{x: {{choice: {values}}}}}
search: {{sampler: grid}}
metrics: [wandb, output]
project: {{package: false}}
{more}
""")
    result = lab.winnow("run", f"{name}.yaml", "--slots", "3", "--http", "none", **options)
    return result.out + result.err, lab.json("trials", name)


def curves(lab, trial):
    names = [metric["key"] for metric in lab.json("metrics", trial["run_id"])]
    return {name: [(point["step"], point["value"])
                   for point in lab.json("metrics", trial["run_id"], name)]
            for name in names if not name.startswith(("system/", "train loss"))}


STEPS = """
run = wandb.init(config={"x": 1, "other": 2})
run.define_metric("val/*", step_metric="samples")
for epoch in 1, 2:
    print(f"train: loss=9\\nval: loss={1 / (3 * epoch):.2f}\\nprinted={epoch}")
    for batch in range(3):
        wandb.log({"batch": batch})
    wandb.log({"loss": 1 / (3 * epoch)}, commit=False)
    wandb.log({"epoch": epoch, "flag": True, "text": "a"})
    wandb.log({"samples": 100 * epoch})
    wandb.log({"val/acc": epoch / 7, "nested": {"a": {"b": epoch}}})
    wandb.log({"half": epoch, "round": epoch / 2})
wandb.log({"nan": float("nan"), "inf": float("-inf"), "big": "a" * 100000})
wandb.log({"image": {"_type": "sketch", "width": 8}})
wandb.log({"late": 1e-300}, step=500)
run.summary["best"] = 2 / 3
wandb.finish()
"""
STEPS_CURVES = {
    "batch": list(enumerate([0, 1, 2] * 2)), "loss": [(1, THIRD), (2, 1 / 6)],
    "epoch": [(1, 1), (2, 2)], "samples": [(0, 100), (1, 200)],
    "val/acc": [(100, 1 / 7), (200, 2 / 7)], "nested.a.b": [(0, 1), (1, 2)],
    "half": [(0, 1), (1, 2)], "round": [(0, 0.5), (1, 1)], "nan": [(0, "NaN")],
    "inf": [(0, "-Infinity")], "late": [(500, 1e-300)], "best": [(0, 2 / 3)],
    "printed": [(0, 1), (1, 2)]}


def exact_values_and_steps(lab):
    output, [trial] = run(lab, "steps", STEPS)
    equal(curves(lab, trial), STEPS_CURVES)
    equal(trial["value"], 1 / 6)
    assert "W&B" not in output and "series" not in output, output
    assert glob.glob(lab.path("wandb/offline-run-*/run-*.wandb")), "W&B's files were moved"


def without_the_hook(lab):
    """With -E, Python ignores PYTHONPATH."""
    output, [trial] = run(lab, "unhooked", STEPS, python="python3 -E")
    # W&B copies the step metric into the rows that lack it.
    equal(curves(lab, trial), {**STEPS_CURVES, "samples": list(enumerate([100, 100, 200, 200]))})
    assert "buffered files" in output, output


def pruned_at_the_first_call(lab):
    """W&B itself would write nothing: the row is open, and the block is not full."""
    _, [trial] = run(lab, "pruned", """
import signal
def on_term(*_):
    wandb.log({"waited": time.monotonic() - start}, step=8)
    os._exit(1)
wandb.init()
signal.signal(signal.SIGTERM, on_term)
start = time.monotonic()
wandb.log({"loss": 9.5}, step=7)
time.sleep(600)
""", "stop: {pruner: threshold, upper: 1}")
    equal((trial["state"], trial["value"], trial["step"]), ("pruned", 9.5, 7))
    [(_, waited)] = curves(lab, trial)["waited"]
    return waited


def last_values_after_any_exit(lab):
    _, trials = run(lab, "exits", """
wandb.init()
with open(f"/proc/self/task/{os.getpid()}/children") as own, open("children", "a") as children:
    print(own.read(), file=children)
wandb.log({"loss": 1})
wandb.log({"loss": len(x) / 7}, commit=False)
if x == "kill":
    os.kill(os.getpid(), 9)
if x == "raise":
    raise RuntimeError
os._exit(0)
""", values="[kill, raise, abrupt]", status=None)
    equal({trial["params"]["x"]: (trial["state"], curves(lab, trial)["loss"]) for trial in trials},
          {x: ("finished" if x == "abrupt" else "failed", [(0, 1), (1, len(x) / 7)])
           for x in ("kill", "raise", "abrupt")})
    assert not any(map(process_alive, lab.read("children").split())), "W&B's service still runs"


def summary_is_no_metric(lab):
    """As printed lines, both summaries would match the objective `loss`."""
    _, trials = run(lab, "summary", """
wandb.init().log({"val loss": 1 / 3})
if x == "finish":
    wandb.finish()
""", values="[finish, exit]", status=None)
    equal([curves(lab, trial) for trial in trials], [{"val loss": [(0, THIRD)]}] * 2)


def several_runs(lab):
    output, [trial] = run(lab, "folds", """
for fold in 1, 2:
    with wandb.init() as run:
        for epoch in 1, 2:
            run.log({"loss": fold + epoch / 4}, step=epoch)
""")
    equal(curves(lab, trial), {"loss": [(1, 1.25), (2, 1.5), (3, 2.25), (4, 2.5)]})
    assert "several W&B runs of one trial log 'loss'" in output, output


def users_own_settings(lab):
    lab.write("own/sitecustomize.py", "VALUE = 0.125\n")
    os.mkdir(lab.path("elsewhere"))
    env = {"PYTHONPATH": lab.path("own"), "WANDB_DIR": lab.path("elsewhere")}
    output, [trial] = run(lab, "own", """
import sitecustomize
assert not any("winnow-wandb" in entry for entry in sys.path), sys.path
wandb.init().log({"acc": sitecustomize.VALUE})
print("loss=2\\nloss=1")
""", "stop: {pruner: median}", env=env)
    equal(curves(lab, trial), {"acc": [(0, 0.125)], "loss": [(0, 2), (1, 1)]})
    assert glob.glob(lab.path("elsewhere/wandb/offline-run-*")), "WANDB_DIR was ignored"
    assert "'loss' is printed but not logged to W&B" in output, output

    output, [trial] = run(lab, "disabled", "wandb.init().log({'loss': 2})\nprint('loss=1')",
                          env={"WANDB_MODE": "disabled"})
    equal(trial["value"], 1)
    assert "no W&B run was found" in output, output


def config_is_compared(lab):
    output, _ = run(lab, "config", "wandb.init(config={'x': 5}).log({'loss': 1})")
    assert "given x = 1, but its program logged x = 5" in output, output


def own_spelling_is_compared(lab):
    """W&B adds the sweep's key beside the one that the program reads."""
    # A multiple of the given value would count as scaled.
    for name, own in ("opt.lr", {"opt": {"lr": 0.3}}), ("a-b", {"a_b": 0.3}):
        lab.write("own.py", f"import wandb\nwandb.init(config={ {**own, name: 0.125} })"
                            ".log({'loss': 1})")
        lab.write("own.yaml", f"""sweep: 1
name: spelling
command: python3 own.py {{{name}}}
objective: {{metric: loss}}
space: {{{name}: {{choice: [0.125]}}}}
budget: {{trials: 1}}
metrics: [wandb]
project: {{package: false}}
""")
        result = lab.winnow("plan", "own.yaml", "--try", "--http", "none", status=1)
        assert "contradicted" in result.out, result


def numbering_continues_after_a_resume(lab):
    _, [trial] = run(lab, "resumed", """
path = os.path.join(os.environ["WINNOW_CHECKPOINT_DIR"], "state")
resumed = os.path.exists(path)
wandb.init()
for loss in (2, 1) if resumed else (4, 3):
    print(f"loss={loss}")
    wandb.log({"loss": loss})
open(path, "w").close()
sys.exit(not resumed)
""", "run: {checkpoint: local, retry: {failed: 1}}")
    equal(curves(lab, trial)["loss"], [(0, 4), (1, 3), (2, 2), (3, 1)])


def epochs_are_steps(lab):
    _, [trial] = run(lab, "epochs", """
wandb.init()
for epoch in 1.0, 1.5, 2.0:
    wandb.log({"loss": 4 - epoch, "epoch": epoch})
for number in 1, 2, 3:
    wandb.log({"acc": number, "step": 7, "round": number})
""", "stop: {pruner: auto}")
    equal(curves(lab, trial)["loss"], [(1000, 3), (1500, 2.5), (2000, 2)])
    equal(curves(lab, trial)["acc"], [(7, 1), (9, 2), (10, 3)])


def differences_from_wandb_are_reported(lab):
    output, _ = run(lab, "differs", """
wandb.init()
wandb.log({"loss": 2}, step=10)
wandb.log({"loss": 1}, step=5)
wandb.finish(exit_code=1)
""")
    assert "'loss' was logged with a lower step=" in output, output
    assert "a W&B run ended as failed" in output, output


def numpy_values(lab):
    _, [trial] = run(lab, "arrays", """
import numpy as np
wandb.init()
wandb.log({"loss": np.float64(1) / 3, "single": np.float32(0.1), "count": np.int64(3),
           "array": np.array([0.25]), "histogram": wandb.Histogram([1, 2, 2])})
wandb.log({"single": np.float32("nan")})
""")
    equal(curves(lab, trial), {"loss": [(0, THIRD)], "count": [(0, 3)], "array": [(0, 0.25)],
                               "single": [(0, 0.10000000149011612), (1, "NaN")]})


def packaged_project(lab, check):
    lab.write("project/train.py", f"import os, wandb\nassert {check}, os.environ\n"
                                  "wandb.init().log({'loss': 1 / 3})\n")
    return lab.write("project/s.yaml", """sweep: 1
name: s
objective: {metric: loss}
space: {x: {choice: [1]}}
budget: {trials: 1}
metrics: [wandb]
""")


def on_a_remote_agent(lab):
    path = packaged_project(lab, "os.environ['WANDB_MODE'] == 'offline'")
    lab.write(path, lab.read(path) + "command: python3 train.py {x}\n")
    _, endpoint = lab.coordinator()
    lab.agent(endpoint, "a")
    lab.winnow("submit", path)
    wait_for("the sweep's end", lambda: lab.state() == "finished")
    equal(lab.json("best", "last")["value"], 1 / 3)


def in_a_container(lab):
    """The image's PYTHONPATH stays, and the agent's does not get in."""
    os.chmod(lab.write("bin/docker", DOCKER), 0o755)
    lab.env["PATH"] = lab.path("bin") + ":" + lab.env["PATH"]
    lab.write("project/MLproject", f"""name: p
docker_env: {{image: tool}}
entry_points:
  main:
    parameters: {{x: float}}
    command: {sys.executable} train.py {{x}}
""")
    path = packaged_project(lab, "os.environ['PYTHONPATH'].split(':')[1:] == ['/of/the/image']")
    lab.write(path, lab.read(path) + "project: {path: .}\n")
    result = lab.winnow("run", path, "--http", "none")
    equal(lab.json("best", "last")["value"], 1 / 3)
    assert "W&B" not in result.out + result.err, result


CHECKS = (exact_values_and_steps, without_the_hook, last_values_after_any_exit,
          summary_is_no_metric, several_runs, users_own_settings, config_is_compared,
          own_spelling_is_compared, epochs_are_steps, differences_from_wandb_are_reported,
          numbering_continues_after_a_resume, numpy_values, pruned_at_the_first_call,
          in_a_container, on_a_remote_agent)


def check_all(sandbox):
    for check in CHECKS:
        lab = Lab()
        lab.env, lab.home = dict(sandbox.env), lab.path(".winnow")
        check(lab)
        lab.check_replay()
    return f"{len(CHECKS)} checks"


def check_latency(lab):
    waited = pruned_at_the_first_call(lab)
    assert waited < 2, f"the trial was stopped {waited} s after its first wandb.log"
    return f"SIGTERM came {waited:.2f} s after the first wandb.log"

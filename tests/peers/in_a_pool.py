# SPDX-License-Identifier: Apache-2.0
"""Real Lightning and Apptainer give the same values in a Slurm pool as locally.

The pool uses the Slurm that SLURM_CONF names. Without it, a private one is started, which needs
root."""
import contextlib
import os
import re
import shutil
import subprocess

import slurm_site
from lab import equal, repo, wait_for

SWEEP = """sweep: 1
name: {name}
objective: {{metric: loss}}
search: {{sampler: grid}}
"""

# The shell in between exits on TERM. Saving takes longer than leftovers may, and needs the image.
TRAIN = """file=$WINNOW_CHECKPOINT_DIR/state
state="0 $(cat data/start)"; [ ! -e "$file" ] || state=$(cat "$file")
[ "$(cat ignored/note)" = present ] || exit 7
epoch=${state% *} sum=${state#* }
trap 'trap "" TERM; sleep 3; echo "$epoch $sum" | cat >"$file"; exit 143' TERM
[ ! -e /usr/bin/python3 ] || exit 9
while [ "$epoch" -lt 6 ]; do
    epoch=$((epoch + 1))
    sum=$((sum + $1 * epoch))
    winnow log metric loss "$sum" --step "$epoch"
    if [ "$epoch" = 3 ]; then
        echo >"data/waits-$1"
        [ "$WINNOW_ATTEMPT" = 1 ] || exit 8
        while :; do sleep 0.1; done
    fi
done
"""


@contextlib.contextmanager
def slurm_pool(lab):
    """Yields the options of `winnow run`."""
    with contextlib.ExitStack() as stack:
        if "SLURM_CONF" not in lab.env:
            assert slurm_site.missing() is None, slurm_site.missing()
            slurm = stack.enter_context(contextlib.closing(slurm_site.Slurm(lab.path("slurm"))))
            lab.env.update(slurm.env)
        yield ["--pool", "slurm", "--max-jobs", "1", "--slots", "2", "--listen",
               "tcp://127.0.0.1:*"]


def values(lab, name):
    trials = lab.json("trials", name)
    equal({(trial["state"], "job" in trial) for trial in trials}, {("finished", name == "pool")})
    return [trial["value"] for trial in trials]


def check_lightning(lab):
    shutil.copytree(repo("tests", "peers", "programs", "ranks"), lab.path("project"))
    with slurm_pool(lab) as pool:
        for name, options in (("local", ["--slots", "2"]), ("pool", pool)):
            sweep = lab.write("project/sweep.yaml", SWEEP.format(name=name) + (
                "command: python train.py {lr}\nspace: {lr: {choice: [0.01, 0.1]}}\n"))
            lab.winnow("run", sweep, "--http", "none", *options)
    equal(values(lab, "pool"), values(lab, "local"))
    return f"{values(lab, 'pool')} with devices=2, locally and in a pool"


def build_image(lab):
    """A shell and two programs of this machine, with their libraries."""
    for program in ("/bin/sh", "/bin/cat", "/bin/sleep"):
        linked = subprocess.run(["ldd", program], capture_output=True, text=True, check=True)
        for path in [program, *re.findall(r"/\S+", linked.stdout)]:
            os.makedirs(lab.path("root") + os.path.dirname(path), exist_ok=True)
            shutil.copy(path, lab.path("root") + path)
    subprocess.run(["apptainer", "--quiet", "build", lab.path("tiny.sif"), lab.path("root")],
                   env=lab.env, check=True)
    return lab.path("tiny.sif")


def run_interrupted(lab, name, image, options):
    """Both trials are stopped after epoch 3, and resume from what they save then."""
    lab.write(f"{name}/train.sh", TRAIN)
    lab.write(f"{name}-data/start", "100")
    os.symlink(lab.path(f"{name}-data"), lab.path(name, "data"))
    lab.write(f"{name}/.gitignore", "ignored/\n")
    lab.write(f"{name}/ignored/note", "present")
    os.truncate(lab.write(f"{name}/ignored/large", ""), 100 << 20)
    subprocess.run(["git", "init", "--quiet", lab.path(name)], check=True)
    os.mkdir(lab.path(f"{name}-checkpoints"))
    sweep = lab.write(f"{name}/sweep.yaml", SWEEP.format(name=name) + f"""
project: {{env: {{apptainer_env: {{image: {image}}}}}}}
command: [sh, -c, 'sh train.sh {{x}}; exit']
space: {{x: {{int: [1, 2]}}}}
run: {{grace: 20s, checkpoint: {{path: {lab.path(name + "-checkpoints")}}}}}
""")
    run = lab.start("run", sweep, "--http", "none", *options)
    wait_for("epoch 3", lambda: not run.alive() or all(
        lab.lines(f"{name}-data/waits-{x}") for x in (1, 2)))
    assert run.alive(), run.err()
    if name == "local":
        run.end()
        run = lab.start("run", sweep, "--http", "none", *options)
    else:  # as before the job's time limit
        job = lab.json("trials", name)[0]["job"]
        subprocess.run(["scancel", "--batch", "--signal=TERM", job], env=lab.env, check=True)
    equal(run.wait(), 0, run.err())
    equal([trial["attempts"] for trial in lab.json("trials", name)], [2, 2])
    return values(lab, name)


def check_apptainer(lab):
    image = build_image(lab)
    lab.env["APPTAINER_NO_MOUNT"] = "tmp,home"  # only winnow's binds make the files visible
    # As for an ordinary user. Otherwise root requests every capability, and may lack one.
    lab.env["APPTAINER_NO_PRIVS"] = "1"
    with slurm_pool(lab) as pool:
        for name, options in (("local", ["--slots", "2", "--cpus", "2"]), ("pool", pool)):
            equal(run_interrupted(lab, name, image, options), [121, 142])
    return "[121, 142] after an interruption, locally and in a pool"

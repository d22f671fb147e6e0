# SPDX-License-Identifier: Apache-2.0
"""Sweeps that continue in a copied or moved project, from another shell, or after an edit."""

import glob
import os
import shutil
import subprocess
import sys
import time

from lab import equal, grid, main, process_alive, wait_for
from mock_pool import pool_program

# It finds and cancels jobs by id.
SITE = pool_program(find="given=WINNOW_ID_${name##*-}; pid=${!given:-$pid}")
# Counts its starts in its checkpoint, and waits for the file `go` during the first.
COUNTS_STARTS = """echo >>"$WINNOW_CHECKPOINT_DIR/starts"; pwd >"$TOP/directory"
starts=$(wc -l <"$WINNOW_CHECKPOINT_DIR/starts"); echo $$ >"$TOP/pid"
until [ $starts -gt 1 ] || [ -e "$TOP/go" ]; do sleep 0.05; done; echo value=$starts
"""
SWEEP = """sweep: 1
name: s
command: sh train.sh {x}
objective: {metric: value}
space: {x: {float: [0, 1]}}
budget: {trials: 1}
"""


def pool(lab):
    lab.env["TOP"] = lab.folder
    os.chmod(lab.write("site", SITE), 0o755)
    return ["--pool", lab.path("site"), "--listen", "tcp://127.0.0.1:*", "--max-jobs", "1"]


def enter(lab, project):
    lab.home = lab.env["WINNOW_HOME"] = lab.path(project, ".winnow")
    return lab.path(project, "s.yaml")


def start_project(lab, checkpoints, *options):
    lab.env["TOP"] = lab.folder
    lab.write("a/train.sh", COUNTS_STARTS)
    lab.write("a/s.yaml", SWEEP.replace("{x}", "{x} {checkpoint_dir}")
              + f"run: {{checkpoint: {{path: {checkpoints}}}, grace: 1s}}\n")
    os.makedirs(os.path.join(lab.path("a"), checkpoints))
    run = lab.start("run", enter(lab, "a"), "--http", "none", *options)
    wait_for("the trial", lambda: lab.lines("pid") and lab.executing())
    return run


def copy(lab, name):
    subprocess.run(["cp", "-r", lab.path("a"), lab.path(name)], check=True)
    return enter(lab, name)


def moved_project_keeps_its_checkpoints(lab):
    start_project(lab, "checkpoints").end()
    os.rename(lab.path("a"), lab.path("b"))
    os.mkdir(lab.path("a"))
    assert "has moved" in lab.winnow("run", enter(lab, "b"), "--http", "none").err
    equal(lab.json("best", "s")["value"], 2)
    equal(lab.lines("directory"), [lab.path("b")])
    equal(os.listdir(lab.path("a")), [])


def copy_continues_in_its_own_directory(lab):
    start_project(lab, "checkpoints").end()
    assert "is a copy" in lab.winnow("run", copy(lab, "b"), "--http", "none").err
    equal((lab.json("best", "s")["value"], lab.lines("directory")), (2, [lab.path("b")]))
    assert "copy" not in lab.winnow("run", enter(lab, "a"), "--http", "none").err
    equal((lab.json("best", "s")["value"], lab.lines("directory")), (2, [lab.path("a")]))


def copy_leaves_shared_checkpoints_alone(lab):
    start_project(lab, lab.path("scratch")).end()
    lab.write("go", "")
    lab.winnow("run", copy(lab, "b"), "--http", "none")
    equal(lab.json("best", "s")["value"], 1)
    lab.winnow("run", enter(lab, "a"), "--http", "none")
    equal(lab.json("best", "s")["value"], 2)


def copy_leaves_coordinator_and_jobs_alone(lab):
    lab.env["WINNOW_HOME_LEASE"] = "10s"
    lab.write("first.yaml", grid("first", 1, 1))
    enter(lab, "a")
    lab.winnow("run", "first.yaml", "--http", "none")
    lab.winnow("move-home", "--home", lab.home)
    run = start_project(lab, lab.path("scratch"), *pool(lab))
    wait_for("a complete copy", lambda: copy_is_readable(lab))
    lab.winnow("stop", "s")
    equal((lab.counts("s")["running"], lab.counts("s")["cancelled"]), (0, 1))
    lab.winnow("run", "first.yaml", "--new", "--http", "none")
    equal(lab.state("s"), "stopped")
    enter(lab, "a")
    assert process_alive(int(lab.read("pid"))), "the original's trial was ended"
    lab.write("go", "")
    equal(run.wait(), 0)
    equal(lab.json("show", "s/0")["attempts"], 1)


def copy_is_readable(lab):
    """A copy that races with a commit or a renewal is incomplete."""
    shutil.rmtree(lab.path("b"), ignore_errors=True)
    subprocess.run(["cp", "-r", lab.path("a"), lab.path("b")], stderr=subprocess.DEVNULL)
    enter(lab, "b")
    return lab.winnow("show", "s", status=None).status == 0


def purge_spares_a_home_in_use(lab):
    lab.write("s.yaml", grid("s", 1, 1))
    lab.winnow("run", "s.yaml", "--http", "none")
    lab.winnow("move-home", "--home", lab.home)

    def files():
        return filter(os.path.isfile, glob.glob(lab.home + "/**", recursive=True))

    for path in files():  # links lead to programs outside the home
        os.utime(path, (0, 0), follow_symlinks=False)
    lab.winnow("run", "s.yaml", "--new", "--http", "none")
    for path in files():
        if os.lstat(path).st_mtime < time.time() - 86400:
            os.remove(path)
    equal(len(lab.json("ls")), 2)


def activated(lab, name):
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", lab.path(name)], check=True)
    return {"VIRTUAL_ENV": lab.path(name), "PATH": lab.path(name, "bin:") + lab.env["PATH"]}


def resume_keeps_the_environment(lab):
    lab.env.pop("VIRTUAL_ENV", None)
    lab.env.pop("CONDA_PREFIX", None)
    lab.write("p/train.py", f"import sys; print(sys.prefix, file=open({lab.path('used')!r}, 'a'))\n"
                            "print('value=1')\n")
    lab.write("p/s.yaml", SWEEP.replace("sh train.sh", "python3 train.py"))
    first, other = activated(lab, "first"), activated(lab, "other")
    lab.winnow("run", "p/s.yaml", "--http", "none", *pool(lab), env=first)
    for trials, (env, says) in enumerate([(first, None), (None, "using the environment"),
                                          (other, "other/bin/python3")], 2):
        lab.winnow("edit", "s", "--set", f"budget.trials={trials}")
        err = lab.winnow("resume", "s", env=env).err
        assert says in err if says else "earlier trials" not in err, err
    equal(lab.lines("used"), [lab.path(name) for name in ("first", "first", "first", "other")])


def environment_that_stays_behind_is_named(lab):
    """The pool has no shared files. It submits no job, since only the warning matters."""
    env = activated(lab, "venv")
    site = lab.write("site", "#!/bin/sh\n[ $1 = describe ] && echo features\n")
    os.chmod(site, 0o755)
    _, endpoint = lab.coordinator()
    python = "python3 train.py"
    for number, (command, files, more, says) in enumerate([
            (python, [], "", "list its packages in requirements.txt"),
            (python, ["requirements.txt", "uv.lock"], "", "`uv run`"),
            (python, ["environment.yml"], "", "`{conda_env: environment.yml}`"),
            ("sh python.sh", ["requirements.txt"], "", ": set project.env to `{python_env"),
            ("sh train.sh", [], "", None),
            ("sh activates.sh", [], "", None),
            ("uv run " + python, ["uv.lock"], "", None),
            (python, [], "project: {env: system}", None),
            (python, [], f"pools: [{{kind: {site}, before: module load torch}}]", None)]):
        for name, text in {"train.py": "", "train.sh": "# no python3\necho value=1\n",
                           "python.sh": f"exec {python}\n",
                           "activates.sh": f". ~/env/bin/activate\n{python}\n",
                           **dict.fromkeys(files, "")}.items():
            lab.write(f"{number}/{name}", text)
        pools = "" if "pools" in more else f"pools: [{{kind: {site}}}]\n"
        sweep = lab.write(f"{number}/s.yaml", SWEEP.replace("sh train.sh", command) + pools + more)
        err = lab.winnow("submit", sweep, "--new", "--connect", endpoint, env=env).err
        assert says in err if says else "active environment" not in err, (command, err)


def moved_project_keeps_its_environment(lab):
    for name in ("VIRTUAL_ENV", "CONDA_PREFIX", "PYTHONPATH"):
        lab.env.pop(name, None)
    lab.write("a/src/own.py", "")
    lab.write("a/train.py", "import sys, own; print('value=1')\n"
                            f"print(sys.prefix, file=open({lab.path('used')!r}, 'a'))\n")
    lab.write("a/s.yaml", SWEEP.replace("sh train.sh", "python3 train.py"))
    active = activated(lab, "a/.venv")
    lab.winnow("run", enter(lab, "a"), "--http", "none",
               env={**active, "PYTHONPATH": lab.path("a-lib:") + lab.path("a/src")})
    for trials, (old, new, env) in enumerate([("a", "b", None), ("b", "c", active)], 2):
        os.rename(lab.path(old), lab.path(new))
        enter(lab, new)
        lab.winnow("edit", "s", "--set", f"budget.trials={trials}")
        err = lab.winnow("resume", "s", env=env).err
        assert lab.path("a-lib:") in err and "later ones" not in err, err
    equal(lab.lines("used"), [lab.path(name, ".venv") for name in "abc"])


def edits_of_a_snapshot_are_named(lab):
    lab.write("p/train.sh", "echo value=1\n")
    sweep = lab.write("p/s.yaml", SWEEP)
    lab.winnow("run", sweep, "--http", "none", *pool(lab))
    lab.write("p/train.sh", "echo value=2\n")
    editable = activated(lab, "venv")
    site = glob.glob(lab.path("venv/lib/python*/site-packages"))[0]
    lab.write(os.path.join(site, "__editable__.p.pth"), lab.path("p/src") + "\n")
    for trials, (env, says) in enumerate([(None, "keeps using its snapshot"),
                                          ({"PYTHONPATH": lab.path("p")}, "its snapshot"),
                                          (editable, "its snapshot")], 2):
        lab.winnow("edit", "s", "--set", f"budget.trials={trials}")
        err = lab.winnow("resume", "s", env=env).err
        assert says in err and "('train.sh')" in err and "winnow edit s FILE" in err, err
    lab.write("p/s.yaml", SWEEP.replace("trials: 1", "trials: 5"))
    lab.winnow("edit", "s", sweep)
    assert "has changed" not in lab.winnow("resume", "s").err
    equal([trial["value"] for trial in lab.json("trials", "s")], [1, 1, 1, 1, 2])


main(moved_project_keeps_its_checkpoints, copy_continues_in_its_own_directory,
     copy_leaves_shared_checkpoints_alone, copy_leaves_coordinator_and_jobs_alone,
     purge_spares_a_home_in_use, resume_keeps_the_environment, moved_project_keeps_its_environment,
     environment_that_stays_behind_is_named, edits_of_a_snapshot_are_named)

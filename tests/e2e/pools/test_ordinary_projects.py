# SPDX-License-Identifier: Apache-2.0
"""Ordinary projects give the same values in a pool as locally, also after an interruption,
and the files of their best trials can be fetched."""

import glob
import json
import os
import re
import shlex
import signal
import subprocess
import sys
import venv
from concurrent.futures import ThreadPoolExecutor

from batch_site import Site
from lab import equal, main, wait_for

SWEEP = """sweep: 1
name: s
command: {command} {{x}}
objective: {{metric: loss}}
space: {{x: {{choice: [4, 1, 3]}}}}
search: {{sampler: grid}}
run: {{parallel: 1, grace: 1s}}
{more}"""
# The trial with x = 3 waits while the file $HOLD exists. All trials write the same path.
TRAIN = """import os, sys, time
x = int(sys.argv[1])
if x == 3 and os.path.exists(os.environ["HOLD"]):
    open(os.environ["HOLD"] + ".reached", "w").close()
    time.sleep(600)
{code}
os.makedirs("out", exist_ok=True)
with open("out/model.pt", "w") as file:
    file.write(str(x * factor))
with open("out/model.pt") as file:
    print("loss=" + file.read())
"""
PYTHON = sys.executable + " -S"
LARGE = 17 << 20


def environment(lab, project):
    venv.create(lab.path(project, ".venv"), symlinks=True)
    return f"{project}/.venv/lib/python{sys.version_info[0]}.{sys.version_info[1]}/site-packages"


def fixed_output_path(lab, project):
    lab.write(f"{project}/out/model.pt", "of an earlier run")
    lab.write(f"{project}/.winnowignore", "out/\n")
    return f"{PYTHON} train.py", "factor = 7"


def data_link(lab, project):
    lab.write("scratch/factor", "7")
    os.mkdir(lab.path(project))
    os.symlink("../scratch", lab.path(project, "data"))
    return f"{PYTHON} train.py", "factor = int(open('data/factor').read())"


def data_beside(lab, project):
    lab.write("beside/factor", "7")
    return f"{PYTHON} train.py", "factor = int(open('../beside/factor').read())"


def shell_wrapper(lab, project):
    lab.write(f"{project}/run.sh", f'export FACTOR=7\n{PYTHON} train.py "$@"\nexit $?\n')
    return "bash run.sh", "factor = int(os.environ['FACTOR'])"


def virtual_environment(lab, project):
    lab.write(environment(lab, project) + "/installed.py", "factor = 7\n")
    return ".venv/bin/python train.py", "from installed import factor"


def editable_package(lab, project):
    lab.write(f"{project}/src/mine/__init__.py", "factor = 7\n")
    lab.write(environment(lab, project) + "/mine.pth", lab.path(project, "src") + "\n")
    return ".venv/bin/python train.py", "from mine import factor"


PROJECTS = (fixed_output_path, data_link, data_beside, shell_wrapper, virtual_environment,
            editable_package)


def write_project(lab, project, command, code, more=""):
    lab.write(f"{project}/train.py", TRAIN.format(code=code))
    lab.write(f"{project}/sweep.yaml", SWEEP.format(command=command, more=more))


def waiting_job(site):
    try:
        return next((job["id"] for job in site.load("jobs") if job["state"] == "waits"), None)
    except json.JSONDecodeError:  # a command is writing the list
        return None


def run(lab, project, *args, site=None, interrupt=False):
    """Runs or resumes the project's sweep, with a site in one job. Returns what it printed."""
    env = {"HOLD": lab.path("hold")}
    if interrupt:
        lab.write("hold", "")
    if site:
        site.forget_calls()
        env["PATH"] = site.bin + os.pathsep + lab.env["PATH"]
        args += ("--pool", "slurm", "--max-jobs", "1", "--listen", "tcp://127.0.0.1:*")
    command = lab.start("run", f"{project}/sweep.yaml", "--http", "none", *args, env=env)
    job = None
    try:
        if site:
            number = wait_for("a job", lambda: waiting_job(site) or not command.alive())
            assert command.alive(), command.err()
            job = site.start(number)
            job.stdin.write(site.job(number)["script"])
            job.stdin.close()
        if interrupt:
            wait_for("the held trial", lambda: os.path.exists(lab.path("hold.reached")))
            command.signal(signal.SIGINT)
            command.wait_err("Ctrl-C again")
            command.signal(signal.SIGINT)
        if job:  # the mock only records that it was cancelled
            wait_for("scancel", lambda: not command.alive()
                     or any(call[0] == "scancel" for call in site.calls()))
            job.terminate()
        equal(command.wait() != 0, interrupt, "failure")
    finally:
        if job:
            job.terminate()
            job.wait()
            site.change(number, state="ended")
    if interrupt:
        os.unlink(lab.path("hold"))
        os.unlink(lab.path("hold.reached"))
    return command.out() + command.err()


def values(lab):
    return {trial["params"]["x"]: trial["value"] for trial in lab.json("trials", "s")}


def files(lab):
    """{x: paths} of the trials that have artifacts."""
    xs = {trial["number"]: trial["params"]["x"] for trial in lab.json("trials", "s")}
    found = {}
    for file in lab.json("artifacts", "s"):
        found.setdefault(xs[file["trial"]], []).append(file["path"].removeprefix("winnow-files/"))
    return found


def the_same_everywhere(make):
    def test(lab):
        site = Site(lab.path("site")).build()
        project = make.__name__
        write_project(lab, project, *make(lab, project))
        for where, interrupt in ((site, False), (site, True), (None, False), (None, True)):
            case = f"{project}, pool {bool(where)}, interrupted {interrupt}"
            printed = run(lab, project, "--new", site=where, interrupt=interrupt)
            if interrupt:
                printed = run(lab, project, site=where)
            equal(values(lab), {4: 28, 1: 7, 3: 21}, case)
            fetch = re.search(r"^  winnow (artifacts .*)", printed, re.M)
            assert fetch and "was overwritten" not in printed, f"{case}: {printed}"
            if where:
                equal(files(lab), {x: ["out/model.pt"] for x in (4, 1, 3)}, case)
            lab.winnow(*shlex.split(fetch.group(1)))
            equal(lab.read("best/winnow-files/out/model.pt"), "7", case)
            os.unlink(lab.path("best/winnow-files/out/model.pt"))

    test.__name__ = make.__name__
    return test


def test_which_files_are_kept(lab):
    site = Site(lab.path("site")).build()
    lab.write("outside/secret", "")
    code = f"""factor = 1
os.makedirs("__pycache__")
os.symlink({lab.path("outside")!r}, "linked")
for name, size in ((".hidden", 1), ("__pycache__/a.pyc", 1), ("plot.png", 1), ("big", 1 << 20)):
    open(name, "w").write("x" * size)
open("notes.txt", "a").write("changed")"""
    lab.write("p/notes.txt", "")
    rules = "artifacts: [{path: '*.png'}]\nkeep_files: "
    write_project(lab, "p", f"{PYTHON} train.py", code, rules + "{best: 2, size: 4KiB}")
    printed = run(lab, "p", site=site)
    small = ["linked.winnow-link", "notes.txt", "out/model.pt"]
    equal(files(lab), {4: ["plot.png"], 1: ["plot.png", ".hidden", "big", *small],
                       3: ["plot.png", ".hidden", *small]})
    assert "did not store" not in printed and "reproduce" not in lab.winnow("best", "s").err
    assert re.search(r"not kept; `winnow reproduce \w+/2`", lab.winnow("artifacts", "s/2").err)

    write_project(lab, "p", f"{PYTHON} train.py", code, rules + "false")
    assert "did not store" not in run(lab, "p", "--new", site=site)
    equal(files(lab), {x: ["plot.png"] for x in (4, 1, 3)})
    assert "reproduce" not in lab.winnow("best", "s").err


def test_a_model_takes_most_of_the_quota(lab):
    site = Site(lab.path("site")).build()
    write_project(lab, "p", f"{PYTHON} train.py", "factor = 1\nopen('big', 'w').write('y' * 40000)")
    printed = run(lab, "p", "--artifact-quota", "64KiB", site=site)
    equal(values(lab), {4: 4, 1: 1, 3: 3})
    assert "used up" not in printed, printed
    equal(lab.winnow("artifacts", "s/best", "winnow-files/big", "--to", "-").out, "y" * 40000,
          printed)


def test_large_ignored_data(lab):
    site = Site(lab.path("site")).build()
    lab.write("p/.gitignore", "/data\nlocal.py\n")
    lab.write("p/local.py", "")
    os.truncate(lab.write("p/data/rows", ""), LARGE)
    lab.write("p/slurm-12.out", "")
    code = f"import local\nfactor = os.path.getsize('data/rows') // {LARGE}"
    write_project(lab, "p", f"{PYTHON} train.py", code)
    assert "overwritten" not in run(lab, "p", site=site)
    equal(values(lab), {4: 4, 1: 1, 3: 3})
    equal([row["path"] for row in lab.json("project", "s")],
          [".gitignore", "local.py", "sweep.yaml", "train.py"])
    lab.winnow("project", "s", "p")
    again = lab.winnow("reproduce", "s/0", "--slots", "1", "--http", "none",
                       env={"HOLD": lab.path("hold")})
    assert "data" not in again.out and "artifacts s-0-again/0" in again.err, again

    lab.write("p/data/result", "")
    write_project(lab, "p", f"{PYTHON} train.py",
                  "factor = 1\nopen('data/result', 'w').write(str(x))")
    assert "overwritten" not in run(lab, "p", "--new", site=site)
    equal(lab.read("p/data/result"), "")
    write_project(lab, "p", f"{PYTHON} train.py",
                  f"factor = 1\nopen({lab.path('p/data/result')!r}, 'w').write(str(x))")
    assert "data/result' was overwritten" in run(lab, "p", "--new", site=site)
    assert "data/result' was overwritten" in lab.winnow("best", "s").err


def test_ignored_models_of_an_earlier_run(lab):
    lab.write("p/.gitignore", "out/\n*.pth\n")
    earlier = [lab.write(path, "") for path in ("p/out/model.pt", "p/last.pth")]
    for path in earlier + [lab.write("p/out/events", "")]:
        os.truncate(path, LARGE)
    code = f"factor = os.path.getsize('last.pth') // {LARGE}\nopen('last.pth', 'w').write(str(x))"
    write_project(lab, "p", f"{PYTHON} train.py", code)
    assert "overwritten" not in run(lab, "p", site=Site(lab.path("site")).build())
    equal(values(lab), {4: 4, 1: 1, 3: 3})
    equal(files(lab), {x: ["last.pth", "out/model.pt"] for x in (4, 1, 3)})
    equal([os.path.getsize(path) for path in earlier], [LARGE, LARGE])


def test_local_trials_keep_files_on_request(lab):
    os.truncate(lab.write("p/rows.csv", ""), LARGE)
    write_project(lab, "p", f"{PYTHON} train.py", "factor = int(os.path.islink('rows.csv'))",
                  "keep_files: true")
    assert "overwritten" not in run(lab, "p")
    equal(values(lab), {4: 4, 1: 1, 3: 3})
    equal(files(lab), {x: ["out/model.pt"] for x in (4, 1, 3)})


def test_files_beside_the_project(lab):
    lab.write("a/shared/result", "")
    other = lab.write("a/other/result", "")
    lab.write("factor", "7")
    code = f"""factor = int(open("../../factor").read())
os.mkdir("../new")
for path in ("../new/m.pkl", "../../top.txt", {other!r}):
    open(path, "w").write(str(x))
"""
    for site in (None, Site(lab.path("site")).build()):
        write_project(lab, "a/p", f"{PYTHON} train.py", code, "keep_files: true")
        assert "'../other/result' was overwritten" in run(lab, "a/p", "--new", site=site)
        equal(values(lab), {4: 28, 1: 7, 3: 21})
        kept = ["__parent__/__parent__/top.txt", "__parent__/new/m.pkl", "out/model.pt"]
        equal({x: sorted(paths) for x, paths in files(lab).items()}, {x: kept for x in (4, 1, 3)})
        write_project(lab, "a/p", f"{PYTHON} train.py",
                      "factor = 1\ntime.sleep(0.02)  # a tick of the file system's clock\n"
                      "open('../shared/result', 'w').write(str(x))", "keep_files: true")
        assert "'../shared/result' was overwritten" in run(lab, "a/p", "--new", site=site)
        assert lab.read("a/shared/result") in ("4", "1", "3")


def test_shell_script_below_the_top(lab):
    lab.write("r/out/model", "earlier")
    lab.write("r/lib/factor", "7")
    lab.write("r/src/.winnowignore", "/private\n")
    lab.write("r/src/private", "")
    os.truncate(lab.write("r/data/rows", ""), LARGE)
    lab.write("r/src/train.sh", """test -s ../data/rows; test "$(cat ../out/model)" = earlier
rm -r ../out; mkdir ../out
echo $(($1 * $(cat ../lib/factor))) >../out/model; echo "loss=$(cat ../out/model)"
""")
    lab.write("r/src/sweep.yaml", SWEEP.format(
        command="sh -e train.sh", more="keep_files: true\nproject: {path: .., workdir: src}"))
    for site in (None, Site(lab.path("site")).build()):
        assert "overwritten" not in run(lab, "r/src", "--new", site=site)
        equal(values(lab), {4: 28, 1: 7, 3: 21})
        equal(files(lab), {x: ["out/model"] for x in (4, 1, 3)})
        equal([row["path"] for row in lab.json("project", "s") if not row["path"].endswith("/")],
              ["lib/factor", "src/.winnowignore", "src/sweep.yaml", "src/train.sh"])
    lab.winnow("reproduce", "s/0", "--slots", "1", "--http", "none")
    equal(lab.read("r/out/model"), "earlier")


def test_checkpoints_are_not_copied(lab):
    lab.write("p/.winnowignore", "/saved\n")
    os.mkdir(lab.path("p/saved"))
    write_project(lab, "p", f"{PYTHON} train.py", "factor = int(os.path.islink('saved'))")
    run(lab, "p", "--set", "run.checkpoint={path: saved}", site=Site(lab.path("site")).build())
    equal(values(lab), {4: 4, 1: 1, 3: 3})


SAVE = """factor = 1
saved = os.environ.get("WINNOW_CHECKPOINT_DIR") or os.environ["WINNOW_TMP"] + "/checkpoint"
open(saved + "/.meta", "w").write(str(x) * {size})
os.symlink(".meta", saved + "/last")
os.symlink(sys.executable, saved + "/outside")"""


def test_which_checkpoints_are_kept(lab):
    os.mkdir(lab.path("shared"))
    shared = ("--set", f"run.checkpoint={{path: {lab.path('shared')}}}")
    local = ("--set", "run.checkpoint=local")
    for options, keep, site, xs in (
            (local, "", None, (4, 1, 3)),
            ((), "", None, (4, 1, 3)),
            (shared, "keep_files: {best: 2, others: 0B}", Site(lab.path("site")).build(), (1, 3)),
            (shared, "keep_files: false", None, (1,)),
            (local, "keep_files: {size: 0B}", None, ())):
        write_project(lab, "p", f"env A={{checkpoint_dir}} {PYTHON} train.py", SAVE.format(size=1),
                      keep)
        printed = run(lab, "p", "--new", *options, site=site)
        kept = {x: [path for path in paths if path != "out/model.pt"]
                for x, paths in files(lab).items()}
        names = [f"winnow-checkpoint/{name}" for name in (".meta", "last", "outside.winnow-link")]
        equal(kept, {x: names for x in xs}, keep)
        equal("winnow artifacts s/" in printed, bool(xs), printed)
        equal("winnow artifacts s/" in lab.winnow("best", "s").err, bool(xs), keep)
        equal(glob.glob(lab.path("shared/*/*")), [], "directories of finished trials")


def test_checkpoints_with_large_or_invalid_files(lab):
    os.mkdir(lab.path("shared"))
    write_project(lab, "p", f"{PYTHON} train.py", SAVE.format(size=2000),
                  "keep_files: {best: 1, size: 1KiB}")
    printed = run(lab, "p", "--set", "run.checkpoint=local")
    assert "did not store" not in printed, printed
    equal(lab.winnow("artifacts", "s/best", "winnow-checkpoint/last", "--to", "-").out, "1" * 2000)
    write_project(lab, "p", f"{PYTHON} train.py",
                  SAVE.format(size=2000) + "\nopen(saved + '/control' + chr(1), 'w')")
    printed = run(lab, "p", "--new", "--set", "run.checkpoint=local")
    assert re.search("did not store 'control.' of trial", printed), printed
    printed = run(lab, "p", "--new", "--set", f"run.checkpoint={{path: {lab.path('shared')}}}")
    for text in (printed, lab.winnow("best", "s").err):
        directory = re.search("stay until you remove them: '(.*)'", text).group(1)
        equal(lab.read(directory + "/last"), "1" * 2000)


def test_git_ignores_the_home(lab):
    write_project(lab, "p", f"{PYTHON} train.py", "factor = 1")
    run(lab, "p", site=Site(lab.path("site")).build())
    equal(lab.read("home/.gitignore"), "*\n")
    os.unlink(lab.path("home/.gitignore"))  # as in a home of an earlier release
    for reader in (("ls",), ("best", "s"), ("gc", "--dry-run")):
        lab.winnow(*reader)
        assert not os.path.exists(lab.path("home/.gitignore")), reader
    notes = lab.write("home/notes.txt", "")
    run(lab, "p", "--new")
    assert not os.path.exists(lab.path("home/.gitignore"))
    os.unlink(notes)
    run(lab, "p", "--new")
    equal(lab.read("home/.gitignore"), "*\n", os.listdir(lab.path("home")))
    lab.write("home/.gitignore", "logs\n")
    run(lab, "p", "--new")
    equal(lab.read("home/.gitignore"), "logs\n")


def test_workflow_with_a_link(lab):
    lab.write("a/rows", "first")
    lab.write("b/rows", "second")
    lab.write("p/w.yaml", "sweep: 1\nname: w\nsteps:\n  copy: {command: cp data/rows seen}\n")
    for target, runs in (("a", True), ("a", False), ("b", True)):
        os.symlink(lab.path(target), lab.path("p/data"))
        done = lab.winnow("run", "p/w.yaml", "--http", "none")
        equal("wrote 1 file" in done.err, runs, str(done))
        os.unlink(lab.path("p/data"))


def test_copies_keep_the_group(lab):
    group = next((gid for gid in os.getgroups() if gid != os.getegid()),
                 12345 if os.geteuid() == 0 else os.getegid())
    lab.write("p/deep/file", "")
    os.chown(lab.path("p"), -1, group)
    subprocess.run(["chmod", "g+s", lab.path("p")], check=True)
    code = (f"factor = int(os.stat('deep/file').st_gid == {group}"
            " and os.stat('deep').st_mode & 0o2000 != 0)")
    write_project(lab, "p", f"{PYTHON} train.py", code)
    run(lab, "p", site=Site(lab.path("site")).build())
    equal(values(lab), {4: 4, 1: 1, 3: 3})


TESTS = (*map(the_same_everywhere, PROJECTS), test_which_files_are_kept, test_large_ignored_data,
         test_ignored_models_of_an_earlier_run, test_local_trials_keep_files_on_request,
         test_files_beside_the_project, test_shell_script_below_the_top,
         test_checkpoints_are_not_copied, test_a_model_takes_most_of_the_quota,
         test_which_checkpoints_are_kept,
         test_checkpoints_with_large_or_invalid_files, test_git_ignores_the_home,
         test_workflow_with_a_link, test_copies_keep_the_group)
with ThreadPoolExecutor(4) as threads:  # they mostly wait for jobs
    list(threads.map(main, TESTS))

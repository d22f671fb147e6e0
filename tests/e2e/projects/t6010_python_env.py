# SPDX-License-Identifier: Apache-2.0
"""A project's Python environment is built from what lies in it, without a network."""

from lab import equal, main, repo

import glob
import os
import shutil
import sys

# A package that needs nothing to be built: pip asks this file for the wheel.
BACKEND = """import zipfile
INFO = "tinymath-1.0.dist-info/"

def build_wheel(folder, config_settings=None, metadata_directory=None):
    name = "tinymath-1.0-py3-none-any.whl"
    with zipfile.ZipFile(f"{folder}/{name}", "w") as wheel:
        wheel.write("tinymath.py")
        wheel.writestr(INFO + "METADATA", "Metadata-Version: 2.1\\nName: tinymath\\nVersion: 1.0\\n")
        wheel.writestr(INFO + "WHEEL", "Wheel-Version: 1.0\\nRoot-Is-Purelib: true\\nTag: py3-none-any\\n")
        wheel.writestr(INFO + "RECORD", "")
    return name
"""
PYPROJECT = """[build-system]
requires = []
build-backend = "backend"
backend-path = ["."]
"""
TRAIN = """import os, shutil, sys
import tinymath, tinyplus
assert os.environ["VIRTUAL_ENV"] == sys.prefix, (os.environ["VIRTUAL_ENV"], sys.prefix)
assert shutil.which("python") == sys.executable
print("value=%r" % tinyplus.more(tinymath.half(float(sys.argv[2]))))
"""
SWEEP = """sweep: 1
name: p
project: {path: project, env: {offline: true}}
objective: {metric: value, goal: max}
space: {x: {int: [1, 4]}}
search: {sampler: grid}
"""


def write_project(lab, version):
    lab.write("project/MLproject", """
name: p
python_env: env/python_env.yaml
entry_points:
  main: {parameters: {x: float}, command: "python train.py --x {x}"}
""")
    lab.write("project/env/python_env.yaml",
              f"python: '{version}'\ndependencies: [-r env/requirements.txt]\n")
    lab.write("project/env/requirements.txt", "-r more.txt  # below\n")
    lab.write("project/env/more.txt", "--find-links ../wheels\ntinymath==1.0\n-e ./lib\n")
    lab.write("project/train.py", TRAIN)
    lab.write("project/lib/tinyplus.py", "def more(x):\n    return x + 1\n")
    lab.write("project/lib/backend.py", BACKEND.replace("tinymath", "tinyplus"))
    lab.write("project/lib/pyproject.toml", PYPROJECT)


def build_wheel(lab):
    """The wheel that the project ships."""
    lab.write("source/tinymath.py", "def half(x):\n    return x / 2\n")
    lab.write("source/backend.py", BACKEND)
    os.makedirs(lab.path("project/wheels"), exist_ok=True)
    pid = os.fork()
    if pid == 0:
        os.chdir(lab.path("source"))
        sys.path.insert(0, ".")
        __import__("backend").build_wheel(lab.path("project/wheels"))
        os._exit(0)
    equal(os.waitpid(pid, 0)[1], 0)


def kept(lab):
    return glob.glob(lab.path("cache/winnow/envs/*.done"))


def wheels_and_sources(lab):
    """One environment of a wheel and a folder of sources, built once for all trials."""
    build_wheel(lab)
    write_project(lab, "%d.%d" % sys.version_info[:2])
    sweep = lab.write("sweep.yaml", SWEEP)
    lab.winnow("run", sweep, "--slots", "4")
    equal(lab.json("best", "last")["value"], 3)
    log = lab.winnow("logs", "last/0").out
    assert "Successfully installed tinymath-1.0 tinyplus-1.0" in log, log
    with open(kept(lab)[0].replace(".done", "/packages.txt")) as f:
        installed = f.read()
    assert installed.startswith("# python %d.%d." % sys.version_info[:2]), installed
    assert "tinymath==1.0" in installed and "tinyplus @ file://./src-0" in installed, installed
    equal(sorted(os.listdir(lab.path("project/lib"))),
          ["backend.py", "pyproject.toml", "tinyplus.py"], "pip wrote nothing there")
    lab.write("project/train.py", TRAIN.replace("tinyplus.more", "-tinyplus.more"))
    lab.winnow("run", "--new", sweep)
    equal(lab.json("best", "last")["value"], -1.5)
    equal(len(kept(lab)), 1)
    assert "pip install" not in lab.winnow("logs", "last/0").out


def the_example(lab):
    """Two entry points of one project share an environment."""
    shutil.copytree(repo("examples", "mlflow-digits"), lab.path("digits"))
    for name in "sweep", "neighbours":
        text = lab.read(f"digits/{name}.yaml").replace("trials: 30", "trials: 2")
        text = text.replace("k:     {int: [1, 5]}", "k:     [3]").replace("[1, 2, 4]", "[2]")
        lab.winnow("run", lab.write(f"digits/{name}.yaml", text))
        assert lab.json("best", "last")["value"] > 0.5
    equal(len(kept(lab)), 1)


def no_such_interpreter(lab):
    """It is named with those that are there; one trial tells, and the sweep pauses."""
    write_project(lab, "3.99")
    build_wheel(lab)
    result = lab.winnow("run", lab.write("sweep.yaml", SWEEP), "--slots", "4", status=1)
    here = "%d.%d" % sys.version_info[:2]
    assert "asks for python 3.99, but only" in result.err and here in result.err, result
    equal(lab.counts()["failed"], 1)
    equal(lab.state(), "paused")


def bad_files(lab):
    """Mistakes are found before anything starts, with their place."""
    write_project(lab, "3")
    sweep = lab.write("sweep.yaml", SWEEP)
    lab.fails("plan", sweep, says=["no folder '../wheels'", "more.txt"])
    lab.write("project/env/requirements.txt", "-r nowhere.txt\n")
    lab.fails("run", sweep, says="nowhere.txt")
    lab.write("project/env/python_env.yaml", "pyhton: 3\n")
    lab.fails("run", sweep, says=["python_env.yaml:1:1", "did you mean 'python'?"])
    os.remove(lab.path("project/env/python_env.yaml"))
    lab.fails("run", sweep, says="python_env.yaml")
    assert not os.path.exists(lab.home)


main(no_such_interpreter, bad_files, wheels_and_sources, the_example)

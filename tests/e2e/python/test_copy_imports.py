# SPDX-License-Identifier: Apache-2.0
"""A trial in a working copy imports the project's packages from that copy."""
import glob
import os
import subprocess
import sys

from lab import Lab, equal, main

PACKAGES = {"by_variable": "one", "by_pth": "two", "by_finder": "three"}
FINDER = """import importlib.util, sys
class Finder:
    def find_spec(name, path=None, target=None):
        if name == "by_finder":
            return importlib.util.spec_from_file_location(name, %r)
sys.meta_path.append(Finder)
"""
TRAIN = """import os, library, by_variable.part, by_pth.part, by_finder.part
from sitecustomize import is_the_users
for package in by_variable, by_pth, by_finder:
    for module in package, package.part:
        assert module.__file__.startswith(os.path.dirname(os.getcwd()) + "/"), module
        with open(module.__file__, "a") as file:  # so the next trial needs another copy
            file.write("raise SystemExit(1)")
assert not library.__file__.startswith(os.environ["WINNOW_COPY"])
print("value=%d" % library.PID)
"""


def count_interpreters(lab: Lab, preload: str) -> int:
    """Runs four trials, with the environment and the home inside the project."""
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", lab.path(".venv")], check=True)
    site, = glob.glob(lab.path(".venv/lib/*/site-packages"))
    files = [lab.write(f"{directory}/{package}/{module}.py", "")
             for package, directory in PACKAGES.items() for module in ("__init__", "part")]
    os.symlink("one", lab.path("link"))
    lab.write("one/sitecustomize.py", "is_the_users = True")
    lab.write(f"{site}/library.py", "import os; PID = os.getpid()")
    lab.write(f"{site}/editable_finder.py", FINDER % lab.path("three/by_finder/__init__.py"))
    lab.write(f"{site}/own.pth", f"{lab.path('two')}\nimport editable_finder\n")
    lab.write("src/train.py", TRAIN)
    lab.write("src/s.yaml", f"""sweep: 1
name: s
command: {lab.path(".venv/bin/python")} train.py {{x}}
objective: {{metric: value}}
space: {{x: [1, 2, 3, 4]}}
search: {{sampler: grid}}
project: {{path: .., workdir: src, copy: true}}
run: {{preload: {preload}}}
""")
    lab.winnow("run", "src/s.yaml", "--slots", "1", "--http", "none",
               env={"PYTHONPATH": lab.path("link")})
    equal(lab.counts()["finished"], 4)
    equal({lab.read(file) for file in files}, {""})
    return len({trial["value"] for trial in lab.json("trials", "s")})


def new_interpreters(lab: Lab) -> None:
    equal(count_interpreters(lab, "false"), 4)


def preloaded(lab: Lab) -> None:
    equal(count_interpreters(lab, "true"), 2, "the first trial and one waiting process")


main(new_interpreters, preloaded)

# SPDX-License-Identifier: Apache-2.0
"""Interrupts and resumes Optuna scripts, and compares them with uninterrupted runs."""
import shutil
import subprocess
import textwrap
from pathlib import Path

from lab import equal
from optuna_runner import HEAD, PYTHON

# Under plain Optuna, nothing happens. SIGINT lets the trial finish, and SIGKILL does not.
INTERRUPT = """
def interrupt(name, number=2):
    if "WINNOW_TRIAL" in os.environ and not os.path.exists(f"../{name}"):
        os.mkdir(f"../{name}")
        if number == 9: os.kill(os.getppid(), 9)
        os.kill(os.getpid(), number)
        time.sleep(0.5)
"""


def write(lab, script):
    lab.write("work/tune.py", HEAD + INTERRUPT + textwrap.dedent(script))


def tune(lab, *options, status=0):
    done = lab.start("optuna", "--http", "none", *options, PYTHON, "tune.py",
                     within=("env", "-C", lab.path("work")))
    found = done.wait()
    assert status in (None, found), (found, done.err())
    return found, done.out(), done.err()


def files(folder):
    return {str(path.relative_to(folder)): path.read_bytes() for path in Path(folder).rglob("*")
            if path.is_file() and path.suffix not in (".py", ".pyc", ".journal")}


def check_exact(lab, script, interruptions):
    write(lab, script)
    shutil.copytree(lab.path("work"), lab.path("plain"))
    plain = subprocess.run([PYTHON, "tune.py"], cwd=lab.path("plain"), check=True, text=True,
                           capture_output=True)
    for _ in range(interruptions):
        status, _, errors = tune(lab, status=None)
        assert status in (130, -9), (status, errors)
    equal(tune(lab)[1], plain.stdout)
    equal(files(lab.path("work")), files(lab.path("plain")))


def check_warning(lab, *says, status=0):
    """Resumes, and returns the script's output."""
    _, output, errors = tune(lab, status=status)
    warnings = [line for line in errors.splitlines() if "although" in line]
    assert len(warnings) == 1 and all(text in warnings[0] for text in says), errors
    return output


def check_stop(lab, *says):
    before = files(lab.path("work"))
    errors = tune(lab, status=2)[2]
    assert all(text in errors for text in (*says, "--new", "--study-only")), errors
    equal(files(lab.path("work")), before)

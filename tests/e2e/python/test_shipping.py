# SPDX-License-Identifier: Apache-2.0
"""`winnow with-python` gives any Python the packages that are embedded in the program."""

import glob
import json
import os
import sys

from lab import WINNOW, equal, main, repo

WHERE = (sys.executable, "-Bc", "import winnow; print(winnow.__path__[0], end='')")


def files(directory):
    found = {}
    for name in glob.glob("*/**/*.*", root_dir=directory, recursive=True):
        if "__pycache__" not in name:
            with open(os.path.join(directory, name), "rb") as file:
                found[name] = file.read()
    return found


def unpacked(lab, **env):
    return os.path.dirname(lab.winnow("with-python", *WHERE, env=env).out)


def concurrent_callers_get_all_files(lab):
    callers = [lab.start("with-python", *WHERE) for _ in range(4)]
    equal([caller.wait() for caller in callers], [0] * 4)
    [directory] = {os.path.dirname(caller.out()) for caller in callers}
    assert directory.startswith(lab.path("cache", "winnow")), directory
    assert files(directory) == files(repo("python")), "the copy differs from python/"


def only_damaged_files_are_written_again(lab):
    directory = unpacked(lab)
    intact = os.stat(f"{directory}/winnow/__init__.py").st_ino
    os.unlink(f"{directory}/winnow/_space.py")
    os.truncate(f"{directory}/winnow/_program.py", 100)
    equal(unpacked(lab), directory)
    assert files(directory) == files(repo("python")), "the copy was not repaired"
    equal(os.stat(f"{directory}/winnow/__init__.py").st_ino, intact)


def unusable_cache(lab):
    blocked = lab.write("file", "")
    private = lab.path(f"winnow-python-{os.geteuid()}")
    for cache in (blocked, lab.path("a:b"), ""):
        assert unpacked(lab, XDG_CACHE_HOME=cache, HOME="", TMPDIR=lab.folder).startswith(private)
    os.chmod(private, 0o777)
    lab.env.update(XDG_CACHE_HOME=blocked, TMPDIR=lab.folder)
    lab.fails("with-python", *WHERE, status=1, says=["XDG_CACHE_HOME", blocked])


def arguments_environment_and_status(lab):
    script = 'printf "%s\\n" "$PYTHONPATH" "$WINNOW_PROGRAM" "$@"; exit 7'
    directory = unpacked(lab)
    for given, expected in (("", directory), ("/mine", directory + ":/mine")):
        result = lab.winnow("with-python", "sh", "-c", script, "sh", "--help", "a b", status=7,
                            env={"PYTHONPATH": given})
        equal(result.out.splitlines(), [expected, os.path.realpath(WINNOW), "--help", "a b"])
    lab.fails("with-python", "no-such-python", says="cannot run 'no-such-python'")
    lab.fails("with-python", says="usage")


def remote_trials_choose_their_module(lab):
    lab.write("installed/winnow/__init__.py", "")
    _, endpoint = lab.coordinator()
    lab.start("agent", "--connect", endpoint, "--work-dir", lab.path("agent"),
              env={"XDG_CACHE_HOME": lab.path("cache", "remote"),
                   "PYTHONPATH": lab.path("installed")})
    python = [sys.executable, "-Bc", "import winnow; print('value=1'); print(winnow.__file__)"]
    for name, start, place in (("shipped", ["winnow", "with-python"], lab.path("cache", "remote")),
                               ("ordinary", [], lab.path("installed"))):
        sweep = lab.write(f"project/{name}.yaml", json.dumps({
            "sweep": 1, "name": name, "command": start + python, "space": {"x": {"int": [1, 2]}},
            "objective": {"metric": "value", "goal": "max"}, "budget": {"trials": 1}}))
        lab.winnow("submit", sweep, "--follow")
        log = lab.winnow("logs", f"{name}/0").out
        assert place in log, log


main(concurrent_callers_get_all_files, only_damaged_files_are_written_again, unusable_cache,
     arguments_environment_and_status, remote_trials_choose_their_module)

# SPDX-License-Identifier: Apache-2.0
"""Stores of every released schema: the real program takes each of them, and what the
file beside it says holds (tests/fixtures/stores/README.md)."""

import glob
import json
import os
import shutil
import sqlite3
import subprocess

from lab import equal, main, repo, wait_for

STORES = repo("tests", "fixtures", "stores")


def check(got, expected, where):
    """Objects may have more members than expected; nothing else may differ."""
    if isinstance(expected, dict):
        assert isinstance(got, dict), f"{where}: {got!r}"
        for key, value in expected.items():
            check(got.get(key), value, f"{where}.{key}")
    elif isinstance(expected, list):
        assert isinstance(got, list) and len(got) == len(expected), f"{where}: {got!r}"
        for i, value in enumerate(expected):
            check(got[i], value, f"{where}[{i}]")
    else:
        equal(got, expected, where)


def check_all(lab, name, answers):
    for answer in answers:
        check(lab.json(*answer["ask"]), answer["is"], f"{name}: {' '.join(answer['ask'])}")


def schema(path):
    with sqlite3.connect(f"file:{path}?mode=ro&immutable=1", uri=True) as store:
        return store.execute("PRAGMA user_version").fetchone()[0]


def fixtures(folder):
    """(name, expectations) of each store; one without expectations is a mistake."""
    for name in sorted(os.listdir(os.path.join(STORES, folder))):
        if name.endswith(".db"):
            with open(os.path.join(STORES, folder, name[:-3] + ".json")) as text:
                yield os.path.join(folder, name), json.load(text)


def take(lab, name):
    """A fresh home with this store in it."""
    lab.home = lab.env["WINNOW_HOME"] = lab.path(name + ".home")
    os.makedirs(lab.home)
    shutil.copy(os.path.join(STORES, name), os.path.join(lab.home, "store.db"))


def valid(lab):
    lab.spoiled = True  # the text of v1.db is no sweep file; the others are checked here
    for name, expected in fixtures("valid"):
        take(lab, name)
        # Whoever holds the home first brings its schema up to date.
        coordinator, endpoint = lab.coordinator("tcp://127.0.0.1:*", "--lease", "1s")
        check_all(lab, name, expected["holds"])
        if "resumes" in expected:
            agent = lab.agent(endpoint, name, "--slots", "2")
            wait_for(f"{name} to end", lambda: lab.state(expected["resumes"]) == "finished")
            check_all(lab, name, expected["then"])
            lab.winnow("replay", expected["resumes"], "--check")
            equal(agent.end(), 0)
        equal(coordinator.end(), 0)
        if "resumes" in expected or "nested" in name:
            lab.winnow("doctor")


def every_schema(lab):
    """Each version before ours has a store that is resumed."""
    ours = lab.json("version")["store"]
    resumed = {schema(os.path.join(STORES, name)) for name, expected in fixtures("valid")
               if "resumes" in expected}
    missing = set(range(1, max(ours, 2))) - resumed
    assert not missing, f"no store of schema {sorted(missing)} that is resumed"


def content(home):
    with open(os.path.join(home, "store.db"), "rb") as store:
        return store.read()


def copies(lab):
    return glob.glob(lab.path("cache/winnow/homes/*/*"))


def reading_changes_nothing(lab):
    lab.spoiled = True
    lab.env["XDG_CACHE_HOME"] = lab.path("cache")
    for name, expected in fixtures("valid"):
        take(lab, name)
        before = content(lab.home)
        lab.json("ls")
        if "resumes" in expected:
            sweep = expected["resumes"]
            for command in (["trials", sweep], ["explain", sweep], ["gc", "--dry-run"],
                            ["edit", sweep, "--set", "run.grace=9s", "--dry-run"]):
                assert "migrated" not in lab.winnow(*command).err
        assert content(lab.home) == before, name
    equal(len(copies(lab)), len(list(fixtures("valid"))))
    equal({os.stat(copy).st_mode & 0o777 for copy in copies(lab)}, {0o600})


def copy_follows_the_home(lab):
    lab.spoiled = True
    lab.env["XDG_CACHE_HOME"] = lab.path("cache")
    take(lab, os.path.join("valid", "v7-cut.db"))
    path = os.path.join(lab.home, "store.db")
    os.utime(path, (0, 0))
    lab.json("ls")
    first = [(copy, os.stat(copy).st_mtime_ns) for copy in copies(lab)]
    lab.json("ls")
    equal([(copy, os.stat(copy).st_mtime_ns) for copy in copies(lab)], first)

    older_program = sqlite3.connect(path, isolation_level=None)
    older_program.execute("PRAGMA journal_mode = WAL")
    for name in "one", "two":
        older_program.execute("UPDATE sweeps SET name = ?", [name])
        equal([sweep["name"] for sweep in lab.json("ls")], [name])
    equal(len(copies(lab)), 1)
    lab.write("cache/winnow/.limit", "1000")
    older_program.execute("UPDATE sweeps SET name = 'cut'")
    older_program.close()
    equal(len(lab.json("trials", "cut")), 12)
    equal(copies(lab), [])

    os.unlink(lab.path("cache/winnow/.limit"))
    lab.json("ls")
    equal(len(copies(lab)), 1)
    assert "from store schema 7" in lab.winnow("pause", "cut").err
    equal(copies(lab), [])
    equal(schema(path), lab.json("version")["store"])


def read_only_homes(lab):
    """With and without a write-ahead log, and without a usable cache."""
    lab.spoiled = True
    take(lab, os.path.join("valid", "v7-cut.db"))
    homes = [lab.path(name) for name in ("old backup?", "old with log", "new backup")]
    writer = sqlite3.connect(os.path.join(lab.home, "store.db"), isolation_level=None)
    writer.execute("PRAGMA journal_mode = WAL")
    writer.execute("UPDATE sweeps SET name = 'renamed'")
    lab.winnow("backup", homes[0], "--keep-going")
    shutil.copytree(lab.home, homes[1], ignore=shutil.ignore_patterns("*-shm"))
    writer.close()
    lab.winnow("gc")
    lab.winnow("backup", homes[2], "--keep-going")
    lab.env["XDG_CACHE_HOME"] = os.path.join(homes[0], "unwritable")
    subprocess.run(["chmod", "-R", "a-w", *homes], check=True)
    try:
        for home in homes:
            equal(len(lab.json("trials", "renamed", "--home", home)), 12)
    finally:
        subprocess.run(["chmod", "-R", "u+w", *homes], check=True)


def invalid(lab):
    lab.spoiled = True
    for name, expected in fixtures("invalid"):
        take(lab, name)
        before = open(os.path.join(lab.home, "store.db"), "rb").read()
        lab.fails("coordinator", "--listen", "tcp://127.0.0.1:*", status=1,
                  says=expected["refused"])
        lab.fails("ls", status=1, says=expected["refused"])
        assert open(os.path.join(lab.home, "store.db"), "rb").read() == before


main(valid, every_schema, reading_changes_nothing, copy_follows_the_home, read_only_homes,
     invalid)

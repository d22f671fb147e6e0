# SPDX-License-Identifier: Apache-2.0
"""A home is copied while a sweep runs in it, and the sweep goes on from the copy."""

import contextlib
import glob
import json
import os
import shutil
import sqlite3

from lab import equal, main, repo, wait_for

SWEEP = """sweep: 1
name: s
command: [sh, -c, "echo begins; sleep 0.4; echo loss={x}; echo {x} > made.txt"]
artifacts: [made.txt]
objective: {metric: loss}
space: {x: {int: [1, 12]}}
search: {sampler: grid}
"""


def finished(lab, env=None):
    return [t["number"] for t in lab.json("trials", env=env) if t["state"] == "finished"]


def await_files(lab, trials):
    wait_for(f"{trials} results", lambda: len(finished(lab)) == trials)
    for number in range(trials):
        wait_for("a file", lambda: [file["state"] for file in lab.json("artifacts", f"s/{number}")]
                 == ["here"])


def goes_on(lab):
    """Also with the agent that the old coordinator had."""
    coordinator, endpoint = lab.coordinator()
    agent = lab.agent(endpoint, "a", "--slots", "2")
    held = f"until [ {{x}} -lt 9 -o -e {lab.path('go')} ]; do sleep 0.1; done; sleep"
    lab.winnow("submit", lab.write("s.yaml", SWEEP.replace("sleep", held)))
    await_files(lab, 8)  # a backup lacks those that are on their way
    copy = lab.path("copy")
    lab.winnow("backup", copy + "/")
    lab.write("go", "")
    done = finished(lab, {"WINNOW_HOME": copy})
    assert 3 <= len(done) < 12, done
    wait_for("more results", lambda: len(finished(lab)) > len(done) + 1)
    coordinator.kill()

    lab.home = lab.env["WINNOW_HOME"] = copy
    lab.start("coordinator", "--listen", endpoint, "--http", "none")
    await_files(lab, 12)
    assert agent.alive()
    equal([t["attempts"] for t in lab.json("trials") if t["number"] in done], [1] * len(done))
    for number in range(12):
        made = lab.winnow("artifacts", f"s/{number}", "made.txt", "--to", "-").out
        equal(made, f"{number + 1}\n")
    lab.winnow("replay", "s", "--check")


def held_by_nobody(lab):
    lab.winnow("run", lab.write("s.yaml", SWEEP.replace("12", "2")), "--http", "none")
    lab.winnow("backup", lab.path("copy"))
    for name in ("store.db", "artifacts", "blobs"):
        assert os.path.exists(lab.path("copy", name)), name
    equal(lab.json("trials", env={"WINNOW_HOME": lab.path("copy")}), lab.json("trials"))
    lab.fails("backup", lab.path("copy"), status=None, says="choose a new directory")
    lab.fails("backup", "--home", lab.path("none"), lab.path("other"),
              status=None, says="no winnow home")
    assert not os.path.exists(lab.path("other.part"))


def blobs(home, directory):
    return sorted(glob.glob(os.path.join(home, directory, "??", "?" * 64)))


def overwrite(path, offset, data):
    os.chmod(path, 0o600)
    with open(path, "r+b") as file:
        file.seek(offset)
        file.write(data)


def finished_home(lab):
    lab.winnow("run", lab.write("s.yaml", SWEEP.replace("12", "2").replace("0.4", "0")),
               "--http", "none", "--slots", "1")


def artifacts_check(lab):
    rows = json.loads(lab.winnow("doctor", "-o", "json", status=None).out)
    return next(row for row in rows if row["check"] == "artifacts")


def refused(lab, *says):
    result = lab.winnow("backup", "copy", status=1)
    assert all(text in result.err for text in says), result
    assert not os.path.exists(lab.path("copy")) and not os.path.exists(lab.path("copy.part"))


def damaged_database(lab):
    finished_home(lab)
    lab.spoiled = True
    path = os.path.join(lab.home, "store.db")
    with contextlib.closing(sqlite3.connect(path)) as db:
        (size,), = db.execute("PRAGMA page_size")
        (page,), = db.execute("SELECT rootpage FROM sqlite_master WHERE name = 'events'")
    overwrite(path, (page - 1) * size, bytes(size))
    refused(lab, "database: ", "is damaged and was not saved")
    overwrite(path, 100, bytes(size - 100))
    refused(lab, f"'{path}' is damaged")


def damaged_files(lab):
    finished_home(lab)
    equal(artifacts_check(lab)["status"], "ok")
    assert "verified the database and 3 files" in lab.winnow("backup", "good").err
    equal([name for name in os.listdir(lab.path("good")) if "lock" in name or ".db-" in name], [])
    one = next(path for path in blobs(lab.home, "artifacts") if lab.read(path) == "1\n")
    package, = blobs(lab.home, "blobs")
    for path, name in (one, "s/0 made.txt"), (package, "project of s"):
        for spoil, word in (lambda: overwrite(path, 0, b"?"), "damaged"), \
                           (lambda: os.remove(path), "missing"):
            spoil()
            refused(lab, f"1 file is {word}", name)
            check = artifacts_check(lab)
            equal(check["status"], "fail")
            assert word in check["detail"] and name in check["detail"], check
        shutil.copy(path.replace(lab.home, lab.path("good")), path)
    os.remove(one)
    assert "warning: 1 file is missing" in lab.winnow("backup", "copy", "--keep-going").err
    equal(lab.winnow("artifacts", "s/1", "made.txt", "--to", "-", "--home", "copy").out, "2\n")


def upload_under_way(lab):
    """The store names a file before its bytes arrive; that is no damage."""
    finished_home(lab)
    path = blobs(lab.home, "artifacts")[0]
    os.rename(path, path + ".part")
    assert "may still deliver" in lab.winnow("backup", "copy").err
    equal(artifacts_check(lab)["status"], "warn")


def file_not_received(lab):
    """No coordinator holds the copy, yet doctor judges it as the backup did."""
    finished_home(lab)
    lab.coordinator()
    path = blobs(lab.home, "artifacts")[0]
    os.rename(path, lab.path("aside"))
    assert "has not received yet" in lab.winnow("backup", "copy").err
    os.rename(lab.path("aside"), path)
    assert "missing so far" in lab.winnow("doctor", "--home", "copy", "-o", "json").out
    assert "had not arrived" in lab.winnow("artifacts", "s", "--home", "copy", "-o", "json").out


def files_removed_meanwhile(lab):
    """Each trial is the best so far, so it removes the file of the one before."""
    _, endpoint = lab.coordinator()
    lab.agent(endpoint, "a", "--slots", "2")
    text = SWEEP.replace("0.4", "0").replace("12", "100").replace("loss={x}", "loss=-{x}")
    lab.winnow("submit", lab.write("s.yaml", text.replace(
        "[made.txt]", "[{path: made.txt, keep: best 1}]")))
    for number in range(10):
        assert "gone" not in lab.winnow("backup", f"copy{number}").err
    for number in range(10):
        lab.winnow("doctor", "--home", f"copy{number}")
    wait_for("the sweep's end", lambda: lab.state() == "finished")


def database_deleted(lab):
    finished_home(lab)
    lab.spoiled = True
    os.remove(os.path.join(lab.home, "store.db"))
    assert "store.db is missing" in lab.winnow("doctor", "-o", "json", status=1).out


def older_schema(lab):
    """A backup before an upgrade can still be read by the release that wrote the home."""
    lab.spoiled = True
    os.makedirs(lab.home)
    for fixture in sorted(glob.glob(repo("tests/fixtures/stores/valid/*.db"))):
        shutil.copyfile(fixture, os.path.join(lab.home, "store.db"))
        copy = lab.path(os.path.basename(fixture))
        assert "database:" not in lab.winnow("backup", copy, "--keep-going").err
        versions = set()
        for path in os.path.join(copy, "store.db"), fixture:
            with open(path, "rb") as file:
                versions.add(file.read(64)[60:])
        equal(len(versions), 1, fixture)


main(goes_on, held_by_nobody, damaged_database, damaged_files, upload_under_way, older_schema,
     file_not_received, files_removed_meanwhile, database_deleted)

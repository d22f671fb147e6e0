# SPDX-License-Identifier: Apache-2.0
"""A home is deleted, moved or replaced while it is in use. Its processes report that and exit,
create nothing, and leave the next home alone."""

import contextlib
import glob
import http.client
import os
import shutil
import signal
import sqlite3

from lab import equal, grid, main, process_alive, wait_for
from mlflow_http import Client, Refused

GONE = "was deleted, moved or replaced"
WAITS = "echo $$ >$TOP/pid; until [ -e $TOP/go ]; do sleep 0.05; done; echo value=1"


def run(lab, name):
    lab.winnow("run", lab.write(f"{name}.yaml", grid(name, 1, 2)), "-q", "--http", "none")


def finished(lab):
    return sorted(sweep["name"] for sweep in lab.json("ls") if sweep["state"] == "finished")


def enter(lab, project):
    lab.home = lab.env["WINNOW_HOME"] = lab.path(project, ".winnow")


def delete(lab):
    """In one step, so that nothing is written under the removal."""
    os.rename(lab.home, lab.path("removed"))
    shutil.rmtree(lab.path("removed"))


def empty(lab):
    os.mkdir(lab.path("removed"))
    for name in sorted(os.listdir(lab.home), key=lambda name: name != "lock"):
        os.rename(os.path.join(lab.home, name), lab.path("removed", name))
    shutil.rmtree(lab.path("removed"))


def restore(lab):
    os.rename(lab.home, lab.path("aside"))
    os.rename(lab.path("backup"), lab.home)


def start_waiting_sweep(lab):
    enter(lab, "project")
    sweep = lab.write("project/s.yaml", grid("waits", 1, 2, WAITS))
    command = lab.start("run", sweep, "--http", "none", "--slots", "1", env={"TOP": lab.folder})
    wait_for("the trial", lambda: lab.lines("pid"))
    return command


def ends_with_one_message(lab, command):
    equal(command.wait(), 1, command.err())
    equal(command.err().splitlines()[-1].count("no winnow home"), 0, command.err())
    assert "free some space" not in command.err(), command.err()
    equal(command.err().count(f"winnow: the home '{lab.home}' {GONE}"), 1, command.err())
    wait_for("the trial's end", lambda: not process_alive(int(lab.read("pid"))))


def a_command_does_not_create_it_again(lab):
    command = start_waiting_sweep(lab)
    delete(lab)
    ends_with_one_message(lab, command)
    assert not os.path.exists(lab.home)


def a_command_leaves_an_emptied_home_empty(lab):
    command = start_waiting_sweep(lab)
    empty(lab)
    ends_with_one_message(lab, command)
    equal(os.listdir(lab.home), [])


def a_command_with_a_shared_home(lab):
    enter(lab, "project")
    run(lab, "first")
    lab.winnow("move-home")
    a_command_does_not_create_it_again(lab)


def a_moved_project_resumes(lab):
    command = start_waiting_sweep(lab)
    os.rename(lab.path("project"), lab.path("renamed"))
    ends_with_one_message(lab, command)
    enter(lab, "renamed")
    lab.write("go", "")
    lab.winnow("run", "renamed/s.yaml", "--http", "none", env={"TOP": lab.folder})
    equal(lab.counts()["finished"], 2)
    assert not os.path.exists(lab.path("project"))


def the_next_command_starts_its_own_coordinator(lab):
    for change, expected in (empty, ["new"]), (delete, ["new"]), (restore, ["new", "saved"]):
        shutil.rmtree(lab.home, ignore_errors=True)
        shutil.rmtree(lab.path("backup"), ignore_errors=True)
        run(lab, "saved")
        lab.winnow("backup", "backup")
        old, _ = lab.coordinator()
        change(lab)
        run(lab, "new")
        equal(old.wait(), 1)
        assert GONE in old.err() and "restart" not in old.err(), old.err()
        equal(finished(lab), expected, change.__name__)


def nothing_more_is_accepted(lab):
    coordinator, url = lab.tracking()
    client = Client(url)
    client.new_run()
    empty(lab)
    try:
        raise AssertionError(f"the run {client.new_run()} was accepted")
    except (Refused, OSError, http.client.HTTPException):
        equal(coordinator.wait(), 1)


def the_old_coordinator_leaves_the_new_files_alone(lab):
    old, _ = lab.coordinator()
    old.signal(signal.SIGSTOP)
    delete(lab)
    new, _ = lab.coordinator()
    run(lab, "new")
    old.signal(signal.SIGCONT)
    equal(old.wait(), 1)
    assert {"store.db-wal", "store.db-shm", "winnow.sock"} <= set(os.listdir(lab.home))
    new.kill()
    equal(finished(lab), ["new"])


def a_restored_database_gets_no_foreign_pages(lab):
    run(lab, "saved")
    lab.winnow("backup", "backup")
    old, _ = lab.coordinator()
    run(lab, "later")
    os.rename(lab.path("backup", "store.db"), os.path.join(lab.home, "store.db"))
    equal(old.wait(), 1)
    equal(finished(lab), ["saved"])


def an_agent_does_not_create_its_project_again(lab):
    _, endpoint = lab.coordinator()
    os.mkdir(lab.path("project"))
    agent = lab.start("agent", "--connect", endpoint, "--slots", "1", env={"TOP": lab.folder},
                      within=("env", "--chdir", "project"))
    lab.winnow("submit", lab.write("code/s.yaml", grid("s", 1, 1, WAITS, "project: {}\n")))
    wait_for("the trial", lambda: lab.lines("pid"))
    os.rename(lab.path("project"), lab.path("renamed"))
    equal(agent.wait(), 1)
    assert GONE in agent.err(), agent.err()
    assert not os.path.exists(lab.path("project"))
    equal(lab.counts()["failed"], 0)


def an_agent_leaves_its_directory_to_the_next(lab):
    _, endpoint = lab.coordinator()
    old = lab.agent(endpoint, "a")
    old.wait_err("connected to")
    shutil.rmtree(lab.path("agents"))
    new = lab.agent(endpoint, "a")
    equal(old.wait(), 1)
    assert "was replaced" in old.err(), old.err()
    lab.winnow("submit", lab.write("s.yaml", grid("s", 1, 1)), "--follow")
    equal(new.end(), 0)


def the_advice_for_a_damaged_database_works(lab):
    run(lab, "saved")
    lab.winnow("backup", "backup")
    lab.write("home/store.db", "x" * 5000)
    lab.fails("ls", status=1, says=("move the home aside", "winnow backup", "start again"))
    restore(lab)
    run(lab, "new")
    equal(finished(lab), ["new", "saved"])


def models_outlive_their_database(lab):
    def save(name):
        script = f"printf {name} >$WINNOW_ARTIFACTS/model; echo value=1"
        return lab.winnow("run", lab.write("s.yaml", grid(name, 1, 1, script)), "--http", "none")

    def stored():
        return glob.glob(os.path.join(lab.home, "artifacts", "*", "*"))
    database = os.path.join(lab.home, "store.db")
    assert "was missing" not in save("a").err
    lab.winnow("backup", "backup")
    for name, warnings, change in (
            ("b", 1, os.remove), ("c", 1, lambda db: os.truncate(db, 0)),
            ("d", 0, lambda db: shutil.copy(lab.path("backup/store.db"), db))):
        change(database)
        equal(save(name).err.count("store.db was missing or empty"), warnings, name)
    equal(lab.json("gc")["files"], 0)  # they are new
    for path in stored():
        os.utime(path, (0, 0))
    equal((lab.json("gc", "--dry-run"), len(stored())), ({"files": 2, "bytes": 2}, 4))
    lab.winnow("gc")
    equal(sorted(lab.read(path) for path in stored()), ["a", "d"])


def the_database_file_is_complete_beside_a_reader(lab):
    run(lab, "first")
    with contextlib.closing(sqlite3.connect(f"file:{lab.home}/store.db?mode=ro", uri=True)) as db:
        db.execute("SELECT * FROM v_sweeps").fetchall()
        run(lab, "second")
    os.mkdir(lab.path("copy"))
    shutil.copy(os.path.join(lab.home, "store.db"), lab.path("copy"))
    equal([sweep["state"] for sweep in lab.json("ls", "--home", "copy")], ["finished"] * 2)


def advice_names_the_home(lab):
    start_waiting_sweep(lab).end()
    os.rename(lab.home, lab.path("aside"))
    assert "resume waits --home aside" in lab.winnow("ls", "--home", "aside").out


main(models_outlive_their_database, the_database_file_is_complete_beside_a_reader,
     advice_names_the_home,
     a_command_does_not_create_it_again, a_command_leaves_an_emptied_home_empty,
     a_command_with_a_shared_home, a_moved_project_resumes, nothing_more_is_accepted,
     the_next_command_starts_its_own_coordinator, the_old_coordinator_leaves_the_new_files_alone,
     a_restored_database_gets_no_foreign_pages, an_agent_does_not_create_its_project_again,
     an_agent_leaves_its_directory_to_the_next, the_advice_for_a_damaged_database_works)

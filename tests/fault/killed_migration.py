# SPDX-License-Identifier: Apache-2.0
"""A migration that is killed before any of its writes is completed by the next command."""

import contextlib
import os
import shutil
import signal
import sqlite3
import subprocess
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "lib"))
from faulty import Hold  # noqa: E402
from lab import equal, main, repo, wait_for  # noqa: E402

COMMAND = ("gc",)


def take(lab, fixture, name):
    lab.home = lab.env["WINNOW_HOME"] = lab.path(name)
    os.makedirs(lab.home)
    shutil.copy(repo("tests", "fixtures", "stores", "valid", fixture), f"{lab.home}/store.db")


def content(lab):
    queries = ("PRAGMA user_version", "PRAGMA integrity_check",
               "SELECT sweep, revision, text FROM sweep_revisions ORDER BY 1, 2",
               "SELECT id, state, value FROM runs ORDER BY 1", "SELECT count(*) FROM metrics")
    with contextlib.closing(sqlite3.connect(f"{lab.home}/store.db")) as db:
        return [db.execute(query).fetchall() for query in queries]


def is_killed(lab, write):
    """False if the command makes fewer writes."""
    hold = Hold(lab, "write", f"{lab.home}/store.db", write)
    with subprocess.Popen([os.environ["WINNOW_UNDER_TEST"], *COMMAND], env=lab.env | hold.env,
                          stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        wait_for("the write or the exit", lambda: hold.pid() or process.poll() is not None)
        if hold.pid() is None:
            return False
        os.kill(hold.pid(), signal.SIGKILL)
        hold.release()
    return True


def each_kill_leaves_a_home_that_migrates(lab):
    take(lab, "v6-cut.db", "undisturbed")
    lab.winnow(*COMMAND)
    expected, write = content(lab), 1
    while take(lab, "v6-cut.db", f"killed-{write}") or is_killed(lab, write):
        lab.winnow(*COMMAND)
        equal(content(lab), expected, f"after a kill before write {write}")
        write += 1 + write // 4
    assert write > 20, write


main(each_kill_leaves_a_home_that_migrates)

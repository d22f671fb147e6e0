# SPDX-License-Identifier: Apache-2.0
"""No process closes a database that SQLite has open in it. database_locks.c checks that."""

import json
import os
import sys
import urllib.request

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.join(HERE, "..", "lib")]
from lab import TIMEOUT_S, equal, grid, main, wait_for  # noqa: E402

TRIAL = "echo {y} >model; echo value={y}"


def checked(test):
    def wrapped(lab):
        lab.env |= {"LD_PRELOAD": os.environ["WINNOW_LOCKS_PRELOAD"],
                    "WINNOW_LOCKS_LOG": lab.path("locks.log")}
        try:
            test(lab)
        finally:
            equal([line for line in lab.lines("locks.log") if line.startswith("closed")], [])
        assert any(line.endswith("/store.db") for line in lab.lines("locks.log")), "not checked"
    wrapped.__name__ = test.__name__
    return wrapped


def run(lab, name):
    lab.winnow("run", lab.write("s.yaml", grid(name, 1, 2)), "-q", "--http", "none")


def request(url, body=None):
    data = json.dumps(body).encode() if body else None
    with urllib.request.urlopen(urllib.request.Request(
            url, data, {"Content-Type": "application/json"}), timeout=TIMEOUT_S) as response:
        return json.load(response)


def tag_in_the_page_between_sweeps(lab, names):
    run_id = lab.json("best", "first")["run_id"]
    ui = lab.start("ui", "--http", "127.0.0.1:0")
    url = ui.wait_out(r"http://[\d.]+:\d+").group()
    for name in names:
        request(url + "/api/winnow/v1/sweeps")
        request(url + "/api/2.0/mlflow/runs/set-tag", {"run_id": run_id, "key": name, "value": "1"})
        run(lab, name)
        wait_for(f"{name} in the page", lambda: name in [
            sweep["name"] for sweep in request(url + "/api/winnow/v1/sweeps")])
    equal(ui.end(), 0)


def maintain(lab, backup):
    for command in (["backup", backup], ["doctor"], ["gc"], ["rm", "second"],
                    ["replay", "first", "--check"]):
        lab.winnow(*command)


@checked
def a_local_and_a_shared_home(lab):
    run(lab, "first")
    tag_in_the_page_between_sweeps(lab, ["second", "third", "fourth"])
    maintain(lab, "local")
    lab.winnow("move-home")
    tag_in_the_page_between_sweeps(lab, ["second"])
    coordinator, _ = lab.coordinator()
    maintain(lab, "shared")
    equal(coordinator.end(), 0)


@checked
def a_backup_on_a_network_file_system(lab):
    """The first change converts it to a shared home, while the page reads it."""
    run(lab, "first")
    lab.winnow("backup", "copy")
    os.makedirs(lab.path("machines", "0"))
    lab.env["LD_PRELOAD"] += " " + os.environ["WINNOW_NFS_PRELOAD"]
    lab.env |= {"WINNOW_HOME": lab.path("copy"), "WINNOW_TEST_NFS": lab.path("copy"),
                "WINNOW_TEST_MACHINES": lab.path("machines/"), "TMPDIR": lab.path("machines", "0")}
    tag_in_the_page_between_sweeps(lab, ["second"])


@checked
def a_home_in_the_project(lab):
    for number, (home, project) in enumerate([("runs/lab", "{package: false}"),
                                              ("runs/lab", "{copy: true}"),
                                              (".", "{package: false}")]):
        more = f"project: {project}\nartifacts: ['**/*']\n"
        sweep = lab.write(f"p{number}/s.yaml", grid("s", 1, 2, TRIAL, more))
        env = {"WINNOW_HOME": lab.path(f"p{number}", home)}
        lab.winnow("run", sweep, "--http", "none", "--slots", "1", env=env)
        paths = {file["path"] for file in lab.json("artifacts", "s", env=env)}
        assert "model" in paths and not any("store.db" in path for path in paths), paths


main(a_local_and_a_shared_home, a_backup_on_a_network_file_system, a_home_in_the_project)

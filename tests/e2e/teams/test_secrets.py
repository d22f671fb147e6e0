#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Passwords in a config file, and private files, reach neither reports nor other users."""
import json
import os
import urllib.error
import urllib.request

from lab import TIMEOUT_S, equal, main, wait_for
from team_clients import OK, Team

SECRET = "made-up-4711"
TRAIN = """import json
import credentials
print("loss=%s" % json.load(open("config.json"))["lr"])
"""
SWEEP = """sweep: 1
name: s
experiment: e
command: python3 train.py
objective: {metric: loss}
config: {path: config.json, set: {label: "run-{trial}"}}
space: {lr: [1, 2, 3]}
search: {sampler: grid}
"""


def write_config_project(lab):
    lab.write("p/train.py", TRAIN)
    lab.write("p/config.json", json.dumps({"lr": 0, "label": "", "db": {"password": SECRET}}))
    lab.write("p/credentials.py", f"PASSWORD = {SECRET!r}\n")
    return lab.write("p/s.yaml", SWEEP)


def get(team, user, path):
    request = urllib.request.Request(team.url + path,
                                     headers={"Authorization": "Bearer " + team.tokens[user]})
    try:
        with urllib.request.urlopen(request, timeout=TIMEOUT_S) as response:
            return response.read().decode()
    except urllib.error.HTTPError as error:
        return error.read().decode()


def as_user(team, user, *args, status=0):
    return team.lab.winnow(*args, "--connect", team.endpoint, "--key", team.keys[user],
                           status=status, env={"WINNOW_HOME": team.lab.path("unused")})


def test_config_values_are_for_editors(lab):
    lab.winnow("run", write_config_project(lab), "--http", "none")
    trial, sweep = lab.json("show", "s/0"), lab.json("show", "s")
    run = trial["run_id"]
    files = {row["path"]: row["hash"] for row in lab.json("artifacts", "s/0")}
    team = Team(lab)
    team.add_user("editor")
    reader = team.add_user("reader")
    team.grant("editor", "EDIT", "experiment:e")
    team.grant("reader", "EDIT", "experiment:Default")
    lab.winnow("grant", "reader", "RUN")

    for path in (f"/api/winnow/v1/runs/{run}/setup",
                 f"/get-artifact?run_id={run}&path=config/config.json"):
        assert SECRET in get(team, "editor", path), path
        assert SECRET not in get(team, "reader", path), path
    equal(reader.ask("setup", run=run)["config"], {"label": "run-0"})
    assert SECRET in team.owner.ask("code_file", run=run, path="credentials.py")["text"]
    equal(reader.ask("code_file", run=run, path="credentials.py"), {})
    assert "json.load" in reader.ask("code_file", run=run, path="train.py")["text"]
    for content in files["config/config.json"], sweep["project"]:
        assert reader.send("artifact_bytes", {"hash": content, "offset": 0, "limit": 99})[0] != OK

    # A model version would share the files with the model's readers.
    reader.track("MODEL_CREATE", name="m")
    reader.track("VERSION_CREATE", name="m", source=f"runs:/{run}/", run_id=run)
    assert reader.send("artifact_bytes", {"hash": files["config/config.json"], "offset": 0,
                                          "limit": 99})[0] != OK

    result = lab.winnow("report", "s", "-o", "report.html", status=None)
    if "without its web page" not in result.err:
        with open(lab.path("report.html"), encoding="utf-8") as file:
            report = file.read()
        assert '"label":"run-0"' in report and SECRET not in report
    equal(team.owner.ask("setup", run=run, only_differing=True)["config"], {"label": "run-0"})


def write_private_project(lab):
    lab.write("p/.ssh/key", SECRET)
    lab.write("p/.settings/plain", "")
    lab.write("p/.aws/credentials", SECRET)
    os.chmod(lab.path("p/.aws"), 0o700)
    os.chmod(lab.path("p/.ssh"), 0o700)
    os.chmod(lab.path("p/.settings"), 0o755)
    return lab.write("p/s.yaml", """sweep: 1
name: s
command: [sh, -c, 'echo loss=$(wc -c <.ssh/key) {x}']
objective: {metric: loss}
space: {x: [1]}
search: {sampler: grid}
keep_files: true
""")


def test_closed_hidden_directories_are_not_stored(lab):
    lab.winnow("run", write_private_project(lab), "--http", "none")
    equal(lab.json("best", "s")["value"], len(SECRET))
    equal([row["path"] for row in lab.json("project", "s")],
          [".settings/", ".settings/plain", "s.yaml"])


def test_private_files_of_a_package_are_for_its_owner(lab):
    file = write_private_project(lab)
    team = Team(lab)
    team.add_user("alice")
    bob = team.add_user("bob")
    team.grant("everybody", "EDIT")
    lab.winnow("grant", "everybody", "RUN")
    lab.winnow("run", lab.write("first.yaml", "sweep: 1\nname: first\nexperiment: s\n"
                                "command: echo loss={x}\nobjective: {metric: loss}\n"
                                "space: {x: [1]}\nsearch: {sampler: grid}\n"
                                "project: {package: false}\n"), "--http", "none")
    assert "'.ssh/key'" in as_user(team, "alice", "submit", file).err
    lab.agent(team.endpoint, "node", "--key", team.keys["alice"])
    wait_for("the end", lambda: lab.state("s") == "finished")
    sweep = lab.json("show", "s")

    listed = as_user(team, "alice", "project", "s").out
    assert ".ssh/key" in listed and ".aws" not in listed, listed
    assert "private files" in as_user(team, "bob", "project", "s", status=1).err
    assert bob.send("reproduce", {"sweep": sweep["id"], "trial": 0})[0] != OK
    assert bob.send("submit", {"text": sweep["text"], "directory": lab.folder,
                               "project": sweep["project"]})[0] != OK

    # Whoever has the same files can still submit them.
    as_user(team, "bob", "submit", file)


if __name__ == "__main__":
    main(test_config_values_are_for_editors, test_closed_hidden_directories_are_not_stored,
         test_private_files_of_a_package_are_for_its_owner)

# SPDX-License-Identifier: Apache-2.0
"""Joined keys, users' own agents, the rights of trials, shared GPUs and secrets."""

import glob
import json
import os
import re
import sys

from lab import equal, main, wait_for
from mlflow_http import Client

SECRET = "hf_0123456789abcdef"
# Calls the agent's MLflow server as a trial does, and prints the status.
CALL = """
import json, os, urllib.error, urllib.request
def call(method, path, **body):
    request = urllib.request.Request(
        os.environ["MLFLOW_TRACKING_URI"] + "/api/2.0/mlflow/" + path, json.dumps(body).encode(),
        {"Authorization": "Bearer " + os.environ["MLFLOW_TRACKING_TOKEN"],
         "Content-Type": "application/json"}, method=method)
    try:
        print(path, urllib.request.urlopen(request).status)
    except urllib.error.HTTPError as error:
        print(path, error.code)
"""


def sweep(lab, name, command, more="", trials=1, folder="."):
    return lab.write(f"{folder}/{name}.yaml", f"""sweep: 1
name: {name}
command: {json.dumps(command)}
objective: {{metric: x}}  # reads WINNOW_PARAMS
space: {{a: {{float: [1, 9]}}}}
budget: {{trials: {trials}}}
{more}""")


def join(lab, endpoint, name, *invite):
    address = endpoint.removeprefix("tcp://")
    token = lab.winnow("invite", "--address", address, *invite).out.split()[-1]
    agent = lab.start("agent", "--join", token, "--work-dir", lab.path(name), "--slots", "1")
    agent.wait_err("connected to")
    return agent


def reasons(lab, name):
    return [reason["code"] for reason in lab.json("explain", name)["now"]["reasons"]]


def test_a_joined_key_only_works_as_an_agent(lab):
    lab.winnow("keygen", "first")
    _, endpoint = lab.coordinator()
    join(lab, endpoint, "node")
    path = sweep(lab, "s", ["sh", "-c", "echo x={a}"], folder="project")
    lab.winnow("submit", path, "--follow")
    remote = ("--connect", endpoint, "--key", glob.glob(lab.path("node", "*.key"))[0])
    for command in (("rm", "s"), ("ls",), ("submit", path, "--new"), ("models",), ("invite",)):
        result = lab.winnow(*command, *remote, status=None)
        assert result.status != 0 and "agent" in result.err, str(result)
    equal(len(lab.json("ls")), 1)


def test_own_agents_and_rights_of_trials(lab):
    keys = {}
    for name in ("alice", "bob"):
        lab.winnow("users", "add", name)
        lab.winnow("keygen", name)
        keys[name] = lab.path("home", "keys", name + ".key")
    lab.winnow("grant", "everybody", "RUN")
    lab.winnow("grant", "everybody", "EDIT", "experiment:Default")
    _, endpoint = lab.coordinator()
    alice, bob = (("--connect", endpoint, "--key", keys[name]) for name in ("alice", "bob"))
    assert "admin" in lab.winnow("invite", "--user", "alice", *bob, status=None).err
    assert "carol" in lab.winnow("invite", "--user", "carol", status=None).err
    join(lab, endpoint, "of-alice", *alice)
    lab.write("project/train.py", CALL + """
call("POST", "registered-models/create", name=os.environ["WINNOW_SWEEP"])
call("DELETE", "registered-models/delete", name=os.environ["WINNOW_SWEEP"])
print("x=1")
""")
    command = [sys.executable, "train.py", "{a}"]
    lab.winnow("submit", sweep(lab, "b", command, folder="project"), *bob)
    lab.winnow("submit", sweep(lab, "a", command, folder="project"), "--follow", *alice)
    equal(re.findall(r"(\w+) (\d+)$", lab.winnow("logs", "a/0").out, re.M),
          [("create", "200"), ("delete", "403")])
    assert "other_user" in reasons(lab, "b")
    equal(lab.counts("b")["finished"], 0)
    join(lab, endpoint, "of-bob", "--user", "bob")
    wait_for("Bob's sweep", lambda: lab.state("b") == "finished")


def test_agents_do_not_change_users(lab):
    lab.winnow("users", "add", "alice")
    lab.winnow("keygen", "alice")
    lab.winnow("grant", "alice", "RUN")
    lab.winnow("grant", "alice", "EDIT", "experiment:Default")
    coordinator, endpoint = lab.coordinator()
    alice = ("--connect", endpoint, "--key", lab.path("home", "keys", "alice.key"))
    invite = ("invite", "--address", endpoint.removeprefix("tcp://"))
    token = lab.winnow(*invite).out.split()[-1]
    agent = lab.start("agent", "--work-dir", lab.path("node"), env={"WINNOW_JOIN": token})
    path = sweep(lab, "env", ["sh", "-c", "env; echo x={a}"], folder="project")
    lab.winnow("submit", path, "--follow", *alice)
    assert token not in lab.winnow("logs", "env/0").out
    agent.end()
    lab.fails("agent", "--join", lab.winnow(*invite, *alice).out.split()[-1], "--work-dir",
              lab.path("node"), status=1, says="pass a new --work-dir")
    join(lab, endpoint, "node").end()
    command = ["sh", "-c", "echo x={a}"]
    lab.winnow("submit", sweep(lab, "hers", command, folder="project"), *alice)
    coordinator.end()
    lab.winnow("run", sweep(lab, "mine", command, trials=3, folder="project"), "--http", "none")
    equal((lab.counts("mine")["finished"], lab.counts("hers")["finished"]), (3, 0))
    lab.fails("resume", "hers", "--http", "none", status=1, says="belongs to 'alice'")


def test_trials_lack_the_groups_of_a_proxy(lab):
    lab.winnow("users", "add", "eve")
    lab.winnow("users", "add", "bob", "--groups", "leads")
    lab.winnow("grant", "@leads", "RUN")
    lab.winnow("grant", "@leads", "EDIT", "experiment:Default")
    secret = lab.write("secret", SECRET)
    os.chmod(secret, 0o600)
    _, url = lab.tracking("--http-user-header", "X-User", "--http-groups-header", "X-Groups",
                          "--http-proxy-secret-file", secret)
    headers = {"X-Winnow-Proxy-Secret": SECRET, "X-User": "eve", "X-Groups": "leads",
               "Content-Type": "application/json"}
    sweep(lab, "s", ["echo", "{a}"])
    body = json.dumps({"text": lab.read("s.yaml"), "directory": lab.folder})
    status, text, _ = Client(url).raw("POST", "/api/winnow/v1/sweeps", body, headers)
    assert status == 403 and "do not apply to trials" in str(text), (status, text)
    lab.winnow("grant", "eve", "EDIT", "experiment:Default")
    status, text, _ = Client(url).raw("POST", "/api/winnow/v1/sweeps", body, headers)
    assert status < 300, (status, text)


def test_agents_share_gpus(lab):
    _, endpoint = lab.coordinator()
    script = "echo $CUDA_VISIBLE_DEVICES >>used; exec sleep 600 # {a}"
    more = "project: {package: false}\nrun: {resources: {gpus: 1}}\n"
    lab.winnow("submit", sweep(lab, "g", ["sh", "-c", script], more, trials=3))
    agents = []
    for count in (1, 2):
        agents.append(lab.agent(endpoint, f"a{count}", "--slots", "1", "--gpus", "0,1"))
        wait_for("a trial", lambda: len(lab.lines("used")) == count)
    lab.agent(endpoint, "a3", "--slots", "1", "--gpus", "0,1").wait_err("waiting for GPUs")
    equal(lab.lines("used"), ["0", "1"])
    agents[1].kill()
    wait_for("the released GPU", lambda: lab.lines("used") == ["0", "1", "1"])


def test_secrets_stay_on_the_agent(lab):
    coordinator, endpoint = lab.coordinator()
    lab.agent(endpoint, "without").wait_err("connected to")
    lab.write("project/train.py", CALL + """
secret = os.environ["HF_TOKEN"]
call("POST", "runs/log-parameter", run_id=os.environ["MLFLOW_RUN_ID"], key="p", value=secret)
call("POST", "registered-models/create", name="m", description=secret)
for letter in "token " + secret + "\\n":
    os.write(1, letter.encode())
raise ValueError("bad token " + secret)
""")
    more = "secrets: [HF_TOKEN]\non_log: [{match: 'token (?<seen>.*)', do: tag}]\n"
    lab.winnow("submit", sweep(lab, "s", [sys.executable, "train.py", "{a}"], more,
                               folder="project"))
    assert "secrets" in reasons(lab, "s")
    lab.start("agent", "--connect", endpoint, "--work-dir", "with", env={"HF_TOKEN": SECRET})
    wait_for("the failure", lambda: lab.counts("s")["failed"] >= 1)
    wait_for("the log", lambda: "ValueError: bad token ***" in lab.winnow("logs", "s/0").out)
    log = lab.winnow("logs", "s/0").out
    assert "\ntoken ***\n" in log and log.count(" 200\n") == 2, log
    coordinator.end()
    for path in glob.glob(lab.path("home", "**"), recursive=True):
        if os.path.isfile(path):
            with open(path, "rb") as file:
                assert SECRET.encode() not in file.read(), path
    lab.fails("run", "project/s.yaml", "--http", "none", "-q", says="needs the secret HF_TOKEN")
    path = sweep(lab, "t", ["true", "{a}"], f"secrets: [HF_TOKEN={SECRET}]\n")
    assert SECRET not in lab.fails("plan", path, says="names of environment variables").err


if __name__ == "__main__":
    main(test_a_joined_key_only_works_as_an_agent, test_own_agents_and_rights_of_trials,
         test_agents_do_not_change_users, test_trials_lack_the_groups_of_a_proxy,
         test_agents_share_gpus, test_secrets_stay_on_the_agent)

# SPDX-License-Identifier: Apache-2.0
"""Protected aliases and stages: who may change them, requests, pinned files and checks."""

import hashlib
import json
import os

from lab import equal, main
from mlflow_http import Client

DENIED, INVALID = "PERMISSION_DENIED", "INVALID_PARAMETER_VALUE"
EXISTS, ABSENT = "RESOURCE_ALREADY_EXISTS", "RESOURCE_DOES_NOT_EXIST"
FILES = "/api/2.0/mlflow-artifacts/artifacts/"
MLMODEL = """flavors: {command: {run: sh predict.sh}}
signature: {inputs: '[{"type": "long", "name": "x", "required": true}]'}
"""
# Calls x big from a limit on, and so gets abs(limit - 10) of the 20 rows wrong.
PREDICT = """while read -r row; do
    x=${row#*:}
    if [ ${x%%?} -ge %d ]; then echo big; else echo small; fi
done
"""
ROWS = "x,size\n" + "".join(f"{x},{'big' if x >= 10 else 'small'}\n" for x in range(20))
WORKFLOW = """sweep: 1
name: flow
inputs: {data: rows.csv}
steps:
  train: {command: cp -r source model, model: {path: model, register: m}}
  promote: {check: {model: train, data: data, against: champion, require: accuracy > champion}}
"""


class Team:
    """bob manages the model m, whose versions 1 to 3 are directories of one run. ann, cy and
    dee are the leads, and only ann may edit the model."""

    def __init__(self, lab):
        self.lab = lab
        tokens = {name: lab.winnow("users", "add", name, *more).out.strip()
                  for name, *more in [["bob"], *([n, "--groups", "leads"]
                                                 for n in ("ann", "cy", "dee"))]}
        self.keys = {name: lab.winnow("keygen", name).out.split()[0] for name in ("bob", "ann")}
        self.process, url = lab.tracking()
        self.endpoint = self.process.wait_out(r"ready: (tcp://[0-9.:]+)").group(1)
        self.bob, self.ann, self.cy, self.dee = (Client(url, token) for token in tokens.values())
        experiment = self.bob.post("experiments/create", name="e")["experiment_id"]
        self.run = self.bob.new_run(experiment_id=experiment)
        self.root = f"{experiment}/{self.run}/artifacts"
        self.bob.post("registered-models/create", name="m")
        for version, limit in [(1, 13), (2, 11), (3, 12)]:
            self.upload(f"v{version}/MLmodel", MLMODEL)
            self.upload(f"v{version}/predict.sh", PREDICT % limit)
            self.add(f"runs:/{self.run}/v{version}")
        lab.winnow("grant", "ann", "EDIT", "model:m")

    def upload(self, path, text):
        equal(self.bob.raw("PUT", f"{FILES}{self.root}/{path}", text)[0], 200)

    def add(self, source):
        return self.bob.post("model-versions/create", name="m",
                             source=source)["model_version"]["version"]

    def winnow(self, name, *args, status=0):
        return self.lab.winnow(*args, "--connect", self.endpoint, "--key", self.keys[name],
                               status=status)

    def protect(self, *args):
        self.lab.winnow("models", "protect", "m", *args, "--by", "@leads")

    def aliases(self):
        model = self.bob.get("registered-models/get", name="m")["registered_model"]
        return {row["alias"]: int(row["version"]) for row in model.get("aliases", [])}

    def requests(self):
        return self.cy.get("transition-requests/search").get("requests", [])

    def place(self, version):
        uri = self.cy.get("model-versions/get-download-uri", name="m", version=version)
        return FILES + uri["artifact_uri"].removeprefix("mlflow-artifacts:/")


def send(client, action, version, refused=None, **target):
    """A request about champion, unless there is another target."""
    fields = {"name": "m", "version": version, **(target or {"alias": "champion"})}
    if refused:
        return client.refused("POST", f"transition-requests/{action}", refused, **fields)
    return client.post(f"transition-requests/{action}", **fields)["request"]


def protected_changes(team):
    bob, ann = team.bob, team.ann
    bob.post("registered-models/alias", name="m", alias="champion", version=1)
    bob.post("model-versions/transition-stage", name="m", version=2, stage="Production")
    team.protect("champion", "production", "Archived")
    log = team.lab.json("models", "log")
    for method, path, fields in [
            ("POST", "registered-models/alias", {"alias": "champion", "version": 3}),
            ("POST", "registered-models/alias", {"alias": "CHAMPION", "version": 3}),
            ("POST", "registered-models/alias", {"alias": "Production", "version": 3}),
            ("DELETE", "registered-models/alias", {"alias": "champion"}),
            ("POST", "model-versions/transition-stage", {"version": 3, "stage": "PRODUCTION"}),
            ("POST", "model-versions/transition-stage", {"version": 2, "stage": "None"}),
            ("POST", "model-versions/transition-stage",
             {"version": 3, "stage": "Staging", "archive_existing_versions": True}),
            ("DELETE", "model-versions/delete", {"version": 1}),
            ("DELETE", "model-versions/delete", {"version": 2}),
            ("POST", "registered-models/rename", {"new_name": "n"}),
            ("DELETE", "registered-models/delete", {}),
            ("POST", "registered-models/set-tag",
             {"key": "mlflow.prompt.is_prompt", "value": "true"}),
            ("POST", "model-versions/set-tag",
             {"version": 1, "key": "mlflow.prompt.text", "value": "changed"}),
            ("DELETE", "model-versions/delete-tag", {"version": 1, "key": "mlflow.prompt.text"}),
            ("POST", "registered-models/unprotect", {"targets": ["champion"]}),
            ("POST", "registered-models/protect", {"targets": ["Champion"], "approvers": ["bob"]})]:
        assert "only @leads" in bob.refused(method, path, DENIED, name="m", **fields), path
    equal(team.lab.json("models", "log"), log)
    # A request for an unprotected stage is no way out of a protected one.
    send(ann, "create", 2, stage="None")
    send(bob, "approve", 2, DENIED, stage="None")
    send(ann, "approve", 2, DENIED, stage="None")
    send(ann, "withdraw", 2, stage="None")
    bob.post("registered-models/alias", name="m", alias="challenger", version=3)
    ann.post("registered-models/alias", name="m", alias="champion", version=2)
    equal(team.aliases(), {"champion": 2, "challenger": 3})
    team.lab.winnow("models", "unprotect", "m", "PRODUCTION", "archived")
    equal([row["target"] for row in team.lab.json("models", "protections")], ["champion"])
    team.lab.fails("models", "protect", "m", "x", "--by", "@laeds", says="no user or group")
    team.lab.fails("models", "protect", "m", "x", "--by", "ann", "--approvals", "2",
                   says="as many approvers")
    team.lab.fails("models", "protect", "m", "None", "--by", "ann", says="cannot protect")
    team.lab.winnow("models", "alias", "m/1", "champion")


def requests(team):
    bob, ann, cy, dee = team.bob, team.ann, team.cy, team.dee
    team.protect("champion", "--approvals", "2")
    team.lab.winnow("grant", "@leads", "NO_PERMISSIONS", "experiment:e")  # filters their reads
    send(bob, "create", 1, EXISTS)
    send(ann, "create", 2)
    send(bob, "create", 2, EXISTS)
    send(bob, "create", 3)
    assert "your own" in send(ann, "approve", 2, DENIED)
    for action in ("approve", "reject", "withdraw"):
        send(bob, action, 2, DENIED)
    equal(send(cy, "approve", 2)["state"], "open")
    send(cy, "approve", 2, EXISTS)
    equal([(r["can_approve"], r["can_reject"], r["can_withdraw"]) for r in team.requests()],
          [(False, True, False), (True, True, False)])
    # An approval counts only while its giver has the right.
    team.lab.winnow("grant", "cy", "NO_PERMISSIONS", "model:m")
    equal(team.requests(), [])
    equal([row["user_id"] for row in send(dee, "approve", 2)["approvals"]], ["dee"])
    equal(team.aliases()["champion"], 1)
    team.lab.winnow("grant", "cy", "READ", "model:m")
    equal((send(cy, "approve", 2)["state"], team.aliases()["champion"]), ("approved", 2))
    assert "superseded" in send(dee, "approve", 3, ABSENT)
    for client, action, state in [(bob, "withdraw", "withdrawn"), (dee, "reject", "rejected")]:
        equal(send(bob, "create", 3)["approvals"], [])
        send(cy, "approve", 3)
        send(client, action, 3)
        assert state in send(dee, "approve", 3, ABSENT)
    send(bob, "create", 3, stage="Staging")
    team.protect("Staging")
    equal(team.requests(), [])
    out = team.winnow("bob", "models", "request", "m/3", "staging").out
    assert "approvals: 0 of 1\napprovers: @leads\nfiles: pinned " in out, out
    assert "m/3 is now Staging" in team.winnow("ann", "models", "approve", "m/3", "Staging").out


def sources(team):
    outside, empty = team.add("s3://lab/model"), team.add(f"runs:/{team.run}/none")
    assert "--allow-unpinned" in send(team.bob, "create", outside, INVALID)
    team.ann.refused("POST", "registered-models/alias", INVALID, name="m", alias="champion",
                     version=outside)
    team.protect("champion", "--allow-unpinned")
    assert "no files" in send(team.bob, "create", empty, INVALID)
    assert "pinned_digest" not in send(team.bob, "create", outside)
    assert "NOT PINNED" in team.lab.winnow("models", "requests", "m").out


def leaving_a_stage(team):
    """m/3 is in Staging, and its approver need not be the last."""
    team.lab.winnow("models", "protect", "m", "Staging", "--by", "cy")
    team.protect("Production", "--approvals", "2")
    send(team.bob, "create", 3, stage="Production")
    send(team.cy, "approve", 3, stage="Production")
    equal(send(team.dee, "approve", 3, stage="Production")["state"], "approved")
    send(team.bob, "create", 1, alias="new")
    team.winnow("ann", "models", "approve", "m/1", "new")


def imports(team):
    team.lab.winnow("export", "--mlflow", "mlruns", status=None)
    team.lab.winnow("models", "alias", "m/1", "champion")
    log = team.lab.json("models", "log")
    said = team.lab.winnow("import", "--mlflow", "mlruns", status=None).err
    assert "alias 'champion' of model 'm' was skipped: it is protected" in said, said
    equal(team.lab.json("models", "log"), log)


def former_names(team):
    bob = team.bob
    bob.post("registered-models/create", name="other")
    for retire in (["rename", "m", "old"], ["rm", "m"]):
        team.lab.winnow("models", *retire)
        assert "was the name" in bob.refused("POST", "registered-models/rename", DENIED,
                                             name="other", new_name="m")
        bob.post("registered-models/create", name="m")
        team.add(f"runs:/{team.run}/v1")
        bob.refused("POST", "registered-models/alias", DENIED, name="m", alias="champion",
                    version=1)
    said = team.lab.winnow("groups", "rm", "leads").err
    assert "@leads was the only approver for 'champion' of model 'old'" in said, said


def rules(lab):
    team = Team(lab)
    protected_changes(team)
    requests(team)
    leaving_a_stage(team)
    imports(team)
    sources(team)
    former_names(team)


def pinned_files(lab):
    team = Team(lab)
    team.protect("champion")
    files = {"v2/MLmodel": MLMODEL, "v2/predict.sh": PREDICT % 11}
    listing = "".join(f"{path}\0{hashlib.sha256(text.encode()).hexdigest()}\0"
                      for path, text in files.items())
    equal(send(team.bob, "create", 2)["pinned_digest"],
          hashlib.sha256(listing.encode()).hexdigest())
    team.upload("v2/predict.sh", PREDICT % 0)
    team.upload("v2/extra.py", "")
    place = team.place(2)
    for method in ("PUT", "DELETE"):
        equal(team.bob.raw(method, f"{place}/predict.sh", "")[0], 404)
    send(team.cy, "approve", 2)
    # The model's readers need no right to the experiment.
    lab.winnow("grant", "everybody", "NO_PERMISSIONS", "experiment:e")
    lab.winnow("rm", team.run)
    lab.winnow("gc")
    equal(team.cy.raw("GET", f"{place}/predict.sh")[:2], (200, (PREDICT % 11).encode()))
    equal(team.cy.raw("GET", f"{place}/extra.py")[0], 404)
    lab.winnow("grant", "dee", "NO_PERMISSIONS", "model:m")
    equal(team.dee.raw("GET", f"{place}/predict.sh")[0], 404)

    # A copy of a pinned version outlives it, and the bytes go with the last one.
    copy = team.add("models:/m/2")
    team.ann.post("registered-models/alias", name="m", alias="champion", version=copy)
    team.bob.ask("DELETE", "model-versions/delete", name="m", version=2)
    team.process.end()
    lab.write("x.csv", "x\n10\n11\n")
    equal(lab.winnow("score", "m@champion", "x.csv", "-q", "--http", "none").out.split()[-2:],
          ["10,small", "11,big"])
    lab.winnow("export", "--mlflow", "mlruns", status=1)
    location = lab.read(f"mlruns/models/m/version-{copy}/meta.yaml").split("file://")[-1]
    equal(lab.read(location.splitlines()[0].strip("'\"") + "/predict.sh"), PREDICT % 11)
    blob = hashlib.sha256((PREDICT % 11).encode()).hexdigest()
    assert os.path.exists(lab.path("home", "artifacts", blob[:2], blob))
    lab.winnow("models", "alias", "m", "--unset", "champion")
    lab.winnow("models", "rm", "m")
    assert not os.path.exists(lab.path("home", "artifacts", blob[:2], blob))


def checks(lab):
    team = Team(lab)
    team.bob.post("registered-models/alias", name="m", alias="champion", version=1)
    team.protect("champion")
    for name in team.keys:
        lab.winnow("grant", name, "RUN")
        lab.winnow("grant", name, "EDIT", "experiment:Default")
    lab.agent(team.endpoint, "a", "--key", lab.winnow("keygen", "node").out.split()[0],
              "--slots", "2")
    lab.write("rows.csv", ROWS)
    lab.write("project/rows.csv", ROWS)
    lab.write("project/source/MLmodel", MLMODEL)
    lab.write("project/source/predict.sh", PREDICT % 12)
    lab.write("project/flow.yaml", WORKFLOW)

    def check(name, version, status):
        return json.loads(team.winnow(name, "models", "check", f"m/{version}", "--data", "rows.csv",
                                      "--against", "champion", "--require", "accuracy > champion",
                                      "-o", "json", status=status).out)

    def workflow(status, name="bob"):
        out = team.winnow(name, "submit", "project/flow.yaml", "-o", "json", status=status).out
        return json.loads(out)["steps"]["promote"]

    assert "m/4 awaits approval for champion" in workflow(99)["reason"]
    found = check("bob", 4, status=3)
    equal((found["moved"], found["request"]["state"], team.aliases()),
          (False, "open", {"champion": 1}))
    team.ann.post("model-versions/set-tag", name="m", version=4, key="winnow.check.result",
                  value="failed")
    [request] = team.requests()
    shown = request["check"]
    equal((shown["user_id"], shown["passed"], shown["metrics"]["accuracy"], shown["files"]),
          ("bob", True, 0.9, request["pinned_digest"]))
    send(team.cy, "reject", 4)
    assert "cy has rejected" in workflow(99)["reason"]
    equal(check("ann", 4, status=1)["request"]["state"], "rejected")
    # An approver's call registers the same files again.
    assert "a version with the same files or step key as m/5" in workflow(99, "ann")["reason"]
    equal(team.requests(), [])
    # Not even a manager of the experiment can change what another user's check relies on.
    lab.winnow("grant", "dee", "MANAGE", "experiment:winnow-private/bob")
    info = team.dee.get("runs/get", run_id=shown["run_id"])["run"]["info"]
    path = f"{FILES}{info['experiment_id']}/{shown['run_id']}/artifacts/"
    equal(team.dee.raw("PUT", path + "predictions.jsonl", "")[0], 403)
    equal(team.bob.raw("PUT", path + "notes.txt", "")[0], 200)
    tags = team.dee.get("runs/get", run_id=shown["run_id"])["run"]["data"]["tags"]
    [sweep] = [tag["value"] for tag in tags if tag["key"] == "mlflow.parentRunId"]
    team.dee.refused("POST", "runs/set-tag", DENIED, run_id=sweep, key="winnow.step.key", value="x")
    send(team.bob, "create", 4)
    send(team.cy, "approve", 4)
    equal(workflow(0)["state"], "finished")
    # Files that changed after a check are not promoted on its word.
    team.ann.refused("POST", "registered-models/alias", "INVALID_STATE", name="m",
                     alias="champion", version=2, files=shown["files"])
    equal((check("ann", 2, status=0)["moved"], team.aliases()), (True, {"champion": 2}))
    team.ann.post("registered-models/alias", name="m", alias="champion", version=1)
    assert "m/4, which is the same model, had the alias" in workflow(99, "ann")["reason"]


TRIAL = """import os
from mlflow_http import Client
client = Client(os.environ["MLFLOW_TRACKING_URI"], os.environ.get("MLFLOW_TRACKING_TOKEN"))
for path, version in [("registered-models/alias", 2), ("transition-requests/approve", 3)]:
    client.refused("POST", path, "PERMISSION_DENIED", name="m", alias="champion", version=version)
client.post("transition-requests/create", name="m", alias="champion", version=2)
print("value=1")
"""


def trials(lab):
    """A trial of an approver can only file a request, of which its owner is the author."""
    team = Team(lab)
    team.protect("champion")
    send(team.bob, "create", 3)
    lab.winnow("grant", "ann", "RUN")
    lab.agent(team.endpoint, "a", "--key", lab.winnow("keygen", "node").out.split()[0])
    lab.write("project/trial.py", TRIAL)
    lab.write("project/s.yaml", "sweep: 1\nname: s\nexperiment: own\ncommand: python3 trial.py\n"
                                "objective: {metric: value, goal: max}\n"
                                "space: {x: {choice: [1]}}\nsearch: {sampler: grid}\n")
    team.winnow("ann", "submit", "project/s.yaml", "--follow")
    equal([(r["version"], r["user_id"], r["approvals"]) for r in team.requests()],
          [("3", "bob", []), ("2", "ann", [])])
    send(team.ann, "approve", 2, DENIED)


main(rules, pinned_files, checks, trials)

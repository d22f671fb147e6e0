# SPDX-License-Identifier: Apache-2.0
"""Requests that refer to other objects need rights on those too, and ordinary users can
still do their daily work."""

import hashlib
import json
import os

from lab import equal, main, wait_for
from matrix_cases import sweep_file
from team_clients import DENIED, MISSING, OK, Http, Team

SECRET = b"the salaries"
HASH = hashlib.sha256(SECRET).hexdigest()
PARENT = "mlflow.parentRunId"
FILES = "/api/2.0/mlflow-artifacts/artifacts"


class Home(Team):
    """Bob manages `vision`, which Alice edits. `salaries` is hidden from both."""

    def __init__(self, lab):
        super().__init__(lab)
        self.alice, self.bob = self.add_user("alice"), self.add_user("bob")
        self.hidden = self.owner.track("EXPERIMENT_CREATE", name="salaries")["experiment_id"]
        self.vision = self.bob.track("EXPERIMENT_CREATE", name="vision")["experiment_id"]
        self.owner.track("MODEL_CREATE", name="salaries")
        self.grant("everybody", "NO_PERMISSIONS", "experiment:salaries")
        self.grant("everybody", "NO_PERMISSIONS", "model:salaries")
        self.grant("everybody", "RUN")
        self.bob.track("GRANT_SET", subject="alice", level="EDIT", object="experiment:vision")
        self.hidden_run = new_run(self.owner, self.hidden)
        equal(Http(self.url, self.HTTP_TOKEN).send(
            "PUT", f"{FILES}/1/{self.hidden_run}/artifacts/f", body=SECRET).kind, OK)

    def as_user(self, name, *args, status=0):
        return self.lab.winnow(*args, "--connect", self.endpoint, "--key", self.keys[name],
                               status=status, env={"WINNOW_HOME": self.lab.path("unused")})


def new_run(client, experiment, **more):
    return client.track("RUN_CREATE", experiment_id=experiment, **more)["run"]["info"]["run_id"]


def submit(client, text, **more):
    return client.send("submit", {"text": text, "directory": "/", **more})


def check_tracking(home):
    alice, hidden = home.alice, home.hidden_run
    own, bobs = new_run(alice, home.vision), new_run(home.bob, home.vision)
    readable = new_run(home.owner, "0")
    logged = home.owner.track("LOGGED_MODEL_CREATE", experiment_id=home.hidden)
    logged = logged["model"]["info"]["model_id"]
    home.owner.track("VERSION_CREATE", name="salaries", source=f"runs:/{hidden}/f")
    alice.track("MODEL_CREATE", name="mine")
    metric = {"key": "m", "value": 1, "timestamp": 1, "model_id": logged}
    vision, mine = {"experiment_id": home.vision}, {"name": "mine"}
    for kind, endpoint, request in [
        (MISSING, "RUN_CREATE", {**vision, "tags": [{"key": PARENT, "value": hidden}]}),
        (MISSING, "RUN_CREATE", {**vision, "tags": [{"key": PARENT, "value": hidden[::-1]}]}),
        (DENIED, "RUN_CREATE", {**vision, "tags": [{"key": PARENT, "value": readable}]}),
        # Below her own run or sweep, Alice could get Bob's run deleted.
        (DENIED, "RUN_SET_TAG", {"run_id": bobs, "key": PARENT, "value": own}),
        (DENIED, "RUN_LOG_BATCH", {"run_id": bobs, "tags": [{"key": "winnow.x", "value": ""}]}),
        (OK, "RUN_SET_TAG", {"run_id": bobs, "key": "winnow.objective.metric", "value": "m"}),
        (OK, "RUN_SET_TAG", {"run_id": own, "key": PARENT, "value": bobs}),
        (MISSING, "RUN_LOG_METRIC", {"run_id": own, **metric}),
        (MISSING, "RUN_LOG_BATCH", {"run_id": own, "metrics": [metric]}),
        (DENIED, "LOGGED_MODEL_CREATE", {**vision, "source_run_id": readable}),
        (MISSING, "EXPERIMENT_CREATE",
         {"name": "e", "artifact_location": f"mlflow-artifacts:/1/{hidden}/artifacts"}),
        (MISSING, "VERSION_CREATE", {**mine, "source": "s3://b/m", "run_id": hidden}),
        (MISSING, "VERSION_CREATE", {**mine, "source": "s3://b/m", "model_id": logged}),
        *((MISSING, "VERSION_CREATE", {**mine, "source": source}) for source in [
            f"runs:/{hidden}/f", f"mlflow-artifacts://host/1/{hidden}/artifacts/f",
            f"{home.url}{FILES}/1/{hidden}/artifacts/f", f"models:/{logged}",
            "models:/salaries/1", "models:/salaries/Production", "models:/salaries@champion"]),
        (MISSING, "VERSION_BEST", {**mine, "run_id": hidden, "path": "f", "sweep": "s",
                                   "trial": "s/0"}),
        (OK, "VERSION_CREATE", {**mine, "source": f"runs:/{readable}/f"}),
    ]:
        equal(alice.try_track(endpoint, **request).kind, kind, f"{endpoint} {request}")
    claimed = alice.ask("track", endpoint="VERSION_CREATE", user="bob",
                        request={**mine, "source": "s3://b/m"})
    equal(claimed["model_version"]["user_id"], "alice")


def check_model_readers(home):
    """What get_model_info and copy_model_version send, for a model from a hidden run."""
    owner, run = home.owner, home.hidden_run
    logged, other = (owner.track("LOGGED_MODEL_CREATE", experiment_id=home.hidden,
                                 source_run_id=run,
                                 params=[{"key": "p", "value": "1"}])["model"]["info"]["model_id"]
                     for _ in range(2))
    source = f"{FILES}/1/models/{logged}/artifacts/f"
    equal(Http(home.url, home.HTTP_TOKEN).send("PUT", source, body=b"weights").kind, OK)
    owner.track("MODEL_CREATE", name="shared")
    owner.track("VERSION_CREATE", name="shared", source=f"models:/{logged}", run_id=run)
    home.grant("bob", "NO_PERMISSIONS", "model:shared")
    for name, client, allowed in ("bob", home.bob, MISSING), ("alice", home.alice, OK):
        copy = {"name": f"copy-{name}", "source": "models:/shared/1"}
        client.track("MODEL_CREATE", name=copy["name"])
        for kind, endpoint, request in [
            (allowed, "LOGGED_MODEL_GET", {"model_id": logged}),
            (allowed, "VERSION_CREATE", {**copy, "run_id": run}),
            (MISSING, "VERSION_CREATE", {**copy, "run_id": new_run(owner, home.hidden)}),
            (MISSING, "LOGGED_MODEL_GET", {"model_id": other}),
            (MISSING, "LOGGED_MODEL_FILES", {"model_id": logged}),
            (MISSING, "RUN_GET", {"run_id": run}),
        ]:
            equal(client.try_track(endpoint, **request).kind, kind, f"{name} {endpoint} {request}")
        for path in source, f"{FILES}/1/{run}/artifacts/f":
            equal(Http(home.url, home.tokens[name]).send("GET", path).kind, MISSING)
    shown = home.alice.track("LOGGED_MODEL_GET", model_id=logged)["model"]
    equal((sorted(shown["info"]), shown["data"]),
          (["artifact_uri", "model_id", "name", "status"], {}))
    pinned = FILES + shown["info"]["artifact_uri"].removeprefix("mlflow-artifacts:") + "/f"
    equal(Http(home.url, home.tokens["alice"]).send("GET", pinned), (OK, "weights"))


def check_hashes(home):
    alice, file = home.alice, {"hash": HASH, "size": len(SECRET)}
    equal(home.owner.send("blob", file, SECRET).kind, OK)
    keep = {"run_id": new_run(alice, home.vision), "path": "f", **file}
    pinned = f"inputs:\n  d: {{path: d, kind: file, hash: '{HASH}', blob: '{HASH}', size: 12, " \
             "files: 1, blob_size: 12}"
    uses = [{"project": HASH}, {"tags": {"winnow.source.diff": HASH}},
            {"text": sweep_file("s", more=f"tags: {{winnow.source.diff: '{HASH}'}}")},
            {"text": sweep_file("s", more=pinned)}]
    for verb in "blob", "artifact_put":
        equal(alice.ask(verb, **file), {"have": 0, "whole": False})
    equal(alice.send("blob", {**file, "from_artifact": True}).kind, MISSING)
    assert alice.send("blob", file, b"x" * len(SECRET)).kind != OK
    assert "must be uploaded" in alice.try_track("ARTIFACT_KEEP", **keep).text
    for use in uses:
        assert "not been uploaded" in submit(alice, **{"text": sweep_file("s"), **use}).text, use
    equal(alice.send("artifact_bytes", {"hash": HASH, "offset": 0}).kind, MISSING)

    equal(json.loads(alice.send("blob", file, SECRET[:5]).text), {"have": 5, "whole": False})
    equal(home.bob.ask("blob", **file), {"have": 0, "whole": False})
    assert json.loads(alice.send("blob", {**file, "offset": 5}, SECRET[5:]).text)["whole"]
    for use in uses:
        outcome = submit(alice, **{"text": sweep_file("s"), "new": True, **use})
        equal(outcome.kind, OK, outcome.text)
    alice.track("ARTIFACT_KEEP", **keep)
    assert home.bob.ask("blob", **file)["whole"]  # he can read her sweep


def check_sweep_files(home):
    alice, bob, text = home.alice, home.bob, sweep_file("hers")
    step = {"winnow.step.key": "k"}
    for kind, outcome in [
        (DENIED, submit(alice, text.replace("experiment: vision\n", ""))),
        (DENIED, submit(alice, text.replace("vision", "salaries"))),
        (DENIED, submit(alice, text + "model: {path: m, register: salaries}")),
        (MISSING, submit(alice, text, tags={**step, PARENT: home.hidden_run})),
        (MISSING, submit(alice, text + f"tags: {{winnow.reproduces: '{home.hidden_run}'}}")),
    ]:
        equal(outcome.kind, kind, outcome.text)
    equal(submit(alice, text.replace("vision", "new")).kind, OK)
    equal(alice.track("WHOAMI", object="experiment:new")["level"], "MANAGE")

    sweep = alice.ask("submit", text=text, directory="/", new=True)["id"]
    equal(alice.try_track("RUN_SET_TAG", run_id=sweep, key="winnow.source.diff", value="").kind,
          DENIED)
    other_command = text.replace("echo", "printenv")
    for kind, client, edited in [(DENIED, bob, other_command), (OK, bob, sweep_file("hers", 2)),
                                 (DENIED, alice, text + "notify: {command: 'true'}"),
                                 (OK, alice, other_command)]:
        outcome = client.send("edit", {"sweep": sweep, "text": edited})
        equal(outcome.kind, kind, outcome.text)


def check_removal(home):
    alice = home.alice
    alice.track("EXPERIMENT_CREATE", name="hers")
    hers = alice.track("EXPERIMENT_GET_BY_NAME", experiment_name="hers")["experiment"]
    for model in "salaries", "mine":
        run = new_run(alice, hers["experiment_id"])
        home.owner.track("VERSION_CREATE", name=model, source="s3://b/m", run_id=run)
        refusal = alice.send("remove", {"run": run}).text
        assert ("model 'mine'" if model == "mine" else "cannot read") in refusal, refusal
        assert "salaries" not in refusal
        assert model in home.owner.send("remove", {"run": run}).text
    run = new_run(alice, hers["experiment_id"])
    equal(submit(home.owner, sweep_file("raises").replace("vision", "salaries"),
                 tags={"winnow.step.key": "k", PARENT: run}).kind, OK)
    assert "cannot read" in alice.send("remove", {"run": run}).text
    assert "raises" in home.owner.send("remove", {"run": run}).text


def check_nested_runs(home):
    alice, bob = home.alice, home.bob
    parent = new_run(bob, home.vision)
    below = {"tags": [{"key": PARENT, "value": parent}]}
    child = new_run(alice, home.vision, **below)
    hidden, readable = (new_run(home.owner, e, **below) for e in (home.hidden, "0"))
    model = home.owner.track("LOGGED_MODEL_CREATE", experiment_id=home.hidden,
                             source_run_id=parent)["model"]["info"]["model_id"]

    def stages(*runs):
        return [home.owner.track("RUN_GET", run_id=run)["run"]["info"]["lifecycle_stage"]
                for run in runs]

    bob.track("RUN_DELETE", run_id=parent)
    equal(stages(child, hidden, readable), ["deleted", "active", "active"])
    bob.track("RUN_RESTORE", run_id=parent)
    home.owner.track("RUN_DELETE", run_id=parent)
    bob.track("RUN_RESTORE", run_id=parent)
    equal(stages(child, hidden, readable), ["active", "deleted", "deleted"])
    assert "denied" in home.as_user("alice", "rm", parent, "--dry-run", status=1).err
    home.as_user("bob", "rm", parent, "--dry-run")
    equal(bob.ask("remove", run=parent), {"runs": 2})
    equal(stages(hidden, readable), ["deleted", "deleted"])
    home.owner.track("LOGGED_MODEL_GET", model_id=model)

    parent = new_run(bob, home.vision)
    hidden = new_run(home.owner, home.hidden, tags=[{"key": PARENT, "value": parent}])
    bob.track("RUN_DELETE", run_id=parent)
    equal(home.owner.ask("remove", run=parent), {"runs": 1})  # as gc does
    equal(stages(hidden), ["active"])


def check_shared_names(home):
    alice, bob = home.alice, home.bob
    equal(alice.try_track("EXPERIMENT_CREATE", name="salaries").kind, DENIED)
    home.grant("alice", "EDIT", "experiment:Default")
    equal(alice.try_track("EXPERIMENT_UPDATE", experiment_id="0", new_name="x").kind, DENIED)
    ids = [user.ask("submit", text=sweep_file("same"), directory="/")["id"]
           for user in (alice, bob)]
    home.lab.fails("stop", "same", says=[f"{ids[0][:8]} (alice)", f"{ids[1][:8]} (bob)"])
    for user in "alice", "bob":
        home.as_user(user, "stop", "same")
    home.as_user("bob", "rm", "same")
    assert ids[0] in home.as_user("bob", "rm", "same", status=2).err
    home.as_user("bob", "rm", ids[0])


def check_names(home):
    equal(submit(home.bob, sweep_file("newer", 7)).kind, OK)
    for user, trials in ("alice", 1), ("bob", 7):
        assert f"0 of {trials} done" in home.as_user(user, "top").out, user
    home.owner.ask("track", endpoint="MODEL_CREATE", user="carol", request={"name": "stated"})
    assert "carol (unverified)" in home.as_user("alice", "models", "log", "stated").out
    home.alice.ask("track", endpoint="MODEL_CREATE", user="carol", request={"name": "known"})
    assert "unverified" not in home.as_user("alice", "models", "log", "known").out


def references_need_rights(lab):
    home = Home(lab)
    check_tracking(home)
    check_model_readers(home)
    check_hashes(home)
    check_sweep_files(home)
    check_removal(home)
    check_names(home)
    check_nested_runs(home)
    check_shared_names(home)
    lab.spoiled = True  # no trial has run, so there is nothing to replay


MLMODEL = """flavors: {command: {run: sh predict.sh}}
signature: {inputs: '[{"type": "long", "name": "x", "required": true}]'}
"""
WORKFLOW = """sweep: 1
name: sizes
experiment: vision
inputs: {data: rows.csv}
steps:
  split: {command: "cp {data} test.csv", outputs: [test.csv]}
  train:
    command: cp -r untrained model
    model: {path: model, register: sizes}
  promote:
    check: {model: train, data: split/test.csv, against: champion, require: [accuracy > 0.7]}
"""


def daily_work(lab):
    home = Home(lab)
    home.grant("alice", "EDIT", "experiment:Default")
    lab.agent(home.endpoint, "node", "--key", home.hand_made_key, "--slots", "2")
    lab.write("project/untrained/MLmodel", MLMODEL)
    lab.write("project/untrained/predict.sh", "while read -r row; do echo big; done\n")
    rows = lab.write("project/rows.csv", "x,size\n1,big\n2,big\n")
    home.as_user("alice", "submit", "--follow", lab.write("project/flow.yaml", WORKFLOW))
    champion = home.alice.track("ALIAS_GET", name="sizes", alias="champion")["model_version"]
    equal(champion["user_id"], "alice")
    equal(home.alice.track("WHOAMI", object="model:sizes")["level"], "MANAGE")
    moved = home.as_user("alice", "submit", "--follow", lab.path("project/flow.yaml"),
                         "--set", "experiment=elsewhere")
    assert "--again runs it in 'elsewhere'" in moved.err, moved

    lab.write("project/untrained/notes", "bytes that the home does not have")
    home.as_user("alice", "models", "add", "sizes", lab.path("project/untrained"))
    home.as_user("alice", "score", "sizes/2", rows, "-o", lab.path("scored.csv"))
    equal(len(lab.lines("scored.csv")), 3)
    wait_for("the trials to end", lambda: home.owner.ask("ping")["attempts"] == 0)
    assert not os.path.exists(lab.path("unused"))


main(references_need_rights, daily_work)

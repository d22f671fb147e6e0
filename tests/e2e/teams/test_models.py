# SPDX-License-Identifier: Apache-2.0
"""A model's files, workers and evaluations follow the model's permissions."""

from lab import equal, main
from matrix_cases import sweep_file
from team_clients import DENIED, MISSING, OK, Http, Team

FILES = "/api/2.0/mlflow-artifacts/artifacts"
MLMODEL = """flavors: {command: {run: sh predict.sh}}
signature: {inputs: '[{"type": "long", "name": "x", "required": true}]'}
"""
PREDICT = "while read -r row; do echo big; done\n"


def models_in_a_lab(lab):
    team = Team(lab)
    alice, bob, _ = (team.add_user(name) for name in ("alice", "bob", "guest"))
    team.owner.track("MODEL_CREATE", name="salaries")
    for grant in [("everybody", "RUN"), ("everybody", "NO_PERMISSIONS", "model:salaries"),
                  ("bob", "EDIT", "experiment:Default"), ("alice", "EDIT", "model:salaries"),
                  ("guest", "READ", "model:salaries"), ("guest", "NO_PERMISSIONS")]:
        team.grant(*grant)
    lab.agent(team.endpoint, "node", "--key", team.hand_made_key, "--slots", "2")
    lab.write("model/MLmodel", MLMODEL)
    lab.write("model/predict.sh", PREDICT)
    rows = lab.write("rows.csv", "x,size\n1,big\n2,big\n")

    def winnow(name, *args, status=0):
        return lab.winnow(*args, "--connect", team.endpoint, "--key", team.keys[name],
                          status=status, env={"WINNOW_HOME": lab.path("unused")})

    def send(name, method, uri, body=None):
        path = FILES + uri.removeprefix("mlflow-artifacts:") + "/predict.sh"
        return Http(team.url, team.tokens[name]).send(method, path, body=body)

    # Nobody can take another user's private experiment first.
    taken = "winnow-private/alice"
    own = bob.track("EXPERIMENT_CREATE", name="bobs")["experiment_id"]
    equal(bob.try_track("EXPERIMENT_CREATE", name=taken).kind, DENIED)
    equal(bob.try_track("EXPERIMENT_UPDATE", experiment_id=own, new_name=taken).kind, DENIED)
    text = sweep_file("s").replace("vision", taken)
    equal(bob.send("submit", {"text": text, "directory": "/"}).kind, DENIED)

    # Nor the experiment that receives a model's requests, which starts hidden.
    taken = "winnow-monitoring/salaries"
    equal(bob.try_track("EXPERIMENT_CREATE", name=taken).kind, MISSING)
    equal(bob.try_track("EXPERIMENT_UPDATE", experiment_id=own, new_name=taken).kind, MISSING)
    equal(bob.send("submit", {"text": sweep_file("s").replace("vision", taken),
                              "directory": "/"}).kind, DENIED)
    alice.track("EXPERIMENT_CREATE", name=taken)
    equal(bob.try_track("EXPERIMENT_GET_BY_NAME", experiment_name=taken).kind, MISSING)

    winnow("alice", "models", "add", "salaries", lab.path("model"))
    version = {"name": "salaries", "version": "1"}
    logged = alice.track("VERSION_GET", **version)["model_version"]["source"].split("/")[-1]
    source = alice.track("LOGGED_MODEL_GET", model_id=logged)["model"]["info"]["artifact_uri"]
    pinned = alice.track("VERSION_DOWNLOAD", **version)["artifact_uri"]
    for method, uri in [("GET", source), ("PUT", source), ("GET", pinned)]:
        equal(send("bob", method, uri, b"" if method == "PUT" else None).kind, MISSING)
    equal(send("alice", "PUT", source, b"exit 1").kind, OK)
    equal(send("guest", "GET", pinned), (OK, PREDICT))

    winnow("guest", "export", "--mlflow", lab.path("mlruns"))
    location = lab.read("mlruns/models/salaries/version-1/meta.yaml").split("file://")[-1]
    equal(lab.read(location.splitlines()[0].strip("'\"") + "/predict.sh"), PREDICT)

    check = ["models", "check", "salaries/1", "--data", rows]
    assert "needs EDIT on model" in winnow("guest", *check, status=1).err
    winnow("alice", *check)
    winnow("guest", "score", "salaries/1", rows, "-o", lab.path("scored.csv"))
    equal(len(lab.lines("scored.csv")), 3)
    equal(bob.ask("ls"), [])
    # The agent may be another Unix account, which cannot read the client's files.
    sweeps = team.owner.ask("ls")
    equal(len(sweeps), 2)
    for sweep in sweeps:
        assert "package: true" in team.owner.ask("show", ref=sweep["id"])["text"]


main(models_in_a_lab)

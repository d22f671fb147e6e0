# SPDX-License-Identifier: Apache-2.0
"""A model's samples, reference and importance follow the model."""

import json
import sys

from lab import equal, main, repo
from test_sample import LONG, add_version, predict, serve

sys.path.append(repo("tests", "e2e", "teams"))
from team_clients import DENIED, MISSING, OK, Team  # noqa: E402


def windows_follow_the_model(lab):
    add_version(lab)
    team = Team(lab)
    users = {name: team.add_user(name) for name in ("alice", "bob", "carol")}
    for grant in [("everybody", "RUN"), ("alice", "MANAGE", "model:m"), ("bob", "EDIT", "model:m"),
                  ("carol", "EDIT", "model:m"), ("bob", "MANAGE", "experiment:*")]:
        team.grant(*grant)
    lab.agent(team.endpoint, "node", "--key", team.hand_made_key, "--slots", "2")
    rows = lab.write("rows.csv", "x,y\n" + "".join(f"{i},{i}\n" for i in range(20)))

    def connect(name):
        return "--connect", team.endpoint, "--key", team.keys[name]

    def winnow(name, *args, status=0):
        return lab.winnow(*args, *connect(name), status=status,
                          env={"WINNOW_HOME": lab.path("unused")})

    def experiment(name, model="m"):
        return users[name].try_track("EXPERIMENT_GET_BY_NAME",
                                     experiment_name="winnow-monitoring/" + model).kind

    def report(model):
        return json.loads(winnow("alice", "models", "drift", model, "-o", "json", status=None).out)

    # Each editor uses what the others have stored, also once their trials are removed.
    lab.write("model/predict.sh", "while read -r row; do echo $row | tr -dc 0-9; echo; done\n")
    winnow("alice", "models", "add", "m", lab.path("model"))
    for command in ("check", "importance"):
        winnow("bob", "models", command, "m/2", "--data", rows, "--task", "regression")
    for sweep in team.owner.ask("ls"):
        winnow("bob", "rm", sweep["id"])
    for name in ("carol", "bob"):
        equal(winnow(name, "score", "m/2", rows, "--watch").err.count("monitoring"), 0)
    column, = (column for column in report("m")["columns"] if column["name"] == "x")
    assert column["gap"] == 0 and column["importance"] > 0, column

    # Neither having created it nor a grant on all experiments counts.
    own = users["bob"].track("EXPERIMENT_GET_BY_NAME", experiment_name="winnow-monitoring/m")
    equal(users["bob"].try_track("EXPERIMENT_UPDATE", new_name="mine",
                                 experiment_id=own["experiment"]["experiment_id"]).kind, DENIED)
    team.grant("bob", "READ", "model:m")
    equal(experiment("bob"), MISSING)
    winnow("alice", "grant", "bob", "READ", "experiment:winnow-monitoring/m")
    equal(experiment("bob"), OK)
    team.grant("bob", "NO_PERMISSIONS", "model:m")
    equal(experiment("bob"), MISSING)

    server, port = serve(lab, "--watch", LONG, *connect("carol"), model="m/2")
    winnow("alice", "models", "rename", "m", "n")
    predict(port, {"x": 1})
    server.end()
    server.wait_err("model 'm' was renamed")
    equal(report("n")["rows"], 20)

    # A new model of the same name starts without the old one's rows.
    users["alice"].track("MODEL_DELETE", name="n")
    users["bob"].track("MODEL_CREATE", name="n")
    equal(experiment("bob", "n"), MISSING)
    users["bob"].track("EXPERIMENT_CREATE", name="winnow-monitoring/n")
    equal([experiment(name, "n") for name in ("alice", "bob")], [MISSING, OK])
    old = {"experiment_id": own["experiment"]["experiment_id"]}
    equal(users["carol"].try_track("EXPERIMENT_GET", **old).kind, MISSING)
    equal(team.owner.track("EXPERIMENT_GET", **old)["experiment"]["lifecycle_stage"], "deleted")


main(windows_follow_the_model)

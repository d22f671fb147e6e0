# SPDX-License-Identifier: Apache-2.0
"""`winnow models`: the registry from the command line, without a process that holds the
home and through a coordinator, beside clients of MLflow's interface."""

import base64

from lab import Lab, equal
from mlflow_http import Client

SWEEP = """sweep: 1
name: digits
project: {package: false}
command: sh trial.sh {x}
objective: {metric: acc, goal: max}
space: {x: {int: [1, 3]}}
search: {sampler: grid}
"""
# The third trial leaves two models, so that the folder must be said.
TRIAL = """mkdir -p $WINNOW_ARTIFACTS/model
echo flavors: >$WINNOW_ARTIFACTS/model/MLmodel
[ $1 = 3 ] && mkdir $WINNOW_ARTIFACTS/b && echo flavors: >$WINNOW_ARTIFACTS/b/MLmodel
echo acc=$1
"""


def versions(lab, *args):
    return {v["version"]: v for v in lab.json("models", "versions", *args)}


def registers(lab):
    """A model is made with its first version; nothing is made on an error."""
    lab.fails("models", "add", "digits", "last", says=["'last' is a sweep"])
    lab.fails("models", "add", "digits", "last/0", "nothing", says=["no artifact 'nothing'"])
    lab.fails("models", "add", "digits", "last/2", says=["add the model's path"])
    lab.fails("models", "add", "a/b", "last/0", says=["cannot contain '/'"])
    equal(lab.json("models"), [])
    equal(lab.winnow("models", "add", "digits", "last/0", "-m", "small").out, "digits/1 added\n")
    lab.winnow("models", "add", "digits", f"runs:/{lab.json('show', 'last/2')['run_id']}/model")
    made = lab.json("models", "show", "digits/1")
    run = lab.json("show", "last/0")["run_id"]
    equal((made["run_id"], made["run"], made["path"]), (run, "digits/0", "model"))
    equal((made["description"], made["params"], made["metrics"]["acc"]), ("small", {"x": 1}, 1))
    lab.fails("models", "show", "digit", says=["did you mean 'digits'"])
    lab.fails("models", "show", "digits/7", says=["no version 7"])


def names_and_stages(lab):
    """Versions are found by number, alias and stage; what is in use is not removed."""
    lab.winnow("models", "alias", "digits/1", "champion", "old")
    equal(lab.json("models", "show", "digits@champion")["version"], 1)
    lab.winnow("models", "stage", "digits/1", "production")
    lab.winnow("models", "stage", "digits/latest", "Production", "--archive")
    equal({n: v["stage"] for n, v in versions(lab).items()}, {1: "Archived", 2: "Production"})
    equal(lab.json("models", "show", "models:/digits/Production")["version"], 2)
    lab.fails("models", "stage", "digits/1", "Prod", says=["Production"])
    lab.fails("models", "stage", "digits", "Staging", says=["the latest is digits/2"])
    lab.fails("models", "rm", "digits", says=["is in use"])
    lab.fails("models", "rm", "digits/1", says=["is in use"])
    lab.winnow("models", "alias", "digits", "--unset", "old", "--unset", "champion")
    lab.winnow("models", "rm", "digits/1")
    equal(list(versions(lab, "digits")), [2])


def asks(lab):
    """Another stage is asked for, and somebody decides."""
    lab.winnow("models", "request", "digits/2", "Staging", "-m", "please")
    asked = lab.json("models", "show", "digits/2")["requests"]
    equal([(r["stage"], r["comment"]) for r in asked], [("Staging", "please")])
    lab.fails("models", "approve", "digits/2", "None", says=["no request for stage None"])
    lab.winnow("models", "reject", "digits/2", "Staging")
    equal(versions(lab)[2]["stage"], "Production")
    lab.winnow("models", "request", "digits/2", "Staging")
    lab.winnow("models", "approve", "digits/2", "Staging")
    equal(versions(lab)[2]["stage"], "Staging")


def searches(lab):
    lab.winnow("models", "tag", "digits", "team=a=b", "old=1")
    lab.winnow("models", "tag", "digits", "--unset", "old")
    equal(lab.json("models", "--filter", "tags.team = 'a=b'")[0]["tags"], {"team": "a=b"})
    equal(lab.json("models", "--filter", "name LIKE 'x%'"), [])
    lab.winnow("models", "add", "wide", "s3://bucket/wide")
    first = lab.winnow("models", "-n", "1", "-o", "csv", "--order-by", "name desc")
    assert "\nwide," in first.out and "digits" not in first.out, first
    token = first.err.split("--page ")[1].strip()
    rest = lab.json("models", "--order-by", "name desc", "--page", token)
    equal([m["name"] for m in rest], ["digits"])
    lab.fails("models", "--filter", "nam = 'x'", says=["nam"])


def says_who(lab, client):
    """Changes from everywhere stand in one record, with the name of who made them."""
    client.headers["Authorization"] = "Basic " + base64.b64encode(b"alice:x").decode()
    client.post("registered-models/set-tag", name="digits", key="by", value="rest")
    lab.winnow("models", "describe", "digits", "two\nlines")
    equal(client.get("registered-models/get", name="digits")["registered_model"]["description"],
          "two\nlines")
    newest = lab.json("models", "log", "digits", "-n", "2")
    equal([e["action"] for e in newest], ["registered-models/update", "registered-models/set-tag"])
    equal(newest[1]["user"], "alice")
    assert newest[0]["user"], newest
    oldest = [e["action"] for e in lab.json("models", "log", "digits")][-2:]
    equal(oldest, ["model-versions/create", "registered-models/create"])


def words(lab):
    lab.fails("models", "delete", "digits", says=["did you mean 'rm'"])
    lab.fails("models", "digits", says=["winnow models show digits"])
    lab.fails("models", "rm", "digits", "--filter", "x", says=["does not accept --filter"])
    lab.fails("models", "tag", "digits", "team", says=["expected KEY=VALUE"])
    lab.fails("models", "tag", "digits", says=["nothing to change"])


def main():
    lab = Lab()
    lab.write("trial.sh", TRIAL)
    lab.winnow("run", lab.write("sweep.yaml", SWEEP), "--quiet")
    registers(lab)
    names_and_stages(lab)
    coordinator, url = lab.tracking()
    asks(lab)
    searches(lab)
    says_who(lab, Client(url))
    words(lab)
    lab.winnow("models", "rename", "wide", "narrow")
    equal(coordinator.end(), 0)
    lab.winnow("models", "rm", "narrow")
    equal([m["name"] for m in lab.json("models")], ["digits"])


main()

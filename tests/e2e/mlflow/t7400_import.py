# SPDX-License-Identifier: Apache-2.0
"""`winnow import --mlflow` of databases and folders that MLflow made: all of it comes
over, once, whoever holds the home; what is broken is named and left out."""

import json
import os
import pathlib
import shutil
import sqlite3
import time

from lab import equal, grid, main, repo
from mlflow_http import Client
from mlflow_server import Server
from mlflow_store import ask, database, runs_folder

LARGEST = 1.7976931348623157e308
HISTORIES = {
    "loss": [(0, 1), (1, .5), (2, 1 / 3), (2, .75), (3, .25), (4, .2)],
    "bad": [(0, "NaN")],
    "val/acc": [(0, LARGEST), (2**40, 0.1 + 0.2)],
}
PARAMS = {"lr": "1e-3", "net/depth": "3", "note": "ü ☃\nline 2"}


def bring(lab, place, *args, status=0):
    """The summary, without what is 0."""
    done = lab.winnow("import", "--mlflow", place, "-o", "json", *args, status=status)
    return {name: n for name, n in json.loads(done.out).items() if n}


def pairs(entries):
    return {entry["key"]: entry["value"] for entry in entries}


def runs_of(client, *names):
    ids = [client.get("experiments/get-by-name", experiment_name=name)["experiment"]
           ["experiment_id"] for name in names]
    found = client.post("runs/search", experiment_ids=ids, run_view_type="ALL")["runs"]
    return {run["info"]["run_name"]: run for run in found}


def check_run(client, run):
    equal(pairs(run["data"]["params"]), PARAMS)
    for key, points in HISTORIES.items():
        history = client.get("metrics/get-history", run_id=run["info"]["run_id"],
                             metric_key=key)["metrics"]
        equal([(m["step"], m["value"]) for m in history], points, key)
    dataset, = run["inputs"]["dataset_inputs"]
    equal((dataset["dataset"]["name"], dataset["dataset"]["digest"]), ("train", "abc"))
    equal(pairs(dataset["tags"]), {"mlflow.data.context": "training"})
    info = run["info"]
    if info["lifecycle_stage"] == "active":
        path = f"{info['experiment_id']}/{info['run_id']}/artifacts/model/weights.txt"
        _, body, _ = client.raw("GET", "/api/2.0/mlflow-artifacts/artifacts/" + path)
        equal(body.decode(), "weights of " + info["run_name"])


def check_logged_model(client, parent, child):
    model, = client.post("logged-models/search",
                         experiment_ids=[parent["experiment_id"]])["models"]
    info = model["info"]
    equal((info["name"], info["status"], info["source_run_id"], pairs(info["tags"])),
          ("net", "LOGGED_MODEL_READY", parent["run_id"], {"a": "b"}))
    equal(pairs(model["data"]["params"]), {"depth": "3"})
    metric, = model["data"]["metrics"]
    equal((metric["key"], metric["value"], metric["step"], metric["dataset_name"],
           metric["run_id"]), ("acc", 0.1 + 0.2, 4, "train", child["info"]["run_id"]))
    equal([one["model_id"] for one in child["inputs"]["model_inputs"]], [info["model_id"]])
    outputs = client.get("runs/get", run_id=parent["run_id"])["run"]["outputs"]["model_outputs"]
    equal([(one["model_id"], one["step"]) for one in outputs], [(info["model_id"], 3)])


def check_all(client):
    runs = runs_of(client, "vision", "Default")
    equal(sorted(runs), ["alone", "child", "gone", "parent"])
    equal({name: (run["info"]["status"], run["info"]["lifecycle_stage"],
                  run["info"]["start_time"] - 1700000000000) for name, run in runs.items()},
          {"parent": ("FINISHED", "active", 0), "child": ("FAILED", "active", 5),
           "gone": ("KILLED", "deleted", 9), "alone": ("RUNNING", "active", 2)})
    for run in runs.values():
        check_run(client, run)
    parent = runs["parent"]["info"]
    equal(pairs(runs["child"]["data"]["tags"])["mlflow.parentRunId"], parent["run_id"])
    equal(parent["user_id"], "eve")
    check_logged_model(client, parent, runs["child"])
    old = client.get("experiments/get-by-name", experiment_name="old")["experiment"]
    equal(old["lifecycle_stage"], "deleted")
    model = client.get("registered-models/get", name="digits")["registered_model"]
    equal((model["description"], pairs(model["tags"])), ("reads digits", {"t": "1"}))
    equal(model["aliases"], [{"alias": "champion", "version": "3"}])
    found = client.get("model-versions/search", filter="name = 'digits'")["model_versions"]
    equal({v["version"]: (v["current_stage"], v["description"], pairs(v["tags"]))
           for v in found},
          {"1": ("Production", "number 1", {"n": "1"}), "3": ("None", "number 3", {"n": "3"})})
    for version in found:  # where its files are now
        equal(version["source"], parent["artifact_uri"] + "/model")
    far = client.get("model-versions/get", name="far", version="1")["model_version"]
    equal(far["source"], "s3://bucket/model")


def everything(lab, place, logged_models, name="store"):
    """Without anybody on the home, then again, then through a coordinator."""
    lab.home = lab.env["WINNOW_HOME"] = lab.path(name, "home")
    whole = {"experiments": 3, "runs_new": 4, "points": 37, "files": 4, "size_bytes": 64,
             "models": 2, "model_versions": 3, "logged_models": logged_models}
    wanted = {name: n for name, n in whole.items() if name != "points"}
    equal(bring(lab, place, "--dry-run"), wanted)
    assert not os.path.exists(lab.home)
    equal(bring(lab, place), whole)
    unchanged = {"experiments": 3, "runs_unchanged": 4}
    equal(bring(lab, place), unchanged)
    coordinator, url = lab.tracking()
    check_all(Client(url))
    equal(bring(lab, place), unchanged)
    equal(coordinator.end(), 0)
    lab.home = lab.env["WINNOW_HOME"] = lab.path(name, "home of another")
    coordinator, url = lab.tracking()
    equal(bring(lab, place), whole)
    check_all(Client(url))
    return coordinator, url


def goes_on(lab, place, url, source):
    """What is new there comes, and nothing else; what was done here stays."""
    client = Client(url)
    run, = ask(place, "SELECT run_uuid FROM runs WHERE name = 'alone'")[0]
    deleted = runs_of(client, "vision")["child"]["info"]["run_id"]
    client.post("runs/delete", run_id=deleted)
    with sqlite3.connect(place) as db:
        db.execute("INSERT INTO metrics VALUES ('loss', 0.1, 1700000000009, ?, 5, 0)", (run,))
        db.execute("UPDATE latest_metrics SET value = 0.1, timestamp = 1700000000009, step = 5"
                   " WHERE run_uuid = ? AND key = 'loss'", (run,))
        db.execute("INSERT INTO tags VALUES ('later', 'yes', ?)", (run,))
        db.execute("UPDATE runs SET status = 'FINISHED', end_time = 1700000009000"
                   " WHERE run_uuid = ?", (run,))
    said = bring(lab, source)
    equal((said["runs_updated"], said["runs_unchanged"]), (1, 3))
    got = client.get("runs/get", run_id=run)["run"]
    equal((got["info"]["status"], got["info"]["end_time"]), ("FINISHED", 1700000009000))
    equal(pairs(got["data"]["tags"])["later"], "yes")
    history = client.get("metrics/get-history", run_id=run, metric_key="loss")["metrics"]
    equal([m["step"] for m in history], [0, 1, 2, 2, 3, 4, 5])
    equal(client.get("runs/get", run_id=deleted)["run"]["info"]["lifecycle_stage"], "deleted")


def broken_runs(lab, folder):
    """Each is named and left out; the others come."""
    lab.home = lab.env["WINNOW_HOME"] = lab.path("broken")
    place = runs_folder(folder)
    vision, = [name for name in os.listdir(place) if len(name) == 18]
    names = {open(os.path.join(place, vision, run, "tags", "mlflow.runName")).read(): run
             for run in os.listdir(os.path.join(place, vision)) if len(run) == 32}
    secret = lab.write("secret", "hunter2")
    parent, child, gone = (os.path.join(place, vision, names[name])
                           for name in ("parent", "child", "gone"))
    with open(os.path.join(parent, "params", "lr"), "wb") as file:
        file.write(b"\xff\xfe")
    with open(os.path.join(child, "metrics", "loss"), "a") as file:
        file.write("yesterday 1 2\n")
    with open(os.path.join(gone, "meta.yaml"), "a") as file:
        file.write("x: " + "y" * (5 << 20))
    alone = os.path.join(place, "0", [n for n in os.listdir(os.path.join(place, "0"))
                                      if len(n) == 32][0])
    os.symlink(secret, os.path.join(alone, "artifacts", "leak"))
    os.symlink("/", os.path.join(alone, "artifacts", "root"))
    os.mkfifo(os.path.join(alone, "artifacts", "pipe"))
    os.makedirs(os.path.join(place, vision, "0" * 32, "metrics"))
    os.symlink(lab.folder, os.path.join(place, "1"))
    lab.write("meta.yaml", "name: outside")
    done = lab.winnow("import", "--mlflow", place, status=1)
    assert f"{'0' * 32} was skipped: it has no meta.yaml" in done.err, done.err
    assert "1 was skipped: it is a symbolic link that points outside" in done.err, done.err
    for name in ("parent", "child", "gone"):
        assert f"run {names[name]} was skipped: " in done.err, done.err
    for name in ("leak", "root", "pipe"):
        assert f"file '{name}' of" in done.err, done.err
    listed = lab.json("runs")
    equal([run["name"] for run in listed], ["alone"])
    equal([file["path"] for file in lab.json("artifacts", listed[0]["run_id"])],
          ["model/weights.txt"])
    os.symlink(secret, os.path.join(alone, "params", "leak"))
    done = lab.winnow("import", "--mlflow", place, status=1)
    assert "points outside" in done.err and "hunter2" not in json.dumps(lab.json("runs"))


def wrong_places(lab, db):
    fails = lambda *args, **kw: lab.fails("import", "--mlflow", *args, **kw)
    fails(lab.path("nowhere"), says="no MLflow store at")
    os.makedirs(lab.path("empty"))
    fails(lab.path("empty"), says="not an MLflow directory")
    fails(os.path.dirname(db), says=f"did you mean '{db}'?")
    fails(os.path.dirname(db) + "/mlruns", says=f"did you mean '{db}'?")
    fails(lab.write("text", "hello" * 1000), status=1, says="not an MLflow database")
    sqlite3.connect(lab.path("other.db")).execute("CREATE TABLE t (x)")
    fails(lab.path("other.db"), says="not an MLflow database")
    with sqlite3.connect(lab.path("view.db")) as view:
        for table in ("experiments", "metrics", "params", "tags", "latest_metrics"):
            view.execute(f"CREATE TABLE {table} (x)")
        view.execute("CREATE VIEW runs AS WITH RECURSIVE n (i) AS (VALUES (1) UNION ALL"
                     " SELECT i FROM n) SELECT i FROM n")
    fails(lab.path("view.db"), says="no table 'runs'")
    fails(db, "--experiment", "visoin", says="no experiment 'visoin'")
    fails(db, "--artifacts", lab.path("nowhere"), says="no directory")
    fails(db, "--connect", "tcp://127.0.0.1:1", says="--home")
    lab.fails("import", says="--mlflow")
    shutil.copy(db, lab.path("cut.db"))
    os.truncate(lab.path("cut.db"), os.path.getsize(db) // 2)
    fails(lab.path("cut.db"), status=1, says="is corrupt")


def old_schema(lab):
    """As of MLflow 2.0: without datasets, aliases, logged models and some columns."""
    lab.home = lab.env["WINNOW_HOME"] = lab.path("old")
    place = database(lab.path("mlflow"), 2)
    with sqlite3.connect(place) as db:
        for table in ("inputs", "input_tags", "datasets", "registered_model_aliases",
                      "logged_model_tags", "logged_model_params", "logged_model_metrics",
                      "logged_models"):
            db.execute("DROP TABLE " + table)
        for column in "creation_time", "last_update_time":
            db.execute("ALTER TABLE experiments DROP COLUMN " + column)
        # Files anywhere else, as a URI names them.
        shutil.move(os.path.join(os.path.dirname(place), "mlruns"), lab.path("my files"))
        db.execute("UPDATE runs SET artifact_uri = ? || experiment_id || '/' || run_uuid ||"
                   " '/artifacts'", (pathlib.Path(lab.path("my files")).as_uri() + "/",))
    equal(bring(lab, place), {"experiments": 3, "runs_new": 4, "points": 37, "files": 4,
                              "size_bytes": 64, "models": 2, "model_versions": 3})


def renamed_and_deleted_in_the_source(lab):
    place = database(lab.path("mlflow"), 2)
    bring(lab, place)
    assert "not in the source" not in lab.winnow("import", "--mlflow", place).err
    with sqlite3.connect(place) as db:
        db.executescript(f"""
            UPDATE experiments SET name = 'sight', last_update_time = last_update_time + 1
                WHERE name = 'vision';
            DELETE FROM registered_model_aliases;
            UPDATE model_versions SET current_stage = 'Deleted_Internal' WHERE version = 3;
            UPDATE registered_models SET last_updated_time = {int(time.time() * 1000)}""")
    said = lab.winnow("import", "--mlflow", place).err
    equal([line.split()[1:3] for line in said.splitlines() if "not in the source" in line],
          [["alias", "'champion'"], ["version", "3"]])
    client = Client(lab.tracking()[1])
    experiment = runs_of(client, "sight")["parent"]["info"]["experiment_id"]
    client.post("experiments/update", experiment_id=experiment, new_name="mine")
    bring(lab, place)
    names = {e["name"] for e in client.post("experiments/search", max_results=9)["experiments"]}
    equal(names & {"vision", "sight", "mine"}, {"mine"})


def files_in_the_cloud(lab):
    """They stay, and clients are told where, also in an experiment that is here already."""
    lab.home = lab.env["WINNOW_HOME"] = lab.path("cloud")
    place = database(lab.path("mlflow"), 2)
    with sqlite3.connect(place) as db:
        db.execute("UPDATE experiments SET artifact_location = 's3://bucket/' || experiment_id")
        db.execute("UPDATE runs SET artifact_uri = 's3://bucket/' || experiment_id || '/' ||"
                   " run_uuid || '/artifacts'")
    said = bring(lab, place)
    equal((said["files_elsewhere"], said.get("files", 0)), (4, 0))
    coordinator, url = lab.tracking()
    client = Client(url)
    for run in runs_of(client, "vision", "Default").values():
        info = run["info"]
        uri = f"s3://bucket/{info['experiment_id']}/{info['run_id']}/artifacts"
        equal(info["artifact_uri"], uri)
        equal(client.get("artifacts/list", run_id=info["run_id"]), {"root_uri": uri})
        found = client.post("runs/search", experiment_ids=[info["experiment_id"]],
                            run_view_type="ALL", filter=f"attributes.artifact_uri = '{uri}'")
        equal([one["info"]["run_id"] for one in found["runs"]], [info["run_id"]])
    equal(coordinator.end(), 0)


def chosen(lab, db):
    lab.home = lab.env["WINNOW_HOME"] = lab.path("chosen")
    equal(bring(lab, db, "--experiment", "Default"),
          {"experiments": 1, "runs_new": 1, "points": 9, "files": 1, "size_bytes": 16})


def names_like_paths(lab):
    """Registered models may have names that new ones cannot."""
    place = database(lab.path("mlflow"), 3)
    names = {"digits": "vision/digits:v2", "far": "a/b/7"}
    with sqlite3.connect(place) as db:
        for table, column in (("registered_models", "name"), ("model_versions", "name"),
                              ("registered_model_tags", "name"), ("model_version_tags", "name"),
                              ("registered_model_aliases", "name")):
            for old, new in names.items():
                db.execute(f"UPDATE {table} SET {column} = ? WHERE {column} = ?", (new, old))
    equal(bring(lab, place)["models"], 2)
    equal(bring(lab, place).get("models"), None)
    coordinator, url = lab.tracking()
    client = Client(url)
    for name, version in (("vision/digits:v2", "3"), ("a/b/7", "1")):
        got = client.get("model-versions/get", name=name, version=version)["model_version"]
        made = client.post("model-versions/create", name=name, source=f"models:/{name}/{version}")
        equal(made["model_version"]["version"], str(int(version) + 1))
        for text in f"{name}/{version}", f"models:/{name}/{version}":
            equal(lab.json("models", "show", text)["source"], got["source"])
    equal(lab.json("models", "show", "vision/digits:v2@champion")["version"], 3)
    equal(lab.json("models", "show", "a/b/7")["name"], "a/b/7")
    client.refused("POST", "registered-models/create", "INVALID_PARAMETER_VALUE", name="a/b")
    equal(coordinator.end(), 0)


def nobody_else(url):
    """Only `winnow import` gives runs their ids."""
    client = Client(url)
    for path in ("import/run", "import/experiment", "import/version"):
        equal(client.raw("POST", "/api/2.0/mlflow/" + path, "{}")[0], 404)


def trials(lab):
    """Nor can a trial, through the agent that forwards what it asks."""
    lab.write("trial.py", f"""
import os, sys
sys.path.insert(0, {repo('tests/lib')!r})
from mlflow_http import Client
client = Client(os.environ["MLFLOW_TRACKING_URI"], os.environ["MLFLOW_TRACKING_TOKEN"])
said = [client.raw("POST", "/api/2.0/mlflow/import/" + name, "{{}}")[0]
        for name in ("run", "experiment", "version")]
print("value=%d" % (said == [404] * 3))
""")
    text = grid("guest", 1, 1).split("\n")
    command = ["command: [python3, trial.py]" if line.startswith("command") else line
               for line in text]
    lab.winnow("run", lab.write("sweep.yaml", "\n".join(command)), "--quiet")
    equal(lab.json("best")["value"], 1)


def databases(lab):
    for version in 2, 3:
        place = database(lab.path(f"mlflow {version}"), version)
        coordinator, url = everything(lab, place, 1, f"store {version}")
        goes_on(lab, place, url, place)
        nobody_else(url)
        equal(coordinator.end(), 0)


def folder(lab):
    coordinator, _ = everything(lab, runs_folder(lab.path("files")), 1)
    equal(coordinator.end(), 0)


def server(lab):
    for bulk in False, True:
        lab.env.pop("MLFLOW_TRACKING_TOKEN", None)
        place = database(lab.path(f"mlflow {bulk}"), 3)
        served = Server(place, token="secret", bulk=bulk)
        lab.fails("import", "--mlflow", served.url, status=1, says="MLFLOW_TRACKING_TOKEN")
        lab.env["MLFLOW_TRACKING_TOKEN"] = "secret"
        coordinator, url = everything(lab, served.url, 1, f"served {bulk}")
        goes_on(lab, place, url, served.url)
        equal(coordinator.end(), 0)
        equal(any(path.endswith("get-history") for path in served.asked), not bulk)
        served.http.shutdown()
        served.http.server_close()
    lab.fails("import", "--mlflow", served.url, status=1, says="no response from the MLflow server")


def hostile_servers(lab):
    """Each gives one line or leaves things out; none leads astray or keeps us for ever."""
    place = database(lab.path("mlflow"), 3)

    def ends(name, says, spoil, status=1):
        lab.home = lab.env["WINNOW_HOME"] = lab.path(name)
        served = Server(place, spoil=spoil)
        done = lab.winnow("import", "--mlflow", served.url, status=status)
        assert says in done.err, f"{name}: {done}"
        return lab.json("runs")

    def on(wanted, said):
        return lambda path, answer: said(answer) if path.endswith(wanted) else answer

    ends("page", "not an MLflow server", lambda path, answer: b"<html>Hello</html>", 2)
    ends("deep", "nested deeper", on("runs/search", lambda _: b"[" * 100000), 2)
    ends("circle", "does not end", on("runs/search", lambda a: {**a, "next_page_token": "0"}), 2)
    ends("empty", "does not end",
         on("experiments/search", lambda _: {"next_page_token": str(time.monotonic_ns())}), 2)
    ends("error", "server returned HTTP 500", on("runs/search", lambda _: 500))
    found = ends("history", "skipped: the MLflow server returned HTTP 404",
                 on("get-history", lambda _: 404))
    equal({run["status"] for run in found}, {"SCHEDULED"})
    listed = {"files": [{"path": "../../secret", "file_size": 3}, {"path": "/etc/passwd"},
                        {"path": "", "is_dir": True}, {"path": 7}, {"is_dir": True}]}
    found = ends("files", "outside the artifact directory", on("artifacts/list", lambda _: listed))
    equal([lab.json("artifacts", run["run_id"]) for run in found], [[]] * len(found))
    ends("names", "32 hexadecimal digits", on("runs/search", lambda a: {
        "runs": [{"info": {**run["info"], "run_id": "../" + run["info"]["run_id"]}, "data": []}
                 for run in a.get("runs", ())]}))


def broken(lab):
    broken_runs(lab, lab.path("hurt"))


def wrong(lab):
    place = database(lab.path("mlflow"), 2)
    wrong_places(lab, place)
    chosen(lab, place)


main(databases, old_schema, names_like_paths, folder, files_in_the_cloud, server, hostile_servers, broken, wrong,
     renamed_and_deleted_in_the_source, trials)

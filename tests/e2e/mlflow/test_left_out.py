# SPDX-License-Identifier: Apache-2.0
"""`import --mlflow` and `export --mlflow` copy or report everything, and the number of a
deleted model version is never reused."""

import json
import os
import shutil
import sqlite3

from lab import equal, main
from mlflow_http import Client
from mlflow_server import Server
from mlflow_store import ask, database, runs_folder

PROMPT = {"key": "mlflow.prompt.is_prompt", "value": "true"}


def bring(lab, place, *args, status=0):
    """The summary and the warnings of an import."""
    done = lab.winnow("import", "--mlflow", place, "-o", "json", *args, status=status)
    summary = json.loads(done.out)
    equal(summary["left_out"], sum(summary["left_out_by_kind"].values()))
    return summary, done.err


def execute(place, script):
    with sqlite3.connect(place) as db:
        db.executescript(script)


def use_home(lab, name):
    lab.home = lab.env["WINNOW_HOME"] = lab.path(name)


def add_version(client, name):
    made = client.post("model-versions/create", name=name, source="s3://bucket/new")
    return int(made["model_version"]["version"])


def versions(client, name):
    found = client.get("model-versions/search", filter=f"name = '{name}'")
    return sorted(int(version["version"]) for version in found.get("model_versions", ()))


def tables(lab):
    place = database(lab.path("mlflow"), 3)
    execute(place, """
        CREATE TABLE alembic_version AS SELECT 'abc' AS version_num;
        CREATE TABLE trace_info (experiment_id INTEGER);
        INSERT INTO trace_info VALUES (0), (1), (1);
        CREATE TABLE trace_tags AS SELECT 'k' AS key;
        CREATE TABLE assessments AS SELECT 'a' AS assessment_id;
        CREATE TABLE workspaces AS SELECT 'default' AS name;
        CREATE TABLE "from ""the"" future" AS VALUES (1), (2);
        CREATE TABLE empty_future (x);
        UPDATE logged_models SET lifecycle_stage = 'deleted';
        UPDATE runs SET experiment_id = 99 WHERE name = 'gone';
        UPDATE model_versions SET source = '/models/local' WHERE name = 'far';""")
    for args in ("--dry-run",), (), ():
        summary, warnings = bring(lab, place, *args, status=1)
        equal(summary["left_out_by_kind"],
              {"traces": 3, "assessments": 1, "deleted_logged_models": 1, "other": 3})
    for text in ("3 traces were skipped", "1 assessment was skipped", "keep the MLflow store",
                 "table 'from \"the\" future' was skipped: winnow has no place for its 2 rows",
                 "its experiment is not in the database",
                 "source '/models/local' of version 1 of model 'far' was skipped"):
        assert text in warnings, f"{text}: {warnings}"
    equal(list(summary)[11:13], ["model_versions", "left_out"])
    summary, warnings = bring(lab, place, "--experiment", "Default", status=1)
    equal(summary["left_out_by_kind"], {"traces": 1})
    assert "excludes the other experiments" in warnings, warnings


def directories(lab):
    place = runs_folder(lab.path("files"))
    vision, = [name for name in os.listdir(place) if len(name) == 18]
    runs = [name for name in os.listdir(f"{place}/{vision}") if len(name) == 32]
    for path in ["0/traces/tr-1/trace_info.yaml", "0/traces/tr-1/assessments/a-1.yaml",
                 f"{vision}/traces/tr-2/trace_info.yaml", "0/scorers/x", "webhooks/x",
                 "models/far/version-1/reviews/x", ".DS_Store",
                 *(f"{vision}/{run}/notes/x" for run in runs)]:
        lab.write(f"{place}/{path}", "content")
    os.mkdir(f"{place}/0/empty")
    model, = os.listdir(f"{place}/{vision}/models")
    meta = f"{place}/{vision}/models/{model}/meta.yaml"
    lab.write(meta, lab.read(meta) + "lifecycle_stage: deleted\n")
    summary, warnings = bring(lab, place, status=1)
    equal(summary["left_out_by_kind"],
          {"traces": 2, "assessments": 1, "deleted_logged_models": 1, "other": 4})
    equal((summary["runs_new"], summary["logged_models"]), (4, 0))
    for text in ("'0/scorers' was", "'webhooks' was", "'models/far/version-1/reviews' was",
                 "/notes' (and 2 more of that name) was"):
        assert text in warnings, f"{text}: {warnings}"
    summary, _ = bring(lab, place, "--experiment", "Default", status=1)
    equal(summary["left_out_by_kind"], {"traces": 1, "assessments": 1, "other": 1})


def artifacts(lab):
    """`mlflow server` leaves an empty artifact directory in mlruns, and puts the files into
    its artifact destination."""
    place = runs_folder(lab.path("files"))
    run, = [name for name in os.listdir(f"{place}/0") if len(name) == 32]
    meta = f"{place}/0/{run}/meta.yaml"
    lines = [line for line in lab.lines(meta) if not line.startswith("artifact_uri")]
    lab.write(meta, "\n".join([*lines, f"artifact_uri: mlflow-artifacts:/0/{run}/artifacts"]))
    shutil.rmtree(f"{place}/0/{run}/artifacts/model")
    summary, warnings = bring(lab, place, status=1)
    equal(summary["left_out_by_kind"], {"artifact_directories": 1})
    assert "--artifacts DIR" in warnings, warnings
    stored = lab.write(f"files/mlartifacts/0/{run}/artifacts/weights", "first")
    equal(bring(lab, place)[0]["files"], 1)
    lab.write(stored, "a longer one")
    assert "file 'weights' of" in bring(lab, place, status=1)[1]
    lab.write(stored, "first")
    use_home(lab, "wrong root")
    db = database(lab.path("mlflow"), 2)
    shutil.rmtree(lab.path("mlflow", "mlruns"))  # as if no run had logged an artifact
    equal(bring(lab, db)[1], "")
    assert "check --artifacts" in bring(lab, db, "--artifacts", lab.path("files"))[1]


def servers(lab):
    place = database(lab.path("mlflow"), 3)
    trace = {"assessments": [{}, {}]}
    served = Server(place, responses={
        "/api/3.0/mlflow/traces/search": {"traces": [trace], "next_page_token": "1"},
        "/api/3.0/mlflow/workspaces": {"workspaces": [{"name": "default"}]},
        "/api/3.0/mlflow/scorers/list": 501,
        "/api/3.0/mlflow/datasets/search": {"datasets": [{}]},
        "/api/2.0/mlflow/webhooks": 403})
    summary, warnings = bring(lab, served.url, status=1)
    equal(summary["left_out_by_kind"],
          {"traces": 3, "assessments": 6, "evaluation_datasets": 1, "other": 1})
    for text in "at least 3 traces were skipped", "the check for webhooks was skipped":
        assert text in warnings, f"{text}: {warnings}"
    older = Server(place, responses={"/api/2.0/mlflow/traces": {"traces": [{}]}})
    summary, warnings = bring(lab, older.url, "--experiment", "vision", status=1)
    equal(summary["left_out_by_kind"], {"traces": 1})
    assert "winnow: 1 trace was skipped" in warnings, warnings
    for responses in ({"/api/3.0/mlflow/workspaces": (503, b"Endpoint: x disabled because")},
                      {"/api/3.0/mlflow/datasets/search": (500, b"not supported with FileStore"),
                       "/api/2.0/mlflow/webhooks": 500}):
        equal(bring(lab, Server(place, responses=responses).url)[0]["left_out"], 0)


def prompts_and_numbers_travel(lab):
    """Through a directory and through a server."""
    coordinator, url = lab.tracking()
    client = Client(url)
    text = {"key": "mlflow.prompt.text", "value": "Good morning,\n{{name}}"}
    client.post("registered-models/create", name="greeting", tags=[PROMPT])
    client.post("model-versions/create", name="greeting", source="dummy", tags=[PROMPT, text])
    client.post("registered-models/alias", name="greeting", alias="live", version="1")
    client.post("registered-models/create", name="old name")
    equal([add_version(client, "old name") for _ in range(3)], [1, 2, 3])
    client.ask("DELETE", "model-versions/delete", name="old name", version="3")
    client.post("registered-models/rename", name="old name", new_name="fraud")
    client.post("transition-requests/create", name="fraud", version="1", stage="Staging")
    warnings = lab.winnow("export", "--mlflow", "out", status=1).err
    for expected in "'fraud': skipped the open request for stage Staging", "audit log":
        assert expected in warnings, warnings
    lab.fails("export", "--mlflow", url, says="specify a directory")
    for name, place in ("from directory", "out"), ("from server", url):
        use_home(lab, name)
        summary, _ = bring(lab, place)
        equal((summary["models"], summary["prompts"], summary["model_versions"]), (2, 1, 3))
        other, other_url = lab.tracking()
        copy = Client(other_url)
        prompt = copy.get("registered-models/alias", name="greeting", alias="live")
        equal(prompt["model_version"]["tags"], [PROMPT, text])
        equal((versions(copy, "fraud"), add_version(copy, "fraud")), ([1, 2], 4))
        equal(other.end(), 0)
    use_home(lab, "home")
    os.utime(lab.path("out/models/fraud/meta.yaml"), ns=(2 ** 62, 2 ** 62))
    equal(add_version(client, "fraud"), 4)
    warnings = lab.winnow("export", "--mlflow", "out", status=1).err
    assert "registered model 'fraud' was not updated" in warnings, warnings
    equal(coordinator.end(), 0)


def numbers_in_a_database(lab):
    place = database(lab.path("mlflow"), 3)

    def add_in_mlflow(number, stage="None"):
        execute(place, "INSERT INTO model_versions (name, version, creation_time, source,"
                f" current_stage) VALUES ('digits', {number}, {number}, 's3://b/m', '{stage}')")

    coordinator, url = lab.tracking()
    client = Client(url)
    bring(lab, place)
    add_in_mlflow(4, "Deleted_Internal")
    bring(lab, place)
    equal(add_version(client, "digits"), 5)
    for number in "35":
        client.ask("DELETE", "model-versions/delete", name="digits", version=number)
    for name, new_name in ("digits", "renamed"), ("renamed", "digits"):
        client.post("registered-models/rename", name=name, new_name=new_name)
    events = client.get("registry-events/list")
    equal(bring(lab, place)[0]["model_versions"], 0)  # 3 stays deleted
    equal(client.get("registry-events/list"), events)
    add_in_mlflow(5)
    assert "version 5 of model 'digits' was skipped" in bring(lab, place, status=1)[1]
    lab.winnow("gc", "--deleted", "1ms")
    equal((versions(client, "digits"), add_version(client, "digits")), ([1], 6))
    client.ask("DELETE", "registered-models/delete", name="digits")
    client.post("registered-models/create", name="digits")  # a new model, as in MLflow
    bring(lab, place)
    equal(versions(client, "digits"), [1, 3, 5])
    equal(coordinator.end(), 0)


def numbers_on_a_server(lab):
    """The server hides deleted versions, but a logged model may still list them."""
    place = database(lab.path("mlflow"), 3)
    ask(place, "INSERT INTO logged_model_tags SELECT model_id, experiment_id,"
        " 'mlflow.modelVersions', ? FROM logged_models",
        json.dumps([{"name": "far", "version": 2}]))
    assert "does not list deleted model versions" in bring(lab, Server(place).url)[1]
    lab.write("model/MLmodel", "flavors:\n  command: {run: cat, rows: json}\n")
    equal(lab.json("models", "add", "far", "./model")["version"], 3)


main(tables, directories, artifacts, servers, prompts_and_numbers_travel, numbers_in_a_database,
     numbers_on_a_server)

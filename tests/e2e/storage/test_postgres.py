# SPDX-License-Identifier: Apache-2.0
"""`export --to` keeps PostgreSQL's tables equal to the SQL views, and `import --mlflow` reads
a database by its URI."""

import math
import random
import sqlite3
from collections import Counter
from contextlib import closing

import mlflow_store
from lab import equal, grid, main, wait_for
from mlflow_http import Client
from postgres_server import PASSWORD, Postgres

TEXTS = ["", "\\N", "a\tb\r\n\\.\n", "it's \"Müller\"; -- 🌾", "007"]
VALUES = [0.1 + 0.2, 5e-324, -1e308, 3, "NaN", "Infinity", "-Infinity"]
INFINITIES = {math.inf: "Infinity", -math.inf: "-Infinity"}  # as in PostgreSQL's JSON
FOLLOW = ("--follow", "--every", "20ms", "--points")


def views(home):
    with closing(sqlite3.connect(f"file:{home}/store.db?mode=ro", uri=True)) as db:
        db.row_factory = sqlite3.Row
        return {name: Counter(tuple((key, INFINITIES.get(row[key], row[key])) for key in row.keys())
                              for row in db.execute(f"SELECT * FROM {name}"))
                for name, in db.execute("SELECT name FROM sqlite_master WHERE type = 'view'")}


def differing(lab):
    """Compares values, and the names and order of columns."""
    expected = views(lab.home)
    tables = server.rows(*(f"winnow.{name}" for name in expected))
    return [name for name, rows in zip(expected, tables)
            if Counter(tuple(row.items()) for row in rows) != expected[name]]


def export(lab, *options):
    """Returns the number of rows written."""
    return int(lab.winnow("export", "--to", server.url, *options).err.split()[-1])


def drop():
    server.sql("SET client_min_messages = error; DROP SCHEMA IF EXISTS winnow CASCADE")


def each_change(lab):
    drop()
    script = "echo value={x}; echo cost={y}; echo a > $WINNOW_ARTIFACTS/a"
    lab.winnow("run", lab.write("g.yaml", grid("g", 2, 2, script, "constraints: [cost < 9]\n")),
               "-q", "--http", "none")
    client = Client(lab.tracking()[1])
    experiment = client.post("experiments/create", name="churn")
    for _ in range(70):
        run = {"run_id": client.new_run(**experiment)}
    pair, model = {"key": "k", "value": "v"}, {"name": "m", "version": "1"}
    dataset = {"name": "d", "digest": "1", "source_type": "local", "source": "d.csv"}
    everything = export(lab, "--points")
    for route, request in [
            ("runs/log-parameter", run | pair), ("runs/set-tag", run | pair),
            *[("runs/log-metric", run | {"key": "m", "value": 1, "timestamp": 1, "step": step})
              for step in (5, 2)],
            ("runs/log-inputs", run | {"datasets": [{"dataset": dataset}]}),
            ("runs/update", run | {"status": "FAILED"}),
            ("experiments/update", experiment | {"new_name": "fraud"}),
            ("registered-models/create", {"name": "m"}),
            ("model-versions/create", run | {"name": "m", "source": "s3://bucket/m"}),
            ("registered-models/alias", model | {"alias": "live"}),
            ("model-versions/set-tag", model | pair),
            ("model-versions/transition-stage", model | {"stage": "Staging"})]:
        client.post(route, **request)
        export(lab, "--points")
        equal(differing(lab), [], route)
    equal([name for name, rows in views(lab.home).items() if not rows], [], "untested views")
    equal(export(lab, "--points"), 0)
    client.post("runs/delete-tag", key="k", **run)
    assert 0 < export(lab, "--points") < everything

    equal(["emptied" in lab.winnow("export", "--to", server.url).err for _ in range(2)],
          [True, False])
    equal(differing(lab), ["v_metrics"])
    equal(server.rows("winnow.v_metrics"), [[]])
    export(lab, "--points", "--experiment", "fraud")
    counts = dict(runs=70, params=1, metrics=2, datasets=1, sweeps=0, events=0, models=0)
    equal([len(rows) for rows in server.rows(*(f"winnow.v_{name}" for name in counts))],
          list(counts.values()))
    export(lab, "--experiment", "0")
    equal(server.sql("SELECT DISTINCT sweep FROM winnow.v_events"), "g")
    export(lab, "--points")
    lab.winnow("rm", "g")
    export(lab, "--points")
    equal(differing(lab), [])


def log_randomly(client, runs, rng):
    for step in range(25):
        runs.append(client.new_run(experiment_id="0"))
        client.post("runs/log-batch", run_id=rng.choice(runs),
                    tags=[{"key": rng.choice("ab"), "value": rng.choice(TEXTS)}],
                    metrics=[{"key": rng.choice("ab"), "value": rng.choice(VALUES),
                              "timestamp": step, "step": rng.randrange(5)}])
        if rng.random() < 0.3:
            client.post("runs/delete", run_id=runs.pop(rng.randrange(len(runs))))


def kills(lab):
    drop()
    client, runs, rng = Client(lab.tracking()[1]), [], random.Random(1)
    for _ in range(3):
        victim, survivor = [lab.start("export", "--to", server.url, *FOLLOW) for _ in range(2)]
        for exporter in victim, survivor:
            exporter.wait_err("rows written")
        log_randomly(client, runs, rng)
        victim.kill()
        server.crash()
        log_randomly(client, runs, rng)
        survivor.wait_err("will be retried")
        lab.winnow("gc", "--deleted", "1ms")
        server.start()
        survivor.wait_err("up to date again")
        wait_for("equal tables", lambda: not differing(lab))
        equal(survivor.err().count("will be retried"), 1)
        assert PASSWORD not in survivor.err()
        survivor.end()


def pruned_and_resumed(lab):
    drop()
    lab.winnow("run", lab.write("a.yaml", grid("a", 1, 1)), "-q", "--http", "none")
    lab.start("export", "--to", server.url, *FOLLOW).wait_err("rows written")
    script = "for i in 1 2 3 4; do echo value={x}{y}; sleep 0.05; done"
    run = ("run", lab.write("b.yaml", grid("b", 3, 4, script, "stop: {pruner: median}\n")),
           "-q", "--http", "none")
    first = lab.start(*run)
    wait_for("points", lambda: len(server.rows("winnow.v_metrics")[0]) > 2)
    first.kill()
    lab.winnow(*run)
    wait_for("equal tables", lambda: not differing(lab))


def first_layout(lab):
    drop()
    lab.winnow("run", lab.write("a.yaml", grid("a", 1, 1)), "-q", "--http", "none")
    export(lab, "--points")
    server.sql("DROP TABLE winnow.v_run_results; UPDATE winnow.v_latest SET trial = 2;"
               "UPDATE winnow.export_state SET layout = 1")
    export(lab, "--points")
    equal(differing(lab), [])


def shared_home(lab):
    drop()
    lab.winnow("run", lab.write("a.yaml", grid("a", 1, 1)), "-q", "--http", "none")
    lab.winnow("move-home", "--home", lab.home)
    lab.start("export", "--to", server.url, *FOLLOW).wait_err("rows written")
    lab.winnow("run", lab.write("b.yaml", grid("b", 1, 2)), "-q", "--http", "none")
    wait_for("both sweeps", lambda: server.sql("SELECT count(value) FROM winnow.v_trials") == "3")


def published_tables(lab):
    drop()
    for name in "ab":
        lab.winnow("run", lab.write("g.yaml", grid(name, 1, 1)), "-q", "--http", "none")
        export(lab)
        server.sql("SET client_min_messages = error; DROP PUBLICATION IF EXISTS p;"
                   "CREATE PUBLICATION p FOR ALL TABLES")
    drop()
    export(lab, "--points")
    equal(differing(lab), [])
    server.sql("DROP PUBLICATION p")


def refusals(lab):
    drop()
    for home in lab.home, "other":
        lab.winnow("run", lab.write("g.yaml", grid("g", 1, 1)), "--http", "none", "--home", home)
    to = ("export", "--to", server.url)
    server.sql("CREATE SCHEMA winnow; CREATE TABLE winnow.mine (a int)")
    lab.fails(*to, says="did not create")
    server.sql("DROP TABLE winnow.mine; CREATE USER writer PASSWORD 'w';"
               "ALTER SCHEMA winnow OWNER TO writer")
    lab.winnow("export", "--points", "--to", server.url.replace(f"lab:{PASSWORD}", "writer:w"))
    lab.fails(*to, "--home", "other", says="another home")
    lab.fails(*to, "--experiment", "none", says="no experiment")
    lab.fails(*to, "--filter", "params.x = 1", says="cannot be used with --filter")
    lab.fails("export", "--follow", says="needs --to")
    equal(differing(lab), [])
    server.sql("DROP TABLE winnow.v_tags")
    lab.fails(*to, says="'winnow.v_tags' is missing")
    server.sql("CREATE DATABASE latin ENCODING LATIN1 LOCALE 'C' TEMPLATE template0")
    lab.winnow("run", lab.write("e.yaml", grid("e", 1, 1, more="# 🌾\n")), "--http", "none")
    lab.fails("export", "--to", server.url.replace("/postgres?", "/latin?"),
              status=1, says=["winnow.v_sweep", "0xf0 0x9f 0x8c 0xbe", "LATIN1"])
    for password, status in ("hidden", 1), ("hidden%zz", 1), ("a@hidden", 2), ("a/hidden", 1):
        for command in ("export", "--to"), ("import", "--mlflow"):
            url = server.url.replace(PASSWORD, password)
            assert "hidden" not in lab.fails(*command, url, status=status, says="PostgreSQL").err
    assert "hidden" not in lab.fails("import", "--mlflow", "mysql://a:hidden@/b", says="http").err


def load_into_postgres(path):
    types = {"INTEGER": "int", "BIGINT": "bigint", "FLOAT": "float8", "BOOLEAN": "bool"}
    script = []
    for table, in mlflow_store.ask(path, "SELECT name FROM sqlite_master WHERE type = 'table'"):
        columns = [f'"{column[1]}" {types.get(column[2], "text")}'
                   for column in mlflow_store.ask(path, f"PRAGMA table_info({table})")]
        script.append(f"CREATE TABLE {table} ({', '.join(columns)});")
        for row in mlflow_store.ask(path, f"SELECT * FROM {table}"):
            values = ["NULL" if value is None else f"$v${value}$v$" for value in row]
            script.append(f"INSERT INTO {table} VALUES ({', '.join(values)});")
    server.sql("\n".join(["CREATE SCHEMA mlflow; SET search_path = mlflow;", *script, """
        CREATE USER reader PASSWORD 'a/b+%'; GRANT USAGE ON SCHEMA mlflow TO reader;
        GRANT SELECT ON ALL TABLES IN SCHEMA mlflow TO reader; CREATE TABLE salaries (a int)"""]))


def import_by_uri(lab):
    url = server.url.replace("postgresql:", "postgresql+psycopg2:")
    assert PASSWORD not in lab.fails("import", "--mlflow", url, says="not an MLflow database").err
    path = mlflow_store.database(lab.path("mlflow"), 3)
    load_into_postgres(path)
    url = url.replace(f"lab:{PASSWORD}", "reader:a/b+%") + "&options=-c+search_path=mlflow"
    lab.winnow("import", "--mlflow", url)
    lab.winnow("import", "--mlflow", f"sqlite:///{path}", "--home", "file")
    got, expected = views(lab.home), views(lab.path("file"))
    for name in "v_runs", "v_params", "v_tags", "v_metrics", "v_latest", "v_model_versions":
        assert expected[name], name
        equal(got[name], expected[name], name)


with Postgres() as server:
    main(kills, refusals, import_by_uri, each_change, pruned_and_resumed, shared_home,
         published_tables, first_layout)

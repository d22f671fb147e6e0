# SPDX-License-Identifier: Apache-2.0
"""A server that answers as MLflow's does, from a database that MLflow made; and what a
hostile one says instead."""

import http.server
import json
import os
import sqlite3
import threading
import urllib.parse

PAGE = 2  # so that everything comes in several pages


def value_of(value, is_nan):
    return "NaN" if is_nan else value


def by_kind(found, fields):
    """A search of the registry returns prompts only if its filter asks for them."""
    tag = {"key": "mlflow.prompt.is_prompt", "value": "true"}
    wanted = tag["key"] in fields.get("filter", "")
    return [one for one in found if (tag in one["tags"]) == wanted]


class Store:
    """Each method answers the endpoint of its name, given its fields."""

    def __init__(self, path):
        self.db = sqlite3.connect(path, check_same_thread=False)
        self.lock = threading.Lock()

    def rows(self, sql, *values):
        with self.lock:
            cursor = self.db.execute(sql, values)
            names = [column[0] for column in cursor.description]
            return [{name: value for name, value in zip(names, row) if value is not None}
                    for row in cursor.fetchall()]

    def page(self, member, objects, fields):
        start = int(fields.get("page_token", 0))
        answer = {member: objects[start:start + PAGE]} if objects[start:] else {}
        if start + PAGE < len(objects):
            answer["next_page_token"] = str(start + PAGE)
        return answer

    def experiments_search(self, fields):
        found = self.rows("SELECT CAST(experiment_id AS TEXT) AS experiment_id, name,"
                          " artifact_location, lifecycle_stage, creation_time, last_update_time"
                          " FROM experiments")
        for one in found:
            one["tags"] = self.rows("SELECT key, value FROM experiment_tags"
                                    " WHERE experiment_id = ?", one["experiment_id"])
        return self.page("experiments", found, fields)

    def run(self, info):
        run_id = info["run_id"]
        latest = self.rows("SELECT key, value, timestamp, step, is_nan FROM latest_metrics"
                           " WHERE run_uuid = ?", run_id)
        for metric in latest:
            metric["value"] = value_of(metric["value"], metric.pop("is_nan"))
        datasets = self.rows("SELECT i.input_uuid, d.name, d.digest, d.dataset_source_type AS"
                             " source_type, d.dataset_source AS source, d.dataset_schema AS schema"
                             " FROM inputs i JOIN datasets d ON d.dataset_uuid = i.source_id"
                             " WHERE i.destination_id = ?", run_id)
        inputs = [{"tags": self.rows("SELECT name AS key, value FROM input_tags WHERE"
                                     " input_uuid = ?", dataset.pop("input_uuid")),
                   "dataset": dataset} for dataset in datasets]
        pairs = "SELECT key, value FROM {} WHERE run_uuid = ?"
        models = ("SELECT destination_id AS model_id, step FROM inputs WHERE source_id = ?"
                  " AND source_type = ?")
        return {"info": info,
                "inputs": {"dataset_inputs": inputs,
                           "model_inputs": self.rows(models, run_id, "RUN_INPUT")},
                "outputs": {"model_outputs": self.rows(models, run_id, "RUN_OUTPUT")},
                "data": {"metrics": latest, "params": self.rows(pairs.format("params"), run_id),
                         "tags": self.rows(pairs.format("tags"), run_id)}}

    def runs_search(self, fields):
        experiment, = fields["experiment_ids"]
        found = self.rows("SELECT run_uuid AS run_id, name AS run_name, user_id, status,"
                          " start_time, end_time, lifecycle_stage, artifact_uri,"
                          " CAST(experiment_id AS TEXT) AS experiment_id FROM runs"
                          " WHERE experiment_id = ? ORDER BY start_time", experiment)
        return self.page("runs", [self.run(info) for info in found], fields)

    def metrics_get_history(self, fields):
        found = self.rows("SELECT key, value, timestamp, step, is_nan FROM metrics WHERE"
                          " run_uuid = ? AND key = ?", fields["run_id"], fields["metric_key"])
        for metric in found:
            metric["value"] = value_of(metric["value"], metric.pop("is_nan"))
        return self.page("metrics", found, fields)

    def bulk(self, query):
        """As MLflow's web page asks for plots; numbers that JSON lacks stand there bare."""
        found = []
        for run_id in sorted(query["run_id"]):
            for metric in self.rows("SELECT value, timestamp, step, is_nan FROM metrics WHERE"
                                    " run_uuid = ? AND key = ? ORDER BY timestamp, step",
                                    run_id, query["metric_key"][0]):
                metric["value"] = float("nan") if metric.pop("is_nan") else metric["value"]
                found.append({**metric, "key": query["metric_key"][0], "run_id": run_id})
        return {"metrics": found}

    def registered_models_search(self, fields):
        found = self.rows("SELECT name, description, creation_time AS creation_timestamp,"
                          " last_updated_time AS last_updated_timestamp FROM registered_models")
        for one in found:
            one["tags"] = self.rows("SELECT key, value FROM registered_model_tags WHERE name = ?",
                                    one["name"])
            one["aliases"] = self.rows("SELECT alias, CAST(version AS TEXT) AS version FROM"
                                       " registered_model_aliases WHERE name = ?", one["name"])
        return self.page("registered_models", by_kind(found, fields), fields)

    def model_versions_search(self, fields):
        found = self.rows("SELECT name, CAST(version AS TEXT) AS version, description, source,"
                          " creation_time AS creation_timestamp, last_updated_time AS"
                          " last_updated_timestamp, current_stage, run_id FROM model_versions"
                          " WHERE current_stage <> 'Deleted_Internal'")
        for one in found:
            one["tags"] = self.rows("SELECT key, value FROM model_version_tags WHERE name = ?"
                                    " AND version = ?", one["name"], one["version"])
        return self.page("model_versions", by_kind(found, fields), fields)

    def logged_models_search(self, fields):
        found = self.rows("SELECT model_id, name, creation_timestamp_ms,"
                          " last_updated_timestamp_ms, artifact_location AS artifact_uri,"
                          " source_run_id, 'LOGGED_MODEL_READY' AS status FROM logged_models"
                          " WHERE experiment_id = ?", *fields["experiment_ids"])
        models = []
        for info in found:
            model = info["model_id"]
            info["tags"] = self.rows("SELECT tag_key AS key, tag_value AS value FROM"
                                     " logged_model_tags WHERE model_id = ?", model)
            params = self.rows("SELECT param_key AS key, param_value AS value FROM"
                               " logged_model_params WHERE model_id = ?", model)
            metrics = self.rows("SELECT metric_name AS key, metric_value AS value,"
                                " metric_timestamp_ms AS timestamp, metric_step AS step, run_id,"
                                " dataset_name, dataset_digest FROM logged_model_metrics"
                                " WHERE model_id = ?", model)
            models.append({"info": info, "data": {"params": params, "metrics": metrics}})
        return self.page("models", models, fields)

    def folder(self, run_id):
        return self.rows("SELECT artifact_uri FROM runs WHERE run_uuid = ?",
                         run_id)[0]["artifact_uri"]

    def artifacts_list(self, fields):
        folder = os.path.join(self.folder(fields["run_id"]), fields.get("path", ""))
        files = []
        for name in os.listdir(folder):
            path, full = os.path.join(fields.get("path", ""), name), os.path.join(folder, name)
            files.append({"path": path, "is_dir": True} if os.path.isdir(full)
                         else {"path": path, "is_dir": False, "file_size": os.path.getsize(full)})
        return {"files": files}


class Server:
    """Serves the store on a free port. token: asked of clients. spoil: gets a path and its
    answer, gives another answer: an object, bytes, or an HTTP status. bulk: it tells the
    histories of many runs at once, as old servers do not. responses: by path, a fixed response,
    status, or (status, bytes)."""

    def __init__(self, path, token=None, spoil=lambda path, answer: answer, bulk=False,
                 responses=()):
        store, self.asked = Store(path), []

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def answer(handler, fields):
                path, _, query = handler.path.partition("?")
                fields.update(urllib.parse.parse_qsl(query))
                self.asked.append(path)
                if token and handler.headers.get("Authorization") != f"Bearer {token}":
                    return 401
                if path in responses:
                    return responses[path]
                if path == "/get-artifact":
                    with open(os.path.join(store.folder(fields["run_uuid"]), fields["path"]),
                              "rb") as file:
                        return spoil(path, file.read())
                if path.endswith("/artifacts/directories"):
                    return {}
                if path == "/ajax-api/2.0/mlflow/metrics/get-history-bulk" and bulk:
                    return store.bulk(urllib.parse.parse_qs(query))
                name = path.removeprefix("/api/2.0/mlflow/").translate({47: "_", 45: "_"})
                method = getattr(store, name, None)
                return spoil(path, method(fields)) if method else 404

            def do_GET(handler, fields=()):
                said = handler.answer(dict(fields))
                status = said if isinstance(said, int) else 200
                status, said = said if isinstance(said, tuple) else (status, said)
                body = said if isinstance(said, bytes) else json.dumps(
                    {"message": "no"} if status != 200 else said).encode()
                handler.send_response(status)
                handler.send_header("Content-Length", str(len(body)))
                handler.end_headers()
                handler.wfile.write(body)

            def do_POST(handler):
                length = int(handler.headers["Content-Length"])
                handler.do_GET(json.loads(handler.rfile.read(length)))

            def log_message(handler, *_):
                pass

        self.http = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.http.server_port}"
        threading.Thread(target=self.http.serve_forever, daemon=True).start()

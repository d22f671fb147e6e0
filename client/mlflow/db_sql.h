/* SPDX-License-Identifier: Apache-2.0 */
/* db_sql.h – each object of MLflow's database as JSON. `%s` stands for what older
 * schemas do not have: a column, or a list. */
#ifndef CLIENT_MLFLOW_DB_SQL_H
#define CLIENT_MLFLOW_DB_SQL_H

/* clang-format off */

#define DB_NO_LIST "'[]'"
#define DB_LIST(object, from) "(SELECT json_group_array(json_object(" object ")) FROM " from ")"
#define DB_PAIRS(key, value, from) \
    "json(" DB_LIST("'key', " key ", 'value', " value, from) ")"

#define DB_EXPERIMENTS \
    "SELECT json_object('experiment_id', CAST(e.experiment_id AS TEXT), 'name', e.name," \
    " 'artifact_location', e.artifact_location, 'lifecycle_stage', e.lifecycle_stage," \
    " 'creation_time', %s, 'last_update_time', %s, 'tags', " \
    DB_PAIRS("t.key", "t.value", "experiment_tags t WHERE t.experiment_id = e.experiment_id") \
    ") FROM experiments e ORDER BY e.experiment_id"

#define DB_TABLES \
    "SELECT name FROM sqlite_master WHERE type = 'table' AND substr(name, 1, 7) <> 'sqlite_'" \
    " ORDER BY name"
#define DB_ORPHAN_RUNS \
    "SELECT coalesce(run_uuid, '?') FROM runs r WHERE NOT EXISTS" \
    " (SELECT 1 FROM experiments e WHERE e.experiment_id = r.experiment_id)"

/* ---- the registry ---- */

#define DB_MODELS \
    "SELECT json_object('name', m.name, 'description', m.description," \
    " 'creation_timestamp', m.creation_time, 'last_updated_timestamp', m.last_updated_time," \
    " 'tags', " DB_PAIRS("t.key", "t.value", "registered_model_tags t WHERE t.name = m.name") \
    ", 'aliases', json(%s), 'highest_version'," \
    " (SELECT max(v.version) FROM model_versions v WHERE v.name = m.name))" \
    " FROM registered_models m ORDER BY m.name"
#define DB_ALIASES \
    DB_LIST("'alias', a.alias, 'version', CAST(a.version AS TEXT)", \
             "registered_model_aliases a WHERE a.name = m.name")

#define DB_VERSIONS \
    "SELECT json_object('name', v.name, 'version', CAST(v.version AS TEXT)," \
    " 'creation_timestamp', v.creation_time, 'last_updated_timestamp', v.last_updated_time," \
    " 'description', v.description, 'user_id', v.user_id, 'current_stage', v.current_stage," \
    " 'source', v.source, 'run_id', v.run_id, 'run_link', %s, 'tags', " \
    DB_PAIRS("t.key", "t.value", \
              "model_version_tags t WHERE t.name = v.name AND t.version = v.version") \
    ") FROM model_versions v WHERE v.current_stage IS NOT 'Deleted_Internal'" \
    " ORDER BY v.name, v.version"

/* ---- logged models: of experiment ? ---- */

/* Numbers in full: json_object would write 15 digits. */
#define DB_LOGGED_METRICS \
    DB_LIST("'key', x.metric_name, 'value', iif(x.metric_value IS NULL, 'NaN'," \
             " json(printf('%!.17g', x.metric_value))), 'timestamp', x.metric_timestamp_ms," \
             " 'step', x.metric_step, 'run_id', x.run_id, 'dataset_name', x.dataset_name," \
             " 'dataset_digest', x.dataset_digest", \
             "logged_model_metrics x WHERE x.model_id = m.model_id")
#define DB_LOGGED_MODELS \
    "SELECT json_object('info', json_object('model_id', m.model_id, 'name', m.name," \
    " 'creation_timestamp_ms', m.creation_timestamp_ms," \
    " 'last_updated_timestamp_ms', m.last_updated_timestamp_ms," \
    " 'artifact_uri', m.artifact_location, 'status', m.status, 'model_type', m.model_type," \
    " 'source_run_id', m.source_run_id, 'tags', " \
    DB_PAIRS("t.tag_key", "t.tag_value", "logged_model_tags t WHERE t.model_id = m.model_id") \
    "), 'data', json_object('params', " \
    DB_PAIRS("p.param_key", "p.param_value", \
              "logged_model_params p WHERE p.model_id = m.model_id") \
    ", 'metrics', json(" DB_LOGGED_METRICS "))) FROM logged_models m" \
    " WHERE m.experiment_id = ? AND m.lifecycle_stage = 'active'" \
    " ORDER BY m.creation_timestamp_ms, m.model_id"

/* ---- the run ? ---- */

#define DB_RUN \
    "SELECT json_object('info', json_object('run_id', r.run_uuid, 'run_name', r.name," \
    " 'user_id', r.user_id, 'status', r.status, 'start_time', r.start_time," \
    " 'end_time', r.end_time, 'lifecycle_stage', r.lifecycle_stage," \
    " 'artifact_uri', r.artifact_uri, 'experiment_id', CAST(r.experiment_id AS TEXT))," \
    " 'data', json_object('params', " \
    DB_PAIRS("p.key", "p.value", "params p WHERE p.run_uuid = r.run_uuid") ", 'tags', " \
    DB_PAIRS("t.key", "t.value", "tags t WHERE t.run_uuid = r.run_uuid") \
    "), 'inputs', json_object('dataset_inputs', json(%s), 'model_inputs', json(%s))," \
    " 'outputs', json_object('model_outputs', json(%s))) FROM runs r WHERE r.run_uuid = ?"
#define DB_DATASET_INPUTS \
    DB_LIST("'tags', " DB_PAIRS("t.name", "t.value", \
                                  "input_tags t WHERE t.input_uuid = i.input_uuid") \
             ", 'dataset', json_object('name', d.name, 'digest', d.digest," \
             " 'source_type', d.dataset_source_type, 'source', d.dataset_source," \
             " 'schema', d.dataset_schema, 'profile', d.dataset_profile)", \
             "inputs i JOIN datasets d ON d.dataset_uuid = i.source_id WHERE" \
             " i.destination_type = 'RUN' AND i.destination_id = r.run_uuid" \
             " AND i.source_type = 'DATASET'")
#define DB_MODEL_INPUTS \
    DB_LIST("'model_id', i.destination_id", \
             "inputs i WHERE i.source_type = 'RUN_INPUT' AND i.source_id = r.run_uuid" \
             " AND i.destination_type = 'MODEL_INPUT'")
#define DB_MODEL_OUTPUTS \
    DB_LIST("'model_id', o.destination_id, 'step', o.step", \
             "inputs o WHERE o.source_type = 'RUN_OUTPUT' AND o.source_id = r.run_uuid" \
             " AND o.destination_type = 'MODEL_OUTPUT'")

/* As struct history_point, behind its name. */
#define DB_LATEST \
    "SELECT key, step, timestamp, value, is_nan FROM latest_metrics WHERE run_uuid = ?"
#define DB_POINTS "SELECT key, step, timestamp, value, is_nan FROM metrics WHERE run_uuid = ?"

/* clang-format on */
#endif

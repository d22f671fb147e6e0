/* SPDX-License-Identifier: Apache-2.0 */
/* track_data.c – the endpoints that log metrics, parameters and tags, singly or in
 * batches. A parameter can be written only once. */
#include "store/track/track.h"

#include "core/value.h"

/* ---- metrics ---- */

static void log_metric(struct track *t)
{
    struct track_run run = track_active_run(t);
    logged_metrics_put(t, &run);
    track_log_points(t, &run, track_op_metrics(t->op));
}

/* ---- parameters ---- */

/* ERR_INVALID when the parameter has another value; true: it need not be written. */
static bool
check_param(struct track *t, const struct track_run *run, const json_t *param)
{
    const char *key = json_str(param, "key");
    const char *value = json_text(param, "value");
    struct stmt *row = stmt_of(t->db, SQL_PARAM_ONE, run->run);
    bind_text(row, key);
    if (!stmt_next(row)) {
        return false;
    }
    const char *old = col_text(row, 0);
    bool same =
        run->kind == RUN_TRIAL ? value_text_same(old, value) : strcmp(old, value) == 0;
    if (!same) {
        db_fail(t->db, ERR_INVALID,
                "Changing param values is not allowed. Param with key='%.60s' was "
                "already logged with value='%.30s' for run ID='%s'. Attempted "
                "logging new value '%.30s'.",
                key, old, run->run_id.hex, value);
    }
    stmt_end(row);
    return true;
}

static void put_param(struct track *t, const struct track_run *run, const json_t *param)
{
    int64_t key = names_key(t->store, json_str(param, "key"));
    /* One that is there already stays. */
    struct stmt *stmt = stmt_of(t->db, SQL_PARAM_INSERT, run->run);
    bind_i64(stmt, key);
    bind_i64(stmt, run->kind == RUN_TRIAL ? VALUE_NONE : VALUE_STR);
    bind_text(stmt, json_text(param, "value"));
    stmt_do(stmt);
}

static void log_parameter(struct track *t)
{
    struct track_run run = track_active_run(t);
    if (!check_param(t, &run, t->request)) {
        put_param(t, &run, t->request);
    }
}

/* ---- batches ---- */

/* No parameter twice with different values, none that contradicts what is stored. */
static void
check_params(struct track *t, const struct track_run *run, const json_t *params)
{
    struct map_str CLEANUP(map_str_fini) seen;
    map_str_init(&seen);
    for (size_t i = 0; i < json_array_size(params) && db_ok(t->db); i++) {
        json_t *param = json_array_get(params, i);
        struct str key = str_from(json_str(param, "key"));
        if (map_str_set(&seen, key, param) != NULL) {
            db_fail(t->db, ERR_INVALID,
                    "Duplicate parameter keys have been submitted: ['%.100s']. "
                    "Please ensure the request contains only one param value per "
                    "param key.",
                    key.ptr);
        }
        IGNORE_ERR(check_param(t, run, param), "put_param leaves it");
    }
}

static void log_batch(struct track *t)
{
    const json_t *params = json_object_get(t->request, "params");
    struct track_run run = track_active_run(t);
    check_params(t, &run, params);
    logged_metrics_put(t, &run);
    for (size_t i = 0; i < json_array_size(params); i++) {
        put_param(t, &run, json_array_get(params, i));
    }
    track_log_points(t, &run, track_op_metrics(t->op));
    track_put_tags(t, &run);
}

track_fn track_data_fn(enum endpoint_id id)
{
    static const track_fn fns[EP_NR] = {
        [EP_RUN_LOG_METRIC] = log_metric,
        [EP_RUN_LOG_PARAMETER] = log_parameter,
        [EP_RUN_LOG_BATCH] = log_batch,
    };
    return fns[id];
}

/* SPDX-License-Identifier: Apache-2.0 */
/* logged_metrics.c – the metrics of logged models: points with a `model_id`, and the
 * dataset they were measured on. track_data.c also stores them as points of their run.
 */

#include "store/track/track.h"

/* Columns of SQL_LOGGED_METRICS. */
enum {
    METRIC_NAME,
    METRIC_VALUE,
    METRIC_TIME,
    METRIC_STEP,
    METRIC_DATASET,
    METRIC_DIGEST,
    METRIC_RUN
};

static void put_metric(struct track *t,
                       const struct track_run *run,
                       uint64_t model,
                       const json_t *metric)
{
    double value = 0.0;
    DB_TRY(t->db, json_f64_value(json_object_get(metric, "value"), &value));
    int64_t key = names_key(t->store, json_text(metric, "key"));
    struct stmt *stmt = stmt_of(t->db, SQL_LOGGED_METRIC_PUT, model);
    bind_i64(stmt, key);
    bind_i64(stmt, json_int(metric, "timestamp"));
    bind_i64(stmt, json_int(metric, "step"));
    bind_u64(stmt, run->run);
    bind_text(stmt, json_text(metric, "dataset_name"));
    bind_text(stmt, json_text(metric, "dataset_digest"));
    bind_f64(stmt, value);
    stmt_do(stmt);
}

/* Looks whether the model is there that the point is of; `run`: then keeps it. False:
 * the point is of none. */
static bool
take_metric(struct track *t, const struct track_run *run, const json_t *metric)
{
    const char *id = json_text(metric, "model_id");
    if (id[0] == '\0') {
        return false;
    }
    uint64_t model = logged_model_key(t->db, id);
    if (run != NULL) {
        put_metric(t, run, model, metric);
    }
    return true;
}

/* The request is one point, or has a list of them. */
static bool take_metrics(struct track *t, const struct track_run *run)
{
    const json_t *list = json_object_get(t->request, "metrics");
    bool any = false;
    if (t->op->endpoint == EP_RUN_LOG_METRIC) {
        return take_metric(t, run, t->request);
    }
    for (size_t i = 0; i < json_array_size(list); i++) {
        any = take_metric(t, run, json_array_get(list, i)) || any;
    }
    return any;
}

void logged_metrics_put(struct track *t, const struct track_run *run)
{
    if (take_metrics(t, NULL)) {
        IGNORE_ERR(take_metrics(t, run), "as before");
    }
}

void logged_metrics_import(struct track *t, uint64_t model)
{
    const json_t *list = json_object_get(t->request, "metrics");
    for (size_t i = 0; i < json_array_size(list); i++) {
        double value = 0.0;
        const json_t *metric = json_array_get(list, i);
        if (!tracking_key_is_valid(str_from(json_text(metric, "key")))
            || json_f64_value(json_object_get(metric, "value"), &value) != ERR_OK) {
            db_fail(t->db, ERR_INVALID, "metrics[%zu]: expected a name and a value", i);
        }
        struct track_run run = track_find_run(t->db, json_text(metric, "run_id"));
        if (run.run != 0) {
            put_metric(t, &run, model, metric);
        }
    }
}

static void render_metric(struct strbuf *out, const char *model_id, struct stmt *row)
{
    strbuf_addc(out, '{');
    render_member(out, "key", col_text(row, METRIC_NAME));
    strbuf_adds(out, ", \"value\": ");
    render_f64(col_f64(row, METRIC_VALUE), out);
    render_number(out, "timestamp", col_i64(row, METRIC_TIME));
    render_number(out, "step", col_i64(row, METRIC_STEP));
    render_member(out, "model_id", model_id);
    if (col_text(row, METRIC_DATASET)[0] != '\0') {
        render_member(out, "dataset_name", col_text(row, METRIC_DATASET));
    }
    if (col_text(row, METRIC_DIGEST)[0] != '\0') {
        render_member(out, "dataset_digest", col_text(row, METRIC_DIGEST));
    }
    render_member(out, "run_id", col_text(row, METRIC_RUN));
    strbuf_addc(out, '}');
}

void logged_metrics_render(struct track *t, uint64_t model, const char *model_id)
{
    bool any = false;
    const char *begin = t->out->ptr[t->out->len - 1] == '{' ? "" : ", ";
    struct stmt *row = stmt_of(t->db, SQL_LOGGED_METRICS, model);
    for (; stmt_next(row); any = true) {
        strbuf_adds(t->out, any ? ", " : begin);
        strbuf_adds(t->out, any ? "" : "\"metrics\": [");
        render_metric(t->out, model_id, row);
    }
    strbuf_adds(t->out, any ? "]" : "");
}

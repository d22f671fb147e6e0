/* SPDX-License-Identifier: Apache-2.0 */
/* server_points.c – histories of metrics from MLflow's server.
 *
 * One metric of up to a hundred runs is asked for at once, as the web page of MLflow
 * does it to draw plots. Such an answer is sorted by run and ends after so many points:
 * the run in which it ends is asked alone, in pages, and those behind it once more
 * together. */
#include "client/mlflow/server_internal.h"

#include <stdlib.h>
#include <string.h>

#include "base/json_reader.h"
#include "base/mem.h"
#include "base/vec.h"

#define BULK_RUNS   100
#define BULK_POINTS 25000
/* Questions about many runs in one call: each answer has some MB. */
#define BULK_QUESTIONS 16

struct reading {
    struct mlflow_server *self;
    const struct mlflow_metric *metrics;
    mlflow_points_fn fn;
    void *ctx;
    VEC(size_t) many;   /* metrics to be asked for together, by key and run */
    VEC(size_t) single; /* … and alone */
};

/* ---- points of an answer ---- */

static enum err_code
read_point(const json_t *metric, struct history_point *out, struct err *err)
{
    *out = (struct history_point){ .step = 0 };
    if (json_get_f64(metric, "value", "metric", &out->value, err) != ERR_OK
        || json_get_i64(metric, "timestamp", "metric", &out->time_ms, err) != ERR_OK) {
        return err->code;
    }
    return json_opt_i64(metric, "step", "metric", &out->step, err);
}

/* Hands on entries [from, to) of the list as points of metrics[at]. */
static enum err_code pass_on(const struct reading *reading,
                             size_t at,
                             const json_t *list,
                             size_t from,
                             size_t to)
{
    struct err err = {};
    enum err_code code = ERR_OK;
    AUTO_FREE struct history_point *points =
        mem_alloc_array(to - from + 1, sizeof *points);
    for (size_t i = from; i < to && code == ERR_OK; i++) {
        code = read_point(json_array_get(list, i), &points[i - from], &err);
    }
    return code != ERR_OK ? reading->fn(reading->ctx, at, NULL, 0, &err)
           : to > from    ? reading->fn(reading->ctx, at, points, to - from, &err)
                          : ERR_OK;
}

/* ---- one metric, in pages ---- */

struct history {
    size_t at;
    char *token; /* of its next page; NULL: the first */
};

static struct rest_request ask_history(const struct mlflow_metric *metric,
                                       const char *token)
{
    AUTO_JSON json_t *request = json_object_with("run_id", metric->run_id);
    json_put_str(request, "metric_key", metric->key);
    json_put_str(request, "max_results", "25000");
    json_put_optional(request, "page_token", token);
    return server_get(MLFLOW_API "metrics/get-history", request);
}

/* The next page's token becomes the history's. */
static enum err_code
take_history(const struct reading *reading, size_t answer, struct history *history)
{
    struct err err = {};
    AUTO_JSON json_t *page = NULL;
    AUTO_FREE char *last = mem_take(&history->token);
    if (rest_json(reading->self->rest, answer, &page, &err) != ERR_OK) {
        return reading->fn(reading->ctx, history->at, NULL, 0, &err);
    }
    const json_t *metrics = json_object_get(page, "metrics");
    const char *token = server_next_token(page);
    if (token != NULL && json_array_size(metrics) > 0
        && (last == NULL || strcmp(token, last) != 0)) {
        history->token = mem_strdup(token);
    }
    return pass_on(reading, history->at, metrics, 0, json_array_size(metrics));
}

static enum err_code read_single(struct reading *reading, struct err *err)
{
    struct rest_request questions[REST_REQUESTS_MAX];
    struct history open[REST_REQUESTS_MAX];
    size_t open_len = 0;
    enum err_code code = ERR_OK;
    while (code == ERR_OK && (reading->single.len > 0 || open_len > 0)) {
        while (open_len < REST_REQUESTS_MAX && reading->single.len > 0) {
            open[open_len++] = (struct history){ .at = vec_pop(&reading->single) };
        }
        for (size_t i = 0; i < open_len; i++) {
            questions[i] = ask_history(&reading->metrics[open[i].at], open[i].token);
        }
        code = rest_send(reading->self->rest, questions, open_len, 0, err);
        size_t kept = 0;
        for (size_t i = 0; i < open_len; i++) {
            rest_request_fini(&questions[i]);
            code = code == ERR_OK ? take_history(reading, i, &open[i]) : code;
            if (open[i].token != NULL) {
                open[kept++] = open[i];
            }
        }
        open_len = kept;
    }
    for (size_t i = 0; i < open_len; i++) {
        mem_free(open[i].token);
    }
    return code;
}

/* ---- one metric of many runs ---- */

/* Metrics that no answer held. */
struct leftover {
    VEC(size_t) items;
};

/* Metrics of one key: many.ptr[from] and those behind it. */
struct bulk {
    size_t from, len;
};

/* The next ones from `from` on that one question can be about. */
static struct bulk next_bulk(const struct reading *reading, size_t from)
{
    struct bulk bulk = { .from = from };
    const size_t *many = reading->many.ptr;
    const char *key = reading->metrics[many[from]].key;
    while (bulk.len < BULK_RUNS && from + bulk.len < reading->many.len
           && strcmp(reading->metrics[many[from + bulk.len]].key, key) == 0) {
        bulk.len++;
    }
    return bulk;
}

static struct rest_request ask_bulk(const struct reading *reading, struct bulk bulk)
{
    AUTO_JSON json_t *request = json_object();
    json_t *runs = json_array();
    const size_t *many = reading->many.ptr + bulk.from;
    json_put(request, "run_id", runs);
    json_put_str(request, "metric_key", reading->metrics[many[0]].key);
    json_put_str(request, "max_results", "25000");
    for (size_t i = 0; i < bulk.len; i++) {
        json_push(runs, json_string(reading->metrics[many[i]].run_id));
    }
    return server_get("/ajax-api/2.0/mlflow/metrics/get-history-bulk", request);
}

static const char *run_of(const json_t *list, size_t at)
{
    return json_text(json_array_get(list, at), "run_id");
}

/* Hands on the runs that the answer has whole. Both are sorted by run. What is left
 * goes to `again`, but the run in which it ended, which is read alone. */
static enum err_code take_runs(struct reading *reading,
                               struct bulk bulk,
                               const json_t *list,
                               struct leftover *again)
{
    size_t len = json_array_size(list);
    bool cut = len >= BULK_POINTS;
    const char *last = cut ? run_of(list, len - 1) : NULL;
    size_t at = 0;
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < bulk.len && code == ERR_OK; i++) {
        size_t metric = reading->many.ptr[bulk.from + i];
        const char *run = reading->metrics[metric].run_id;
        size_t from = at;
        if (cut && strcmp(run, last) > 0) {
            vec_push(&again->items, metric);
            continue;
        }
        while (at < len && strcmp(run_of(list, at), run) == 0) {
            at++;
        }
        if (at == from || (cut && strcmp(run, last) == 0)) { /* or out of order */
            vec_push(&reading->single, metric);
        } else {
            code = pass_on(reading, metric, list, from, at);
        }
    }
    return code;
}

static enum err_code take_bulk(struct reading *reading,
                               struct bulk bulk,
                               size_t answer,
                               struct leftover *again)
{
    AUTO_JSON json_t *page = NULL;
    if (rest_json(reading->self->rest, answer, &page, NULL) == ERR_OK) {
        return take_runs(reading, bulk, json_object_get(page, "metrics"), again);
    }
    reading->self->no_bulk = true; /* or it has no such thing */
    for (size_t i = 0; i < bulk.len; i++) {
        vec_push(&reading->single, reading->many.ptr[bulk.from + i]);
    }
    return ERR_OK;
}

/* Asks once for all of `many`; what is left over is there afterwards. */
static enum err_code read_many(struct reading *reading, struct err *err)
{
    struct leftover again = {};
    enum err_code code = ERR_OK;
    size_t next = 0;
    while (next < reading->many.len && code == ERR_OK) {
        struct rest_request questions[BULK_QUESTIONS];
        struct bulk bulks[BULK_QUESTIONS];
        size_t len = 0;
        for (; len < BULK_QUESTIONS && next < reading->many.len; len++) {
            bulks[len] = next_bulk(reading, next);
            questions[len] = ask_bulk(reading, bulks[len]);
            next += bulks[len].len;
        }
        code = rest_send(reading->self->rest, questions, len, 0, err);
        for (size_t i = 0; i < len; i++) {
            rest_request_fini(&questions[i]);
            code = code == ERR_OK ? take_bulk(reading, bulks[i], i, &again) : code;
        }
    }
    vec_reset(&reading->many);
    for (size_t i = 0; i < again.items.len; i++) {
        vec_push(&reading->many, again.items.ptr[i]);
    }
    vec_fini(&again.items);
    return code;
}

/* ---- all of them ---- */

struct order {
    const char *key, *run;
    size_t at;
};

static int by_key_and_run(const void *a, const void *b)
{
    const struct order *x = a;
    const struct order *y = b;
    int keys = strcmp(x->key, y->key);
    return keys != 0 ? keys : strcmp(x->run, y->run);
}

enum err_code server_points(struct mlflow_source *source,
                            const struct mlflow_metric *metrics,
                            size_t len,
                            mlflow_points_fn fn,
                            void *ctx,
                            struct err *err)
{
    struct reading reading = { .self = (struct mlflow_server *)(void *)source,
                               .metrics = metrics,
                               .fn = fn,
                               .ctx = ctx };
    enum err_code code = ERR_OK;
    AUTO_FREE struct order *order = mem_alloc_array(len + 1, sizeof *order);
    for (size_t i = 0; i < len; i++) {
        order[i] = (struct order){ metrics[i].key, metrics[i].run_id, i };
    }
    qsort(order, len, sizeof *order, by_key_and_run);
    for (size_t i = 0; i < len; i++) {
        vec_push(&reading.many, order[i].at);
    }
    while (code == ERR_OK && reading.many.len > 0 && !reading.self->no_bulk) {
        code = read_many(&reading, err);
    }
    for (size_t i = 0; i < reading.many.len; i++) {
        vec_push(&reading.single, reading.many.ptr[i]);
    }
    code = code == ERR_OK ? read_single(&reading, err) : code;
    vec_fini(&reading.many);
    vec_fini(&reading.single);
    return code;
}

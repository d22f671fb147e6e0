/* SPDX-License-Identifier: Apache-2.0 */
/* study_runs.c – presents a study's trials as MLflow's runs, so that the import of
 * MLflow stores can copy them. */
#include "client/mlflow/optuna/study_runs.h"

#include <math.h>

#include "base/base.h"
#include "base/json_reader.h"
#include "base/loose_json.h"
#include "base/minmax.h"
#include "client/mlflow/source_internal.h"
#include "client/points/points.h"
#include "core/optuna_tags.h"
#include "core/tracking/tracking.h"
#include "store/track/track.h"

/* Points in one write, well below the size of a request. */
#define POINTS_AT_ONCE 10000u
/* Keeps attributes such as `state` from being taken for tags that have a meaning. */
#define ATTRIBUTE_PREFIX "user_attrs."

struct study_source {
    struct mlflow_source base;
    const json_t *study;
    json_t *histories; /* of the current page: run id → metric → [[step, value], …] */
    json_t *times;     /* of the current page: run id → timestamp of its metrics */
};

static struct study_source *self_of(struct mlflow_source *source)
{
    return container_of(source, struct study_source, base);
}

static bool has_state(const json_t *trial, const char *state)
{
    return strcmp(json_text(trial, "state"), state) == 0;
}

bool study_trial_has_ended(const json_t *trial)
{
    return has_state(trial, "finished") || has_state(trial, "pruned")
           || has_state(trial, "failed");
}

/* ---- metrics ---- */

const char *study_objective_key(const json_t *study, size_t objective)
{
    const json_t *objectives = json_object_get(study, "objectives");
    return json_text(json_array_get(objectives, objective), "metric");
}

static void push_point(json_t *history, int64_t step, double value)
{
    json_t *point = json_array();
    json_push(point, json_integer(step));
    json_push(point, json_f64(value));
    json_push(history, point);
}

static struct history_point point_at(const json_t *history, size_t i, int64_t time_ms)
{
    const json_t *pair = json_array_get(history, i);
    struct history_point point = { .step = json_integer_value(json_array_get(pair, 0)),
                                   .time_ms = time_ms };
    if (json_f64_value(json_array_get(pair, 1), &point.value) != ERR_OK) {
        point.value = (double)NAN;
    }
    return point;
}

/* Runs are ranked by the last point, so a result that differs from the last
 * intermediate value follows it. */
static json_t *objective_history(const json_t *study, const json_t *trial, size_t i)
{
    json_t *history = json_array();
    json_t *curve = json_object_get(trial, "curve");
    double value = optuna_trial_value(study, trial, i);
    if (i == 0 && json_is_array(curve)) {
        json_array_extend(history, curve);
    }
    size_t len = json_array_size(history);
    if (len == 0 && !isnan(value)) {
        push_point(history, 0, value);
    } else if (!isnan(value)) {
        struct history_point last = point_at(history, len - 1, 0);
        if (last.step == INT64_MAX) { /* no step follows, so the result replaces it */
            json_array_remove(history, len - 1);
            push_point(history, last.step, value);
        } else if (last.value != value) {
            push_point(history, last.step + 1, value);
        }
    }
    return history;
}

/* Integers beyond 64 bits arrive as strings. Other strings are no metrics. */
static bool read_number(const json_t *cell, double *out)
{
    struct str text = str_from(json_string_value(cell));
    return json_f64_value(cell, out) == ERR_OK
           || (loose_json_is_big_integer(text) && num_parse_f64(text, out) == ERR_OK);
}

/* The first metric of a name stays. */
static void put_single(json_t *histories, const char *name, const json_t *cell)
{
    double value = 0;
    if (read_number(cell, &value) && json_object_get(histories, name) == NULL) {
        json_put(histories, name, json_array());
        push_point(json_object_get(histories, name), 0, value);
    }
}

/* A history may be empty. */
static json_t *trial_histories(const json_t *study, const json_t *trial)
{
    json_t *histories = json_object();
    const json_t *names = json_object_get(study, "constraints");
    const char *prefix =
        optuna_trial_is_infeasible(trial) ? STUDY_INFEASIBLE_PREFIX : "";
    for (size_t i = 0; i < json_array_size(json_object_get(study, "objectives")); i++) {
        const char *name = study_objective_key(study, i);
        AUTO_FREE char *key = mem_printf("%s%s", prefix, name);
        json_put(histories, name, json_array()); /* no attribute may take this name */
        json_put(histories, key, objective_history(study, trial, i));
    }
    for (size_t i = 0; i < json_array_size(names); i++) {
        put_single(histories, json_string_value(json_array_get(names, i)),
                   json_array_get(json_object_get(trial, "constraints"), i));
    }
    const char *name = NULL;
    json_t *cell = NULL;
    json_object_foreach(json_object_get(trial, "attributes"), name, cell)
    {
        put_single(histories, name, cell);
    }
    json_object_foreach(json_object_get(trial, "metrics"), name, cell)
    {
        put_single(histories, name, cell);
    }
    return histories;
}

static json_t *latest_metrics(json_t *histories, int64_t time_ms)
{
    json_t *metrics = json_array();
    const char *key = NULL;
    json_t *history = NULL;
    json_object_foreach(histories, key, history)
    {
        size_t len = json_array_size(history);
        if (len > 0) {
            const struct history_point last = point_at(history, len - 1, time_ms);
            mlflow_push_metric(metrics, key, &last);
        }
    }
    return metrics;
}

/* ---- runs ---- */

static char *cell_text(const json_t *cell)
{
    return json_is_string(cell) ? mem_strdup(json_string_value(cell))
           : json_is_null(cell) ? mem_strdup("None")
                                : json_dump_line(cell);
}

/* Logged parameters are texts, so the choice "1" gets quotes if 1 is a choice too. */
static json_t *distinct_params(const json_t *study, const json_t *trial)
{
    json_t *params = json_object();
    const char *name = NULL;
    json_t *cell = NULL;
    json_object_foreach(json_object_get(trial, "params"), name, cell)
    {
        const json_t *spec = json_object_get(json_object_get(study, "space"), name);
        const json_t *choices = json_object_get(spec, "choice");
        bool clashes = false;
        for (size_t i = 0; i < json_array_size(choices) && json_is_string(cell); i++) {
            const json_t *choice = json_array_get(choices, i);
            AUTO_FREE char *text = json_is_string(choice) ? NULL : cell_text(choice);
            clashes |= text != NULL && strcmp(text, json_string_value(cell)) == 0;
        }
        AUTO_FREE char *quoted = clashes ? json_dump_line(cell) : NULL;
        json_put(params, name, clashes ? json_string(quoted) : json_incref(cell));
    }
    return params;
}

/* Appends {"key", "value"} for each field, cut to the lengths that the store takes. */
static void push_pairs(json_t *pairs, const char *prefix, json_t *fields)
{
    const char *name = NULL;
    json_t *cell = NULL;
    json_object_foreach(fields, name, cell)
    {
        AUTO_FREE char *key = mem_printf("%s%s", prefix, name);
        AUTO_FREE char *text = cell_text(cell);
        key[str_head(str_from(key), METRIC_NAME_CHARS_MAX).len] = '\0';
        text[str_head(str_from(text), TAG_VALUE_CHARS_MAX).len] = '\0';
        json_t *pair = json_object_with("key", key);
        json_put_str(pair, "value", text);
        json_push(pairs, pair);
    }
}

/* Of a study or trial. Takes the other arguments. */
static json_t *run_create(const json_t *owner, json_t *info, json_t *tags, json_t *data)
{
    json_t *run = json_object();
    json_t *pairs = json_array();
    json_copy_member(owner, "id", info, "run_id");
    push_pairs(pairs, "", tags);
    push_pairs(pairs, ATTRIBUTE_PREFIX, json_object_get(owner, "attributes"));
    json_decref(tags);
    json_put(data, "tags", pairs);
    json_put(run, "info", info);
    json_put(run, "data", data);
    return run;
}

static json_t *parent_run(const json_t *study)
{
    const json_t *trials = json_object_get(study, "trials");
    const json_t *objective = json_array_get(json_object_get(study, "objectives"), 0);
    const char *metric = study_objective_key(study, 0);
    int64_t start_ms = 0;
    int64_t end_ms = 0;
    for (size_t i = 0; i < json_array_size(trials); i++) {
        int64_t start = json_int(json_array_get(trials, i), "start_time");
        int64_t end = json_int(json_array_get(trials, i), "end_time");
        start_ms = start_ms == 0 || (start != 0 && start < start_ms) ? start : start_ms;
        end_ms = MAX_OF(end, end_ms);
    }
    json_t *info = json_object_with("run_name", json_text(study, "optuna_study"));
    json_put_str(info, "status", "FINISHED");
    json_put_i64(info, "start_time", start_ms);
    json_put_i64(info, "end_time", end_ms);
    json_t *tags = json_object_with(TAG_OBJECTIVE_METRIC, metric);
    json_copy_member(objective, "goal", tags, TAG_OBJECTIVE_GOAL);
    return run_create(study, info, tags, json_object());
}

static json_t *trial_run(struct study_source *self, const json_t *trial)
{
    AUTO_FREE char *name =
        mem_printf("trial-%lld", (long long)json_int(trial, "number"));
    bool pruned = has_state(trial, "pruned");
    json_t *info = json_object_with("run_name", text_or(json_str(trial, "name"), name));
    json_put_str(info, "status", has_state(trial, "failed") ? "FAILED" : "FINISHED");
    json_copy_member(trial, "start_time", info, "start_time");
    json_copy_member(trial, "end_time", info, "end_time");

    json_t *tags = json_object_with(PARENT_TAG, json_text(self->study, "id"));
    if (json_object_get(trial, "tags") != NULL) {
        json_object_update(tags, json_object_get(trial, "tags"));
    } else {
        json_copy_member(trial, "number", tags, TAG_OPTUNA_NUMBER);
        json_put_optional(tags, "optuna.state", pruned ? "PRUNED" : NULL);
    }
    json_copy_member(trial, "digest", tags, TAG_OPTUNA_DIGEST);
    json_copy_member(trial, "error", tags, "error");

    json_t *data = json_object();
    AUTO_JSON json_t *params = distinct_params(self->study, trial);
    json_t *histories = trial_histories(self->study, trial);
    int64_t time_ms = json_int(trial, "end_time");
    json_put(data, "params", json_array());
    push_pairs(json_object_get(data, "params"), "", params);
    json_put(data, "metrics", latest_metrics(histories, time_ms));
    json_put(self->histories, json_text(trial, "id"), histories);
    json_put_i64(self->times, json_text(trial, "id"), time_ms);
    return run_create(trial, info, tags, data);
}

/* ---- the source ---- */

static enum err_code
list_runs(struct study_source *self, mlflow_page_fn fn, void *ctx, struct err *err)
{
    const json_t *trials = json_object_get(self->study, "trials");
    size_t len = json_array_size(trials);
    AUTO_JSON json_t *page = json_array();
    enum err_code code = ERR_OK;
    json_push(page, parent_run(self->study));
    for (size_t i = 0; i < len && code == ERR_OK; i++) {
        if (study_trial_has_ended(json_array_get(trials, i))) {
            json_push(page, trial_run(self, json_array_get(trials, i)));
        }
        if (json_array_size(page) >= (i + 1 < len ? MLFLOW_PAGE : 1)) {
            code = fn(ctx, page, err);
            json_array_clear(page);
            json_object_clear(self->histories);
            json_object_clear(self->times);
        }
    }
    return code;
}

static enum err_code study_list(struct mlflow_source *source,
                                enum mlflow_kind kind,
                                const char *,
                                mlflow_page_fn fn,
                                void *ctx,
                                struct err *err)
{
    if (kind != MLFLOW_EXPERIMENTS) {
        return kind == MLFLOW_RUNS ? list_runs(self_of(source), fn, ctx, err) : ERR_OK;
    }
    AUTO_JSON json_t *page = json_array();
    json_t *experiment = json_object_with("name", "Default");
    json_put_str(experiment, "experiment_id", "0");
    json_push(page, experiment);
    return fn(ctx, page, err);
}

static enum err_code study_points(struct mlflow_source *source,
                                  const struct mlflow_metric *metrics,
                                  size_t len,
                                  mlflow_points_fn fn,
                                  void *ctx,
                                  struct err *err)
{
    const struct study_source *self = self_of(source);
    AUTO_VEC VEC(struct history_point) points = {};
    enum err_code code = ERR_OK;
    for (size_t m = 0; m < len && code == ERR_OK; m++) {
        const json_t *history = json_object_get(
            json_object_get(self->histories, metrics[m].run_id), metrics[m].key);
        int64_t time_ms = json_int(self->times, metrics[m].run_id);
        for (size_t i = 0; i < json_array_size(history) && code == ERR_OK; i++) {
            vec_push(&points, point_at(history, i, time_ms));
            if (points.len == POINTS_AT_ONCE || i + 1 == json_array_size(history)) {
                code = fn(ctx, m, points.ptr, points.len, err);
                points.len = 0;
            }
        }
    }
    return code;
}

/* A study has nothing besides its runs. */
static enum err_code
study_survey(struct mlflow_source *, struct mlflow_survey *, struct err *)
{
    return ERR_OK;
}

static void study_close(struct mlflow_source *source)
{
    struct study_source *self = self_of(source);
    json_decref(self->histories);
    json_decref(self->times);
    mem_free(self);
}

struct mlflow_source *study_runs_open(const json_t *study)
{
    static const struct mlflow_source_ops ops = { .survey = study_survey,
                                                  .list = study_list,
                                                  .points = study_points,
                                                  .close = study_close };
    struct study_source *self = mem_alloc(sizeof *self);
    *self = (struct study_source){ .base.ops = &ops,
                                   .study = study,
                                   .histories = json_object(),
                                   .times = json_object() };
    return &self->base;
}

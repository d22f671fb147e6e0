/* SPDX-License-Identifier: Apache-2.0 */
/* run_origins.c – looks up the sweeps of runs, many runs per request. */
#include "client/connection/results.h"

#include "base/json_reader.h"

/* Runs per request. */
#define RUNS_AT_ONCE 1000u
#define ID_DIGITS    32u

enum err_code run_origins_metric(struct look *look,
                                 const char *sweep,
                                 json_t *known,
                                 const char **out,
                                 struct err *err)
{
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *shown = NULL;
    enum err_code code = ERR_OK;
    if (json_object_get(known, sweep) == NULL) {
        json_put_str(args, "ref", sweep);
        code = look_query(look, "show", args, &shown, err);
        const char *metric = json_str(shown, "metric");
        json_put_str(known, sweep, metric != NULL ? metric : "");
    }
    *out = json_str(known, sweep);
    return code;
}

static bool is_id(const char *text)
{
    return text != NULL && strlen(text) == ID_DIGITS
           && strspn(text, "0123456789abcdef") == ID_DIGITS;
}

static enum err_code add_found(struct look *look,
                               const json_t *runs,
                               json_t *metrics,
                               json_t *found,
                               struct err *err)
{
    for (size_t i = 0; i < json_array_size(runs); i++) {
        const json_t *run = json_array_get(runs, i);
        const char *id = json_str(run, "run_id");
        const char *kind = json_str(run, "kind");
        const char *sweep = json_str(run, "parent_id");
        const char *metric = NULL;
        if (kind == NULL || strcmp(kind, "trial") != 0 || sweep == NULL) {
            continue;
        }
        enum err_code code = run_origins_metric(look, sweep, metrics, &metric, err);
        if (code != ERR_OK) {
            return code;
        }
        json_t *origin = json_object_with("sweep", sweep);
        json_put_str(origin, "metric", metric);
        json_put(found, id, origin);
    }
    return ERR_OK;
}

enum err_code run_origins_find(struct look *look,
                               const json_t *rows,
                               const char *member,
                               json_t **out,
                               struct err *err)
{
    AUTO_JSON json_t *metrics = json_object();
    AUTO_JSON json_t *found = json_object();
    size_t len = json_array_size(rows);
    enum err_code code = ERR_OK;
    for (size_t at = 0; at < len && code == ERR_OK;) {
        AUTO_STRBUF struct strbuf filter = STRBUF_INIT(FILTER_BYTES_MAX);
        AUTO_JSON json_t *args = json_object();
        AUTO_JSON json_t *answer = NULL;
        for (size_t asked = 0; at < len && asked < RUNS_AT_ONCE; at++) {
            const json_t *cell = json_object_get(json_array_get(rows, at), member);
            if (is_id(json_string_value(cell))) {
                strbuf_addf(&filter, "%s'%s'", asked++ == 0 ? "run_id IN (" : ", ",
                            json_string_value(cell));
            }
        }
        if (filter.len > 0) {
            strbuf_addc(&filter, ')');
            json_put_str(args, "filter", strbuf_cstr(&filter));
            json_put_str(args, "view", "all");
            json_put_i64(args, "max_results", RUNS_AT_ONCE);
            code = look_query(look, "search", args, &answer, err);
            code = code == ERR_OK ? add_found(look, json_object_get(answer, "runs"),
                                              metrics, found, err)
                                  : code;
        }
    }
    if (code == ERR_OK) {
        *out = json_incref(found);
    }
    return code;
}

const json_t *trial_last_attempt(const json_t *trial)
{
    const json_t *list = json_object_get(trial, "attempts_list");
    return json_array_get(list, json_array_size(list) - 1);
}

json_t *trial_revision(const json_t *revisions, const json_t *trial)
{
    json_int_t start = json_int(trial_last_attempt(trial), "assigned_time");
    json_t *found = NULL;
    json_int_t newest = -1;
    size_t i = 0;
    json_t *revision = NULL;
    json_array_foreach(revisions, i, revision)
    {
        json_int_t time = json_int(revision, "time");
        if (found == NULL || (time <= start && time >= newest)) {
            found = revision;
            newest = time;
        }
    }
    return json_incref(found);
}

json_t *trial_chosen_params(const json_t *trial)
{
    json_t *params = json_copy(json_object_get(trial, "params"));
    const json_t *logged = json_object_get(trial, "logged_params");
    for (size_t i = 0; i < json_array_size(logged); i++) {
        IGNORE_ERR(
            json_object_del(params, json_string_value(json_array_get(logged, i))),
            "it is there");
    }
    return params;
}

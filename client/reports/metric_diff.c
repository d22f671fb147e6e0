/* SPDX-License-Identifier: Apache-2.0 */
/* metric_diff.c – walks two histories step by step.
 * Knows the `metrics` look-up. Does not know sweeps, or why runs are compared. */
#include "client/reports/metric_diff.h"

#include <math.h>
#include <string.h>

#include "base/json_reader.h"

#define MEASURED_BY_WINNOW "system/"

/* ---- one key ---- */

/* Where a walk stands: the points from `at` on are still to come. */
struct walk {
    const json_t *points;
    size_t at;
};

static bool is_over(const struct walk *walk)
{
    return walk->at >= json_array_size(walk->points);
}

static int64_t step_of(const struct walk *walk)
{
    const json_t *point = json_array_get(walk->points, walk->at);
    return json_int(point, "step");
}

static json_t *value_of(const struct walk *walk)
{
    return json_object_get(json_array_get(walk->points, walk->at), "value");
}

/* Of a row: the first step at which the runs part. then or now may be NULL. */
static void put_parting(json_t *row, int64_t step, json_t *then, json_t *now)
{
    json_put_i64(row, "step", step);
    if (then != NULL) {
        json_put(row, "value_then", json_incref(then));
    }
    if (now != NULL) {
        json_put(row, "value_now", json_incref(now));
    }
}

/* Numbers as they were stored; the text forms of NaN and infinities are equal too. */
static bool is_equal(const json_t *a, const json_t *b)
{
    double x = NAN;
    double y = NAN;
    return json_f64_value(a, &x) == ERR_OK && json_f64_value(b, &y) == ERR_OK
           && (x == y || (isnan(x) && isnan(y)));
}

/* True when the histories agree as far as they can. */
static bool walk_both(struct walk then,
                      struct walk now,
                      const struct metric_run *then_run,
                      const struct metric_run *now_run,
                      json_t *row)
{
    bool thinned = then_run->thinned || now_run->thinned;
    while (!is_over(&then) || !is_over(&now)) {
        bool only_now =
            is_over(&then) || (!is_over(&now) && step_of(&now) < step_of(&then));
        bool only_then = !only_now && (is_over(&now) || step_of(&then) < step_of(&now));
        bool allowed = thinned || (only_now && is_over(&then) && !then_run->ended)
                       || (only_then && is_over(&now) && !now_run->ended);
        if (!only_now && !only_then && !is_equal(value_of(&then), value_of(&now))) {
            put_parting(row, step_of(&then), value_of(&then), value_of(&now));
            return false;
        }
        if ((only_now || only_then) && !allowed) {
            put_parting(row, only_now ? step_of(&now) : step_of(&then),
                        only_now ? NULL : value_of(&then),
                        only_now ? value_of(&now) : NULL);
            return false;
        }
        then.at += only_now ? 0 : 1;
        now.at += only_then ? 0 : 1;
    }
    return true;
}

/* ---- all keys ---- */

/* The latest of every key, or one key's points. A key that a run lacks has none. */
static enum err_code
ask(struct look *look, const char *run, const char *key, json_t **out, struct err *err)
{
    AUTO_JSON json_t *args = json_object_with("run", run);
    json_put_optional(args, "key", key);
    enum err_code code = look_query(look, "metrics", args, out, err);
    if (code == ERR_NOTFOUND && key != NULL) {
        *out = json_array();
        return ERR_OK;
    }
    return code;
}

static enum err_code diff_key(struct look *look,
                              const struct metric_run *then,
                              const struct metric_run *now,
                              const char *key,
                              json_t *rows,
                              struct err *err)
{
    AUTO_JSON json_t *old = NULL;
    AUTO_JSON json_t *new = NULL;
    if (ask(look, then->id, key, &old, err) != ERR_OK
        || ask(look, now->id, key, &new, err) != ERR_OK) {
        return err->code;
    }
    json_t *row = json_object();
    json_push(rows, row);
    json_put_str(row, "key", key);
    json_put_i64(row, "then", (json_int_t)json_array_size(old));
    json_put_i64(row, "now", (json_int_t)json_array_size(new));
    bool agree =
        walk_both((struct walk){ old, 0 }, (struct walk){ new, 0 }, then, now, row);
    json_put_bool(row, "same", agree);
    return ERR_OK;
}

static bool has_key(const json_t *latest, const char *key)
{
    size_t i = 0;
    const json_t *metric = NULL;
    json_array_foreach(latest, i, metric)
    {
        if (strcmp(json_str(metric, "key"), key) == 0) {
            return true;
        }
    }
    return false;
}

enum err_code metric_diff(struct look *look,
                          const struct metric_run *then,
                          const struct metric_run *now,
                          json_t *rows,
                          bool *same_out,
                          struct err *err)
{
    AUTO_JSON json_t *old = NULL;
    AUTO_JSON json_t *new = NULL;
    *same_out = true;
    enum err_code code = ask(look, then->id, NULL, &old, err);
    if (code == ERR_OK) {
        code = ask(look, now->id, NULL, &new, err);
    }
    size_t old_len = json_array_size(old);
    for (size_t i = 0; code == ERR_OK && i < old_len + json_array_size(new); i++) {
        const json_t *metric =
            i < old_len ? json_array_get(old, i) : json_array_get(new, i - old_len);
        const char *key = json_str(metric, "key");
        bool seen = i >= old_len && has_key(old, key);
        if (!seen
            && strncmp(key, MEASURED_BY_WINNOW, strlen(MEASURED_BY_WINNOW)) != 0) {
            code = diff_key(look, then, now, key, rows, err);
        }
    }
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *same = json_object_get(json_array_get(rows, i), "same");
        *same_out = *same_out && json_is_true(same);
    }
    return code;
}

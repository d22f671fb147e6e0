/* SPDX-License-Identifier: Apache-2.0 */
/* mirror_points.c – metrics that a trial's client logs. Pure.
 *
 * Owns which points of the trial's run are known, and the latest of each metric. Knows
 * how clients of MLflow 3 measure models: a point may name one, and when a model is
 * logged the run's earlier points are sent again, as the model's. Does not know what
 * becomes of a point. */
#include "agent/mirror/mirror_internal.h"

#include <string.h>

#include "base/json_reader.h"

/* So many points of the trial's run, the newest, are known again for certain. */
#define SEEN_MAX 16384u
/* A point of a model that is older than the latest of its metric by so much was read
 * from the run, not measured now. */
#define READ_BACK_MS 100

static bool is_later(const json_t *a, const json_t *b)
{
    json_int_t step = json_int(a, "step");
    json_int_t other = json_int(b, "step");
    return step != other ? step > other
                         : json_int(a, "timestamp") >= json_int(b, "timestamp");
}

/* Whether the same point was logged before; remembers it. */
static bool is_seen(struct mirror *mirror, const struct mirror_point *point)
{
    uint64_t parts[] = { str_hash64(str_from(point->key)), (uint64_t)point->step,
                         (uint64_t)point->time_ms, 0 };
    memcpy(&parts[3], &point->value, sizeof point->value);
    uint64_t hash = str_hash64(str_from_n((const char *)parts, sizeof parts));
    if (map_u64_has(&mirror->seen, hash) || map_u64_has(&mirror->seen_before, hash)) {
        return true;
    }
    if (map_u64_len(&mirror->seen) >= SEEN_MAX) {
        map_u64_fini(&mirror->seen_before);
        mirror->seen_before = mirror->seen;
        map_u64_init(&mirror->seen);
    }
    map_u64_set(&mirror->seen, hash, NULL);
    return false;
}

/* MLflow stores a point once, however often it is sent, and its clients rely on that:
 * those that log a model send the run's points again, as the model's. */
static bool is_again(struct mirror *mirror,
                     const struct mirror_point *point,
                     const json_t *metric,
                     const json_t *latest)
{
    int64_t latest_ms = json_int(latest, "timestamp");
    return is_seen(mirror, point)
           || (json_text(metric, "model_id")[0] != '\0'
               && point->time_ms < latest_ms - READ_BACK_MS);
}

void mirror_log_point(struct mirror_run *run,
                      const json_t *metric,
                      struct mirror_answer *out)
{
    const char *key = json_text(metric, "key");
    const json_t *old = json_object_get(run->metrics, key);
    struct mirror_point point = {
        .key = key,
        .step = json_int(metric, "step"),
        .time_ms = json_int(metric, "timestamp"),
    };
    IGNORE_ERR(json_f64_value(json_object_get(metric, "value"), &point.value),
               "the request was checked");
    mirror_model_measured(run, metric);
    if (run->own && !is_again(run->mirror, &point, metric, old)) {
        vec_push(&out->points, point);
    }
    if (old == NULL || is_later(metric, old)) {
        json_t *latest = json_object_with("key", key);
        json_put_f64(latest, "value", point.value);
        json_put_i64(latest, "timestamp", point.time_ms);
        json_put_i64(latest, "step", point.step);
        json_put(run->metrics, key, latest);
    }
}

static void push_measure(json_t *list, const json_t *metric)
{
    if (json_text(metric, "model_id")[0] != '\0') {
        json_push(list, json_deep_copy(metric));
    }
}

void mirror_record_measures(const struct mirror_run *run,
                            const struct mirror_request *request,
                            struct mirror_answer *out)
{
    const json_t *metrics = json_object_get(request->args, "metrics");
    AUTO_JSON json_t *args = json_object();
    json_t *list = json_array();
    json_put_str(args, "run_id", run->id.hex);
    json_put(args, "metrics", list);
    if (request->endpoint == EP_RUN_LOG_METRIC) {
        push_measure(list, request->args);
    }
    for (size_t i = 0; i < json_array_size(metrics); i++) {
        push_measure(list, json_array_get(metrics, i));
    }
    if (json_array_size(list) > 0) {
        struct mirror_request measure = { .endpoint = EP_LOGGED_MODEL_MEASURE,
                                          .args = args,
                                          .time_ms = request->time_ms };
        IGNORE_ERR(!mirror_record(&measure, out), "the points themselves are kept");
    }
}

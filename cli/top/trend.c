/* SPDX-License-Identifier: Apache-2.0 */
/* trend.c – computes the trend from the response to the `columns` query. */
#include "cli/top/internal.h"

#include <math.h>
#include <stdlib.h>

#include "figure/plots/trial_rank.h"

/* A trial that ended. */
struct ended {
    int64_t time_ms;
    double value;
    double rank; /* see trial_rank */
    int64_t start_ms;
};

static int by_time(const void *a, const void *b)
{
    const struct ended *left = a;
    const struct ended *right = b;
    return (left->time_ms > right->time_ms) - (left->time_ms < right->time_ms);
}

/* Trials in the order in which they ended; mem_free. */
static struct ended *read_ended(const json_t *columns, size_t *len)
{
    const json_t *states = json_object_get(columns, "state");
    const json_t *values = json_object_get(columns, "value");
    const json_t *ends = json_object_get(columns, "end_time");
    const json_t *starts = json_object_get(columns, "start_time");
    struct ended *list = mem_alloc_array(json_array_size(ends) + 1, sizeof *list);
    *len = 0;
    for (size_t i = 0; i < json_array_size(ends); i++) {
        const char *state = json_string_value(json_array_get(states, i));
        int64_t time_ms = json_integer_value(json_array_get(ends, i));
        if (state == NULL || time_ms == 0 || strcmp(state, "running") == 0
            || strcmp(state, "queued") == 0) {
            continue;
        }
        list[(*len)++] = (struct ended){
            .time_ms = time_ms,
            .value = json_number_value(json_array_get(values, i)),
            .rank = trial_rank(columns, i),
            .start_ms = json_integer_value(json_array_get(starts, i)),
        };
    }
    qsort(list, *len, sizeof *list, by_time);
    return list;
}

static struct pace pace_of(const struct ended *list, size_t len)
{
    int64_t starts[PACE_RECENT];
    int64_t ends[PACE_RECENT];
    size_t from = len > PACE_RECENT ? len - PACE_RECENT : 0;
    for (size_t i = from; i < len; i++) {
        starts[i - from] = list[i].start_ms;
        ends[i - from] = list[i].time_ms;
    }
    return pace_make(starts, ends, len - from);
}

void trend_read(const json_t *columns, struct trend *out)
{
    size_t len = 0;
    double best = (double)NAN;
    double best_rank = HUGE_VAL;
    AUTO_FREE struct ended *list = read_ended(columns, &len);
    *out = (struct trend){ .pace = pace_of(list, len) };
    for (size_t i = 0; i < len; i++) {
        if (list[i].rank < best_rank) {
            best_rank = list[i].rank;
            best = list[i].value;
            vec_push(&out->best, ((struct point){ (double)(i + 1), best }));
        }
    }
    if (out->best.len > 0) {
        vec_push(&out->best, ((struct point){ (double)len, best }));
    }
}

void trend_fini(struct trend *trend)
{
    vec_fini(&trend->best);
    trend->pace.recent_len = 0;
}

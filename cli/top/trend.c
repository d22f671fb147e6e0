/* SPDX-License-Identifier: Apache-2.0 */
/* trend.c – computes the trend from the response to the `columns` query. */
#include "cli/top/internal.h"

#include <math.h>
#include <stdlib.h>

#include "base/sort.h"
#include "figure/plots/trial_rank.h"

#define MINUTE_MS 60000.0

/* A gap longer than this plus twice the median duration counts as idle. */
#define IDLE_MS 10000

/* A trial that ended. */
struct ended {
    int64_t time_ms;
    double value;
    double rank; /* see trial_rank */
    int64_t took_ms;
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
        int64_t start_ms = json_integer_value(json_array_get(starts, i));
        list[(*len)++] = (struct ended){
            .time_ms = time_ms,
            .value = json_number_value(json_array_get(values, i)),
            .rank = trial_rank(columns, i),
            .took_ms = start_ms > 0 ? time_ms - start_ms : 0,
        };
    }
    qsort(list, *len, sizeof *list, by_time);
    return list;
}

/* The trials that ended last. */
static void read_recent(const struct ended *list, size_t len, struct trend *out)
{
    int64_t took[TREND_RECENT] = { 0 };
    size_t from = len > TREND_RECENT ? len - TREND_RECENT : 0;
    for (size_t i = from; i < len; i++) {
        took[out->recent_len] = list[i].took_ms;
        out->recent[out->recent_len++] = list[i].time_ms;
    }
    sort_i64(took, out->recent_len);
    out->median_ms = took[out->recent_len / 2];
}

void trend_read(const json_t *columns, struct trend *out)
{
    size_t len = 0;
    double best = (double)NAN;
    double best_rank = HUGE_VAL;
    AUTO_FREE struct ended *list = read_ended(columns, &len);
    *out = (struct trend){ .recent_len = 0 };
    for (size_t i = 0; i < len; i++) {
        if (list[i].rank < best_rank) {
            best_rank = list[i].rank;
            best = list[i].value;
            vec_push(&out->best, ((struct point){ (double)(i + 1), best }));
        }
    }
    read_recent(list, len, out);
    if (out->best.len > 0) {
        vec_push(&out->best, ((struct point){ (double)len, best }));
    }
}

void trend_fini(struct trend *trend)
{
    vec_fini(&trend->best);
    trend->recent_len = 0;
}

double trend_rate(const struct trend *trend, int64_t now_ms)
{
    int64_t most_ms = IDLE_MS + 2 * trend->median_ms;
    int64_t sum_ms = 0;
    for (size_t i = 1; i <= trend->recent_len; i++) {
        int64_t next = i < trend->recent_len ? trend->recent[i] : now_ms;
        int64_t gap_ms = next - trend->recent[i - 1];
        sum_ms += gap_ms < most_ms ? gap_ms : most_ms;
    }
    return trend->recent_len > 1 && sum_ms > 0
               ? (double)(trend->recent_len - 1) * MINUTE_MS / (double)sum_ms
               : 0;
}

/* SPDX-License-Identifier: Apache-2.0 */
/* track_points.c – metrics that clients log.
 *
 * A point is told from another of its step by a number made of its time and value,
 * which stands where the points of trials have their sequence number: so what is sent
 * twice is stored once, as MLflow has it, mostly without a look-up, and points of one
 * step are in order of time. Owns this rule. Does not know early stopping: points for
 * trials that run come through the engine (coordinator/requests/posted.h). */
#include "store/track/track.h"

#include <math.h>

#include "base/bits.h"
#include "core/tracking/metric_batch.h"

/* Above every sequence number of points that an attempt reported; sql.def knows it. */
#define POINT_SEQ_FIRST (UINT64_C(1) << 62)
/* Of the rest so many belong to the value, the others to the time. */
#define POINT_VALUE_BITS 20

/* The same for equal points, whatever process asks. */
static uint64_t point_seq(const struct metric_point *point)
{
    uint64_t bits = f64_bits(point->value);
    uint64_t hash = str_hash64(str_from_n((const char *)&bits, sizeof bits));
    return POINT_SEQ_FIRST
           | ((uint64_t)point->time_ms << POINT_VALUE_BITS & (POINT_SEQ_FIRST - 1))
           | (hash >> (64 - POINT_VALUE_BITS));
}

/* The points as sorted rows in the store's work space. */
static void
gather(struct track *t, const struct track_run *run, const struct metric_batch *metrics)
{
    struct batch *batch = &t->store->batch;
    vec_reset(&batch->keys);
    vec_reset(&batch->rows);
    for (size_t i = 0; i < metrics->names.len; i++) {
        vec_push(&batch->keys, names_key(t->store, metrics->names.ptr[i]));
    }
    vec_reserve(&batch->rows, metrics->points.len);
    for (size_t i = 0; i < metrics->points.len; i++) {
        const struct metric_point *point = &metrics->points.ptr[i];
        struct point_row row = {
            .key = point->name,
            .attempt = run->attempts,
            .step = point->step,
            .seq = point_seq(point),
            .time_ms = point->time_ms,
            .value = point->value,
        };
        vec_push(&batch->rows, row);
    }
    points_sort(batch);
}

/* ---- points that are there already ---- */

/* The row there with this number is the same point, not one whose value has the same
 * hash. */
static bool is_there(struct track *t, uint64_t run, const struct point_row *point)
{
    struct stmt *row = stmt_of(t->db, SQL_METRIC_ONE, run);
    bind_i64(row, t->store->batch.keys.ptr[point->key]);
    bind_i64(row, point->step);
    bind_i64(row, point->attempt);
    bind_u64(row, point->seq);
    bool same = stmt_next(row) && col_i64(row, 0) == point->time_ms
                && f64_bits(col_f64(row, 1)) == f64_bits(point->value);
    stmt_end(row);
    return same;
}

/* Makes sure that the point is there, under the next free number when another point has
 * its own. True: it is new. */
static bool settle(struct track *t, uint64_t run, struct point_row point)
{
    const struct point_source source = { &point, 1, t->store->batch.keys.ptr };
    while (db_ok(t->db) && !is_there(t, run, &point)) {
        point.seq++;
        if (points_insert(t->store, run, source) > 0) {
            return true;
        }
    }
    return false;
}

/* ---- the latest value ---- */

/* As MLflow orders a run's points to find the latest; a NaN counts as 0. */
static bool is_later(const struct point_row *a, const struct point_row *b)
{
    double x = isnan(a->value) ? 0.0 : a->value;
    double y = isnan(b->value) ? 0.0 : b->value;
    if (a->step != b->step) {
        return a->step > b->step;
    }
    return a->time_ms != b->time_ms ? a->time_ms > b->time_ms : x > y;
}

/* One key's points, `added` of which are new. Those that were there before change
 * neither the latest nor the least and greatest value. */
static void put_latest(struct track *t,
                       struct metric_of of,
                       struct point_source points,
                       size_t added)
{
    struct latest_sum sum = { .last = points.rows[0],
                              .min = (double)NAN,
                              .max = (double)NAN };
    for (size_t i = 0; i < points.len; i++) {
        sum.last = is_later(&points.rows[i], &sum.last) ? points.rows[i] : sum.last;
        latest_count(&sum, points.rows[i].value);
    }
    sum.count = added;
    latest_put(t->store, SQL_LATEST_LOG, of, &sum);
}

/* The points of one key. */
static void
log_key(struct track *t, const struct track_run *run, struct point_source points)
{
    struct metric_of of = { run->run, points.keys[points.rows[0].key],
                            run->experiment };
    size_t added = points_insert(t->store, run->run, points);
    bool all = added == points.len;
    for (size_t i = 0; i < points.len && !all; i++) {
        added += settle(t, run->run, points.rows[i]) ? 1 : 0;
    }
    if (added > 0) {
        put_latest(t, of, points, added);
    }
}

void track_log_points(struct track *t,
                      const struct track_run *run,
                      const struct metric_batch *metrics)
{
    const struct batch *batch = &t->store->batch;
    gather(t, run, metrics);
    for (size_t k = 0; k < batch->keys.len; k++) {
        size_t from = batch->starts.ptr[k];
        struct point_source points = { batch->sorted.ptr + from,
                                       batch->starts.ptr[k + 1] - from,
                                       batch->keys.ptr };
        log_key(t, run, points);
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
/* joined.c – runs whose newest attempt resumed from a checkpoint.
 *
 * Their history is the newest attempt's points and those of earlier attempts below the
 * first step of every later one, metric by metric (coordinator/engine/curves/joined.h
 * is the same rule for the objective). Owns `latest` of such runs: it is computed from
 * all points whenever more than the history's end changed. Does not know objectives.
 */
#include "store/store_internal.h"

#include <math.h>

#include "core/project_tags.h"

struct joined_range joined_range(struct db *db, uint64_t run)
{
    struct joined_range range = {};
    struct stmt *row = stmt_of(db, SQL_JOINED_FROM, run);
    if (stmt_next(row)) {
        range.newest = col_u32(row, 0);
        range.from = col_u32(row, 1);
        stmt_end(row);
    }
    return range;
}

/* `latest` of the metric from its whole history. */
static void refresh(struct store *store, struct metric_of of, struct joined_range range)
{
    struct latest_sum sum = { .min = (double)NAN, .max = (double)NAN };
    struct stmt *row = stmt_of(&store->db, SQL_JOINED_POINTS, of.run);
    bind_i64(row, of.key);
    bind_i64(row, range.from);
    while (stmt_next(row)) {
        sum.last = (struct point_row){ .step = col_i64(row, 0),
                                       .value = col_f64(row, 1),
                                       .time_ms = col_i64(row, 2),
                                       .attempt = col_u32(row, 3),
                                       .seq = col_u64(row, 4) };
        latest_count(&sum, sum.last.value);
    }
    if (sum.count > 0) {
        latest_put(store, SQL_LATEST_REPLACE, of, &sum);
    }
}

/* The row that is there is of this attempt and does not lie behind this step. */
static bool
goes_on(struct store *store, struct metric_of of, uint32_t attempt, int64_t step)
{
    struct stmt *row = stmt_of(&store->db, SQL_LATEST_ONE, of.run);
    bind_i64(row, of.key);
    bool goes_on =
        stmt_next(row) && col_u32(row, 0) == attempt && col_i64(row, 1) <= step;
    stmt_end(row);
    return goes_on;
}

void joined_latest(struct store *store,
                   struct metric_of of,
                   const struct latest_sum *sum,
                   int64_t least_step)
{
    if (sum->count > 0 && goes_on(store, of, sum->last.attempt, least_step)) {
        latest_put(store, SQL_LATEST_PUT, of, sum);
    } else {
        refresh(store, of, joined_range(&store->db, of.run));
    }
}

static void refresh_all(struct store *store, uint32_t sweep, uint64_t run)
{
    int64_t experiment = sweeps_ref(store, sweep).experiment;
    struct joined_range range = joined_range(&store->db, run);
    VEC(int64_t) keys = {};
    struct stmt *row = stmt_of(&store->db, SQL_METRIC_KEYS_OF, run);
    while (stmt_next(row)) {
        vec_push(&keys, col_i64(row, 0));
    }
    for (size_t i = 0; i < keys.len; i++) {
        struct metric_of of = { run, keys.ptr[i], experiment };
        refresh(store, of, range);
    }
    vec_fini(&keys);
}

static void forget_earlier_code(struct db *db, uint64_t run, uint32_t attempt)
{
    struct stmt *stmt = stmt_of(db, SQL_TAG_DELETE_UNLESS_RESUMED, run);
    bind_text(stmt, TAG_CODE_RESUMED_FROM);
    bind_i64(stmt, attempt);
    stmt_do(stmt);
}

void joined_write(struct store *store)
{
    for (size_t i = 0; i < store->batch.runs.len; i++) {
        const struct run_change *run = &store->batch.runs.ptr[i];
        if (run->ended_attempt > 1) {
            forget_earlier_code(&store->db, run->run, run->ended_attempt);
        }
        if (run->rejoin) {
            refresh_all(store, run->sweep, run->run);
        }
    }
}

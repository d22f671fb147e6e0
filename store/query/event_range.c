/* SPDX-License-Identifier: Apache-2.0 */
/* event_range.c – finds the range of event ids that contains the events of one trial.
 *
 * Events have no index by run, which would slow each trial by a tenth. But they are
 * ordered by time, so a trial's events lie between its creation and its last state
 * change. If the clock went backwards, or later events are possible, the range is the
 * whole table. */
#include "store/query/query.h"

#include "core/record.h"

/* Columns of SQL_RUN_SETTLED. */
enum {
    COL_ATTEMPTS,
    COL_RUN_STATE,
    COL_CREATED,
    COL_END,
};

/* Columns of SQL_EVENTS_LIGHT. */
enum {
    COL_ID,
    COL_KIND,
    COL_ATTEMPT,
    COL_STATE,
    COL_TIME,
};

/* What the last event of a trial is known by. */
struct settled {
    int64_t attempts, state, created_ms, end_ms;
};

static bool find_settled(struct db *db, uint64_t run, struct settled *out)
{
    struct stmt *row = stmt_of(db, SQL_RUN_SETTLED, run);
    if (!stmt_next(row)) {
        return false;
    }
    *out = (struct settled){ .attempts = col_i64(row, COL_ATTEMPTS),
                             .state = col_i64(row, COL_RUN_STATE),
                             .created_ms = col_i64(row, COL_CREATED),
                             .end_ms = col_i64(row, COL_END) };
    stmt_end(row);
    return true;
}

int64_t event_first_since(struct db *db, int64_t time_ms)
{
    int64_t low = 1;
    int64_t high = stmt_i64(stmt_use(db, SQL_EVENT_LAST), 0) + 1;
    while (low < high) {
        int64_t middle = low + (high - low) / 2;
        struct stmt *row = stmt_use(db, SQL_EVENT_TIME);
        bind_i64(row, middle);
        if (stmt_i64(row, INT64_MAX) < time_ms) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static bool is_last(struct stmt *row, const struct settled *settled)
{
    int64_t kind = col_i64(row, COL_KIND);
    bool by_end = kind == REC_ENDED && col_i64(row, COL_ATTEMPT) == settled->attempts;
    bool by_state =
        kind == REC_TRIAL_STATE && col_i64(row, COL_TIME) == settled->end_ms;
    return (by_end || by_state) && col_i64(row, COL_STATE) == settled->state;
}

struct event_range event_range_of(struct db *db, uint64_t run)
{
    const struct event_range all = { .first = 1, .last = INT64_MAX };
    struct settled settled;
    if (!find_settled(db, run, &settled)) {
        return all;
    }
    struct event_range range = { .first = 0, .last = 0 };
    struct stmt *row = stmt_use(db, SQL_EVENTS_LIGHT);
    bind_i64(row, event_first_since(db, settled.created_ms));
    bind_u64(row, run);
    while (range.last == 0 && stmt_next(row)) {
        if (range.first == 0 && col_i64(row, COL_KIND) != REC_TRIAL_CREATED) {
            stmt_end(row);
            return all;
        }
        range.first = range.first == 0 ? col_i64(row, COL_ID) : range.first;
        range.last = is_last(row, &settled) ? col_i64(row, COL_ID) : 0;
    }
    stmt_end(row);
    return range.last != 0 ? range : all;
}

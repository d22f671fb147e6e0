/* SPDX-License-Identifier: Apache-2.0 */
/* resumed.c – facts about the attempts that together gave a trial its result. */
#include "store/query/internal.h"

#include "base/sys/clock.h"

void put_joined_usage(struct db *db, json_t *trial, uint64_t run)
{
    struct joined_range range = joined_range(db, run);
    struct stmt *row = stmt_of(db, SQL_JOINED_USAGE, run);
    bind_i64(row, range.from);
    bind_i64(row, clock_wall().ms);
    if (stmt_next(row)) {
        put_col_i64(trial, "cpu_ms", row, 0);
        put_col_i64(trial, "memory_bytes", row, 1);
        put_col_i64(trial, "duration_ms", row, 2);
        stmt_end(row);
    }
}

void put_resumed_at(struct db *db, json_t *object, uint64_t run, const char *metric)
{
    struct joined_range range = joined_range(db, run);
    if (range.from >= range.newest) {
        return;
    }
    struct stmt *row = stmt_of(db, SQL_JOINED_STEPS, run);
    bind_text(row, metric);
    bind_i64(row, range.from);
    json_t *steps = put_array(object, "resumed_at");
    while (stmt_next(row)) {
        json_push(steps, json_integer(col_i64(row, 0)));
    }
}

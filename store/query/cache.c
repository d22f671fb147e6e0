/* SPDX-License-Identifier: Apache-2.0 */
/* cache.c – see kept.h.
 *
 * Knows that trials change only by events: what happened since the last question is
 * read, nothing else. Does not know what the trials are asked for. */
#include "store/query/cache.h"

#include "base/mem.h"

/* An event: its id, and what a later one with the same id would hardly share. */
struct mark {
    int64_t id, time_ms, run, seq;
};

struct kept {
    uint64_t sweep_run; /* 0: none */
    struct mark last;   /* the columns are as after this event */
    struct columns columns;
    uint64_t judged_run; /* 0: none */
    struct mark judged_at;
    struct judged judged;
};

struct kept *kept_create(void)
{
    return mem_alloc(sizeof(struct kept));
}

static void forget(struct kept *kept)
{
    columns_fini(&kept->columns);
    kept->columns = (struct columns){ .rows = 0 };
    kept->sweep_run = 0;
    kept->last = (struct mark){ 0 };
}

static void forget_judged(struct kept *kept)
{
    judged_fini(&kept->judged);
    kept->judged = (struct judged){ .spec = NULL };
    kept->judged_run = 0;
}

void kept_destroy(struct kept *kept)
{
    if (kept != NULL) {
        forget(kept);
        forget_judged(kept);
        mem_free(kept);
    }
}

static struct mark mark_of(struct store_reader *reader, int64_t id)
{
    struct mark mark = { .id = id };
    struct stmt *row = stmt_of(&reader->db, SQL_EVENT_MARK, (uint64_t)id);
    if (stmt_next(row)) {
        mark.time_ms = col_i64(row, 0);
        mark.run = col_i64(row, 1);
        mark.seq = col_i64(row, 2);
        stmt_end(row);
    }
    return mark;
}

static bool same(struct mark a, struct mark b)
{
    return a.id == b.id && a.time_ms == b.time_ms && a.run == b.run && a.seq == b.seq;
}

static bool too_many(struct store_reader *reader, uint64_t sweep_run)
{
    struct stmt *last = stmt_of(&reader->db, SQL_TRIAL_LAST, sweep_run);
    struct stmt *params = stmt_of(&reader->db, SQL_COLUMNS_PARAMS, sweep_run);
    size_t a_trial = 50 + sizeof(double) * (size_t)stmt_i64(params, 0);
    return (size_t)stmt_i64(last, 0) > KEPT_BYTES_MAX / 2 / a_trial;
}

/* Whether the columns could be brought up to now. */
static bool
follow(struct store_reader *reader, struct kept *kept, uint64_t sweep_run, int64_t now)
{
    return kept->sweep_run == sweep_run && now >= kept->last.id
           && same(mark_of(reader, kept->last.id), kept->last)
           && (now == kept->last.id
               || columns_follow(reader, sweep_run, kept->last.id, &kept->columns));
}

const struct columns *kept_columns(struct store_reader *reader, uint64_t sweep_run)
{
    struct kept *kept = reader->kept;
    if (kept == NULL || !db_ok(&reader->db)) {
        return NULL;
    }
    int64_t now = stmt_i64(stmt_use(&reader->db, SQL_EVENT_LAST), 0);
    if (!follow(reader, kept, sweep_run, now)) {
        forget(kept);
        if (too_many(reader, sweep_run)) {
            return NULL;
        }
        kept->columns = columns_read(reader, sweep_run);
    }
    if (!db_ok(&reader->db) || kept->columns.space == NULL) {
        forget(kept);
        return NULL;
    }
    kept->sweep_run = sweep_run;
    kept->last = now == kept->last.id ? kept->last : mark_of(reader, now);
    return &kept->columns;
}

const struct columns *kept_again(struct store_reader *reader, uint64_t sweep_run)
{
    return reader->kept != NULL && reader->kept->sweep_run == sweep_run
               ? kept_columns(reader, sweep_run)
               : NULL;
}

const struct judged *
kept_judged(struct store_reader *reader, uint64_t sweep_run, struct judged *own)
{
    struct kept *kept = reader->kept;
    if (kept == NULL || !db_ok(&reader->db)) {
        return judged_read(&reader->db, sweep_run, own) ? own : NULL;
    }
    struct mark now =
        mark_of(reader, stmt_i64(stmt_use(&reader->db, SQL_EVENT_LAST), 0));
    if (kept->judged_run != sweep_run || !same(now, kept->judged_at)) {
        forget_judged(kept);
        bool judged = judged_read(&reader->db, sweep_run, own);
        size_t bytes = own->trials.len * sizeof *own->trials.ptr;
        if (!db_ok(&reader->db) || bytes > KEPT_BYTES_MAX / 2) {
            return judged ? own : NULL;
        }
        kept->judged = *own;
        kept->judged_run = sweep_run;
        kept->judged_at = now;
        *own = (struct judged){ .spec = NULL };
    }
    return kept->judged.spec != NULL ? &kept->judged : NULL;
}

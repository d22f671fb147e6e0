/* SPDX-License-Identifier: Apache-2.0 */
/* query_stop.c – statistics of a sweep's early stopping: its rungs, and an estimate of
 * the savings from the pruner's events and the last steps of trials. */
#include "store/query/query.h"

#include <stdlib.h>

#include "base/minmax.h"
#include "core/states.h"

/* Columns of SQL_RUNG_ENTRIES. */
enum {
    COL_TRIAL,
    COL_EVENT,
    COL_STEP,
    COL_RUNG, /* rule, bracket and number in one */
};

struct rung_count {
    int64_t rung;
    int64_t step; /* the least at which a trial reached it */
    int64_t reached, stopped;
};

struct rung_counts {
    VEC(struct rung_count) list;
};

static size_t count_entry(struct rung_counts *counts, int64_t rung, int64_t step)
{
    size_t i = 0;
    while (i < counts->list.len && counts->list.ptr[i].rung != rung) {
        i++;
    }
    if (i == counts->list.len) {
        vec_push(&counts->list, ((struct rung_count){ .rung = rung, .step = step }));
    }
    struct rung_count *count = &counts->list.ptr[i];
    count->step = MIN_OF(step, count->step);
    count->reached++;
    return i;
}

/* The trials that were stopped, in order, for sequential lookups. */
struct stops {
    struct stmt *row;
    bool at_one;
};

static bool was_stopped(struct stops *stops, int64_t trial, int64_t step)
{
    bool found = false;
    while (stops->at_one && col_i64(stops->row, 0) <= trial) {
        found |= col_i64(stops->row, 0) == trial && col_i64(stops->row, 1) == step;
        stops->at_one = stmt_next(stops->row);
    }
    return found;
}

/* A trial was stopped at its last rung if the rule spoke at that step. */
static void
count_rungs(struct store_reader *reader, uint32_t key, struct rung_counts *counts)
{
    struct stops stops = { .row = stmt_of(&reader->db, SQL_RULE_STOPS, key) };
    bind_i64(stops.row, STOP_PRUNED);
    stops.at_one = stmt_next(stops.row);
    struct stmt *row = stmt_of(&reader->db, SQL_RUNG_ENTRIES, key);
    bool more = stmt_next(row);
    while (more) {
        int64_t trial = col_i64(row, COL_TRIAL);
        int64_t newest = 0;
        int64_t step = 0;
        size_t last = 0;
        for (; more && col_i64(row, COL_TRIAL) == trial; more = stmt_next(row)) {
            size_t at =
                count_entry(counts, col_i64(row, COL_RUNG), col_i64(row, COL_STEP));
            if (col_i64(row, COL_EVENT) > newest) {
                newest = col_i64(row, COL_EVENT);
                step = col_i64(row, COL_STEP);
                last = at;
            }
        }
        ASSERT(last < counts->list.len);
        counts->list.ptr[last].stopped += was_stopped(&stops, trial, step) ? 1 : 0;
    }
    stmt_end(stops.row);
}

static int by_rung(const void *a, const void *b)
{
    const struct rung_count *one = a;
    const struct rung_count *other = b;
    return one->rung < other->rung ? -1 : one->rung > other->rung;
}

static void put_rungs(struct store_reader *reader, json_t *sweep, uint32_t key)
{
    struct rung_counts counts = {};
    count_rungs(reader, key, &counts);
    if (counts.list.len > 0) {
        json_t *rungs = put_array(sweep, "rungs");
        qsort(counts.list.ptr, counts.list.len, sizeof *counts.list.ptr, by_rung);
        for (size_t i = 0; i < counts.list.len; i++) {
            const struct rung_count *count = &counts.list.ptr[i];
            json_t *rung = json_object();
            json_put_i64(rung, "rule", count->rung >> 32);
            json_put_i64(rung, "bracket", count->rung >> 16 & UINT16_MAX);
            json_put_i64(rung, "rung", count->rung & UINT16_MAX);
            json_put_i64(rung, "step", count->step);
            json_put_i64(rung, "reached", count->reached);
            json_put_i64(rung, "went_on", count->reached - count->stopped);
            json_push(rungs, rung);
        }
    }
    vec_fini(&counts.list);
}

struct used {
    double trials, steps, time_ms;
};

/* Part of what all would have taken, had each been as long as the mean finished one. */
static double saved_of(double all, double mean, double used)
{
    double whole = all * mean;
    return whole > used ? 1 - used / whole : 0;
}

static void put_saved(json_t *sweep, struct used finished, struct used pruned)
{
    if (finished.trials == 0 || pruned.trials == 0) {
        return;
    }
    double all = finished.trials + pruned.trials;
    json_t *saved = json_object();
    json_put_f64(
        saved, "steps",
        saved_of(all, finished.steps / finished.trials, finished.steps + pruned.steps));
    json_put_f64(saved, "time",
                 saved_of(all, finished.time_ms / finished.trials,
                          finished.time_ms + pruned.time_ms));
    json_put(sweep, "saved", saved);
}

void put_stopping(struct store_reader *reader,
                  json_t *sweep,
                  const struct stopped_of *of)
{
    struct used finished = {};
    struct used pruned = {};
    struct stmt *row = stmt_of(&reader->db, SQL_STEPS_USED, of->run);
    bind_text(row, of->metric);
    while (stmt_next(row)) {
        struct used *used = col_i64(row, 0) == TRIAL_FINISHED ? &finished : &pruned;
        *used = (struct used){ .trials = (double)col_i64(row, 1),
                               .steps = col_f64(row, 2),
                               .time_ms = col_f64(row, 3) };
    }
    put_saved(sweep, finished, pruned);
    if (pruned.trials > 0) {
        put_rungs(reader, sweep, of->sweep);
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
/* stored_results.c – writes the means of repeats, and the values at selected steps. */
#include "store/stored_results.h"

#include "base/json.h"
#include "core/repeat.h"
#include "store/run_metrics.h"

static void repeat_metrics_put(struct db *db, uint64_t run, json_t *metrics)
{
    struct stmt *row = stmt_of(db, SQL_REPEATED_SWEEP_TEXT, run);
    if (!stmt_next(row)) {
        return;
    }
    const struct repeat_rules rules = {
        .median = db_sweep_facts(db, col_text(row, 0)).uses_median
    };
    stmt_end(row);
    row = stmt_of(db, SQL_REPEATED_METRICS, run);
    while (stmt_next(row)) {
        double values[RUNS_MAX] = { col_f64(row, 1) };
        size_t len = col_u32(row, 3);
        struct stmt *repeat = stmt_of(db, SQL_METRIC_OF_REPEATS, run);
        bind_i64(repeat, col_i64(row, 2));
        while (len < RUNS_MAX && stmt_next(repeat)) {
            values[len++] = col_f64(repeat, 0);
        }
        stmt_end(repeat);
        json_t *value = json_f64(runs_summarize(&rules, values, len).value);
        IGNORE_ERR(json_object_set_new(metrics, col_text(row, 0), value),
                   "the name is not UTF-8");
    }
}

void repeat_metrics_write(struct db *db, uint64_t run)
{
    AUTO_JSON json_t *metrics = json_object();
    const char *name = NULL;
    json_t *metric = NULL;
    repeat_metrics_put(db, run, metrics);
    json_object_foreach(metrics, name, metric)
    {
        double value = 0;
        IGNORE_ERR(json_f64_value(metric, &value), "it was made from a number");
        struct stmt *stmt = stmt_of(db, SQL_LATEST_SET, run);
        bind_text(stmt, name);
        bind_f64(stmt, value);
        stmt_do(stmt);
    }
}

struct selected_run {
    struct db *db;
    uint64_t key;
};

static void put_selected(void *ctx, const char *name, double value, bool)
{
    const struct selected_run *run = ctx;
    struct stmt *stmt = stmt_of(run->db, SQL_SELECTED_PUT, run->key);
    bind_text(stmt, name);
    bind_f64(stmt, value);
    stmt_do(stmt);
}

void selected_values_write(struct db *db, uint64_t run)
{
    stmt_do(stmt_of(db, SQL_SELECTED_CLEAR, run));
    (void)run_own_results_each(db, run, 0, put_selected,
                               &(struct selected_run){ db, run });
}

void results_fill(struct db *db)
{
    for (struct stmt *row = stmt_use(db, SQL_FINISHED_RUNS); stmt_next(row);) {
        repeat_metrics_write(db, col_u64(row, 0));
        selected_values_write(db, col_u64(row, 0));
    }
}

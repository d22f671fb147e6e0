/* SPDX-License-Identifier: Apache-2.0 */
/* result_source.c – finds how the results of a trial or repeat are read. */
#include "store/run_metrics.h"

#include <math.h>

#include "core/spec/results.h"
#include "core/spec/sweep_spec.h"

/* Columns of SQL_RESULT_SOURCE. */
enum {
    COL_TEXT,
    COL_METRIC,
    COL_MAXIMIZE,
    COL_REPEAT,
    COL_HAS_REPEATS,
    COL_OWN_VALUE,
    COL_VALUE,
    COL_STEP,
    COL_FAILED,
    COL_ATTEMPTS
};

void result_source_fini(struct result_source *source)
{
    mem_free(source->metric);
}

bool result_source_read(struct db *db,
                        uint64_t run,
                        bool even_so,
                        struct result_source *out)
{
    struct stmt *row = stmt_of(db, SQL_RESULT_SOURCE, run);
    if (!stmt_next(row)) {
        return false;
    }
    struct sweep_facts facts = db_sweep_facts(db, col_text(row, COL_TEXT));
    const struct objective objective = { .goal = col_i64(row, COL_MAXIMIZE) != 0
                                                     ? GOAL_MAX
                                                     : GOAL_MIN,
                                         .read = facts.read };
    out->run = (struct result_run){ .key = run,
                                    .repeat = col_u32(row, COL_REPEAT),
                                    .has_children = col_i64(row, COL_HAS_REPEATS) != 0,
                                    .has_failed = col_i64(row, COL_FAILED) != 0,
                                    .value = col_f64(row, COL_OWN_VALUE) };
    out->reading = (struct run_reading){ db, .read = objective_reads(&objective),
                                         .likely_step = col_i64(row, COL_STEP) };
    out->value = col_f64(row, COL_VALUE);
    out->uses_median = facts.uses_median;
    /* A resumed trial may have points beyond its last step. */
    bool differs = even_so || out->run.has_children || facts.read != READ_LAST
                   || col_i64(row, COL_ATTEMPTS) > 1;
    if (differs && facts.has_objective) {
        out->reading.metric = out->metric = mem_strdup(col_text(row, COL_METRIC));
    }
    stmt_end(row);
    if (out->metric != NULL) {
        row = stmt_use(db, SQL_METRIC_KEY);
        bind_text(row, out->metric);
        out->reading.key = stmt_i64(row, 0);
    }
    return differs;
}

void result_source_each(struct result_source *source,
                        int64_t key,
                        run_metric_fn *visit,
                        void *ctx)
{
    const struct run_reading *reading = &source->reading;
    if (isnan(source->run.value) && reading->metric != NULL) {
        (void)run_own_metric_read(reading->db, &source->run, reading->key,
                                  reading->read, &source->run.value);
    }
    source->reading.only_key = key;
    run_metrics_each(reading, &source->run, visit, ctx);
}

bool run_own_results_each(
    struct db *db, uint64_t run, int64_t key, run_metric_fn *visit, void *ctx)
{
    CLEANUP(result_source_fini) struct result_source source = { .metric = NULL };
    bool found = result_source_read(db, run, true, &source);
    if (found) {
        result_source_each(&source, key, visit, ctx);
    }
    return found;
}

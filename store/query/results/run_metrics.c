/* SPDX-License-Identifier: Apache-2.0 */
/* run_metrics.c – the metrics of a single run. */
#include "store/query/results/results.h"

#include <float.h>
#include <math.h>

#include "store/query/internal.h"

run_curve run_curve_read(struct db *db, const struct result_run *run, int64_t key)
{
    run_curve curve = { 0 };
    struct stmt *row = reports_stmt(db, run->key, key, run->repeat == 0, INT32_MAX);
    while (stmt_next(row)) {
        vec_push(&curve, ((struct run_point){ col_i64(row, 0), col_f64(row, 1) }));
    }
    return curve;
}

/* The stored latest value of a trial with repeats is their mean. */
static bool has_own_latest(const struct result_run *run)
{
    return run->repeat != 1 || !run->has_children;
}

static double reduce(const run_curve *curve, enum objective_read read)
{
    struct reducer reducer = { .len = 0 };
    for (size_t i = 0; i < curve->len; i++) {
        reducer_add(&reducer, curve->ptr[i].step, curve->ptr[i].value);
    }
    return reducer_value(&reducer, read, NULL);
}

bool run_metric_read(struct db *db,
                     const struct result_run *run,
                     int64_t key,
                     enum objective_read read,
                     double *value_out)
{
    struct stmt *row = stmt_of(db, SQL_METRIC_OF_RUN, run->key);
    bind_i64(row, key);
    bool found = stmt_next(row);
    double value = found ? col_f64(row, 0) : (double)NAN;
    stmt_end(row);
    if (found && (read != READ_LAST || !has_own_latest(run))) {
        AUTO_VEC run_curve curve = run_curve_read(db, run, key);
        value = reduce(&curve, read);
    } else if (!found && run->repeat > 0 && run->has_children) {
        value = parent_value(db, run->key, key).folds.value;
    }
    /* MLflow's databases store an infinity as the largest number. */
    *value_out = fabs(value) == DBL_MAX ? copysign(HUGE_VAL, value) : value;
    return found;
}

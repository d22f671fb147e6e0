/* SPDX-License-Identifier: Apache-2.0 */
/* run_metrics.c – the metrics of a single run. */
#include "store/run_metrics.h"

#include <float.h>
#include <math.h>

#include "base/minmax.h"
#include "store/store_internal.h"

struct stmt *
points_stmt(struct db *db, enum sql_id own, uint64_t run, int64_t key, int64_t limit)
{
    struct joined_range range = joined_range(db, run);
    bool joined = range.from < range.newest;
    struct stmt *row = stmt_of(db, joined ? SQL_JOINED_POINTS : own, run);
    bind_i64(row, key);
    bind_i64(row, joined ? range.from : range.newest);
    if (joined || limit >= 0) {
        bind_i64(row, limit);
        bind_i64(row, 0);
    }
    return row;
}

struct stmt *
reports_stmt(struct db *db, uint64_t run, int64_t key, bool is_logged, size_t limit)
{
    /* Logged points of one millisecond have no order other than their steps. */
    return points_stmt(db, is_logged ? SQL_METRIC_POINTS : SQL_METRIC_REPORTS, run, key,
                       (int64_t)MIN_OF(limit, INT64_MAX));
}

run_curve run_curve_read(struct db *db, const struct result_run *run, int64_t key)
{
    run_curve curve = {};
    struct stmt *row = reports_stmt(db, run->key, key, run->repeat == 0, INT32_MAX);
    while (stmt_next(row)) {
        vec_push(&curve, ((struct report_point){ col_i64(row, 0), col_i64(row, 2),
                                                 col_f64(row, 1) }));
        reports_settle_last(curve.ptr, curve.len);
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
        reducer_add(&reducer, curve->ptr[i]);
    }
    return reducer_value(&reducer, read, NULL);
}

bool run_own_metric_read(struct db *db,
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
    }
    /* MLflow's databases store an infinity as the largest number. */
    *value_out = fabs(value) == DBL_MAX ? copysign(HUGE_VAL, value) : value;
    return found;
}

/* ---- all metrics, at the steps that the objective selects ---- */

/* Steps may restart or all be 0, so a point also has its rank among those of its step.
 */
struct position {
    int64_t step;
    size_t rank;
};
typedef VEC(struct position) position_list;

static struct position position_of(const run_curve *curve, size_t index)
{
    struct position at = { .step = curve->ptr[index].step };
    for (size_t i = 0; i < index; i++) {
        at.rank += curve->ptr[i].step == at.step;
    }
    return at;
}

/* Spares reading the whole curve. */
static bool is_at_likely_step(const struct run_reading *reading,
                              const struct result_run *run)
{
    struct stmt *row = stmt_of(reading->db, SQL_IS_ONLY_POINT_AT_STEP, run->key);
    bind_i64(row, reading->key);
    bind_i64(row, reading->likely_step);
    bind_f64(row, run->value);
    return stmt_i64(row, 0) != 0;
}

/* The point with the run's value, if later ones did not count. */
static position_list last_counted(const struct run_reading *reading,
                                  const struct result_run *run)
{
    position_list positions = {};
    double last = run->value;
    if (isnan(run->value) || !has_own_latest(run)
        || !run_own_metric_read(reading->db, run, reading->key, READ_LAST, &last)
        || last == run->value) {
        return positions;
    }
    AUTO_VEC run_curve curve = run_curve_read(reading->db, run, reading->key);
    for (size_t i = curve.len; i-- > 0 && positions.len == 0;) {
        if (curve.ptr[i].value == run->value) {
            vec_push(&positions, position_of(&curve, i));
        }
    }
    return positions;
}

/* None if the last values count. A single report selects no step. */
static position_list selected_positions(const struct run_reading *reading,
                                        const struct result_run *run)
{
    position_list positions = {};
    enum objective_read read = reading->read;
    size_t window = objective_read_window(read);
    if (read == READ_LAST) {
        return last_counted(reading, run);
    }
    if (window == 0 && reading->likely_step > 0 && is_at_likely_step(reading, run)) {
        vec_push(&positions, (struct position){ .step = reading->likely_step });
        return positions;
    }
    AUTO_VEC run_curve curve = run_curve_read(reading->db, run, reading->key);
    double extreme = reduce(&curve, read);
    for (size_t i = 0; i < curve.len && curve.len > 1; i++) {
        if (window > 0 ? i + window >= curve.len
                       : positions.len == 0 && curve.ptr[i].value == extreme) {
            vec_push(&positions, position_of(&curve, i));
        }
    }
    return positions;
}

/* False if the curve has none of them. */
static bool
mean_at(const run_curve *curve, const position_list *positions, double *value_out)
{
    size_t found = 0;
    double sum = 0;
    for (size_t i = 0; i < positions->len; i++) {
        for (size_t k = 0, rank = 0; k < curve->len; k++) {
            if (curve->ptr[k].step == positions->ptr[i].step
                && rank++ == positions->ptr[i].rank) {
                sum += curve->ptr[k].value;
                found++;
                break;
            }
        }
    }
    *value_out = found > 0 ? sum / (double)found : reduce(curve, READ_LAST);
    return found > 0;
}

/* The same without reading the whole curve, unless several attempts make it up. */
static bool read_mean_at(struct db *db,
                         const struct result_run *run,
                         int64_t key,
                         const position_list *positions,
                         double *value_out)
{
    struct joined_range range = joined_range(db, run->key);
    size_t found = 0;
    double sum = 0;
    for (size_t i = 0; i < positions->len && range.from >= range.newest; i++) {
        struct stmt *row = stmt_of(db, SQL_METRIC_AT_STEP, run->key);
        bind_i64(row, key);
        bind_i64(row, range.newest);
        bind_i64(row, positions->ptr[i].step);
        bind_u64(row, positions->ptr[i].rank);
        while (stmt_next(row)) {
            sum += col_f64(row, 0);
            found++;
        }
    }
    if (found > 0) {
        *value_out = sum / (double)found;
        return true;
    }
    AUTO_VEC run_curve curve = run_curve_read(db, run, key);
    return mean_at(&curve, positions, value_out);
}

void run_metrics_each(const struct run_reading *reading,
                      const struct result_run *run,
                      run_metric_fn *visit,
                      void *ctx)
{
    enum {
        COL_NAME,
        COL_VALUE = 2,
        COL_COUNT = 6,
        COL_KEY = 8
    };
    struct db *db = reading->db;
    int64_t only = reading->only_key;
    if (!isnan(run->value) && reading->metric != NULL
        && (only == 0 || only == reading->key)) {
        visit(ctx, reading->metric, run->value, true);
    }
    if (only != 0 && only == reading->key) {
        return;
    }
    AUTO_VEC position_list positions = selected_positions(reading, run);
    struct stmt *row = stmt_of(db, SQL_LATEST_OF, run->key);
    while (stmt_next(row)) {
        double value = col_f64(row, COL_VALUE);
        /* The steps of system metrics are seconds. */
        bool has_steps =
            positions.len > 0 && col_i64(row, COL_COUNT) > 1
            && !str_starts(str_from(col_text(row, COL_NAME)), STR_LIT("system/"));
        bool is_at_step = true;
        if (col_i64(row, COL_KEY) == reading->key
            || (only != 0 && col_i64(row, COL_KEY) != only)) {
            continue;
        }
        if (has_steps || !has_own_latest(run)) {
            const position_list none = {};
            is_at_step = read_mean_at(db, run, col_i64(row, COL_KEY),
                                      has_steps ? &positions : &none, &value)
                         || !has_steps;
        }
        visit(ctx, col_text(row, COL_NAME), value, is_at_step);
    }
}

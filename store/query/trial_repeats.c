/* SPDX-License-Identifier: Apache-2.0 */
/* trial_repeats.c – summarises the repeated runs of a stored trial. */
#include "store/query/trial_repeats.h"

#include "analysis/findings/findings.h"
#include "store/query/results/results.h"
#include "store/query/results/run_results.h"

#include <math.h>

/* A spread below this share of the value is the rounding error of a mean. */
#define ROUNDING_SHARE 1e-12

static void take_value(void *ctx, const char *, double value, bool)
{
    *(double *)ctx = value;
}

/* For a ranking by another metric or `read` than the sweep's. */
static size_t
read_other_values(const struct subject *subject, uint64_t trial, double *values)
{
    struct db *db = &subject->reader->db;
    int64_t key = search_name(db, subject->objective.metric);
    size_t len = 0;
    for (struct stmt *row = stmt_of(db, SQL_AVERAGED_RUNS, trial); stmt_next(row);) {
        uint64_t run = col_u64(row, 0);
        double value = (double)NAN;
        if (subject->is_reread) {
            value = run_own_result_reread(db, run, key,
                                          objective_reads(&subject->objective));
        } else {
            (void)run_own_results_each(db, run, key, take_value, &value);
        }
        if (isfinite(value) && len < RUNS_MAX) {
            values[len++] = value;
        }
    }
    return len;
}

struct repeats trial_repeats_read(const struct subject *subject,
                                  const struct columns *columns,
                                  size_t row)
{
    const struct repeat_rules mean = { .most = RUNS_MAX };
    struct repeats repeats = { .total = 0 };
    double values[RUNS_MAX] = { columns->values[row] };
    size_t len = 0;
    struct stmt *run =
        stmt_of(&subject->reader->db, SQL_RUNS_OF_TRIAL, columns->runs[row]);
    if (subject->members != NULL && stmt_next(run)) {
        stmt_end(run);
        len = read_other_values(subject, columns->runs[row], values);
    }
    while (subject->members == NULL && stmt_next(run)) {
        if (col_i64(run, 5) == 0) {
            continue; /* its seed was removed */
        }
        bool finished = col_u32(run, 1) == TRIAL_FINISHED;
        if (finished && isfinite(col_f64(run, 2)) && len < RUNS_MAX) {
            values[len++] = col_f64(run, 2);
        } else if (finished || col_u32(run, 1) == TRIAL_FAILED) {
            repeats.failed++;
        }
    }
    repeats.total = (uint32_t)len + repeats.failed;
    repeats.runs = runs_summarize(&mean, values, len > 0 ? len : 1);
    repeats.low = values[0];
    repeats.high = values[0];
    for (size_t i = 1; i < len; i++) {
        repeats.low = fmin(repeats.low, values[i]);
        repeats.high = fmax(repeats.high, values[i]);
    }
    if (repeats.runs.spread <= ROUNDING_SHARE * fabs(repeats.runs.value)) {
        repeats.runs.spread = 0;
    }
    return repeats;
}

/* After an edit has removed a parameter, trials that differ in it look equal. */
static bool has_removed_param(struct db *db,
                              const struct trials *trials,
                              size_t index,
                              uint64_t run)
{
    size_t stored = 0;
    size_t known = 0;
    for (struct stmt *row = stmt_of(db, SQL_POINT_OF, run); stmt_next(row);) {
        stored++;
    }
    for (size_t p = 0; p < trials->space->len; p++) {
        known += isnan(trials_point(trials, index)[p]) ? 0u : 1u;
    }
    return stored > known;
}

bool trials_hide_differences(struct db *db,
                             const struct trials *trials,
                             const struct columns *columns,
                             const size_t *rows)
{
    AUTO_VEC VEC(uint64_t) logged = {};
    bool found = false;
    for (size_t i = 0; i < trials->len && !found; i++) {
        if (isfinite(trials->values[i]) && trials->inferred) {
            vec_push(&logged, columns->runs[rows[i]]);
        } else if (isfinite(trials->values[i])) {
            found = has_removed_param(db, trials, i, columns->runs[rows[i]]);
        }
    }
    return found || siblings_only_look_alike(db, logged.ptr, logged.len);
}

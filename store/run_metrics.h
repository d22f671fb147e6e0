/* SPDX-License-Identifier: Apache-2.0 */
/* run_metrics.h – reads the metrics of a single run, for queries and for the writer's
 * `selected_values`. Errors are the connection's. */
#ifndef STORE_RUN_METRICS_H
#define STORE_RUN_METRICS_H

#include "analysis/results/results.h"
#include "core/reduce.h"
#include "store/stmt.h"

/* What a run is judged by. */
struct run_reading {
    struct db *db;
    const char *metric; /* of the objective, borrowed; may be NULL */
    int64_t key;        /* of that */
    enum objective_read read;
    int64_t likely_step; /* at which the objective has its value; only a shortcut */
    int64_t only_key;    /* no other metric is wanted; 0: all are */
};

/* `is_at_step` is false for the last value of a curve that lacks the selected step. */
typedef void run_metric_fn(void *ctx, const char *name, double value, bool is_at_step);

/* ---- run_metrics.c ---- */

/* The points of all attempts that count. `own` reads a single attempt, and takes a
 * limit if that is not negative. */
struct stmt *
points_stmt(struct db *db, enum sql_id own, uint64_t run, int64_t key, int64_t limit);
/* The steps, values and times of a metric's first reports. */
struct stmt *
reports_stmt(struct db *db, uint64_t run, int64_t key, bool is_logged, size_t limit);

typedef VEC(struct report_point) run_curve;

/* In the order of the reports. The caller frees it. */
run_curve run_curve_read(struct db *db, const struct result_run *run, int64_t key);
/* The run's own value of a metric, read in this way. False if it has not reported it.
 */
bool run_own_metric_read(struct db *db,
                         const struct result_run *run,
                         int64_t key,
                         enum objective_read read,
                         double *value_out);

/* Visits each metric, read where the objective is. */
void run_metrics_each(const struct run_reading *reading,
                      const struct result_run *run,
                      run_metric_fn *visit,
                      void *ctx);

/* ---- result_source.c: a trial or repeat, with the objective of its sweep ---- */

struct result_source {
    struct result_run run;
    struct run_reading reading;
    char *metric;
    double value; /* of the trial, as the engine has combined it */
    bool uses_median;
};

/* False for any other run, and unless `even_so`, if its last values are its results. */
bool result_source_read(struct db *db,
                        uint64_t run,
                        bool even_so,
                        struct result_source *out);
/* `key` selects one metric; 0: all. */
void result_source_each(struct result_source *source,
                        int64_t key,
                        run_metric_fn *visit,
                        void *ctx);
void result_source_fini(struct result_source *source);
/* Visits the results of a trial's first run or of a repeat. False for any other run. */
bool run_own_results_each(
    struct db *db, uint64_t run, int64_t key, run_metric_fn *visit, void *ctx);

#endif

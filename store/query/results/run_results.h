/* SPDX-License-Identifier: Apache-2.0 */
/* run_results.h – the value of each metric that all views show for a run.
 *
 * That is its last value, as in MLflow, with two exceptions. A trial's metrics are read
 * at the steps that its objective selects, and a repeated trial has the mean of its
 * runs. Errors are the connection's. */
#ifndef STORE_QUERY_RESULTS_RUN_RESULTS_H
#define STORE_QUERY_RESULTS_RUN_RESULTS_H

#include "core/repeat.h"
#include "store/query/query.h"
#include "store/run_metrics.h"
#include "store/track/run_set.h"

/* A repeated trial is also its own first run. */
enum repeats_view {
    REPEATS_COMBINED, /* it stands for all its runs */
    REPEATS_APART     /* it stands for the first, beside the others */
};

/* ---- run_results.c ---- */

struct metric_result {
    char *name;
    struct run_summary runs;
};

struct run_results {
    VEC(struct metric_result) metrics; /* none if the last values are the results */
    enum objective_read read;
    bool is_repeated, uses_median;
    bool has_failed; /* the first run of a repeated trial */
};

/* `key` selects one metric; 0: all. */
struct run_results
run_results_read(struct db *db, uint64_t run, int64_t key, enum repeats_view view);
/* As run_own_metric_read, but a trial that lacks it has the mean of its folds. */
bool run_metric_read(struct db *db,
                     const struct result_run *run,
                     int64_t key,
                     enum objective_read read,
                     double *value_out);
/* One metric of any run, read in another way than its objective says. */
double
run_result_reread(struct db *db, uint64_t run, int64_t key, enum objective_read read);
/* The same without its repeats. */
double run_own_result_reread(struct db *db,
                             uint64_t run,
                             int64_t key,
                             enum objective_read read);
void run_results_fini(struct run_results *results);
#define AUTO_RUN_RESULTS CLEANUP(run_results_fini)

/* Turns the row of a repeated trial into that of its first run, with `repeat`. Returns
 * false for any other run. */
bool put_first_run(struct store_reader *reader, json_t *row, uint64_t run);
/* For `show`: replaces `metrics`, and adds `read`, `median` and `spreads` where they
 * apply. */
void put_result_details(struct store_reader *reader,
                        json_t *trial,
                        uint64_t run,
                        enum repeats_view view);

/* ---- result_search.c ---- */

/* A repeated trial that is asked for by its id stands for all its runs. */
bool filter_names_runs(const struct filter *filter);
/* A search_overlay_fn that makes a search filter and sort by results. */
void results_overlay(struct db *db,
                     const struct search *search,
                     const struct run_set *set,
                     const char *metric,
                     search_value_fn *visit,
                     void *ctx);
/* Whether any of its metrics has results that are not last values, or filter_inherits.
 */
bool results_need_overlay(struct db *db, const struct search *search);
/* As search_run, with that overlay. */
void results_search(struct db *db, struct search *search, struct search_page *page_out);

#endif

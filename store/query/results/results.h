/* SPDX-License-Identifier: Apache-2.0 */
/* results.h – reads the runs of sweeps, parents and experiments for analysis/results/.
 * Errors are the connection's. */
#ifndef STORE_QUERY_RESULTS_RESULTS_H
#define STORE_QUERY_RESULTS_RESULTS_H

#include "analysis/results/results.h"
#include "store/query/subject.h"

/* The parameter that tells the trials of several sweeps apart. */
#define RESULT_SWEEP "sweep"

/* All borrowed; NULL: not given. The lists are arrays of strings. */
struct result_request {
    const json_t *refs, *by, *over;
    const char *metric, *goal, *read;
    const char *shown; /* the metric of interest, if there is no objective */
    const struct filter *filter;
};

struct result_sweep {
    struct result_run *run;
    char *name;
    uint32_t usual_runs;
    struct objective objective; /* its metric is NULL if it has none */
    size_t first, end;          /* its trials among the runs */
};

struct result_set {
    struct store_reader *reader;
    struct run_table results;
    VEC(struct result_sweep) sweeps;
    struct choice_scope scope; /* of the first reference */
    struct objective_choice choice;
    enum objective_read read; /* never READ_BEST */
    int64_t key;              /* of the chosen metric */
    bool has_objective;       /* that is no guess */
    bool counts_running;      /* no logged run has finished */
};

/* ---- result_runs.c ---- */

/* Reads the runs, with their own parameters and their states. */
void result_runs_read(struct result_set *set, const struct result_request *request);
/* Adds a logged run's parameters, or those that a trial's sweep chose. */
void result_params_read(struct db *db,
                        struct run_table *results,
                        struct result_run *run);

/* ---- result_set.c ---- */

/* Reads everything up to the configurations; run_table_select is left to the caller. */
struct result_set result_set_read(struct store_reader *reader,
                                  const struct result_request *request);
void result_set_fini(struct result_set *set);
#define AUTO_RESULT_SET CLEANUP(result_set_fini)

/* ---- run_metrics.c ---- */

struct run_point {
    int64_t step;
    double value;
};
typedef VEC(struct run_point) run_curve;

/* In the order of the reports. The caller frees it. */
run_curve run_curve_read(struct db *db, const struct result_run *run, int64_t key);
/* The run's own value of a metric, read in this way. False if it has not reported it.
 */
bool run_metric_read(struct db *db,
                     const struct result_run *run,
                     int64_t key,
                     enum objective_read read,
                     double *value_out);

/* ---- sibling_sample.c ---- */

/* Some of these runs, grouped into configurations. */
struct run_table siblings_sample(struct db *db, const uint64_t *runs, size_t len);
/* Whether they are alternatives to be ranked, and not folds, seeds or data splits. */
bool siblings_are_rivals(struct db *db, const uint64_t *runs, size_t len);

/* ---- best_mean.c ---- */

/* Appends the names of the averaged parameters, as "fold, seed". */
void run_table_print_averaged(const struct run_table *results, struct strbuf *out);
/* Adds the sentence `best_mean` if the subject's trials are single seeds or folds. */
void subject_put_best_mean(const struct subject *subject, json_t *object);

#endif

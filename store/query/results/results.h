/* SPDX-License-Identifier: Apache-2.0 */
/* results.h – reads the runs of sweeps, parents and experiments for analysis/results/.
 * Errors are the connection's. */
#ifndef STORE_QUERY_RESULTS_RESULTS_H
#define STORE_QUERY_RESULTS_RESULTS_H

#include "analysis/results/results.h"
#include "store/query/results/run_results.h"
#include "store/query/subject.h"

/* The parameter that tells the trials of several sweeps apart. */
#define RESULT_SWEEP "sweep"

/* All borrowed; NULL: not given. The lists are arrays of strings. */
struct result_request {
    const json_t *refs, *by, *over;
    const char *metric, *goal, *read;
    const char *shown; /* the metric of interest, if there is no objective */
    const struct filter *filter;
    const char *last; /* a parameter that is moved or added to the end of `by` */
};

struct result_sweep {
    struct result_run *run;
    uint64_t matrix; /* the run of which it was read as a cell; 0: none */
    uint32_t usual_runs;
    bool uses_median;
    struct objective objective; /* its metric is NULL if it has none */
    size_t first, end;          /* its trials among the runs */
};

struct result_set {
    struct store_reader *reader;
    struct run_table results;
    VEC(struct result_sweep) sweeps;
    json_t *keys;   /* if the only reference is a matrix; else NULL */
    json_t *by;     /* as requested, or else those keys */
    json_t *merged; /* keys in `over`, whose cells are averaged after their selection */
    struct choice_scope scope; /* of the first reference */
    struct objective_choice choice;
    enum objective_read read; /* never READ_BEST */
    int64_t key;              /* of the chosen metric */
    const char *given_read;   /* the request's; it replaces those of the cells */
    bool reads_as_trials;     /* the metric is no objective, and `read` is not given */
    bool has_objective;       /* that is no guess */
    bool objectives_differ; /* among the cells of the matrix, and none was requested */
    bool uses_own_objectives; /* … and no cell is a rival of another */
    bool counts_running;      /* no logged run has finished */
};

/* ---- result_runs.c ---- */

/* Reads the runs, with their own parameters and their states. */
void result_runs_read(struct result_set *set, const struct result_request *request);
/* Adds a logged run's parameters and commit, or those that a trial's sweep chose. */
void result_params_read(struct db *db,
                        struct run_table *results,
                        struct result_run *run);

/* ---- result_set.c ---- */

/* Reads everything up to the configurations; run_table_select is left to the caller. */
struct result_set result_set_read(struct store_reader *reader,
                                  const struct result_request *request);
/* The names of its metrics, the most likely objective first. New reference. */
json_t *result_set_metrics(const struct result_set *set) MUST_USE;
/* Visits the run's metrics, read at the steps that the set selects. */
void result_metrics_each(const struct result_set *set,
                         const struct result_run *run,
                         run_metric_fn *visit,
                         void *ctx);
/* What configurations are selected by, for captions. */
const char *result_set_criterion(const struct result_set *set);
void result_set_fini(struct result_set *set);
#define AUTO_RESULT_SET CLEANUP(result_set_fini)

/* ---- names.c: arrays of strings, as new references ---- */

/* Of an option such as "a,b"; NULL without it. */
json_t *result_names_read(const json_t *options, const char *key) MUST_USE;
bool result_names_have(const json_t *names, const char *name);
json_t *result_params_averaged(const struct run_table *results) MUST_USE;
json_t *result_params_varying(const configuration_list *list) MUST_USE;
/* Appends "a, b and 3 more". */
void result_names_print(const json_t *names, struct strbuf *out);

/* ---- sibling_sample.c ---- */

/* Some of these runs, grouped into configurations. */
struct run_table siblings_sample(struct db *db, const uint64_t *runs, size_t len);
/* Whether some have equal parameters, but their names or commits keep them apart. */
bool siblings_only_look_alike(struct db *db, const uint64_t *runs, size_t len);
/* Whether they are alternatives to be ranked, and not folds, seeds or data splits. */
bool siblings_are_rivals(struct db *db, const uint64_t *runs, size_t len);

/* ---- best_mean.c ---- */

/* Adds the sentence `best_mean` if the subject's trials are single seeds or folds. */
void subject_put_best_mean(const struct subject *subject, json_t *object);

#endif

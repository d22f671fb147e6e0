/* SPDX-License-Identifier: Apache-2.0 */
/* subject.h – what a query analyses: a sweep, a run with children, or an experiment,
 * together with the metric and goal that rank its trials. Queries read trials through
 * it, and do not depend on who created them. Errors are the connection's. */
#ifndef STORE_QUERY_SUBJECT_H
#define STORE_QUERY_SUBJECT_H

#include "analysis/analysis.h"
#include "store/query/logged/logged.h"
#include "store/query/query.h"
#include "store/track/standings.h"

struct search;

/* ---- ref.c ---- */

#define REF_EXPERIMENT_PREFIX "experiment:"

/* A run or an experiment. */
struct subject_ref {
    enum subject_kind kind;
    struct ref run;     /* zeroed for an experiment */
    int64_t experiment; /* only of an experiment */
};

/* As ref_find, but also finds experiments. ERR_INVALID for a run without children. */
struct subject_ref ref_find_subject(struct store_reader *reader, const char *text);
void subject_ref_fini(struct subject_ref *ref);
/* The key of its members. */
uint64_t subject_ref_key(const struct subject_ref *ref);

/* ---- subject.c ---- */

/* The arguments `sweep`, `metric` and `goal`; borrowed. */
struct subject_args {
    const char *text;
    const char *metric; /* NULL: not given */
    const char *goal;   /* NULL: not given */
};
struct subject_args subject_read_args(struct json_reader *args);

/* Valid for one query. Must not be copied. */
struct subject {
    struct store_reader *reader;
    enum subject_kind kind;
    uint64_t run; /* of the sweep or parent; 0: an experiment */
    int64_t experiment;
    char *id; /* a reference to it */
    char *name;
    struct objective_choice choice;
    struct objective objective; /* borrows its metric, which is "" if there is none */
    /* Only for a sweep that is ranked as its file specifies; NULL there with a single
     * objective and no constraint. */
    const struct trial_ranking *ranking;
    /* The same under any metric, for the fidelity and the constraints. */
    const struct trial_ranking *limits;
    /* NULL for such a sweep, whose trials have their values in the store. */
    struct members *members;
    bool is_reread; /* by subject_reread; else members have their usual results */
    /* private: */
    struct trial_ranking own_ranking;
    struct columns columns; /* with members, it owns only space, values and x */
};

/* Finds the subject and selects its objective. `out` must be finalized even after an
 * error; it then has no trials. */
void subject_open(struct store_reader *reader,
                  const struct subject_args *args,
                  struct subject *out);
/* The same, but a further objective of a sweep does not replace the first one. Returns
 * the index of the objective that `args` name. */
size_t subject_open_objectives(struct store_reader *reader,
                               const struct subject_args *args,
                               struct subject *out);
/* For plots: a sweep without an objective gets a metric that it reports. */
void subject_use_reported(struct subject *subject, const struct subject_args *args);
/* Ranks the trials by another `read` of their stored curves. */
void subject_reread(struct subject *subject, enum objective_read read);
void subject_fini(struct subject *subject);
#define AUTO_SUBJECT CLEANUP(subject_fini)

static inline bool subject_is_logged(const struct subject *subject)
{
    return subject->kind != SUBJECT_SWEEP;
}

/* False, with an error, if there is no metric to analyse. */
bool subject_require_metric(const struct subject *subject);
/* False, with an error, if no trial can be called the best. */
bool subject_require_goal(const struct subject *subject);

/* The trials without their parameters; borrowed until the next of these calls. */
const struct columns *subject_runs(struct subject *subject);
/* With parameters, as columns_read_some. */
const struct columns *
subject_columns(struct subject *subject, columns_wanted_fn wanted, void *ctx);

/* The input of analyses; borrows from the columns. False after an error. */
bool subject_trials(const struct subject *subject,
                    const struct columns *columns,
                    struct trials *out) MUST_USE;

/* Adds `sweep` (the name), and `metric` and `goal` if there is a metric. */
void subject_put_objective(const struct subject *subject, json_t *object);

/* The candidates for the objective, as objective_candidates. */
json_t *subject_metrics(const struct subject *subject, size_t max) MUST_USE;

/* ---- ranking.c ---- */

/* `ranks_running`: running trials count like pruned ones. */
void standings_add_columns(struct standings *standings,
                           const struct columns *columns,
                           bool ranks_running);
/* The best `count` trials of a sweep, as its file ranks them. */
struct standings
sweep_standings(struct store_reader *reader, uint64_t sweep, size_t count);
/* At least the best `count` trials; none if the goal is unknown. `columns` are the
 * subject's, if the caller has read them; else NULL. */
struct standings subject_standings(const struct subject *subject,
                                   const struct columns *columns,
                                   size_t count);
/* For each row its rank, from 1; 0 unless it has a final value that satisfies the
 * constraints. The caller frees the array. */
uint32_t *standings_ranks(const struct standings *standings,
                          const struct columns *columns) MUST_USE;
/* Sorts an array of trial numbers, best first; those without a standing keep their
 * order at the end. Returns how many of them can be called the best of the array. */
size_t standings_order(const struct standings *standings, json_t *numbers);

/* ---- query_order.c ---- */

/* The numbers of the best `search->max` trials that match. *ranked_out: how many of
 * them can be called the best. New reference. */
json_t *find_best_first(struct subject *subject,
                        struct search *search,
                        size_t *ranked_out) MUST_USE;

/* ---- query_expected.c ---- */

/* The best `count` trials by a model's predicted value, `expected`. Empty if the model
 * finds no noise. Needs a single objective. New reference. */
json_t *expected_best(struct subject *subject, int64_t count);

/* ---- logged/member_rows.c ---- */

/* Appends the trial with that key, as `trials` lists it; nothing if there is none. */
void subject_push_trial(struct subject *subject, uint64_t run, json_t *array);
/* The key of the trial with that number; 0: none. */
uint64_t subject_trial_key(const struct subject *subject, uint64_t number);
/* Adds `latest`: the value and step that a running trial has reported last, in its
 * newest running repeat if it has one. `metric` NULL: the sweep's objective. */
void put_latest(struct db *db, json_t *trial, uint64_t run, const char *metric);
/* Adds `name` and `run_id` of a run. */
void put_run_identity(struct db *db, uint64_t run, json_t *object);
/* Why a logged run failed, by its tags; owned. NULL: unknown. */
char *member_failure_cause(struct db *db, uint64_t run) MUST_USE;

/* ---- logged/member_search.c; only for a subject with members ---- */

typedef VEC(uint32_t) row_list;

/* The rows of subject_runs that match the search, in its order and then by number. */
row_list members_search(struct subject *subject, const struct search *search);
/* One page of them, as `search_trials` returns it. New reference. */
json_t *
members_search_page(struct subject *subject, const struct search *search, bool metrics);

/* ---- logged/subject_notes.c ---- */

/* Sentences on which runs and values are used and which are left out, and optionally on
 * the inferred parameters. New reference. */
json_t *subject_notes(struct subject *subject, bool params) MUST_USE;
/* Adds `peak` to findings if another trial than `best_row` had a better value on its
 * curve than any that the best one reached. */
void subject_put_peak(struct subject *subject, size_t best_row, json_t *findings);

#endif

/* SPDX-License-Identifier: Apache-2.0 */
/* logged.h – presents logged runs as the trials of a sweep. */
#ifndef STORE_QUERY_LOGGED_LOGGED_H
#define STORE_QUERY_LOGGED_LOGGED_H

#include "analysis/analysis.h"
#include "analysis/infer_space.h"
#include "core/repeat.h"
#include "core/tracking/filter.h"
#include "core/vocabulary.h"
#include "store/query/query.h"
#include "store/stmt.h"
#include "store/track/search.h"

/* ---- best_params.c: decides ties as the search that logged the runs did.
 * scikit-learn's autologging records its winner in the parent's parameters `best_NAME`.
 */

/* The index of the first of these children that has the parent's best parameters; 0 if
 * none has. Errors are the connection's. */
size_t
best_params_find(struct db *db, uint64_t parent, const uint64_t *runs, size_t len);

/* ---- members.c: the runs that are analysed as the trials of a parent run or an
 * experiment, or of a sweep that is ranked by another metric than its objective.
 *
 * Writes of MLflow clients create no events that a cache could follow. A reader caches
 * the members of one subject until the next commit instead, and reads each metric or
 * parameter only when a query needs it. Errors are the connection's. */

enum subject_kind {
    SUBJECT_SWEEP,
    SUBJECT_RUN,
    SUBJECT_EXPERIMENT
};

/* Metrics and parameters that are cached. */
#define MEMBER_KEYS_MAX 8

/* One metric, parameter, tag or attribute, with a cell for each member. A metric that
 * is NaN has a label. */
struct member_key {
    enum filter_entity entity;
    enum filter_field field;
    struct logged_column column;
    uint32_t *folds;  /* of a metric: the number of children whose mean the cell is */
    bool *searches;   /* of a metric: the cell is empty; see best_child_value */
    size_t of_splits; /* of a metric: cells that have only one split of the children */
};

struct members {
    enum subject_kind kind;
    uint64_t key;           /* of the run, or the experiment's id */
    struct columns columns; /* the active runs; without space, values and x */
    size_t deleted;
    size_t searches; /* in an experiment: runs that were replaced by their children */
    size_t internal; /* in an experiment: internal sweeps, which are left out */
    struct members *next; /* owned: others in the same cache */
    /* private: */
    int64_t version;
    struct member_key keys[MEMBER_KEYS_MAX];
    size_t keys_read;
    json_t *param_notes;
};

/* Owned by the caller. Empty after an error. */
struct members *members_read(struct db *db, enum subject_kind kind, uint64_t key);
/* The same, borrowed until the next call or query. */
struct members *
members_get(struct store_reader *reader, enum subject_kind kind, uint64_t key);
void members_destroy(struct members *members);

/* In an experiment, a run has the parameters of the searches above it, except a
 * search's own winner. This is the next of them; 0: none. `members` may be NULL. */
uint64_t
member_inherits_from(struct db *db, const struct members *members, uint64_t run);
bool param_is_inherited(const char *name);

/* Whether they are logged runs of which none has finished or was pruned. Some programs
 * never end their runs, so the running ones are ranked then. */
bool members_never_end(const struct members *members);

/* The state of a logged run by its MLflow status, and then by its tags. */
enum trial_state logged_state(int64_t status);
void logged_apply_state_tags(struct db *db, struct columns *columns);

/* The key of the member with that number; 0: none. */
uint64_t members_run(const struct members *members, uint64_t number);

/* ---- experiment_members.c ---- */

/* A row of `runs`. */
struct member {
    uint64_t run, parent, agent;
    int64_t start_ms, end_ms;
    int64_t order_ms; /* members are numbered by it */
    uint32_t number, attempts;
    uint8_t kind, state;
    bool deleted;
};
typedef VEC(struct member) member_list;

/* Reduces all runs of an experiment, by key, to its members, and sets the counts of
 * `members`. */
void experiment_select_members(struct db *db,
                               member_list *runs,
                               struct members *members);

/* ---- parent_value.c ---- */

/* If the children of `run` that have the metric `key` are data splits, such as train
 * and val: the one that counts. */
enum data_phase children_split(struct db *db, uint64_t run, int64_t key);
/* SQL_METRIC_OF_FOLDS or SQL_CURVE_OF_FOLDS, over the children that count. */
struct stmt *folds_stmt(struct db *db, enum sql_id id, uint64_t run, int64_t key);

/* The value that a run gets from those of its children that have the metric `key`. */
struct parent_value {
    bool is_search;           /* the best child has the value, and there are no folds */
    struct run_summary folds; /* or repeats */
};
struct parent_value parent_value(struct db *db, uint64_t run, int64_t key);

/* Adds `mean`, `spread`, `folds`, `mean_of` and `failed_folds` if the run's value is
 * the mean of several children. `metric` may be NULL. */
void put_mean_of_folds(struct db *db, uint64_t run, const char *metric, json_t *object);

/* The value of a run whose children are a search; NaN: none is ranked. */
double best_child_value(struct db *db, uint64_t run, const struct objective *objective);

/* ---- fold_means.c ---- */

/* Whether its children are folds or seeds, and no search. */
bool run_has_folds(struct db *db, uint64_t run);
/* The keys of the metrics that the run lacks and its folds have; with `only`, at most
 * that one. */
struct map_u64 fold_metrics(struct db *db, uint64_t run, int64_t only);
/* Visits the runs of the set that have the metric as the mean of their folds. */
void fold_means_overlay(struct db *db,
                        const struct run_set *set,
                        const char *metric,
                        search_value_fn *visit,
                        void *ctx);
/* Whether it has the metric as such a mean. *out is NaN if folds have failed. *cache
 * starts as NULL, and is freed by members_destroy. */
bool fold_mean_read(struct db *db,
                    struct members **cache,
                    uint64_t run,
                    const char *metric,
                    double *out);
/* Adds those means to the `metrics` of a run. `siblings` may be NULL. *cache is as
 * above, and serves all runs of a list. */
void put_fold_means(struct db *db,
                    struct members *siblings,
                    struct members **cache,
                    json_t *object,
                    uint64_t run);

/* ---- member_keys.c ---- */

/* The last value of a metric for each of the columns' runs; NaN: none. `found_out` may
 * be NULL. */
void metric_read_last(struct db *db,
                      const struct columns *columns,
                      const char *metric,
                      double *values_out,
                      bool *found_out);

/* Borrowed until the next call. A member that lacks a metric has the mean of its
 * folds, if they have it. */
const struct member_key *
members_key(struct db *db, struct members *members, const struct filter_key *key);
const struct member_key *
members_metric(struct db *db, struct members *members, const char *metric);
void member_key_fini(struct member_key *key);

/* ---- member_params.c ---- */

/* Sets the space and points of `columns`, which has the members' runs. The space is
 * inferred from the `wanted` rows (NULL: all) and an even sample; other rows have no
 * valid point. */
void members_read_points(struct db *db,
                         const struct members *members,
                         const bool *wanted,
                         struct columns *columns);

/* Sentences on what was inferred about the parameters; borrowed like the members. */
const json_t *members_param_notes(struct db *db, struct members *members);

#endif

/* SPDX-License-Identifier: Apache-2.0 */
/* objective_choice.h – selects the metric and goal by which logged runs are ranked: as
 * given, else as remembered in tags, else guessed from the names of their metrics. */
#ifndef STORE_QUERY_OBJECTIVE_CHOICE_H
#define STORE_QUERY_OBJECTIVE_CHOICE_H

#include "base/json.h"
#include "core/spec/sweep_spec.h"
#include "store/stmt.h"

enum choice_source {
    CHOICE_UNKNOWN, /* no run has a metric; or the goal is unclear, and GOAL_MIN is set
                     */
    CHOICE_FILE,
    CHOICE_GIVEN,
    CHOICE_REMEMBERED,
    CHOICE_GUESSED,
    CHOICE_SOURCE_NR
};
const char *choice_source_name(enum choice_source source);

struct objective_choice {
    char *metric; /* owned; NULL: none */
    enum goal goal;
    enum choice_source metric_source, goal_source;
};

void objective_choice_fini(struct objective_choice *choice);
#define AUTO_OBJECTIVE_CHOICE CLEANUP(objective_choice_fini)

/* The remembered or guessed objective of the children of a run that is no sweep. Reads
 * only a few of them. No best run may be claimed if goal_source is CHOICE_UNKNOWN.
 * Errors are the connection's. */
struct objective_choice objective_choice_of_parent(struct db *db, uint64_t parent);

/* The runs for which an objective is chosen. */
struct choice_scope {
    uint64_t parent;      /* a run or sweep; 0: the experiment */
    int64_t experiment;   /* used if `parent` is 0 */
    const uint64_t *runs; /* a sample of the runs; NULL: some children of `parent` */
    size_t runs_len;
};

/* The general form. `metric` and `goal` are the user's choice, or NULL. */
struct objective_choice objective_choose(struct db *db,
                                         const struct choice_scope *scope,
                                         const char *metric,
                                         const enum goal *goal);

/* At most `max` names of metrics, the most likely objective first. New reference. */
json_t *objective_candidates(struct db *db,
                             const struct choice_scope *scope,
                             size_t max) MUST_USE;

#endif

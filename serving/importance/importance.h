/* SPDX-License-Identifier: Apache-2.0 */
/* importance.h – permutation importance of a model's features. */
#ifndef SERVING_IMPORTANCE_IMPORTANCE_H
#define SERVING_IMPORTANCE_IMPORTANCE_H

#include "serving/check/check.h"

/* ---- importance_run.c: runs permutation.c as a trial, and finds a version's result.
 * Blocking. */

/* The version's tag with the run that has the newest result. */
#define IMPORTANCE_TAG_RUN "winnow.importance.run"

/* Instead of check_evaluate, for a check whose forwarded options include --repeats.
 * *out (owned) is the result with the version and the run. */
enum err_code
importance_run(struct check *check, bool is_remote, json_t **out, struct err *err);

/* Adds "importance", and "importance_group" if it is a group's, to the columns of a
 * drift report that has "model" and "version". */
void importance_add_to_drift(struct look *look, json_t *report);

/* ---- permutation.c: computes the permutation importance of a model's inputs, inside a
 * trial. Blocking. */

#define PERMUTATION_FILE       "importance.json"
#define PERMUTATION_GROUPS_MAX 64

/* All borrowed. */
struct permutation_options {
    enum metric metric; /* METRIC_NR: the task's default */
    uint32_t repeats;
    uint32_t seed;
    uint32_t rows_max;
    const char *groups[PERMUTATION_GROUPS_MAX]; /* "NAME=COLUMN,COLUMN" */
    size_t groups_len;
    const uint32_t *orders; /* a permutation per repeat; NULL: drawn from the seed */
};

/* Parses --metric, which may be NULL, and sets the task that it implies. */
enum err_code permutation_parse_metric(const char *name,
                                       enum metric *out,
                                       enum task *task,
                                       struct err *err);

/* Writes PERMUTATION_FILE, which docs/reference/model-checks.md describes, to
 * config->results, if that is set. *out: the metrics without shuffling. */
enum err_code permutation_compute(const struct evaluate_config *config,
                                  const struct permutation_options *options,
                                  struct metrics *out,
                                  struct err *err);

#endif

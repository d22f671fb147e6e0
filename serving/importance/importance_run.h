/* SPDX-License-Identifier: Apache-2.0 */
/* importance_run.h – runs permutation.h as a trial, and finds a version's result.
 * Blocking. */
#ifndef SERVING_IMPORTANCE_IMPORTANCE_RUN_H
#define SERVING_IMPORTANCE_IMPORTANCE_RUN_H

#include "serving/check/check.h"

/* The version's tag with the run that has the newest result. */
#define IMPORTANCE_TAG_RUN "winnow.importance.run"

/* Instead of check_evaluate, for a check whose forwarded options include --repeats.
 * *out (owned) is the result with the version and the run. */
enum err_code importance_run(struct check *check,
                             bool is_remote,
                             json_t **out,
                             struct err *err) MUST_USE;

/* Adds "importance", and "importance_group" if it is a group's, to the columns of a
 * drift report that has "model" and "version". */
void importance_add_to_drift(struct look *look, json_t *report);

#endif

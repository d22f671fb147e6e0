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

/* The result for a version as model-versions/get returns it; owned. NULL: it has none,
 * or it cannot be read. */
json_t *importance_read(struct look *look, const json_t *version) MUST_USE;
/* The entry of `columns` whose members include the column; borrowed. NULL: none, or
 * `importance` is NULL. */
const json_t *importance_of_column(const json_t *importance, const char *column);

#endif

/* SPDX-License-Identifier: Apache-2.0 */
/* check_json.h – the outcome of a recorded check, for the command and for workflows.
 * The caller owns the results. */
#ifndef SERVING_CHECK_CHECK_JSON_H
#define SERVING_CHECK_CHECK_JSON_H

#include "serving/check/check.h"

/* Why the task was chosen. */
char *check_task_reason(const struct check *check) MUST_USE;
/* Whether the alias has moved; NULL: the check has no alias. */
char *check_alias_text(const struct check *check) MUST_USE;
/* The fields of docs/reference/model-checks.md. */
json_t *check_json(const struct check *check) MUST_USE;

#endif

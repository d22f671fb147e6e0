/* SPDX-License-Identifier: Apache-2.0 */
/* require.h – conditions on a version's metrics, such as "accuracy > champion +
 * 0.002 and rejected == 0". */
#ifndef SERVING_MEASURE_REQUIRE_H
#define SERVING_MEASURE_REQUIRE_H

#include <stdbool.h>

#include "base/compiler.h"
#include "base/err.h"
#include "serving/measure/measure.h"

struct requirement;

/* other: how the text calls the version to compare with; NULL: there is none.
 * `OTHER.rmse` is a metric of it, and `OTHER` alone the one that the requirement names.
 */
enum err_code requirement_parse(const char *text,
                                const char *other,
                                struct requirement **out,
                                struct err *err) MUST_USE;
/* NULL allowed. */
void requirement_destroy(struct requirement *requirement);

/* In canonical spelling; borrowed. */
const char *requirement_text(const struct requirement *requirement);
/* Whether it refers to this metric of the checked version. */
bool requirement_names(const struct requirement *requirement, enum metric metric);
/* The same for either version. */
bool requirement_uses(const struct requirement *requirement, enum metric metric);

/* Whether it refers to the other version. */
bool requirement_compares(const struct requirement *requirement);

/* ERR_INVALID: it names a metric that was not measured. other NULL: comparisons with it
 * are waived, so the requirement holds unless its remaining parts make it false. */
enum err_code requirement_holds(const struct requirement *requirement,
                                const struct metrics *own,
                                const struct metrics *other,
                                bool *out,
                                struct err *err) MUST_USE;

#endif

/* SPDX-License-Identifier: Apache-2.0 */
/* filter_match.h – evaluates a condition of a filter in memory, with the same result as
 * store/track/search_sql.c. The caller looks up the condition's key. Pure. */
#ifndef CORE_TRACKING_FILTER_MATCH_H
#define CORE_TRACKING_FILTER_MATCH_H

#include <stdbool.h>

#include "core/tracking/filter.h"
#include "core/value.h"

/* The condition has a comparison operator and a number. */
static inline bool filter_is_numeric(const struct filter_clause *clause)
{
    return clause->op <= FILTER_LE && clause->text == NULL;
}

/* The condition is `=`, `!=`, IN or NOT IN with strings. */
static inline bool filter_is_text_equality(const struct filter_clause *clause)
{
    return clause->op == FILTER_EQ || clause->op == FILTER_NE
               ? clause->text != NULL
               : clause->op == FILTER_IN || clause->op == FILTER_NOT_IN;
}

static inline bool filter_matches_missing(const struct filter_clause *clause)
{
    return clause->op == FILTER_IS_NULL;
}

/* For a condition without strings. Of the comparisons, NaN matches only `!=`. */
bool filter_matches_number(const struct filter_clause *clause, double number);

/* `kind` is that of a sweep's parameter, or else VALUE_STR. A text that is not a number
 * matches no numeric condition. */
bool filter_matches_text(const struct filter_clause *clause,
                         enum value_kind kind,
                         const char *text);

/* A sweep's parameter has a kind, and matches any spelling of its value: 1e-3 and
 * 0.001, True and true. Strings, and what programs logged, match only the same text, as
 * in MLflow. Texts that match are the same decimal number, or neither is one, so a
 * search may use the index of numbers first. */
bool param_matches(enum value_kind kind, const char *stored, const char *wanted);

/* False if `wanted` matches only itself, whatever the kind. */
bool param_has_other_spellings(const char *wanted);

#endif

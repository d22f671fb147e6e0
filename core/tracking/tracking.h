/* SPDX-License-Identifier: Apache-2.0 */
/* tracking.h – MLflow's rules for runs, models and searches. Pure. */
#ifndef CORE_TRACKING_TRACKING_H
#define CORE_TRACKING_TRACKING_H

#include "base/json.h"
#include "core/tracking/filter.h"
#include "core/value.h"

/* "true" on a starred run or sweep. The trials of a sweep do not inherit it. */
#define TAG_STARRED "winnow.starred"

/* ---- filter_match.c: evaluates a condition of a filter in memory, with the same
 * result as store/track/search_sql.c. The caller looks up the condition's key. Pure. */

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

/* ---- listed.c: the lists of a run's datasets and models. Clients log the same one
 * repeatedly, and MLflow's server lists it once. Pure. */

/* Adds {"dataset": {"name", "digest", …}, …} unless it is there, or {"model_id", …},
 * which takes the place of an earlier one: its step may be another. */
void listed_put(json_t *list, json_t *item);

/* ---- mlflow words: strings of MLflow's server that its clients match on. */

/* The version whose calls are answered here. From 3.4 on clients would also send spans
 * of traces, which are not. */
#define MLFLOW_VERSION "3.3.2"

/* Clients send a file whole only after a refusal that begins with these words. */
#define MLFLOW_NO_MULTIPART                                                            \
    "Multipart upload is not supported for the current artifact repository"

/* ---- objective tags: the tags in which a parent run or an experiment remembers how
 * its runs are ranked. The goal, "min" or "max", applies only to that metric. An empty
 * value is the same as no tag. */

#define TAG_OBJECTIVE_METRIC "winnow.objective.metric"
#define TAG_OBJECTIVE_GOAL   "winnow.objective.goal"

/* ---- output tag: the tag of model versions that were registered before schema 8.
 *
 * Single XGBoost and CatBoost files then predicted like their library's base class,
 * such as xgboost.Booster, and not like the class that saved them. */

#define OUTPUT_TAG         "winnow.output"
#define OUTPUT_TAG_BOOSTER "booster"

#endif

/* SPDX-License-Identifier: Apache-2.0 */
/* filter.h – MLflow's search grammar: which runs, experiments, logged or registered
 * models or model versions, and in which order, as typed values that a store can carry
 * out.
 *
 *   filter   := clause { AND clause }                 empty: everything
 *   clause   := key operator value | key [NOT] IN ('a', 'b') | key IS [NOT] NULL
 *   key      := [entity "."] name | [entity "."] `any text` | [entity "."] "any text"
 *   operator := = != > >= < <= LIKE ILIKE
 *   value    := number | 'text' | "text"              a quote inside is doubled
 *   order_by := key [ASC | DESC] { "," key [ASC | DESC] }
 *
 * Keywords in any case. Without an entity the key is an attribute, or in FILTER_WINNOW
 * a bare name. Only the first dot separates, so `metrics.val.loss` is the metric
 * "val.loss". docs/reference/search.md tells what each operator means. */
#ifndef CORE_TRACKING_FILTER_H
#define CORE_TRACKING_FILTER_H

#include <stddef.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/str.h"
#include "base/strbuf.h"
#include "base/vec.h"

/* What is searched; decides the entities, attributes and operators that exist. */
enum filter_of {
    FILTER_RUNS, /* as MLflow's clients do it */
    /* The same for people: more attributes of sweeps and trials, lists and IS NULL
     * everywhere, and parameters compared as numbers. */
    FILTER_WINNOW,
    FILTER_EXPERIMENTS,
    FILTER_MODELS,
    FILTER_VERSIONS,
    FILTER_LOGGED_MODELS, /* of MLflow 3 */
    FILTER_OF_NR
};

enum filter_entity {
    FILTER_ATTRIBUTE,
    FILTER_METRIC,
    FILTER_PARAM,
    FILTER_TAG,
    FILTER_DATASET,
    FILTER_ENTITY_NR
};

/* Attributes, and what a dataset has. */
enum filter_field {
    FIELD_NONE, /* of metrics, params and tags: they have a name */
    FIELD_RUN_ID,
    FIELD_RUN_NAME,
    FIELD_STATUS,
    FIELD_USER_ID,
    FIELD_ARTIFACT_URI,
    FIELD_START_TIME,
    FIELD_END_TIME,
    /* FILTER_WINNOW */
    FIELD_CREATED_TIME,
    FIELD_KIND,
    FIELD_STATE,
    FIELD_PHASE,
    FIELD_NUMBER,
    FIELD_VALUE,
    FIELD_STEP,
    FIELD_ATTEMPTS,
    FIELD_RUNNING, /* 1 or 0 */
    FIELD_AGENT,
    FIELD_CAUSE,
    FIELD_STATE_OR_STATUS, /* the page's column, which logged runs have too */
    /* datasets */
    FIELD_DATASET_NAME,
    FIELD_DATASET_DIGEST,
    FIELD_DATASET_CONTEXT,
    /* experiments, models, versions */
    FIELD_NAME,
    FIELD_EXPERIMENT_ID,
    FIELD_CREATION_TIME,
    FIELD_LAST_UPDATE_TIME,
    FIELD_SOURCE_PATH,
    FIELD_VERSION_NUMBER,
    FIELD_MODEL_ID,
    FIELD_MODEL_TYPE,
    FILTER_FIELD_NR
};

struct filter_key {
    enum filter_entity entity;
    enum filter_field field;
    char *name; /* owned; of a metric, param or tag, else NULL */
};

enum filter_op {
    FILTER_EQ,
    FILTER_NE,
    FILTER_GT,
    FILTER_GE,
    FILTER_LT,
    FILTER_LE,
    FILTER_LIKE,  /* % any characters, _ one; case counts */
    FILTER_ILIKE, /* the same, case does not count */
    FILTER_IN,
    FILTER_NOT_IN,
    FILTER_IS_NULL,
    FILTER_IS_NOT_NULL,
    FILTER_OP_NR
};

/* One of number, text and list holds the value; by `op` for the last six operators, for
 * the first six text is NULL when it is a number. */
struct filter_clause {
    struct filter_key key;
    enum filter_op op;
    double number;
    char *text; /* owned */
    /* Of IN and NOT IN, owned; may be empty, because run ids with an upper-case letter
     * are dropped as MLflow does (not so in FILTER_WINNOW). */
    VEC(char *) list;
    /* Owned; only of a bare name such as `lr`, which is parsed as a parameter and which
     * the store resolves: the error message if it is neither that nor a metric. */
    char *if_unknown;
};

struct filter {
    VEC(struct filter_clause) clauses; /* all must hold */
};

struct filter_order_key {
    struct filter_key key;
    bool descending;
};

struct filter_order {
    VEC(struct filter_order_key) keys;
};

/* ERR_INVALID says the column, counted in characters from 1, and what was expected;
 * ERR_TOOBIG beyond FILTER_BYTES_MAX or FILTER_CLAUSES_MAX. */
enum err_code
filter_parse(enum filter_of of, struct str text, struct filter *out, struct err *err);
/* Zeroed ones are fine. */
void filter_fini(struct filter *filter);
#define AUTO_FILTER CLEANUP(filter_fini)

/* Appends the keys of one order_by. A key that is there already is an error. On an
 * error the keys that were good so far stay. */
enum err_code filter_order_parse(enum filter_of of,
                                 struct str text,
                                 struct filter_order *order,
                                 struct err *err);
void filter_order_fini(struct filter_order *order);
#define AUTO_FILTER_ORDER CLEANUP(filter_order_fini)

/* Append them in one spelling, which parses to the same again. */
void filter_print(enum filter_of of, const struct filter *filter, struct strbuf *out);
void filter_order_print(enum filter_of of,
                        const struct filter_order *order,
                        struct strbuf *out);

/* The value is a number and not a text. */
bool filter_field_is_number(enum filter_field field);

#endif

/* SPDX-License-Identifier: Apache-2.0 */
/* endpoint.h – requests of MLflow's REST interface: what there is, and whether a
 * request has the right form. Pure. Whether what it names exists is the store's to say.
 */
#ifndef CORE_TRACKING_ENDPOINT_H
#define CORE_TRACKING_ENDPOINT_H

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/json.h"
#include "base/str.h"
#include "core/access/access.h"

enum endpoint_id {
#define ENDPOINT(id, ...) EP_##id,
#include "core/tracking/endpoints.def"
#undef ENDPOINT
    EP_NR
};

/* Bits: one path may answer to several methods; 0: none that clients can use. */
enum endpoint_method {
    METHOD_GET = 1,
    METHOD_POST = 2,
    METHOD_PATCH = 4,
    METHOD_DELETE = 8,
    METHOD_EITHER = METHOD_GET | METHOD_POST
};

/* What a field of a request holds; endpoint.c has the rule of each. */
enum arg_kind {
    ARG_TEXT,
    ARG_INT,  /* also as text, "12" */
    ARG_REAL, /* also as text, and "NaN", "Infinity", "-Infinity" */
    ARG_BOOL,
    ARG_TEXTS, /* a list of texts */
    ARG_RUN,   /* a run id; also given as run_uuid */
    ARG_KEY,   /* name of a metric, parameter or tag */
    ARG_EXPERIMENT_NAME,
    ARG_MODEL_NAME,
    ARG_ALIAS,
    ARG_VERSION, /* decimal text or number */
    ARG_STATUS,  /* becomes MLflow's number of a run's status */
    ARG_VIEW,    /* becomes its number of a view: active, deleted, all */
    ARG_TAGS,    /* lists of {key, value} */
    ARG_PARAMS,
    ARG_METRICS,  /* list of {key, value, timestamp, step} */
    ARG_DATASETS, /* list of {tags, dataset: {name, digest, source_type, source}} */
    ARG_OBJECTS,  /* any list of objects */
    ARG_PAIRS,    /* list of {key, value}, of any length and not cut */
    ARG_KIND_NR
};

struct endpoint_arg {
    const char *name;
    enum arg_kind kind;
    bool required;
};

/* What an endpoint's action applies to, and the field that names it. */
enum endpoint_object {
    ENDPOINT_ON_HOME,
    ENDPOINT_ON_EXPERIMENT,   /* experiment_id */
    ENDPOINT_ON_RUN,          /* run_id */
    ENDPOINT_ON_FILES,        /* run_id: a run, a logged model or ARTIFACT_SHARED */
    ENDPOINT_ON_LOGGED_MODEL, /* model_id */
    ENDPOINT_ON_MODEL,        /* name */
    ENDPOINT_ON_MODEL_OR_NEW  /* name; the model is created if it does not exist */
};

struct endpoint {
    const char *name; /* "RUN_CREATE" */
    const char *path; /* "runs/create"; with places, see path_form.h */
    unsigned methods; /* bits of enum endpoint_method */
    bool writes;
    bool imports; /* writes what another store had: for the home's owner only */
    enum policy_action action;
    enum endpoint_object object;
    const struct endpoint_arg *args;
    size_t args_len;
};

/* The table, in the order of the ids. */
const struct endpoint *endpoint_get(enum endpoint_id id);

/* The endpoint of "POST", "/api/2.0/mlflow/runs/create", or below /ajax-api; EP_NR:
 * none. */
enum endpoint_id endpoint_find(const char *method, const char *path);
/* It makes something that has a run's key and id: a run, or a logged model. */
bool endpoint_makes_run(enum endpoint_id id);
/* Puts what the path of a found endpoint says into its request. */
void endpoint_take_path(enum endpoint_id id, const char *path, json_t *request);
/* By its name, as "RUN_CREATE"; EP_NR: none. */
enum endpoint_id endpoint_named(const char *name);
/* It may make a row among runs, for which whoever carries it out gives the key. */
bool endpoint_takes_run_key(enum endpoint_id id);

/* Brings a request into its normal form: fields that are null or not known are removed,
 * numbers are numbers, run_uuid becomes run_id, enums become numbers, texts that MLflow
 * cuts are cut. ERR_INVALID, in MLflow's words, when it has not the right form; the
 * request may then be half changed. */
enum err_code endpoint_check(enum endpoint_id id, json_t *request, struct err *err);

/* Whether a log-batch request, checked so far, has too many entries together with as
 * many metrics as were taken out of it before. */
enum err_code
endpoint_check_batch(const json_t *request, size_t metrics, struct err *err);

/* A key as MLflow allows it: at most METRIC_NAME_CHARS_MAX characters, word characters
 * and "/.-: ", and a normal path. */
bool tracking_key_is_valid(struct str key);

#endif

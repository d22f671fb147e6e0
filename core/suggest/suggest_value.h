/* SPDX-License-Identifier: Apache-2.0 */
/* suggest_value.h – the value that a trial gets when it asks for a parameter at run
 * time
 * (`winnow suggest`, and `suggest` in ask-tell). Pure.
 *
 * In an open sweep, each parameter that an attempt takes is reported once, as a
 * NOTE_TAKEN. The note's value is YAML, so that choices keep their spelling, and its
 * "value" is always legal in its "spec":
 *
 *     {"spec":{"float":[1e-05,1.0],"scale":"log"},"value":0.003} */
#ifndef CORE_SUGGEST_SUGGEST_VALUE_H
#define CORE_SUGGEST_SUGGEST_VALUE_H

#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/vec.h"
#include "core/spec/space.h"
#include "core/suggest/taken_text.h"

struct sampler_registry;
struct sweep_spec;

struct taken_param {
    struct space *space; /* owned; has only this parameter, as it was asked for */
    double v;            /* internal value */
};

/* The parameters that one attempt has taken. Zeroed: none. */
struct taken_params {
    VEC(struct taken_param) items;
    size_t new_len; /* of these, how many the trial's space lacks */
};

void taken_params_fini(struct taken_params *taken);
/* NULL if the attempt has not asked for `name`. */
const struct taken_param *taken_params_find(const struct taken_params *taken,
                                            const char *name);

/* The attempt that asks. All borrowed. */
struct suggest_trial {
    const struct sweep_spec *spec; /* the revision that `x` belongs to */
    const double *x;               /* its assigned point */
    uint32_t number;               /* attempt_key.trial */
    const struct sampler_registry *samplers;
    struct taken_params *taken;
};

/* YAML or JSON texts. All borrowed. */
struct suggest_param {
    const char *name;
    const char *spec;  /* a parameter as in a sweep file */
    const char *fixed; /* a value that the program chose itself; NULL: none */
};

/* All owned. */
struct suggested_value {
    char *text;    /* as it would be passed in a command */
    char *json;    /* the same value as JSON */
    char *note;    /* value of the NOTE_TAKEN to report; NULL: nothing to report */
    char *warning; /* NULL: none */
};

void suggested_value_fini(struct suggested_value *value);

/* Returns the assigned value if it fits the requested range, and otherwise draws one.
 * The result depends only on the seed, the trial's number and point, and the attempt's
 * requests, so retries and repeated runs get the same values. A sweep that is not open
 * returns only the values of its declared parameters. After an error, `out` is
 * untouched. */
enum err_code suggest_value(const struct suggest_trial *trial,
                            const struct suggest_param *request,
                            struct suggested_value *out,
                            struct err *err) MUST_USE;

/* ERR_INVALID unless both have the same kind, scale and choices. */
enum err_code suggest_check_same(const struct param *known,
                                 const struct param *asked,
                                 struct err *err) MUST_USE;

#endif

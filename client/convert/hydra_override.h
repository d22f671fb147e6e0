/* SPDX-License-Identifier: Apache-2.0 */
/* hydra_override.h – parses and evaluates Hydra's overrides, such as
 * `+model.lr=tag(log, interval(1e-5, 1))`. See
 * https://hydra.cc/docs/advanced/override_grammar/extended/. */
#ifndef CLIENT_CONVERT_HYDRA_OVERRIDE_H
#define CLIENT_CONVERT_HYDRA_OVERRIDE_H

#include "client/convert/conversion.h"

enum hydra_kind {
    HYDRA_NULL,
    HYDRA_BOOL,
    HYDRA_INT,
    HYDRA_FLOAT,
    HYDRA_STRING,
    HYDRA_LIST,
    HYDRA_DICT,
    HYDRA_CHOICE,   /* this and the following kinds are sweeps */
    HYDRA_RANGE,    /* items: start, stop, step */
    HYDRA_INTERVAL, /* items: start, end */
    HYDRA_GLOB      /* items: a list of patterns to include, and one to exclude */
};

/* The draft owns the memory. */
struct hydra_value {
    enum hydra_kind kind;
    const char *text; /* of a scalar: a string's content, or else its spelling */
    double number;    /* of a number or boolean */
    const char *key;  /* in a dict, or of a named argument; otherwise NULL */
    struct hydra_value *items;
    size_t len;
    bool log;      /* a sweep with the tag `log` */
    bool shuffled; /* a sweep in shuffle() */
};

struct hydra_override {
    const char *prefix; /* "", "+", "++" or "~" */
    const char *key;    /* with its @package */
    const char *text;   /* after the `=`; NULL: `~key` */
    struct hydra_value value;
};

static inline bool hydra_is_sweep(const struct hydra_value *value)
{
    return value->kind >= HYDRA_CHOICE;
}

static inline bool hydra_is_number(const struct hydra_value *value)
{
    return value->kind == HYDRA_INT || value->kind == HYDRA_FLOAT;
}

/* Whether the word has the form `key=…` or `~key`. */
bool hydra_is_override(const char *word);
/* False after a refusal. */
bool hydra_parse_override(struct conversion *c,
                          const char *word,
                          struct hydra_override *out);

/* What Hydra makes of a word without quotes: a number, boolean, null or string. */
struct hydra_value hydra_scalar(struct conversion *c, const char *word);
/* A list, dict or sweep with a copy of the items. */
struct hydra_value hydra_collection(struct conversion *c,
                                    enum hydra_kind kind,
                                    const struct hydra_value *items,
                                    size_t len);

/* Whether Hydra reads the string as itself only in quotes. */
bool hydra_needs_quotes(struct conversion *c, const char *text);
/* A value that is no sweep, in the override grammar. */
const char *hydra_text(struct conversion *c, const struct hydra_value *value);

/* Evaluates a function (hydra_function.c) on a list of arguments.
 * `subject` is for refusals. */
struct hydra_value hydra_call(struct conversion *c,
                              const char *subject,
                              const char *function,
                              const struct hydra_value *arguments);

#endif
